//! The requests to the simulated API server, and its answers. When an operator changes an object,
//! the request includes a precondition: the resource version or the UID that the operator has read.
//! The API server refuses the change if the object no longer matches. Changes by people have no
//! precondition.

use crate::process::Pid;
use group0_operator::testing::{
    cli::simulation::Volumes,
    crd::{Group0UpgradeSpec, Group0UpgradeStatus},
    observation::{NodeName, Object, Part, Pod, Set},
    plan::act::Stored,
};
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, SocketAddr},
};

/// The address of the API server.
pub const ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(10, 255, 255, 1)), 443);

/// A request to the API server.
#[derive(Clone, Debug)]
pub enum Request {
    /// Read the object as it is stored.
    Read,
    /// Write this status, if the object is still in this version.
    Write { version: String, status: Box<Group0UpgradeStatus> },
    /// Read everything else from the caches of the operator. Each part has its own age.
    Observe,
    /// Change a StatefulSet, if it is still in this version.
    ChangeSet { set: String, version: u64, change: SetChange },
    /// Write a pod without a change that matters, if it still has this UID.
    Touch { pod: NodeName, uid: String },
    /// Evict a pod, if it still has this UID and version and the budget allows it.
    Evict { pod: NodeName, uid: String, version: u64 },
    /// Delete the volume of a lost pod together with the pod, if the pod still has this UID.
    /// Kubernetes then creates a new volume and a new pod on another Kubernetes node.
    Replace { pod: NodeName, uid: String },
    /// Ask for the leader. If the lease has expired, the caller becomes the leader.
    Lease(Pid),
    /// A change by a person.
    Person(ManualChange),
}

/// A change of a StatefulSet.
#[derive(Clone, Debug)]
pub enum SetChange {
    /// Write it without a change that matters.
    Touch,
    /// Set its owner to the upgrade with this UID, or to none.
    Owner(Option<String>),
    /// Add the Raft settings to its template, or remove them.
    Flag(bool),
}

/// A change by a person.
#[derive(Clone, Debug)]
pub enum ManualChange {
    /// Create the upgrade object, if there is none.
    Create(Box<Group0UpgradeSpec>),
    /// Delete the upgrade object.
    Delete,
    /// Replace the spec of the upgrade object.
    Edit(Box<Group0UpgradeSpec>),
    /// Delete a pod, even if the budget does not allow it.
    DeletePod(Pid),
    /// Drain a Kubernetes node. Its pod is evicted if the budget allows it.
    Drain(Pid),
    /// Change the templates of all StatefulSets, except for the operator's variables.
    Template(String),
    /// Enable `consistent_cluster_management` in all templates. `hold` adds the setting that holds
    /// the upgrade back.
    Flag { hold: bool },
    /// Remove the Raft settings from all templates, as `helm upgrade` may do.
    Unflag,
    /// Kubernetes nodes are lost, and somebody marks them as out of service.
    Destroy {
        machines: Vec<Pid>,
        /// Whether their disks are lost, too.
        with_disks: bool,
    },
    /// The lost Kubernetes nodes return, except for those whose pods were replaced.
    Return(Vec<Pid>),
    /// Discard the data of a Kubernetes node that has returned, and create its pod again.
    Discard(Pid),
    /// Delete the claim of a lost pod, and the pod.
    DeleteClaim(Pid),
    /// Scale each StatefulSet to all its pods.
    ScaleUp,
    /// Lower the replicas until this pod goes.
    ScaleDown(Pid),
    /// Delete the first claim of this pod with its volume, and the pod.
    Wipe(Pid),
    /// Let this number of disruption budgets select the pods.
    Budgets(usize),
    /// Create another upgrade object that owns the StatefulSets, or delete it.
    OtherUpgrade { exists: bool },
    /// Delete Kubernetes nodes from the API server. Their processes keep running.
    DeleteKubernetesNodes(Vec<Pid>),
    /// Register the Kubernetes nodes again. Their pods are created again.
    RegisterKubernetesNodes(Vec<Pid>),
}

/// An answer of the API server.
#[derive(Clone, Debug)]
pub enum Reply {
    /// To [`Request::Read`]. `None` if the object is deleted.
    Object(Option<Box<Stored>>),
    /// To [`Request::Write`]: the next version.
    Written(String),
    /// To [`Request::Observe`].
    Observed(Box<Observed>),
    /// The request was carried out.
    Done,
    /// The request was refused, for this reason.
    Refused(String),
    /// To [`Request::Lease`]: the leader.
    Leader(Pid),
}

/// The content of an operator's caches.
#[derive(Clone, Debug)]
pub struct Observed {
    pub object: Object,
    pub sets: Vec<Part<Set>>,
    pub budgets: Part<Vec<String>>,
    pub pods: BTreeMap<NodeName, Part<Pod>>,
    pub volumes: Volumes,
}
