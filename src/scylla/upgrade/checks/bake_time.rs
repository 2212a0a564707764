//! Lets the clients, the readiness probes and the user's check judge a change.

use super::{clients, readiness};
use crate::{
    scylla::{
        coverage::Check,
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{CheckReason, returning::ReturnReason, wait::Wait},
            roll::{Batch, HaltReason},
        },
    },
    stored::journal::Turn,
};
use k8s_openapi::jiff::SignedDuration;
use uuid::Uuid;

/// Returns the result of the user's check, if it has run for this observation.
fn own_check(context: Context<'_>, host: Uuid) -> Option<&Result<(), String>> {
    if context.covers(Check::UserCommand) { context.server(host)?.check.as_ref() } else { None }
}

/// Fails until the user's check is known to work, and the clients permit the change.
pub(crate) fn before_change(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let context = active.context;

    let is_untried = context.request.check.is_some() && !context.run.has_tried_check;
    if !is_untried || active.roll.is_touched() || !clients::stale(active).is_empty() {
        return clients::permit(active, batch);
    }

    for host in batch {
        if let Some(Err(error)) = own_check(context, *host) {
            return Err(Wait::refused(CheckReason::BrokenCheck(error.clone())));
        }
    }

    let mut wait = Wait::default().lasting(SignedDuration::ZERO);
    wait.needs.checks = context.nodes(batch.iter().copied());
    Err(wait)
}

/// Whether only the user's check is left for this node.
pub(crate) fn is_check_due(active: ActiveRoll<'_>, turn: &Turn) -> bool {
    let has_baked =
        turn.back_at.is_some_and(|at| active.view.age(at).abs() >= active.options.pause);
    has_baked && matches!(clients::judge(active, turn), Ok(None))
}

/// Returns the bake time that a node must still pass.
pub(crate) fn of(active: ActiveRoll<'_>, turn: &Turn) -> Result<Option<ReturnReason>, HaltReason> {
    // The user's check runs last, and may take so long that the verdict before it is outdated.
    match own_check(active.context, turn.host) {
        Some(Err(error)) => return Err(HaltReason { why: error.clone(), alarm: None }),
        Some(Ok(())) => return Ok(None),
        None => {}
    }

    let of_clients = clients::judge(active, turn)?;
    let of_probes = readiness::judge(active, turn)?;
    let of_user = active.context.request.check.is_some().then_some(ReturnReason::OwnCheck);

    Ok(of_probes.or(of_clients).or(of_user))
}
