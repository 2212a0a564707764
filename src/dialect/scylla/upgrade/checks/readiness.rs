//! Demands that a new pod is Ready. `OnDelete` switches off the same check of Kubernetes.

use crate::{
    dialect::scylla::{cluster::view::View, roll::Fault, upgrade::step::Context},
    model::journal::{Turn, TurnStage},
};
use std::time::Duration;
use uuid::Uuid;

/// Says why the pod of this host is not Ready.
pub(crate) fn failure(context: Context<'_>, host: Uuid) -> Option<&String> {
    context.input.spec.enabled_rollout()?;
    context.home(host)?.check.as_ref()?.as_ref().err()
}

/// Returns what a pod on trial lacks. Fails once `deadlines.podReady` has passed.
pub(crate) fn trial(
    context: Context<'_>,
    view: &View<'_>,
    turn: &Turn,
) -> Result<Option<String>, Fault> {
    let (TurnStage::Restarting, Some(why)) = (turn.stage, failure(context, turn.host)) else {
        return Ok(None);
    };

    let deadline = Duration::from(context.input.spec.deadlines.pod_ready);
    if turn.back_at.is_some_and(|at| view.age(at).unsigned_abs() >= deadline) {
        let why = format!("its node serves, but its pod is not Ready: {why}");
        return Err(Fault { why, alarm: None });
    }

    Ok(Some(format!("its pod is not Ready yet: {why}")))
}
