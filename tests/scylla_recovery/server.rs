//! Simulates the parts of a ScyllaDB 6.0 cluster that matter after the loss of its majority. These
//! are the system tables of each node, the mode in which its process runs, and the removal of
//! hosts. The behaviour and the times were observed on a real cluster of release 6.0.4.

use group0_operator::{
    observe::Database,
    quorum_loss::survivors::{Details, suggest_recovery},
    readiness::{
        facts::{Facts, Member, Progress},
        verdict::Api,
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Virtual time, in milliseconds.
pub type Millis = i64;

/// The time from the death of a process until the gossip of other nodes reports it.
pub const DEATH_NOTICED: Millis = 21_500;
/// The time from the moment at which a node is up until the other nodes know this.
const START_NOTICED: Millis = 1_000;
/// The group 0 that the cluster has at first.
pub const FORMER: Uuid = Uuid::from_u128(7);

/// The role of a process in group 0. The process reads it from its system tables when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// It is a member of this group 0.
    Member(Uuid),
    /// It runs in recovery mode.
    Recovery,
    /// It looks for other nodes, to form a new group 0 with them.
    Discovering,
    /// It has no group 0 and will never get one, because its tables say that the upgrade is over.
    Stranded,
}

/// One node.
#[derive(Clone, Debug)]
pub struct Node {
    /// The host id.
    pub id: Uuid,
    /// The rows of `system.scylla_local`.
    pub local: BTreeMap<String, String>,
    /// Whether `system.topology` says that the topology is on Raft.
    pub has_topology: bool,
    /// The number of the present process, or of the last one.
    pub process: u64,
    /// When the process serves clients. `None` while it does not run.
    pub up_at: Option<Millis>,
    /// When the last process ended, and whether it announced that.
    pub ended: (Millis, bool),
    /// The role of the process in group 0.
    pub mode: Mode,
    /// The members of the cluster, as this node knows them.
    pub members: BTreeSet<Uuid>,
    /// Whether the other nodes cannot reach it.
    pub is_cut_off: bool,
}

/// The removal of a host that is in progress.
#[derive(Clone, Copy, Debug)]
pub struct Removal {
    /// The host.
    pub host: Uuid,
    /// The node that removes it, and the process that does.
    pub by: (usize, u64),
    /// When it is removed.
    pub until: Millis,
}

/// A simulated cluster.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// Its nodes.
    pub nodes: Vec<Node>,
    /// The removal in progress.
    pub removal: Option<Removal>,
    /// The voters of each group 0.
    pub voters: BTreeMap<Uuid, BTreeSet<Uuid>>,
    /// The harm that was done.
    pub harm: Vec<String>,
}

impl Node {
    fn new(id: Uuid, members: &BTreeSet<Uuid>, is_on_raft: bool) -> Self {
        let row = |key: &str, value: &str| (key.to_owned(), value.to_owned());
        Self {
            id,
            local: BTreeMap::from([
                row("group0_upgrade_state", "use_post_raft_procedures"),
                row("raft_group0_id", &FORMER.to_string()),
            ]),
            has_topology: is_on_raft,
            process: 1,
            up_at: Some(-1_000_000),
            ended: (-2_000_000, true),
            mode: Mode::Member(FORMER),
            members: members.clone(),
            is_cut_off: false,
        }
    }

    /// Whether the process serves clients.
    pub fn is_up(&self, now: Millis) -> bool {
        self.up_at.is_some_and(|at| at <= now)
    }

    fn state(&self) -> Option<&str> {
        self.local.get("group0_upgrade_state").map(String::as_str)
    }

    /// Returns the id of the group 0 that the tables name.
    pub fn group(&self) -> Option<Uuid> {
        self.local.get("raft_group0_id")?.parse().ok()
    }
}

impl Cluster {
    /// Creates a cluster that has run for a long time.
    pub fn new(nodes: usize, is_on_raft: bool) -> Self {
        let ids: BTreeSet<_> = (0..nodes).map(|it| Uuid::from_u128(0xA000 + it as u128)).collect();
        let nodes = ids.iter().map(|id| Node::new(*id, &ids, is_on_raft)).collect();
        let voters = BTreeMap::from([(FORMER, ids)]);
        Self { nodes, removal: None, voters, harm: Vec::new() }
    }

    /// Ends the process of a node. `announced` says whether the node tells the other nodes before.
    pub fn stop(&mut self, of: usize, announced: bool, now: Millis) {
        let node = &mut self.nodes[of];
        if node.up_at.take().is_some() {
            node.ended = (now, announced);
        }
    }

    /// Starts a node, which serves clients after this time.
    pub fn start(&mut self, of: usize, takes: Millis, now: Millis) {
        let node = &mut self.nodes[of];
        if node.up_at.is_some() {
            return;
        }
        node.process += 1;
        node.up_at = Some(now + takes);
        node.mode = match (node.state(), node.group()) {
            (Some("recovery"), _) => Mode::Recovery,
            (_, Some(group)) => Mode::Member(group),
            (None, None) => Mode::Discovering,
            (Some(_), None) => Mode::Stranded,
        };
        if node.mode == Mode::Stranded {
            self.harm.push(format!("node {of} has started without a group 0, and never gets one"));
        }
    }

    /// Lets the cluster continue until `now`: ends the removal, and forms the new group 0.
    pub fn pass(&mut self, now: Millis) {
        if let Some(Removal { host, by: (by, process), until }) = self.removal {
            if !self.nodes[by].is_up(now) || self.nodes[by].process != process {
                self.removal = None;
            } else if until <= now {
                self.removal = None;
                for node in &mut self.nodes {
                    node.members.remove(&host);
                }
            }
        }
        self.discover(now);
    }

    /// Forms the new group 0 when every member looks for one, or lets the last ones join it.
    fn discover(&mut self, now: Millis) {
        let is_searching = |node: &&Node| node.mode == Mode::Discovering && node.is_up(now);
        let Some(first) = self.nodes.iter().find(is_searching) else { return };
        let members = first.members.clone();
        let others: Vec<_> = self.nodes.iter().filter(|node| members.contains(&node.id)).collect();
        let is_former =
            |node: &&Node| node.mode == Mode::Member(FORMER) && node.is_up(now) && !node.is_cut_off;
        if let Some(former) = others.iter().copied().find(is_former) {
            let text =
                format!("{} is still in the former group 0 while others form a new one", former.id);
            self.harm.push(text);
            return;
        }
        let is_ready = |node: &&Node| {
            let joins = matches!(node.mode, Mode::Discovering | Mode::Member(_));
            joins && node.is_up(now) && !node.is_cut_off
        };
        if !others.iter().copied().all(|node| is_ready(&node)) {
            return;
        }
        let known = others.iter().find_map(|node| match node.mode {
            Mode::Member(group) => Some(group),
            _ => None,
        });
        let group = known.unwrap_or_else(|| Uuid::from_u128(0xB000 + self.voters.len() as u128));
        self.voters.insert(group, members.clone());
        for node in self.nodes.iter_mut().filter(|node| members.contains(&node.id)) {
            node.mode = Mode::Member(group);
            node.local.insert("raft_group0_id".into(), group.to_string());
            node.local.insert("group0_upgrade_state".into(), "use_post_raft_procedures".into());
        }
    }

    /// Whether the gossip of node `by` considers node `of` up.
    pub fn is_seen_up(&self, by: usize, of: usize, now: Millis) -> bool {
        let (by, of) = (&self.nodes[by], &self.nodes[of]);
        if by.id == of.id {
            return true;
        }
        if of.is_cut_off || by.is_cut_off {
            return false;
        }
        let met_since = by.up_at.unwrap_or(now) + START_NOTICED;
        match of.up_at {
            Some(at) if at + START_NOTICED <= now => met_since <= now,
            _ => {
                let (at, announced) = of.ended;
                !announced && at >= met_since && now - at < DEATH_NOTICED
            }
        }
    }

    /// Returns the answer of a node to the operator.
    pub fn answer(&self, of: usize, now: Millis) -> Result<Database, String> {
        let node = &self.nodes[of];
        if !node.is_up(now) || node.is_cut_off {
            return Err("port 9042: connection refused".into());
        }
        let members = self.nodes.iter().enumerate().filter(|(_, it)| node.members.contains(&it.id));
        let member = |(other, it): (usize, &Node)| Member {
            peer: address(other),
            host_id: Some(it.id),
            status: "NORMAL".into(),
            up: self.is_seen_up(of, other, now),
        };
        let schema = match node.state() {
            None => Progress::NotYet,
            Some("recovery") => Progress::Recovery,
            Some(_) => Progress::Raft,
        };
        let stored_topology = if node.has_topology { Progress::Raft } else { Progress::NotYet };
        let is_in_recovery = schema == Progress::Recovery;
        let voters = match node.mode {
            Mode::Member(group) => self.voters.get(&group).cloned().unwrap_or_default(),
            _ => BTreeSet::new(),
        };
        let facts = Facts {
            cluster: "c".into(),
            host_id: node.id,
            data_center: "dc1".into(),
            rack: Some("r1".into()),
            version: "6.0.4".into(),
            schema_version: Some(Uuid::from_u128(9)),
            topology: if is_in_recovery { Progress::Recovery } else { stored_topology.clone() },
            stored_topology,
            schema,
            auth: Progress::Raft,
            views: Progress::Absent,
            can_upgrade_topology: true,
            group: node.group(),
            voters,
            members: members.map(member).collect(),
            ..Facts::default()
        };
        let api = Api { mode: Some("NORMAL".into()), ..Api::default() };
        let details = suggest_recovery(&facts).then(Details::default);
        let under_way = self.removal.iter().map(|_| "a node leaves the cluster".into()).collect();
        Ok(Database { facts, api, heartbeats: None, under_way, rehearsal: None, details })
    }

    /// Runs a CQL statement of a recovery on a node.
    pub fn execute(&mut self, of: usize, statement: &str) {
        let node = &mut self.nodes[of];
        let is_new = matches!(node.mode, Mode::Member(group) if group != FORMER);
        let quoted: Vec<_> = statement.split('\'').skip(1).step_by(2).map(str::to_owned).collect();
        match (statement.split(' ').next(), quoted.as_slice()) {
            (Some("DELETE"), [partition]) if statement.starts_with("DELETE FROM") => {
                if is_new {
                    self.harm.push(format!("{statement} on node {of}, which has recovered"));
                } else if partition == "topology" {
                    node.has_topology = false;
                }
            }
            (Some("UPDATE"), [value, key, seen]) => {
                if node.local.get(key) == Some(seen) {
                    node.local.insert(key.clone(), value.clone());
                    if is_new {
                        self.harm.push(format!("node {of} would leave the new group 0"));
                    }
                }
            }
            (Some("UPDATE"), [value, key]) if statement.ends_with("IF value = null") => {
                if !node.local.contains_key(key) {
                    node.local.insert(key.clone(), value.clone());
                }
            }
            (Some("DELETE"), [key, seen]) => {
                if node.local.get(key) == Some(seen) {
                    node.local.remove(key);
                }
            }
            _ => self.harm.push(format!("no node understands: {statement}")),
        }
    }

    /// Handles the request to remove a host. Returns the reason of the node if it refuses.
    pub fn remove(
        &mut self,
        by: usize,
        host: Uuid,
        ignore: &[Uuid],
        takes: Millis,
        now: Millis,
    ) -> Result<(), &'static str> {
        let node = &self.nodes[by];
        if node.mode != Mode::Recovery {
            self.harm
                .push(format!("the removal hangs on node {by}, which is not in recovery mode"));
            return Err("no answer");
        }
        if self.removal.is_some() {
            return Err("Operation removenode is in progress, try again");
        }
        if !node.members.contains(&host) {
            return Ok(());
        }
        if ignore.iter().any(|other| !node.members.contains(other)) {
            return Err("Host ID not found in the cluster");
        }
        let is_known = |id: Uuid| node.members.contains(&id);
        let is_up = |of: usize| self.is_seen_up(by, of, now);
        let at = |id: Uuid| self.nodes.iter().position(|node| node.id == id);
        if at(host).is_some_and(is_up) {
            return Err("the node being removed is alive");
        }
        let is_needed = |(of, other): (usize, &Node)| {
            is_known(other.id) && other.id != host && !ignore.contains(&other.id) && !is_up(of)
        };
        if self.nodes.iter().enumerate().any(is_needed) {
            return Err("nodes needed for removenode operation are down");
        }
        self.removal = Some(Removal { host, by: (by, node.process), until: now + takes });
        Ok(())
    }
}

fn address(of: usize) -> std::net::IpAddr {
    std::net::Ipv4Addr::new(127, 0, 0, u8::try_from(of + 1).unwrap_or(u8::MAX)).into()
}
