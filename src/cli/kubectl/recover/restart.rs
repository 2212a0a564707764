//! Restarts a container of scylla-operator with the user's rights. The script is this program's own: no
//! text of a status is ever run.

use crate::{
    cli::kubectl::place::Cluster,
    crd::{ClusterRef, DueCommand, DueKind, Group0Upgrade},
    error::Error,
    kubernetes::observe::{scylla_operator::CLUSTER_LABEL, server_container::container_of},
    plan::blocker::BlockerKind,
    scylla::procedure::pods::restart_script,
};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, ResourceExt as _,
    api::{AttachParams, Patch, PatchParams},
};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The grace period that scylla-operator gives a node, and five minutes for the ConfigMap.
const RESTART_MAX: Duration = Duration::from_hours(1);
/// After this time, the status shows that the container has ended.
const NOTICED_WITHIN: Duration = Duration::from_secs(10);

/// Whether the API server says that the user may not run commands in pods.
pub(super) async fn is_forbidden(cluster: &Cluster) -> bool {
    super::setup::is_forbidden(cluster, Some(&cluster.namespace), "", "pods/exec", "get").await
}

/// Returns the id of the server's container while it runs.
fn running<'a>(pod: &'a Pod, reference: &ClusterRef) -> Option<&'a String> {
    let server = container_of(pod, reference);
    let mut all = pod.status.as_ref()?.container_statuses.iter().flatten();
    all.find(|container| {
        container.name == server
            && container.state.as_ref().is_some_and(|state| state.running.is_some())
    })?
    .container_id
    .as_ref()
}

/// Takes the label of its cluster from the pod of a job.
async fn hide(pods: &Api<Pod>, name: &str) -> Result<(), kube::Error> {
    if pods.get_opt(name).await?.is_some_and(|pod| pod.labels().contains_key("job-name")) {
        let patch =
            Patch::Merge(serde_json::json!({"metadata": {"labels": {CLUSTER_LABEL: null}}}));
        pods.patch(name, &PatchParams::default(), &patch).await?;
    }
    Ok(())
}

/// Returns once the container has ended, or another writer keeps that from happening.
pub(super) async fn run(
    cluster: &Cluster,
    object: &Group0Upgrade,
    due: &DueCommand,
) -> Result<(), Error> {
    let (name, failed) = (&due.pod, |error| cluster.failure(&error));
    let pods = Api::<Pod>::namespaced(cluster.client.clone(), &cluster.namespace);
    let reference = &object.spec.cluster_ref;
    if due.kind == DueKind::HideJob {
        return hide(&pods, name).await.map_err(failed);
    }

    let Some(pod) =
        pods.get_opt(name).await.map_err(failed)?.filter(|pod| running(pod, reference).is_some())
    else {
        return Ok(());
    };
    if !pod
        .owner_references()
        .iter()
        .any(|owner| object.spec.cluster_ref.stateful_sets.contains(&owner.name))
    {
        return Err(Error::failure(format!(
            "{name} is not restarted, because it is not a pod of this cluster. Check who writes \
             the status"
        )));
    }

    let script =
        restart_script(Some(due.kind == DueKind::RestartWithLeader), "nodetool drain >/dev/null");
    let restart = async {
        // The connection can outlive the container, so only the pod shows the end.
        let _connection = pods
            .exec(
                name,
                ["bash", "-c", &script],
                &AttachParams::default().container(container_of(&pod, reference)).stderr(false),
            )
            .await?;
        while pods.get_opt(name).await?.as_ref().and_then(|pod| running(pod, reference))
            == running(&pod, reference)
        {
            // The script would wait for a key that nobody puts back.
            let status =
                super::object::attend(cluster, object).await.ok().and_then(|object| object.status);
            if status.is_some_and(|status| {
                BlockerKind::of(&status.blocked_by) == Some(BlockerKind::ChangeReverted)
            }) {
                return Ok(());
            }
            sleep(Duration::from_secs(1)).await;
        }
        sleep(NOTICED_WITHIN).await;
        Ok(())
    };

    let late = |_| {
        Error::failure(format!(
            "the container in {name} has not ended within 20 minutes. Read its log, check \
             recovery_leader in its ConfigMap, and run this command again"
        ))
    };
    timeout(RESTART_MAX, restart).await.map_err(late)?.map_err(failed)
}
