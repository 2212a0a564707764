//! Sends one-way messages to peers. Each peer has a bounded queue, and a gRPC stream that sends the
//! queued messages.
//!
//! Messages wait while the connection is being made. If it cannot be made, they are dropped, which
//! is safe because gossip and Raft send them again. If the queue is full, a new message is dropped.
//! The stream opens when there is a message to send. If the stream fails, it reopens after a pause
//! of at most [`LONGEST_PAUSE`].

use super::pool::{Lane, Line, Pool, is_broken};
use futures::{Stream, StreamExt as _, stream};
use group0_api::v1::{self, peer_client::PeerClient};
use prost::Message as _;
use std::{collections::HashMap, net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    sync::{Mutex, OwnedMutexGuard, mpsc},
    time::Instant,
};
use tokio_util::sync::CancellationToken;
use tonic::{Status, transport::Channel};

/// The maximum number of messages that wait for one peer. Raft has at most a few hundred in flight.
const QUEUE: usize = 1024;
/// The first pause between two attempts to connect to a peer. Each further pause is twice as long,
/// up to the longest pause. Even that pause is short, so the node reconnects quickly when a peer
/// comes back.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const LONGEST_PAUSE: Duration = Duration::from_millis(200);
/// Links that were unused for this time are closed when the next link is opened.
const IDLE: Duration = Duration::from_mins(5);
/// Queued Raft messages are added to one batch until the batch has this size in bytes.
const BATCH_BYTES: usize = 1 << 20;

/// A kind of one-way messages, which has its own stream.
pub trait Carried: Send + 'static {
    /// A message of the gRPC stream; it may contain several messages of this kind.
    type Packet: Send + 'static;
    /// The connection that the stream uses.
    const LANE: Lane;

    /// Makes a packet of this message, and possibly of others that are waiting.
    fn pack(self, waiting: &mut mpsc::Receiver<Self>) -> Self::Packet
    where
        Self: Sized;

    /// Sends packets until there are no more or the connection fails.
    fn send(
        client: PeerClient<Channel>,
        packets: impl Stream<Item = Self::Packet> + Send + 'static,
    ) -> impl Future<Output = Result<(), Status>> + Send;
}

impl Carried for v1::GossipMessage {
    type Packet = Self;
    const LANE: Lane = Lane::Control;

    fn pack(self, _: &mut mpsc::Receiver<Self>) -> Self {
        self
    }

    async fn send(
        mut client: PeerClient<Channel>,
        packets: impl Stream<Item = Self> + Send + 'static,
    ) -> Result<(), Status> {
        client.gossip(packets).await.map(drop)
    }
}

impl Carried for v1::RaftEnvelope {
    type Packet = v1::RaftBatch;
    const LANE: Lane = Lane::Data;

    fn pack(self, waiting: &mut mpsc::Receiver<Self>) -> v1::RaftBatch {
        let mut bytes = self.encoded_len();
        let mut envelopes = vec![self];
        while bytes < BATCH_BYTES
            && let Ok(envelope) = waiting.try_recv()
        {
            bytes += envelope.encoded_len();
            envelopes.push(envelope);
        }
        v1::RaftBatch { envelopes }
    }

    async fn send(
        mut client: PeerClient<Channel>,
        packets: impl Stream<Item = v1::RaftBatch> + Send + 'static,
    ) -> Result<(), Status> {
        client.raft(packets).await.map(drop)
    }
}

/// The links of one kind, by address.
#[derive(Debug)]
pub struct Links<M> {
    links: HashMap<SocketAddr, Link<M>>,
}

#[derive(Debug)]
struct Link<M> {
    queue: mpsc::Sender<M>,
    used: Instant,
}

impl<M> Default for Links<M> {
    fn default() -> Self {
        Self { links: HashMap::new() }
    }
}

impl<M: Carried> Links<M> {
    /// Queues a message.
    pub fn send(&mut self, pool: &Pool, to: SocketAddr, message: M) {
        let now = Instant::now();
        if !self.links.contains_key(&to) {
            self.links.retain(|_, link| now - link.used < IDLE);
        }
        let link = self
            .links
            .entry(to)
            .or_insert_with(|| Link { queue: open(pool.line(to, M::LANE)), used: now });
        link.used = now;
        if link.queue.try_send(message).is_err() {
            tracing::debug!(target: "rpc", %to, "this peer's queue is full; dropping a message");
        }
    }
}

fn open<M: Carried>(line: Arc<Line>) -> mpsc::Sender<M> {
    let (queue, waiting) = mpsc::channel(QUEUE);
    tokio::spawn(empty(line, Arc::new(Mutex::new(waiting))));
    queue
}

type Waiting<M> = Arc<Mutex<mpsc::Receiver<M>>>;

/// Sends the messages of a queue to the peer, until the sender of the queue is dropped.
async fn empty<M: Carried>(line: Arc<Line>, waiting: Waiting<M>) {
    let mut pause = FIRST_PAUSE;
    loop {
        let Some(first) = next(&mut Arc::clone(&waiting).lock_owned().await).await else { return };
        let begin = Instant::now();
        if let Err(status) = connect_and_send(&line, first, &waiting).await {
            tracing::debug!(target: "rpc", %status, "a stream of messages has ended");
            if is_broken(&status) {
                line.forget().await;
            }
        }
        pause = if begin.elapsed() > LONGEST_PAUSE {
            FIRST_PAUSE
        } else {
            (pause * 2).min(LONGEST_PAUSE)
        };
        tokio::time::sleep(pause).await;
    }
}

async fn next<M: Carried>(waiting: &mut OwnedMutexGuard<mpsc::Receiver<M>>) -> Option<M::Packet> {
    let first = waiting.recv().await?;
    Some(first.pack(waiting))
}

async fn connect_and_send<M: Carried>(
    line: &Line,
    first: M::Packet,
    waiting: &Waiting<M>,
) -> Result<(), Status> {
    let client = match line.client().await {
        Ok(client) => client,
        Err(status) => {
            let mut waiting = waiting.lock().await;
            while waiting.try_recv().is_ok() {}
            return Err(status);
        }
    };
    let ended = CancellationToken::new();
    let _end = ended.clone().drop_guard();
    let rest = stream::unfold(Arc::clone(waiting), async |waiting| {
        let packet = next(&mut Arc::clone(&waiting).lock_owned().await).await?;
        Some((packet, waiting))
    });
    // End the stream of messages explicitly when its connection fails. The failed connection may
    // keep the stream alive for a while. The old stream would then keep taking messages from the
    // queue, although it can no longer deliver them.
    let packets = stream::once(async { first }).chain(rest).take_until(ended.cancelled_owned());
    M::send(client, packets).await
}
