//! Opens the listeners of a node, except the one for CQL. The REST listener opens first, so that a
//! node whose startup is stuck can report why.

use crate::config::Config;
use futures::StreamExt as _;
use group0_api::{acceptor::Acceptor, tls::Server};
use std::{io, net::SocketAddr};
use tokio::net::TcpListener;
use tonic::transport::server::Router;

/// The configuration keys of the CQL address.
pub const CQL_KEYS: &str = "rpc_address and native_transport_port";

/// The node cannot listen on an address.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot listen on {address} ({keys}): {cause}. Check that the address belongs to this host, \
     and that no other process uses the port"
)]
pub struct ListenError {
    /// The address.
    pub address: SocketAddr,
    /// The configuration keys that set the address.
    pub keys: &'static str,
    /// The error of the operating system.
    pub cause: io::Error,
}

/// Where a running node listens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Addresses {
    /// gRPC between nodes.
    pub peer: SocketAddr,
    /// The Admin service.
    pub admin: SocketAddr,
    /// REST.
    pub api: SocketAddr,
    /// Metrics. With `prometheus_port: 0`, this is the address of REST.
    pub prometheus: SocketAddr,
}

/// The listeners that work without the core.
#[derive(Debug)]
pub struct Front {
    /// REST.
    pub api: TcpListener,
    /// Metrics.
    pub prometheus: TcpListener,
}

/// The listeners whose requests need the core.
#[derive(Debug)]
pub struct Back {
    /// gRPC between nodes.
    pub peer: TcpListener,
    /// The Admin service.
    pub admin: TcpListener,
}

impl Front {
    /// Opens both listeners.
    pub async fn open(config: &Config) -> Result<Self, ListenError> {
        Ok(Self {
            api: listen(config.api, "api_address and api_port").await?,
            prometheus: listen(config.prometheus, "prometheus_address and prometheus_port").await?,
        })
    }

    /// The addresses of REST and of metrics.
    pub fn addresses(&self) -> io::Result<(SocketAddr, SocketAddr)> {
        Ok((self.api.local_addr()?, self.prometheus.local_addr()?))
    }
}

impl Back {
    /// Opens the listeners for peers and operators. The CQL listener opens later, when the node can
    /// serve clients. Its address is still tested here, so that a new node with an unusable address
    /// fails before it founds or joins a cluster.
    pub async fn open(config: &Config) -> Result<Self, ListenError> {
        drop(listen(config.cql, CQL_KEYS).await?);
        Ok(Self {
            peer: listen(config.listen, "listen_address and storage_port").await?,
            admin: listen(config.admin, "admin_address and admin_port").await?,
        })
    }
}

impl Addresses {
    /// The actual addresses. Where the configured port is 0, they contain the port that the
    /// operating system chose.
    pub fn of((api, prometheus): (SocketAddr, SocketAddr), back: &Back) -> io::Result<Self> {
        Ok(Self { peer: back.peer.local_addr()?, admin: back.admin.local_addr()?, api, prometheus })
    }
}

/// Opens one listener. A port can be reused immediately after the process that had it has ended.
pub async fn listen(address: SocketAddr, keys: &'static str) -> Result<TcpListener, ListenError> {
    TcpListener::bind(address).await.map_err(|cause| ListenError { address, keys, cause })
}

/// Serves gRPC until `end` completes. Uses TLS if `tls` is given.
pub async fn serve(
    router: Router,
    listener: TcpListener,
    tls: Option<Server>,
    end: impl Future<Output = ()>,
) -> Result<(), tonic::transport::Error> {
    match tls {
        Some(tls) => router.serve_with_incoming_shutdown(tls.incoming(listener), end).await,
        None => {
            router
                .serve_with_incoming_shutdown(
                    Acceptor::new(listener).connections().map(io::Result::Ok),
                    end,
                )
                .await
        }
    }
}
