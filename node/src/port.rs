//! The two queues for inputs of the driver loop: one for requests from outside, and one for events
//! of the node itself.
//!
//! The queue for requests is bounded. While it is full, requests are refused immediately, and
//! one-way messages are dropped, just as a network might drop them. The queue for the node's own
//! events is unbounded, so that the node never loses a peer's reply to a call. In practice this
//! queue stays small, because the node makes only a limited number of calls at a time.

use group0_core::{
    cql::reply::ClientReply,
    io::{
        AdminReply, AdminRequest, ClientRequest, Header, Input, Message, PeerReply, PeerRequest,
        Refusal, RequestId,
    },
    status::Path,
    system::SchemaRead,
};
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};
use tokio::{
    sync::{
        Semaphore,
        mpsc::{self, error::TrySendError},
        oneshot,
    },
    task::spawn_blocking,
};

/// The maximum number of requests and messages that wait for the driver loop of the node. The loop
/// needs microseconds for each, so a full queue means that the node is overloaded.
const QUEUE: usize = 16_384;
/// The maximum number of unread status updates for a client that watches the status. A client that
/// is further behind is disconnected, and can start to watch again.
const WATCH_QUEUE: usize = 64;

/// A schema read counts as small if its rows take at most this many bytes. A small read never
/// waits, because it takes less than a millisecond.
const SMALL_READ_BYTES: usize = 32 * 1024;
/// Limits the total size of the rows, in bytes, for all large schema reads that run at the same
/// time. At this limit, further large reads wait. An answer takes up to ten times as much memory as
/// its rows.
const READ_BYTES_MAX: usize = 12 * 1024 * 1024;

/// The reply to a peer.
pub type PeerAnswer = Result<(PeerReply, Path), Refusal>;

/// Why a request is not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PortError {
    /// Too many requests are waiting.
    #[error("this node has {QUEUE} requests waiting; try again later")]
    Overloaded,
    /// The node is stopping, or its store has failed.
    #[error("this node is stopping or its store has failed; see /readyz")]
    Stopped,
    /// The node has accepted the request, and stopped before it answered.
    #[error("this node stopped before it answered; see /readyz")]
    Unanswered,
}

/// The answer of the driver loop to a CQL client.
#[derive(Debug)]
pub enum ClientAnswer {
    /// The reply.
    Reply(ClientReply),
    /// A read of the schema, which gives the reply.
    Read(SchemaRead),
}

/// The channel for the replies to one request.
#[derive(Debug)]
pub enum Answers {
    /// Answers to a peer.
    Peer(mpsc::Sender<PeerAnswer>),
    /// The answer to a CQL client.
    Client(oneshot::Sender<ClientAnswer>),
    /// Answers to the operator.
    Admin(mpsc::Sender<AdminReply>),
}

/// An input for the driver.
#[derive(Debug)]
pub struct Delivery {
    /// The input.
    pub input: Input,
    /// For requests, where to send the replies.
    pub asker: Option<Asker>,
}

/// The sender of a request.
#[derive(Debug)]
pub struct Asker {
    /// The request.
    pub id: RequestId,
    /// The channel for its replies.
    pub answers: Answers,
    /// Whether the request is a watch, which has many replies.
    pub watches: bool,
}

/// Sends inputs to the driver. Clones send to the same driver.
#[derive(Clone, Debug)]
pub struct Port {
    asks: mpsc::Sender<Delivery>,
    own: mpsc::UnboundedSender<Delivery>,
    next: Arc<AtomicU64>,
    /// Has a permit for each byte of [`READ_BYTES_MAX`].
    reads: Arc<Semaphore>,
}

/// The receiving end, which the driver reads.
#[derive(Debug)]
pub struct Inbox {
    asks: mpsc::Receiver<Delivery>,
    own: mpsc::UnboundedReceiver<Delivery>,
}

/// Creates a port and its inbox.
pub fn open() -> (Port, Inbox) {
    let (asks, asked) = mpsc::channel(QUEUE);
    let (own, owned) = mpsc::unbounded_channel();
    let (next, reads) = (Arc::new(AtomicU64::new(1)), Arc::new(Semaphore::new(READ_BYTES_MAX)));
    (Port { asks, own, next, reads }, Inbox { asks: asked, own: owned })
}

impl Port {
    /// Sends one of the node's own events to the driver loop. Examples are a peer's reply to a
    /// call, the resolved addresses of the seeds, and the request to shut down. Does nothing if the
    /// loop has stopped.
    pub fn tell(&self, input: Input) {
        drop(self.own.send(Delivery { input, asker: None }));
    }

    /// Waits until the driver loop has stopped.
    pub async fn stopped(&self) {
        self.asks.closed().await;
    }

    /// Sends a one-way message of a peer. Drops it if the queue is full.
    pub fn message(&self, header: Header, message: Message) {
        drop(
            self.asks.try_send(Delivery { input: Input::Message { header, message }, asker: None }),
        );
    }

    /// Sends a request of a peer.
    pub fn peer(
        &self,
        header: Header,
        request: PeerRequest,
    ) -> Result<Asked<PeerAnswer>, PortError> {
        let watches = matches!(request, PeerRequest::WatchGroup0UpgradeState);
        self.ask(watches, Answers::Peer, |id| Input::Request { id, header, request })
    }

    /// Sends a request of a CQL client and waits for the reply.
    pub async fn client(&self, request: ClientRequest) -> Result<ClientReply, PortError> {
        let (sender, answer) = oneshot::channel();
        let mut sent =
            self.send(false, Answers::Client(sender), |id| Input::Client { id, request })?;
        let answer = answer.await.map_err(|_| PortError::Unanswered)?;
        sent.is_open = false;

        match answer {
            ClientAnswer::Reply(reply) => Ok(reply),
            ClientAnswer::Read(read) => self.read(read).await,
        }
    }

    async fn read(&self, read: SchemaRead) -> Result<ClientReply, PortError> {
        let size = read.size().min(READ_BYTES_MAX);
        if size <= SMALL_READ_BYTES {
            return Ok(read.run());
        }
        let permits = u32::try_from(size).unwrap_or(u32::MAX);
        let room = Arc::clone(&self.reads).acquire_many_owned(permits).await;
        let answer = move || {
            let reply = read.run();
            drop(room);
            reply
        };
        spawn_blocking(answer).await.map_err(|_| PortError::Unanswered)
    }

    /// Sends a request of an operator.
    pub fn admin(&self, request: AdminRequest) -> Result<Asked<AdminReply>, PortError> {
        let watches = matches!(request, AdminRequest::WatchStatus);
        self.ask(watches, Answers::Admin, |id| Input::Admin { id, request })
    }

    fn ask<A>(
        &self,
        watches: bool,
        answers: impl FnOnce(mpsc::Sender<A>) -> Answers,
        input: impl FnOnce(RequestId) -> Input,
    ) -> Result<Asked<A>, PortError> {
        let (sender, receiver) = mpsc::channel(if watches { WATCH_QUEUE } else { 1 });
        let request = self.send(watches, answers(sender), input)?;
        Ok(Asked { request, answers: receiver, watches })
    }

    fn send(
        &self,
        watches: bool,
        answers: Answers,
        input: impl FnOnce(RequestId) -> Input,
    ) -> Result<Sent, PortError> {
        let id = RequestId(self.next.fetch_add(1, Ordering::Relaxed));
        let asker = Asker { id, answers, watches };
        self.asks.try_send(Delivery { input: input(id), asker: Some(asker) }).map_err(|error| {
            match error {
                TrySendError::Full(_) => PortError::Overloaded,
                TrySendError::Closed(_) => PortError::Stopped,
            }
        })?;
        Ok(Sent { id, own: self.own.clone(), is_open: true })
    }
}

/// A request that was sent. Dropping this value informs the driver that no further reply is needed.
#[derive(Debug)]
struct Sent {
    id: RequestId,
    own: mpsc::UnboundedSender<Delivery>,
    /// Whether the driver may still send a reply.
    is_open: bool,
}

impl Drop for Sent {
    fn drop(&mut self) {
        if self.is_open {
            drop(self.own.send(Delivery { input: Input::Gone(self.id), asker: None }));
        }
    }
}

/// The replies to a request. Dropping this value ends the request.
#[derive(Debug)]
pub struct Asked<A> {
    request: Sent,
    answers: mpsc::Receiver<A>,
    watches: bool,
}

impl<A> Asked<A> {
    /// The next reply; `None` after the last one, or if the driver has stopped.
    pub async fn next(&mut self) -> Option<A> {
        let answer = self.answers.recv().await;
        self.request.is_open = self.watches;
        answer
    }
}

impl Inbox {
    /// Waits for the next input. Events of the node itself come first.
    pub async fn next(&mut self) -> Option<Delivery> {
        tokio::select! {
            biased;
            own = self.own.recv() => own,
            ask = self.asks.recv() => ask,
        }
    }

    /// The next input, if one is waiting.
    pub fn ready(&mut self) -> Option<Delivery> {
        self.own.try_recv().or_else(|_| self.asks.try_recv()).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use group0_core::{
        cql::{ast::Statement, function::Moment, parse::parse},
        ids::Micros,
        schema::{Cell, RowKey, Rows, Schema, SchemaTable},
        system::SchemaQuery,
        value::Value,
    };

    fn read(comment: usize) -> SchemaRead {
        let key = RowKey::new(SchemaTable::Tables, ["ks", "t"]);
        let mut rows = Rows::default();
        rows.put(&key, "comment", Cell::of(Micros(1), Value::Text("x".repeat(comment))));
        let statement =
            parse("SELECT comment FROM system_schema.tables WHERE keyspace_name = 'ks'");
        let Ok(Statement::Select(select)) = statement else { unreachable!("a SELECT") };
        let query =
            SchemaQuery::Select { select: Box::new(select), moment: Moment::new(Micros(2), 3) };
        SchemaRead { schema: Schema::from_rows(&rows), keyspace: None, query }
    }

    #[tokio::test]
    async fn a_read_of_any_size_is_answered() {
        for size in [1, 2 * SMALL_READ_BYTES, 2 * READ_BYTES_MAX] {
            let (port, mut inbox) = open();
            let statement = Statement::Use("ks".to_owned());
            let request = ClientRequest { statement, text: String::new(), keyspace: None };
            let answer = async {
                let asker = inbox.next().await.and_then(|delivery| delivery.asker);
                let Some(Asker { answers: Answers::Client(client), .. }) = asker else {
                    unreachable!("a client")
                };
                client.send(ClientAnswer::Read(read(size))).expect("it waits");
            };
            let (reply, ()) = tokio::join!(port.client(request), answer);
            let Ok(ClientReply::Rows(set)) = reply else { unreachable!("{reply:?}") };
            assert_eq!(set.rows, [[Some(Value::Text("x".repeat(size)))]]);
        }
    }
}
