//! This node's part in group 0: its member of the Raft group, and the transfer of leadership.

use super::{
    Node, barrier::Barriers, joining::JoinRetry, membership_change::Changes, ordering::Ordering,
    snapshot::Snapshots,
};
use crate::{
    gossip::Endpoint,
    group0::joining::Joining,
    ids::{GroupId, HostId},
    raft::{Configuration, Group},
    upgrade::UpgradeState,
};
use std::{collections::BTreeSet, time::Duration};

/// Everything about group 0 on this node.
pub struct Group0 {
    /// This node's member of the Raft group, while the node takes part in a group.
    pub raft: Option<(GroupId, Group)>,
    /// The state of joining the group.
    pub joining: Joining,
    /// The back-off of joining.
    pub join_retry: JoinRetry,
    /// Read barriers.
    pub barriers: Barriers,
    /// Changes of the configuration that were requested here.
    pub changes: Changes,
    /// The snapshots that this member installs.
    pub snapshots: Snapshots,
    /// The proposals that this node puts in order while it leads.
    pub ordering: Ordering,
}

impl Group0 {
    /// Starts from the state that was loaded from the store.
    pub fn new(raft: Option<(GroupId, Group)>, joining: Joining) -> Self {
        Self {
            ordering: Ordering::after(raft.as_ref().map_or(0, |(_, it)| it.status().applied)),
            raft,
            joining,
            join_retry: JoinRetry::default(),
            barriers: Barriers::default(),
            changes: Changes::default(),
            snapshots: Snapshots::default(),
        }
    }

    /// The applied configuration.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.raft.as_ref().map(|(_, group)| group.configuration())
    }

    /// Whether the applied configuration contains that host.
    pub fn has_member(&self, host: HostId) -> bool {
        self.configuration().is_some_and(|configuration| configuration.contains(&host))
    }

    /// The group, if the applied configuration contains that host.
    pub fn with_member(&self, host: HostId) -> Option<GroupId> {
        self.raft.as_ref().filter(|_| self.has_member(host)).map(|(id, _)| *id)
    }

    /// Whether this node leads.
    pub fn is_leader(&self) -> bool {
        self.raft.as_ref().is_some_and(|(_, group)| group.is_leader())
    }

    /// The applied index.
    pub fn applied(&self) -> u64 {
        self.raft.as_ref().map_or(0, |(_, group)| group.applied())
    }
}

impl Node {
    /// Starts to transfer leadership of group 0 to another voter. That voter must be alive, take
    /// part in the group, and satisfy `may_lead`. Returns `false` if there is no such voter, or if
    /// this node is not the leader. A leader calls this before it stops, so that the other members
    /// need not wait for an election timeout.
    pub(super) fn hand_over_leadership(&mut self, may_lead: impl Fn(&Endpoint) -> bool) -> bool {
        let Some((id, group)) = &mut self.group0.raft else { return false };
        let endpoints = self.cluster.endpoints();
        let takes_part = |host: &HostId| {
            endpoints.get(host).is_some_and(|it| it.group == Some(*id) && may_lead(it))
        };
        let targets: BTreeSet<HostId> = self.cluster.live().filter(takes_part).collect();
        group.transfer_leadership(&targets)
    }

    /// If this node leads group 0 and its stored upgrade state is `recovery`, transfers leadership
    /// to a fully upgraded member. This node stays in the group until it restarts, but cannot serve
    /// as leader: it refuses membership changes, and other members refuse its snapshots.
    pub(super) fn step_down_in_recovery(&mut self) {
        if self.group0.is_leader() && self.upgrade_state() == UpgradeState::Recovery {
            self.hand_over_leadership(|endpoint| endpoint.is_final);
        }
    }

    /// Returns how many voters of group 0 are up, and how many voters there are.
    pub(super) fn count_voters(&self) -> (usize, usize) {
        let Some(configuration) = self.group0.configuration() else { return (0, 0) };
        let is_up = |host: &&HostId| **host == self.host || self.cluster.is_up(**host);
        (configuration.voters.iter().filter(is_up).count(), configuration.voters.len())
    }

    /// Returns the error text for a call that group 0 did not answer in time.
    pub(super) fn quorum_report(&self) -> String {
        self.no_answer_report(self.settings.raft_operation_timeout)
    }

    /// Returns the error text for a call that group 0 did not answer within `limit`.
    pub(super) fn no_answer_report(&self, limit: Duration) -> String {
        format!("group 0 did not answer in {limit:?}: {}", self.voters_report())
    }

    /// Describes the voters of group 0 for error messages. The text says how many voters there are
    /// and which ones seem dead. It also lists voters that are up but take no part in the group,
    /// for example because they are in recovery.
    pub(super) fn voters_report(&self) -> String {
        let Some((id, group)) = &self.group0.raft else { return "this node has no group 0".into() };
        let voters = &group.configuration().voters;
        let others = || voters.iter().filter(|host| **host != self.host);
        let takes_part = |host: &HostId| self.cluster.gossip.is_in_group(*host, *id);
        let named = |hosts: Vec<&HostId>| {
            hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        };
        let dead: Vec<_> = others().filter(|host| !self.cluster.is_up(**host)).collect();
        let idle: Vec<_> =
            others().filter(|host| self.cluster.is_up(**host) && !takes_part(host)).collect();
        let leader = group
            .status()
            .leader
            .map_or("no leader is known".into(), |host| format!("the leader is {host}"));
        let idle = if idle.is_empty() {
            String::new()
        } else {
            format!("; up, but not taking part in the group: [{}]", named(idle))
        };
        let (count, alive) = (voters.len(), voters.len() - dead.len());
        format!("{count} voters, {alive} up, {leader}; down: [{}]{idle}", named(dead))
    }
}
