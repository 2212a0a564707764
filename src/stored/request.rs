//! The parts of a request that outlast a process: what a run changes, and what a person has approved.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The part of an approved request with which another person continues its run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Intent {
    pub origin: Origin,
    pub is_rollback: bool,
    pub target: Option<Target>,
    pub postpones_move: bool,
    pub snapshots_only_system: bool,
    pub changes: Changes,
    pub chosen: BTreeSet<Uuid>,
    pub options: Vec<String>,
    /// Whether commands of the user have restarted the nodes, or checked them. Those are not stored.
    pub has_hooks: bool,
    pub has_check: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Origin {
    Roll,
    Upgrade,
}

/// Keys of `scylla.yaml`, each with its value as YAML. A key without a value is removed. Dots lead
/// into maps.
pub(crate) type Settings = BTreeMap<String, Option<String>>;

/// Whether this text has the form `KEY` or `MAP.KEY`.
pub(crate) fn is_setting_key(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    text.split('.').all(|name| !name.is_empty() && name.bytes().all(is_plain))
}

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
        let lines = self.scripts.get(name).unwrap_or(name).lines();
        let code: Vec<_> = lines
            .filter(|it| !it.trim_start().starts_with('#'))
            .filter_map(|it| it.split(" # ").next())
            .collect();
        let text = code.join("\n");
        if text.contains("$RELEASE") || text.contains("${RELEASE") {
            return Some(name);
        }
        text.split([' ', '\n', ';']).find_map(|word| match word {
            "apt" | "apt-get" => Some("apt"),
            "dnf" | "yum" => Some("dnf"),
            _ => None,
        })
    }

    /// Returns the shipped script that a rollback would use.
    pub fn package_manager(&self) -> Option<&str> {
        self.reinstall().filter(|it| matches!(*it, "apt" | "dnf"))
    }

    /// Whether both may change the same thing. Nothing shows what a preparation changes.
    pub fn overlaps(&self, other: &Self) -> bool {
        let contains = |map: &str, key: &str| {
            key.strip_prefix(map).is_some_and(|it| it.is_empty() || it.starts_with('.'))
        };
        (self.prepare.is_some() && other.prepare.is_some())
            || self
                .settings
                .keys()
                .any(|a| other.settings.keys().any(|b| contains(a, b) || contains(b, a)))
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

/// The steps and the hosts of a plan, which a person approves together. Each run asks anew.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Scope {
    pub steps: BTreeSet<&'static str>,
    pub hosts: BTreeSet<Uuid>,
    /// The hosts that did not answer when the plan was shown.
    pub down: BTreeSet<Uuid>,
    /// The order of the hosts in each step that restarts some.
    pub orders: BTreeMap<&'static str, Vec<Uuid>>,
    /// Whether the person has also agreed to the restart that ends the way back.
    pub has_last: bool,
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
    LostHints,
    OtherPackages,
    NoRollback,
    NewerRelease,
    EarlierPatch,
    NoSnapshot,
    Urgent,
    OtherUser,
    Unwatched,
}

impl Risk {
    pub const ALL: [Self; 18] = [
        Self::ClientErrors,
        Self::Crash,
        Self::UncleanStop,
        Self::EndedRepair,
        Self::LittleSpace,
        Self::LostKeys,
        Self::RiskySetting,
        Self::UnparsedFile,
        Self::ChangedRoles,
        Self::LostHints,
        Self::OtherPackages,
        Self::NoRollback,
        Self::NewerRelease,
        Self::EarlierPatch,
        Self::NoSnapshot,
        Self::Urgent,
        Self::OtherUser,
        Self::Unwatched,
    ];

    pub const fn is_only_of_pods(self) -> bool {
        matches!(self, Self::OtherUser)
    }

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
            Self::LostHints => "lost-hints",
            Self::OtherPackages => "other-packages",
            Self::NoRollback => "no-rollback",
            Self::NewerRelease => "newer-release",
            Self::EarlierPatch => "earlier-patch",
            Self::NoSnapshot => "no-snapshot",
            Self::Urgent => "urgent",
            Self::OtherUser => "other-user",
            Self::Unwatched => "unwatched",
        }
    }
}
