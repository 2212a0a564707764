//! The purpose of one roll, and the state that a rollback restores.

use super::Canary;
use crate::stored::request::{Changes, Goal, Origin, Settings, Target};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The purpose of one roll, and the things that it leaves on the machines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Job {
    pub goal: Goal,
    pub changes: Changes,
    pub began_at: Timestamp,
    /// The hosts that the user has chosen, or none for all. In a rollout, the outdated pods.
    pub chosen: BTreeSet<Uuid>,
    /// The path of `scylla.yaml` on each prepared host, and that of its copy.
    pub copies: BTreeMap<Uuid, [String; 2]>,
    /// The hosts with a whole snapshot. A second turn keeps it: it is from before the failed one.
    #[serde(default)]
    pub snapshots: BTreeSet<Uuid>,
    /// Stored for each host before its first change.
    #[serde(default)]
    pub former: BTreeMap<Uuid, Former>,
    /// The values of the unfinished rolls that this one corrects. Some nodes may still have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub corrected: Vec<Settings>,
    /// The hosts that had the change before this roll, while others lacked it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub early: BTreeSet<Uuid>,
    /// The oldest release before the roll.
    pub former_release: Option<String>,
    /// The number of features that the cluster had enabled then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_features: Option<usize>,
    /// The hosts that had a later patch level of that series, with that release.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub former_releases: BTreeMap<Uuid, String>,
    /// The goal of the roll that this one undoes. `changes.settings` then are the values that must
    /// go.
    pub undoes: Option<Goal>,
    #[serde(default)]
    #[serde(rename = "watch")]
    pub canary: Canary,
}

impl Job {
    pub fn new(goal: Goal, changes: Changes, began_at: Timestamp) -> Self {
        Self {
            goal,
            changes,
            began_at,
            chosen: BTreeSet::new(),
            copies: BTreeMap::new(),
            snapshots: BTreeSet::new(),
            former: BTreeMap::new(),
            corrected: Vec::new(),
            early: BTreeSet::new(),
            former_release: None,
            former_features: None,
            former_releases: BTreeMap::new(),
            undoes: None,
            canary: Canary::default(),
        }
    }

    /// Returns the new release that it installs.
    pub const fn target(&self) -> Option<Target> {
        match self.goal {
            Goal::Release(target) => Some(target),
            Goal::Restart | Goal::WithoutForcedGossip | Goal::WithRaftSchema => None,
        }
    }

    pub const fn installs(&self) -> bool {
        self.target().is_some()
    }

    /// Returns its goal, or that of the roll that it undoes.
    pub fn original_goal(&self) -> Goal {
        self.undoes.unwrap_or(self.goal)
    }

    /// Whether it installs a new release, or undoes that.
    pub fn changes_release(&self) -> bool {
        matches!(self.original_goal(), Goal::Release(_))
    }

    /// Returns the values that this host must get.
    pub fn settings(&self, host: Uuid) -> &Settings {
        static NONE: Settings = Settings::new();

        if self.undoes.is_none() {
            return &self.changes.settings;
        }

        match self.former.get(&host) {
            Some(Former { settings: Some(settings), .. }) => settings,
            // The roll has changed no value there. A rollback of unread values is refused.
            Some(Former { settings: None, .. }) | None => &NONE,
        }
    }

    /// Returns the release to which a rollback leads.
    pub fn restored_release(&self) -> Option<&str> {
        match self.undoes {
            Some(Goal::Release(_)) => self.former_release.as_deref(),
            _ => None,
        }
    }

    /// The same for one host, because the nodes may have had different patch levels.
    pub fn restored_release_of(&self, host: Uuid) -> Option<&str> {
        let oldest = self.restored_release()?;
        Some(self.former_releases.get(&host).map_or(oldest, String::as_str))
    }

    /// Returns the command that has begun this roll, or the one that it undoes.
    pub fn origin(&self) -> Origin {
        if self.original_goal() == Goal::Restart { Origin::Roll } else { Origin::Upgrade }
    }

    /// Names the copies and the snapshots of this roll.
    pub fn tag(&self) -> String {
        self.began_at.strftime("%Y%m%dT%H%M%S").to_string()
    }
}

/// One node before its change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Former {
    /// The start of its process.
    pub process: Option<Timestamp>,
    /// The keys that the roll changes here, with their values. `None` if the file could not be
    /// read.
    pub settings: Option<Settings>,
    /// The keys that a rollback leaves, because somebody else has changed them since.
    pub foreign: BTreeSet<String>,
    /// Whether a request to stop that process may still arrive.
    pub is_pending: bool,
}
