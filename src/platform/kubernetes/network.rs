//! Reads the Services and the NetworkPolicies of a namespace.

use super::{pod::address, scylla_operator};
use crate::model::{
    error::api_error_text,
    observe::{HostId, Traces},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, Service},
    networking::v1::NetworkPolicy,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::collections::{BTreeMap, BTreeSet};

/// The objects of a namespace that are not watched, because they matter only while a pod is silent.
#[derive(Default)]
pub(crate) struct Network {
    services: BTreeMap<String, Service>,
    pub(super) policies: BTreeSet<String>,
    /// Why the Services cannot be read, if they cannot.
    failure: Option<String>,
}

impl Network {
    /// A NetworkPolicy that cannot be read counts as missing.
    pub async fn read(client: &Client, namespace: &str) -> Self {
        let all = ListParams::default();
        let services = Api::<Service>::namespaced(client.clone(), namespace).list(&all).await;
        let policies =
            Api::<NetworkPolicy>::namespaced(client.clone(), namespace).list_metadata(&all).await;
        Self {
            failure: services.as_ref().err().map(api_error_text),
            services: services.into_iter().flatten().map(|it| (it.name_any(), it)).collect(),
            policies: policies.into_iter().flatten().map(|it| it.name_any()).collect(),
        }
    }

    /// Says why the Services cannot be read, if they cannot.
    pub fn take_failure(&mut self) -> Option<String> {
        self.failure.take()
    }

    /// Returns the traces in a pod, and in the Service of its name.
    pub fn traces(&self, name: &str, pod: Option<&Pod>) -> Traces {
        let service = self.services.get(name);
        let noted = service
            .and_then(|it| it.annotations().get(scylla_operator::HOST_ANNOTATION)?.parse().ok());
        let addresses =
            [service.and_then(|it| it.spec.as_ref()?.cluster_ip.as_ref()), pod.and_then(address)];
        Traces {
            noted: noted.map(HostId),
            addresses: addresses.into_iter().filter_map(|it| it?.parse().ok()).collect(),
        }
    }

    /// Returns what a person must do so that no label lets scylla-operator delete claims of this StatefulSet.
    pub fn replacement(&self, set: &StatefulSet) -> Option<String> {
        if !scylla_operator::manages(set) {
            return None;
        }
        let unread = self.failure.as_ref().map(|why| {
            format!(
                "the Services cannot be read: {why}. The operator gets that right from its chart, \
                 with scylla.portForward=true"
            )
        });
        unread.or_else(|| scylla_operator::leftover_label(set, self.services.values()))
    }
}
