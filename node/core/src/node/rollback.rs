//! Finds out that a host runs on an older copy of its work directory, and keeps that host from
//! changing the schema of the others.
//!
//! | evidence | who sees it | result |
//! |---|---|---|
//! | a member of group 0 sends a lower incarnation than the group has | its peers | they refuse it, and it stops |
//! | a host gets Raft messages of a group that it has no record of | that host | it stops |
//! | a host has a cell that another host has dropped and purged | both, in a copy of the schema | the other host ignores its rows, and it stops |
//! | a host that has completed the upgrade has cells that a snapshot lacks | that host | it deletes them |
//! | a heartbeat commits entries that a member has lost | that member | it stops |
//! | a peer remembers a later process of a host than its store does | that host | it warns, and catches up |
//!
//! The last row alone proves no harm. It is also true for a whole cluster that runs on copies which
//! were taken one after the other, and such a cluster must start.
//!
//! A node stores no verdict. It reaches the same one at its next start, as long as the evidence
//! exists.

use super::{Node, Purpose};
use crate::{
    ids::{Generation, GroupId, Incarnation},
    io::{Apply, Header, Migration, PeerRequest, Refusal},
    schema::Rows,
    upgrade::UpgradeState,
};

const FORGOTTEN: &str = "this host is a member of group 0, but has no record of that";

impl Node {
    /// Refuses a member of this node's group that has forgotten the group. A host stores the
    /// incarnation of a group before it asks to be added, so a lower one proves a rollback, unless
    /// the message was delayed. Only the sender can tell which.
    pub(super) fn check_membership(&self, header: &Header) -> Result<(), Refusal> {
        let incarnation = self.local.incarnation();
        if header.incarnation < incarnation && self.group0.has_member(header.from) {
            return Err(Refusal::ForgottenMembership(incarnation));
        }
        Ok(())
    }

    /// Handles a peer's report that this host is a member of the group with this incarnation.
    pub(super) fn membership_reported(&mut self, incarnation: Incarnation) {
        if self.local.incarnation() < incarnation {
            self.stop_as_outdated(FORGOTTEN);
        }
    }

    /// Checks the header of a Raft message. Only members get one, so its group must be known here,
    /// or be older than this host's. A copy from the time when this host was alone may have founded
    /// a group of its own.
    pub(super) fn check_raft_sender(&mut self, header: &Header, group: GroupId) {
        let is_other = self.group0.raft.as_ref().is_some_and(|(ours, _)| *ours != group);
        if is_other && header.incarnation >= self.local.incarnation().max(Incarnation(1)) {
            self.stop_as_outdated(FORGOTTEN);
        } else {
            self.membership_reported(header.incarnation);
        }
    }

    /// Asks a stranger with a newer group whether this host is a member, because a host that knows
    /// no peer could found a group at any moment.
    pub(super) fn check_gossip_sender(&mut self, header: &Header) {
        if header.incarnation > self.local.incarnation()
            && self.boot.is_completed()
            && self.cluster.hosts().is_empty()
        {
            let request = PeerRequest::GetGroup0UpgradeState;
            self.call_address(header.from_address, None, request, Purpose::CheckRemoved);
        }
    }

    /// Refuses rows that contain a cell which this node has dropped and purged. The sender's other
    /// rows are refused with it, because they may be changes to dropped tables.
    pub(super) fn check_rows(&self, rows: &Rows) -> Result<(), String> {
        let Some(horizon) = self.local.purge_horizon() else { return Ok(()) };
        let revived = rows.rows_missing_from(self.schema.rows());
        match revived.first_cell_until(horizon) {
            None => Ok(()),
            Some(key) => Err(format!(
                "the sending host still has {key}, which the cluster has dropped, so its workdir \
                 is an outdated copy. Its schema is ignored. Replace that host"
            )),
        }
    }

    /// Checks a peer's schema before this node uses it. Stops this node if its own schema is the
    /// outdated one.
    pub(super) fn check_copy(&mut self, purpose: &Purpose, copy: &Migration) -> Result<(), String> {
        let is_replacement = matches!(purpose, Purpose::Snapshot(..))
            && self.upgrade_state() == UpgradeState::PostRaft;
        if is_replacement || !self.boot.is_completed() {
            return Ok(());
        }
        if let Some(horizon) = copy.purge_horizon
            && let Some(key) = self.surplus_over(copy).first_cell_until(horizon)
        {
            let evidence = format!("this node still has {key}, which the cluster has dropped");
            self.stop_as_outdated(&evidence);
            return Err(evidence);
        }
        self.check_rows(&copy.rows).inspect_err(|why| {
            tracing::warn!(target: "schema", host = %copy.state.host, "{why}");
        })
    }

    /// Deletes the cells that a snapshot lacks. A node that has completed the upgrade has such cells
    /// only if it has missed a deletion that all members once had.
    pub(super) fn delete_surplus(&mut self, snapshot: &Migration) {
        let surplus = self.surplus_over(snapshot);
        if let Some((key, _)) = surplus.cells.get_min() {
            tracing::warn!(
                target: "schema", rows = surplus.cells.len(),
                "the workdir of this node is an outdated copy: it still had {key}, which the \
                 cluster has dropped. The node now has the schema of group 0"
            );
            self.delete_cells(&surplus);
        }
    }

    /// The rows of this node that the peer's schema lacks.
    pub(super) fn surplus_over(&self, copy: &Migration) -> Rows {
        self.schema.surplus_over(&copy.rows, copy.digests.as_ref())
    }

    /// Warns once if a peer remembers a process of this host that the store knows nothing of.
    pub(super) fn check_remembered_process(&mut self) {
        let remembered = self.cluster.gossip.remembered_generation();
        let is_unknown = |stored: &mut Generation| remembered > *stored;
        if let Some(stored) = self.cluster.stored_generation.take_if(is_unknown) {
            tracing::warn!(
                target: "gossip", %stored, %remembered,
                "the workdir of this node is an outdated copy: a peer remembers a later start of \
                 this host. The node takes the schema of the cluster, and stops if it cannot. It \
                 may have forgotten a vote in group 0, so replace it"
            );
        }
    }

    /// Stops taking part in the cluster at once, and ends the process.
    pub(super) fn stop_as_outdated(&mut self, evidence: &str) {
        self.shut_down(Apply::Fatal(format!(
            "{evidence}: its workdir is an outdated copy, or was copied from another host. The \
             node stops, so that it cannot harm the cluster. Remove this host from the cluster and \
             replace it with a host that has an empty workdir"
        )));
    }
}
