//! Why the settings of TLS cannot be used.

use tokio_rustls::rustls::{Error as TlsError, pki_types::pem};

/// The part of the settings that is at fault.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SetupError {
    #[error("the CA certificate: {0}")]
    Ca(PemError),
    #[error("the client certificate: {0}")]
    Certificate(PemError),
    #[error("the client key: {0}")]
    Key(PemError),
    #[error("the client key does not belong to the client certificate")]
    OtherKey,
    #[error("'{0}' is not a DNS name or IP address; correct the server name")]
    ServerName(String),
    #[error(transparent)]
    Library(#[from] TlsError),
}

/// The flaw of one file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PemError {
    #[error("{0}")]
    Encoding(String),
    #[error("the PEM text is damaged: {0}")]
    Damaged(#[from] pem::Error),
    #[error("the text contains no PEM certificate")]
    NoCertificate,
    #[error("it is not an X.509 certificate")]
    NoX509,
    #[error(transparent)]
    NoAnchor(TlsError),
    #[error("the text contains no PEM private key")]
    NoKey,
    #[error("its kind is not supported; use RSA from 2048 bits, P-256, P-384 or Ed25519")]
    KeyKind,
    #[error(
        "it is encrypted in OpenSSL's former format. Convert it, with its passphrase: \
         openssl pkcs8 -topk8 -in FILE -out NEW_FILE"
    )]
    FormerEncryption,
    #[error(
        "it is encrypted. Give a file with its passphrase as --key-password-file (keyPassword in a \
         Secret), or decrypt the key: openssl pkey -in FILE -out NEW_FILE"
    )]
    NoPassphrase,
    #[error("the encrypted key is damaged: {0}")]
    DamagedKey(pkcs8::der::Error),
    #[error("its encryption is not supported ({0}); convert it: openssl pkcs8 -topk8")]
    Encryption(pkcs8::Error),
    #[error("the passphrase does not decrypt it")]
    WrongPassphrase,
}
