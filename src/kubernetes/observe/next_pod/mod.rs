//! Asks Kubernetes before a stop whether the pod would come back. The API server judges a dry run of the
//! replacement pod, whose [`quota`] needs a correction. A pod with a local volume also needs its own
//! Kubernetes node, so [`scheduling`] checks that one.

mod quota;
mod resources;
mod scheduling;

use super::{
    pod::{node_name, own_pvcs},
    volume,
};
use crate::{
    error::api_error_text,
    kubernetes::api::objects::{find, namespace_of},
    scylla::procedure::pods::NAME_LABEL,
    text::{secrets, shortened},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    authorization::v1::{ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec},
    core::v1::{
        Node, PersistentVolume, PersistentVolumeClaim, PersistentVolumeClaimVolumeSource, Pod,
        Volume,
    },
};
use kube::{Api, Client, Resource as _, ResourceExt as _, api::PostParams};

/// The annotation of a StatefulSet with which a person vouches that its pods come back. A policy may
/// admit pods only from the StatefulSet controller, and so refuse our dry run.
const PODS_RETURN: &str = "group0.dev/pods-return";

/// The quote of a refusal leaves room for the next step.
const REFUSAL_CHARS_MAX: usize = 350;

/// The purpose of a stop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    Restart,
    /// A drain has cordoned the Kubernetes node itself, and means to keep the pod away.
    Drain,
}

/// The texts are whole sentences.
pub(crate) enum NextPod {
    Returns,
    Blocked(String),
    Unknown(String),
}

impl NextPod {
    /// Lets the operator go on without an answer, because a recovery may run with a user's permissions.
    pub fn unless_blocked(self) -> Result<(), String> {
        match self {
            Self::Returns => Ok(()),
            Self::Blocked(reason) => Err(reason),
            Self::Unknown(reason) => {
                tracing::warn!(reason, "a pod stops without a check of its replacement");
                Ok(())
            }
        }
    }
}

pub(crate) async fn check(client: &Client, pod: &Pod, stop: Stop) -> NextPod {
    let name = pod.name_any();

    match Box::pin(obstacle(client, pod, stop)).await {
        Ok(None) => NextPod::Returns,
        Ok(Some(cause)) => NextPod::Blocked(format!(
            "{name} would not come back: {cause}. Remove that cause. If the pod does come back, give \
             its StatefulSet the annotation {PODS_RETURN}=true."
        )),
        Err(error) => NextPod::Unknown(format!(
            "It is unknown whether Kubernetes would bring {name} back: {}.",
            error.trim_end_matches('.')
        )),
    }
}

async fn obstacle(client: &Client, pod: &Pod, stop: Stop) -> Result<Option<String>, String> {
    let owner = pod.owner_references().iter().find(|owner| owner.controller == Some(true));
    let owner = owner.ok_or("the pod has no StatefulSet")?;
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace_of(pod));
    let set = find(sets, &owner.name).await?.ok_or("its StatefulSet does not exist")?;

    if set.annotations().get(PODS_RETURN).is_some_and(|value| value == "true") {
        return Ok(None);
    }
    let next = from_template(&set, pod).ok_or("its StatefulSet has no pod template")?;

    // A certain obstacle counts, even if the other question has no answer.
    let admission = refusal(client, pod, &next).await;
    if matches!(admission, Ok(Some(_))) || stop == Stop::Drain {
        return admission;
    }
    match own_kubernetes_node(client, pod).await? {
        Some(node) => {
            scheduling::obstacle(&node, pod, &next).map_or(admission, |cause| Ok(Some(cause)))
        }
        None => admission,
    }
}

/// Returns the pod that the StatefulSet controller would create in the place of this one.
fn from_template(set: &StatefulSet, present: &Pod) -> Option<Pod> {
    let set_spec = set.spec.as_ref()?;
    let name = present.name_any();

    let mut spec = set_spec.template.spec.clone()?;
    spec.hostname = Some(name.clone());
    spec.subdomain.clone_from(&set_spec.service_name);

    let volumes = spec.volumes.get_or_insert_default();
    for template in set_spec.volume_claim_templates.iter().flatten() {
        let volume = template.name_any();
        let pvc = PersistentVolumeClaimVolumeSource {
            claim_name: format!("{volume}-{name}"),
            read_only: None,
        };

        volumes.retain(|other| other.name != volume);
        volumes.push(Volume {
            name: volume,
            persistent_volume_claim: Some(pvc),
            ..Volume::default()
        });
    }

    let mut next = Pod { spec: Some(spec), ..Pod::default() };
    if let Some(metadata) = &set_spec.template.metadata {
        next.metadata.labels.clone_from(&metadata.labels);
        next.metadata.annotations.clone_from(&metadata.annotations);
    }
    next.labels_mut().insert(NAME_LABEL.into(), name.clone());
    next.owner_references_mut().extend(set.controller_owner_ref(&()));
    next.owner_references_mut().iter_mut().for_each(|owner| owner.block_owner_deletion = None);
    next.metadata.name = Some(name);
    Some(next)
}

/// Returns why the API server would not create the next pod.
async fn refusal(client: &Client, present: &Pod, next: &Pod) -> Result<Option<String>, String> {
    let namespace = namespace_of(present);
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let Err(error) = Api::namespaced(client.clone(), namespace).create(&dry_run, next).await else {
        return Ok(None);
    };
    let kube::Error::Api(status) = &error else { return Err(api_error_text(&error)) };

    let is_refused = match status.code {
        // The name is checked last, so the pod has passed all admission.
        409 => false,
        403 if quota::fits_after_stop(&status.message, present) => false,
        403 if may_create_pods(client, namespace).await? => true,
        400 | 422 => true,
        500 if status.message.contains("failed calling webhook") => true,
        _ => return Err(api_error_text(&error)),
    };

    let (message, _) = secrets::leave_out(status.message.trim_end_matches('.'));
    let message = shortened(&message, REFUSAL_CHARS_MAX);
    Ok(is_refused.then(|| format!("the API server refuses its replacement ({message})")))
}

/// RBAC and admission refuse with the same code.
async fn may_create_pods(client: &Client, namespace: &str) -> Result<bool, String> {
    let creation = ResourceAttributes {
        namespace: Some(namespace.into()),
        resource: Some("pods".into()),
        verb: Some("create".into()),
        ..ResourceAttributes::default()
    };
    let spec =
        SelfSubjectAccessReviewSpec { resource_attributes: Some(creation), ..Default::default() };
    let question = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };

    let answer = Api::all(client.clone()).create(&PostParams::default(), &question).await;
    let answer = answer.map_err(|error| api_error_text(&error))?;
    Ok(answer.status.is_some_and(|status| status.allowed))
}

/// Returns the Kubernetes node of a pod that cannot leave it, because a volume lies there.
async fn own_kubernetes_node(client: &Client, pod: &Pod) -> Result<Option<Node>, String> {
    let Some(node) = node_name(pod) else { return Ok(None) };
    let pvcs = Api::<PersistentVolumeClaim>::namespaced(client.clone(), namespace_of(pod));

    for name in own_pvcs(pod) {
        let pvc = find(pvcs.clone(), name).await?;
        let Some(volume) = pvc.and_then(|pvc| pvc.spec?.volume_name) else { continue };

        let volume = find(Api::<PersistentVolume>::all(client.clone()), &volume).await?;
        let has_affinity =
            |volume: &PersistentVolume| volume.spec.iter().any(|spec| spec.node_affinity.is_some());
        if volume.is_some_and(|volume| has_affinity(&volume) && volume::is_local(&volume)) {
            return find(Api::all(client.clone()), node).await;
        }
    }

    Ok(None)
}
