//! Holds a roll on machines back before it changes a node: for the clients, for a repair, and for the user.

use super::Restarts;
use crate::{
    dialect::scylla::{
        gate,
        procedure::runner::Wait,
        roll::{Batch, terms::Preference, text},
        upgrade::{effect::INSPECT_EVERY, step::UpgradeStep as _, trial},
    },
    model::{
        guidance::Notice,
        journal::TurnStage,
        outline::Entry,
        request::{BeforeLast, Goal, Risk},
        text::counted,
    },
};

impl Restarts<'_> {
    /// Gives the terms the approved order, and the number of nodes after which the last roll of the run stops.
    pub(super) fn apply_wishes(&mut self) {
        let Some(run) = self.context.run() else { return };
        self.terms.order = run
            .approved
            .as_ref()
            .and_then(|it| it.orders.get(self.name()))
            .cloned()
            .unwrap_or_default();
        let clients = self.clients();
        self.terms.preference =
            Preference { stale: clients.stale(), busy: clients.busy(), ..Preference::default() };
        if run.request.target.is_none() || matches!(self.job.goal, Goal::Release(_)) {
            let all = self.record.turns.len();
            let but_last =
                (run.request.before_last == BeforeLast::Stop).then(|| all.saturating_sub(1));
            self.terms.limit = run
                .request
                .stop_after
                .into_iter()
                .chain(but_last)
                .filter(|it| *it < all)
                .min()
                .unwrap_or(usize::MAX);
        }
    }

    pub(super) fn release_brakes(&self, batch: &Batch) -> Result<(), Wait> {
        let (context, done) = (self.context, self.record.in_stage(TurnStage::Done).count());
        let Some(run) = context.run().filter(|_| !context.is_rollback()) else { return Ok(()) };
        // A request that may still arrive must be seen to its end.
        if self.record.in_stage(TurnStage::Restarting).next().is_some() {
            return Ok(());
        }
        if done >= self.terms.limit {
            return Err(Wait::telling(Notice::Paused(format!(
                "The run ends as you have asked, with the change on {}. To go on, run this \
                 command with a higher --stop-after, or without --stop-after and \
                 --stop-before-last.",
                counted(done, "node")
            ))));
        }
        if !self.is_urgent() {
            if let Some(why) =
                gate::repairs(self.view).filter(|_| !context.accepts(Risk::EndedRepair))
            {
                let why = format!(
                    "{why} Give --wait the time that it needs, or add --accept {}.",
                    Risk::EndedRepair.name()
                );
                return Err(
                    Wait::telling(Notice::Held(vec![Entry::Item(why)])).lasting(INSPECT_EVERY)
                );
            }
            trial::before_change(self.clients(), batch)?;
        }
        let asks = run.request.before_last == BeforeLast::Ask
            && matches!(self.job.goal, Goal::Release(_))
            && self.record.ends_with(batch)
            && run.approved.as_ref().is_some_and(|it| !it.has_last);
        text::end_of_the_way_back(self.job.goal, self.view, batch)
            .filter(|_| asks)
            .map_or(Ok(()), |it| Err(Wait::telling(Notice::AskLast(it))))
    }
}
