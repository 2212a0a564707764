//! Encrypts connections to the CQL port of a ScyllaDB node with TLS. The node's setting
//! `client_encryption_options` decides whether TLS is needed. [`pem`] reads the files, and [`verify`]
//! judges the certificate of a node.

mod error;
mod pem;
#[cfg(test)]
mod tests;
mod verify;

use super::{error::CqlFailure, route::Stream};
use error::SetupError;
use std::{io, sync::Arc, time::Duration};
use tokio::time::timeout;
use tokio_rustls::{
    TlsConnector,
    rustls::{
        AlertDescription, CertificateError, ClientConfig, Error as TlsError, client::Resumption,
        pki_types::ServerName, sign::SingleCertAndKey,
    },
};
pub(crate) use verify::verifier_of_own_certificate;
use verify::{Trust, Verifier};

const GIVE_CERTIFICATE: &str = "give --cert and --key, or add tls.crt and tls.key to the Secret \
                                named by spec.clusterRef.tlsSecretRef";

/// Certificates as PEM text.
#[derive(Clone, Copy, Debug)]
pub struct Pem<'a> {
    /// The certificates of the authorities that may issue a server's certificate, or the servers'
    /// own certificates.
    pub ca: &'a [u8],
    /// The client's certificate and its key, if the server asks for them.
    pub identity: Option<(&'a [u8], &'a [u8])>,
}

/// The checks that a node's certificate must pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Checks {
    /// Its issuer, its dates and its name.
    #[default]
    All,
    /// Its issuer and its dates.
    WithoutName,
    /// Nothing.
    None,
}

/// The settings besides the certificates.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options<'a> {
    /// The name that every node's certificate must have, instead of a name of the node.
    pub server_name: Option<&'a str>,
    /// Names that count for every node, besides its own.
    pub other_names: &'a [String],
    pub checks: Checks,
    /// The passphrase of the client's key.
    pub passphrase: Option<&'a str>,
}

/// The TLS settings of the client.
#[derive(Clone)]
pub struct Tls {
    config: Arc<ClientConfig>,
    trust: Arc<Trust>,
    /// The name that the server's certificate must have. If `None`, the certificate must have one
    /// of the names of the node, or one of `other_names`.
    server_name: Option<ServerName<'static>>,
    other_names: Vec<ServerName<'static>>,
}

impl Tls {
    /// Whether it offers a client certificate.
    pub(crate) fn has_certificate(&self) -> bool {
        self.config.client_auth_cert_resolver.has_certs()
    }

    /// Reads the certificates and the key. An error names the part that cannot be used.
    pub(crate) fn with(pem: &Pem<'_>, options: Options<'_>) -> Result<Self, SetupError> {
        let provider = group0_api::tls::provider();
        let algorithms = provider.signature_verification_algorithms;
        let trusted = match options.checks {
            Checks::None => Ok(Vec::new()),
            _ => pem::certificates(pem.ca),
        };
        let trust = trusted.and_then(|trusted| Trust::new(trusted, algorithms, options.checks));
        let trust = Arc::new(trust.map_err(SetupError::Ca)?);
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier::new(trust.clone(), Vec::new())));
        let mut config = match pem.identity {
            None => config.with_no_client_auth(),
            Some((certificate, key)) => {
                let identity = pem::identity(certificate, key, options.passphrase)?;
                config.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(identity)))
            }
        };
        // A resumed session would hide a certificate that has expired.
        config.resumption = Resumption::disabled();
        Ok(Self {
            config: Arc::new(config),
            trust,
            server_name: options.server_name.map(name).transpose()?,
            other_names: options.other_names.iter().filter_map(|it| name(it).ok()).collect(),
        })
    }

    /// Encrypts the connection to the node with these names, and verifies its certificate.
    pub(crate) async fn handshake(
        &self,
        stream: Stream,
        names: &[String],
        limit: Duration,
    ) -> Result<Stream, CqlFailure> {
        let refused = |why: String| CqlFailure::Login(format!("TLS: {why}"));
        let own = names.iter().filter_map(|text| name(text).ok());
        let names: Vec<_> = match &self.server_name {
            Some(given) => vec![given.clone()],
            None => own.chain(self.other_names.iter().cloned()).collect(),
        };
        let name = names.first().cloned().ok_or_else(|| refused("the node has no name".into()))?;
        let mut config = ClientConfig::clone(&self.config);
        let verifier = Verifier::new(self.trust.clone(), names);
        config.dangerous().set_certificate_verifier(Arc::new(verifier));
        match timeout(limit, TlsConnector::from(Arc::new(config)).connect(name, stream)).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(refusal(&error).map_or_else(
                || CqlFailure::Broken(format!("the TLS handshake broke: {error}")),
                refused,
            )),
            Err(_) => Err(CqlFailure::Unreachable(format!(
                "TLS: no handshake within {} s",
                limit.as_secs_f32()
            ))),
        }
    }

    /// Returns the likely cause if a server closes a new connection without a word.
    pub(crate) fn cause_of_close(tls: Option<&Self>) -> String {
        match tls.map(|tls| tls.config.client_auth_cert_resolver.has_certs()) {
            None => "if the node requires TLS, give its CA with --ca, or set \
                     spec.clusterRef.tlsSecretRef in the Group0Upgrade"
                .into(),
            Some(false) => format!(
                "check that this is its TLS port. If it asks for a client certificate, \
                 {GIVE_CERTIFICATE}"
            ),
            Some(true) => {
                "check that this is its TLS port, and that it trusts the client certificate".into()
            }
        }
    }
}

fn name(text: &str) -> Result<ServerName<'static>, SetupError> {
    ServerName::try_from(text.to_owned()).map_err(|_| SetupError::ServerName(text.into()))
}

/// Returns the cause and the remedy if TLS has ended a connection.
pub(crate) fn refusal(error: &io::Error) -> Option<String> {
    Some(match error.get_ref()?.downcast_ref()? {
        TlsError::InvalidMessage(_) => {
            "the server does not speak TLS at this port; give its TLS port, or leave out --ca or \
             spec.clusterRef.tlsSecretRef"
                .into()
        }
        TlsError::InvalidCertificate(CertificateError::Other(why)) => why.to_string(),
        TlsError::InvalidCertificate(why) => format!("the server's certificate is invalid: {why}"),
        TlsError::AlertReceived(AlertDescription::CertificateRequired) => {
            format!("the server asks for a client certificate; {GIVE_CERTIFICATE}")
        }
        TlsError::AlertReceived(AlertDescription::HandshakeFailure) => {
            "the server refused the handshake. It may ask for a client certificate (--cert and \
             --key), or have a key that this program cannot verify: it takes RSA from 2048 bits, \
             P-256, P-384 and Ed25519, but not P-521"
                .into()
        }
        TlsError::AlertReceived(alert) => {
            format!("the server refused the connection; check the client certificate ({alert:?})")
        }
        other => other.to_string(),
    })
}
