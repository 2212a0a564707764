//! Reads the rows of a node's tables into [`Facts`] about the node and its cluster.

pub use super::{
    questions::{Answers, QUESTIONS, Query, Row, Table, Unread, all, question},
    rows::{Member, Peer},
};

use super::{
    copy_on_write::CopyOnWrite,
    hosts::{self, Hosts},
    rows::{self, HOSTS_MAX, Local, Server, Setting, TopologyNode, at_most, kept, one},
};
use crate::scylla::release::{Behavior, Release};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
};
use uuid::Uuid;

/// The cluster feature without which a node refuses to move the topology to Raft.
const TOPOLOGY_FEATURE: &str = "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES";
/// The cluster feature with which the nodes begin to move the schema to Raft.
const SCHEMA_FEATURE: &str = "SUPPORTS_RAFT_CLUSTER_MANAGEMENT";
/// The key in `system.scylla_local` that says how far the schema has moved.
const UPGRADE_STATE: &str = "group0_upgrade_state";
/// The most rows of `system.topology`. The table keeps a row of each node that has ever left.
const TOPOLOGY_ROWS_MAX: usize = 5 * HOSTS_MAX;
/// The most data centres that are kept of the replication of a keyspace.
pub(crate) const DATA_CENTERS_MAX: usize = 64;

/// How far a part of the metadata has moved to Raft.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Migration {
    /// The move has not begun.
    NotYet,
    /// The move is under way. The text is the server's name for the present state.
    Moving(String),
    /// The move is complete.
    Raft,
    /// The node is in the middle of a manual recovery of group 0.
    Recovery,
    /// This release does not have this part of the metadata.
    Absent,
    /// The node did not return the table that says it.
    #[default]
    Unknown,
}

impl Migration {
    /// Returns the server's word for it, given the words for the first and the last state.
    pub(crate) fn word(&self, [before, after]: [&'static str; 2]) -> Option<&str> {
        match self {
            Self::NotYet => Some(before),
            Self::Moving(state) => Some(state),
            Self::Raft => Some(after),
            Self::Recovery => Some("recovery"),
            Self::Absent | Self::Unknown => None,
        }
    }
}

/// The facts that one node reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Facts {
    /// The name of the cluster.
    pub cluster: String,
    /// The host id of the node.
    pub host_id: Uuid,
    /// Its data centre.
    pub data_center: String,
    /// Its rack.
    pub rack: Option<String>,
    /// The version of the server, with the build.
    pub version: String,
    /// The digest of the node's schema.
    pub schema_version: Option<Uuid>,
    /// How far the schema has moved.
    pub schema: Migration,
    /// How far the topology has moved.
    pub topology: Migration,
    /// How far the topology has moved to Raft, according to the node's tables. The field `topology`
    /// normally has the same value. The two can differ in recovery mode, because the node then
    /// ignores these tables.
    pub stored_topology: Migration,
    /// How far roles and permissions have moved.
    pub auth: Migration,
    /// How far the state of view building has moved.
    pub views: Migration,
    /// How far the service levels have moved.
    pub service_levels: Migration,
    /// Whether group 0 has given the schema a version: the key `group0_schema_version`.
    pub group0_versioning: Migration,
    /// Whether the cluster has enabled the feature that the move of the topology needs.
    pub can_upgrade_topology: bool,
    /// The id of group 0, if the node belongs to one.
    pub group: Option<Uuid>,
    /// The host ids of the voters in that group. In a joint configuration, those of both sets.
    pub voters: BTreeSet<Uuid>,
    /// The new and the former set of voters, while the voters change. Each needs a majority.
    pub joint: Option<[BTreeSet<Uuid>; 2]>,
    /// The members of that group that do not vote.
    pub non_voters: CopyOnWrite<BTreeSet<Uuid>>,
    /// The commit index that the node has stored for that group.
    pub commit_index: Option<i64>,
    /// The host ids in `system.topology`, without nodes that have left. Empty before the topology
    /// moves to Raft.
    pub in_topology: CopyOnWrite<BTreeSet<Uuid>>,
    /// The other nodes in `system.peers`.
    pub peers: CopyOnWrite<Vec<Peer>>,
    /// All members of the cluster as this node sees them, itself included.
    pub members: CopyOnWrite<Vec<Member>>,
    /// Whether the node has not said which members it sees up. `up` of `members` is then false.
    pub lacks_gossip: bool,
    /// The hosts that gossip with this node, but are not in its topology on Raft.
    pub joiners: Vec<Member>,
    /// Whether there is such a host, although `joiners` cannot name it.
    pub has_unnamed_joiner: bool,
    /// The hosts that have left the cluster, as far as the node still lists them.
    pub removed: BTreeSet<Uuid>,
    /// The members that are marked as permanently down, and can never start again.
    pub excluded: BTreeSet<Uuid>,
    /// Whether `force_gossip_topology_changes` is set. With this setting, a node refuses to start
    /// if the topology of its cluster is on Raft.
    pub forces_gossip: bool,
    /// Whether the node runs with `consistent_cluster_management: false`, on a release that obeys it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub disables_raft: bool,
    /// Whether the cluster has enabled Raft for its schema. No node starts without it afterwards.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_raft_feature: bool,
    /// Whether the state `recovery` was stored after the start of the process. It is read only on a node
    /// without a group 0, where nothing else shows that.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_restart: bool,
    /// Whether `abort_on_internal_error` is known to be off.
    pub survives_internal_errors: bool,
    /// Whether clients must log in. `None` if that was not read.
    pub needs_login: Option<bool>,
    /// The host in the setting `recovery_leader`.
    pub recovery_leader: Option<Uuid>,
    /// The replication factor of the keyspace `system_auth` in each data centre. This keyspace
    /// stores roles and permissions. A cluster-wide factor is stored under the key
    /// `replication_factor`.
    pub auth_copies: BTreeMap<String, usize>,
    /// The same for `system_distributed`, which stores service levels and the state of views.
    pub distributed_copies: BTreeMap<String, usize>,
    /// The tables that the node did not return. The fields that come from them are empty.
    pub unread: Unread,
}

/// Reads tables, and notes those whose rows are not as expected.
struct Reader<'a> {
    answers: &'a Answers,
    unread: Unread,
}

impl Reader<'_> {
    fn rows<T: DeserializeOwned>(&mut self, table: Table, most: usize) -> Vec<T> {
        at_most(most, self.answers, table).unwrap_or_else(|why| {
            self.unread.insert(table, why);
            Vec::new()
        })
    }

    /// Reads a table of hosts, if the node has returned it.
    fn hosts(&mut self, table: Table) -> Option<Vec<Member>> {
        let rows = self.rows(table, HOSTS_MAX);
        (self.answers.contains_key(&table) && !self.unread.contains_key(&table)).then_some(rows)
    }

    fn unless_unread(&self, table: Table, progress: Migration) -> Migration {
        if self.unread.contains_key(&table) { Migration::Unknown } else { progress }
    }
}

impl Facts {
    /// Reads the rows of one node. An error names the table whose rows are not as expected.
    pub fn read(answers: &Answers) -> Result<Self, String> {
        let facts = Self::read_partly(answers, Unread::new())?;
        facts.unread.values().next().cloned().map_or(Ok(facts), Err)
    }

    /// Reads the rows of a node that did not return the tables in `unread`. Fails only without the
    /// version or the identity of the node.
    pub fn read_partly(answers: &Answers, unread: Unread) -> Result<Self, String> {
        let version = one::<rows::Version>(answers, Table::Versions)?.version;
        let local: Local = one(answers, Table::Local)?;
        let mut reader = Reader { answers, unread };
        let mut facts = Self {
            cluster: local.cluster_name,
            host_id: local.host_id,
            data_center: local.data_center,
            rack: local.rack,
            version,
            schema_version: local.schema_version,
            peers: reader.rows(Table::Peers, HOSTS_MAX).into(),
            ..Self::default()
        };
        facts.read_markers(&mut reader);
        facts.read_group(&mut reader);
        facts.read_settings(&mut reader);
        let own = Member {
            peer: local.broadcast_address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()),
            host_id: Some(local.host_id),
            status: "NORMAL".into(),
            up: true,
        };
        facts.read_members(&mut reader, own);
        Ok(Self { unread: reader.unread, ..facts })
    }

    /// Reads how far each part of the metadata has moved.
    fn read_markers(&mut self, reader: &mut Reader<'_>) {
        let pairs = reader.rows::<rows::Pair>(Table::ScyllaLocal, usize::MAX).into_iter();
        let own: BTreeMap<_, _> = pairs.filter_map(|pair| Some((pair.key, pair.value?))).collect();
        let topology = stored_topology(reader.answers).unwrap_or_else(|why| {
            reader.unread.insert(Table::TopologyState, why);
            Migration::Unknown
        });
        // A later release cannot run without Raft, and may have dropped the markers.
        let is_later = self.is_newer_than_catalog();
        let marker = |key: &str, read: fn(&str) -> Migration, missing: Migration| {
            let missing = if is_later { Migration::Raft } else { missing };
            reader
                .unless_unread(Table::ScyllaLocal, own.get(key).map_or(missing, |text| read(text)))
        };
        self.schema = marker(UPGRADE_STATE, schema, Migration::NotYet);
        self.auth = marker("auth_version", reached::<2>, Migration::NotYet);
        self.service_levels = marker("service_level_version", reached::<2>, Migration::NotYet);
        self.views = marker("view_builder_version", reached::<20>, Migration::Absent);
        self.group0_versioning =
            marker("group0_schema_version", |_| Migration::Raft, Migration::NotYet);
        let topology = if is_later { Migration::Raft } else { topology };
        self.stored_topology = reader.unless_unread(Table::TopologyState, topology);
        // A node in recovery mode ignores `system.topology`.
        self.topology = match self.schema {
            Migration::Recovery if self.stored_topology != Migration::Absent => Migration::Recovery,
            _ => self.stored_topology.clone(),
        };
        let features = own.get("enabled_features").map_or_default(String::as_str);
        self.can_upgrade_topology = features.split(',').any(|one| one == TOPOLOGY_FEATURE);
        self.has_raft_feature = features.split(',').any(|one| one == SCHEMA_FEATURE);
        self.group = own.get("raft_group0_id").and_then(|id| id.parse().ok());
    }

    /// Reads the configuration of the node's group 0. The tables also have other Raft groups, such as one for each
    /// strongly consistent tablet, so the limit applies only to the rows of group 0.
    fn read_group(&mut self, reader: &mut Reader<'_>) {
        let mut servers: Vec<Server> = reader.rows(Table::RaftState, usize::MAX);
        servers.retain(|server| Some(server.group_id) == self.group);
        if servers.len() > 2 * HOSTS_MAX {
            let why = format!("{} has more than {} rows", Table::RaftState, 2 * HOSTS_MAX);
            reader.unread.insert(Table::RaftState, why);
            servers.clear();
        }

        let is_former = |server: &Server| server.disposition.as_deref() == Some("PREVIOUS");
        let voters = |former: bool| -> BTreeSet<Uuid> {
            let set =
                servers.iter().filter(|server| server.can_vote && is_former(server) == former);
            set.map(|server| server.id).collect()
        };
        let (new, former) = (voters(false), voters(true));
        self.voters = &new | &former;
        self.joint = (!former.is_empty()).then_some([new, former]);
        let all = servers.iter().map(|server| server.id);
        self.non_voters = all.filter(|host| !self.voters.contains(host)).collect();
        let mut logs = reader.rows::<rows::Log>(Table::RaftLog, usize::MAX).into_iter();
        self.commit_index =
            logs.find(|log| Some(log.group_id) == self.group).and_then(|log| log.commit_idx);
    }

    fn read_settings(&mut self, reader: &mut Reader<'_>) {
        for Setting { name, value } in reader.rows(Table::Config, usize::MAX) {
            let value = value.as_deref().unwrap_or_default().trim_matches('"');
            match name.as_deref() {
                Some("recovery_leader") => {
                    self.recovery_leader = value.parse().ok().filter(|host: &Uuid| !host.is_nil());
                }
                Some("force_gossip_topology_changes") | None => {
                    self.forces_gossip |= value == "true";
                }
                Some("consistent_cluster_management") => {
                    self.disables_raft = value == "false" && self.is_raft_optional();
                }
                Some("authenticator") => {
                    self.needs_login = Some(!value.ends_with("AllowAllAuthenticator"));
                }
                Some("abort_on_internal_error") => self.survives_internal_errors = value == "false",
                Some(_) => {}
            }
        }
        for row in reader.rows::<rows::Replication>(Table::AuthKeyspace, usize::MAX) {
            let places = row.replication.iter();
            let copies =
                places.filter_map(|(place, count)| Some((kept(place), count.parse().ok()?)));
            let copies = copies.take(DATA_CENTERS_MAX).collect();
            match row.keyspace_name.as_deref() {
                Some("system_distributed") => self.distributed_copies = copies,
                Some("system_auth") | None => self.auth_copies = copies,
                Some(_) => {}
            }
        }
    }

    fn read_members(&mut self, reader: &mut Reader<'_>, own: Member) {
        let mut topology: Vec<TopologyNode> = reader.rows(Table::TopologyNodes, TOPOLOGY_ROWS_MAX);
        let present = topology.iter().filter(|node| !hosts::is_gone(&node.node_state));
        if present.clone().count() > HOSTS_MAX {
            let why = format!("system.topology has more than {HOSTS_MAX} members");
            reader.unread.insert(Table::TopologyNodes, why);
            topology.clear();
        } else {
            self.in_topology = present.filter_map(|node| node.host_id).collect();
        }
        let excluded = reader.rows::<rows::Excluded>(Table::TopologyExcluded, usize::MAX);
        let excluded = excluded.into_iter().filter_map(|row| row.ignore_nodes).flatten();
        self.excluded = excluded.filter(|host| self.in_topology.contains(host)).collect();
        let (status, gossip) = (reader.hosts(Table::ClusterStatus), reader.hosts(Table::Gossip));
        self.lacks_gossip = status.is_none() && gossip.is_none();
        let is_in_recovery_mode = self.schema == Migration::Recovery && self.voters.is_empty();
        let is_on_raft = !self.in_topology.is_empty() && !is_in_recovery_mode;
        let Hosts { members, joiners, removed } = match (status, gossip) {
            (None, gossip) if is_on_raft => {
                hosts::of_topology(&topology, gossip.unwrap_or_default(), own, &self.peers)
            }
            (Some(rows), _) | (_, Some(rows)) => hosts::of_gossip(rows),
            (None, None) => hosts::of_peers(own, &self.peers),
        };
        (self.members, self.joiners, self.removed) = (members.into(), joiners, removed);
    }

    /// Whether the node's release has this behavior. A version that is no release has none.
    pub(crate) fn has(&self, behavior: Behavior) -> bool {
        behavior.of(&self.version) == Some(true)
    }

    /// Whether the node's series is later than every series whose source was read.
    pub(crate) fn is_newer_than_catalog(&self) -> bool {
        self.version.parse().is_ok_and(Release::is_newer_than_catalog)
    }

    /// Whether the node's release can run without group 0. Such a release has no topology on Raft.
    pub(crate) fn is_raft_optional(&self) -> bool {
        self.version.parse().ok().and_then(Release::raft_by_default).is_some()
    }

    /// Whether the cluster has not begun to form a group 0.
    pub(crate) fn is_before_raft(&self) -> bool {
        self.is_raft_optional() && !self.has_raft_feature && self.schema == Migration::NotYet
    }

    /// Whether the cluster has enabled Raft for its schema, and has never moved more than that.
    pub(crate) fn has_raft_only_for_schema(&self) -> bool {
        self.has_raft_feature
            && self.auth != Migration::Raft
            && !self.is_group0_node()
            && !self.has(Behavior::StartConditions)
    }

    /// Whether the node runs the procedure that moves the schema to Raft. Its stored state changes only late in it.
    pub(crate) fn is_schema_moving(&self) -> bool {
        self.has_raft_only_for_schema()
            && matches!(self.schema, Migration::NotYet | Migration::Moving(_))
    }

    /// Returns `group0_upgrade_state` in the server's words.
    pub(crate) fn upgrade_state(&self) -> Option<&str> {
        self.schema.word(["use_pre_raft_procedures", "use_post_raft_procedures"])
    }

    /// Whether gossip decides who is a member.
    pub(crate) fn is_on_gossip(&self) -> bool {
        match self.topology {
            Migration::NotYet | Migration::Absent => self.in_topology.is_empty(),
            Migration::Recovery => self.voters.is_empty(),
            _ => false,
        }
    }

    /// Whether the server is `group0-node`, which stores no user data.
    pub(crate) fn is_group0_node(&self) -> bool {
        self.version.parse().is_ok_and(Release::is_group0_node)
    }

    /// Returns the members of the node's group 0, whether they vote or not.
    pub(crate) fn in_group(&self) -> impl Iterator<Item = &Uuid> {
        self.voters.iter().chain(self.non_voters.iter())
    }

    pub(crate) fn has_in_group(&self, host: Uuid) -> bool {
        self.voters.contains(&host) || self.non_voters.contains(&host)
    }

    /// Whether both nodes report the same of each host's gossip. Most do, so one can stand for many.
    pub(crate) fn has_view_of(&self, other: &Self) -> bool {
        self.lacks_gossip == other.lacks_gossip
            && self.members == other.members
            && self.joiners == other.joiners
    }

    /// Returns the host ids of the members.
    pub(crate) fn member_ids(&self) -> impl Iterator<Item = Uuid> {
        self.members.iter().filter_map(|member| member.host_id)
    }
}

fn schema(state: &str) -> Migration {
    match state {
        "use_pre_raft_procedures" => Migration::NotYet,
        "use_post_raft_procedures" => Migration::Raft,
        "recovery" => Migration::Recovery,
        other => Migration::Moving(kept(other)),
    }
}

/// Whether the node has stored the state `recovery`.
pub(crate) fn is_recovery_state(answers: &Answers) -> bool {
    let pairs = all::<rows::Pair>(answers, Table::ScyllaLocal).unwrap_or_default();
    pairs.iter().any(|pair| pair.key == UPGRADE_STATE && pair.value.as_deref() == Some("recovery"))
}

/// Returns how far the topology has moved to Raft, according to `system.topology`. This table is
/// empty before the move.
pub(crate) fn stored_topology(answers: &Answers) -> Result<Migration, String> {
    if !answers.contains_key(&Table::TopologyState) {
        return Ok(Migration::Absent);
    }
    let rows = all::<rows::TopologyState>(answers, Table::TopologyState)?;
    Ok(match rows.into_iter().find_map(|row| row.upgrade_state).as_deref() {
        None | Some("not_upgraded") => Migration::NotYet,
        Some("done") => Migration::Raft,
        Some(other) => Migration::Moving(other.to_owned()),
    })
}

/// Reads a marker that says Raft from the number `VERSION` on.
fn reached<const VERSION: u32>(marker: &str) -> Migration {
    let is_there = marker.parse::<u32>().is_ok_and(|value| value >= VERSION);
    if is_there { Migration::Raft } else { Migration::NotYet }
}
