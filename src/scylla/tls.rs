//! Encrypts connections to the CQL port of a ScyllaDB node with TLS. The node's setting
//! `client_encryption_options` decides whether TLS is needed.

use super::route::Stream;
use std::{io, sync::Arc, time::Duration};
use tokio::time::timeout;
use tokio_rustls::{
    TlsConnector,
    rustls::{
        AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, Error as TlsError,
        RootCertStore, SignatureScheme,
        client::{
            Resumption, WebPkiServerVerifier,
            danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        },
        crypto::ring,
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime, pem::PemObject as _},
    },
};

/// Certificates as PEM text.
#[derive(Clone, Copy, Debug)]
pub struct Pem<'a> {
    /// The certificates of the authorities that may issue a server's certificate.
    pub ca: &'a [u8],
    /// The client's certificate and its key, if the server asks for them.
    pub identity: Option<(&'a [u8], &'a [u8])>,
}

/// The TLS settings of the client.
#[derive(Clone)]
pub struct Tls {
    config: Arc<ClientConfig>,
    verifier: Arc<WebPkiServerVerifier>,
    /// The name that the server's certificate must have. If `None`, the certificate must have one
    /// of the names of the node.
    server_name: Option<ServerName<'static>>,
}

impl Tls {
    /// Reads the certificates and the key. An error names the part that cannot be used.
    pub fn new(pem: &Pem<'_>, server_name: Option<&str>) -> Result<Self, String> {
        let mut trusted = RootCertStore::empty();
        for certificate in
            certificates(pem.ca).map_err(|why| format!("the CA certificate: {why}"))?
        {
            trusted.add(certificate).map_err(|error| format!("the CA certificate: {error}"))?;
        }
        let provider = Arc::new(ring::default_provider());
        let verifier =
            WebPkiServerVerifier::builder_with_provider(trusted.into(), provider.clone())
                .build()
                .map_err(|error| format!("the CA certificate: {error}"))?;
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?
            .with_webpki_verifier(verifier.clone());
        let config = match pem.identity {
            None => config.with_no_client_auth(),
            Some((certificate, key)) => {
                let chain = certificates(certificate)
                    .map_err(|why| format!("the client certificate: {why}"))?;
                let key = PrivateKeyDer::from_pem_slice(key)
                    .map_err(|error| format!("the client key: {error}"))?;
                config
                    .with_client_auth_cert(chain, key)
                    .map_err(|error| format!("the client certificate: {error}"))?
            }
        };
        let server_name = server_name.map(name).transpose()?;
        Ok(Self { config: Arc::new(config), verifier, server_name })
    }

    /// Encrypts the connection to the node with these names, and verifies its certificate.
    pub async fn encrypt(
        &self,
        stream: Stream,
        names: &[String],
        limit: Duration,
    ) -> Result<Stream, String> {
        let names = match &self.server_name {
            Some(given) => vec![given.clone()],
            None => names.iter().map(|text| name(text)).collect::<Result<_, _>>()?,
        };
        let name = names.first().cloned().ok_or("TLS: the node has no name")?;
        let mut config = ClientConfig::clone(&self.config);
        // A resumed session would hide a certificate that has expired.
        config.resumption = Resumption::disabled();
        let verifier = AnyName { inner: self.verifier.clone(), names };
        config.dangerous().set_certificate_verifier(Arc::new(verifier));
        match timeout(limit, TlsConnector::from(Arc::new(config)).connect(name, stream)).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(format!("TLS: {}", describe(&error))),
            Err(_) => Err(format!("TLS: no handshake within {} s", limit.as_secs_f32())),
        }
    }
}

/// Accepts a certificate that passes all checks of `inner` for one of `names`.
#[derive(Debug)]
struct AnyName {
    inner: Arc<WebPkiServerVerifier>,
    names: Vec<ServerName<'static>>,
}

impl ServerCertVerifier for AnyName {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        first: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, TlsError> {
        let verify = |name: &ServerName<'_>| {
            self.inner.verify_server_cert(certificate, chain, name, ocsp, now)
        };
        self.names.iter().find_map(|name| verify(name).ok()).map_or_else(|| verify(first), Ok)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        self.inner.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        self.inner.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}

fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let all: Vec<_> = CertificateDer::pem_slice_iter(pem)
        .collect::<Result<_, _>>()
        .map_err(|error| error.to_string())?;
    if all.is_empty() { Err("the text contains no PEM certificate".into()) } else { Ok(all) }
}

fn name(text: &str) -> Result<ServerName<'static>, String> {
    ServerName::try_from(text.to_owned())
        .map_err(|_| format!("'{text}' is not a DNS name or IP address; correct the server name"))
}

fn describe(error: &io::Error) -> String {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(TlsError::InvalidMessage(_)) => {
            "the server does not speak TLS; leave out --ca, or remove spec.clusterRef.tlsSecretRef \
             from the Group0Upgrade"
                .into()
        }
        Some(TlsError::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "the server's certificate is not issued by the given CA; specify the CA that issued it"
                .into()
        }
        Some(TlsError::InvalidCertificate(CertificateError::NotValidForNameContext {
            presented,
            ..
        })) => {
            format!(
                "the server's certificate is valid only for {}; give one of these names with \
                 --server-name, or as the key serverName in the Secret named by \
                 spec.clusterRef.tlsSecretRef",
                presented.join(", ")
            )
        }
        Some(TlsError::InvalidCertificate(CertificateError::Other(why)))
            if why.to_string().contains("UnsupportedCertVersion") =>
        {
            "the server's certificate uses X.509 version 1, which cannot be verified; issue a \
             version 3 certificate (with openssl, use the option -extfile)"
                .into()
        }
        Some(TlsError::InvalidCertificate(CertificateError::Other(why)))
            if why.to_string().contains("CaUsedAsEndEntity") =>
        {
            "the server presents a CA certificate instead of a server certificate; configure the \
             server with a certificate that a CA has issued for it"
                .into()
        }
        Some(TlsError::AlertReceived(AlertDescription::CertificateRequired)) => {
            "the server asks for a client certificate; give --cert and --key, or add tls.crt and \
             tls.key to the Secret named by spec.clusterRef.tlsSecretRef"
                .into()
        }
        Some(TlsError::AlertReceived(alert)) => {
            format!("the server refused the connection; check the client certificate ({alert:?})")
        }
        Some(other) => other.to_string(),
        None if error.kind() == io::ErrorKind::UnexpectedEof => {
            "the server closed the connection; perhaps it does not speak TLS".into()
        }
        None => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::route::names_of;
    use tokio_rustls::{TlsAcceptor, rustls::ServerConfig};

    /// Connects to the pod db-0, whose certificate has the name `issued`.
    async fn connect(issued: &str, given: Option<&str>, is_trusted: bool) -> Result<(), String> {
        let issue = || rcgen::generate_simple_self_signed([issued.to_owned()]).unwrap();
        let own = issue();
        let ca = if is_trusted { own.cert.pem() } else { issue().cert.pem() };
        let key = PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
        let server = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![own.cert.der().clone()], key)
            .unwrap();
        let pod = serde_json::json!({
            "metadata": {"name": "db-0", "namespace": "prod"},
            "spec": {"subdomain": "db", "containers": []},
            "status": {"podIP": "10.0.0.7"},
        });
        let names = names_of(&serde_json::from_value(pod).unwrap());
        let tls = Tls::new(&Pem { ca: ca.as_bytes(), identity: None }, given).unwrap();
        let (near, far) = tokio::io::duplex(1 << 16);
        let client = tls.encrypt(Box::new(near), &names, Duration::from_mins(1));
        tokio::join!(client, TlsAcceptor::from(Arc::new(server)).accept(far)).0.map(drop)
    }

    #[tokio::test]
    async fn a_certificate_needs_one_name_of_the_pod_or_the_given_name() {
        for name in ["db-0", "10.0.0.7", "db-0.prod.svc", "*.db.prod.svc.cluster.local"] {
            assert_eq!(connect(name, None, true).await, Ok(()), "{name}");
            assert!(connect(name, None, false).await.is_err(), "{name}");
            assert!(connect(name, Some("db.example"), true).await.is_err(), "{name}");
        }
        for name in ["db-1", "10.0.0.8", "db-0.db.test.svc", "db.example"] {
            assert!(connect(name, None, true).await.unwrap_err().contains("serverName"), "{name}");
            assert_eq!(connect(name, Some(name), true).await, Ok(()), "{name}");
        }
    }
}
