//! Puts this node into recovery and ends the recovery. During a recovery, the node changes its
//! schema through gossip and takes no part in group 0.
//!
//! A person requests a recovery by writing to system tables ([`manual`]). The operator requests a
//! recovery by sending a recovery plan, whose steps the node carries out ([`plan`]). The operator
//! bases the plan on the facts that [`evidence`] provides. In both cases, a recovery begins and
//! ends with a restart of the node.
//!
//! When recovery is requested, the node stores the upgrade state `recovery`. This ends a running
//! upgrade at once, and no step of the upgrade overwrites `recovery`. Until its restart, the node
//! refuses schema changes, but still takes part in group 0, because the other members may need its
//! vote.
//!
//! The node also remembers the upgrade state that it had reached in its group. After `recovery` is
//! cleared and the node has restarted, it resumes the upgrade. It resumes at `synchronize` if it
//! had reached at least that state and still has its stored group id. Otherwise it starts again at
//! `use_pre_raft_procedures`.

mod evidence;
mod manual;
mod plan;

pub use crate::recovery::Mode;
pub use evidence::LastContact;
pub use plan::Plans;

pub(super) use manual::accepts_manual_writes;

use super::{Node, local::key};
use crate::{
    discovery::{self, Discovery, DiscoveryPeer},
    group0::joining::{self, Joining},
    ids::{GroupId, HostId},
    raft::Stored,
    store::{Point, Table, Write},
    upgrade::{UpgradeState, machine::Event},
};

/// Recovery on this node.
#[derive(Debug)]
pub struct Recovery {
    /// Whether this process is in recovery.
    pub mode: Mode,
    /// The last recovery plan of an operator.
    pub plans: Plans,
    /// The last signs of life of the other hosts.
    pub last_contact: LastContact,
    /// The stored state of the group while this node takes no part in it.
    pub dormant: Option<(GroupId, Stored)>,
}

/// The answer to schema changes after recovery was requested and before the node has restarted.
pub(super) const RESTART_FIRST: &str = "recovery was requested on this node, so the node accepts \
                                        no schema changes. Restart it to begin the recovery";

impl Node {
    /// The next step that a person must take to continue a recovery of this node.
    pub(super) fn recovery_advice(&self) -> Option<&'static str> {
        match (self.recovery.mode, self.is_recovery_stored()) {
            (Mode::No, _) if self.is_group_id_deleted() => Some(
                "the stored raft_group0_id was deleted, so this node is in no group 0. Either set \
                 recovery_leader to the id of the host that should found a new group 0, or put \
                 this node into recovery (UPDATE system.scylla_local SET value = 'recovery' WHERE \
                 key = 'group0_upgrade_state'). Then restart this node",
            ),
            (Mode::No, _) => None,
            (Mode::Requested, true) => {
                Some("recovery was requested but has not begun: restart this node to begin it")
            }
            (Mode::Yes, true) => Some(
                "this node is in recovery. To end the recovery, clear the stored recovery state \
                 (DELETE value FROM system.scylla_local WHERE key = 'group0_upgrade_state') and \
                 restart this node",
            ),
            (_, false) => Some(
                "the stored recovery state is cleared: restart this node to leave recovery and \
                 resume the upgrade from where it was",
            ),
        }
    }

    /// Whether the next start is in recovery.
    fn is_recovery_stored(&self) -> bool {
        self.local.upgrade_state() == UpgradeState::Recovery
    }

    /// Whether this node has completed the upgrade, but a person has deleted its stored group id.
    /// Such a node stays without a group 0 until a person sets `recovery_leader` or requests a
    /// recovery.
    fn is_group_id_deleted(&self) -> bool {
        self.group0.joining.group().is_none()
            && self.local.upgrade_state() == UpgradeState::PostRaft
    }

    fn enter_recovery(&mut self) {
        self.local.set(
            &mut self.effects.persist,
            key::UPGRADE_STATE,
            UpgradeState::Recovery.name(),
        );
        self.effects.persist.points.push(Point::Recovery);
        if self.recovery.mode == Mode::No {
            self.recovery.mode = Mode::Requested;
            let last = self.last_position();
            tracing::warn!(
                target: "raft_group0_upgrade", term = last.term, index = last.index,
                "recovery requested: restart this node. If you need a new group 0, begin with the \
                 node whose last log entry has the highest Raft term. If the terms are equal, \
                 choose the node with the highest log index"
            );
            if self.upgrade.machine.step().is_some() {
                self.upgrade_event(Event::StateConflict(UpgradeState::Recovery));
            }
            self.step_down_in_recovery();
            self.notify_watching_peers();
            self.watchers.touch();
        }
    }

    /// Whether the node could continue in its group without the `recovery` state. The error says
    /// why not.
    fn check_leaving_recovery(&self) -> Result<(), String> {
        let Some(group) = self.local.get(key::GROUP_ID) else { return Ok(()) };
        let forget = format!(
            "first delete the stored id of the present group (DELETE value FROM \
             system.scylla_local WHERE key = '{}'), and then repeat this request",
            key::GROUP_ID
        );
        // Without its history, a member cannot decide which commands of group 0 take effect. It
        // would skip commands that other members apply.
        if self.local.get(key::HISTORY_TRUNCATED) == Some(group) {
            return Err(format!(
                "system.group0_history was truncated on this node, so the node cannot continue in \
                 group 0 {group}. If other nodes still use that group, remove this host from the \
                 cluster and start it again with an empty workdir. Otherwise, to found a new group \
                 0, {forget}"
            ));
        }
        let missed = self.removed_from_its_group();
        if !missed.is_empty() {
            let missed: Vec<_> = missed.iter().map(ToString::to_string).collect();
            return Err(format!(
                "this node has permanently removed the hosts [{}] and ignores them. Without them, \
                 group 0 {group} has no majority, and no other live host takes part in it. This \
                 node therefore cannot return to that group. To found a new group 0, {forget}. To \
                 keep the present group, first start any of its members that are down and were not \
                 removed",
                missed.join(", ")
            ));
        }
        Ok(())
    }

    /// Returns the permanently removed members of this node's group 0, but only if the group cannot
    /// continue without them. Returns an empty list in either of these cases:
    /// - The remaining voters form a majority.
    /// - Another live host takes part in the group. The group may still work, because that host may
    ///   have a newer configuration in which the removed hosts are no longer voters.
    fn removed_from_its_group(&self) -> Vec<HostId> {
        let active = self.group0.raft.as_ref().map(|(id, group)| (*id, group.configuration()));
        let dormant =
            self.recovery.dormant.as_ref().map(|(id, stored)| (*id, &stored.configuration));
        let Some((id, configuration)) = active.or(dormant) else { return vec![] };
        let removed = self.local.removed();
        let takes_part = |host| self.cluster.gossip.is_in_group(host, id);
        if configuration.is_majority(|host| !removed.contains(host))
            || self.cluster.live().any(takes_part)
        {
            return vec![];
        }
        configuration.members().intersection(removed).copied().collect()
    }

    /// Clears the stored `recovery` state, so that the next start is outside recovery.
    fn clear_recovery_state(&mut self) {
        if self.is_recovery_stored() {
            self.local.erase(&mut self.effects.persist, key::UPGRADE_STATE);
            self.effects.persist.points.push(Point::Recovery);
            self.watchers.touch();
            tracing::warn!(
                target: "raft_group0_upgrade",
                "the stored recovery state was cleared: restart this node"
            );
        }
    }

    /// Deletes only the id of the group. The node then starts without a group.
    fn forget_group_id(&mut self) {
        if let Some(group) = self.local.get(key::GROUP_ID).map(String::from) {
            tracing::warn!(target: "raft_group0", group, "the stored id of group 0 was deleted");
            self.local.record_forgotten_group(&mut self.effects.persist, &group);
            self.local.erase(&mut self.effects.persist, key::GROUP_ID);
            self.effects.persist.points.push(Point::GroupForgotten);
            self.watchers.touch();
        }
    }

    fn forget_history(&mut self) {
        self.history.restore(&mut self.effects.persist, vec![]);
    }

    /// Deletes what discovery knows. The hosts of the ring are added again at once.
    fn forget_discovery(&mut self) {
        self.effects.persist.writes.push(Write::DeleteRange(
            Table::Discovery,
            vec![],
            vec![u8::MAX],
        ));
        let me = DiscoveryPeer {
            host: Some(self.host),
            address: self.settings.broadcast_address,
            generation: self.generation,
        };
        let was_active = self.group0.joining.is_active();
        self.group0.joining =
            Joining::new(self.group0.joining.group(), Discovery::new(me, self.host, &[]));
        self.joining_event(joining::Event::Discovery(discovery::Event::Removed(
            self.local.removed().clone(),
        )));
        self.note_membership();
        if was_active {
            self.joining_event(joining::Event::Begin);
        }
    }

    /// Deletes everything that ties this node to its group. The schema stays.
    pub(super) fn forget_group(&mut self) {
        let active = self.group0.raft.take().map(|(id, _)| id);
        if let Some(id) = self.recovery.dormant.take().map(|(id, _)| id).or(active) {
            self.effects.persist.writes.extend(Stored::erase(id));
        }
        self.forget_group_id();
        self.forget_history();
        self.group0.joining = Joining::new(None, self.group0.joining.discovery().clone());
        self.forget_discovery();
    }
}
