//! Reads certificates and keys from PEM files as people save them: with a byte order mark, as
//! UTF-16, or with a passphrase.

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

pub(super) fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let all: Vec<_> = CertificateDer::pem_slice_iter(decode_pem(file)?.as_bytes())
        .collect::<Result<_, _>>()
        .map_err(|error| format!("the PEM text is damaged: {error}"))?;
    if all.is_empty() { Err("the text contains no PEM certificate".into()) } else { Ok(all) }
}

/// Reads the client's certificate and its key, and checks that they belong together.
pub(super) fn identity(
    certificate: &[u8],
    key: &[u8],
    passphrase: Option<&str>,
) -> Result<CertifiedKey, String> {
    let chain =
        certificates(certificate).map_err(|why| format!("the client certificate: {why}"))?;
    let key = private_key(key, passphrase).map_err(|why| format!("the client key: {why}"))?;
    let key = any_supported_type(&key).map_err(|_| {
        "the client key: its kind is not supported; use RSA from 2048 bits, P-256, P-384 or Ed25519"
    })?;
    // rustls would compare the two itself, but cannot parse X.509 version 1.
    let own = chain.first().and_then(|own| parse_x509_certificate(own).ok());
    let (_, own) = own.ok_or("the client certificate: it is no X.509 certificate")?;
    if key.public_key().is_some_and(|public| *public != *own.public_key().raw) {
        return Err("the client key does not belong to the client certificate".into());
    }
    Ok(CertifiedKey::new(chain, key))
}

fn private_key(file: &[u8], passphrase: Option<&str>) -> Result<PrivateKeyDer<'static>, String> {
    let text = decode_pem(file)?;
    if text.contains(FORMER_ENCRYPTION) {
        return Err(
            "it is encrypted in OpenSSL's former format. Convert it, with its passphrase: \
                    openssl pkcs8 -topk8 -in FILE -out NEW_FILE"
                .into(),
        );
    }
    let [begin, end] = ENCRYPTED;
    let Some((start, stop)) = text.find(begin).zip(text.find(end)) else {
        return PrivateKeyDer::from_pem_slice(text.as_bytes())
            .map_err(|_| "the text contains no PEM private key".into());
    };
    let passphrase = passphrase.ok_or(
        "it is encrypted. Give a file with its passphrase as --key-password-file (keyPassword in a \
         Secret), or decrypt the key: openssl pkey -in FILE -out NEW_FILE",
    )?;
    let block = text.get(start..stop + end.len()).unwrap_or_default();
    let damaged = |error: &dyn std::fmt::Display| format!("the encrypted key is damaged: {error}");
    let (_, document) = SecretDocument::from_pem(block).map_err(|error| damaged(&error))?;
    let encrypted = EncryptedPrivateKeyInfoRef::try_from(document.as_bytes()).map_err(|error| {
        format!("its encryption is not supported ({error}); convert it: openssl pkcs8 -topk8")
    })?;
    let key = encrypted.decrypt(passphrase).map_err(|_| "the passphrase does not decrypt it")?;
    Ok(PrivatePkcs8KeyDer::from(key.as_bytes().to_vec()).into())
}
