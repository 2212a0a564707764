//! Records whether each entry of `spec.recovery.confirmDead` still holds.
//!
//! A person declares the loss of a host during one outage. If the host answers again, the declaration
//! was wrong, and must not turn the next outage into a loss. The operator never writes the spec, so the
//! journal remembers that. An entry with another reason is a new declaration.

use crate::stored::names::HostId;
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The record of one entry.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Declaration {
    pub(crate) host: HostId,
    pub(crate) reason_digest: String,
    pub(crate) state: DeclarationState,
}

#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub(crate) enum DeclarationState {
    /// The host has seemed alive since this time. So does one that has just stopped.
    Doubtful(Timestamp),
    InForce,
    /// The host has been alive after the declaration.
    Ended,
}
