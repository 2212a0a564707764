//! Reads which release a pod template claims, and compares the images of two templates.

use crate::scylla::{
    instance::{Image, Layout, Reading},
    release::Release,
};
use std::collections::BTreeMap;

/// The annotation of a pod template whose image has no tag with the release.
const RELEASE: &str = "group0.dev/release";

/// Returns the release that the tag names, or else the annotation.
pub(super) fn release(image: &str, annotations: &BTreeMap<String, String>) -> Reading<String> {
    let of_tag = tag(image).and_then(known_release);
    let of_annotation = || known_release(annotations.get(RELEASE)?);

    of_tag
        .or_else(of_annotation)
        .ok_or_else(|| format!("the image {} names no release", name(image)))
}

/// Returns the repository's last part, the tag and the digest. Another registry has the same image.
fn name(image: &str) -> &str {
    image.rsplit('/').next().unwrap_or(image)
}

fn tag(image: &str) -> Option<&str> {
    let without_digest = name(image).split('@').next()?;
    let (_repository, tag) = without_digest.split_once(':')?;
    Some(tag)
}

/// A number for which we have no rule may be the version of the user's own image.
fn known_release(text: &str) -> Option<String> {
    let number = text.trim_start_matches('v').split(['-', '_']).next()?;
    let release: Release = number.parse().ok()?;
    release.rule().is_some().then(|| number.to_owned())
}

/// Compares the image of a pod with that of its successor.
pub(in crate::kubernetes) fn of(layout: &Layout) -> Image {
    let present = layout.present.as_ref().ok();
    let next = layout.next.as_ref().ok();

    Image {
        // A missing pod has no image to compare, and no server that we could stop.
        changes: present
            .zip(next)
            .is_some_and(|(present, next)| name(&present.image) != name(&next.image)),
        release: present.and_then(|server| server.release.clone().ok()),
        next_release: next.and_then(|server| server.release.clone().ok()),
    }
}

#[test]
fn only_a_tag_that_looks_like_a_release_names_one() {
    let noted = [(RELEASE.into(), "6.2.3".into())].into();
    for (image, expected) in [
        ("scylla:6.0.4", "6.0.4"),
        ("host:5000/scylla:v2026.1-own@sha256:61", "2026.1"),
        ("host:5000/scylla", "6.2.3"),
        ("scylla@sha256:6.1", "6.2.3"),
        ("scylla:1.4.0", "6.2.3"),
    ] {
        assert_eq!(release(image, &noted).unwrap(), expected);
    }

    let unknown = release("vendor/scylla:latest", &BTreeMap::new());
    assert_eq!(unknown.unwrap_err(), "the image scylla:latest names no release");
}
