//! The facts about a pod that its node cannot tell. `--save` writes them, so they have no secret of a file.

use super::{gossip_key::GossipKey, options::FileOptions};
use crate::scylla::{
    instance::{Configuration, Image, Layout},
    settings::{FIXED_SEEDS, has_fixed_seeds},
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PodFacts {
    /// Its Kubernetes node.
    pub machine: Option<String>,
    /// The `scylla.yaml` of its next start. `None` if that was not read.
    pub file: Option<NextFile>,
    /// The options in that file on which a start depends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<FileOptions>,
    /// The release of the image that its replacement gets, if that is another image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_release: Option<String>,
    /// The number of features that the cluster had enabled when it last ran that release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub former_features: Option<usize>,
    /// Why nobody gives it the changed template of its StatefulSet, which has `OnDelete`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub neglect: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_own_seed: bool,
    /// Whether its StatefulSet is a plain one, and recreates it only while the pods before it are ready.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_ordered: bool,
    /// How its server has crashed in the last minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash: Option<String>,
    /// `None` in facts that a former release has saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
    /// The value that the arguments of its next start give to `consistent_cluster_management`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub raft_argument: Option<bool>,
    /// Why a write of a recovery would fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_write: Option<String>,
    /// How to keep scylla-operator from replacing its node, if that may happen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement_remedy: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct NextFile {
    pub place: String,
    pub writer: Option<String>,
    pub is_missing: bool,
    pub forces_gossip: bool,
    /// The value of `consistent_cluster_management`.
    pub enables_raft: Option<bool>,
    pub invalid_line: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_name: Option<String>,
}

impl PodFacts {
    /// `reads_name` says whether the file decides the name of the cluster.
    pub fn new(
        image: &Image,
        file: Option<&Configuration>,
        reads_name: bool,
        layout: Option<Layout>,
    ) -> Self {
        let server = layout.as_ref().and_then(|layout| layout.next.as_ref().ok());
        let argument = |key: GossipKey| server?.arguments.flag(key.name());
        let is_managed = layout.as_ref().is_some_and(Layout::is_managed);

        // An argument wins over the file, so the file's own key then does no harm.
        let next_file = file.map(|file| NextFile {
            place: file.place.clone(),
            writer: file.shared.as_ref().map(|shared| shared.writer.to_string()),
            is_missing: file.is_missing,
            forces_gossip: file.forces_gossip() && argument(GossipKey::Topology) != Some(false),
            enables_raft: argument(GossipKey::Schema).or(file.flag(GossipKey::Schema.name())),
            invalid_line: file.invalid_line,
            cluster_name: match file.keys.get("cluster_name") {
                Some(name) if reads_name => name.as_str().map(Into::into),
                _ => None,
            },
        });

        Self {
            next_release: if image.changes { image.next_release.clone() } else { None },
            file: next_file,
            options: file.and_then(FileOptions::of_file),
            raft_argument: argument(GossipKey::Schema),
            refused_write: file.and_then(|file| refused_write(file, is_managed)),
            layout,
            ..Self::default()
        }
    }

    /// Returns the value of `consistent_cluster_management` at the next start. The outer `None`
    /// means that it is unknown, and the inner one that the default holds.
    #[expect(clippy::option_option, reason = "unknown and absent differ")]
    pub fn raft_flag(&self) -> Option<Option<bool>> {
        match self.raft_argument {
            Some(flag) => Some(Some(flag)),
            None => Some(self.file.as_ref()?.enables_raft),
        }
    }
}

/// Returns the cause that the file itself shows. Only a dry run of the operator finds the others.
fn refused_write(file: &Configuration, is_managed: bool) -> Option<String> {
    if !file.is_writable {
        return Some(format!("{} is immutable", file.place));
    }

    let has_fixed_seeds = !is_managed && has_fixed_seeds(&String::from_utf8_lossy(&file.bytes));
    has_fixed_seeds.then(|| format!("scylla.yaml in {}: {FIXED_SEEDS}", file.place))
}
