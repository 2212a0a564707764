//! Checks that each destructive action names only things that a person could read in the plan before its approval.
//! It compares texts, so it shares nothing with the audit, which compares the typed entries.

use group0_operator::testing::{
    crd::Group0UpgradeStatus,
    stored::journal::{Action, DatabaseTask, MaintenanceTask},
};
use std::collections::BTreeSet;

/// The lines of the plans that the status has shown.
#[derive(Default)]
pub struct Shown {
    of_recoveries: BTreeSet<String>,
    of_rollouts: BTreeSet<String>,
}

impl Shown {
    pub fn note(&mut self, before: Option<&Group0UpgradeStatus>, status: &Group0UpgradeStatus) {
        self.of_rollouts.extend(status.plan.iter().cloned());
        let Some(recovery) = &status.recovery else { return };

        // A story can begin in the middle of a recovery that a former release has planned.
        let active = before.and_then(|status| status.journal.as_ref()?.active_database_recovery());
        let is_approved = active.is_some_and(|active| active.plan_hash == recovery.plan_hash);
        if !is_approved || self.of_recoveries.is_empty() {
            self.of_recoveries.extend(recovery.plan.iter().cloned());
        }
    }

    /// Returns the harm if no plan has named something that this action destroys.
    pub fn check(&self, action: &Action) -> Option<String> {
        let is_shown = |words: &String| {
            self.of_recoveries.iter().chain(&self.of_rollouts).any(|line| line.contains(words))
        };
        let missing = destroyed(action).into_iter().find(|words| !is_shown(words))?;
        Some(format!("the operator would {action}, but no plan has said `{missing}`"))
    }
}

/// Returns the words with which a plan must name each thing that this action destroys.
fn destroyed(action: &Action) -> Vec<String> {
    let deletion = |tag: &String| format!("delete the snapshot group0-{tag}");

    match action {
        Action::RecoverDatabase { task, .. } => match task {
            DatabaseTask::RemoveHost { host, .. } | DatabaseTask::RemoveExcluded { host } => {
                vec![host.to_string()]
            }
            DatabaseTask::Exclude { hosts } => hosts.iter().map(ToString::to_string).collect(),
            DatabaseTask::Replace { pvcs, .. } | DatabaseTask::AddNode { pvcs } => {
                pvcs.iter().map(|pvc| format!("the PVC {}", pvc.name)).collect()
            }
            _ => Vec::new(),
        },
        Action::Maintain { task: MaintenanceTask::DeleteSnapshot { tag }, .. } => {
            vec![deletion(tag)]
        }
        Action::Maintain { task: MaintenanceTask::Prepare(work), .. } => {
            work.replaced_tags.iter().map(deletion).collect()
        }
        _ => Vec::new(),
    }
}
