//! Reads the namespace of an object.

use kube::Resource;

/// Returns the namespace of a namespaced object. The API server sets it in every answer.
pub(crate) fn namespace_of(object: &impl Resource) -> &str {
    object.meta().namespace.as_deref().unwrap_or_default()
}
