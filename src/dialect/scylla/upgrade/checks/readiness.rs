//! Demands that a new pod is Ready. `OnDelete` switches off the same check of Kubernetes.

use crate::{
    dialect::scylla::{
        roll::{Batch, Fault, lack::Lack},
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{pod::PodObstacle, wait::Wait},
        },
    },
    model::{
        coverage::Check,
        journal::{Turn, TurnStage},
    },
};
use uuid::Uuid;

/// Says why the pod of this host is not Ready. Kubernetes also gives a reason for a missing pod.
pub(crate) fn failure(context: Context<'_>, host: Uuid) -> Option<&String> {
    if !context.covers(Check::Readiness) {
        return None;
    }

    context.home(host)?.check.as_ref()?.as_ref().err()
}

/// Returns what a pod on trial lacks. Fails once its node has served for too long without that.
pub(crate) fn judge(active: ActiveRoll<'_>, turn: &Turn) -> Result<Option<Lack>, Fault> {
    let (TurnStage::Restarting, Some(why)) = (turn.stage, failure(active.context, turn.host))
    else {
        return Ok(None);
    };

    let deadline = active.context.request.ready_within;
    if turn.back_at.is_some_and(|at| active.view.age(at).abs() >= deadline) {
        let why = format!("its node serves, but its pod is not Ready: {why}");
        return Err(Fault { why, alarm: None });
    }

    Ok(Some(Lack::Readiness(why.clone())))
}

/// Fails if an unready pod has the change, or would keep the next pod from being recreated.
pub(crate) fn of_others(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let context = active.context;
    let (next_host, next) = context.first_of(batch)?;

    // A StatefulSet that cannot be read may have the default policy.
    let is_ordered = !context.input.set_of(next.rack).is_ok_and(|set| set.parallel);
    let is_cure = context.is_rollback()
        || active.roll.turns.iter().any(|turn| turn.is_suspect && turn.host == next_host);
    let outdated = active.order();

    for member in active.view.those(|member| member.host_id != next_host) {
        let host = member.host_id;
        let (Some(pod), Some(why)) = (context.node(host).cloned(), failure(context, host).cloned())
        else {
            continue;
        };

        let is_predecessor = pod.rack == next.rack && pod.ordinal < next.ordinal;
        if is_ordered && is_predecessor && active.serves(next_host) {
            return Err(Wait::held(PodObstacle::UnreadyPredecessor {
                pod,
                next: next.clone(),
                why,
            }));
        }
        if !is_cure && !outdated.contains(&host) {
            return Err(Wait::held(PodObstacle::UnreadyWithChange { pod, why }));
        }
    }

    Ok(())
}
