//! Says whether a host lives, by the views of the other nodes. This program's own failure to reach a
//! host is no evidence: a firewall looks the same as a dead server.

use crate::scylla::facts::node::Facts;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// What the cluster says of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Liveness {
    /// At least one node sees it up.
    Alive,
    /// Nodes have given their views, and none sees it up.
    Dead,
    /// No node has given its view.
    Unknown,
}

/// The views of some nodes, taken together.
#[derive(Default)]
pub(crate) struct Views {
    /// The hosts that each node sees up.
    witnesses: BTreeMap<Uuid, BTreeSet<Uuid>>,
}

impl Views {
    pub fn of<'a>(nodes: impl IntoIterator<Item = &'a Facts>) -> Self {
        let mut views = Self::default();
        for facts in nodes {
            if let Some(up) = facts.seen_up() {
                views.add(facts.host_id, &up);
            }
        }
        views
    }

    /// Adds the hosts that one node sees up.
    pub fn add(&mut self, witness: Uuid, up: &BTreeSet<Uuid>) {
        self.witnesses.entry(witness).or_default().extend(up);
    }

    pub fn is_witness(&self, host: Uuid) -> bool {
        self.witnesses.contains_key(&host)
    }

    /// Returns the other nodes that give their view, and do not see this host up.
    pub fn unseen_by(&self, host: Uuid) -> BTreeSet<Uuid> {
        let blind = self.witnesses.iter().filter(|(by, up)| **by != host && !up.contains(&host));
        blind.map(|(by, _)| *by).collect()
    }

    pub fn liveness(&self, host: Uuid) -> Liveness {
        if self.witnesses.iter().any(|(by, up)| *by != host && up.contains(&host)) {
            Liveness::Alive
        } else if self.witnesses.keys().any(|witness| *witness != host) {
            Liveness::Dead
        } else {
            Liveness::Unknown
        }
    }
}

impl Facts {
    /// Returns the hosts that the node sees up, in whatever state. `None` if it has not said that.
    pub(crate) fn seen_up(&self) -> Option<BTreeSet<Uuid>> {
        let up = self.members.iter().chain(&self.joiners).filter(|member| member.up);
        (!self.lacks_gossip).then(|| up.filter_map(|member| member.host_id).collect())
    }

    /// Adds a view that was read in another way than these facts.
    pub(crate) fn add_view(&mut self, up: &BTreeSet<Uuid>) {
        self.lacks_gossip = false;
        for member in &mut self.members {
            member.up = member.host_id.is_some_and(|host| up.contains(&host));
        }
    }

    /// Whether this host is a member that could take part in the cluster again.
    pub(crate) fn admits(&self, host: Uuid) -> bool {
        self.member_ids().any(|member| member == host) && !self.excluded.contains(&host)
    }
}
