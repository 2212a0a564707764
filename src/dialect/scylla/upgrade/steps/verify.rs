//! The last step: one observation must show all effects together. An effect that has gone opens its step again.

use crate::{
    dialect::scylla::{
        procedure::{
            runner,
            runner::{Step, Task, Wait},
        },
        roll,
        upgrade::{
            checks::effect,
            step::{Consent, Context, UpgradeStep},
        },
    },
    model::{
        crd::Phase,
        guidance::{Guidance, Notice},
        journal::{Action, Advance, Journal},
        outline::{Entry, Section},
        request::Goal,
    },
};

pub(crate) struct Verify<'a>(pub Context<'a>);

impl Verify<'_> {
    fn check(&self) -> Result<(), Wait> {
        let context = self.0;
        match context.memory().filter(|_| !context.by_spec()) {
            Some(run) if !run.request.is_upgrade => self.check_roll(),
            // A run that has changed nothing needs no access to the machines.
            Some(run) if !run.is_open => Ok(()),
            _ => runner::reread(context.input, context.all_nodes()),
        }
    }

    fn check_roll(&self) -> Result<(), Wait> {
        let (context, job) = (self.0, effect::wanted(self.0, Goal::Restart));
        if context.is_rollback()
            && context
                .memory()
                .and_then(|it| it.job.as_ref())
                .is_none_or(|it| it.began_at != job.began_at)
        {
            return Ok(());
        }
        let turns = || context.input.journal.roll.iter().flat_map(|it| &it.turns);
        if !job.changes.settings.is_empty() {
            runner::reread(context.input, context.nodes(turns().map(|it| it.host)))?;
        }
        let unread = turns().filter(|it| {
            context.view.is_none_or(|view| {
                roll::process(view, it.host).is_none()
                    || effect::of(context, view, &job, it).is_unread
            })
        });
        let reasons: Vec<_> = unread
            .map(|it| {
                Entry::Item(format!(
                    "{} has had its restart, and cannot be read now. Bring it back.",
                    it.node
                ))
            })
            .collect();
        if reasons.is_empty() {
            Ok(())
        } else {
            Err(Wait::telling(Notice::Held(reasons)).lasting(effect::INSPECT_EVERY))
        }
    }
}

impl Step for Verify<'_> {
    fn is_done(&self) -> bool {
        self.check().is_ok()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        self.check().and(Err(Wait::on([])))
    }
}

impl UpgradeStep for Verify<'_> {
    fn name(&self) -> &'static str {
        "verify"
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
