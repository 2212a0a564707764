//! The facts of a recovery that are stored as marks in [`DatabaseRecovery::done`], because that
//! released type gains no field.

use super::{DatabaseRecovery, MaintenanceTask, Preparation};
use crate::model::{act::Failure, request::Target, text::shortened};

const JUMP: &str = "release ";
const SNAPSHOT: &str = "snapshot of ";
const SCHEMA: &str = "saved schema";
const READING: &str = "read keyspaces";
const GAP: &str = "gap: ";

/// Begins the tag of the snapshots before a jump.
const TAG: &str = "before-";
const GAP_CHARS_MAX: usize = 500;

impl Preparation {
    pub(crate) fn is_of_recovery(&self) -> bool {
        self.tag.starts_with(TAG)
    }
}

impl MaintenanceTask {
    /// Whether only a recovery has this task.
    pub(crate) fn is_of_recovery(&self) -> bool {
        match self {
            Self::Prepare(work) => work.is_of_recovery(),
            other => matches!(other, Self::ReadKeyspaces | Self::MovePeer { .. }),
        }
    }
}

impl DatabaseRecovery {
    /// Returns the release with which the survivors rejoin, unless each keeps its own.
    pub(crate) fn jump(&self) -> Option<Target> {
        self.done.iter().find_map(|mark| mark.strip_prefix(JUMP)?.parse().ok())
    }

    pub(crate) fn jump_mark(target: Target) -> String {
        format!("{JUMP}{target}")
    }

    pub(crate) fn snapshot_tag(target: Target) -> String {
        format!("{TAG}{target}")
    }

    pub(crate) fn has_snapshot(&self, node: &str) -> bool {
        self.done.contains(&format!("{SNAPSHOT}{node}"))
    }

    pub(crate) fn has_saved_schema(&self) -> bool {
        self.done.contains(SCHEMA)
    }

    pub(crate) fn has_read_keyspaces(&self) -> bool {
        self.done.contains(READING)
    }

    /// Records why the cluster is not whole at the end, as a sentence for people.
    pub(crate) fn note_gap(&mut self, text: &str) {
        self.done.insert(format!("{GAP}{}", shortened(text, GAP_CHARS_MAX)));
    }

    pub(crate) fn gaps(&self) -> impl Iterator<Item = &str> {
        self.done.iter().filter_map(|mark| mark.strip_prefix(GAP))
    }

    pub(crate) fn is_incomplete(&self) -> bool {
        let has_failed_repair =
            self.completion.as_ref().is_some_and(|it| it.repair_error.is_some());
        has_failed_repair || self.gaps().next().is_some()
    }

    /// Records the outcome of a task. Returns `false` if it is no task of a recovery.
    pub(super) fn settle(
        &mut self,
        node: &str,
        task: &MaintenanceTask,
        outcome: &Result<(), Failure>,
    ) -> bool {
        let mark = match task {
            MaintenanceTask::Prepare(work) if work.is_of_recovery() => format!("{SNAPSHOT}{node}"),
            MaintenanceTask::SaveSchema { .. } => SCHEMA.into(),
            MaintenanceTask::ReadKeyspaces => READING.into(),
            MaintenanceTask::MovePeer { .. } => return true,
            _ => return false,
        };

        match (task, outcome) {
            (_, Ok(())) => drop(self.done.insert(mark)),
            (MaintenanceTask::ReadKeyspaces, Err(Failure::Refused(why))) => {
                self.done.insert(mark);
                self.note_gap(why);
            }
            _ => {}
        }

        true
    }
}
