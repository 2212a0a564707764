//! Simulates the processes, the gossip and the system tables of a ScyllaDB cluster, in each family of
//! releases. The behaviour and the times were observed on a real cluster of release 6.0.4.

pub mod leader;
pub mod machine;
mod recovery;
mod tables;

use group0_operator::testing::{
    observation::HostId,
    scylla::facts::heartbeats::{Heartbeat, HeartbeatPair, Heartbeats},
};
use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Virtual time, in milliseconds.
pub type Millis = i64;
pub const SECOND: Millis = 1_000;

/// The time from the start of a process until its REST API reports `STARTING`.
const REST_OPENS: Millis = 900;
/// The time from the start of a node's process until it sends its first gossip message. The other
/// nodes notice the restart only then.
const GOSSIP_STARTS: Millis = 1_400;
/// The time from the moment at which a node is `NORMAL` until the other nodes know this.
const OTHERS_KNOW: Millis = 800;
/// The time from `kill -9` until the gossip of the other nodes reports that the node is down.
const DEATH_NOTICED: Millis = 21_500;
/// The maximum age of a heartbeat when another node reports it.
const GOSSIP_LAG: Millis = 1_000;
/// The time from the request until the topology is on Raft on every node, if all nodes are up.
const UPGRADE_TAKES: Millis = 300;

/// The group 0 that the cluster has at first.
pub const FORMER: Uuid = leader::time_id(1);

/// Releases that behave alike. The order is that of their age.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Family {
    /// The topology cannot move.
    V5_4,
    #[default]
    V6,
    V6_1,
    /// From here on, the state of view building follows the topology by itself.
    V6_2,
    /// From here on, `system.cluster_status` can abort a node.
    V2025,
    /// From here on, `recovery_leader` exists. No host can be excluded yet.
    V2025_4,
    /// The state of view building must move, too, and does so only after the topology.
    V2026_1,
    /// The topology is always on Raft.
    V2026_2,
}

impl Family {
    pub fn of(release: &str) -> Self {
        let all = [
            Self::V5_4,
            Self::V6,
            Self::V6_1,
            Self::V6_2,
            Self::V2025,
            Self::V2025_4,
            Self::V2026_1,
            Self::V2026_2,
        ];
        all.into_iter().find(|it| it.version().starts_with(release)).unwrap()
    }

    pub const fn version(self) -> &'static str {
        match self {
            Self::V5_4 => "5.4.9",
            Self::V6 => "6.0.4",
            Self::V6_1 => "6.1.5",
            Self::V6_2 => "6.2.3",
            Self::V2025 => "2025.1.14",
            Self::V2025_4 => "2025.4.10",
            Self::V2026_1 => "2026.1.11",
            Self::V2026_2 => "2026.2.5",
        }
    }
}

/// The role of a process in group 0. The process reads it from its system tables when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// It is a member of this group 0.
    Member(Uuid),
    /// It runs in recovery mode.
    Recovery,
    /// It looks for other nodes, to form a new group 0 with them.
    Discovering,
    /// It has no group 0 and will never get one, because its tables say that the upgrade is over.
    Stranded,
    /// It has forgotten its group 0, and starts only once `recovery_leader` leads it to a new one.
    Waiting,
    /// Its disk is empty, so it is no member yet.
    Empty,
}

/// The removal of a host that is in progress.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Removal {
    /// The host.
    pub host: Uuid,
    /// The node that removes it, and the process that does.
    pub by: (usize, Process),
    /// When it is removed.
    pub until: Millis,
}

/// One node of the cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Host {
    /// The host id.
    pub id: Uuid,
    /// The current process. If the node is down, its last process.
    pub process: Process,
    /// The time at which `process` ended. `None` while it runs.
    pub ended: Option<Millis>,
    /// Whether it has ended only for the other nodes, whose network to it is cut. The operator still
    /// reaches it.
    pub is_cut_off: bool,
    /// The process before `process`, and the time at which it ended.
    pub former: (Process, Millis),
    /// The time at which the node was `NORMAL` for the first time. `None` while it joins.
    pub joined: Option<Millis>,
    /// Whether this node is missing from the cluster's topology after the move to Raft. This can
    /// happen to a node that joined just before the move.
    pub is_left_out: bool,
    /// Whether the node runs in a pod of the StatefulSet. The other nodes are in another data
    /// centre.
    pub has_pod: bool,
    /// Whether neither the other nodes nor the operator can reach it.
    pub is_isolated: bool,
    /// Whether it told the other nodes before its last process ended.
    pub has_announced_end: bool,
    /// The rows of `system.scylla_local` that a recovery changes.
    pub local: BTreeMap<String, String>,
    /// Whether a recovery has emptied its `system.topology`.
    pub has_forgotten_topology: bool,
    /// The role of its process in group 0.
    pub role: Role,
    /// Its log of the former group 0.
    pub log: leader::Log,
    /// `recovery_leader` in its process.
    pub key: Option<Uuid>,
    /// `recovery_leader` in the file that its container has written at its start.
    pub key_in_file: Option<Uuid>,
    /// The host whose tablets it rebuilds.
    pub replaces: Option<Uuid>,
    pub machine: machine::Machine,
}

/// A process of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    /// The time at which it started.
    pub since: Millis,
    /// The time at which it becomes `NORMAL` and opens its CQL port.
    pub normal_at: Millis,
}

/// How far the topology has moved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Topology {
    /// Nobody has requested the move to Raft.
    #[default]
    NotUpgraded,
    /// The move is in progress. All nodes have been up since this time. `None` if a node is down.
    Building(Option<Millis>),
    /// The topology has been on Raft since this time.
    Done(Millis),
}

/// A simulated cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Cluster {
    /// Its nodes.
    pub hosts: Vec<Host>,
    /// Its topology.
    pub topology: Topology,
    /// The replication factor of `system_auth`.
    pub auth_copies: usize,
    /// The replication factor of `system_distributed`.
    pub distributed_copies: usize,
    /// Its release.
    pub family: Family,
    /// The state of view building does not begin its move before this time.
    pub views_possible_at: Option<Millis>,
    /// The survivors that crash in their join of the new group 0, with `synchronize` stored.
    pub crashing_in_join: BTreeSet<usize>,
    /// The nodes whose process has started with that state.
    pub synchronizing: BTreeSet<usize>,
    /// Whether group 0 has a member that is no node of the cluster.
    pub has_ghost: bool,
    /// Whether the nodes without a pod have `force_gossip_topology_changes` set.
    pub forces_gossip_elsewhere: bool,
    /// Whether a new node gossips without joining.
    pub has_stranger: bool,
    /// Whether the REST API of every node is out of the observer's reach.
    pub hides_rest: bool,
    /// The time at which a repair began. `None` if none runs.
    pub repair_since: Option<Millis>,
    /// The removal in progress.
    pub removal: Option<Removal>,
    /// The hosts that were removed.
    pub removed: BTreeSet<Uuid>,
    /// The voters of each group 0 that a recovery has formed.
    pub new_groups: BTreeMap<Uuid, BTreeSet<Uuid>>,
    /// The `scylla.yaml` of all pods.
    pub settings: BTreeMap<String, Uuid>,
    /// The group 0 that a `recovery_leader` has founded.
    pub founded: Option<leader::Founded>,
    /// The hosts that are marked as permanently down.
    pub excluded: BTreeSet<Uuid>,
    /// The replicas of each tablet of the only table.
    pub tablets: Vec<Vec<Uuid>>,
    /// The time that a replacement needs to rebuild its tablets.
    pub rebuild_takes: Millis,
    /// Whether the replication was raised to 3, so that the next new node gets the missing replicas.
    #[serde(skip)]
    pub lacks_replica: bool,
    pub needs_login: bool,
    /// Whether `system_auth` has new replicas that no repair has filled.
    pub has_empty_auth: bool,
    pub lacks_schema_version: bool,
    /// Whether all members have run without the forced gossip. None starts with it then.
    pub has_left_gossip: bool,
    /// Whether all members have started with Raft. `None` in a cluster that was founded with it.
    pub has_raft_feature: Option<bool>,
    /// The harm that was done.
    pub harm: Vec<String>,
}

impl Host {
    /// Creates a member that has run for a long time.
    pub fn member(number: usize) -> Self {
        Self {
            id: Uuid::from_u128(0xA000 + number as u128),
            process: Process { since: -1_000_000, normal_at: -990_000 },
            ended: None,
            is_cut_off: false,
            former: (Process { since: -2_000_000, normal_at: -2_000_000 }, -1_000_000),
            joined: Some(-990_000),
            is_left_out: false,
            has_pod: true,
            is_isolated: false,
            has_announced_end: false,
            local: BTreeMap::from([
                ("group0_upgrade_state".into(), "use_post_raft_procedures".into()),
                ("raft_group0_id".into(), FORMER.to_string()),
            ]),
            has_forgotten_topology: false,
            role: Role::Member(FORMER),
            log: leader::Log::default(),
            key: None,
            key_in_file: None,
            replaces: None,
            machine: machine::Machine::default(),
        }
    }

    /// Returns the operation mode that the REST API reports. `None` while the API is closed.
    pub fn mode(&self, now: Millis) -> Option<&'static str> {
        let waits = matches!(self.role, Role::Waiting | Role::Empty);
        let mode = if now >= self.process.normal_at && !waits { "NORMAL" } else { "STARTING" };
        ((self.ended.is_none() || self.is_cut_off) && now >= self.process.since + REST_OPENS)
            .then_some(mode)
    }

    /// Returns the id of the group 0 that its tables name.
    pub fn group(&self) -> Option<Uuid> {
        self.local.get("raft_group0_id")?.parse().ok()
    }

    /// Returns its IP address. A host that replaces another has the next network.
    pub fn address(&self) -> String {
        let [.., network, number] = *self.id.as_bytes();
        format!("127.0.{network}.{}", number + 1)
    }

    /// Whether its process serves clients.
    pub fn is_normal(&self, now: Millis) -> bool {
        self.mode(now) == Some("NORMAL")
    }
}

impl Cluster {
    /// Creates a healthy cluster that has run for a long time.
    pub fn new(nodes: usize, family: Family, has_moved: bool) -> Self {
        Self {
            hosts: (0..nodes).map(Host::member).collect(),
            topology: if has_moved { Topology::Done(-900_000) } else { Topology::NotUpgraded },
            auth_copies: nodes,
            distributed_copies: 3,
            family,
            ..Self::default()
        }
    }

    /// Ends the process of a node. `announced` says whether the node tells the other nodes before.
    pub fn stop(&mut self, of: usize, announced: bool, now: Millis) {
        let host = &mut self.hosts[of];
        if host.ended.is_none() {
            (host.ended, host.has_announced_end) = (Some(now), announced);
        }
    }

    /// Starts a stopped node, which serves clients after this time.
    pub fn start(&mut self, of: usize, takes: Millis, now: Millis) {
        let host = &mut self.hosts[of];
        host.is_cut_off = false;
        let Some(ended) = host.ended.take_if(|_| !self.excluded.contains(&host.id)) else { return };
        if host.has_interrupted_join() {
            self.synchronizing.insert(of);
        } else {
            self.synchronizing.remove(&of);
        }
        let knows_leader = host.machine.release.unwrap_or(self.family) >= Family::V2025_4;
        host.key = host.key_in_file.filter(|_| knows_leader);
        host.log.applied_at = now + takes;
        host.former = (host.process, ended);
        host.process = Process { since: now, normal_at: now + takes };
        host.role = match (host.local.get("group0_upgrade_state").map(String::as_str), host.group())
        {
            (Some("recovery"), _) => Role::Recovery,
            (_, Some(group)) => Role::Member(group),
            (None, None) => Role::Discovering,
            (Some(_), None) if knows_leader => Role::Waiting,
            (Some(_), None) => Role::Stranded,
        };
        // 2025.1 then serves rows, and a later start on 2026.1 still follows the leader.
        if host.role == Role::Stranded && self.tablets.is_empty() {
            self.harm.push(format!("node {of} has started without a group 0, and never gets one"));
        }
        if host.is_left_out {
            self.harm.push("a node that was left out has died at its next start".into());
        }
    }

    /// Stops a node and starts it again.
    pub fn restart(&mut self, of: usize, announced: bool, takes: Millis, now: Millis) {
        self.stop(of, announced, now);
        self.start(of, takes, now);
    }

    /// Starts a new container, which reads the ConfigMap. A crashed server does not.
    pub fn renew(&mut self, of: usize, announced: bool, takes: Millis, now: Millis) {
        self.hosts[of].key_in_file = self.settings.get(leader::KEY).copied();
        self.restart(of, announced, takes, now);
    }

    /// Returns the hosts that were not removed, by their numbers.
    pub fn members(&self) -> impl Iterator<Item = (usize, &Host)> + Clone {
        let is_member = |host: &Host| host.role != Role::Empty && !self.removed.contains(&host.id);
        self.hosts.iter().enumerate().filter(move |(_, host)| is_member(host))
    }

    /// Whether the move reads more replicas of `system_distributed` than can exist.
    pub fn lacks_distributed_nodes(&self) -> bool {
        self.hosts.len() > 2 && self.distributed_copies > self.hosts.len()
    }

    /// Completes the move of the topology to Raft once all nodes have been up for [`UPGRADE_TAKES`].
    /// The move waits for every member of group 0, and for every replica of two keyspaces.
    pub fn pass(&mut self, now: Millis) {
        for host in self.hosts.iter_mut().filter(|host| host.is_normal(now)) {
            host.joined.get_or_insert(now);
        }
        self.manage_services(now);
        self.continue_recovery(now);
        self.continue_with_leader(now);
        let Topology::Building(since) = self.topology else { return };
        let members = self.hosts.iter().filter(|host| host.joined.is_some());
        let is_able = members.clone().count() >= self.auth_copies
            && !self.lacks_distributed_nodes()
            && !self.has_ghost
            && members.clone().all(|host| host.is_normal(now) && !host.is_cut_off);
        self.topology = match (is_able, since) {
            (false, _) => Topology::Building(None),
            (true, None) => Topology::Building(Some(now)),
            (true, Some(since)) if now - since >= UPGRADE_TAKES => Topology::Done(now),
            (true, since) => Topology::Building(since),
        };
    }

    /// Whether the gossip of node `by` considers node `of` up.
    pub fn is_seen_up(&self, by: usize, of: usize, now: Millis) -> bool {
        // The next node in the list is the last to notice a return.
        let lag =
            if by == (of + 1) % self.hosts.len() { self.hosts[of].machine.seen_after } else { 0 };
        let (by, of) = (&self.hosts[by], &self.hosts[of]);
        let met_since = by.process.normal_at + OTHERS_KNOW;
        match of.ended {
            _ if by.id == of.id => true,
            _ if by.is_isolated || of.is_isolated => false,
            Some(_) if of.has_announced_end => false,
            None if of.replaces.is_some() => true,
            None if of.role == Role::Waiting => false,
            None if now < of.process.since + GOSSIP_STARTS => {
                !of.has_announced_end
                    && of.former.1 >= met_since
                    && now - of.former.1 < DEATH_NOTICED
            }
            None => now >= met_since.max(of.process.normal_at + OTHERS_KNOW + lag),
            // If `by` has had no contact with `of` since its own start, it considers `of` down.
            Some(ended) => ended >= met_since && now - ended < DEATH_NOTICED,
        }
    }

    /// Returns the status of `of` in `system.cluster_status` of `by`.
    fn status(&self, by: usize, of: usize, now: Millis) -> &'static str {
        let host = &self.hosts[of];
        match host.joined {
            _ if by == of => "NORMAL",
            None => "BOOT",
            Some(joined) if now < joined + OTHERS_KNOW => "UNKNOWN",
            Some(_) => "NORMAL",
        }
    }

    /// Returns the last heartbeats that node `by` has received.
    pub fn heartbeats(&self, by: usize, now: Millis) -> Heartbeats {
        let met_since = self.hosts[by].process.normal_at;
        let heard = |(of, host): (usize, &Host)| {
            let lag = if of == by { 0 } else { GOSSIP_LAG };
            let is_known = of == by || now >= host.process.since + GOSSIP_STARTS;
            let (process, ended) = if is_known {
                (host.process, host.ended)
            } else {
                (host.former.0, Some(host.former.1))
            };
            let until = ended.unwrap_or(now).min(now - lag);
            let heartbeat = if until < met_since {
                Heartbeat { generation: 0, version: 0 }
            } else {
                let age = (until - process.since).max(0);
                Heartbeat { generation: number(process.since), version: number(age / 1000) }
            };
            (HostId(host.id), heartbeat)
        };
        self.hosts.iter().enumerate().map(heard).collect()
    }

    pub fn heartbeat_pair(&self, by: usize, now: Millis) -> HeartbeatPair {
        let (before, after) = (self.heartbeats(by, now - 5 * SECOND), self.heartbeats(by, now));
        HeartbeatPair { before, after, between: SignedDuration::from_secs(5) }
    }

    /// Returns the topology changes and repairs in progress, as the operator describes them.
    pub fn under_way(&self, now: Millis) -> Vec<String> {
        let joins = self.hosts.iter().any(|host| host.joined.is_none() && host.mode(now).is_some());
        let join = joins.then(|| "a node is joining the cluster".to_owned());
        let removal = self.removal.map(|_| "a node is leaving the cluster".to_owned());
        join.into_iter()
            .chain(removal)
            .chain(self.repair_since.map(|_| "a repair runs".to_owned()))
            .collect()
    }

    /// Lets the given node handle a request to move the topology to Raft. Returns an error if the
    /// request does permanent harm to the cluster.
    pub fn request(&mut self, to: usize, now: Millis) -> Result<(), &'static str> {
        if !self.hosts[to].is_normal(now) {
            return Err("the request has crashed a node that was starting");
        }
        if self.family == Family::V5_4 {
            return Err("this release cannot move its topology");
        }
        if self.hosts[to].has_forgotten_topology && matches!(self.topology, Topology::Done(_)) {
            self.hosts.iter_mut().for_each(|it| it.has_forgotten_topology = false);
            self.topology = Topology::Done(now);
        }
        if self.topology != Topology::NotUpgraded {
            return Ok(());
        }
        let is_refused = (0..self.hosts.len())
            .any(|of| self.hosts[of].joined.is_some() && !self.is_seen_up(to, of, now));
        let unknown: BTreeSet<usize> =
            (0..self.hosts.len()).filter(|of| self.status(to, *of, now) == "UNKNOWN").collect();
        if is_refused && unknown.is_empty() {
            return Ok(());
        }
        self.topology = Topology::Building(None);
        for of in &unknown {
            self.hosts[*of].is_left_out = true;
        }
        if unknown.is_empty() { Ok(()) } else { Err("the upgrade has left a node out") }
    }
}

fn number(value: i64) -> u64 {
    u64::try_from(value + 2_000_000).unwrap_or_default()
}
