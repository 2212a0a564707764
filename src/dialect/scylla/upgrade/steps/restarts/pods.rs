//! The stop of a pod for `spec.roll` or `spec.rollout`: an eviction, which the disruption budget can still refuse.

use super::Restarts;
use crate::{
    dialect::scylla::{
        cluster::members::State,
        gate::answer::{Ground, Objection},
        observation::addresses,
        procedure::runner::Wait,
        roll,
        roll::{Batch, Next},
        upgrade::{
            checks::{effect, permission, readiness},
            step::UpgradeStep as _,
        },
    },
    model::{
        blocker::{Approval, Blocker},
        journal::{Action, Turn, TurnStage},
        observe::PodState,
        request::Target,
    },
};

pub(super) fn refused(why: String) -> Wait {
    Wait::on([Blocker::StopRefused { why }])
}

impl Restarts<'_> {
    pub fn waiting(&self) -> Wait {
        let quoted = |host| {
            Some(format!(
                ". Its log says: {}",
                self.context.inspection(host)?.last_error.as_ref()?.trim_end_matches('.')
            ))
        };
        let guards = self.context.input.spec.enabled_rollout().is_some();
        let failed = self.record.in_stage(TurnStage::Failed).map(|it| {
            let (pod, why) =
                (it.node.clone(), it.error.iter().cloned().chain(quoted(it.host)).collect());
            if guards {
                Blocker::RolloutHalted { pod, why, way: self.way_on(it) }
            } else {
                Blocker::RollFailed { pod, why }
            }
        });
        let refusal = self
            .context
            .input
            .journal
            .failed_action
            .clone()
            .map(|it| Blocker::NotDone { action: it.action, why: it.error });
        let lacks = self.context.lacks.iter().cloned().map(|why| {
            if guards && refusal.is_none() {
                Blocker::RolloutWaits { why }
            } else {
                Blocker::RollWaits { why }
            }
        });
        let mut wait = Wait::on(failed.chain(refusal.clone()).chain(lacks).collect::<Vec<_>>());
        self.clients().count_if_due(&mut wait.guidance.needs);
        wait
    }

    fn way_on(&self, turn: &Turn) -> String {
        let context = self.context;
        if let Some((was, is)) = effect::unexpected_release(context, self.view, &self.job, turn) {
            return format!(
                "The tag of the image has moved, so a revert does not help. Commit the tag {was} \
                 to go back, or {is} to go on"
            );
        }
        let can_revert = context.rolls_out()
            && !context.is_rollback()
            && context.input.journal.point_of_no_return_at.is_none();
        let way = match context.home(turn.host) {
            Some(home) if home.is_managed => {
                "Do not revert version. Remove the cause, and delete the pod"
            }
            _ if can_revert => {
                "To roll back, revert the commit. A corrected one reaches this pod first"
            }
            _ => "Commit a correction, or remove the cause and delete the pod",
        };
        match turn.alarm {
            Some(risk) => format!("{way}. To go on all the same, {}", context.consent(risk)),
            None => way.into(),
        }
    }

    /// Returns the new release, if these are the last pods of a rollout that lack it.
    pub(super) fn final_release(&self, batch: &Batch) -> Option<Target> {
        let target = self.context.orders.target.filter(|_| self.context.rolls_out())?;
        let mut others = self.view.facts().filter(|it| !batch.contains(&it.host_id));
        others
            .all(|it| it.version.parse().is_ok_and(|it| target.is(it) || it > target.release()))
            .then_some(target)
    }

    /// Fails until the pods that are left may end the way back.
    pub fn approved(&self, batch: &Batch) -> Result<(), Wait> {
        let Some(release) = self.final_release(batch) else { return Ok(()) };
        let run_id = self.context.input.journal.run_id.clone();
        permission::approved(
            self.context,
            Approval::Release { run_id, release: release.to_string() },
        )
    }

    fn keep_pace(&self) -> Result<(), Wait> {
        let input = self.context.input;
        let last = self.record.in_stage(TurnStage::Done).filter_map(|it| it.requested_at).max();
        let gap = input.spec.pacing.min_seconds_between_nodes.into();
        if input.spec.enabled_rollout().is_some()
            && last.is_some_and(|at| input.now.duration_since(at).abs().as_secs() < gap)
        {
            return Err(Wait::on([Blocker::RolloutWaits {
                why: "pacing.minSecondsBetweenNodes".into(),
            }]));
        }
        Ok(())
    }

    pub(super) fn refusals(&self, all: &[Objection]) -> Wait {
        let is_whole =
            self.view.members.iter().all(|it| it.state == State::Up && it.unseen_by.is_empty());
        let blocker = |it: &Objection| match it.code {
            Ground::Replicas | Ground::Voters if is_whole => {
                Blocker::StopNeedsChange { why: it.in_status() }
            }
            _ => Blocker::StopRefused { why: it.in_status() },
        };
        Wait::on(all.iter().map(blocker).collect::<Vec<_>>())
    }

    /// Fails if the roll could not run once the steps before it are done.
    pub fn foresee(&self) -> Result<(), Wait> {
        if let Some(why) = self.context.hosting().homes.values().find_map(|it| it.fixed_settings)
            && !self.context.rolls_out()
        {
            return Err(Wait::on([Blocker::StopNeedsChange { why: why.into() }]));
        } else if self.context.only_moves_schema() && self.context.input.journal.logins.is_none() {
            let why = "the run was approved under a former release, whose plan did not move the \
                       schema. Remove spec.approvedRunID, and approve the plan again";
            return Err(Wait::on([Blocker::StopNeedsChange { why: why.into() }]));
        }
        self.keeps_addresses()?;
        if self.is_stored
            && (!self.context.rolls_out() || self.record.turns.iter().any(Turn::is_touched))
        {
            return Ok(());
        }
        let raised = self.raised();
        let later = self.view_with(raised.as_ref());
        roll::preview(&self.record, later.as_ref().unwrap_or(self.view), &self.terms)
            .map(drop)
            .map_err(|all| self.refusals(&all))
    }

    /// Every stop checks this again, because an address may have been unknown before.
    fn keeps_addresses(&self) -> Result<(), Wait> {
        let context = self.context;
        let Some(changing) =
            addresses::changing(context.input).filter(|_| context.only_moves_schema())
        else {
            return Ok(());
        };
        let why = format!(
            "{changing}, which changes with an eviction. The schema's move to Raft would then \
             hang. First let each node broadcast the ClusterIP of its own Service: `kubectl \
             group0 explain scylladb/upgrade-kubernetes` has the steps"
        );
        Err(Wait::on([Blocker::StopNeedsChange { why }]))
    }

    /// Fails once a tool that still syncs has brought the key back. It would do so during each further restart.
    fn unsynced(&self) -> Result<(), Wait> {
        let context = self.context;
        let reverted = self.record.turns.iter().find_map(|turn| {
            let action = context.gossip_key().action(context.node(turn.host)?.clone());
            let file = context
                .inspection(turn.host)?
                .file()
                .filter(|it| context.gossip_key().is_in(it, self.view.reference))?;
            let is_synced = !file.shared.as_ref()?.is_suspended();
            (is_synced && context.input.journal.times_made(&action) > 0).then_some(action)
        });
        reverted.map_or(Ok(()), |it| Err(Wait::on([context.input.reverted(it)])))
    }

    /// Fails if an unready pod has the change, or would keep the next pod from being recreated.
    fn others_are_ready(&self, batch: &Batch) -> Result<(), Wait> {
        let context = self.context;
        let next = self.node(batch.first())?;
        let is_parallel = context.input.set_of(next.rack).is_ok_and(|set| set.parallel);
        let serves = batch.iter().any(|host| roll::process(self.view, *host).is_some());
        let is_cure = self.record.turns.iter().any(|it| it.is_suspect && batch.contains(&it.host));

        for host in self.view.members.iter().map(|it| it.host_id).filter(|it| !batch.contains(it)) {
            let Some((pod, why)) = context.node(host).zip(readiness::failure(context, host)) else {
                continue;
            };
            if serves && !is_parallel && pod.rack == next.rack && pod.ordinal < next.ordinal {
                return Err(refused(format!(
                    "with OrderedReady, Kubernetes would not recreate {next} while {pod} is not \
                     Ready: {why}. Remove that cause. If the change is the cure, delete {pod} once \
                     `kubectl group0 ok-to-stop {pod}` says yes"
                )));
            }
            let is_open = self.order().contains(&host);
            if !is_open && !is_cure && !context.is_rollback() {
                return Err(refused(format!(
                    "{pod} has the change, and is not Ready: {why}. Remove that cause, or commit a \
                     correction"
                )));
            }
        }
        Ok(())
    }

    /// Fails unless the pods and the spec permit the next action. The approval is asked for last.
    pub(super) fn permit_pods(&self, next: &Next) -> Result<(), Wait> {
        let (context, input) = (self.context, self.context.input);
        if !matches!(next, Next::Failed) && !input.spec.cancel {
            self.unsynced()?;
        }
        // The node of a pod that a drain has deleted still answers for a while.
        let is_leaving = |name| input.pod(name).is_none_or(|it| it.state != PodState::Running);
        if matches!(next, Next::Wait | Next::Failed | Next::Done)
            || self
                .record
                .in_stage(TurnStage::Restarting)
                .any(|it| context.node(it.host).is_some_and(is_leaving))
        {
            return Err(self.waiting());
        }
        permission::only_gossip_is_forced(context)?;
        if let Next::Refused(all) = next {
            return Err(self.objections(all));
        } else if let Some(pod) = input.observed.nodes.keys().find(|it| is_leaving(it))
            && !self.is_urgent()
        {
            return Err(refused(format!("the pod {pod} stops or starts")));
        }
        self.foresee()?;
        if let Next::Prepare(batch) | Next::Stop(batch) = next {
            self.others_are_ready(batch)?;
            self.approved(batch)?;
        }
        if self.is_urgent() {
            return Ok(());
        }
        self.keep_pace()?;
        permission::permit_roll(context)
    }

    pub(super) fn eviction(&self, batch: &Batch) -> Result<Action, Wait> {
        let node = self.node(batch.first())?.clone();
        let pod = self
            .context
            .input
            .pod(&node)
            .ok_or_else(|| refused(format!("{node} cannot be read")))?;
        // A repetition means the same pod, whatever the cache shows by now.
        let meant = self
            .record
            .turns
            .iter()
            .find(|it| batch.contains(&it.host))
            .and_then(|it| it.pod.as_ref());
        Ok(Action::Recreate { node, uid: meant.unwrap_or(&pod.uid).clone(), version: pod.version })
    }
}
