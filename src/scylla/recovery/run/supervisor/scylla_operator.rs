//! The pods of scylla-operator. It differs from a plain StatefulSet in how it starts and replaces them.

use super::{
    Supervisor,
    pods::{Pods, pvcs_to_delete},
};
use crate::{
    observation::{HostId, PodName},
    scylla::{input::PlanInput, recovery::run::context::Context, upgrade::Wait},
    stored::journal::{DatabaseTask, LastTask},
    text::outline::Section,
};

pub(super) struct ScyllaOperator;

impl Supervisor for ScyllaOperator {
    /// Its StatefulSet does not recreate a pod while one with a lower ordinal is lost. The operator has
    /// no right to run a command in a pod, so a person restarts the container.
    fn restarts_by_person(&self, input: &PlanInput<'_>, pod: &PodName) -> bool {
        let is_parallel = input.set_of(pod).is_some_and(|set| set.parallel);
        let mut earlier = input
            .inventory
            .nodes()
            .filter(|(other, _)| other.rack == pod.rack && other.ordinal < pod.ordinal);

        !is_parallel && earlier.any(|(_, answer)| input.fresh(answer).is_err())
    }

    /// A label of the pod's Service names the host.
    fn replaces_by_file(&self) -> bool {
        false
    }

    /// A pod at the bootstrap barrier then starts the replacement at once, and no person may delete it.
    fn before_replace_key(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait> {
        pvcs_to_delete(context, node).map(drop)
    }

    fn can_inspect(&self, context: Context<'_>, node: &PodName) -> bool {
        Pods.can_inspect(context, node)
    }

    fn may_install(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait> {
        Pods.may_install(context, node)
    }

    fn retries_starts(&self) -> bool {
        Pods.retries_starts()
    }

    fn needs_start(&self, context: Context<'_>, node: &PodName, repair: &LastTask) -> bool {
        Pods.needs_start(context, node, repair)
    }

    fn start_advice(&self, input: &PlanInput<'_>, node: &PodName) -> String {
        Pods.start_advice(input, node)
    }

    fn replacement(
        &self,
        context: Context<'_>,
        node: &PodName,
        host: HostId,
    ) -> Result<Option<DatabaseTask>, Wait> {
        Pods.replacement(context, node, host)
    }

    fn to_undo(&self, input: &PlanInput<'_>) -> Vec<Section> {
        Pods.to_undo(input)
    }
}
