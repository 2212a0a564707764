//! Installs the CRD, and checks the permissions, for a recovery without an installed operator.

use crate::{cli::kubectl::place::Cluster, crd, error::Error};
use futures::future::join_all;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, PostParams},
};
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The API server serves a new CRD within this time.
const ESTABLISHED_MAX: Duration = Duration::from_secs(30);

/// The API group, the resource and the verbs that the embedded operator needs in the namespace. A
/// recovery tries its writes to ConfigMaps and Services itself.
const IN_NAMESPACE: [(&str, &str, &[&str]); 9] = [
    ("group0.dev", "group0upgrades/status", &["update"]),
    ("coordination.k8s.io", "leases", &["get", "create", "update"]),
    ("apps", "statefulsets", &["list", "watch", "patch"]),
    ("apps", "controllerrevisions", &["list", "watch"]),
    ("", "pods", &["list", "watch", "delete"]),
    ("", "pods/portforward", &["get", "create"]),
    ("", "persistentvolumeclaims", &["list", "watch", "delete"]),
    ("", "services", &["list"]),
    ("networking.k8s.io", "networkpolicies", &["list"]),
];
const IN_CLUSTER: [(&str, &str, &[&str]); 2] =
    [("", "nodes", &["list", "watch"]), ("", "persistentvolumes", &["list", "watch"])];

/// Those of a dry run. It does without Nodes and PersistentVolumes, which only refine its fences.
const TO_READ: [(&str, &str, &[&str]); 7] = [
    ("apps", "statefulsets", &["list", "watch"]),
    ("apps", "controllerrevisions", &["list", "watch"]),
    ("", "pods", &["list", "watch"]),
    ("", "pods/portforward", &["get", "create"]),
    ("", "persistentvolumeclaims", &["list", "watch"]),
    ("", "services", &["list"]),
    ("networking.k8s.io", "networkpolicies", &["list"]),
];

/// Installs the CRD if the cluster lacks it. Returns whether it did.
pub(super) async fn install_crd(cluster: &Cluster) -> Result<bool, Error> {
    let is_missing = async || {
        let list = cluster.upgrades().list_metadata(&ListParams::default().limit(1)).await;
        matches!(list, Err(kube::Error::Api(status)) if status.code == 404)
    };
    if !is_missing().await {
        return Ok(false);
    }

    // With these, the `helm install` of the manual adopts it later.
    let mut definition = crd::definition();
    definition.labels_mut().insert("app.kubernetes.io/managed-by".into(), "Helm".into());
    definition.annotations_mut().extend([
        ("meta.helm.sh/release-name".into(), "group0-operator".into()),
        ("meta.helm.sh/release-namespace".into(), "group0-system".into()),
    ]);

    match Api::all(cluster.client.clone()).create(&PostParams::default(), &definition).await {
        Ok(_) => {}
        Err(kube::Error::Api(status)) if status.code == 409 => {}
        Err(kube::Error::Api(status)) if status.code == 403 => {
            return Err(Error::failure(
                "a recovery keeps its journal in a Group0Upgrade, and you may not install that CRD. \
                 Let an administrator of the cluster run this command, or follow `group0-operator \
                 recovery-plan --namespace` by hand",
            ));
        }
        Err(error) => return Err(cluster.failure(&error)),
    }

    let began = Instant::now();
    while is_missing().await && began.elapsed() < ESTABLISHED_MAX {
        sleep(Duration::from_millis(200)).await;
    }
    Ok(true)
}

/// A permission must not be found missing after the point of no return.
pub(super) async fn missing_permissions(cluster: &Cluster) -> Vec<String> {
    let mut missing = missing_of(cluster, Some(&cluster.namespace), &IN_NAMESPACE).await;
    missing.extend(missing_of(cluster, None, &IN_CLUSTER).await);
    missing
}

pub(super) async fn missing_to_read(cluster: &Cluster) -> Vec<String> {
    missing_of(cluster, Some(&cluster.namespace), &TO_READ).await
}

async fn missing_of(
    cluster: &Cluster,
    namespace: Option<&String>,
    rules: &[(&str, &str, &[&str])],
) -> Vec<String> {
    let mut reviews = Vec::new();
    for (group, resource, verbs) in rules {
        reviews.extend(verbs.iter().map(move |verb| async move {
            let is_missing = is_forbidden(cluster, namespace, group, resource, verb).await;
            is_missing.then(|| format!("{verb} {resource}"))
        }));
    }

    join_all(reviews).await.into_iter().flatten().collect()
}

/// Whether the API server says that the user lacks this permission.
pub(super) async fn is_forbidden(
    cluster: &Cluster,
    namespace: Option<&String>,
    group: &str,
    resource: &str,
    verb: &str,
) -> bool {
    let mut parts = resource.split('/').map(str::to_owned);
    let mut review = SelfSubjectAccessReview::default();
    review.spec.resource_attributes = Some(ResourceAttributes {
        namespace: namespace.cloned(),
        group: Some(group.into()),
        resource: parts.next(),
        subresource: parts.next(),
        verb: Some(verb.into()),
        ..ResourceAttributes::default()
    });

    let answer = Api::all(cluster.client.clone()).create(&PostParams::default(), &review).await;
    answer.is_ok_and(|review| review.status.is_some_and(|status| !status.allowed))
}
