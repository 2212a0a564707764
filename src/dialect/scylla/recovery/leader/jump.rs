//! The steps that a jump adds to the procedure with `recovery_leader`.

use super::LeaderRecovery;
use crate::{
    dialect::scylla::{
        cluster::release::Behavior,
        procedure::request::{NodeRequest, Request},
        recovery::{
            jump,
            steps::{RecoveryStep, StepKind},
            survivors::Survivor,
        },
    },
    model::journal::{DatabaseRecovery, MaintenanceTask},
};
use std::net::IpAddr;
use uuid::Uuid;

pub(in crate::dialect::scylla::recovery) const DESCRIBE: &str = "DESCRIBE SCHEMA WITH INTERNALS";

/// Returns the task for a survivor that has stored only a former address of the leader, and cannot
/// learn the present one: before 2025.2, it drops all gossip of another group 0.
pub(in crate::dialect::scylla::recovery) fn address_correction(
    node: &crate::dialect::scylla::cluster::facts::Facts,
    (leader, present): (Uuid, IpAddr),
) -> Option<MaintenanceTask> {
    let rows = || node.peers.iter().filter(|peer| peer.host_id == Some(leader));
    let former = rows().map(|peer| peer.peer).find(|address| *address != present)?;

    (!node.has(Behavior::RecoveryLeader)).then_some(MaintenanceTask::MovePeer { former, present })
}

impl LeaderRecovery<'_> {
    /// Whether this survivor gets another release in its restart.
    pub(super) fn jumps(&self, node: &Survivor<'_>) -> bool {
        self.jump.is_some_and(|target| jump::lacks(node.facts, target))
    }

    /// Whether the leader has this behavior once it has founded the new group.
    pub(super) fn leader_has(&self, behavior: Behavior) -> bool {
        match self.jump {
            Some(target) => target.release() >= behavior.since(),
            None => self.leader.facts.has(behavior),
        }
    }

    /// Returns the words that a title gains for the restart of these survivors.
    pub(super) fn with_release<'s>(
        &self,
        mut nodes: impl Iterator<Item = &'s Survivor<'s>>,
    ) -> String {
        match self.jump {
            Some(target) if nodes.any(|node| self.jumps(node)) => format!(" with {target}"),
            _ => String::new(),
        }
    }

    /// Returns the step that keeps the way into a new cluster open. Only the journal shows its end.
    pub(super) fn safeguard(&self, has_left: bool) -> Option<RecoveryStep> {
        let tag = DatabaseRecovery::snapshot_tag(self.jump?);
        let begun = self.input.begun.as_ref().filter(|begun| begun.jump() == self.jump);

        let mut orders = Vec::new();
        if !self.input.is_in_pods {
            orders.push(NodeRequest {
                done: has_left || begun.is_some_and(DatabaseRecovery::has_saved_schema),
                ..NodeRequest::new(self.leader.name, Request::Cql(vec![DESCRIBE.into()]))
            });
        }
        for node in self.all() {
            let snapshot = Request::Nodetool(format!("snapshot -t group0-{tag}"));
            orders.push(NodeRequest {
                done: has_left || begun.is_some_and(|begun| begun.has_snapshot(node.name)),
                ..NodeRequest::new(node.name, snapshot)
            });
        }

        let note = "Install nothing yet. Each survivor gets the release while it is stopped for its \
                    restart, after it has forgotten its group.";
        Some(RecoveryStep::new(
            StepKind::NameLeader,
            "Take a snapshot on every survivor",
            note,
            orders,
        ))
    }
}
