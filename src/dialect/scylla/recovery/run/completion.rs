//! Runs the steps that make the cluster whole once the survivors have their new group 0.
//! [`crate::dialect::scylla::recovery::completion`] chooses them.

use super::{
    due, repair,
    task::{self, by_a_person, running},
};
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, states::Standing},
        findings::STUCK_AFTER,
        health::assess,
        node::PlanInput,
        observation::answers,
        procedure::runner::{self, Begun, Count, Step, Task, Wait},
        readiness::verdict::Verdict,
        recovery::{
            RecoveryInput,
            completion::{self, FIRST_NODE},
            steps::StepKind,
            survivors::{self, Survivor},
        },
        upgrade,
    },
    model::{
        crd::{DueCommand, DueKind, Phase},
        finding::Code,
        journal::{Action, Advance, Completion, DatabaseRecovery, DatabaseTask, LastTask},
        observe::{Claim, NodeFacts, PodName},
        outline::item,
        plan::{DatabaseRecoveryReport, Plan},
        text::{counted, listed},
    },
};

const REPAIR: DatabaseTask = DatabaseTask::Repair { tablets: false };
/// A repair that fails more often is left to a person. Group 0 works without it.
const REPEATS_MAX: u32 = 2;
/// Only a person removes these obstacles of the move, so the recovery goes on without it, and its ending says so.
const LASTING: [Code; 3] =
    [Code::GossipForced, Code::TooFewAuthNodes, Code::TooFewDistributedNodes];
const OWN_SEED: &str = "a pod without a member is a seed, and would found a new cluster with an empty \
                        disk. Set the updateStrategy OnDelete, and make a survivor the only seed";

/// Returns `None` once every step is done.
pub(super) fn plan(
    input: &PlanInput<'_>,
    situation: &RecoveryInput,
    recovery: &DatabaseRecovery,
) -> Option<Plan> {
    let survivors = &survivors::of(situation);
    let mut observed = input.observed.clone();
    observed.nodes.retain(|name, _| survivors.iter().any(|it| it.name == name.name));
    observed.reach.hosting.homes.retain(|name, _| observed.nodes.contains_key(name));
    let members = &PlanInput { observed: &observed, ..*input };

    let mut after = recovery.clone();
    let stored = after.completion.as_mut()?;
    stored.has_begun = true;
    let absent = absent(survivors);
    if absent.is_none() && observed.answers().all(NodeFacts::has_moved) {
        stored.moved_at.get_or_insert(input.now);
    }
    let error = repair_error(input);
    if stored.repeats >= REPEATS_MAX && error.is_some() {
        stored.repair_error = error.cloned();
    }
    // The next reconcile ends the recovery, once the error is stored.
    let gives_up = stored.repair_error != recovery.completion.as_ref()?.repair_error;
    let mut work = completion::wanted(Some(stored), situation);
    work.repairs |= gives_up;
    let health = assess(&answers::survey(members), None, STUCK_AFTER);
    let (work, verdict) = (&work, &health.readiness_to_move);
    let cluster =
        &Cluster { input, members, situation, survivors, absent, verdict, recovery, work };
    let steps = [Stage::Move, Stage::Add, Stage::Repair].map(|stage| (stage, cluster));
    let ((stage, _), turn) = runner::next(steps, &mut after.advance, input.now)?;
    let turn = if gives_up { Err(running("give the repair up")) } else { turn };
    match &turn {
        Ok(Action::RecoverDatabase { node, task }) => {
            let is_same =
                recovery.last.as_ref().is_some_and(|it| (&it.node, &it.task) == (node, task));
            stored.repeats = if is_same { stored.repeats + u32::from(error.is_some()) } else { 0 };
            after.last = Some(LastTask { node: node.clone(), task: task.clone(), at: input.now });
        }
        Ok(_) => stored.requested_at = Some(input.now),
        Err(_) => {}
    }
    let heading =
        "The survivors have a new group 0. These steps make the cluster whole:".to_owned();
    let report = DatabaseRecoveryReport {
        step: stage.kind().name(),
        lines: [heading]
            .into_iter()
            .chain(completion::titles(work, situation).iter().map(item))
            .collect(),
        hash: recovery.plan_hash.clone(),
        since: Some(recovery.began_at),
        due: turn.as_ref().err().and_then(|it| it.due.clone()).into_iter().collect(),
        to_restore: Vec::new(),
    };
    let mut plan = runner::plan(input, Phase::Recovering, turn);
    (plan.journal.database_recovery, plan.report.database_recovery) = (Some(after), Some(report));
    Some(plan)
}

/// Returns the error of the last action, if that was a repair which has ended.
fn repair_error<'a>(input: &PlanInput<'a>) -> Option<&'a String> {
    let failed = input.journal.failed_action.as_ref().filter(|it| !it.is_running)?;
    let Action::RecoverDatabase { task, .. } = &failed.action else { return None };
    matches!(task, DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. })
        .then_some(&failed.error)
}

/// Names the nodes that are silent, or still join.
fn absent(survivors: &[Survivor<'_>]) -> Option<String> {
    let answers = |host| {
        survivors
            .iter()
            .any(|it| Some(it.facts.host_id) == host && it.facts.schema == Migration::Raft)
    };
    let members = survivors.iter().flat_map(|it| &it.facts.members);
    let away = members.filter(|it| {
        it.host_id.is_some() && !(answers(it.host_id) && it.up && it.standing() == Standing::Normal)
    });
    let mut addresses: Vec<_> = away.map(|it| it.peer.to_string()).collect();
    addresses.sort();
    addresses.dedup();
    addresses.extend(survivors.is_empty().then(|| "the survivors".into()));
    (!addresses.is_empty()).then(|| listed(&addresses))
}

#[derive(Clone, Copy)]
enum Stage {
    Move,
    Add,
    Repair,
}

impl Stage {
    const fn kind(self) -> StepKind {
        match self {
            Self::Move => StepKind::MoveTopology,
            Self::Add => StepKind::AddNodes,
            Self::Repair => StepKind::Repair,
        }
    }
}

struct Cluster<'a> {
    input: &'a PlanInput<'a>,
    /// The same without the pods in which no member answers.
    members: &'a PlanInput<'a>,
    situation: &'a RecoveryInput,
    survivors: &'a [Survivor<'a>],
    absent: Option<String>,
    verdict: &'a Verdict,
    recovery: &'a DatabaseRecovery,
    work: &'a Completion,
}

impl Step for (Stage, &Cluster<'_>) {
    fn is_done(&self) -> bool {
        let (stage, cluster) = self;
        match stage {
            Stage::Move => {
                !cluster.work.moves_topology || cluster.has_rested() || cluster.cannot_move()
            }
            Stage::Add => cluster.vacant_pod().is_none() && cluster.short_place().is_none(),
            Stage::Repair => cluster.absent.is_none() && cluster.unrepaired().next().is_none(),
        }
    }

    fn progress(&self) -> Count {
        let (Stage::Repair, cluster) = self else { return Count::Nothing };
        let Some(placement) =
            repair::placement(cluster.members).filter(|_| cluster.absent.is_none())
        else {
            return Count::Unread;
        };
        let left = |node: &PodName| {
            cluster.recovery.unrepaired(&node.name, false, placement.to_repair(false)).len()
        };
        Count::Left("repairs of tables are done".into(), cluster.unrepaired().map(left).sum())
    }

    fn gate(&self, advance: Option<&Advance>) -> Result<Task, Wait> {
        let (stage, cluster) = self;
        if let Some(nodes) = &cluster.absent {
            return Err(running(format!(
                "{nodes} must serve. Let a new node finish its join, and start a node that is \
                 down. If one is lost, too, declare that"
            )));
        }
        match stage {
            Stage::Move => cluster.move_topology(),
            Stage::Add => cluster.add_node(),
            Stage::Repair => cluster.repair(advance),
        }
    }
}

impl Cluster<'_> {
    fn has_rested(&self) -> bool {
        self.work.moved_at.is_some_and(|at| self.input.now.duration_since(at) >= upgrade::SETTLING)
    }

    fn is_on_gossip(&self) -> bool {
        self.survivors.iter().all(|it| it.facts.topology == Migration::NotYet)
    }

    fn cannot_move(&self) -> bool {
        self.is_on_gossip() && self.verdict.findings.iter().any(|it| LASTING.contains(&it.code))
    }

    fn move_topology(&self) -> Result<Task, Wait> {
        let meanwhile = running(
            "the topology moves to Raft, and then rests for a minute. Start no new node yet",
        );
        if !self.is_on_gossip() {
            return Err(meanwhile);
        }
        let begun = self.work.requested_at.map(|at| Begun {
            at,
            repeat_after: upgrade::REQUEST_EVERY,
            meanwhile,
        });
        Ok(Task { action: upgrade::approved_move(self.members, self.verdict)?, begun })
    }

    /// Returns the first pod that still needs its node, with the claims that may be deleted. Pods may start only in
    /// the order of their ordinals. One that its StatefulSet no longer has needs nothing.
    fn vacant_pod(&self) -> Option<(&PodName, &Vec<Claim>)> {
        let mut pods =
            self.input.observed.nodes.keys().filter(|it| self.members.node(it).is_none());
        pods.find_map(|pod| Some((pod, self.work.pods.get(&pod.name)?)))
    }

    /// Returns the first data centre that lacks nodes, and how many.
    fn short_place(&self) -> Option<(&String, usize)> {
        let present = completion::nodes(self.survivors);
        let mut lacking = self.work.nodes.iter().map(|(place, wanted)| {
            (place, wanted.saturating_sub(present.get(place).copied().unwrap_or_default()))
        });
        lacking.find(|it| it.1 > 0)
    }

    fn add_node(&self) -> Result<Task, Wait> {
        let Some((pod, approved)) = self.vacant_pod() else { return Err(self.await_machine()) };
        let (input, name) = (self.input, &pod.name);
        let home =
            due::home(input, name).ok_or_else(|| running(format!("read the PVCs of {pod}")))?;
        if let Some(due) = due::fence(input, name).filter(|it| it.kind == DueKind::DeleteNode) {
            return Err(by_a_person(task::ON_A_DEAD_MACHINE).until(Some(due)));
        }
        runner::reread(input, [pod.clone()].into())?;
        if self.situation.seeds.iter().any(|seed| self.survivors.iter().all(|it| it.name != seed)) {
            return Err(by_a_person(OWN_SEED));
        }
        let claims: Vec<_> =
            approved.iter().filter(|it| home.claims.contains(it)).cloned().collect();
        // A kill between the two deletions leaves a pod that holds its claims. The task leaves a later pod alone.
        let is_former = input.pod(pod).is_some() && home.claims.is_empty() && !approved.is_empty();
        if claims.is_empty() && !is_former {
            return Err(running(format!(
                "a new node starts in {pod}. If that lasts, read its events and its log. Its \
                 seeds must lead to a survivor. {FIRST_NODE}"
            )));
        } else if !input.spec.recovery.delete_lost_claims {
            let due = (!claims.is_empty()).then(|| due::deletion(input, name, &claims));
            let due =
                due.map(|it| DueCommand { command: format!("{} pod/{pod}", it.command), ..it });
            return Err(due.map_or_else(
                || running(format!("the former pod {pod} must end")),
                |it| by_a_person(task::BY_A_PERSON).until(Some(it)),
            ));
        }
        Ok(task::paced(
            input,
            self.recovery,
            pod,
            &DatabaseTask::AddNode { claims: approved.clone() },
            None,
        ))
    }

    fn await_machine(&self) -> Wait {
        let seeds = survivors::members(self.survivors).into_values().map(|it| it.address);
        let seeds = seeds.take(3).collect::<Vec<_>>().join(",");
        let lack = self.short_place().map(|(place, count)| {
            let lack = format!("{place} lacks {}. ", counted(count, "node"));
            if self.work.nodes.get(place) == Some(&count) {
                format!("{lack}{FIRST_NODE} ")
            } else {
                lack
            }
        });
        running(format!(
            "{}Start one new node there: with an empty disk, without replace_node_first_boot, and \
             with the seeds {seeds}. To do without it, run this command without --add-nodes",
            lack.unwrap_or_default()
        ))
    }

    fn unrepaired(&self) -> impl Iterator<Item = &PodName> {
        let is_done = |node: &PodName| {
            REPAIR.mark(&node.name).is_some_and(|it| self.recovery.done.contains(&it))
        };
        self.members.observed.nodes.keys().filter(move |it| self.work.repairs && !is_done(it))
    }

    fn repair(&self, advance: Option<&Advance>) -> Result<Task, Wait> {
        let node = repair::placement(self.members).and(self.unrepaired().next());
        let node = node.ok_or_else(|| running("read the tables to repair"))?;
        let next = repair::by_table(self.members, self.recovery, node, REPAIR);
        Ok(task::paced(self.input, self.recovery, node, &next, advance))
    }
}
