//! Sends and installs snapshots of group 0. The Raft message that announces a snapshot contains
//! only its position in the log. The receiver therefore pulls the schema and the history from the
//! sender. It then stores the schema, the history and the position in one transaction.

use super::{Node, Purpose};
use crate::{
    ids::{GroupId, HostId},
    io::{CallError, Migration},
    raft::{RaftMessage, Snapshot},
    store::Point,
    upgrade::UpgradeState,
};

/// The snapshots that this member installs.
#[derive(Debug, Default)]
pub struct Snapshots {
    /// The state of a snapshot that Raft received in this step.
    pub pulled: Option<Migration>,
    /// Why the last pull failed.
    pub pull_failure: Option<String>,
}

impl Node {
    /// Pulls the state from the sender of a snapshot message.
    pub(super) fn pull_snapshot(&mut self, id: GroupId, message: RaftMessage) {
        if !self.calls.any(|purpose| matches!(purpose, Purpose::Snapshot(..))) {
            self.lag.snapshot_announced(self.group0.applied(), self.now.elapsed);
            let request = self.pull_request(Some(id));
            self.call(message.from, request, Purpose::Snapshot(id, Box::new(message)));
        }
    }

    /// Passes a pulled snapshot to Raft. Ignores the snapshot in any of these cases:
    /// - It is older than the snapshot that the leader announced.
    /// - It belongs to another group 0, or does not list this host as a member.
    /// - Its sender has not completed the upgrade. This case applies only if this node is still
    ///   joining the ring or has completed the upgrade itself.
    pub(super) fn snapshot_pulled(
        &mut self,
        id: GroupId,
        mut message: RaftMessage,
        migration: Migration,
    ) {
        let needs_final =
            !self.boot.is_completed() || self.upgrade_state() == UpgradeState::PostRaft;
        let Some(snapshot) = migration.snapshot.clone() else { return };
        let announced = message.snapshot.as_ref().map_or(u64::MAX, |snapshot| snapshot.index);
        let fits = snapshot.index >= announced && snapshot.configuration.contains(&self.host);
        let Some((ours, group)) = self.group0.raft.as_mut().filter(|_| fits) else { return };
        if *ours != id || (needs_final && migration.state.upgrade_state != UpgradeState::PostRaft) {
            tracing::info!(
                target: "raft_group0", from = %message.from,
                "a snapshot of group 0 is ignored, because its sender has not completed the \
                 upgrade or is in another group 0"
            );
            return;
        }
        tracing::info!(
            target: "raft_group0", from = %message.from, index = snapshot.index,
            "installing a snapshot of group 0"
        );
        message.index = snapshot.index;
        message.snapshot = Some(snapshot);
        group.step(message);
        (self.group0.snapshots.pulled, self.group0.snapshots.pull_failure) =
            (Some(migration), None);
    }

    /// Handles a failed pull. The leader announces the snapshot again, which starts another pull.
    pub(super) fn snapshot_not_pulled(&mut self, from: HostId, error: &CallError) {
        tracing::warn!(
            target: "raft_group0", %from, %error,
            "copying a snapshot of group 0 failed; the leader will send it again"
        );
        let why = format!("copying the snapshot of group 0 from host {from} failed: {error}");
        self.join_step_failed(why.clone());
        self.group0.snapshots.pull_failure = Some(why);
        self.watchers.touch();
    }

    /// Installs the schema and history of the pulled snapshot. They are written in the same
    /// transaction as the snapshot's position in the Raft log.
    pub(super) fn install_snapshot(&mut self) {
        if let Some(migration) = self.group0.snapshots.pulled.take() {
            if !self.boot.is_completed() {
                self.forget_schema();
            } else if self.upgrade_state() == UpgradeState::PostRaft {
                self.delete_surplus(&migration);
            }
            self.merge_copy(&migration);
            self.history.restore(&mut self.effects.persist, migration.history);
            self.effects.persist.points.push(Point::Snapshot);
            self.figures.progressed();
        }
    }

    /// The host has not acknowledged its snapshot in time, so Raft sends another one.
    pub(super) fn snapshot_report_overdue(&mut self, host: HostId) {
        if let Some((_, group)) = &mut self.group0.raft {
            group.report_snapshot(host, false);
        }
    }

    /// Returns the position up to which this node has applied the log of the given group. Another
    /// member needs this position when it pulls a snapshot from this node. Returns `None` if this
    /// node is not in that group.
    pub(super) fn make_snapshot(&self, of: GroupId) -> Option<Snapshot> {
        self.group0
            .raft
            .as_ref()
            .filter(|(id, _)| *id == of)
            .and_then(|(_, group)| group.applied_snapshot())
    }
}
