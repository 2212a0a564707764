//! Records which tasks of a recovery are done, where no node shows that.

use super::RecoveryState;
use crate::{
    stored::names::HostId,
    stored::{
        journal::{DatabaseTask, Failure, LastTask, MaintenanceTask, Mark},
        table_name::TableName,
    },
};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeSet;

impl RecoveryState {
    /// Records that a task has succeeded.
    pub fn complete(&mut self, node: &str, task: &DatabaseTask) {
        self.marks.extend(Mark::of_task(node, task));

        if let DatabaseTask::RepairTable { tablets, table: names, .. } = task {
            let last = match names.rsplit_once(',') {
                Some((_, name)) => format!("{}.{name}", TableName::read(names).keyspace),
                None => names.clone(),
            };
            self.repaired.insert(Mark::repair(node, *tablets), last);
        }
    }

    /// Returns those of these tables that the repair on this node has not finished.
    pub fn unrepaired(
        &self,
        node: &str,
        of_tablets: bool,
        mut tables: BTreeSet<String>,
    ) -> BTreeSet<String> {
        let last = self.repaired.get(&Mark::repair(node, of_tablets));

        tables.retain(|table| Some(table) > last);
        tables
    }

    /// Returns the last task, if it has begun the replacement of a host.
    pub fn replacing(&self) -> Option<(HostId, &LastTask)> {
        let last = self.last.as_ref()?;
        if let DatabaseTask::Replace { host, .. } = last.task { Some((host, last)) } else { None }
    }

    /// Whether its last task copies or repairs data. Only such a task waits at the barriers of the topology.
    pub fn moves_data(&self) -> bool {
        self.last.as_ref().is_some_and(|last| last.task.moves_data())
    }

    pub fn has_begun_replacements(&self) -> bool {
        self.marks().any(|mark| matches!(mark, Mark::Replacement(_)))
    }

    /// Lets the last replacement begin once more.
    pub fn retry(&mut self) {
        if let Some((host, _)) = self.replacing() {
            self.marks.remove(&Mark::Replacement(host));
            self.last = None;
        }

        self.retries += 1;
    }

    /// Remembers a process that shows an interrupted join, until another process of its host answers.
    /// Once the stored state is corrected, nothing else shows that the process still has the former one.
    pub fn note_process(&mut self, host: HostId, started: Timestamp, is_interrupted: bool) {
        let present = Mark::InterruptedJoin { host, started: started.as_second() };
        self.forget(|mark| is_interrupted_join(mark, host) && *mark != present);

        if is_interrupted {
            self.note(present);
        }
    }

    /// Whether this host still runs such a process.
    pub fn owes_restart(&self, host: HostId) -> bool {
        self.marks().any(|mark| is_interrupted_join(mark, host))
    }

    /// Whether this task is a step of this recovery.
    pub fn owns(&self, task: &MaintenanceTask) -> bool {
        match task {
            MaintenanceTask::Prepare(work) => work.tag == self.snapshot_tag(),
            MaintenanceTask::DeleteSnapshot { tag } => *tag == self.snapshot_tag(),
            MaintenanceTask::SaveSchema { .. }
            | MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::TidySettings { .. }
            | MaintenanceTask::CheckSuperuser { .. }
            | MaintenanceTask::MovePeer { .. } => true,
            _ => false,
        }
    }

    /// Records the outcome of such a task.
    pub(in crate::stored::journal) fn settle(
        &mut self,
        node: &str,
        task: &MaintenanceTask,
        outcome: &Result<(), Failure>,
    ) {
        match (task, outcome) {
            (MaintenanceTask::Prepare(work), Ok(())) => {
                self.note(Mark::Snapshot { tag: Some(work.tag.clone()), node: node.into() });
            }
            (MaintenanceTask::DeleteSnapshot { tag }, Ok(())) => {
                self.note(Mark::DeletedSnapshot { tag: tag.clone(), node: node.into() });
            }
            (MaintenanceTask::DeleteSnapshot { tag }, Err(_)) => {
                self.note(Mark::UndeletedSnapshot { tag: tag.clone(), node: node.into() });
            }
            (MaintenanceTask::SaveSchema { .. }, Ok(())) => self.note(Mark::SavedSchema),
            // Only a version upgrade may leave no server that can describe the schema later.
            (MaintenanceTask::SaveSchema { .. }, Err(Failure::Refused(_)))
                if self.new_release.is_none() =>
            {
                self.note(Mark::UnsavedSchema);
            }
            (MaintenanceTask::TidySettings { .. }, Ok(())) => {
                self.note(Mark::Tidied { node: node.into() });
            }
            (MaintenanceTask::TidySettings { .. }, Err(Failure::Refused(_))) => {
                self.note(Mark::Untidied { node: node.into() });
            }
            (MaintenanceTask::CheckSuperuser { .. }, Ok(())) => self.note(Mark::CheckedSuperuser),
            (MaintenanceTask::CheckSuperuser { .. }, Err(Failure::Refused(why))) => {
                self.note(Mark::CheckedSuperuser);
                self.note_gap(why);
            }
            (MaintenanceTask::ReadKeyspaces, Ok(())) => self.note(Mark::ReadKeyspaces),
            (MaintenanceTask::ReadKeyspaces, Err(Failure::Refused(why))) => {
                self.note(Mark::ReadKeyspaces);
                self.note_gap(why);
            }
            _ => {}
        }
    }
}

fn is_interrupted_join(mark: &Mark, of: HostId) -> bool {
    matches!(mark, Mark::InterruptedJoin { host, .. } if *host == of)
}
