//! The kind of work that a reconcile does for a recovery. `docs/contributing/stages.md` has this table.

use crate::{
    scylla::recovery::Situation,
    stored::journal::{RecoveryPhase, RecoveryState},
};
use std::fmt::Debug;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Make the plan. Refuse it, ask for its approval, or take its first open step.
    Plan,
    /// Wait until the new group 0 manages the schema.
    AwaitRaft,
    /// Make the cluster whole, and end the recovery.
    Complete,
}

/// How far the survivors are.
#[derive(Clone, Copy, Debug)]
enum Progress {
    /// A lost host is still in a group 0, or in the topology.
    WithLostHosts,
    Regrouped,
    OnRaft,
}

impl Stage {
    /// `has_history` says whether the journal has any recovery, which may have ended.
    pub fn of(situation: &Situation<'_>, has_history: bool) -> Self {
        let is_led = match &situation.begun {
            Some(state) => state.led.is_some(),
            // A person has begun that procedure, and has not cleared its key yet.
            None => !has_history && situation.names_leader(),
        };
        let progress = if !situation.is_over() {
            Progress::WithLostHosts
        } else if situation.is_on_raft() {
            Progress::OnRaft
        } else {
            Progress::Regrouped
        };

        Self::in_table(situation.begun.as_ref().map(RecoveryState::phase), is_led, progress)
    }

    const fn in_table(phase: Option<RecoveryPhase>, is_led: bool, progress: Progress) -> Self {
        match (phase, is_led, progress) {
            (Some(RecoveryPhase::Completing), ..) => Self::Complete,
            // The plan with a leader has all steps up to the end.
            (_, true, _) | (.., Progress::WithLostHosts) => Self::Plan,
            (
                Some(RecoveryPhase::Reversible | RecoveryPhase::Irreversible),
                false,
                Progress::Regrouped,
            ) => Self::AwaitRaft,
            (_, false, Progress::Regrouped | Progress::OnRaft) => Self::Complete,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_architecture_has_every_stage() {
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/docs/contributing/stages.md"
        ))
        .unwrap();

        for (phase, name) in [
            (None, "none"),
            (Some(RecoveryPhase::Reversible), "`Reversible`, `Irreversible`"),
            (Some(RecoveryPhase::Irreversible), "`Reversible`, `Irreversible`"),
            (Some(RecoveryPhase::Completing), "`Completing`"),
        ] {
            for (is_led, procedure) in [(true, "`recovery_leader`"), (false, "state `recovery`")] {
                let cells = [Progress::WithLostHosts, Progress::Regrouped, Progress::OnRaft]
                    .map(|progress| format!("{:?}", Stage::in_table(phase, is_led, progress)));
                let has_row = |procedure| {
                    page.contains(&format!("| {name} | {procedure} | {} |", cells.join(" | ")))
                };

                assert!(has_row(procedure) || has_row("any"), "{name}, {procedure}: {cells:?}");
            }
        }
    }
}
