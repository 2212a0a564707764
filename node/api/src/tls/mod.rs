//! TLS for the services `Peer` and `Admin`, and for CQL clients.
//!
//! An [`Identity`] is a certificate, its private key and the trusted authorities. An identity that
//! was read from files is reloaded when they change, so that certificates can be replaced without a
//! restart. New connections use the current certificates; existing connections stay open.
//!
//! [`Server`] accepts connections and [`Client`] makes them. For `Peer` and `Admin`, both sides
//! must present a certificate. These services support only TLS 1.3, because both ends are part of
//! this project. CQL clients may use TLS 1.2, and need a certificate only if the configuration says
//! so.
//!
//! The addresses of nodes change, so certificates do not contain them. Instead, a client checks
//! that the server's certificate has a configured name, by default [`SERVER_NAME`]. Sessions are
//! not resumed: each new connection is verified against the current authorities.

mod client;
mod error;
mod failure_log;
mod identity;
mod material;
mod server;

pub use client::{Client, Connector, dial};
pub use error::{Part, TlsError};
pub use identity::{Files, Identity};
pub use material::{Pem, is_of_nodes};
pub use server::Server;
pub use tokio_rustls::rustls::pki_types::ServerName;

use std::{sync::Arc, time::Duration};
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};

/// The cryptography of each TLS connection of the node and the operator.
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange; `deny.toml` says why it stays"
)]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// The default DNS name that clients expect in the certificate of every node. The configuration can
/// set another name.
pub const SERVER_NAME: &str = "group0-node";

/// The time limit of a handshake, which needs two messages each way and some milliseconds of
/// computing.
const HANDSHAKE_MAX: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests;
