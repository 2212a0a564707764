//! Tells from a pod template which database its pods run.

use super::template;
use crate::{crd::Dialect, scylla::container};
use k8s_openapi::api::apps::v1::StatefulSet;

/// Every `group0-node` in a pod needs this variable.
const ADDRESS: &str = "GROUP0_LISTEN_ADDRESS";
/// With this variable, it imitates ScyllaDB, and so suits both dialects.
const IMITATION: &str = "GROUP0_SCYLLA_RELEASE";

/// Returns `None` unless the template shows it beyond doubt.
pub(crate) fn of(set: &StatefulSet) -> Option<Dialect> {
    let containers = &template::pod_spec(set)?.containers;
    let variables = containers.iter().flat_map(|container| &container.env).flatten();
    let has_variable = |name: &str| variables.clone().any(|variable| variable.name == name);

    match (containers.iter().any(container::has_server_image), has_variable(ADDRESS)) {
        (true, false) => Some(Dialect::ScyllaDb),
        (false, true) if !has_variable(IMITATION) => Some(Dialect::Group0),
        _ => None,
    }
}

#[test]
fn only_a_clear_sign_names_a_database() {
    use serde_json::{Value, json};

    let of = |image: &str, variables: &[&str]| {
        let env: Vec<Value> = variables.iter().map(|name| json!({"name": name})).collect();
        let pod = json!({"containers": [{"name": "db", "image": image, "env": env}]});
        let spec = json!({"selector": {}, "template": {"spec": pod}});
        of(&serde_json::from_value(json!({"spec": spec})).unwrap())
    };

    assert_eq!(of("scylladb/scylla:2026.1", &[]), Some(Dialect::ScyllaDb));
    assert_eq!(of("group0-node:1", &[ADDRESS]), Some(Dialect::Group0));
    assert_eq!(of("group0-node:1", &[ADDRESS, IMITATION]), None);
    assert_eq!(of("mirror/db:7", &[]), None);
}
