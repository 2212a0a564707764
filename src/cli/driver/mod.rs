//! Drives the engine from a terminal, for `upgrade`, `roll` and `recover`.
//!
//! The one loop reconciles, shows the plan to a [`Procedure`], and has the site read what the plan needs. A
//! procedure prints, asks, and chooses the exit code. It decides no action.

pub(super) mod abandon;
pub(super) mod commands;
pub(super) mod console;
pub(super) mod end;
pub(super) mod inherited;
pub(super) mod roll;
pub(super) mod topology;
pub(super) mod waits;

use super::connection::ssh::Warnings;
use crate::{
    error::Error,
    plan::{Plan, blocker::Blocker},
    reconcile::operator::{Operator, Reconciled},
    servers::{
        platform::{RunError, ServerPlatform},
        progress::{End, Outcome},
    },
    text::outline::Entry,
    unique,
};
use console::Console;
use end::STOPPED;
use std::time::Duration;

pub(super) trait Procedure<S: ServerPlatform> {
    /// The exit code if another run holds the lock from the start.
    const LOCKED_OUT: u8 = 1;

    /// Has the last word, however the command ends.
    fn leave(&mut self, _: &mut S, _: &Console, _is_interrupted: bool) {}

    /// Tells the person about one reconcile. Returns the result if the command ends.
    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut S,
        console: &mut Console,
    ) -> Result<Option<End>, Error>;
}

/// `warnings` has the failures of ssh that the person has seen.
pub(super) async fn drive<S: ServerPlatform, P: Procedure<S>>(
    platform: &mut S,
    mut procedure: P,
    mut console: Console,
    warnings: Warnings,
) -> Result<End, Error> {
    let last_words = console.listen();
    let listens = console.has_input;
    let (result, is_interrupted) = tokio::select! {
        biased;
        Some(end) = end::interrupt(), if listens => (Ok(end), true),
        result = Box::pin(repeat(platform, &mut procedure, &mut console, warnings)) => (result, false),
    };
    let outcome = result.as_ref().map_or(Outcome::Error, |it| it.outcome);
    let reason = last_words().filter(|_| matches!(outcome, Outcome::Halted | Outcome::Stopped));
    // After another run, this one knows nothing that is worth telling.
    if outcome != Outcome::OtherRun {
        procedure.leave(platform, &console, is_interrupted);
    }
    if !matches!(outcome, Outcome::OtherRun | Outcome::Interrupted) {
        Box::pin(platform.close(reason)).await;
    }
    result
}

async fn repeat<S: ServerPlatform, P: Procedure<S>>(
    platform: &mut S,
    procedure: &mut P,
    console: &mut Console,
    mut warnings: Warnings,
) -> Result<End, Error> {
    let (mut operator, mut ready, mut has_acted) =
        (Operator::default(), Box::pin(platform.lock()).await, false);
    loop {
        match ready {
            Ok(()) => {}
            Err(RunError::Error(error)) => return Err(error),
            Err(RunError::Locked(why)) => {
                console.yield_to(why);
                return Ok(Outcome::OtherRun.with_code(if has_acted {
                    STOPPED.exit_code
                } else {
                    P::LOCKED_OUT
                }));
            }
        }
        let plan = match Box::pin(operator.reconcile(platform, &unique::id().to_string())).await {
            Ok(Reconciled::Planned(plan, _)) => plan,
            Ok(_) => return Err(Error::failure("the journal has changed; run the command again")),
            Err(why) => {
                console.refuse(true, vec![Entry::item(why.reason())]);
                return Ok(STOPPED);
            }
        };
        has_acted |= !plan.actions.is_empty();
        if let Some(why @ Blocker::ChangeReverted { .. }) = plan.report.blockers.first() {
            console.refuse(true, vec![Entry::Item(why.to_string())]);
            return Ok(STOPPED);
        } else if let Some(end) = Box::pin(procedure.show(&plan, platform, console)).await? {
            return Ok(end);
        }
        for line in warnings.unseen(platform.failing_routes().into_iter()) {
            console.events.say(line);
        }
        let pause = Duration::try_from(plan.reconcile_at.duration_since(platform.now()))
            .unwrap_or_default();
        ready = Box::pin(platform.refresh(&plan.report.needs, pause)).await;
    }
}
