//! Decides what `recover` does next for a cluster of `group0-node`. Its operator carries out every
//! step, so the command only declares, asks and follows.

use super::{
    names::{self, Down},
    next::Next,
};
use crate::{
    cli::kubectl::{
        args::RecoverArguments,
        change::{command, is_declared, lacks_quorum, with_declared},
    },
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
    error::Error,
    plan::blocker::BlockerKind as Kind,
    stored::journal::Step,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use serde_json::{Value, json};

pub(super) fn refuse_options_of_scylla(
    arguments: &RecoverArguments,
    object: &Group0Upgrade,
) -> Result<(), Error> {
    let options = [
        ("--accept", !arguments.accept.is_empty()),
        ("--to", arguments.to.is_some()),
        ("--credentials-secret", arguments.credentials_secret.is_some()),
        ("--tls-secret", arguments.tls_secret.is_some()),
        ("--ca-config-map", arguments.ca_config_map.is_some()),
        ("--cql-port", arguments.cql_port.is_some()),
    ];

    match options.iter().find(|(_, is_given)| *is_given) {
        Some((option, _)) => Err(Error::mistake(format!(
            "{} runs group0-node, and {option} is for ScyllaDB. Leave it out",
            object.name_any()
        ))),
        None => Ok(()),
    }
}

/// `has_begun` says that this command has seen an approved plan. From then on, the name of a lost
/// pod may mean its new node.
pub(super) fn next(
    object: &Group0Upgrade,
    arguments: &RecoverArguments,
    has_begun: bool,
    now: Timestamp,
) -> Next {
    let seen = object.status.as_ref();
    let seen = seen.filter(|status| Some(status.observed_generation) >= object.metadata.generation);
    let Some(status) = seen else { return Next::Unseen };

    if object.spec.paused {
        return Next::Refused(format!(
            "the Group0Upgrade is paused: run {}",
            command(object, "resume")
        ));
    }
    if object.spec.dry_run {
        return Next::Refused(
            "spec.dryRun is set, so the operator changes nothing. Unset it".into(),
        );
    }
    if status.phase == Phase::Failed {
        return Next::Refused(status.message.clone());
    }

    if is_under_way(status) {
        return progress(status, now);
    }
    if !has_begun && let Some(next) = declaration(object, status, arguments) {
        return next;
    }

    if awaits_approval(status) {
        return unnamed(object, status, &arguments.lost).map_or(Next::Approve, Next::Refused);
    }
    if let Some(recovery) = status.recovery.as_ref().filter(|it| !it.blocked_by.is_empty()) {
        return Next::Refused(recovery.blocked_by.join("\n"));
    }

    let is_open = |member: &Down<'_>| is_declared(object, member.host);
    if names::down(status).iter().any(is_open) || (lacks_quorum(status) && !has_begun) {
        return Next::Refused(status.message.clone());
    }

    match has_begun {
        false => Next::NotNeeded,
        true if is_whole(status) || !object.spec.recovery.replace_lost_nodes => Next::Done,
        true => progress(status, now),
    }
}

/// Whether the operator carries out a plan that is approved, or that needs no approval.
pub(super) fn is_under_way(status: &Group0UpgradeStatus) -> bool {
    let Some(journal) = &status.journal else { return false };
    let is_removing = status.recovery.as_ref().is_some_and(|recovery| recovery.keeps_group);
    let is_replacing = journal.unresponsive.values().any(|host| host.approval.is_some());

    (journal.active_recovery().is_some() || is_removing || is_replacing) && !awaits_approval(status)
}

fn awaits_approval(status: &Group0UpgradeStatus) -> bool {
    let recovery = status.recovery.as_ref();
    recovery.is_some_and(|recovery| recovery.step == Step::Approve.name())
        && status.is("AwaitingApproval", "True")
}

/// A stall that has lasted for `deadlines.noProgress`, or a wait for a person, ends the command.
fn progress(status: &Group0UpgradeStatus, now: Timestamp) -> Next {
    let is_removing = matches!(
        Kind::of(&status.blocked_by),
        Some(Kind::RemoveLost | Kind::ReplaceLost | Kind::RecoveryRequired)
    );
    let is_late = status.deadline_at.as_ref().is_some_and(|at| at.0 <= now);

    if is_late || (status.is("Stalled", "True") && !is_removing) {
        return Next::Refused(status.message.clone());
    }
    Next::Follow
}

/// Before the end of the upgrade, the object is not `Ready` even if all its nodes serve.
fn is_whole(status: &Group0UpgradeStatus) -> bool {
    let is_before_raft = status.point_of_no_return_at.is_none() && status.completed_at.is_none();
    status.is("Ready", "True") || (is_before_raft && status.is("Degraded", "False"))
}

/// Declares the hosts of `--lost`, or without a majority all that are down.
fn declaration(
    object: &Group0Upgrade,
    status: &Group0UpgradeStatus,
    arguments: &RecoverArguments,
) -> Option<Next> {
    let down = names::down(status);
    if down.is_empty() {
        return None;
    }

    let hosts = match names::hosts(&arguments.lost, status) {
        Ok(hosts) if hosts.is_empty() && lacks_quorum(status) => {
            down.iter().map(|member| member.host.clone()).collect()
        }
        Ok(hosts) => hosts,
        Err(why) => return Some(Next::Refused(why)),
    };

    let mut new = Vec::new();
    for name in &hosts {
        let mut unresponsive = status.silent.iter().filter(|host| host.since.is_some());
        let Some(host) = unresponsive.find(|host| host.host_id.eq_ignore_ascii_case(name)) else {
            let seen: Vec<_> = down.iter().map(|member| member.name(&down)).collect();
            return Some(Next::Refused(format!(
                "--lost {name}: the survivors see no such node down. They see these down: {}",
                seen.join(", ")
            )));
        };
        if !is_declared(object, &host.host_id) {
            new.push(host);
        }
    }

    // A former approval could fit the new plan.
    let mut recovery = json!({"approvedPlanHash": null});
    if !new.is_empty() {
        recovery["confirmDead"] = json!(with_declared(object, new, "kubectl group0 recover"));
    }

    let has_plan = !hosts.is_empty() || awaits_approval(status);
    if let Some(wanted) = arguments.wants_new_nodes()
        && wanted != object.spec.recovery.replace_lost_nodes
        && has_plan
    {
        recovery["replaceLostNodes"] = wanted.into();
    }

    let is_change = recovery.as_object().is_some_and(|fields| fields.len() > 1);
    is_change.then(|| Next::Declare(json!({"recovery": recovery})))
}

/// Refuses a plan that removes more hosts than `--lost` names, which `--yes` would approve unseen.
fn unnamed(
    object: &Group0Upgrade,
    status: &Group0UpgradeStatus,
    named: &[String],
) -> Option<String> {
    let hosts = names::hosts(named, status).ok().filter(|hosts| !hosts.is_empty())?;

    let is_in_plan = |member: &Down<'_>| {
        let mut proven = status.silent.iter().filter(|host| !host.gone.is_empty());
        is_declared(object, member.host) || proven.any(|host| host.host_id == *member.host)
    };
    let is_named =
        |member: &Down<'_>| hosts.iter().any(|host| host.eq_ignore_ascii_case(member.host));

    let down = names::down(status);
    let other = down.iter().find(|member| is_in_plan(member) && !is_named(member))?;
    Some(format!(
        "{} is lost, too. Add it to --lost, or read the plan: {}",
        other.name(&down),
        command(object, "plan")
    ))
}

/// Describes what a dry run can know: the operator plans only for hosts that count as lost.
pub(super) fn without_plan(patch: &Value, status: &Group0UpgradeStatus) -> String {
    let entries = patch["recovery"]["confirmDead"].as_array().into_iter().flatten();
    let declared: Vec<_> = entries.filter_map(|entry| entry["hostID"].as_str()).collect();

    let down = names::down(status);
    let lost = down.iter().filter(|member| declared.contains(&member.host.as_str()));
    let lost: Vec<_> = lost.map(|member| member.name(&down)).collect();

    let subject = if lost.is_empty() { "the lost nodes".into() } else { lost.join(", ") };
    let way = if lacks_quorum(status) { "creates a new group 0 without" } else { "removes" };
    format!(
        "This dry run has changed nothing. The real run {way} {subject}. It shows the operator's \
         plan, and asks before it changes a node."
    )
}
