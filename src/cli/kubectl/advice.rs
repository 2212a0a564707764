//! Advises a person what to do about an upgrade. Suggests a command only if the plugin would accept
//! it now. To find that out, it runs the command's own checks.

use super::{
    change::{self, Request, command, decide},
    explain,
};
use crate::{
    crd::{
        Diagnostic, Group0Upgrade, Group0UpgradeStatus, Level, NodeStatus, Phase,
        UnresponsiveHostStatus,
    },
    members::faults,
    plan::{
        blocker::{Blocker, BlockerKind, Ends},
        finding::{Code, Severity},
        timing::signed,
    },
    scylla::cluster::absence,
    stored::request::Risk,
    text::{kubectl, listed},
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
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
        (Request::Approve, "approve", "review and approve the plan"),
        (Request::Resume, "resume", "continue the upgrade"),
        (
            Request::Retry,
            "retry",
            if status.blocked_by == "ChangeReverted" {
                "stop the other writer, then continue"
            } else {
                "begin again"
            },
        ),
    ];
    let makes_sense = |request: &Request| decide(object, request, now).is_ok();
    let mut advice: Vec<_> = offered
        .into_iter()
        .filter(|(request, ..)| makes_sense(request))
        .map(|(_, verb, text)| offer(text, command(object, verb)))
        .collect();
    let due = status.recovery.iter().flat_map(|it| &it.due);
    // `recover` runs them.
    let due =
        due.filter(|it| !it.kind.is_run_by_plugin() || status.blocked_by != "RecoveryStepRunning");
    advice.splice(0..0, due.map(|it| offer(&it.text(), it.command.clone())));
    if change::lacks_quorum(&status)
        && status.phase != Phase::Recovering
        && !status.silent.is_empty()
    {
        advice.push(offer(
            &format!(
                "start the nodes that are down.{} Only if they are permanently lost, recover",
                start_warning(&status)
            ),
            command(object, "recover"),
        ));
    }
    let reason = status.blocked_by.as_str();
    advice.extend(losses(object, now));
    let guard = change::refusing(reason).filter(|guard| change::guards().contains(guard));
    advice.extend(guard.map(|guard| {
        let arguments = command(object, &format!("override {guard}"));
        let text = "fix the cause, or override the preflight check for a limited time";
        offer(text, format!("{arguments} --for 1h --reason \"…\""))
    }));
    let is_behind = status.observed_generation < object.metadata.generation.unwrap_or_default();
    if let Some(ends) = ends(&status).filter(|_| advice.is_empty()) {
        advice.push(if is_behind {
            let text = "wait until the operator has reconciled the last change of spec";
            Advice { text: text.into(), command: None }
        } else if reason == "DryRun" && requires_action(&status) {
            offer("the cluster needs manual intervention", command(object, "health"))
        } else if lacks_clients(&status) {
            let text = "start the clients, or give your consent with the command in the reason";
            Advice { text: text.into(), command: None }
        } else {
            instead_of_waiting(object, &status, ends, now).unwrap_or_else(|| wait(ends, reason))
        });
    }
    advice.splice(
        0..0,
        status.other_writers.iter().map(|it| Advice {
            text: it.text(),
            command: it.command.as_deref().map(kubectl::completed),
        }),
    );
    advice.extend(mistaken_declarations(object, &status));
    let cluster = &object.spec.cluster_ref;
    // A finding says more than the class of the stall that it causes.
    let stall = status.stall.as_ref().filter(|_| status.blocking_finding().is_none());
    let topic = stall.map_or(status.reason(), |stall| &stall.class);
    if !topic.is_empty() {
        advice.push(offer("see the manual", explain::command(topic, cluster.dialect)));
    }
    advice
}

/// Returns the hosts that are down, and whose start can bring deleted rows back.
fn unsafe_to_start(status: &Group0UpgradeStatus) -> impl Iterator<Item = &String> {
    let findings = status.health.iter().flat_map(|health| &health.findings);
    let expired = findings.filter(|finding| {
        finding.code == Code::TombstonesExpired.name()
            && finding.severity == Severity::Problem.name()
    });

    expired.flat_map(|finding| &finding.hosts)
}

/// Returns a further sentence for each advice to start the nodes that are down. It is mostly empty.
pub(super) fn start_warning(status: &Group0UpgradeStatus) -> String {
    let hosts: Vec<_> = unsafe_to_start(status).collect();
    if hosts.is_empty() { String::new() } else { absence::start_warning(&listed(&hosts)) }
}

/// On an idle cluster, this refusal never ends by itself. Only its message sets it apart from the others.
fn lacks_clients(status: &Group0UpgradeStatus) -> bool {
    BlockerKind::of(&status.blocked_by) == Some(BlockerKind::StopRefused)
        && status.message.contains(&format!("{}@", Risk::Unwatched.name()))
}

fn requires_action(status: &Group0UpgradeStatus) -> bool {
    status.conditions.iter().any(|it| it.type_ == "ActionRequired" && it.status == "True")
}

/// How the present wait ends: by itself, or by an action of a person. `None` for reasons of later
/// releases.
fn ends(status: &Group0UpgradeStatus) -> Option<Ends> {
    let known = Blocker::REFERENCE.iter().find(|(code, ..)| *code == status.blocked_by);
    // Waiting has not helped a stalled run, and it does not end a lasting finding.
    let is_lasting = requires_action(status)
        || status.conditions.iter().any(|it| faults::REASONS.contains(&it.reason.as_str()))
        || status.stall.is_some()
        || status.findings.iter().any(|it| !it.transient);
    known.map(|(_, ends, _)| match ends {
        Ends::ByItself if is_lasting => Ends::ByRepair,
        other => *other,
    })
}

/// Calls no wait intended while a node cannot run, or while nothing moves and no end is stated.
fn instead_of_waiting(
    object: &Group0Upgrade,
    status: &Group0UpgradeStatus,
    ends: Ends,
    now: Timestamp,
) -> Option<Advice> {
    if ends == Ends::ByDecision {
        return None;
    }

    let namespace = object.namespace()?;
    let details = |node: &NodeStatus| match node.pod_uid {
        Some(_) => format!("kubectl describe -n {namespace} pod/{}", node.pod_name),
        None => command(object, "health"),
    };
    if let Some(node) = status.nodes.iter().find(|node| node.fault().is_some()) {
        let pod = &node.pod_name;
        let text = format!("remove the fault that keeps {pod} from running. To see more");
        return Some(offer(&text, details(node)));
    }

    // Each start fails its probe for a while.
    let is_error =
        |line: &Diagnostic| line.level == Level::Error && !line.message.contains("probe");
    if let Some(node) = status.nodes.iter().find(|node| node.diagnostics.iter().any(is_error)) {
        let pod = &node.pod_name;
        let text = format!("the errors of {pod} may or may not pass by themselves. To see more");
        return Some(offer(&text, details(node)));
    }

    let is_open_ended = matches!(
        BlockerKind::of(&status.blocked_by),
        Some(BlockerKind::RolloutWaits | BlockerKind::RecoveryStepRunning)
    );
    let expected_end = status.recovery.as_ref().and_then(|recovery| recovery.expected_end.as_ref());
    let since = status.last_progress_at.as_ref()?.0;
    let is_idle = now.duration_since(since) >= signed(object.spec.deadlines.no_progress.into());
    if !is_open_ended || !is_idle || expected_end.is_some_and(|end| end.0 > now) {
        return None;
    }

    let text = format!("the operator has seen no progress since {since:.0}. To see more");
    Some(offer(&text, command(object, "health")))
}

fn wait(ends: Ends, reason: &str) -> Advice {
    let text = match ends {
        Ends::ByDecision | Ends::ByRepair => "follow the instructions in the reason for the wait",
        Ends::AsSpecified if reason == "RecoveryAwaitsAuditWrites" => {
            "wait until the time that the reason states, or restart the nodes at the cost that it names"
        }
        Ends::AsSpecified => "nothing: this wait is intended",
        Ends::ByItself if explain::may_need_person(reason) => {
            "remove the cause that the reason names. The operator keeps trying meanwhile"
        }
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
        let is_known =
            !host.pod_name.is_empty() && decide(object, &request(&host.pod_name), now).is_ok();
        let name = if is_known { &host.pod_name } else { &host.host_id };
        let is_replacement = |node: &NodeStatus| {
            node.pod_name == host.pod_name
                && node.host_id.as_ref().is_some_and(|id| *id != host.host_id)
        };
        let text = if object.status.iter().flat_map(|status| &status.nodes).any(is_replacement) {
            format!(
                "a new, empty node runs in {name}. If the data of the former node is gone, \
                 declare that node lost"
            )
        } else if object.status.iter().flat_map(unsafe_to_start).any(|id| *id == host.host_id) {
            format!("starting {name} can bring deleted rows back, so declare it lost")
        } else {
            format!("start {name} again, or declare it lost if it can never return")
        };
        let command = command(object, &format!("confirm-dead {name}"));
        offer(&text, format!("{command} --reason \"…\""))
    };
    lost.map(declare).collect()
}

/// Suggests `confirm-alive` for hosts that are declared lost but answer. Such a declaration ends by
/// itself, but its entry stays in the spec.
fn mistaken_declarations(object: &Group0Upgrade, status: &Group0UpgradeStatus) -> Vec<Advice> {
    // The status of a pod keeps the id of its last host, also if that is dead.
    let is_mistaken = |id: &String| {
        object.spec.recovery.confirm_dead.iter().any(|dead| dead.host_id == *id)
            && status.members.iter().any(|member| member.host_id == *id && member.answers)
    };

    let nodes = status.nodes.iter().filter(|node| node.host_id.as_ref().is_some_and(is_mistaken));
    let withdraw = |NodeStatus { pod_name, .. }: &NodeStatus| {
        let text = format!("{pod_name} is declared lost, but answers. Withdraw the declaration");
        offer(&text, command(object, &format!("confirm-alive {pod_name}")))
    };
    nodes.map(withdraw).collect()
}

fn offer(text: &str, command: impl AsRef<str>) -> Advice {
    Advice { text: text.into(), command: Some(kubectl::completed(command.as_ref())) }
}
