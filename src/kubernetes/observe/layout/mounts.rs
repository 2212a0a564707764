//! Follows the mounts of a pod template to the objects that may have settings.

use super::command::{CommandLine, is_dynamic};
use k8s_openapi::api::core::v1::{Container, KeyToPath, PodSpec, Volume, VolumeMount};
use std::{collections::BTreeSet, path::Path};

pub(in crate::kubernetes) const FILE: &str = "scylla.yaml";
const USUAL_FOLDER: &str = "/etc/scylla";

/// An entry of a ConfigMap that may be `scylla.yaml`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::kubernetes) struct Entry {
    pub map: String,
    pub key: String,
    /// Whether the template names this key. Otherwise only the ConfigMap shows if it has one.
    pub is_named: bool,
}

/// Where the template says that `scylla.yaml` is.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::kubernetes) enum Location {
    /// One of these lies at the path that the server reads. There is at least one.
    AtPath(Vec<Entry>),
    /// No ConfigMap lies there, so a script may copy one of these.
    Apart {
        entries: Vec<Entry>,
        /// Describes the volume at that path, if there is one.
        volume: Option<String>,
    },
}

pub(super) fn location(pod: &PodSpec, server: &Container) -> Location {
    let path = options_file(server);
    let at_path = entries_at(pod, server, &path);
    if !at_path.is_empty() {
        return Location::AtPath(at_path);
    }

    let mut entries = Vec::new();
    for mount in containers(pod, server).flat_map(|container| &container.volume_mounts).flatten() {
        entries.extend(entries_named_like_file(pod, mount));
    }
    entries.sort_by_key(|entry| !entry.is_named);
    entries.dedup();

    Location::Apart {
        entries,
        volume: covering(server, &path).map(|(mount, _)| described(pod, mount)),
    }
}

/// Returns the entries of ConfigMaps of which one may lie at this path.
pub(super) fn entries_at(pod: &PodSpec, server: &Container, path: &str) -> Vec<Entry> {
    let Some((mount, inner_path)) = covering(server, path) else { return Vec::new() };
    entries(volume(pod, mount), |path| path == inner_path, &inner_path)
}

/// Returns the mount that has this path, and the path in its volume. A deeper mount hides the folder
/// in which it lies.
fn covering<'a>(server: &'a Container, path: &str) -> Option<(&'a VolumeMount, String)> {
    let mounts = server.volume_mounts.iter().flatten();

    mounts
        .filter_map(|mount| Some((mount, path_in_volume(mount, path)?)))
        .max_by_key(|(mount, _)| mount.mount_path.len())
}

/// Returns the ConfigMaps and Secrets whose content the server or an init container gets. A single
/// key of a Secret is left out: that is a password.
pub(super) fn sources(pod: &PodSpec, server: &Container) -> BTreeSet<String> {
    let mut sources = BTreeSet::new();

    for container in containers(pod, server) {
        for mount in container.volume_mounts.iter().flatten() {
            let volume = volume(pod, mount);
            sources.extend(config_maps(volume).into_iter().map(|(name, _)| config_map(name)));
            sources.extend(secrets(volume).into_iter().map(|name| secret(name)));
        }
        for source in container.env_from.iter().flatten() {
            sources.extend(source.config_map_ref.iter().map(|map| config_map(&map.name)));
            sources.extend(source.secret_ref.iter().map(|reference| secret(&reference.name)));
        }
        for source in container.env.iter().flatten().flat_map(|variable| &variable.value_from) {
            sources.extend(source.config_map_key_ref.iter().map(|map| config_map(&map.name)));
        }
    }

    // Admission adds this one to each pod.
    sources.remove(&config_map("kube-root-ca.crt"));
    sources
}

pub(in crate::kubernetes) fn config_map(name: &str) -> String {
    format!("the ConfigMap {name}")
}

fn secret(name: &str) -> String {
    format!("the Secret {name}")
}

fn containers<'a>(pod: &'a PodSpec, server: &'a Container) -> impl Iterator<Item = &'a Container> {
    std::iter::once(server).chain(pod.init_containers.iter().flatten())
}

/// Returns the path from which the server reads its settings.
fn options_file(server: &Container) -> String {
    let line = CommandLine::of(server);
    if let Some(Some(path)) = line.arguments().0.remove("options_file") {
        return path;
    }

    let folder = line.variable("SCYLLA_CONF").filter(|folder| !is_dynamic(folder));
    format!("{}/{FILE}", folder.unwrap_or(USUAL_FOLDER).trim_end_matches('/'))
}

/// Returns `None` if this mount does not cover that path.
fn path_in_volume(mount: &VolumeMount, path: &str) -> Option<String> {
    let rest = Path::new(path).strip_prefix(&mount.mount_path).ok()?;
    let parts = mount.sub_path.iter().map(String::as_str).chain(rest.to_str());
    let parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();

    Some(parts.join("/"))
}

fn volume<'a>(pod: &'a PodSpec, mount: &VolumeMount) -> Option<&'a Volume> {
    pod.volumes.iter().flatten().find(|volume| volume.name == mount.name)
}

/// Returns each ConfigMap of a plain or a projected volume, with the keys that the volume chooses.
fn config_maps(volume: Option<&Volume>) -> Vec<(&String, &[KeyToPath])> {
    let Some(volume) = volume else { return Vec::new() };
    let projections = volume.projected.iter().flat_map(|projected| &projected.sources).flatten();

    let plain = volume.config_map.iter().map(|map| (&map.name, &map.items));
    let projected =
        projections.flat_map(|source| &source.config_map).map(|map| (&map.name, &map.items));

    // Without a list, a volume has all keys.
    plain.chain(projected).map(|(name, items)| (name, items.as_deref().unwrap_or(&[]))).collect()
}

fn secrets(volume: Option<&Volume>) -> Vec<&String> {
    let Some(volume) = volume else { return Vec::new() };
    let projections = volume.projected.iter().flat_map(|projected| &projected.sources).flatten();

    let plain = volume.secret.iter().flat_map(|secret| &secret.secret_name);
    let projected = projections.flat_map(|source| &source.secret).map(|secret| &secret.name);
    plain.chain(projected).collect()
}

/// Returns the entries at a path that `fits`. A ConfigMap with all its keys may have `key`.
fn entries(volume: Option<&Volume>, fits: impl Fn(&str) -> bool, key: &str) -> Vec<Entry> {
    let mut entries = Vec::new();

    for (map, items) in config_maps(volume) {
        if items.is_empty() {
            entries.push(Entry { map: map.clone(), key: key.into(), is_named: false });
        }
        for item in items.iter().filter(|item| fits(&item.path)) {
            entries.push(Entry { map: map.clone(), key: item.key.clone(), is_named: true });
        }
    }

    entries
}

fn entries_named_like_file(pod: &PodSpec, mount: &VolumeMount) -> Vec<Entry> {
    let has_name = |path: &str| Path::new(path).ends_with(FILE);

    match &mount.sub_path {
        Some(sub_path) if has_name(&mount.mount_path) || has_name(sub_path) => {
            let entries = entries(volume(pod, mount), |path| path == sub_path, sub_path);
            entries.into_iter().map(|entry| Entry { is_named: true, ..entry }).collect()
        }
        Some(_) => Vec::new(),
        None => entries(volume(pod, mount), has_name, FILE),
    }
}

fn described(pod: &PodSpec, mount: &VolumeMount) -> String {
    match secrets(volume(pod, mount))[..] {
        [name] => secret(name),
        _ => format!("the volume {}", mount.name),
    }
}

#[test]
fn the_file_is_followed_through_each_kind_of_mount() {
    use serde_json::{Value, json};

    let find = |mount: Value, source: Value, args: Value| {
        let (mut mount, mut volume) = (mount, source);
        mount["name"] = "conf".into();
        volume["name"] = "conf".into();

        let server = json!({"name": "db", "volumeMounts": [mount], "args": args});
        let pod = json!({"containers": [server], "volumes": [volume]});
        let pod: PodSpec = serde_json::from_value(pod).unwrap();
        location(&pod, &pod.containers[0])
    };
    let entry = |key: &str, is_named| vec![Entry { map: "db".into(), key: key.into(), is_named }];
    let apart =
        |entries, volume: Option<&str>| Location::Apart { entries, volume: volume.map(Into::into) };
    let folder = |path| json!({"mountPath": path});
    let map = || json!({"configMap": {"name": "db"}});
    let none = || json!([]);

    let projected = json!({"projected": {"sources": [map()]}});
    assert_eq!(
        find(folder("/etc/scylla/"), projected, none()),
        Location::AtPath(entry(FILE, false))
    );

    let file = json!({"mountPath": "/etc/scylla/scylla.yaml", "subPath": "node.yaml"});
    assert_eq!(find(file, map(), none()), Location::AtPath(entry("node.yaml", false)));

    let renamed = json!({"configMap": {"name": "db", "items": [{"key": "a", "path": "own.yaml"}]}});
    let option = json!(["--options-file", "/conf/own.yaml"]);
    assert_eq!(find(folder("/conf"), renamed, option), Location::AtPath(entry("a", true)));

    assert_eq!(find(folder("/etc/scylla.d"), map(), none()), apart(entry(FILE, false), None));

    let secret = json!({"secret": {"secretName": "db"}});
    assert_eq!(find(folder("/etc/scylla"), secret, none()), apart(vec![], Some("the Secret db")));
}
