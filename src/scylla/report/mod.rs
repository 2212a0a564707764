//! Describes a ScyllaDB cluster for people: its nodes, a [`stall`], the other [`writers`] of its
//! settings, and the [`ignored_fields`] of its spec.

pub(crate) mod ignored_fields;
pub(super) mod remedies;
pub(super) mod stall;
pub(super) mod writers;

use super::{
    cluster::view::View,
    facts::{
        answer::Node,
        cluster::ClusterFacts,
        identity::{belongs, main_cluster},
        node::Migration,
    },
    findings::finding::Finding,
    input::PlanInput,
    inventory::{Inventory, Pods},
    node::{NodeView, Observation, ScyllaNode},
    observation::answers,
    protection::{self, Clients, Setup},
    recovery::steps::StepKind,
    release::Release,
};
use crate::{
    crd::{NodeRaft, Protection, Run},
    observation::{NodeFacts, NodeName, Part},
    plan::{
        Plan,
        blocker::Blocker,
        details::RolloutPod,
        finding::{Code, Severity},
        quorum::Quorum,
        report::{ClusterReport, NodeAnswer, NodeReport, Preparation, RecoveryReport, recovery_id},
    },
    stored::journal::{RecoveryOutcome, RecoveryState, Turn, TurnStage},
    text::runbook::Deployment,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The characters of a plan's hash that name it in the history.
const PLAN_NAME_CHARS: usize = 8;

pub(crate) fn report(plan: &Plan, pods: &Pods) -> ClusterReport {
    let observed = &pods.observed;

    let releases: BTreeSet<Release> =
        observed.answers().filter_map(|it| it.facts.version.parse().ok()).collect();
    let ends: BTreeSet<_> = releases.first().into_iter().chain(releases.last()).collect();
    let revisions: BTreeSet<_> = pods.instances.values().map(|it| &it.revision).collect();
    let done = if plan.journal.rolls_out() {
        let open = plan
            .journal
            .roll
            .as_ref()
            .map(|it| it.turns.len() - it.in_stage(TurnStage::Done).count());
        open.map_or(0, |it| observed.nodes.len().saturating_sub(it))
    } else {
        let cluster = main_cluster(observed.answers().map(|it| &it.facts), &plan.journal.own_hosts);
        observed.answers().filter(|node| belongs(&node.facts, &cluster) && is_final(node)).count()
    };
    ClusterReport {
        release: ends
            .iter()
            .map(ToString::to_string)
            .reduce(|oldest, newest| format!("{oldest},{newest}")),
        revision: if let [one] = Vec::from_iter(revisions)[..] { one.clone() } else { None },
        nodes: observed
            .nodes
            .iter()
            .map(|(name, view)| (name.clone(), node(view, in_roll(plan, name))))
            .collect(),
        done,
        removed: BTreeSet::new(),
        remote: pods.remote.iter().map(|(host, node)| (*host, node.address.clone())).collect(),
        has_quorum: has_quorum(&Inventory::of_pods(pods), &plan.journal.own_hosts),
        has_group: observed.every(|node| node.facts.group.is_some()),
        is_schema_on_raft: observed.every(|node| node.facts.schema == Migration::Raft),
        is_flagged: false,
        is_degraded: observed.is_degraded(ScyllaNode::is_normal),
        refuses_schema_changes: None,
        eta: plan.journal.roll.as_ref().and_then(crate::stored::journal::Roll::estimated_end),
        synchronize_window_millis: None,
        page: page(plan).map(str::to_owned),
        recovery: recovery(plan),
        preparation: Some(preparation(plan, observed)),
        remedies: plan.report.status.finding_remedies.clone(),
    }
}

fn page(plan: &Plan) -> Option<&'static str> {
    plan.report.blockers.iter().find_map(|blocker| blocker.how_to_on(Deployment::Pods))
}

/// A voter that the operator cannot read counts if a node sees it up.
pub(super) fn has_quorum(inventory: &Inventory<'_>, own_hosts: &BTreeSet<Uuid>) -> Option<bool> {
    let cluster = main_cluster(inventory.all_answers().map(|node| &node.facts), own_hosts);
    let own = inventory.all_answers().filter(|it| belongs(&it.facts, &cluster));
    let mut cluster_facts = ClusterFacts::default();
    for ScyllaNode { facts, api, samples, .. } in own {
        cluster_facts.vitals.extend(samples.vitals.clone().map(|it| (facts.host_id, it)));
        cluster_facts.nodes.push(Node {
            name: String::new(),
            host_id: Some(facts.host_id),
            answer: Ok(facts.clone()),
            api: api.clone(),
        });
    }
    View::of(&cluster_facts)?.quorum().map(Quorum::is_majority)
}

/// Returns the turn of a pod in the roll, until the move begins.
fn in_roll<'a>(plan: &'a Plan, pod: &NodeName) -> Option<&'a Turn> {
    let journal = &plan.journal;
    let roll = journal.roll.as_ref().filter(|_| {
        journal.rolls_out() || journal.point_of_no_return_at.or(journal.cancelled_at).is_none()
    })?;
    roll.turns.iter().find(|turn| turn.node == pod.name)
}

const fn step_in_roll(turn: &Turn) -> &'static str {
    match turn.stage {
        TurnStage::Waiting | TurnStage::Prepared => "awaiting restart",
        TurnStage::Restarting if turn.back_at.is_some() => "being checked",
        TurnStage::Restarting => "restarting",
        TurnStage::Done => "restarted",
        TurnStage::Failed => "failed",
    }
}

fn node(view: &NodeView, turn: Option<&Turn>) -> NodeReport {
    let node = view.node.known();
    let turn = turn.filter(|turn| {
        node.is_some() || matches!(turn.stage, TurnStage::Restarting | TurnStage::Failed)
    });

    let in_roll = turn.map(|turn| step_in_roll(turn).to_owned());
    let step = in_roll.or(node.map(step)).or(view.pod_step().map(str::to_owned));
    NodeReport {
        step: step.unwrap_or_else(|| "unreachable".into()),
        since: turn.and_then(|turn| turn.back_at.or(turn.requested_at)),
        pod: view.pod.known().cloned(),
        serves: node.is_some_and(ScyllaNode::is_normal),
        answer: node.map(answer),
    }
}

/// A release without a topology on Raft ends with the schema.
fn is_final(node: &ScyllaNode) -> bool {
    node.facts.topology == Migration::Raft || node.has_moved_what_it_can()
}

fn step(node: &ScyllaNode) -> String {
    match (&node.api.mode, &node.facts.schema, &node.facts.topology) {
        (Some(mode), ..) if !node.is_normal() => mode.to_lowercase().chars().take(32).collect(),
        (_, Migration::Recovery, _) => "recovering".into(),
        (_, _, Migration::Moving(_)) => "moving".into(),
        _ if node.facts.is_schema_moving() => "moving".into(),
        _ if is_final(node) => "final".into(),
        _ => "serving".into(),
    }
}

fn answer(node: &ScyllaNode) -> NodeAnswer {
    let facts = &node.facts;
    NodeAnswer {
        host: node.host(),
        generation: node.generation(),
        upgrade_state: facts.upgrade_state().map(Into::into),
        topology_state: facts.stored_topology.word(["not_upgraded", "done"]).map(Into::into),
        schema_version: facts.schema_version.map_or_default(|it| it.to_string()),
        // A node in recovery mode has the id of its group, but takes no part in it.
        raft: facts.group.filter(|_| !facts.voters.is_empty()).map(|group| NodeRaft {
            group_id: group.to_string(),
            voter: facts.voters.contains(&facts.host_id),
            leader: node.api.leader == Some(facts.host_id),
        }),
        does_not_see: node.peers().filter(|(_, is_up)| !is_up).map(|(host, _)| host).collect(),
    }
}

fn recovery(plan: &Plan) -> Option<RecoveryReport> {
    let ended = plan.journal.recovery_state().and_then(|last| ended(&plan.journal.run_id, &last));
    if let Some(it) = plan.report.database_recovery.clone() {
        return Some(RecoveryReport {
            step: it.step,
            sections: it.sections,
            hash: it.hash,
            started_at: it.since,
            ended,
            due: it.due,
            to_restore: it.to_restore,
        });
    }
    // There is no plan now: it is refused, or a survivor is restarting.
    let active = plan.journal.active_database_recovery();
    let is_refused = plan.report.blockers.iter().any(Blocker::refuses_recovery);
    let step = match active {
        _ if is_refused => StepKind::Refused,
        Some(_) => StepKind::AwaitSurvivors,
        None => ended.as_ref().map(|_| StepKind::Done)?,
    };
    let started_at = active.map(|recovery| recovery.began_at);
    Some(RecoveryReport {
        step: step.name().into(),
        started_at,
        ended,
        ..RecoveryReport::default()
    })
}

/// A recovery that has ended, for the history.
fn ended(run_id: &str, recovery: &RecoveryState) -> Option<Run> {
    Some(Run {
        run_id: recovery_id(run_id, recovery.plan_hash.get(..PLAN_NAME_CHARS).unwrap_or_default()),
        started_at: Time(recovery.began_at),
        ended_at: Time(recovery.ended_at()?),
        result: match recovery.outcome()? {
            RecoveryOutcome::Complete => "Recovered".into(),
            RecoveryOutcome::Incomplete => "Incomplete".into(),
        },
        unwatched: None,
        approved_by: String::new(),
        overridden: Vec::new(),
        plan_hash: recovery.plan_hash.clone(),
        excluded: recovery.lost.iter().map(ToString::to_string).collect(),
        schema_changes_off_millis: None,
        waiting_for_proof_millis: None,
    })
}

/// Returns the release and the readiness of each pod, if the object has `spec.rollout`.
pub(super) fn pods(input: &PlanInput<'_>) -> BTreeMap<NodeName, RolloutPod> {
    let mut pods = BTreeMap::new();
    if input.enabled_rollout().is_none() {
        return pods;
    }

    for (name, instance) in input.inventory.instances() {
        let release = answers::running_release(input, name).map(|release| release.to_string());

        // The check leaves our own gate out.
        let is_held = instance.is_admitted == Some(false);
        let is_ready = input.inventory.readiness(name).map(|probes| probes.is_ok() && !is_held);
        pods.insert(name.clone(), RolloutPod { release, is_ready });
    }

    pods
}

/// Says what `spec.rollout` guards.
pub(super) fn protection(
    input: &PlanInput<'_>,
    cluster_facts: &ClusterFacts,
    findings: &[Finding],
) -> Vec<Protection> {
    let (Some(pods), Some(layouts)) = (input.inventory.pods(), input.inventory.layouts()) else {
        return Vec::new();
    };
    let field = &input.request.restarts.rollout;
    if !input.wants_rollouts() {
        let is_declined = field.enabled == Some(false);
        return if is_declined { Vec::new() } else { vec![protection::without_rollouts()] };
    }

    let clients = match &layouts.metrics {
        _ if field.watch_seconds == Some(0) => Clients::Ignored,
        Some(Ok(())) => Clients::Counted,
        Some(Err(reason)) => Clients::Unreadable(reason.clone()),
        None => Clients::Untried,
    };
    let setup =
        Setup { webhook: layouts.webhook.clone(), clients, unprepared: unprepared(&pods.observed) };

    protection::of(cluster_facts, findings, &setup)
}

/// Says what the rehearsal of a recovery has missed on a node.
fn unprepared(observed: &Observation) -> Option<String> {
    observed.nodes.iter().find_map(|(name, view)| {
        let node = view.node.known()?;
        Some(format!("{name}: {}", node.rehearsal.as_ref()?.missing(&node.facts)?))
    })
}

fn preparation(plan: &Plan, observed: &Observation) -> Preparation {
    let findings = plan.report.health.iter().flat_map(|health| &health.findings);
    let obstacles = findings.filter(|finding| {
        finding.code == Code::RecoveryObstacle.name() && finding.severity != Severity::Note.name()
    });

    let lacks = unprepared(observed).into_iter();
    let mut lacks: Vec<_> = lacks.chain(obstacles.map(|finding| finding.message.clone())).collect();
    if !lacks.is_empty() {
        lacks.extend(plan.report.status.limit_of_automatic.clone());
        return Preparation::NotPrepared(lacks.join(" "));
    }

    if observed.every(|node| node.rehearsal.is_some()) == Some(true) {
        return match &plan.report.status.limit_of_automatic {
            Some(limit) => Preparation::NeedsPerson(limit.clone()),
            None => Preparation::Prepared,
        };
    }
    let failure = observed.nodes.iter().find_map(|(name, view)| match &view.node {
        Part::Unknown(why) => Some(format!("{name} cannot be checked: {why}")),
        Part::Known { .. } => None,
    });
    Preparation::NotChecked(failure.unwrap_or_else(|| "some nodes were not checked yet".into()))
}
