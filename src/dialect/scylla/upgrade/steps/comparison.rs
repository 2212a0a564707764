//! Checks the move of the topology by its result.

use super::{topology, views};
use crate::{
    dialect::scylla::{
        procedure::runner::{Step, Task, Wait},
        upgrade::step::{Consent, Context, UpgradeStep},
    },
    model::{
        crd::Phase,
        guidance::{Guidance, Notice},
        journal::{Action, Advance, Comparison, Journal, MaintenanceTask},
        outline::{Entry, Section},
        request::Risk,
    },
};

pub(crate) struct Compare<'a>(pub Context<'a>);

impl Step for Compare<'_> {
    /// A difference holds only a command back, which may install a release next. A spec reports it.
    fn is_done(&self) -> bool {
        match self.0.input.journal.comparison {
            _ if self.0.postpones_move() || self.0.orders.is_dry_run => true,
            Some(Comparison::Due) => false,
            Some(Comparison::Differs(_)) => self.0.by_spec() || self.0.accepts(Risk::ChangedRoles),
            _ => true,
        }
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        if let Some(text) = self.0.input.journal.comparison.as_ref().and_then(Comparison::text) {
            let way = format!(
                "Restore what you need in cqlsh. To go on with a difference, add --accept {}.",
                Risk::ChangedRoles.name()
            );
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(text), Entry::Item(way)])));
        }
        views::await_move(self.0)?;
        // It must stay the same action while it runs.
        let node = self.0.all_nodes().pop_first().ok_or_else(|| topology::following(self.0))?;
        Ok(Action::Maintain { node, task: MaintenanceTask::CompareMetadata }.into())
    }
}

impl UpgradeStep for Compare<'_> {
    fn name(&self) -> &'static str {
        "compareMetadata"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        Ok(Vec::new())
    }

    fn consent(&self) -> Consent {
        Consent::Needless
    }

    fn record(&self, _: Option<&Action>, _: &mut Journal, _: &mut Guidance) -> Result<Phase, Wait> {
        Ok(Phase::Synchronizing)
    }
}
