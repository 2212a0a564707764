//! Findings about nodes and tables that did not answer, each with the remedy that fits its cause.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade, NodeTask},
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
pub(super) fn unanswered(cluster_facts: &ClusterFacts, view: Option<&View<'_>>) -> Vec<Finding> {
    let mut by_message = BTreeMap::<String, Finding>::new();

    for node in &cluster_facts.nodes {
        let findings = match &node.answer {
            Ok(facts) => facts.unread.values().map(|error| unread_table(error)).collect(),
            Err(failure) => Vec::from_iter(unread_node(cluster_facts, view, node, failure)),
        };

        for finding in findings {
            let shared = by_message.entry(finding.message.clone()).or_insert(finding);
            if shared.nodes.last() != Some(&node.name) {
                shared.nodes.push(node.name.clone());
            }
        }
    }

    let with_commands = |finding: Finding| match finding.fix {
        Fix::Stop => finding.on_each(&NodeTask::Stop),
        _ => finding,
    };
    by_message.into_values().map(with_commands).collect()
}

fn unread_table(error: &str) -> Finding {
    let message = format!(
        "The node answers, but {error}. The rules that need this table were left out. Check again; \
         if the error stays, look for its cause in the node's log."
    );
    Finding::doubt(Code::TableUnreadable, message)
}

/// Returns the finding about a node without facts. The caller adds the name of the node.
fn unread_node(
    cluster_facts: &ClusterFacts,
    view: Option<&View<'_>>,
    node: &Node,
    failure: &ReadFailure,
) -> Option<Finding> {
    let unread = format!("The node cannot be read: {failure}");

    let finding = match (failure, view.zip(node.host_id)) {
        (ReadFailure::NoRights(_) | ReadFailure::NoWriteRights { .. }, _) => {
            Finding::doubt(Code::MissingRights, unread)
        }
        // Whatever refuses at the port of a dead member, it is not that member.
        (ReadFailure::Refused(_), Some((view, host)))
            if view.members.iter().any(|it| it.host_id == host && it.state.is_dead()) =>
        {
            return None;
        }
        (ReadFailure::Refused(_), _) => Finding::doubt(Code::AccessRefused, unread + "."),
        (ReadFailure::NoMember(_), _) => {
            let message = format!(
                "This address does not answer ({failure}), and no member is known to have it."
            );
            Finding::new(Code::UnusedAddress, message)
        }
        (ReadFailure::Stranger { .. }, _) => stranger(cluster_facts, failure),

        (ReadFailure::OtherHost { cluster: Some(_), .. }, Some((view, host)))
            if view.views.liveness(host) == Liveness::Dead =>
        {
            let message = format!(
                "The member {host} does not answer: {failure}. That node is kept out of this \
                 check. If it came back with an empty disk, it has bootstrapped a group 0 of its \
                 own: keep clients away from it, and replace the member (replace_node_first_boot: \
                 {host}), which needs a majority of the voters."
            );
            Finding::new(Code::OtherHost, message).fixed_by(Fix::Stop)
        }
        (ReadFailure::OtherHost { .. }, _) => {
            let remedy = ". Give an address at which this member answers, with --hosts.";
            Finding::doubt(Code::OtherHost, unread + remedy)
        }

        (ReadFailure::Other(_), Some((view, host)))
            if view.is_removed(host)
                && cluster_facts.pods.contains_key(&node.name)
                && !view.facts().any(|facts| facts.has_member(host)) =>
        {
            let message = format!("Its host {host} has left the cluster, and cannot return.");
            Finding::new(Code::NodeLeft, message).remedy(
                "If this is the last pod, lower replicas. Otherwise give it an empty volume: \
                 `kubectl group0 status` has the command.",
            )
        }
        (ReadFailure::Other(_), Some((view, host))) if view.is_removed(host) => {
            let message = format!(
                "Host {host} was removed from the cluster, but a node still lists it as a member. Do \
                 not start it. Check again in a minute."
            );
            Finding::new(Code::Removed, message).graded(Grade::Early)
        }
        (ReadFailure::Other(_), _) => {
            // The state of a member decides its finding.
            if view.is_some_and(|view| view.member_named(&node.name).is_some()) {
                return None;
            }

            // Kubernetes starts a pod by itself.
            let remedy = if cluster_facts.pods.contains_key(&node.name) {
                ". If that lasts, read the events and the log of its pod."
            } else {
                ". If the node is down, start it. If its ports are closed, open them."
            };
            Finding::new(Code::NoAnswer, unread + remedy).graded(Grade::Once)
        }
    };

    Some(finding)
}

fn stranger(cluster_facts: &ClusterFacts, failure: &ReadFailure) -> Finding {
    let answering = cluster_facts.nodes.iter().filter(|node| node.answer.is_ok());
    let names: Vec<_> = answering.map(|node| &node.name).collect();
    let scope = if names.is_empty() {
        "No node of the known cluster answers".into()
    } else {
        format!("The check covers the cluster of {}", listed(&names))
    };

    let message = format!(
        "The node is kept out of this check: {failure}. {scope}. A node that starts with an empty \
         disk as its own seed bootstraps a new cluster. See which of the two has your tables and \
         rows, and keep clients away from the other. Delete no disk before that."
    );
    Finding::new(Code::Stranger, message)
}

impl Cluster<'_> {
    /// Names the requests that have failed on nodes which answer otherwise.
    pub(super) fn not_covered(&self) -> Option<Finding> {
        let mut errors = BTreeMap::new();
        for (host, vitals) in &self.cluster_facts.vitals {
            for (subject, error) in [
                ("whether Raft runs on each node", vitals.barrier.failure()),
                ("repairs", vitals.repairs.failure()),
                ("joins and leaves", vitals.changing.failure()),
            ] {
                if let Some(error) = error {
                    errors.insert(subject, format!("{}: {error}", self.name(*host)));
                }
            }
        }
        if let Some(error) = self.cluster_facts.disks.failure() {
            errors.insert("full disks", error.into());
        }
        if let Some(error) = self.cluster_facts.unloaded.failure() {
            errors.insert("rows that only a snapshot has", error.into());
        }
        if errors.is_empty() || self.reference.is_group0_node() {
            return None;
        }

        let (subjects, errors): (Vec<_>, Vec<_>) = errors.into_iter().unzip();
        let message =
            format!("A request has failed, so this is not covered: {}.", listed(&subjects));
        let finding = Finding::new(Code::NotCovered, message);
        Some(finding.shown_by(errors.join(". ")).wait("Try again."))
    }

    /// Returns a note about each row of `system.peers` that describes no present member.
    pub(super) fn stale_peers(&self) -> Vec<Finding> {
        let mut nodes_by_address = BTreeMap::<_, Vec<String>>::new();
        for Node { name, answer, .. } in &self.cluster_facts.nodes {
            let Some(facts) = answer.as_ref().ok().filter(|facts| facts.unread.is_empty()) else {
                continue;
            };
            let members: BTreeSet<_> =
                facts.members.iter().map(|member| (member.host_id, member.peer)).collect();

            for row in &facts.peers {
                // Without gossip, the address of a member comes from this very table.
                let is_member = members.contains(&(row.host_id, row.peer))
                    || (facts.lacks_gossip && self.listed.contains_key(&row.host_id));
                if !is_member {
                    nodes_by_address.entry(row.peer).or_default().push(name.clone());
                }
            }
        }

        let mut findings = Vec::new();
        for (address, nodes) in nodes_by_address {
            let message = format!(
                "{} has a leftover row for {address}: no member has this address and host id. \
                 Drivers may try to connect to it.",
                Table::Peers
            );
            findings.push(Finding::of_nodes(Code::StalePeer, nodes, message));
        }
        findings
    }
}
