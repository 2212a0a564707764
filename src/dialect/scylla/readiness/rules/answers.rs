//! Findings about nodes and tables that did not answer, each with the remedy that fits its cause.

use super::{Cluster, if_named, note, todo, unknown};
use crate::{
    dialect::scylla::readiness::{
        facts::Table,
        liveness::Liveness,
        quorum::is_settled,
        verdict::{Node, ReadFailure},
    },
    model::finding::{Code, Finding},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The states of a member that has not opened its CQL port yet.
const JOINING: [&str; 5] = ["NONE", "BOOTSTRAPPING", "REPLACING", "BOOT", "hibernate"];

impl Cluster<'_> {
    /// Returns the findings about nodes and tables that did not answer. Nodes with the same message
    /// share a finding.
    pub fn unanswered(&self) -> Vec<Finding> {
        let of_nodes = self.nodes.iter().filter_map(|node| {
            Some((node.name.as_str(), self.cause(node, node.answer.as_ref().err()?)))
        });
        let of_tables = self.answered.iter().flat_map(|(name, facts)| {
            facts.unread.values().map(|why| {
                let message = format!(
                    "The node answers, but {why}. The rules that need this table were left out. \
                     Check again; if the error stays, look for its cause in the node's log."
                );
                (*name, unknown(Code::TableUnreadable, vec![], message))
            })
        });
        let mut by_message = BTreeMap::<String, Finding>::new();
        for (name, finding) in of_nodes.chain(of_tables) {
            let shared = by_message.entry(finding.message.clone()).or_insert(finding);
            if shared.nodes.last().is_none_or(|last| last != name) {
                shared.nodes.push(name.to_owned());
            }
        }
        by_message.into_values().collect()
    }

    /// Returns the finding about a node without facts. The caller adds the name of the node.
    fn cause(&self, node: &Node, why: &ReadFailure) -> Finding {
        let unread = format!("The node cannot be read: {why}");
        match (why, node.host_id) {
            (ReadFailure::NoRights(_) | ReadFailure::NoWriteRights { .. }, _) => {
                unknown(Code::MissingRights, vec![], unread)
            }
            (ReadFailure::Refused(_), _) => unknown(Code::AccessRefused, vec![], unread + "."),
            (ReadFailure::NoMember(_), _) => {
                let message = format!(
                    "This address does not answer ({why}), and no member is known to have it."
                );
                note(Code::UnusedAddress, vec![], message)
            }
            (ReadFailure::Stranger { .. }, _) => {
                let message = format!(
                    "The node is kept out of this check: {why}. If it came back with an empty \
                     disk, it has founded a group 0 of its own: keep clients away from it, and \
                     replace the former member. Otherwise check its cluster separately."
                );
                todo(Code::Stranger, vec![], message)
            }
            (ReadFailure::OtherHost { cluster: Some(_), .. }, Some(host))
                if self.views.liveness(host) == Liveness::Dead =>
            {
                let message = format!(
                    "The member {host} does not answer: {why}. That node is kept out of this \
                     check. If it came back with an empty disk, it has founded a group 0 of its \
                     own: keep clients away from it, and replace the member \
                     (replace_node_first_boot: {host})."
                );
                todo(Code::OtherHost, vec![], message)
            }
            (ReadFailure::OtherHost { .. }, _) => {
                let remedy = ". Give an address at which this member answers, with --hosts.";
                unknown(Code::OtherHost, vec![], unread + remedy)
            }
            (ReadFailure::Other(_), host) => self.outage(host, unread),
        }
    }

    /// Returns the finding about a member that cannot be reached. Starting it is not always right.
    fn outage(&self, host: Option<Uuid>, unread: String) -> Finding {
        let status = host.and_then(|_| self.members.get(&host)).map(|it| it.status.as_str());
        let is_excluded = |host| self.facts().any(|facts| facts.excluded.contains(&host));
        let is_outside_group = |host| {
            self.furthest.is_some_and(|facts| {
                facts.in_topology.contains(&host) && facts.in_group().all(|other| *other != host)
            })
        };
        match (host, status) {
            (Some(host), _) if self.facts().any(|facts| facts.removed.contains(&host)) => {
                let message = format!(
                    "Host {host} was removed from the cluster, but a node still lists it as a \
                     member. Do not start it. Check again in a minute."
                );
                todo(Code::Removed, vec![], message)
            }
            (Some(host), _) if is_excluded(host) => {
                let message = format!(
                    "The member {host} is marked as permanently down, and can never start again. \
                     Replace it or remove it."
                );
                todo(Code::Excluded, vec![], message)
            }
            (_, Some(status)) if JOINING.contains(&status) => {
                let message = format!(
                    "The node is joining the cluster ({status}), and serves no clients yet. Check \
                     again when it has joined."
                );
                todo(Code::NotNormal, vec![], message)
            }
            (Some(host), Some(status)) if is_settled(status) && is_outside_group(host) => {
                let message = format!(
                    "The member {host} does not answer, and group 0 was recovered without it. If \
                     it was declared lost, keep it off, and replace or remove it. If it is a \
                     survivor, continue the recovery."
                );
                todo(Code::Excluded, vec![], message)
            }
            (Some(host), _) if self.views.liveness(host) == Liveness::Alive => {
                let remedy = ". Other nodes see it up. If it has just stopped, start it. \
                              Otherwise open its CQL port, or give an address at which it answers.";
                unknown(Code::NoAnswer, vec![], unread + remedy)
            }
            _ => {
                let remedy = ". If the node is down, start it. If its ports are closed, open them.";
                unknown(Code::NoAnswer, vec![], unread + remedy)
            }
        }
    }

    /// Returns a note about each row of `system.peers` that describes no present member.
    pub fn leftovers(&self) -> Vec<Finding> {
        let mut stale = BTreeMap::<_, Vec<String>>::new();
        for (name, facts) in self.answered.iter().filter(|(_, facts)| facts.unread.is_empty()) {
            let known: BTreeSet<_> = facts.members.iter().map(|it| (it.host_id, it.peer)).collect();
            // Without gossip, the address of a member comes from this very table.
            let is_stale = |host, peer| {
                !known.contains(&(host, peer))
                    && (!facts.lacks_gossip || !self.members.contains_key(&host))
            };
            for peer in facts.peers.iter().filter(|it| is_stale(it.host_id, it.peer)) {
                stale.entry(peer.peer).or_default().push((*name).to_owned());
            }
        }
        let finding = |(peer, nodes)| {
            let message = format!(
                "{} has a leftover row for {peer}: no member has this address and host id. Drivers \
                 may try to connect to it.",
                Table::Peers
            );
            if_named(note(Code::StalePeer, nodes, message))
        };
        stale.into_iter().filter_map(finding).collect()
    }
}
