//! The places in which the nodes run, as far as a roll or a recovery needs to know them.

use super::{Inspection, Layout, Layouts, PodName, command_settings::CommandSettings};
use crate::members::Places;
use group0_types::HostId;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
};

/// The places of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hosting {
    /// Whether the nodes run on machines. Each then stands in for a pod.
    pub is_on_machines: bool,
    /// The place of each node.
    pub homes: BTreeMap<PodName, Home>,
    /// The pods of jobs that scylla-operator up to 1.21 takes for nodes when it chooses a seed.
    pub job_pods: Vec<String>,
    /// Why a change of the settings or of a Service would fail, if a dry run of it has failed.
    pub refused_write: Option<String>,
    /// How printed commands connect. `None` if the spec says all that is known of that.
    pub(crate) commands: Option<CommandSettings>,
    /// How each pod runs its server. `None` outside of Kubernetes.
    pub(crate) layouts: Option<Arc<Layouts>>,
    /// The pods and volumes of the members. `None` outside of Kubernetes.
    pub(crate) places: Option<Arc<Places>>,
    /// Whether the readiness probes of each pod pass, or why they do not.
    pub readiness: BTreeMap<PodName, Result<(), String>>,
    /// The pods whose first reading by this process is still under way.
    pub unasked: BTreeSet<PodName>,
    /// The tool that applies the `Group0Upgrade`, and may wait for its health.
    pub(crate) deployer: Option<super::Writer>,
    /// The rack that each StatefulSet names. It is read only while a host is declared lost.
    pub racks: BTreeMap<String, String>,
    /// Whether a place is inspected only when a plan asks for that.
    pub inspects_on_demand: bool,
    /// Whether the observation lacks replicas, operations and a second sample, so that it permits no stop.
    pub is_brief: bool,
    /// The objects that the operator may have to change, and that another tool writes.
    pub shared: BTreeSet<super::Shared>,
    /// The StatefulSets whose pod template switches the Raft flag off.
    pub sets_against_flag: BTreeSet<String>,
    /// Whether `kubectl group0 recover` runs, and so restarts containers when that is due.
    pub is_attended: bool,
    /// The Lease of the operator, as `NAMESPACE/NAME`.
    pub lease: Option<String>,
    /// Why a Secret or a ConfigMap of `spec.clusterRef` cannot be used.
    pub unusable_secret: Option<String>,
    /// The node that is least far in receiving the vnodes of a lost host.
    pub copied: Option<Copied>,
}

/// The share of its vnodes that a node has received.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Copied {
    /// Always below 100.
    pub percent: usize,
    /// The receiving node.
    pub node: PodName,
}

impl Hosting {
    pub(crate) fn inspection(&self, node: &PodName) -> Option<&Inspection> {
        self.homes.get(node)?.inspection.as_ref()
    }

    /// Returns `None` outside of Kubernetes.
    pub(crate) fn layouts(&self) -> Option<&Layouts> {
        self.layouts.as_deref()
    }

    /// Returns `None` outside of Kubernetes.
    pub(crate) fn places(&self) -> Option<&Places> {
        self.places.as_deref()
    }

    pub(crate) fn layout(&self, pod: &PodName) -> Option<&Layout> {
        self.layouts()?.pods.get(pod)
    }

    /// Returns `None` if the pod was not read, and outside of Kubernetes.
    pub(crate) fn readiness(&self, pod: &PodName) -> Option<&Result<(), String>> {
        self.readiness.get(pod)
    }

    /// Whether the first reading of this node is still under way, so that its silence means nothing.
    pub(crate) fn is_unasked(&self, node: &PodName) -> bool {
        self.unasked.contains(node)
    }

    /// Whether a plan must ask for an inspection, in order to have one of at most this age.
    pub(crate) fn is_outdated(&self, node: &PodName, age: SignedDuration) -> bool {
        self.inspects_on_demand && self.inspection(node).is_none_or(|it| it.age > age)
    }
}

/// The place of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Home {
    /// The host that belongs here, if the platform knows that without an answer.
    pub host: Option<HostId>,
    /// The Kubernetes node of the pod.
    pub machine: Option<String>,
    /// The IP of the pod, if its successor will get another one.
    pub pod_ip: Option<IpAddr>,
    /// The volume claims of the pod, without those that are being deleted.
    pub pvcs: Vec<Pvc>,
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
    /// The signs of which host belongs here.
    pub traces: Traces,
    /// When the newest of its claims was created.
    pub emptied_at: Option<Timestamp>,
    /// What a person must still do to keep a lost node in this pod out.
    pub fence: Option<Fence>,
    /// How the choice of seeds depends on this pod.
    pub seeding: Option<Seeding>,
    /// Whether its template or its `scylla.yaml` names it as a seed.
    pub is_own_seed: bool,
    /// The JSON pointer to the seeds among the arguments of its StatefulSet, and that argument.
    pub seed_argument: Option<(String, String)>,
    /// Whether its successor would differ from it at most as a recovery demands: in its seeds, and in
    /// a new mount of `scylla.yaml`.
    pub differs_only_in_seeds: bool,
    /// The command that creates the pod, if it is missing, has its claims, and starts only after earlier pods.
    pub creation: Option<String>,
    /// The last inspection, unless the operator has changed the place since.
    pub inspection: Option<Inspection>,
    /// The requests of its clients just before this observation, or why they cannot be counted.
    pub traffic: Option<Result<super::Traffic, String>>,
    /// The use of its volume, if a plan has asked for it.
    pub space: Option<Result<super::Space, String>>,
    /// The result of the user's check, if it has run for this observation.
    pub check: Option<Result<(), String>>,
    /// Why ssh does not let this program in, although the machine is alive.
    pub lockout: Option<String>,
    /// The image of the pod, and that of its successor.
    pub image: Image,
    /// Whether its `scylla.yaml` decides the name of the cluster, and no argument does.
    pub reads_name: bool,
    /// Whether the pod's readiness gate is open, if it has ours.
    pub is_admitted: Option<bool>,
    /// The pod's annotation `group0.dev/revision`.
    pub revision: Option<String>,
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

/// A PersistentVolumeClaim. A later one with the same name has another UID.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Pvc {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
}
