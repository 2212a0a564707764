//! The approval policy of a command: the person approves its whole plan, before any step acts.

use super::rollback;
use crate::{
    scylla::{
        cluster::view::View,
        release::Release,
        upgrade::{
            checks::effect,
            context::{
                ActiveRoll, Context,
                approval::{ApprovalPolicy, Subject},
            },
            drivers::jobs,
            reason::wait::Wait,
            roll::{Batch, Effect},
        },
    },
    stored::{
        journal::{Job, Turn},
        request::{Changes, Goal, Risk},
    },
};
use uuid::Uuid;

pub(crate) struct ApprovedPlan;

impl ApprovalPolicy for ApprovedPlan {
    /// The driver lets no step act that the approved plan lacks.
    fn approve(&self, _: Context<'_>, _: Subject) -> Result<(), Wait> {
        Ok(())
    }

    /// The driver checks them before each step.
    fn preconditions(&self, _: Context<'_>) -> Result<(), Wait> {
        Ok(())
    }

    fn shows_gaps(&self) -> bool {
        true
    }

    fn may_restart(&self, _: Context<'_>) -> bool {
        true
    }

    /// A plain roll changes no schema. The pre-stop check gives its user the statement.
    fn may_replicate_auth(&self, _: Context<'_>, goal: Goal) -> bool {
        goal != Goal::Restart
    }

    fn job(&self, context: Context<'_>, goal: Goal) -> Job {
        if !context.is_rollback() {
            return jobs::requested(context, goal);
        }

        // With nothing to undo, the job has no hosts.
        rollback::job(context)
            .unwrap_or_else(|| Job::new(goal, Changes::default(), jobs::new_start(context, goal)))
    }

    fn hosts(&self, context: Context<'_>, view: &View<'_>, job: &Job) -> Batch {
        let members = view.members.iter().map(|member| member.host_id);

        if context.is_rollback() {
            members
                .filter(|host| {
                    job.undoes.is_some() && !rollback::is_settled(context, view, job, *host)
                })
                .collect()
        } else if job.goal != Goal::Restart {
            let mut hosts = job.goal.missed_by(view);
            hosts.extend(members.filter(|host| needs_patch(context, job, *host)));
            hosts
        } else if job.chosen.is_empty() {
            members.collect()
        } else {
            job.chosen.clone()
        }
    }

    fn continues(&self, context: Context<'_>, job: &Job) -> bool {
        let request = context.request;

        match job.goal {
            Goal::Restart => {
                !request.is_upgrade && self.job(context, job.goal).began_at == job.began_at
            }
            Goal::WithoutForcedGossip | Goal::WithRaftSchema => request.is_upgrade,
            Goal::Release(target) => request.target == Some(target),
        }
    }

    fn amend(&self, active: ActiveRoll<'_>, turn: &Turn, effect: &mut Effect) {
        let ActiveRoll { context, view, job, .. } = active;
        effect.is_settled =
            job.undoes.is_some() && rollback::is_settled(context, view, job, turn.host);
    }
}

/// Whether the user asks for another patch level on a node whose server has failed.
fn needs_patch(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    let installed = context.inspection(host).and_then(|it| it.release.as_ref()?.parse().ok());
    let (Some(target), Some::<Release>(installed)) = (job.target(), installed) else {
        return false;
    };

    context.accepts(Risk::NoRollback)
        && effect::has_failed_server(context, host)
        && installed.series() == target.series
        && !target.is(installed)
}
