//! Finds, watches and writes objects of any kind.

use crate::error::api_error_text;
use kube::{Api, Resource, api::ListParams, runtime::watcher};
use serde::de::DeserializeOwned;
use std::fmt::Debug;

/// The maximum duration of one watch, in seconds. The operator then begins a new watch. If a
/// connection dies unnoticed, it is therefore replaced within this time.
const WATCH_SECONDS: u32 = 30;

pub(crate) fn watches() -> watcher::Config {
    watcher::Config::default().timeout(WATCH_SECONDS)
}

/// Returns the namespace of a namespaced object. The API server sets it in every answer.
pub(crate) fn namespace_of(object: &impl Resource) -> &str {
    object.meta().namespace.as_deref().unwrap_or_default()
}

/// Returns the object with this name. The operator may list some kinds of which it may not get one.
pub(crate) async fn find<K: Clone + DeserializeOwned + Debug>(
    api: Api<K>,
    name: &str,
) -> Result<Option<K>, String> {
    let parameters = ListParams::default().fields(&format!("metadata.name={name}"));
    match api.list(&parameters).await {
        Ok(mut list) => Ok(list.items.pop()),
        Err(error) => Err(format!("{name} cannot be read: {}.", api_error_text(&error))),
    }
}

/// Whether the write succeeded. A conflict means that another process was faster.
pub(crate) fn acquired<T>(result: Result<T, kube::Error>) -> Result<bool, kube::Error> {
    match result {
        Ok(_) => Ok(true),
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(false),
        Err(error) => Err(error),
    }
}
