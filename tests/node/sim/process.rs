//! Defines what a simulated process is. A process receives messages and events, and leaves its
//! effects in an outbox.
//!
//! Processes are nodes, clients, operators and others. They communicate only over the simulated
//! network, where messages take time and may get lost. No process calls another one directly. So
//! when a process dies, it can affect other processes only through the messages that it has already
//! sent.

use crate::{
    clock::Clock,
    kubernetes::{Kubernetes, api},
    node::NodeProcess,
};
use group0_core::{
    cql::reply::ClientReply,
    ids::HostId,
    io::{
        AdminReply, AdminRequest, CallError, ClientRequest, Header, Message, PeerReply,
        PeerRequest, Refusal,
    },
    schema::Schema,
    status::Path,
};
use std::{net::SocketAddr, time::Duration};

/// Identifies a process. The nodes have the lowest numbers.
pub type Pid = usize;

/// Identifies a request that was sent over the network. It is unique in the world.
pub type ExchangeId = u64;

/// The state of the world at this moment, as every process may know it.
#[derive(Clone, Copy, Debug)]
pub struct Moment<'a> {
    /// Virtual time.
    pub now: Duration,
    /// Whether faults still occur.
    pub faults_occur: bool,
    /// The addresses of the nodes, to which their names resolve.
    pub addresses: &'a [SocketAddr],
}

/// A request.
#[derive(Clone, Debug)]
pub enum Ask {
    /// From a node to another node.
    Peer(Header, PeerRequest),
    /// From a CQL client to a node.
    Client(ClientRequest),
    /// From an operator to the Admin service of a node.
    Admin(AdminRequest),
    /// From an operator or a person to the API server.
    Api(Box<api::Request>),
}

/// An answer.
#[derive(Clone, Debug)]
pub enum Answer {
    /// From a node to another node.
    Peer(Result<(PeerReply, Path), Refusal>),
    /// From a node to a CQL client.
    Client(ClientReply),
    /// From a node to an operator.
    Admin(AdminReply),
    /// From the API server.
    Api(Box<api::Reply>),
}

impl Ask {
    /// Whether the request gets one answer after another, until one side ends it.
    pub const fn is_watch(&self) -> bool {
        matches!(
            self,
            Self::Peer(_, PeerRequest::WatchGroup0UpgradeState)
                | Self::Admin(AdminRequest::WatchStatus)
        )
    }
}

impl Answer {
    /// Whether this answer is the last one, even to a watch.
    pub const fn is_refusal(&self) -> bool {
        matches!(self, Self::Peer(Err(_)) | Self::Admin(AdminReply::Refused(_)))
    }
}

/// An event that a process receives.
#[derive(Clone, Debug)]
pub enum Arrival {
    /// The time at which the process wanted to be woken has come.
    Wake,
    /// A message that needs no answer.
    Message(Header, Message),
    /// A request.
    Asked(ExchangeId, Ask),
    /// The caller no longer waits for an answer to this request.
    Gone(ExchangeId),
    /// An answer to the request with this token.
    Answered {
        /// The token that the caller chose.
        token: u64,
        answer: Answer,
        /// Whether no other answer follows. A watch gets several answers.
        is_last: bool,
    },
    /// The request with this token gets no answer, or no further one.
    Failed(u64, CallError),
    /// The addresses to which the names of the seeds resolve.
    Seeds(Vec<SocketAddr>),
    /// The process is asked to end.
    Shutdown,
    /// A report about the process in this node's pod.
    Kubelet(Pid, Kubelet),
}

/// A kubelet's report about a process.
#[derive(Clone, Debug)]
pub enum Kubelet {
    /// It has started.
    Started,
    /// It has ended, for this reason.
    Ended(String),
    /// It has become ready, or is no longer ready.
    Ready(bool),
}

/// Something that a process sends.
#[derive(Clone, Debug)]
pub enum Parcel {
    /// A message to the process that listens at this address.
    Message(SocketAddr, Header, Message),
    /// A request to the process that listens at this address.
    Ask {
        /// The token that the answers will have.
        token: u64,
        to: SocketAddr,
        ask: Ask,
        /// The timeout of the request.
        within: Duration,
    },
    /// The process no longer wants an answer to the request with this token.
    Abort(u64),
    /// An answer to the caller.
    Answer(ExchangeId, Answer),
    /// Informs the caller that the connection was refused.
    Close(ExchangeId),
    /// Informs the caller that no answer will come. The request may have taken effect.
    Break(ExchangeId),
    /// Resolves the names of the seeds.
    Resolve,
}

/// An order about the process of a node.
#[derive(Clone, Debug)]
pub enum Order {
    /// Start it after a while.
    Start {
        node: Pid,
        after: Duration,
        /// The Raft settings with which the node starts: the flag `consistent_cluster_management`
        /// and the hold. The hold keeps the node from starting the upgrade. If `None`, the settings
        /// of the last start remain.
        environment: Option<(bool, bool)>,
    },
    /// Kill it and destroy its disk. The next node there replaces `host`.
    Lose { node: Pid, host: HostId },
    /// Kill these nodes. They do not start again by themselves.
    Destroy { nodes: Vec<Pid> },
    /// Discard the disk of a destroyed node. The next node there is another host.
    Renew { node: Pid },
    /// Cut it off from all other nodes for a while.
    Isolate {
        node: Pid,
        /// The duration.
        long: Duration,
    },
    /// Ask it to end, and kill it if it does not. It does not start again by itself.
    Stop { node: Pid },
}

/// How a process ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// By itself, after it was asked to end.
    Exit,
    /// Unexpectedly, for this reason.
    Crash(String),
}

/// An observation about a process, for the log and the checks.
#[derive(Clone, Debug)]
pub enum Note {
    /// A transaction of a node has become durable.
    Turn(Box<crate::invariants::Turn>),
    /// A line for the log.
    Line(String),
    /// An event to be counted.
    Event(String),
    /// An action of an operator has taken effect.
    Act(crate::invariants::Act),
    /// A client has received the outcome of an operation.
    Operation(Box<group0_testkit::history::Operation>),
    /// A violated invariant, and the details.
    Violation(&'static str, String),
}

/// The effects of a process. They are carried out in the order of these fields.
#[derive(Debug, Default)]
pub struct Outbox {
    pub notes: Vec<Note>,
    pub send: Vec<Parcel>,
    pub orders: Vec<Order>,
    /// Set if the process has ended.
    pub end: Option<End>,
}

impl Outbox {
    /// Adds a line to the log.
    pub fn line(&mut self, text: impl Into<String>) {
        self.notes.push(Note::Line(text.into()));
    }

    /// Sends a request whose answers will have this token.
    pub fn ask(&mut self, token: u64, to: SocketAddr, ask: Ask, within: Duration) {
        self.send.push(Parcel::Ask { token, to, ask, within });
    }

    /// Counts an event.
    pub fn event(&mut self, name: impl Into<String>) {
        self.notes.push(Note::Event(name.into()));
    }
}

/// A simulated process.
pub trait Process: Send {
    /// Its name in the log.
    fn name(&self) -> &str;
    /// Starts the process with its durable state.
    fn start(&mut self, moment: Moment<'_>, out: &mut Outbox);
    /// Handles an arrival. There are several if they had to wait while the process was paused.
    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox);
    /// The virtual time at which it wants [`Arrival::Wake`].
    fn wake_at(&self) -> Option<Duration>;
    /// The process has died. All state that is not durable is lost.
    fn crash(&mut self, _: Moment<'_>, _: &mut Outbox) {}
    /// Whether the process has nothing more to do. An error says what it waits for.
    fn is_done(&self) -> Result<(), String> {
        Ok(())
    }
    /// Checks the schema at the end of a run against the knowledge of this process.
    fn judge(&self, _schema: &Schema) -> Result<(), String> {
        Ok(())
    }
    /// The node, if this process is one.
    fn node(&mut self) -> Option<&mut NodeProcess> {
        None
    }
    /// The simulated Kubernetes, if this process is it.
    fn kubernetes(&mut self) -> Option<&mut Kubernetes> {
        None
    }
    /// The clock of its host, if faults may change it.
    fn clock(&mut self) -> Option<&mut Clock> {
        None
    }
}
