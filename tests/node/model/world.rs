//! The state of the model: a few nodes, a shared log that replaces Raft, and the pending messages.
//!
//! The schema of a node is a set of schema changes, with one bit for each. `transitions` defines
//! the possible events, and `driver` their effects.

use crate::model::gossip_join::Ring;
use group0_core::{
    discovery::{Discovery, DiscoveryPeer},
    group0::{joining::Joining, operation::Operation},
    ids::{Generation, GroupId, HostId},
    raft::{Configuration, Member},
    upgrade::{UpgradeState, machine::Upgrade},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The index of a node, from 0. Its host id is the index plus 1.
pub type NodeIndex = u8;

/// A set of statements, or of nodes.
pub type Bits = u8;

/// The schema change through group 0. The lower bits are schema changes through gossip.
pub const LOGGED_DDL: Bits = 1 << 2;

/// A cluster to explore, and the events that may happen in it.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// For each node the peers that it knows: in `system.peers`, by gossip and as seeds.
    pub peers: Vec<BTreeSet<NodeIndex>>,
    /// The number of schema changes through gossip, at most two.
    pub gossip_ddls: u32,
    /// Nodes that receive no schema changes through gossip.
    pub without_clients: Bits,
    /// Whether there is also a schema change through group 0.
    pub logged_ddl: bool,
    /// The number of crashes.
    pub crashes: u8,
    /// Nodes that do not crash.
    pub unbreakable: Bits,
    /// Nodes that are permanently lost when they crash. The others can continue without them.
    pub lost: Bits,
    /// How often a person puts a node into recovery and out of it again.
    pub recoveries: u8,
    /// The nodes that a person may put into recovery.
    pub recoverable: Bits,
    /// Nodes that are in recovery from the beginning.
    pub in_recovery: Bits,
    /// New nodes, which try to join the cluster.
    pub new_nodes: Bits,
    /// Whether the search begins before the Raft feature is enabled, so that nodes may join through
    /// gossip.
    pub starts_before_feature: bool,
    /// Nodes whose configuration has the hold. They advertise the Raft feature only after they
    /// receive `Proceed` from the operator, so the upgrade cannot start before then.
    pub held: Bits,
    /// How often a call may time out although the peer is alive.
    pub timeouts: u8,
    /// Whether nodes may receive outdated answers. If true, an answer may describe any state that
    /// the called node was in after the request was sent. If false, it describes the state of the
    /// called node when the answer arrives.
    pub stale_answers: bool,
    /// Whether to explore fewer states, by leaving out some orders of events:
    ///
    /// * If a node sends the same kind of call to several hosts, the answers arrive in one fixed
    ///   order, sorted by host.
    /// * The upgrade procedure receives no messages during most back-offs, because it would discard
    ///   them when it starts again.
    ///
    /// Other setups run without this option, to verify that the omitted orders do not change the
    /// result.
    pub skips_equivalent_orders: bool,
    /// The search begins when all nodes have asked their peers (step 0 of the upgrade).
    pub has_asked: bool,
    /// The search begins when all nodes are members of the group (step 3 of the upgrade).
    pub joined: bool,
    /// The search begins when all nodes have completed the upgrade.
    pub starts_upgraded: bool,
    /// The goal is that every node is in the group. The search does not continue beyond that.
    pub until_joined: bool,
    /// Whether some node is missing from the `system.peers` of all other nodes. The others cannot
    /// wait for a node that they do not know, so the model skips two invariants:
    ///
    /// * No node completes the upgrade too early.
    /// * No node changes the schema through gossip after any node has completed the upgrade.
    ///
    /// The unlisted node exchanges missing schema rows later, when it completes its own upgrade.
    pub has_unlisted: bool,
    /// The rule that is switched off, to prove that the checker notices it.
    pub off: Option<Rule>,
    /// Names of `sometimes` properties that this setup must reach.
    pub reaches: Vec<&'static str>,
}

/// Rules for the code that carries out the actions of the state machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A read barrier waits until every entry that was logged before it is applied.
    BarrierWaits,
    /// Step 7 compares schema versions.
    VersionsAreCompared,
    /// A peer that has not reached `synchronize` is reported as such.
    UpgradeStatesAreTrue,
    /// After a node has stored a group id, it does not send its list of peers in answer to
    /// discovery requests. It answers these requests once it is a member of that group.
    FounderDelaysAnswers,
    /// An upgrade state is durable once it is entered.
    UpgradeStateIsDurable,
    /// The upgrade notices rows that a member with a completed upgrade lacks.
    MissingRowsAreSubmitted,
    /// Schema changes through gossip are refused from `synchronize` on.
    GossipDdlIsRefused,
    /// A failed pass of the procedure is repeated.
    BackoffEnds,
    /// Rows that are pushed after schemas were compared are set aside.
    PushesAreDeferred,
    /// A member that reports a completed upgrade is believed.
    UpgradedMembersAreBelieved,
    /// A node that has a group id but is in no configuration asks to be added.
    MembershipIsAsked,
    /// A founder stores group id and bootstrap snapshot in one transaction.
    FoundingIsAtomic,
    /// A new node waits until a member has completed the upgrade.
    FirstBootWaits,
    /// Only a member that has completed the upgrade adds a new node.
    UpgradedMembersAdd,
    /// Only a member that has completed the upgrade makes the snapshot for a new node.
    UpgradedMembersMakeSnapshots,
    /// A node records a joining node before it approves its join through gossip.
    ApprovalIsRecorded,
    /// A node that has enabled the Raft feature no longer approves joins through gossip.
    ApprovalEndsWithTheFeature,
    /// Nodes that were recorded before the Raft feature was enabled may still join through gossip.
    RecordedMayJoin,
    /// A node that is lost before it has joined can be removed.
    LostNodesCanBeRemoved,
    /// The setting that holds the upgrade of a node back has no effect once the cluster has enabled
    /// the Raft feature.
    HoldEndsWithTheFeature,
    /// A stored `recovery` ends the procedure.
    RecoveryEndsProcedure,
    /// The node that submitted a command learns if it had no effect.
    ConflictIsNoticed,
    /// The highest reached upgrade state is stored separately from `group0_upgrade_state`, which a
    /// person may delete.
    ReachedStateIsKept,
}

/// The whole state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    /// The nodes, shared between states that differ elsewhere.
    pub nodes: Vec<Arc<Node>>,
    /// The log of group 0, from its founding.
    pub log: Vec<Entry>,
    /// The group that the log belongs to.
    pub group: Option<GroupId>,
    /// Schema changes that were acknowledged to a client.
    pub acknowledged: Bits,
    /// The number of remaining crashes.
    pub crashes: u8,
    /// The number of remaining timeouts.
    pub timeouts: u8,
    /// The number of remaining recoveries.
    pub recoveries: u8,
    /// The invariant that the last event violated. The search does not continue from such a state.
    pub violation: Option<Violation>,
}

/// Violations that are visible only during an event, not in the state after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Violation {
    /// A schema change through gossip ran on a node that was already in `synchronize` or had
    /// completed the upgrade.
    LateGossipDdl,
    /// A node completed the upgrade too early: some member could still change the schema through
    /// gossip, or had schema rows that the upgraded node lacked.
    CompletedTooEarly,
    /// A second group was founded or adopted.
    SecondGroup,
    /// The procedure overwrote a stored `recovery`.
    RecoveryOverwritten,
}

/// A node. All but `process` and `incoming` is durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    /// `group0_upgrade_state`
    pub upgrade_state: UpgradeState,
    /// `group0_reached`
    pub reached: UpgradeState,
    /// Whether the node is new: `bootstrapped` is not `COMPLETED`.
    pub is_new: bool,
    /// The node's view of the ring and of the Raft feature.
    pub ring: Ring,
    /// `raft_group0_id`
    pub group: Option<GroupId>,
    /// The number of applied log entries, which also determines the applied configuration.
    pub applied: usize,
    /// The schema tables.
    pub schema: Bits,
    /// Nodes in `system.discovery`.
    pub known: Bits,
    /// Pushed rows that have not arrived yet.
    pub incoming: Bits,
    /// The state that a crash loses; `None` while the node is down.
    pub process: Option<Process>,
}

/// The volatile part of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Process {
    /// The upgrade procedure of the core.
    pub upgrade: Upgrade,
    /// The `joining` machine of the core, with discovery.
    pub joining: Joining,
    /// Calls without an answer yet.
    pub calls: BTreeMap<(CallKind, NodeIndex), Call>,
    /// The number of log entries that must be applied before the running read barrier passes.
    pub barrier: Option<usize>,
    /// The rows that another member with a completed upgrade lacks, until this node has submitted
    /// them.
    pub missing_rows: Bits,
    /// The number of log entries that must be applied until these submitted rows are committed.
    pub submitted: Option<usize>,
    /// Rows set aside.
    pub deferred_rows: Bits,
    /// Whether the back-off of the procedure is running.
    pub backoff: bool,
    /// Whether the back-off of `joining` is running.
    pub join_backoff: bool,
    /// The last upgrade state that the watch of each node reported.
    pub reported: Vec<UpgradeState>,
    /// A schema change through group 0 in progress.
    pub statement: Option<Statement>,
    /// Whether the process started in recovery, without the group.
    pub is_in_recovery: bool,
    /// Whether the node has founded a group and not stored its bootstrap snapshot yet.
    pub is_founding: bool,
    /// The node that has approved its join through gossip.
    pub approved_by: Option<NodeIndex>,
}

/// The kinds of calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CallKind {
    /// `GetGroup0UpgradeState`
    Ask,
    /// `SchemaCheck`, and the pull if versions differ.
    Compare,
    /// A `MigrationRequest` to a member that has completed the upgrade.
    Reconcile,
    /// `Group0PeerExchange`
    Exchange,
    /// `Group0ModifyConfig`
    Modify,
}

/// The state of a pending call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// Every answer that the peer could have given since the request.
    Sampled(Samples),
    /// The answer to an exchange; `None` until the peer has answered.
    Exchange(Option<Exchanged>),
    /// Whether the member has passed the change to the leader.
    Modify(bool),
}

/// A reply to `Group0PeerExchange`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Exchanged {
    /// The peer has a group id, but is not in the group yet.
    Nothing,
    /// The peer knows these nodes.
    Peers(Bits),
    /// The peer is in this group.
    Group(GroupId),
}

/// A set of possible answers, with one bit for each pair of upgrade state and schema, and one bit
/// for no answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Samples(pub u64);

/// An answer: upgrade state and schema of a peer; `None` if it does not answer.
pub type Sample = Option<(UpgradeState, Bits)>;

/// A schema change through group 0 in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Statement {
    /// The state machine of the core.
    pub operation: Operation,
    /// The last state id of the schema on which the change is based.
    pub based_on: usize,
    /// Whether the command was submitted.
    pub is_submitted: bool,
}

/// An entry of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Entry {
    /// A voter was added.
    Add(NodeIndex),
    /// A non-voter was added.
    AddLearner(NodeIndex),
    /// A `merge` command.
    Merge(Bits),
    /// The schema change through group 0. It takes effect only if `based_on` is the last state id.
    Ddl {
        /// The state id on which the change is based.
        based_on: usize,
        /// The node that submitted it.
        by: NodeIndex,
    },
}

const NO_ANSWER: u32 = 63;

impl Samples {
    /// Adds an answer to the set.
    pub fn with(self, sample: Sample) -> Self {
        let bit = sample.map_or(NO_ANSWER, |(upgrade_state, schema)| {
            upgrade_state as u32 * 8 + u32::from(schema)
        });
        Self(self.0 | 1 << bit)
    }

    /// All answers in the set.
    pub fn list(self) -> Vec<Sample> {
        let bits = (0..64).filter(|bit| self.0 & 1 << bit != 0);
        bits.map(|bit| {
            (bit != NO_ANSWER).then(|| (UpgradeState::ALL[bit as usize / 8], (bit % 8) as Bits))
        })
        .collect()
    }
}

/// The host id of a node.
pub fn host(index: NodeIndex) -> HostId {
    HostId::of(u128::from(index) + 1)
}

/// The index of the node with this host id.
pub fn index_of(host: HostId) -> NodeIndex {
    u8::try_from(host.0.as_u128() - 1).expect("a host of the model")
}

/// A node as a member of the group.
pub fn member(at: NodeIndex) -> Member {
    Member { host: host(at), address: peer(at).address }
}

/// The node as a peer of discovery.
pub fn peer(at: NodeIndex) -> DiscoveryPeer {
    DiscoveryPeer {
        host: Some(host(at)),
        address: ([127, 0, 0, at + 1], 7000).into(),
        generation: Generation(1),
    }
}

/// The nodes of a set.
pub fn indexes(bits: Bits) -> impl Iterator<Item = NodeIndex> {
    (0..8).filter(move |index| bits & 1 << index != 0)
}

impl Statement {
    /// The command in the log, submitted by this node.
    pub const fn entry(&self, by: NodeIndex) -> Entry {
        Entry::Ddl { based_on: self.based_on, by }
    }
}

impl Setup {
    /// A setup with this number of nodes, which all know each other.
    pub fn of(nodes: NodeIndex) -> Self {
        let others = |me| (0..nodes).filter(|other| *other != me).collect();
        Self { peers: (0..nodes).map(others).collect(), ..Self::default() }
    }

    /// Whether this rule is in force.
    pub fn enforces(&self, rule: Rule) -> bool {
        self.off != Some(rule)
    }

    /// The nodes that are in recovery or may enter it.
    pub fn may_recover(&self) -> Bits {
        self.recoverable | self.in_recovery
    }

    /// The indexes of all nodes.
    pub fn indexes(&self) -> std::ops::Range<NodeIndex> {
        0..NodeIndex::try_from(self.peers.len()).expect("a handful of nodes")
    }
}

impl Node {
    /// A stopped node of a cluster that has not begun its upgrade.
    pub fn new(seeds: &BTreeSet<NodeIndex>) -> Self {
        let known = seeds.iter().fold(0, |known, seed| known | 1 << seed);
        Self {
            upgrade_state: UpgradeState::PreRaft,
            reached: UpgradeState::PreRaft,
            is_new: false,
            group: None,
            applied: 0,
            schema: 0,
            ring: Ring { peers: known, is_enabled: true, proceeds: false },
            known,
            incoming: 0,
            process: None,
        }
    }

    /// The answer that a call would get now.
    pub fn sample(&self, kind: CallKind) -> Sample {
        let schema = if kind == CallKind::Ask { 0 } else { self.schema };
        self.process.as_ref().map(|_| (self.upgrade_state, schema))
    }
}

impl Process {
    /// The state of a process after its start from the durable data.
    pub fn new(at: NodeIndex, node: &Node, nodes: usize) -> Self {
        let known: Vec<_> = indexes(node.known).map(peer).collect();
        Self {
            upgrade: Upgrade::default(),
            joining: Joining::new(node.group, Discovery::new(peer(at), host(at), &known)),
            calls: BTreeMap::new(),
            barrier: None,
            missing_rows: 0,
            submitted: None,
            deferred_rows: 0,
            backoff: false,
            join_backoff: false,
            reported: vec![UpgradeState::PreRaft; nodes],
            statement: None,
            is_in_recovery: node.upgrade_state == UpgradeState::Recovery,
            is_founding: false,
            approved_by: None,
        }
    }
}

impl World {
    /// The node with this index.
    pub fn node(&self, at: NodeIndex) -> &Node {
        &self.nodes[usize::from(at)]
    }

    /// The node with this index, mutable.
    pub fn node_mut(&mut self, at: NodeIndex) -> &mut Node {
        Arc::make_mut(&mut self.nodes[usize::from(at)])
    }

    /// The process of this node, which must be running.
    pub fn process(&self, at: NodeIndex) -> &Process {
        self.node(at).process.as_ref().expect("a running node")
    }

    /// The process of this node, mutable.
    pub fn process_mut(&mut self, at: NodeIndex) -> &mut Process {
        self.node_mut(at).process.as_mut().expect("a running node")
    }

    /// Whether the node runs.
    pub fn is_up(&self, at: NodeIndex) -> bool {
        self.node(at).process.is_some()
    }

    /// Whether the node runs and takes part in the group.
    pub fn is_in_service(&self, at: NodeIndex) -> bool {
        self.node(at).process.as_ref().is_some_and(|process| !process.is_in_recovery)
    }

    /// The members of the group after this number of entries.
    pub fn members(&self, applied: usize) -> Bits {
        self.log[..applied].iter().fold(0, |members, entry| match entry {
            Entry::Add(at) | Entry::AddLearner(at) => members | 1 << at,
            Entry::Merge(_) | Entry::Ddl { .. } => members,
        })
    }

    /// The voters after this number of entries.
    fn voters(&self, applied: usize) -> Bits {
        let added = self.log[..applied]
            .iter()
            .filter_map(|entry| if let Entry::Add(at) = entry { Some(1 << at) } else { None });
        added.fold(0, |members, member: Bits| members | member)
    }

    /// The members in the applied configuration of a node.
    pub fn applied_members(&self, at: NodeIndex) -> Bits {
        self.members(self.node(at).applied)
    }

    /// The applied configuration of a node.
    pub fn configuration(&self, at: NodeIndex) -> Configuration {
        let applied = self.node(at).applied;
        let (members, voters) = (self.members(applied), self.voters(applied));
        let hosts = |bits: Bits| indexes(bits).map(host).collect();
        Configuration {
            voters: hosts(voters),
            learners: hosts(members & !voters),
            ..Configuration::default()
        }
    }

    /// Returns the state id of the schema after the first `applied` entries of the log. This is the
    /// position of the last command that had an effect, counted from 1, or 0 if there is none.
    pub fn last_state(&self, applied: usize) -> usize {
        (0..applied).rev().find(|index| self.rows(*index) != 0).map_or(0, |index| index + 1)
    }

    /// The rows that the entry with this index adds to the schema.
    pub fn rows(&self, index: usize) -> Bits {
        match self.log[index] {
            Entry::Merge(rows) => rows,
            Entry::Ddl { based_on, .. } if based_on == self.last_state(index) => LOGGED_DDL,
            Entry::Add(_) | Entry::AddLearner(_) | Entry::Ddl { .. } => 0,
        }
    }

    /// The rows that the whole log adds to the schema.
    pub fn logged_rows(&self) -> Bits {
        (0..self.log.len()).fold(0, |rows, index| rows | self.rows(index))
    }
}
