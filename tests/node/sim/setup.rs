//! Derives the setup of a run from its random seed: the size of the cluster, the faults that occur,
//! and their intensity.
//!
//! Most runs have only some of the faults. Such runs find more errors than runs with all faults,
//! because a cluster in which everything breaks never reaches an interesting state.

use crate::{node::NodeKill, operator::OperatorKill};
use group0_core::store::Point;
use group0_testkit::dice::Dice;
use std::{collections::BTreeMap, fmt, time::Duration};

macro_rules! faults {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// Something that can go wrong in a run, or can be unusual about it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Fault { $($(#[$doc])* $variant,)* }
        impl Fault {
            /// All faults.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];
            /// The name of the fault in `WITH` and `WITHOUT`.
            pub const fn name(self) -> &'static str { match self { $(Self::$variant => $name,)* } }
        }
    };
}
faults! {
    /// One-way messages get lost.
    Drop = "drop",
    /// One-way messages arrive twice.
    Duplicate = "duplicate",
    /// One-way messages overtake each other.
    Reorder = "reorder",
    /// Links are slow, each to its own degree.
    Delay = "delay",
    /// Requests or their answers get lost.
    Silence = "silence",
    /// A link carries nothing in one direction for a while.
    Cut = "cut",
    /// A node is cut off from all others for a while.
    Isolate = "isolate",
    /// The connections between two processes break.
    Reset = "reset",
    /// Nodes crash.
    Crash = "crash",
    /// Nodes crash when they persist a step of the procedure.
    CrashAtPoint = "crash-at-point",
    /// Nodes are shut down and started again, as in an upgrade to another release.
    Restart = "restart",
    /// Nodes are paused for a while.
    Pause = "pause",
    /// A node that restarts has another address.
    Address = "address",
    /// The new address may be the former address of another node.
    Reuse = "reuse",
    /// The wall clocks of nodes jump.
    Jump = "jump",
    /// Clocks drift.
    Drift = "drift",
    /// Some disks are slow.
    SlowDisk = "slow-disk",
    /// Transactions fail.
    FailedCommit = "failed-commit",
    /// Some nodes store in redb, and a crash may lose or tear the writes that were not synced.
    Torn = "torn",
    /// One more node joins while the others upgrade.
    Latecomer = "latecomer",
    /// The script that restarts the nodes does not wait until all nodes are well.
    Haste = "haste",
    /// `consistent_cluster_management` is set without the setting that holds the upgrade back.
    Unheld = "unheld",
    /// Faults occur right after something has become durable.
    Aimed = "aimed",
    /// Operators crash.
    OperatorCrash = "operator-crash",
    /// Operators are paused for a while.
    OperatorPause = "operator-pause",
    /// Operators are cut off from the network for a while.
    OperatorCut = "operator-cut",
    /// The wall clocks of operators jump.
    OperatorJump = "operator-jump",
    /// The caches of operators lag, each part of them by its own time.
    Stale = "stale",
    /// A person must approve the point of no return.
    Supervised = "supervised",
    /// People set `spec.paused`.
    Halt = "halt",
    /// People set `spec.cancel`.
    Cancel = "cancel",
    /// People change `spec.pacing`.
    Pace = "pace",
    /// People delete pods.
    DeletePod = "delete-pod",
    /// People drain Kubernetes nodes.
    Drain = "drain",
    /// People delete the upgrade object and create it again.
    Recreate = "recreate",
    /// People change the template so that no pod can run.
    BadTemplate = "bad-template",
    /// A node is decommissioned.
    Leave = "leave",
    /// After the upgrade, a node is lost with its disk, and is replaced.
    Lose = "lose",
    /// People put a node into recovery by CQL, and take it out again.
    Marker = "marker",
    /// The nodes are in two sites that are far apart.
    Sites = "sites",
    /// Nodes are permanently lost with their disks: one in the middle of the upgrade, or a majority
    /// after it.
    Disaster = "disaster",
    /// At the end, a node starts from an older copy of its disk.
    Restore = "restore",
    /// People lower the replicas, and decommission no node.
    Shrink = "shrink",
    /// People delete the claim and the pod of a member.
    Wipe = "wipe",
    /// People decommission a node beside an operator.
    Retire = "retire",
}

impl Fault {
    /// Whether this fault can occur in a run with this number of operators. Some faults concern an
    /// operator. Others concern the script that upgrades the cluster in runs without an operator.
    fn fits(self, operators: usize) -> bool {
        if matches!(self, Self::Haste | Self::Unheld | Self::Leave | Self::Lose | Self::Marker) {
            operators == 0
        } else {
            operators > 0
                || self < Self::OperatorCrash
                || matches!(self, Self::Sites | Self::Restore)
        }
    }
}

/// Faults with at least this strength do not count as weak.
const NOT_WEAK: u64 = 41;

/// The world of a random seed.
#[derive(Clone, Debug)]
pub struct Setup {
    pub seed: u64,
    pub nodes: usize,
    /// The number of schema changes that each client makes.
    pub changes: u32,
    /// How long faults occur.
    pub fault_period: Duration,
    /// The number of StatefulSets over which the nodes are spread.
    pub racks: usize,
    /// The number of operators. If it is 0, a script stands in for one.
    pub operators: usize,
    /// The action at which the first operator is killed, if any.
    pub operator_kill: Option<OperatorKill>,
    /// The write at which a node is killed, if any.
    pub node_kill: Option<NodeKill>,
    /// The point at which each node crashes once, and whether it is durable by then.
    pub crash_at: Option<(Point, bool)>,
    /// The planned loss of nodes of a fixed scenario. It replaces a random one.
    pub planned_loss: Option<Disaster>,
    /// The time between the restarts of two nodes that people request at first, in seconds.
    pub between: u32,
    /// The strength of each fault, from 1 to 100.
    faults: BTreeMap<Fault, u64>,
}

/// A loss of one or more nodes with their disks.
#[derive(Clone, Debug)]
pub struct Disaster {
    /// The nodes that are lost.
    pub lost: Vec<usize>,
    /// Whether they are lost in the middle of the upgrade, or after it.
    pub is_early: bool,
    /// Another node that is lost later, and how much later.
    pub another: Option<(Duration, usize)>,
    /// The time after which the first nodes return unexpectedly. `None` if their disks are lost,
    /// too.
    pub returns: Option<Duration>,
}

/// Restrictions on a world: faults that it must have, and parts that are removed to simplify it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Faults that must occur, and must not be weak.
    pub with: Vec<Fault>,
    /// Faults that must not occur.
    pub without: Vec<Fault>,
    /// The maximum number of nodes.
    pub nodes: Option<usize>,
    /// The maximum number of changes of each client.
    pub changes: Option<u32>,
}

impl Setup {
    /// A world without random faults. It has three nodes, this number of operators, and the
    /// conditions in `unusual`.
    pub fn quiet(
        seed: u64,
        operators: usize,
        unusual: &[Fault],
        operator_kill: Option<OperatorKill>,
    ) -> Self {
        let faults = unusual.iter().map(|fault| (*fault, 1)).collect();
        let (fault_period, node_kill, planned_loss) = (Duration::ZERO, None, None);
        Self {
            seed,
            nodes: 3,
            changes: 4,
            fault_period,
            racks: 1,
            operators,
            operator_kill,
            node_kill,
            crash_at: None,
            planned_loss,
            between: 0,
            faults,
        }
    }

    /// A quiet world with this number of nodes, in which only the nodes in `lost` are lost.
    pub fn with_loss(seed: u64, nodes: usize, lost: Vec<usize>, is_early: bool) -> Self {
        let planned_loss = Some(Disaster { lost, is_early, another: None, returns: None });
        // Enable the one fault that the scenario needs:
        // - Loss during the upgrade: `Sites` puts the nodes far apart. This slows the upgrade, so
        //   that it is still running when the nodes are lost.
        // - Loss after the upgrade: `Disaster` makes the simulated people approve the recovery by
        //   hand. Without this fault, they would configure an automatic recovery.
        let unusual: &[Fault] = if is_early { &[Fault::Sites] } else { &[Fault::Disaster] };
        Self { nodes, planned_loss, ..Self::quiet(seed, 1, unusual, None) }
    }

    /// Draws the world of a random seed, within these limits.
    pub fn draw(seed: u64, limits: &Limits) -> Self {
        let mut dice = Dice::of(seed, 1);
        let nodes = dice.pick(&[3, 3, 3, 3, 4, 4, 4, 5, 5, 6, 7, 12]);
        let changes = dice.pick(&[6, 12, 12, 25]);
        let fault_period = dice.time(Duration::from_secs(8)..Duration::from_secs(40));
        // The share of all faults that this world has. Some worlds have almost none.
        let share = dice.pick(&[100_000, 250_000, 400_000, 600_000]);
        let (racks, operators) = (dice.pick(&[1, 1, 2, 3]), dice.pick(&[0, 0, 1, 1, 2]));
        let operators =
            if limits.with.iter().all(|fault| fault.fits(operators)) { operators } else { 1 };
        let mut faults = BTreeMap::new();
        for fault in Fault::ALL {
            let (is_there, strength) = (dice.chance(share), dice.within(1..101));
            if limits.with.contains(fault) {
                faults.insert(*fault, strength.max(NOT_WEAK));
            } else if is_there && fault.fits(operators) && !limits.without.contains(fault) {
                faults.insert(*fault, strength);
            }
        }
        Self {
            seed,
            nodes: limits.nodes.map_or(nodes, |most| nodes.min(most)),
            changes: limits.changes.map_or(changes, |most| changes.min(most)),
            fault_period,
            racks,
            operators,
            operator_kill: None,
            node_kill: None,
            crash_at: None,
            planned_loss: None,
            between: 0,
            faults,
        }
    }

    /// Whether this fault occurs.
    pub fn has(&self, fault: Fault) -> bool {
        self.faults.contains_key(&fault)
    }

    /// Whether this fault occurs, and is not weak.
    pub fn is_strong(&self, fault: Fault) -> bool {
        self.up_to(fault, 100) >= NOT_WEAK
    }

    /// Returns the node that people decommission in this run, if any. It is always the last node of
    /// a cluster with more than three nodes. Decommissions are kept rare, because a client that
    /// uses the decommissioned node cannot make all its schema changes.
    pub fn leaver(&self) -> Option<usize> {
        let may = self.up_to(Fault::Leave, 100) > 50 && self.may_lose_one();
        (may || self.member_change() == Some(Fault::Retire)).then(|| self.nodes - 1)
    }

    /// The change of the members in this world. It has at most one, and then no other loss or join.
    pub fn member_change(&self) -> Option<Fault> {
        if self.disaster().is_some() || self.has(Fault::Latecomer) {
            return None;
        }

        let fits = |fault: &Fault| *fault != Fault::Retire || self.may_lose_one();
        let changes = [Fault::Shrink, Fault::Wipe, Fault::Retire].into_iter().filter(fits);
        changes.filter(|fault| self.is_strong(*fault)).max_by_key(|fault| self.faults[fault])
    }

    /// The loss of nodes in this world, if there is one.
    pub fn disaster(&self) -> Option<Disaster> {
        if self.planned_loss.is_some() {
            return self.planned_loss.clone();
        }
        let strength = self.up_to(Fault::Disaster, 100);
        if strength < NOT_WEAK || self.has(Fault::Latecomer) {
            return None;
        }
        let is_early = strength.is_multiple_of(2);
        let mut dice = Dice::of(self.seed, 9);
        let mut nodes: Vec<usize> = (0..self.nodes).collect();
        let count = if is_early { 1 } else { self.nodes / 2 + 1 };
        let mut lost: Vec<_> = (0..count).map(|_| nodes.remove(dice.index(nodes.len()))).collect();
        let more = dice.time(Duration::ZERO..Duration::from_secs(40));
        let another = (nodes.len() > 1 && dice.chance(300_000)).then(|| (more, nodes.remove(0)));
        let back = dice.time(Duration::ZERO..Duration::from_mins(1));
        let returns = dice.chance(300_000).then_some(back);
        lost.sort_unstable();
        Some(Disaster { lost, is_early, another, returns })
    }

    /// Whether the cluster can do without its last node.
    pub fn may_lose_one(&self) -> bool {
        self.nodes > 3 && !self.has(Fault::Latecomer)
    }

    /// A value up to `most`, in proportion to the strength of the fault. 0 if the fault does not
    /// occur.
    pub fn up_to(&self, fault: Fault, most: u64) -> u64 {
        self.faults.get(&fault).map_or(0, |strength| (most * strength).div_ceil(100))
    }

    /// All faults of this world.
    pub fn faults(&self) -> impl Iterator<Item = Fault> {
        self.faults.keys().copied()
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { nodes, racks, operators, changes, fault_period, .. } = self;
        write!(
            f,
            "{nodes} nodes in {racks} racks, {operators} operators, {changes} changes a client, \
             faults for {fault_period:?}:"
        )?;
        self.faults
            .iter()
            .try_for_each(|(fault, strength)| write!(f, " {} {strength}%", fault.name()))
    }
}
