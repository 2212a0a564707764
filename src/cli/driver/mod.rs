//! Drives the engine from a terminal, for `upgrade`, `roll`, `move-topology` and `recover`.
//!
//! The one loop reconciles, shows the plan to a [`Procedure`], and has the site read what the plan needs. A
//! procedure prints, asks, and chooses the exit code. It decides no action.

pub(super) mod commands;
pub(super) mod console;
pub(super) mod recovery;
pub(super) mod roll;
mod setback;
pub(super) mod topology;
mod waits;

use super::check::ssh::Warnings;
use crate::{
    engine::reconcile::{Operator, Reconciled},
    model::{blocker::Blocker, error::Error, outline::Entry, plan::Plan, unique},
    platform::machines::site::{Halt, Site},
};
use console::Console;
use std::time::Duration;

/// Exit codes.
pub(super) const FORBIDDEN: u8 = 1;
pub(super) const STOPPED: u8 = 2;
pub(super) const NOT_CONFIRMED: u8 = 3;

pub(super) trait Procedure<S: Site> {
    /// The exit code if another run holds the lock from the start.
    const LOCKED_OUT: u8 = FORBIDDEN;

    /// Whether [`Self::leave`] also runs after Ctrl-C.
    const EXPLAINS_INTERRUPTS: bool = false;

    /// Has the last word, however the command ends.
    fn leave(&mut self, _: &mut S, _: &Console, _is_interrupted: bool) {}

    /// Tells the person about one reconcile. Returns the exit code if the command ends.
    async fn show(
        &mut self,
        plan: &Plan,
        site: &mut S,
        console: &mut Console,
    ) -> Result<Option<u8>, Error>;
}

/// Returns the exit code. `warnings` has the failures of ssh that the person has seen.
pub(super) async fn drive<S: Site, P: Procedure<S>>(
    site: &mut S,
    mut procedure: P,
    mut console: Console,
    warnings: Warnings,
) -> Result<u8, Error> {
    let listens = P::EXPLAINS_INTERRUPTS && console.has_input;
    // To the cluster, an interrupt is a kill.
    let (result, is_interrupted) = tokio::select! {
        biased;
        Some(code) = console::interrupt(), if listens => (Ok(code), true),
        result = Box::pin(repeat(site, &mut procedure, &mut console, warnings)) => (result, false),
    };
    procedure.leave(site, &console, is_interrupted);
    result
}

async fn repeat<S: Site, P: Procedure<S>>(
    site: &mut S,
    procedure: &mut P,
    console: &mut Console,
    mut warnings: Warnings,
) -> Result<u8, Error> {
    let (mut operator, mut ready, mut has_acted) =
        (Operator::default(), Box::pin(site.lock()).await, false);
    loop {
        match ready {
            Ok(()) => {}
            Err(Halt::Error(error)) => return Err(error),
            Err(Halt::Locked(why)) => {
                console.refuse(has_acted, vec![Entry::Item(why)]);
                return Ok(if has_acted { STOPPED } else { P::LOCKED_OUT });
            }
        }
        let plan = match Box::pin(operator.reconcile(site, &unique::id().to_string())).await {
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
        } else if let Some(code) = Box::pin(procedure.show(&plan, site, console)).await? {
            return Ok(code);
        }
        for line in warnings.unseen(site.failing_routes().into_iter()) {
            console.events.say(line);
        }
        let pause =
            Duration::try_from(plan.reconcile_at.duration_since(site.now())).unwrap_or_default();
        ready = Box::pin(site.refresh(&plan.report.guidance.needs, pause)).await;
    }
}
