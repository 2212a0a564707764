//! The change and the pods of a rollout, as a part of a [`View`](super::view::View).

use crate::{
    crd::{Group0UpgradeStatus, Phase},
    stored::journal::Work,
};
use serde::Serialize;

#[derive(Serialize, Clone, Debug, PartialEq)]
pub(super) struct Rollout {
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unwatched: Option<String>,
    /// In the order of the view's nodes.
    pub pods: Vec<Pod>,
}

#[derive(Serialize, Clone, Debug, PartialEq)]
pub(super) struct Pod {
    pub name: String,
    pub release: Option<String>,
    pub ready: Option<bool>,
}

impl Rollout {
    pub const HEADING: [&str; 7] =
        ["POD", "RELEASE", "READY", "STEP", "FOR", "GROUP 0", "WAITS FOR"];

    /// A move, a recovery and `group0-node` keep their own screen.
    pub fn of(status: &Group0UpgradeStatus) -> Option<Self> {
        let history = &status.journal.as_ref()?.rollout.as_ref()?.history;
        let is_scylla = status.health.is_some();
        if history.work == Work::Move || status.phase == Phase::Recovering || !is_scylla {
            return None;
        }

        let pods = status.nodes.iter().map(|node| Pod {
            name: node.pod_name.clone(),
            release: node.release.clone(),
            ready: node.ready,
        });
        Some(Self {
            change: status.change.clone(),
            unwatched: status.unwatched.clone(),
            pods: pods.collect(),
        })
    }

    /// Returns each label with its text.
    pub fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = Vec::new();
        if let Some(change) = &self.change {
            fields.push(("change", change.clone()));
        }
        if let Some(why) = &self.unwatched {
            fields.push(("unwatched", format!("no client tests this change: {why}")));
        }

        fields
    }
}
