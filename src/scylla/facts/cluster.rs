//! The facts from which the health of a cluster is judged. `--save` writes them to a file, so a
//! field must keep its name, and a new one needs a default.

use super::{
    answer::{Node, ReadFailure},
    disks::{Disk, Volume},
    fact::Fact,
    heartbeats::HeartbeatPair,
    node::Facts,
    options::{FileOptions, RunningOptions},
    quorum,
};
use crate::{
    crd::Diagnostic,
    observation::{Diagnostics, HostId, diagnostics::shows_empty_disk},
    scylla::release::{Release, catalog},
    stored::open_run::{OpenRun, RunCommand},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};
use uuid::Uuid;

/// One or two samples of a cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ClusterFacts {
    /// The end of the last sample. All ages count up to this time.
    pub at: Timestamp,
    /// The last answer of each node.
    pub nodes: Vec<Node>,
    /// The last vitals of each node that still answers.
    pub vitals: BTreeMap<Uuid, Vitals>,
    /// The vitals of each node some seconds before.
    pub earlier: BTreeMap<Uuid, Vitals>,
    /// The signs of nodes that do not answer through CQL, by their names.
    pub probes: BTreeMap<String, Probe>,
    /// The heartbeats of each host, if a node has reported them twice.
    pub pulses: BTreeMap<Uuid, Pulse>,
    /// The operations, from the node that is furthest. `None` if it did not return them.
    pub activity: Option<Activity>,
    /// The disk of each host, as far as the leader of group 0 knows it.
    #[serde(skip_serializing_if = "Fact::is_absent")]
    pub disks: Fact<BTreeMap<Uuid, Disk>>,
    /// Read only before a removal.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub volumes: BTreeMap<Uuid, Volume>,
    /// The bytes that only each snapshot takes, by its name. Read only for `health`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub snapshots: BTreeMap<Uuid, BTreeMap<String, u64>>,
    /// The rows that only a snapshot has. Read only for `health`.
    #[serde(skip_serializing_if = "Fact::is_absent")]
    pub unloaded: Fact<Vec<Unloaded>>,
    /// The facts that Kubernetes has about each pod, by its name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub pods: BTreeMap<String, super::pod::PodFacts>,
    /// The diagnostics of the nodes that do not answer, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub diagnostics: BTreeMap<String, Diagnostics>,
    /// The unfinished runs in the record on the servers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub runs: Vec<OpenRun>,
    /// The `scylla.yaml` with which each node on a server would start, by the node's name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, FileOptions>,
    /// The servers that have no entry there although ssh has reached them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unusable_files: BTreeMap<String, UnusableFile>,
    /// Whether a roll judges the next start itself, because it changes the file and the release.
    #[serde(skip)]
    pub is_of_roll: bool,
}

/// Why the `scylla.yaml` of a server gives no options.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum UnusableFile {
    InvalidYaml { path: String, line: u64 },
    Unread(String),
}

/// The tables that have lost a last replica in a recovery, and are not loaded from its snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Unloaded {
    pub snapshot: String,
    pub tables: BTreeSet<String>,
    /// The nodes that have the snapshot.
    pub nodes: Vec<String>,
}

/// The facts of one node that change from second to second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Vitals {
    /// When its process started.
    pub started: Option<Timestamp>,
    pub group: Option<Uuid>,
    pub commit_index: Option<i64>,
    /// The id of the newest change that it has applied. It contains the time of the change.
    pub history: Option<Uuid>,
    /// Why it did not return that id.
    pub failure: Option<String>,
    pub schema_version: Option<Uuid>,
    /// Grows with each step of an operation.
    pub topology_version: Option<i64>,
    /// The version of the topology that the last barrier has confirmed.
    pub fence_version: Option<i64>,
    /// The step of the running operation, in the server's words.
    pub transition: Option<String>,
    /// Nil if it knows no leader.
    pub leader: Option<Uuid>,
    /// The command that it has sent as the leader, with the hosts that have not answered. Empty if
    /// there is none, and `None` if it does not tell.
    pub command: Option<String>,
    pub barrier: Fact<Barrier>,
    /// The members that it sees down. `None` if it does not tell.
    pub down: Option<BTreeSet<Uuid>>,
    /// The hosts that gossip without being members. The nil id stands for an unnamed one.
    pub joiners: BTreeSet<Uuid>,
    /// When each host that has announced its stop did so.
    pub stopped: BTreeMap<Uuid, Timestamp>,
    /// When it last heard of each host that it sees down.
    pub heard: BTreeMap<Uuid, Timestamp>,
    /// The longest recent absence of each host that has returned. No server keeps that: it comes from
    /// earlier samples, or from systemd.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub downtimes: BTreeMap<Uuid, Downtime>,
    /// The addresses that it sees down, if it was asked for these in place of all members.
    pub unreachable: Option<BTreeSet<IpAddr>>,
    /// The addresses that join and that leave a topology on gossip. Gossip itself calls a node normal
    /// until it has left.
    pub changing: Fact<[BTreeSet<IpAddr>; 2]>,
    /// Whether it leads a repair of vnodes. Only the REST API tells.
    pub repairs: Fact<bool>,
    /// The number of features that the cluster has enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub features: Option<usize>,
    /// Those of them that an option can switch off.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub optional_features: BTreeSet<String>,
    /// Those of them that some release of this series, or of a later one, lacks.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub uncommon_features: BTreeSet<String>,
    /// The addresses without a member that keep it from enabling the feature for Raft.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub former_addresses: BTreeSet<IpAddr>,
    /// The options on which a start depends. `None` if they were not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<RunningOptions>,
    /// `None` unless it is known to audit logins into a table, on a release on which that can block the topology.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub login_audit: Option<LoginAudit>,
}

/// An absence of a node that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Downtime {
    pub from: Timestamp,
    pub until: Timestamp,
}

impl Downtime {
    /// A shorter absence is a restart, whatever the settings.
    pub const MIN: SignedDuration = SignedDuration::from_mins(1);
    /// Nothing shows that a repair of vnodes has run, so an absence is reported for this time.
    const KEPT: SignedDuration = SignedDuration::from_hours(24);

    pub fn length(self) -> SignedDuration {
        self.until.duration_since(self.from)
    }

    pub fn is_recent(self, now: Timestamp) -> bool {
        now.duration_since(self.until) < Self::KEPT
    }
}

/// The facts of a node that audits logins into a table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct LoginAudit {
    pub metrics_port: u16,
    /// The audit writes that wait for a replica. Read only after a failure, and while a barrier waits.
    #[serde(skip_serializing_if = "Fact::is_absent")]
    pub pending_writes: Fact<u64>,
}

/// The result of a read barrier. A time-out proves nothing, and leaves it unread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Barrier {
    /// The node has applied everything that was committed.
    Passed,
    /// Its Raft server has stopped, with this error.
    Stopped(String),
    NoQuorum,
}

/// The sign of a node that does not answer through CQL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Probe {
    /// Its port accepts connections, and stays silent.
    Silent,
    /// Its process runs.
    Runs {
        mode: String,
        since: Option<Timestamp>,
        #[serde(default)]
        serves_cql: Option<bool>,
        /// `None` early in a start.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        host: Option<Uuid>,
    },
    /// Its container is young enough for a start. Nothing is known of the process in it.
    Container { since: Timestamp },
}

impl Probe {
    /// Returns when its process or its container started.
    pub const fn since(&self) -> Option<Timestamp> {
        match self {
            Self::Silent => None,
            Self::Runs { since, .. } => *since,
            Self::Container { since } => Some(*since),
        }
    }
}

/// The heartbeats of one host between two samples.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Pulse {
    /// Whether they went on, or began anew.
    pub is_alive: bool,
    /// When its process started.
    pub started: Option<Timestamp>,
}

/// The operations of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Activity {
    /// The requests that run, and those that have ended lately. The newest is first.
    pub requests: Vec<TopologyRequest>,
    /// The oldest is first.
    pub moves: Vec<TabletMove>,
    /// The data centre and the rack of each host that joins. Nodes do not list it as a peer yet.
    pub joining: BTreeMap<Uuid, (String, String)>,
    /// The hosts that a new node is replacing.
    pub replaced: BTreeSet<Uuid>,
    /// The last change of group 0 that was no schema change. Read only while an operation runs.
    pub stepped: Option<Timestamp>,
    /// Whether a table is known to have tablets.
    pub has_tablets: bool,
    /// The replication of each keyspace. Empty if it was not read.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub keyspaces: BTreeMap<String, super::placement::Replication>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub tablet_keyspaces: BTreeMap<String, TabletKeyspace>,
    /// The members without tokens.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub arbiters: BTreeSet<Uuid>,
    /// The changes of the replication that no tablet shows yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<ReplicationChange>,
    /// The ids of the tables whose `TRUNCATE` waits or runs.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub truncations: BTreeSet<Uuid>,
    /// The seconds after which each `KEYSPACE.TABLE` may purge a tombstone, unless it waits for a repair or
    /// never purges one. Read only if a member is or was away.
    #[serde(skip_serializing_if = "Fact::is_absent")]
    pub grace_periods: Fact<BTreeMap<String, u32>>,
    /// The keyspaces with vnodes whose tables have rows in `system.tablets`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub migrating: BTreeSet<String>,
    /// The hosts that this migration has marked with an `intended_storage_mode`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub marked_for_migration: BTreeSet<Uuid>,
    /// Those of them that have resharded already. Only 2026.4 and later releases record that.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub resharded: BTreeSet<Uuid>,
    /// The number of shards of each host. Read only during a migration.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub shards: BTreeMap<Uuid, i32>,
    /// The keyspaces whose tablets have Raft groups of their own.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub strongly_consistent: BTreeSet<String>,
}

/// A keyspace with tablets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TabletKeyspace {
    /// An index is a view, too.
    pub has_views: bool,
    /// The data centres that its replication names with no replica.
    pub unused_places: BTreeSet<String>,
}

/// An `ALTER KEYSPACE` that waits for its turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReplicationChange {
    pub keyspace: String,
    /// A data centre that is missing here keeps its replicas.
    pub places: BTreeMap<String, Replicas>,
}

/// The replicas that a keyspace wants in one data centre.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Replicas {
    Count(usize),
    Racks(BTreeSet<String>),
}

/// A request to change the topology.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TopologyRequest {
    /// The server's word, such as `join`.
    pub kind: String,
    /// `None` if it concerns the whole cluster, or if the host has made another request since.
    pub host: Option<Uuid>,
    pub began: Timestamp,
    pub ended: Option<Timestamp>,
    pub error: Option<String>,
    /// Whether it is open although the topology no longer refers to it. It will never run.
    pub is_abandoned: bool,
}

/// A tablet that is moved, rebuilt or repaired.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TabletMove {
    /// `KEYSPACE.TABLE`
    pub table: String,
    /// The server's word, such as `migration`.
    pub kind: String,
    pub stage: String,
    pub source: Option<Uuid>,
    pub target: Option<Uuid>,
    pub began: Option<Timestamp>,
    /// `None` in facts that a former release has saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_token: Option<i64>,
}

/// The facts about one node that the operator keeps for the health of its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Samples {
    pub(crate) vitals: Option<Vitals>,
    pub(crate) earlier: Option<Vitals>,
    /// Only the leader of group 0, and that of a recovery, are asked for this.
    pub(crate) activity: Option<Activity>,
    /// Only the leader of a recovery is asked for these, while an excluded host is a member.
    pub(crate) disks: Fact<BTreeMap<Uuid, Disk>>,
    /// One node carries these if all nodes were read together.
    pub(crate) signs: Option<Box<Signs>>,
}

/// The findings of a reading that belong to no answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Signs {
    /// Why each address gives no facts.
    pub failures: BTreeMap<String, ReadFailure>,
    pub probes: BTreeMap<String, Probe>,
    pub pulses: BTreeMap<Uuid, Pulse>,
    /// Why the replicas are not known.
    pub placement_failure: Option<String>,
}

impl ClusterFacts {
    pub(crate) fn crash(&self, pod: &str) -> Option<&String> {
        self.pods.get(pod)?.crash.as_ref()
    }

    /// Whether the last start of this node has shown that its data is gone.
    pub(crate) fn has_empty_disk(&self, node: &str) -> bool {
        let lines = self.diagnostics.get(node).into_iter().flat_map(Diagnostics::lines);
        let mut texts = lines.map(|line| &line.message).chain(self.crash(node));
        texts.any(|text| shows_empty_disk(text))
    }

    /// Returns why this node cannot run now, according to its platform.
    pub(crate) fn fault(&self, node: &str) -> Option<&Diagnostic> {
        self.diagnostics.get(node)?.fault()
    }

    /// Returns the pods that may be those of a silent member, and have got a new PVC since it was last heard.
    /// A member that is known only by its address may belong to any pod without a host.
    pub(crate) fn emptied_pods(&self, member: &str, heard: Option<Timestamp>) -> Vec<&String> {
        let is_vacant = |pod: &String| {
            self.nodes.iter().any(|node| node.name == *pod && node.host_id.is_none())
        };
        let is_its_place =
            |pod: &String| pod == member || (!self.pods.contains_key(member) && is_vacant(pod));

        let places = self.pods.iter().filter(|(pod, _)| is_its_place(pod));
        let emptied = places.filter_map(|(pod, facts)| {
            let claimed_at = facts.layout.as_ref()?.storage.as_ref()?.claimed_at?;
            (claimed_at > heard?).then_some(pod)
        });
        emptied.collect()
    }

    /// Whether a member of the pods' data centre answers, but through none of them. It may run in a pod
    /// whose port-forward fails, so a pod without a known host cannot be taken for that of a dead member.
    pub(crate) fn may_hide_living_member(&self) -> bool {
        let (in_pods, outside): (Vec<_>, Vec<_>) =
            self.nodes.iter().partition(|node| self.pods.contains_key(&node.name));
        let data_centers = |nodes: Vec<&Node>| -> BTreeSet<String> {
            let answers = nodes.into_iter().flat_map(|node| &node.answer);
            answers.map(|facts| facts.data_center.clone()).collect()
        };

        !data_centers(in_pods).is_disjoint(&data_centers(outside))
    }

    /// Whether an unfinished run has stopped this host, or declared it lost.
    pub fn is_held(&self, host: Uuid) -> bool {
        self.runs.iter().any(|run| run.held.contains(&host))
    }

    pub fn has_open_recovery(&self) -> bool {
        self.runs.iter().any(|run| run.command == Some(RunCommand::Recover))
    }

    /// Returns when this host announced its stop, if it did.
    pub fn stopped_at(&self, host: Uuid) -> Option<Timestamp> {
        self.vitals.values().filter_map(|vitals| vitals.stopped.get(&host)).min().copied()
    }

    pub fn has_stopped_beating(&self, host: Uuid) -> bool {
        self.pulses.get(&host).is_some_and(|pulse| !pulse.is_alive)
    }

    /// Returns the facts of nodes that were read once, without vitals.
    pub fn of(nodes: Vec<Node>) -> Self {
        Self { nodes, ..Self::default() }
    }

    pub fn facts(&self) -> impl Iterator<Item = &Facts> {
        self.nodes.iter().flat_map(|node| &node.answer)
    }

    pub fn rank(&self, facts: &Facts) -> impl Ord + use<> {
        quorum::rank(facts, self.vitals.get(&facts.host_id).and_then(|vitals| vitals.history))
    }

    /// Adds the heartbeats that one node has received.
    pub fn hear(&mut self, pair: &HeartbeatPair) {
        for (HostId(host), after) in &pair.after {
            let Some(before) = pair.before.get(&HostId(*host)) else { continue };
            let pulse = self.pulses.entry(*host).or_default();
            let has_restarted = before.generation > 0 && after.generation > before.generation;
            pulse.is_alive |= has_restarted || pair.is_alive(HostId(*host));

            // A generation is the second in which the process started.
            if let Ok(second @ 1..) = i64::try_from(after.generation) {
                pulse.started = pulse.started.max(Timestamp::from_second(second).ok());
            }
        }
    }

    /// Returns the host that has applied most of the newest group 0, and its vitals.
    pub fn furthest(&self) -> Option<(Uuid, &Vitals)> {
        let with_vitals = self.facts().filter(|facts| self.vitals.contains_key(&facts.host_id));
        let host = with_vitals.max_by_key(|facts| self.rank(facts))?.host_id;
        Some((host, self.vitals.get(&host)?))
    }

    /// Whether a second sample could not change the result: every node answers, and all agree.
    pub fn is_quiet(&self) -> bool {
        let Some((_, furthest)) = self.furthest() else { return true };

        self.nodes.iter().all(|node| {
            let Some(vitals) = node.host_id.and_then(|host| self.vitals.get(&host)) else {
                return false;
            };

            vitals.history == furthest.history
                && vitals.schema_version == furthest.schema_version
                && vitals.transition.is_none()
                && vitals.leader.is_none_or(|leader| !leader.is_nil())
                && vitals.down.as_ref().is_none_or(BTreeSet::is_empty)
                && vitals.joiners.is_empty()
                && vitals.unreachable.as_ref().is_none_or(BTreeSet::is_empty)
        })
    }
}

impl Vitals {
    /// Returns the enabled features that this release is known to lack.
    pub fn features_missing_in(&self, release: Release) -> impl Iterator<Item = &String> {
        self.uncommon_features
            .iter()
            .filter(move |feature| catalog::lacks_feature(release, feature))
    }

    /// Returns `None` if the node does not say which members it sees down.
    pub fn sees_down(&self, host: Uuid) -> Option<bool> {
        Some(self.down.as_ref()?.contains(&host))
    }

    /// Returns the time of the newest change that the node has applied.
    pub fn changed(&self) -> Option<Timestamp> {
        self.history.and_then(time_of)
    }

    /// Takes over the downtimes of the sample before, and adds those that have ended since.
    pub fn note_downtimes(&mut self, earlier: &Self, now: Timestamp) {
        self.downtimes.clone_from(&earlier.downtimes);
        self.downtimes.retain(|_, downtime| downtime.is_recent(now));

        // The first news of a returning host arrives while it still counts as down.
        for (host, from) in &earlier.heard {
            let ended = Downtime { from: *from, until: now };
            let known = self.downtimes.get(host).map_or(Downtime::MIN, |known| known.length());
            if self.heard.get(host) != Some(from) && ended.length() >= known {
                self.downtimes.insert(*host, ended);
            }
        }
    }

    /// Returns a key that changes while the node applies its log.
    pub fn position(&self) -> (Option<Timestamp>, Option<Timestamp>, Option<i64>) {
        (self.group.and_then(time_of), self.changed(), self.commit_index)
    }
}

/// Returns the time in a time UUID.
pub(crate) fn time_of(id: Uuid) -> Option<Timestamp> {
    let (seconds, nanos) = id.get_timestamp()?.to_unix();
    Timestamp::new(seconds.try_into().ok()?, nanos.try_into().ok()?).ok()
}

#[test]
fn a_downtime_outlasts_the_return_and_a_later_restart_for_a_day() {
    let at = |minutes: i64| Timestamp::from_second(60 * minutes).unwrap();
    let mut vitals = Vitals::default();
    let mut sample = |heard: Option<i64>, now| {
        let heard = heard.map(|minutes| (Uuid::max(), at(minutes))).into_iter().collect();
        let earlier = std::mem::replace(&mut vitals, Vitals { heard, ..Vitals::default() });
        vitals.note_downtimes(&earlier, at(now));
        vitals.downtimes.get(&Uuid::max()).map(|downtime| downtime.length().as_mins())
    };

    assert_eq!(sample(Some(0), 1), None);
    assert_eq!(sample(Some(0), 299), None);
    assert_eq!(sample(Some(300), 300), Some(300));
    assert_eq!(sample(None, 302), Some(300));
    assert_eq!(sample(None, 300 + 24 * 60), None);
}
