//! All that differs in carrying a recovery out on [`machines`], in plain [`pods`], and under
//! [`scylla_operator`].

mod pods;
mod scylla_operator;
mod servers;

use super::context::Context;
use crate::{
    observation::{HostId, PodName},
    scylla::{input::PlanInput, inventory::Inventory, upgrade::Wait},
    stored::journal::{DatabaseTask, LastTask},
    text::outline::Section,
};

/// Knows the program that runs a server: a service manager, the kubelet, or scylla-operator.
pub(super) trait Supervisor {
    /// Whether a step may wait for the configuration of this survivor.
    fn can_inspect(&self, context: Context<'_>, node: &PodName) -> bool;

    /// Fails if a further restart would not bring the release of the jump.
    fn may_install(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait>;

    /// Whether only a person can restart this node now.
    fn restarts_by_person(&self, input: &PlanInput<'_>, node: &PodName) -> bool;

    /// Whether a server that has refused to start is started again without us.
    fn retries_starts(&self) -> bool;

    /// Whether a silent survivor needs a restart to get the key that this task has put back.
    fn needs_start(&self, context: Context<'_>, node: &PodName, repair: &LastTask) -> bool;

    /// Ends the advice for a survivor that fails to start.
    fn start_advice(&self, input: &PlanInput<'_>, node: &PodName) -> String;

    /// Whether a new node learns from its `scylla.yaml` which host it replaces.
    fn replaces_by_file(&self) -> bool;

    /// Fails until the node may be told which host it replaces.
    fn before_replace_key(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait>;

    /// Returns the task that begins a replacement, unless that of the plan is enough.
    fn replacement(
        &self,
        context: Context<'_>,
        node: &PodName,
        host: HostId,
    ) -> Result<Option<DatabaseTask>, Wait>;

    /// Lists what the recovery leaves behind on this platform.
    fn to_undo(&self, input: &PlanInput<'_>) -> Vec<Section>;
}

pub(super) fn of(input: &PlanInput<'_>, node: &PodName) -> &'static dyn Supervisor {
    let is_managed = input.inventory.instance(node).is_some_and(|instance| instance.is_managed);
    if is_managed { &scylla_operator::ScyllaOperator } else { of_cluster(input) }
}

pub(super) const fn of_cluster(input: &PlanInput<'_>) -> &'static dyn Supervisor {
    match input.inventory {
        Inventory::Servers(_) => &servers::Machines,
        Inventory::Pods(_) => &pods::Pods,
    }
}

/// Whether a person must carry this task out.
pub(super) fn needs_person(input: &PlanInput<'_>, node: &PodName, task: &DatabaseTask) -> bool {
    matches!(task, DatabaseTask::RestartPod { .. })
        && of(input, node).restarts_by_person(input, node)
}
