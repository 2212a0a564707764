//! Findings about keyspaces whose replicas cannot all exist. Clients then fail, and the move to Raft
//! hangs if it reads such a keyspace.

use super::{
    Cluster,
    finding::{ExplainedFinding, Fix, Grade},
    named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::UNKNOWN_PLACE,
            shortfall::{self, Counts, alter, possible, usual},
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
    /// Checks the keyspaces of users. `group0-node` stores no rows.
    pub(super) fn shortfalls(&self) -> Vec<ExplainedFinding> {
        let Some(activity) = &self.cluster_facts.activity else { return Vec::new() };
        if self.reference.is_group0_node() || !self.reference.unread.is_empty() {
            return Vec::new();
        }
        let places =
            self.members.iter().map(|it| Some(&*it.data_center).filter(|it| *it != UNKNOWN_PLACE));
        let finding = |it: shortfall::Shortfall| {
            let grade = if it.fails_quorum { Grade::Certain } else { Grade::Suspected };
            let finding = ExplainedFinding::new(Code::TooFewNodes, it.message);
            finding.remedy(it.remedy).graded(grade).fixed_by(Fix::Change)
        };
        shortfall::of(&activity.keyspaces, places).into_iter().map(finding).collect()
    }

    /// A recovery must log in to the survivors, and `system_auth` may have the role only on a lost node.
    pub(super) fn fragile_logins(&self) -> Option<ExplainedFinding> {
        let facts = self.reference;
        let is_exposed = facts.needs_login == Some(true)
            && facts.schema == Migration::Raft
            && facts.auth != Migration::Raft
            && !facts.is_group0_node();
        let is_whole = facts.unread.is_empty()
            && self.members.iter().all(|it| it.failure.is_none())
            && !self.is_moving();
        let copies: usize = facts.auth_copies.values().sum();
        (is_exposed && is_whole && (1..self.members.len().min(3)).contains(&copies)).then(|| {
            let message = format!(
                "The keyspace system_auth has {}. After the loss of nodes, the login of a recovery may fail.",
                counted(copies, "replica")
            );
            ExplainedFinding::new(Code::RecoveryObstacle, message).remedy(format!(
                "Run this in cqlsh, and at once `nodetool repair system_auth` on every node. Logins can fail in between: {}",
                alter("system_auth", &usual(&self.nodes_by_place(facts)))
            ))
        })
    }

    /// Checks the keyspaces whose content has not moved to Raft yet.
    pub(super) fn replicas(&self) -> Vec<ExplainedFinding> {
        let is_usable = |facts: &&Facts| !facts.unread.contains_key(&Table::Peers);
        let Some(facts) = [self.reference].into_iter().chain(self.facts()).find(is_usable) else {
            return Vec::new();
        };
        let nodes = self.nodes_by_place(facts);
        let all = nodes.get(WHOLE_CLUSTER).copied().unwrap_or_default();
        let mut findings = Vec::new();
        if facts.auth != Migration::Raft {
            let remedy = too_many("system_auth", &facts.auth_copies, &nodes);
            findings.extend(remedy.map(|text| named(Code::TooFewAuthNodes, vec![], text)));
        }
        if facts.service_levels != Migration::Raft || facts.views != Migration::Raft {
            // With one or two nodes, the move reads as many replicas as there are nodes.
            let (keyspace, copies) = ("system_distributed", &facts.distributed_copies);
            let check = if all > 2 { too_many } else { too_few };
            let remedy = check(keyspace, copies, &nodes);
            findings.extend(remedy.map(|text| named(Code::TooFewDistributedNodes, vec![], text)));
        }
        findings.into_iter().map(|it| it.fixed_by(Fix::Change)).collect()
    }

    /// Counts the members in each data centre, and in the whole cluster.
    fn nodes_by_place<'a>(&self, facts: &'a Facts) -> Counts<'a> {
        let members: BTreeSet<_> = facts.member_ids().collect();
        let peers = facts.peers.iter().filter_map(|peer| {
            Some((peer.host_id.filter(|it| members.contains(it))?, peer.data_center.as_deref()?))
        });
        let places: BTreeMap<_, _> =
            peers.chain([(facts.host_id, facts.data_center.as_str())]).collect();
        let mut counts = Counts::from([(WHOLE_CLUSTER, members.len().max(self.facts().count()))]);
        for place in places.into_values() {
            *counts.entry(place).or_default() += 1;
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
    let exceeds = |(place, copies): &(&String, &usize)| {
        **copies > possible.get(place.as_str()).copied().unwrap_or_default()
    };
    let (place, count) = copies.iter().find(exceeds)?;
    let fitting = if possible.is_empty() { usual(nodes) } else { possible };
    Some(format!(
        "The keyspace {keyspace} has more replicas ({place}: {count}) than there are nodes, so the \
         move to Raft hangs. Run in cqlsh: {}",
        alter(keyspace, &fitting)
    ))
}

fn too_few(keyspace: &str, copies: &BTreeMap<String, usize>, nodes: &Counts<'_>) -> Option<String> {
    let needed = nodes.get(WHOLE_CLUSTER).copied()?;
    let present: usize = possible(copies, nodes).values().sum();
    (!copies.is_empty() && present < needed).then(|| {
        format!(
            "The move to Raft reads {needed} replicas of the keyspace {keyspace}, but it has \
             {present}, so the move hangs. Run this in cqlsh, then repair the keyspace: {}",
            alter(keyspace, &usual(nodes))
        )
    })
}
