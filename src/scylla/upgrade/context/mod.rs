//! All that a step sees: one observation, the user's request, the state of the run, who
//! supervises the nodes, and who approves.

pub(super) mod approval;
pub(super) mod migration;

use super::{
    reason::{pod::PodReason, returning::Returning, wait::Wait},
    roll::{self, Batch, options::RollOptions},
};
use crate::{
    observation::{HostId, NodeName, Pod},
    scylla::{
        cluster::{liveness::Liveness, view::View},
        coverage::{Check, Platform},
        facts::node::Facts,
        input::PlanInput,
        instance::{Configuration, Inspection, Instance},
        inventory::{Inventory, Server},
        node::ScyllaNode,
        readiness::verdict::Verdict,
        release::Release,
        request::Request,
        supervisor::{Stop, Supervisor},
    },
    stored::{
        journal::{
            Action, FailedAction, Job, MaintenanceTask, Roll, RunState, change_key::CHANGES_MAX,
        },
        request::{Goal, Risk},
        traffic::Traffic,
    },
};
use approval::{ApprovalPolicy, Subject};
use k8s_openapi::jiff::Timestamp;
use migration::ON_GOSSIP;
use std::collections::BTreeSet;
use uuid::Uuid;

#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    /// Its state is the one from before this decision. `run` is up to date.
    pub input: &'a PlanInput<'a>,
    pub verdict: &'a Verdict,
    /// `None` if no node answers.
    pub view: Option<&'a View<'a>>,
    pub request: &'a Request,
    pub supervisor: &'static Supervisor,
    pub approval: &'static dyn ApprovalPolicy,
    pub run: &'a RunState,
    /// The nodes that restart, or are in their bake time.
    pub returning: &'a [Returning],
}

/// The context of the checks of one roll.
#[derive(Clone, Copy)]
pub(crate) struct ActiveRoll<'a> {
    pub context: Context<'a>,
    pub view: &'a View<'a>,
    pub job: &'a Job,
    pub roll: &'a Roll,
    pub options: &'a RollOptions,
}

impl<'a> Context<'a> {
    pub const fn now(self) -> Timestamp {
        self.input.now
    }

    /// Returns the column of this run in the table of checks.
    pub fn platform(self) -> Platform {
        match self.supervisor.stop {
            Stop::ReadinessGate => Platform::ScyllaOperator,
            Stop::Eviction if self.input.enabled_rollout().is_some() => Platform::Pods,
            Stop::Service if self.input.request.command.is_some() => Platform::Machines,
            // `upgrade --only-topology` restarts no server, and has the checks of a plain move.
            Stop::Eviction | Stop::Service => Platform::PodsWithoutRollout,
        }
    }

    pub fn covers(self, check: Check) -> bool {
        self.platform().covers(check)
    }

    pub fn accepts(self, risk: Risk) -> bool {
        self.request.accepted.contains(&risk)
    }

    pub const fn is_rollback(self) -> bool {
        self.request.undoes.is_some()
    }

    /// Fails until the run has the approval for this.
    pub fn approve(self, subject: Subject) -> Result<(), Wait> {
        self.approval.approve(self, subject)
    }

    pub const fn inventory(self) -> &'a Inventory<'a> {
        self.input.inventory
    }

    pub fn node(self, host: Uuid) -> Option<&'a NodeName> {
        if let Some(name) = self.input.state.name_of(HostId(host)) {
            return Some(name);
        }

        let mut servers = self.inventory().servers()?.all.iter();
        servers.find(|(_, server)| server.host == Some(HostId(host))).map(|(name, _)| name)
    }

    /// Returns `None` on servers.
    pub fn pod(self, host: Uuid) -> Option<&'a Pod> {
        self.input.pod(self.node(host)?)
    }

    pub fn nodes(self, hosts: impl IntoIterator<Item = Uuid>) -> BTreeSet<NodeName> {
        hosts.into_iter().filter_map(|host| self.node(host).cloned()).collect()
    }

    pub fn is_seen_down(self, host: Uuid) -> bool {
        self.view.is_some_and(|view| view.views.liveness(host) == Liveness::Dead)
    }

    pub fn all_nodes(self) -> BTreeSet<NodeName> {
        self.input.inventory.names().cloned().collect()
    }

    pub fn cluster_size(self) -> usize {
        self.input.inventory.size()
    }

    /// Returns the first host of a batch with its node, which gets the request.
    pub fn first_of(self, batch: &Batch) -> Result<(Uuid, &'a NodeName), Wait> {
        let first = batch.first().and_then(|host| Some((*host, self.node(*host)?)));
        first.ok_or_else(|| Wait::held(PodReason::HostWithoutPod))
    }

    pub fn instance(self, host: Uuid) -> Option<&'a Instance> {
        self.inventory().instance(self.node(host)?)
    }

    pub fn server(self, host: Uuid) -> Option<&'a Server> {
        self.inventory().server(self.node(host)?)
    }

    /// Returns the requests of the node's clients, or why they cannot be counted.
    pub fn traffic(self, host: Uuid) -> Option<&'a Result<Traffic, String>> {
        self.inventory().traffic(self.node(host)?)
    }

    pub fn inspection(self, host: Uuid) -> Option<&'a Inspection> {
        self.inventory().inspection(self.node(host)?)
    }

    /// Returns an inspection that belongs to this very observation.
    pub fn fresh_inspection(self, host: Uuid) -> Option<&'a Inspection> {
        self.inspection(host).filter(|inspection| inspection.age.is_zero())
    }

    /// Returns the `scylla.yaml` of the next start, if it can be read.
    pub fn file(self, host: Uuid) -> Option<&'a Configuration> {
        self.inspection(host)?.file()
    }

    /// Returns the `scylla.yaml` that all pods of this rack share.
    pub fn file_of_rack(self, rack: usize) -> Option<&'a Configuration> {
        let pod = self.inventory().instances().map(|(pod, _)| pod).find(|pod| pod.rack == rack)?;
        self.inventory().inspection(pod)?.file()
    }

    pub fn facts(self) -> impl Iterator<Item = &'a Facts> {
        self.view.into_iter().flat_map(View::facts)
    }

    pub fn releases(self) -> impl Iterator<Item = Release> {
        self.facts().filter_map(|facts| facts.version.parse().ok())
    }

    /// Returns the recent answers of the nodes that the platform runs.
    pub fn answering(self) -> impl Iterator<Item = (&'a NodeName, &'a ScyllaNode)> {
        self.input.answering()
    }

    pub fn every_member_answers(self) -> bool {
        self.view.is_some_and(|view| view.members.iter().all(|member| member.failure.is_none()))
    }

    /// Returns the action for a task that any node can do.
    pub fn on_any_node(self, task: MaintenanceTask) -> Result<Action, Wait> {
        let Some(node) = self.view.and_then(|view| self.node(view.reference.host_id)) else {
            return Err(Wait::default());
        };

        Ok(Action::Maintain { node: node.clone(), task })
    }

    pub fn uncontested(self, action: Action) -> Result<Action, Wait> {
        uncontested(self.input, action)
    }

    pub const fn failed_action(self) -> Option<&'a FailedAction> {
        self.input.state.known.failed_action.as_ref()
    }

    /// Returns `None` if no node may be restarted.
    pub fn roll_options(self, goal: Goal) -> Option<RollOptions> {
        if !self.approval.may_restart(self) {
            return None;
        }

        let mut options = RollOptions::of(self.request, goal);
        if self.early_install().map(Goal::Release) == Some(goal) {
            options.allowed.extend(ON_GOSSIP);
        }
        Some(options)
    }

    /// Returns the nodes of this job's roll, if the run has begun it.
    pub fn stored_roll(self, job: &Job) -> Option<&'a Roll> {
        let stored = self.run.job.as_ref()?;
        if stored.goal == job.goal && stored.began_at == job.began_at {
            self.run.roll.as_ref()
        } else {
            None
        }
    }

    /// Returns the hosts of the roll that this action prepares or stops.
    pub fn hosts_of(self, roll: &Roll, action: &Action) -> Batch {
        let is_meant = |name: &NodeName| match action {
            Action::Maintain { task: MaintenanceTask::Restart { nodes, .. }, .. } => {
                nodes.contains_key(name)
            }
            other => other.pod() == Some(name),
        };

        roll.hosts().filter(|host| self.node(*host).is_some_and(is_meant)).collect()
    }
}

impl ActiveRoll<'_> {
    /// Returns the start of the process that serves for this host.
    pub fn process(self, host: Uuid) -> Option<Timestamp> {
        roll::process(self.view, host)
    }

    pub fn serves(self, host: Uuid) -> bool {
        self.process(host).is_some()
    }

    /// Whether the run has begun this very roll.
    pub fn is_stored(self) -> bool {
        self.context.stored_roll(self.job).is_some()
    }

    /// Whether the next restart brings a failed node back.
    pub fn revives_node(self) -> bool {
        !self.options.restarts_first.is_empty()
    }

    /// Returns the hosts that are still to stop, in their order.
    pub fn order(self) -> Vec<Uuid> {
        let members = roll::upcoming(self.roll, self.view, self.options);
        members.iter().map(|member| member.host_id).collect()
    }
}

/// Fails if another writer keeps reverting the change of this action.
pub(crate) fn uncontested(input: &PlanInput<'_>, action: Action) -> Result<Action, Wait> {
    if input.state.times_made(&action) >= CHANGES_MAX {
        return Err(Wait::on(input.reverted(action)));
    }

    Ok(action)
}
