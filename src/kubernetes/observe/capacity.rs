//! Reads the capacity of the PVCs of a pod.

use super::{pod, quantity::bytes, reader::Reader};
use std::collections::BTreeMap;

/// Returns the bytes of each PVC that has a capacity, by its name.
pub(crate) fn of_pod(reader: &Reader, name: &str) -> BTreeMap<String, u64> {
    let Ok(Some(found)) = reader.pod(name) else { return BTreeMap::new() };
    let capacity = |name: &str| {
        let pvc = reader.pvc(name).ok()??;
        let bound = pvc.status.as_ref().and_then(|status| status.capacity.as_ref());
        let requested = || pvc.spec.as_ref()?.resources.as_ref()?.requests.as_ref();
        Some((name.to_owned(), bytes(&bound.or_else(requested)?.get("storage")?.0)?))
    };

    pod::own_pvcs(&found).filter_map(capacity).collect()
}
