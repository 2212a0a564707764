//! Changes the members of a Raft group. Each requested change gets an id. The id appears in
//! [`super::Output::changed`] when the log entry with the change is applied, or at once if the
//! membership already matches the request.
//!
//! The leader combines all waiting changes into one log entry. It must not propose a change while
//! another one is pending: `raft-rs` would replace the second change by an empty entry, and still
//! report success.

use super::{
    convert::encode,
    group::Group,
    names::{Names, collide, raft_id},
    types::{Configuration, MAX_MEMBERS, Member},
};
use crate::ids::HostId;
use raft::{
    Progress, StateRole,
    eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState, Entry},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    net::SocketAddr,
};

/// Identifies a requested change. It is random, and so unique across restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ChangeId(pub u64);

/// A membership change, as stored in the `context` field of its log entry. An empty change ends a
/// joint configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The requested changes that are combined in this one.
    pub ids: Vec<ChangeId>,
    /// The members to add, and whether each may vote.
    pub add: Vec<(Member, bool)>,
    /// The members to remove.
    pub remove: Vec<HostId>,
}

impl Change {
    /// Reads the change from an entry. `None` if this code did not make it.
    fn of(entry: &Entry) -> Option<Self> {
        if entry.data.is_empty() && entry.context.is_empty() {
            return Some(Self::default());
        }
        postcard::from_bytes(&entry.context).ok().filter(|change: &Self| !change.is_empty())
    }

    fn is_empty(&self) -> bool {
        self.add.is_empty() && self.remove.is_empty()
    }

    /// Combines changes into one. If two of them concern the same host, the later one counts.
    pub fn gathered(changes: &[Self]) -> Self {
        let (mut ids, mut wanted) = (Vec::new(), BTreeMap::new());
        for change in changes {
            ids.extend(&change.ids);
            wanted.extend(
                change.add.iter().map(|(member, votes)| (member.host, Some((*member, *votes)))),
            );
            wanted.extend(change.remove.iter().map(|host| (*host, None)));
        }
        let remove =
            wanted.iter().filter(|(_, member)| member.is_none()).map(|(host, _)| *host).collect();
        Self { ids, add: wanted.into_values().flatten().collect(), remove }
    }

    /// Removes the parts of the change that the configuration already satisfies.
    fn outstanding(mut self, now: &Configuration) -> Self {
        self.add.retain(|(member, votes)| {
            let set = if *votes { &now.voters } else { &now.learners };
            !set.contains(&member.host) || now.addresses.get(&member.host) != Some(&member.address)
        });
        self.remove.retain(|host| now.contains(host));
        self
    }

    /// The voters and the learners after the change.
    pub fn outcome(&self, now: &Configuration) -> (BTreeSet<HostId>, BTreeSet<HostId>) {
        let (mut voters, mut learners) = (now.voters.clone(), &now.learners | &now.learners_next);
        for host in self.add.iter().map(|(member, _)| &member.host).chain(&self.remove) {
            voters.remove(host);
            learners.remove(host);
        }
        for (member, votes) in &self.add {
            if *votes { &mut voters } else { &mut learners }.insert(member.host);
        }
        (voters, learners)
    }

    /// Whether the group can work during and after the change.
    pub fn is_possible(&self, now: &Configuration) -> bool {
        let (voters, learners) = self.outcome(now);
        !voters.is_empty()
            && voters.len() + learners.len() <= MAX_MEMBERS
            && !collide(&self.everyone(now))
    }

    /// All members before or after the change.
    fn everyone(&self, now: &Configuration) -> BTreeSet<HostId> {
        now.members().into_iter().chain(self.add.iter().map(|(member, _)| member.host)).collect()
    }

    /// Converts the change for `raft-rs`. If the change affects several members, `raft-rs` enters a
    /// joint configuration and later ends it automatically. An empty change is an explicit request
    /// to end the joint configuration.
    fn inner(&self) -> ConfChangeV2 {
        let single = |host, change_type| {
            let node_id = raft_id(host);
            ConfChangeSingle { node_id, change_type, ..ConfChangeSingle::default() }
        };
        let kind =
            |votes| if votes { ConfChangeType::AddNode } else { ConfChangeType::AddLearnerNode };
        let add = self.add.iter().map(|(member, votes)| single(member.host, kind(*votes)));
        let remove = self.remove.iter().map(|host| single(*host, ConfChangeType::RemoveNode));
        let changes = add.chain(remove).collect::<Vec<_>>().into();
        ConfChangeV2 { changes, ..ConfChangeV2::default() }
    }

    /// The configuration that `raft-rs` computed for this change.
    fn result(
        &self,
        state: &ConfState,
        names: &Names,
        before: &BTreeMap<HostId, SocketAddr>,
    ) -> Configuration {
        let hosts =
            |ids: &[u64]| ids.iter().filter_map(|id| names.host(*id)).collect::<BTreeSet<_>>();
        let mut configuration = Configuration {
            voters: hosts(&state.voters),
            learners: hosts(&state.learners),
            outgoing: hosts(&state.voters_outgoing),
            learners_next: hosts(&state.learners_next),
            auto_leave: state.auto_leave,
            addresses: before.clone(),
        };
        let members = configuration.members();
        configuration
            .addresses
            .extend(self.add.iter().map(|(member, _)| (member.host, member.address)));
        configuration.addresses.retain(|host, _| members.contains(host));
        configuration
    }
}

impl Group {
    /// Applies a log entry that changes the membership, or ignores it if the change is not
    /// possible. The decision depends only on the entry and the configuration, so that every member
    /// makes the same decision.
    pub(super) fn apply_change(&mut self, entry: &Entry) {
        let before = self.configuration().clone();
        let Some(change) = Change::of(entry) else { return };
        if collide(&change.everyone(&before)) {
            return;
        }
        change.add.iter().for_each(|(member, _)| self.names.insert(member.host));
        let Ok(state) = self.node.apply_conf_change(&change.inner()) else { return };
        let configuration = change.result(&state, &self.names, &before.addresses);
        let gone = &before.members() - &configuration.members();
        // Waiting requests to add these hosts are older than the removal, so they are dropped.
        self.waiting
            .iter_mut()
            .for_each(|change| change.add.retain(|(member, _)| !gone.contains(&member.host)));
        self.output.gone.extend(gone);
        self.node.mut_store().set_configuration(configuration.clone());
        self.configured = entry.index;
        self.output.configuration = Some(configuration);
        self.output.changed.extend(change.ids);
        self.step_down_if_out();
    }

    /// Makes this leader a follower if it is no longer a voter. Otherwise, `raft-rs` would let it
    /// go on answering reads, possibly with outdated results.
    fn step_down_if_out(&mut self) {
        let configuration = self.node.store().configuration();
        let votes =
            configuration.voters.contains(&self.me) || configuration.outgoing.contains(&self.me);
        if self.node.raft.state == StateRole::Leader && !votes {
            let term = self.node.raft.term;
            self.with_node(|node| node.raft.become_follower(term, 0));
        }
    }

    /// Proposes all waiting changes as one log entry, and returns whether it proposed anything.
    /// There are three exceptions:
    /// - If this member is not the leader, it drops the waiting changes.
    /// - While another change is pending or leadership is being transferred, it does nothing.
    /// - In a joint configuration, it proposes to end that configuration, and the changes keep
    ///   waiting.
    pub(super) fn propose_changes(&mut self) -> bool {
        if self.node.raft.state != StateRole::Leader {
            self.waiting.clear();
            return false;
        }
        if self.node.raft.has_pending_conf() || self.node.raft.lead_transferee.is_some() {
            return false;
        }
        if self.configuration().is_joint() {
            return self
                .with_node(|node| node.propose_conf_change(Vec::new(), ConfChangeV2::default()))
                .is_ok();
        }
        !self.waiting.is_empty() && self.propose_waiting()
    }

    fn propose_waiting(&mut self) -> bool {
        let change =
            Change::gathered(&mem::take(&mut self.waiting)).outstanding(self.configuration());
        if change.is_empty() {
            self.output.changed.extend(change.ids);
            return false;
        }
        if !change.is_possible(self.configuration()) {
            return false;
        }
        let proposed = self
            .with_node(|node| node.propose_conf_change(encode(&change), change.inner()))
            .is_ok();
        if !proposed {
            self.waiting.push(change);
        }
        proposed
    }

    /// Starts to transfer leadership if this leader would no longer be a voter after the change.
    /// Returns whether a transfer has begun. The leader makes at most one such attempt per Raft
    /// term. If the transfer fails, this leader carries out the change itself.
    pub(super) fn transfers_leadership(&mut self, change: &Change) -> bool {
        let now = self.configuration();
        let (voters, _) = change.outcome(now);
        if voters.contains(&self.me)
            || !now.voters.contains(&self.me)
            || self.transferred_in == self.node.raft.term
        {
            return false;
        }
        let staying: BTreeSet<u64> =
            voters.intersection(&now.voters).copied().map(raft_id).collect();
        let Some(target) =
            self.furthest(|id, progress| staying.contains(&id) && progress.recent_active)
        else {
            return false;
        };
        self.transferred_in = self.node.raft.term;
        self.with_node(|node| node.transfer_leader(target));
        true
    }

    /// As the leader, finds the member whose log matches furthest, among those that `may_be`
    /// accepts.
    pub(super) fn furthest(&self, may_be: impl Fn(u64, &Progress) -> bool) -> Option<u64> {
        let all = self.node.raft.prs().iter().filter(|(id, progress)| may_be(**id, progress));
        Some(all.map(|(id, progress)| (progress.matched, *id)).max()?.1)
    }
}
