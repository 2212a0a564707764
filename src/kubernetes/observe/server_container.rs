//! Finds the server's container with the options of a `Group0Upgrade`.

use super::template;
use crate::{
    crd::{ClusterRef, Dialect},
    scylla::{container, instance::Reading},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, Pod, PodSpec},
};

/// Returns the server's container in a pod, or in a template.
pub(crate) fn server_in<'a>(pod: &'a PodSpec, cluster: &ClusterRef) -> Reading<&'a Container> {
    let cql_port = cluster.scylla.clone().unwrap_or_default().cql_port;
    container::server(pod, &cluster.container, cql_port)
}

/// The same for the template of a StatefulSet.
pub(crate) fn server_of<'a>(set: &'a StatefulSet, cluster: &ClusterRef) -> Reading<&'a Container> {
    server_in(template::pod_spec(set).ok_or(NO_TEMPLATE)?, cluster)
}

pub(crate) const NO_TEMPLATE: &str = "the StatefulSet has no pod template";

/// Returns the container in which the node runs. If none is found, that is the name in `spec`, which
/// no container has.
pub fn container_of(pod: &Pod, cluster: &ClusterRef) -> String {
    if cluster.dialect == Dialect::ScyllaDb
        && let Some(spec) = &pod.spec
        && let Ok(server) = server_in(spec, cluster)
    {
        return server.name.clone();
    }

    cluster.container.clone()
}
