//! Holds a recovery until a person has finished the join of a survivor that has crashed in it.
//! [`crate::dialect::scylla::cluster::interrupted_join`] explains that state.

use crate::{
    dialect::scylla::{node::PlanInput, observation, recovery::steps::RecoveryStep},
    model::{
        blocker::Blocker,
        finding::RefusalCode,
        journal::DatabaseRecovery,
        observe::{NodeFacts as _, PodName, Service},
    },
};

/// A part of ScyllaDB's error for a write to group 0 in the state `synchronize`.
const STILL_UPGRADING: &str = "currently upgrading to use Raft";

const IN_MAINTENANCE_MODE: &str = "The survivor has ended while it joined the new group 0, and now \
     fails to start. Keep its data and its group id. Start it with `maintenance_mode: true` and \
     `maintenance_socket: workdir` in scylla.yaml. Run in `cqlsh WORKDIR/cql.m`: UPDATE \
     system.scylla_local SET value = 'use_post_raft_procedures' WHERE key = \
     'group0_upgrade_state'; then undo both settings, and restart it.";

/// Records which processes must still restart.
pub(super) fn note(input: &PlanInput<'_>, recovery: &mut DatabaseRecovery) {
    if recovery.led.is_none() || recovery.ended_at.is_some() {
        return;
    }
    for node in input.observed.answers() {
        // Without the time of its start, a node keeps the mark that it has.
        if let Some(started) = node.samples.vitals.as_ref().and_then(|vitals| vitals.started) {
            recovery.note_process(node.host(), started, node.facts.has_interrupted_join());
        }
    }
}

/// Returns the commands of this step for one node.
pub(super) fn refusal(input: &PlanInput<'_>, step: &RecoveryStep, node: &str) -> Blocker {
    let commands = observation::commands(input);
    let orders = step.orders.iter().filter(|order| order.node == node);
    // The further lines of a restart only wait.
    let lines: Vec<_> =
        orders.filter_map(|order| commands.of(order, true).into_iter().next()).collect();

    Blocker::RecoveryRefused {
        code: RefusalCode::SurvivorUnstable,
        nodes: vec![node.into()],
        why: format!("Its join of the new group 0 was interrupted. Run: {}", lines.join(" && ")),
    }
}

/// Returns the cure for a node whose start must write to group 0, as after a change of its release.
pub(super) fn failed_start(input: &PlanInput<'_>, node: &PodName) -> Option<Blocker> {
    let inspection = input.observed.reach.hosting.inspection(node)?;
    let Some(Service::Ended(error)) = &inspection.service else { return None };

    error.contains(STILL_UPGRADING).then(|| Blocker::RecoveryRefused {
        code: RefusalCode::WouldNotStart,
        nodes: vec![node.to_string()],
        why: IN_MAINTENANCE_MODE.into(),
    })
}
