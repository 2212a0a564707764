//! Says which hosts are up, and whether enough of them vote in group 0.

use super::{node::Facts, states::Standing};
use crate::plan::quorum::Quorum;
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
        let nodes: Vec<_> = nodes.filter(|facts| !facts.lacks_gossip).collect();

        let mut gossip = Self::default();
        for alike in nodes.chunk_by(|first, second| first.has_view_of(second)) {
            let up = alike[0]
                .members
                .iter()
                .filter(|member| member.up && member.standing() == Standing::Normal);
            let up: BTreeSet<_> = up.filter_map(|member| member.host_id).collect();

            let before = gossip.reporters.len();
            for facts in alike {
                gossip.reporters.insert(facts.host_id, up.contains(&facts.host_id));
            }

            let added = gossip.reporters.len() - before;
            if added > 0 {
                for host in up {
                    *gossip.seen_up.entry(host).or_default() += added;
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

/// Returns the time at which a group 0 was created, which its id contains.
pub(crate) fn created(group: Uuid) -> Option<(u64, u32)> {
    group.get_timestamp().map(|time| time.to_unix())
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

/// How far a node is in group 0. The commit index of a halted node can be the highest, although it
/// applies nothing, so the history comes first. Among equals, a joint configuration and then the larger
/// one are the more careful choice. The host id makes the order of the nodes irrelevant.
pub(crate) fn rank(facts: &Facts, history: Option<Uuid>) -> impl Ord + use<> {
    let log = (facts.group.and_then(created), history.and_then(created), facts.commit_index);
    (log, facts.joint.is_some(), facts.voters.len(), facts.members.len(), facts.host_id)
}
