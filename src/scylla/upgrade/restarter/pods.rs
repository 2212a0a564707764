//! Restarts plain pods: the operator evicts one at a time, which the disruption budget can
//! still refuse.

use super::{Restarter, preparation, restarts_first};
use crate::{
    observation::{NodeName, PodState},
    plan::finding::Code,
    scylla::{
        facts::node::Facts,
        observation::addresses,
        release::Release,
        upgrade::{
            checks::{
                effect, logins, progress, readiness, space,
                stop::{self, Cleared},
            },
            context::{ActiveRoll, Context, approval::Subject},
            reason::{
                PendingReason,
                pod::{PodReason, SetupReason},
                wait::Wait,
            },
            roll::{self, Batch, Next, options::RollOptions},
        },
    },
    stored::{
        journal::{Action, AuthVeto, MaintenanceTask, TurnStage},
        request::{Goal, Target},
    },
};
use k8s_openapi::jiff::SignedDuration;
use uuid::Uuid;

/// A server closes its CQL port within this time of its eviction, also after a `preStop` hook that
/// waits for load balancers.
const SIGNAL_WITHIN: SignedDuration = SignedDuration::from_mins(1);

/// Returns the new release, if these are the last pods that lack it, or the last with the oldest one.
pub(crate) fn final_release(context: Context<'_>, batch: &Batch) -> Option<Target> {
    if let Some(of_others) = release_of_others(context, batch) {
        return Some(context.request.target.unwrap_or(of_others));
    }

    let target = context.request.target?;
    let has_target = |facts: &Facts| {
        facts.version.parse().is_ok_and(|release| target.is(release) || release > target.release())
    };

    // An unresponsive node may have the new release, so it keeps no rollback open.
    let mut others = context.facts().filter(|facts| !batch.contains(&facts.host_id));
    others.all(has_target).then_some(target)
}

/// Returns the release of all other nodes, if that is newer, and no tag keeps these pods on theirs.
fn release_of_others(context: Context<'_>, batch: &Batch) -> Option<Target> {
    let host = *batch.first()?;
    let own = roll::release(context.view?, host)?;
    if context.instance(host)?.image.next_target() == Some(own.into()) {
        return None;
    }

    let others = context.facts().filter(|facts| !batch.contains(&facts.host_id));
    let oldest = others.filter_map(|facts| facts.version.parse::<Release>().ok()).min()?;
    (oldest > own).then(|| oldest.into())
}

/// Fails if these pods would end the rollback without an approval.
pub(super) fn approve_last(context: Context<'_>, batch: &Batch) -> Result<(), Wait> {
    match final_release(context, batch) {
        Some(target) => context.approve(Subject::LastNode(target)),
        None => Ok(()),
    }
}

pub(super) struct Eviction;

impl Restarter for Eviction {
    fn arrange(&self, active: ActiveRoll<'_>, options: &mut RollOptions) {
        let context = active.context;

        let waiting = active.roll.turns.iter().filter(|turn| turn.awaits_stop());
        let mut unready: Vec<_> = waiting.map(|turn| turn.host).collect();
        unready.retain(|host| readiness::failure(context, *host).is_some());
        unready.sort_by_key(|host| context.node(*host));
        options.preference.unready = unready;

        options.restarts_first = restarts_first::in_pods(ActiveRoll { options, ..active });

        let (exposed, newer) = (with_present_file(active), on_newer_release(active));
        if newer.is_empty() {
            options.order.clear();
            options.preference.exposed = exposed;
        } else {
            // The restart of these pods changes neither their file nor their release.
            let has_all = |host: &Uuid| has_target_release(active, *host);
            options.order = exposed
                .iter()
                .copied()
                .filter(has_all)
                .chain(newer)
                .chain(exposed.clone())
                .collect();
        }

        // A pod that has never joined gives no answer before the fix of an earlier one.
        let is_excused = |name: &NodeName| {
            context.input.node(name).is_some() || readiness::awaits_predecessor(context, name)
        };
        if active.view.members.iter().all(|member| member.failure.is_none())
            && context.all_nodes().iter().all(is_excused)
        {
            options.allowed.push(Code::NoAnswer);
        }

        // The template itself lifts the key, so no file needs a change.
        if active.job.goal.lifts_gossip() && fixed_settings(context).is_some() {
            options.prepares = false;
        }
    }

    fn foresee(&self, active: ActiveRoll<'_>) -> Result<(), Wait> {
        // Every stop checks the set-up again, because an address may have been unknown before.
        if let Some(fault) = setup_fault(active) {
            return Err(Wait::on(fault));
        }

        // The roll of a commit is stored before its first check.
        let is_previewed =
            active.is_stored() && (active.job.goal.lifts_gossip() || active.roll.is_touched());
        if is_previewed {
            return Ok(());
        }

        match logins::with_needed_replicas(active, |view| {
            roll::preview(active.roll, view, active.options)
        }) {
            Ok(_) => Ok(()),
            Err(reasons) => Err(stop::refusal(active.view, reasons)),
        }
    }

    fn next(&self, active: ActiveRoll<'_>) -> Result<Action, Wait> {
        let context = active.context;
        let next = roll::next(active.roll, active.view, active.options);

        if next != Next::Failed && !context.input.request.is_cancelled {
            require_suspended_sync(active)?;
        }

        if let Next::Stop(batch) = &next
            && has_missed_signal(active)
        {
            return evict(active, batch);
        }

        if next != Next::Failed
            && let Some((host, deadlock)) = readiness::deadlock(active)
        {
            approve_last(context, &[host].into())?;
            return Err(Wait::refused(deadlock));
        }

        // The node of a deleted pod still answers for a while.
        let evicted = context.nodes(active.roll.hosts_in(TurnStage::Restarting));
        let awaits_pod = evicted.iter().any(|name| is_in_transit(context, name))
            && !roll::fixes_node_that_is_down(active.view, active.options);
        if awaits_pod || matches!(next, Next::Wait | Next::Failed | Next::Done) {
            return Err(progress::wait(active));
        }

        context.approval.preconditions(context)?;
        if let Some(host) = awaited_by_drain(active) {
            return prepare(active, &[host].into());
        }
        if let Next::Prepare(batch) | Next::Stop(batch) = &next {
            permit(active, batch)?;
        }

        match stop::clear(active, next)? {
            Cleared::Prepare(batch) => prepare(active, &batch),
            Cleared::Stop(batch) => evict(active, &batch),
        }
    }
}

/// Returns a host whose pod a drain is about to evict while the run waits. With its snapshot, the pod may get
/// the new release from that drain.
fn awaited_by_drain(active: ActiveRoll<'_>) -> Option<Uuid> {
    let context = active.context;
    let yields = context.input.state.rollout.as_ref()?.yields_to_drains(context.now());
    if !yields || !active.job.installs() || context.input.request.is_cancelled {
        return None;
    }

    let is_cordoned = |host: Uuid| {
        let layout =
            context.node(host).and_then(|pod| context.inventory().layouts()?.pods.get(pod));
        layout.and_then(|layout| layout.storage.as_ref()).is_some_and(|storage| storage.is_cordoned)
    };
    let mut waiting = active.roll.hosts_in(TurnStage::Waiting).into_iter();
    waiting.find(|host| active.serves(*host) && is_cordoned(*host))
}

/// Returns the hosts that are ahead of the others. They show at no further cost which release the
/// template brings, and the pods of the oldest release keep the rollback open to the end.
fn on_newer_release(active: ActiveRoll<'_>) -> Vec<Uuid> {
    let oldest = active.context.releases().min();
    active.roll.hosts().filter(|host| roll::release(active.view, *host) > oldest).collect()
}

fn has_target_release(active: ActiveRoll<'_>, host: Uuid) -> bool {
    match active.job.goal {
        Goal::Release(target) => roll::release(active.view, host).is_some_and(|own| target.is(own)),
        _ => true,
    }
}

/// Returns the hosts that may have the present file, if others lack it. A rollback begins with the
/// failed pod instead.
fn with_present_file(active: ActiveRoll<'_>) -> Batch {
    let context = active.context;
    let Some(rollout) = &context.input.state.rollout else {
        return Batch::new();
    };
    if context.is_rollback() {
        return Batch::new();
    }

    let may_have_file =
        |host: &Uuid| context.node(*host).is_some_and(|pod| rollout.may_have_file(pod));
    let (hosts, others): (Batch, Batch) = active.roll.hosts().partition(may_have_file);

    if others.is_empty() { Batch::new() } else { hosts }
}

/// Whether a node still serves long after its pod has begun to end. A repeated eviction drains it.
fn has_missed_signal(active: ActiveRoll<'_>) -> bool {
    active.roll.in_stage(TurnStage::Restarting).any(|turn| {
        let pod = active.context.pod(turn.host);
        pod.is_some_and(|pod| pod.state == PodState::Ending && turn.pod.as_ref() == Some(&pod.uid))
            && turn.requested_at.is_some_and(|at| active.view.age(at) >= SIGNAL_WITHIN)
    })
}

fn fixed_settings(context: Context<'_>) -> Option<&'static str> {
    context.inventory().each_instance().find_map(|instance| instance.fixed_settings)
}

/// Says why the nodes would return with the key that keeps gossip.
fn kept_gossip_key(context: Context<'_>) -> Option<SetupReason> {
    let key = context.gossip_key();
    let holders = || context.facts().filter(|facts| key.holds(facts));

    if holders().any(|facts| context.gossip_argument(facts) == Some(true)) {
        return Some(SetupReason::GossipArgument(key));
    }

    let cause = fixed_settings(context)?;
    let keeps_key = holders().any(|facts| !context.drops_gossip_key(facts));
    keeps_key.then_some(SetupReason::FixedSettings(cause, key))
}

/// A pod that cannot be read may be gone.
fn is_in_transit(context: Context<'_>, name: &NodeName) -> bool {
    context.input.pod(name).is_none_or(|pod| pod.state != PodState::Running)
}

fn setup_fault(active: ActiveRoll<'_>) -> Option<SetupReason> {
    let ActiveRoll { context, job, .. } = active;

    if job.goal.lifts_gossip()
        && let Some(fault) = kept_gossip_key(context)
    {
        return Some(fault);
    }
    if job.goal != Goal::WithRaftSchema {
        return None;
    }

    // The release that lacked the steps for system_auth also lacked this move.
    if context.run.auth.veto == Some(AuthVeto::FormerPlan) {
        return Some(SetupReason::FormerPlan);
    }

    addresses::changing(context.input).map(SetupReason::ChangingAddresses)
}

/// Fails once a tool that still syncs has brought the gossip key back. It would do so during each
/// further restart.
fn require_suspended_sync(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let context = active.context;
    let key = context.gossip_key();

    for host in active.roll.hosts() {
        let (Some(node), Some(file)) = (context.node(host), context.file(host)) else {
            continue;
        };

        let action = key.action(node.clone());
        let is_synced = file.shared.as_ref().is_some_and(|shared| !shared.is_suspended());
        let has_returned =
            key.is_in(file, active.view.reference) && context.input.state.times_made(&action) > 0;
        if is_synced && has_returned {
            return Err(Wait::on(context.input.reverted(action)));
        }
    }

    Ok(())
}

/// Fails unless the other pods and the spec permit the change of this one. The approval is asked
/// for last.
fn permit(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let context = active.context;

    readiness::of_others(active, batch)?;

    // A pod that cannot start has no node that a stop could disturb.
    let is_moving = |name: &NodeName| {
        is_in_transit(context, name)
            && !readiness::has_failed(context, name)
            && !readiness::awaits_predecessor(context, name)
    };
    if !active.revives_node()
        && let Some(pod) = context.all_nodes().into_iter().find(is_moving)
    {
        return Err(Wait::held(PodReason::InTransit(pod)));
    }
    Eviction.foresee(active)?;
    approve_last(context, batch)?;

    // A failed pod waits neither for the pacing nor for the window.
    if active.revives_node() {
        return Ok(());
    }

    let last_stop =
        active.roll.in_stage(TurnStage::Done).filter_map(|turn| turn.requested_at).max();
    if last_stop
        .is_some_and(|at| context.now().duration_since(at).abs() < context.request.between_stops)
    {
        return Err(Wait::on(PendingReason::Pacing));
    }

    context.approve(Subject::Restart)
}

fn prepare(active: ActiveRoll<'_>, batch: &Batch) -> Result<Action, Wait> {
    let ActiveRoll { context, job, .. } = active;
    let (host, node) = context.first_of(batch)?;

    let action = if job.goal.lifts_gossip() {
        context.gossip_key().action(node.clone())
    } else {
        let mut work = preparation::of(active, host)?;
        if work.snapshot {
            space::require_room(active)?;
            work.replaced_tags = space::replaced_tags(context, job);
        }
        Action::Maintain { node: node.clone(), task: MaintenanceTask::Prepare(work.into()) }
    };

    // A person may have made a contested change since.
    if effect::is_reverted(context, job, host) { context.uncontested(action) } else { Ok(action) }
}

fn evict(active: ActiveRoll<'_>, batch: &Batch) -> Result<Action, Wait> {
    let (host, node) = active.context.first_of(batch)?;
    let Some(pod) = active.context.input.pod(node) else {
        return Err(Wait::held(PodReason::Unreadable(node.clone())));
    };

    // An earlier node may have restarted again. A move then waits for it, also with a repetition.
    let is_another_away = active.roll.in_stage(TurnStage::Restarting).any(|turn| turn.host != host);
    if is_another_away && !active.context.input.state.rolls_out() {
        return Err(progress::wait(active));
    }

    // A repetition means the same pod, whatever the cache shows by now.
    let turn = active.roll.turns.iter().find(|turn| turn.host == host);
    let uid = turn.and_then(|turn| turn.pod.as_ref()).unwrap_or(&pod.uid);

    Ok(Action::Recreate { node: node.clone(), uid: uid.clone(), version: pod.version })
}
