//! Accepts connections, and holds the data that all of them share.

use super::{
    CONNECTIONS_MAX, SILENCE_MAX,
    answers::Answers,
    connection,
    intake::Allowances,
    load::Load,
    places::{Place, Places},
    prepared::PreparedCache,
    roster::Roster,
    traces::Traces,
};
use crate::{credentials::Credentials, descriptors};
use futures::future::join_all;
use group0_api::{acceptor::Acceptor, tls};
use group0_core::{
    cql::{frame::Event, reply::ClientReply},
    io::ClientRequest,
};
use rustix::net::sockopt;
use std::{
    future::Future,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::broadcast,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tracing::debug;

/// Answers statements and publishes events.
pub trait Backend: Send + Sync + 'static {
    /// Answers one statement. The caller drops the future if the client no longer waits for the
    /// answer.
    fn query(&self, request: ClientRequest) -> impl Future<Output = ClientReply> + Send;
    /// Returns a receiver of all future events. `Apply::events` converts a change that the node
    /// applies into events.
    fn events(&self) -> broadcast::Receiver<Event>;
}

impl<B: Backend> Backend for Arc<B> {
    fn query(&self, request: ClientRequest) -> impl Future<Output = ClientReply> + Send {
        B::query(self, request)
    }

    fn events(&self) -> broadcast::Receiver<Event> {
        B::events(self)
    }
}

/// Counters for metrics. They begin at 0 when the server is created.
#[derive(Debug, Default)]
pub struct Counts {
    /// Connections open now.
    pub open: AtomicU64,
    /// Connections accepted.
    pub accepted: AtomicU64,
    /// Connections refused because there were too many.
    pub refused: AtomicU64,
    /// Valid requests answered, including those answered with an error.
    pub requests: AtomicU64,
    /// Error responses. They include the responses to invalid frames, which `requests` leaves out.
    pub errors: AtomicU64,
    /// Bytes of frames received.
    pub bytes_received: AtomicU64,
}

impl Counts {
    /// Increments `counter`.
    pub(super) fn add(counter: &AtomicU64) {
        counter.fetch_add(1, Ordering::Relaxed);
    }
}

/// A server of CQL clients.
#[derive(Debug)]
pub struct CqlServer<B> {
    pub(super) backend: B,
    pub(super) prepared: PreparedCache,
    pub(super) roster: Roster,
    pub(super) traces: Traces,
    pub(super) counts: Arc<Counts>,
    pub(super) allowances: Allowances,
    pub(super) load: Load,
    /// `None` if clients need no password.
    pub(super) credentials: Option<Credentials>,
    pub(super) answers: Arc<Answers>,
}

impl<B: Backend> CqlServer<B> {
    /// Creates a server that passes statements to `backend`. With `credentials`, clients must log in.
    pub fn new(backend: B, credentials: Option<Credentials>) -> Self {
        Self {
            backend,
            prepared: PreparedCache::default(),
            roster: Roster::default(),
            traces: Traces::default(),
            counts: Arc::default(),
            allowances: Allowances::default(),
            load: Load::default(),
            credentials,
            answers: Arc::default(),
        }
    }

    /// Returns the counters of this server.
    pub fn counts(&self) -> Arc<Counts> {
        self.counts.clone()
    }

    /// Serves clients until `shutdown`. Pending requests then get a few seconds to complete.
    pub async fn serve(self, listener: TcpListener, shutdown: CancellationToken) {
        self.serve_all(vec![(listener, None)], shutdown).await;
    }

    /// The same as `serve`, for several listeners, each with or without TLS. They share the limits.
    pub async fn serve_all(
        self,
        listeners: Vec<(TcpListener, Option<tls::Server>)>,
        shutdown: CancellationToken,
    ) {
        let server = Arc::new(self);
        let places = Arc::new(Places::new(connections_max(descriptors::limit())));
        let each = listeners.into_iter().map(|(listener, tls)| {
            Self::accept(server.clone(), places.clone(), listener, tls, shutdown.clone())
        });
        join_all(each).await;
    }

    async fn accept(
        server: Arc<Self>,
        places: Arc<Places>,
        listener: TcpListener,
        tls: Option<tls::Server>,
        shutdown: CancellationToken,
    ) {
        let (mut acceptor, tracker) = (Acceptor::new(listener), TaskTracker::new());
        while let Some((socket, peer)) = shutdown.run_until_cancelled(acceptor.accept()).await {
            debug!(target: "cql", %peer, "accepted");
            if let Err(error) = keep_alive(&socket) {
                debug!(target: "cql", %peer, %error, "cannot enable TCP keep-alive; closing the connection");
                continue;
            }
            let (server, places) = (server.clone(), places.clone());
            let (tls, shutdown) = (tls.clone(), shutdown.clone());
            tracker.spawn(async move {
                if let Some(place) = places.take().await {
                    server.attend(socket, peer, tls, &place, shutdown).await;
                } else {
                    Counts::add(&server.counts.refused);
                    shutdown.run_until_cancelled(places.refuse(socket, tls)).await;
                }
            });
        }
        drop(acceptor);
        tracker.close();
        tracker.wait().await;
    }

    async fn attend(
        self: Arc<Self>,
        socket: TcpStream,
        peer: SocketAddr,
        tls: Option<tls::Server>,
        place: &Place,
        shutdown: CancellationToken,
    ) {
        let _open = Open::new(self.counts.clone());
        let client = self.roster.add(peer, tls.is_some());
        let Some(tls) = tls else {
            let (read, write) = socket.into_split();
            return connection::run(self, client, read, write, &place.start, shutdown).await;
        };
        let greeted = tokio::select! {
            greeted = tls.greet(socket) => greeted,
            () = place.start.given_up() => None,
            () = shutdown.cancelled() => None,
        };
        if let Some(stream) = greeted {
            let (read, write) = tokio::io::split(stream);
            connection::run(self, client, read, write, &place.start, shutdown).await;
        }
    }
}

/// Counts a connection as open until this value is dropped.
struct Open(Arc<Counts>);

impl Open {
    fn new(counts: Arc<Counts>) -> Self {
        Counts::add(&counts.accepted);
        Counts::add(&counts.open);
        Self(counts)
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.0.open.fetch_sub(1, Ordering::Relaxed);
    }
}

fn connections_max(descriptors: Option<u64>) -> usize {
    let half = descriptors.and_then(|limit| usize::try_from(limit / 2).ok());
    half.map_or(CONNECTIONS_MAX, |half| half.clamp(1, CONNECTIONS_MAX))
}

/// Enables TCP keep-alive. It closes the connection if the client's machine has disappeared without
/// closing it.
fn keep_alive(socket: &TcpStream) -> rustix::io::Result<()> {
    sockopt::set_tcp_keepidle(socket, SILENCE_MAX)?;
    sockopt::set_tcp_keepintvl(socket, SILENCE_MAX / 8)?;
    sockopt::set_socket_keepalive(socket, true)
}
