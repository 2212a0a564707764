//! Plans the upgrade of ScyllaDB clusters (`clusterRef.dialect: ScyllaDB`). The operator asks one
//! node to move the cluster's topology to Raft. Only with `spec.roll` does a [`roll`] come before that.
//!
//! [`crate::dialect::scylla::readiness`] checks the preconditions of this request. The same preconditions are
//! reported by `group0-operator check`. ScyllaDB nodes hold user data, so the operator repairs
//! nothing by itself. It reports each problem and tells a person what to do about it.

use super::{
    answers::{nodes, remote_answer},
    roll::{self, Demands},
};
use crate::{
    dialect::scylla::{
        cluster::{
            facts::{Facts, Migration},
            identity::{belongs, main_cluster},
        },
        heartbeats::MIN_READING_DISTANCE,
        node::{NodeView, PlanInput, ScyllaNode},
        procedure::runner::{self, Step, Task, Wait},
        readiness::{judge, verdict::Verdict},
    },
    model::{
        blocker::{Approval, Blocker},
        crd::Phase,
        finding::{Code, Finding, Outcome},
        journal::{Action, Advance},
        observe::{HostId, NodeFacts, Part, PodName},
        ownership,
        plan::Plan,
        quorum::Quorum,
        text::listed,
        window,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The maximum age of a heartbeat that counts as proof that a member is alive. The limit ensures
/// that the heartbeat is at most 10 s old when a node receives the request to move the topology:
///
/// - Up to 5 s (this limit) have passed when the operator observes the cluster.
/// - Up to 3 s more pass until the operator begins the action ([`Action::begin_within`]).
/// - Up to 2 s more pass during the action's final checks.
const PROOF_MAX: SignedDuration = SignedDuration::from_secs(5);
/// The number of nodes that must have received recent heartbeats from each member. In a cluster
/// with fewer nodes, all nodes must have received them.
const WITNESSES: usize = 2;
/// If a request had no effect, it is repeated after this time. An earlier request that arrives late
/// does no harm.
const REQUEST_EVERY: SignedDuration = SignedDuration::from_mins(1);
/// How long the cluster's membership must stay unchanged after every node has moved its topology to
/// Raft. ScyllaDB documents that data can be lost if somebody adds, removes or replaces nodes
/// during this time.
pub(crate) const SETTLING: SignedDuration = SignedDuration::from_mins(1);

/// The time between two reconciles while the move waits for the nodes.
const LOOK_EVERY: SignedDuration = SignedDuration::from_secs(1);

/// The steps of the move, in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Check,
    Request,
    Follow,
    Settle,
}

/// A step of the move, with the observation.
struct Observed<'a> {
    input: &'a PlanInput<'a>,
    verdict: &'a Verdict,
    stage: Stage,
}

impl Step for Observed<'_> {
    fn is_done(&self) -> bool {
        let Self { input, verdict, stage } = *self;
        match stage {
            Stage::Check => has_begun(input) || obstacles(input, verdict).is_empty(),
            Stage::Request => has_begun(input),
            Stage::Follow => verdict.outcome == Outcome::Ready,
            Stage::Settle => was_on_raft(input) || settled_at(input) <= input.now,
        }
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let Self { input, verdict, stage } = *self;
        match stage {
            Stage::Check => Err(Wait::on(obstacles(input, verdict))),
            Stage::Request => request(input),
            Stage::Follow => Err(Wait::on(awaited(input, verdict)).lasting(LOOK_EVERY)),
            Stage::Settle => {
                let until = settled_at(input);
                Err(Wait::on([Blocker::TopologySettling { until }])
                    .lasting(until.duration_since(input.now)))
            }
        }
    }
}

/// Plans the next step for a ScyllaDB cluster.
pub(in crate::dialect::scylla) fn decide(input: &PlanInput<'_>, verdict: Verdict) -> Plan {
    // A dry run stores nothing, so it could never finish the wait after a move.
    let has_moved = input.observed.answers().next().is_some()
        && input.observed.answers().all(NodeFacts::has_moved);
    if input.journal.completed_at.is_some() || (input.spec.dry_run && has_moved) {
        // The upgrade stays complete, even if a later recovery moves the topology back to gossip.
        return input.wait(Phase::Complete, blockers(verdict.findings));
    }
    if has_begun(input) {
        let mut plan = run(input, &verdict);
        plan.report.blockers.splice(0..0, input.spec.cancel.then_some(Blocker::CancelRefused));
        return plan;
    }
    if input.spec.cancel {
        return ownership::cancelled(input);
    }
    if input.journal.cancelled_at.is_some() {
        return Plan { new_run: true, ..input.wait(Phase::Pending, Vec::new()) };
    }
    roll::decide(input, || demands(input, &verdict)).unwrap_or_else(|| run(input, &verdict))
}

fn demands(input: &PlanInput<'_>, verdict: &Verdict) -> Demands {
    let mut obstacles = obstacles(input, verdict);
    obstacles.retain(|it| !matches!(it, Blocker::ClusterNotReady { finding } if finding.code == Code::GossipForced));
    Demands {
        obstacles,
        permission: permission(input, Approval::Roll { run_id: input.journal.run_id.clone() }),
    }
}

/// Runs the steps, and records how far they have come.
fn run(input: &PlanInput<'_>, verdict: &Verdict) -> Plan {
    let stages = [Stage::Check, Stage::Request, Stage::Follow, Stage::Settle];
    let steps = stages.map(|stage| Observed { input, verdict, stage });
    let (now, mut journal) = (input.now, input.journal.clone());
    let Some((Observed { stage, .. }, turn)) = runner::next(steps, &mut None, now) else {
        journal.point_of_no_return_at.get_or_insert(now);
        journal.completed_at = Some(now);
        return input.with(&journal).wait(Phase::Complete, Vec::new());
    };
    match stage {
        Stage::Check => {}
        Stage::Request => journal.preflight_passed_at = journal.preflight_passed_at.or(Some(now)),
        Stage::Follow => journal.gate_held_since = None,
        Stage::Settle => journal.gate_held_since = journal.gate_held_since.or(Some(now)),
    }
    if let Ok(Action::UpgradeTopology { node }) = &turn {
        journal.nodes.entry(node.clone()).or_default().last_attempt_at = Some(now);
    } else if stage <= Stage::Request {
        return runner::plan(&input.with(&journal), Phase::Preflight, turn);
    }
    journal.point_of_no_return_at.get_or_insert(now);
    runner::plan(&input.with(&journal), Phase::Synchronizing, turn)
}

/// Returns descriptions of the steps that are left.
pub(in crate::dialect::scylla) fn outlook(input: &PlanInput<'_>, plan: &Plan) -> Vec<String> {
    let request =
        "ask one node to move the topology to Raft, once every member is known to be alive";
    let follow = "wait until every node has moved its topology to Raft, and then one more minute. \
                  Do not add, remove or replace nodes from the start of the move until that minute \
                  is over";
    match plan.report.phase {
        Phase::Complete | Phase::Cancelled | Phase::Failed | Phase::Recovering => Vec::new(),
        _ if has_begun(input) => vec![follow.into()],
        _ => {
            let (cured, others): (Vec<_>, Vec<_>) =
                judge(&nodes(input)).findings.into_iter().partition(|it| {
                    it.code == Code::GossipForced && input.spec.enabled_roll().is_some()
                });
            let findings =
                others.iter().map(|finding| format!("{:?}: {}", finding.code, finding.message));
            let restarts = cured.iter().map(|it| {
                format!(
                    "remove force_gossip_topology_changes from the ConfigMap, and evict these \
                 pods one at a time, the leader last: {}",
                    listed(&it.nodes)
                )
            });
            let approval =
                format!("wait for approval: spec.approvedRunID must be {}", input.journal.run_id);
            findings
                .chain([approval])
                .chain(restarts)
                .chain([request.into(), follow.into()])
                .collect()
        }
    }
}

/// Returns the recent answers of the nodes in pods.
fn answering<'a>(input: &'a PlanInput<'_>) -> impl Iterator<Item = (&'a PodName, &'a ScyllaNode)> {
    input
        .observed
        .nodes
        .iter()
        .filter_map(|(name, view)| Some((name, input.fresh(&view.node).ok()?)))
}

/// Whether the topology is moving to Raft or has moved. Also returns `true` for some time after the
/// request to move it, because the request may still take effect.
fn has_begun(input: &PlanInput<'_>) -> bool {
    let is_on_its_way =
        |facts: &Facts| matches!(facts.topology, Migration::Moving(_) | Migration::Raft);
    // A pod that came back with an empty disk may have founded a cluster of its own, on Raft.
    let cluster = main_cluster(answering(input).map(|(_, node)| &node.facts));
    answering(input).any(|(_, node)| is_on_its_way(&node.facts) && belongs(&node.facts, &cluster))
        || requested_until(input).is_some_and(|until| until > input.now)
}

/// Returns the time after which the last request to move the topology counts as lost.
fn requested_until(input: &PlanInput<'_>) -> Option<Timestamp> {
    let last = input.journal.nodes.values().filter_map(|node| node.last_attempt_at).max()?;
    Some(last.saturating_add(REQUEST_EVERY).unwrap_or(last))
}

/// Returns all findings of the verdict, except that the topology is not on Raft yet.
fn not_ready(verdict: &Verdict) -> Vec<Blocker> {
    blockers(
        verdict.findings.iter().filter(|it| it.code != Code::TopologyNotOnRaft).cloned().collect(),
    )
}

/// Returns the findings as blockers. A lost majority comes first, because it matters most.
fn blockers(mut findings: Vec<Finding>) -> Vec<Blocker> {
    findings.sort_by_key(|finding| finding.code != Code::QuorumLost);
    findings.into_iter().map(|finding| Blocker::ClusterNotReady { finding }).collect()
}

/// Returns all that prevents the move.
fn obstacles(input: &PlanInput<'_>, verdict: &Verdict) -> Vec<Blocker> {
    let mut waiting = not_ready(verdict);
    waiting.extend(input.scaled_to_zero());
    waiting.extend(rolls(input));
    waiting.extend(input.observed.sets.iter().filter_map(Part::known).filter_map(|set| {
        let remedy = set.replaces_nodes.clone()?;
        Some(Blocker::NodesReplaced { set: set.name.clone(), remedy })
    }));
    let busy = answering(input)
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

/// Returns the request to move the topology, once it is approved and every member is known to live. A
/// request without effect is forgotten after [`REQUEST_EVERY`], so the list then begins anew.
fn request(input: &PlanInput<'_>) -> Result<Task, Wait> {
    permission(input, Approval::Topology { run_id: input.journal.run_id.clone() })?;
    let with_rest = answering(input).find(|(_, node)| node.api.mode.is_some());
    let (node, _) = with_rest.ok_or_else(|| unproven(Vec::new()))?;
    Ok(Task { action: Action::UpgradeTopology { node: node.clone() }, begun: None })
}

fn unproven(hosts: Vec<HostId>) -> Wait {
    Wait::on([Blocker::NoProofOfLife { hosts }]).lasting(LOOK_EVERY)
}

fn permission(input: &PlanInput<'_>, of: Approval) -> Result<(), Wait> {
    if input.spec.approved_run_id.as_ref() != Some(&input.journal.run_id) {
        return Err(Wait::on([Blocker::AwaitingApproval { of }]));
    }
    if let Some((closed, until)) =
        input.spec.window.as_ref().and_then(|window| window::wait(window, input.now))
    {
        return Err(Wait::on([closed]).lasting(until.duration_since(input.now)));
    }
    let hosts = without_heartbeats(input);
    if hosts.is_empty() { Ok(()) } else { Err(unproven(hosts)) }
}

/// Returns a blocker for each StatefulSet that has not yet recreated all its pods from the current
/// template. The outdated pods could be restarted at any time, but pods must not restart while the
/// topology moves to Raft.
fn rolls(input: &PlanInput<'_>) -> Vec<Blocker> {
    let racks = 0..input.spec.cluster_ref.stateful_sets.len();
    let judge = |rack| match input.set_of(rack) {
        Err(why) => Some(why),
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
fn without_heartbeats(input: &PlanInput<'_>) -> Vec<HostId> {
    let members = answering(input).flat_map(|(_, node)| node.facts.member_ids()).map(HostId);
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

/// Returns what keeps the topology from being on Raft on every node.
fn awaited(input: &PlanInput<'_>, verdict: &Verdict) -> Vec<Blocker> {
    // Once the topology has moved, a dead node may be replaced, as its finding says.
    let has_moved =
        answering(input).next().is_some() && answering(input).all(|it| it.1.has_moved());
    let away = verdict
        .findings
        .iter()
        .filter(|finding| finding.code == Code::NoAnswer && !has_moved)
        .flat_map(|finding| &finding.nodes);
    let mut waiting: Vec<_> = away.map(|name| Blocker::NodeNeeded { name: name.clone() }).collect();
    // A lost majority matters more than the nodes that the move waits for.
    let at = if verdict.quorum.is_none_or(Quorum::is_majority) { waiting.len() } else { 0 };
    waiting.splice(at..at, not_ready(verdict));
    if let Some(until) = requested_until(input).filter(|_| waiting.is_empty()) {
        waiting.push(Blocker::TopologyRequested { until });
    }
    waiting
}

/// A recovery with a leader begins on Raft topology, and has itself changed the membership since.
fn was_on_raft(input: &PlanInput<'_>) -> bool {
    input.journal.database_recovery.as_ref().is_some_and(|it| it.led.is_some())
}

fn settled_at(input: &PlanInput<'_>) -> Timestamp {
    let since = input.journal.gate_held_since.unwrap_or(input.now);
    since.saturating_add(SETTLING).unwrap_or(since)
}
