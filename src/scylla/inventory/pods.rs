//! A cluster in Kubernetes.

use super::Copied;
use crate::{
    crd::ClusterRef,
    observation::{HostId, NodeName, Observation, Part, Writer},
    scylla::{
        container::CONTAINER,
        instance::{Image, Instance, Layouts, command_settings::CommandSettings},
        node::ScyllaNode,
        procedure::commands::Commands,
    },
    stored::request::Target,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// All pods of a cluster, and the objects around them.
#[derive(Clone, Debug, PartialEq)]
pub struct Pods {
    /// The object, the StatefulSets, the pods and the answers of their nodes.
    pub observed: Observation<ScyllaNode>,
    /// A pod whose objects cannot be read has none.
    pub instances: BTreeMap<NodeName, Instance>,
    /// How each pod runs its server.
    pub(crate) layouts: Option<Arc<Layouts>>,
    /// Whether the readiness probes of each pod pass, or why they do not.
    pub readiness: BTreeMap<NodeName, Result<(), String>>,

    /// The pods that cannot be read for another reason than an outage, such as a refused login.
    pub refusing: BTreeSet<NodeName>,
    /// The pods whose first reading by this process is still under way, so that their silence means nothing.
    pub unasked: BTreeSet<NodeName>,
    /// The members that run in none of the pods, such as those of another Kubernetes cluster.
    pub remote: BTreeMap<HostId, RemoteNode>,

    /// The pods of jobs that scylla-operator up to 1.21 takes for nodes when it chooses a seed.
    pub job_pods: Vec<String>,
    /// Why a change of the settings or of a Service would fail, if a dry run of it has failed.
    pub refused_write: Option<String>,
    /// The rack that each StatefulSet names. It is read only while a host is declared lost.
    pub rack_names: BTreeMap<String, String>,
    /// The node that is least far in receiving the vnodes of a lost host.
    pub copied: Option<Copied>,

    /// Whether `kubectl group0 recover` runs, and so restarts containers when that is due.
    pub is_attended: bool,
    /// The tool that applies the `Group0Upgrade`, and may wait for its health.
    pub(crate) deployer: Option<Writer>,
    /// How printed commands connect.
    pub(crate) commands: CommandSettings,
}

/// A member that is read at the address that the other nodes report for it.
#[derive(Clone, Debug, PartialEq)]
pub struct RemoteNode {
    /// That address.
    pub address: String,
    /// Its answer.
    pub node: Part<ScyllaNode>,
    /// Whether it cannot be read for another reason than an outage.
    pub refuses: bool,
}

impl Pods {
    /// Returns pods of which nothing else is known yet.
    pub fn new(observed: Observation<ScyllaNode>, cluster: &ClusterRef) -> Self {
        let Commands(commands) = Commands::in_pods(&observed.object.namespace, CONTAINER, cluster);

        Self {
            observed,
            instances: BTreeMap::new(),
            layouts: None,
            readiness: BTreeMap::new(),
            refusing: BTreeSet::new(),
            unasked: BTreeSet::new(),
            remote: BTreeMap::new(),
            job_pods: Vec::new(),
            refused_write: None,
            rack_names: BTreeMap::new(),
            copied: None,
            is_attended: false,
            deployer: None,
            commands,
        }
    }
}

impl Image {
    /// Returns the release that the pod's image names.
    pub(crate) fn target(&self) -> Option<Target> {
        self.release.as_ref()?.parse().ok()
    }

    /// The same for its replacement pod.
    pub(crate) fn next_target(&self) -> Option<Target> {
        self.next_release.as_ref()?.parse().ok()
    }
}
