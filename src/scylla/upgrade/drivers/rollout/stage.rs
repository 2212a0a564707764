//! The stages of a rollout, and the table of their transitions. `docs/contributing/stages.md` draws it.

use crate::{scylla::state::State, stored::journal::Work};

/// How far the present run is. A halt or a missing approval is a wait within a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The last run has ended.
    Idle,
    /// A move has restarted no pod yet.
    MovePlanned,
    MoveRolling,
    /// A move is past its point of no return.
    Moving,
    /// A commit, or its revert, has no roll yet.
    ChangePlanned,
    ChangeRolling,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Transition {
    Idle,
    /// End this run, and so its approval, and begin one for this work.
    Begin(Work),
    ContinueMove,
    /// The same, whatever was committed, and however the pods are set up.
    FinishMove,
    ContinueChange,
}

impl Stage {
    pub fn of(work: Work, state: &State) -> Self {
        if state.completed_at.is_some() {
            return Self::Idle;
        }

        let has_roll = state.run.roll.is_some();
        match work {
            Work::Change if has_roll => Self::ChangeRolling,
            Work::Change => Self::ChangePlanned,
            Work::Move | Work::Nothing if state.run.point_of_no_return_at.is_some() => Self::Moving,
            Work::Move if has_roll => Self::MoveRolling,
            Work::Move => Self::MovePlanned,
            Work::Nothing => Self::Idle,
        }
    }

    /// `due` is the work that a new run would have.
    pub const fn transition(self, is_new_commit: bool, due: Work) -> Transition {
        match (self, is_new_commit, due) {
            (Self::Moving, _, _) => Transition::FinishMove,
            (Self::MoveRolling, false, _) | (Self::MovePlanned, false, Work::Move) => {
                Transition::ContinueMove
            }
            (Self::ChangePlanned | Self::ChangeRolling, false, _) => Transition::ContinueChange,
            (Self::Idle | Self::MovePlanned | Self::ChangePlanned, _, Work::Nothing) => {
                Transition::Idle
            }
            (Self::Idle | Self::MovePlanned, _, _)
            | (Self::MoveRolling | Self::ChangePlanned | Self::ChangeRolling, true, _) => {
                Transition::Begin(due)
            }
        }
    }
}

impl Transition {
    pub const fn leads_to_change(self) -> bool {
        matches!(self, Self::ContinueChange | Self::Begin(Work::Change))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_architecture_has_every_transition() {
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/docs/contributing/stages.md"
        ))
        .unwrap();

        for stage in [
            Stage::Idle,
            Stage::MovePlanned,
            Stage::MoveRolling,
            Stage::Moving,
            Stage::ChangePlanned,
            Stage::ChangeRolling,
        ] {
            for (is_new_commit, commit) in [(false, "same"), (true, "new")] {
                let cells = [Work::Nothing, Work::Move, Work::Change]
                    .map(|due| format!("{:?}", stage.transition(is_new_commit, due)));
                let has_row = |commit| {
                    page.contains(&format!("| `{stage:?}` | {commit} | {} |", cells.join(" | ")))
                };

                assert!(has_row(commit) || has_row("any"), "{stage:?}, {commit} commit: {cells:?}");
            }
        }
    }
}
