//! Says what a person must do about the other writers of an object. The operator never suspends one itself.

use super::{blocker::Blocker, input::PlanInput};
use crate::{
    crd::OtherWriter,
    observation::{Observation, Shared, Writer},
    stored::journal::{Action, Journal},
    text::shell_word,
};
use k8s_openapi::jiff::SignedDuration;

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

impl<N> PlanInput<'_, N> {
    pub(crate) fn other_writers(&self, need: Need<'_>) -> Vec<OtherWriter> {
        let entry = |it: &Shared| {
            let (advice, command) = self.advice(it, need)?;
            Some(OtherWriter {
                object: format!("{} {}", it.kind, it.name),
                writer: it.writer.to_string(),
                advice,
                command,
            })
        };
        self.observed.reach.hosting.shared.iter().filter_map(entry).take(WRITERS_MAX).collect()
    }

    fn advice(&self, shared: &Shared, need: Need<'_>) -> Option<(String, Option<String>)> {
        let recovered = self.journal.database_recovery.as_ref().and_then(|it| it.ended_at);
        Some(match (need, shared.suspension()) {
            (Need::Change(change), _) => (format!("In its source, such as Git, {change}"), None),
            (Need::Suspension, _) if shared.is_suspended() => return None,
            (Need::Suspension, None) => {
                ("Keep that tool from applying it until the recovery has ended".into(), None)
            }
            (Need::Suspension, command) => (
                "A sync would undo steps of the recovery, so suspend it until the end".into(),
                command,
            ),
            (Need::Resumption(change), _) => {
                let ([_, resume], ended) =
                    (shared.switches()?, recovered.max(self.journal.completed_at)?);
                let text = match shared.writer {
                    Writer::Flux { is_suspended, .. } => {
                        is_suspended.then_some("It is suspended. Resume it")
                    }
                    _ => (self.now.duration_since(ended) < REMIND_FOR)
                        .then_some("If you have suspended it, resume it with its former options"),
                }?;
                (format!("{text}{change}"), Some(resume))
            }
        })
    }

    /// Returns the reason for a change that the operator no longer repeats.
    pub(crate) fn reverted(&self, action: Action) -> Blocker {
        let hosting = &self.observed.reach.hosting;
        if hosting.is_on_machines {
            let fix = "Make the change in the source of that writer, such as Git or Puppet, or \
                        suspend the writer and make it by hand";
            return Blocker::ChangeReverted { action, fix: fix.into() };
        }
        let shared = match &action {
            Action::SetTemplate { set, .. } => hosting.shared.iter().find(|it| it.name == *set),
            other => other.pod().and_then(|it| hosting.inspection(it)?.file()?.shared.as_ref()),
        };
        let shared = shared.filter(|it| !it.is_suspended());
        let who = shared.map(|it| format!("{it}. ")).unwrap_or_default();
        let either = match action {
            Action::RecoverDatabase { .. } => "Suspend that writer",
            _ => "Make the change in its source, such as Git, or suspend that writer",
        };
        let how = shared
            .and_then(Shared::suspension)
            .map(|it| format!(" with `{it}`"))
            .unwrap_or_default();
        let then = match shared.map(|it| &it.writer) {
            Some(Writer::Flux { .. }) => ". The operator then goes on by itself".into(),
            _ => format!(
                ", and run `kubectl group0 retry -n {}`",
                shell_word(&self.observed.object.namespace)
            ),
        };
        Blocker::ChangeReverted { action, fix: format!("{who}{either}{how}{then}") }
    }
}

/// Forgets the reverts once a person has reacted to them: by a change of the spec, or by a suspension.
pub(crate) fn note_reaction<N>(observed: &Observation<N>, journal: &mut Journal) {
    if journal.contested.take_if(|it| *it != reaction(observed)).is_some() {
        journal.changes.values_mut().for_each(|count| *count = 0);
    }
}

/// Returns the generation of the spec, and the number of suspended writers.
pub(crate) fn reaction<N>(observed: &Observation<N>) -> (i64, usize) {
    let shared = observed.reach.hosting.shared.iter();
    (observed.object.generation, shared.filter(|it| it.is_suspended()).count())
}
