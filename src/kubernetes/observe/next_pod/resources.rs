//! Adds up the requests and the limits of a pod, as the scheduler and a quota do.

use crate::kubernetes::observe::quantity::millis;
use k8s_openapi::api::core::v1::{Container, Pod};

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Requests,
    Limits,
}

/// Returns thousandths of this resource, such as `memory`.
pub(super) fn of_pod(pod: &Pod, kind: Kind, resource: &str) -> u128 {
    let Some(spec) = &pod.spec else { return 0 };

    // The API server gives a container without a request its limit.
    let amount = |container: &Container| {
        let resources = container.resources.as_ref()?;
        let limit = resources.limits.as_ref().and_then(|all| all.get(resource));
        let request = resources.requests.as_ref().and_then(|all| all.get(resource));

        match kind {
            Kind::Requests => millis(&request.or(limit)?.0),
            Kind::Limits => millis(&limit?.0),
        }
    };

    let is_sidecar = |container: &&Container| container.restart_policy.as_deref() == Some("Always");
    let (sidecars, initial): (Vec<_>, Vec<_>) =
        spec.init_containers.iter().flatten().partition(is_sidecar);

    let running =
        spec.containers.iter().chain(sidecars).filter_map(amount).fold(0, u128::saturating_add);
    initial.into_iter().filter_map(amount).fold(running, u128::max)
}
