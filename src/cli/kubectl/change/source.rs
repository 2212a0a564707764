//! Notices that a change of `spec` would not last, because the object's manifest sets the same field.

use crate::{crd::Group0Upgrade, kubernetes::observe::writers};
use serde_json::Value;

/// Returns a warning if a tool that syncs the object would undo this merge patch.
pub(in crate::cli::kubectl) fn conflict(object: &Group0Upgrade, patch: &Value) -> Option<String> {
    let shared = writers::of(object, |_| false)?;
    let (suspension, spec) = (shared.suspension()?, serde_json::to_value(&object.spec).ok()?);
    let field = changed(patch, &spec, "").into_iter().find(|field| {
        let pointer = format!("/f:spec{}", field.replace('.', "/f:"));
        writers::manager(&object.metadata, |fields| fields.pointer(&pointer).is_some()).is_some()
    })?;
    Some(format!(
        "{shared}, which owns spec{field}. If its manifest has that field, the next sync undoes \
         this change. Remove the field there, or suspend the tool: {suspension}"
    ))
}

/// Returns the path of each field that the patch changes.
fn changed(patch: &Value, present: &Value, parent: &str) -> Vec<String> {
    match patch {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(key, it)| changed(it, &present[key], &format!("{parent}.{key}")))
            .collect(),
        _ => Vec::from_iter((patch != present).then(|| parent.into())),
    }
}
