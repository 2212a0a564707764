//! Records whether each entry of `spec.recovery.confirmDead` still holds.
//!
//! A person declares the loss of a host during one outage. If the host answers again, the declaration
//! was wrong, and must not turn the next outage into a loss. The operator never writes the spec, so the
//! journal remembers that. An entry with another reason is a new declaration.

use super::{Journal, approval_hash};
use crate::{
    crd::{ConfirmedDead, Recovery},
    observation::HostId,
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A reason has up to 1,024 characters, so the journal keeps only this many digits of its hash.
const DIGEST_CHARS: usize = 16;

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

impl Declaration {
    /// Returns `None` for a malformed host id.
    pub(crate) fn new(entry: &ConfirmedDead, state: DeclarationState) -> Option<Self> {
        let mut reason_digest = approval_hash(&entry.reason);
        reason_digest.truncate(DIGEST_CHARS);

        Some(Self { host: HostId(entry.host_id.parse().ok()?), reason_digest, state })
    }
}

impl Journal {
    /// Whether the host of this entry has been alive since the entry was written.
    pub(crate) fn has_outlived(&self, entry: &ConfirmedDead) -> bool {
        Declaration::new(entry, DeclarationState::Ended)
            .is_some_and(|ended| self.declarations.contains(&ended))
    }

    /// Returns the hosts that a person has declared permanently lost, and that have not returned since.
    pub(crate) fn declared_lost(&self, spec: &Recovery) -> impl Iterator<Item = HostId> {
        let holding = spec.confirm_dead.iter().filter(|entry| !self.has_outlived(entry));
        holding.filter_map(|entry| entry.host_id.parse().ok().map(HostId))
    }

    /// Whether the spec names this host as lost, although it has returned since.
    pub(crate) fn has_returned(&self, spec: &Recovery, host: HostId) -> bool {
        spec.declared_dead().any(|named| named == host)
            && self.declared_lost(spec).all(|lost| lost != host)
    }
}
