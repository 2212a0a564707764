//! Reads which release a pod has, and which one its successor would get.

use super::{
    container::{command_text, container},
    observed::container_of,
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

/// Returns the tag and the digest. An admission webhook may give a pod another registry than its template has.
fn version(container: Option<&Container>) -> Option<&str> {
    container?.image.as_ref()?.rsplit('/').next()
}

fn release(version: Option<&str>, metadata: Option<&ObjectMeta>) -> Option<String> {
    let known = |text: &str| {
        let number = text.trim_start_matches('v').split(['-', '_']).next()?;
        number.parse::<Release>().ok()?.rule().map(|_| number.to_owned())
    };
    let tag = || known(version?.split('@').next()?.split_once(':')?.1);
    tag().or_else(|| known(metadata?.annotations.as_ref()?.get(RELEASE)?))
}

pub(super) fn of(set: &StatefulSet, pod: Option<&Pod>, cluster: &ClusterRef) -> Image {
    let own = version(pod.and_then(|pod| {
        pod.spec.as_ref()?.containers.iter().find(|it| it.name == container_of(pod, cluster))
    }));
    let next = version(container(set, cluster));
    Image {
        changes: own.is_some() && own != next,
        release: release(own, pod.map(|it| &it.metadata)),
        next_release: release(next, set.spec.as_ref().and_then(|it| it.template.metadata.as_ref())),
    }
}

/// Whether `scylla.yaml` decides the name of the cluster.
pub(super) fn reads_name(set: &StatefulSet, cluster: &ClusterRef) -> bool {
    !super::scylla_operator::manages(set)
        && container(set, cluster)
            .is_some_and(|it| !command_text(it).replace('_', "-").contains("cluster-name"))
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
