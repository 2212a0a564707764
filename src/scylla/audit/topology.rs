//! Checks plans for ScyllaDB clusters. The operator may only restart pods for `spec.roll`, move the topology
//! to Raft, and carry out a recovery. This file checks that a person has approved the first two, and that
//! every member is alive for the move. `roll.rs` checks each stop, `recovery.rs` the recovery, and
//! `maintenance.rs` the commands on machines.

use crate::{
    observation::{HostId, NodeName},
    plan::Plan,
    scylla::{
        facts::{
            gossip_key::GossipKey,
            node::{Facts, Migration},
        },
        inventory::Inventory,
        node::ScyllaNode,
        request::PlanRequest,
    },
    stored::journal::{Action, Journal, MaintenanceTask, TurnStage},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The maximum age of an answer that proves members alive.
const PROOF_MAX: SignedDuration = SignedDuration::from_secs(10);

/// Returns the rules that the plan breaks.
pub(in crate::scylla) fn audit(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    plan: &Plan,
) -> Vec<String> {
    let requests = plan
        .actions
        .iter()
        .filter(|action| matches!(action, Action::UpgradeTopology { .. }))
        .count();
    let may_roll = request.restarts.roll(before.rollout_default).is_some()
        && !request.is_cancelled
        && request.approves(&before.run_id)
        && plan.actions.len() == 1;
    let is_allowed = |action: &&Action| {
        let is_of_roll = match action {
            Action::Recreate { node, uid, .. } => {
                starts_without_gossip(inventory, node)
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
                let is_whole = inventory.answers().count() == inventory.size();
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
            || super::leader::permits_maintenance(inventory, &plan.journal, action)
            || super::rollout::permits(request, inventory, before, plan)
            || (owes_repair(before)
                && matches!(action, Action::Maintain { task: MaintenanceTask::RepairLogins, .. }))
            || (request.command.is_some() && is_of_command)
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
            "to {action}, although in a ScyllaDB cluster the operator may only upgrade the \
             topology to Raft, or carry out an approved rolling restart or recovery"
        )
    });
    let rash = if requests == 0 { None } else { rash(request, inventory, before, requests) };
    forbidden.into_iter().chain(rash).collect()
}

fn owes_repair(journal: &Journal) -> bool {
    journal.logins.as_ref().is_some_and(|it| it.owes_repair)
}

fn starts_without_gossip(inventory: &Inventory<'_>, node: &NodeName) -> bool {
    super::would_start(inventory, node, |file| {
        inventory.answers().all(|it| !GossipKey::of([&it.facts]).is_in(file, &it.facts))
    })
}

fn is_ready(facts: &Facts) -> bool {
    let is_before = facts.schema == Migration::Raft && facts.topology == Migration::NotYet;
    is_before && !facts.forces_gossip && facts.unread.is_empty()
}

/// Returns why the operator must not request the move of the topology to Raft now.
fn rash(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    requests: usize,
) -> Option<String> {
    let is_approved = request.approves(&before.run_id);
    let recovered =
        super::completion::regrouped(inventory, before).filter(|it| it.0.moves_topology);
    let inventory = recovered.as_ref().map_or(inventory, |it| &it.1);
    if recovered.is_none() && (request.is_cancelled || (request.command.is_none() && !is_approved))
    {
        return Some(
            "to upgrade the topology to Raft without approval, or after spec.cancel was set".into(),
        );
    }
    if requests > 1 {
        return Some("to ask more than one node to upgrade the topology to Raft".into());
    }

    let is_waiting = |it: &ScyllaNode| {
        let is_up = it.api.mode.as_deref() == Some("NORMAL");
        is_up && is_ready(&it.facts)
    };
    let unready = inventory.names().find(|name| {
        !inventory.node(name).is_some_and(is_waiting) || !starts_without_gossip(inventory, name)
    });
    if let Some(name) = unready {
        return Some(format!("to upgrade the topology to Raft while {name} is not ready for it"));
    }
    let read = inventory.all_answers().filter(|it| is_ready(&it.facts));
    let read: BTreeSet<_> = read.map(|it| it.facts.host_id).collect();
    let mut listed = inventory
        .all_answers()
        .flat_map(|it| it.facts.in_group().copied().chain(it.facts.member_ids()));
    if let Some(host) = listed.find(|host| !read.contains(host)) {
        return Some(format!(
            "to upgrade the topology to Raft while host {host} is not known to be ready"
        ));
    }
    let recent: Vec<_> =
        inventory.nodes().filter_map(|(_, answer)| answer.fresh(PROOF_MAX).ok()).collect();
    let listed = inventory.answers().flat_map(|node| &node.facts.members);
    let mut members = listed.filter_map(|member| member.host_id);
    let unresponsive = members.find(|host| {
        !recent
            .iter()
            .any(|it| it.heartbeats.as_ref().is_some_and(|pair| pair.is_alive(HostId(*host))))
    });
    unresponsive.map(|host| {
        format!(
            "to upgrade the topology to Raft although host {host} has sent no recent heartbeats"
        )
    })
}
