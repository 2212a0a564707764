//! Advises a person what to do about an upgrade. Suggests a command only if the plugin would accept
//! it now. To find that out, it runs the command's own checks.

use super::{
    change::{self, Request, command, decide},
    explain,
};
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, NodeStatus, UnresponsiveHostStatus},
    plan::{Blocker, Ends},
};
use k8s_openapi::jiff::Timestamp;
use serde::Serialize;
use std::time::Duration;

/// One thing that a person can do.
#[derive(Serialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Advice {
    /// The advice, as a sentence.
    pub text: String,
    /// The command that does it, if there is one.
    pub command: Option<String>,
}

/// Returns what a person can do, the most important first. The list is empty if nothing has to be
/// done.
pub fn of(object: &Group0Upgrade, now: Timestamp) -> Vec<Advice> {
    let status = object.status.clone().unwrap_or_default();
    let offered = [
        (Request::Approve, "approve", "read the plan, then approve it"),
        (Request::Resume, "resume", "continue the upgrade"),
        (Request::Retry, "retry", "begin again"),
    ];
    let makes_sense = |request: &Request| decide(object, request, now).is_ok();
    let mut advice: Vec<_> = offered
        .into_iter()
        .filter(|(request, ..)| makes_sense(request))
        .map(|(_, verb, text)| offer(text, command(object, verb)))
        .collect();
    let reason = status.blocked_by.as_str();
    advice.extend(losses(object, now));
    let guard = change::refusing(reason).filter(|guard| change::guards().contains(guard));
    advice.extend(guard.map(|guard| {
        let arguments = command(object, &format!("override {guard}"));
        let text = "fix the cause, or override the guard for a limited time";
        offer(text, format!("{arguments} --for 1h --reason \"…\""))
    }));
    let is_behind = status.observed_generation < object.metadata.generation.unwrap_or_default();
    if let Some(ends) = ends(reason).filter(|_| advice.is_empty()) {
        advice.push(if is_behind {
            let text = "wait until the operator has reconciled the last change of spec";
            Advice { text: text.into(), command: None }
        } else {
            wait(ends)
        });
    }
    advice.extend(mistaken_declarations(object, &status));
    // A stall of a ScyllaDB cluster has no class of its own, so its reason says more.
    let cluster = &object.spec.cluster_ref;
    let stall = status.stall.as_ref().filter(|_| !cluster.moves_on_request());
    let topic = stall.map_or(reason, |stall| &stall.class);
    if !topic.is_empty() {
        advice.push(offer("see the manual", explain::command(topic, cluster.dialect)));
    }
    advice
}

/// How a wait for this reason ends: by itself, or by an action of a person. `None` for reasons of later releases.
fn ends(reason: &str) -> Option<Ends> {
    Blocker::REFERENCE.iter().find(|(code, ..)| *code == reason).map(|(_, ends, _)| *ends)
}

fn wait(ends: Ends) -> Advice {
    let text = match ends {
        Ends::ByDecision | Ends::ByRepair => {
            "a person has to act: follow the instructions in the reason for the wait"
        }
        Ends::AsSpecified => "nothing: this wait is intended",
        Ends::ByItself => "nothing, unless the reason asks for it: the wait usually ends by itself",
    };
    Advice { text: text.into(), command: None }
}

/// The most hosts that are offered as lost. The table of nodes has the others.
const MAX_LOST: usize = 3;

/// Suggests the command `confirm-dead` for unresponsive hosts. Without that command, the operator
/// waits until Kubernetes proves that they are lost. Skips hosts that have been unresponsive for
/// less than `recovery.deadAfter`, because they may only be restarting.
fn losses(object: &Group0Upgrade, now: Timestamp) -> Vec<Advice> {
    let hosts = object.status.iter().flat_map(|status| &status.silent);
    let dead_after = Duration::from(object.spec.recovery.dead_after);
    let is_late = |host: &&UnresponsiveHostStatus| {
        let since = host.since.as_ref().and_then(|since| since.0.checked_add(dead_after).ok());
        host.gone.is_empty() && since.is_some_and(|late_at| late_at <= now)
    };
    let request =
        |host: &str| Request::ConfirmDead { host: host.to_owned(), reason: String::new() };
    let lost = hosts
        .filter(is_late)
        .filter(|host| decide(object, &request(&host.host_id), now).is_ok())
        .take(MAX_LOST);
    let declare = |host: &UnresponsiveHostStatus| {
        let is_known = !host.pod_name.is_empty();
        let name = if is_known { &host.pod_name } else { &host.host_id };
        let is_successor = |node: &NodeStatus| {
            node.pod_name == host.pod_name
                && node.host_id.as_ref().is_some_and(|id| *id != host.host_id)
        };
        let text = if object.status.iter().flat_map(|status| &status.nodes).any(is_successor) {
            format!(
                "a new, empty node runs in {name}. If the data of the former node is gone, \
                 declare that node lost"
            )
        } else {
            format!("start {name} again, or declare it lost if it can never return")
        };
        let command = command(object, &format!("confirm-dead {name}"));
        offer(&text, format!("{command} --reason \"…\""))
    };
    lost.map(declare).collect()
}

/// Suggests `confirm-alive` for hosts that are declared lost but answer. The declaration would
/// turn their next outage into a permanent loss.
fn mistaken_declarations(object: &Group0Upgrade, status: &Group0UpgradeStatus) -> Vec<Advice> {
    // The status of a ScyllaDB cluster does not list its unresponsive hosts.
    if object.spec.cluster_ref.moves_on_request() {
        return Vec::new();
    }
    let is_mistaken = |id: &String| {
        object.spec.recovery.confirm_dead.iter().any(|dead| dead.host_id == *id)
            && status.silent.iter().all(|lost| lost.host_id != *id)
    };
    let nodes = status.nodes.iter().filter(|node| node.host_id.as_ref().is_some_and(is_mistaken));
    let withdraw = |NodeStatus { pod_name, .. }: &NodeStatus| {
        let text = format!("{pod_name} is declared lost, but answers. Withdraw the declaration");
        offer(&text, command(object, &format!("confirm-alive {pod_name}")))
    };
    nodes.map(withdraw).collect()
}

fn offer(text: &str, command: String) -> Advice {
    Advice { text: text.into(), command: Some(command) }
}
