//! The steps that concern the schema: its version from group 0, and its copy before a new release.

use super::step::Step;
use crate::{
    crd::Phase,
    scylla::{
        coverage::Check,
        findings::ANY_CHANGE,
        upgrade::{
            checks::preconditions,
            context::{Context, approval::Subject},
            reason::wait::Wait,
        },
    },
    stored::journal::{Action, Job, MaintenanceTask, Roll, RunState},
    text::outline::{Entry, Section},
};

pub(crate) struct VersionSchema<'a> {
    pub context: Context<'a>,
    /// Whether the run may change the schema. Otherwise a finding gives a person the statement.
    pub may_write: bool,
}

impl Step for VersionSchema<'_> {
    fn name(&self) -> &'static str {
        "versionSchema"
    }

    fn is_done(&self) -> bool {
        !self.context.lacks_schema_version()
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        if !self.may_write {
            return Err(preconditions::unfinished(context));
        }

        let action = context.on_any_node(MaintenanceTask::VersionSchema)?;
        context.approve(Subject::SchemaVersion)?;

        // After several statements without an effect, the finding says more than a further one.
        context.uncontested(action).map_err(|_| preconditions::unfinished(context))
    }

    fn record(&self, next: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        if run.point_of_no_return_at.is_none() && next.as_ref().is_err_and(Wait::awaits_approval) {
            return Ok(Phase::Preflight);
        }

        run.point_of_no_return_at.get_or_insert(self.context.now());
        run.migration.resting_since = None;
        Ok(Phase::Synchronizing)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = "Give the schema a version from group 0, if it still has none.";
        Ok(vec![Section::new(title, [Entry::Command(ANY_CHANGE.into())])])
    }

    fn outlook(&self) -> Option<String> {
        self.may_write.then(|| format!("give the schema a version from group 0: {ANY_CHANGE}"))
    }
}

pub(crate) struct SaveSchema<'a> {
    pub context: Context<'a>,
    /// The roll that follows.
    pub job: Job,
    pub roll: Roll,
}

impl SaveSchema<'_> {
    fn file(&self) -> String {
        format!("{}.schema-{}.cql", self.context.request.journal, self.job.tag())
    }
}

impl Step for SaveSchema<'_> {
    fn name(&self) -> &'static str {
        "saveSchema"
    }

    fn is_done(&self) -> bool {
        if !self.job.installs() || !self.context.covers(Check::SchemaCopy) {
            return true;
        }

        // The first snapshot comes after the file.
        self.context.run.has_saved_schema || !self.job.snapshots.is_empty()
    }

    fn next(&self) -> Result<Action, Wait> {
        self.context.on_any_node(MaintenanceTask::SaveSchema { file: self.file() })
    }

    /// With the job stored, the file keeps its name after a kill.
    fn record(&self, _: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        run.set_roll(self.job.clone(), self.roll.clone());
        Ok(Phase::Rolling)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let advice = Entry::item("Have a backup, and drivers that support the release.");
        Ok(vec![Section::new(format!("Save the schema in {}.", self.file()), [advice])])
    }
}
