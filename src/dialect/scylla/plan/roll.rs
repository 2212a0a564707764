//! Plans `spec.roll`: the restarts of pods without the forced gossip. [`roll`] decides as it does on machines,
//! and the disruption budget can still refuse an eviction.

use super::answers;
use crate::{
    dialect::scylla::{
        cluster::view::View,
        gate::answer::Objection,
        node::PlanInput,
        procedure::runner::{self, Wait},
        roll::{
            self, Batch, Next,
            terms::{Goal, Terms},
        },
        upgrade::logins,
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        journal::{Action, Roll, TurnStage},
        observe::{HostId, PodName, PodState},
        plan::Plan,
    },
};

const GOAL: Goal = Goal::WithoutForcedGossip;

/// The preconditions of the move, which also apply to the roll before it.
pub(super) struct Demands {
    /// Without the forced gossip of the pods.
    pub obstacles: Vec<Blocker>,
    /// The approval, the window, and the proof that every member lives.
    pub permission: Result<(), Wait>,
}

/// Returns the plan for the next pod. Returns `None` if no roll is wanted, or none is left.
pub(super) fn decide(input: &PlanInput<'_>, demands: impl FnOnce() -> Demands) -> Option<Plan> {
    let terms =
        Terms { ignored: input.spec.enabled_roll()?.ignore_keyspaces.clone(), ..Terms::new(GOAL) };
    let survey = answers::survey(input);
    let details =
        input.observed.nodes.values().filter_map(|it| input.fresh(&it.node).ok()?.details.as_ref());
    let placement = details
        .filter_map(|it| it.placement.as_deref().filter(|known| known.history == it.history))
        .next_back();
    let view = View { placement: placement.ok_or("they are being read"), ..View::of(&survey)? };
    let mut hosts = GOAL.missed_by(&view);
    hosts.retain(|it| input.journal.pod_of(HostId(*it)).is_some());
    let mut record = input.journal.roll.clone().unwrap_or_else(|| roll::of(&view, &hosts));
    if record.is_done() {
        return None;
    }
    let lacks = roll::follow(&mut record, &view, &terms);
    for turn in record.turns.iter_mut().filter(|it| it.stage == TurnStage::Failed) {
        let pod = input.journal.pod_of(HostId(turn.host)).and_then(|it| input.pod(it));
        // Its server has crashed while the budget held the eviction back.
        if pod.is_some_and(|it| Some(&it.uid) == turn.pod.as_ref() && it.state == PodState::Running)
        {
            turn.reset();
        }
    }
    let planner = Planner { input, view: &view, terms: &terms, hosts };
    let turn = planner.turn(&mut record, lacks, demands);
    let has_begun = input.journal.roll.is_some() || turn.is_ok();
    let mut plan =
        runner::plan(input, if has_begun { Phase::Rolling } else { Phase::Preflight }, turn);
    plan.journal.roll = has_begun.then_some(record);
    Some(plan)
}

fn refused(why: String) -> Wait {
    Wait::on([Blocker::StopRefused { why }])
}

struct Planner<'a> {
    input: &'a PlanInput<'a>,
    view: &'a View<'a>,
    terms: &'a Terms,
    /// The hosts in pods that still force gossip.
    hosts: Batch,
}

impl Planner<'_> {
    fn turn(
        &self,
        record: &mut Roll,
        lacks: Vec<String>,
        demands: impl FnOnce() -> Demands,
    ) -> Result<Action, Wait> {
        let Self { input, view, terms, .. } = *self;
        let next = roll::next(record, view, terms);
        let waits = || {
            let failed = record.in_stage(TurnStage::Failed).map(|it| Blocker::RollFailed {
                pod: it.node.clone(),
                why: it.error.clone().unwrap_or_default(),
            });
            let refusal = input
                .journal
                .failed_action
                .clone()
                .map(|it| Blocker::NotDone { action: it.action, why: it.error });
            Wait::on(
                failed
                    .chain(refusal)
                    .chain(lacks.into_iter().map(|why| Blocker::RollWaits { why }))
                    .collect::<Vec<_>>(),
            )
        };
        let batch = match &next {
            Next::Prepare(batch) | Next::Stop(batch) => Ok(batch),
            Next::Refused(all) => Err(self.objections(all)),
            Next::Wait | Next::Failed | Next::Done => return Err(waits()),
        };
        let is_leaving = |name| input.pod(name).is_none_or(|it| it.state != PodState::Running);
        if record
            .in_stage(TurnStage::Restarting)
            .any(|it| input.journal.pod_of(HostId(it.host)).is_some_and(is_leaving))
        {
            return Err(waits());
        }
        let Demands { obstacles, permission } = demands();
        if !obstacles.is_empty() {
            return Err(Wait::on(obstacles));
        }
        let batch = batch?;
        self.check_pods()?;
        if input.journal.roll.is_none() {
            roll::preview(record, view, terms).map_err(|all| self.objections(&all))?;
        }
        permission?;
        let node = batch.first().and_then(|it| input.journal.pod_of(HostId(*it)));
        let node = node.ok_or_else(|| refused("its host answers in no pod".into()))?.clone();
        if matches!(next, Next::Prepare(_)) {
            Ok(Action::RemoveForcedGossip { node })
        } else {
            self.evict(record, batch, node)
        }
    }

    /// The node of a pod that a drain has deleted still answers for a while.
    fn check_pods(&self) -> Result<(), Wait> {
        let observed = self.input.observed;
        let leaving = observed
            .nodes
            .iter()
            .find(|it| it.1.pod.known().is_none_or(|it| it.state != PodState::Running));
        let fixed = observed.reach.hosting.homes.values().find_map(|it| it.fixed_settings);
        fixed
            .map(str::to_owned)
            .or(leaving.map(|it| format!("the pod {} stops or starts", it.0)))
            .map_or(Ok(()), |why| Err(refused(why)))
    }

    fn evict(&self, record: &mut Roll, batch: &Batch, node: PodName) -> Result<Action, Wait> {
        let pod = self.input.pod(&node).ok_or_else(|| refused(format!("{node} cannot be read")))?;
        roll::begin(record, self.view, self.terms, batch)
            .map_err(|why| Wait::on([Blocker::AuditFailed { violation: why.into() }]))?;
        // A repetition means the same pod, whatever the cache shows by now.
        let turn = batch.first().and_then(|it| record.turn(*it));
        let uid = turn
            .map(|it| it.pod.get_or_insert_with(|| pod.uid.clone()).clone())
            .unwrap_or_default();
        Ok(Action::Recreate { node, uid, version: pod.version })
    }

    fn objections(&self, all: &[Objection]) -> Wait {
        let logins = logins::raised(self.view, &self.terms.ignored, &self.hosts).map(|it| {
            format!(
                "a restart would lock users out. Run this in cqlsh, and at once `nodetool \
                 repair system_auth` in every pod: {}",
                logins::statement(&it).trim_end_matches(';')
            )
        });
        Wait::on(
            logins
                .into_iter()
                .chain(all.iter().map(Objection::in_status))
                .map(|why| Blocker::StopRefused { why })
                .collect::<Vec<_>>(),
        )
    }
}
