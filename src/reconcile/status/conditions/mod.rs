//! The conditions of the `Group0Upgrade`, each with a reason and a message of its own. `Ready`,
//! `Reconciling` and `Stalled` follow the kstatus conventions.

mod cluster;
mod run;
mod scylla;

use super::bounded;
use crate::{
    crd::Group0UpgradeStatus,
    plan::{Plan, blocker::Blocker, report::ClusterReport},
};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::{Condition, Time},
    jiff::Timestamp,
};

/// All that the conditions are made from.
#[derive(Clone, Copy)]
pub(super) struct Facts<'a> {
    pub plan: &'a Plan,
    pub cluster: &'a ClusterReport,
    /// `status.message`.
    pub message: &'a str,
    /// The command that gives the approval which is due.
    pub approval: Option<&'a str>,
}

impl Facts<'_> {
    fn blocker(&self, is_it: fn(&Blocker) -> bool) -> Option<&Blocker> {
        self.plan.report.blockers.iter().find(|blocker| is_it(blocker))
    }

    /// Returns what the run waits for first, or else its phase.
    fn reason(&self) -> String {
        let report = &self.plan.report;
        report.blockers.first().map_or_else(|| report.phase.to_string(), |why| why.reason().into())
    }
}

/// A condition without its type and its times. `holds` is `None` if it is unknown.
struct State {
    holds: Option<bool>,
    reason: String,
    message: String,
}

impl State {
    fn new(holds: Option<bool>, reason: impl Into<String>, message: impl Into<String>) -> Self {
        Self { holds, reason: reason.into(), message: message.into() }
    }

    fn yes(reason: impl Into<String>, message: impl Into<String>) -> Self {
        Self::new(Some(true), reason, message)
    }

    fn no(reason: impl Into<String>, message: impl Into<String>) -> Self {
        Self::new(Some(false), reason, message)
    }

    fn because_of(blocker: &Blocker) -> Self {
        Self::yes(blocker.reason(), blocker.to_string())
    }
}

/// Each condition records the generation of the spec from which it was computed. `kubectl wait`
/// ignores conditions with an older generation.
pub(super) fn all(
    facts: Facts<'_>,
    before: &Group0UpgradeStatus,
    generation: i64,
    now: Timestamp,
) -> Vec<Condition> {
    let always = [
        ("Ready", run::ready(facts)),
        ("Reconciling", run::reconciling(facts)),
        ("Stalled", run::stalled(facts)),
        ("PreflightPassed", run::preflight(facts)),
        ("FlagRolledOut", cluster::flag(facts)),
        ("Group0Formed", cluster::group(facts)),
        ("SchemaSynchronized", cluster::schema(facts)),
        ("Complete", run::complete(facts)),
        ("AwaitingApproval", run::approval(facts)),
        ("Paused", run::paused(facts)),
        ("QuorumHealthy", cluster::quorum(facts)),
        ("RecoveryRequired", run::recovery_required(facts)),
        ("RecoveryBlocked", run::recovery_blocked(facts)),
        ("Recovering", run::recovering(facts)),
        ("Degraded", cluster::degraded(facts)),
    ];
    let sometimes = [
        ("RecoveryPossible", scylla::recovery_possible(facts)),
        ("ReadyForNextRelease", scylla::next_release(facts)),
        ("ActionRequired", scylla::action_required(facts)),
        ("Healthy", scylla::healthy(facts)),
        ("RestoreNeeded", scylla::restore_needed(facts)),
        ("MetadataKept", scylla::metadata_kept(facts)),
        ("FieldsWithoutEffect", run::fields_without_effect(facts)),
    ];

    let condition = |(kind, state): (&str, State)| {
        let status = state.holds.map_or("Unknown", |holds| if holds { "True" } else { "False" });
        let old = before.conditions.iter().find(|old| old.type_ == kind && old.status == status);

        Condition {
            type_: kind.into(),
            status: status.into(),
            reason: state.reason,
            message: bounded(&state.message),
            observed_generation: Some(generation),
            last_transition_time: old.map_or(Time(now), |old| old.last_transition_time.clone()),
        }
    };

    let present = sometimes.into_iter().filter_map(|(kind, state)| Some((kind, state?)));
    always.into_iter().chain(present).map(condition).collect()
}
