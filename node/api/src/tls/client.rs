//! The client side of mutual TLS. The client presents its own certificate. It accepts a server only
//! if the server's certificate comes from a trusted authority and contains the expected name.

use super::{
    HANDSHAKE_MAX, SERVER_NAME,
    error::{Part, TlsError, in_words},
    failure_log::FailureLog,
    identity::Identity,
    material::Pem,
};
use futures::{FutureExt as _, future::BoxFuture};
use hyper_util::rt::TokioIo;
use std::{
    io,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    task::{Context, Poll},
    time::Instant,
};
use tokio::{
    net::{TcpSocket, TcpStream},
    time::timeout,
};
use tokio_rustls::{TlsConnector, client::TlsStream, rustls::pki_types::ServerName};
use tonic::transport::Uri;
use tower::Service;

/// Makes TLS connections.
#[derive(Clone, Debug)]
pub struct Client {
    identity: Identity,
    name: ServerName<'static>,
    failure_log: Arc<FailureLog>,
}

impl Client {
    /// Creates a client that presents `identity`. The client accepts only a server certificate that
    /// is issued for `name` by an authority that `identity` trusts.
    pub fn new(identity: Identity, name: ServerName<'static>) -> Self {
        Self { identity, name, failure_log: Arc::default() }
    }

    /// A client whose identity is in memory, for servers named [`SERVER_NAME`].
    pub fn from_pem(pem: &Pem<'_>) -> Result<Self, TlsError> {
        let name = ServerName::try_from(SERVER_NAME)
            .map_err(|error| TlsError::new(Part::ServerName, error))?;
        Ok(Self::new(Identity::parse(pem)?, name))
    }

    /// Returns a connector for `Endpoint::connect_with_connector`. The URI of the endpoint must
    /// have an IP address and the scheme `http`, although the connection uses TLS.
    pub fn connector(&self) -> Connector {
        Connector(self.clone())
    }

    /// Performs the handshake of one connection.
    pub async fn greet(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let to = stream.peer_addr()?;
        let handshake =
            TlsConnector::from(self.identity.material().client).connect(self.name.clone(), stream);
        let why = match timeout(HANDSHAKE_MAX, handshake).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => in_words(&error),
            Err(_) => format!("the TLS handshake took longer than {} s", HANDSHAKE_MAX.as_secs()),
        };
        self.complain(to, &why);
        Err(io::Error::other(format!("TLS with {to}: {why}")))
    }

    fn complain(&self, to: SocketAddr, why: &str) {
        if self.failure_log.is_due(to.ip(), why, Instant::now()) {
            tracing::warn!(target: "tls", %to, why, "the TLS handshake with a server failed");
        } else {
            tracing::debug!(target: "tls", %to, why, "the TLS handshake with a server failed");
        }
    }
}

/// Opens a TCP connection, from the address `local` if it is given.
pub async fn dial(to: SocketAddr, local: Option<IpAddr>) -> io::Result<TcpStream> {
    let socket = if to.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    if let Some(local) = local {
        socket.bind(SocketAddr::new(local, 0))?;
    }
    let stream = socket.connect(to).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Makes the connections of one endpoint: the first one, and a new one each time the last has
/// failed.
#[derive(Clone, Debug)]
pub struct Connector(Client);

impl Service<Uri> for Connector {
    type Response = TokioIo<TlsStream<TcpStream>>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let client = self.0.clone();
        async move { client.greet(dial(address(&uri)?, None).await?).await.map(TokioIo::new) }
            .boxed()
    }
}

fn address(uri: &Uri) -> io::Result<SocketAddr> {
    let parsed = uri.authority().and_then(|authority| authority.as_str().parse().ok());
    parsed.ok_or_else(|| {
        io::Error::new(io::ErrorKind::InvalidInput, format!("{uri} has no IP address and port"))
    })
}
