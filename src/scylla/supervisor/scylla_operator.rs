//! The pods of scylla-operator. It differs from a plain StatefulSet in how it starts and replaces them.

use super::{KUBELET, Stop, Supervisor};
use crate::{observation::NodeName, scylla::input::PlanInput};

pub(super) const SCYLLA_OPERATOR: Supervisor = Supervisor {
    stop: Stop::ReadinessGate,
    // A label of the pod's Service names the host.
    replaces_by_file: false,
    restarts_by_person,
    ..KUBELET
};

/// Its StatefulSet does not recreate a pod while one with a lower ordinal is lost. The operator has
/// no right to run a command in a pod, so a person restarts the container.
fn restarts_by_person(input: &PlanInput<'_>, pod: &NodeName) -> bool {
    let is_parallel = input.set_of(pod).is_some_and(|set| set.parallel);
    let mut earlier = input
        .inventory
        .nodes()
        .filter(|(other, _)| other.rack == pod.rack && other.ordinal < pod.ordinal);

    !is_parallel && earlier.any(|(_, answer)| input.fresh(answer).is_err())
}
