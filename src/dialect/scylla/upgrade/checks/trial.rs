//! Lets the [`Clients`] and then the user's check judge a change.

use super::{clients::Clients, readiness};
use crate::{
    dialect::scylla::{
        procedure::runner::Wait,
        roll::{Batch, Fault},
    },
    model::{guidance::Notice, journal::Turn, outline::Entry},
};
use std::collections::BTreeSet;

/// Fails until the user's check is known to work, and the clients permit the change.
pub(crate) fn before_change(
    clients @ Clients { context, record, .. }: Clients<'_>,
    batch: &Batch,
) -> Result<(), Wait> {
    let is_untried =
        context.orders.check.is_some() && context.memory().is_some_and(|it| !it.has_tried_check);
    if !is_untried || record.turns.iter().any(Turn::is_touched) || !clients.stale().is_empty() {
        return clients.permit(batch);
    }
    if let Some(why) = batch.iter().find_map(|it| context.home(*it)?.check.as_ref()?.as_ref().err())
    {
        return Err(Wait::telling(Notice::Refused(vec![Entry::Item(format!(
            "No node has the change yet, but {why}"
        ))])));
    }
    let mut wait = Wait::inspecting(BTreeSet::new());
    wait.guidance.needs.checks = context.nodes(batch.iter().copied());
    Err(wait)
}

/// Whether only the user's check is left for this node.
pub(crate) fn is_check_due(
    clients @ Clients { context, view, job, .. }: Clients<'_>,
    turn: &Turn,
) -> bool {
    let pause = context.terms(job.goal).map(|it| it.pause).unwrap_or_default();
    turn.back_at.is_some_and(|it| view.age(it).abs() >= pause)
        && matches!(clients.judge(turn), Ok(None))
}

/// Returns the trial that a node must still pass. A check may take so long that the verdict before it is outdated.
pub(crate) fn of(
    clients @ Clients { context, .. }: Clients<'_>,
    turn: &Turn,
) -> Result<Option<String>, Fault> {
    if context.by_spec() {
        let of_clients = clients.judge(turn)?;
        return Ok(readiness::trial(context, clients.view, turn)?.or(of_clients));
    }
    match context.home(turn.host).and_then(|it| it.check.as_ref()) {
        Some(Err(why)) => Err(Fault { why: why.clone(), alarm: None }),
        Some(Ok(())) => Ok(None),
        None => {
            let check = context.orders.check.as_ref();
            Ok(clients.judge(turn)?.or(check.map(|_| "it is back, and your check runs".into())))
        }
    }
}
