//! The steps that a version upgrade adds to the procedure with `recovery_leader`, or changes in it.

use super::LeaderRecovery;
use crate::{
    scylla::{
        facts::node::Facts,
        procedure::request::NodeRequest,
        recovery::{
            safety_snapshot,
            steps::{RecoveryStep, StepKind},
            survivors::Survivor,
            version_upgrade,
        },
        release::Behavior,
    },
    stored::journal::{MaintenanceTask, Mark, RecoveryState},
};
use std::net::IpAddr;
use uuid::Uuid;

/// Returns the task for a survivor that has stored only a former address of the leader, and cannot
/// learn the present one: before 2025.2, it drops all gossip of another group 0.
pub(in crate::scylla::recovery) fn address_correction(
    node: &Facts,
    (leader, present): (Uuid, IpAddr),
) -> Option<MaintenanceTask> {
    let rows = || node.peers.iter().filter(|peer| peer.host_id == Some(leader));
    let former = rows().map(|peer| peer.peer).find(|address| *address != present)?;

    (!node.has(Behavior::RecoveryLeader)).then_some(MaintenanceTask::MovePeer { former, present })
}

impl LeaderRecovery<'_> {
    /// Whether this survivor gets another release in its restart.
    pub(super) fn gets_new_release(&self, node: &Survivor<'_>) -> bool {
        self.new_release.is_some_and(|target| version_upgrade::lacks(node.facts, target))
    }

    /// Whether the leader has this behavior once it has founded the new group.
    pub(super) fn leader_has(&self, behavior: Behavior) -> bool {
        match self.new_release {
            Some(target) => behavior.holds(target.release()),
            None => self.leader.facts.has(behavior),
        }
    }

    /// Returns the words that a title gains for the restart of these survivors.
    pub(super) fn with_release<'s>(
        &self,
        mut nodes: impl Iterator<Item = &'s Survivor<'s>>,
    ) -> String {
        match self.new_release {
            Some(target) if nodes.any(|node| self.gets_new_release(node)) => {
                format!(" with {target}")
            }
            _ => String::new(),
        }
    }

    /// Returns the step with the snapshots. On servers it saves the schema, too, which a new cluster
    /// would need.
    pub(super) fn safeguard(&self, has_left: bool) -> Option<RecoveryStep> {
        let place = (StepKind::NameLeader, self.snapshot_tag());
        let mut step = safety_snapshot::step(self.situation, self.all(), place, has_left)?;

        if self.situation.supervisor.saves_schema
            && (self.situation.options.is_carried_out || self.new_release.is_some())
        {
            let begun = self.journal().filter(|begun| begun.group.0 == self.former);
            let was_tried = |begun: &RecoveryState| {
                begun.has(&Mark::SavedSchema) || begun.has(&Mark::UnsavedSchema)
            };

            let describe = NodeRequest {
                done: has_left || begun.is_some_and(was_tried),
                ..NodeRequest::new(self.leader.name, safety_snapshot::schema_request())
            };
            step.orders.insert(0, describe);
        }

        if let Some(target) = self.new_release {
            // The step also fetches the packages, which an earlier plan has not done.
            let is_new = self.journal().is_none_or(|begun| begun.new_release != Some(target));
            for order in step.orders.iter_mut().filter(|_| is_new) {
                order.done = has_left;
            }

            step.note += " Install nothing yet. Each survivor gets the release while it is stopped \
                          for its restart, after it has forgotten its group.";
        }

        Some(step)
    }
}
