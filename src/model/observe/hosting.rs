//! The places in which the nodes run, as far as a recovery needs to know them.

use super::PodName;
use crate::model::workplace::Workplace;
use group0_types::HostId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The places of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hosting {
    /// Whether the nodes run on machines. Each then stands in for a pod.
    pub is_on_machines: bool,
    /// The place of each node.
    pub homes: BTreeMap<PodName, Home>,
    /// Where a person runs printed commands. `None` if the spec says all that is known of it.
    pub workplace: Option<Box<Workplace>>,
}

/// The place of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Home {
    /// The host that belongs here, if the platform knows that without an answer.
    pub host: Option<HostId>,
    /// The volume claims of the pod.
    pub claims: Vec<Claim>,
    /// Whether scylla-operator manages the pod. Its StatefulSet then starts pods only in their order.
    pub is_managed: bool,
    /// Why the operator cannot change the node's settings, if it cannot.
    pub fixed_settings: Option<&'static str>,
    /// Whether Kubernetes would restart a node that keeps its CQL port closed for long.
    pub has_impatient_probe: bool,
    /// Whether the user vouches that the node is down. That counts only if no survivor gives its view.
    pub is_assumed_down: bool,
    /// Whether the user wants a new node here, even if the cluster could do without one.
    pub wants_replacement: bool,
}

/// A PersistentVolumeClaim. A later one with the same name has another UID.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Claim {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
}
