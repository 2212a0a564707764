//! The steps that make the cluster whole once the survivors have their new group 0.
//! [`crate::scylla::recovery::completion`] chooses them.

use super::Turn;
use crate::{
    crd::Phase,
    observation::{NodeFacts, NodeName},
    plan::finding::Code,
    scylla::{
        facts::{
            node::{Member, Migration},
            states::Standing,
        },
        findings::STUCK_AFTER,
        health::assess,
        input::{Draft, PlanInput},
        observation::answers,
        readiness::verdict::Verdict,
        recovery::{
            Situation,
            completion::{self, FIRST_NODE},
            run::{
                context::Context,
                due, pacing,
                progress::Count,
                repair,
                report::Report,
                unresponsive,
                waits::{self, by_a_person, running},
            },
            steps::StepKind,
            survivors::{self, Survivor},
        },
        upgrade::{self, Step, Wait},
    },
    stored::{
        journal::{
            Action, Advance, Completion, DatabaseTask, LastTask, Mark, Milestone, RecoveryState,
        },
        names::Pvc,
    },
    text::{
        counted, listed,
        outline::{Entry, Section},
    },
};
use std::collections::BTreeSet;

/// A repair that fails more often is left to a person. Group 0 works without it.
const REPEATS_MAX: u32 = 2;
/// Only a person removes these obstacles of the move, so the recovery goes on without it, and its final summary says so.
const LASTING: [Code; 3] =
    [Code::GossipForced, Code::TooFewAuthNodes, Code::TooFewDistributedNodes];
const OWN_SEED: &str = "a pod without a member is a seed, and would bootstrap a new cluster with \
                        an empty disk. Set the updateStrategy OnDelete, and make a survivor the \
                        only seed";

/// Returns the plan of this reconcile, with its report. `None` once every step is done.
pub(in crate::scylla::recovery::run) fn plan(
    context: Context<'_>,
    situation: &Situation<'_>,
) -> Option<(Draft, Report)> {
    let input = context.input;
    let survivors = &situation.survivors();
    let inventory =
        &input.inventory.only(|name| survivors.iter().any(|node| node.name == name.name));
    let members = &PlanInput { inventory, ..*input };
    let absent = absent(survivors);

    let mut state = context.state.clone();
    state.pass(Milestone::NewGroup);
    let stored = state.completion.as_mut()?;
    if absent.is_none() && inventory.answers().all(NodeFacts::has_moved) {
        stored.moved_at.get_or_insert(input.now);
    }

    // The next reconcile ends the recovery, once the error is stored.
    let last_error =
        repair_error(input).filter(|error| stored.repair_error.as_ref() != Some(error));
    let gives_up = stored.repeats >= REPEATS_MAX && last_error.is_some();
    if gives_up {
        stored.repair_error = last_error.cloned();
    }

    let mut work = completion::wanted(Some(stored), situation);
    work.repairs |= gives_up;
    let health = assess(&answers::cluster_facts(members), None, STUCK_AFTER);
    let context = Context { input, state: &state };
    let verdict = &health.readiness_to_move;
    let cluster =
        &Cluster { context, members, situation, survivors, absent, verdict, work: &work, gives_up };

    let steps =
        [Task::MoveTopology, Task::AddNodes, Task::Repair].map(|task| Completing { task, cluster });
    let turn = Turn::of(context, steps)?;

    let title = "The survivors have a new group 0. These steps restore the cluster:";
    let mut report = Report::new(turn.step, Some(&state));
    report.sections = vec![Section::new(
        title,
        completion::titles(&work, situation).into_iter().map(Entry::Item),
    )];
    report.hash = Some(state.plan_hash.clone());

    let (plan, due) = turn.into_plan(input);
    report.due = Vec::from_iter(due);
    Some((plan, report))
}

/// Returns the error of the last action, if that was a repair which has ended.
fn repair_error<'a>(input: &PlanInput<'a>) -> Option<&'a String> {
    let failed = input.state.known.failed_action.as_ref().filter(|failed| !failed.is_running)?;
    let Action::RecoverDatabase { task, .. } = &failed.action else { return None };

    matches!(task, DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. })
        .then_some(&failed.error)
}

/// Names the nodes that are unresponsive, or still join.
fn absent(survivors: &[Survivor<'_>]) -> Option<String> {
    if survivors.is_empty() {
        return Some("the survivors".into());
    }

    let answers = |host| {
        survivors
            .iter()
            .any(|node| node.facts.host_id == host && node.facts.schema == Migration::Raft)
    };
    let is_away = |member: &&Member| {
        member.host_id.is_some_and(|host| {
            !answers(host) || !member.up || member.standing() != Standing::Normal
        })
    };

    let members = survivors.iter().flat_map(|node| &node.facts.members);
    let addresses: BTreeSet<_> =
        members.filter(is_away).map(|member| member.peer.to_string()).collect();
    (!addresses.is_empty()).then(|| listed(&Vec::from_iter(addresses)))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Task {
    MoveTopology,
    AddNodes,
    Repair,
}

struct Completing<'a> {
    task: Task,
    cluster: &'a Cluster<'a>,
}

struct Cluster<'a> {
    context: Context<'a>,
    /// The input without the pods in which no member answers.
    members: &'a PlanInput<'a>,
    situation: &'a Situation<'a>,
    survivors: &'a [Survivor<'a>],
    absent: Option<String>,
    verdict: &'a Verdict,
    work: &'a Completion,
    /// Whether the repair has just failed for the last time.
    gives_up: bool,
}

impl Step<RecoveryState> for Completing<'_> {
    fn name(&self) -> &'static str {
        match self.task {
            Task::MoveTopology => StepKind::MoveTopology.name(),
            Task::AddNodes => StepKind::AddNodes.name(),
            Task::Repair => StepKind::Repair.name(),
        }
    }

    fn is_done(&self) -> bool {
        let cluster = self.cluster;

        match self.task {
            Task::MoveTopology => {
                !cluster.work.moves_topology || cluster.has_rested() || cluster.cannot_move()
            }
            Task::AddNodes => cluster.vacant_pod().is_none() && cluster.short_place().is_none(),
            Task::Repair => cluster.absent.is_none() && cluster.unrepaired().next().is_none(),
        }
    }

    fn next(&self) -> Result<Action, Wait> {
        let cluster = self.cluster;
        if cluster.gives_up {
            return Err(running("skip the repair"));
        }
        if let Some(nodes) = &cluster.absent {
            let advice = if unresponsive::has_further_loss(cluster.context) {
                "Start the node that is down. If it is lost, too, declare that"
            } else {
                "Let a new node finish its join"
            };
            return Err(running(format!("{nodes} must serve. {advice}")));
        }

        match self.task {
            Task::MoveTopology => cluster.move_topology(),
            Task::AddNodes => cluster.add_node(),
            Task::Repair => cluster.repair(),
        }
    }

    fn record(
        &self,
        next: &Result<Action, Wait>,
        state: &mut RecoveryState,
    ) -> Result<Phase, Wait> {
        let input = self.cluster.context.input;
        state.advance =
            if self.task == Task::Repair { self.cluster.repair_advance() } else { None };

        match (next, &mut state.completion) {
            (Ok(Action::RecoverDatabase { node, task }), Some(work)) => {
                if state.last.as_ref().is_none_or(|last| last.node != *node || last.task != *task) {
                    work.repeats = 0;
                } else if repair_error(input).is_some() {
                    work.repeats += 1;
                }
                state.last =
                    Some(LastTask { node: node.clone(), task: task.clone(), at: input.now });
            }
            (Ok(_), Some(work)) => work.requested_at = Some(input.now),
            _ => {}
        }

        Ok(Phase::Recovering)
    }
}

/// The move of the topology.
impl Cluster<'_> {
    fn has_rested(&self) -> bool {
        self.work
            .moved_at
            .is_some_and(|at| self.context.input.now.duration_since(at) >= upgrade::SETTLING)
    }

    fn is_on_gossip(&self) -> bool {
        self.survivors.iter().all(|node| node.facts.topology == Migration::NotYet)
    }

    fn cannot_move(&self) -> bool {
        self.is_on_gossip()
            && self.verdict.findings.iter().any(|finding| LASTING.contains(&finding.code))
    }

    fn move_topology(&self) -> Result<Action, Wait> {
        let meanwhile = running(
            "the topology is upgraded to Raft, and then settles for a minute. Start no new node \
             yet",
        );
        if !self.is_on_gossip() {
            return Err(meanwhile);
        }

        let request = upgrade::approved_move(self.members, self.verdict)?;
        pacing::pause(
            self.context.input.now,
            self.work.requested_at,
            upgrade::REQUEST_EVERY,
            meanwhile,
        )?;
        Ok(request)
    }
}

/// The new nodes.
impl Cluster<'_> {
    /// Returns the first pod that still needs its node, with the PVCs that may be deleted. Pods may start only in
    /// the order of their ordinals. One that its StatefulSet no longer has needs nothing.
    fn vacant_pod(&self) -> Option<(&NodeName, &Vec<Pvc>)> {
        let mut pods =
            self.context.input.inventory.names().filter(|pod| self.members.node(pod).is_none());
        pods.find_map(|pod| Some((pod, self.work.pods.get(&pod.name)?)))
    }

    /// Returns the first data centre that lacks nodes, and how many.
    fn short_place(&self) -> Option<(&String, usize)> {
        let present = completion::nodes(self.survivors);

        self.work.nodes.iter().find_map(|(place, wanted)| {
            let lacking = wanted.saturating_sub(present.get(place).copied().unwrap_or_default());
            (lacking > 0).then_some((place, lacking))
        })
    }

    fn add_node(&self) -> Result<Action, Wait> {
        let input = self.context.input;
        let Some((pod, approved)) = self.vacant_pod() else { return Err(self.await_new_server()) };
        let instance = due::fenced_instance(input, pod)?;

        upgrade::reread(input, [pod.clone()].into())?;
        if self
            .situation
            .seeds
            .iter()
            .any(|seed| self.survivors.iter().all(|node| node.name != seed))
        {
            return Err(by_a_person(OWN_SEED, None));
        }

        // A kill between the two deletions leaves a pod that holds its PVCs. The task leaves a later pod alone.
        let pvcs: Vec<_> =
            approved.iter().filter(|pvc| instance.pvcs.contains(pvc)).cloned().collect();
        let is_former =
            input.pod(pod).is_some() && instance.pvcs.is_empty() && !approved.is_empty();
        if pvcs.is_empty() && !is_former {
            return Err(running(format!(
                "a new node starts in {pod}. If that lasts, read its events and its log. Its \
                 seeds must lead to a survivor. {FIRST_NODE}"
            )));
        }

        if self.context.powers().deletes_pvcs {
            return pacing::paced(
                self.context,
                pod,
                &DatabaseTask::AddNode { pvcs: approved.clone() },
                None,
            );
        }
        if pvcs.is_empty() {
            return Err(running(format!("the former pod {pod} must end")));
        }
        Err(by_a_person(waits::BY_A_PERSON, Some(due::deletion_with_pod(input, &pod.name, &pvcs))))
    }

    fn await_new_server(&self) -> Wait {
        let addresses =
            survivors::members(self.survivors).into_values().map(|member| member.address);
        let seeds = addresses.take(3).collect::<Vec<_>>().join(",");

        let mut lack = String::new();
        if let Some((place, count)) = self.short_place() {
            lack = format!("{place} lacks {}. ", counted(count, "node"));
            if self.work.nodes.get(place) == Some(&count) {
                lack.extend([FIRST_NODE, " "]);
            }
        }

        running(format!(
            "{lack}Start one new node there: with an empty disk, without replace_node_first_boot, and \
             with the seeds {seeds}. To do without it, run this command with --shrink"
        ))
    }
}

/// The repair.
impl Cluster<'_> {
    fn of_members(&self) -> Context<'_> {
        Context { input: self.members, ..self.context }
    }

    fn unrepaired(&self) -> impl Iterator<Item = &NodeName> {
        let is_open = |node: &&NodeName| {
            self.work.repairs && !self.context.state.has(&Mark::repair(&node.name, false))
        };
        self.members.inventory.names().filter(is_open)
    }

    fn repair_advance(&self) -> Option<Advance> {
        let count = match self.of_members().placement() {
            Some(placement) if self.absent.is_none() => {
                let left = |node: &NodeName| {
                    self.context
                        .state
                        .unrepaired(&node.name, false, placement.to_repair(false))
                        .len()
                };
                Count::Left("repairs of tables are done".into(), self.unrepaired().map(left).sum())
            }
            _ => Count::Unread,
        };

        count.advance(self.context)
    }

    fn repair(&self) -> Result<Action, Wait> {
        let (Some(_), Some(node)) = (self.of_members().placement(), self.unrepaired().next())
        else {
            return Err(running("read the tables to repair"));
        };

        let task = repair::by_table(self.of_members(), node, false);
        pacing::paced(self.context, node, &task, self.repair_advance().as_ref())
    }
}
