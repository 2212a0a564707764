//! Simulates the parts of a ScyllaDB 6.0 cluster that matter when its topology moves to Raft. The
//! times between events were measured on a real cluster of release 6.0.4.

use group0_operator::{
    observe::{Database, Heartbeat, Heartbeats, HostId},
    readiness::{
        facts::{Answers, Facts, Row, Table},
        verdict::Api,
    },
};
use serde_json::{Value, json};
use std::collections::BTreeSet;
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

/// One node of the cluster.
#[derive(Clone, Debug)]
pub struct Host {
    /// The host id.
    pub id: Uuid,
    /// The current process. If the node is down, its last process.
    pub process: Process,
    /// The time at which `process` ended. `None` while it runs.
    pub ended: Option<Millis>,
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
    /// The time at which a repair began. `None` if none runs.
    pub repair_since: Option<Millis>,
}

impl Host {
    /// Creates a member that has run for a long time.
    pub fn member(number: usize) -> Self {
        Self {
            id: Uuid::from_u128(0xA000 + number as u128),
            process: Process { since: -1_000_000, normal_at: -990_000 },
            ended: None,
            former: (Process { since: -2_000_000, normal_at: -2_000_000 }, -1_000_000),
            joined: Some(-990_000),
            is_left_out: false,
            has_pod: true,
        }
    }

    /// Returns the operation mode that the REST API reports. `None` while the API is closed.
    pub fn mode(&self, now: Millis) -> Option<&'static str> {
        let mode = if now >= self.process.normal_at { "NORMAL" } else { "STARTING" };
        (self.ended.is_none() && now >= self.process.since + REST_OPENS).then_some(mode)
    }

    fn is_normal(&self, now: Millis) -> bool {
        self.mode(now) == Some("NORMAL")
    }
}

impl Cluster {
    /// Completes the move of the topology to Raft if two conditions are met. All nodes must have
    /// been up for [`UPGRADE_TAKES`], and the number of nodes must be at least the replication
    /// factor of `system_auth`.
    pub fn pass(&mut self, now: Millis) {
        let Topology::Building(since) = self.topology else { return };
        let members = self.hosts.iter().filter(|host| host.joined.is_some());
        let is_able = members.clone().count() >= self.auth_copies
            && members.clone().all(|host| host.is_normal(now));
        self.topology = match (is_able, since) {
            (false, _) => Topology::Building(None),
            (true, None) => Topology::Building(Some(now)),
            (true, Some(since)) if now - since >= UPGRADE_TAKES => Topology::Done(now),
            (true, since) => Topology::Building(since),
        };
    }

    /// Whether the gossip of node `by` considers node `of` up.
    fn is_seen_up(&self, by: usize, of: usize, now: Millis) -> bool {
        let (by, of) = (&self.hosts[by], &self.hosts[of]);
        let met_since = by.process.normal_at + OTHERS_KNOW;
        match of.ended {
            _ if by.id == of.id => true,
            None if now < of.process.since + GOSSIP_STARTS => {
                of.former.1 >= met_since && now - of.former.1 < DEATH_NOTICED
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
        join.into_iter().chain(self.repair_since.map(|_| "a repair runs".to_owned())).collect()
    }

    /// Returns the facts that the given node reports about the cluster. Heartbeats and repairs
    /// change quickly, so the caller adds them later, when the answer arrives at the operator.
    pub fn answer(&self, of: usize, now: Millis) -> Result<Database, String> {
        let host = &self.hosts[of];
        if !host.is_normal(now) {
            return Err("port 9042: connection refused".into());
        }
        let facts = Facts::read(&self.rows(of, now))?;
        let api = Api { mode: host.mode(now).map(Into::into), leader: None, complaint: None };
        Ok(Database {
            facts,
            api,
            heartbeats: None,
            under_way: self.under_way(now),
            rehearsal: None,
            details: None,
        })
    }

    fn rows(&self, of: usize, now: Millis) -> Answers {
        let host = &self.hosts[of];
        let address = |number: usize| format!("127.0.77.{}", number + 1);
        let others = || (0..self.hosts.len()).filter(|other| *other != of);
        let state = match self.topology {
            Topology::NotUpgraded => None,
            Topology::Building(_) => Some("build_coordinator_state"),
            Topology::Done(_) => Some("done"),
        };
        let mut own = vec![
            json!({"key": "group0_upgrade_state", "value": "use_post_raft_procedures"}),
            json!({"key": "raft_group0_id", "value": Uuid::from_u128(7)}),
            json!({"key": "enabled_features", "value": "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES"}),
        ];
        if state == Some("done") {
            own.push(json!({"key": "auth_version", "value": "2"}));
        }
        let peers = others().filter(|other| self.hosts[*other].joined.is_some()).map(|other| {
            json!({"peer": address(other), "rpc_address": address(other),
                "host_id": self.hosts[other].id, "data_center": "dc1"})
        });
        let statuses = (0..self.hosts.len()).map(|other| {
            json!({"peer": address(other), "host_id": self.hosts[other].id,
                "status": self.status(of, other, now), "up": self.is_seen_up(of, other, now)})
        });
        let voters = self.hosts.iter().map(
            |host| json!({"group_id": Uuid::from_u128(7), "server_id": host.id, "can_vote": true}),
        );
        let in_topology = self.hosts.iter().filter(|host| state.is_some() && !host.is_left_out);
        let class = "org.apache.cassandra.locator.SimpleStrategy";
        let copies = json!({"class": class, "replication_factor": self.auth_copies.to_string()});
        [
            (Table::Versions, vec![json!({"version": "6.0.4"})]),
            (
                Table::Local,
                vec![json!({"cluster_name": "c", "host_id": host.id,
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
            (Table::ClusterStatus, statuses.collect()),
            (Table::AuthKeyspace, vec![json!({"replication": copies})]),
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
