//! The program that runs the nodes, and all that upgrade and recovery must know about it: the service manager of
//! [`servers`], the kubelet for plain [`pods`], or [`scylla_operator`].
//!
//! A supervisor only answers questions. The steps decide.

mod pods;
mod scylla_operator;
mod servers;

pub(crate) use pods::KUBELET;
pub(crate) use servers::SERVICE_MANAGER;

use super::{input::PlanInput, inventory::Inventory};
use crate::{
    observation::NodeName,
    plan::blocker::Blocker,
    stored::{journal::RecoveryState, request::Target},
    text::outline::Section,
};
use scylla_operator::SCYLLA_OPERATOR;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "it is a row of a table")]
pub(crate) struct Supervisor {
    pub stop: Stop,
    /// Whether it starts a server again that has refused to start.
    pub retries_starts: bool,
    /// Whether a new node learns from its `scylla.yaml` which host it replaces.
    pub replaces_by_file: bool,
    /// Whether a server gets a changed `scylla.yaml` only in its next start. A container may get its
    /// file only once, and start a crashed server again with that file.
    pub restarts_for_settings: bool,
    /// Whether the nodes may share one `scylla.yaml`.
    pub shares_settings: bool,
    /// Whether the place of a lost node outlasts it, has a name of its own, and so always gets a new node.
    pub keeps_places: bool,
    /// Whether a template decides the release and the settings of a restart. Otherwise an install does.
    pub has_templates: bool,
    /// Whether the journal is a file, beside which the schema can be saved.
    pub saves_schema: bool,
    /// Whether the progress of a step is an event of its own, and no part of the reason for a wait.
    pub shows_progress_apart: bool,
    pub wording: Wording,

    /// Returns the signs that it may restart or replace a node by itself.
    pub disruptions: fn(&PlanInput<'_>) -> Vec<Blocker>,
    /// Whether only a person can restart this node now.
    pub restarts_by_person: fn(&PlanInput<'_>, &NodeName) -> bool,
    /// Whether a step of this recovery may wait for the configuration of this survivor.
    pub can_inspect: fn(&RecoveryState, &NodeName) -> bool,
    /// Says why a further restart would not bring this survivor its new release.
    pub install_failure: fn(&PlanInput<'_>, &NodeName) -> Option<String>,
    /// Ends the advice for a survivor that fails to start.
    pub start_advice: fn(&PlanInput<'_>, &NodeName) -> String,
    /// Lists what a person must undo or finish after a recovery.
    pub to_undo: fn(&PlanInput<'_>) -> Vec<Section>,
}

/// How a rolling restart stops a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// systemd or the user's commands restart the service.
    Service,
    /// We evict the pod.
    Eviction,
    /// The supervisor replaces the next pod once we open the readiness gate of the last one.
    ReadinessGate,
}

/// The words for what a person does.
#[derive(Debug)]
pub(crate) struct Wording {
    /// Follows the note on isolation.
    pub isolation: &'static str,
    /// Withdraws the request to shrink the cluster.
    pub add_nodes: &'static str,
    /// Lets a stopped recovery go on.
    pub resume: &'static str,
    /// Asks for a plan in which the survivors rejoin with this release.
    pub new_release: fn(Target) -> String,
}

impl Supervisor {
    /// Returns the supervisor of the processes. It carries out the restarts that we begin, also in the pods of
    /// scylla-operator.
    pub const fn of(inventory: &Inventory<'_>) -> &'static Self {
        match inventory {
            Inventory::Servers(_) => &SERVICE_MANAGER,
            Inventory::Pods(_) => &KUBELET,
        }
    }

    /// Returns the supervisor that starts and replaces this node.
    pub fn of_node(inventory: &Inventory<'_>, node: &NodeName) -> &'static Self {
        let is_managed = inventory.instance(node).is_some_and(|instance| instance.is_managed);
        if is_managed { &SCYLLA_OPERATOR } else { Self::of(inventory) }
    }

    /// Returns the supervisor under which a commit reaches the nodes.
    pub fn of_commit(inventory: &Inventory<'_>) -> &'static Self {
        if inventory.is_managed() { &SCYLLA_OPERATOR } else { Self::of(inventory) }
    }
}
