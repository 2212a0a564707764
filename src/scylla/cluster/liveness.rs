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
    /// The nodes that see exactly these hosts up. Most nodes agree, so there are few entries.
    witnesses: BTreeMap<BTreeSet<Uuid>, BTreeSet<Uuid>>,
}

impl Views {
    pub fn of<'a>(nodes: impl IntoIterator<Item = &'a Facts>) -> Self {
        let nodes: Vec<_> = nodes.into_iter().collect();

        let mut views = Self::default();
        for alike in nodes.chunk_by(|first, second| first.has_view_of(second)) {
            if let Some(up) = alike[0].seen_up() {
                let witnesses: Vec<_> = alike.iter().map(|facts| facts.host_id).collect();
                views.add_all(&witnesses, &up);
            }
        }
        views
    }

    /// Adds the hosts that one node sees up.
    pub fn add(&mut self, witness: Uuid, up: &BTreeSet<Uuid>) {
        self.add_all(&[witness], up);
    }

    /// Adds the hosts that each of these nodes sees up.
    pub fn add_all(&mut self, witnesses: &[Uuid], up: &BTreeSet<Uuid>) {
        let mut new = BTreeSet::new();
        for &witness in witnesses {
            if let Some(earlier) = self.take_view(witness) {
                self.witnesses.entry(&earlier | up).or_default().insert(witness);
            } else {
                new.insert(witness);
            }
        }

        if let Some(known) = self.witnesses.get_mut(up) {
            known.extend(new);
        } else if !new.is_empty() {
            self.witnesses.insert(up.clone(), new);
        }
    }

    fn take_view(&mut self, witness: Uuid) -> Option<BTreeSet<Uuid>> {
        let (up, witnesses) = self.witnesses.iter_mut().find(|(_, by)| by.contains(&witness))?;
        witnesses.remove(&witness);
        Some(up.clone())
    }

    pub fn is_witness(&self, host: Uuid) -> bool {
        self.witnesses.values().any(|witnesses| witnesses.contains(&host))
    }

    /// Returns the other nodes that give their view, and do not see this host up.
    pub fn unseen_by(&self, host: Uuid) -> BTreeSet<Uuid> {
        let blind = self.witnesses.iter().filter(|(up, _)| !up.contains(&host));
        blind.flat_map(|(_, witnesses)| witnesses).copied().filter(|by| *by != host).collect()
    }

    pub fn liveness(&self, host: Uuid) -> Liveness {
        let has_other = |witnesses: &BTreeSet<Uuid>| witnesses.iter().any(|by| *by != host);

        if self.witnesses.iter().any(|(up, witnesses)| up.contains(&host) && has_other(witnesses)) {
            Liveness::Alive
        } else if self.witnesses.values().any(has_other) {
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

#[test]
fn a_second_view_of_a_node_adds_to_its_first_one() {
    let [first, second, third, fourth] = [1, 2, 3, 4].map(Uuid::from_u128);
    let mut views = Views::default();
    views.add(first, &[first, third].into());
    assert_eq!(views.liveness(first), Liveness::Unknown);

    views.add_all(&[first, second], &[second].into());
    assert_eq!(views.unseen_by(first), [second].into());
    assert_eq!(views.unseen_by(second), BTreeSet::new());
    assert_eq!(views.unseen_by(third), [second].into());
    assert_eq!(views.unseen_by(fourth), [first, second].into());
    assert_eq!([first, third].map(|host| views.liveness(host)), [Liveness::Dead, Liveness::Alive]);
    assert!(views.is_witness(second) && !views.is_witness(third));
}
