//! Plans the recovery of a ScyllaDB cluster that has permanently lost the majority of its voters.
//! [`crate::quorum_loss`] makes the recovery plan from the answers of the survivors. This module
//! decides whether the operator may carry the plan out, and chooses the next task.
//!
//! The operator automates only one of ScyllaDB's recovery procedures: the one that puts the nodes
//! into the upgrade state `recovery`. The operator runs that procedure only if
//! `spec.recovery.carryOut` is set and a person has approved the plan. Otherwise it shows the plan,
//! and people carry it out by hand.

use super::{
    Action, Approval, Blocker, DatabaseRecovery, DatabaseTask, Journal, LastTask, approval_hash,
    input::{DatabaseRecoveryReport, Plan, PlanInput},
    request,
    timing::fresh,
};
use crate::{
    crd::Phase,
    observe::{GroupId, HostId, Part, Pod, PodName, PodState},
    quorum_loss::{
        self, Procedure, Situation,
        next::{Next, next},
        refusal::{self, Code, Refusal},
        steps::Task,
        summary,
    },
    readiness::facts::Progress,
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
pub(super) enum Course {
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
pub(super) fn decide(input: &PlanInput<'_>) -> Course {
    let dead = &input.spec.recovery.confirm_dead;
    let mut lost: BTreeSet<Uuid> = dead.iter().filter_map(|it| it.host_id.parse().ok()).collect();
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
        return go_on(input, Vec::new(), None);
    }
    let situation = situation(input, lost);
    if quorum_loss::is_over(&situation) {
        if journal.active_database_recovery().is_some() && !quorum_loss::is_on_raft(&situation) {
            let waits = Blocker::RecoveryStepRunning { step: SCHEMA_RETURNS.into() };
            return Course::Recover(input.wait(Phase::Recovering, vec![waits]));
        }
        let ended = |recovery: &DatabaseRecovery| DatabaseRecovery {
            ended_at: recovery.ended_at.or(Some(input.now)),
            ..recovery.clone()
        };
        let database_recovery = journal.database_recovery.as_ref().map(ended);
        let report = database_recovery.as_ref().map(|recovery| DatabaseRecoveryReport {
            step: "Done".into(),
            lines: quorum_loss::remaining_work(&situation, Some(&input.observed.object.namespace)),
            hash: String::new(),
            since: Some(recovery.began_at),
        });
        let journal = Journal { database_recovery, ..journal.clone() };
        return go_on(&input.with(&journal), Vec::new(), report);
    }
    match quorum_loss::plan(&situation) {
        Ok(plan) => follow(input, &situation, &plan),
        Err(refusals) => refused(input, refusals),
    }
}

/// Whether the last task of the recovery has failed and will be repeated.
pub(super) fn will_repeat(journal: &Journal) -> bool {
    let last = journal.active_database_recovery().and_then(|recovery| recovery.last.as_ref());
    let action = last.map(|last| action(&last.node, &last.task).request());
    journal.failed_action.as_ref().is_some_and(|failed| Some(&failed.action) == action.as_ref())
}

fn action(node: &PodName, task: &DatabaseTask) -> Action {
    Action::RecoverDatabase { node: node.clone(), task: task.clone() }
}

fn go_on(
    input: &PlanInput<'_>,
    blockers: Vec<Blocker>,
    report: Option<DatabaseRecoveryReport>,
) -> Course {
    Course::Continue { journal: Box::new(input.journal.clone()), blockers, report }
}

fn situation(input: &PlanInput<'_>, lost: BTreeSet<Uuid>) -> Situation {
    let nodes = input.observed.nodes.values();
    let of_pods = nodes.filter_map(|view| fresh(input.spec, &view.node).ok()?.database.as_deref());
    let remote = input.observed.databases.remote.values();
    let databases = of_pods.chain(remote.filter_map(|it| request::remote_answer(it).ok()));
    // A node without details sees every member up, for example because it has recovered.
    let databases = databases.map(|it| (it.facts.host_id, it.details.clone().unwrap_or_default()));
    Situation {
        nodes: request::nodes(input),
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
        node.is_some_and(|node| !lost.contains(&node.host.0))
    };
    let (mut unknown, mut outdated, mut blocked) = (Vec::new(), Vec::new(), Vec::new());
    for (name, view) in input.observed.nodes.iter().filter(|(name, _)| answers(name)) {
        let (Ok(set), Some(pod)) = (input.set_of(name.rack), view.pod.known()) else {
            unknown.push(name.name.clone());
            continue;
        };
        if !set.settled || pod.template_hash != set.template_hash {
            outdated.push(name.name.clone());
        }
        let is_before = |other: &&PodName| other.rack == name.rack && other.ordinal < name.ordinal;
        let mut before = input.observed.nodes.keys().filter(is_before);
        if !set.parallel && before.any(|other| !answers(other)) {
            blocked.push(name.name.clone());
        }
    }
    let mut found = refusal::of_pods(outdated, blocked);
    if !unknown.is_empty() {
        let message = "This pod or its StatefulSet cannot be read now, so the operator cannot tell \
                       whether a restart would change the pod's ScyllaDB release. Wait, or check \
                       that both exist.";
        found.push(Refusal::new(Code::TemplatePending, unknown, message));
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
fn refused(input: &PlanInput<'_>, refusals: Vec<Refusal>) -> Course {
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
        return Course::Recover(input.wait(Phase::Recovering, vec![waits]));
    }
    let is_needless = refusals.iter().all(|refusal| refusal.code == Code::NotNeeded);
    let blockers = refusals
        .into_iter()
        .map(|Refusal { nodes, message, .. }| Blocker::RecoveryRefused { nodes, why: message })
        .collect();
    match active {
        Some(_) => Course::Recover(input.wait(Phase::Recovering, blockers)),
        None if is_needless => go_on(input, Vec::new(), None),
        None => go_on(input, blockers, None),
    }
}

/// Follows the plan, as far as `spec` and the approval of a person permit.
fn follow(input: &PlanInput<'_>, situation: &Situation, plan: &quorum_loss::Plan) -> Course {
    let active = input.journal.active_database_recovery();
    let group = active.map(|recovery| recovery.group).or(plan.group.map(GroupId));
    let lost: BTreeSet<HostId> = situation.lost.iter().copied().map(HostId).collect();
    let hash = group.map(|group| hash(group, &lost)).unwrap_or_default();
    let step = plan.steps.iter().find(|step| !step.is_done());
    let report = DatabaseRecoveryReport {
        step: step.map_or_else(String::new, |step| step.title.clone()),
        lines: summary::lines(plan, &input.observed.object.namespace),
        hash: hash.clone(),
        since: active.map(|recovery| recovery.began_at),
    };
    let by_hand = |why| go_on(input, vec![Blocker::RecoveryByHand { why }], Some(report.clone()));
    let Some(group) = group else { return by_hand(BEGUN_BY_HAND) };
    if plan.procedure != Procedure::RecoveryState {
        // Nobody can approve this plan.
        let report = DatabaseRecoveryReport { hash: String::new(), ..report };
        return go_on(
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
    if answers.into_iter().any(|facts| matches!(facts.schema, Progress::Moving(_))) {
        return by_hand(SCHEMA_MOVES);
    }
    let has_pod = |name: &str| input.observed.nodes.keys().any(|pod| pod.name == name);
    if quorum_loss::survivors::of(situation).iter().any(|node| !has_pod(node.name)) {
        return by_hand(REMOTE_SURVIVOR);
    }
    let spec = &input.spec.recovery;
    let is_begun = active.is_some_and(|recovery| recovery.plan_hash == hash);
    let must_go_on = is_begun && active.is_some_and(|recovery| recovery.is_irreversible);
    if !spec.carry_out && !must_go_on {
        return by_hand(NOT_ORDERED);
    }
    let mut planned = if spec.approved_plan_hash.as_ref() == Some(&hash) || must_go_on {
        let begun = active.cloned().filter(|_| is_begun).unwrap_or_else(|| DatabaseRecovery {
            plan_hash: hash,
            group,
            lost,
            began_at: input.now,
            is_irreversible: quorum_loss::is_irreversible(situation)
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
    Course::Recover(planned)
}

/// Plans the next task, or waits until the effect of the last one can be seen.
fn carry_out(
    input: &PlanInput<'_>,
    plan: &quorum_loss::Plan,
    mut recovery: DatabaseRecovery,
) -> Plan {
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
    let (step, node, task) = match next(plan, has_restarted) {
        Some(Next::Do { step, node, task }) => (step, node, task),
        Some(Next::Wait(step)) => {
            return wait(&recovery, running(&format!("{}. {}", step.title, step.note)));
        }
        None => return wait(&recovery, running("check that every survivor is in the new group 0")),
    };
    let name = input.observed.nodes.keys().find(|name| name.name == node);
    let Some((name, pod)) = name.and_then(|name| Some((name, pod(name)?))) else {
        return wait(&recovery, running(&step.title));
    };
    let is_join = *task == Task::Join;
    let task = match task {
        Task::Write(write) => DatabaseTask::Write { write: *write, group: recovery.group },
        Task::Remove { host, ignore } => DatabaseTask::RemoveHost {
            host: HostId(*host),
            ignore: ignore.iter().copied().map(HostId).collect(),
        },
        Task::EnterRecovery | Task::Join => DatabaseTask::RestartPod { uid: pod.uid.clone() },
    };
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
            reconcile_at: until.min(input.now + super::RECONCILE_EVERY),
            ..wait(&recovery, blocker)
        };
    }
    recovery.is_irreversible |= !step.reversible;
    if is_join {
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
    node.and_then(|node| node.database.as_ref()).is_some_and(|it| it.under_way.is_empty())
}

/// Returns the hash (SHA-256, in hexadecimal) by which a person approves a recovery plan. The hash
/// covers only the id of the old group 0 and the ids of the lost hosts, so it stays the same while
/// the plan is carried out.
fn hash(group: GroupId, lost: &BTreeSet<HostId>) -> String {
    let lost: Vec<_> = lost.iter().map(ToString::to_string).collect();
    let text = format!("group {} without {}", group.0, lost.join(" "));
    approval_hash(&text)
}
