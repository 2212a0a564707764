//! The terms of a question to the gate, and of its answer.

use crate::plan::{finding::Code, quorum::Quorum};
use serde::Serialize;

pub(crate) use crate::scylla::request::Consistency;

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
    /// The cause and the remedies, for the user of a command.
    pub message: String,
    #[serde(skip)]
    cause: String,
    #[serde(skip)]
    pub remedies: Vec<StopRemedy>,
}

/// A way past an objection that depends on how the gate was asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopRemedy {
    /// The cause ends by itself.
    Wait,
    /// Demand a lower consistency level, or ignore a keyspace. This ends the last sentence of the cause.
    LowerNeeds,
    /// Vouch that the stop cures this finding.
    Allow(Code),
}

/// The place where a person reads an objection.
#[derive(Clone, Copy)]
enum Audience {
    Command,
    WaitingCommand,
    Status,
    Eviction,
}

impl StopRemedy {
    /// Returns the text that follows the cause.
    fn worded(self, audience: Audience) -> String {
        match (self, audience) {
            (Self::Wait, Audience::Command) => " Add --wait.".into(),
            (Self::Wait, Audience::WaitingCommand | Audience::Status | Audience::Eviction) => {
                String::new()
            }
            (Self::LowerNeeds, Audience::Command | Audience::WaitingCommand) => {
                ", or accept that with --consistency LEVEL or --ignore-keyspace NAME.".into()
            }
            (Self::LowerNeeds, Audience::Status) => {
                ", or accept that with spec.roll.ignoreKeyspaces.".into()
            }
            (Self::LowerNeeds, Audience::Eviction) => {
                ", or accept that with spec.eviction.consistency or spec.eviction.ignoreKeyspaces \
                 of the Group0Upgrade."
                    .into()
            }
            (Self::Allow(name), Audience::Status | Audience::Eviction) => format!(
                " If this stop is the remedy, delete the pod once `kubectl group0 ok-to-stop POD \
                 --allow {name}` says yes."
            ),
            (Self::Allow(name), Audience::Command | Audience::WaitingCommand) => {
                format!(" If this stop is the remedy, add --allow {name}.")
            }
        }
    }
}

fn worded(cause: &str, remedies: &[StopRemedy], audience: Audience) -> String {
    let mut text = cause.to_owned();
    text.extend(remedies.iter().map(|remedy| remedy.worded(audience)));
    text
}

impl Objection {
    /// Returns the message for a reader whose program waits already.
    pub fn while_waiting(&self) -> String {
        worded(&self.cause, &self.remedies, Audience::WaitingCommand)
    }

    /// Returns the message for the status of a `Group0Upgrade`.
    pub fn in_status(&self) -> String {
        worded(&self.cause, &self.remedies, Audience::Status)
    }

    /// Returns the message with which the webhook refuses an eviction.
    pub fn in_eviction(&self) -> String {
        worded(&self.cause, &self.remedies, Audience::Eviction)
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
        self.object_with(code, message.into(), Vec::new());
    }

    pub(super) fn object_with(&mut self, code: Ground, cause: String, remedies: Vec<StopRemedy>) {
        let message = worded(&cause, &remedies, Audience::Command);
        self.objections.push(Objection { code, message, cause, remedies });
    }

    pub(super) fn except(&mut self, code: Gap, message: impl Into<String>) {
        self.caveats.push(Caveat { code, message: message.into() });
    }
}

#[test]
fn a_status_names_the_command_that_takes_an_option() {
    let mut ruling = Ruling::default();
    let remedies = vec![StopRemedy::Allow(crate::plan::finding::Code::GossipForced)];
    ruling.object_with(Ground::Unhealthy, String::new(), remedies);

    let objection = &ruling.objections[0];
    assert!(objection.message.contains("add --allow GossipForced"));
    assert!(objection.in_status().contains("ok-to-stop POD --allow GossipForced"));
}
