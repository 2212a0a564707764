//! Reads the Services and the NetworkPolicies of a namespace.

use super::{pod::address, scylla_operator};
use crate::{
    error::api_error_text,
    observation::HostId,
    scylla::{facts::node::Facts, instance::Traces, procedure::pods::policy_of},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, Service},
    networking::v1::NetworkPolicy,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

/// The objects of a namespace that are not watched. They show where the seeds lead, and otherwise
/// matter only while a pod is unresponsive.
#[derive(Default)]
pub(crate) struct Network {
    services: BTreeMap<String, Service>,
    policies: BTreeSet<String>,
    /// Why the Services cannot be read, if they cannot.
    failure: Option<String>,
}

/// The objects and addresses to which the name of a seed can lead.
pub(crate) struct Names<'a> {
    pub services: Result<&'a BTreeMap<String, Service>, &'a str>,
    /// The addresses that the members of the cluster broadcast.
    pub announced: BTreeSet<IpAddr>,
}

/// Returns `None` for a headless Service.
pub(crate) fn cluster_ip(service: &Service) -> Option<IpAddr> {
    service.spec.as_ref()?.cluster_ip.as_ref()?.parse().ok()
}

/// Returns the host that scylla-operator has last seen behind this Service.
fn last_host(service: &Service) -> Option<HostId> {
    service.annotations().get(scylla_operator::HOST_ANNOTATION)?.parse().ok().map(HostId)
}

impl Network {
    /// Lists both kinds of object.
    pub async fn read(client: &Client, namespace: &str) -> Self {
        let mut network = Self::read_services(client, namespace).await;

        // A policy that cannot be read counts as missing, so its pod does not count as isolated.
        let policies = Api::<NetworkPolicy>::namespaced(client.clone(), namespace);
        if let Ok(list) = policies.list_metadata(&ListParams::default()).await {
            network.policies.extend(list.into_iter().map(|policy| policy.name_any()));
        }

        network
    }

    /// Lists only the Services, which is enough to follow the seeds.
    pub async fn read_services(client: &Client, namespace: &str) -> Self {
        let mut network = Self::default();
        let parameters = ListParams::default();

        let services = Api::<Service>::namespaced(client.clone(), namespace);
        match services.list(&parameters).await {
            Ok(list) => network
                .services
                .extend(list.into_iter().map(|service| (service.name_any(), service))),
            Err(error) => network.failure = Some(api_error_text(&error)),
        }

        network
    }

    /// Returns all to which a seed of the cluster of these nodes can lead.
    pub fn names<'a>(&self, nodes: impl Iterator<Item = &'a Facts>) -> Names<'_> {
        let services = match &self.failure {
            Some(reason) => Err(reason.as_str()),
            None => Ok(&self.services),
        };
        let members = nodes.flat_map(|facts| &facts.members);

        Names { services, announced: members.map(|member| member.peer).collect() }
    }

    /// Returns the addresses that lead to this pod now: its own, and that of the Service with its name.
    pub fn present_addresses(
        &self,
        name: &str,
        pod: Option<&Pod>,
    ) -> impl Iterator<Item = IpAddr> + use<> {
        let of_service = self.services.get(name).and_then(cluster_ip);
        pod.and_then(super::pod::present_address).into_iter().chain(of_service)
    }

    /// Whether the NetworkPolicy that isolates this pod is known to exist.
    pub fn isolates(&self, pod: &str) -> bool {
        self.policies.contains(&policy_of(pod))
    }

    /// Says why the Services cannot be read, if they cannot.
    pub fn take_failure(&mut self) -> Option<String> {
        self.failure.take()
    }

    /// Returns the traces in a pod, and in the Service of its name.
    pub fn traces(&self, name: &str, pod: Option<&Pod>) -> Traces {
        let service = self.services.get(name);
        let service_ip = service.and_then(cluster_ip);
        let pod_ip = pod.and_then(address);

        Traces {
            noted: service.and_then(last_host),
            addresses: service_ip.into_iter().chain(pod_ip).collect(),
        }
    }

    /// Returns what a person must do so that no label lets scylla-operator delete claims of this
    /// StatefulSet.
    pub fn replacement(&self, set: &StatefulSet) -> Option<String> {
        if !scylla_operator::manages(set) {
            return None;
        }

        // A Service that we cannot see may have the label.
        if let Some(reason) = &self.failure {
            return Some(format!(
                "the Services cannot be read: {reason}. The operator gets that permission from its \
                 chart, with scylla.portForward=true"
            ));
        }

        scylla_operator::leftover_label(set, self.services.values())
    }
}
