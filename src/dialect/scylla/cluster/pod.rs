//! The facts about a pod that its node cannot tell. `--save` writes them, so they have no secret of a file.

use super::gossip_key::GossipKey;
use crate::model::observe::{Configuration, Image};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PodFacts {
    /// Its Kubernetes node.
    pub machine: Option<String>,
    /// The `scylla.yaml` of its next start. `None` if that was not read.
    pub file: Option<NextFile>,
    /// The release of the image that its successor gets, if that is another image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_release: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_own_seed: bool,
    /// Whether its StatefulSet is a plain one, and recreates it only while the pods before it are ready.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_ordered: bool,
    /// How its server has crashed in the last minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash: Option<String>,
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
    pub fn new(image: &Image, file: Option<&Configuration>, reads_name: bool) -> Self {
        let file = file.map(|it| NextFile {
            place: it.place.clone(),
            writer: it.shared.as_ref().map(|it| it.writer.to_string()),
            is_missing: it.is_missing,
            forces_gossip: it.forces_gossip(),
            enables_raft: it.flag(GossipKey::Schema.name()),
            invalid_line: it.invalid_line,
            cluster_name: it
                .keys
                .get("cluster_name")
                .filter(|_| reads_name)
                .and_then(|it| Some(it.as_str()?.into())),
        });
        Self {
            next_release: image.next_release.clone().filter(|_| image.changes),
            file,
            ..Self::default()
        }
    }
}
