//! The reasons that only `roll` and `upgrade` have.

use crate::{
    observation::NodeName,
    scylla::{cluster::downgrade::Downgrade, findings::finding::Finding, release::Release},
    stored::{
        journal::MaintenanceTask,
        request::{Origin, Risk, Target},
    },
};
use k8s_openapi::jiff::Timestamp;

/// Why a command cannot go on. A lone text is the name of a node, unless its variant says
/// otherwise.
#[derive(Clone, Debug)]
pub(crate) enum CommandReason {
    FailedTask {
        task: MaintenanceTask,
        error: String,
    },
    /// No node answers. This is one of them, with its error.
    NoAnswer(Option<(NodeName, String)>),
    OwedRepair,
    /// Another roll has requested a stop that may still arrive.
    PendingStop,
    /// Each command of the remedy comes with its node.
    Finding {
        finding: Box<Finding>,
        commands: Vec<(String, String)>,
    },
    /// The `complaint` comes with its node.
    ClosedApi {
        nodes: Vec<String>,
        complaint: Option<(String, String)>,
    },
    /// The table of upgrade paths says why.
    NoUpgradePath(String),
    /// The text says that this program is too old for the release.
    NewerRelease(String),
    ThirdSeries {
        newest: Release,
    },
    MixedPatches {
        newest: Release,
    },
    /// The node does not serve, and this command does not restart it.
    DownNode {
        node: String,
        has_failed: bool,
    },
    /// The finding says how to replace a server between two releases.
    LostMachine(String),
    HiddenReturn {
        node: String,
        error: String,
    },
    UncountedClients {
        node: String,
        advice: String,
    },
    BusyServer(NodeName),
    IgnoredStop {
        node: String,
        requests: u8,
    },
    FailedOutsideDataCenter(String),
    MistypedKey {
        key: String,
    },
    /// With a `risk`, the command repeats the change that has failed. Otherwise it leaves the node
    /// out.
    EarlierHalt {
        node: String,
        began_at: Timestamp,
        error: Option<String>,
        risk: Option<Risk>,
    },
    EarlierCrash {
        node: String,
        crash: String,
    },
    NoRollback(NoRollback),
}

/// Why `--rollback` is refused.
#[derive(Clone, Debug)]
pub(crate) enum NoRollback {
    /// The journal has a run of this command.
    OtherCommand(Origin),
    NoRun {
        journal: String,
    },
    UnknownValues,
    /// Only this node may still lack the change.
    UnreadableNode(String),
    TooLate,
    Downgrade {
        target: Target,
        oldest: Release,
        downgrade: Downgrade,
    },
}
