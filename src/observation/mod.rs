//! Describes the observed state of a cluster in one plain value, the [`Observation`]. The planner
//! uses no other information about the cluster. Observing a cluster does not change it.
//!
//! Each part of the observation is [`Part::Known`] with its age, or [`Part::Unknown`] with the
//! reason. The planner treats an unknown part as unsafe. The facts of a node, `N`, are those of its
//! database.

pub(crate) mod diagnostics;
mod environment;
mod facts;
mod places;
mod pod;
mod set;
mod writer;

pub use crate::stored::names::NodeName;
pub use diagnostics::Diagnostics;
pub use environment::Environment;
pub(crate) use facts::NodeFacts;
pub use group0_types::{
    Evidence, GroupId, HostId, Incarnation, Micros, PlanState, Position, Procedure, StoredPlan,
    UpgradeState, UpgradeStep, Wait, WaitKind,
};
pub(crate) use places::{Neighbour, Places};
pub use pod::{KubernetesNode, Pod, PodState};
pub use set::{Owner, Set};
pub use writer::Shared;
pub(crate) use writer::{FLUX_SWITCH, Writer};

use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;

/// A part of an observation. Each part is a past version with an age of its own.
#[derive(Clone, Debug, PartialEq)]
pub enum Part<T> {
    /// The part was observed.
    Known {
        /// The value.
        value: T,
        /// How long ago it was observed.
        age: SignedDuration,
    },
    /// The part was not observed, for this reason.
    Unknown(String),
}

impl<T> Part<T> {
    /// The value, if it was observed.
    pub fn known(&self) -> Option<&T> {
        match self {
            Self::Known { value, .. } => Some(value),
            Self::Unknown(_) => None,
        }
    }

    /// Returns the value if it is no older than this. Otherwise says why it cannot be used.
    pub(crate) fn fresh(&self, age_max: SignedDuration) -> Result<&T, String> {
        match self {
            Self::Known { value, age } if *age <= age_max => Ok(value),
            Self::Known { age, .. } => {
                Err(format!("the last answer is too old ({} s)", age.as_secs()))
            }
            Self::Unknown(why) => Err(why.clone()),
        }
    }
}

/// Everything that the planner may know.
#[derive(Clone, Debug, PartialEq)]
pub struct Observation<N> {
    /// The object that asks for the upgrade.
    pub object: Object,
    /// The StatefulSets, in the order of `spec.clusterRef.statefulSets`: the racks.
    pub sets: Vec<Part<Set>>,
    /// The PodDisruptionBudgets that select any of the pods.
    pub budgets: Part<Vec<String>>,
    /// Each member of the cluster.
    pub nodes: BTreeMap<NodeName, NodeView<N>>,
    /// The objects around the pods.
    pub environment: Environment,
}

/// The object that asks for the upgrade.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Object {
    /// The UID. A recreated object has another one.
    pub uid: String,
    /// The namespace of the object and of its pods. Empty outside of Kubernetes.
    pub namespace: String,
    /// The generation, which counts the changes of its spec.
    pub generation: i64,
    /// The field manager that set each approval, by the id of the run or the hash of the plan.
    pub approvals: BTreeMap<String, String>,
}

/// One member: its pod, and the status of its node.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeView<N> {
    /// The pod, or the local process that stands for one.
    pub pod: Part<Pod>,
    /// The status that the node reports.
    pub node: Part<N>,
}

impl<N> Observation<N> {
    /// Returns the last answer of each node in a pod, however old.
    pub(crate) fn answers(&self) -> impl Iterator<Item = &N> {
        self.nodes.values().filter_map(|view| view.node.known())
    }
}
