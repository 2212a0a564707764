//! Decides from the object alone what `recover` does next, so that any run continues another.

use super::names;
use crate::{
    cli::kubectl::change::{is_declared, lacks_quorum, with_declared},
    crd::{DueCommand, Group0Upgrade, Group0UpgradeStatus, Phase, UnresponsiveHostStatus},
    plan::blocker::BlockerKind as Kind,
    scylla::{consent::Consent, recovery::steps::StepKind},
    stored::request::Target,
};
use serde_json::{Map, Value, json};

#[derive(Debug, PartialEq)]
pub(super) enum Next {
    /// The operator has not seen the last change of the spec.
    Unseen,
    /// Changes `spec`, so that the operator makes a plan. No node is changed before the approval.
    Declare(Value),
    /// Asks for a plan in which the survivors rejoin with this release.
    AskForRelease(Target),
    Approve,
    /// Restarts a container, prepares that, or loads a snapshot, with the user's permissions.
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

impl Next {
    /// Whether the operator has seen all declarations, and a recovery is needed.
    const fn is_planned(&self) -> bool {
        !matches!(self, Self::Unseen | Self::Declare(_) | Self::Done | Self::NotNeeded)
    }
}

/// Asks for a plan with or without new nodes once the loss is declared, unless the spec says the same.
pub(super) fn with_size(next: Next, object: &Group0Upgrade, adds_nodes: Option<bool>) -> Next {
    let spec = &object.spec.recovery;
    let is_new = |wanted: &bool| *wanted != Consent::WholePlan.powers(spec).adds_nodes;

    match adds_nodes.filter(is_new) {
        Some(wanted) if next.is_planned() && !spec.confirm_dead.is_empty() => {
            Next::Declare(json!({"recovery": {"replaceLostNodes": wanted, "addNodes": null}}))
        }
        _ => next,
    }
}

/// Asks for the release of `--to` once the loss is declared, unless the spec names it.
pub(super) fn with_release(next: Next, object: &Group0Upgrade, wanted: Option<Target>) -> Next {
    let spec = &object.spec.recovery;
    let is_new = |target: &Target| spec.to_release != Some(target.to_string());

    match wanted.filter(is_new) {
        Some(target) if next.is_planned() && !spec.confirm_dead.is_empty() => {
            Next::AskForRelease(target)
        }
        _ => next,
    }
}

/// `named` has the pods and hosts of `--lost`.
pub(super) fn of(object: &Group0Upgrade, named: &[String]) -> Next {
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
            false => Next::Refused(cause(status)),
        };
    }

    let hosts = match names::hosts(named, status) {
        _ if is_active => named.to_vec(),
        Ok(hosts) => hosts,
        Err(why) => return Next::Refused(why),
    };
    if let Some(next) = declaration(object, status, &hosts, is_active) {
        return next;
    }

    after_declaration(status)
}

/// Says why there is no plan. `dryRun` forbids none, and the command's own operator always has it.
fn cause(status: &Group0UpgradeStatus) -> String {
    let finding = status.health.iter().flat_map(|health| &health.findings).next();

    match finding {
        Some(finding) if Kind::of(&status.blocked_by) == Some(Kind::DryRun) => {
            finding.message.clone()
        }
        _ => status.message.clone(),
    }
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
        _ if recovery.blocked_by.is_empty() => Next::Refused(cause(status)),
        _ => Next::Refused(recovery.blocked_by.join("\n")),
    }
}

/// During a recovery, survivors and new nodes are unresponsive, too. So only a host id declares a further loss.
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

    // A host that has returned during a recovery may be declared again without its name.
    let spec = &object.spec.recovery;
    let is_lost = |host: &&UnresponsiveHostStatus| {
        let is_listed = spec.confirm_dead.iter().any(|dead| dead.host_id == host.host_id);
        let is_meant =
            if is_active { is_listed && is_of_recovery(status, host) } else { named.is_empty() };
        is_meant || named.iter().any(|name| means(name, host))
    };
    let new: Vec<_> =
        down().filter(is_lost).filter(|host| !is_declared(object, &host.host_id)).collect();

    // Release 0.5 has stored `false` in these fields without being asked.
    let journal = status.journal.as_deref().cloned().unwrap_or_default();
    let powers = spec.present_powers(&journal);
    let mut recovery = Map::new();
    if !powers.carries_out && (!is_active || !new.is_empty()) {
        recovery.insert("carryOut".into(), true.into());
    }
    if object.spec.dry_run && !powers.acts_in_dry_run {
        recovery.insert("despiteDryRun".into(), true.into());
    }
    if new.is_empty() && recovery.is_empty() {
        return None;
    }

    // A former approval could fit the new plan.
    let entries = with_declared(object, new, "kubectl group0 recover");
    recovery.insert("confirmDead".into(), json!(entries));
    recovery.insert("approvedPlanHash".into(), Value::Null);
    Some(Next::Declare(json!({"recovery": recovery})))
}

fn is_of_recovery(status: &Group0UpgradeStatus, host: &UnresponsiveHostStatus) -> bool {
    let active = status.journal.as_ref().and_then(|journal| journal.active_database_recovery());
    active.is_some_and(|active| active.lost.iter().any(|lost| lost.to_string() == host.host_id))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        crd::{DueKind, RecoveryStatus},
        stored::journal::{Declaration, DeclarationState, Journal},
    };
    use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

    /// Returns a recovery under way, in which host `a` in `db-0` is unresponsive.
    fn under_way() -> Group0Upgrade {
        let recovery = json!({"planHash": "v2-", "group": uuid::Uuid::nil(), "lost": [], "beganAt": Timestamp::UNIX_EPOCH});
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
        assert_eq!(of(&under_way(), &[]), Next::Follow);
        assert_eq!(of(&under_way(), &["db-0".into()]), Next::Follow);
        assert!(matches!(of(&under_way(), &["a".into()]), Next::Declare(_)));
    }

    #[test]
    fn a_host_whose_declaration_has_ended_gets_a_new_reason_and_needs_a_new_approval() {
        let host = uuid::Uuid::max().to_string();
        let entry = json!({"hostID": host, "reason": "kubectl group0 recover"});
        let mut object = under_way();
        object.spec.recovery.confirm_dead = vec![serde_json::from_value(entry).unwrap()];
        let status = object.status.as_mut().unwrap();
        status.silent[0].host_id.clone_from(&host);
        let named = [host];
        assert_eq!(of(&object, &named), Next::Follow);

        let ended =
            Declaration::new(&object.spec.recovery.confirm_dead[0], DeclarationState::Ended);
        object.status.as_mut().unwrap().journal.as_mut().unwrap().declarations.extend(ended);
        let reason = "kubectl group0 recover (down since 1970-01-01T00:00:00Z)";
        let entries = json!([{"hostID": named[0], "reason": reason}]);
        assert_eq!(
            of(&object, &named),
            Next::Declare(json!({"recovery": {"confirmDead": entries, "approvedPlanHash": null}}))
        );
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
        assert_eq!(of(&object, &[]), Next::Leave(due));
    }
}
