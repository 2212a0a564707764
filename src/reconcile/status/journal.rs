//! Stores the journal in the status of the `Group0Upgrade`. The field `status.journal` contains the
//! whole journal. Values that people and scripts read are also copied into separate fields of the
//! status.

use super::{bounded, bounded_hosts, release_0_1};
use crate::{
    crd::{Group0UpgradeStatus, HaltStatus, IntentStatus, NodeStatus, UnresponsiveHostStatus},
    observation::{HostId, NodeName},
    stored::journal::{
        Action, DeclarationState, Intent, Journal, KnownNode, RecoveryStep, UnresponsiveHost,
    },
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

/// Returns the journal that this status contains. Only a status of release 0.1.0 needs `members`.
pub fn journal<'a>(
    status: &Group0UpgradeStatus,
    members: impl IntoIterator<Item = &'a NodeName>,
) -> Journal {
    status.journal.as_deref().cloned().unwrap_or_else(|| release_0_1::journal(status, members))
}

/// Stores the journal in this status.
pub fn write(journal: &Journal, status: &mut Group0UpgradeStatus) {
    status.run_id.clone_from(&journal.run_id);
    status.epoch = i64::try_from(journal.epoch).unwrap_or(i64::MAX);
    status.started_at = journal.started_at.map(Time);
    status.preflight_passed_at = journal.preflight_passed_at.map(Time);
    status.template_hash.clone_from(&journal.template_hash);
    status.canary = journal.canary.as_ref().map(|name| name.name.clone());
    status.halted = journal.halted.as_ref().map(|halt| HaltStatus {
        pod_name: halt.node.name.clone(),
        why: halt.why.clone(),
        generation: halt.generation,
    });
    status.last_restart_at = journal.last_restart_at.map(Time);
    status.gate_held_since = journal.gate_held_since.map(Time);
    status.backed_up_at = journal.backed_up_at.map(Time);
    status.point_of_no_return_at =
        journal.point_of_no_return_at.filter(|_| has_worked(journal)).map(Time);
    status.completed_at = journal.completed_at.map(Time);
    status.cancelled_at = journal.cancelled_at.map(Time);
    status.intents = journal.intents.iter().map(intent).collect();
    status.taken = journal.last_restart.as_ref().map(intent);
    status.last_progress_at = journal.progress.as_ref().map(|progress| Time(progress.since));
    status.overridden.clone_from(&journal.overridden);
    status.silent = bounded_hosts(journal.unresponsive.iter().map(unresponsive), |host| {
        !host.pod_name.is_empty()
    });
    let in_force =
        journal.declarations.iter().filter(|declared| declared.state == DeclarationState::InForce);
    status.declared_lost = in_force.map(|declared| declared.host.to_string()).collect();
    for (name, node) in &journal.nodes {
        if let Some(written) = status.nodes.iter_mut().find(|status| status.pod_name == name.name) {
            fill(written, node);
        }
    }
    status.journal = Some(Box::new(stored(journal)));
    status.forget_deprecated_fields();
}

/// An object that finds its cluster on Raft has passed no point of no return, although it cannot go back.
fn has_worked(journal: &Journal) -> bool {
    let is_under_way = journal.completed_at.is_none() && journal.gate_held_since.is_none();

    is_under_way
        || journal.preflight_passed_at.is_some()
        || journal.roll.is_some()
        || journal.nodes.values().any(|node| node.last_attempt_at.is_some())
}

/// Returns the journal in the form in which the status stores it. Error texts are truncated,
/// because the API server limits the size of the object.
pub(crate) fn stored(journal: &Journal) -> Journal {
    let mut journal = journal.clone();
    journal.failed_action.iter_mut().for_each(|failed| failed.error = bounded(&failed.error));
    journal
}

/// Copies what the journal knows about a node into the node's status. If the journal has no host id
/// for the node, the status keeps its previous host id, so that people can still look it up.
fn fill(written: &mut NodeStatus, node: &KnownNode) {
    written.host_id = node.host.map(|host| host.to_string()).or(written.host_id.take());
    written.backed_up = node.backed_up;
    written.attempts = node.retries;
    written.restarts = node.restarts;
    written.last_attempt_at = node.last_attempt_at.map(Time);
}

fn unresponsive((host, record): (&HostId, &UnresponsiveHost)) -> UnresponsiveHostStatus {
    let evidence = record.evidence.as_ref();
    UnresponsiveHostStatus {
        host_id: host.to_string(),
        pod_name: record.pod.as_ref().map_or_else(String::new, |pod| pod.name.clone()),
        since: record.since.map(Time),
        gone: evidence.map_or_else(String::new, |evidence| format!("{:?}", evidence.loss)),
        gone_pod_uid: evidence.map_or_else(String::new, |evidence| evidence.pod_uid.clone()),
        gone_at: evidence.map(|evidence| Time(evidence.at)),
        given_up: record.replaced,
    }
}

fn intent(Intent { action, epoch, at }: &Intent) -> IntentStatus {
    let host = match action {
        Action::Recover { verb: RecoveryStep::RollForward { donor: host }, .. }
        | Action::RemoveHost { host, .. } => host.to_string(),
        _ => String::new(),
    };
    let (target, uid, version) = match action {
        Action::Own { set, version }
        | Action::Disown { set, version }
        | Action::TouchSet { set, version }
        | Action::SetTemplate { set, version, .. } => (set, "", *version),
        Action::TouchPod { node, uid } | Action::Replace { node, uid } => {
            (&node.name, uid.as_str(), 0)
        }
        Action::Recreate { node, uid, version } => (&node.name, uid.as_str(), *version),
        Action::Restart { node, generation } => (&node.name, "", *generation),
        Action::ClaimEpoch { node }
        | Action::Backup { node }
        | Action::Proceed { node }
        | Action::RetryUpgrade { node }
        | Action::UpgradeTopology { node }
        | Action::RemoveForcedGossip { node }
        | Action::EnableRaftSchema { node }
        | Action::Maintain { node, .. }
        | Action::RecoverDatabase { node, .. } => (&node.name, "", 0),
        Action::Recover { node, plan, .. } => (&node.name, host.as_str(), *plan),
        Action::RemoveHost { node, .. } => (&node.name, host.as_str(), 0),
    };
    IntentStatus {
        verb: action.verb().into(),
        target: target.clone(),
        uid: uid.into(),
        version,
        epoch: *epoch,
        at: Time(*at),
    }
}
