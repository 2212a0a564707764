//! The record of whether the move to Raft has kept roles, grants, service levels and built views.

use super::Failure;
use crate::text::shortened;
use serde::{Deserialize, Serialize};

/// The state of that comparison. Its texts have names, but no values.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub enum Comparison {
    /// The move was requested while the former tables were in use.
    Due,
    /// Every node has the same as these tables.
    Same,
    /// These rows differ.
    Differs(String),
    /// The tables could not be read, for this reason.
    Unread(String),
}

impl Comparison {
    /// A refusal names differences. Any other failure proves nothing.
    pub(crate) fn of(outcome: &Result<(), Failure>) -> Self {
        match outcome {
            Ok(()) => Self::Same,
            Err(Failure::Running) => Self::Due,
            Err(Failure::Refused(rows)) => Self::Differs(shortened(rows, 700)),
            Err(other) => Self::Unread(shortened(other.reason(), 400)),
        }
    }

    pub(crate) fn text(&self) -> Option<String> {
        Some(match self {
            Self::Due => return None,
            Self::Same => "Roles, grants, service levels and built views are the same as before \
                           the upgrade to Raft, on every node."
                .into(),
            Self::Differs(rows) => format!(
                "The upgrade to Raft, or somebody since, has changed this: {rows}. The keyspaces \
                 system_auth and system_distributed still have the former roles and service levels."
            ),
            Self::Unread(why) => format!(
                "Not covered: whether the upgrade to Raft has kept roles, grants, service levels \
                 and built views: {why}."
            ),
        })
    }
}
