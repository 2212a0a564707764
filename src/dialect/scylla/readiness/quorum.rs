//! Says which hosts are up, and whether enough of them vote in group 0.

use super::{
    facts::Facts,
    liveness::{Liveness, Views},
};
use crate::model::quorum::Quorum;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// How many nodes see each host as up. Only nodes that report their gossip count.
#[derive(Default)]
pub(crate) struct Gossip {
    /// The nodes that report their gossip, each with whether it sees itself up.
    reporters: BTreeMap<Uuid, bool>,
    seen_up: BTreeMap<Uuid, usize>,
}

impl Gossip {
    /// Counts a host as seen if it is up and has joined the cluster.
    pub fn of<'a>(nodes: impl Iterator<Item = &'a Facts>) -> Self {
        let mut gossip = Self::default();
        for facts in nodes.filter(|facts| !facts.lacks_gossip) {
            let up = facts.members.iter().filter(|it| it.up && is_settled(&it.status));
            let up: BTreeSet<_> = up.filter_map(|member| member.host_id).collect();
            if gossip.reporters.insert(facts.host_id, up.contains(&facts.host_id)).is_none() {
                for host in up {
                    *gossip.seen_up.entry(host).or_default() += 1;
                }
            }
        }
        gossip
    }

    /// Whether any node reports its gossip.
    pub fn is_known(&self) -> bool {
        !self.reporters.is_empty()
    }

    /// Whether every node that reports its gossip sees this host up, and there is such a node.
    pub fn all_see(&self, host: Uuid) -> bool {
        self.seen_up.get(&host) == Some(&self.reporters.len())
    }

    /// Returns how many other nodes see this host up, and how many other nodes report their gossip.
    pub fn others(&self, host: Uuid) -> (usize, usize) {
        let own = self.reporters.get(&host);
        let seen = self.seen_up.get(&host).copied().unwrap_or_default();
        (seen - usize::from(own == Some(&true)), self.reporters.len() - usize::from(own.is_some()))
    }
}

/// Whether a member in this state has joined the cluster, and is not leaving it. ScyllaDB counts a
/// node that rebuilds its data as normal.
pub(crate) fn is_settled(status: &str) -> bool {
    matches!(status, "NORMAL" | "REBUILDING")
}

/// Returns the time at which a group 0 was created, which its id contains.
pub(crate) fn created(group: Uuid) -> Option<(u64, u32)> {
    group.get_timestamp().map(|time| time.to_unix())
}

/// Returns the node whose configuration of group 0 counts: in the newest group, the node with the
/// highest commit index. Among equals, a joint configuration and then the larger one are the more
/// careful choice.
pub(crate) fn furthest<'a>(nodes: impl Iterator<Item = &'a Facts>) -> Option<&'a Facts> {
    nodes.filter(|facts| !facts.voters.is_empty()).max_by_key(|facts| {
        (
            facts.group.and_then(created),
            facts.commit_index,
            facts.joint.is_some(),
            facts.voters.len(),
        )
    })
}

/// Counts the voters of this node's configuration that are up. In a joint configuration each set
/// needs a majority, so the result is that of the weaker set.
pub(crate) fn count(facts: &Facts, is_up: impl Fn(Uuid) -> bool) -> Quorum {
    let of = |voters: &BTreeSet<Uuid>| Quorum {
        up: voters.iter().filter(|host| is_up(**host)).count(),
        voters: voters.len(),
    };
    let Some([new, former]) = &facts.joint else { return of(&facts.voters) };
    let (new, former) = (of(new), of(former));
    if new.up * 2 + former.voters <= former.up * 2 + new.voters { new } else { former }
}

/// Counts the voters that are up: those that answer from within the group, and those that do not
/// answer but that a node sees up. `None` if the majority depends on voters of which nothing is known.
pub(crate) fn among(nodes: &[&Facts]) -> Option<Quorum> {
    let furthest = furthest(nodes.iter().copied())?;
    let views = Views::of(nodes.iter().copied());
    // A node in recovery mode, or in another group, has no vote in this one.
    let takes_part =
        |it: &Facts| !it.unread.is_empty() || (it.group == furthest.group && !it.voters.is_empty());
    let answering: BTreeMap<_, _> = nodes.iter().map(|it| (it.host_id, takes_part(it))).collect();
    let with = |states: &[Liveness]| {
        count(furthest, |host| {
            answering.get(&host).copied().unwrap_or_else(|| states.contains(&views.liveness(host)))
        })
    };
    let (least, most) = (with(&[Liveness::Alive]), with(&[Liveness::Alive, Liveness::Unknown]));
    (least.is_majority() == most.is_majority()).then_some(least)
}
