//! Judges whether one cluster is ready. The verdict depends only on the answers of its nodes.

use super::{
    facts::{Facts, Member, Progress},
    release::{Release, Rule},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};
use uuid::Uuid;

/// A node of the cluster, and its answer.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its address, or the name of its pod.
    pub name: String,
    /// Its host id. If the node did not answer, other nodes may have reported the id.
    pub host_id: Option<Uuid>,
    /// The facts that the node reports, or the reason why there are none.
    pub answer: Result<Facts, Unanswered>,
    /// Further facts from its REST API.
    pub api: Api,
}

/// Facts from the REST API of a node. All are `None` if the API does not answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Api {
    /// The operation mode. `NORMAL` once the node has started.
    pub mode: Option<String>,
    /// The leader of group 0. Nil if the node knows no leader.
    pub leader: Option<Uuid>,
    /// A description of the problem, if the API's answers have one.
    pub complaint: Option<String>,
}

/// The reason why a node reports no facts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unanswered {
    /// The role with this name may not read the keyspace `system`.
    NoRights(String),
    /// Any other reason, as text for people.
    Other(String),
}

impl fmt::Display for Unanswered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoRights(user) => write!(
                f,
                "the role {user} may not read the keyspace system; a superuser can permit it in \
                 cqlsh: GRANT SELECT ON KEYSPACE system TO {};",
                quoted(user)
            ),
            Self::Other(why) => f.write_str(why),
        }
    }
}

/// The result of the check. The greatest variant among all findings decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Outcome {
    /// Nothing is left to do on this release.
    Ready,
    /// Readiness cannot be determined.
    Unknown,
    /// Something is left to do.
    Todo,
}

/// The class of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs, reason = "each finding has a message")]
pub enum Code {
    NoAnswer,
    MissingRights,
    UnknownRelease,
    MixedReleases,
    InRecovery,
    NoGroup0,
    OtherGroup0,
    QuorumLost,
    SchemaNotOnRaft,
    NotNormal,
    NotSeenUp,
    MissingFeature,
    TooFewAuthNodes,
    GossipForced,
    Removed,
    TopologyMoving,
    TopologyNotOnRaft,
    LeftOutOfTopology,
    AuthNotOnRaft,
    ViewsNotOnRaft,
}

/// One thing that keeps a cluster from being ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// Its class.
    pub code: Code,
    /// `Todo` if the problem is certain, `Unknown` if facts are missing.
    pub outcome: Outcome,
    /// The nodes that have the problem. Empty if it concerns the whole cluster.
    pub nodes: Vec<String>,
    /// The problem and its remedy, as text for people.
    pub message: String,
}

/// The next command that the user should run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// The request to upgrade the topology, sent to any one node.
    UpgradeTopology,
}

/// The voters of group 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Quorum {
    /// The number of voters that are up.
    pub up: usize,
    /// The number of all voters.
    pub voters: usize,
}

/// The verdict on a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Whether the cluster is ready.
    pub outcome: Outcome,
    /// The result as a sentence for people.
    pub summary: String,
    /// The reasons for the result, in the order in which the user should deal with them.
    pub findings: Vec<Finding>,
    /// The next command, if nothing prevents it.
    pub next: Option<Next>,
    /// The voters of group 0. `None` if no node reports any.
    pub quorum: Option<Quorum>,
}

/// The nodes of one cluster, and the facts of those that answered, by name.
struct Scene<'a> {
    nodes: &'a [Node],
    answered: Vec<(&'a str, &'a Facts)>,
}

/// Judges the nodes of one cluster.
pub fn judge(nodes: &[Node]) -> Verdict {
    let answered = nodes
        .iter()
        .filter_map(|node| Some((node.name.as_str(), node.answer.as_ref().ok()?)))
        .collect();
    let scene = Scene { nodes, answered };
    let quorum = scene.quorum();
    let mut findings = scene.unanswered();
    let rule = if scene.answered.is_empty() {
        None
    } else {
        scene.rule().map_err(|finding| findings.push(finding)).ok()
    };
    if let Some(Rule::Move { topology, views, .. }) = rule {
        findings.extend(scene.group0(quorum));
        findings.extend(if topology { scene.topology() } else { Vec::new() });
        findings.extend(if views { scene.views() } else { None });
    }
    let next = scene.next(&findings);
    let outcome = findings
        .iter()
        .map(|finding| finding.outcome)
        .max()
        .unwrap_or(if nodes.is_empty() { Outcome::Unknown } else { Outcome::Ready });
    let summary = match (outcome, rule) {
        (Outcome::Ready, Some(Rule::Move { verdict, .. })) => verdict,
        (Outcome::Ready, _) => {
            "Nothing is left to do. The nodes run a ScyllaDB release that starts only in clusters \
             that have finished the move to Raft."
        }
        (Outcome::Todo, _) => "Not ready: something is left to do on this release.",
        (Outcome::Unknown, _) => "Readiness cannot be determined.",
    };
    Verdict { outcome, summary: summary.into(), findings, next, quorum }
}

fn todo(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Finding {
    Finding { code, outcome: Outcome::Todo, nodes, message: message.into() }
}

fn unknown(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Finding {
    Finding { code, outcome: Outcome::Unknown, nodes, message: message.into() }
}

impl Scene<'_> {
    /// Returns the names of the nodes whose facts satisfy `holds`.
    fn those(&self, holds: impl Fn(&Facts) -> bool) -> Vec<String> {
        self.answered
            .iter()
            .filter(|(_, facts)| holds(facts))
            .map(|(name, _)| (*name).to_owned())
            .collect()
    }

    /// Returns a finding about the nodes whose facts satisfy `holds`, if there are any.
    fn if_any(&self, code: Code, holds: impl Fn(&Facts) -> bool, message: &str) -> Option<Finding> {
        let nodes = self.those(holds);
        (!nodes.is_empty()).then(|| todo(code, nodes, message))
    }

    /// Returns the findings about nodes that did not answer. Nodes with the same reason share a
    /// finding.
    fn unanswered(&self) -> Vec<Finding> {
        let mut by_reason = BTreeMap::<(bool, String), Vec<String>>::new();
        for node in self.nodes {
            let Err(why) = &node.answer else { continue };
            let rights = matches!(why, Unanswered::NoRights(_));
            let remedy = if rights {
                ""
            } else {
                ". If the node is down, start it. If its ports are closed, open them."
            };
            let message = format!("The node cannot be read: {why}{remedy}");
            by_reason.entry((rights, message)).or_default().push(node.name.clone());
        }
        let code = |rights| if rights { Code::MissingRights } else { Code::NoAnswer };
        by_reason
            .into_iter()
            .map(|((rights, message), nodes)| unknown(code(rights), nodes, message))
            .collect()
    }

    fn rule(&self) -> Result<Rule, Finding> {
        let mut by_release = BTreeMap::<String, Vec<&str>>::new();
        for (name, facts) in &self.answered {
            let release = facts
                .version
                .parse::<Release>()
                .map_or_else(|()| facts.version.clone(), |release| release.to_string());
            by_release.entry(release).or_default().push(name);
        }
        if let [release] = by_release.keys().collect::<Vec<_>>().as_slice() {
            return release.parse::<Release>().ok().and_then(Release::rule).ok_or_else(|| {
                let message = format!(
                    "This check does not know release {release}: it knows 5.4 to 6.2, and 2024.1 \
                     and later."
                );
                unknown(Code::UnknownRelease, vec![], message)
            });
        }
        let each =
            by_release.iter().map(|(release, names)| format!("{release} on {}", names.join(", ")));
        let each = each.collect::<Vec<_>>().join("; ");
        let message = format!(
            "The nodes run different releases: {each}. First upgrade all nodes to the same release."
        );
        Err(todo(Code::MixedReleases, vec![], message))
    }

    /// Checks the schema and group 0. Both must be in order on every release.
    fn group0(&self, quorum: Option<Quorum>) -> Vec<Finding> {
        let recovery = "The node is in recovery mode, for a manual recovery of group 0. Finish \
                        that recovery first: `group0-operator recovery-plan` shows the steps that \
                        are left.";
        let moving = "The schema is not on Raft yet. It moves automatically when all nodes are up \
                      and run the same ScyllaDB release. Check again in a minute. It does not move \
                      while any node has consistent_cluster_management: false in scylla.yaml.";
        let no_group = "The node says that its schema is on Raft, but it has no group 0 and will \
                        not get one by itself. Recover group 0 by ScyllaDB's manual procedure.";
        let unfinished = "The node's roles and permissions are on Raft, but its schema is not. \
                          This means that a manual recovery of group 0 was begun and not finished. \
                          Finish it: `group0-operator recovery-plan` shows the steps that are \
                          left.";
        let in_recovery = self.answered.iter().any(|(_, node)| node.schema == Progress::Recovery);
        let lost = quorum.filter(|quorum| quorum.up * 2 <= quorum.voters && !in_recovery);
        let lost = lost.map(|Quorum { up, voters }| {
            let message = format!(
                "Only {up} of {voters} voters of group 0 are up, which is not a majority: schema \
                 and topology cannot change. Start the nodes that are down. If they are \
                 permanently lost, `group0-operator recovery-plan` says what to do."
            );
            todo(Code::QuorumLost, vec![], message)
        });
        let leaderless = || {
            let told: Vec<_> = self.nodes.iter().filter_map(|node| node.api.leader).collect();
            let none = !told.is_empty() && told.iter().all(Uuid::is_nil);
            none.then(|| {
                todo(
                    Code::QuorumLost,
                    vec![],
                    "No node knows a leader of group 0, so schema and topology cannot change. \
                     Check again in a minute.",
                )
            })
        };
        let is_moving =
            |node: &Facts| matches!(node.schema, Progress::NotYet | Progress::Moving(_));
        let findings = [
            self.removed(),
            self.if_any(Code::InRecovery, |node| node.schema == Progress::Recovery, recovery),
            self.if_any(
                Code::InRecovery,
                |node| is_moving(node) && node.auth == Progress::Raft,
                unfinished,
            ),
            self.if_any(
                Code::SchemaNotOnRaft,
                |node| is_moving(node) && node.auth != Progress::Raft,
                moving,
            ),
            self.if_any(
                Code::NoGroup0,
                |node| node.schema == Progress::Raft && node.group.is_none(),
                no_group,
            ),
            self.other_group(),
            lost.or_else(leaderless),
        ];
        findings.into_iter().flatten().collect()
    }

    /// Returns a finding if the nodes are not all in the same group 0. The finding names the nodes
    /// outside the newest group. Groups are compared by the creation time that their ids contain.
    fn other_group(&self) -> Option<Finding> {
        let created = |group: Uuid| group.get_timestamp().map(|time| time.to_unix());
        let groups = || self.answered.iter().filter_map(|(_, facts)| facts.group);
        let newest = groups().max_by_key(|group| created(*group))?;
        let message = "The node belongs to an older group 0 than other nodes do. If somebody has \
                       recovered group 0 or removed this node, the node's data is outdated: stop \
                       the node. Otherwise, do not stop any node, and ask ScyllaDB's support why \
                       there are two groups.";
        self.if_any(
            Code::OtherGroup0,
            |node| node.group.is_some_and(|group| group != newest),
            message,
        )
    }

    /// Returns a finding about the nodes that run although other nodes have removed them.
    fn removed(&self) -> Option<Finding> {
        let message = "The node was removed from the cluster, but it still runs, with old data. \
                       Stop it.";
        let others = |host| self.answered.iter().filter(move |(_, by)| by.host_id != host);
        self.if_any(
            Code::Removed,
            |node| others(node.host_id).any(|(_, by)| by.removed.contains(&node.host_id)),
            message,
        )
    }

    fn topology(&self) -> Vec<Finding> {
        let is = |node: &Facts, wanted: fn(&Progress) -> bool| wanted(&node.topology);
        let has_begun = self
            .answered
            .iter()
            .any(|(_, node)| is(node, |it| matches!(it, Progress::Moving(_) | Progress::Raft)));
        let is_behind = |node: &Facts| {
            is(node, |it| matches!(it, Progress::Moving(_) | Progress::NotYet | Progress::Absent))
        };
        let moving = self.if_any(
            Code::TopologyMoving,
            |node| has_begun && is_behind(node),
            "The topology is moving to Raft. The move takes seconds and needs every node. Do not \
             remove any node. Start the nodes that are down, and check again.",
        );
        let hangs = moving.as_ref().and_then(|_| self.auth_copies());
        let not_yet = self.those(|node| {
            is(node, |topology| matches!(topology, Progress::NotYet | Progress::Absent))
        });
        if !has_begun && !not_yet.is_empty() {
            let mut findings = self.before_the_topology();
            let message = "The topology is not on Raft yet. You must request the move, after you \
                           have resolved all other findings.";
            findings.push(todo(Code::TopologyNotOnRaft, not_yet, message));
            return findings;
        }
        let known: BTreeSet<Uuid> =
            self.answered.iter().flat_map(|(_, facts)| facts.in_topology.iter().copied()).collect();
        // While the topology is moving, the table is still being filled, and members may be
        // missing.
        let has_moved = self.answered.iter().all(|(_, node)| node.topology == Progress::Raft);
        let is_out =
            |host: &Option<Uuid>| has_moved && host.is_some_and(|host| !known.contains(&host));
        let missing: Vec<_> = self
            .members()
            .into_iter()
            .filter(|(host, _)| is_out(host))
            .map(|(_, name)| name)
            .collect();
        let left_out = "The node is missing from system.topology: the topology moved to Raft \
                        without it. Do not restart the node, because it would not start again. \
                        Copy its data to a safe place, and then ask ScyllaDB's support.";
        let auth = "The topology is on Raft, but roles and permissions are not yet. Check again \
                    in a minute.";
        let findings = [
            moving,
            hangs,
            self.gossip_forced(),
            self.alone().filter(|_| has_moved),
            (!missing.is_empty()).then(|| todo(Code::LeftOutOfTopology, missing, left_out)),
            self.if_any(
                Code::AuthNotOnRaft,
                |node| node.topology == Progress::Raft && node.auth != Progress::Raft,
                auth,
            ),
        ];
        findings.into_iter().flatten().collect()
    }

    /// Returns the reasons why the topology must not be moved to Raft now. If the move is requested
    /// at the wrong moment, a node can crash or be permanently left out of the topology.
    fn before_the_topology(&self) -> Vec<Finding> {
        let starting = self
            .nodes
            .iter()
            .filter(|node| node.api.mode.as_ref().is_some_and(|mode| mode != "NORMAL"));
        let starting: Vec<_> = starting.map(|node| node.name.clone()).collect();
        let starting = (!starting.is_empty()).then(|| {
            todo(Code::NotNormal, starting, "The node is still starting. Check again in a minute.")
        });
        let unseen = self.unseen();
        let unseen = (!unseen.is_empty()).then(|| {
            let message = "At least one node does not see this node up and NORMAL. Check again in \
                           a minute. If nothing has changed by then, start the nodes that are \
                           down, or repair the network between the nodes.";
            todo(Code::NotSeenUp, unseen, message)
        });
        let feature = "The cluster has not enabled the feature \
                       SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES. It enables the feature automatically \
                       when all nodes are up and run the same ScyllaDB release.";
        [
            starting,
            unseen,
            self.if_any(Code::MissingFeature, |node| !node.can_upgrade_topology, feature),
            self.auth_copies(),
            self.gossip_forced(),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// Returns a finding about the setting that keeps nodes from starting once the topology is on
    /// Raft.
    fn gossip_forced(&self) -> Option<Finding> {
        let message = "force_gossip_topology_changes is set. With this setting, a node refuses to \
                       start once the topology is on Raft. Remove the setting from scylla.yaml on \
                       every node, and restart the nodes one after the other.";
        self.if_any(Code::GossipForced, |node| node.forces_gossip, message)
    }

    /// Returns a finding about the nodes that answer, but that no other node sees as up.
    fn alone(&self) -> Option<Finding> {
        let message = "No other node sees this node as up. Check again in a minute. If nothing has \
                       changed by then, check the network between the nodes. Also check whether \
                       this node was removed from the cluster.";
        let sees = |by: &Facts, host| by.members.iter().any(|member| is_up(member, host));
        let others = |host| self.answered.iter().filter(move |(_, by)| by.host_id != host);
        let is_alone = |node: &Facts| {
            others(node.host_id).count() > 0
                && !others(node.host_id).any(|(_, by)| sees(by, node.host_id))
        };
        self.if_any(Code::NotSeenUp, is_alone, message)
    }

    /// Returns the names or addresses of all members, by host id. Members that were not queried are
    /// included.
    fn members(&self) -> BTreeMap<Option<Uuid>, String> {
        let members = self.answered.iter().flat_map(|(_, facts)| &facts.members);
        let by_address = members.map(|member| (member.host_id, member.peer.to_string()));
        by_address
            .chain(
                self.nodes.iter().filter_map(|node| Some((Some(node.host_id?), node.name.clone()))),
            )
            .collect()
    }

    /// Returns the members that at least one answering node does not see as `NORMAL` and up.
    fn unseen(&self) -> Vec<String> {
        let sees = |by: &Facts, host: Uuid| by.members.iter().any(|member| is_up(member, host));
        let is_seen = |host: &Option<Uuid>| {
            host.is_some_and(|host| self.answered.iter().all(|(_, by)| sees(by, host)))
        };
        self.members()
            .into_iter()
            .filter(|(host, _)| !is_seen(host))
            .map(|(_, name)| name)
            .collect()
    }

    /// Returns a finding if the keyspace `system_auth` has more replicas than there are nodes. The
    /// move of the topology to Raft reads this keyspace from all replicas. The move hangs if some
    /// replicas do not exist.
    fn auth_copies(&self) -> Option<Finding> {
        let (_, facts) = self.answered.first()?;
        let mut places = BTreeMap::from([
            ("replication_factor", facts.peers.len() + 1),
            (facts.data_center.as_str(), 1),
        ]);
        for place in facts.peers.iter().filter_map(|peer| peer.data_center.as_deref()) {
            *places.entry(place).or_default() += 1;
        }
        let short = facts.auth_copies.iter().find(|(place, copies)| {
            places.get(place.as_str()).copied().unwrap_or_default() < **copies
        });
        let (place, copies) = short?;
        let fitting = facts.auth_copies.iter().map(|(place, copies)| {
            let nodes = places.get(place.as_str()).copied().unwrap_or_default();
            format!("'{place}': {}", nodes.min(*copies))
        });
        let class = if facts.auth_copies.contains_key("replication_factor") {
            "SimpleStrategy"
        } else {
            "NetworkTopologyStrategy"
        };
        let message = format!(
            "The keyspace system_auth has more replicas ({place}: {copies}) than there are nodes, \
             so the move of the topology to Raft hangs. Run in cqlsh: ALTER KEYSPACE system_auth \
             WITH replication = {{'class': '{class}', {}}};",
            fitting.collect::<Vec<_>>().join(", ")
        );
        Some(todo(Code::TooFewAuthNodes, vec![], message))
    }

    fn views(&self) -> Option<Finding> {
        let message = "The build status of materialized views is not on Raft yet. It moves \
                       automatically when all nodes are up and run the same ScyllaDB release. \
                       Check again in a minute.";
        self.if_any(Code::ViewsNotOnRaft, |node| node.views != Progress::Raft, message)
    }

    /// Returns the request to move the topology to Raft, if nothing else is left to do on any node.
    fn next(&self, findings: &[Finding]) -> Option<Next> {
        let [only] = findings else { return None };
        (only.code == Code::TopologyNotOnRaft && only.nodes.len() == self.nodes.len())
            .then_some(Next::UpgradeTopology)
    }

    /// Counts the voters. A voter is up if it answered, or if all nodes that answered see it up.
    fn quorum(&self) -> Option<Quorum> {
        let voters = self
            .answered
            .iter()
            .map(|(_, facts)| &facts.voters)
            .max_by_key(|voters| voters.len())?;
        let is_up = |host: &Uuid| {
            self.answered.iter().any(|(_, facts)| facts.host_id == *host)
                || self
                    .answered
                    .iter()
                    .all(|(_, facts)| facts.members.iter().any(|member| is_up(member, *host)))
        };
        (!voters.is_empty()).then(|| Quorum {
            up: voters.iter().filter(|host| is_up(host)).count(),
            voters: voters.len(),
        })
    }
}

/// Whether `member` shows that `host` has joined and is up.
pub fn is_up(member: &Member, host: Uuid) -> bool {
    member.host_id == Some(host) && member.up && member.status == "NORMAL"
}

/// Returns the name of a role in quotes. CQL then accepts even a reserved word or capital letters.
pub fn quoted(role: &str) -> String {
    format!("\"{}\"", role.replace('"', "\"\""))
}
