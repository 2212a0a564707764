//! Creates the TLS configurations for clients and servers from PEM files.

use super::{
    SERVER_NAME,
    error::{Part, TlsError},
};
use group0_types::text::decode_pem;
use std::sync::Arc;
use tokio_rustls::rustls::{
    ClientConfig, Error, RootCertStore, ServerConfig, SupportedProtocolVersion,
    client::Resumption,
    crypto::CryptoProvider,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    server::{NoServerSessionStorage, WebPkiClientVerifier},
    sign::{CertifiedKey, SingleCertAndKey},
    version::{TLS12, TLS13},
};
use x509_parser::{parse_x509_certificate, x509::X509Version};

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
        let provider = super::provider();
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

/// Whether this is a certificate as the chart issues it to nodes: its common name is
/// [`SERVER_NAME`]. A certificate that cannot be parsed counts as one.
pub fn is_of_nodes(der: &[u8]) -> bool {
    let Ok((_, certificate)) = parse_x509_certificate(der) else { return true };
    certificate.subject().iter_common_name().any(|name| name.as_str() == Ok(SERVER_NAME))
}

fn certified_key(pem: &Pem<'_>, provider: &CryptoProvider) -> Result<CertifiedKey, TlsError> {
    let chain = certificates(Part::Certificate, pem.certificate)?;
    let own = chain.first().and_then(|own| parse_x509_certificate(own).ok());
    let fault = match own.map(|(_, own)| own.version()) {
        None => Some("is not an X.509 certificate"),
        Some(X509Version::V3) => None,
        Some(_) => Some("is not of X.509 version 3. Issue it again, with a subjectAltName"),
    };
    if let Some(fault) = fault {
        return Err(TlsError::new(Part::Certificate, fault));
    }
    let key = provider.key_provider.load_private_key(private_key(pem.keyfile)?).map_err(|_| {
        let why = "has a kind of key that is not supported. Use RSA from 2048 bits, P-256, P-384 or \
                   Ed25519";
        TlsError::new(Part::Keyfile, why)
    })?;
    let certified = CertifiedKey::new(chain, key);
    match certified.keys_match() {
        Ok(()) => Ok(certified),
        Err(Error::InconsistentKeys(_)) => {
            Err(TlsError::new(Part::Keyfile, "does not fit the certificate"))
        }
        Err(error) => Err(TlsError::new(Part::Certificate, format!("is not accepted: {error}"))),
    }
}

fn private_key(pem: &[u8]) -> Result<PrivateKeyDer<'static>, TlsError> {
    let text = decode_pem(pem).map_err(|why| TlsError::new(Part::Keyfile, why))?;
    PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|_| {
        let is_encrypted = ["BEGIN ENCRYPTED", "4,ENCRYPTED"].iter().any(|it| text.contains(it));
        let why = if is_encrypted {
            "is encrypted with a passphrase. Decrypt it: openssl pkey -in FILE -out NEW_FILE"
        } else {
            "contains no PEM private key"
        };
        TlsError::new(Part::Keyfile, why)
    })
}

fn authorities(pem: &[u8]) -> Result<RootCertStore, TlsError> {
    let mut store = RootCertStore::empty();
    for certificate in certificates(Part::Truststore, pem)? {
        let damaged = |_| TlsError::new(Part::Truststore, "contains a damaged certificate");
        store.add(certificate).map_err(damaged)?;
    }
    Ok(store)
}

fn certificates(part: Part, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let text = decode_pem(pem).map_err(|why| TlsError::new(part, why))?;
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    match all {
        Ok(none) if none.is_empty() => Err(TlsError::new(part, "contains no certificate")),
        Ok(some) => Ok(some),
        Err(_) => Err(TlsError::new(part, "has damaged PEM text")),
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
