//! The terms of a question to the gate, and of its answer.

use crate::model::quorum::Quorum;
use serde::Serialize;

pub(crate) use crate::model::request::Consistency;

impl Consistency {
    pub const ALL: [Self; 4] = [Self::Quorum, Self::LocalQuorum, Self::One, Self::LocalOne];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Quorum => "QUORUM",
            Self::LocalQuorum => "LOCAL_QUORUM",
            Self::One => "ONE",
            Self::LocalOne => "LOCAL_ONE",
        }
    }

    /// The levels that count unless the user names others.
    pub const USUAL: [Self; 2] = [Self::Quorum, Self::LocalQuorum];

    pub(super) const fn is_local(self) -> bool {
        matches!(self, Self::LocalQuorum | Self::LocalOne)
    }

    pub(super) const fn is_met(self, replicas: Quorum) -> bool {
        match self {
            Self::Quorum | Self::LocalQuorum => replicas.is_majority(),
            Self::One | Self::LocalOne => replicas.up > 0,
        }
    }
}

/// The class of a reason against a stop or a removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Ground {
    /// Facts are missing.
    Unknown,
    Voters,
    Replicas,
    Operation,
    /// A finding forbids it.
    Unhealthy,
    /// The other disks are too full.
    Space,
}

/// A reason against a stop or a removal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Objection {
    pub code: Ground,
    pub message: String,
}

/// The parts of objections that name options of a command.
pub(super) const ADD_WAIT: &str = " Add --wait.";
pub(crate) const LOWER_NEEDS: &str = "--consistency LEVEL or --ignore-keyspace NAME";

impl Objection {
    /// Returns the message for a reader whose program waits already.
    pub fn while_waiting(&self) -> String {
        self.message.replace(ADD_WAIT, "")
    }

    /// Returns the message for the status of a `Group0Upgrade`.
    pub fn in_status(&self) -> String {
        self.while_waiting().replace(LOWER_NEEDS, "spec.roll.ignoreKeyspaces")
    }
}

/// The class of something that a yes does not cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Gap {
    Keyspaces,
    Logins,
    Disks,
    Operations,
    Nodes,
    /// A voter may have stopped its Raft server unseen.
    Voters,
    /// The clients of a data centre that stops as a whole.
    Clients,
    /// Requests that fail with or without the stop.
    Failing,
    /// A repair that the stop can make fail.
    Repairs,
    /// A finding that the user has allowed.
    Allowed,
    /// The `scylla.yaml` with which a pod would start.
    Configuration,
}

/// Something that was left out, or could not be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Caveat {
    pub code: Gap,
    pub message: String,
}

/// Without objections it is a yes.
#[derive(Debug, Default)]
pub(crate) struct Ruling {
    pub objections: Vec<Objection>,
    /// What a yes promises, in sentences.
    pub covers: Vec<String>,
    pub caveats: Vec<Caveat>,
}

impl Ruling {
    pub fn object(&mut self, code: Ground, message: impl Into<String>) {
        self.objections.push(Objection { code, message: message.into() });
    }

    pub(super) fn except(&mut self, code: Gap, message: impl Into<String>) {
        self.caveats.push(Caveat { code, message: message.into() });
    }
}
