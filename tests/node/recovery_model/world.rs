//! The state of the model: three nodes with their Raft logs, the current operator, and the requests
//! from former operators that are still in flight.
//!
//! The schema of a node is modelled as a bit set, with one bit for each schema change.
//! `transitions` defines the possible events.

use crate::recovery_model::person::Person;
use group0_core::{
    ids::HostId,
    recovery::{Mode, Record, View},
    upgrade::UpgradeState,
};
use group0_operator::testing::stored::journal::{Action, Journal, RecoveryPlan};
use std::{
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash, Hasher},
    ops::Deref,
    sync::Arc,
};

/// The index of a node, from 0. Its host id is the index plus 1.
pub type NodeIndex = usize;

/// A set of changes, or of nodes.
pub type Bits = u8;

/// The number of nodes.
pub const NODES: NodeIndex = 3;

/// The group of all nodes before the loss.
pub const FORMER_GROUP: Group = Group { number: 0, incarnation: 1 };

/// The losses and faults of a search.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// The nodes that are lost together.
    pub lost: Bits,
    /// The survivors of which one may be permanently lost later, at any moment.
    pub lost_later: Bits,
    /// The nodes that have completed the upgrade at the beginning. The others are in `synchronize`.
    pub is_final: Bits,
    /// Whether there is no group at the beginning. All nodes are then in `use_pre_raft_procedures`
    /// and form one.
    pub is_forming: bool,
    /// Whether every plan needs approval.
    pub needs_approval: bool,
    /// Whether there is a person who approves plans that need it.
    pub has_person: bool,
    /// The number of remaining events of each kind.
    pub remaining: Remaining,
    /// The maximum term.
    pub terms: u8,
    /// The rule that is switched off, to prove that the checker notices it.
    pub off: Option<Rule>,
    /// Names of `sometimes` properties that this setup must reach.
    pub reaches: Vec<&'static str>,
}

/// The number of remaining events of each kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Remaining {
    /// The nodes in `Setup::lost` become unreachable.
    pub losses: u8,
    /// The lost nodes come back.
    pub returns: u8,
    /// A survivor is permanently lost, too.
    pub later_losses: u8,
    /// A person approves a wrong hash.
    pub mistakes: u8,
    /// A node that is not lost crashes.
    pub crashes: u8,
    /// The operator hangs with pending requests, and another one takes over.
    pub operator_changes: u8,
    /// Schema changes through the group.
    pub changes: u8,
    /// Schema changes through gossip, outside group 0.
    pub gossip_changes: u8,
}

/// Rules that keep a recovery safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// No survivor deletes its group before all survivors are in recovery.
    DeleteOnlyInRecovery,
    /// A survivor that has deleted its group cannot withdraw the plan.
    NoWithdrawalAfterReset,
    /// The donor applies its whole log, not only the entries that it knows to be committed.
    ApplyWholeLog,
    /// Nodes report the last position of their log, not only their commit index.
    CompareLastEntries,
    /// A new group gets a new incarnation.
    NewIncarnation,
    /// The new incarnation is also higher than any that an earlier plan may have created.
    IncarnationExceedsPlans,
    /// A plan is approved only by its own hash.
    ApproveByPlanHash,
    /// Messages of removed hosts are refused.
    RefuseRemovedHosts,
}

/// The whole state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    /// The nodes.
    pub nodes: [Arc<Node>; NODES],
    /// Whether the nodes in `Setup::lost` are unreachable.
    pub is_partitioned: bool,
    /// Survivors that were permanently lost later.
    pub lost_survivors: Bits,
    /// The number of losses and returns so far, which is also the time.
    pub phase: u8,
    /// The person who approves plans.
    pub person: Person,
    /// The journal in the object.
    pub journal: Hashed<Journal>,
    /// The planned requests of the operator, in order.
    pub requests: Vec<Hashed<Request>>,
    /// The pending requests of former operators.
    pub late: Vec<Hashed<Request>>,
    /// Schema changes that were acknowledged to a client.
    pub acknowledged: Bits,
    /// The schema changes that some survivor had when it deleted its group.
    pub held_at_reset: Bits,
    /// The remaining events.
    pub remaining: Remaining,
    /// The invariant that the last event violated. The search does not continue from such a state.
    pub violation: Option<Violation>,
}

/// A large value with its precomputed hash.
#[derive(Clone, Debug)]
pub struct Hashed<T>(Arc<(u64, T)>);

/// Violations that are visible only during an event, not in the state after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Violation {
    /// A survivor deleted its group while another one took part in it.
    GroupDeletedWhileInUse,
    /// The audit rejected a plan.
    Audit,
    /// A request belongs to a plan that was never approved.
    Unapproved,
}

/// A request of an operator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// The action.
    pub action: Action,
    /// The epoch of the operator.
    pub epoch: u64,
    /// The current recovery plan.
    pub plan: Option<RecoveryPlan>,
}

/// A node. All fields except `process` are durable. If the comment of a field is a name in
/// backticks, that name is the field's key in `system.scylla_local`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    /// `operator_plan`
    pub plan: Option<Hashed<Record>>,
    /// `group0_upgrade_state`
    pub upgrade_state: UpgradeState,
    /// `group0_reached`
    pub reached: UpgradeState,
    /// `raft_group0_id`, and the incarnation of that group.
    pub group: Option<Group>,
    /// `group0_incarnation`
    pub incarnation: u8,
    /// `removed_host_ids`
    pub removed: Bits,
    /// Its term in the former group.
    pub term: u8,
    /// Its log of the former group, without the entries from before the search.
    pub log: Vec<Entry>,
    /// The number of entries that it knows to be committed and has applied.
    pub commit: u8,
    /// The schema tables.
    pub schema: Bits,
    /// `operator_epoch`
    pub epoch: u64,
    /// The number of its starts.
    pub generation: u8,
    /// The state that a crash loses; `None` while the node is down.
    pub process: Option<Process>,
}

/// The volatile part of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Process {
    /// Whether it is in recovery.
    pub mode: Mode,
    /// Whether it leads the former group.
    pub leads: bool,
    /// As leader, the number of entries that another voter has stored, too.
    pub stored: u8,
    /// The generation that each other node had when this node last pulled the schema from it.
    pub pulled: [u8; NODES],
    /// The phase in which it last received a message from each other node, accepted or not.
    pub heard: [Option<u8>; NODES],
}

/// A group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Group {
    /// Its id: the index of its founder plus 1.
    pub number: u8,
    /// Its incarnation.
    pub incarnation: u8,
}

/// An entry of a log: one change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Its term.
    pub term: u8,
    /// The change.
    pub row: Bits,
}

impl<T: Hash> From<T> for Hashed<T> {
    fn from(value: T) -> Self {
        Self(Arc::new((BuildHasherDefault::<DefaultHasher>::default().hash_one(&value), value)))
    }
}

impl<T> Deref for Hashed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.1
    }
}

impl<T: PartialEq> PartialEq for Hashed<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.0 == other.0.0 && self.0.1 == other.0.1
    }
}

impl<T: Eq> Eq for Hashed<T> {}

impl<T> Hash for Hashed<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.0);
    }
}

/// The nodes of a set.
pub fn indexes(bits: Bits) -> impl Iterator<Item = NodeIndex> {
    (0..NODES).filter(move |index| bits & 1 << index != 0)
}

/// All nodes but that one.
pub fn others(at: NodeIndex) -> impl Iterator<Item = NodeIndex> {
    (0..NODES).filter(move |other| *other != at)
}

/// The host id of a node.
pub fn host(index: NodeIndex) -> HostId {
    HostId::of(index as u128 + 1)
}

/// The index of the node with this host id.
pub fn index_of(host: HostId) -> NodeIndex {
    NodeIndex::try_from(host.0.as_u128() - 1).unwrap()
}

impl Setup {
    /// Whether this rule is in force.
    pub fn enforces(&self, rule: Rule) -> bool {
        self.off != Some(rule)
    }
}

impl Request {
    /// The node that receives the request.
    pub fn at(&self) -> NodeIndex {
        let pod = self.action.pod().expect("every request of a recovery names a pod");
        usize::try_from(pod.ordinal).unwrap()
    }
}

impl Node {
    /// A member of a cluster that has no group yet.
    pub fn of_no_group() -> Self {
        let (upgrade_state, group) = (UpgradeState::PreRaft, None);
        Self { upgrade_state, reached: upgrade_state, group, incarnation: 0, ..Self::new(false) }
    }

    /// A member of the former group, which has elected its leader.
    pub fn new(is_final: bool) -> Self {
        let upgrade_state =
            if is_final { UpgradeState::PostRaft } else { UpgradeState::Synchronize };
        Self {
            plan: None,
            upgrade_state,
            reached: upgrade_state,
            group: Some(FORMER_GROUP),
            incarnation: FORMER_GROUP.incarnation,
            removed: 0,
            term: 1,
            log: vec![],
            commit: 0,
            schema: 0,
            epoch: 1,
            generation: 1,
            process: Some(Process::default()),
        }
    }

    /// Whether it runs.
    pub fn is_up(&self) -> bool {
        self.process.is_some()
    }

    /// Whether the process is in recovery; `None` if it is down.
    pub fn mode(&self) -> Option<Mode> {
        self.process.as_ref().map(|process| process.mode)
    }

    /// Whether it runs outside recovery, and no recovery is ordered.
    pub fn is_in_service(&self) -> bool {
        self.mode() == Some(Mode::No)
    }

    /// Whether it takes part in its group.
    pub fn takes_part(&self) -> bool {
        self.group.is_some() && self.is_up() && self.mode() != Some(Mode::Yes)
    }

    /// The process, which must be running.
    pub fn process_mut(&mut self) -> &mut Process {
        self.process.as_mut().expect("a running node")
    }

    /// The changes in its log.
    pub fn logged(&self) -> Bits {
        self.log.iter().fold(0, |rows, entry| rows | entry.row)
    }

    /// The changes in its log that it knows to be committed.
    pub fn committed(&self) -> Bits {
        self.log[..usize::from(self.commit)].iter().fold(0, |rows, entry| rows | entry.row)
    }

    /// The term and index of the last log entry, as Raft compares them.
    pub fn last(&self) -> (u8, usize) {
        (self.log.last().map_or(1, |entry| entry.term), self.log.len())
    }

    /// Whether it accepts messages of that host: the host is neither removed nor fenced.
    pub fn admits(&self, other: NodeIndex) -> bool {
        self.removed & 1 << other == 0
            && !self.plan.as_ref().is_some_and(|record| record.fences(host(other)))
    }
}

impl World {
    /// The nodes that are neither in `Setup::lost` nor were lost later.
    pub fn survivors(&self, setup: &Setup) -> impl Iterator<Item = NodeIndex> + use<> {
        indexes(!(setup.lost | self.lost_survivors))
    }

    /// Whether only one of the three nodes is lost, so that the others are a majority.
    pub fn loses_a_minority(&self, setup: &Setup) -> bool {
        (setup.lost | self.lost_survivors).is_power_of_two()
    }

    /// The node with this index, mutable.
    pub fn node_mut(&mut self, at: NodeIndex) -> &mut Node {
        Arc::make_mut(&mut self.nodes[at])
    }

    /// Whether messages of `from` reach `at`, accepted or not.
    pub fn reaches(&self, setup: &Setup, at: NodeIndex, from: NodeIndex) -> bool {
        let are_together = (setup.lost >> at ^ setup.lost >> from) & 1 == 0;
        self.nodes[at].is_up() && self.nodes[from].is_up() && (are_together || !self.is_partitioned)
    }

    /// Whether `at` receives and accepts messages of `from`.
    pub fn accepts_messages(&self, setup: &Setup, at: NodeIndex, from: NodeIndex) -> bool {
        let is_admitted = self.nodes[at].admits(from)
            || !setup.enforces(Rule::RefuseRemovedHosts) && self.nodes[at].removed != 0;
        self.reaches(setup, at, from) && is_admitted
    }

    /// Whether the nodes accept messages of each other.
    pub fn are_connected(&self, setup: &Setup, a: NodeIndex, b: NodeIndex) -> bool {
        self.accepts_messages(setup, a, b) && self.accepts_messages(setup, b, a)
    }

    /// Calls `use_it` with the facts that the state machine of a survivor depends on.
    pub fn with_view<T>(
        &self,
        setup: &Setup,
        at: NodeIndex,
        use_it: impl FnOnce(&View<'_>) -> T,
    ) -> T {
        let node = &self.nodes[at];
        let is_up = |other| self.accepts_messages(setup, at, index_of(other));
        use_it(&View {
            me: host(at),
            mode: node.mode().unwrap_or_default(),
            is_recovery_stored: node.upgrade_state == UpgradeState::Recovery,
            cannot_continue: None,
            is_up: &is_up,
        })
    }
}
