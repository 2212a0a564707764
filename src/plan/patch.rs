//! Writes the `kubectl` command with which a person changes the spec.

use crate::{crd::PERSON, observation::Observation, text::shell_word};
use serde_json::{Value, json};

/// Returns the command that merges these fields into the spec. `None` outside of Kubernetes.
pub(crate) fn command<N>(observed: &Observation<N>, spec: &Value) -> Option<String> {
    let name = &observed.environment.places.as_ref()?.object;

    Some(format!(
        "kubectl patch -n {} g0u/{name} --field-manager {PERSON} --type merge -p {}",
        observed.object.namespace,
        shell_word(&json!({"spec": spec}).to_string())
    ))
}
