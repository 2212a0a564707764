//! Checks whether a command is valid in the current state of an upgrade. Computes how the command
//! changes `spec`, and what follows from that change. This module does no I/O: [`super::write`]
//! applies the change.

mod approve;
mod guard;
mod loss;
mod run;
pub(super) mod source;

pub use crate::group0_node::guard::overridable as guards;

pub use crate::text::meant;

use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
    text::outline::Line,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use serde_json::Value;

pub(super) use loss::{declarations, is_declared, with_declared};

/// The command of a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Approve the run, or the plan of a recovery, whichever waits for approval.
    Approve,
    /// Stop before the next action.
    Pause,
    /// Continue after a pause.
    Resume,
    /// Cancel the run.
    Cancel,
    /// Begin again after a cancelled run, or after the first restarted pod has failed.
    Retry,
    /// Declare that a host is permanently lost.
    ConfirmDead {
        /// The host id, or the pod in which the host ran.
        host: String,
        /// Why the host will not come back.
        reason: String,
    },
    /// Withdraw the declaration that a host is permanently lost.
    ConfirmAlive {
        /// The host id, or the pod in which the host runs or ran.
        host: String,
    },
    /// Override a guard.
    Override {
        /// The name of the guard.
        guard: String,
        /// Why the upgrade may continue although the guard refuses.
        reason: String,
        /// When the override ends.
        until: Timestamp,
    },
}

/// A change of `spec` that makes sense now.
#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    /// Identifies what the person agrees to, such as the hash of a plan. If this value is different
    /// by the time of the write, the person has to confirm again.
    pub subject: String,
    /// The effect of the change, as a sentence without its subject.
    pub summary: String,
    /// Lines of the plan that the person should read before agreeing.
    pub(crate) shown: Vec<Line>,
    /// The consequences, one sentence each.
    pub follows: Vec<String>,
    /// Merge patches for `spec`, which are written in this order.
    pub patches: Vec<Value>,
    /// Whether the person must confirm the change by the name of the object.
    pub asks: bool,
}

/// Why a command changes nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeRefusal {
    /// Everything is already as the person wants it.
    Already(String),
    /// The command makes no sense now. The text says why, and what to do instead.
    NotNow(String),
    /// The command names something that does not exist.
    Unknown(String),
}

impl ChangeRefusal {
    /// The text for people.
    pub fn text(&self) -> &str {
        match self {
            Self::Already(text) | Self::NotNow(text) | Self::Unknown(text) => text,
        }
    }
}

/// Decides what this request changes.
pub fn decide(
    object: &Group0Upgrade,
    request: &Request,
    now: Timestamp,
) -> Result<Change, ChangeRefusal> {
    let upgrade = Upgrade::new(object);
    if upgrade.phase == Phase::Failed && !matches!(request, Request::Pause | Request::Resume) {
        return Err(ChangeRefusal::NotNow(format!(
            "the operator does nothing for {}: {}",
            upgrade.name, upgrade.status.message
        )));
    }
    let mut change = match request {
        Request::Approve => approve::approve(&upgrade),
        Request::Pause => run::pause(&upgrade),
        Request::Resume => run::resume(&upgrade),
        Request::Cancel => run::cancel(&upgrade),
        Request::Retry => run::retry(&upgrade),
        Request::ConfirmDead { host, reason } => loss::confirm_dead(&upgrade, host, reason, now),
        Request::ConfirmAlive { host } => loss::confirm_alive(&upgrade, host),
        Request::Override { guard, reason, until } => {
            guard::set_aside(&upgrade, guard, reason, *until, now)
        }
    }?;
    change.follows.extend(change.patches.last().and_then(|it| source::conflict(object, it)));
    if object.spec.paused && !matches!(request, Request::Resume | Request::Retry) {
        change.follows.push(format!(
            "The upgrade is paused, so the operator acts on this only after you run: {}",
            command(object, "resume")
        ));
    }
    Ok(change)
}

/// Whether the request must wait a moment. After each write to a StatefulSet, such as a sync, the
/// operator asks for no approval until Kubernetes has processed that write.
pub(super) fn is_early(object: &Group0Upgrade, request: &Request) -> bool {
    *request == Request::Approve
        && object.status.as_ref().is_some_and(|it| it.blocked_by == "TemplateUnsettled")
}

/// Returns the command of the plugin for this upgrade, such as `kubectl group0 resume -n db demo`.
pub fn command(object: &Group0Upgrade, verb: &str) -> String {
    let namespace = object.namespace().map_or_else(String::new, |name| format!(" -n {name}"));
    format!("kubectl group0 {verb}{namespace} {}", object.name_any())
}

/// Whether the operator has found that a majority of the voters of group 0 does not answer.
pub fn lacks_quorum(status: &Group0UpgradeStatus) -> bool {
    status.conditions.iter().any(|it| it.type_ == "QuorumHealthy" && it.status == "False")
}

/// An upgrade, with the parts that decisions need.
struct Upgrade<'a> {
    object: &'a Group0Upgrade,
    name: String,
    status: Group0UpgradeStatus,
    phase: Phase,
}

impl<'a> Upgrade<'a> {
    fn new(object: &'a Group0Upgrade) -> Self {
        let status = object.status.clone().unwrap_or_default();
        Self { object, name: object.name_any(), phase: status.phase, status }
    }

    /// Whether the run has passed its point of no return. Checks the phase as well as
    /// `point_of_no_return_at`. That field is not set if the upgrade was already in progress when
    /// the operator first saw the cluster.
    fn only_goes_forward(&self) -> bool {
        self.status.point_of_no_return_at.is_some()
            || matches!(self.phase, Phase::Forming | Phase::Synchronizing | Phase::Complete)
    }

    /// Whether this condition is true.
    fn is_true(&self, condition: &str) -> bool {
        self.status.conditions.iter().any(|it| it.type_ == condition && it.status == "True")
    }

    /// Describes the present state of the upgrade, for refusals.
    fn situation(&self) -> String {
        let Group0UpgradeStatus { progress, message, .. } = &self.status;
        match (self.status.observed_generation, message.as_str()) {
            (..1, _) => "no operator has reconciled it yet".into(),
            (_, "") => format!("it is in phase {} ({progress})", self.phase),
            _ => format!("it is in phase {} ({progress}): {message}", self.phase),
        }
    }
}

#[cfg(test)]
mod tests;
