//! Adds the members to the status, and their faults to its conditions.

use super::{bounded, bounded_hosts, faults::Conditions};
use crate::{
    crd::{Group0UpgradeStatus, MemberStatus, PROTECTION_OVERRIDDEN},
    members::{Census, admission::Losses, faults::MemberFinding},
    observation::NodeFacts,
    plan::{Plan, blocker::Blocker},
    stored::journal::Action,
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Condition, jiff::Timestamp};

/// The limit of `status.unlistedStatefulSets`.
const UNLISTED_MAX: usize = 16;

pub(super) fn add(
    census: &Census<'_, impl NodeFacts>,
    plan: &Plan,
    status: &mut Group0UpgradeStatus,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) {
    // The last answer of a host stays known for a while after its end.
    let is_unresponsive =
        |host| plan.journal.unresponsive.get(host).is_some_and(|record| record.since.is_some());
    let members = census.members.iter().map(|(host, member)| MemberStatus {
        answers: member.answers && !is_unresponsive(host),
        ..member.clone()
    });

    let has_pod = |member: &MemberStatus| member.pod_name.is_some();
    status.members = bounded_hosts(members, has_pod);
    status.former_members = bounded_hosts(census.former_members(), has_pod);
    status.unlisted_stateful_sets =
        census.unlisted_sets().into_iter().take(UNLISTED_MAX).map(String::from).collect();

    let mut declared = status.declared_lost.clone();
    declared.extend(plan.journal.proven_loss.map(|host| host.to_string()));

    status.admission = Some(census.admission(&Losses {
        declared: &declared,
        approved: &plan.report.status.approved,
        before: before.admission.as_ref(),
    }));

    let is = |kind: &str, value: &str| {
        status
            .conditions
            .iter()
            .any(|condition| condition.type_ == kind && condition.status == value)
    };

    // A recovery has a plan of its own for pods and claims.
    let fault = census
        .homeless(is("QuorumHealthy", "False"))
        .or_else(|| census.leftover())
        .filter(|_| !is("Recovering", "True"));

    // With `group0-node`, such a wait is an effect of the fault. ScyllaDB has findings that name it.
    let is_effect = |why: &Blocker| {
        matches!(why, Blocker::ForeignMembers { .. }) || (!why.needs_human() && !why.is_intended())
    };
    let is_cause = plan.awaits_scale_down()
        || (plan.report.health.is_none() && plan.report.blockers.first().is_none_or(is_effect));
    if let Some(fault) = fault.as_ref().filter(|_| is_cause) {
        status.message = bounded(&fault.message);

        let repeats_message = |condition: &&mut Condition| {
            ["Stalled", "Reconciling"].contains(&condition.type_.as_str())
                && condition.status == "True"
        };
        for condition in status.conditions.iter_mut().filter(repeats_message) {
            condition.message.clone_from(&status.message);
        }
    }

    let mut conditions = Conditions { status, before, now };
    if let Some(fault) = fault {
        conditions.set("Degraded", "True", &fault);
        let message = "a member or its volume is not in place: see the condition Degraded".into();
        conditions.set("Ready", "False", &MemberFinding { message, ..fault });
    }

    if let Some(notice) = census.overrides() {
        conditions.set(PROTECTION_OVERRIDDEN, "True", &notice);
    }

    let cannot_evict = matches!(
        plan.report.blockers.first(),
        Some(Blocker::NotDone { action: Action::Recreate { .. }, .. })
    );
    if let Some(fault) = census.unlisted().or_else(|| census.unborn_rack().filter(|_| cannot_evict))
    {
        conditions.set("RacksUnlisted", "True", &fault);
    }
}
