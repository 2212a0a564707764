//! Describes a cluster of `group0-node` for people.

mod eta;
mod recovery;

use super::{
    guard,
    node::{NodeView, Observation, ObservedNode},
    quorum::{self, Voters},
};
use crate::{
    crd::{NodeRaft, Phase},
    observation::{NodeName, Part, Pod, Procedure, UpgradeState},
    plan::{
        Plan,
        remedy::Remedy,
        report::{ClusterReport, NodeAnswer, NodeReport},
    },
    text::shortened,
};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The CRD allows slightly more.
const RELEASE_CHARS_MAX: usize = 72;

pub(crate) fn report(plan: &Plan, observed: &Observation, now: Timestamp) -> ClusterReport {
    let is_final = |node: &ObservedNode| node.state == Ok(UpgradeState::PostRaft);
    let pods = |holds: fn(&Pod) -> bool| {
        observed.nodes.values().filter(|view| view.pod.known().is_some_and(holds)).count()
    };
    let has_begun =
        plan.journal.point_of_no_return_at.is_some() || plan.report.phase == Phase::Complete;
    let how_to = || plan.report.blockers.first()?.how_to().map(str::to_owned);
    ClusterReport {
        removed: super::quorum::removed(observed),
        remote: BTreeMap::new(),
        release: release(observed),
        revision: observed.environment.revision.clone(),
        nodes: observed
            .nodes
            .iter()
            .map(|(name, view)| (name.clone(), node(plan, name, view)))
            .collect(),
        done: if plan.journal.rolls_out() {
            observed.nodes.iter().filter(|(name, view)| has_change(observed, name, view)).count()
        } else if has_begun {
            observed.answers().filter(|node| is_final(node)).count()
        } else {
            pods(|pod| pod.flag)
        },
        has_quorum: has_quorum(observed),
        has_group: observed.every(|node| node.group.is_some()),
        is_schema_on_raft: observed.every(is_final),
        is_flagged: !observed.nodes.is_empty()
            && pods(|pod| pod.flag && pod.hold) == observed.nodes.len(),
        is_degraded: observed.is_degraded(|node| node.ready.is_ok()),
        refuses_schema_changes: Some(!accepts_schema_changes(observed)),
        eta: eta::eta(plan, observed, now),
        synchronize_window_millis: synchronize_window_millis(observed),
        page: plan.runbook().or_else(how_to),
        recovery: recovery::report(plan, observed),
        preparation: None,
        remedies: Vec::from_iter(overriding(plan)),
    }
}

/// Offers the override of the guard that refuses, if it has one.
fn overriding(plan: &Plan) -> Option<Remedy> {
    let guard = guard::refusing(plan.report.blockers.first()?.code())?;
    let text = "if you cannot remove the cause, override the preflight check for a limited time";

    guard::overridable().contains(&guard).then(|| {
        Remedy::change(text).plugin_with(format!("override {guard}"), " --for 1h --reason \"…\"")
    })
}

/// Returns the release of the nodes, or all their releases.
fn release(observed: &Observation) -> Option<String> {
    let releases: BTreeSet<_> = observed.answers().map(|node| node.release.as_str()).collect();
    let text = Vec::from_iter(releases).join(", ");

    (!text.is_empty()).then(|| shortened(&text, RELEASE_CHARS_MAX))
}

/// Whether this pod has the present template, and its node serves.
fn has_change(observed: &Observation, name: &NodeName, view: &NodeView) -> bool {
    let set = observed.sets.get(name.rack).and_then(Part::known);
    let is_current =
        set.zip(view.pod.known()).is_some_and(|(set, pod)| set.template_hash == pod.template_hash);

    is_current && view.node.known().is_some_and(|node| node.ready.is_ok())
}

/// Whether a majority of the voters answers and is not in recovery mode. Unknown while no node
/// reports a group.
pub(super) fn has_quorum(observed: &Observation) -> Option<bool> {
    let removed = quorum::removed(observed);
    let votes = |node: &&ObservedNode| {
        !removed.contains(&node.host) && node.state != Ok(UpgradeState::Recovery)
    };
    Voters::among(observed.answers().filter(votes))
        .map(|voters| voters.is_majority(voters.answering))
}

/// Whether some node would accept a schema change, through gossip or through group 0.
fn accepts_schema_changes(observed: &Observation) -> bool {
    let has_quorum = has_quorum(observed) == Some(true);

    observed.answers().filter(|node| node.ready.is_ok()).any(|node| match node.state {
        Ok(UpgradeState::PreRaft | UpgradeState::Recovery) => true,
        Ok(UpgradeState::PostRaft) => has_quorum,
        Ok(UpgradeState::Synchronize) | Err(_) => false,
    })
}

/// Returns how long schema changes were refused during the upgrade. This period begins when the
/// first node stores the state `synchronize`, and ends when the last node has completed the
/// upgrade. Returns `None` until every node has reported its upgrade timestamps.
fn synchronize_window_millis(observed: &Observation) -> Option<i64> {
    let upgrade_times: Option<Vec<_>> =
        observed.nodes.values().map(|view| view.node.known()?.upgrade_times).collect();
    let upgrade_times = upgrade_times?;
    let from = upgrade_times.iter().map(|f| f.synchronize).min()?;
    let to = upgrade_times.iter().map(|f| f.finished).max()?;
    i64::try_from(to.duration_since(from).as_millis()).ok()
}

fn node(plan: &Plan, name: &NodeName, view: &NodeView) -> NodeReport {
    let restarts = plan.actions.iter().any(|action| action.disrupts() == Some(name));
    let (step, since) = match (
        restarts.then_some("restarting").or(view.pod_step()),
        view.pod.known(),
        view.node.known(),
    ) {
        (None, Some(_), Some(node)) => step(node),
        (step, ..) => (step.unwrap_or("starting").into(), None),
    };
    NodeReport {
        step,
        since,
        pod: view.pod.known().cloned(),
        serves: view.node.known().is_some_and(|node| node.ready.is_ok()),
        answer: view.node.known().map(answer),
    }
}

fn step(node: &ObservedNode) -> (String, Option<Timestamp>) {
    match &node.procedure {
        _ if node.bootstrapped.is_err() => ("joining".into(), None),
        Procedure::Idle if node.held && !node.proceed => ("held".into(), None),
        Procedure::Idle => ("serving".into(), None),
        Procedure::Running { step, since, .. } => {
            (step.name().into(), Timestamp::from_microsecond(since.0).ok())
        }
        Procedure::Failed { step, .. } => (format!("failed in {}", step.name()), None),
        Procedure::Done => ("final".into(), None),
    }
}

fn answer(node: &ObservedNode) -> NodeAnswer {
    NodeAnswer {
        host: node.host,
        generation: Some(node.generation),
        upgrade_state: Some(
            node.state.as_ref().map_or_else(String::as_str, |state| state.name()).into(),
        ),
        topology_state: None,
        schema_version: node.schema_version.clone(),
        raft: node.group.as_ref().map(|group| NodeRaft {
            group_id: group.id.to_string(),
            voter: group.voters.contains(&node.host),
            leader: node.is_leader(),
        }),
        does_not_see: node
            .peers
            .iter()
            .filter(|(_, peer)| !peer.up)
            .map(|(host, _)| *host)
            .collect(),
    }
}
