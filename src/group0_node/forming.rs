//! Monitors the nodes from the point of no return until all have completed the upgrade. The nodes
//! upgrade by themselves. The operator sends each node the signal to begin (`Proceed`). The
//! operator also retries upgrades that failed, and reports what the nodes wait for.

use super::{health::Member, input::PlanInput, restart};
use crate::{
    crd::Phase,
    observation::{GroupId, NodeName, Procedure, UpgradeState, Wait},
    plan::{Plan, blocker::Blocker},
    stored::journal::{Action, Journal},
};
use k8s_openapi::jiff::SignedDuration;

/// After this many retries a person has to repair the node.
const MAX_RETRIES: u32 = 10;
/// The pause between two retries, in which the cause may go away by itself.
const RETRY_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// Whether the upgrade has passed its point of no return. The nodes show this even if the journal
/// was lost.
pub(super) fn has_begun(input: &PlanInput<'_>) -> bool {
    let nodes = || input.observed.nodes.values().filter_map(|view| view.node.known());
    input.journal.point_of_no_return_at.is_some()
        || nodes().any(|node| node.proceed || node.feature_enabled || node.group.is_some())
}

/// Returns the plan for a run that has passed the point of no return. The plan sends `Proceed`,
/// retries failed upgrades, and reports what the nodes are waiting for. Its phase is `Complete`
/// once every node has completed the upgrade.
pub(super) fn follow(input: &PlanInput<'_>) -> Plan {
    let journal = Journal {
        point_of_no_return_at: input.journal.point_of_no_return_at.or(Some(input.now)),
        ..input.journal.clone()
    };
    let input = &input.with(&journal);
    let (members, mut waiting) = answering_members(input);
    // A StatefulSet that cannot be read may have more pods than were observed.
    waiting.extend(
        (0..input.spec.cluster_ref.stateful_sets.len()).filter_map(|rack| input.set_of(rack).err()),
    );
    waiting.extend(input.racks().scaled_to_zero(input.observed.nodes.len()));
    waiting.extend(members.iter().filter_map(not_final));
    waiting.extend(not_one_group(&members));
    waiting.extend(input.cluster.missing.iter().map(|&host| Blocker::HostMissing { host }));
    if waiting.is_empty() {
        return complete(input);
    }
    let halted = waiting.iter().any(|why| matches!(why, Blocker::UnknownNodeState { .. }));
    let phase =
        if input.journal.completed_at.is_some() { Phase::Complete } else { phase(&members) };
    let mut plan = input.wait(phase, waiting);
    if phase == Phase::Complete || halted {
        return plan;
    }
    plan.actions = members
        .iter()
        .filter(|m| needs_proceed(m))
        .map(|m| Action::Proceed { node: m.name.clone() })
        .collect();
    for member in &members {
        retry(input, &mut plan, member);
    }
    if !plan.actions.is_empty() {
        return plan;
    }
    recreate_corrected(input, phase).or_else(|| flag_missing(input)).unwrap_or(plan)
}

/// Returns two lists. The first contains the members that answer. The second contains a blocker for
/// each node that does not answer or does not serve clients. A node that answers but does not serve
/// clients is in both lists, because its upgrade may still be in progress.
fn answering_members<'a>(input: &PlanInput<'a>) -> (Vec<Member<'a>>, Vec<Blocker>) {
    let mut members = Vec::new();
    let mut waiting = Vec::new();
    for (name, view) in &input.observed.nodes {
        match input.answering(name, view) {
            Ok(member) => {
                waiting.extend(input.healthy(name, view).err());
                members.push(member);
            }
            Err(why) => waiting.push(why),
        }
    }
    (members, waiting)
}

fn phase(members: &[Member<'_>]) -> Phase {
    let beyond = |m: &Member<'_>| {
        matches!(m.node.state, Ok(UpgradeState::Synchronize | UpgradeState::PostRaft))
    };
    if members.iter().any(beyond) { Phase::Synchronizing } else { Phase::Forming }
}

pub(super) fn not_final(member: &Member<'_>) -> Option<Blocker> {
    let node = member.name.clone();
    match (&member.node.state, &member.node.procedure) {
        // `healthy` has already reported an unknown state.
        (Ok(UpgradeState::PostRaft) | Err(_), _) => None,
        (Ok(UpgradeState::Recovery), _) => Some(Blocker::InRecovery { node }),
        (_, Procedure::Failed { cause, .. }) => {
            Some(Blocker::UpgradeFiberFailed { node, cause: cause.clone() })
        }
        (_, Procedure::Running { step, waiting, .. }) => Some(Blocker::ProcedureRunning {
            node,
            step: step.name().into(),
            waiting: Wait::list(waiting),
        }),
        (_, Procedure::Idle | Procedure::Done) if !member.node.feature_enabled => {
            Some(Blocker::FeatureNotEnabled { node })
        }
        (_, Procedure::Idle | Procedure::Done) => {
            Some(Blocker::ProcedureRunning { node, step: String::new(), waiting: String::new() })
        }
    }
}

/// Returns a blocker for each node that is not yet in the same group 0 as the other nodes. Every
/// node that has completed the upgrade must list all nodes as voters in its Raft configuration.
pub(super) fn not_one_group(members: &[Member<'_>]) -> Vec<Blocker> {
    let first = members.iter().find_map(|m| m.node.group.as_ref().map(|group| (m.name, group.id)));
    members.iter().flat_map(|of| not_in_group(of, members, first)).collect()
}

fn not_in_group(
    of: &Member<'_>,
    members: &[Member<'_>],
    first: Option<(&NodeName, GroupId)>,
) -> Vec<Blocker> {
    let not_voter =
        |m: &Member<'_>| Blocker::NotVoter { node: m.name.clone(), of: of.name.clone() };
    let is_final = of.node.state == Ok(UpgradeState::PostRaft);
    match (&of.node.group, first) {
        (Some(group), Some((other, id))) if group.id != id => {
            vec![Blocker::GroupsDiffer { node: of.name.clone(), other: other.clone() }]
        }
        (Some(group), _) if is_final => {
            members.iter().filter(|m| !group.voters.contains(&m.node.host)).map(not_voter).collect()
        }
        (None, _) if is_final => vec![not_voter(of)],
        _ => Vec::new(),
    }
}

fn complete(input: &PlanInput<'_>) -> Plan {
    let mut plan = input.wait(Phase::Complete, Vec::new());
    plan.journal.completed_at = plan.journal.completed_at.or(Some(input.now));
    plan
}

fn needs_proceed(member: &Member<'_>) -> bool {
    let node = member.node;
    node.flag && node.held && !node.proceed && !node.feature_enabled
}

/// Retries the failed upgrade procedure of this node, at most `MAX_RETRIES` times.
pub(super) fn retry(input: &PlanInput<'_>, plan: &mut Plan, member: &Member<'_>) {
    if !matches!(member.node.procedure, Procedure::Failed { .. })
        || member.node.state == Ok(UpgradeState::Recovery)
    {
        return;
    }
    let before = input.journal.node(member.name);
    let due =
        before.last_attempt_at.map_or(input.now, |at| at.checked_add(RETRY_EVERY).unwrap_or(at));
    if before.retries >= MAX_RETRIES {
        return;
    }
    if due > input.now {
        plan.reconcile_at = plan.reconcile_at.min(due);
        return;
    }
    let remembered = plan.journal.nodes.entry(member.name.clone()).or_default();
    remembered.retries += 1;
    remembered.last_attempt_at = Some(input.now);
    plan.actions.push(Action::RetryUpgrade { node: member.name.clone() });
}

/// Recreates a pod that runs without the Raft flag (`consistent_cluster_management`), because its
/// node cannot take part in the upgrade. The health check of the rolling restart must pass first,
/// but here it also accepts nodes that are upgrading or have completed the upgrade.
fn flag_missing(input: &PlanInput<'_>) -> Option<Plan> {
    let (name, view) = restart::next_pod(input, |_, pod| !pod.flag)?;
    if view.node.known()?.feature_enabled {
        return None;
    }
    let allowed = [UpgradeState::PreRaft, UpgradeState::Synchronize, UpgradeState::PostRaft];
    let templates = restart::templates_first(input, Phase::Forming, true);
    Some(
        templates.unwrap_or_else(|| {
            restart::recreate_gated(input, Phase::Forming, (name, view), &allowed)
        }),
    )
}

/// Recreates a pod that could not run because of a faulty template, after a person has corrected
/// that template. The operator first sets the Raft flag in the corrected template.
fn recreate_corrected(input: &PlanInput<'_>, phase: Phase) -> Option<Plan> {
    let plan = restart::recreate_corrected(input, phase)?;
    Some(restart::templates_first(input, phase, true).unwrap_or(plan))
}
