//! Declares that a host is permanently lost, or withdraws that declaration.

use super::{Change, ChangeRefusal, Upgrade, command};
use crate::{
    crd::{ConfirmedDead, Group0Upgrade, NodeStatus, Phase, UnresponsiveHostStatus},
    text::outline::Line,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::json;
use std::time::Duration;

/// The most declarations, as in the CRD.
const MAX_DECLARED: usize = 100;

/// Adds the host to `recovery.confirmDead`. Only a host that shows no sign of life can be declared
/// lost.
pub(super) fn confirm_dead(
    upgrade: &Upgrade<'_>,
    host: &str,
    reason: &str,
    now: Timestamp,
) -> Result<Change, ChangeRefusal> {
    let spec = &upgrade.object.spec.recovery;
    let lost = match unresponsive(upgrade, host)[..] {
        [] => return Err(not_lost(upgrade, host)),
        [lost] => lost,
        ref several => {
            let ids: Vec<_> = several.iter().map(|lost| lost.host_id.as_str()).collect();
            return Err(ChangeRefusal::Unknown(format!(
                "several unresponsive hosts have run in {host}, so give one of their ids: {}",
                ids.join(", ")
            )));
        }
    };
    let (id, name) = (&lost.host_id, name_of(lost));
    if is_declared(upgrade.object, id) {
        return Err(ChangeRefusal::Already(format!("{name} is declared lost already")));
    }
    let Some(since) = lost.since.as_ref().map(|since| since.0) else {
        return Err(ChangeRefusal::NotNow(format!(
            "other nodes still see {name} up, so it is not lost. If its Kubernetes node is \
             permanently off, wait until they see it down, then repeat the command"
        )));
    };
    if spec.confirm_dead.len() >= MAX_DECLARED {
        return Err(ChangeRefusal::NotNow(format!(
            "spec.recovery.confirmDead already lists the maximum of {MAX_DECLARED} hosts. Delete \
             the entries of hosts that a recovery has already removed, then repeat the command"
        )));
    }
    let declared = with_declared(upgrade.object, [lost], reason);
    // The approval for an earlier outage of this host could fit the next plan.
    let recovery = json!({"confirmDead": declared, "approvedPlanHash": null});

    let after = SignedDuration::try_from(Duration::from(spec.dead_after)).unwrap_or_default();
    let counts_at = since.saturating_add(after).unwrap_or(Timestamp::MAX);
    if counts_at > now && is_restarting(upgrade, &lost.pod_name) {
        return Err(ChangeRefusal::NotNow(format!(
            "the operator is restarting {}, so its host is probably not lost. If the host has not \
             returned at {counts_at:.0}, repeat the command",
            lost.pod_name
        )));
    }
    Ok(Change {
        subject: id.clone(),
        summary: format!("declare that {name} is permanently lost"),
        shown: Vec::new(),
        follows: vec![
            "It counts as permanently lost now.".into(),
            "If the host answers again, this declaration ends.".into(),
            "After the operator has removed it, this host can never return, even with its data."
                .into(),
            format!(
                "To see how the operator handles the loss, run: {}",
                command(upgrade.object, "status")
            ),
        ],
        patches: vec![json!({"recovery": recovery})],
        asks: true,
    })
}

/// Whether `confirmDead` names this host, and the host has not returned since.
pub(in crate::cli::kubectl) fn is_declared(object: &Group0Upgrade, host_id: &str) -> bool {
    let mut entries = object.spec.recovery.confirm_dead.iter();
    entries.any(|entry| entry.host_id == host_id && !has_ended(object, entry))
}

fn has_ended(object: &Group0Upgrade, entry: &ConfirmedDead) -> bool {
    let journal = object.status.as_ref().and_then(|status| status.journal.as_ref());
    journal.is_some_and(|journal| journal.has_outlived(entry))
}

/// An entry stays in the spec after the recovery that has removed its host.
fn is_removed(object: &Group0Upgrade, entry: &ConfirmedDead) -> bool {
    let Some(status) = object.status.as_ref().filter(|status| !status.members.is_empty()) else {
        return false;
    };

    let mut known = status
        .members
        .iter()
        .map(|member| &member.host_id)
        .chain(status.silent.iter().map(|host| &host.host_id));
    !known.any(|host| host.eq_ignore_ascii_case(&entry.host_id))
}

/// Returns `confirmDead` with a new declaration of each of these hosts.
pub(in crate::cli::kubectl) fn with_declared<'a>(
    object: &Group0Upgrade,
    hosts: impl IntoIterator<Item = &'a UnresponsiveHostStatus>,
    reason: &str,
) -> Vec<ConfirmedDead> {
    let mut entries = object.spec.recovery.confirm_dead.clone();

    for host in hosts {
        let mut entry = ConfirmedDead { host_id: host.host_id.clone(), reason: reason.into() };

        // Only another reason makes a new declaration.
        if has_ended(object, &entry)
            && let Some(since) = &host.since
        {
            entry.reason = format!("{reason} (down since {:.0})", since.0);
        }

        entries.retain(|former| former.host_id != entry.host_id);
        entries.push(entry);
    }

    entries
}

/// Removes the host from `recovery.confirmDead`.
pub(super) fn confirm_alive(upgrade: &Upgrade<'_>, host: &str) -> Result<Change, ChangeRefusal> {
    let status = &upgrade.status;
    let in_pod = status.nodes.iter().filter(|node| node.pod_name == host);
    let lost_in_pod = status.silent.iter().filter(|lost| lost.pod_name == host);
    let meant: Vec<_> = in_pod
        .filter_map(|node| node.host_id.clone())
        .chain(lost_in_pod.map(|lost| lost.host_id.clone()))
        .chain([host.to_lowercase()])
        .collect();
    let declared = upgrade.object.spec.recovery.confirm_dead.iter();
    let (withdrawn, kept): (Vec<_>, Vec<_>) = declared.partition(|it| meant.contains(&it.host_id));
    let Some(ConfirmedDead { host_id, .. }) = withdrawn.first() else {
        return Err(ChangeRefusal::Already(format!("{host} is not declared lost")));
    };
    Ok(Change {
        subject: host_id.clone(),
        summary: format!("withdraw the declaration that {host} is permanently lost"),
        shown: Vec::new(),
        follows: vec!["A host that a recovery has already removed still cannot return.".into()],
        patches: vec![json!({"recovery": {"confirmDead": kept}})],
        asks: false,
    })
}

/// The hosts that people have declared lost, each with the reason, as lines of a plan.
pub(crate) fn declarations(object: &Group0Upgrade) -> impl Iterator<Item = Line> {
    let declared = object.spec.recovery.confirm_dead.iter();
    let declared = declared.filter(|dead| !has_ended(object, dead) && !is_removed(object, dead));
    declared.map(|dead| {
        Line::Text(format!("declared lost by a person: {} ({:?})", dead.host_id, dead.reason))
    })
}

/// Whether the pod is in a restart of the rolling restart.
fn is_restarting(upgrade: &Upgrade<'_>, pod: &str) -> bool {
    let restarts = |node: &NodeStatus| {
        node.pod_name == pod && matches!(node.step.as_str(), "restarting" | "starting")
    };
    matches!(upgrade.phase, Phase::Rolling | Phase::Cancelling)
        && upgrade.status.nodes.iter().any(restarts)
}

/// The unresponsive host with this id, or those that were lost with this pod.
fn unresponsive<'a>(upgrade: &'a Upgrade<'_>, host: &str) -> Vec<&'a UnresponsiveHostStatus> {
    let is_meant =
        |it: &&UnresponsiveHostStatus| it.host_id == host.to_lowercase() || it.pod_name == host;
    upgrade.status.silent.iter().filter(|it| !it.given_up).filter(is_meant).collect()
}

fn not_lost(upgrade: &Upgrade<'_>, host: &str) -> ChangeRefusal {
    let nodes = &upgrade.status.nodes;
    let is_meant = nodes.iter().any(|node| {
        node.pod_name == host || node.host_id.as_deref() == Some(host.to_lowercase().as_str())
    });
    if is_meant {
        return ChangeRefusal::NotNow(format!(
            "{host} shows signs of life, so it is not lost; for details, run: {}",
            command(upgrade.object, "status")
        ));
    }
    let lost: Vec<_> = upgrade.status.silent.iter().map(name_of).collect();
    let known = if lost.is_empty() {
        "every known host shows signs of life".to_owned()
    } else {
        format!("these hosts are unresponsive: {}", lost.join(", "))
    };
    ChangeRefusal::Unknown(format!(
        "{} knows no host {host}: give a host id or the name of its pod; {known}",
        upgrade.name
    ))
}

fn name_of(host: &UnresponsiveHostStatus) -> String {
    match host.pod_name.as_str() {
        "" => format!("host {}", host.host_id),
        pod => format!("host {} of pod {pod}", host.host_id),
    }
}
