//! How one node is installed and run: its configuration, its packages and its disk. In Kubernetes, that
//! is also the [`Layout`] of its pod.

pub(crate) mod command_settings;
mod inspection;
mod layout;
mod packages;
mod snitch;
mod space;
mod storage;

pub use inspection::{Configuration, InEffect, Inspection, Service, StartFailure};
pub(crate) use layout::{
    Arguments, FileSource, Layout, Layouts, Reading, SeedRole, Server, StopHook, Updater, User,
    Webhook,
};
pub use packages::Packages;
pub(crate) use snitch::SnitchFile;
pub use space::{SnapshotLife, Space};
pub(crate) use storage::{Backing, Mount, PvcState, Storage};

use crate::stored::{names::Pvc, traffic::Traffic};
use group0_types::HostId;
use k8s_openapi::jiff::Timestamp;
use std::net::IpAddr;

/// The pod of one node, with its PVCs and its Service. The pod itself may be missing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Instance {
    /// The Kubernetes node of the pod.
    pub kubernetes_node: Option<String>,
    /// The IP of the pod, if its replacement will get another one.
    pub pod_ip: Option<IpAddr>,
    /// The PVCs of the pod, without those that are being deleted.
    pub pvcs: Vec<Pvc>,
    /// When the newest of them was created.
    pub emptied_at: Option<Timestamp>,
    /// The signs of which host belongs here.
    pub traces: Traces,
    /// What a person must still do to keep a lost node in this pod out.
    pub fence: Option<Fence>,
    /// The command that creates the pod, if it is missing, has its PVCs, and starts only after earlier pods.
    pub creation: Option<String>,

    /// Whether scylla-operator manages the pod. Its StatefulSet then starts pods only in their order.
    pub is_managed: bool,
    /// Whether the pod's readiness gate is open, if it has ours.
    pub is_admitted: Option<bool>,
    /// Whether Kubernetes would restart a node that keeps its CQL port closed for long.
    pub has_impatient_probe: bool,
    /// The image of the pod, and that of its template.
    pub image: Image,
    /// The pod's annotation `group0.dev/revision`.
    pub revision: Option<String>,

    /// Why the operator cannot change the node's settings, if it cannot.
    pub fixed_settings: Option<&'static str>,
    /// Whether its `scylla.yaml` decides the name of the cluster, and no argument does.
    pub reads_name: bool,
    /// How the choice of seeds depends on this pod.
    pub seeding: Option<Seeding>,
    /// Whether its template or its `scylla.yaml` names it as a seed.
    pub is_own_seed: bool,
    /// The JSON pointer to the seeds among the arguments of its StatefulSet, and that argument.
    pub seed_argument: Option<(String, String)>,
    /// Whether its replacement would differ from it at most as a recovery demands: in its seeds, and in
    /// a new mount of `scylla.yaml`.
    pub differs_only_in_seeds: bool,

    /// Its ConfigMap, its running settings and its last crash.
    pub inspection: Option<Inspection>,
    /// The requests of its clients just before this observation, or why they cannot be counted.
    pub traffic: Option<Result<Traffic, String>>,
    /// The use of its volume, if a plan has asked for it.
    pub space: Option<Result<Space, String>>,
}

/// The images of a pod and of its template, by the releases that their tags name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Image {
    /// Whether the two differ.
    pub changes: bool,
    /// That of the pod.
    pub release: Option<String>,
    /// That of the template.
    pub next_release: Option<String>,
}

/// What Kubernetes remembers of the node in a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Traces {
    /// The host id that scylla-operator has noted on the pod's Service, or else `status.members`.
    pub noted: Option<HostId>,
    /// The addresses of that Service, and of the pod.
    pub addresses: Vec<IpAddr>,
}

/// The way to keep a lost node out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fence {
    /// Its Kubernetes node, which has this name, does not answer. The pod cannot end while that exists.
    Machine(String),
    /// Its Kubernetes node works, so the pod needs a NetworkPolicy.
    Policy,
}

/// Why nodes may not start once this pod's node is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seeding {
    /// The template of the StatefulSet names the pod as a seed.
    InTemplate,
    /// scylla-operator takes the addresses of pods as seeds, and this pod has none, or is about to lose it.
    NoAddress,
}
