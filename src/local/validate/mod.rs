//! Parses the text of a file into a `Group0Upgrade`. If the text is invalid, returns what is wrong,
//! where, and what to do.
//!
//! The text is checked against the schema of the CRD, as the API server would check it
//! ([`schema`]). Errors from this check name the line and the column in the file ([`tree`]). This
//! module also checks most CEL rules of the CRD.

mod formats;
mod schema;
mod tree;

use crate::{
    crd::{API_VERSION, Group0Upgrade, Group0UpgradeSpec, KIND},
    group0_node::guard,
    plan::window,
    text::yaml,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::Deserialize;
use serde_json::{Value, json};
use serde_saphyr::Location;
use std::{collections::BTreeSet, fmt, time::Duration};
use tree::{Tree, TreeWithLocation};

/// The largest file that is read, in bytes. The API server accepts no larger object either.
pub const MAX_FILE_BYTES: u64 = 1024 * 1024;

/// A mistake in the file that the user has to correct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidInput {
    /// Line and column, counted from 1, if it has a place.
    pub location: Option<(u64, u64)>,
    /// A description of the mistake and its remedy.
    pub message: String,
}

impl InvalidInput {
    fn at(location: Location, message: impl Into<String>) -> Self {
        Self { location: Some((location.line(), location.column())), message: message.into() }
    }

    fn anywhere(message: impl Into<String>) -> Self {
        Self { location: None, message: message.into() }
    }
}

impl fmt::Display for InvalidInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.location {
            Some((line, column)) => write!(f, "line {line}, column {column}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// Only the metadata is parsed with its type, so that a label such as `version: 1.10` stays that text.
#[derive(Deserialize)]
struct Document {
    metadata: ObjectMeta,
    spec: Value,
    #[serde(default)]
    status: Value,
}

/// The object that this text describes.
pub fn upgrade(text: &str) -> Result<Group0Upgrade, InvalidInput> {
    let text = without_end_marker(text);
    let tree: TreeWithLocation = serde_saphyr::from_str(text).map_err(|error| not_yaml(&error))?;
    is_an_upgrade(&tree)?;
    schema::check(&tree)?;
    let Document { metadata, spec, status } =
        serde_saphyr::from_str(text).map_err(|error| not_yaml(&error))?;
    let object = yaml::typed(json!({"metadata": {}, "spec": spec, "status": status}))
        .map_err(|why| InvalidInput::anywhere(format!("{why}; correct the file")))?;
    let object = Group0Upgrade { metadata, ..object };
    rules(&object.spec)?;
    Ok(object)
}

/// Removes `---` from the end. Some tools that join documents put it after the last one, too.
pub(crate) fn without_end_marker(text: &str) -> &str {
    let trimmed = text.trim_end();
    trimmed.strip_suffix("---").filter(|rest| rest.ends_with('\n')).unwrap_or(text)
}

fn not_yaml(error: &serde_saphyr::Error) -> InvalidInput {
    let message = yaml::in_words(error);
    match error.location() {
        Some(location) => {
            let message = message.split(" at line ").next().unwrap_or_default();
            InvalidInput::at(location, format!("{message}; correct the file"))
        }
        None => InvalidInput::anywhere(format!("{message}; correct the file")),
    }
}

fn is_an_upgrade(tree: &TreeWithLocation) -> Result<(), InvalidInput> {
    let not_an_upgrade = |why: String| {
        let remedy = format!("it must begin with 'apiVersion: {API_VERSION}' and 'kind: {KIND}'");
        Err(InvalidInput::at(tree.referenced, format!("this is not a {KIND}: {why}; {remedy}")))
    };
    for (key, expected) in [("apiVersion", API_VERSION), ("kind", KIND)] {
        match tree.value.get(key).map(|at| &at.value) {
            None => return not_an_upgrade(format!("it has no '{key}'")),
            Some(Tree::Text(text)) if text == expected => {}
            Some(other) => return not_an_upgrade(format!("its {key} is {other}")),
        }
    }
    Ok(())
}

/// Checks the time zone and the CEL rules of the CRD. Skips the rules that compare an updated
/// object with the stored one. Also skips the rule for ScyllaDB clusters: they can be upgraded only
/// in Kubernetes, where the API server checks that rule.
fn rules(spec: &Group0UpgradeSpec) -> Result<(), InvalidInput> {
    let names = &spec.cluster_ref.stateful_sets;
    if names.iter().collect::<BTreeSet<_>>().len() < names.len() {
        return Err(InvalidInput::anywhere(
            "spec.clusterRef.statefulSets: a StatefulSet is named twice; name it once",
        ));
    }
    if let Some(zone) = spec
        .window
        .as_ref()
        .map(|window| &window.time_zone)
        .filter(|zone| !window::is_time_zone(zone))
    {
        return Err(InvalidInput::anywhere(format!(
            "spec.window.timeZone: '{zone}' is not in the IANA database; use a name such as \
             Europe/Berlin"
        )));
    }
    for entry in &spec.overrides {
        let names = guard::overridable;
        if !names().contains(&entry.guard) {
            let text = format!(
                "spec.overrides: the safety check '{}' cannot be overridden; these can: {}",
                entry.guard,
                names().join(", ")
            );
            return Err(InvalidInput::anywhere(text));
        }
    }
    durations(spec)
}

fn durations(spec: &Group0UpgradeSpec) -> Result<(), InvalidInput> {
    let (deadlines, second) = (&spec.deadlines, Duration::from_secs(1));
    let waits = [
        ("deadlines.podReady", deadlines.pod_ready),
        ("deadlines.noProgress", deadlines.no_progress),
        ("recovery.deadAfter", spec.recovery.dead_after),
    ];
    if let Some((field, _)) = waits.into_iter().find(|(_, wait)| Duration::from(*wait) < second) {
        return Err(InvalidInput::anywhere(format!("spec.{field}: must be at least 1s")));
    }
    if !(Duration::from_millis(100)..=Duration::from_mins(1))
        .contains(&Duration::from(deadlines.rpc))
    {
        return Err(InvalidInput::anywhere("spec.deadlines.rpc: must be from 100ms to 1m"));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
