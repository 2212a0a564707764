//! Findings about the replicas of system keyspaces. The move to Raft hangs if it reads a keyspace
//! whose replicas cannot all exist.

use super::{
    Cluster,
    finding::{Finding, Fix},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::Member,
            replication::{Counts, USUAL_COPIES, alter, possible, usual},
        },
        facts::{
            node::{Facts, Migration, Table},
            placement::WHOLE_CLUSTER,
        },
    },
    text::counted,
};
use std::collections::{BTreeMap, BTreeSet};

impl Cluster<'_> {
    /// A recovery must log in to the survivors, and `system_auth` may have the role only on a lost
    /// node.
    pub(super) fn few_auth_replicas(&self) -> Option<Finding> {
        let facts = self.reference;
        let reads_system_auth = facts.needs_login == Some(true)
            && facts.schema == Migration::Raft
            && facts.auth != Migration::Raft
            && !facts.is_group0_node();
        let can_alter = facts.unread.is_empty()
            && self.members.iter().all(Member::answers)
            && !self.is_moving();

        let copies: usize = facts.auth_copies.values().sum();
        let has_few = copies > 0 && copies < self.members.len().min(USUAL_COPIES);
        if !(reads_system_auth && can_alter && has_few) {
            return None;
        }

        let message = format!(
            "The keyspace system_auth has {}. After the loss of nodes, a recovery may be unable to \
             log in.",
            counted(copies, "replica")
        );
        let remedy = format!(
            "Run this in cqlsh, and at once `nodetool repair system_auth` on every node. Logins can \
             fail in between: {}",
            alter("system_auth", &usual(&self.count_nodes(facts)))
        );
        Some(Finding::new(Code::RecoveryObstacle, message).remedy(remedy))
    }

    /// Checks the keyspaces whose content has not moved to Raft yet.
    pub(super) fn of_system_keyspaces(&self) -> Vec<Finding> {
        let mut candidates = [self.reference].into_iter().chain(self.facts());
        let Some(facts) = candidates.find(|node| !node.unread.contains_key(&Table::Peers)) else {
            return Vec::new();
        };
        let nodes = self.count_nodes(facts);
        let mut findings = Vec::new();

        if facts.auth != Migration::Raft
            && let Some(message) = too_many("system_auth", &facts.auth_copies, &nodes)
        {
            findings.push(Finding::new(Code::TooFewAuthNodes, message).fixed_by(Fix::Change));
        }

        // With one or two nodes, the move reads as many replicas as there are nodes.
        let check = if nodes[WHOLE_CLUSTER] > 2 { too_many } else { too_few };
        if (facts.service_levels != Migration::Raft || facts.views != Migration::Raft)
            && let Some(message) = check("system_distributed", &facts.distributed_copies, &nodes)
        {
            let finding = Finding::new(Code::TooFewDistributedNodes, message);
            findings.push(finding.fixed_by(Fix::Change));
        }

        findings
    }

    /// Counts the members in each data centre, and in the whole cluster.
    fn count_nodes<'a>(&self, facts: &'a Facts) -> Counts<'a> {
        let members: BTreeSet<_> = facts.member_ids().collect();

        let mut data_centers = BTreeMap::new();
        for peer in &facts.peers {
            if let (Some(host), Some(data_center)) = (peer.host_id, &peer.data_center)
                && members.contains(&host)
            {
                data_centers.insert(host, data_center);
            }
        }
        data_centers.insert(facts.host_id, &facts.data_center);

        let mut counts = Counts::from([(WHOLE_CLUSTER, members.len().max(self.facts().count()))]);
        for data_center in data_centers.into_values() {
            *counts.entry(data_center).or_default() += 1;
        }
        counts
    }
}

fn too_many(
    keyspace: &str,
    copies: &BTreeMap<String, usize>,
    nodes: &Counts<'_>,
) -> Option<String> {
    let possible = possible(copies, nodes);
    let (place, count) = copies
        .iter()
        .find(|(place, count)| **count > possible.get(place.as_str()).copied().unwrap_or(0))?;

    let fitting = if possible.is_empty() { usual(nodes) } else { possible };
    Some(format!(
        "The keyspace {keyspace} has more replicas ({place}: {count}) than there are nodes, so the \
         upgrade to Raft hangs. Run in cqlsh: {}",
        alter(keyspace, &fitting)
    ))
}

fn too_few(keyspace: &str, copies: &BTreeMap<String, usize>, nodes: &Counts<'_>) -> Option<String> {
    let needed = nodes[WHOLE_CLUSTER];
    let present: usize = possible(copies, nodes).values().sum();
    if copies.is_empty() || present >= needed {
        return None;
    }

    Some(format!(
        "The upgrade to Raft reads {needed} replicas of the keyspace {keyspace}, but it has \
         {present}, so the upgrade hangs. Run this in cqlsh, then repair the keyspace: {}",
        alter(keyspace, &usual(nodes))
    ))
}
