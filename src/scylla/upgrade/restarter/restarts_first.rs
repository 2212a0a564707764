//! Finds the nodes that restart first, in whatever state they are.

use crate::{
    scylla::{
        cluster::members::State,
        facts::states::Mode,
        instance::Service,
        upgrade::{
            checks::{effect, readiness},
            context::{ActiveRoll, Context},
            roll::Batch,
        },
    },
    stored::{
        journal::{Turn, TurnStage},
        request::Risk,
    },
};
use uuid::Uuid;

fn open_turns(active: ActiveRoll<'_>) -> impl Iterator<Item = &Turn> {
    active.roll.turns.iter().filter(|turn| turn.awaits_stop())
}

pub(crate) fn on_servers(active: ActiveRoll<'_>) -> Batch {
    let hosts = down(active, active.job.installs(), |host| needs_fix_on_server(active, host));
    if hosts.is_empty() { suspect_of_rollback(active).into_iter().collect() } else { hosts }
}

/// Returns one host at most, because pods stop one at a time.
pub(crate) fn in_pods(active: ActiveRoll<'_>) -> Batch {
    let context = active.context;
    let has_failed =
        |host| context.node(host).is_some_and(|pod| readiness::has_failed(context, pod));

    let mut outdated = &down(active, true, has_failed) & &active.job.chosen;
    outdated
        .retain(|host| !context.node(*host).is_some_and(|pod| readiness::is_emptied(context, pod)));

    // With `OrderedReady`, a pod returns only once those before it are Ready.
    if let Some(first) = outdated.into_iter().min_by_key(|host| context.node(*host)) {
        return [first].into();
    }

    // No Ready pod stops before those that are not Ready.
    let first_unready = active.options.preference.unready.first();
    let suspect = suspect_of_rollback(active).filter(|host| active.job.chosen.contains(host));
    suspect.into_iter().filter(|host| first_unready.is_none_or(|first| first == host)).collect()
}

/// Returns the nodes that do not serve, and that the change may fix: in a rollback, after a
/// preparation that has drained them, or by the rule of their platform. If a restart
/// `replaces_server`, it is also another attempt for a node that has failed.
fn down(active: ActiveRoll<'_>, replaces_server: bool, needs_fix: impl Fn(Uuid) -> bool) -> Batch {
    let is_rollback = active.job.undoes.is_some();

    let mut hosts = Batch::new();
    for turn in open_turns(active).filter(|turn| !active.serves(turn.host)) {
        let is_retry = replaces_server && turn.is_suspect && stays_down(active.context, turn);
        if is_rollback
            || is_retry
            || effect::is_drained(active.view, active.job, turn.host)
            || needs_fix(turn.host)
        {
            hosts.insert(turn.host);
        }
    }

    hosts
}

/// Returns a node that serves, and has failed with the change that this roll undoes.
fn suspect_of_rollback(active: ActiveRoll<'_>) -> Option<Uuid> {
    active.job.undoes?;
    open_turns(active).find(|turn| turn.is_suspect).map(|turn| turn.host)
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
        || inspection.start_failure.as_ref().is_some_and(|failure| failure.is_crash)
}

/// A failed server gets a change. Somebody may have stopped or drained another one on purpose, so
/// that one restarts only if the user names it.
fn needs_fix_on_server(active: ActiveRoll<'_>, host: Uuid) -> bool {
    let ActiveRoll { context, view, job, .. } = active;
    let (Some(member), Some(inspection)) = (view.member(host), context.inspection(host)) else {
        return false;
    };

    // The person must have read in the plan that this node is down.
    let is_shown = context.run.approved_plan.as_ref().is_none_or(|plan| plan.down.contains(&host));
    if !is_shown || matches!(member.state, State::Joining | State::Excluded) {
        return false;
    }

    let has_failed = effect::has_failed_server(context, host);
    if job.installs() {
        // Neither a snapshot nor the former packages are kept for a node that is down.
        return has_failed && context.accepts(Risk::NoRollback);
    }

    let is_stopped =
        matches!(inspection.service, Some(Service::Ended(_))) || member.mode == Some(Mode::Drained);
    let is_named = job.chosen.contains(&host);
    (has_failed && (is_named || !job.changes.is_empty())) || (is_stopped && is_named)
}
