//! The one rule that finds the server among the containers of a pod.

use crate::text::listed;
use k8s_openapi::api::core::v1::{Container, PodSpec, VolumeMount};

/// The container in which scylla-operator runs the database.
pub(crate) const CONTAINER: &str = "scylla";

/// The last parts of the repositories that have the server, and none of its tools.
const IMAGES: [&str; 5] =
    ["scylla", "scylladb", "scylla-enterprise", "scylla-nightly", "scylla-enterprise-nightly"];

/// Returns the container that the user has `named`. Without that one, each sign narrows the
/// choice: the usual name, the image, the CQL port, and a volume for data.
pub(crate) fn server<'a>(
    pod: &'a PodSpec,
    named: &str,
    cql_port: u16,
) -> Result<&'a Container, String> {
    let signs: [&dyn Fn(&Container) -> bool; 5] = [
        &|container| container.name == named,
        &|container| container.name == CONTAINER,
        &has_server_image,
        &|container| exposes(container, cql_port),
        &|container| data_mounts(pod, container).next().is_some(),
    ];

    let mut candidates: Vec<_> = pod.containers.iter().collect();
    for sign in signs {
        if candidates.iter().any(|container| sign(container)) {
            candidates.retain(|container| sign(container));
        }
    }

    if let [only] = candidates[..] {
        return Ok(only);
    }

    let choices: Vec<_> = candidates.iter().map(|container| &container.name).collect();
    Err(format!("it is unknown which of the containers {} runs ScyllaDB", listed(&choices)))
}

/// Whether a pod that nobody has named seems to run a server.
pub(crate) fn has_server(pod: &PodSpec, cql_port: u16) -> bool {
    pod.containers.iter().any(|container| {
        container.name == CONTAINER || has_server_image(container) || exposes(container, cql_port)
    })
}

/// Returns the mounts whose volume outlasts the pod.
pub(crate) fn data_mounts<'a>(
    pod: &'a PodSpec,
    container: &'a Container,
) -> impl Iterator<Item = &'a VolumeMount> {
    container.volume_mounts.iter().flatten().filter(|mount| {
        // A template does not list the volumes of its `volumeClaimTemplates`.
        let volume = pod.volumes.iter().flatten().find(|volume| volume.name == mount.name);
        let is_lasting = volume.is_none_or(|volume| {
            let is_data_of_host = volume.host_path.is_some() && mount.mount_path.contains("scylla");
            volume.persistent_volume_claim.is_some() || is_data_of_host
        });

        is_lasting && mount.read_only != Some(true)
    })
}

pub(crate) fn has_server_image(container: &Container) -> bool {
    let name = container.image.as_deref().and_then(|image| image.rsplit('/').next());
    let repository = name.and_then(|name| name.split([':', '@']).next());
    repository.is_some_and(|repository| IMAGES.contains(&repository))
}

fn exposes(container: &Container, port: u16) -> bool {
    container.ports.iter().flatten().any(|exposed| exposed.container_port == i32::from(port))
}

#[test]
fn each_sign_finds_the_server_beside_a_sidecar() {
    use serde_json::{Value, json};

    let find = |own: Value, sidecar: Value, named| {
        let mut containers = [sidecar, own];
        containers[0]["name"] = "agent".into();
        containers[1]["name"] = "db".into();

        let pod = serde_json::from_value(json!({"containers": containers})).unwrap();
        server(&pod, named, 9042).map(|container| container.name.clone())
    };
    let port = json!({"ports": [{"containerPort": 9042}]});
    let data = json!({"volumeMounts": [{"name": "data", "mountPath": "/data"}]});
    let image = json!({"image": "host:5000/vendor/scylladb:2026.1"});
    let agent = json!({"image": "scylladb/scylla-manager-agent:3"});

    assert_eq!(find(image.clone(), port.clone(), "node").unwrap(), "db");
    assert_eq!(find(port, data.clone(), "node").unwrap(), "db");
    assert_eq!(find(data, agent.clone(), "node").unwrap(), "db");
    assert_eq!(find(json!({}), image, "db").unwrap(), "db");
    assert!(find(json!({}), agent, "node").unwrap_err().contains("agent, db"));
}
