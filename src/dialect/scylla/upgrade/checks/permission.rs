//! The preconditions of the move. Under a spec they also apply to each step before it. `group0-operator check`
//! reports the same findings.

use crate::{
    dialect::scylla::{
        gate,
        heartbeats::MIN_READING_DISTANCE,
        node::{NodeView, PlanInput},
        observation::answers::remote_answer,
        procedure::runner::Wait,
        readiness::verdict::Verdict,
        upgrade::step::Context,
    },
    model::{
        blocker::{Approval, Blocker},
        finding::{Code, Finding, Outcome},
        guidance::Notice,
        observe::{HostId, Part},
        outline::Entry,
        request::Risk,
        window,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The maximum age of a heartbeat that counts as proof that a member is alive. The limit ensures
/// that the heartbeat is at most 10 s old when a node receives the request to move the topology:
///
/// - Up to 5 s (this limit) have passed when the operator observes the cluster.
/// - Up to 3 s more pass until the operator begins the action (`Action::begin_within`).
/// - Up to 2 s more pass during the action's final checks.
const PROOF_MAX: SignedDuration = SignedDuration::from_secs(5);
/// The number of nodes that must have received recent heartbeats from each member. In a cluster
/// with fewer nodes, all nodes must have received them.
const WITNESSES: usize = 2;

/// The time between two reconciles while the move waits for the nodes.
pub(crate) const LOOK_EVERY: SignedDuration = SignedDuration::from_secs(1);

/// Returns all findings of the verdict, except that the topology is not on Raft yet.
pub(crate) fn not_ready(verdict: &Verdict) -> Vec<Blocker> {
    blockers(
        verdict.findings.iter().filter(|it| it.code != Code::TopologyNotOnRaft).cloned().collect(),
    )
}

/// Returns the findings as blockers. A lost majority comes first, because it matters most.
pub(crate) fn blockers(mut findings: Vec<Finding>) -> Vec<Blocker> {
    findings.sort_by_key(|finding| finding.code != Code::QuorumLost);
    findings.into_iter().map(|finding| Blocker::ClusterNotReady { finding }).collect()
}

/// Returns all that prevents the move.
pub(crate) fn obstacles(context: Context<'_>) -> Vec<Blocker> {
    let Context { input, verdict, .. } = context;
    let mut waiting = not_ready(verdict);
    waiting.extend(input.scaled_to_zero());
    waiting.extend(rolls(input));
    waiting.extend(input.observed.sets.iter().filter_map(Part::known).filter_map(|set| {
        let remedy = set.replaces_nodes.clone()?;
        Some(Blocker::NodesReplaced { set: set.name.clone(), remedy })
    }));
    let busy = context
        .answering()
        .flat_map(|(name, node)| node.under_way.iter().map(move |what| (name, what)));
    waiting.extend(
        busy.map(|(node, what)| Blocker::WorkUnderWay { node: node.clone(), what: what.clone() }),
    );
    for remote in input.observed.reach.remote.values() {
        let work = remote_answer(remote).into_iter().flat_map(|node| &node.under_way);
        waiting.extend(work.map(|what| {
            let (nodes, outcome) = (vec![remote.address.clone()], Outcome::Todo);
            let message = format!("The node reports that {what}. Wait until this is finished.");
            Blocker::ClusterNotReady {
                finding: Finding { code: Code::NotNormal, outcome, nodes, message },
            }
        }));
    }
    if waiting.is_empty() && verdict.next.is_none() {
        // On this release, the topology cannot move to Raft. The summary says what to do.
        let finding = Finding {
            code: Code::UnknownRelease,
            outcome: Outcome::Ready,
            nodes: vec![],
            message: verdict.summary.clone(),
        };
        waiting.push(Blocker::ClusterNotReady { finding });
    }
    waiting
}

/// Fails if anything but the forced gossip prevents the move that follows this roll.
pub(crate) fn only_gossip_is_forced(context: Context<'_>) -> Result<(), Wait> {
    if context.rolls_out() {
        return Ok(());
    }
    let mut all = obstacles(context);
    let own = if context.only_moves_schema() { Code::SchemaNotOnRaft } else { Code::GossipForced };
    all.retain(|it| !matches!(it, Blocker::ClusterNotReady { finding } if finding.code == own));
    if all.is_empty() { Ok(()) } else { Err(Wait::on(all)) }
}

pub(crate) fn unproven(hosts: Vec<HostId>) -> Wait {
    Wait::on([Blocker::NoProofOfLife { hosts }]).lasting(LOOK_EVERY)
}

/// Demands the approval of a spec, its window, and the proof that every member lives.
pub(crate) fn permit(context: Context<'_>, of: Approval) -> Result<(), Wait> {
    approved(context, of)?;
    in_window(context)?;
    prove_life(context)
}

/// A commit is the approval of its own rollout, as far as a revert can undo that.
pub(crate) fn permit_roll(context: Context<'_>) -> Result<(), Wait> {
    if context.rolls_out() {
        in_window(context)
    } else {
        permit(context, context.approval_of_roll())
    }
}

pub(crate) fn approved(
    context @ Context { input, .. }: Context<'_>,
    of: Approval,
) -> Result<(), Wait> {
    if context.by_spec() && input.spec.approved_run_id.as_ref() != Some(&input.journal.run_id) {
        return Err(Wait::on([Blocker::AwaitingApproval { of }]));
    }
    Ok(())
}

fn in_window(Context { input, .. }: Context<'_>) -> Result<(), Wait> {
    match input.spec.window.as_ref().and_then(|window| window::wait(window, input.now)) {
        Some((closed, until)) => Err(Wait::on([closed]).lasting(until.duration_since(input.now))),
        None => Ok(()),
    }
}

/// Holds a run while a repair may be at work.
pub(crate) fn without_repair(context: Context<'_>) -> Result<(), Wait> {
    let Some(why) =
        context.view.and_then(gate::repairs).filter(|_| !context.accepts(Risk::EndedRepair))
    else {
        return Ok(());
    };
    let wait = if context.by_spec() { "Wait" } else { "Give --wait the time that it needs" };
    let why = format!("{why} {wait}, or {}.", context.consent(Risk::EndedRepair));
    Err(Wait::telling(Notice::Held(vec![Entry::Item(why)])).lasting(super::effect::INSPECT_EVERY))
}

pub(crate) fn prove_life(context: Context<'_>) -> Result<(), Wait> {
    let hosts = without_heartbeats(context);
    if hosts.is_empty() { Ok(()) } else { Err(unproven(hosts)) }
}

/// Returns a blocker for each StatefulSet that has not yet recreated all its pods from the current
/// template. The outdated pods could be restarted at any time, but pods must not restart while the
/// topology moves to Raft.
fn rolls(input: &PlanInput<'_>) -> Vec<Blocker> {
    let racks = 0..input.spec.cluster_ref.stateful_sets.len();
    let judge = |rack| match input.set_of(rack) {
        Err(why) => Some(why),
        // Only the operator restarts these.
        Ok(set) if set.on_delete && input.spec.enabled_rollout().is_some() => None,
        Ok(set) => {
            let pods = input.observed.nodes.iter().filter(|(name, _)| name.rack == rack);
            let is_of_it = |part: &Part<crate::model::observe::Pod>| {
                part.known().is_some_and(|pod| pod.template_hash == set.template_hash)
            };
            let is_whole = set.settled && pods.into_iter().all(|(_, view)| is_of_it(&view.pod));
            (!is_whole).then(|| Blocker::RollUnderWay { set: set.name.clone() })
        }
    };
    racks.filter_map(judge).collect()
}

/// Returns the members from which too few nodes have received a recent heartbeat. The list of
/// members comes from the database, because some members may have no pod in this Kubernetes
/// cluster.
fn without_heartbeats(context: Context<'_>) -> Vec<HostId> {
    let input = context.input;
    let members = context.answering().flat_map(|(_, node)| node.facts.member_ids()).map(HostId);
    let members: BTreeSet<_> = members.collect();
    let is_recent =
        |view: &&NodeView| matches!(&view.node, Part::Known { age, .. } if *age <= PROOF_MAX);
    let pulses: Vec<_> = input
        .observed
        .nodes
        .values()
        .filter(is_recent)
        .filter_map(|view| view.node.known()?.heartbeats.as_ref())
        .filter(|heartbeats| heartbeats.between >= MIN_READING_DISTANCE)
        .collect();
    let needed = WITNESSES.min(input.observed.nodes.len());
    let lacks_heartbeats = |host: &HostId| {
        pulses.iter().filter(|heartbeats| heartbeats.is_alive(*host)).count() < needed
    };
    members.into_iter().filter(lacks_heartbeats).collect()
}
