//! Reads the capacity of the PVCs of a pod.

use super::{pod, reader::Reader};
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

/// Reads a quantity in the API server's canonical form, which is a whole number and a suffix.
fn bytes(quantity: &str) -> Option<u64> {
    let digits = quantity.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(quantity.len());
    let (number, suffix) = quantity.split_at(digits);
    let number: u64 = number.parse().ok()?;

    let power = |units: [&str; 7]| u32::try_from(units.iter().position(|it| *it == suffix)?).ok();
    let factor = if suffix == "m" {
        return Some(number / 1000);
    } else if let Some(power) = power(["", "k", "M", "G", "T", "P", "E"]) {
        1000_u64.pow(power)
    } else if let Some(power) = power(["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]) {
        1024_u64.pow(power)
    } else {
        10_u64.checked_pow(suffix.strip_prefix('e')?.parse().ok()?)?
    };

    Some(number.saturating_mul(factor))
}

#[test]
fn quantities_are_read() {
    let read =
        ["7", "5k", "3Gi", "2T", "12e9", "1181116006400m", "99Ei", "", "Gi", "1x"].map(bytes);
    let sizes = [7, 5000, 3 << 30, 2_000_000_000_000, 12_000_000_000, 1_181_116_006, u64::MAX];
    assert_eq!(read[..7], sizes.map(Some));
    assert_eq!(read[7..], [None; 3]);
}
