//! Reads the templates of outdated pods for a program that has no cache.

use crate::kubernetes::observe::{stateful_set::ordinal, template::former_revision};
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, StatefulSet},
    core::v1::Pod,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};

pub(crate) struct Revisions(Vec<ControllerRevision>);

impl Revisions {
    /// Sends no request while all pods have their present template. After a failed one, the origin
    /// of the other pods is unknown.
    pub async fn read(
        client: &Client,
        namespace: &str,
        sets: &[&StatefulSet],
        pods: &[Pod],
    ) -> Self {
        let has_former = |set: &&StatefulSet| {
            let mut own =
                pods.iter().filter(|pod| ordinal(&set.name_any(), &pod.name_any()).is_some());
            own.any(|pod| former_revision(set, pod).is_some())
        };
        if !sets.iter().any(has_former) {
            return Self(Vec::new());
        }

        let api = Api::<ControllerRevision>::namespaced(client.clone(), namespace);
        match api.list(&ListParams::default()).await {
            Ok(list) => Self(list.items),
            Err(_) => Self(Vec::new()),
        }
    }

    pub fn of(&self, set: &StatefulSet, pod: &Pod) -> Option<&ControllerRevision> {
        let name = former_revision(set, pod)?;
        self.0.iter().find(|revision| revision.metadata.name.as_ref() == Some(name))
    }
}
