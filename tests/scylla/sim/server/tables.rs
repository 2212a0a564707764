//! Simulates the rows of a node's system tables, which the operator's own code reads.

use super::{
    Cluster, FORMER, Family, Millis, Role, Topology, leader,
    machine::{GOSSIP_KEY, RAFT_KEY},
    number,
};
use group0_operator::testing::scylla::{
    ScyllaNode,
    facts::{
        node::{Answers, Facts, Row, Table, Unread},
        safe_reading::may_read_cluster_status,
    },
    readiness::verdict::Api,
    recovery::survivors::{Details, suggest_recovery},
};
use group0_testkit::observed::scylla_node;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The time from the end of that move until the state of view building is on Raft, too.
const VIEWS_TAKE: Millis = 2_000;
/// A member of group 0 that the ring has lost.
const GHOST: Uuid = Uuid::from_u128(0xDEAD);
/// A new node that gossips, but never joins.
const STRANGER: Uuid = Uuid::from_u128(0xBEEF);

impl Cluster {
    pub fn has_moved_views(&self, now: Millis) -> bool {
        let Topology::Done(at) = self.topology else { return false };
        self.hosts.iter().all(|it| it.machine.release.unwrap_or(self.family) >= Family::V6_2)
            && now >= at.max(self.views_possible_at.unwrap_or(at)) + VIEWS_TAKE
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
        let has_rest = host.has_pod && !self.hides_rest;
        if self.family >= Family::V2025 && has_rest {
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
        let awaits_restart =
            host.role == Role::Discovering && host.local.values().any(|it| it == "recovery");
        let facts = Facts { awaits_restart, ..Facts::read(&answers).unwrap() };
        let mode = host.mode(now).filter(|_| has_rest);
        let api = Api { mode: mode.map(Into::into), ..Api::default() };
        let (under_way, details) =
            (self.under_way(now), suggest_recovery(&facts).then(Details::default));
        let sequence = number(now);
        Ok(Ok(ScyllaNode { sequence, api, under_way, details, ..scylla_node(facts) }))
    }

    fn features(&self) -> String {
        let raft = if self.has_raft_feature == Some(true) {
            "SUPPORTS_RAFT_CLUSTER_MANAGEMENT,"
        } else {
            ""
        };
        format!("{raft}SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES")
    }

    fn rows(&self, of: usize, now: Millis) -> Answers {
        let host = &self.hosts[of];
        let address = |number: usize| self.hosts[number].address();
        let others = || self.members().map(|(other, _)| other).filter(|other| *other != of);
        let state = match self.topology {
            _ if host.has_forgotten_topology => None,
            Topology::NotUpgraded => None,
            Topology::Building(_) => Some("build_coordinator_state"),
            Topology::Done(_) => Some("done"),
        };
        let mut own: Vec<_> =
            host.local.iter().map(|(key, value)| json!({"key": key, "value": value})).collect();
        own.push(json!({"key": "enabled_features", "value": self.features()}));
        if !self.lacks_schema_version {
            own.push(json!({"key": "group0_schema_version", "value": Uuid::from_u128(9)}));
        }
        if let Topology::Done(_) = self.topology {
            own.push(json!({"key": "auth_version", "value": "2"}));
            own.push(json!({"key": "service_level_version", "value": "2"}));
            if self.has_moved_views(now) {
                own.push(json!({"key": "view_builder_version", "value": "20"}));
            }
        }
        let peers = others().filter(|other| self.hosts[*other].joined.is_some()).map(|other| {
            json!({"peer": address(other), "rpc_address": address(other),
                "host_id": self.hosts[other].id, "data_center": "dc1", "rack": self.hosts[other].machine.rack()})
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
        let takes_part = |id: &Uuid| self.hosts.iter().any(|it| it.id == *id && it.votes());
        let voters = servers
            .iter()
            .map(|id| json!({"group_id": group, "server_id": id, "can_vote": takes_part(id)}));
        let in_topology = self.members().filter(|(_, it)| state == Some("done") && !it.is_left_out);
        let excluded = (group != FORMER || self.founded.is_none()).then_some(&self.excluded);
        let copies = |keyspace: &str, copies: usize| {
            let class = "org.apache.cassandra.locator.SimpleStrategy";
            let replication = json!({"class": class, "replication_factor": copies.to_string()});
            json!({"keyspace_name": keyspace, "replication": replication})
        };
        let forces = ((self.forces_gossip_elsewhere && !host.has_pod)
            || host.machine.loaded.contains_key(GOSSIP_KEY))
        .to_string();
        let authenticator =
            if self.needs_login { "PasswordAuthenticator" } else { "AllowAllAuthenticator" };
        let config = [
            (GOSSIP_KEY, json!(forces)),
            (RAFT_KEY, json!(host.machine.loaded.get(RAFT_KEY))),
            (leader::KEY, json!(host.key)),
            ("authenticator", json!(authenticator)),
        ];
        [
            (Table::Versions, vec![json!({"version": host.machine.release.unwrap_or(self.family).version()})]),
            (
                Table::Local,
                vec![json!({"cluster_name": "c", "host_id": host.id, "broadcast_address": address(of),
                "data_center": "dc1", "rack": host.machine.rack(), "schema_version": host.log.history()})],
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
                    .map(|(_, host)| json!({"host_id": host.id, "node_state": "normal"}))
                    .collect(),
            ),
            (Table::RaftState, voters.collect()),
            (Table::Gossip, statuses.collect()),
            (Table::Config, config.map(|(name, value)| json!({"name": name, "value": value})).into()),
            (Table::TopologyExcluded, vec![json!({"ignore_nodes": excluded})]),
            (Table::RaftLog, vec![json!({"group_id": group, "commit_idx": host.log.committed})]),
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
}

fn row(value: Value) -> Row {
    if let Value::Object(row) = value { row } else { Row::new() }
}
