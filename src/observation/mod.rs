//! Describes the observed state of a cluster in one plain value, the [`Observation`]. The planner
//! uses no other information about the cluster. Observing a cluster does not change it.
//!
//! Each part of the observation is [`Part::Known`] with its age, or [`Part::Unknown`] with the
//! reason. The planner treats an unknown part as unsafe. The facts of a node, `N`, are those of its
//! dialect.

pub(crate) mod command_settings;
mod environment;
mod facts;
mod inspection;
mod instance;
mod layout;
mod packages;
mod pod;
mod set;
mod space;
mod storage;
mod traffic;
mod writer;

pub use environment::Environment;
pub(crate) use facts::NodeFacts;
pub use group0_types::{
    Evidence, GroupId, HostId, Incarnation, Micros, PlanState, Position, Procedure, StoredPlan,
    UpgradeState, UpgradeStep, Wait, WaitKind,
};
pub use inspection::{Configuration, InEffect, Inspection, Service, StartFailure};
pub use instance::{Fence, Image, Instance, Pvc, Seeding, Traces};
pub(crate) use layout::{
    Arguments, FileSource, Layout, Layouts, Reading, SeedRole, Server, StopHook, Updater, User,
    Webhook,
};
pub use packages::Packages;
pub use pod::{KubernetesNode, Pod, PodState};
pub use set::{Owner, Set};
pub use space::Space;
pub(crate) use storage::{Backing, Mount, PvcState, Storage};
pub use traffic::Traffic;
pub use writer::Shared;
pub(crate) use writer::{FLUX_SWITCH, Writer};

use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// The name of a pod: StatefulSet and ordinal. Stored as `RACK/NAME`.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(into = "String", try_from = "String")]
pub struct PodName {
    /// The position of its StatefulSet in `spec.clusterRef.statefulSets`: the rack.
    pub rack: usize,
    /// Its ordinal in the StatefulSet.
    pub ordinal: u32,
    /// Its whole name.
    pub name: String,
}

impl PodName {
    /// The pod with this ordinal in this StatefulSet.
    pub fn new(rack: usize, stateful_set: &str, ordinal: u32) -> Self {
        Self { rack, ordinal, name: format!("{stateful_set}-{ordinal}") }
    }

    /// The name of a machine that stands in for a pod. Its ordinal is the number at its end, or 0.
    pub(crate) fn of_machine(name: &str) -> Self {
        let ordinal = name.rsplit_once('-').and_then(|(_, ordinal)| ordinal.parse().ok());
        Self { rack: 0, ordinal: ordinal.unwrap_or_default(), name: name.into() }
    }
}

impl From<PodName> for String {
    fn from(pod: PodName) -> Self {
        format!("{}/{}", pod.rack, pod.name)
    }
}

impl TryFrom<String> for PodName {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parse = || {
            let (rack, name) = text.split_once('/')?;
            Some(Self { rack: rack.parse().ok()?, ..Self::of_machine(name) })
        };
        parse().ok_or_else(|| format!("'{text}' is no pod: RACK/NAME is expected"))
    }
}

impl fmt::Display for PodName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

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
    pub nodes: BTreeMap<PodName, NodeView<N>>,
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
