//! The roll as a step. [`roll::next`] chooses the nodes. [`machines`] and [`pods`] add what their kind of stop
//! demands, and [`brakes`] what the user of a command has asked for.

mod brakes;
mod earlier;
mod machines;
mod pods;

use super::logins;
use crate::{
    dialect::scylla::{
        cluster::{caveats, view::View},
        gate::answer::Objection,
        placement::{AUTH, Placement},
        procedure::{
            runner,
            runner::{Step, Task, Wait},
        },
        roll,
        roll::{Batch, Next, terms::Terms, text},
        upgrade::{
            checks::{clients::Clients, effect, packages, preflight, rollback},
            step::{Context, UpgradeStep},
        },
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        finding::Code,
        guidance::{Guidance, Notice},
        journal::{Action, Advance, Job, Journal, MaintenanceTask, Roll, TurnStage},
        observe::PodName,
        outline::{Entry, Section, Short},
        request::{Goal, Source},
        text::listed,
    },
};
use uuid::Uuid;

const POSTPONED: &str = "The topology stays on gossip. ScyllaDB's guides expect it on Raft from \
                         6.1 on, and its nodes demand that from 2026.2 on.";

pub(crate) struct Restarts<'a> {
    context: Context<'a>,
    view: &'a View<'a>,
    terms: Terms,
    pub job: Job,
    pub record: Roll,
    /// Whether the journal has this very roll.
    is_stored: bool,
}

impl<'a> Restarts<'a> {
    /// Returns `None` if no node answers, or none may be restarted. Earlier steps have `ahead` restarts left.
    pub fn of(context: Context<'a>, goal: Goal, ahead: usize) -> Option<Self> {
        let (view, terms, job) =
            (context.view?, context.terms(goal)?, effect::wanted(context, goal));
        let is_same = effect::stored(context)
            .is_some_and(|it| (it.goal, it.began_at) == (goal, job.began_at));
        let stored = context.input.journal.roll.as_ref().filter(|_| is_same);
        let mut hosts = match goal {
            _ if context.rolls_out() => job.chosen.clone(),
            _ if context.is_rollback() => rollback::hosts(context, view, &job),
            Goal::Restart if job.chosen.is_empty() => {
                view.members.iter().map(|it| it.host_id).collect()
            }
            Goal::Restart => job.chosen.clone(),
            _ => goal.missed_by(view),
        };
        hosts.retain(|it| !context.by_spec() || context.node(*it).is_some());
        let mut record = stored.cloned().unwrap_or_default();
        roll::include(&mut record, view, &hosts);
        let mut step = Self { context, view, terms, job, record, is_stored: stored.is_some() };
        step.job.early.extend(step.early());
        step.find_stranded();
        step.apply_wishes(ahead);
        Some(step)
    }

    fn clients(&self) -> Clients<'_> {
        Clients { context: self.context, view: self.view, job: &self.job, record: &self.record }
    }

    /// Returns the replicas after the steps before the roll, if these add any.
    fn raised(&self) -> Option<Placement> {
        let more = logins::raised(self.context, self.job.goal)?;
        let mut placement = self.view.placement.ok()?.clone();
        placement.keyspaces.insert(AUTH.into(), more);
        Some(placement)
    }

    fn view_with<'b>(&'b self, placement: Option<&'b Placement>) -> Option<View<'b>> {
        Some(View { placement: Ok(placement?), ..View::of(self.view.survey)? })
    }

    fn node(&self, host: Option<&Uuid>) -> Result<&'a PodName, Wait> {
        host.and_then(|it| self.context.node(*it))
            .ok_or_else(|| pods::refused("its host answers in no pod".into()))
    }

    fn objections(&self, all: &[Objection]) -> Wait {
        let Some(run) = self.context.memory().filter(|_| !self.context.by_spec()) else {
            return self.refusals(all);
        };
        let text = |it: &Objection| {
            if run.patience().is_zero() { it.message.clone() } else { it.while_waiting() }
        };
        Wait::telling(Notice::Held(all.iter().map(text).map(Entry::Item).collect()))
    }

    fn prepare(&self, host: Option<&Uuid>) -> Result<Task, Wait> {
        let node = self.node(host)?.clone();
        let action = match host {
            Some(host) if self.context.orders.source != Source::Spec => {
                self.preparation(node, *host)?
            }
            _ => self.context.gossip_key().action(node),
        };
        // A person may have made a contested change since.
        if host.is_some_and(|it| effect::is_reverted(self.context, &self.job, *it))
            || !self.context.by_spec()
        {
            return Ok(runner::uncontested(self.context.input, action)?.into());
        }
        Ok(action.into())
    }

    fn stop(&self, batch: &Batch) -> Result<Task, Wait> {
        let context = self.context;
        let watched = effect::watched(context, &self.job, &self.record, batch);
        if self.job.changes.is_empty() {
            preflight::inspected(context, watched)?;
        } else {
            runner::reread(context.input, watched)?;
        }
        if let Some(host) = batch.iter().find(|it| effect::is_reverted(context, &self.job, **it)) {
            return self.prepare(Some(host));
        }
        if context.by_spec() { self.eviction(batch) } else { self.restart(batch) }.map(Task::from)
    }

    /// Returns the hosts that this action stops.
    fn stopped_by(&self, action: &Action) -> Batch {
        let is_meant = |name: &PodName| match action {
            Action::Maintain { task: MaintenanceTask::Restart { nodes, .. }, .. } => {
                nodes.contains_key(name)
            }
            other => other.disrupts() == Some(name),
        };
        self.record
            .turns
            .iter()
            .map(|it| it.host)
            .filter(|it| self.context.node(*it).is_some_and(is_meant))
            .collect()
    }
}

impl Step for Restarts<'_> {
    fn is_done(&self) -> bool {
        self.record.is_done()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let next = roll::next(&self.record, self.view, &self.terms);
        if self.context.by_spec() {
            self.permit_pods(&next)?;
        }
        if let Next::Prepare(batch) | Next::Stop(batch) = &next {
            self.release_brakes(batch)?;
        }
        match next {
            Next::Prepare(batch) => self.prepare(batch.first()),
            Next::Stop(batch) => self.stop(&batch),
            Next::Refused(all) => Err(self.objections(&all)),
            Next::Wait | Next::Failed | Next::Done => Err(self.waiting()),
        }
    }
}

impl UpgradeStep for Restarts<'_> {
    fn name(&self) -> &'static str {
        match self.job.goal {
            Goal::Restart if self.job.undoes.is_some() => "rollBack",
            Goal::Restart => "restart",
            Goal::WithoutForcedGossip => "restartWithoutForcedGossip",
            Goal::WithRaftSchema => "restartWithRaftSchema",
            Goal::Release(_) => "install",
        }
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let (context, mut terms) = (self.context, self.terms.clone());

        let raised = self.raised();
        let later = self.view_with(raised.as_ref());
        let view = later.as_ref().unwrap_or(self.view);
        if let Goal::Release(_) = terms.goal {
            terms.goal = Goal::Restart;
            terms.allowed.push(Code::GossipForced);
            let moves_first = context.is_behind() && context.early_install().is_none();
            terms.ignored.extend(moves_first.then(|| AUTH.into()));
        }
        let hosts: Batch = self.order().into_iter().collect();
        let order = roll::preview(&self.record, view, &terms).map_err(|all| {
            let refusal = self.objections(&all);
            if context.orders.is_dry_run {
                refusal.and(preflight::check(context, &self.job, &hosts).err())
            } else {
                refusal
            }
        })?;
        let hosts: Batch = order.iter().flatten().copied().collect();
        preflight::check(context, &self.job, &hosts)
            .map_err(|it| it.and(self.judge_earlier().err()))?;
        let earlier = self.judge_earlier()?;
        let mut plan = text::plan(&self.job, context.orders, view, &terms, &order);
        plan.entries.extend(preflight::diffs(context, &self.job, &hosts));
        if let (Goal::Release(to), Some(from)) = (self.job.goal, context.releases().min()) {
            let exact = hosts
                .first()
                .and_then(|it| self.release(*it))
                .filter(|it| *it != to.to_string() && context.releases().any(|runs| to.is(runs)));
            plan.entries.extend(packages::describe(context, &self.job, &hosts));
            plan.entries.extend(exact.map(|it| Entry::Item(format!("Each gets {it}, which a node runs already. For a later patch level, name it in --to."))));
            for caveat in caveats::of_jump(from, to.release()) {
                let short = if caveat.is_handled() {
                    Short::As(
                        "Each first delivers its hints, which the new release may not read.".into(),
                    )
                } else {
                    Short::Whole
                };
                plan.entries.extend([
                    Entry::item(caveat.to_string()).in_short(short),
                    Entry::detail(caveat.source()),
                ]);
            }
            plan.entries.extend(context.postpones_move().then(|| Entry::item(POSTPONED)));
        }
        let knows_space = view
            .members
            .iter()
            .all(|it| context.inspection(it.host_id).is_some_and(|it| it.free_bytes.is_some()));
        let promise = text::promise(view, &terms, &order, knows_space);
        let clients = self.clients().describe()?;
        Ok([plan, promise]
            .into_iter()
            .chain(earlier)
            .chain(clients)
            .chain(preflight::summary(context, &self.job, &hosts))
            .collect())
    }

    fn ends_run(&self) -> bool {
        self.terms.limit < usize::MAX
    }

    fn is_urgent(&self) -> bool {
        !self.terms.stranded.is_empty()
    }

    fn order(&self) -> Vec<Uuid> {
        roll::upcoming(&self.record, self.view, &self.terms).iter().map(|it| it.host_id).collect()
    }

    fn outlook(&self) -> Option<String> {
        let open: Vec<_> = self
            .record
            .turns
            .iter()
            .filter(|it| it.stage != TurnStage::Done)
            .map(|it| &it.node)
            .collect();
        if self.context.rolls_out() {
            return Some(format!(
                "evict these pods one at a time, and halt if one fails: {}",
                listed(&open)
            ));
        }
        Some(format!(
            "{} unless that is done, and evict these pods one at a time{}: {}",
            self.context.gossip_key().change("the ConfigMap"),
            if self.job.goal == Goal::WithRaftSchema { "" } else { ", the leader last" },
            listed(&open)
        ))
    }

    fn is_under_way(&self) -> bool {
        self.is_stored
    }

    fn record(
        &self,
        action: Option<&Action>,
        journal: &mut Journal,
        guidance: &mut Guidance,
    ) -> Result<Phase, Wait> {
        if action.is_none()
            && !self.is_stored
            && self.context.by_spec()
            && guidance.needs.traffic.is_none()
        {
            return Ok(Phase::Preflight);
        }
        let (mut record, batch) =
            (self.record.clone(), action.map(|it| self.stopped_by(it)).unwrap_or_default());
        if !batch.is_empty() {
            roll::begin(&mut record, self.view, &self.terms, &batch)
                .map_err(|why| Wait::on([Blocker::AuditFailed { violation: why.into() }]))?;
        }
        for turn in record.turns.iter_mut().filter(|it| batch.contains(&it.host)) {
            match action {
                Some(Action::Recreate { uid, .. }) => turn.pod = Some(uid.clone()),
                _ => turn.requests += 1,
            }
        }
        if !batch.is_empty() && self.final_release(&batch).is_some() {
            journal.point_of_no_return_at.get_or_insert(self.context.input.now);
        }
        let stored = journal.roll.replace(record);
        if let Some(run) = &mut journal.maintenance {
            run.take_up(&self.job, stored.as_ref());
            run.own_restarts +=
                batch.len().saturating_sub(self.record.in_stage(TurnStage::Restarting).count());
            if let Some(action) = action {
                self.record_preparation(action, run);
                *guidance = self.guidance(action, &batch);
            }
        }
        Ok(Phase::Rolling)
    }
}
