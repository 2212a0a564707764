//! Reads certificates and keys from PEM files as people save them: with a byte order mark, as
//! UTF-16, or with a passphrase.

use super::error::{PemError, SetupError};
use group0_types::text::decode_pem;
use pkcs8::{EncryptedPrivateKeyInfoRef, SecretDocument};
use tokio_rustls::rustls::{
    crypto::ring::sign::any_supported_type,
    pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, pem::PemObject as _},
    sign::CertifiedKey,
};
use x509_parser::parse_x509_certificate;

const ENCRYPTED: [&str; 2] =
    ["-----BEGIN ENCRYPTED PRIVATE KEY-----", "-----END ENCRYPTED PRIVATE KEY-----"];
/// The header of a key in OpenSSL's former encrypted format.
const FORMER_ENCRYPTION: &str = "Proc-Type: 4,ENCRYPTED";

pub(super) fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, PemError> {
    let text = decode_pem(file).map_err(PemError::Encoding)?;
    let all: Vec<_> = CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<_, _>>()?;
    if all.is_empty() { Err(PemError::NoCertificate) } else { Ok(all) }
}

/// Reads the client's certificate and its key, and checks that they belong together.
pub(super) fn identity(
    certificate: &[u8],
    key: &[u8],
    passphrase: Option<&str>,
) -> Result<CertifiedKey, SetupError> {
    let chain = certificates(certificate).map_err(SetupError::Certificate)?;
    let key = private_key(key, passphrase).map_err(SetupError::Key)?;
    let key = any_supported_type(&key).map_err(|_| SetupError::Key(PemError::KeyKind))?;
    // rustls would compare the two itself, but cannot parse X.509 version 1.
    let own = chain.first().and_then(|own| parse_x509_certificate(own).ok());
    let (_, own) = own.ok_or(SetupError::Certificate(PemError::NoX509))?;
    if key.public_key().is_some_and(|public| *public != *own.public_key().raw) {
        return Err(SetupError::OtherKey);
    }
    Ok(CertifiedKey::new(chain, key))
}

fn private_key(file: &[u8], passphrase: Option<&str>) -> Result<PrivateKeyDer<'static>, PemError> {
    let text = decode_pem(file).map_err(PemError::Encoding)?;
    if text.contains(FORMER_ENCRYPTION) {
        return Err(PemError::FormerEncryption);
    }
    let [begin, end] = ENCRYPTED;
    let Some((start, stop)) = text.find(begin).zip(text.find(end)) else {
        return PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|_| PemError::NoKey);
    };
    let passphrase = passphrase.ok_or(PemError::NoPassphrase)?;
    let block = text.get(start..stop + end.len()).unwrap_or_default();
    let (_, document) = SecretDocument::from_pem(block).map_err(PemError::DamagedKey)?;
    let encrypted =
        EncryptedPrivateKeyInfoRef::try_from(document.as_bytes()).map_err(PemError::Encryption)?;
    let key = encrypted.decrypt(passphrase).map_err(|_| PemError::WrongPassphrase)?;
    Ok(PrivatePkcs8KeyDer::from(key.as_bytes().to_vec()).into())
}
