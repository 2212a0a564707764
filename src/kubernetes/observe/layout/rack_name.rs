//! Reads the rack that the nodes of a StatefulSet announce. It pairs a pod that has never answered
//! with its lost host.

use super::{
    command::{CommandLine, is_dynamic},
    mounts,
};
use crate::{
    crd::ClusterRef,
    kubernetes::{
        api::objects::namespace_of,
        observe::{server_container::server_of, template},
    },
    scylla::instance::SnitchFile,
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use kube::{Api, Client, ResourceExt as _};

const FILE: &str = "/etc/scylla/cassandra-rackdc.properties";
/// scylla-operator sets this label. A person sets it where a script or the cloud chooses the rack.
const LABEL: &str = "scylla/rack";

/// Returns `None` unless the label, the option `--rack` or a mounted file spells the name out.
pub(in crate::kubernetes) async fn read(
    client: &Client,
    set: &StatefulSet,
    cluster: &ClusterRef,
) -> Option<String> {
    if let Some(rack) = set.labels().get(LABEL) {
        return Some(rack.clone());
    }

    let server = server_of(set, cluster).ok()?;
    if let Some(option) = CommandLine::of(server).arguments().0.remove("rack") {
        return option;
    }

    let maps = Api::<ConfigMap>::namespaced(client.clone(), namespace_of(set));
    for entry in mounts::entries_at(template::pod_spec(set)?, server, FILE) {
        let map = maps.get_opt(&entry.map).await.ok()?;
        if let Some(text) = map.and_then(|map| map.data?.remove(&entry.key)) {
            return SnitchFile::read(&text).rack.filter(|rack| !is_dynamic(rack));
        }
    }

    None
}
