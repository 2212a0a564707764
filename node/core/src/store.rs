//! The transactions of a node on its store, and the named points that they persist.

/// One transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Persist {
    /// The writes, in order: a later one wins.
    pub writes: Vec<Write>,
    /// The points that this transaction makes durable. Error injection refers to them by name.
    pub points: Vec<Point>,
    /// Whether the transaction changes the Raft log entries, the Raft term or this node's vote. If
    /// so, no later Raft message may be sent until the transaction is durable: see
    /// [`crate::io::Effects::ahead`].
    pub changes_log: bool,
    /// Whether messages and replies may be sent before this transaction is durable. This is allowed
    /// if the transaction does nothing but apply Raft log entries, because the node can apply them
    /// again after a power failure. The next transaction that is not deferred makes all earlier
    /// transactions durable, even if it writes nothing itself.
    pub is_deferred: bool,
}

/// One write to the node's store, which consists of a few ordered tables of bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Insert or replace.
    Put(Table, Vec<u8>, Vec<u8>),
    /// Remove if there.
    Delete(Table, Vec<u8>),
    /// Remove the keys of the range `from..to`.
    DeleteRange(Table, Vec<u8>, Vec<u8>),
}

/// The tables of the store, ordered by the bytes of their keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// `system.scylla_local` and `system.local`. Keys and values are text.
    Local,
    /// `system.peers`, by host id.
    Peers,
    /// `system.discovery`.
    Discovery,
    /// `system.group0_history`.
    History,
    /// Rows of `system_schema`.
    Schema,
    /// Entries of the Raft log. The key is the group id and the index.
    RaftLog,
    /// Hard state, snapshot position and configuration of a Raft group. The key begins with the
    /// group id.
    RaftState,
}

impl Table {
    /// All tables.
    pub const ALL: [Self; 7] = [
        Self::Local,
        Self::Peers,
        Self::Discovery,
        Self::History,
        Self::Schema,
        Self::RaftLog,
        Self::RaftState,
    ];

    /// The name of the table on disk.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Peers => "peers",
            Self::Discovery => "discovery",
            Self::History => "group0_history",
            Self::Schema => "schema",
            Self::RaftLog => "raft_log",
            Self::RaftState => "raft_state",
        }
    }
}

/// The content of a node's store at its start.
pub type Image = Vec<(Table, Vec<u8>, Vec<u8>)>;

macro_rules! points {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// A named point at which the node stores its progress in booting, joining, upgrading,
        /// leaving or recovering. Tests crash a node right before or right after that write becomes
        /// durable.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Point { $($(#[$doc])* $variant,)* }
        impl Point {
            /// All points. Those of an undisturbed upgrade come first, in order.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];
            /// The name of the point in `error_injections_at_startup`, where `before_` or `after_`
            /// precedes it.
            pub const fn name(self) -> &'static str { match self { $(Self::$variant => $name,)* } }
        }
    };
}
points! {
    /// The host id and the first settings of a new node.
    FirstBoot = "first_boot",
    /// The first boot is completed.
    Bootstrapped = "bootstrapped",
    /// `proceed`, which the Admin verb `Proceed` sets.
    Proceed = "proceed",
    /// The Raft feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT` is enabled.
    FeatureEnabled = "feature_enabled",
    /// The hosts that discovery knows.
    DiscoveryPeers = "discovery_peers",
    /// The id of a group that this node founded, with its bootstrap snapshot.
    Founded = "group0_founded",
    /// The id of a group that this node joins.
    Joining = "group0_joining",
    /// An applied change of the configuration.
    Configuration = "group0_configuration",
    /// The snapshot of another member, installed.
    Snapshot = "group0_snapshot",
    /// The upgrade state `synchronize`.
    Synchronize = "group0_synchronize",
    /// The upgrade state `use_post_raft_procedures`.
    Final = "group0_final",
    /// An applied schema command of group 0.
    Command = "group0_command",
    /// Another host is permanently removed from the cluster.
    HostRemoved = "host_removed",
    /// This host has permanently left the cluster.
    Left = "left",
    /// The stored `recovery` state is set or cleared.
    Recovery = "recovery",
    /// A recovery plan is stored, or its state has changed.
    Plan = "recovery_plan",
    /// The id of the node's group is deleted.
    GroupForgotten = "group0_forgotten",
}

impl Point {
    /// Whether an undisturbed upgrade passes this point.
    pub const fn is_of_upgrade(self) -> bool {
        !matches!(
            self,
            Self::HostRemoved | Self::Left | Self::Recovery | Self::Plan | Self::GroupForgotten
        )
    }
}
