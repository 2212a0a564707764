//! Plans the recovery of a ScyllaDB cluster that has permanently lost the majority of its voters.
//! [`crate::dialect::scylla::recovery`] makes the recovery plan from the answers of the survivors. This module
//! decides whether the operator may carry the plan out, and chooses the next task.
//!
//! The operator carries a plan out only if `spec.recovery.carryOut` is set and a person has approved
//! it. Otherwise it shows the plan, and people carry it out by hand. [`task`] chooses each task.

mod absent;
mod completion;
pub(in crate::dialect::scylla) mod due;
mod ending;
mod file;
mod interrupted;
mod jump;
mod obstacles;
mod repair;
mod rescue;
mod safeguard;
mod seeds;
mod task;

use super::{
    RecoveryInput, exposure, forecast, net,
    refusal::Refusal,
    steps::{RecoveryStep, StepKind},
    text,
};
use crate::{
    dialect::scylla::{
        cluster::{
            facts::Migration, jump::Target, release::Behavior, states::Work, survey::Survey,
            way::is_left_to_person,
        },
        node::{PlanInput, without_strangers},
        observation::{self, addresses, answers},
        placement::{AUDIT, keyspace_of},
        procedure::{commands::Commands, runner},
        recovery,
    },
    model::{
        blocker::{Approval, Blocker},
        crd::{Phase, RecoveryMode},
        finding::RefusalCode,
        journal::{DatabaseRecovery, DatabaseTask, Journal, TableLoss, approval_hash},
        observe::{GroupId, HostId, PodState},
        plan::{DatabaseRecoveryReport, Plan},
        text::listed,
        timing::fresh,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// A survivor that has not started after this time is reported like any other node that does not
/// answer.
const RESTART_PATIENCE: SignedDuration = SignedDuration::from_hours(1);
const OLDER_RELEASE: &str = "ScyllaDB's recovery has known defects before 2025.2.4 and 2025.3.3. \
                             With --to 2026.1, or spec.recovery.toRelease, the survivors rejoin with a \
                             release that has the fixes";
const NEWER_RELEASE: &str = "the release is newer than this program knows. If its manual has the \
                             same steps, --allow-newer-release or spec.recovery.allowNewerRelease \
                             carries the plan out";
const READING: &str = "read which nodes have the replicas, check the permission to write, and wait \
                       until the logs of the survivors are at rest";
const REMOTE_SURVIVOR: &str =
    "the operator cannot carry out this plan, because a survivor runs in none of its pods";
const BEGUN_BY_HAND: &str = "the operator cannot carry out this plan, because the survivors have \
                             already deleted the id of the old group 0";
const SCHEMA_MOVES: &str =
    "the operator cannot carry out this plan, because the schema is still moving to Raft";
const SCHEMA_RETURNS: &str = "the survivors move their schema to the new group 0";
const STOPPED: &str = "The recovery is stopped, but its finished steps are not undone. Undo them \
                       as the first open step says, before any survivor restarts.";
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
pub(in crate::dialect::scylla) fn decide(whole: &PlanInput<'_>) -> Outcome {
    let input = &PlanInput {
        observed: &without_strangers(whole.observed, &whole.journal.own_hosts),
        ..*whole
    };
    let mut lost: BTreeSet<Uuid> = input.spec.recovery.declared_dead().map(|host| host.0).collect();
    let active = input.journal.active_database_recovery();
    let settled = input
        .journal
        .database_recovery
        .as_ref()
        .map(DatabaseRecovery::settled_hosts)
        .unwrap_or_default();
    let is_settled = |host: &Uuid| settled.contains(&HostId(*host));
    if active.is_none() && !lost.is_empty() && lost.iter().all(is_settled) {
        return ending::end(input, &situation(input, &answers::survey(whole), lost));
    }
    lost.retain(|host| !is_settled(host));
    if let Some(begun) = active.filter(|recovery| recovery.is_irreversible) {
        lost.extend(begun.lost.iter().map(|host| host.0));
    }
    // If a person adds a host to `recovery.confirmDead` or removes one, the approved plan is void. A
    // leader that may have forgotten its group 0 must stay the leader of the next plan.
    let is_void = |recovery: &DatabaseRecovery| {
        let approved: BTreeSet<_> = recovery.lost.iter().map(|host| host.0).collect();
        let holds =
            if recovery.led.is_some() { approved.is_subset(&lost) } else { approved == lost };
        !recovery.is_irreversible && !holds
    };
    let mut journal = input.journal.clone();
    if active.is_some_and(is_void) {
        journal.database_recovery = None;
    }
    if let Some(recovery) = &mut journal.database_recovery {
        recovery.contradiction.take_if(|it| it.generation != input.observed.object.generation);
        rescue::note(input, recovery);
        interrupted::note(input, recovery);
    }
    let known = input;
    let input = &input.with(&journal);
    if let Some(it) = journal.active_database_recovery().and_then(|it| it.contradiction.as_ref()) {
        return refused(
            input,
            vec![contradicted(&it.answer, input.observed.reach.hosting.is_on_machines)],
        );
    }
    if lost.is_empty() {
        return proceed_without(input, Vec::new(), None);
    }
    let survey = answers::survey(whole);
    let situation = situation(input, &survey, lost);

    let mut journal = journal.clone();
    if let Some(recovery) = journal.database_recovery.as_mut().filter(|it| it.ended_at.is_none()) {
        safeguard::note_dropped(input, (&situation, &survey), recovery);
    }
    let input = &known.with(&journal);

    if let unread @ [_, ..] = situation.unread().as_slice() {
        let step = format!("read the keyspaces and the Raft log of {}", listed(unread));
        let reads = vec![Blocker::RecoveryStepRunning { step }];
        return Outcome::Recover(input.wait(Phase::Recovering, reads));
    }
    if journal
        .active_database_recovery()
        .and_then(|it| it.completion.as_ref())
        .is_some_and(|it| it.has_begun)
    {
        return ending::complete(input, &situation);
    }
    let is_led = journal.active_database_recovery().is_some_and(|it| it.led.is_some());
    let has_leader =
        situation.nodes.iter().flat_map(|it| &it.answer).any(|it| it.recovery_leader.is_some());
    let is_unfinished = has_leader && journal.database_recovery.is_none();
    if recovery::is_over(&situation) && !is_led && !is_unfinished {
        if journal.active_database_recovery().is_some() && !recovery::is_on_raft(&situation) {
            let cure = addresses::changing(input).map(|it| {
                format!(
                    ". On 5.2 and 5.4 that can hang, because {it}: `kubectl group0 explain \
                     scylladb/upgrade-kubernetes` has the cure"
                )
            });
            let waits = Blocker::RecoveryStepRunning {
                step: format!("{SCHEMA_RETURNS}{}", cure.unwrap_or_default()),
            };
            return Outcome::Recover(input.wait(Phase::Recovering, vec![waits]));
        }
        return ending::complete(input, &situation);
    }
    let target = recovery::jump::target(&situation, jump::wanted(input));
    let outcome = match recovery::plan_with(&situation, target, &survey) {
        Ok(mut plan) => {
            if input.spec.recovery.skip_snapshot && target.is_none() {
                net::remove(&mut plan);
            }
            follow(input, (&situation, &survey), &plan, target)
        }
        Err(refusals) => refused(input, refusals),
    };
    match outcome {
        Outcome::Recover(plan) if plan.actions.is_empty() => {
            let waiting = absent::explained(input, absent::stranded(input).unwrap_or(plan));
            Outcome::Recover(rescue::plan(input, &situation.lost, waiting))
        }
        other => other,
    }
}

/// Explains ScyllaDB's answer that a lost host is alive.
fn contradicted(answer: &str, is_on_machines: bool) -> Refusal {
    let resume = if is_on_machines {
        "run this command again"
    } else {
        "edit a reason in spec.recovery.confirmDead"
    };
    let message = format!(
        "ScyllaDB answers that a host which is declared lost is alive ({answer}). The recovery \
         has stopped. The cluster may now be split in two: change neither schema nor topology, \
         and run `nodetool status` on a survivor. If those hosts have served clients all along, \
         keep them running, and ask ScyllaDB's support. Only if you give up their data, switch \
         them off, and {resume}."
    );
    Refusal::new(RefusalCode::LostNodeAlive, vec![], message)
}

/// Shows a plan that nobody can approve. The journal stays, because its leader must lead again.
fn disabled(input: &PlanInput<'_>, mut report: DatabaseRecoveryReport) -> Outcome {
    report.hash.clear();
    if input.journal.active_database_recovery().is_some() {
        report.lines.insert(0, STOPPED.into());
    }
    proceed_without(input, vec![Blocker::RecoveryDisabled], Some(report))
}

/// Whether the last task of the recovery has failed and will be repeated.
pub(in crate::dialect::scylla) fn will_repeat(journal: &Journal) -> bool {
    let last = journal.active_database_recovery().and_then(|recovery| recovery.last.as_ref());
    let action = last.map(|last| task::action(&last.node, &last.task).request());
    journal.failed_action.as_ref().is_some_and(|failed| Some(&failed.action) == action.as_ref())
}

fn proceed_without(
    input: &PlanInput<'_>,
    blockers: Vec<Blocker>,
    report: Option<DatabaseRecoveryReport>,
) -> Outcome {
    Outcome::Continue { journal: Box::new(input.journal.clone()), blockers, report }
}

/// The survey still shows which silent pods run a stranger.
fn situation(input: &PlanInput<'_>, survey: &Survey, lost: BTreeSet<Uuid>) -> RecoveryInput {
    let nodes = input.observed.nodes.values();
    let of_pods = nodes.filter_map(|view| fresh(input.spec, &view.node).ok());
    let remote = input.observed.reach.remote.values();
    let databases = of_pods.chain(remote.filter_map(|it| answers::remote_answer(it).ok()));
    let details = databases.filter_map(|it| Some((it.facts.host_id, it.details.clone()?)));
    let read = RecoveryInput::of(survey, details.collect(), lost);
    let hosting = &input.observed.reach.hosting;
    let mut situation = RecoveryInput {
        begun: input.journal.active_database_recovery().cloned(),
        is_in_pods: !hosting.is_on_machines,
        has_impatient_probes: hosting.homes.values().any(|home| home.has_impatient_probe),
        is_assumed_down: hosting.homes.values().any(|home| home.is_assumed_down),
        to_replace: hosting
            .homes
            .values()
            .filter(|it| it.wants_replacement)
            .filter_map(|it| Some(it.host?.0))
            .collect(),
        skips_repair: input.spec.recovery.skip_repair,
        is_carried_out: input.spec.recovery.carry_out,
        adds_nodes: input.spec.recovery.add_nodes,
        pods: hosting
            .homes
            .iter()
            .map(|(name, it)| (name.name.clone(), it.claims.clone()))
            .collect(),
        rolled_back: rolled_back(input).or_else(|| rescue::unbegun_replacement(input)),
        // A lost pod of scylla-operator learns its host from a label, not from the file.
        configurations: hosting
            .homes
            .iter()
            .filter(|(name, home)| !home.is_managed || input.node(name).is_some())
            .filter_map(|(name, home)| {
                Some((name.name.clone(), home.inspection.as_ref()?.configuration.clone()?.ok()?))
            })
            .collect(),
        ..read
    };
    let target = recovery::jump::target(&situation, jump::wanted(input));
    situation.obstacles = obstacles::of(input, &situation, target);
    let pods = situation.lost.iter().zip(recovery::names_of_the_lost(&situation));
    situation.claims = pods
        .filter_map(|(host, pod)| Some((*host, due::home(input, &pod)?.claims.clone())))
        .collect();
    situation
}

/// Returns ScyllaDB's error, if its newest replacement has failed since the last one was begun.
fn rolled_back(input: &PlanInput<'_>) -> Option<String> {
    let (_, last) = input.journal.active_database_recovery()?.replacing()?;
    let requests =
        input.observed.answers().flat_map(|it| &it.samples.activity).flat_map(|it| &it.requests);
    let newest =
        requests.filter(|it| Work::read(&it.kind) == Work::Replace).max_by_key(|it| it.began)?;
    let emptied_at = due::home(input, &last.node.name).and_then(|home| home.emptied_at);
    newest.error.clone().filter(|_| Some(newest.began) >= emptied_at.max(Some(last.at)))
}

/// Reports why no recovery plan can be made now. Normally the report lists the `refusals`.
///
/// Exception: if the operator has just restarted a survivor during a recovery, the report names
/// that restart instead, because it is the likely cause of the refusals. The exception ends when
/// the survivor answers, or after [`RESTART_PATIENCE`].
fn refused(input: &PlanInput<'_>, refusals: Vec<Refusal>) -> Outcome {
    let active = input.journal.active_database_recovery();
    // A node that shuts down can answer in part.
    let is_unread = refusals.iter().all(|it| it.code == RefusalCode::NoSurvivor);
    let restarting = active
        .and_then(|recovery| recovery.last.as_ref())
        .filter(|last| matches!(last.task, DatabaseTask::RestartPod { .. }))
        .filter(|last| input.now.duration_since(last.at) < RESTART_PATIENCE)
        .filter(|last| {
            is_unread
                || input.pod(&last.node).is_none_or(|it| it.state == PodState::Ending)
                || input
                    .observed
                    .nodes
                    .get(&last.node)
                    .is_none_or(|it| fresh(input.spec, &it.node).is_err())
        });
    if let Some(last) = restarting {
        return Outcome::Recover(absent::await_start(input, last));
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
fn follow(
    input: &PlanInput<'_>,
    (situation, survey): (&RecoveryInput, &Survey),
    plan: &recovery::RecoveryPlan,
    target: Option<Target>,
) -> Outcome {
    let active = input.journal.active_database_recovery();
    let stored = active.filter(|_| plan.led.is_none()).map(|recovery| recovery.group);
    let group = stored.or(plan.group.map(GroupId));
    let lost: BTreeSet<HostId> = situation.lost.iter().copied().map(HostId).collect();
    let is_same = |it: &&DatabaseRecovery| {
        it.led.is_some() && (&it.led, &it.lost, it.jump()) == (&plan.led, &lost, target)
    };
    let frozen = active.filter(is_same).filter(|_| recovery::has_begun(situation));
    let hash =
        frozen.map(|it| it.plan_hash.clone()).or(group.map(|it| hash(it, &lost, plan, target)));
    let hash = hash.unwrap_or_default();
    let is_done = plan.steps.iter().all(RecoveryStep::is_done);
    if frozen.is_some() && is_done {
        return match task::reread(input) {
            Ok(()) => match ending::read_keyspaces(input) {
                Some(reading) => Outcome::Recover(reading),
                None => ending::end(input, situation),
            },
            Err(wait) => Outcome::Recover(runner::plan(input, Phase::Recovering, Err(wait))),
        };
    }
    // An approval confirms that the lost nodes are isolated.
    let is_open = |step: &&RecoveryStep| {
        !step.is_done() && (active.is_none() || step.kind != StepKind::Isolate)
    };
    let step = plan.steps.iter().find(is_open);
    let replaced = plan.led.iter().flat_map(|led| led.fates.values()).map(|fate| &fate.node);
    let emptied = replaced.chain(plan.completion.iter().flat_map(|it| it.pods.keys()));
    let mut warnings = forecast::lines(situation, survey, plan);
    warnings.extend(target.iter().flat_map(|target| recovery::jump::warning(situation, *target)));
    let mut report = DatabaseRecoveryReport {
        due: due::fences(input, emptied.filter(|_| active.is_none()).map(String::as_str)),
        to_restore: Vec::new(),
        step: step.map_or(StepKind::AwaitSurvivors, |step| step.kind).name(),
        lines: text::warned(text::status_lines(plan, &commands(input, plan)), &warnings),
        hash: hash.clone(),
        since: active.map(|recovery| recovery.began_at),
    };
    let is_past = active.is_some_and(|it| it.is_irreversible || task::has_founded(plan));
    if input.spec.recovery.mode == RecoveryMode::Disabled && !is_past {
        return disabled(input, report);
    }
    let by_hand =
        |why| proceed_without(input, vec![Blocker::RecoveryByHand { why }], Some(report.clone()));
    let Some(group) = group else { return by_hand(BEGUN_BY_HAND) };
    if let Some(why) = only_by_hand(input, situation, plan, target) {
        // Nobody can approve this plan.
        let report = DatabaseRecoveryReport { hash: String::new(), ..report };
        return proceed_without(input, vec![Blocker::RecoveryByHand { why }], Some(report));
    }
    // The first write overwrites the stored state. Without another sign of the unfinished move, the next reconcile
    // would find a majority, and call the recovery needless.
    if plan.led.is_none()
        && recovery::survivors::of(situation)
            .iter()
            .any(|it| matches!(it.facts.schema, Migration::Moving(_)) && !it.has_unfinished_move())
    {
        return by_hand(SCHEMA_MOVES);
    }
    let has_pod = |name: &str| input.observed.nodes.keys().any(|pod| pod.name == name);
    if recovery::survivors::of(situation).iter().any(|node| !has_pod(node.name)) {
        return by_hand(REMOTE_SURVIVOR);
    }
    let spec = &input.spec.recovery;
    let is_begun = active.is_some_and(|recovery| recovery.plan_hash == hash);
    let must_finish = is_begun && is_past;
    if !spec.carry_out && !must_finish {
        return by_hand(NOT_ORDERED);
    }
    // The hash covers the loss, so nothing can be approved before that is known.
    let is_rehearsed = input.observed.answers().all(|node| node.rehearsal.is_some());
    let is_read = plan.data.is_some()
        && is_rehearsed
        && plan.steps.iter().all(|it| it.kind != StepKind::ConfirmLeader || it.is_done());
    let lacks_loss =
        frozen.is_none() && plan.data.is_none() && active.is_some_and(|it| it.loss.is_some());
    // Without a leader, a failed reading forbids nothing. But it must have been tried.
    let is_early = active.is_none() && situation.details.values().all(|it| it.defers_placement);
    if is_early
        || (plan.led.is_some() && (lacks_loss || (!is_read && !recovery::has_begun(situation))))
    {
        let mut waits = input
            .wait(Phase::Recovering, vec![Blocker::RecoveryStepRunning { step: READING.into() }]);
        waits.report.database_recovery =
            Some(DatabaseRecoveryReport { hash: String::new(), ..report });
        return Outcome::Recover(waits);
    }
    let mut planned = if spec.approved_plan_hash.as_ref() == Some(&hash) || must_finish {
        let mut begun = active
            .cloned()
            .filter(|_| is_begun)
            .unwrap_or_else(|| begin(input, situation, plan, hash, (group, target)));
        begun.done.extend(target.map(DatabaseRecovery::jump_mark));
        let changes = if is_begun { input.journal.changes.clone() } else { BTreeMap::new() };
        let (planned, due) =
            task::plan(&input.with(&Journal { changes, ..input.journal.clone() }), plan, begun);
        report.due = Vec::from_iter(due);
        planned
    } else {
        let approved = spec.approved_plan_hash.clone();
        let of = Approval::DatabaseRecovery { hash, approved };
        let mut asks = input.wait(Phase::Recovering, vec![Blocker::AwaitingApproval { of }]);
        asks.report.guidance.brief = text::warned(text::brief(plan, target.is_some()), &warnings);
        asks
    };
    planned.report.database_recovery = Some(report);
    Outcome::Recover(planned)
}

/// Returns the record of a plan that was just approved.
fn begin(
    input: &PlanInput<'_>,
    situation: &RecoveryInput,
    plan: &recovery::RecoveryPlan,
    hash: String,
    (group, target): (GroupId, Option<Target>),
) -> DatabaseRecovery {
    let (active, former) =
        (input.journal.active_database_recovery(), input.journal.database_recovery.as_ref());
    let earlier_hosts = former.map(DatabaseRecovery::settled_hosts).unwrap_or_default();
    let is_dismissed = input.spec.recovery.declared_dead().all(|it| !earlier_hosts.contains(&it));
    DatabaseRecovery {
        plan_hash: hash,
        group,
        lost: situation.lost.iter().copied().map(HostId).collect(),
        began_at: input.now,
        is_irreversible: (plan.led.is_none() && recovery::is_irreversible(situation))
            || active.is_some_and(|former| former.is_irreversible),
        restarted: active.map(|former| former.restarted.clone()).unwrap_or_default(),
        last: None,
        ended_at: None,
        contradiction: None,
        repaired: BTreeMap::new(),
        advance: None,
        without_group: active.map(|it| it.without_group.clone()).unwrap_or_default(),
        served: active.map(|it| it.served.clone()).unwrap_or_default(),
        retries: active.map_or(0, |it| it.retries),
        led: plan.led.clone(),
        completion: plan.completion.clone(),
        loss: plan.data.as_deref().map(exposure::bounded),
        done: active.map(|it| &it.replacements() | &it.lasting_marks(target)).unwrap_or_default(),
        earlier_hosts,
        earlier_tables: former
            .filter(|_| !is_dismissed)
            .map(DatabaseRecovery::to_restore)
            .unwrap_or_default(),
    }
}

/// Returns the writer of the plan's commands. It names only the claims that the approval covers.
fn commands(input: &PlanInput<'_>, plan: &recovery::RecoveryPlan) -> Commands {
    let mut commands = observation::commands(input);
    let fates = plan.led.iter().flat_map(|led| led.fates.values());
    commands.0.claims = fates
        .map(|it| (it.node.clone(), it.claims.iter().map(|it| it.name.clone()).collect()))
        .collect();
    commands
}

/// Returns why no program carries this plan out, if none does.
fn only_by_hand(
    input: &PlanInput<'_>,
    situation: &RecoveryInput,
    plan: &recovery::RecoveryPlan,
    target: Option<Target>,
) -> Option<&'static str> {
    plan.led.as_ref()?;
    let answers = || situation.nodes.iter().flat_map(|node| &node.answer);
    if target.is_none() && answers().any(is_left_to_person) {
        return Some(OLDER_RELEASE);
    } else if answers().any(|facts| facts.has(Behavior::Untested))
        && !input.spec.recovery.allow_newer_release
    {
        return Some(NEWER_RELEASE);
    }
    input.observed.reach.hosting.homes.values().find_map(|home| home.fixed_settings)
}

/// Returns the hash (SHA-256, in hexadecimal) by which a person approves a recovery plan. It covers
/// the former group 0 and the lost hosts. With a leader it also covers that leader, the fate and the
/// claims of each lost host, the loss, and the release of a jump.
/// Without one it covers the new nodes, if any are wanted. It stays the same while the plan is carried out.
fn hash(
    group: GroupId,
    lost: &BTreeSet<HostId>,
    plan: &recovery::RecoveryPlan,
    target: Option<Target>,
) -> String {
    let lost: Vec<_> = lost.iter().map(ToString::to_string).collect();
    // Stored approvals of the procedure without a leader must stay valid.
    let is_covered = |loss: &&TableLoss| loss.tables.iter().any(|it| keyspace_of(it) != AUDIT);
    // So must those of release 0.2, which knew neither views nor the loss of `audit`.
    let data = plan.data.as_ref().map(|all| {
        all.iter()
            .filter(is_covered)
            .map(|it| TableLoss { views: Vec::new(), ..it.clone() })
            .collect::<Vec<_>>()
    });
    let choices = plan.led.as_ref().map(|led| format!(" led {}", serde_json::json!([led, data])));
    let added = plan.completion.as_ref().filter(|it| it.adds_nodes());
    let choices =
        choices.or(added.map(|it| format!(" adds {}", serde_json::json!([it.pods, it.nodes]))));
    approval_hash(&format!(
        "group {} without {}{}{}",
        group.0,
        lost.join(" "),
        choices.unwrap_or_default(),
        target.map(|target| format!(" to {target}")).unwrap_or_default()
    ))
}
