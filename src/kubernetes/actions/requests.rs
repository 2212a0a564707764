//! Changes Kubernetes objects through requests to the API server. Each request names the
//! `resourceVersion` or the UID that the object must still have. Only ConfigMaps are written
//! without such a precondition. If a request fails, the error says whether the request may still
//! have taken effect.

use crate::{
    crd::{ALLOW_MEMBER_LOSS, FLAG, HOLD},
    kubernetes::{
        FIELD_MANAGER,
        api::errors::{eviction_error, failure},
        observe::{pod::GATE, stateful_set::OWNED_BY},
    },
    stored::journal::Failure,
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{ConfigMap, Pod},
        policy::v1::Eviction,
    },
    apimachinery::pkg::apis::meta::v1::{DeleteOptions, Preconditions},
    jiff::Timestamp,
};
use kube::{
    Api, Error,
    api::{DeleteParams, ObjectMeta, Patch, PatchParams, PostParams},
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::fmt::Debug;

/// The annotation that the operator changes to give an object a new `resourceVersion`. Delayed
/// requests that require an older version then fail. The operator writes a new value each time,
/// because a patch that changes nothing creates no new version.
const TOUCHED: &str = "group0.dev/epoch";

/// Returns the parameters of a patch in the operator's name.
pub(crate) fn patching(dry_run: bool) -> PatchParams {
    PatchParams { dry_run, ..PatchParams::apply(FIELD_MANAGER) }
}

fn done<T>(result: Result<T, Error>) -> Result<(), Failure> {
    result.map(drop).map_err(|error| failure(&error))
}

/// Marks a StatefulSet as owned by the `Group0Upgrade` with this `uid`, or removes the mark if
/// `uid` is `None`. Fails if the StatefulSet's `resourceVersion` is no longer `version`.
pub async fn own(
    sets: &Api<StatefulSet>,
    name: &str,
    version: u64,
    uid: Option<&str>,
) -> Result<(), Failure> {
    annotate_set(sets, name, version, OWNED_BY, uid.map_or(Value::Null, Value::from)).await
}

/// Removes the annotation with which a person has overruled the refusal of a scale-down.
pub async fn end_override(
    sets: &Api<StatefulSet>,
    name: &str,
    version: u64,
) -> Result<(), Failure> {
    annotate_set(sets, name, version, ALLOW_MEMBER_LOSS, Value::Null).await
}

/// Gives a StatefulSet a new `resourceVersion` by changing one of its annotations. Fails if the
/// current `resourceVersion` differs from `version`.
pub async fn touch_set(
    sets: &Api<StatefulSet>,
    name: &str,
    version: u64,
    epoch: u64,
) -> Result<(), Failure> {
    annotate_set(sets, name, version, TOUCHED, touch(epoch).into()).await
}

async fn annotate_set(
    sets: &Api<StatefulSet>,
    name: &str,
    version: u64,
    key: &str,
    value: Value,
) -> Result<(), Failure> {
    let patch =
        json!({"metadata": {"resourceVersion": version.to_string(), "annotations": {key: value}}});
    done(sets.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await)
}

fn touch(epoch: u64) -> String {
    format!("{epoch} {}", Timestamp::now())
}

/// Changes an annotation of the pod with this UID, only to give the pod a new version.
pub async fn touch_pod(pods: &Api<Pod>, name: &str, uid: &str, epoch: u64) -> Result<(), Failure> {
    let patch = json!({"metadata": {"uid": uid, "annotations": {TOUCHED: touch(epoch)}}});
    done(pods.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await)
}

/// Opens our readiness gate of the pod with this UID.
pub async fn admit(pods: &Api<Pod>, name: &str, uid: &str) -> Result<(), Failure> {
    let condition = json!({"type": GATE, "status": "True"});
    let patch = json!({"metadata": {"uid": uid}, "status": {"conditions": [condition]}});
    done(pods.patch_status(name, &PatchParams::default(), &Patch::Strategic(patch)).await)
}

/// Sets the operator's two environment variables (`FLAG` and `HOLD`) in the pod template of a
/// StatefulSet, or removes them. Fails if the StatefulSet's `resourceVersion` is no longer
/// `version`. All other fields stay as they are, because a server-side apply changes only fields
/// that the operator sets or has set before.
pub async fn set_template(
    sets: &Api<StatefulSet>,
    name: &str,
    version: u64,
    container: &str,
    flag: bool,
) -> Result<(), Failure> {
    let mut applied = json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": name, "resourceVersion": version.to_string()},
    });
    if flag {
        let env = json!([{"name": FLAG, "value": "true"}, {"name": HOLD, "value": "true"}]);
        applied["spec"] =
            json!({"template": {"spec": {"containers": [{"name": container, "env": env}]}}});
    }
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    done(sets.patch(name, &parameters, &Patch::Apply(applied)).await)
}

/// Evicts the pod with this UID and version, if its disruption budget allows that.
///
/// Sends a dry run first, so that a wrong UID or version does not use up the budget. The API server
/// counts a real eviction against the budget even if these preconditions fail, and the budget takes
/// two minutes to recover. If the dry run fails, the function returns without evicting the pod.
pub async fn evict(pods: &Api<Pod>, name: &str, uid: &str, version: u64) -> Result<(), Failure> {
    PodStop { pods, name, uid, version, grace_period_seconds: None }.evict().await
}

/// The stop of the pod with this UID and version.
pub(crate) struct PodStop<'a> {
    pub pods: &'a Api<Pod>,
    pub name: &'a str,
    pub uid: &'a str,
    pub version: u64,
    /// It takes the place of the pod's own.
    pub grace_period_seconds: Option<i64>,
}

impl PodStop<'_> {
    /// See [`evict`].
    pub async fn evict(&self) -> Result<(), Failure> {
        self.ask(true).await.map_err(|error| Failure::Refused(eviction_error(&error)))?;
        evicted(self.ask(false).await)
    }

    /// Stops a pod that is not Ready, and so counts for no budget. By default, a budget that is used
    /// up holds even such a pod, and with it the fix. `RollingUpdate` would delete it.
    ///
    /// The API server asks the webhooks before the budget, so those still decide.
    pub async fn evict_unready(&self) -> Result<(), Failure> {
        match self.ask(false).await {
            Err(error) if is_of_budget(&error) => self.delete().await,
            outcome => evicted(outcome),
        }
    }

    async fn ask(&self, dry_run: bool) -> Result<Value, Error> {
        // `Api::evict` of kube 5.0 loses its preconditions.
        let eviction = Eviction {
            metadata: ObjectMeta { name: Some(self.name.into()), ..ObjectMeta::default() },
            delete_options: Some(DeleteOptions {
                preconditions: Some(Preconditions {
                    uid: Some(self.uid.into()),
                    resource_version: Some(self.version.to_string()),
                }),
                grace_period_seconds: self.grace_period_seconds,
                ..DeleteOptions::default()
            }),
        };

        let parameters = PostParams { dry_run, ..PostParams::default() };
        self.pods.create_subresource("eviction", self.name, &parameters, &eviction).await
    }

    async fn delete(&self) -> Result<(), Failure> {
        let parameters = DeleteParams {
            preconditions: Some(kube::api::Preconditions {
                uid: Some(self.uid.into()),
                resource_version: Some(self.version.to_string()),
            }),
            grace_period_seconds: self.grace_period_seconds.and_then(|it| it.try_into().ok()),
            ..DeleteParams::default()
        };

        done(self.pods.delete(self.name, &parameters).await)
    }
}

fn evicted(result: Result<Value, Error>) -> Result<(), Failure> {
    let Err(error) = result else { return Ok(()) };

    match failure(&error) {
        Failure::Refused(_) => Err(Failure::Refused(eviction_error(&error))),
        _ => Err(Failure::Unknown(eviction_error(&error))),
    }
}

fn is_of_budget(error: &Error) -> bool {
    let Error::Api(status) = error else { return false };
    let mut causes = status.details.iter().flat_map(|details| &details.causes);

    causes.any(|cause| cause.reason == "DisruptionBudget")
}

/// Deletes the object with this UID. It is a success if the object is already gone.
pub async fn delete<K>(objects: &Api<K>, name: &str, uid: Option<&str>) -> Result<(), Failure>
where
    K: Clone + DeserializeOwned + Debug,
{
    let preconditions = kube::api::Preconditions {
        uid: uid.map(Into::into),
        ..kube::api::Preconditions::default()
    };
    let parameters = DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default() };
    match objects.delete(name, &parameters).await {
        Err(Error::Api(status)) if status.code == 404 => Ok(()),
        result => done(result),
    }
}

/// Creates a ConfigMap, or replaces its content.
pub async fn write_map(maps: &Api<ConfigMap>, map: &ConfigMap) -> Result<(), Failure> {
    let name = map.metadata.name.as_deref().unwrap_or_default();
    done(maps.patch(name, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(map)).await)
}
