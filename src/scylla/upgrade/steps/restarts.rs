//! The roll as a step. The approval policy names its nodes, and the restarter stops them.

use super::step::Step;
use crate::{
    crd::Phase,
    plan::{blocker::Blocker, finding::Code},
    scylla::{
        cluster::view::View,
        facts::placement::AUTH,
        upgrade::{
            checks::{clients, earlier, limits, logins, packages, preflight, readiness, stop},
            context::{ActiveRoll, Context},
            reason::wait::Wait,
            restarter,
            roll::{
                self, Batch,
                options::{Preference, RollOptions},
            },
            wording::{client_plan, machine_plan, package_plan, roll_plan},
        },
    },
    stored::{
        journal::{Action, Former, Job, MaintenanceTask, Roll, RunState, TurnStage},
        request::Goal,
    },
    text::outline::Section,
};
use uuid::Uuid;

pub(crate) struct Restarts<'a> {
    context: Context<'a>,
    view: &'a View<'a>,
    job: Job,
    roll: Roll,
    options: RollOptions,
}

impl<'a> Restarts<'a> {
    /// Returns `None` if no node answers, or none may be restarted. Earlier steps have `ahead`
    /// restarts left.
    pub fn of(context: Context<'a>, goal: Goal, ahead: usize) -> Option<Self> {
        let view = context.view?;
        let options = context.roll_options(goal)?;
        let job = context.approval.job(context, goal);

        let stored = context.stored_roll(&job);
        let mut roll = stored.cloned().unwrap_or_default();
        roll::include(&mut roll, view, &context.approval.hosts(context, view, &job));

        // A new rollback begins with the nodes that have failed in the roll that it undoes.
        if stored.is_none() && job.undoes.is_some() {
            for undone in context.run.turns() {
                if let Some(turn) = roll.turn(undone.host) {
                    turn.is_suspect = undone.is_suspect
                        || (undone.was_stopped() && undone.stage != TurnStage::Done);
                }
            }
        }

        let mut step = Self { context, view, job, roll, options };
        step.job.early.extend(earlier::changed_hosts(step.active()));
        step.options = step.arranged(ahead);

        // Its peers may know an unresponsive node by another name.
        for turn in &mut step.roll.turns {
            if step.options.restarts_first.contains(&turn.host) {
                turn.node = view.name(turn.host);
            }
        }

        Some(step)
    }

    pub const fn active(&self) -> ActiveRoll<'_> {
        ActiveRoll {
            context: self.context,
            view: self.view,
            job: &self.job,
            roll: &self.roll,
            options: &self.options,
        }
    }

    /// Returns the options with the order of the nodes, and with the end of the run.
    fn arranged(&self, ahead: usize) -> RollOptions {
        let active = self.active();
        let mut options = self.options.clone();

        if let Some(plan) = &self.context.run.approved_plan
            && let Some(order) = plan.orders.get(self.name())
        {
            options.order.clone_from(order);
        }
        options.preference = Preference {
            unready: Vec::new(),
            exposed: Batch::new(),
            inside: limits::inside(active),
            stale: clients::stale(active),
            first: self.context.request.first,
            busy: clients::busy(active),
        };
        options.limit = limits::of(active, ahead);
        restarter::of(self.context).arrange(active, &mut options);

        options
    }

    /// Returns the options for a preview, which ignores what the steps before an install will fix.
    fn preview_options(&self) -> RollOptions {
        let mut options = self.options.clone();
        if self.job.installs() {
            options.goal = Goal::Restart;
            options.allowed.push(Code::GossipForced);

            if self.context.has_metadata_on_gossip() && self.context.early_install().is_none() {
                options.ignored.push(AUTH.into());
            }
        }

        options
    }

    /// Returns the batches of the roll. Fails with all that would refuse one of them.
    fn checked_order(&self, preview: ActiveRoll<'_>) -> Result<Vec<Batch>, Wait> {
        let context = self.context;
        let check_machines =
            || preflight::check(context, &self.job, &self.order().into_iter().collect());

        let order =
            roll::preview(&self.roll, preview.view, preview.options).map_err(|reasons| {
                let refusal = stop::refusal(self.view, reasons);
                if context.request.is_dry_run { refusal.and(check_machines()) } else { refusal }
            })?;

        check_machines().map_err(|refusal| refusal.and(earlier::check(self.active())))?;
        earlier::check(self.active())?;
        if !self.revives_node() {
            clients::require_metrics(self.active())?;
        }

        Ok(order)
    }

    fn record_stop(
        &self,
        action: &Action,
        roll: &mut Roll,
        run: &mut RunState,
    ) -> Result<(), Wait> {
        let batch = self.context.hosts_of(roll, action);
        if let Err(violation) = roll::begin(roll, self.view, &self.options, &batch) {
            return Err(Wait::on(Blocker::AuditFailed { violation: violation.into() }));
        }

        for turn in roll.turns.iter_mut().filter(|turn| batch.contains(&turn.host)) {
            if turn.pod.is_none() && turn.requests == 0 && !turn.is_suspect {
                turn.was_unwell =
                    turn.process.is_none() || readiness::failure(self.context, turn.host).is_some();
            }

            match action {
                Action::Recreate { uid, .. } => turn.pod = Some(uid.clone()),
                _ => turn.requests += 1,
            }
        }

        // A repeated request is no further restart.
        run.own_restarts += batch.len().saturating_sub(self.roll.count(TurnStage::Restarting));
        Ok(())
    }

    /// Records what a preparation replaces, and what it leaves on the node.
    fn record_preparation(&self, host: Uuid, job: &mut Job, run: &mut RunState) {
        let file = self.context.file(host);
        if let Some(file) = file
            && self.context.request.access.keeps_copy
        {
            job.copies.insert(host, [file.place.clone(), file.copy(&job.tag())]);
        }
        if job.installs() {
            run.snapshot_tags.insert(job.tag());
        }
        run.has_kept_packages |= packages::are_kept(self.context, job, host);

        if job.undoes.is_some() {
            return;
        }

        // Without the file, the former values stay unknown, and a rollback says so.
        let process = roll::process(self.view, host);
        let former = job.former.entry(host).or_insert(Former { process, ..Former::default() });
        if let Some(file) = file {
            // A second preparation finds the values of the first, so the recorded ones win.
            let mut settings = file.undoing(&job.changes.settings);
            settings.extend(former.settings.take().into_iter().flatten());
            former.settings = Some(settings);
        }
    }
}

impl Step for Restarts<'_> {
    fn name(&self) -> &'static str {
        match self.job.goal {
            Goal::Restart if self.job.undoes.is_some() => "rollBack",
            Goal::Restart => "restart",
            Goal::WithoutForcedGossip => "restartWithoutForcedGossip",
            Goal::WithRaftSchema => "restartWithRaftSchema",
            Goal::Release(_) => "install",
        }
    }

    fn is_done(&self) -> bool {
        self.roll.is_done()
    }

    fn next(&self) -> Result<Action, Wait> {
        restarter::of(self.context).next(self.active())
    }

    fn record(&self, next: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        // A roll begins with its approved plan, its first action, or its first count of clients.
        let is_idle = next.as_ref().is_err_and(|wait| wait.needs.traffic.is_none());
        if is_idle && run.approved_plan.is_none() && !self.is_under_way() {
            return Ok(Phase::Preflight);
        }

        let mut job = self.job.clone();
        let mut roll = self.roll.clone();
        if let Ok(action) = next {
            match action {
                Action::Recreate { .. }
                | Action::Maintain { task: MaintenanceTask::Restart { .. }, .. } => {
                    self.record_stop(action, &mut roll, run)?;
                }
                Action::Maintain { task: MaintenanceTask::Prepare(_), .. } => {
                    for host in self.context.hosts_of(&roll, action) {
                        self.record_preparation(host, &mut job, run);
                    }
                }
                _ => {}
            }
        }

        run.set_roll(job, roll);
        Ok(Phase::Rolling)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let active @ ActiveRoll { context, job, .. } = self.active();

        logins::with_needed_replicas(active, |view| {
            let preview = ActiveRoll { view, options: &self.preview_options(), ..active };
            let order = self.checked_order(preview)?;
            let hosts: Batch = order.iter().flatten().copied().collect();

            let mut plan = roll_plan::section(preview, &order);
            plan.entries.extend(machine_plan::diffs(context, job, &hosts));
            plan.entries.extend(package_plan::entries(context, job, &hosts));

            let mut sections = vec![plan, roll_plan::promise(preview, &order)];
            sections.extend(machine_plan::partly_changed(active));
            sections.extend(client_plan::section(active));
            sections.extend(machine_plan::summary(context, job, &hosts));
            Ok(sections)
        })
    }

    fn outlook(&self) -> Option<String> {
        Some(roll_plan::outlook(self.active()))
    }

    fn is_under_way(&self) -> bool {
        self.active().is_stored()
    }

    fn revives_node(&self) -> bool {
        self.active().revives_node()
    }

    fn ends_run(&self) -> bool {
        self.options.limit.is_some()
    }

    fn order(&self) -> Vec<Uuid> {
        self.active().order()
    }
}
