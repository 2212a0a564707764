//! The supervisor of servers in pods: the kubelet, and the controller of their StatefulSet.

use crate::{
    observation::{Image, Pod, PodState, Set},
    plan::blocker::Blocker,
    scylla::{
        input::PlanInput,
        request::{Goal, Risk, Target},
        upgrade::{
            checks::{effect, readiness},
            context::{ActiveRoll, Context, contract::Supervisor},
            reason::{HaltRemedy, Pending, ReleaseChange, wait::Wait},
            roll::{self, Effect, Fault},
        },
    },
    stored::journal::{Action, MaintenanceTask, Turn, TurnStage},
};
use uuid::Uuid;

pub(crate) struct Kubelet;

impl Supervisor for Kubelet {
    fn pod<'a>(&self, context: Context<'a>, host: Uuid) -> Option<&'a Pod> {
        context.input.pod(context.node(host)?)
    }

    fn disruptions(&self, context: Context<'_>) -> Vec<Blocker> {
        let input = context.input;
        let Some(racks) = input.racks() else { return Vec::new() };
        let mut blockers = Vec::from_iter(racks.scaled_to_zero(context.cluster_size()));

        for rack in 0..racks.len() {
            blockers
                .extend(racks.get(rack).and_then(|set| require_rolled_out(input, rack, set)).err());
        }

        for set in input.known_sets() {
            if let Some(remedy) = set.replaces_nodes.clone() {
                blockers.push(Blocker::NodesReplaced { set: set.name.clone(), remedy });
            }
        }

        blockers
    }

    fn repair_auth(&self, context: Context<'_>) -> Result<Action, Wait> {
        // A pod that cannot be read may run. If it does not, the repair fails, and is repeated.
        for name in context.all_nodes() {
            if context.input.pod(&name).is_some_and(|pod| pod.state != PodState::Running) {
                return Err(Wait::on(Pending::PodForRepair(name)));
            }
        }

        // The repair needs no login, and must stay the same action while it runs.
        let node = context.all_nodes().pop_first().ok_or_else(Wait::default)?;
        Ok(Action::Maintain { node, task: MaintenanceTask::RepairLogins })
    }

    fn release_fault(&self, active: ActiveRoll<'_>, turn: &Turn) -> Option<Fault> {
        if turn.stage != TurnStage::Restarting {
            return None;
        }

        let ReleaseChange { expected, running } = moved_tag(active, turn)?;
        let why = format!("its restart has changed its release from {expected} to {running}");

        Some(Fault { why, alarm: None })
    }

    fn remedy(&self, active: ActiveRoll<'_>, turn: &Turn) -> HaltRemedy {
        let context = active.context;
        if let Some(change) = moved_tag(active, turn) {
            return HaltRemedy::PinTag(change);
        }
        if context.node(turn.host).is_some_and(|pod| readiness::is_emptied(context, pod)) {
            return HaltRemedy::Replace;
        }
        if context.instance(turn.host).is_some_and(|instance| instance.is_managed) {
            return HaltRemedy::DeletePod;
        }

        if turn.was_unwell && turn.alarm != Some(Risk::ClientErrors) {
            return HaltRemedy::Fix;
        }

        let is_commit = !active.job.goal.lifts_gossip() && !context.is_rollback();
        if is_commit && context.run.point_of_no_return_at.is_none() {
            HaltRemedy::Revert
        } else {
            HaltRemedy::Correct
        }
    }

    /// The person deletes a pod that has raised an alarm. Any other halt ends with its cause.
    fn retry(&self, active: ActiveRoll<'_>, turn: &mut Turn) {
        let context = active.context;
        let Some(pod) = self.pod(context, turn.host) else {
            return;
        };
        if moved_tag(active, turn).is_some() {
            return;
        }

        if turn.alarm.is_some() {
            let failed_pod = turn.failed_pod.get_or_insert_with(|| pod.uid.clone());
            if *failed_pod == pod.uid {
                return;
            }
        }
        if pod.state != PodState::Running {
            return;
        }

        if turn.pod.as_ref() == Some(&pod.uid) {
            // Its server has crashed while the budget held the eviction back.
            turn.reset();
        } else if active.serves(turn.host)
            && matches!(effect::of(active, turn), Effect { miss: None, is_unread: false, .. })
            && readiness::failure(context, turn.host).is_none()
        {
            turn.watch_again(context.now());
        }
    }
}

/// Fails if the StatefulSet could recreate an outdated pod at any time.
fn require_rolled_out(input: &PlanInput<'_>, rack: usize, set: &Set) -> Result<(), Blocker> {
    // Only the operator restarts these.
    if set.on_delete && input.enabled_rollout().is_some() {
        return Ok(());
    }

    let mut names = input.inventory.names().filter(|name| name.rack == rack);
    let is_current =
        |name| input.pod(name).is_some_and(|pod| pod.template_hash == set.template_hash);
    if set.settled && names.all(is_current) {
        Ok(())
    } else {
        Err(Blocker::RollUnderWay { set: set.name.clone() })
    }
}

/// Finds a release that neither the job nor the pod's image names.
fn moved_tag(active: ActiveRoll<'_>, turn: &Turn) -> Option<ReleaseChange> {
    let ActiveRoll { context, view, job, .. } = active;

    // The process that is to stop may still answer, and its restart may be the cure.
    if active.process(turn.host) == turn.process {
        return None;
    }

    let running = roll::release(view, turn.host)?;
    let tag = context.instance(turn.host).and_then(|instance| instance.image.target());
    if job.installs() || tag.is_some_and(|tag| tag.release() == running) {
        return None;
    }

    // The peers still show the former release after a further commit, or the pod's deletion.
    let oldest = context.releases().min()?;
    if oldest < running {
        return Some(ReleaseChange { expected: oldest, running });
    }

    // A new image may lead back to the release of the peers.
    let changes_image = job.goal == Goal::Restart && job.former_release.is_some();
    if changes_image { None } else { effect::changed_release(active, turn) }
}

impl Image {
    /// Returns the release that the pod's image names.
    pub(crate) fn target(&self) -> Option<Target> {
        self.release.as_ref()?.parse().ok()
    }

    /// The same for its successor.
    pub(crate) fn next_target(&self) -> Option<Target> {
        self.next_release.as_ref()?.parse().ok()
    }
}
