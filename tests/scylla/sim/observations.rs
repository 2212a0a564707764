//! Makes the parts of an observation that several simulated platforms need.

use group0_operator::testing::{
    scylla::instance::{Image, InEffect, Inspection, StartFailure},
    stored::traffic::Traffic,
};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeMap;

/// Returns the inspection of a machine that cannot be reached.
pub fn failed_inspection(error: &str) -> Inspection {
    Inspection {
        fault: Some(error.into()),
        configuration: Some(Err(error.into())),
        ..Inspection::default()
    }
}

/// Adds the source, type and value of a setting in `system.config`, for a process that has started at this time.
pub fn add_setting(inspection: &mut Inspection, started: Timestamp, key: &str, row: [&str; 3]) {
    let values = inspection.in_effect.get_or_insert(InEffect { started, rows: BTreeMap::new() });
    values.rows.insert(key.to_owned(), row.map(Into::into));
}

pub fn crash(at: Timestamp) -> StartFailure {
    StartFailure { at, is_crash: true, text: "it has crashed".into() }
}

/// Takes the tags of the images of a pod and of its template. `latest` names no release.
pub fn image(pod: &str, template: &str) -> Image {
    let release = |tag: &str| (tag != "latest").then(|| tag.to_owned());
    Image { changes: pod != template, release: release(pod), next_release: release(template) }
}

/// Returns a count of the requests of clients, with the failed ones by their error.
pub fn traffic<'a>(
    millis: u64,
    requests: u64,
    errors: impl IntoIterator<Item = (&'a str, u64)>,
) -> Traffic {
    let errors = errors.into_iter().map(|(error, count)| (error.to_owned(), count)).collect();
    Traffic { millis, requests, errors, ..Traffic::default() }
}
