//! Findings about nodes and tables that did not answer, each with the remedy that fits its cause.

use super::{
    Cluster, doubt,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
    if_named, named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{liveness::Liveness, view::View},
        facts::{
            answer::{Node, ReadFailure},
            cluster::ClusterFacts,
            node::Table,
        },
    },
    text::listed,
};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the findings about nodes and tables that did not answer. Nodes with the same message
/// share a finding.
pub(super) fn unanswered(
    cluster_facts: &ClusterFacts,
    view: Option<&View<'_>>,
) -> Vec<ExplainedFinding> {
    let of_nodes = cluster_facts.nodes.iter().filter_map(|node| {
        Some((node.name.as_str(), cause(cluster_facts, view, node, node.answer.as_ref().err()?)?))
    });
    let of_tables = cluster_facts.nodes.iter().flat_map(|node| {
        node.answer.iter().flat_map(|facts| facts.unread.values()).map(|why| {
            let message = format!(
                "The node answers, but {why}. The rules that need this table were left out. \
                     Check again; if the error stays, look for its cause in the node's log."
            );
            (node.name.as_str(), doubt(Code::TableUnreadable, message))
        })
    });
    let mut by_message = BTreeMap::<String, ExplainedFinding>::new();
    for (name, finding) in of_nodes.chain(of_tables) {
        let shared = by_message.entry(finding.message.clone()).or_insert(finding);
        if shared.nodes.last().is_none_or(|last| last != name) {
            shared.nodes.push(name.to_owned());
        }
    }
    let stopped =
        |it: ExplainedFinding| if it.fix == Fix::Stop { it.on_each(&Remedy::Stop) } else { it };
    by_message.into_values().map(stopped).collect()
}

/// Returns the finding about a node without facts. The caller adds the name of the node.
fn cause(
    cluster_facts: &ClusterFacts,
    view: Option<&View<'_>>,
    node: &Node,
    why: &ReadFailure,
) -> Option<ExplainedFinding> {
    let unread = format!("The node cannot be read: {why}");
    Some(match (why, node.host_id) {
        (ReadFailure::NoRights(_) | ReadFailure::NoWriteRights { .. }, _) => {
            doubt(Code::MissingRights, unread)
        }
        (ReadFailure::Refused(_), _) => doubt(Code::AccessRefused, unread + "."),
        (ReadFailure::NoMember(_), _) => {
            let message =
                format!("This address does not answer ({why}), and no member is known to have it.");
            named(Code::UnusedAddress, vec![], message)
        }
        (ReadFailure::Stranger { .. }, _) => {
            let judged = cluster_facts.nodes.iter().filter(|it| it.answer.is_ok());
            let judged: Vec<_> = judged.map(|it| &it.name).collect();
            let ours = if judged.is_empty() {
                "No node of the known cluster answers".into()
            } else {
                format!("The check covers the cluster of {}", listed(&judged))
            };
            let message = format!(
                "The node is kept out of this check: {why}. {ours}. A node that starts with an \
                 empty disk as its own seed founds a new cluster. See which of the two has your \
                 tables and rows, and keep clients away from the other. Delete no disk before that."
            );
            named(Code::Stranger, vec![], message)
        }
        (ReadFailure::OtherHost { cluster: Some(_), .. }, Some(host))
            if view.is_some_and(|it| it.views.liveness(host) == Liveness::Dead) =>
        {
            let message = format!(
                "The member {host} does not answer: {why}. That node is kept out of this \
                     check. If it came back with an empty disk, it has founded a group 0 of its \
                     own: keep clients away from it, and replace the member \
                     (replace_node_first_boot: {host}), which needs a majority of the voters."
            );
            named(Code::OtherHost, vec![], message).fixed_by(Fix::Stop)
        }
        (ReadFailure::OtherHost { .. }, _) => {
            let remedy = ". Give an address at which this member answers, with --hosts.";
            doubt(Code::OtherHost, unread + remedy)
        }
        (ReadFailure::Other(_), Some(host)) if view.is_some_and(|it| it.is_removed(host)) => {
            let message = format!(
                "Host {host} was removed from the cluster, but a node still lists it as a member. Do \
                 not start it. Check again in a minute."
            );
            ExplainedFinding::new(Code::Removed, message).graded(Grade::Early)
        }
        // The state of a member decides its finding.
        (ReadFailure::Other(_), _)
            if view.is_some_and(|it| it.members.iter().any(|member| member.node == node.name)) =>
        {
            return None;
        }
        (ReadFailure::Other(_), _) => {
            // Kubernetes starts a pod by itself.
            let remedy = if cluster_facts.pods.contains_key(&node.name) {
                ". If that lasts, read the events and the log of its pod."
            } else {
                ". If the node is down, start it. If its ports are closed, open them."
            };
            ExplainedFinding::new(Code::NoAnswer, unread + remedy).graded(Grade::Once)
        }
    })
}

impl Cluster<'_> {
    /// Names the requests that have failed on nodes which answer otherwise.
    pub fn not_covered(&self) -> Option<ExplainedFinding> {
        let mut gaps = BTreeMap::new();
        for (host, vitals) in &self.cluster_facts.vitals {
            for (what, why) in [
                ("whether Raft runs on each node", vitals.barrier.failure()),
                ("repairs", vitals.repairs.failure()),
                ("joins and leaves", vitals.changing.failure()),
            ] {
                gaps.extend(why.map(|why| (what, format!("{}: {why}", self.name(*host)))));
            }
        }
        gaps.extend(self.cluster_facts.disks.failure().map(|why| ("full disks", why.into())));
        if gaps.is_empty() || self.reference.is_group0_node() {
            return None;
        }
        let (subjects, errors): (Vec<_>, Vec<_>) = gaps.into_iter().unzip();
        let message =
            format!("A request has failed, so this is not covered: {}.", listed(&subjects));
        Some(
            ExplainedFinding::new(Code::NotCovered, message)
                .shown_by(errors.join(". "))
                .remedy("Try again."),
        )
    }

    /// Returns a note about each row of `system.peers` that describes no present member.
    pub fn leftovers(&self) -> Vec<ExplainedFinding> {
        let mut stale = BTreeMap::<_, Vec<String>>::new();
        for Node { name, answer, .. } in &self.cluster_facts.nodes {
            let Some(facts) = answer.as_ref().ok().filter(|it| it.unread.is_empty()) else {
                continue;
            };
            let known: BTreeSet<_> = facts.members.iter().map(|it| (it.host_id, it.peer)).collect();
            // Without gossip, the address of a member comes from this very table.
            let is_stale = |host, peer| {
                !known.contains(&(host, peer))
                    && (!facts.lacks_gossip || !self.listed.contains_key(&host))
            };
            for peer in facts.peers.iter().filter(|it| is_stale(it.host_id, it.peer)) {
                stale.entry(peer.peer).or_default().push(name.clone());
            }
        }
        let finding = |(peer, nodes)| {
            let message = format!(
                "{} has a leftover row for {peer}: no member has this address and host id. Drivers \
                 may try to connect to it.",
                Table::Peers
            );
            if_named(named(Code::StalePeer, nodes, message))
        };
        stale.into_iter().filter_map(finding).collect()
    }
}
