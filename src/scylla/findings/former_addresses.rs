//! The finding about former addresses in gossip, which hold up the move of the schema to Raft.

use super::{
    Cluster,
    finding::{Finding, NodeTask},
};
use crate::{plan::finding::Code, text::listed};
use std::{collections::BTreeSet, net::IpAddr};

impl Cluster<'_> {
    pub(super) fn former_addresses(&self) -> Option<Finding> {
        let vitals = self.cluster_facts.vitals.values();
        let mut addresses: BTreeSet<_> =
            vitals.flat_map(|vitals| &vitals.former_addresses).copied().collect();

        // The removal of a member's address would drop its tokens, so one node's word is too little.
        addresses.retain(|address| !self.is_in_use(*address));
        if addresses.is_empty() {
            return None;
        }

        let names: Vec<_> = addresses.iter().map(ToString::to_string).collect();
        let message = format!(
            "Gossip still lists {}, which no member has: a node has left, or has changed its \
             address. The schema cannot be upgraded to Raft while gossip lists such an address.",
            listed(&names)
        );
        let finding = Finding::new(Code::FormerAddress, message);

        // A node that misses the removal would spread the address again.
        if self.members.iter().any(|member| !member.answers()) {
            return Some(finding.remedy("First get every member to answer, and check again."));
        }

        let mut finding = finding.remedy(
            "Remove each address on all nodes within one minute: `health` prints the commands. If \
             every node already runs with consistent_cluster_management: true, then also restart \
             one node, once `ok-to-stop` says yes.",
        );
        for member in &self.members {
            for address in &addresses {
                finding.operations.push((member.node.clone(), NodeTask::Forget(*address)));
            }
        }
        Some(finding)
    }

    /// Whether any node sees this address up, or knows it as that of a member.
    fn is_in_use(&self, address: IpAddr) -> bool {
        let mut entries = self.facts().flat_map(|facts| &facts.members);
        entries.any(|entry| entry.peer == address && (entry.up || entry.host_id.is_some()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{
        cluster::view::View,
        facts::{
            cluster::{ClusterFacts, Vitals},
            recorded::recorded,
        },
        findings::{STUCK_AFTER, of},
    };

    /// Returns the finding if the first node calls this address a former one.
    fn finding(state: &str, address: impl Fn(&ClusterFacts) -> IpAddr) -> Option<Finding> {
        let mut cluster_facts = ClusterFacts::of(recorded(state));
        let host = cluster_facts.facts().next().unwrap().host_id;
        let former_addresses = BTreeSet::from([address(&cluster_facts)]);
        cluster_facts.vitals.insert(host, Vitals { former_addresses, ..Vitals::default() });

        let findings = of(&View::of(&cluster_facts).unwrap(), STUCK_AFTER);
        findings.into_iter().find(|finding| finding.code == Code::FormerAddress)
    }

    #[test]
    fn a_former_address_forbids_the_move_and_is_removed_on_every_node() {
        let address = IpAddr::from([10, 9, 9, 9]);
        let finding = finding("a-legacy-healthy", |_| address).unwrap();

        assert!(finding.forbids_upgrade());
        assert_eq!(finding.operations.len(), recorded("a-legacy-healthy").len());
        assert!(finding.operations.iter().all(|(_, remedy)| *remedy == NodeTask::Forget(address)));
    }

    #[test]
    fn no_removal_is_advised_for_a_member_or_while_one_is_away() {
        let member =
            |cluster_facts: &ClusterFacts| cluster_facts.facts().next().unwrap().members[0].peer;
        assert_eq!(finding("a-legacy-healthy", member), None);

        let incomplete = finding("b-legacy-one-down", |_| [10, 9, 9, 9].into()).unwrap();
        assert_eq!(incomplete.operations, []);
    }
}
