//! The result of a recovery: whether the cluster is whole, and which tables need a backup.

use super::{RecoveryPhase, RecoveryState};
use crate::{
    stored::journal::{Exposure, Mark},
    stored::names::HostId,
    text::shortened,
};
use std::collections::BTreeSet;

const GAP_CHARS_MAX: usize = 500;

const DAMAGED_ROLES: &str = "Roles and grants may be missing, because a part of system_auth has lost \
                             all its replicas. Compare `LIST ROLES` and `LIST ALL PERMISSIONS` with \
                             your records, and create the missing ones again.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecoveryOutcome {
    Complete,
    /// Group 0 works, but a person must make the cluster whole.
    Incomplete,
}

impl RecoveryState {
    /// Returns `None` before the end.
    pub fn outcome(&self) -> Option<RecoveryOutcome> {
        self.ended_at()?;

        Some(if self.is_whole() { RecoveryOutcome::Complete } else { RecoveryOutcome::Incomplete })
    }

    /// Whether nothing has gone wrong so far that a person must make up for.
    pub fn is_whole(&self) -> bool {
        let has_failed_repair =
            self.completion.as_ref().is_some_and(|work| work.repair_error.is_some());
        !has_failed_repair && self.gaps().next().is_none() && self.unloaded_tables().is_empty()
    }

    /// Returns the hosts whose recovery is over.
    pub fn settled_hosts(&self) -> BTreeSet<HostId> {
        match self.phase {
            RecoveryPhase::Ended(_) => &self.lost | &self.earlier_hosts,
            _ => self.earlier_hosts.clone(),
        }
    }

    /// Returns the tables that have lost rows in the recoveries that are over.
    pub fn to_restore(&self) -> BTreeSet<String> {
        let mut tables = self.earlier_tables.clone();
        if self.ended_at().is_none() {
            return tables;
        }

        for loss in self.loss.iter().flatten() {
            if loss.billionths.contains_key(&Exposure::Lost) {
                tables
                    .extend(loss.tables.iter().filter(|name| !loss.views.contains(name)).cloned());
            }
        }
        tables.extend(self.unloaded_tables());

        tables
    }

    /// Records why the cluster is not whole at the end, as a sentence for people.
    pub fn note_gap(&mut self, text: &str) {
        self.note(Mark::Gap(shortened(text, GAP_CHARS_MAX)));
    }

    pub fn gaps(&self) -> impl Iterator<Item = &str> {
        self.marks().filter_map(|mark| match mark {
            Mark::Gap(text) => Some(text.as_str()),
            Mark::DamagedRoles => Some(DAMAGED_ROLES),
            _ => None,
        })
    }
}
