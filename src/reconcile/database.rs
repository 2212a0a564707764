//! Connects a `Group0Upgrade` with the planner of its database.
//!
//! A new database needs a variant of [`Dialect`]. The compiler then asks for its `Profile`, for its
//! variant of [`Observed`] with an implementation of [`Database`], and for its clients in each platform.

use crate::{
    crd::{Dialect, Group0UpgradeSpec, Phase},
    group0_node::{self, ObservedNode},
    observation::{NodeFacts, Observation},
    plan::{Plan, profile::Profile, report::ClusterReport},
    scylla::{
        self, ScyllaNode,
        inventory::{Inventory, Pods},
        report::ignored_fields,
        request::PlanRequest,
    },
    stored::journal::{Intent, Journal},
};
use k8s_openapi::jiff::Timestamp;

/// The observation of a cluster, with the facts that the nodes of its database report.
#[derive(Clone, Debug, PartialEq)]
pub enum Observed {
    /// A cluster of `group0-node`.
    Group0(group0_node::Observation),
    /// A cluster of ScyllaDB.
    Scylla(Pods),
}

/// The observed cluster of one database, and the decisions about it. All of them are pure.
pub trait Database {
    /// The answer of a node.
    type Node: NodeFacts;

    /// Returns the object, the StatefulSets, the pods and the answers of their nodes.
    fn observation(&self) -> &Observation<Self::Node>;
    /// Returns the plan for this reconcile.
    fn plan(&self, spec: &Group0UpgradeSpec, journal: &Journal, now: Timestamp) -> Plan;
    /// Returns the rules that the plan breaks. Uses none of the planner's conclusions.
    fn audit(
        &self,
        spec: &Group0UpgradeSpec,
        before: &Journal,
        plan: &Plan,
        now: Timestamp,
    ) -> Vec<String>;
    /// Describes the cluster for people.
    fn report(&self, plan: &Plan, now: Timestamp) -> ClusterReport;
    /// Returns `None` if no action does harm when it takes place late.
    fn fencing(&self, now: Timestamp) -> Option<Fencing>;
}

/// The means by which an operator keeps the late actions of an earlier one from taking effect.
pub struct Fencing {
    /// The highest epoch that any node has accepted.
    pub(super) highest_epoch: u64,
    /// The actions that may still take effect if the object has no journal.
    pub(super) lost_intents: Vec<Intent>,
}

impl Database for group0_node::Observation {
    type Node = ObservedNode;

    fn observation(&self) -> &Self {
        self
    }

    fn plan(&self, spec: &Group0UpgradeSpec, journal: &Journal, now: Timestamp) -> Plan {
        group0_node::planner::plan(spec, self, journal, now)
    }

    fn audit(
        &self,
        spec: &Group0UpgradeSpec,
        before: &Journal,
        plan: &Plan,
        now: Timestamp,
    ) -> Vec<String> {
        group0_node::audit::audit(spec, self, before, plan, now)
    }

    fn report(&self, plan: &Plan, now: Timestamp) -> ClusterReport {
        group0_node::report::report(plan, self, now)
    }

    fn fencing(&self, now: Timestamp) -> Option<Fencing> {
        Some(Fencing {
            highest_epoch: self.answers().map(|node| node.epoch).max().unwrap_or_default(),
            lost_intents: group0_node::intents::lost(self, now),
        })
    }
}

impl Database for Pods {
    type Node = ScyllaNode;

    fn observation(&self) -> &Observation<ScyllaNode> {
        &self.observed
    }

    fn plan(&self, spec: &Group0UpgradeSpec, journal: &Journal, now: Timestamp) -> Plan {
        let request = PlanRequest::of_spec(spec, self.observed.object.generation);
        let mut plan = scylla::planner::plan(&request, &Inventory::of_pods(self), journal, now);

        if plan.report.phase != Phase::Failed {
            let has_rollouts = request.restarts.rolls_out(plan.journal.rollout_default);
            plan.report.without_effect = ignored_fields::without_effect(spec, has_rollouts);
        }
        plan
    }

    fn audit(
        &self,
        spec: &Group0UpgradeSpec,
        before: &Journal,
        plan: &Plan,
        _: Timestamp,
    ) -> Vec<String> {
        if spec.cluster_ref.dialect != Dialect::ScyllaDb {
            return vec!["to act on ScyllaDB nodes, although spec names another dialect".into()];
        }

        let request = PlanRequest::of_spec(spec, self.observed.object.generation);
        scylla::audit::audit(&request, &Inventory::of_pods(self), before, plan)
    }

    fn report(&self, plan: &Plan, _: Timestamp) -> ClusterReport {
        scylla::report::report(plan, self)
    }

    fn fencing(&self, _: Timestamp) -> Option<Fencing> {
        None
    }
}

/// Returns what platforms and commands need to know of a database.
pub(crate) const fn profile(dialect: Dialect) -> &'static Profile {
    match dialect {
        Dialect::Group0 => &group0_node::PROFILE,
        Dialect::ScyllaDb => &scylla::PROFILE,
    }
}
