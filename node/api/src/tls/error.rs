//! Errors of certificates, and descriptions of failed handshakes for people.

use std::{fmt, io, path::PathBuf};
use tokio_rustls::rustls::{CertificateError, Error, InvalidMessage, PeerIncompatible};

/// A part of an identity. It has the name of its key in the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The certificate, followed by the intermediate certificates.
    Certificate,
    /// The certificate's private key.
    Keyfile,
    /// The authorities that must have issued the certificates of others.
    Truststore,
    /// The name that a server's certificate must have.
    ServerName,
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Certificate => "certificate",
            Self::Keyfile => "keyfile",
            Self::Truststore => "truststore",
            Self::ServerName => "server_name",
        })
    }
}

/// An identity cannot be read. The error never contains a key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{part}{}: {cause}", place(path.as_ref()))]
pub struct TlsError {
    /// The part that is wrong.
    pub part: Part,
    /// The file that it was read from, if any.
    pub path: Option<PathBuf>,
    /// A description of the problem.
    pub cause: String,
}

impl TlsError {
    pub(super) fn new(part: Part, cause: impl fmt::Display) -> Self {
        Self { part, path: None, cause: cause.to_string() }
    }
}

fn place(path: Option<&PathBuf>) -> String {
    path.map_or_default(|path| format!(" {}", path.display()))
}

/// Returns the reason why a handshake failed, for people.
pub(super) fn in_words(error: &io::Error) -> String {
    let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) else {
        return if error.kind() == io::ErrorKind::UnexpectedEof {
            "the other side closed the connection".into()
        } else {
            error.to_string()
        };
    };
    match tls {
        Error::InvalidMessage(InvalidMessage::InvalidContentType) => {
            "the other side does not speak TLS".into()
        }
        Error::NoCertificatesPresented => "the other side presented no certificate".into(),
        Error::InvalidCertificate(CertificateError::UnknownIssuer) => {
            "the truststore contains no authority that issued the other side's certificate".into()
        }
        Error::InvalidCertificate(why) => {
            format!("the certificate of the other side is not accepted: {why}")
        }
        Error::PeerIncompatible(PeerIncompatible::SupportedVersionsExtensionRequired) => {
            "the other side does not support TLS 1.3".into()
        }
        Error::AlertReceived(alert) => {
            format!("the other side refused the handshake with the TLS alert {alert:?}")
        }
        other => other.to_string(),
    }
}
