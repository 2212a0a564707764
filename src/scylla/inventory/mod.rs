//! The nodes of a cluster with their answers, on [`Servers`] or in [`Pods`]. The planner knows
//! nothing else about the cluster.
//!
//! A question that only one platform can answer has an empty result on the other.

mod pods;
mod servers;

pub use pods::{Pods, RemoteNode};
pub use servers::Server;
pub(crate) use servers::Servers;

use super::{
    facts::identity::{belongs, main_cluster},
    instance::{Inspection, Instance, Layout, Layouts, command_settings::CommandSettings},
    node::ScyllaNode,
};
use crate::{
    observation::{HostId, NodeName, Part, Places, Pod},
    stored::traffic::Traffic,
};
use k8s_openapi::jiff::SignedDuration;
use std::{borrow::Cow, collections::BTreeSet};
use uuid::Uuid;

#[derive(Clone, Debug)]
pub(crate) enum Inventory<'a> {
    Servers(Cow<'a, Servers>),
    Pods(Cow<'a, Pods>),
}

/// The share of its vnodes that a node has received.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Copied {
    /// Always below 100.
    pub percent: usize,
    /// The receiving node.
    pub node: NodeName,
}

impl<'a> Inventory<'a> {
    pub const fn of_servers(servers: &'a Servers) -> Self {
        Self::Servers(Cow::Borrowed(servers))
    }

    pub const fn of_pods(pods: &'a Pods) -> Self {
        Self::Pods(Cow::Borrowed(pods))
    }

    /// Returns the inventory of the chosen nodes alone.
    pub fn only(&self, is_chosen: impl Fn(&NodeName) -> bool) -> Self {
        let mut chosen = self.clone();

        match &mut chosen {
            Self::Servers(servers) => servers.to_mut().all.retain(|name, _| is_chosen(name)),
            Self::Pods(pods) => {
                let pods = pods.to_mut();
                pods.observed.nodes.retain(|name, _| is_chosen(name));
                pods.instances.retain(|name, _| is_chosen(name));
            }
        }

        chosen
    }

    /// Returns the inventory in which the nodes of other clusters are unresponsive. A seed that has
    /// lost its disk creates such a cluster. To a recovery it is a lost node, not a survivor.
    pub fn without_strangers(&self, own_hosts: &BTreeSet<Uuid>) -> Self {
        let cluster = main_cluster(self.answers().map(|node| &node.facts), own_hosts);
        let mut ours = self.clone();

        for (name, answer) in self.nodes() {
            if answer.known().is_some_and(|node| !belongs(&node.facts, &cluster))
                && let Some(answer) = ours.answer_mut(name)
            {
                *answer = Part::Unknown("it belongs to another cluster".into());
            }
        }

        ours
    }

    fn answer_mut(&mut self, name: &NodeName) -> Option<&mut Part<ScyllaNode>> {
        match self {
            Self::Servers(servers) => Some(&mut servers.to_mut().all.get_mut(name)?.answer),
            Self::Pods(pods) => Some(&mut pods.to_mut().observed.nodes.get_mut(name)?.node),
        }
    }
}

/// The facts of both platforms.
impl Inventory<'_> {
    /// Returns each node with its last answer, or the reason why it has none.
    pub fn nodes(&self) -> impl DoubleEndedIterator<Item = (&NodeName, &Part<ScyllaNode>)> + Clone {
        let on_servers = self.servers().into_iter().flat_map(|servers| &servers.all);
        let in_pods = self.pods().into_iter().flat_map(|pods| &pods.observed.nodes);

        let on_servers = on_servers.map(|(name, server)| (name, &server.answer));
        on_servers.chain(in_pods.map(|(name, view)| (name, &view.node)))
    }

    pub fn names(&self) -> impl DoubleEndedIterator<Item = &NodeName> + Clone {
        self.nodes().map(|(name, _)| name)
    }

    pub fn size(&self) -> usize {
        match self {
            Self::Servers(servers) => servers.all.len(),
            Self::Pods(pods) => pods.observed.nodes.len(),
        }
    }

    pub fn answer(&self, name: &NodeName) -> Option<&Part<ScyllaNode>> {
        match self {
            Self::Servers(servers) => Some(&servers.all.get(name)?.answer),
            Self::Pods(pods) => Some(&pods.observed.nodes.get(name)?.node),
        }
    }

    /// Returns the last answer of this node, however old.
    pub fn node(&self, name: &NodeName) -> Option<&ScyllaNode> {
        self.answer(name)?.known()
    }

    /// Returns the last answer of each node, however old.
    pub fn answers(&self) -> impl Iterator<Item = &ScyllaNode> + Clone {
        self.nodes().filter_map(|(_, answer)| answer.known())
    }

    /// The same, with the members without a pod.
    pub fn all_answers(&self) -> impl Iterator<Item = &ScyllaNode> {
        self.answers().chain(self.remote().filter_map(|(_, remote)| remote.node.known()))
    }

    /// Whether this node cannot be read for another reason than an outage.
    pub fn refuses(&self, name: &NodeName) -> bool {
        match self {
            Self::Servers(servers) => servers.all.get(name).is_some_and(|server| server.refuses),
            Self::Pods(pods) => pods.refusing.contains(name),
        }
    }

    /// Returns a text that changes with each restart that we cause: the start of a server's process,
    /// or the UID of a pod. It is empty for a server that does not answer, and `None` for a missing pod.
    pub fn incarnation(&self, name: &NodeName) -> Option<String> {
        match self {
            Self::Servers(servers) => {
                let node = servers.all.get(name)?.answer.known();
                let started = node.and_then(|node| node.samples.vitals.as_ref()?.started);
                Some(started.map_or_default(|at| at.as_second().to_string()))
            }
            Self::Pods(_) => Some(self.pod(name)?.uid.clone()),
        }
    }

    pub fn inspection(&self, name: &NodeName) -> Option<&Inspection> {
        match self {
            Self::Servers(servers) => servers.all.get(name)?.inspection.as_ref(),
            Self::Pods(pods) => pods.instances.get(name)?.inspection.as_ref(),
        }
    }

    /// Whether a node is inspected only when a plan asks for that. Each inspection of a server costs a session.
    pub fn inspects_on_demand(&self) -> bool {
        self.servers().is_some_and(|servers| !servers.is_saved)
    }

    /// Whether a plan must ask for an inspection, in order to have one of at most this age.
    pub fn is_outdated(&self, name: &NodeName, age: SignedDuration) -> bool {
        self.inspects_on_demand() && self.inspection(name).is_none_or(|seen| seen.age > age)
    }

    pub fn traffic(&self, name: &NodeName) -> Option<&Result<Traffic, String>> {
        match self {
            Self::Servers(servers) => servers.all.get(name)?.traffic.as_ref(),
            Self::Pods(pods) => pods.instances.get(name)?.traffic.as_ref(),
        }
    }

    /// Returns the node that is least far in receiving the vnodes of a lost host.
    pub fn copied(&self) -> Option<&Copied> {
        match self {
            Self::Servers(servers) => servers.copied.as_ref(),
            Self::Pods(pods) => pods.copied.as_ref(),
        }
    }

    pub fn commands(&self) -> &CommandSettings {
        match self {
            Self::Servers(servers) => &servers.commands,
            Self::Pods(pods) => &pods.commands,
        }
    }
}

/// The facts of servers.
impl Inventory<'_> {
    pub fn servers(&self) -> Option<&Servers> {
        match self {
            Self::Servers(servers) => Some(servers),
            Self::Pods(_) => None,
        }
    }

    pub fn server(&self, name: &NodeName) -> Option<&Server> {
        self.servers()?.all.get(name)
    }

    pub fn each_server(&self) -> impl Iterator<Item = &Server> {
        self.servers().into_iter().flat_map(|servers| servers.all.values())
    }

    /// See [`Servers::is_brief`].
    pub fn is_brief(&self) -> bool {
        self.servers().is_some_and(|servers| servers.is_brief)
    }
}

/// The facts of pods.
impl Inventory<'_> {
    pub fn pods(&self) -> Option<&Pods> {
        match self {
            Self::Servers(_) => None,
            Self::Pods(pods) => Some(pods),
        }
    }

    /// Returns the pod as it was observed, however long ago.
    pub fn pod(&self, name: &NodeName) -> Option<&Pod> {
        self.pods()?.observed.nodes.get(name)?.pod.known()
    }

    pub fn instance(&self, name: &NodeName) -> Option<&Instance> {
        self.pods()?.instances.get(name)
    }

    pub fn instances(&self) -> impl Iterator<Item = (&NodeName, &Instance)> + Clone {
        self.pods().into_iter().flat_map(|pods| &pods.instances)
    }

    pub fn each_instance(&self) -> impl Iterator<Item = &Instance> + Clone {
        self.instances().map(|(_, instance)| instance)
    }

    /// Whether scylla-operator manages any pod.
    pub fn is_managed(&self) -> bool {
        self.each_instance().any(|instance| instance.is_managed)
    }

    pub fn layouts(&self) -> Option<&Layouts> {
        self.pods()?.layouts.as_deref()
    }

    pub fn layout(&self, name: &NodeName) -> Option<&Layout> {
        self.layouts()?.pods.get(name)
    }

    pub fn readiness(&self, name: &NodeName) -> Option<&Result<(), String>> {
        self.pods()?.readiness.get(name)
    }

    pub fn places(&self) -> Option<&Places> {
        self.pods()?.observed.environment.places.as_deref()
    }

    pub fn remote(&self) -> impl Iterator<Item = (&HostId, &RemoteNode)> {
        self.pods().into_iter().flat_map(|pods| &pods.remote)
    }

    pub fn namespace(&self) -> &str {
        self.pods().map_or("", |pods| &pods.observed.object.namespace)
    }
}
