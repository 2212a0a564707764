//! Says whether a restarted node is back. Its own word is not enough: peers send it no requests until they
//! see it up.

use super::terms::Terms;
use crate::{
    dialect::scylla::cluster::{
        answer::ReadFailure,
        members::State,
        states::Mode,
        survey::{Barrier, Vitals},
        view::View,
    },
    model::{
        journal::{Roll, Turn, TurnStage},
        request::Goal,
        text::listed,
    },
};
use k8s_openapi::jiff::Timestamp;
use uuid::Uuid;

/// Returns the start of the process that serves CQL for this host. ScyllaDB never uses one twice.
pub(crate) fn process(view: &View<'_>, host: Uuid) -> Option<Timestamp> {
    view.survey.vitals.get(&host)?.started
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
            }
            turn.stage = TurnStage::Done;
        }
        (TurnStage::Restarting, _, Some(lack)) => {
            turn.back_at = None;
            let is_stopped = process(view, turn.host) != turn.process;
            if !is_stopped
                || turn.requested_at.is_none_or(|at| view.age(at) - terms.pause < terms.patience)
            {
                return Some(lack);
            }
            turn.fail(format!("it is not back after {:#}: {lack}", terms.patience));
        }
        // Somebody else has restarted or repaired it.
        (_, None, None) if terms.goal != Goal::Restart => {
            (turn.stage, turn.error) = (TurnStage::Done, None);
        }
        _ => {}
    }
    None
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
    own.barrier.as_ref().map_or_else(
        || view.survey.vitals.values().all(|it| it.changed() <= own.changed()),
        |it| *it == Barrier::Passed,
    )
}
