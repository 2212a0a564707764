//! Restarts the nodes on servers: systemd or the user's hooks restart each, and may install a release
//! meanwhile.

use super::{Restarter, preparation, restarts_first};
use crate::{
    scylla::{
        instance::{Inspection, Service},
        upgrade::{
            checks::{
                inspections::{self, INSPECT_EVERY},
                packages, preflight,
                stop::{self, Cleared},
            },
            context::ActiveRoll,
            reason::{Reason, command::CommandReason, wait::Wait},
            roll::{self, Batch, options::RollOptions},
        },
    },
    stored::{
        journal::{Action, Install, MaintenanceTask},
        request::Risk,
    },
};
use uuid::Uuid;

/// A node that ignores so many requests to stop ends the run.
const REQUESTS_MAX: u8 = 5;

pub(super) struct ServiceRestart;

impl Restarter for ServiceRestart {
    fn arrange(&self, active: ActiveRoll<'_>, options: &mut RollOptions) {
        options.restarts_first = restarts_first::on_servers(active);

        // One request installs one release, and these nodes return to different patch levels.
        if active.job.undoes.is_some() && !active.job.former_releases.is_empty() {
            options.restarts_first = options.restarts_first.pop_first().into_iter().collect();
            options.is_parallel = false;
        }
    }

    /// The approved plan has previewed every step.
    fn foresee(&self, _: ActiveRoll<'_>) -> Result<(), Wait> {
        Ok(())
    }

    fn next(&self, active: ActiveRoll<'_>) -> Result<Action, Wait> {
        let next = roll::next(active.roll, active.view, active.options);

        match stop::clear(active, next)? {
            Cleared::Prepare(batch) => {
                let (host, node) = active.context.first_of(&batch)?;
                let task = MaintenanceTask::Prepare(preparation::of(active, host)?.into());
                active.context.uncontested(Action::Maintain { node: node.clone(), task })
            }
            Cleared::Stop(batch) => restart(active, &batch),
        }
    }
}

fn restart(active: ActiveRoll<'_>, batch: &Batch) -> Result<Action, Wait> {
    let ActiveRoll { context, job, roll, .. } = active;

    require_idle_servers(active, batch)?;
    preflight::recheck(context, job, batch)?;
    for turn in roll.turns.iter().filter(|turn| batch.contains(&turn.host)) {
        if turn.requests >= REQUESTS_MAX {
            return Err(Wait::refused(CommandReason::IgnoredStop {
                node: turn.node.clone(),
                requests: REQUESTS_MAX,
            }));
        }
    }

    let (first_host, first_node) = context.first_of(batch)?;
    let mut install = None;
    if let Some(command) = job.changes.install.clone()
        && let Some(release) = packages::release_for(context, job, first_host)
    {
        install = Some(Box::new(Install { command, release }));
    }

    let nodes = batch
        .iter()
        .filter_map(|host| Some((context.node(*host)?.clone(), precondition(active, *host))))
        .collect();
    let needs_clean_stop = !active.revives_node() && !context.accepts(Risk::UncleanStop);
    let task = MaintenanceTask::Restart { nodes, install, needs_clean_stop };

    Ok(Action::Maintain { node: first_node.clone(), task })
}

/// A killed run may have left a stop under way, whose node still serves.
fn require_idle_servers(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let ActiveRoll { context, job, roll, options, .. } = active;

    // A node that restarts first may be in a start. It only needs a server on which no other stop runs.
    let restarts_first = context.nodes(options.restarts_first.iter().copied());
    let locked = restarts_first.iter().filter(|node| {
        context
            .inventory()
            .inspection(node)
            .is_none_or(|inspection| inspection.process_token.is_none())
    });
    let busy = inspections::busy(context).filter(|node| !restarts_first.contains(node));

    let reasons =
        busy.chain(locked).map(|node| Reason::Held(CommandReason::BusyServer(node.clone()).into()));
    Wait::on_all(reasons)
        .needing(inspections::before_stop(context, job, roll, batch))
        .lasting(INSPECT_EVERY)
        .into_result()
}

/// Returns the state that the server must still have at the stop.
fn precondition(active: ActiveRoll<'_>, host: Uuid) -> String {
    let must_restart_first = active.options.restarts_first.contains(&host);

    match active.context.inspection(host) {
        Some(Inspection { process_token: Some(process_token), .. }) if must_restart_first => {
            process_token.clone()
        }
        Some(Inspection { service: Some(Service::Runs(process)), .. }) => process.clone(),
        // The user's hooks show no process, and take no precondition.
        _ => String::new(),
    }
}
