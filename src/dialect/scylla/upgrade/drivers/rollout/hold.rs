//! Holds a rollout of scylla-operator. That goes on only while every pod is Ready, and a pod with our readiness gate
//! is Ready only once we have admitted it.

use super::drift::parsed;
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::runner::Wait,
        roll::Batch,
        upgrade::{checks::permission, step::Context, steps::restarts::Restarts},
    },
    model::{
        blocker::Blocker,
        journal::{Action, MaintenanceTask, TurnStage},
        observe::{Home, PodName},
        plan::Plan,
        request::Target,
    },
};

fn admission(input: &PlanInput<'_>, node: &PodName) -> Option<Action> {
    let is_held = input.observed.reach.hosting.homes.get(node)?.is_admitted == Some(false);
    let task = MaintenanceTask::Admit { uid: input.pod(node)?.uid.clone() };
    is_held.then(|| Action::Maintain { node: node.clone(), task })
}

/// Admits a pod that brings no newer release, whatever the plan waits for. A join or a recovery may need it Ready.
pub(in crate::dialect::scylla) fn admit(input: &PlanInput<'_>, plan: &mut Plan) {
    let homes = &input.observed.reach.hosting.homes;
    let release = |it: &Home| parsed(it.image.release.as_ref()).map(Target::release);
    // A missing pod may be the last one with the former release.
    let former = plan
        .journal
        .rollout
        .as_ref()
        .and_then(|it| it.job.as_ref()?.former_release.as_ref()?.parse().ok());
    let is_whole = input.observed.nodes.keys().all(|it| homes.get(it).and_then(release).is_some());
    let oldest =
        homes.values().filter_map(release).chain(if is_whole { None } else { former }).min();
    let mut free = homes.iter().filter(|it| {
        release(it.1) <= oldest || !it.1.is_managed || input.spec.enabled_rollout().is_none()
    });
    if plan.actions.is_empty() {
        plan.actions.extend(free.find_map(|it| admission(input, it.0)));
    }
}

/// Admits a pod that has passed its trial. The last of them lets scylla-operator stop the next one.
pub(super) fn next(context: Context<'_>, roll: &Restarts<'_>) -> Result<Action, Wait> {
    let done = roll.record.in_stage(TurnStage::Done);
    let mut held: Vec<_> =
        done.filter_map(|it| admission(context.input, context.node(it.host)?)).collect();
    let wait = roll.waiting();
    let is_trying = roll
        .record
        .turns
        .iter()
        .any(|it| matches!(it.stage, TurnStage::Restarting | TurnStage::Failed));
    match held.pop() {
        Some(action) if !held.is_empty() => Ok(action),
        _ if is_trying => Err(wait),
        Some(action) => {
            let left: Batch = roll.record.in_stage(TurnStage::Waiting).map(|it| it.host).collect();
            if left.len() == 1 {
                roll.approved(&left)?;
            }
            permission::permit_roll(context).map(|()| action)
        }
        None => Err(Wait::on([Blocker::RolloutWaits {
            why: "scylla-operator to replace the next pod".into(),
        }])),
    }
}
