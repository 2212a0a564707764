//! The server's words for states, as types. Saved facts keep the words, and only this file knows them.

/// The place of a host in its cluster, by the topology or by gossip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// ScyllaDB counts a node that rebuilds its data as normal, too.
    Normal,
    Joining,
    Leaving,
    /// It has announced its stop.
    Shutdown,
    Gone,
    /// The node that was asked has not said.
    Untold,
    Other,
}

impl Standing {
    pub fn read(word: &str) -> Self {
        match word {
            "NORMAL" | "REBUILDING" => Self::Normal,
            "NONE" | "BOOTSTRAPPING" | "REPLACING" | "BOOT" | "hibernate" => Self::Joining,
            "DECOMMISSIONING" | "REMOVING" | "LEAVING" | "removing" => Self::Leaving,
            "shutdown" => Self::Shutdown,
            "left" | "LEFT" | "removed" | "REMOVED" => Self::Gone,
            "" => Self::Untold,
            _ => Self::Other,
        }
    }
}

/// The operation mode of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Starting,
    /// It receives its first data.
    Bootstrapping,
    Normal,
    Leaving,
    Draining,
    /// Only a restart lets it serve again.
    Drained,
    /// It has started with `maintenance_mode`, and so takes no part in its cluster.
    Maintenance,
    Other,
}

impl Mode {
    pub const MAINTENANCE: &str = "MAINTENANCE";

    pub fn read(word: &str) -> Self {
        match word {
            "STARTING" | "JOINING" => Self::Starting,
            "BOOTSTRAP" => Self::Bootstrapping,
            "NORMAL" => Self::Normal,
            "DRAINING" => Self::Draining,
            "DRAINED" => Self::Drained,
            "LEAVING" | "DECOMMISSIONED" => Self::Leaving,
            Self::MAINTENANCE => Self::Maintenance,
            _ => Self::Other,
        }
    }
}

/// The purpose of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    Join,
    Replace,
    /// A node leaves, is removed, or rebuilds its data.
    OfMember,
    Tablets,
    Other,
}

impl Work {
    /// Reads the type of a request, or the step of the topology.
    pub fn read(word: &str) -> Self {
        match word {
            "join" => Self::Join,
            "replace" => Self::Replace,
            "leave" | "remove" | "rebuild" => Self::OfMember,
            _ if word.starts_with("tablet") => Self::Tablets,
            _ => Self::Other,
        }
    }
}

/// The purpose of a tablet's transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TabletWork {
    Migration,
    /// It gets a new replica, as in a replacement.
    Rebuild,
    /// A repair or a restore, which may take any time.
    Other,
}

impl TabletWork {
    pub fn read(word: &str) -> Self {
        match word {
            "migration" | "intranode_migration" => Self::Migration,
            "rebuild" | "rebuild_v2" => Self::Rebuild,
            _ => Self::Other,
        }
    }
}

/// Whether this step of the topology, or this stage of a tablet, begins with a barrier. A stage of a
/// later release counts as work, so that no node is blamed for it.
pub(crate) fn has_barrier(step: &str) -> bool {
    const STEPS: [&str; 4] =
        ["write both read old", "write both read new", "left token ring", "rollback to normal"];
    const STAGES: [&str; 7] = [
        "allow_write_both_read_old",
        "write_both_read_old",
        "write_both_read_old_fallback_cleanup",
        "write_both_read_new",
        "use_new",
        "revert_migration",
        "end_migration",
    ];
    STEPS.contains(&step) || STAGES.contains(&step)
}

/// Returns the hosts that have not answered, if the leader's command is a barrier.
pub(crate) fn awaited(command: &str) -> Vec<uuid::Uuid> {
    let hosts = command.strip_prefix("barrier").unwrap_or_default();
    hosts.split([' ', ',', ':', '[', ']', '{', '}']).filter_map(|word| word.parse().ok()).collect()
}
