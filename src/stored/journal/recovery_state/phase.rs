//! The phases of a recovery, and their transitions.

use super::RecoveryState;
use k8s_openapi::jiff::Timestamp;

/// How far an approved recovery is. `docs/contributing/stages.md` draws the phases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecoveryPhase {
    /// A person can still stop it, and a change of the lost hosts ends its approval.
    Reversible,
    /// The lost nodes can never return, so it must be finished.
    Irreversible,
    /// The procedure with the state `recovery` has formed a new group 0, and makes the cluster whole.
    Completing,
    Ended(Timestamp),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Milestone {
    /// A step that cannot be undone begins, or its effect is seen.
    NoReturn,
    /// The new group 0 of the procedure with the state `recovery` works.
    NewGroup,
    End(Timestamp),
}

impl RecoveryPhase {
    pub const fn after(self, milestone: Milestone) -> Self {
        match (self, milestone) {
            (Self::Ended(_), _) | (Self::Completing, Milestone::NoReturn) => self,
            (_, Milestone::NoReturn) => Self::Irreversible,
            (_, Milestone::NewGroup) => Self::Completing,
            (_, Milestone::End(at)) => Self::Ended(at),
        }
    }
}

impl RecoveryState {
    pub const fn phase(&self) -> RecoveryPhase {
        self.phase
    }

    pub fn pass(&mut self, milestone: Milestone) {
        if milestone == Milestone::NoReturn {
            self.was_taken_over = false;
        } else if self.phase == RecoveryPhase::Reversible {
            self.was_taken_over = true;
        }

        self.phase = self.phase.after(milestone);
    }

    /// Whether this program has begun a step that cannot be undone, and so needs no approval any more.
    pub fn is_irreversible(&self) -> bool {
        self.phase != RecoveryPhase::Reversible && !self.was_taken_over
    }

    pub const fn ended_at(&self) -> Option<Timestamp> {
        if let RecoveryPhase::Ended(at) = self.phase { Some(at) } else { None }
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
        let name =
            |phase: RecoveryPhase| format!("{phase:?}").split('(').next().unwrap().to_owned();
        let at = Timestamp::UNIX_EPOCH;

        for phase in [
            RecoveryPhase::Reversible,
            RecoveryPhase::Irreversible,
            RecoveryPhase::Completing,
            RecoveryPhase::Ended(at),
        ] {
            let cells = [Milestone::NoReturn, Milestone::NewGroup, Milestone::End(at)]
                .map(|milestone| name(phase.after(milestone)));
            let row = format!("| `{}` | {} |", name(phase), cells.join(" | "));

            assert!(page.contains(&row), "{row}");
        }
    }
}
