//! Answers requests after the store of this node has failed. The node still answers CQL reads and
//! status requests, from the data of its last successful transaction. It refuses all other
//! requests, because it could not make their results durable.

use super::{Node, local::Local, peers::Peers, recovery::Mode};
use crate::{
    cql::{
        ast::Statement,
        reply::{ClientReply, CqlError},
    },
    group0::History,
    io::{AdminReply, AdminRequest, ClientRequest, Input, Refusal, Reply, RequestId},
    schema::Schema,
    status::Status,
};

/// The data that reads show, as of the last successful transaction. The copies share their memory
/// with the node.
#[derive(Debug, Default)]
pub struct Stored {
    schema: Schema,
    history: History,
    local: Local,
    peers: Peers,
    recovery: Option<Mode>,
}

impl Node {
    /// Records that the store has taken the writes of all steps so far.
    pub fn note_stored(&mut self) {
        self.stored = Stored {
            schema: self.schema.clone(),
            history: self.history.clone(),
            local: self.local.clone(),
            peers: self.cluster.peers.clone(),
            recovery: Some(self.recovery.mode),
        };
    }

    /// Returns to the data of the last [`Self::note_stored`], after a transaction has failed. Only
    /// [`Self::read`] may follow.
    pub fn forget_unstored(&mut self) {
        let Stored { schema, history, local, peers, recovery } = std::mem::take(&mut self.stored);
        (self.schema, self.history, self.local, self.cluster.peers) =
            (schema, history, local, peers);
        self.recovery.mode = recovery.unwrap_or(self.recovery.mode);
        // The Raft state cannot be rewound, so `system.raft` and the status no longer show it.
        self.group0.raft = None;
    }

    /// Answers a request after the store has failed. `failure` is its error.
    pub fn read(&self, input: &Input, failure: &str) -> Option<Reply> {
        let why = || {
            format!(
                "the storage of this node has failed, so the node accepts no changes: {failure}"
            )
        };
        match input {
            Input::Client { id, request } => {
                let refusal = || {
                    let reply = ClientReply::Error(CqlError::Server(why()));
                    Reply::Client { id: *id, reply }
                };
                Some(self.read_client(*id, request).unwrap_or_else(refusal))
            }
            Input::Admin { id, request: AdminRequest::GetStatus } => {
                let status = Status { ready: Err(why()), ..self.status() };
                Some(Reply::Admin { id: *id, reply: AdminReply::Status(Box::new(status)) })
            }
            Input::Admin { id, .. } => {
                Some(Reply::Admin { id: *id, reply: AdminReply::Refused(why()) })
            }
            Input::Request { id, .. } => {
                Some(Reply::Peer { id: *id, outcome: Err(Refusal::NotNow(why())) })
            }
            _ => None,
        }
    }

    fn read_client(&self, id: RequestId, request: &ClientRequest) -> Option<Reply> {
        let is_write = request.statement.is_schema_change()
            || matches!(request.statement, Statement::Modify(_));
        (!is_write).then(|| self.answer_client(id, request))
    }
}
