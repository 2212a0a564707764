//! Creates the TLS configurations for clients and servers from PEM files.

use super::error::{Part, TlsError};
use std::sync::Arc;
use tokio_rustls::rustls::{
    ClientConfig, RootCertStore, ServerConfig, SupportedProtocolVersion,
    client::Resumption,
    crypto::{CryptoProvider, ring},
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    server::{NoServerSessionStorage, WebPkiClientVerifier},
    sign::{CertifiedKey, SingleCertAndKey},
    version::{TLS12, TLS13},
};

/// The protocol that both sides agree on during the TLS handshake. gRPC uses HTTP/2.
const ALPN: &[u8] = b"h2";

/// An identity as PEM. The fields name the keys of a Kubernetes Secret.
#[derive(Clone, Copy)]
pub struct Pem<'a> {
    /// The certificate, followed by the intermediate certificates: `tls.crt`.
    pub certificate: &'a [u8],
    /// Its private key: `tls.key`.
    pub keyfile: &'a [u8],
    /// The trusted authorities: `ca.crt`.
    pub truststore: &'a [u8],
}

/// The TLS configurations of one identity, as server and as client.
#[derive(Clone)]
pub(super) struct Material {
    pub(super) server: Arc<ServerConfig>,
    pub(super) client: Arc<ClientConfig>,
    /// The two TLS configurations for connections from CQL clients. The first one accepts clients
    /// without a certificate. The second one requires a certificate.
    pub(super) cql: [Arc<ServerConfig>; 2],
}

impl Material {
    pub(super) fn parse(pem: &Pem<'_>) -> Result<Self, TlsError> {
        let provider = Arc::new(ring::default_provider());
        let key = Arc::new(SingleCertAndKey::from(certified_key(pem, &provider)?));
        let trusted = Arc::new(authorities(pem.truststore)?);
        Ok(Self {
            server: Arc::new(server(&provider, &key, Some(&trusted), &[&TLS13], &[ALPN])?),
            cql: [
                Arc::new(server(&provider, &key, None, &[&TLS12, &TLS13], &[])?),
                Arc::new(server(&provider, &key, Some(&trusted), &[&TLS12, &TLS13], &[])?),
            ],
            client: Arc::new(client(&provider, key, trusted)?),
        })
    }
}

fn certified_key(pem: &Pem<'_>, provider: &CryptoProvider) -> Result<CertifiedKey, TlsError> {
    let chain = certificates(Part::Certificate, pem.certificate)?;
    let key = PrivateKeyDer::from_pem_slice(pem.keyfile)
        .map_err(|error| TlsError::new(Part::Keyfile, error))?;
    let wrong =
        |error| TlsError::new(Part::Keyfile, format!("does not fit the certificate: {error}"));
    CertifiedKey::from_der(chain, key, provider).map_err(wrong)
}

fn authorities(pem: &[u8]) -> Result<RootCertStore, TlsError> {
    let mut store = RootCertStore::empty();
    for certificate in certificates(Part::Truststore, pem)? {
        store.add(certificate).map_err(|error| TlsError::new(Part::Truststore, error))?;
    }
    Ok(store)
}

fn certificates(part: Part, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    match all {
        Ok(none) if none.is_empty() => Err(TlsError::new(part, "contains no certificate")),
        Ok(some) => Ok(some),
        Err(error) => Err(TlsError::new(part, error)),
    }
}

/// Creates the configuration of a server. If trusted authorities are given, clients must present a
/// certificate issued by one of them.
fn server(
    provider: &Arc<CryptoProvider>,
    key: &Arc<SingleCertAndKey>,
    trusted: Option<&Arc<RootCertStore>>,
    versions: &[&'static SupportedProtocolVersion],
    protocols: &[&[u8]],
) -> Result<ServerConfig, TlsError> {
    let config = ServerConfig::builder_with_provider(Arc::clone(provider))
        .with_protocol_versions(versions)
        .map_err(|error| TlsError::new(Part::Certificate, error))?;
    let config = match trusted {
        None => config.with_no_client_auth(),
        Some(trusted) => config.with_client_cert_verifier(
            WebPkiClientVerifier::builder_with_provider(Arc::clone(trusted), Arc::clone(provider))
                .build()
                .map_err(|error| TlsError::new(Part::Truststore, error))?,
        ),
    };
    let mut config = config.with_cert_resolver(Arc::<SingleCertAndKey>::clone(key));
    config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(config)
}

fn client(
    provider: &Arc<CryptoProvider>,
    key: Arc<SingleCertAndKey>,
    trusted: Arc<RootCertStore>,
) -> Result<ClientConfig, TlsError> {
    let mut config = ClientConfig::builder_with_provider(Arc::clone(provider))
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| TlsError::new(Part::Certificate, error))?
        .with_root_certificates(trusted)
        .with_client_cert_resolver(key);
    config.alpn_protocols = vec![ALPN.to_vec()];
    config.resumption = Resumption::disabled();
    Ok(config)
}
