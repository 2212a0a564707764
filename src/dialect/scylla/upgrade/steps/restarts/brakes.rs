//! Holds a roll back before it changes a node: for the clients, for a repair, and for the user.

use super::Restarts;
use crate::{
    dialect::scylla::{
        procedure::runner::Wait,
        roll::{Batch, terms::Preference, text},
        upgrade::{
            checks::{permission, readiness, trial},
            step::UpgradeStep as _,
        },
    },
    model::{
        guidance::Notice,
        journal::TurnStage,
        outline::Entry,
        request::{BeforeLast, Goal},
        text::counted,
    },
};

impl Restarts<'_> {
    /// Gives the terms their order, and the number of finished nodes at which the run ends.
    pub(super) fn apply_wishes(&mut self, ahead: usize) {
        let Some(run) = self.context.memory() else { return };
        self.terms.order = run
            .approved
            .as_ref()
            .and_then(|it| it.orders.get(self.name()))
            .cloned()
            .unwrap_or_default();
        // The change may be the cure of an unready pod, and OrderedReady recreates no pod after it.
        let hosts = self.record.turns.iter().map(|it| it.host);
        let mut unready: Vec<_> =
            hosts.filter(|it| readiness::failure(self.context, *it).is_some()).collect();
        unready.sort_by_key(|it| self.context.node(*it));
        self.terms.order.extend(unready);
        let (request, clients) = (&run.request, self.clients());
        let inside = self
            .view
            .those(|it| request.data_center.as_ref().is_none_or(|name| *name == it.data_center));
        let inside: Batch = inside.iter().map(|it| it.host_id).collect();
        let (all, done) = (self.record.turns.len(), self.record.in_stage(TurnStage::Done).count());
        let is_last = request.target.is_none() || matches!(self.job.goal, Goal::Release(_));
        let earlier =
            run.restarts_before(&self.job, self.context.input.journal.roll.as_ref()) + ahead;
        let limits = [
            request.stop_after.map(|it| it.saturating_sub(earlier)),
            request.stop_after.map(|it| done + it.saturating_sub(run.own_restarts)),
            (is_last && request.before_last == BeforeLast::Stop).then(|| all.saturating_sub(1)),
            request.data_center.as_ref().map(|_| {
                self.record
                    .turns
                    .iter()
                    .filter(|it| it.stage == TurnStage::Done || inside.contains(&it.host))
                    .count()
            }),
        ];
        self.terms.preference = Preference {
            inside,
            stale: clients.stale(),
            first: request.first,
            busy: clients.busy(),
        };
        self.terms.limit =
            limits.into_iter().flatten().filter(|it| *it < all).min().unwrap_or(usize::MAX);
    }

    pub(super) fn release_brakes(&self, batch: &Batch) -> Result<(), Wait> {
        let (context, done) = (self.context, self.record.in_stage(TurnStage::Done).count());
        let Some(run) = context.memory().filter(|_| !context.is_rollback()) else { return Ok(()) };
        // A request that may still arrive must be seen to its end.
        if self.record.in_stage(TurnStage::Restarting).next().is_some() {
            return Ok(());
        }
        if let Some(host) = batch
            .difference(&self.terms.preference.inside)
            .next()
            .filter(|_| done < self.terms.limit)
        {
            let why = format!(
                "{} has failed, so it must go first. It is outside of --data-center.",
                self.view.name(*host)
            );
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(why)])));
        } else if done >= self.terms.limit && !self.is_urgent() {
            return Err(Wait::telling(Notice::Paused(format!(
                "The run ends as you have asked, with the change on {}. To go on, run this command with a wider limit, or without --stop-after, --stop-before-last and --data-center.",
                counted(done, "node")
            ))));
        }
        if !self.is_urgent() {
            permission::without_repair(context)?;
            if context.by_spec() {
                self.clients().find()?;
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
