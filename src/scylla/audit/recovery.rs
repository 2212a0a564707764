//! Checks the recovery of ScyllaDB clusters. A wrong recovery task can destroy a working cluster,
//! or leave a node without any group 0. [`crate::scylla::recovery`] explains what the *former group 0*
//! is, and what it means to *forget* it.

use crate::{
    crd::{Dialect, RecoveryMode},
    observation::{HostId, NodeFacts as _, NodeName, Part},
    plan::Plan,
    scylla::{
        facts::{
            node::{Facts, Migration},
            placement::keyspace_of,
        },
        inventory::Inventory,
        procedure::writes::is_in_recovery_mode,
        request::PlanRequest,
    },
    stored::journal::{
        Action, DatabaseTask, Exposure, Journal, RecoveryPhase, RecoveryState, TableLoss, Write,
    },
};
use std::{collections::BTreeSet, time::Duration};
use uuid::Uuid;

/// The audit counts a node as alive if the node's last answer is at most this old. The planner
/// accepts older answers, so it also counts each of these nodes as alive.
const ALIVE: Duration = Dialect::ScyllaDb.poll_every();

/// The rules that the plan breaks.
pub(in crate::scylla) fn audit(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    plan: &Plan,
) -> Vec<String> {
    let mut tasks = plan.actions.iter().filter_map(|action| match action {
        Action::RecoverDatabase { node, task } => Some((node, task)),
        _ => None,
    });
    let Some((node, task)) = tasks.next() else { return Vec::new() };
    if plan.actions.len() > 1 {
        return vec!["to begin several actions at once in a recovery".into()];
    }
    let Some(recovery) = &plan.journal.active_recovery_state() else {
        return vec!["to recover the cluster without a recovery in the journal".into()];
    };
    let inventory = &inventory.without_strangers(&plan.journal.own_hosts);
    let audit = Audit { request, inventory, journal: &plan.journal, recovery };
    if recovery.phase() == RecoveryPhase::Completing {
        let is_harmless =
            super::completion::is_harmless(request, inventory, &plan.journal, (node, task));
        let harm = (!is_harmless)
            .then(|| format!("to {}, although the cluster is not ready for it", plan.actions[0]));
        return audit.approved().into_iter().chain(harm).collect();
    } else if super::leader::is_rescue(inventory, recovery, node, task) {
        // The silent node may be the only witness.
        return audit.approved().into_iter().chain(audit.lost_are_silent()).collect();
    }
    let harmless = match &recovery.led {
        Some(led) if recovery.keeps_group() => {
            super::minority::is_harmless(request, inventory, (recovery, led), node, task)
        }
        Some(led) => super::leader::is_harmless(request, inventory, (recovery, led), node, task),
        None => audit.is_harmless(node, task),
    };
    let action = Action::RecoverDatabase { node: node.clone(), task: task.clone() };
    let harm = (!harmless)
        .then(|| format!("to carry out this step although {node} is not ready for it: {action}"));
    [
        audit.approved(),
        if recovery.keeps_group() { None } else { audit.without_majority() },
        audit.lost_are_silent(),
        audit.has_witness(),
        audit.all_survivors_answer(task),
        audit.loads_before_repair(task),
        harm,
    ]
    .into_iter()
    .flatten()
    .collect()
}

struct Audit<'a> {
    request: &'a PlanRequest,
    inventory: &'a Inventory<'a>,
    journal: &'a Journal,
    recovery: &'a RecoveryState,
}

impl Audit<'_> {
    /// The facts of each node that answered and that is not lost.
    fn survivors(&self) -> impl Iterator<Item = (&NodeName, &Facts)> {
        let nodes = self.inventory.nodes();
        nodes
            .filter_map(|(name, answer)| Some((name, answer.known()?)))
            .filter(|(_, node)| !self.recovery.lost.contains(&node.host()))
            .map(|(name, node)| (name, &node.facts))
    }

    /// Whether a lost member has kept this survivor from getting any group 0.
    fn never_had_group(&self, facts: &Facts) -> bool {
        facts.group.is_none()
            && facts.has_raft_only_for_schema()
            && self.recovery.lost.iter().any(|it| facts.admits(it.0))
    }

    fn has_forgotten(&self) -> bool {
        let is_in_the_former = |facts: &Facts| facts.group == Some(self.recovery.group.0);
        self.survivors().any(|(_, facts)| !is_in_the_former(facts) && !self.never_had_group(facts))
    }

    /// A repair releases the tombstones that keep deleted rows of a snapshot from returning.
    fn loads_before_repair(&self, task: &DatabaseTask) -> Option<String> {
        let mut loads = self.recovery.loads();
        loads.retain(|load| !load.is_done && !load.nodes.is_empty());

        let mut tables = loads.iter().flat_map(|load| &load.tables);
        let is_repaired = |table: &&String| match task {
            DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. } => true,
            DatabaseTask::Refill { except, .. } => !except.contains(keyspace_of(table)),
            _ => false,
        };

        let table = tables.find(is_repaired).filter(|_| !self.request.recovery.skip_snapshot)?;
        Some(format!("to repair before {table} is loaded from the snapshot"))
    }

    fn approved(&self) -> Option<String> {
        let is_approved = self.request.recovery.powers(&self.recovery.plan_hash).carries_out
            && !self
                .recovery
                .lost
                .iter()
                .any(|host| self.journal.has_returned(&self.request.recovery, *host))
            && self.request.recovery.mode != RecoveryMode::Disabled
            && (self.request.recovery.approved_plan_hash.as_ref()
                == Some(&self.recovery.plan_hash)
                || self.is_automatic());
        (!is_approved && !self.recovery.is_irreversible())
            .then(|| "to recover the cluster without approval".into())
    }

    /// Whether the mode `Automatic` covers this recovery.
    fn is_automatic(&self) -> bool {
        let is_proven = |host: &HostId| {
            let record = self.journal.unresponsive.get(host);
            record.is_some_and(|record| record.since.is_some() && record.evidence.is_some())
        };
        let is_retained = |host: &HostId| {
            let member = self.inventory.places().and_then(|places| places.remembered.get(host));
            member.is_some_and(|member| member.volumes.iter().any(|volume| volume.retained))
        };
        let keeps_rows = |tables: &TableLoss| {
            tables.billionths.keys().all(|exposure| *exposure == Exposure::One)
        };

        self.request.recovery.mode == RecoveryMode::Automatic
            && self.recovery.keeps_group()
            && self.recovery.lost.len() == 1
            && self.recovery.lost.iter().all(|host| is_proven(host) && !is_retained(host))
            && self.recovery.loss.as_ref().is_some_and(|loss| loss.iter().all(keeps_rows))
    }

    /// Returns a violation if the plan recovers the cluster although a majority of the voters
    /// answers. Such a recovery would create a second group 0 and split the cluster. There are two
    /// exceptions, in which the recovery is allowed:
    ///
    /// - A member was lost while the schema or the topology was moving to Raft. Only a recovery can
    ///   end that move.
    /// - A survivor has already deleted its data of the former group 0, so the recovery has to be
    ///   completed.
    fn without_majority(&self) -> Option<String> {
        let is_moving = |progress: &Migration| matches!(progress, Migration::Moving(_));
        let is_stuck =
            |facts: &Facts| is_moving(&facts.schema) || is_moving(&facts.stored_topology);
        let is_unused = self.inventory.answers().any(|it| {
            it.facts.has_raft_only_for_schema()
                && it.facts.schema != Migration::Raft
                && it.details.as_ref().is_some_and(|it| it.history.is_none())
        });
        let reporting = self.survivors().map(|(_, facts)| facts).filter(|it| !it.voters.is_empty());
        let newest =
            reporting.max_by_key(|it| (it.commit_index, it.joint.is_some(), it.voters.len()))?;
        let answers = |host: &&Uuid| self.survivors().any(|(_, facts)| facts.host_id == **host);
        let is_majority = |set: &BTreeSet<Uuid>| set.iter().filter(answers).count() * 2 > set.len();
        let sets = newest.joint.as_ref().map_or(std::slice::from_ref(&newest.voters), |sets| sets);
        let has_majority = sets.iter().all(is_majority);
        (has_majority
            && !is_unused
            && !self.has_forgotten()
            && !self.survivors().any(|(_, it)| is_stuck(it)))
        .then(|| "to recover the cluster although a majority of its voters answers".into())
    }

    /// Returns a violation if a host answers although it is declared lost. This rule no longer
    /// applies after a survivor has deleted its data of the former group 0, because the recovery
    /// must then be completed. With a leader it always applies: such a host would be admitted.
    fn lost_are_silent(&self) -> Option<String> {
        let mut answering = self.inventory.nodes().filter_map(|(_, answer)| match answer {
            Part::Known { value, age } if age.unsigned_abs() <= ALIVE => Some(value.host()),
            _ => None,
        });
        let alive = answering.find(|host| self.recovery.lost.contains(host));
        alive.filter(|_| !self.has_forgotten() || self.recovery.led.is_some()).map(|host| {
            format!("to recover the cluster although host {host}, which is declared lost, answers")
        })
    }

    /// Returns a violation if nothing but their silence shows the lost hosts down, while a new group 0
    /// can still be avoided.
    fn has_witness(&self) -> Option<String> {
        let survivors = || self.survivors().map(|(_, facts)| facts);
        let is_founded =
            survivors().any(|it| it.group.is_some_and(|id| id != self.recovery.group.0));
        let is_member =
            survivors().any(|it| self.recovery.lost.iter().all(|host| it.admits(host.0)));
        let is_vouched = self.inventory.each_server().any(|server| server.is_assumed_down);
        (is_member && !is_founded && !is_vouched && survivors().all(|it| it.lacks_gossip)).then(
            || "to recover the cluster although no survivor says which hosts it sees up".into(),
        )
    }

    /// Returns a violation if a member does not answer and is not declared lost. The recovery would
    /// leave such a member out, and the member would keep its former group 0 forever.
    fn all_survivors_answer(&self, task: &DatabaseTask) -> Option<String> {
        let answers = |host| self.survivors().any(|(_, facts)| facts.host_id == host);
        let mut members = self.survivors().flat_map(|(_, facts)| &facts.members);
        let silent = members.find_map(|member| {
            let host = member.host_id?;
            let is_lost = self.recovery.lost.iter().any(|lost| lost.0 == host);
            let is_excused = member.up && self.awaits_replacement(host, task);
            (!is_lost && !answers(host) && !is_excused).then_some(host)
        });
        silent.map(|host| {
            format!(
                "to recover the cluster although host {host} does not answer and is not declared \
                 lost"
            )
        })
    }

    /// Whether this task begins a replacement, without which this new node could never serve: it
    /// already has a replica of a tablet that names a replaced host.
    fn awaits_replacement(&self, host: Uuid, task: &DatabaseTask) -> bool {
        let begins_replacement = matches!(
            task,
            DatabaseTask::Replace { .. }
                | DatabaseTask::Configure { .. }
                | DatabaseTask::RestartPod { .. }
        );
        if !begins_replacement || self.recovery.served.iter().any(|served| served.0 == host) {
            return false;
        }

        let mut details = self.inventory.answers().filter_map(|node| node.details.as_ref());
        let Some(placement) = details.find_map(|it| it.placement.as_ref()) else { return false };
        let is_replaced = |replica: &Uuid| {
            self.recovery.lost.iter().any(|lost| lost.0 == *replica)
                && self.survivors().any(|(_, facts)| !facts.in_topology.contains(replica))
        };

        let tablets = placement.tables.iter().flat_map(|table| &table.tablets);
        let mut open = tablets.filter(|tablet| tablet.replicas.iter().any(is_replaced));
        open.any(|tablet| tablet.replicas.contains(&host))
    }

    fn is_harmless(&self, node: &NodeName, task: &DatabaseTask) -> bool {
        let Some((_, facts)) = self.survivors().find(|(name, _)| *name == node) else {
            return false;
        };
        let all_have_forgotten = || {
            self.survivors().all(|(_, facts)| {
                facts.group != Some(self.recovery.group.0) && !self.never_had_group(facts)
            })
        };
        match task {
            DatabaseTask::Write { write: Write::OrderRecovery, .. } => {
                let has_net = self.recovery.is_irreversible()
                    || super::leader::has_snapshots(self.request, self.inventory, self.recovery);
                has_net
                    && (facts.group == Some(self.recovery.group.0) || self.never_had_group(facts))
            }
            DatabaseTask::Write { write: Write::ForgetGroup, .. }
            | DatabaseTask::RemoveHost { .. } => is_in_recovery_mode(facts),
            DatabaseTask::Write { write: Write::LeaveRecovery, .. } => {
                is_in_recovery_mode(facts) && all_have_forgotten()
            }
            // The restart must lead into recovery mode, or out of it when every survivor is ready.
            DatabaseTask::RestartPod { .. } => {
                facts.schema == Migration::Recovery || all_have_forgotten()
            }
            _ => false,
        }
    }
}
