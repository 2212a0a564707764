//! Simulates the processes, the gossip and the system tables of a ScyllaDB cluster, in each family of
//! releases. The behaviour and the times were observed on a real cluster of release 6.0.4.

mod recovery;

use group0_operator::dialect::scylla::recovery::survivors::{Details, suggest_recovery};
use group0_operator::{
    dialect::scylla::{
        Heartbeat, Heartbeats, ScyllaNode,
        readiness::{
            facts::{Answers, Facts, Row, Table, Unread},
            may_read_cluster_status,
            verdict::Api,
        },
    },
    model::observe::HostId,
};
use group0_testkit::observed::scylla_node;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Virtual time, in milliseconds.
pub type Millis = i64;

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

/// The time from the end of that move until the state of view building is on Raft, too.
const VIEWS_TAKE: Millis = 2_000;
/// The group 0 that the cluster has at first.
pub const FORMER: Uuid = Uuid::from_u128(7);
/// A member of group 0 that the ring has lost.
const GHOST: Uuid = Uuid::from_u128(0xDEAD);
/// A new node that gossips, but never joins.
const STRANGER: Uuid = Uuid::from_u128(0xBEEF);

/// Releases that behave alike. The order is that of their age.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Family {
    /// The topology cannot move.
    V5_4,
    V6,
    /// From here on, `system.cluster_status` can abort a node.
    V2025,
    /// The state of view building must move, too, and does so only after the topology.
    V2026_1,
    /// The topology is always on Raft.
    V2026_2,
}

impl Family {
    const fn version(self) -> &'static str {
        match self {
            Self::V5_4 => "5.4.9",
            Self::V6 => "6.0.4",
            Self::V2025 => "2025.1.14",
            Self::V2026_1 => "2026.1.11",
            Self::V2026_2 => "2026.2.5",
        }
    }
}

/// The role of a process in group 0. The process reads it from its system tables when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It is a member of this group 0.
    Member(Uuid),
    /// It runs in recovery mode.
    Recovery,
    /// It looks for other nodes, to form a new group 0 with them.
    Discovering,
    /// It has no group 0 and will never get one, because its tables say that the upgrade is over.
    Stranded,
}

/// The removal of a host that is in progress.
#[derive(Clone, Copy, Debug)]
pub struct Removal {
    /// The host.
    pub host: Uuid,
    /// The node that removes it, and the process that does.
    pub by: (usize, Process),
    /// When it is removed.
    pub until: Millis,
}

/// One node of the cluster.
#[derive(Clone, Debug)]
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
}

/// A process of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    /// The time at which it started.
    pub since: Millis,
    /// The time at which it becomes `NORMAL` and opens its CQL port.
    pub normal_at: Millis,
}

/// How far the topology has moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topology {
    /// Nobody has requested the move to Raft.
    NotUpgraded,
    /// The move is in progress. All nodes have been up since this time. `None` if a node is down.
    Building(Option<Millis>),
    /// The topology has been on Raft since this time.
    Done(Millis),
}

/// A simulated cluster.
#[derive(Clone, Debug)]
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
    /// Whether group 0 has a member that is no node of the cluster.
    pub has_ghost: bool,
    /// Whether the nodes without a pod have `force_gossip_topology_changes` set.
    pub forces_gossip_elsewhere: bool,
    /// Whether a new node gossips without joining.
    pub has_stranger: bool,
    /// The time at which a repair began. `None` if none runs.
    pub repair_since: Option<Millis>,
    /// The removal in progress.
    pub removal: Option<Removal>,
    /// The hosts that were removed.
    pub removed: BTreeSet<Uuid>,
    /// The voters of each group 0 that a recovery has formed.
    pub new_groups: BTreeMap<Uuid, BTreeSet<Uuid>>,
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
        }
    }

    /// Returns the operation mode that the REST API reports. `None` while the API is closed.
    pub fn mode(&self, now: Millis) -> Option<&'static str> {
        let mode = if now >= self.process.normal_at { "NORMAL" } else { "STARTING" };
        ((self.ended.is_none() || self.is_cut_off) && now >= self.process.since + REST_OPENS)
            .then_some(mode)
    }

    /// Returns the id of the group 0 that its tables name.
    pub fn group(&self) -> Option<Uuid> {
        self.local.get("raft_group0_id")?.parse().ok()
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
            has_ghost: false,
            forces_gossip_elsewhere: false,
            has_stranger: false,
            repair_since: None,
            removal: None,
            removed: BTreeSet::new(),
            new_groups: BTreeMap::new(),
            harm: Vec::new(),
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
        let Some(ended) = host.ended.take() else { return };
        host.former = (host.process, ended);
        host.process = Process { since: now, normal_at: now + takes };
        host.role = match (host.local.get("group0_upgrade_state").map(String::as_str), host.group())
        {
            (Some("recovery"), _) => Role::Recovery,
            (_, Some(group)) => Role::Member(group),
            (None, None) => Role::Discovering,
            (Some(_), None) => Role::Stranded,
        };
        if host.role == Role::Stranded {
            self.harm.push(format!("node {of} has started without a group 0, and never gets one"));
        }
        if host.is_left_out {
            self.harm.push("a node that was left out has died at its next start".into());
        }
    }

    /// Returns the hosts that were not removed, by their numbers.
    pub fn members(&self) -> impl Iterator<Item = (usize, &Host)> + Clone {
        self.hosts.iter().enumerate().filter(|(_, host)| !self.removed.contains(&host.id))
    }

    /// Whether the move reads more replicas of `system_distributed` than can exist.
    pub fn lacks_distributed_nodes(&self) -> bool {
        self.hosts.len() > 2 && self.distributed_copies > self.hosts.len()
    }

    /// Completes the move of the topology to Raft once all nodes have been up for [`UPGRADE_TAKES`].
    /// The move waits for every member of group 0, and for every replica of two keyspaces.
    pub fn pass(&mut self, now: Millis) {
        self.continue_recovery(now);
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
        let (by, of) = (&self.hosts[by], &self.hosts[of]);
        let met_since = by.process.normal_at + OTHERS_KNOW;
        match of.ended {
            _ if by.id == of.id => true,
            _ if by.is_isolated || of.is_isolated => false,
            Some(_) if of.has_announced_end => false,
            None if now < of.process.since + GOSSIP_STARTS => {
                !of.has_announced_end
                    && of.former.1 >= met_since
                    && now - of.former.1 < DEATH_NOTICED
            }
            None => now >= met_since.max(of.process.normal_at + OTHERS_KNOW),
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

    /// Returns the topology changes and repairs in progress, as the operator describes them.
    pub fn under_way(&self, now: Millis) -> Vec<String> {
        let joins = self.hosts.iter().any(|host| host.joined.is_none() && host.mode(now).is_some());
        let join = joins.then(|| "a node joins the cluster".to_owned());
        let removal = self.removal.map(|_| "a node leaves the cluster".to_owned());
        join.into_iter()
            .chain(removal)
            .chain(self.repair_since.map(|_| "a repair runs".to_owned()))
            .collect()
    }

    /// Returns the facts that the given node reports about the cluster. Heartbeats and repairs
    /// change quickly, so the caller adds them later, when the answer arrives at the operator.
    ///
    /// The REST API of a node without a pod is out of reach. `is_rash` reads `system.cluster_status`
    /// whatever the client's rule says. The outer error is the harm that the reading has done.
    pub fn answer(
        &self,
        of: usize,
        now: Millis,
        is_rash: bool,
    ) -> Result<Result<ScyllaNode, String>, &'static str> {
        let host = &self.hosts[of];
        if !host.is_normal(now) || host.is_isolated {
            return Ok(Err("port 9042: connection refused".into()));
        }
        let mut answers = self.rows(of, now);
        let mut gossip = answers.remove(&Table::Gossip).unwrap();
        let is_on_raft = matches!(self.topology, Topology::Done(_));
        if self.family >= Family::V2025 && host.has_pod {
            let stranger = json!({"peer": "127.0.77.99", "host_id": STRANGER, "status": "UNKNOWN", "up": true});
            gossip.extend(self.has_stranger.then(|| row(stranger)));
            answers.insert(Table::Gossip, gossip.clone());
        }
        if is_rash || may_read_cluster_status(&answers, &Unread::new()) {
            if self.family >= Family::V2025 && is_on_raft && self.has_stranger {
                return Err("reading system.cluster_status has aborted a node");
            }
            answers.insert(Table::ClusterStatus, gossip);
        }
        let facts = Facts::read(&answers).unwrap();
        let mode = host.mode(now).filter(|_| host.has_pod);
        let api = Api { mode: mode.map(Into::into), ..Api::default() };
        let (under_way, details) =
            (self.under_way(now), suggest_recovery(&facts).then(Details::default));
        let sequence = number(now);
        Ok(Ok(ScyllaNode { sequence, api, under_way, details, ..scylla_node(facts) }))
    }

    fn rows(&self, of: usize, now: Millis) -> Answers {
        let host = &self.hosts[of];
        let address = |number: usize| format!("127.0.77.{}", number + 1);
        let others = || self.members().map(|(other, _)| other).filter(|other| *other != of);
        let state = match self.topology {
            _ if host.has_forgotten_topology => None,
            Topology::NotUpgraded => None,
            Topology::Building(_) => Some("build_coordinator_state"),
            Topology::Done(_) => Some("done"),
        };
        let mut own: Vec<_> =
            host.local.iter().map(|(key, value)| json!({"key": key, "value": value})).collect();
        own.push(
            json!({"key": "enabled_features", "value": "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES"}),
        );
        own.push(json!({"key": "group0_schema_version", "value": Uuid::from_u128(9)}));
        if let Topology::Done(at) = self.topology {
            own.push(json!({"key": "auth_version", "value": "2"}));
            own.push(json!({"key": "service_level_version", "value": "2"}));
            if self.family >= Family::V2025 && now >= at + VIEWS_TAKE {
                own.push(json!({"key": "view_builder_version", "value": "20"}));
            }
        }
        let peers = others().filter(|other| self.hosts[*other].joined.is_some()).map(|other| {
            json!({"peer": address(other), "rpc_address": address(other),
                "host_id": self.hosts[other].id, "data_center": "dc1"})
        });
        let statuses = self.members().map(|(other, _)| {
            json!({"peer": address(other), "host_id": self.hosts[other].id,
                "status": self.status(of, other, now), "up": self.is_seen_up(of, other, now)})
        });
        let former =
            || self.hosts.iter().map(|host| host.id).chain(self.has_ghost.then_some(GHOST));
        let (group, servers) = match host.role {
            Role::Member(FORMER) => (FORMER, former().collect()),
            Role::Member(group) => (group, self.new_groups[&group].clone()),
            _ => (FORMER, BTreeSet::new()),
        };
        let voters = servers
            .iter()
            .map(|id| json!({"group_id": group, "server_id": id, "can_vote": *id != GHOST}));
        let in_topology = self.hosts.iter().filter(|it| state == Some("done") && !it.is_left_out);
        let copies = |keyspace: &str, copies: usize| {
            let class = "org.apache.cassandra.locator.SimpleStrategy";
            let replication = json!({"class": class, "replication_factor": copies.to_string()});
            json!({"keyspace_name": keyspace, "replication": replication})
        };
        let forces = (self.forces_gossip_elsewhere && !host.has_pod).to_string();
        [
            (Table::Versions, vec![json!({"version": self.family.version()})]),
            (
                Table::Local,
                vec![json!({"cluster_name": "c", "host_id": host.id, "broadcast_address": address(of),
                "data_center": "dc1", "schema_version": Uuid::from_u128(9)})],
            ),
            (Table::Peers, peers.collect()),
            (Table::ScyllaLocal, own),
            (
                Table::TopologyState,
                state.map(|it| json!({"upgrade_state": it})).into_iter().collect(),
            ),
            (
                Table::TopologyNodes,
                in_topology
                    .map(|host| json!({"host_id": host.id, "node_state": "normal"}))
                    .collect(),
            ),
            (Table::RaftState, voters.collect()),
            (Table::Gossip, statuses.collect()),
            (Table::Config, vec![json!({"name": "force_gossip_topology_changes", "value": forces})]),
            (
                Table::AuthKeyspace,
                vec![
                    copies("system_auth", self.auth_copies),
                    copies("system_distributed", self.distributed_copies),
                ],
            ),
        ]
        .into_iter()
        .map(|(table, rows)| (table, rows.into_iter().map(row).collect()))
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

fn row(value: Value) -> Row {
    if let Value::Object(row) = value { row } else { Row::new() }
}

fn number(value: i64) -> u64 {
    u64::try_from(value + 2_000_000).unwrap_or_default()
}
