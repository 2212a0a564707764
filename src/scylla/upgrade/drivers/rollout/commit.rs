//! The approval policy of a change: a commit approves its own rollout, as far as a revert can undo that.

use crate::{
    plan::blocker::Approval,
    scylla::{
        cluster::view::View,
        coverage::Check,
        upgrade::{
            context::{
                ActiveRoll, Context,
                approval::{ApprovalPolicy, Subject},
            },
            drivers::{jobs, object},
            reason::{Reason, wait::Wait},
            roll::{Batch, Effect},
        },
    },
    stored::{
        journal::{Job, RolloutHistory, Turn, TurnStage},
        request::{Goal, Target},
    },
};

pub(crate) struct Commit;

impl ApprovalPolicy for Commit {
    fn approve(&self, context: Context<'_>, subject: Subject) -> Result<(), Wait> {
        match subject {
            Subject::Restart => {
                // The commit has not asked for this release, so it approves no pod.
                if let Some(target) = history(context).and_then(|history| history.reported) {
                    approve_release(context, target)?;
                }
                object::require_window(context)
            }
            Subject::LastNode(target) => approve_release(context, target),
            Subject::GossipKey | Subject::TopologyMove | Subject::SchemaVersion => {
                object::require_approval(context, |run_id| Approval::Run { run_id })
            }
        }
    }

    /// The commit may fix the cluster, so only the pre-stop check judges that.
    fn preconditions(&self, _: Context<'_>) -> Result<(), Wait> {
        Ok(())
    }

    fn may_restart(&self, _: Context<'_>) -> bool {
        true
    }

    fn may_replicate_auth(&self, context: Context<'_>, _: Goal) -> bool {
        !context.is_rollback()
    }

    /// The driver makes the job when the run begins. Without one, no pod is chosen.
    fn job(&self, context: Context<'_>, goal: Goal) -> Job {
        context.run.job.clone().unwrap_or_else(|| jobs::requested(context, goal))
    }

    fn hosts(&self, context: Context<'_>, _: &View<'_>, job: &Job) -> Batch {
        object::with_pods(context, job.chosen.clone())
    }

    /// Another commit begins another run.
    fn continues(&self, _: Context<'_>, _: &Job) -> bool {
        true
    }

    /// The chosen hosts are those whose pod is outdated now.
    fn amend(&self, active: ActiveRoll<'_>, turn: &Turn, effect: &mut Effect) {
        if turn.stage != TurnStage::Restarting && active.job.chosen.contains(&turn.host) {
            effect.miss.get_or_insert_with(|| "its pod lacks the change".into());
        }

        // The driver compares each restarted server with the baseline of its rack.
        if matches!(turn.stage, TurnStage::Restarting | TurnStage::Failed)
            && active.context.covers(Check::SettingsInEffect)
            && let Some(history) = history(active.context)
            && active
                .context
                .node(turn.host)
                .is_some_and(|pod| history.baseline(pod.rack).is_some())
            && let Some(process) = active.process(turn.host)
        {
            match history.comparison(turn.host, process) {
                Some(compared) => effect.miss = effect.miss.take().or(compared.miss.clone()),
                None => effect.is_unread = true,
            }
        }
    }
}

/// Returns the rollout history as the last reconcile has left it.
fn history(context: Context<'_>) -> Option<&RolloutHistory> {
    context.input.state.rollout.as_ref()
}

fn approve_release(context: Context<'_>, target: Target) -> Result<(), Wait> {
    let is_reported = history(context).is_some_and(|history| history.reported.is_some());
    let release = target.to_string();

    object::require_approval(context, |run_id| Approval::Release { run_id, release }).map_err(
        |mut wait| {
            if is_reported && let Some(former) = context.releases().min() {
                wait.reasons.push(Reason::UnnamedRelease { target, former });
            }
            wait
        },
    )
}
