//! Starts group 0 on this node: the node founds a group, or adopts one in order to join it.

use super::{Node, local::key};
use crate::{
    group0::joining,
    ids::{GroupId, Incarnation},
    raft::{Group, Member, Stored},
    store::Point,
    upgrade::{UpgradeState, machine::Event},
};

impl Node {
    /// This host, as a member of a group.
    pub(super) const fn member(&self) -> Member {
        Member { host: self.host, address: self.settings.broadcast_address }
    }

    /// Founds a group with this host as its only voter. The host elects itself in the same
    /// transaction that persists the group.
    pub(super) fn found_group(&mut self) {
        let id = GroupId(self.random.time_uuid(self.now.wall).0);
        let incarnation = self.next_incarnation();
        tracing::info!(target: "raft_group0", group = %id, %incarnation, "creating group 0");
        let stored = Group::founding(self.member());
        if self.start_group(id, incarnation, "founder", stored) {
            // If this host still has the log of a former group, it is the configured
            // `recovery_leader`. A person chose it so that the changes in that log are kept. So
            // apply the whole log. The operator's recovery plans apply it too.
            self.apply_dormant_log();
            self.recovery.dormant = None;
            if self.upgrade_state() == UpgradeState::PostRaft {
                // Store the upgrade state although it does not change. The write also records that
                // the node has completed the upgrade in the new group. After a later recovery, the
                // node uses that record to decide where the upgrade resumes.
                self.local.set_upgrade_state(&mut self.effects.persist, UpgradeState::PostRaft);
            }
            self.effects.persist.points.push(Point::Founded);
            self.joining_event(joining::Event::Founded(id));
            if let Some((_, group)) = &mut self.group0.raft {
                group.campaign();
            }
        }
    }

    /// Starts Raft for an existing group. This host takes part in the group once a member has added
    /// it.
    pub(super) fn adopt_group(&mut self, id: GroupId, incarnation: Incarnation) {
        tracing::info!(target: "raft_group0", group = %id, %incarnation, "joining group 0");
        let was_final = self.boot.is_completed() && self.upgrade_state() == UpgradeState::PostRaft;
        if self.start_group(id, incarnation, "joiner", Group::joining()) {
            self.effects.persist.points.push(Point::Joining);
            self.discard_dormant_log();
            if was_final {
                self.complete_upgrade_again();
            }
        }
    }

    /// Moves this node back to the state `synchronize`, so that it submits the schema rows that the
    /// new group 0 lacks and completes the upgrade again. The node may have such rows because it
    /// had completed the upgrade in a former group 0. The upgrade state is stored on disk, so the
    /// node resumes this work after a crash.
    fn complete_upgrade_again(&mut self) {
        self.local.set_upgrade_state(&mut self.effects.persist, UpgradeState::Synchronize);
        self.state_entered(UpgradeState::Synchronize);
        self.upgrade_event(Event::Begin);
    }

    /// Persists the group and starts its Raft. Returns whether that succeeded.
    fn start_group(
        &mut self,
        id: GroupId,
        incarnation: Incarnation,
        role: &str,
        stored: Stored,
    ) -> bool {
        let writes = stored.writes(id);
        match Group::start(
            id,
            self.host,
            stored,
            self.random.fork(),
            self.now.elapsed,
            self.settings.raft_tick,
        ) {
            Ok(group) => {
                let persist = &mut self.effects.persist;
                self.local.set(persist, key::GROUP_ID, id.to_string());
                self.local.set(persist, key::ROLE, role);
                self.local.set(persist, key::INCARNATION, incarnation.to_string());
                persist.writes.extend(writes);
                self.group0.raft = Some((id, group));
                self.figures.progressed();
                true
            }
            Err(error) => {
                self.upgrade_event(Event::Fatal(error.to_string()));
                false
            }
        }
    }
}
