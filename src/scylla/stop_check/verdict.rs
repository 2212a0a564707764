//! The answer of the pre-stop check: its reasons against a stop, and its warnings.

use crate::plan::finding::Code;
use serde::Serialize;

/// The class of a reason against a stop or a removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum StopCode {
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
pub(crate) struct StopReason {
    pub code: StopCode,
    /// The cause and the remedies, for the user of a command.
    pub message: String,
    #[serde(skip)]
    cause: String,
    #[serde(skip)]
    pub remedies: Vec<StopRemedy>,
}

/// A remedy whose words depend on how the check was asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopRemedy {
    /// The cause ends by itself.
    Wait,
    /// Demand a lower consistency level, or ignore a keyspace. This ends the last sentence of the cause.
    LowerNeeds,
    /// Accept that a cluster of one node is down during each stop.
    AllowDowntime,
    /// Vouch that the stop fixes this finding.
    Allow(Code),
}

/// The place where a person reads a reason.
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
            (Self::LowerNeeds, Audience::Status | Audience::Eviction) => {
                ", or accept that with spec.eviction.consistency or spec.eviction.ignoreKeyspaces \
                 of the Group0Upgrade."
                    .into()
            }
            (Self::AllowDowntime, Audience::Command | Audience::WaitingCommand) => {
                format!(" Add nodes, or accept that with --allow {}.", Code::SingleNode)
            }
            (Self::AllowDowntime, Audience::Status | Audience::Eviction) => {
                " Add nodes, or accept that for every stop with spec.eviction.allowDowntime of the \
                 Group0Upgrade."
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

impl StopReason {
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

/// The class of a warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum WarningCode {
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
    /// A release that is newer than our knowledge.
    Release,
}

/// Something that a yes does not cover, because it was left out or could not be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Warning {
    pub code: WarningCode,
    pub message: String,
}

/// Without reasons it is a yes.
#[derive(Debug, Default)]
pub(crate) struct Verdict {
    pub reasons: Vec<StopReason>,
    /// What a yes promises, in sentences.
    pub covers: Vec<String>,
    pub warnings: Vec<Warning>,
}

impl Verdict {
    pub fn refuse(&mut self, code: StopCode, message: impl Into<String>) {
        self.refuse_with(code, message.into(), Vec::new());
    }

    pub(super) fn refuse_with(&mut self, code: StopCode, cause: String, remedies: Vec<StopRemedy>) {
        let message = worded(&cause, &remedies, Audience::Command);
        self.reasons.push(StopReason { code, message, cause, remedies });
    }

    pub fn warn(&mut self, code: WarningCode, message: impl Into<String>) {
        self.warnings.push(Warning { code, message: message.into() });
    }
}

#[test]
fn a_status_names_the_command_that_takes_an_option() {
    let mut verdict = Verdict::default();
    let remedies = vec![StopRemedy::Allow(crate::plan::finding::Code::GossipForced)];
    verdict.refuse_with(StopCode::Unhealthy, String::new(), remedies);

    let reason = &verdict.reasons[0];
    assert!(reason.message.contains("add --allow GossipForced"));
    assert!(reason.in_status().contains("ok-to-stop POD --allow GossipForced"));
}
