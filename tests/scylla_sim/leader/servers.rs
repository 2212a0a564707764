//! Simulates what the servers of 2026.1 do in a recovery with `recovery_leader`. Each kind of harm
//! was seen on a real server.

use crate::server::Millis;
use group0_operator::dialect::scylla::{
    ScyllaNode,
    placement::{Placement, Range, TabletTable},
    readiness::facts::{Facts, Member, Migration, Peer},
    recovery::{losses::Replication, rehearsal::Rehearsal, survivors::Details},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
};
use uuid::Uuid;

/// The group 0 that has lost its majority.
pub const FORMER: Uuid = time_id(1);
/// The time without a change after which the operator's client calls a log at rest.
const AT_REST: Millis = 10_000;

/// Returns an id that contains this time.
pub const fn time_id(time: u32) -> Uuid {
    Uuid::from_fields(time, 0, 0x11f0, &[0x80; 8])
}

/// A node. Its place in [`Servers::nodes`] is the ordinal of its pod.
#[derive(Clone, Debug, Default)]
pub struct Node {
    pub id: Uuid,
    /// When its process serves CQL. `None` while it is down.
    pub serves_at: Option<Millis>,
    /// Whether its process has yet to read its settings and tables.
    is_booting: bool,
    /// The group id in its tables.
    pub stored: Option<Uuid>,
    /// `recovery_leader` in its process.
    pub key: Option<Uuid>,
    /// The entries of the former group that it has stored, and those that it has applied.
    pub committed: u32,
    pub applied: u32,
    /// The time that it needs to apply one entry, and when it last did.
    pub pace: Millis,
    applied_at: Millis,
    pub has_former_log: bool,
    /// The host whose tablets it rebuilds.
    pub replaces: Option<Uuid>,
    /// Whether its disk is empty.
    is_empty: bool,
}

/// A group 0 that a recovery has founded.
#[derive(Clone, Debug)]
pub struct Group {
    pub id: Uuid,
    pub founder: Uuid,
    /// The entries of the former group that the founder had applied.
    base: u32,
    pub members: BTreeSet<Uuid>,
    pub topology: BTreeSet<Uuid>,
    pub excluded: BTreeSet<Uuid>,
    pub tablets: Vec<Vec<Uuid>>,
}

pub struct Servers {
    pub nodes: Vec<Node>,
    /// The `scylla.yaml` of all pods.
    pub settings: BTreeMap<String, Uuid>,
    pub former: Group,
    pub new: Option<Group>,
    pub harm: Vec<String>,
}

impl Node {
    pub fn member(ordinal: usize) -> Self {
        let (id, stored) = (Uuid::from_u128(0xA000 + ordinal as u128), Some(FORMER));
        Self { id, stored, serves_at: Some(-1), has_former_log: true, ..Self::default() }
    }

    pub fn empty(id: Uuid) -> Self {
        Self { id, is_empty: true, ..Self::default() }
    }

    pub fn serves(&self, now: Millis) -> bool {
        self.serves_at.is_some_and(|at| at <= now) && !self.is_booting && self.replaces.is_none()
    }

    pub const fn start(&mut self, serves_at: Millis) {
        (self.serves_at, self.is_booting) = (Some(serves_at), true);
    }
}

impl Servers {
    pub fn new(nodes: Vec<Node>, tablets: Vec<Vec<Uuid>>) -> Self {
        let members: BTreeSet<_> = nodes.iter().map(|node| node.id).collect();
        let (topology, excluded, founder) = (members.clone(), BTreeSet::new(), nodes[0].id);
        let former = Group { id: FORMER, founder, base: 0, members, topology, excluded, tablets };
        Self { nodes, settings: BTreeMap::new(), former, new: None, harm: Vec::new() }
    }

    /// Lets the nodes start, apply entries and rebuild. A rebuild that begins now takes `rebuild`.
    pub fn pass(&mut self, now: Millis, rebuild: Millis) {
        for of in 0..self.nodes.len() {
            let node = &mut self.nodes[of];
            if node.serves_at.is_none_or(|at| at > now) {
                continue;
            }
            if node.is_booting {
                self.boot(of, now, rebuild);
            } else if let Some((lost, new)) = node.replaces.take().zip(self.new.as_mut()) {
                let replicas = new.tablets.iter_mut().flatten();
                replicas.filter(|host| **host == lost).for_each(|host| *host = node.id);
            } else if node.applied < node.committed && now - node.applied_at >= node.pace {
                (node.applied, node.applied_at) = (node.applied + 1, now);
            }
        }
    }

    /// A node that cannot start yet tries again.
    fn boot(&mut self, of: usize, now: Millis, rebuild: Millis) {
        let key = self.settings.get("recovery_leader").copied();
        let founder = self.new.as_ref().map(|new| new.founder);
        let founder_serves = self.nodes.iter().any(|it| Some(it.id) == founder && it.serves(now));
        let node = &mut self.nodes[of];
        match (node.stored, key, &mut self.new) {
            _ if node.is_empty => return self.replace(of, now + rebuild),
            (Some(_), _, Some(new)) if new.excluded.contains(&node.id) => node.serves_at = None,
            (Some(_), ..) => {}
            (None, None, _) => return,
            (None, Some(leader), new) if leader == node.id => {
                if new.as_ref().is_some_and(|it| it.members.contains(&leader)) {
                    self.harm.push("the leader has founded a third group".into());
                }
                let id = time_id(u32::try_from(now).unwrap() + 2);
                let (members, former) = ([leader].into(), self.former.clone());
                *new = Some(Group { id, founder: leader, base: node.applied, members, ..former });
                (node.stored, node.committed) = (Some(id), node.applied);
            }
            (None, _, Some(new)) if key == founder => {
                if !founder_serves {
                    return;
                }
                if node.applied > new.base {
                    self.harm.push(format!("node {of} is ahead of the leader: the schema splits"));
                }
                node.applied = node.applied.max(new.base);
                (node.stored, node.committed) = (Some(new.id), node.applied);
                new.members.insert(node.id);
            }
            (None, ..) => self.harm.push(format!("node {of} has started before the leader")),
        }
        (node.key, node.is_booting, node.applied_at) = (key, false, now);
    }

    fn replace(&mut self, of: usize, rebuilt_at: Millis) {
        let lost = self.settings.get("replace_node_first_boot").copied();
        let runs =
            |host: &Uuid| self.nodes.iter().any(|it| it.id == *host && it.serves_at.is_some());
        let Some((new, lost)) =
            self.new.as_ref().zip(lost).filter(|(new, it)| new.topology.contains(it))
        else {
            return self.harm.push(format!("the empty node {of} replaces no member"));
        };
        let is_required = |host: &&Uuid| **host != lost && !new.excluded.contains(host);
        if self.settings.contains_key("recovery_leader") {
            return self.harm.push(format!("the new node {of} has recovery_leader, and ends"));
        } else if !new.topology.iter().filter(is_required).all(runs) {
            return self
                .harm
                .push(format!("the new node {of} is rejected: required nodes are dead"));
        }
        let (node, new) = (&mut self.nodes[of], self.new.as_mut().unwrap());
        new.topology.remove(&lost);
        new.topology.insert(node.id);
        new.members.insert(node.id);
        let (id, serves_at, stored) = (node.id, Some(rebuilt_at), Some(new.id));
        *node = Node {
            id,
            serves_at,
            stored,
            replaces: Some(lost),
            applied: new.base,
            ..Node::default()
        };
    }

    /// Runs a statement of a recovery.
    pub fn execute(&mut self, of: usize, statement: &str) {
        let node = &mut self.nodes[of];
        if statement.starts_with("DELETE value FROM system.scylla_local") {
            let expected = statement.split_once("IF value = ").map(|(_, it)| it.trim_matches('\''));
            if expected.is_none_or(|it| it.parse().ok() == node.stored) {
                node.stored = None;
            }
        } else if statement.starts_with("UPDATE system.config") {
            node.key = None;
        } else if statement.starts_with("DELETE FROM system.raft") {
            node.has_former_log &= !statement.contains("system.raft ");
            if node.stored == Some(FORMER) || !statement.ends_with(&FORMER.to_string()) {
                self.harm.push(format!("node {of} has lost the log of its own group"));
            }
        } else if statement != "TRUNCATE system.discovery" {
            self.harm.push(format!("no node understands: {statement}"));
        }
    }

    pub fn group_of(&self, node: &Node) -> &Group {
        self.new.as_ref().filter(|new| new.members.contains(&node.id)).unwrap_or(&self.former)
    }

    /// Returns what the operator's client reads from a node.
    pub fn answer(&self, of: usize, now: Millis) -> Option<ScyllaNode> {
        let node = Some(&self.nodes[of]).filter(|node| node.serves(now))?;
        let group = self.group_of(node);
        let address =
            |host: &Uuid| IpAddr::from([127, 0, host.as_bytes()[14], host.as_bytes()[15]]);
        let member = |host: &Uuid| {
            let up = self
                .nodes
                .iter()
                .any(|it| it.id == *host && (it.serves(now) || it.replaces.is_some()));
            Member { peer: address(host), host_id: Some(*host), status: "NORMAL".into(), up }
        };
        let peer = |host: &Uuid| {
            let (data_center, rack) = (Some("dc1".into()), Some("r1".into()));
            Peer { peer: address(host), rpc_address: None, host_id: Some(*host), data_center, rack }
        };
        let peers = group.topology.iter().filter(|host| **host != node.id);
        let facts = Facts {
            cluster: "c".into(),
            host_id: node.id,
            data_center: "dc1".into(),
            rack: Some("r1".into()),
            version: "2026.1.11".into(),
            schema_version: Some(time_id(node.applied)),
            schema: Migration::Raft,
            topology: Migration::Raft,
            stored_topology: Migration::Raft,
            auth: Migration::Raft,
            views: Migration::Raft,
            service_levels: Migration::Raft,
            group0_versioning: Migration::Raft,
            group: node.stored,
            voters: node.stored.map(|_| group.members.clone()).unwrap_or_default(),
            commit_index: node.stored.map(|_| node.committed.into()),
            in_topology: group.topology.clone(),
            peers: peers.map(peer).collect(),
            members: group.topology.iter().map(member).collect(),
            excluded: &group.excluded & &group.topology,
            recovery_leader: node.key,
            ..Facts::default()
        };
        Some(ScyllaNode {
            sequence: now.unsigned_abs(),
            rehearsal: Some(Rehearsal { role: None, has_tablets: Ok(true) }),
            details: Some(details(node, group, now)),
            ..group0_testkit::observed::scylla_node(facts)
        })
    }
}

/// Returns the last token of the tablet with this number, of [`TABLETS`].
pub fn last_token(number: usize) -> i64 {
    i64::MAX.wrapping_add((i64::try_from(number).unwrap() + 1).wrapping_mul(1 << 61))
}

/// The number of tablets of the only table.
pub const TABLETS: usize = 8;

fn details(node: &Node, group: &Group, now: Millis) -> Details {
    let copies = [("dc1".into(), group.tablets[0].len().to_string())].into();
    let keyspaces = BTreeMap::from([("shop".into(), Replication::read(&copies))]);
    let history = Some(time_id(node.applied));
    let range = |(number, hosts): (usize, &Vec<_>)| Range {
        last: last_token(number),
        replicas: hosts.clone(),
    };
    let tablets = group.tablets.iter().enumerate().map(range).collect();
    let table = TabletTable {
        keyspace: "shop".into(),
        name: "rows".into(),
        tablets,
        ..TabletTable::default()
    };
    let placement = Placement {
        history,
        keyspaces: keyspaces.clone(),
        tables: vec![table],
        ..Placement::default()
    };
    let logs = node.has_former_log.then_some(FORMER).into_iter().chain(node.stored);
    Details {
        keyspaces,
        has_tablets: true,
        committed: logs.map(|group| (group, node.committed.into())).collect(),
        history,
        is_at_rest: Some(now - node.applied_at >= AT_REST),
        placement: Some(Arc::new(placement)),
        ..Details::default()
    }
}
