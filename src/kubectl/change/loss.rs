//! Declares that a host is permanently lost.

use super::{Change, Refusal, Upgrade, command};
use crate::crd::{ConfirmedDead, UnresponsiveHostStatus};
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
) -> Result<Change, Refusal> {
    let spec = &upgrade.object.spec.recovery;
    let Some(lost) = unresponsive(upgrade, host) else {
        return Err(not_lost(upgrade, host));
    };
    let (id, name) = (&lost.host_id, name_of(lost));
    if spec.confirm_dead.iter().any(|dead| dead.host_id == *id) {
        return Err(Refusal::Already(format!("{name} is declared lost already")));
    }
    let Some(since) = lost.since.as_ref().map(|since| since.0) else {
        return Err(Refusal::NotNow(format!(
            "other nodes still see {name} up, so it is not lost. If its machine is permanently \
             off, wait until they see it down, then repeat the command"
        )));
    };
    if spec.confirm_dead.len() >= MAX_DECLARED {
        return Err(Refusal::NotNow(format!(
            "spec.recovery.confirmDead already lists the maximum of {MAX_DECLARED} hosts. Delete \
             the entries of hosts that a recovery has already removed, then repeat the command"
        )));
    }
    let declared = ConfirmedDead { host_id: id.clone(), reason: reason.into() };
    let declared: Vec<_> = spec.confirm_dead.iter().cloned().chain([declared]).collect();
    let after = SignedDuration::try_from(Duration::from(spec.dead_after)).unwrap_or_default();
    let counts_at = since.saturating_add(after).unwrap_or(Timestamp::MAX);
    let counts = if counts_at <= now {
        "It counts as permanently lost now.".to_owned()
    } else {
        format!(
            "The host will count as permanently lost at {counts_at:.0}, unless it shows a sign of \
             life before then."
        )
    };
    Ok(Change {
        subject: id.clone(),
        summary: format!("declare that {name} is permanently lost"),
        shown: Vec::new(),
        follows: vec![
            counts,
            "After the operator has removed it, this host can never return, even with its data."
                .into(),
            format!(
                "To see how the operator handles the loss, run: {}",
                command(upgrade.object, "status")
            ),
        ],
        patches: vec![json!({"recovery": {"confirmDead": declared}})],
        asks: false,
    })
}

/// The unresponsive host with this id, or the one that was lost with this pod.
fn unresponsive<'a>(upgrade: &'a Upgrade<'_>, host: &str) -> Option<&'a UnresponsiveHostStatus> {
    let is_meant =
        |it: &&UnresponsiveHostStatus| it.host_id == host.to_lowercase() || it.pod_name == host;
    upgrade.status.silent.iter().filter(|it| !it.given_up).find(is_meant)
}

fn not_lost(upgrade: &Upgrade<'_>, host: &str) -> Refusal {
    let nodes = &upgrade.status.nodes;
    let is_meant = nodes.iter().any(|node| {
        node.pod_name == host || node.host_id.as_deref() == Some(host.to_lowercase().as_str())
    });
    if is_meant {
        return Refusal::NotNow(format!(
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
    Refusal::Unknown(format!(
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
