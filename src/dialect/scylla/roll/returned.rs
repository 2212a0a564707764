//! Says whether a restarted node is back. Its own word is not enough: peers send it no requests until they
//! see it up.

use super::terms::Terms;
use crate::{
    dialect::scylla::cluster::{
        answer::ReadFailure,
        members::{HINT_WINDOW, State},
        release::Release,
        states::Mode,
        survey::{Barrier, Vitals},
        view::View,
    },
    model::{
        journal::{Roll, Turn, TurnStage},
        request::{Goal, Risk},
        text::listed,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use uuid::Uuid;

/// A start that keeps advancing fails after this time all the same.
const ADVANCE_MAX: SignedDuration = SignedDuration::from_hours(24);
/// A node may refuse logins for a moment after its start.
const REFUSAL_MAX: SignedDuration = SignedDuration::from_mins(1);

/// Returns the start of the process that serves CQL for this host. ScyllaDB never uses one twice.
pub(crate) fn process(view: &View<'_>, host: Uuid) -> Option<Timestamp> {
    view.survey.vitals.get(&host)?.started
}

/// Returns the release that this host runs.
pub(crate) fn release(view: &View<'_>, host: Uuid) -> Option<Release> {
    view.facts().find(|it| it.host_id == host)?.version.parse().ok()
}

/// Returns the advice for a node that was away for longer than its peers keep hints.
pub(crate) fn missed_writes(turn: &Turn, started: Option<Timestamp>) -> Option<String> {
    let away = started?.duration_since(turn.away_since.or(turn.requested_at)?);
    (away >= HINT_WINDOW).then(|| {
        format!(
            "it was away for {} hours, which hints do not cover. Repair it after this run",
            away.as_hours()
        )
    })
}

/// A sign that the change does not work on a node.
pub(crate) struct Fault {
    pub why: String,
    pub alarm: Option<Risk>,
}

/// The evidence on whether one node has the change of its roll.
#[derive(Default)]
pub(crate) struct Effect {
    /// How its running process misses the change.
    pub miss: Option<String>,
    /// Whether the configuration of its next start lacks the change.
    pub is_reverted: bool,
    /// Whether its running process cannot be judged before another inspection.
    pub is_unread: bool,
    /// The error of its server, if nothing will start that.
    pub ended: Option<String>,
    pub fault: Option<Fault>,
    /// The trial that it must still pass once it is back.
    pub trial: Option<String>,
    /// Changes while its start advances.
    pub advance: Option<String>,
    /// Whether it is done without a restart.
    pub is_settled: bool,
    /// Whether a fault of ssh hides it, so that its silence proves nothing.
    pub is_hidden: bool,
}

/// Records which nodes are done, have failed, or need another turn. Returns what each restarting node still lacks.
pub(crate) fn follow(
    roll: &mut Roll,
    view: &View<'_>,
    terms: &Terms,
    effect: impl Fn(&Turn) -> Effect,
) -> Vec<String> {
    // A host that has left the cluster needs no restart. A single node may list too few hosts.
    let is_whole = view.members.iter().all(|it| it.failure.is_none())
        && view.facts().all(|it| it.unread.is_empty());
    roll.turns.retain(|it| {
        !is_whole
            || view.listed.contains_key(&Some(it.host))
            || view.reference.in_group().any(|host| *host == it.host)
    });
    roll.turns
        .iter_mut()
        .filter_map(|it| {
            let effect = effect(it);
            update(it, view, terms, effect).map(|why| format!("{}: {why}", it.node))
        })
        .collect()
}

fn update(turn: &mut Turn, view: &View<'_>, terms: &Terms, effect: Effect) -> Option<String> {
    let is_new = process(view, turn.host).is_some_and(|it| Some(it) != turn.process);
    turn.was_reverted |= effect.is_reverted && turn.stage == TurnStage::Restarting;
    let lack =
        lack(turn, view).or(effect.is_unread.then(|| "its settings are not read yet".into()));
    // A process does not show every value, so a plain roll believes only one whose file has kept the change.
    let is_doubtful = terms.goal == Goal::Restart && (effect.is_reverted || turn.was_reverted);
    match (turn.stage, effect.miss, lack) {
        (TurnStage::Restarting | TurnStage::Done, ..) if let Some(fault) = &effect.fault => {
            turn.fail(fault.why.clone());
            turn.alarm = fault.alarm;
        }
        (TurnStage::Restarting, ..)
            if let Some(error) = effect.ended.as_ref().filter(|_| !is_new) =>
        {
            turn.fail(error.clone());
        }
        (TurnStage::Restarting, Some(miss), _)
            if is_new && !turn.was_reverted && !effect.is_unread =>
        {
            turn.fail(miss);
        }
        (TurnStage::Restarting, miss, None) | (TurnStage::Done, miss, _)
            if miss.is_some() || is_doubtful =>
        {
            turn.reset();
        }
        (TurnStage::Restarting, _, None) => {
            if view.age(*turn.back_at.get_or_insert(view.survey.at)).abs() < terms.pause {
                return Some(format!("it is back, and must stay so for {:#}", terms.pause));
            } else if effect.trial.is_some() {
                return effect.trial;
            }
            (turn.stage, turn.is_suspect) = (TurnStage::Done, false);
        }
        (TurnStage::Restarting, _, Some(lack)) => {
            turn.back_at = None;
            let is_stopped = turn.process.is_none() || process(view, turn.host) != turn.process;
            let Some(patience) = (is_stopped && !effect.is_hidden)
                .then(|| overdue(turn, view, terms, effect.advance))
                .flatten()
            else {
                return Some(lack);
            };
            turn.fail(format!("it is not back after {patience:#} without an advance: {lack}"));
        }
        (TurnStage::Waiting | TurnStage::Prepared, None, _) if effect.is_settled => {
            turn.stage = TurnStage::Done;
        }
        // Somebody else has restarted or repaired it.
        (TurnStage::Waiting | TurnStage::Prepared, None, None) if terms.goal != Goal::Restart => {
            if turn.alarm.is_some() {
                (turn.stage, turn.requested_at) = (TurnStage::Failed, turn.watched_from);
            } else if turn.is_suspect {
                turn.watch_again(view.survey.at);
            } else {
                turn.stage = TurnStage::Done;
            }
        }
        _ => {}
    }
    None
}

/// Records the advance of a start. Returns the limit that the node has exceeded.
fn overdue(
    turn: &mut Turn,
    view: &View<'_>,
    terms: &Terms,
    advance: Option<String>,
) -> Option<SignedDuration> {
    let failure = view.member(turn.host).and_then(|it| it.failure.as_ref());
    // The log of a server that has finished its start grows, too.
    let (sign, patience) = match failure {
        Some(ReadFailure::Other(_)) => (advance, terms.patience),
        Some(_) if advance.is_some() => (Some(String::new()), terms.patience.min(REFUSAL_MAX)),
        _ => (None, terms.patience),
    };
    let requested = turn.requested_at?;
    if let Some(sign) = sign.filter(|it| {
        view.age(requested) < ADVANCE_MAX
            && turn.advance.as_ref().is_none_or(|known| known.0 != *it)
    }) {
        turn.advance = Some((sign, view.survey.at));
    }
    let since = turn.advance.as_ref().map_or(requested, |it| it.1);
    let pause = turn.returned.as_ref().map(|_| terms.pause).unwrap_or_default();
    (view.age(since) - pause >= patience).then_some(patience)
}

fn lack(turn: &Turn, view: &View<'_>) -> Option<String> {
    let facts = view.facts().find(|it| it.host_id == turn.host && it.unread.is_empty());
    let vitals = view.survey.vitals.get(&turn.host).filter(|it| it.started.is_some());
    let (Some(_), Some(member), Some(vitals)) = (facts, view.member(turn.host), vitals) else {
        let why = view
            .member(turn.host)
            .and_then(|it| it.failure.as_ref())
            .filter(|it| !matches!(it, ReadFailure::Other(_)));
        return Some(format!(
            "it does not serve CQL{}",
            why.map(|it| format!(" ({it})")).unwrap_or_default()
        ));
    };
    let apart = view.those(|it| {
        let is_apart = !it.is_witness
            || member.unseen_by.contains(&it.host_id)
            || it.unseen_by.contains(&turn.host);
        it.failure.is_none() && is_apart
    });
    Some(if vitals.started == turn.process {
        "it has not stopped yet".into()
    } else if member.mode.is_some_and(|it| it != Mode::Normal) {
        "it is still starting".into()
    } else if !apart.is_empty() {
        format!(
            "it and {} do not see each other up",
            listed(&apart.iter().map(|it| &it.node).collect::<Vec<_>>())
        )
    } else if member.state != State::Up || !has_caught_up(vitals, view) {
        "it has not caught up in group 0".into()
    } else {
        return None;
    })
}

/// Releases before 6.1 have no read barrier.
fn has_caught_up(own: &Vitals, view: &View<'_>) -> bool {
    own.barrier.known().map_or_else(
        || view.survey.vitals.values().all(|it| it.changed() <= own.changed()),
        |it| *it == Barrier::Passed,
    )
}

#[test]
fn the_hint_window_counts_from_the_first_stop() {
    let at = |hours: i64| Timestamp::from_second(3600 * hours).ok();
    let turn = Turn { requested_at: at(4), ..Turn::default() };
    assert_eq!(missed_writes(&turn, at(5)), None);
    let resumed = Turn { away_since: at(0), ..turn };
    assert!(missed_writes(&resumed, at(5)).unwrap().contains("away for 5 hours"));
}
