//! Holds a recovery until a person has finished the join of a survivor that has crashed in it.
//! [`crate::scylla::cluster::interrupted_join`] explains that state.

use super::{context::Context, waits};
use crate::{
    observation::{NodeFacts as _, NodeName},
    plan::{blocker::Blocker, finding::RefusalCode},
    scylla::{
        input::PlanInput,
        instance::{Inspection, Service},
        observation,
        recovery::steps::RecoveryStep,
    },
    stored::journal::RecoveryState,
};

/// A part of ScyllaDB's error for a write to group 0 in the state `synchronize`.
const STILL_UPGRADING: &str = "currently upgrading to use Raft";

/// The assertion that fails if the first entry of a log does not follow its snapshot (`raft/log.hh`).
/// A start without a group id resets the snapshot, and keeps the entries of an earlier attempt.
const LOG_WITH_GAP: &str = "_first_idx <= _snapshot.idx";
const NO_QUORUM: &str = "there is no raft quorum";
/// A part of the error of a start with neither a group id nor `recovery_leader`.
pub(super) const NO_GROUP: &str = "persistent group 0 ID is not present";

const ENDED_IN_JOIN: &str =
    "The survivor has ended while it joined the new group 0, and now fails to start.";
const FINISH: &str = "UPDATE system.scylla_local SET value = 'use_post_raft_procedures' WHERE key = \
                      'group0_upgrade_state'";
const TOO_EARLY: &str = "The survivor has got the new release while it had its former group 0, and \
                         fails to start. Keep its data, and start it on its former release again.";

/// Records which processes must still restart.
pub(super) fn note(input: &PlanInput<'_>, recovery: &mut RecoveryState) {
    for node in input.inventory.answers() {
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

/// Returns the fix for a survivor whose start fails each time.
pub(super) fn failed_start(context: Context<'_>, node: &NodeName) -> Option<Blocker> {
    let recovery = context.state;
    let error = start_error(context.inventory().inspection(node)?)?;

    let why = if error.contains(STILL_UPGRADING) {
        format!("{ENDED_IN_JOIN} Keep its data and its group id. {}", in_maintenance_mode(FINISH))
    } else if error.contains(LOG_WITH_GAP) {
        let leader = recovery.led.as_ref()?.leader;
        let group = context.leader()?.facts.group?;
        let deletion = format!("DELETE FROM system.raft WHERE group_id = {group}");
        format!(
            "{ENDED_IN_JOIN} Its log of that group has a gap. {} While it starts, restart the \
             leader, host {leader}, which still takes that log for stored. If the leader stops \
             for over a minute, kill its server: the commit log keeps the rows.",
            in_maintenance_mode(&deletion)
        )
    } else if error.contains(NO_QUORUM) && error.contains(&recovery.group.to_string()) {
        recovery.new_release?;
        TOO_EARLY.into()
    } else {
        return None;
    };

    Some(waits::would_not_start(node, why))
}

/// Whether the last start of this survivor has found neither a group id nor `recovery_leader`.
pub(super) fn has_lacked_key(context: Context<'_>, node: &NodeName) -> bool {
    let error = context.inventory().inspection(node).and_then(|seen| seen.last_error.as_ref());
    error.is_some_and(|error| error.contains(NO_GROUP))
}

/// systemd starts a server that has aborted again, but not one that has refused to start.
pub(super) fn start_error(inspection: &Inspection) -> Option<&String> {
    match (&inspection.service, &inspection.start_failure) {
        (Some(Service::Ended(error)), _) => Some(error),
        (Some(_), Some(crash)) if crash.text.contains(LOG_WITH_GAP) => Some(&crash.text),
        _ => inspection.last_error.as_ref(),
    }
}

fn in_maintenance_mode(statement: &str) -> String {
    format!(
        "Start it with `maintenance_mode: true` and `maintenance_socket: workdir` in scylla.yaml. \
         Run in `cqlsh WORKDIR/cql.m`: {statement}; then undo both settings, and restart it."
    )
}
