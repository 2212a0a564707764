//! Pauses, resumes, cancels and retries a run.

use super::{Change, ChangeRefusal, Upgrade, command};
use crate::{crd::Phase, reconcile::database::profile};
use serde_json::{Value, json};

pub(super) fn pause(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    if upgrade.object.spec.paused {
        return Err(ChangeRefusal::Already(format!(
            "{} is paused already; to continue: {}",
            upgrade.name,
            command(upgrade.object, "resume")
        )));
    }
    let nodes_go_on = matches!(upgrade.phase, Phase::Forming | Phase::Synchronizing);
    let begun = if nodes_go_on {
        "The nodes finish the upgrade by themselves: a pause does not stop them."
    } else {
        "An action that is in progress, such as the restart of a pod, still finishes."
    };
    Ok(change(
        upgrade,
        "pause the upgrade",
        vec![
            "The operator starts no new action. It keeps watching the cluster, but does not detect \
             stalls or plan a recovery."
                .into(),
            begun.into(),
            format!("To continue: {}", command(upgrade.object, "resume")),
        ],
        vec![json!({"paused": true})],
    ))
}

pub(super) fn resume(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    if !upgrade.object.spec.paused {
        return Err(ChangeRefusal::Already(format!(
            "{} is not paused: {}",
            upgrade.name,
            upgrade.situation()
        )));
    }
    Ok(change(
        upgrade,
        "resume the upgrade",
        vec!["The operator continues where it stopped.".into()],
        vec![json!({"paused": false})],
    ))
}

pub(super) fn cancel(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    let spec = &upgrade.object.spec;
    if upgrade.only_goes_forward() {
        return Err(ChangeRefusal::NotNow(format!(
            "{} cannot be cancelled, because it has passed its point of no return: {}",
            upgrade.name,
            upgrade.situation()
        )));
    }
    if upgrade.status.journal.as_ref().is_some_and(|it| it.rolls_out()) {
        return Err(ChangeRefusal::NotNow(format!(
            "a revert of its commit undoes a rollout. To hold it meanwhile: {}",
            command(upgrade.object, "pause")
        )));
    }
    if spec.cancel {
        return Err(ChangeRefusal::Already(format!(
            "{} is cancelled already: {}",
            upgrade.name,
            upgrade.situation()
        )));
    }
    let flagged = upgrade.status.nodes.iter().filter(|node| node.flag == Some(true)).count();
    let follows = (profile(spec.cluster_ref.dialect).after_cancel)(flagged);
    Ok(change(
        upgrade,
        "cancel the run",
        vec![
            follows,
            format!("To begin a new run afterwards: {}", command(upgrade.object, "retry")),
        ],
        vec![json!({"cancel": true})],
    ))
}

pub(super) fn retry(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    let spec = &upgrade.object.spec;
    if spec.cancel {
        return retry_cancelled(upgrade);
    }
    // Any change of spec makes the operator try again. A short pause leaves spec as it was.
    let patches = vec![json!({"paused": true}), json!({"paused": false})];
    if upgrade.status.blocked_by == "ChangeReverted" && !spec.paused {
        let follows = "The operator makes the change again. Suspend the other writer first.";
        return Ok(change(upgrade, "repeat the reverted change", vec![follows.into()], patches));
    }
    let generation = upgrade.object.metadata.generation;
    let halted = upgrade.status.halted.as_ref().filter(|it| Some(it.generation) == generation);
    let Some(halt) = halted else {
        return Err(ChangeRefusal::NotNow(format!(
            "there is nothing to retry for {}, because the operator retries failed actions by \
             itself. At present, {}",
            upgrade.name,
            upgrade.situation()
        )));
    };
    if spec.paused {
        return Err(ChangeRefusal::NotNow(format!(
            "{} is paused; the operator tries again when you resume it: {}",
            upgrade.name,
            command(upgrade.object, "resume")
        )));
    }
    Ok(change(
        upgrade,
        &format!("restart {} with the Raft flag again", halt.pod_name),
        vec![
            format!("The last attempt failed: {}. Fix the cause first.", halt.why),
            "The operator begins again with the first pod. If that pod fails again, the operator \
             rolls it back."
                .into(),
        ],
        patches,
    ))
}

fn retry_cancelled(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    let patches = vec![json!({"cancel": false})];
    if upgrade.only_goes_forward() {
        let follows = "The upgrade continues. The cancellation had no effect, because it came \
                       after the point of no return.";
        return Ok(change(upgrade, "withdraw the cancellation", vec![follows.into()], patches));
    }
    if upgrade.phase != Phase::Cancelled {
        return Err(ChangeRefusal::NotNow(format!(
            "the cancelled run of {} is still being rolled back; to wait for phase Cancelled, \
             run: {}",
            upgrade.name,
            command(upgrade.object, "status -w")
        )));
    }
    let follows =
        "A new run begins. It runs every preflight check again, and needs its own approval.";
    Ok(change(upgrade, "begin a new run", vec![follows.into()], patches))
}

fn change(
    upgrade: &Upgrade<'_>,
    summary: &str,
    follows: Vec<String>,
    patches: Vec<Value>,
) -> Change {
    Change {
        subject: upgrade.status.run_id.clone(),
        summary: summary.into(),
        shown: Vec::new(),
        follows,
        patches,
        asks: false,
    }
}
