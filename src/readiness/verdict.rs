//! Judges whether one cluster is ready. The verdict depends only on the answers of its nodes.

use super::{
    facts::{Facts, Member},
    release::{Behavior, Rule},
    rules::Cluster,
};
use serde::Serialize;
use std::fmt;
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
    /// Whether the API answers only at 127.0.0.1, because the node runs on this machine.
    pub is_local: bool,
}

/// The reason why a node reports no facts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unanswered {
    /// The role with this name may not read the keyspace `system`.
    NoRights(String),
    /// The role may not write to the keyspace `system`.
    NoWriteRights {
        /// The name of the role.
        user: String,
        /// The server's text.
        message: String,
    },
    /// The node is down or cannot be reached. The text for people says how the attempt ended.
    Other(String),
    /// Starting the node would not help: it refuses the login or the handshake, or its answer
    /// cannot be used. The text for people has the remedy.
    Refused(String),
    /// Another node answers at the address of this member.
    OtherHost {
        /// The host id of the node that answers.
        host: Uuid,
        /// The name of that node's cluster. `None` if it is a member of this one.
        cluster: Option<String>,
    },
    /// The node answers, but belongs to another cluster.
    Stranger {
        /// Its host id.
        host: Uuid,
        /// The name of its cluster.
        cluster: String,
    },
    /// The user gave this address, but it does not answer, and no member is known to have it.
    NoMember(String),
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
            Self::NoWriteRights { user, message } => write!(
                f,
                "the role {user} may not write to the keyspace system ({message}); a recovery \
                 needs a superuser. Only before {} is MODIFY on that keyspace enough",
                Behavior::SuperuserWrites.since()
            ),
            Self::Other(why) | Self::Refused(why) | Self::NoMember(why) => f.write_str(why),
            Self::OtherHost { host, cluster: None } => {
                write!(f, "its address leads to another member, host {host}")
            }
            Self::OtherHost { host, cluster: Some(name) } => {
                write!(f, "its address leads to host {host} of another cluster, named {name}")
            }
            Self::Stranger { host, cluster } => {
                write!(f, "it is host {host} of another cluster, named {cluster}")
            }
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
    AccessRefused,
    OtherHost,
    Stranger,
    Excluded,
    TableUnreadable,
    NoGossip,
    GhostInGroup0,
    TooFewDistributedNodes,
    WouldBeJoiner,
    NoSchemaVersion,
    MarkerMissing,
    UntestedRelease,
    StalePeer,
    UnusedAddress,
}

/// One thing that keeps a cluster from being ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// Its class.
    pub code: Code,
    /// `Todo` if the problem is certain, `Unknown` if facts are missing, `Ready` for a note.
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

/// The voters of group 0. While the voters change, those of the set that is closer to a loss.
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
    /// Remarks that do not change the result.
    pub notes: Vec<Finding>,
    /// The next command, if nothing prevents it.
    pub next: Option<Next>,
    /// The voters of group 0. `None` if no node reports any.
    pub quorum: Option<Quorum>,
}

/// Judges the nodes of one cluster.
pub fn judge(nodes: &[Node]) -> Verdict {
    let cluster = Cluster::new(nodes);
    let (mut all, rule) = (cluster.unanswered(), cluster.rule());
    all.extend(cluster.releases());
    if let Some(rule) = rule {
        all.extend(cluster.group0());
        all.extend(cluster.metadata(rule));
        all.extend(cluster.leftovers());
    }
    let (remarks, findings): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|finding| finding.outcome == Outcome::Ready);
    let least = if rule.is_some() { Outcome::Ready } else { Outcome::Unknown };
    let outcome = findings.iter().map(|finding| finding.outcome).fold(least, Outcome::max);
    let summary = match (outcome, rule) {
        (Outcome::Ready, Some(Rule::Move { verdict, .. })) => verdict,
        (Outcome::Ready, _) => {
            "Nothing is left to do. The nodes run a ScyllaDB release that starts only in clusters \
             that have finished the move to Raft."
        }
        (Outcome::Todo, _) => "Not ready: something is left to do on this release.",
        (Outcome::Unknown, _) => "Readiness cannot be determined.",
    };
    let is_next = matches!(findings.as_slice(), [only]
        if only.code == Code::TopologyNotOnRaft && only.nodes.len() == cluster.size());
    let next = is_next.then_some(Next::UpgradeTopology);
    Verdict {
        outcome,
        summary: summary.into(),
        findings,
        notes: remarks,
        next,
        quorum: cluster.quorum,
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
