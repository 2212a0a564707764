//! Decides a rolling restart: which nodes stop next, and when a node is back. An upgrade calls
//! [`follow`] and [`next`] for each reading, and [`begin`] before each stop.
//!
//! A request to stop names the process that it means, so a late or a repeated one hits no other. No
//! further node that serves stops until that process has a successor.

pub(crate) mod diff;
pub(crate) mod hazards;
pub(crate) mod options;
mod order;
mod returned;
pub(crate) mod summary;

use crate::{
    scylla::{audit, cluster::view::View, stop_check::verdict::StopReason},
    stored::journal::{Roll, Turn, TurnStage},
};
use k8s_openapi::jiff::SignedDuration;
use options::RollOptions;
use order::Chooser;
use std::collections::BTreeSet;
use uuid::Uuid;

pub(crate) use order::upcoming;
pub(crate) use returned::{Effect, HaltReason, follow, missed_writes, process, release};

/// A request that has left the node's process running is repeated after this time.
pub(crate) const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(10);

/// Hosts that stop together.
pub(crate) type Batch = BTreeSet<Uuid>;

#[derive(Debug, PartialEq)]
pub(crate) enum Next {
    /// That can take long, so a new reading follows.
    Prepare(Batch),
    Stop(Batch),
    /// Nodes restart.
    Wait,
    Refused(Vec<StopReason>),
    Failed,
    Done,
}

/// Gives a turn to each of these members that has none, and gives every turn its present name.
pub(crate) fn include(roll: &mut Roll, view: &View<'_>, hosts: &Batch) {
    for member in &view.members {
        let host = member.host_id;
        let node = member.node.clone();

        match roll.turn(host) {
            Some(turn) if member.failure.is_none() => turn.node = node,
            None if hosts.contains(&host) => {
                roll.turns.push(Turn { host, node, ..Turn::default() });
            }
            _ => {}
        }
    }
}

/// Returns the hosts whose stop was requested a while ago, but whose process still serves.
pub(crate) fn unstopped(roll: &Roll, view: &View<'_>) -> Batch {
    let is_due = |turn: &&Turn| {
        let still_serves = turn.process.is_some() && turn.process == process(view, turn.host);
        still_serves && turn.requested_at.is_none_or(|at| view.age(at).abs() >= REPEAT_AFTER)
    };

    roll.in_stage(TurnStage::Restarting).filter(is_due).map(|turn| turn.host).collect()
}

/// Whether the next stop is that of nodes that do not serve anyway.
pub(crate) fn fixes_node_that_is_down(view: &View<'_>, options: &RollOptions) -> bool {
    let hosts = &options.restarts_first;
    !hosts.is_empty() && hosts.iter().all(|host| process(view, *host).is_none())
}

pub(crate) fn next(roll: &Roll, view: &View<'_>, options: &RollOptions) -> Next {
    if roll.has(TurnStage::Failed) {
        return Next::Failed;
    }
    if roll.is_done() {
        return Next::Done;
    }

    let away = roll.hosts_in(TurnStage::Restarting);
    if !away.is_empty() {
        let again = unstopped(roll, view);
        if !again.is_empty() {
            return match Chooser::new(roll, view, options).permit(&away) {
                Ok(()) => Next::Stop(again),
                Err(reasons) => Next::Refused(reasons),
            };
        }

        // The last node may need the vote of another that is down, so that one need not wait.
        if !fixes_node_that_is_down(view, options) {
            return Next::Wait;
        }
    }

    let batch = match Chooser::new(roll, view, options).batch() {
        Ok(batch) => batch,
        Err(reasons) => return Next::Refused(reasons),
    };

    let unprepared = &batch & &roll.hosts_in(TurnStage::Waiting);
    if options.prepares && !unprepared.is_empty() {
        Next::Prepare(unprepared)
    } else {
        Next::Stop(batch)
    }
}

/// Records that these hosts stop, unless the audit objects. Store the record before the request.
pub(crate) fn begin(
    roll: &mut Roll,
    view: &View<'_>,
    options: &RollOptions,
    batch: &Batch,
) -> Result<(), &'static str> {
    let limits = audit::roll::Limits {
        levels: &options.levels,
        ignored: &options.ignored,
        allowed: &options.allowed,
        is_parallel: options.is_parallel,
        restarts_first: &options.restarts_first,
    };
    audit::roll::stop(roll, view, &limits, batch)?;

    for turn in roll.turns.iter_mut().filter(|turn| batch.contains(&turn.host)) {
        // A new stop ends the halt that the turn has kept.
        if turn.alarm.take().is_some() {
            turn.error = None;
            turn.watched_from = None;
        }

        turn.stage = TurnStage::Restarting;
        turn.process = process(view, turn.host);
        turn.requested_at = Some(view.cluster_facts.at);
        turn.watched_from.get_or_insert(view.cluster_facts.at);
        turn.release = release(view, turn.host).map(|release| release.to_string());
        turn.was_reverted = false;
    }

    Ok(())
}

/// Returns the stops that are left, if the cluster stays as it is. Fails if the pre-stop check
/// refuses any of them.
pub(crate) fn preview(
    roll: &Roll,
    view: &View<'_>,
    options: &RollOptions,
) -> Result<Vec<Batch>, Vec<StopReason>> {
    let mut chooser = Chooser::new(roll, view, options);
    let mut batches = Vec::new();

    if options.restarts_first.is_empty() {
        while chooser.has_more() {
            batches.push(chooser.batch()?);
        }
        return Ok(batches);
    }

    // The others can be checked only when the first nodes are back.
    batches.push(chooser.batch()?);
    for member in upcoming(roll, view, options) {
        if !options.restarts_first.contains(&member.host_id) {
            batches.push([member.host_id].into());
        }
    }

    Ok(batches)
}
