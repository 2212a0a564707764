//! Checks the move of the topology by its result.

use super::{
    step::{Consent, Step},
    views,
};
use crate::{
    crd::Phase,
    scylla::{
        coverage::Check,
        upgrade::{
            checks::preconditions,
            context::Context,
            reason::{CheckReason, wait::Wait},
        },
    },
    stored::{
        journal::{Action, Comparison, MaintenanceTask, RunState},
        request::Risk,
    },
};

pub(crate) struct CompareMetadata<'a> {
    pub context: Context<'a>,
}

impl Step for CompareMetadata<'_> {
    fn name(&self) -> &'static str {
        "compareMetadata"
    }

    fn is_done(&self) -> bool {
        let context = self.context;
        if context.postpones_move() || context.request.is_dry_run {
            return true;
        }

        match context.run.migration.comparison {
            Some(Comparison::Due) => false,
            Some(Comparison::Differs(_)) => {
                !context.covers(Check::Metadata) || context.accepts(Risk::ChangedRoles)
            }
            // The move cannot be undone, so unread tables are only named as not covered.
            Some(Comparison::Same | Comparison::Unread(_)) | None => true,
        }
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        if let Some(difference @ Comparison::Differs(_)) = &context.run.migration.comparison {
            return Err(Wait::refused(CheckReason::ChangedMetadata(difference.clone())));
        }

        views::await_move(context)?;

        // It must stay the same action while it runs.
        let node =
            context.all_nodes().pop_first().ok_or_else(|| preconditions::unfinished(context))?;
        Ok(Action::Maintain { node, task: MaintenanceTask::CompareMetadata })
    }

    fn record(&self, _: &Result<Action, Wait>, _: &mut RunState) -> Result<Phase, Wait> {
        Ok(Phase::Synchronizing)
    }

    fn consent(&self) -> Consent {
        Consent::Needless
    }
}
