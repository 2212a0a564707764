//! Decides from the object alone what `recover` does next, so that any run continues another.

use super::names;
use crate::{
    cli::kubectl::change::lacks_quorum,
    dialect::scylla::recovery::steps::StepKind,
    model::blocker::BlockerKind as Kind,
    model::crd::{
        ConfirmedDead, DueCommand, Group0Upgrade, Group0UpgradeStatus, Phase,
        UnresponsiveHostStatus,
    },
    model::request::Target,
};
use serde_json::{Value, json};

#[derive(Debug, PartialEq)]
pub(super) enum Next {
    /// The operator has not seen the last change of the spec.
    Unseen,
    /// Changes `spec`, so that the operator makes a plan. No node is changed before the approval.
    Declare(Value),
    /// Asks for a plan with new nodes.
    AddNodes,
    /// Asks for a plan in which the survivors rejoin with this release.
    Jump(Target),
    Approve,
    /// Restarts a container, or prepares that, with the user's rights.
    Restart(DueCommand),
    /// Only the user may run these commands.
    Leave(Vec<DueCommand>),
    /// The approved recovery is under way.
    Follow,
    /// Nothing goes on, for this reason. That may pass, as when a node has just stopped.
    Refused(String),
    Failed,
    Done,
    NotNeeded,
}

/// Asks for the release of `--to` once the loss is declared, unless the spec names it.
pub(super) fn with_release(next: Next, object: &Group0Upgrade, wanted: Option<Target>) -> Next {
    let spec = &object.spec.recovery;
    let is_new = |target: &Target| spec.to_release != Some(target.to_string());
    let is_open = !matches!(next, Next::Unseen | Next::Declare(_) | Next::Done | Next::NotNeeded);

    match wanted.filter(is_new) {
        Some(target) if is_open && !spec.confirm_dead.is_empty() => Next::Jump(target),
        _ => next,
    }
}

/// `named` has the pods and hosts of `--lost`.
pub(super) fn of(object: &Group0Upgrade, named: &[String], adds_nodes: bool) -> Next {
    let seen = object
        .status
        .as_ref()
        .filter(|status| Some(status.observed_generation) >= object.metadata.generation);
    let Some(status) = seen else { return Next::Unseen };
    if object.spec.paused || status.phase == Phase::Failed {
        return Next::Refused(if object.spec.paused {
            "the Group0Upgrade is paused: run kubectl group0 resume".into()
        } else {
            status.message.clone()
        });
    }

    let recovery = status.recovery.clone().unwrap_or_default();
    let is_active = is_active(status);
    let plans_new_group = !recovery.plan_hash.is_empty() && !recovery.keeps_group;
    if !is_active && !lacks_quorum(status) && !plans_new_group {
        return match status
            .conditions
            .iter()
            .any(|condition| condition.type_ == "QuorumHealthy" && condition.status == "True")
        {
            true if recovery.step == StepKind::Done.name() => Next::Done,
            true => Next::NotNeeded,
            false => Next::Refused(status.message.clone()),
        };
    }

    let named = if is_active { named } else { &names::hosts(named, status) };
    if let Some(next) = declaration(object, status, named, is_active) {
        return next;
    }
    if adds_nodes && !is_active && !object.spec.recovery.add_nodes {
        return Next::AddNodes;
    }

    after_declaration(status)
}

pub(super) fn is_active(status: &Group0UpgradeStatus) -> bool {
    status.journal.as_ref().is_some_and(|journal| journal.active_database_recovery().is_some())
}

pub(super) fn after_declaration(status: &Group0UpgradeStatus) -> Next {
    let recovery = status.recovery.clone().unwrap_or_default();
    let is_active = is_active(status);

    match (recovery.due.first(), Kind::of(&status.blocked_by)) {
        (_, Some(Kind::RecoveryStepFailed)) => Next::Failed,
        (Some(due), _) if is_active && due.kind.is_run_by_plugin() => Next::Restart(due.clone()),
        (Some(_), Some(Kind::AwaitingApproval | Kind::RecoveryNeedsCommand)) => {
            Next::Leave(recovery.due)
        }
        (_, Some(Kind::AwaitingApproval)) if !recovery.plan_hash.is_empty() => Next::Approve,
        (
            _,
            Some(
                Kind::ChangeReverted
                | Kind::RecoveryByHand
                | Kind::RecoveryDisabled
                | Kind::RecoveryNeedsCommand,
            ),
        ) => Next::Refused(status.message.clone()),
        // No step of such a recovery needs this command, so a script must not wait for a person here.
        (_, Some(Kind::RecoveryRefused)) if is_active && recovery.keeps_group => {
            Next::Refused(status.message.clone())
        }
        (_, reason) if is_active || reason == Some(Kind::RecoveryStepRunning) => Next::Follow,
        _ if recovery.blocked_by.is_empty() => Next::Refused(status.message.clone()),
        _ => Next::Refused(recovery.blocked_by.join("\n")),
    }
}

/// During a recovery, survivors and new nodes are silent, too. So only a host id declares a further loss.
pub(super) fn declaration(
    object: &Group0Upgrade,
    status: &Group0UpgradeStatus,
    named: &[String],
    is_active: bool,
) -> Option<Next> {
    let down = || status.silent.iter().filter(|host| host.since.is_some());
    let means = |name: &String, host: &UnresponsiveHostStatus| {
        host.host_id.eq_ignore_ascii_case(name) || (!is_active && host.pod_name == *name)
    };
    if let Some(name) =
        named.iter().find(|name| !is_active && !down().any(|host| means(name, host)))
    {
        let hosts: Vec<_> =
            down().map(|host| format!("{} {}", host.pod_name, host.host_id)).collect();
        return Some(Next::Refused(format!(
            "--lost {name}: the survivors see no such node down. They see these down: {}",
            hosts.join(", ")
        )));
    }

    let spec = &object.spec.recovery;
    let is_lost = |host: &&UnresponsiveHostStatus| {
        (named.is_empty() && !is_active) || named.iter().any(|name| means(name, host))
    };
    let new = down()
        .filter(is_lost)
        .filter(|host| spec.confirm_dead.iter().all(|dead| dead.host_id != host.host_id));
    let new = new.map(|host| ConfirmedDead {
        host_id: host.host_id.clone(),
        reason: "kubectl group0 recover".into(),
    });

    let all: Vec<_> = spec.confirm_dead.iter().cloned().chain(new).collect();
    if all.len() > spec.confirm_dead.len()
        || (!is_active && (object.spec.only_watches() || !spec.carry_out))
    {
        // A former approval could fit the new plan.
        let recovery = json!({"despiteDryRun": true, "carryOut": true, "confirmDead": all, "approvedPlanHash": null});
        return Some(Next::Declare(json!({"recovery": recovery})));
    }

    object.spec.only_watches().then(|| Next::Declare(json!({"recovery": {"despiteDryRun": true}})))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{
        crd::{DueKind, RecoveryStatus},
        journal::Journal,
    };
    use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

    /// Returns a recovery under way, in which host `a` in `db-0` is silent.
    fn under_way() -> Group0Upgrade {
        let recovery = json!({"planHash": "", "group": uuid::Uuid::nil(), "lost": [], "beganAt": Timestamp::UNIX_EPOCH});
        let journal = Journal {
            database_recovery: serde_json::from_value(recovery).unwrap(),
            ..Journal::default()
        };
        let silent =
            json!([{"hostID": "a", "podName": "db-0", "since": Time(Timestamp::UNIX_EPOCH)}]);
        let status = Group0UpgradeStatus {
            journal: Some(journal.into()),
            silent: serde_json::from_value(silent).unwrap(),
            ..Group0UpgradeStatus::default()
        };
        let spec = serde_json::from_value(json!({"clusterRef": {"statefulSets": ["db"]}})).unwrap();
        Group0Upgrade { status: Some(status), ..Group0Upgrade::new("db", spec) }
    }

    #[test]
    fn a_repeated_command_does_not_take_the_new_node_of_a_lost_pod_for_lost() {
        assert_eq!(of(&under_way(), &[], false), Next::Follow);
        assert_eq!(of(&under_way(), &["db-0".into()], false), Next::Follow);
        assert!(matches!(of(&under_way(), &["a".into()], false), Next::Declare(_)));
    }

    #[test]
    fn a_node_is_deleted_only_by_the_user() {
        let mut object = under_way();
        let due = vec![DueCommand {
            kind: DueKind::DeleteNode,
            pod: "db-0".into(),
            command: String::new(),
        }];
        let status = object.status.as_mut().unwrap();
        status.blocked_by = "RecoveryNeedsCommand".into();
        status.recovery = Some(RecoveryStatus { due: due.clone(), ..RecoveryStatus::default() });
        assert_eq!(of(&object, &[], false), Next::Leave(due));
    }
}
