//! Finds the `scylla.yaml` and the volume claims of ScyllaDB pods, and changes that file in its
//! ConfigMap. A pod reads it at its next start.

use super::{
    FIELD_MANAGER,
    observed::{Cached, Reader},
    requests::failure,
    scylla_operator,
};
use crate::{
    dialect::scylla::{CONTAINER, procedure::commands::Commands, settings::edited},
    model::{
        act::Failure,
        crd::ClusterRef,
        observe::{Claim, Home, Hosting, PodName},
    },
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{ConfigMap, Container, Probe},
    },
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::{
    Api, ResourceExt as _,
    api::{ObjectMeta, Patch, PatchParams, PostParams},
};
use serde_json::json;

const FILE: &str = "scylla.yaml";
const FOLDER: &str = "/etc/scylla";

/// The init container with which scylla-operator holds an empty node back until all others are up.
const BARRIER: &str = "scylladb-bootstrap-barrier";

const HELD_BACK: &str = "the operator cannot replace nodes while scylla-operator has the feature \
                         BootstrapSynchronisation, which would hold them back for ever";
const NO_MAP: &str = "the operator cannot set recovery_leader, because the pods take scylla.yaml from no \
                      ConfigMap that is mounted at /etc/scylla or at a file of that name";

/// Returns the place of each pod.
pub(super) fn hosting(reader: &Reader, cached: &Cached, cluster: &ClusterRef) -> Hosting {
    let home = |name: &PodName| {
        let set = reader.set(cluster.stateful_sets.get(name.rack)?).ok()?;
        let templates = set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten();
        let claim = |name: String| {
            let uid = reader.caches.claims.get(Some(&reader.namespace), &name).ok()??.uid()?;
            Some(Claim { name, uid })
        };
        let container = container(&set, cluster)?;
        let probes = [&container.liveness_probe, &container.startup_probe];
        let home = Home {
            is_assumed_down: false,
            wants_replacement: false,
            host: None,
            claims: templates.filter_map(|it| claim(format!("{}-{name}", it.name_any()))).collect(),
            is_managed: scylla_operator::manages(&set),
            fixed_settings: place(&set, cluster).err(),
            has_impatient_probe: probes.into_iter().flatten().any(|it| needs_cql(it, cluster)),
        };
        Some((name.clone(), home))
    };
    let set_of = |rack: usize| reader.set(cluster.stateful_sets.get(rack)?).ok();
    let server = set_of(0).and_then(|set| Some(container(&set, cluster)?.name.clone()));
    let Commands(mut place) =
        Commands::in_pods(&reader.namespace, server.as_deref().unwrap_or(CONTAINER), cluster);
    place.config_maps.extend(cached.members.keys().filter_map(|pod| {
        let set = set_of(pod.rack).filter(|set| scylla_operator::manages(set))?;
        Some((pod.name.clone(), scylla_operator::config_map(&set)?))
    }));
    Hosting {
        is_on_machines: false,
        workplace: Some(place.into()),
        homes: cached.members.keys().filter_map(home).collect(),
    }
}

fn container<'a>(set: &'a StatefulSet, cluster: &ClusterRef) -> Option<&'a Container> {
    let all = &set.spec.as_ref()?.template.spec.as_ref()?.containers;
    let named = |name: &str| all.iter().find(|container| container.name == name);
    named(&cluster.container).or_else(|| named(CONTAINER))
}

/// Whether a probe may fail while the CQL port is closed. A command or a named port could be anything.
fn needs_cql(probe: &Probe, cluster: &ClusterRef) -> bool {
    let api_port = IntOrString::Int(cluster.scylla.clone().unwrap_or_default().api_port.into());
    probe.exec.is_some() || probe.tcp_socket.as_ref().is_some_and(|it| it.port != api_port)
}

/// Returns the ConfigMap and the key from which the pods of a StatefulSet take `scylla.yaml`.
pub(super) fn place(
    set: &StatefulSet,
    cluster: &ClusterRef,
) -> Result<(String, String), &'static str> {
    if scylla_operator::manages(set) {
        let pod = set.spec.iter().flat_map(|spec| &spec.template.spec);
        if pod.flat_map(|it| &it.init_containers).flatten().any(|it| it.name == BARRIER) {
            return Err(HELD_BACK);
        }
        return scylla_operator::config_map(set).map(|name| (name, FILE.into())).ok_or(NO_MAP);
    }
    let volumes =
        set.spec.iter().flat_map(|spec| &spec.template.spec).flat_map(|it| &it.volumes).flatten();
    let mounts = container(set, cluster).into_iter().flat_map(|it| &it.volume_mounts).flatten();
    let mut mounts: Vec<_> = mounts.collect();
    // A file hides the folder in which it is mounted.
    mounts.sort_by_key(|mount| mount.sub_path.is_none());
    let of_mount = mounts.into_iter().find_map(|mount| {
        let file = match &mount.sub_path {
            Some(file) if mount.mount_path.rsplit('/').next() == Some(FILE) => file,
            None if mount.mount_path.trim_end_matches('/') == FOLDER => FILE,
            _ => return None,
        };
        let map = volumes.clone().find(|volume| volume.name == mount.name)?.config_map.as_ref()?;
        let key = map.items.as_ref().map_or(Some(file), |items| {
            items.iter().find(|item| item.path == file).map(|item| item.key.as_str())
        });
        Some((map.name.clone(), key?.to_owned()))
    });
    of_mount.ok_or(NO_MAP)
}

/// Sets a key of `scylla.yaml`, or removes it. `is_optional` says that the file only adds to other
/// settings, and is created if it is missing. Fails if somebody else changes the ConfigMap meanwhile.
pub(super) async fn configure(
    maps: &Api<ConfigMap>,
    (name, file): &(String, String),
    is_optional: bool,
    key: &str,
    value: Option<&str>,
) -> Result<(), Failure> {
    let map = maps.get_opt(name).await.map_err(|error| failure(&error))?;
    let text = map.as_ref().and_then(|map| map.data.as_ref()?.get(file)).map(String::as_str);
    let text = text.or(is_optional.then_some(""));
    let edited = text.ok_or("it does not exist").and_then(|text| edited(text, key, value));
    let edited =
        edited.map_err(|why| Failure::Refused(format!("{file} in the ConfigMap {name}: {why}")))?;
    if Some(edited.as_str()) == text {
        return Ok(());
    }
    let Some(map) = map else {
        let metadata = ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() };
        let map = ConfigMap {
            metadata,
            data: Some([(file.clone(), edited)].into()),
            ..ConfigMap::default()
        };
        return maps
            .create(&PostParams::default(), &map)
            .await
            .map(drop)
            .map_err(|error| failure(&error));
    };
    let patch =
        json!({"metadata": {"resourceVersion": map.resource_version()}, "data": {file: edited}});
    let parameters =
        PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
    maps.patch(name, &parameters, &Patch::Merge(patch))
        .await
        .map(drop)
        .map_err(|error| failure(&error))
}
