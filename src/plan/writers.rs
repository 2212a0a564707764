//! Says what a person must do about the other writers of an object. The operator never suspends one itself.

use super::blocker::Blocker;
use crate::{
    crd::OtherWriter,
    observation::{Observation, Shared, Writer},
    stored::journal::{Action, Journal},
    text::shell_word,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The status reminds for this time of a suspension that the operator cannot see.
const REMIND_FOR: SignedDuration = SignedDuration::from_hours(24);
/// The limit of the CRD.
const WRITERS_MAX: usize = 16;

/// The need of the present procedure.
#[derive(Clone, Copy)]
pub(crate) enum Need<'a> {
    /// This change must last, so it belongs into the writer's source.
    Change(&'a str),
    /// The operator sets keys for a while.
    Suspension,
    /// The procedure is over. The source must have this change before the next sync.
    Resumption(&'a str),
}

/// Returns the advice for each shared object. `ended_at` is the end of the last procedure.
pub(crate) fn of(
    objects: &BTreeSet<Shared>,
    need: Need<'_>,
    ended_at: Option<Timestamp>,
    now: Timestamp,
) -> Vec<OtherWriter> {
    let since_end = ended_at.map(|at| now.duration_since(at));

    let entry = |shared: &Shared| {
        let (advice, command) = advice(shared, need, since_end)?;
        Some(OtherWriter {
            object: format!("{} {}", shared.kind, shared.name),
            writer: shared.writer.to_string(),
            advice,
            command,
        })
    };
    objects.iter().filter_map(entry).take(WRITERS_MAX).collect()
}

fn advice(
    shared: &Shared,
    need: Need<'_>,
    since_end: Option<SignedDuration>,
) -> Option<(String, Option<String>)> {
    Some(match (need, shared.suspension()) {
        (Need::Change(change), _) => (format!("In its source, such as Git, {change}"), None),
        (Need::Suspension, _) if shared.is_suspended() => return None,
        (Need::Suspension, None) => {
            ("Keep that tool from applying it until the recovery has ended".into(), None)
        }
        (Need::Suspension, command) => {
            ("A sync would undo steps of the recovery, so suspend it until the end".into(), command)
        }
        (Need::Resumption(change), _) => {
            let [_, resume] = shared.switches()?;
            let since_end = since_end?;

            let text = match shared.writer {
                Writer::Flux { is_suspended, .. } => {
                    is_suspended.then_some("It is suspended. Resume it")
                }
                _ => (since_end < REMIND_FOR)
                    .then_some("If you have suspended it, resume it with its former options"),
            }?;
            (format!("{text}{change}"), Some(resume))
        }
    })
}

/// Returns the reason for a change of this object that the operator no longer repeats.
pub(crate) fn reverted(action: Action, object: Option<&Shared>, namespace: &str) -> Blocker {
    let object = object.filter(|shared| !shared.is_suspended());

    let who = object.map_or_default(|shared| format!("{shared}. "));
    let either = match action {
        Action::RecoverDatabase { .. } => "Suspend that writer",
        _ => "Make the change in its source, such as Git, or suspend that writer",
    };
    let suspension = object.and_then(Shared::suspension);
    let how = suspension.map_or_default(|command| format!(" with `{command}`"));
    let then = match object.map(|shared| &shared.writer) {
        Some(Writer::Flux { .. }) => ". The operator then continues by itself".into(),
        _ => format!(", and run `kubectl group0 retry -n {}`", shell_word(namespace)),
    };

    Blocker::ChangeReverted { action, fix: format!("{who}{either}{how}{then}") }
}

/// Records that a change is no longer repeated, if these blockers say so.
pub(crate) fn note_contest<N>(
    observed: &Observation<N>,
    blockers: &[Blocker],
    journal: &mut Journal,
) {
    if blockers.iter().any(|why| matches!(why, Blocker::ChangeReverted { .. })) {
        journal.contested = Some(reaction(observed));
    }
}

/// Forgets the reverts once a person has reacted to them: by a change of the spec, or by a suspension.
pub(crate) fn note_reaction<N>(observed: &Observation<N>, journal: &mut Journal) {
    if journal.contested.take_if(|contested| *contested != reaction(observed)).is_some() {
        journal.changes.values_mut().for_each(|count| *count = 0);
    }
}

/// Returns the generation of the spec, and the number of suspended writers.
fn reaction<N>(observed: &Observation<N>) -> (i64, usize) {
    let suspended = observed.environment.shared.iter().filter(|shared| shared.is_suspended());
    (observed.object.generation, suspended.count())
}
