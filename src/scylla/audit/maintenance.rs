//! Checks each write of `roll` and `upgrade` on machines: the person has approved it, the journal has its
//! record, and the nodes are ready for it.

use super::would_start;
use crate::{
    observation::NodeName,
    plan::Plan,
    scylla::{
        facts::{gossip_key::GossipKey, node::Migration},
        inventory::Inventory,
        release::{Release, Rule},
        request::{PlanRequest, Request},
    },
    stored::{
        journal::{Action, Job, Journal, MaintenanceTask as Task, TurnStage},
        request::{Goal, Risk},
    },
};

/// Returns the rule that the plan breaks.
pub(in crate::scylla) fn audit(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    plan: &Plan,
) -> Option<String> {
    let request = request.command.as_ref()?;
    let (run, after, action) =
        (before.maintenance.as_ref()?, plan.journal.maintenance.as_ref()?, plan.actions.first()?);
    let has = |step| run.approved.as_ref().is_some_and(|it| it.steps.contains(step));
    let host_of = |node: &NodeName| {
        let answered = inventory.node(node).map(|it| it.facts.host_id);
        answered.or_else(|| Some(inventory.server(node)?.host?.0))
    };
    let rolls = |node: &NodeName| {
        let host = host_of(node);
        after.job.as_ref().filter(|job| {
            run.approved.as_ref().zip(host).is_some_and(|(it, host)| it.hosts.contains(&host))
                && match job.goal {
                    Goal::Restart if job.undoes.is_some() => {
                        has("rollBack") && request.undoes == Some(job.origin())
                    }
                    Goal::Restart => has("restart") && job.changes == request.changes,
                    Goal::WithoutForcedGossip => has("restartWithoutForcedGossip"),
                    Goal::WithRaftSchema => has("restartWithRaftSchema"),
                    Goal::Release(target) => has("install") && request.target == Some(target),
                }
        })
    };
    let is_whole = inventory.answers().count() == inventory.size();
    let is_sound = match action {
        Action::UpgradeTopology { .. } => has("moveTopology") && after.moving_at.is_some(),
        Action::RemoveForcedGossip { .. } | Action::EnableRaftSchema { .. } => {
            run.approved.is_some() && request.is_upgrade
        }
        Action::Maintain { node, task } => match task {
            Task::RaiseLogins { .. } => has("replicateAuth") && after.owes_repair && is_whole,
            Task::RepairLogins => has("repairAuth") || run.owes_repair,
            Task::VersionSchema => {
                has("versionSchema")
                    && is_whole
                    && inventory.answers().all(|it| it.facts.topology == Migration::Raft)
            }
            Task::CompareMetadata | Task::CompareViews => true,
            Task::Admit { .. }
            | Task::ReadKeyspaces
            | Task::TidySettings { .. }
            | Task::CheckSuperuser { .. }
            | Task::MovePeer { .. } => false,
            Task::DeleteSnapshot { .. } => {
                run.approved.is_some() && is_whole && super::has_one_release(inventory)
            }
            Task::SaveSchema { .. } => has("saveSchema"),
            Task::Prepare(work) => rolls(node).zip(host_of(node)).is_some_and(|(it, host)| {
                (it.settings(host), &it.changes.prepare) == (&work.settings, &work.command)
                    && (it.undoes.is_some() || it.former.contains_key(&host))
            }),
            Task::Restart { nodes, install, .. } => {
                !run.owes_repair
                    && nodes.keys().all(|node| {
                        rolls(node).is_some_and(|job| {
                            job.changes.install.as_ref() == install.as_ref().map(|it| &it.command)
                                && may_stop(request, inventory, plan, job, node)
                        })
                    })
            }
        },
        _ => false,
    };
    (!is_sound || request.is_dry_run || plan.actions.len() > 1)
        .then(|| format!("to {action} without approval, or before the cluster is ready for it"))
}

fn may_stop(
    request: &Request,
    inventory: &Inventory<'_>,
    plan: &Plan,
    job: &Job,
    node: &NodeName,
) -> bool {
    let mut stopping = plan.journal.roll.iter().flat_map(|it| it.in_stage(TurnStage::Restarting));
    let Some(turn) = stopping.find(|it| it.node == node.name) else { return false };
    let must_move = inventory.answers().all(|it| {
        matches!(
            it.facts.version.parse().ok().and_then(Release::rule),
            Some(Rule::Move { topology: true, .. } | Rule::Finished)
        )
    });
    !inventory.is_brief()
        && match job.goal {
            Goal::Restart => {
                job.changes.is_empty()
                    || would_start(inventory, node, |it| it.has_all(job.settings(turn.host)))
            }
            Goal::WithoutForcedGossip => would_start(inventory, node, |it| !it.forces_gossip()),
            Goal::WithRaftSchema => {
                inventory.answers().count() == inventory.size()
                    && would_start(inventory, node, |it| it.has_all(&GossipKey::Schema.settings()))
            }
            Goal::Release(target) => {
                let is_on_gossip = inventory
                    .answers()
                    .all(|it| matches!(it.facts.topology, Migration::NotYet | Migration::Absent));
                let serves = inventory.answers().any(|answer| answer.facts.host_id == turn.host);
                let does_without = request.accepted.contains(&Risk::NoSnapshot)
                    || (!serves && request.accepted.contains(&Risk::NoRollback));
                (job.snapshots.contains(&turn.host) || does_without)
                    && (!must_move
                        || (is_on_gossip && target.starts_on_gossip())
                        || inventory.answers().all(|it| it.facts.topology == Migration::Raft))
            }
        }
}
