//! Corrects the refusal of a quota. A dry run counts the present pod beside its replacement, but the two
//! never exist together.

use super::resources::{self, Kind};
use crate::kubernetes::observe::quantity::millis;
use k8s_openapi::api::core::v1::Pod;
use std::collections::BTreeMap;

/// Whether this message is the refusal of a quota that has room once the present pod is gone. The API
/// server has its figures only in this text, and checks the quotas after all other admission.
pub(super) fn fits_after_stop(message: &str, present: &Pod) -> bool {
    let Some([requested, used, limited]) = figures(message) else { return false };

    requested.into_iter().all(|(resource, wanted)| {
        let (Some(used), Some(limit)) = (used.get(resource), limited.get(resource)) else {
            return false;
        };
        used.saturating_sub(usage(present, resource)).saturating_add(wanted) <= *limit
    })
}

/// Reads `exceeded quota: NAME, requested: A=1,B=2, used: …, limited: …`.
fn figures(message: &str) -> Option<[BTreeMap<&str, u128>; 3]> {
    let (_, rest) = message.split_once("exceeded quota: ")?;
    let (_, rest) = rest.split_once(", requested: ")?;
    let (requested, rest) = rest.split_once(", used: ")?;
    let (used, limited) = rest.split_once(", limited: ")?;

    Some([amounts(requested)?, amounts(used)?, amounts(limited)?])
}

fn amounts(list: &str) -> Option<BTreeMap<&str, u128>> {
    let mut amounts = BTreeMap::new();
    for entry in list.split(',') {
        let (resource, quantity) = entry.split_once('=')?;
        amounts.insert(resource, millis(quantity)?);
    }
    Some(amounts)
}

fn usage(pod: &Pod, resource: &str) -> u128 {
    if matches!(resource, "pods" | "count/pods") {
        return 1000;
    }

    match resource.strip_prefix("limits.") {
        Some(name) => resources::of_pod(pod, Kind::Limits, name),
        None => resources::of_pod(pod, Kind::Requests, resource.trim_start_matches("requests.")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn pod(mib: u32) -> Pod {
        let resources =
            json!({"requests": {"memory": format!("{mib}Mi")}, "limits": {"cpu": "500m"}});
        serde_json::from_value(
            json!({"spec": {"containers": [{"name": "db", "resources": resources}]}}),
        )
        .unwrap()
    }

    #[test]
    fn a_full_quota_has_room_for_a_pod_of_the_same_size() {
        let full = "pods \"db-1\" is forbidden: exceeded quota: team, requested: limits.cpu=500m,pods=1, \
                    used: limits.cpu=1500m,pods=3, limited: limits.cpu=1500m,pods=3";

        assert!(fits_after_stop(full, &pod(1)));
        assert!(!fits_after_stop(&full.replace("pods=3, limited", "pods=4, limited"), &pod(1)));
        assert!(!fits_after_stop("failed quota: team: must specify limits.memory", &pod(1)));
    }

    proptest! {
        #[test]
        fn only_the_growth_of_the_pod_counts(present in 0..99_u32, next in 0..99_u32, others in 0..99_u32, limit in 0..300_u32) {
            let used = others + present;
            let message = format!(
                "exceeded quota: q, requested: memory={next}Mi, used: memory={used}Mi, limited: memory={limit}Mi"
            );
            prop_assert_eq!(fits_after_stop(&message, &pod(present)), others + next <= limit);
        }
    }
}
