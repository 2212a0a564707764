//! Runs the checks before a node is prepared or stopped.

use super::{
    bake_time, clients, effect,
    inspections::{self, INSPECT_EVERY},
    limits, progress,
};
use crate::{
    scylla::{
        cluster::{members::State, view::View},
        coverage::Check,
        stop_check::{
            self,
            verdict::{StopCode, StopReason},
        },
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{CheckReason, Reason, wait::Wait},
            roll::{Batch, Next},
        },
    },
    stored::{journal::TurnStage, request::Risk},
};

/// The work that has passed all checks.
pub(crate) enum Cleared {
    /// Prepare the first of these hosts.
    Prepare(Batch),
    Stop(Batch),
}

/// Checks the work that the roll has chosen.
pub(crate) fn clear(active: ActiveRoll<'_>, next: Next) -> Result<Cleared, Wait> {
    match next {
        Next::Prepare(batch) => {
            before_change(active, &batch)?;
            Ok(Cleared::Prepare(batch))
        }
        Next::Stop(batch) => {
            before_change(active, &batch)?;
            unless_reverted(active, batch)
        }
        Next::Refused(reasons) => Err(refusal(active.view, reasons)),
        Next::Wait | Next::Failed | Next::Done => Err(progress::wait(active)),
    }
}

fn before_change(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    // A rollback is the fix, and a request that may still arrive must be seen to its end.
    if active.context.is_rollback() || active.roll.has(TurnStage::Restarting) {
        return Ok(());
    }

    limits::check(active, batch)?;
    if !active.revives_node() {
        without_repair(active.context)?;
        clients::require_metrics(active)?;
        bake_time::before_change(active, batch)?;
    }

    limits::ask_before_last(active, batch)
}

/// A node whose file has lost the change is prepared again.
fn unless_reverted(active: ActiveRoll<'_>, batch: Batch) -> Result<Cleared, Wait> {
    let ActiveRoll { context, job, roll, .. } = active;

    let machines = inspections::before_stop(context, job, roll, &batch);
    if job.changes.is_empty() {
        inspections::require(context, machines)?;
    } else {
        inspections::require_files(context, machines)?;
    }

    match batch.iter().find(|host| effect::is_reverted(context, job, **host)) {
        Some(host) => Ok(Cleared::Prepare([*host].into())),
        None => Ok(Cleared::Stop(batch)),
    }
}

/// Holds a run while a repair may be at work.
pub(crate) fn without_repair(context: Context<'_>) -> Result<(), Wait> {
    if !context.covers(Check::Repairs) || context.accepts(Risk::EndedRepair) {
        return Ok(());
    }

    match context.view.and_then(stop_check::repairs) {
        Some(repair) => Err(Wait::held(CheckReason::RunningRepair(repair)).lasting(INSPECT_EVERY)),
        None => Ok(()),
    }
}

/// Returns the reasons of the pre-stop check as a wait.
pub(crate) fn refusal(view: &View<'_>, reasons: Vec<StopReason>) -> Wait {
    let is_whole =
        view.members.iter().all(|member| member.state == State::Up && member.unseen_by.is_empty());

    Wait::on_all(reasons.into_iter().map(|reason| Reason::StopCheck {
        is_lasting: is_whole && matches!(reason.code, StopCode::Replicas | StopCode::Voters),
        reason,
    }))
}
