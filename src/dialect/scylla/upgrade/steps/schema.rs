//! The steps that concern the schema: its version from group 0, and its copy before a new release.

use super::topology;
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, release::Rule},
        findings::ANY_CHANGE,
        procedure::runner::{Step, Task, Wait},
        upgrade::{
            checks::permission,
            step::{Context, UpgradeStep},
        },
    },
    model::{
        blocker::Approval,
        crd::Phase,
        guidance::Guidance,
        journal::{Action, Advance, Job, Journal, MaintenanceTask, Roll},
        outline::{Entry, Section},
    },
};

pub(crate) struct VersionSchema<'a>(pub Context<'a>);

impl Step for VersionSchema<'_> {
    fn is_done(&self) -> bool {
        !matches!(self.0.rule(), Some(Rule::Move { views: true, .. } | Rule::Finished))
            || self.0.postpones_move()
            || self.0.facts().all(|it| it.group0_versioning != Migration::NotYet)
    }

    /// Without `spec.rollout`, the approval of a spec covers no schema change. The finding has the statement.
    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let action = self
            .0
            .memory()
            .map(|_| self.0.on_any_node(MaintenanceTask::VersionSchema))
            .transpose()?;
        if action.is_some() {
            permission::approved(
                self.0,
                Approval::Run { run_id: self.0.input.journal.run_id.clone() },
            )?;
        }
        action
            .filter(|it| !self.0.input.journal.is_contested(it))
            .map(Task::from)
            .ok_or_else(|| topology::following(self.0))
    }
}

impl UpgradeStep for VersionSchema<'_> {
    fn name(&self) -> &'static str {
        "versionSchema"
    }

    fn outlook(&self) -> Option<String> {
        self.0.memory().map(|_| format!("give the schema a version from group 0: {ANY_CHANGE}"))
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = "Give the schema a version from group 0, if it still has none.";
        Ok(vec![Section::new(title, [Entry::Command(ANY_CHANGE.into())])])
    }

    fn record(
        &self,
        action: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        if action.is_none()
            && journal.point_of_no_return_at.is_none()
            && self.0.input.spec.enabled_rollout().is_some()
        {
            return Ok(Phase::Preflight);
        }
        journal.point_of_no_return_at.get_or_insert(self.0.input.now);
        journal.gate_held_since = None;
        Ok(Phase::Synchronizing)
    }
}

pub(crate) struct SaveSchema<'a> {
    pub context: Context<'a>,
    pub job: Job,
    pub record: Roll,
}

impl SaveSchema<'_> {
    fn file(&self) -> String {
        format!("{}.schema-{}.cql", self.context.orders.journal, self.job.tag())
    }
}

impl Step for SaveSchema<'_> {
    /// The first snapshot comes after the file.
    fn is_done(&self) -> bool {
        self.context
            .memory()
            .is_none_or(|run| run.has_saved_schema || !self.job.snapshots.is_empty())
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        Ok(self.context.on_any_node(MaintenanceTask::SaveSchema { file: self.file() })?.into())
    }
}

impl UpgradeStep for SaveSchema<'_> {
    fn name(&self) -> &'static str {
        "saveSchema"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let advice = Entry::item("Have a backup, and drivers that support the release.");
        Ok(vec![Section::new(format!("Save the schema in {}.", self.file()), [advice])])
    }

    /// The file keeps its name after a kill.
    fn record(
        &self,
        _: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        let stored = journal.roll.replace(self.record.clone());
        journal.maintenance.iter_mut().for_each(|it| it.take_up(&self.job, stored.as_ref()));
        Ok(Phase::Rolling)
    }
}
