//! Adds up the requests and the limits of a pod, as the scheduler and a quota do.

use crate::kubernetes::observe::quantity::millis;
use k8s_openapi::api::core::v1::{Container, Pod, ResourceRequirements};

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Requests,
    Limits,
}

/// Returns thousandths of this resource, such as `memory`.
pub(super) fn of_pod(pod: &Pod, kind: Kind, resource: &str) -> u128 {
    let Some(spec) = &pod.spec else { return 0 };

    let stated = |resources: Option<&ResourceRequirements>, kind| {
        let all = match kind {
            Kind::Requests => resources?.requests.as_ref(),
            Kind::Limits => resources?.limits.as_ref(),
        };
        millis(&all?.get(resource)?.0)
    };

    // A value of the whole pod replaces those of its containers.
    if let Some(amount) = stated(spec.resources.as_ref(), kind) {
        return amount;
    }

    // The API server gives a container without a request its limit.
    let amount = |container: &Container| {
        let resources = container.resources.as_ref();
        stated(resources, kind).or_else(|| stated(resources, Kind::Limits))
    };

    let is_sidecar = |container: &&Container| container.restart_policy.as_deref() == Some("Always");
    let (sidecars, initial): (Vec<_>, Vec<_>) =
        spec.init_containers.iter().flatten().partition(is_sidecar);

    let running =
        spec.containers.iter().chain(sidecars).filter_map(amount).fold(0, u128::saturating_add);
    let of_containers = initial.into_iter().filter_map(amount).fold(running, u128::max);

    // If no container has a request either, the API server gives the pod its limit.
    if of_containers == 0 {
        return stated(spec.resources.as_ref(), Kind::Limits).unwrap_or(0);
    }
    of_containers
}

#[test]
fn the_resources_of_the_whole_pod_replace_those_of_its_containers() {
    use serde_json::json;

    let cpu = |of_pod_spec, of_container: &serde_json::Value| {
        let spec = json!({"resources": of_pod_spec, "containers": [{"name": "a", "resources": of_container}]});
        let pod = serde_json::from_value(json!({"spec": spec})).unwrap();
        [Kind::Requests, Kind::Limits].map(|kind| of_pod(&pod, kind, "cpu"))
    };
    let small = json!({"requests": {"cpu": "1"}});

    assert_eq!(
        cpu(json!({"requests": {"cpu": "2"}, "limits": {"cpu": "4"}}), &small),
        [2000, 4000]
    );
    assert_eq!(cpu(json!({"limits": {"cpu": "4"}}), &small), [1000, 4000]);
    assert_eq!(cpu(json!({"limits": {"cpu": "4"}}), &json!({})), [4000, 4000]);
    assert_eq!(cpu(json!({}), &small), [1000, 0]);
}
