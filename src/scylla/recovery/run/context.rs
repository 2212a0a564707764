//! All that a step of an approved recovery sees.

use crate::{
    observation::{HostId, NodeFacts as _, NodeName},
    scylla::{
        consent::Powers,
        facts::{cluster::TopologyRequest, placement::Placement, states::Work},
        input::PlanInput,
        inventory::Inventory,
        node::ScyllaNode,
        recovery::version_upgrade,
        supervisor::Supervisor,
    },
    stored::{
        journal::{DatabaseTask, RecoveryState},
        request::Target,
    },
};

#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub input: &'a PlanInput<'a>,
    pub state: &'a RecoveryState,
}

impl<'a> Context<'a> {
    pub const fn inventory(self) -> &'a Inventory<'a> {
        self.input.inventory
    }

    pub fn supervisor(self, node: &NodeName) -> &'static Supervisor {
        Supervisor::of_node(self.inventory(), node)
    }

    /// Whether a person must carry this task out.
    pub fn needs_person(self, node: &NodeName, task: &DatabaseTask) -> bool {
        matches!(task, DatabaseTask::RestartPod { .. })
            && (self.supervisor(node).restarts_by_person)(self.input, node)
    }

    pub fn powers(self) -> Powers {
        self.input.request.recovery.powers(&self.state.plan_hash)
    }

    /// Returns the lost hosts of this recovery that have been alive since they were declared lost.
    pub fn returned_hosts(self) -> Vec<HostId> {
        let Self { input, state } = self;
        let has_returned = |host: &HostId| input.state.known.returned.contains(host);
        state.lost.iter().copied().filter(has_returned).collect()
    }

    pub fn placement(self) -> Option<&'a Placement> {
        placement(self.input)
    }

    pub fn leader(self) -> Option<&'a ScyllaNode> {
        let leader = self.state.led.as_ref()?.leader;
        self.input.inventory.answers().find(|node| node.host() == leader)
    }

    /// Returns the host of this node, unless it is lost or unknown.
    pub fn surviving_host(self, node: &NodeName) -> Option<HostId> {
        self.input.state.host_of(node).filter(|host| !self.state.lost.contains(host))
    }

    /// Whether this node has served during the recovery, is still needed, and does not answer.
    pub fn is_missed(self, node: &NodeName) -> bool {
        self.is_unresponsive(node)
            && self.surviving_host(node).is_some_and(|host| self.state.served.contains(&host))
    }

    pub fn is_unresponsive(self, node: &NodeName) -> bool {
        self.inventory().answer(node).is_some_and(|answer| self.input.fresh(answer).is_err())
    }

    /// Whether this node answers, and gets another release in its next restart.
    pub fn gets_new_release(self, node: &NodeName) -> bool {
        lacks_release(self.input, self.state.new_release, node)
    }
}

/// Returns the replicas of the data, as any node has told them.
pub(super) fn placement<'a>(input: &'a PlanInput<'_>) -> Option<&'a Placement> {
    input.inventory.answers().find_map(|node| node.details.as_ref()?.placement.as_deref())
}

pub(super) fn lacks_release(
    input: &PlanInput<'_>,
    target: Option<Target>,
    node: &NodeName,
) -> bool {
    input
        .node(node)
        .zip(target)
        .is_some_and(|(node, target)| version_upgrade::lacks(&node.facts, target))
}

/// Returns the newest request for a replacement that any node knows.
pub(super) fn newest_replacement<'a>(input: &'a PlanInput<'_>) -> Option<&'a TopologyRequest> {
    let activities = input.inventory.answers().flat_map(|node| &node.samples.activity);
    let requests = activities.flat_map(|activity| &activity.requests);

    let replacements = requests.filter(|request| Work::read(&request.kind) == Work::Replace);
    replacements.max_by_key(|request| (request.began, request.error.is_some()))
}
