//! Connects the CQL server with the rest of the node. The node listens for CQL clients while it is
//! ready. Their statements go to the driver loop of the node. When the node applies a change, it
//! notifies the clients with an event.

use crate::{
    config::Config,
    cql::{Backend, CqlServer},
    credentials::Credentials,
    listeners::{CQL_KEYS, ListenError, listen},
    metrics::Metrics,
    port::{Port, PortError},
};
use group0_api::tls::Server;
use group0_core::{
    cql::{
        frame::Event,
        reply::{ClientReply, CqlError},
    },
    io::ClientRequest,
};
use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};
use tokio::{sync::broadcast, task::JoinHandle, time::timeout};
use tokio_util::sync::CancellationToken;

/// The maximum number of cluster events that wait to be sent on one connection. If more events pile
/// up and the client has registered for any events, the node closes the connection. The client then
/// reconnects and reads the current state of the cluster.
const EVENTS: usize = 1024;

/// How long [`Clients::close`] waits until all connections are closed. If a connection needs more
/// time to answer its pending requests, it closes later, in the background.
const CLOSING: Duration = Duration::from_secs(1);

/// Opens and closes the CQL listener.
#[derive(Debug)]
pub struct Clients {
    listeners: Vec<Listener>,
    credentials: Option<Credentials>,
    port: Port,
    metrics: Metrics,
    events: broadcast::Sender<Event>,
    open: Option<Open>,
}

/// An address for CQL clients, and its TLS, if any.
#[derive(Clone, Debug)]
pub struct Listener {
    /// The address.
    pub address: SocketAddr,
    /// The configuration keys that set it.
    pub keys: &'static str,
    /// `None` without encryption.
    pub tls: Option<Server>,
}

impl Listener {
    /// Returns the listeners for CQL clients. As in ScyllaDB, if `native_transport_port_ssl` names
    /// a separate port, only that port uses TLS. Otherwise `native_transport_port` uses TLS,
    /// provided that TLS is enabled.
    pub fn all(config: &Config, tls: Option<Server>) -> Vec<Self> {
        let plain = Self { address: config.cql, keys: CQL_KEYS, tls: None };
        match (tls, config.cql_tls_port.filter(|port| *port != config.cql.port())) {
            (None, _) => vec![plain],
            (tls, None) => vec![Self { tls, ..plain }],
            (tls, Some(port)) => {
                let address = SocketAddr::new(config.cql.ip(), port);
                vec![plain, Self { address, keys: "native_transport_port_ssl", tls }]
            }
        }
    }
}

#[derive(Debug)]
struct Open {
    shutdown: CancellationToken,
    task: JoinHandle<()>,
}

impl Clients {
    /// Creates the CQL server, but does not listen yet.
    pub fn new(
        listeners: Vec<Listener>,
        credentials: Option<Credentials>,
        port: Port,
        metrics: Metrics,
    ) -> Self {
        Self {
            listeners,
            credentials,
            port,
            metrics,
            events: broadcast::Sender::new(EVENTS),
            open: None,
        }
    }

    /// Opens the listener, unless it is open.
    pub async fn open(&mut self) -> Result<(), ListenError> {
        if self.open.is_some() {
            return Ok(());
        }
        let mut listeners = Vec::new();
        for Listener { address, keys, tls } in &self.listeners {
            listeners.push((listen(*address, keys).await?, tls.clone()));
            tracing::info!(target: "cql", %address, encrypted = tls.is_some(), authenticated = self.credentials.is_some(), "Starting listening for CQL clients");
        }
        let (port, metrics, events) =
            (self.port.clone(), self.metrics.clone(), self.events.clone());
        let server = CqlServer::new(Statements { port, metrics, events }, self.credentials.clone());
        self.metrics.show_cql(server.counts());
        let shutdown = CancellationToken::new();
        let task = tokio::spawn(server.serve_all(listeners, shutdown.clone()));
        self.open = Some(Open { shutdown, task });
        Ok(())
    }

    /// Closes the listeners. Each connection closes once its pending requests are answered. Returns
    /// when all connections are closed, or after 1 s.
    pub async fn close(&mut self) {
        if let Some(Open { shutdown, task }) = self.open.take() {
            shutdown.cancel();
            drop(timeout(CLOSING, task).await);
        }
    }

    /// The channel whose events reach the clients that have registered for them.
    pub fn events(&self) -> broadcast::Sender<Event> {
        self.events.clone()
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        if let Some(open) = &self.open {
            open.shutdown.cancel();
        }
    }
}

/// Passes the statements of CQL clients to the driver loop of the node.
struct Statements {
    port: Port,
    metrics: Metrics,
    events: broadcast::Sender<Event>,
}

impl Backend for Statements {
    async fn query(&self, request: ClientRequest) -> ClientReply {
        let (begin, changes_schema) = (Instant::now(), request.statement.is_schema_change());
        let reply = self.port.client(request).await.unwrap_or_else(|error| {
            let text = error.to_string();
            ClientReply::Error(match error {
                PortError::Unanswered if changes_schema => CqlError::Unknown(format!(
                    "{text}. It is unknown whether the schema change takes effect. Check the schema \
                     before you repeat it"
                )),
                PortError::Overloaded => CqlError::Overloaded(text),
                _ => CqlError::Server(text),
            })
        });
        if changes_schema {
            self.metrics.schema_change(!matches!(reply, ClientReply::Error(_)), begin.elapsed());
        }
        reply
    }

    fn events(&self) -> broadcast::Receiver<Event> {
        self.events.subscribe()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::port;
    use group0_core::cql::parse;

    fn request(text: &str) -> ClientRequest {
        let statement = parse::parse(text).expect("CQL");
        ClientRequest { statement, text: text.to_owned(), keyspace: None }
    }

    #[tokio::test]
    async fn a_change_that_a_stopping_node_has_accepted_is_not_refused_but_unknown() {
        let (port, mut inbox) = port::open();
        let statements =
            Statements { port, metrics: Metrics::default(), events: broadcast::Sender::new(1) };
        let (change, read) = ("DROP TABLE k.t", "SELECT * FROM system.local");
        let accepted = async {
            for _ in 0..2 {
                drop(inbox.next().await);
            }
        };
        let (changed, was_read, ()) = tokio::join!(
            statements.query(request(change)),
            statements.query(request(read)),
            accepted
        );
        assert!(matches!(changed, ClientReply::Error(CqlError::Unknown(_))), "{changed:?}");
        assert!(matches!(was_read, ClientReply::Error(CqlError::Server(_))), "{was_read:?}");

        drop(inbox);
        let refused = statements.query(request(change)).await;
        assert!(matches!(refused, ClientReply::Error(CqlError::Server(_))), "{refused:?}");
    }
}
