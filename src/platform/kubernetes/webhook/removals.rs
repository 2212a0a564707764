//! Judges a change of a StatefulSet's replicas, and the deletion of a claim, by `status.members`.

use super::{ANSWER_MAX, Answer, Webhook};
use crate::{
    model::{
        crd::Group0Upgrade,
        members::removal::{OVERRULE, Removal},
    },
    platform::kubernetes::{requests::find, scylla_operator, set},
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolumeClaim};
use kube::{Api, ResourceExt};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::ops::Range;

/// It deletes all objects of a namespace that ends.
const NAMESPACE_CONTROLLER: &str = "system:serviceaccount:kube-system:namespace-controller";

/// The part of a cluster that a request takes away.
enum Loss {
    Pods { set: String, before: Range<u32>, after: Range<u32> },
    Claim { name: String, volume: String },
}

impl Webhook {
    /// `request` is that of an `AdmissionReview`.
    pub(super) async fn answer_removal(&self, namespace: &str, request: &Value) -> Answer {
        let loss = match self.loss(namespace, request).await {
            Ok(Some(loss)) => loss,
            Ok(None) => return Answer::Yes,
            Err(reason) => return Answer::Failed(reason),
        };

        // If the list fails, the last one still refuses.
        let listing = self.watchers.read(Some(namespace), ANSWER_MAX / 2).await;
        let objects = self.watchers.all(namespace).await;
        let verdict = objects.iter().try_for_each(|object| loss.judge(object, namespace));

        match (verdict, listing) {
            (Err(refusal), _) => {
                tracing::info!(
                    namespace,
                    refusal,
                    "the removal of a member's pod or claim was refused"
                );
                Answer::No(refusal)
            }
            (Ok(()), Ok(())) => Answer::Yes,
            (Ok(()), Err(reason)) => Answer::Failed(reason),
        }
    }

    /// Returns `None` if the request takes nothing away, or is exempt.
    async fn loss(&self, namespace: &str, request: &Value) -> Result<Option<Loss>, String> {
        if request["userInfo"]["username"] == NAMESPACE_CONTROLLER {
            return Ok(None);
        }

        match request["kind"]["kind"].as_str() {
            Some("PersistentVolumeClaim") => Ok(of_claim(&parsed(&request["oldObject"])?)),
            Some("StatefulSet") => {
                let before = set::ordinals(&parsed(&request["oldObject"])?);
                Ok(of_set(before, &parsed(&request["object"])?))
            }
            Some("Scale") => self.of_scale(namespace, &request["object"]).await,
            _ => Ok(None),
        }
    }

    /// A `Scale` has neither the annotations nor the first ordinal of its StatefulSet.
    async fn of_scale(&self, namespace: &str, scale: &Value) -> Result<Option<Loss>, String> {
        let name = scale["metadata"]["name"].as_str().ok_or("the Scale has no name")?;
        let sets = Api::<StatefulSet>::namespaced(self.client.clone(), namespace);
        let Some(mut set) = find(sets, name).await? else { return Ok(None) };

        // The API server leaves a zero out.
        let replicas: Option<i32> = parsed(&scale["spec"]["replicas"])?;
        let before = set::ordinals(&set);
        set.spec.get_or_insert_default().replicas = Some(replicas.unwrap_or(0));

        Ok(of_set(before, &set))
    }
}

impl Loss {
    fn judge(&self, object: &Group0Upgrade, namespace: &str) -> Result<(), String> {
        let removal = Removal { object, namespace };

        match self {
            Self::Pods { set, before, after } => removal.of_pods(set, before, after),
            Self::Claim { name, volume } => removal.of_claim(name, volume),
        }
    }
}

fn of_set(before: Range<u32>, wanted: &StatefulSet) -> Option<Loss> {
    let after = set::ordinals(wanted);
    let keeps_all = after.start <= before.start && before.end <= after.end;

    // scylla-operator decommissions a node before it lowers the replicas.
    if keeps_all || is_overruled(wanted) || scylla_operator::manages(wanted) {
        return None;
    }

    Some(Loss::Pods { set: wanted.name_any(), before, after })
}

fn of_claim(claim: &PersistentVolumeClaim) -> Option<Loss> {
    if is_overruled(claim) || claim.labels().contains_key(scylla_operator::CLUSTER_LABEL) {
        return None;
    }

    let volume = claim.spec.as_ref()?.volume_name.clone()?;
    Some(Loss::Claim { name: claim.name_any(), volume })
}

fn is_overruled(object: &impl ResourceExt) -> bool {
    object.annotations().get(OVERRULE).is_some_and(|value| value == "true")
}

fn parsed<T: DeserializeOwned>(value: &Value) -> Result<T, String> {
    T::deserialize(value).map_err(|error| format!("the request cannot be read: {error}"))
}
