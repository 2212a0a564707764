//! Checks plans for ScyllaDB clusters. The operator may only restart pods for `spec.roll`, move the topology
//! to Raft, and carry out a recovery. This file checks that a person has approved the first two, and that
//! every member is alive for the move. `roll.rs` checks each stop, `recovery.rs` the recovery, and
//! `maintenance.rs` the commands on machines.

use crate::{
    crd::{Dialect, Group0UpgradeSpec},
    observation::{HostId, Part, PodName},
    plan::Plan,
    scylla::{
        facts::{
            gossip_key::GossipKey,
            node::{Facts, Migration},
        },
        node::{NodeView, Observation, ScyllaNode},
    },
    stored::journal::{Action, Journal, MaintenanceTask, TurnStage},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The maximum age of an answer that proves members alive.
const PROOF_MAX: SignedDuration = SignedDuration::from_secs(10);

/// Returns the rules that the plan breaks.
pub(in crate::scylla) fn audit(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    before: &Journal,
    plan: &Plan,
) -> Vec<String> {
    let requests = plan
        .actions
        .iter()
        .filter(|action| matches!(action, Action::UpgradeTopology { .. }))
        .count();
    if spec.cluster_ref.dialect != Dialect::ScyllaDb {
        return vec!["to act on ScyllaDB nodes, although spec names another dialect".into()];
    }
    let may_roll = spec.enabled_roll(before).is_some()
        && !spec.cancel
        && spec.approved_run_id.as_ref() == Some(&before.run_id)
        && plan.actions.len() == 1;
    let is_allowed = |action: &&Action| {
        let is_of_roll = match action {
            Action::Recreate { node, uid, .. } => {
                starts_without_gossip(observed, node)
                    && !owes_repair(before)
                    && plan
                        .journal
                        .roll
                        .iter()
                        .flat_map(|it| it.in_stage(TurnStage::Restarting))
                        .map(|it| it.pod.as_ref())
                        .eq([Some(uid)])
            }
            Action::Maintain { task, .. } => {
                let is_whole = observed.answers().count() == observed.nodes.len();
                before.logins.is_some()
                    && owes_repair(&plan.journal)
                    && is_whole
                    && matches!(
                        task,
                        MaintenanceTask::RaiseLogins { .. } | MaintenanceTask::RepairLogins
                    )
            }
            other => {
                matches!(other, Action::RemoveForcedGossip { .. } | Action::EnableRaftSchema { .. })
            }
        };
        let is_of_command = matches!(
            action,
            Action::Maintain { .. }
                | Action::RemoveForcedGossip { .. }
                | Action::EnableRaftSchema { .. }
        );
        (may_roll && is_of_roll && !before.rolls_out())
            || super::leader::permits_maintenance(observed, &plan.journal, action)
            || super::rollout::permits(spec, observed, before, plan)
            || (owes_repair(before)
                && matches!(action, Action::Maintain { task: MaintenanceTask::RepairLogins, .. }))
            || (before.maintenance.is_some() && is_of_command)
            || matches!(
                action,
                Action::Own { .. }
                    | Action::Disown { .. }
                    | Action::TouchSet { .. }
                    | Action::Maintain {
                        task: MaintenanceTask::CompareMetadata | MaintenanceTask::ReadKeyspaces,
                        ..
                    }
                    | Action::UpgradeTopology { .. }
                    | Action::RecoverDatabase { .. }
            )
    };
    let forbidden = plan.actions.iter().find(|action| !is_allowed(action));
    let forbidden = forbidden.map(|action| {
        format!(
            "to {action}, although in a ScyllaDB cluster the operator may only move the topology \
             to Raft, or carry out an approved roll or recovery"
        )
    });
    let rash = if requests == 0 { None } else { rash(spec, observed, before, requests) };
    forbidden.into_iter().chain(rash).collect()
}

fn owes_repair(journal: &Journal) -> bool {
    journal.logins.as_ref().is_some_and(|it| it.owes_repair)
}

fn starts_without_gossip(observed: &Observation, node: &PodName) -> bool {
    super::would_start(observed, node, |file| {
        observed.answers().all(|it| !GossipKey::of([&it.facts]).is_in(file, &it.facts))
    })
}

fn is_ready(facts: &Facts) -> bool {
    let is_before = facts.schema == Migration::Raft && facts.topology == Migration::NotYet;
    is_before && !facts.forces_gossip && facts.unread.is_empty()
}

/// Returns why the operator must not request the move of the topology to Raft now.
fn rash(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    before: &Journal,
    requests: usize,
) -> Option<String> {
    let is_approved = spec.approved_run_id.as_ref() == Some(&before.run_id);
    let recovered = super::completion::regrouped(observed, before).filter(|it| it.0.moves_topology);
    let observed = recovered.as_ref().map_or(observed, |it| &it.1);
    if recovered.is_none() && (spec.cancel || (before.maintenance.is_none() && !is_approved)) {
        return Some(
            "to move the topology to Raft without approval, or after spec.cancel was set".into(),
        );
    }
    if requests > 1 {
        return Some("to ask more than one node to move the topology to Raft".into());
    }
    let answer = |view: &NodeView| view.node.known().cloned();
    let is_waiting = |it: &ScyllaNode| {
        let is_up = it.api.mode.as_deref() == Some("NORMAL");
        is_up && is_ready(&it.facts)
    };
    let unready = observed.nodes.iter().find(|(name, view)| {
        !answer(view).is_some_and(|it| is_waiting(&it)) || !starts_without_gossip(observed, name)
    });
    if let Some((name, _)) = unready {
        return Some(format!("to move the topology to Raft while {name} is not ready for it"));
    }
    let read = observed.all_answers().filter(|it| is_ready(&it.facts));
    let read: BTreeSet<_> = read.map(|it| it.facts.host_id).collect();
    let mut listed = observed
        .all_answers()
        .flat_map(|it| it.facts.in_group().copied().chain(it.facts.member_ids()));
    if let Some(host) = listed.find(|host| !read.contains(host)) {
        return Some(format!(
            "to move the topology to Raft while host {host} is not known to be ready"
        ));
    }
    let is_recent =
        |view: &&NodeView| matches!(&view.node, Part::Known { age, .. } if *age <= PROOF_MAX);
    let recent: Vec<_> = observed.nodes.values().filter(is_recent).filter_map(answer).collect();
    let all = observed.nodes.values().filter_map(answer);
    let mut members = all.flat_map(|it| it.facts.members).filter_map(|member| member.host_id);
    let unresponsive = members.find(|host| {
        !recent
            .iter()
            .any(|it| it.heartbeats.as_ref().is_some_and(|pair| pair.is_alive(HostId(*host))))
    });
    unresponsive.map(|host| {
        format!("to move the topology to Raft although host {host} has sent no recent heartbeats")
    })
}
