//! Removes permanently lost members from the ring, so that new members can start in their places.
//! That needs no new group 0: the group does not exist yet, or it has a majority without them.
//!
//! A person approves the plan by its hash. The mode `Automatic` needs no approval for a host whose
//! loss is proven.

use super::{
    hosts::{self, DeadHost},
    input::PlanInput,
    intents::is_free,
    node::ObservedNode,
};
use crate::{
    crd::{ConfirmedDead, RecoveryMode},
    observation::{KubernetesNode, NodeName, Pod, PodState, UpgradeState},
    plan::{
        DatabaseRecoveryReport, Plan,
        approval::{Approval, Remover},
        blocker::Blocker,
        effects::Effect,
        record::unresponsive::still_holds_its_pod,
    },
    stored::journal::{Action, Journal, RemovalApproval, Step, approval_hash},
    text::outline::Section,
};

/// The name of the step in `status.recovery`, from the approval to the end of the removal.
const REMOVING: &str = "RemoveHosts";

/// Shows the plan, and takes its next step as far as that is approved.
pub(super) fn follow(input: &PlanInput<'_>, plan: &mut Plan, has_group: bool) {
    let spec = &input.spec.recovery;
    let hash = plan_hash(input);
    let is_approved = spec.approved_plan_hash.as_ref() == Some(&hash);
    for lost in input.cluster.removable().filter(|_| is_enabled(input)) {
        if is_approved || (lost.is_proven && is_automatic(input)) {
            plan.journal.unresponsive.entry(lost.host).or_default().approval =
                Some(RemovalApproval {
                    plan_hash: hash.clone(),
                    replaces: spec.replace_lost_nodes,
                });
        }
    }

    // Each removal changes the hash, so the journal keeps the approval of the other hosts.
    let is_permitted = |lost: &&DeadHost| {
        let record = plan.journal.unresponsive.get(&lost.host);
        let approved = record.and_then(|record| record.approval.as_ref());
        approved
            .is_some_and(|approval| Some(&approval.plan_hash) == spec.approved_plan_hash.as_ref())
            || (lost.is_proven && is_automatic(input))
    };
    let next = input.cluster.removable().find(is_permitted);
    let by = match next {
        _ if spec.mode == RecoveryMode::Disabled => Remover::Nobody,
        Some(_) => Remover::Operator,
        None => Remover::AfterApproval,
    };

    if by != Remover::Nobody {
        plan.report.status.keeps_group = true;
        plan.report.database_recovery = Some(DatabaseRecoveryReport {
            step: if next.is_some() { REMOVING.into() } else { Step::Approve.name() },
            sections: steps(input),
            hash: hash.clone(),
            ..DatabaseRecoveryReport::default()
        });
    }
    if by == Remover::AfterApproval {
        plan.report
            .blockers
            .insert(0, Blocker::AwaitingApproval { of: Approval::Removal { hash } });
    }

    let lost = hosts::names(input.cluster.removable());
    let blocker = if has_group {
        Blocker::ReplaceLost { lost, by }
    } else {
        Blocker::RemoveLost { lost, by }
    };
    plan.report.blockers.insert(0, blocker);

    if let Some(lost) = next {
        remove(input, plan, lost);
    }
}

/// The hash covers why each host counts as lost, so that no approval fits a later outage.
fn plan_hash(input: &PlanInput<'_>) -> String {
    let spec = &input.spec.recovery;
    let mut text = format!("removal; new nodes: {}", spec.replace_lost_nodes);

    for DeadHost { host, .. } in input.cluster.removable() {
        let is_its = |entry: &&ConfirmedDead| {
            entry.host_id == host.to_string() && !input.journal.has_outlived(entry)
        };
        let proof =
            input.journal.unresponsive.get(host).and_then(|record| record.evidence.as_ref());
        let cause = match (spec.confirm_dead.iter().find(is_its), proof) {
            (Some(declaration), _) => declaration.reason.clone(),
            (None, Some(proof)) => proof.at.to_string(),
            (None, None) => "it has never finished joining".into(),
        };
        text = format!("{text}; {host}: {cause:?}");
    }

    approval_hash(&text)
}

fn steps(input: &PlanInput<'_>) -> Vec<Section> {
    let mut steps = Vec::new();

    for DeadHost { host, pod, .. } in input.cluster.removable() {
        steps.push(Effect::RemoveHost(*host).to_string());

        let Some(pod) = pod else { continue };
        if input.journal.node(pod).host != Some(*host) {
            steps.push(format!("leave {pod} as it is: a new node runs there"));
        } else if input.spec.recovery.replace_lost_nodes {
            let pvcs_of = |pod: &str| input.observed.environment.pvcs_of(pod);
            steps.push(Effect::whole_pod(&pod.name).text(pvcs_of));
        } else {
            steps.push(format!(
                "keep the pod {pod} and its PVCs, because replaceLostNodes is false"
            ));
        }
    }

    steps.into_iter().map(Section::text).collect()
}

/// The request also names all other lost hosts, so that the nodes do not wait for their agreement.
fn remove(input: &PlanInput<'_>, plan: &mut Plan, lost: &DeadHost) {
    // Remove nothing while a node is in recovery mode, because a person may be working on that
    // node. If group 0 exists, also remove nothing until every answering node has completed the
    // upgrade. The nodes may still be able to complete it without the lost hosts.
    let is_at_work =
        |node: &ObservedNode| node.evidence.in_recovery || node.evidence.recovery_stored;
    let is_under_way =
        |node: &ObservedNode| input.quorum().is_some() && node.state != Ok(UpgradeState::PostRaft);
    if input.members().any(|(_, node)| is_at_work(node) || is_under_way(node)) {
        return;
    }

    let mut names = input.members().map(|(name, _)| name);
    let healthy = names.find(|name| input.healthy(name, &input.observed.nodes[*name]).is_ok());
    if let Some(node) = healthy
        && may_act(input, plan)
    {
        let others = input.cluster.removable().map(|dead| dead.host);
        let ignore = others.filter(|host| *host != lost.host).collect();
        plan.actions.push(Action::RemoveHost { node: node.clone(), host: lost.host, ignore });
    }
}

/// Deletes the volume claims and pods of removed hosts, once each, so that new members start there.
pub(super) fn replace(input: &PlanInput<'_>, plan: &mut Plan) {
    if !input.spec.recovery.replace_lost_nodes || !may_act(input, plan) {
        return;
    }

    // A person may have removed a host whose loss is proven. The mode `Automatic` then approves the rest.
    for (host, record) in &mut plan.journal.unresponsive {
        if is_automatic(input) && record.evidence.is_some() && input.cluster.removed.contains(host)
        {
            record
                .approval
                .get_or_insert(RemovalApproval { plan_hash: String::new(), replaces: true });
        }
    }

    let places = free_places(input, &plan.journal)
        .into_iter()
        .filter_map(|node| Some((node, input.pod(node)?.uid.clone())));
    plan.actions.extend(places.map(|(node, uid)| Action::Replace { node: node.clone(), uid }));
}

/// Returns the pods of removed hosts that still have to be replaced. A pod is included only if:
///
/// - A person has approved that, or the loss of its host is proven and the mode is `Automatic`.
/// - No host answers from the pod now.
/// - No other host has answered from the pod since the loss.
fn free_places<'a>(input: &PlanInput<'a>, approvals: &Journal) -> Vec<&'a NodeName> {
    let open = input.journal.unresponsive.iter().filter(|(host, record)| {
        let approval =
            approvals.unresponsive.get(*host).and_then(|record| record.approval.as_ref());
        let is_approved = approval.is_some_and(|approval| approval.replaces);
        input.cluster.removed.contains(*host)
            && is_approved
            && !record.replaced
            && still_holds_its_pod(input.journal, **host, record)
    });
    let pods =
        open.filter_map(|(_, record)| record.pod.as_ref()).filter(|pod| is_left_behind(input, pod));
    pods.filter(|pod| {
        input.observed.nodes.get(*pod).is_some_and(|view| input.fresh(&view.node).is_err())
    })
    .collect()
}

/// Whether this pod is left over from a lost host. This is certain in three cases:
///
/// - The host last answered from this very pod (same UID).
/// - The pod's volume or Kubernetes node is lost.
/// - The pod does not run.
///
/// In all other cases the pod may belong to a new member that has not answered yet.
pub(super) fn is_left_behind(input: &PlanInput<'_>, name: &NodeName) -> bool {
    let is_same = |pod: &Pod| input.journal.node(name).host_pod.as_ref() == Some(&pod.uid);
    let is_lost = |pod: &Pod| {
        pod.volume_gone
            || matches!(
                pod.kubernetes_node,
                KubernetesNode::OutOfService | KubernetesNode::VolumeOutOfService
            )
    };
    input
        .pod(name)
        .is_some_and(|pod| is_same(pod) || is_lost(pod) || pod.state != PodState::Running)
}

fn is_automatic(input: &PlanInput<'_>) -> bool {
    input.spec.recovery.mode == RecoveryMode::Automatic
}

fn is_enabled(input: &PlanInput<'_>) -> bool {
    let spec = input.spec;
    spec.recovery.mode != RecoveryMode::Disabled && !spec.paused && !spec.dry_run
}

fn may_act(input: &PlanInput<'_>, plan: &Plan) -> bool {
    is_enabled(input) && is_free(input, plan)
}
