//! Connections to peers: one for each combination of address and purpose ([`Lane`]). A connection
//! is made when it is first needed, and again after it has failed.

use super::{CONNECTION_WINDOW, MESSAGE_BYTES, PING_EVERY, STREAM_WINDOW, UNACKNOWLEDGED_MAX};
use futures::TryFutureExt as _;
use group0_api::{
    tls::{Client, dial},
    v1::peer_client::PeerClient,
};
use hyper_util::rt::TokioIo;
use std::{
    collections::HashMap,
    io,
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::net::TcpStream;
use tonic::{
    Status,
    transport::{Channel, Endpoint},
};
use tower::service_fn;

/// The time limit for connecting. A peer in the same network answers within milliseconds.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of connections that the pool keeps. At this limit, the pool simply drops all
/// of them. That is rare, because peers have few addresses.
const LINES: usize = 1024;

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Lane {
    /// Small requests, and gossip.
    Control,
    /// Raft messages and schemas.
    Data,
}

/// All connections of a node.
#[derive(Debug)]
pub struct Pool {
    lines: Mutex<HashMap<(SocketAddr, Lane), Arc<Line>>>,
    local: Option<IpAddr>,
    tls: Option<Client>,
}

impl Pool {
    /// Creates a pool without connections. If `tls` is given, connections use TLS. If `local` is
    /// given, it is their source address. When several nodes share a machine, the source address
    /// shows which node made a connection.
    pub fn new(local: Option<IpAddr>, tls: Option<Client>) -> Self {
        Self { lines: Mutex::default(), local, tls }
    }

    /// The connection to this address for this lane. It may not have been made yet.
    pub fn line(&self, address: SocketAddr, lane: Lane) -> Arc<Line> {
        let mut lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        if lines.len() >= LINES {
            lines.clear();
        }
        let new = || {
            Arc::new(Line {
                address,
                local: self.local,
                tls: self.tls.clone(),
                channel: tokio::sync::Mutex::default(),
            })
        };
        Arc::clone(lines.entry((address, lane)).or_insert_with(new))
    }
}

/// A connection that is made on demand.
#[derive(Debug)]
pub struct Line {
    address: SocketAddr,
    local: Option<IpAddr>,
    tls: Option<Client>,
    channel: tokio::sync::Mutex<Option<Channel>>,
}

impl Line {
    /// Returns a client and makes the connection if there is none. Concurrent callers wait for the
    /// same attempt.
    pub async fn client(&self) -> Result<PeerClient<Channel>, Status> {
        let mut place = self.channel.lock().await;
        let channel = match &*place {
            Some(channel) => channel.clone(),
            None => place.insert(self.connect().await?).clone(),
        };
        Ok(PeerClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES)
            .max_encoding_message_size(MESSAGE_BYTES))
    }

    /// Drops a failed connection, so that the next caller makes a new one.
    pub async fn forget(&self) {
        self.channel.lock().await.take();
    }

    async fn connect(&self) -> Result<Channel, Status> {
        let endpoint =
            Endpoint::from_shared(format!("http://{}", self.address)).map_err(unavailable)?;
        let endpoint = endpoint
            .connect_timeout(CONNECT_TIMEOUT)
            .http2_keep_alive_interval(PING_EVERY)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW);

        let (to, local) = (self.address, self.local);
        let connected = if let Some(tls) = self.tls.clone() {
            let connector = service_fn(move |_| {
                let tls = tls.clone();
                async move { tls.greet(open(to, local).await?).await.map(TokioIo::new) }
            });
            endpoint.connect_with_connector(connector).await
        } else {
            let connector = service_fn(move |_| open(to, local).map_ok(TokioIo::new));
            endpoint.connect_with_connector(connector).await
        };
        connected.map_err(unavailable)
    }
}

async fn open(to: SocketAddr, local: Option<IpAddr>) -> io::Result<TcpStream> {
    let stream = dial(to, local.filter(|local| local.is_ipv4() == to.is_ipv4())).await?;
    let millis = u32::try_from(UNACKNOWLEDGED_MAX.as_millis()).map_err(io::Error::other)?;
    rustix::net::sockopt::set_tcp_user_timeout(&stream, millis)?;
    Ok(stream)
}

/// Whether the connection failed. Otherwise the peer itself returned this status.
pub fn is_broken(status: &Status) -> bool {
    std::error::Error::source(status).is_some()
}

fn unavailable(error: tonic::transport::Error) -> Status {
    Status::from_error(Box::new(error))
}

/// Loopback loses no packets, but the kernel applies the same limit to data that a peer does not take.
#[cfg(test)]
#[tokio::test]
async fn a_connection_breaks_if_its_peer_takes_no_data() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut stream = open(listener.local_addr().unwrap(), None).await.unwrap();
    let _peer = listener.accept().await.unwrap();

    let mut endless = tokio::io::repeat(0);
    let sending = tokio::io::copy(&mut endless, &mut stream);
    let ended = tokio::time::timeout(15 * UNACKNOWLEDGED_MAX, sending).await;
    assert_eq!(ended.unwrap().unwrap_err().kind(), io::ErrorKind::TimedOut);
}
