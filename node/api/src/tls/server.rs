//! The server side of TLS. It runs many handshakes at once, and returns only the connections whose
//! handshake succeeded. Clients of `Peer` and `Admin` must present a trusted certificate. CQL
//! clients need one only if the configuration requires it.

use super::{HANDSHAKE_MAX, error::in_words, failure_log::FailureLog, identity::Identity};
use crate::{acceptor::Acceptor, displace::displacing, log_limit::LogLimit};
use futures::{Stream, StreamExt as _};
use std::{io, net::SocketAddr, sync::Arc, time::Instant};
use tokio::{
    net::{TcpListener, TcpStream},
    time::timeout,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

/// The maximum number of concurrent TLS handshakes. At the limit, each new connection aborts the
/// oldest handshake, so that stalled clients cannot delay other clients. Normal use stays below the
/// limit: a cluster has at most 100 nodes, and each needs only a few connections.
const HANDSHAKES_MAX: usize = 1024;

/// Accepts TLS connections.
#[derive(Clone, Debug)]
pub struct Server {
    identity: Identity,
    clients: Clients,
    failure_log: Arc<FailureLog>,
}

/// Which clients a server accepts.
#[derive(Clone, Copy, Debug)]
enum Clients {
    /// Other programs of this project, by gRPC.
    Grpc,
    /// CQL clients, which need a certificate only if the configuration says so.
    Cql { must_prove: bool },
}

impl Server {
    /// Presents the certificate of `identity` and accepts clients whose certificate `identity`
    /// trusts.
    pub fn new(identity: Identity) -> Self {
        Self { identity, clients: Clients::Grpc, failure_log: Arc::default() }
    }

    /// Creates the TLS server for CQL clients, which presents the certificate of `identity`. If
    /// `must_prove` is true, each client must present a certificate that `identity` trusts. CQL
    /// clients may use TLS 1.2.
    pub fn for_cql(identity: Identity, must_prove: bool) -> Self {
        Self { clients: Clients::Cql { must_prove }, ..Self::new(identity) }
    }

    /// Returns the connections whose TLS handshake succeeded, in the order in which the handshakes
    /// completed. A failed handshake is logged, and does not affect other connections.
    pub fn incoming(
        self,
        listener: TcpListener,
    ) -> impl Stream<Item = io::Result<TlsStream<TcpStream>>> {
        let connections = Acceptor::new(listener).connections().map(move |stream| {
            let server = self.clone();
            async move { server.greet(stream).await.map(Ok) }
        });
        let log_limit = LogLimit::default();
        let given_up = move || {
            if let Some(handshakes) = log_limit.count() {
                tracing::warn!(
                    target: "tls", handshakes,
                    "aborted the oldest TLS handshakes, because too many clients have started a \
                     handshake without completing it"
                );
            }
        };
        displacing(connections, HANDSHAKES_MAX, given_up).filter_map(std::future::ready)
    }

    /// Performs the handshake of one connection. `None` if it fails, which is logged.
    pub async fn greet(&self, stream: TcpStream) -> Option<TlsStream<TcpStream>> {
        let from = stream.peer_addr().ok()?;
        self.accept(stream).await.map_err(|why| self.complain(from, &why)).ok()
    }

    async fn accept(&self, stream: TcpStream) -> Result<TlsStream<TcpStream>, String> {
        let material = self.identity.material();
        let config = match self.clients {
            Clients::Grpc => material.server,
            Clients::Cql { must_prove } => {
                let [open, proven] = material.cql;
                if must_prove { proven } else { open }
            }
        };
        match timeout(HANDSHAKE_MAX, TlsAcceptor::from(config).accept(stream)).await {
            Ok(done) => done.map_err(|error| in_words(&error)),
            Err(_) => {
                Err(format!("the TLS handshake took longer than {} s", HANDSHAKE_MAX.as_secs()))
            }
        }
    }

    fn complain(&self, from: SocketAddr, why: &str) {
        if self.failure_log.is_due(from.ip(), why, Instant::now()) {
            tracing::warn!(
                target: "tls", %from, why,
                "a client was refused, because its TLS handshake failed"
            );
        } else {
            tracing::debug!(
                target: "tls", %from, why,
                "a client was refused, because its TLS handshake failed"
            );
        }
    }
}
