//! Answers requests after the store of this node has failed. The node still answers CQL reads and
//! status requests, using the data in memory. These answers may be slightly newer than the data on
//! disk. The node refuses all other requests, because it could not make their results durable.

use super::Node;
use crate::{
    cql::ast::Statement,
    io::{
        AdminReply, AdminRequest, ClientReply, ClientRequest, CqlError, Input, Refusal, Reply,
        RequestId,
    },
    status::Status,
};

impl Node {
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
