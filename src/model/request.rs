//! The work that a person asks of `roll` or `upgrade`. In Kubernetes, the spec takes its place.

use super::finding::Code;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The options of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Request {
    /// `false` for a plain roll.
    pub is_upgrade: bool,
    pub target: Option<Target>,
    /// Whether the topology stays on gossip in this run.
    pub postpones_move: bool,
    pub changes: Changes,
    /// The hosts to restart. Empty for all.
    pub chosen: BTreeSet<Uuid>,
    pub levels: Vec<Consistency>,
    /// The keyspaces that may become unavailable.
    pub ignored: Vec<String>,
    /// The findings that the restarts are meant to cure.
    pub allowed: Vec<Code>,
    pub is_parallel: bool,
    pub pause: Option<SignedDuration>,
    pub return_within: SignedDuration,
    /// How long an obstacle may last, if the user has said so.
    pub wait: Option<SignedDuration>,
    pub is_dry_run: bool,
    /// The path of the journal, beside which the schema is saved.
    pub journal: String,
    pub means: Means,
    /// The command whose work is undone. A rollback is a plain roll.
    pub undoes: Option<Origin>,
    pub accepted: BTreeSet<Risk>,
    /// The host that goes first.
    pub first: Option<Uuid>,
    /// The run ends when no node of this data centre is left.
    pub data_center: Option<String>,
    /// No node stops after this time.
    pub until: Option<Timestamp>,
    /// The run ends after so many restarts, in all its rolls together.
    pub stop_after: Option<usize>,
    pub before_last: BeforeLast,
    /// How long the first changed node must serve clients before a second one stops.
    pub watch: SignedDuration,
    /// The user's command that judges a node.
    pub check: Option<String>,
    /// Whether snapshots leave the user's tables out.
    pub snapshots_only_system: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Roll,
    Upgrade,
}

/// Says whether a run continues, asks or stops before it changes the last node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum BeforeLast {
    #[default]
    Continue,
    Ask,
    Stop,
}

/// A reason to refuse or to halt, which the user can overrule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Risk {
    ClientErrors,
    Crash,
    UncleanStop,
    EndedRepair,
    LittleSpace,
    LostKeys,
    RiskySetting,
    UnparsedFile,
    ChangedRoles,
}

impl Risk {
    pub const ALL: [Self; 9] = [
        Self::ClientErrors,
        Self::Crash,
        Self::UncleanStop,
        Self::EndedRepair,
        Self::LittleSpace,
        Self::LostKeys,
        Self::RiskySetting,
        Self::UnparsedFile,
        Self::ChangedRoles,
    ];

    /// Its word after `--accept`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ClientErrors => "client-errors",
            Self::Crash => "crash",
            Self::UncleanStop => "unclean-stop",
            Self::EndedRepair => "ended-repair",
            Self::LittleSpace => "little-space",
            Self::LostKeys => "lost-keys",
            Self::RiskySetting => "risky-setting",
            Self::UnparsedFile => "unparsed-file",
            Self::ChangedRoles => "changed-roles",
        }
    }
}

/// How this program reaches the nodes. No change may cut that off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Entrance {
    pub has_login: bool,
    pub has_tls: bool,
    pub has_certificate: bool,
    pub cql_port: u16,
    pub api_port: u16,
    pub metrics_port: u16,
}

/// Describes for the plan how the machines are operated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Means {
    /// Only a dry run can do without.
    pub can_restart: bool,
    pub can_configure: bool,
    /// Whether the user's hooks restart the nodes. All of the user's commands then run on this computer.
    pub has_hooks: bool,
    /// The name of the systemd unit.
    pub unit: String,
    /// Whether `scylla.yaml` is copied before its change.
    pub keeps_copy: bool,
    /// The facts that no route can read, in sentences.
    pub gaps: Vec<String>,
    pub entrance: Entrance,
}

/// Keys of `scylla.yaml`, each with its value as YAML. A key without a value is removed. Dots lead
/// into maps.
pub(crate) type Settings = BTreeMap<String, Option<String>>;

/// The changes that a roll makes to each node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Changes {
    pub settings: Settings,
    /// Runs while the node still serves.
    pub prepare: Option<String>,
    /// Runs while the node is stopped.
    pub install: Option<String>,
    /// The text of each command that names a local file.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub scripts: BTreeMap<String, String>,
}

impl Changes {
    /// Whether `install` names a script that this program ships.
    pub fn installs_packages(&self) -> bool {
        matches!(self.install.as_deref(), Some("apt" | "dnf"))
    }

    /// Returns the command that installs a former release: `install` itself if it takes its release from the
    /// variable, or else the shipped script for the package manager that it calls.
    pub fn reinstall(&self) -> Option<&str> {
        let name = self.install.as_ref()?;
        let text = self.scripts.get(name).unwrap_or(name);
        if text.contains("$RELEASE") || text.contains("${RELEASE") {
            return Some(name);
        }
        text.split([' ', '\n', ';']).find_map(|word| match word {
            "apt" | "apt-get" => Some("apt"),
            "dnf" | "yum" => Some("dnf"),
            _ => None,
        })
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The state in which a node must return.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Goal {
    Restart,
    WithoutForcedGossip,
    WithRaftSchema,
    Release(Target),
}

/// A release to install. Without a patch level, any will do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Target {
    pub series: (u32, u32),
    pub patch: Option<u32>,
}

/// A consistency level that clients must keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Consistency {
    Quorum,
    LocalQuorum,
    One,
    LocalOne,
}

/// The steps and the hosts of a plan, which a person approves together. Each run asks anew.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Scope {
    pub steps: BTreeSet<&'static str>,
    pub hosts: BTreeSet<Uuid>,
    /// The order of the hosts in each step that restarts some.
    pub orders: BTreeMap<&'static str, Vec<Uuid>>,
    /// Whether the person has also agreed to the restart that ends the way back.
    pub has_last: bool,
}
