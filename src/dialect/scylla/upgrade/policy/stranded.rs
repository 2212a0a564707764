//! Finds the nodes that restart first, in whatever state they are.

use crate::{
    dialect::scylla::{
        roll::Batch,
        upgrade::{
            checks::effect,
            context::{ActiveRoll, Context},
        },
    },
    model::{
        journal::{Turn, TurnStage},
        observe::Service,
    },
};

/// These are nodes of a rollback, and nodes that their preparation has drained. If a restart
/// `replaces_server`, it is also another attempt for a node that has failed.
pub(crate) fn hosts(active: ActiveRoll<'_>, replaces_server: bool) -> Batch {
    let is_rollback = active.job.undoes.is_some();
    let open = || active.roll.turns.iter().filter(|turn| turn.awaits_stop());

    let mut hosts = Batch::new();
    for turn in open().filter(|turn| !active.serves(turn.host)) {
        let is_retry = replaces_server && turn.is_suspect && stays_down(active.context, turn);
        if is_rollback || is_retry || effect::is_drained(active.view, active.job, turn.host) {
            hosts.insert(turn.host);
        }
    }

    if hosts.is_empty()
        && is_rollback
        && let Some(turn) = open().find(|turn| turn.is_suspect)
    {
        hosts.insert(turn.host);
    }

    hosts
}

/// A server that a person has started may still replay its commit log.
fn stays_down(context: Context<'_>, turn: &Turn) -> bool {
    if turn.stage == TurnStage::Prepared {
        return true;
    }
    let Some(inspection) = context.inspection(turn.host) else {
        return false;
    };

    // Without a view of the service, the failure in the journal is the last word.
    matches!(inspection.service, None | Some(Service::Ended(_)))
        || inspection.mishap.as_ref().is_some_and(|failure| failure.is_crash)
}
