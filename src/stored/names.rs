//! The names by which the journal refers to nodes and volumes.

pub use group0_types::{GroupId, HostId};

use serde::{Deserialize, Serialize};
use std::fmt;

/// The name of a node: that of its pod, or of its server. Stored as `RACK/NAME`.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(into = "String", try_from = "String")]
pub struct NodeName {
    /// The position of its StatefulSet in `spec.clusterRef.statefulSets`: the rack.
    pub rack: usize,
    /// Its ordinal in the StatefulSet.
    pub ordinal: u32,
    /// Its whole name.
    pub name: String,
}

impl NodeName {
    /// The pod with this ordinal in this StatefulSet.
    pub fn new(rack: usize, stateful_set: &str, ordinal: u32) -> Self {
        Self { rack, ordinal, name: format!("{stateful_set}-{ordinal}") }
    }

    /// The node on this server. Its ordinal is the number at its end, or 0.
    pub(crate) fn of_server(name: &str) -> Self {
        let ordinal = name.rsplit_once('-').and_then(|(_, ordinal)| ordinal.parse().ok());
        Self { rack: 0, ordinal: ordinal.unwrap_or_default(), name: name.into() }
    }
}

impl From<NodeName> for String {
    fn from(pod: NodeName) -> Self {
        format!("{}/{}", pod.rack, pod.name)
    }
}

impl TryFrom<String> for NodeName {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parse = || {
            let (rack, name) = text.split_once('/')?;
            Some(Self { rack: rack.parse().ok()?, ..Self::of_server(name) })
        };
        parse().ok_or_else(|| format!("'{text}' is not a pod: RACK/NAME is expected"))
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

/// A PersistentVolumeClaim. A later one with the same name has another UID.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Pvc {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
}
