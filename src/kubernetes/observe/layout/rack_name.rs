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
            return in_properties(&text).map(str::to_owned);
        }
    }

    None
}

fn in_properties(text: &str) -> Option<&str> {
    let mut pairs =
        text.trim_start_matches('\u{feff}').lines().filter_map(|line| line.split_once('='));
    let (_, rack) = pairs.find(|(key, _)| key.trim() == "rack")?;

    Some(rack.trim()).filter(|rack| !is_dynamic(rack))
}

#[test]
fn only_a_rack_that_is_spelled_out_counts() {
    assert_eq!(in_properties("# rack=example\r\ndc=one\r\n rack = Zone-A \r\n"), Some("Zone-A"));
    assert_eq!(in_properties("\u{feff}rack=a"), Some("a"));
    assert_eq!(in_properties("dc=one\nrack=${ZONE}\n"), None);
}
