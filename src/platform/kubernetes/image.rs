//! Reads which release a pod has, and which one its successor would get.

use super::{
    container::{command_text, container},
    observed::container_of,
    pod::containers,
    scylla_operator,
};
use crate::{
    dialect::scylla::cluster::{pod::PodFacts, release::Release},
    model::{
        crd::ClusterRef,
        observe::{Configuration, Image},
    },
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, Pod},
};
use kube::api::ObjectMeta;

/// The annotation of a pod template whose image has no tag with the release.
const RELEASE: &str = "group0.dev/release";

/// Returns the tag and the digest. An admission webhook may give a pod another registry than its
/// template has.
fn version(container: Option<&Container>) -> Option<&str> {
    container?.image.as_ref()?.rsplit('/').next()
}

/// Returns the release that the tag names, or else the annotation. `None` means that it is unknown.
fn release(version: Option<&str>, metadata: Option<&ObjectMeta>) -> Option<String> {
    if let Some(release) = version.and_then(tag).and_then(known_release) {
        return Some(release);
    }

    known_release(metadata?.annotations.as_ref()?.get(RELEASE)?)
}

fn tag(version: &str) -> Option<&str> {
    let without_digest = version.split('@').next()?;
    let (_name, tag) = without_digest.split_once(':')?;
    Some(tag)
}

/// A number for which we have no rule may be the version of the user's own image.
fn known_release(text: &str) -> Option<String> {
    let number = text.trim_start_matches('v').split(['-', '_']).next()?;
    let release: Release = number.parse().ok()?;
    release.rule().is_some().then(|| number.to_owned())
}

pub(super) fn of(set: &StatefulSet, pod: Option<&Pod>, cluster: &ClusterRef) -> Image {
    let server = pod.and_then(|pod| {
        let name = container_of(pod, cluster);
        containers(pod).iter().find(|container| container.name == name)
    });
    let present_version = version(server);
    let next_version = version(container(set, cluster));
    let next_metadata = set.spec.as_ref().and_then(|spec| spec.template.metadata.as_ref());

    Image {
        // A missing pod has no image to compare, and no server that we could stop.
        changes: present_version.is_some() && present_version != next_version,
        release: release(present_version, pod.map(|pod| &pod.metadata)),
        next_release: release(next_version, next_metadata),
    }
}

/// Whether `scylla.yaml` decides the name of the cluster.
pub(super) fn reads_name(set: &StatefulSet, cluster: &ClusterRef) -> bool {
    if scylla_operator::manages(set) {
        return false;
    }

    // The arguments of an unknown container may override the file.
    let Some(server) = container(set, cluster) else { return false };
    !command_text(server).replace('_', "-").contains("cluster-name")
}

/// Returns how the successor of this pod would start.
pub(crate) fn next_start(
    set: &StatefulSet,
    pod: Option<&Pod>,
    cluster: &ClusterRef,
    file: Option<&Configuration>,
) -> PodFacts {
    PodFacts::new(&of(set, pod, cluster), file, reads_name(set, cluster))
}

#[test]
fn only_a_tag_that_looks_like_a_release_names_one() {
    let noted = ObjectMeta {
        annotations: Some([(RELEASE.into(), "6.2.3".into())].into()),
        ..ObjectMeta::default()
    };
    for (image, expected) in [
        ("scylla:6.0.4", "6.0.4"),
        ("host:5000/scylla:v2026.1-own@sha256:61", "2026.1"),
        ("host:5000/scylla", "6.2.3"),
        ("scylla@sha256:6.1", "6.2.3"),
        ("scylla:1.4.0", "6.2.3"),
    ] {
        let container = Container { image: Some(image.into()), ..Container::default() };
        assert_eq!(release(version(Some(&container)), Some(&noted)).unwrap(), expected);
    }
}
