//! Approves the run before its point of no return, or the plan of a recovery.

use super::{Change, ChangeRefusal, Upgrade, command, declarations, lacks_quorum};
use crate::{cli::kubectl::status_plan, crd::RecoveryStatus, reconcile::database::profile};
use serde_json::json;

pub(super) fn approve(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    if !upgrade.is_true("AwaitingApproval") {
        return Err(not_awaited(upgrade));
    }
    match recovery(upgrade) {
        Some(recovery) => plan(upgrade, recovery),
        None => run(upgrade),
    }
}

/// Returns the recovery that is waiting for approval, if there is one. Returns `None` if the
/// recovery needs no approval, for example because it is finished or is carried out by hand.
fn recovery<'a>(upgrade: &'a Upgrade<'_>) -> Option<&'a RecoveryStatus> {
    let recovery = upgrade.status.recovery.as_ref().filter(|it| !it.plan_hash.is_empty())?;
    let spec = &upgrade.object.spec;
    let awaits = (profile(spec.cluster_ref.dialect).awaits_approval)(spec, recovery);
    awaits.then_some(recovery)
}

fn plan(upgrade: &Upgrade<'_>, recovery: &RecoveryStatus) -> Result<Change, ChangeRefusal> {
    let hash = &recovery.plan_hash;
    if upgrade.object.spec.recovery.approved_plan_hash.as_ref() == Some(hash) {
        return Err(already(upgrade, "the plan of the recovery"));
    }
    let profile = profile(upgrade.object.spec.cluster_ref.dialect);
    let first = profile.before_recovery;
    let follows = if recovery.keeps_group {
        [
            "The operator replaces or removes the lost hosts: none of them can ever return.",
            profile.after_replacement,
        ]
    } else {
        [
            "The operator removes the lost hosts permanently: none of them can ever return. Schema \
         changes that exist only on these hosts are lost.",
            "The operator restarts the surviving nodes, one at a time. Schema changes may fail until \
         the recovery ends.",
        ]
    };
    Ok(Change {
        subject: hash.clone(),
        summary: format!("approve the recovery plan with the hash {hash}"),
        shown: declarations(upgrade.object)
            .chain(status_plan::of_recovery(upgrade.object))
            .collect(),
        follows: first.into_iter().chain(follows).map(str::to_owned).collect(),
        patches: vec![json!({"recovery": {"approvedPlanHash": hash}})],
        asks: true,
    })
}

fn run(upgrade: &Upgrade<'_>) -> Result<Change, ChangeRefusal> {
    let (run_id, spec) = (&upgrade.status.run_id, &upgrade.object.spec);
    if spec.approved_run_id.as_ref() == Some(run_id) {
        return Err(already(upgrade, "the run"));
    }
    let is_before_raft = upgrade.status.nodes.iter().any(|it| it.raft.is_none());
    let follows = if upgrade.status.journal.as_ref().is_some_and(|it| it.rolls_out()) {
        "Every pod gets the new release. After the last pod, the cluster enables any new features, \
         and only a backup undoes that."
    } else if upgrade.object.enabled_roll().is_some() && is_before_raft {
        "The operator restarts each pod with consistent_cluster_management: true. After the last \
         restart, the schema is upgraded to Raft. This cannot be undone. Until the end, do not add \
         or remove nodes, run repairs, or change the schema."
    } else {
        profile(spec.cluster_ref.dialect).after_approval
    };
    Ok(Change {
        subject: run_id.clone(),
        summary: format!("allow run {run_id} to pass its point of no return"),
        shown: status_plan::sentences(&upgrade.status.plan),
        follows: vec![follows.into()],
        patches: vec![json!({"approvedRunID": run_id})],
        asks: true,
    })
}

fn already(upgrade: &Upgrade<'_>, what: &str) -> ChangeRefusal {
    let status = command(upgrade.object, "status");
    ChangeRefusal::Already(format!(
        "{what} of {} is approved already; to see what it is waiting for, run: {status}",
        upgrade.name
    ))
}

fn not_awaited(upgrade: &Upgrade<'_>) -> ChangeRefusal {
    let is_approved = upgrade.object.spec.approved_run_id.as_ref() == Some(&upgrade.status.run_id);
    // Without a quorum, the person probably means a recovery that is not planned yet.
    let means_run = upgrade.status.recovery.is_none() && !lacks_quorum(&upgrade.status);
    if is_approved && !upgrade.status.run_id.is_empty() && means_run {
        return already(upgrade, "the run");
    }
    ChangeRefusal::NotNow(format!(
        "nothing of {} waits for approval: {}",
        upgrade.name,
        upgrade.situation()
    ))
}
