//! Deletes the snapshots of an upgrade once every node runs the new release. No rollback restores them.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    observation::NodeName,
    scylla::upgrade::{context::Context, reason::wait::Wait, wording::roll_plan::end_of_snapshot},
    stored::journal::{Action, MaintenanceTask, RunState},
    text::outline::Section,
};

/// It is the last step, so it acts only after all checks of the run have passed.
pub(crate) struct DeleteSnapshots<'a> {
    pub context: Context<'a>,
}

impl DeleteSnapshots<'_> {
    /// Returns the next node with a snapshot to delete, and the tag of that snapshot.
    fn due(&self) -> Option<(&NodeName, &String)> {
        let context = self.context;
        let has_one_release = context.releases().min() == context.releases().max();
        if context.is_rollback() || !has_one_release || !context.every_member_answers() {
            return None;
        }

        context.run.expiring_snapshots.iter().find_map(|(tag, snapshot)| {
            Some((snapshot.hosts.iter().find_map(|host| context.node(*host))?, tag))
        })
    }
}

impl Step for DeleteSnapshots<'_> {
    fn name(&self) -> &'static str {
        "deleteSnapshots"
    }

    fn is_done(&self) -> bool {
        self.due().is_none()
    }

    fn next(&self) -> Result<Action, Wait> {
        let (node, tag) = self.due().ok_or_else(Wait::default)?;
        let task = MaintenanceTask::DeleteSnapshot { tag: tag.clone() };

        Ok(Action::Maintain { node: node.clone(), task })
    }

    fn record(&self, _: &Result<Action, Wait>, _: &mut RunState) -> Result<Phase, Wait> {
        Ok(Phase::Rolling)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let tags = self.context.run.expiring_snapshots.keys();
        Ok(tags
            .map(|tag| Section::text(format!("At the end, {}.", end_of_snapshot(tag))))
            .collect())
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }
}
