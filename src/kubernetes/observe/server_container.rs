//! Finds the server's container with the options of a `Group0Upgrade`.

use super::{layout::mounts, template};
use crate::{crd::ClusterRef, observation::Reading, scylla::container};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, PodSpec},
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

/// Returns where the template of this StatefulSet has `scylla.yaml`.
pub(in crate::kubernetes) fn location(
    set: &StatefulSet,
    cluster: &ClusterRef,
) -> Reading<mounts::Location> {
    let pod = template::pod_spec(set).ok_or(NO_TEMPLATE)?;
    Ok(mounts::location(pod, server_in(pod, cluster)?))
}
