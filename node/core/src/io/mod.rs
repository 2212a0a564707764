//! The inputs and effects of [`crate::node::Node::step`], the function that makes all decisions of
//! a node.
//!
//! A driver loop calls this function and carries out the returned effects. The real driver loop is
//! in `group0-node`, and each simulator has its own. These are the rules between the driver loop
//! and the core:
//! 1. The driver loop carries out the effects of a step in the order persist → send → apply →
//!    reply. It may combine the effects of several steps into one *turn* with [`Effects::then`].
//!    All writes of a turn form one transaction. Unless [`Persist::is_deferred`] is set, that
//!    transaction is durable before anything is sent or answered.
//! 2. If a transaction fails, the driver loop drops the messages and replies of that turn, and
//!    takes no further step.
//! 3. Every [`Send::Call`] gets exactly one [`Input::Answer`], even after [`Send::Abort`]. A watch
//!    gets any number of [`Input::Update`]s before its answer.
//! 4. Messages may be lost, delayed, duplicated and reordered. Each answer names the call that it
//!    belongs to.
//! 5. Each `wake_at` replaces the previous one. At that time or later, the driver loop passes
//!    [`Input::Wake`] to the core.

mod admin;
mod client;
mod peer;
mod settings;

pub use admin::{AdminReply, AdminRequest, InjectedFault, Order, RecoveryPlan, RecoveryStep};
pub use client::ClientRequest;
pub use peer::{
    CallError, Header, JoinReply, Message, Migration, PeerReply, PeerRequest, Refusal, Replacement,
    StateReply,
};
pub use settings::Settings;

use crate::{
    cql::{
        frame::Event,
        reply::{ClientReply, SchemaEvent},
    },
    status::Path,
    store::Persist,
    system::SchemaRead,
};
use std::{net::SocketAddr, time::Duration};

/// Identifies a call of this node to a peer. Unique within one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub u64);

/// Identifies a request to this node from a peer, a CQL client or a caller of the Admin service.
/// The driver loop of the node assigns the id, which is unique within one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// An event that the driver loop passes to the node.
#[derive(Clone, Debug)]
pub enum Input {
    /// The time [`Effects::wake_at`] has come. An earlier `Wake` is harmless.
    Wake,
    /// A peer's one-way message.
    Message {
        /// Names the sender.
        header: Header,
        /// The message.
        message: Message,
    },
    /// A request of a peer.
    Request {
        /// Identifies the request in the reply.
        id: RequestId,
        /// Names the sender.
        header: Header,
        /// The request.
        request: PeerRequest,
    },
    /// The caller of this request is gone and needs no answer. If the request was a watch, the
    /// watch ends.
    Gone(RequestId),
    /// The only answer to a call of this node. No other answer to this call follows.
    Answer {
        /// The call.
        call: CallId,
        /// The reply, with the cost of the causal chain that led to it. Or the reason why there is
        /// no reply.
        outcome: Result<(PeerReply, Path), CallError>,
    },
    /// An answer to a watch of this node. More may follow.
    Update {
        /// The call that opened the watch.
        call: CallId,
        /// The reply and the path of the peer that replied.
        reply: (PeerReply, Path),
    },
    /// A request of a CQL client.
    Client {
        /// Identifies the request in the reply.
        id: RequestId,
        /// The request.
        request: ClientRequest,
    },
    /// A request to the Admin service.
    Admin {
        /// Identifies the request in the reply.
        id: RequestId,
        /// The request.
        request: AdminRequest,
    },
    /// The configured seeds, resolved again after [`Send::Resolve`].
    Seeds {
        /// The addresses that were found.
        addresses: Vec<SocketAddr>,
        /// How many of the seeds have no address at present.
        unresolved: usize,
    },
    /// Recent median costs, measured with the clock of the driver loop.
    Measured {
        /// The cost of a small call to a peer.
        round_trip: Option<Duration>,
        /// The cost of a transaction.
        fsync: Option<Duration>,
    },
    /// Announce the shutdown and refuse new work. [`Apply::Drained`] follows.
    Shutdown,
}

/// The effects of a step. The driver loop carries them out in the order of the fields.
#[must_use]
#[derive(Debug, Default)]
pub struct Effects {
    /// Messages that may be sent before `persist` is durable. The leader of group 0 sends its log
    /// entries this way. The followers can then write the entries to disk while the leader is still
    /// writing them.
    pub ahead: Vec<Send>,
    /// Must be durable before any of the following effects is carried out.
    pub persist: Persist,
    /// Messages and calls to peers.
    pub send: Vec<Send>,
    /// Events for other parts of this process.
    pub apply: Vec<Apply>,
    /// Answers to requests.
    pub reply: Vec<Reply>,
    /// When to step [`Input::Wake`], in terms of `Now::elapsed`.
    pub wake_at: Option<Duration>,
}

/// A message or a call to a peer, or an instruction about one.
#[derive(Clone, Debug)]
pub enum Send {
    /// A one-way message, which expects no answer. It may get lost. Messages to the same
    /// destination arrive in order while the connection lasts.
    Message {
        /// The receiver.
        to: Destination,
        /// Names the sender.
        header: Header,
        /// The message.
        message: Message,
    },
    /// A call to a peer.
    Call {
        /// Identifies the call in its answers.
        call: CallId,
        /// The receiver.
        to: Destination,
        /// Names the caller.
        header: Header,
        /// The request.
        request: PeerRequest,
        /// The time limit of the call. For a watch, it covers the first answer only.
        within: Duration,
    },
    /// Abandon a call, and do not send it if it is still queued. Only calls of cancellable verbs
    /// are aborted.
    Abort(CallId),
    /// Resolve the configured seeds again, then step [`Input::Seeds`].
    Resolve,
}

/// The receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Destination {
    /// The address to connect to.
    pub address: SocketAddr,
}

/// An answer to a request.
#[derive(Clone, Debug)]
pub enum Reply {
    /// To a peer.
    Peer {
        /// The request.
        id: RequestId,
        /// The reply, with the cost of the causal chain that led to it, or the refusal. A watch
        /// stays open after a reply.
        outcome: Result<(PeerReply, Path), Refusal>,
    },
    /// To a CQL client.
    Client {
        /// The request.
        id: RequestId,
        /// The reply.
        reply: ClientReply,
    },
    /// The reply to a CQL client's schema query. The reply is not computed yet: the I/O layer runs
    /// `read` outside the driver loop, because a large schema is slow to read.
    SchemaRead {
        /// The request.
        id: RequestId,
        /// The statement and the schema.
        read: SchemaRead,
    },
    /// To a caller of the Admin service. A watch stays open.
    Admin {
        /// The request.
        id: RequestId,
        /// The reply.
        reply: AdminReply,
    },
}

/// An event for other parts of this process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Apply {
    /// The schema changed. Clients that registered for schema events must be notified.
    SchemaChanged(SchemaEvent),
    /// A host of the ring came up or went down.
    HostChanged {
        /// `UP` if true, `DOWN` if false.
        up: bool,
        /// The address at which CQL clients reach the host.
        address: SocketAddr,
    },
    /// A host joined or left the ring.
    RingChanged {
        /// `NEW_NODE` if true, `REMOVED_NODE` if false.
        joined: bool,
        /// The address at which CQL clients reach the host.
        address: SocketAddr,
    },
    /// Whether this node can serve CQL. If it cannot, the text says why. The process opens or
    /// closes the CQL listener accordingly, and shows the text in `/readyz`.
    Ready(Result<(), String>),
    /// Whether the schema of this node lags behind that of the cluster. `/readyz` shows the lag.
    /// The CQL listener stays open, and reads return the node's local schema.
    Lagging(Option<Lagging>),
    /// The node has announced its shutdown. The process may end.
    Drained,
    /// Like `Drained`, but the process must then start again with the same program, arguments and
    /// environment.
    Restart,
    /// The error that a test injected before `synchronize` has occurred and will not occur again.
    FaultOccurred,
    /// The node must not continue, for example because its configuration disables a cluster feature
    /// that is already enabled. The process reports the text and exits with status 1.
    Fatal(String),
}

impl Apply {
    /// The events that inform clients of a change on this node, in the order in which ScyllaDB
    /// sends them.
    pub fn events(&self) -> Vec<Event> {
        match self {
            Self::SchemaChanged(event) => vec![Event::Schema(event.clone())],
            Self::HostChanged { up, address } => {
                vec![Event::Status { up: *up, address: *address }]
            }
            Self::RingChanged { joined, address } => {
                let topology = Event::Topology { joined: *joined, address: *address };
                let status = Event::Status { up: *joined, address: *address };
                if *joined { vec![topology, status] } else { vec![status, topology] }
            }
            Self::Ready(_)
            | Self::Drained
            | Self::Restart
            | Self::FaultOccurred
            | Self::Lagging(_)
            | Self::Fatal(_) => Vec::new(),
        }
    }
}

/// The reason why the schema of this node differs from that of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lagging {
    /// Whether it is certain that this node is behind, and not the other one.
    pub is_behind: bool,
    /// The reason, and what to do.
    pub why: String,
}

impl Effects {
    /// Joins the effects of two consecutive steps into one turn.
    pub fn then(self, next: Self) -> Self {
        let Self { mut ahead, mut persist, mut send, mut apply, mut reply, wake_at: _ } = self;
        let Self {
            ahead: next_ahead,
            persist: next_persist,
            send: next_send,
            apply: next_apply,
            reply: next_reply,
            wake_at,
        } = next;
        if persist.changes_log { &mut send } else { &mut ahead }.extend(next_ahead);
        persist.writes.extend(next_persist.writes);
        persist.points.extend(next_persist.points);
        persist.changes_log |= next_persist.changes_log;
        persist.is_deferred &= next_persist.is_deferred;
        send.extend(next_send);
        apply.extend(next_apply);
        reply.extend(next_reply);
        Self { ahead, persist, send, apply, reply, wake_at }
    }
}
