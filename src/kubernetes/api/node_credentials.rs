//! Finds the credentials of `group0-node` pods, in the Secret that they mount.

use super::credentials;
use crate::{client::cql::Login, crd::ScyllaAccess, error::api_error_text, scylla::container};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PodSpec};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::collections::BTreeSet;

/// The variable with the folder from which a node reads its username and password.
const DIRECTORY: &str = "GROUP0_CREDENTIALS_DIRECTORY";

/// Returns the login for the StatefulSets with these names, or for all databases of the namespace.
/// There is one only if they all mount the same Secret, so no pod gets the password of another cluster.
pub(crate) async fn find(
    client: &Client,
    namespace: &str,
    names: Option<&[String]>,
) -> Result<Option<Login>, String> {
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace);
    let sets = sets.list(&ListParams::default()).await;
    let sets =
        sets.map_err(|error| format!("the namespace {namespace}: {}", api_error_text(&error)))?;
    let Some(secret) = common_secret(&sets.items, names) else { return Ok(None) };

    let data = credentials::read(&Api::namespaced(client.clone(), namespace), secret).await;
    let data = data.map_err(|why| format!("the nodes ask for a password, but {why}"))?;
    Ok(Some(Login { is_only_for_pods: true, ..credentials::login(&data)? }))
}

fn common_secret<'a>(sets: &'a [StatefulSet], names: Option<&[String]>) -> Option<&'a str> {
    let mut secrets = BTreeSet::new();
    for set in sets {
        let Some(pod) = set.spec.as_ref().and_then(|spec| spec.template.spec.as_ref()) else {
            continue;
        };
        let is_asked = match names {
            Some(names) => names.contains(&set.name_any()),
            None => container::has_server(pod, ScyllaAccess::default().cql_port),
        };
        if is_asked {
            secrets.insert(mounted_secret(pod)?);
        }
    }

    if secrets.len() == 1 { secrets.pop_first() } else { None }
}

fn mounted_secret(pod: &PodSpec) -> Option<&str> {
    let mount = pod.containers.iter().find_map(|container| {
        let variable =
            container.env.iter().flatten().find(|variable| variable.name == DIRECTORY)?;
        let directory = variable.value.as_deref()?;
        container.volume_mounts.iter().flatten().find(|mount| mount.mount_path == directory)
    })?;

    let volume = pod.volumes.iter().flatten().find(|volume| volume.name == mount.name)?;
    volume.secret.as_ref()?.secret_name.as_deref()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn set(name: &str, port: u16, secret: Option<&str>) -> StatefulSet {
        let pod = json!({
            "containers": [{
                "name": "node",
                "ports": [{"containerPort": port}],
                "env": secret.map(|_| json!([{"name": DIRECTORY, "value": "/login"}])),
                "volumeMounts": [{"name": "tls", "mountPath": "/tls"}, {"name": "login", "mountPath": "/login"}],
            }],
            "volumes": [{"name": "tls", "secret": {"secretName": "tls"}}, {"name": "login", "secret": {"secretName": secret}}],
        });
        let spec = json!({"selector": {}, "template": {"spec": pod}});
        serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec})).unwrap()
    }

    #[test]
    fn a_password_is_used_only_if_every_asked_pod_mounts_it() {
        let racks = [set("a", 9042, Some("db")), set("b", 9042, Some("db")), set("web", 80, None)];
        assert_eq!(common_secret(&racks, None), Some("db"));

        for other in [set("other", 9042, Some("other")), set("scylla", 9042, None)] {
            let sets = [set("a", 9042, Some("db")), other];
            assert_eq!(common_secret(&sets, None), None);
            assert_eq!(common_secret(&sets, Some(&["a".into()])), Some("db"));
        }
    }
}
