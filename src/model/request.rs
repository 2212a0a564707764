//! The work that a person asks of `roll` or `upgrade`. In Kubernetes, the spec takes its place.

use super::finding::Code;
use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The options of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Request {
    /// `false` for a plain roll.
    pub is_upgrade: bool,
    pub target: Option<Target>,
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
}

/// Keys of `scylla.yaml`, each with its value as YAML. A key without a value is removed.
pub(crate) type Settings = BTreeMap<String, Option<String>>;

/// The changes that a roll makes to each node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Changes {
    pub settings: Settings,
    /// Runs while the node still serves.
    pub prepare: Option<String>,
    /// Runs while the node is stopped.
    pub install: Option<String>,
}

impl Changes {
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
}
