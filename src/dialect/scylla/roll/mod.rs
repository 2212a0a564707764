//! Decides a rolling restart: which nodes stop next, and when a node is back. The step of an upgrade
//! calls [`follow`] and [`next`] for each reading, and [`begin`] before each stop.
//!
//! A request to stop names the process that it means, so a late or a repeated one hits no other. No
//! further node stops until that process has a successor.

pub(super) mod diff;
pub(crate) mod ending;
pub(super) mod hazards;
mod order;
mod returned;
pub(crate) mod terms;
pub(super) mod text;

use super::{audit, cluster::view::View, gate::answer::Objection};
use crate::model::journal::{Roll, Turn, TurnStage};
use k8s_openapi::jiff::SignedDuration;
use order::Chooser;
use std::collections::BTreeSet;
use terms::Terms;
use uuid::Uuid;

pub(super) use order::upcoming;
pub(super) use returned::{Effect, Fault, follow, missed_writes, process, release};

/// A request that has left the node's process running is repeated after this time.
pub(super) const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(10);

/// Hosts that stop together.
pub(crate) type Batch = BTreeSet<Uuid>;

#[derive(Debug, PartialEq)]
pub(crate) enum Next {
    /// That can take long, so a new reading follows.
    Prepare(Batch),
    Stop(Batch),
    /// Nodes restart.
    Wait,
    Refused(Vec<Objection>),
    Failed,
    Done,
}

/// Gives a turn to each of these members that has none, and gives every turn its present name.
pub(crate) fn include(roll: &mut Roll, view: &View<'_>, hosts: &BTreeSet<Uuid>) {
    for member in &view.members {
        let (host, node) = (member.host_id, member.node.clone());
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
    let is_due = |it: &&Turn| {
        it.process.is_some()
            && it.process == returned::process(view, it.host)
            && it.requested_at.is_none_or(|at| view.age(at).abs() >= REPEAT_AFTER)
    };
    roll.in_stage(TurnStage::Restarting).filter(is_due).map(|it| it.host).collect()
}

pub(crate) fn next(roll: &Roll, view: &View<'_>, terms: &Terms) -> Next {
    if roll.in_stage(TurnStage::Failed).next().is_some() {
        return Next::Failed;
    } else if roll.is_done() {
        return Next::Done;
    }
    let away: Batch = roll.in_stage(TurnStage::Restarting).map(|it| it.host).collect();
    if !away.is_empty() {
        let again = unstopped(roll, view);
        if again.is_empty() {
            return Next::Wait;
        }
        return Chooser::new(roll, view, terms)
            .permit(&away)
            .map_or_else(Next::Refused, |()| Next::Stop(again));
    }
    match Chooser::new(roll, view, terms).batch() {
        Err(objections) => Next::Refused(objections),
        Ok(batch) => {
            let waiting = roll.in_stage(TurnStage::Waiting).map(|it| it.host);
            let unprepared: Batch =
                waiting.filter(|it| terms.prepares && batch.contains(it)).collect();
            if unprepared.is_empty() { Next::Stop(batch) } else { Next::Prepare(unprepared) }
        }
    }
}

/// Records that these hosts stop, unless the audit objects. Store the record before the request.
pub(crate) fn begin(
    roll: &mut Roll,
    view: &View<'_>,
    terms: &Terms,
    batch: &Batch,
) -> Result<(), &'static str> {
    let limits = audit::roll::Limits {
        levels: &terms.levels,
        ignored: &terms.ignored,
        is_parallel: terms.is_parallel,
        stranded: &terms.stranded,
    };
    audit::roll::stop(roll, view, &limits, batch)?;
    for turn in roll.turns.iter_mut().filter(|it| batch.contains(&it.host)) {
        if turn.alarm.take().is_some() {
            (turn.error, turn.watched_from) = (None, None);
        }
        turn.stage = TurnStage::Restarting;
        turn.process = returned::process(view, turn.host);
        turn.requested_at = Some(view.survey.at);
        turn.watched_from.get_or_insert(view.survey.at);
        turn.release = returned::release(view, turn.host).map(|it| it.to_string());
        turn.was_reverted = false;
    }
    Ok(())
}

/// Returns the stops that are left, if the cluster stays as it is. Fails if the gate refuses any of them.
pub(crate) fn preview(
    roll: &Roll,
    view: &View<'_>,
    terms: &Terms,
) -> Result<Vec<Batch>, Vec<Objection>> {
    let mut chooser = Chooser::new(roll, view, terms);
    if !terms.stranded.is_empty() {
        // The gate can judge the others only when these are back.
        let others = upcoming(roll, view, terms)
            .into_iter()
            .map(|it| it.host_id)
            .filter(|it| !terms.stranded.contains(it));
        return Ok([chooser.batch()?].into_iter().chain(others.map(|it| [it].into())).collect());
    }
    std::iter::from_fn(|| chooser.has_more().then(|| chooser.batch())).collect()
}
