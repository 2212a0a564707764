//! The conditions of the `Group0Upgrade`. Every condition is always present, except
//! `ActionRequired`, `Healthy`, `MetadataKept`, `ReadyForNextRelease`, `RecoveryPossible`, `RestoreNeeded` and `FieldsWithoutEffect`,
//! which only ScyllaDB clusters have.
//! `Ready`, `Reconciling` and `Stalled` follow the kstatus conventions.

use super::{attention, bounded};
use crate::model::{
    blocker::{Approval, Blocker},
    crd::{Group0UpgradeStatus, Phase},
    journal::Comparison,
    plan::Plan,
    report::{ClusterReport, Preparation},
};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::{Condition, Time},
    jiff::Timestamp,
};

/// Returns all conditions of the `Group0Upgrade`. Each condition records the generation of the spec
/// from which it was computed. `kubectl wait` ignores conditions with an older generation.
pub(super) fn all(
    plan: &Plan,
    cluster: &ClusterReport,
    before: &Group0UpgradeStatus,
    message: &str,
    generation: i64,
    now: Timestamp,
) -> Vec<Condition> {
    // All other conditions share the reason and the message of the status.
    let reason =
        plan.report.blockers.first().map_or(phase_reason(plan.report.phase), Blocker::reason);
    let condition = |(kind, value): (&str, Option<bool>)| {
        let status = value.map_or("Unknown", |holds| if holds { "True" } else { "False" });
        let old = before.conditions.iter().find(|old| old.type_ == kind && old.status == status);
        Condition {
            type_: kind.into(),
            status: status.into(),
            reason: reason.into(),
            message: message.into(),
            observed_generation: Some(generation),
            last_transition_time: old.map_or(Time(now), |old| old.last_transition_time.clone()),
        }
    };
    let mut conditions: Vec<_> = values(plan, cluster).into_iter().map(condition).collect();
    if let Some(preparation) = &cluster.preparation {
        let prepared = "a recovery is possible: every node accepts the operator's login, grants \
                        the required permissions and runs a suitable ScyllaDB release";
        let (value, reason, text) = match preparation {
            Preparation::Prepared => (Some(true), "Prepared", prepared),
            Preparation::NotPrepared(text) => (Some(false), "NotPrepared", text.as_str()),
            Preparation::NotChecked(text) => (None, "NotChecked", text.as_str()),
        };
        let condition = condition(("RecoveryPossible", value));
        conditions.push(Condition { reason: reason.into(), message: bounded(text), ..condition });
    }
    if let Some(health) = &plan.report.health {
        let value = (health.status != "unknown").then(|| health.status == "healthy");
        let first = health.findings.first().filter(|_| value != Some(true));
        let (reason, text) = first
            .map_or(("Healthy", "group 0 works, and nothing blocks it"), |it| {
                (it.code.as_str(), it.message.as_str())
            });
        // After the move, each finding that forbids the next release is a blocker.
        let is_ready = plan.report.phase == Phase::Complete && plan.report.blockers.is_empty();
        conditions.push(condition(("ReadyForNextRelease", Some(is_ready && value == Some(true)))));
        let needs_person = is_stalled(plan, cluster) || attention::waits_for_person(plan);
        conditions.push(condition(("ActionRequired", Some(needs_person))));
        let condition = condition(("Healthy", value));
        conditions.push(Condition { reason: reason.into(), message: bounded(text), ..condition });
    }
    conditions.extend(plan.report.restore_needed().map(|text| Condition {
        reason: "RowsLost".into(),
        message: bounded(&text),
        ..condition(("RestoreNeeded", Some(true)))
    }));
    conditions.extend(plan.journal.comparison.as_ref().and_then(|it| {
        let (value, reason) = match it {
            Comparison::Same => (Some(true), "Same"),
            Comparison::Differs(_) => (Some(false), "Differs"),
            _ => (None, "NotChecked"),
        };
        Some(Condition {
            reason: reason.into(),
            message: bounded(&it.text()?),
            ..condition(("MetadataKept", value))
        })
    }));
    if !plan.report.without_effect.is_empty() {
        let fields = plan.report.without_effect.join(", ");
        conditions.push(Condition {
            reason: "OtherDialect".into(),
            message: format!(
                "these fields of spec have no effect on this dialect, so remove them: {fields}"
            ),
            ..condition(("FieldsWithoutEffect", Some(true)))
        });
    }
    conditions
}

fn phase_reason(phase: Phase) -> &'static str {
    match phase {
        Phase::Pending => "Pending",
        Phase::Preflight => "Preflight",
        Phase::Rolling => "Rolling",
        Phase::Forming => "Forming",
        Phase::Synchronizing => "Synchronizing",
        Phase::Complete => "Complete",
        Phase::Paused => "Paused",
        Phase::Stalled => "Stalled",
        Phase::Recovering => "Recovering",
        Phase::Cancelling => "Cancelling",
        Phase::Cancelled => "Cancelled",
        Phase::Failed => "Failed",
    }
}

fn is_stalled(plan: &Plan, cluster: &ClusterReport) -> bool {
    let is_requested = |blocker: &Blocker| {
        matches!(
            blocker,
            Blocker::Paused
                | Blocker::AwaitingApproval {
                    of: Approval::Run { .. }
                        | Approval::Topology { .. }
                        | Approval::Roll { .. }
                        | Approval::Schema { .. }
                        | Approval::Release { .. }
                }
                | Blocker::Cancelled
        )
    };
    let needs_repair =
        plan.report.blockers.iter().any(|why| why.needs_human() && !is_requested(why));
    plan.report.stall.is_some()
        || attention::is_broken(plan, cluster)
        || (needs_repair && !attention::only_watches(plan))
}

fn values(plan: &Plan, cluster: &ClusterReport) -> [(&'static str, Option<bool>); 15] {
    let phase = plan.report.phase;
    let complete = phase == Phase::Complete;
    let paused = phase == Phase::Paused;
    let stalled = is_stalled(plan, cluster);
    let is_reached = complete || attention::only_watches(plan);
    let is_well =
        !stalled && cluster.has_quorum != Some(false) && attention::is_whole(plan, cluster);
    let waits = |of: fn(&Blocker) -> bool| plan.report.blockers.iter().any(of);
    [
        ("Ready", (is_reached && is_well).into()),
        ("Reconciling", (!is_reached && !paused && !stalled && phase != Phase::Cancelled).into()),
        ("Stalled", stalled.into()),
        (
            "PreflightPassed",
            (plan.journal.preflight_passed_at.is_some()
                || plan.journal.point_of_no_return_at.is_some())
            .into(),
        ),
        ("FlagRolledOut", (complete || cluster.is_flagged).into()),
        ("Group0Formed", cluster.has_group),
        ("SchemaSynchronized", cluster.is_schema_on_raft),
        ("Complete", complete.into()),
        ("AwaitingApproval", waits(|why| matches!(why, Blocker::AwaitingApproval { .. })).into()),
        ("Paused", paused.into()),
        ("QuorumHealthy", cluster.has_quorum),
        ("RecoveryRequired", (waits(requires_recovery) || is_recovering(plan)).into()),
        ("RecoveryBlocked", waits(Blocker::refuses_recovery).into()),
        ("Recovering", (phase == Phase::Recovering).into()),
        ("Degraded", cluster.is_degraded.into()),
    ]
}

const fn requires_recovery(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::RecoveryRequired { .. }
            | Blocker::RecoveryByHand { .. }
            | Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { .. } }
    )
}

/// Whether a recovery is under way that has not restored the group yet.
fn is_recovering(plan: &Plan) -> bool {
    plan.journal.active_recovery().is_some_and(|recovery| recovery.verified_at.is_none())
        || plan.journal.active_database_recovery().is_some()
}
