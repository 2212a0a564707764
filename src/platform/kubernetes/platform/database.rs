//! The parts of the platform that only ScyllaDB needs.

use super::KubernetesPlatform;
use crate::{
    dialect::scylla::{procedure::writes::REPLACE_KEY, settings::edited},
    model::{
        act::Failure,
        observe::{Claim, PodName},
    },
    platform::kubernetes::{
        replacement::{Replacement, announce},
        requests,
        settings::SharedFile,
    },
};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{Api, ResourceExt as _, api::ListParams};

impl KubernetesPlatform {
    pub(super) async fn configure(
        &self,
        node: &PodName,
        key: &str,
        value: Option<&str>,
    ) -> Result<(), Failure> {
        let cluster = self.spec().map(|spec| &spec.cluster_ref);
        let cluster =
            cluster.ok_or_else(|| Failure::Refused("the object has not been read".into()))?;
        let set = self.reader.set(cluster.stateful_sets.get(node.rack).map_or("", String::as_str));
        let set = set.map_err(Failure::Refused)?;
        if key == REPLACE_KEY {
            let begun = match value {
                Some(host) => Some(Replacement { host, survivor: self.recovery_leader()? }),
                None => None,
            };
            return announce(&self.client, (&set, cluster), &node.name, begun).await;
        }
        let file = SharedFile::of(&self.client, (&set, cluster), false)?;
        file.change(|text| edited(text, key, value)).await
    }

    /// Returns the pod of the leader that the approved plan names.
    fn recovery_leader(&self) -> Result<&str, Failure> {
        let journal = self.object.as_ref().and_then(|it| it.status.as_ref()?.journal.as_ref());
        let pod =
            journal.and_then(|it| it.pod_of(it.database_recovery.as_ref()?.led.as_ref()?.leader));
        pod.map(|it| it.name.as_str())
            .ok_or_else(|| Failure::Refused("the journal has no pod for the leader".into()))
    }

    /// Gives the pod of a lost ScyllaDB node an empty disk. Once the pod has other claims than these, it
    /// may run the replacement, and is left alone. It is not evicted, because the lost pods have used
    /// up the disruption budget.
    pub(super) async fn replace_database(
        &self,
        node: &PodName,
        claims: &[Claim],
    ) -> Result<(), Failure> {
        // The pod is read first: one that uses new claims is younger than these, and has another UID.
        let namespace = &self.reader.namespace;
        let pod =
            self.reader.caches.pods.get(Some(namespace), &node.name).map_err(Failure::Refused)?;
        let api = Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), namespace);
        let present =
            api.list_metadata(&ListParams::default()).await.map_err(|it| requests::failure(&it))?;
        let exists =
            |claim: &&Claim| present.iter().any(|it| it.uid().as_ref() == Some(&claim.uid));
        let old: Vec<_> = claims.iter().filter(exists).collect();
        for Claim { name, uid } in &old {
            requests::delete(&api, name, Some(uid)).await?;
        }
        match pod.filter(|_| !old.is_empty()) {
            Some(pod) => {
                requests::delete(&self.pods(), &node.name, pod.metadata.uid.as_deref()).await
            }
            None => Ok(()),
        }
    }
}
