//! The statements that try the login and the permissions of a recovery, and their result.

use super::{
    details::tablets,
    node::{Answers, Query, Table, question},
};

/// A write to the keyspace `system`, which the node refuses if the CQL role lacks the permission.
/// This write never changes anything, because its key exists on no node.
pub(crate) const PERMISSION: Query = question(
    Table::Permission,
    "DELETE value FROM system.scylla_local WHERE key = 'group0_operator_rehearsal' IF value = \
     'never'",
    false,
);

/// The statements that check whether a later recovery would be possible.
pub const QUESTIONS: [Query; 2] = [PERMISSION, tablets()];

/// The result of a new login to one node, and of the statements there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rehearsal {
    /// The role, if the node asks for a login.
    pub role: Option<String>,
    /// Whether any table uses tablets, or why the statements failed.
    pub has_tablets: Result<bool, String>,
    /// Whether they failed because the role may not write to the keyspace `system`.
    pub is_denied: bool,
}

impl Rehearsal {
    /// Reads the answers to [`QUESTIONS`].
    pub fn new(role: Option<String>, answers: Result<Answers, String>) -> Self {
        let has_tablets = answers
            .map(|answers| answers.get(&Table::Tablets).is_some_and(|rows| !rows.is_empty()));
        Self { role, has_tablets, is_denied: false }
    }

    /// Returns the server's refusal, if the role may not write to the keyspace `system`.
    pub(crate) fn denial(&self) -> Option<&String> {
        self.has_tablets.as_ref().err().filter(|_| self.is_denied)
    }
}
