//! Finds out why the upgrade makes no progress. Looks for evidence of each stall class, in a fixed
//! order.

use super::{hosts, input::PlanInput, node::ObservedNode, quorum::Voters};
use crate::{
    crd::Phase,
    observation::{
        KubernetesNode, NodeName, Pod, Procedure, UpgradeState, UpgradeStep, Wait, WaitKind,
    },
    plan::{Plan, blocker::Blocker, timing::signed},
    stored::journal::StallClass,
};
use std::{collections::BTreeSet, time::Duration};

/// How often a node probes one of its peers, with the default `failure_detector_timeout_in_ms`.
const PROBE_PERIOD: Duration = Duration::from_secs(4);

/// Returns the first class of stalls for which there is evidence, with the evidence.
pub(super) fn find(input: &PlanInput<'_>, plan: &Plan) -> Option<(StallClass, String)> {
    let blockers = &plan.report.blockers;
    let reported = |class: StallClass, is_it: fn(&Blocker) -> bool| {
        blockers.iter().find(|blocker| is_it(blocker)).map(|blocker| (class, blocker.to_string()))
    };
    reported(StallClass::UnknownNodeState, |blocker| {
        matches!(blocker, Blocker::UnknownNodeState { .. })
    })
    .or_else(|| {
        reported(StallClass::WrongConfig, |blocker| matches!(blocker, Blocker::FlagNotTaken { .. }))
    })
    .or_else(|| losses(input, plan))
    .or_else(|| down(input, blockers))
    .or_else(|| partitioned(input))
    .or_else(|| stray_recovery(input))
    .or_else(|| {
        reported(StallClass::UpgradeFiberFailed, |blocker| {
            matches!(blocker, Blocker::UpgradeFiberFailed { .. })
        })
    })
    .or_else(|| no_leader(input))
    .or_else(|| schema_disagreement(input))
    .or_else(|| step_refused(input))
}

/// Whether a recovery is the only way to remove a lost host. Call this only if none of the
/// answering nodes is in group 0. Returns `true` if all of these hold:
///
/// - A node has enabled `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`. From then on, removing a host requires
///   group 0, but the lost host may be the only member of that group.
/// - The lost host had finished joining the ring.
/// - No node is in recovery mode. (A person may be repairing such a node.)
pub(super) fn needs_a_lost_host_without_a_group(input: &PlanInput<'_>) -> bool {
    let is_enabled = input.members().any(|(_, node)| node.feature_enabled);
    let is_in_recovery =
        |node: &ObservedNode| node.state == Ok(UpgradeState::Recovery) || node.evidence.in_recovery;
    let has_joined = |status: &str| !matches!(status, "WAITING" | "JOINING");
    let is_in_ring = |host| {
        input
            .members()
            .any(|(_, node)| node.peers.get(&host).is_some_and(|peer| has_joined(&peer.status)))
    };
    is_enabled
        && !input.members().any(|(_, node)| is_in_recovery(node))
        && input.cluster.dead.iter().any(|dead| is_in_ring(dead.host))
}

/// Returns the stall class and its evidence if permanently lost nodes cause the stall. As long as
/// no node has completed the upgrade, any lost node stalls it. After one node has completed it, a
/// majority of the voters is enough.
fn losses(input: &PlanInput<'_>, plan: &Plan) -> Option<(StallClass, String)> {
    let cluster = input.cluster;
    cluster.removable().next()?;
    let evidence = format!("permanently lost: {}", hosts::names(cluster.removable()).join(", "));
    if input.members().next().is_none() {
        // An unresponsive node may be in a group, so the operator waits for it.
        let mut known =
            input.observed.nodes.keys().filter_map(|name| input.journal.node(name).host);
        let is_nobody_left = known.all(|host| cluster.removable().any(|dead| dead.host == host));
        return is_nobody_left.then(|| {
            (StallClass::QuorumLost, format!("{evidence}; no node of the cluster is left"))
        });
    }
    let Some(quorum) = &input.quorum() else {
        // A node in recovery mode takes part in no group and reports none.
        let in_recovery = input.members().any(|(_, node)| node.state == Ok(UpgradeState::Recovery));
        let meaning = if in_recovery {
            "no node is in a Raft group, not counting nodes in recovery mode"
        } else {
            "group 0 does not exist yet"
        };
        return Some((StallClass::NodeLost, format!("{evidence}; {meaning}")));
    };
    let lost = cluster.removable().filter(|dead| quorum.hosts.contains(&dead.host)).count();
    let evidence = format!("{evidence}; lost voters of group 0: {lost} of {}", quorum.hosts.len());
    let is_final = plan.report.phase == Phase::Complete
        || input.members().any(|(_, node)| node.state == Ok(UpgradeState::PostRaft));
    let is_quorum_lost = lost > 0 && !quorum.is_majority(quorum.hosts.len() - lost);
    let class = match (is_quorum_lost, is_final) {
        (true, _) => StallClass::QuorumLost,
        (false, false) => StallClass::NodeLost,
        (false, true) if quorum.is_majority(quorum.answering) => StallClass::MinorityLost,
        (false, true) => return None,
    };
    Some((class, evidence))
}

/// Picks the unavailable node that best explains the stall, and describes why that node is down.
/// Nodes that will soon count as lost are picked first. Nodes that already count as lost have a
/// lower priority. Nodes that are merely waiting for other nodes have the lowest priority.
pub(super) fn down(input: &PlanInput<'_>, waiting: &[Blocker]) -> Option<(StallClass, String)> {
    let is_down = |why: &&Blocker| {
        matches!(
            why,
            Blocker::PodDown { .. }
                | Blocker::PodBroken { .. }
                | Blocker::PodHangs { .. }
                | Blocker::NodeUnknown { .. }
                | Blocker::PodNotReady { .. }
                | Blocker::HostMissing { .. }
        )
    };
    let pod_of = |why: &Blocker| why.node().and_then(|name| input.pod(name));
    let is_out = |pod: &Pod| {
        matches!(
            pod.kubernetes_node,
            KubernetesNode::OutOfService | KubernetesNode::VolumeOutOfService
        )
    };
    let is_lost = |why: &&Blocker| pod_of(why).is_some_and(|pod| pod.volume_gone || is_out(pod));
    let host_of = |why: &Blocker| why.node().and_then(|name| input.journal.node(name).host);
    let counts_as_dead =
        |why: &Blocker| host_of(why).is_some_and(|host| input.cluster.is_dead(host));
    // A node that merely waits, as a new member does for its group, explains less than the node
    // that it waits for.
    let merely_waits = |why: &Blocker| matches!(why, Blocker::PodNotReady { .. });
    let why = waiting
        .iter()
        .filter(is_down)
        .min_by_key(|why| (merely_waits(why), counts_as_dead(why), !is_lost(why)))?;
    let pod = pod_of(why);
    let meaning = meaning_of_loss(input, why);
    let host = host_of(why);
    // A pod that was created after the host's last answer may belong to a new member.
    let is_its_pod = why
        .node()
        .zip(pod)
        .is_some_and(|(name, pod)| input.journal.node(name).host_pod.as_ref() == Some(&pod.uid));
    if let Some(host) =
        host.filter(|host| input.cluster.removed.contains(host) && (is_its_pod || is_lost(&why)))
    {
        let what_to_do = "was permanently removed from the cluster: delete its PVC and the pod, so \
                          that a new node starts there";
        return Some((
            StallClass::NodeDownRestartable,
            format!("{why}; the former host of this pod, {host}, {what_to_do}"),
        ));
    }
    let where_it_is = match pod.map(|pod| pod.kubernetes_node) {
        _ if pod.is_some_and(|pod| pod.volume_gone) => format!("its volume is gone{meaning}"),
        Some(KubernetesNode::Deleted) => {
            "the Node object of its Kubernetes node was deleted, but its containers may still be \
             running"
                .into()
        }
        Some(KubernetesNode::OutOfService) => {
            format!("its Kubernetes node is out of service{meaning}")
        }
        Some(KubernetesNode::VolumeOutOfService) => {
            format!(
                "all Kubernetes nodes on which its volume can be used are out of service{meaning}"
            )
        }
        Some(KubernetesNode::Exists) => "its Kubernetes node and its volume still exist".into(),
        None if matches!(why, Blocker::HostMissing { .. }) => "no node sees it up".into(),
        None => "nothing is known about its pod".into(),
    };
    let displaced: Vec<_> = input.cluster.displaced.iter().map(ToString::to_string).collect();
    let only_a_human = if displaced.is_empty() {
        String::new()
    } else {
        let hosts = displaced.join(", ");
        format!(
            "; the hosts [{hosts}] do not answer, and their pods are gone or run other hosts. The \
             loss of the listed hosts is not proven. If they can never come back, add them to \
             spec.recovery.confirmDead"
        )
    };
    let unproven = host.filter(|host| input.cluster.unproven.contains(host)).map(|host| {
        let remedy = if input.journal.has_returned(&input.spec.recovery, host) {
            "its last declaration has ended, so give it a new reason in"
        } else {
            "add it to"
        };
        format!("; if host {host} can never come back, {remedy} spec.recovery.confirmDead")
    });
    Some((
        StallClass::NodeDownRestartable,
        format!("{why}; {where_it_is}{only_a_human}{}", unproven.unwrap_or_default()),
    ))
}

/// Returns the part of a message that explains what a lost volume or Kubernetes node means for the
/// host that ran in the pod. If that host is unknown, the loss proves nothing. If that host is no
/// longer a member, its loss does not matter.
fn meaning_of_loss(input: &PlanInput<'_>, why: &Blocker) -> &'static str {
    let members = &input.cluster.members;
    match why.node().and_then(|name| input.journal.node(name).host) {
        Some(host) if members.is_empty() || members.contains(&host) => {
            ", and its host counts as permanently lost once it has been unresponsive for \
             spec.recovery.deadAfter"
        }
        Some(_) => {
            ". The former host of this pod is no longer a member of the cluster: delete its PVC \
             and the pod, so that a new node starts there"
        }
        None if input.all_members_answer() => {
            ". Every member of the cluster answers, so the former host of this pod is not needed: \
             delete its PVC and the pod, so that a new node starts there"
        }
        None => {
            "; it is not known which host ran in this pod: if that host can never come back, add \
             its id to spec.recovery.confirmDead"
        }
    }
}

fn partitioned(input: &PlanInput<'_>) -> Option<(StallClass, String)> {
    let pairs = || {
        input
            .members()
            .flat_map(|a| input.members().filter(move |b| a.0 != b.0).map(move |b| (a, b)))
    };
    let does_not_see = |node: &ObservedNode, other: &ObservedNode| {
        node.peers.get(&other.host).is_none_or(|peer| !peer.up)
    };
    let unseen = pairs().find(|((_, a), (_, b))| does_not_see(a, b));
    let evidence = unseen
        .map(|((a, _), (b, _))| format!("{a} and {b} both answer, but {a} does not see {b} up"));
    let receives_nothing = || {
        pairs().find_map(|((a, node), (b, other))| {
            let silent_for = silent_for(input, node, other)?;
            Some(format!(
                "{a} and {b} both answer, and other nodes see {b} up, but {a} has received \
                 nothing from {b} {silent_for}"
            ))
        })
    };
    evidence.or_else(receives_nothing).map(|evidence| (StallClass::Partitioned, evidence))
}

/// Describes how long `node` has gone without a direct message from `other`. Returns `None` if the
/// gap is short. A short gap is normal, because failure detection probes the members in turn.
///
/// This check finds a broken connection between two nodes. Gossip hides such a fault: as long as
/// `other` reaches some peers, they relay its heartbeats, and all nodes see `other` up.
fn silent_for(input: &PlanInput<'_>, node: &ObservedNode, other: &ObservedNode) -> Option<String> {
    let in_turn = PROBE_PERIOD * u32::try_from(input.observed.nodes.len()).unwrap_or(u32::MAX);
    let limit = signed(Duration::from(input.spec.deadlines.no_progress).max(in_turn));
    if let Some(ago) = node.evidence.heard.get(&other.host) {
        return (signed(*ago) > limit).then(|| format!("for {} s", ago.as_secs()));
    }
    // `node` has received nothing from `other` since `node` last started. Measure the silence from
    // the upgrade's last recorded progress. That never overstates the silence, because the start of
    // `node` itself counted as progress. Return `None` if `node` has received nothing from any
    // peer: such a node sees all peers down, which [`partitioned`] has already reported.
    let since = input.journal.progress.as_ref().map_or(input.now, |progress| progress.since);
    let is_late = input.now.duration_since(since) >= limit;
    (is_late && !node.evidence.heard.is_empty()).then(|| "since its own start".to_owned())
}

fn stray_recovery(input: &PlanInput<'_>) -> Option<(StallClass, String)> {
    let (name, _) = stray(input)?;
    let finals = serving_finals(input).count();
    Some((
        StallClass::StrayRecovery,
        format!(
            "{name} is in recovery mode, although {finals} of {} nodes have completed the upgrade",
            input.observed.nodes.len()
        ),
    ))
}

/// Returns a node that is in recovery mode although group 0 works without that node. This function
/// is called only while no recovery plan is active.
pub(super) fn stray<'a>(input: &PlanInput<'a>) -> Option<(&'a NodeName, &'a ObservedNode)> {
    let mut nodes = input.members();
    let stray = nodes
        .find(|(_, node)| node.state == Ok(UpgradeState::Recovery) || node.evidence.in_recovery)?;
    Voters::among(serving_finals(input)).is_some_and(|quorum| quorum.is_working()).then_some(stray)
}

fn serving_finals<'a>(input: &PlanInput<'a>) -> impl Iterator<Item = &'a ObservedNode> {
    let healthy = input
        .members()
        .filter(|(name, _)| input.healthy(name, &input.observed.nodes[*name]).is_ok());
    healthy.map(|(_, node)| node).filter(|node| node.state == Ok(UpgradeState::PostRaft))
}

fn awaits_read_barrier(procedure: &Procedure) -> bool {
    matches!(procedure, Procedure::Running { waiting, .. } if waiting.iter().any(|wait| wait.kind == WaitKind::ReadBarrier))
}

fn no_leader(input: &PlanInput<'_>) -> Option<(StallClass, String)> {
    let in_group = || input.members().filter(|(_, node)| node.group.is_some());
    let quorum = Voters::among(in_group().map(|(_, node)| node))?;
    let waits = in_group().any(|(_, node)| awaits_read_barrier(&node.procedure));
    let leader = in_group().find(|(_, node)| node.is_leader());
    if !quorum.is_majority(quorum.answering) || !(waits || leader.is_none()) {
        return None;
    }
    let leader = leader.map_or_else(
        || "there is no leader".to_owned(),
        |(name, _)| format!("{name} is the leader"),
    );
    let (answering, voters) = (quorum.answering, quorum.hosts.len());
    Some((
        StallClass::NoLeader,
        format!(
            "{answering} of {voters} voters of group 0 answer and {leader}; no request for the \
             group's latest committed state (read barrier) succeeds"
        ),
    ))
}

fn schema_disagreement(input: &PlanInput<'_>) -> Option<(StallClass, String)> {
    let all: Vec<_> = input.members().collect();
    let changes_are_refused =
        all.iter().any(|(_, node)| node.state == Ok(UpgradeState::Synchronize));
    let versions: BTreeSet<&str> =
        all.iter().map(|(_, node)| node.schema_version.as_str()).collect();
    let disagree =
        changes_are_refused && all.len() == input.observed.nodes.len() && versions.len() > 1;
    let listed = || versions.iter().copied().collect::<Vec<_>>().join(", ");
    disagree.then(|| {
        (
            StallClass::SchemaDisagreement,
            format!(
                "schema changes are refused and all nodes answer, but their schema versions \
                 differ: {}",
                listed()
            ),
        )
    })
}

fn step_refused(input: &PlanInput<'_>) -> Option<(StallClass, String)> {
    input.members().find_map(|(name, node)| {
        let Procedure::Running { step: UpgradeStep::AskPeers, waiting, .. } = &node.procedure
        else {
            return None;
        };
        Some((
            StallClass::StepRefused,
            format!(
                "{name} is still in the first step of its upgrade, waiting for {}",
                Wait::list(waiting)
            ),
        ))
    })
}
