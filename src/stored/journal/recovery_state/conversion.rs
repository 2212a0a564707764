//! Converts between [`RecoveryState`] and the released form that journals keep.

use super::{RecoveryPhase, RecoveryState};
use crate::stored::{
    journal::{DatabaseRecovery, Journal, Mark},
    request::Target,
};
use std::collections::BTreeSet;

/// Begins the stored form of the version upgrade.
const NEW_RELEASE: &str = "release ";

impl Journal {
    /// Returns the last recovery, which may have ended.
    pub(crate) fn recovery_state(&self) -> Option<RecoveryState> {
        self.database_recovery.clone().map(RecoveryState::load)
    }

    pub(crate) fn active_recovery_state(&self) -> Option<RecoveryState> {
        self.active_database_recovery().cloned().map(RecoveryState::load)
    }

    pub(crate) fn store_recovery(&mut self, state: RecoveryState) {
        self.database_recovery = Some(state.stored());
    }

    /// Changes the last recovery, if there is one.
    pub(crate) fn update_recovery<T>(
        &mut self,
        change: impl FnOnce(&mut RecoveryState) -> T,
    ) -> Option<T> {
        let mut state = RecoveryState::load(self.database_recovery.take()?);
        let result = change(&mut state);

        self.store_recovery(state);
        Some(result)
    }
}

impl RecoveryState {
    pub fn load(stored: DatabaseRecovery) -> Self {
        let DatabaseRecovery {
            plan_hash,
            group,
            lost,
            began_at,
            is_irreversible,
            restarted,
            last,
            ended_at,
            led,
            completion,
            loss,
            mut done,
            contradiction,
            repaired,
            served,
            without_group,
            advance,
            retries,
            earlier_hosts,
            earlier_tables,
        } = stored;

        let phase = match ended_at {
            Some(at) => RecoveryPhase::Ended(at),
            None if completion.as_ref().is_some_and(|work| work.has_begun) => {
                RecoveryPhase::Completing
            }
            None if is_irreversible => RecoveryPhase::Irreversible,
            None => RecoveryPhase::Reversible,
        };

        let new_release: Option<Target> =
            done.iter().find_map(|text| text.strip_prefix(NEW_RELEASE)?.parse().ok());
        if let Some(target) = new_release {
            done.remove(&format!("{NEW_RELEASE}{target}"));
        }

        Self {
            phase,
            was_taken_over: phase != RecoveryPhase::Reversible && !is_irreversible,
            marks: done.iter().map(|text| Mark::read(text)).collect(),
            repaired: repaired
                .into_iter()
                .map(|(repair, table)| (Mark::read(&repair), table))
                .collect(),
            plan_hash,
            began_at,
            group,
            lost,
            new_release,
            led,
            completion,
            loss,
            last,
            restarted,
            served,
            without_group,
            advance,
            contradiction,
            retries,
            earlier_hosts,
            earlier_tables,
        }
    }

    fn stored(self) -> DatabaseRecovery {
        let is_irreversible = self.is_irreversible();
        let ended_at = self.ended_at();
        let Self {
            phase,
            was_taken_over: _,
            plan_hash,
            began_at,
            group,
            lost,
            new_release,
            led,
            mut completion,
            loss,
            marks,
            repaired,
            last,
            restarted,
            served,
            without_group,
            advance,
            contradiction,
            retries,
            earlier_hosts,
            earlier_tables,
        } = self;

        if let Some(work) = &mut completion {
            work.has_begun |= phase == RecoveryPhase::Completing;
        }

        let mut done: BTreeSet<_> = marks.iter().map(Mark::to_string).collect();
        done.extend(new_release.map(|target| format!("{NEW_RELEASE}{target}")));

        DatabaseRecovery {
            repaired: repaired
                .into_iter()
                .map(|(repair, table)| (repair.to_string(), table))
                .collect(),
            plan_hash,
            group,
            lost,
            began_at,
            is_irreversible,
            restarted,
            last,
            ended_at,
            led,
            completion,
            loss,
            done,
            contradiction,
            served,
            without_group,
            advance,
            retries,
            earlier_hosts,
            earlier_tables,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::jiff::Timestamp;
    use serde_json::json;
    use uuid::Uuid;

    #[test]
    fn each_stored_combination_of_flags_keeps_its_bytes() {
        for flags in 0..8 {
            let stored = json!({
                "planHash": "h", "group": Uuid::nil(), "lost": [], "beganAt": Timestamp::UNIX_EPOCH,
                "isIrreversible": flags & 1 != 0,
                "completion": {"hasBegun": flags & 2 != 0},
                "endedAt": (flags & 4 != 0).then_some(Timestamp::UNIX_EPOCH),
                "done": ["release 2026.1", "snapshot of a", "of a later release"],
                "repaired": {"a repair": "shop.rows"},
            });
            let stored: DatabaseRecovery = serde_json::from_value(stored).unwrap();
            let state = RecoveryState::load(stored.clone());

            assert_eq!(Vec::from_iter(state.snapshots()), [("before-2026.1".into(), vec!["a"])]);
            assert_eq!(state.stored(), stored);
        }
    }
}
