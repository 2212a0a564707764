//! The facts of a recovery that are stored as marks in [`DatabaseRecovery::done`], because that
//! released type gains no field.

use super::{DatabaseRecovery, MaintenanceTask, Preparation};
use crate::model::{act::Failure, request::Target, text::shortened};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const JUMP: &str = "release ";
/// `snapshot TAG of NODE`. Release 0.4 wrote `snapshot of NODE`, and only before a jump.
const SNAPSHOT: &str = "snapshot ";
/// `dropped TAG KEYSPACE.TABLE`
const DROPPED: &str = "dropped ";
/// `truncated KEYSPACE.TABLE`
const TRUNCATED: &str = "truncated ";
const SCHEMA: &str = "saved schema";
const NO_SCHEMA: &str = "unsaved schema";
const READING: &str = "read keyspaces";
const GAP: &str = "gap: ";

/// Begins the tag of the snapshots of a recovery.
const TAG: &str = "before-";
const GAP_CHARS_MAX: usize = 500;
/// Together about 200 kB, of the 1,500 that an object may have.
const MARKS_MAX: usize = 2_500;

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

    /// Returns the tag of the snapshots before the recovery of this group. A server knows it with
    /// the prefix `group0-`.
    pub(crate) fn snapshot_tag(former_group: Uuid) -> String {
        format!("{TAG}recovery-{:08x}", former_group.as_fields().0)
    }

    /// Returns the nodes that have each snapshot, by its tag. The loss of a new group 0 adds a tag.
    pub(crate) fn snapshots(&self) -> BTreeMap<String, Vec<&str>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();

        for mark in self.done.iter().filter_map(|mark| mark.strip_prefix(SNAPSHOT)) {
            let of_former_release =
                || Some((format!("{TAG}{}", self.jump()?), mark.strip_prefix("of ")?));
            let tagged = mark.split_once(" of ").map(|(tag, node)| (tag.to_owned(), node));

            if let Some((tag, node)) = of_former_release().or(tagged) {
                all.entry(tag).or_default().push(node);
            }
        }

        all
    }

    pub(crate) fn has_snapshot(&self, node: &str) -> bool {
        let tag = Self::snapshot_tag(self.group.0);
        self.done.contains(&format!("{SNAPSHOT}{tag} of {node}"))
            || self.done.contains(&format!("{SNAPSHOT}of {node}"))
    }

    /// Returns the marks about snapshots that a changed plan keeps. A new jump takes the snapshots
    /// again, because that step also fetches its packages.
    pub(crate) fn lasting_marks(&self, jump: Option<Target>) -> BTreeSet<String> {
        let takes_again = jump.is_some() && jump != self.jump() && !self.is_irreversible;

        let is_kept = |mark: &&String| {
            (mark.starts_with(SNAPSHOT) && !takes_again)
                || mark.starts_with(DROPPED)
                || mark.starts_with(TRUNCATED)
        };
        self.done.iter().filter(is_kept).cloned().collect()
    }

    /// Records that the survivors lose rows of this table, which they had at their snapshot.
    pub(crate) fn note_dropped(&mut self, table: &str) {
        if self.done.len() < MARKS_MAX {
            self.done.insert(format!("{DROPPED}{} {table}", Self::snapshot_tag(self.group.0)));
        } else {
            self.note_gap("Further tables have lost rows that a survivor had. Compare all tables.");
        }
    }

    /// Records that a `TRUNCATE` empties this table, so that no snapshot may fill it again.
    pub(crate) fn note_truncated(&mut self, table: &str) {
        self.done.insert(format!("{TRUNCATED}{table}"));
    }

    pub(crate) fn truncated_tables(&self) -> impl Iterator<Item = &str> {
        self.done.iter().filter_map(|mark| mark.strip_prefix(TRUNCATED))
    }

    /// Returns the tables with rows that only a snapshot has, by its tag.
    pub(crate) fn dropped_tables(&self) -> BTreeMap<&str, Vec<&str>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();

        let marks = self.done.iter().filter_map(|mark| mark.strip_prefix(DROPPED)?.split_once(' '));
        for (tag, table) in marks {
            if !self.done.contains(&format!("{TRUNCATED}{table}")) {
                all.entry(tag).or_default().push(table);
            }
        }

        all
    }

    pub(crate) fn has_saved_schema(&self) -> bool {
        self.done.contains(SCHEMA)
    }

    pub(crate) fn has_tried_schema(&self) -> bool {
        self.has_saved_schema() || self.done.contains(NO_SCHEMA)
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
        has_failed_repair || self.gaps().next().is_some() || !self.dropped_tables().is_empty()
    }

    /// Records the outcome of a task. Returns `false` if it is no task of a recovery.
    pub(super) fn settle(
        &mut self,
        node: &str,
        task: &MaintenanceTask,
        outcome: &Result<(), Failure>,
    ) -> bool {
        let mark = match task {
            MaintenanceTask::Prepare(work) if work.is_of_recovery() => {
                format!("{SNAPSHOT}{} of {node}", work.tag)
            }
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
            // Only a jump may leave no server that can describe the schema later.
            (MaintenanceTask::SaveSchema { .. }, Err(Failure::Refused(_)))
                if self.jump().is_none() =>
            {
                self.done.insert(NO_SCHEMA.into());
            }
            _ => {}
        }

        true
    }
}
