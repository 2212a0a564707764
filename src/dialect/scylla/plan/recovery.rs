//! Plans the recovery of a ScyllaDB cluster that has permanently lost the majority of its voters.
//! [`crate::dialect::scylla::recovery`] makes the recovery plan from the answers of the survivors. This module
//! decides whether the operator may carry the plan out, and chooses the next task.
//!
//! The operator automates only one of ScyllaDB's recovery procedures: the one that puts the nodes
//! into the upgrade state `recovery`. The operator runs that procedure only if
//! `spec.recovery.carryOut` is set and a person has approved the plan. Otherwise it shows the plan,
//! and people carry it out by hand.

use super::answers;
use crate::{
    dialect::scylla::{
        node::PlanInput,
        readiness::facts::Migration,
        recovery::{
            self, Procedure, RecoveryInput,
            next::next,
            refusal::{self, Refusal, RestartedPod},
            steps::{NodeRequest, Request, Step, StepKind},
            text,
        },
    },
    model::{
        blocker::{Approval, Blocker},
        crd::Phase,
        finding::RefusalCode,
        journal::{Action, DatabaseRecovery, DatabaseTask, Journal, LastTask, approval_hash},
        observe::{GroupId, HostId, Part, Pod, PodName, PodState},
        plan::{DatabaseRecoveryReport, Plan, RECONCILE_EVERY},
        timing::fresh,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// If a task shows no effect, it is repeated after this time. Each task may be carried out twice.
const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(30);
/// The time after which a request to remove a host is repeated while the node seems to work on it. A
/// removal may take hours. Meanwhile, the node refuses each repeated request and logs it.
const REPEAT_REMOVAL_AFTER: SignedDuration = SignedDuration::from_mins(5);
/// A survivor that has not started after this time is reported like any other node that does not
/// answer.
const START_MAX: SignedDuration = SignedDuration::from_hours(1);
const DIFFERENT_PROCEDURE: &str =
    "the operator does not carry out the procedure with recovery_leader, which changes scylla.yaml";
const REMOTE_SURVIVOR: &str =
    "the operator cannot carry out this plan, because a survivor runs in none of its pods";
const BEGUN_BY_HAND: &str = "the operator cannot carry out this plan, because the survivors have \
                             already deleted the id of the old group 0";
const SCHEMA_MOVES: &str =
    "the operator cannot carry out this plan, because the schema is still moving to Raft";
const SCHEMA_RETURNS: &str = "the survivors move their schema to the new group 0";
const NOT_ORDERED: &str =
    "alternatively, set spec.recovery.carryOut to true to let the operator carry out the plan";

/// The decision of one reconcile about the recovery.
pub(in crate::dialect::scylla) enum Outcome {
    /// The recovery decides what happens.
    Recover(Plan),
    /// The operator does not carry out a recovery, and the upgrade continues with `journal`. If a
    /// recovery is needed, `blockers` says what prevents it, or why it must be done by hand.
    Continue {
        journal: Box<Journal>,
        blockers: Vec<Blocker>,
        report: Option<DatabaseRecoveryReport>,
    },
}

/// Decides whether a recovery is needed, and what the operator does for it now.
pub(in crate::dialect::scylla) fn decide(input: &PlanInput<'_>) -> Outcome {
    let mut lost: BTreeSet<Uuid> = input.spec.recovery.declared_dead().map(|host| host.0).collect();
    let active = input.journal.active_database_recovery();
    if let Some(begun) = active.filter(|recovery| recovery.is_irreversible) {
        lost.extend(begun.lost.iter().map(|host| host.0));
    }
    // If a person adds a host to `recovery.confirmDead` or removes one, the approved plan is void.
    let is_void = |recovery: &DatabaseRecovery| {
        !recovery.is_irreversible && !recovery.lost.iter().map(|host| &host.0).eq(&lost)
    };
    let mut journal = input.journal.clone();
    if active.is_some_and(is_void) {
        journal.database_recovery = None;
    }
    let input = &input.with(&journal);
    if lost.is_empty() {
        return proceed_without(input, Vec::new(), None);
    }
    let situation = situation(input, lost);
    if recovery::is_over(&situation) {
        if journal.active_database_recovery().is_some() && !recovery::is_on_raft(&situation) {
            let waits = Blocker::RecoveryStepRunning { step: SCHEMA_RETURNS.into() };
            return Outcome::Recover(input.wait(Phase::Recovering, vec![waits]));
        }
        let ended = |recovery: &DatabaseRecovery| DatabaseRecovery {
            ended_at: recovery.ended_at.or(Some(input.now)),
            ..recovery.clone()
        };
        let database_recovery = journal.database_recovery.as_ref().map(ended);
        let report = database_recovery.as_ref().map(|recovery| DatabaseRecoveryReport {
            step: StepKind::Done.name(),
            lines: recovery::remaining_work(&situation, Some(&input.observed.object.namespace)),
            hash: String::new(),
            since: Some(recovery.began_at),
        });
        let journal = Journal { database_recovery, ..journal.clone() };
        return proceed_without(&input.with(&journal), Vec::new(), report);
    }
    match recovery::plan(&situation) {
        Ok(plan) => follow(input, &situation, &plan),
        Err(refusals) => refused(input, refusals),
    }
}

/// Whether the last task of the recovery has failed and will be repeated.
pub(in crate::dialect::scylla) fn will_repeat(journal: &Journal) -> bool {
    let last = journal.active_database_recovery().and_then(|recovery| recovery.last.as_ref());
    let action = last.map(|last| action(&last.node, &last.task).request());
    journal.failed_action.as_ref().is_some_and(|failed| Some(&failed.action) == action.as_ref())
}

fn action(node: &PodName, task: &DatabaseTask) -> Action {
    Action::RecoverDatabase { node: node.clone(), task: task.clone() }
}

fn proceed_without(
    input: &PlanInput<'_>,
    blockers: Vec<Blocker>,
    report: Option<DatabaseRecoveryReport>,
) -> Outcome {
    Outcome::Continue { journal: Box::new(input.journal.clone()), blockers, report }
}

fn situation(input: &PlanInput<'_>, lost: BTreeSet<Uuid>) -> RecoveryInput {
    let nodes = input.observed.nodes.values();
    let of_pods = nodes.filter_map(|view| fresh(input.spec, &view.node).ok());
    let remote = input.observed.reach.remote.values();
    let databases = of_pods.chain(remote.filter_map(|it| answers::remote_answer(it).ok()));
    // A node without details sees every member up, for example because it has recovered.
    let databases = databases.map(|it| (it.facts.host_id, it.details.clone().unwrap_or_default()));
    RecoveryInput {
        nodes: answers::nodes(input),
        details: databases.collect(),
        obstacles: obstacles(input, &lost),
        lost,
        none_lost: false,
    }
}

/// Returns the reasons why the operator must not restart the survivors' pods. For example, a pod's
/// template may have changed after the pod was created.
fn obstacles(input: &PlanInput<'_>, lost: &BTreeSet<Uuid>) -> Vec<Refusal> {
    let answers = |name: &PodName| {
        let view = input.observed.nodes.get(name);
        let node = view.and_then(|view| fresh(input.spec, &view.node).ok());
        node.is_some_and(|node| !lost.contains(&node.facts.host_id))
    };
    let (mut unknown, mut pods) = (Vec::new(), Vec::new());
    for (name, view) in &input.observed.nodes {
        let known = input.set_of(name.rack).ok().zip(view.pod.known());
        unknown.extend((answers(name) && known.is_none()).then(|| name.name.clone()));
        pods.push(RestartedPod {
            name: name.name.clone(),
            place: (name.rack.to_string(), name.ordinal.into()),
            answers: answers(name),
            is_outdated: known
                .is_some_and(|(set, pod)| !set.settled || pod.template_hash != set.template_hash),
            is_ordered: known.is_some_and(|(set, _)| !set.parallel),
        });
    }
    let mut found = refusal::against_restarts(&pods);
    if !unknown.is_empty() {
        let message = "This pod or its StatefulSet cannot be read now, so the operator cannot tell \
                       whether a restart would change the pod's ScyllaDB release. Wait, or check \
                       that both exist.";
        found.push(Refusal::new(RefusalCode::TemplatePending, unknown, message));
    }
    found.extend(
        input
            .observed
            .sets
            .iter()
            .filter_map(Part::known)
            .filter_map(|set| Some(refusal::replaced(&set.name, set.replaces_nodes.as_ref()?))),
    );
    found
}

/// Reports why no recovery plan can be made now. Normally the report lists the `refusals`.
///
/// Exception: if the operator has just restarted a survivor during a recovery, the report names
/// that restart instead, because it is the likely cause of the refusals. The exception ends when
/// the survivor answers, when its pod cannot run, or after [`START_MAX`].
fn refused(input: &PlanInput<'_>, refusals: Vec<Refusal>) -> Outcome {
    let active = input.journal.active_database_recovery();
    let restarting = active
        .and_then(|recovery| recovery.last.as_ref())
        .filter(|last| matches!(last.task, DatabaseTask::RestartPod { .. }))
        .filter(|last| input.now.duration_since(last.at) < START_MAX)
        .filter(|last| {
            let Some(view) = input.observed.nodes.get(&last.node) else { return true };
            let cannot_run = |pod: &Pod| matches!(pod.state, PodState::Broken(_));
            fresh(input.spec, &view.node).is_err() && !view.pod.known().is_some_and(cannot_run)
        });
    if let Some(last) = restarting {
        let step = action(&last.node, &last.task).to_string();
        let waits = Blocker::RecoveryStepRunning { step };
        return Outcome::Recover(input.wait(Phase::Recovering, vec![waits]));
    }
    let is_needless = refusals.iter().all(|refusal| refusal.code == RefusalCode::NotNeeded);
    let blockers = refusals
        .into_iter()
        .map(|Refusal { code, nodes, message }| Blocker::RecoveryRefused {
            code,
            nodes,
            why: message,
        })
        .collect();
    match active {
        Some(_) => Outcome::Recover(input.wait(Phase::Recovering, blockers)),
        None if is_needless => proceed_without(input, Vec::new(), None),
        None => proceed_without(input, blockers, None),
    }
}

/// Follows the plan, as far as `spec` and the approval of a person permit.
fn follow(input: &PlanInput<'_>, situation: &RecoveryInput, plan: &recovery::Plan) -> Outcome {
    let active = input.journal.active_database_recovery();
    let group = active.map(|recovery| recovery.group).or(plan.group.map(GroupId));
    let lost: BTreeSet<HostId> = situation.lost.iter().copied().map(HostId).collect();
    let hash = group.map(|group| hash(group, &lost)).unwrap_or_default();
    // An approval confirms that the lost nodes are isolated.
    let is_open =
        |step: &&Step| !step.is_done() && (active.is_none() || step.kind != StepKind::Isolate);
    let step = plan.steps.iter().find(is_open);
    let report = DatabaseRecoveryReport {
        step: step.map_or(StepKind::AwaitSurvivors, |step| step.kind).name(),
        lines: text::status_lines(plan, &input.observed.object.namespace),
        hash: hash.clone(),
        since: active.map(|recovery| recovery.began_at),
    };
    let by_hand =
        |why| proceed_without(input, vec![Blocker::RecoveryByHand { why }], Some(report.clone()));
    let Some(group) = group else { return by_hand(BEGUN_BY_HAND) };
    if plan.procedure != Procedure::RecoveryState {
        // Nobody can approve this plan.
        let report = DatabaseRecoveryReport { hash: String::new(), ..report };
        return proceed_without(
            input,
            vec![Blocker::RecoveryByHand { why: DIFFERENT_PROCEDURE }],
            Some(report),
        );
    }
    // While the schema is moving to Raft, leave the recovery to a person, because the operator
    // could get stuck halfway. The recovery's first write overwrites the nodes' stored upgrade
    // state, which is what shows that the move is unfinished. If a majority of the voters survives,
    // that unfinished move is the only reason for a recovery. So the next reconcile would consider
    // the recovery unnecessary and refuse to continue.
    let answers = situation.nodes.iter().filter_map(|node| node.answer.as_ref().ok());
    if answers.into_iter().any(|facts| matches!(facts.schema, Migration::Moving(_))) {
        return by_hand(SCHEMA_MOVES);
    }
    let has_pod = |name: &str| input.observed.nodes.keys().any(|pod| pod.name == name);
    if recovery::survivors::of(situation).iter().any(|node| !has_pod(node.name)) {
        return by_hand(REMOTE_SURVIVOR);
    }
    let spec = &input.spec.recovery;
    let is_begun = active.is_some_and(|recovery| recovery.plan_hash == hash);
    let must_finish = is_begun && active.is_some_and(|recovery| recovery.is_irreversible);
    if !spec.carry_out && !must_finish {
        return by_hand(NOT_ORDERED);
    }
    let mut planned = if spec.approved_plan_hash.as_ref() == Some(&hash) || must_finish {
        let begun = active.cloned().filter(|_| is_begun).unwrap_or_else(|| DatabaseRecovery {
            plan_hash: hash,
            group,
            lost,
            began_at: input.now,
            is_irreversible: recovery::is_irreversible(situation)
                || active.is_some_and(|former| former.is_irreversible),
            restarted: active.map(|former| former.restarted.clone()).unwrap_or_default(),
            last: None,
            ended_at: None,
        });
        carry_out(input, plan, begun)
    } else {
        let approved = spec.approved_plan_hash.clone();
        let of = Approval::DatabaseRecovery { hash, approved };
        input.wait(Phase::Recovering, vec![Blocker::AwaitingApproval { of }])
    };
    planned.report.database_recovery = Some(report);
    Outcome::Recover(planned)
}

/// Plans the next task, or waits until the effect of the last one can be seen.
fn carry_out(input: &PlanInput<'_>, plan: &recovery::Plan, mut recovery: DatabaseRecovery) -> Plan {
    let pod = |name: &PodName| input.observed.nodes.get(name).and_then(|view| view.pod.known());
    let has_restarted = |node: &str| {
        let restarted = recovery.restarted.iter().find(|(name, _)| name.name == node);
        restarted.is_some_and(|(name, uid)| pod(name).is_some_and(|pod| pod.uid != *uid))
    };
    let wait = |recovery: &DatabaseRecovery, blocker| {
        let mut plan = input.wait(Phase::Recovering, vec![blocker]);
        plan.journal.database_recovery = Some(recovery.clone());
        plan
    };
    let running = |step: &str| Blocker::RecoveryStepRunning { step: step.to_owned() };
    let Some((step, order)) = next(plan, has_restarted) else {
        return wait(&recovery, running("check that every survivor is in the new group 0"));
    };
    let pending = || wait(&recovery, running(&format!("{}. {}", step.title, step.note)));
    let Some(NodeRequest { node, request, .. }) = order else { return pending() };
    let name = input.observed.nodes.keys().find(|name| name.name == *node);
    let Some((name, pod)) = name.and_then(|name| Some((name, pod(name)?))) else {
        return wait(&recovery, running(&step.title));
    };
    let Some(task) = request.task(recovery.group, &pod.uid) else { return pending() };
    let action = action(name, &task);
    let last = recovery.last.as_ref().filter(|last| last.node == *name && last.task == task);
    let is_removal = matches!(task, DatabaseTask::RemoveHost { .. });
    let is_running = is_removal && !is_idle(input, name);
    let pause = if is_running { REPEAT_REMOVAL_AFTER } else { REPEAT_AFTER };
    if let Some(until) = last.map(|last| last.at + pause).filter(|until| *until > input.now) {
        let failure = input.journal.failed_action.clone();
        let failure = failure.filter(|failed| failed.action == action.request());
        let blocker = failure.map_or_else(
            || running(&action.to_string()),
            |failed| Blocker::NotDone { action: action.clone(), why: failed.error },
        );
        return Plan {
            reconcile_at: until.min(input.now + RECONCILE_EVERY),
            ..wait(&recovery, blocker)
        };
    }
    recovery.is_irreversible |= !step.reversible;
    if *request == Request::Rejoin {
        recovery.restarted.insert(name.clone(), pod.uid.clone());
    } else {
        recovery.restarted.remove(name);
    }
    recovery.last = Some(LastTask { node: name.clone(), task, at: input.now });
    let mut planned = input.wait(Phase::Recovering, Vec::new());
    planned.journal.database_recovery = Some(recovery);
    planned.actions = vec![action];
    planned
}

/// Whether the node reports that no host is leaving and no repair runs. A request to remove a host
/// was then refused, or has never reached the node.
fn is_idle(input: &PlanInput<'_>, name: &PodName) -> bool {
    let node = input.observed.nodes.get(name).and_then(|view| fresh(input.spec, &view.node).ok());
    node.is_some_and(|it| it.under_way.is_empty())
}

/// Returns the hash (SHA-256, in hexadecimal) by which a person approves a recovery plan. The hash
/// covers only the id of the old group 0 and the ids of the lost hosts, so it stays the same while
/// the plan is carried out.
fn hash(group: GroupId, lost: &BTreeSet<HostId>) -> String {
    let lost: Vec<_> = lost.iter().map(ToString::to_string).collect();
    let text = format!("group {} without {}", group.0, lost.join(" "));
    approval_hash(&text)
}
