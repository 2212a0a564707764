//! Drives the reconciles from a terminal, for `upgrade`, `roll` and `recover`.
//!
//! The one loop reconciles, shows the plan to a [`Procedure`], and has the platform read what the plan needs. A
//! procedure prints, asks, and chooses the exit code. It decides no action.

pub(super) mod abandon;
pub(super) mod console;
mod diagnoses;
pub(super) mod end;
pub(super) mod inherited;
pub(super) mod roll;
pub(super) mod topology;
pub(super) mod waits;

use super::connection::ssh::Warnings;
use crate::{
    error::Error,
    plan::{Plan, blocker::Blocker},
    servers::{
        platform::{RunError, ServerPlatform},
        progress::{End, Outcome},
        reconcile,
    },
    stored::journal::Journal,
    text::outline::Entry,
};
use console::Console;
use diagnoses::Diagnoses;
use end::STOPPED;
use std::time::Duration;

pub(super) trait Procedure {
    /// The exit code if another run holds the lock from the start.
    const LOCKED_OUT: u8 = 1;

    /// Prints the last messages, however the command ends.
    fn leave(&mut self, _: Option<&Journal>, _: &Console, _is_interrupted: bool) {}

    /// Tells the person about one reconcile. Returns the result if the command ends.
    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error>;
}

/// `warnings` has the failures of ssh that the person has seen.
pub(super) async fn drive(
    platform: &mut impl ServerPlatform,
    mut procedure: impl Procedure,
    mut console: Console,
    warnings: Warnings,
) -> Result<End, Error> {
    let last_message = console.listen();
    let has_input = console.has_input;

    let result = tokio::select! {
        biased;
        Some(end) = end::interrupt(), if has_input => Ok(end),
        result = Box::pin(repeat(platform, &mut procedure, &mut console, warnings)) => result,
    };

    // After another run, this one knows nothing that is worth telling or storing.
    let outcome = result.as_ref().map_or(Outcome::Error, |end| end.outcome);
    if outcome == Outcome::OtherRun {
        return result;
    }

    let halt = match outcome {
        Outcome::Halted | Outcome::Stopped => last_message(),
        _ => None,
    };
    let is_interrupted = outcome == Outcome::Interrupted;
    let journal = platform.journal();

    procedure.leave(journal.state(), &console, is_interrupted);
    if !is_interrupted {
        Box::pin(journal.store.close(halt)).await;
    }
    result
}

async fn repeat<P: Procedure>(
    platform: &mut impl ServerPlatform,
    procedure: &mut P,
    console: &mut Console,
    mut warnings: Warnings,
) -> Result<End, Error> {
    let mut locked_out_code = P::LOCKED_OUT;
    let mut diagnoses = Diagnoses::default();

    if let Err(error) = Box::pin(platform.lock()).await {
        return give_up(error, console, locked_out_code);
    }

    loop {
        let plan = match Box::pin(reconcile::once(platform)).await {
            Ok(plan) => plan,
            Err(why) => {
                console.refuse(true, vec![Entry::item(why.reason())]);
                return Ok(STOPPED);
            }
        };
        if !plan.actions.is_empty() {
            locked_out_code = STOPPED.exit_code;
        }

        if let Some(why @ Blocker::ChangeReverted { .. }) = plan.report.blockers.first() {
            console.refuse(true, vec![Entry::Item(why.to_string())]);
            return Ok(STOPPED);
        }
        if let Some(end) = Box::pin(procedure.show(&plan, platform, console)).await? {
            return Ok(end);
        }
        for line in warnings.unseen(platform.failing_routes().into_iter()) {
            console.events.say(line);
        }

        Box::pin(diagnoses.show(&console.events, &plan, platform)).await;

        let until_next = plan.reconcile_at.duration_since(platform.now());
        let pause = Duration::try_from(until_next).unwrap_or(Duration::ZERO);
        if let Err(error) = Box::pin(platform.refresh(&plan.report.needs, pause)).await {
            return give_up(error, console, locked_out_code);
        }
    }
}

fn give_up(error: RunError, console: &Console, locked_out_code: u8) -> Result<End, Error> {
    match error {
        RunError::Error(error) => Err(error),
        RunError::Locked(why) => {
            console.yield_to(why);
            Ok(Outcome::OtherRun.with_code(locked_out_code))
        }
    }
}
