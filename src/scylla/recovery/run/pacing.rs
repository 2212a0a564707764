//! Says when a task that shows no effect is repeated. A task that must run only once is marked as done
//! before it begins, so no step returns it again.

use super::{context::Context, progress, waits::running};
use crate::{
    observation::NodeName,
    plan::{RECONCILE_EVERY, blocker::Blocker},
    scylla::{input::PlanInput, upgrade::Wait},
    stored::journal::{Action, Advance, DatabaseTask},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// If a task shows no effect, it is repeated after this time. Each task may be carried out twice.
const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// The time after which a request to remove a host is repeated while the node seems to work on it. A
/// removal may take hours. Meanwhile, the node refuses each repeated request and logs it.
const REPEAT_REMOVAL_AFTER: SignedDuration = SignedDuration::from_mins(5);

/// The same for a task that has failed, or that asks how far a long one is.
pub(super) const ASK_AGAIN_AFTER: SignedDuration = SignedDuration::from_secs(3);

/// For each question about a load, the nodes walk through the folders of their snapshots.
const ASK_FOR_LOAD_AFTER: SignedDuration = SignedDuration::from_secs(10);

pub(super) fn action(node: &NodeName, task: &DatabaseTask) -> Action {
    Action::RecoverDatabase { node: node.clone(), task: task.clone() }
}

/// Fails with `meanwhile` until this time has passed since the last attempt.
pub(super) fn pause(
    now: Timestamp,
    last_attempt: Option<Timestamp>,
    pause: SignedDuration,
    meanwhile: Wait,
) -> Result<(), Wait> {
    match last_attempt.map(|at| now.duration_since(at)) {
        Some(age) if age < pause => Err(meanwhile.lasting((pause - age).min(RECONCILE_EVERY))),
        _ => Ok(()),
    }
}

/// Returns the action for a task, unless its last attempt may still show an effect.
pub(super) fn paced(
    context: Context<'_>,
    node: &NodeName,
    task: &DatabaseTask,
    advance: Option<&Advance>,
) -> Result<Action, Wait> {
    let Context { input, state } = context;
    let action = action(node, task);
    let failure =
        input.state.known.failed_action.as_ref().filter(|failed| failed.action == action.request());

    let repeat_after = match task {
        DatabaseTask::RemoveHost { .. } if !is_idle(input, node) => REPEAT_REMOVAL_AFTER,
        DatabaseTask::Exclude { .. } if failure.is_some() => ASK_AGAIN_AFTER,
        // Another writer has reverted it.
        DatabaseTask::Configure { .. }
            if failure.is_none() && input.state.times_made(&action) > 0 =>
        {
            SignedDuration::ZERO
        }
        DatabaseTask::Load { .. } => ASK_FOR_LOAD_AFTER,
        _ if failure.is_some_and(|failed| failed.is_running) => ASK_AGAIN_AFTER,
        _ => REPEAT_AFTER,
    };
    let meanwhile = match failure {
        Some(failed) if !failed.is_running => {
            Wait::on(Blocker::NotDone { action: action.clone(), why: failed.error.clone() })
        }
        _ => running(progress::described(context, &action.to_string(), advance)),
    };

    let last = state.last.as_ref().filter(|last| last.node == *node && last.task == *task);
    pause(input.now, last.map(|last| last.at), repeat_after, meanwhile)?;
    Ok(action)
}

/// Whether the node reports that no host is leaving and no repair runs. A request to remove a host
/// was then refused, or has never reached the node.
fn is_idle(input: &PlanInput<'_>, name: &NodeName) -> bool {
    let node = input.fresh_node(name);
    node.is_some_and(|node| node.under_way.is_empty())
}
