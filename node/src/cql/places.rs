//! Limits the number of client connections. Each connection occupies a slot ([`Place`]). If all
//! slots are taken, a new connection replaces the oldest connection that has not completed its
//! handshake in time. If there is no such connection, the new client gets an "overloaded" error.

use super::{PLACE_FREED_MAX, REFUSAL_MAX, REFUSALS_MAX, START_MAX};
use group0_api::{log_limit::LogLimit, tls};
use group0_core::cql::{
    frame::{ErrorBody, HEADER_LEN, ReplyTo, Response, VERSION, VERSIONS},
    reply::CqlError,
};
use std::{
    collections::VecDeque,
    sync::{
        Arc, Mutex, PoisonError, Weak,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy, sink},
    net::TcpStream,
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};
use tokio_util::sync::CancellationToken;

/// The places that all listeners of a server share.
#[derive(Debug)]
pub(super) struct Places {
    max: usize,
    free: Arc<Semaphore>,
    /// The connections that may not have started yet, beginning with the oldest.
    starting: Mutex<VecDeque<Weak<Start>>>,
    refusals: Semaphore,
    log_limit: LogLimit,
}

/// The place of one connection. It is free again once this value is dropped.
#[derive(Debug)]
pub(super) struct Place {
    pub start: Arc<Start>,
    _permit: OwnedSemaphorePermit,
}

/// Whether a connection has started.
#[derive(Debug)]
pub(super) struct Start {
    connected: Instant,
    is_done: AtomicBool,
    given_up: CancellationToken,
}

impl Start {
    fn new() -> Self {
        Self {
            connected: Instant::now(),
            is_done: AtomicBool::new(false),
            given_up: CancellationToken::new(),
        }
    }

    /// Records that the handshake is complete, including the login.
    pub fn complete(&self) {
        self.is_done.store(true, Ordering::Relaxed);
    }

    /// Whether the handshake is complete.
    pub fn is_done(&self) -> bool {
        self.is_done.load(Ordering::Relaxed)
    }

    /// Completes when the connection must give its place to another one.
    pub async fn given_up(&self) {
        self.given_up.cancelled().await;
    }
}

impl Places {
    /// This many places, all of them free.
    pub fn new(max: usize) -> Self {
        Self {
            max,
            free: Arc::new(Semaphore::new(max)),
            starting: Mutex::default(),
            refusals: Semaphore::new(REFUSALS_MAX.min(max.div_ceil(16))),
            log_limit: LogLimit::default(),
        }
    }

    /// Takes a place for a new connection. `None` if there is none.
    pub async fn take(&self) -> Option<Place> {
        let permit = match self.free.clone().try_acquire_owned() {
            Ok(permit) => permit,
            Err(_) if self.give_up_oldest() => {
                timeout(PLACE_FREED_MAX, self.free.clone().acquire_owned()).await.ok()?.ok()?
            }
            Err(_) => return None,
        };
        let start = Arc::new(Start::new());
        let mut starting = self.starting.lock().unwrap_or_else(PoisonError::into_inner);
        while starting.front().is_some_and(|start| waiting(start).is_none()) {
            starting.pop_front();
        }
        starting.push_back(Arc::downgrade(&start));
        Some(Place { start, _permit: permit })
    }

    /// Closes the oldest connection without a complete handshake, if it has been open for at least
    /// [`START_MAX`]. Returns whether it closed a connection.
    fn give_up_oldest(&self) -> bool {
        let mut starting = self.starting.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some(oldest) = starting.front() {
            match waiting(oldest) {
                Some(start) if start.connected.elapsed() < START_MAX => return false,
                Some(start) => {
                    start.given_up.cancel();
                    starting.pop_front();
                    return true;
                }
                None => drop(starting.pop_front()),
            }
        }
        false
    }

    /// Refuses a client because the node is at its connection limit: sends an error and closes the
    /// connection. Only a limited number of clients at a time get the error, because sending it
    /// keeps a socket open. Further clients are disconnected without an error message.
    pub async fn refuse(&self, socket: TcpStream, tls: Option<tls::Server>) {
        if let Some(connections) = self.log_limit.count() {
            tracing::warn!(
                target: "cql", connections, max = self.max,
                "connections of CQL clients were refused, because the node has reached its \
                 connection limit. Use fewer clients or more nodes"
            );
        }
        let Ok(_turn) = self.refusals.try_acquire() else { return };
        let answer = async {
            match tls {
                None => self.answer(socket).await,
                Some(tls) => match tls.greet(socket).await {
                    Some(stream) => self.answer(stream).await,
                    None => Ok(()),
                },
            }
        };
        drop(timeout(REFUSAL_MAX, answer).await);
    }

    /// Sends the error in the version of the protocol that the client uses.
    async fn answer(&self, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> std::io::Result<()> {
        let mut head = [VERSION, 0, 0, 0, 0, 0, 0, 0, 0];
        // A client that has sent only a part of its request gets the error, too.
        drop(timeout(REFUSAL_MAX / 2, stream.read_exact(&mut head)).await);
        let [version, _, high, low, ..]: [u8; HEADER_LEN] = head;
        let to = ReplyTo {
            version: (version & 0x7f).clamp(*VERSIONS.start(), *VERSIONS.end()),
            stream: i16::from_be_bytes([high, low]),
            trace: None,
        };
        let why = format!(
            "this node has {} connections from clients, which is the limit. Use another node, or \
             try again later",
            self.max
        );
        let error = Response::Error(ErrorBody::Cql(CqlError::Overloaded(why)));
        stream.write_all(&error.write(&to)).await?;
        stream.shutdown().await?;
        // If the socket were closed with unread data, the client might lose the answer.
        copy(&mut stream, &mut sink()).await.map(drop)
    }
}

/// The start of a connection that is open and has not started yet.
fn waiting(start: &Weak<Start>) -> Option<Arc<Start>> {
    start.upgrade().filter(|start| !start.is_done() && !start.given_up.is_cancelled())
}
