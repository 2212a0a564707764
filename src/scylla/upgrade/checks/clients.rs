//! Gives the [`canary`] the counts of a run, and turns its verdict into the waits and faults of a
//! roll.

use crate::{
    plan::details::Needs,
    scylla::{
        canary::{self, Count, Pace, Role},
        cluster::{members::Member, view::View},
        coverage::Check,
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{CheckReason, PendingReason, returning::ReturnReason, wait::Wait},
            roll::{Batch, HaltReason},
        },
    },
    stored::{
        journal::{Canary, ClientPresence, RunState, Turn, TurnStage, canary::Verdict},
        request::Risk,
        traffic::Traffic,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeMap, time::Duration};
use uuid::Uuid;

/// The length of the first count, and that of a second one after only a few requests.
const FIRST_PROBE: Duration = Duration::from_secs(2);
const SECOND_PROBE: Duration = Duration::from_secs(10);
const ENOUGH_REQUESTS: u64 = 100;

pub(crate) fn are_wanted(context: Context<'_>) -> bool {
    context.covers(Check::Clients) && !context.is_rollback() && !context.request.bake_time.is_zero()
}

/// A roll that has begun with clients stays watched, also if they have all gone.
pub(crate) fn are_watched(active: ActiveRoll<'_>) -> bool {
    if !are_wanted(active.context) {
        return false;
    }

    if has_begun(active) {
        active.job.canary.has_baseline() || is_baseline_late(active)
    } else {
        active.context.run.clients == ClientPresence::Present
    }
}

/// Whether the counts go into the baseline although the roll has begun. The changed nodes are then
/// compared with the others.
fn is_baseline_late(active: ActiveRoll<'_>) -> bool {
    let ActiveRoll { context, job, roll, .. } = active;

    let is_due = !job.canary.has_baseline() && context.run.clients == ClientPresence::Present;
    (is_due || job.canary.is_late) && has_begun(active) && !roll.has(TurnStage::Restarting)
}

/// Older releases count only requests, which include the heartbeats of drivers.
fn statements(traffic: &Traffic) -> u64 {
    traffic.statements.unwrap_or(traffic.requests)
}

fn has_counts(context: Context<'_>) -> bool {
    context.inventory().names().any(|name| context.inventory().traffic(name).is_some())
}

/// Records whether the cluster has clients, unless that is known.
pub(crate) fn record_probe(context: Context<'_>, view: &View<'_>, run: &mut RunState) {
    if !has_counts(context) || run.clients == ClientPresence::Present {
        return;
    }
    if run.clients == ClientPresence::Idle {
        if !context.request.requires_clients {
            return;
        }
        run.probe.clear();
    }

    let is_first = run.probe.is_empty();
    let mut failure = None;
    for member in &view.members {
        match context.traffic(member.host_id) {
            Some(Ok(traffic)) => {
                let count =
                    Traffic { requests: statements(traffic), statements: None, ..traffic.clone() };
                run.probe.entry(member.host_id).or_default().add(&count);
            }
            Some(Err(error)) => failure = Some(error),
            None => {}
        }
    }

    let Some(millis) = run.probe.values().map(|traffic| traffic.millis).max() else {
        run.clients = match failure {
            Some(error) => {
                ClientPresence::Unreadable(format!("the metrics of no node can be read ({error})"))
            }
            None => ClientPresence::Uncounted,
        };
        return;
    };

    let count = run.probe.values().map(statements).fold(0, u64::saturating_add);
    run.clients = if is_first && (1..ENOUGH_REQUESTS).contains(&count) {
        ClientPresence::Uncounted
    } else if count.saturating_mul(60_000) > canary::PER_MINUTE_MIN * millis {
        ClientPresence::Present
    } else {
        ClientPresence::Idle
    };
}

/// Returns the watch with the counts of this observation, and with the user's consent to the last
/// halt.
pub(crate) fn counted_canary(active: ActiveRoll<'_>) -> Canary {
    let context = active.context;

    let mut canary = active.job.canary.clone();
    if context.accepts(Risk::ClientErrors) && canary.bake_time.is_none() {
        canary.accept();
    }

    canary.is_late = is_baseline_late(active);
    if has_counts(context)
        && are_watched(active)
        && active.roll.hosts().all(|host| active.serves(host))
    {
        if has_begun(active) && !canary.is_late {
            canary.add(&counts(active), pace(active), context.now());
        } else {
            canary.add_baseline(&counts(active), pace(active), context.now());
        }
    }

    canary
}

/// Whether this host has restarted since this roll, or one that it corrects, has prepared it.
fn has_restarted(active: ActiveRoll<'_>, host: Uuid) -> bool {
    active.job.former.get(&host).is_some_and(|former| former.process != active.process(host))
}

fn has_begun(active: ActiveRoll<'_>) -> bool {
    active.roll.is_touched() || active.job.former.keys().any(|host| has_restarted(active, *host))
}

fn role(active: ActiveRoll<'_>, host: Uuid) -> Role {
    let has_change = has_restarted(active, host) || active.job.early.contains(&host);

    match active.roll.turns.iter().find(|turn| turn.host == host) {
        Some(turn) if turn.stage == TurnStage::Restarting => Role::Baking,
        Some(turn) if turn.stage == TurnStage::Done || turn.was_stopped() => Role::Changed,
        Some(turn) if has_change || turn.is_suspect => Role::Stale,
        None if has_change => Role::Changed,
        _ => Role::Untouched,
    }
}

/// Returns the hosts that have an earlier form of the change, and still get their turn.
pub(crate) fn stale(active: ActiveRoll<'_>) -> Batch {
    active.roll.hosts().filter(|host| role(active, *host) == Role::Stale).collect()
}

/// Returns the hosts with a fair part of the traffic: a tenth of the busiest, in a data centre with
/// a tenth of the busiest.
pub(crate) fn busy(active: ActiveRoll<'_>) -> Batch {
    if !are_watched(active) {
        return Batch::new();
    }

    // A node without metrics could not show harm, so it is a poor first choice, like an idle one.
    let probe = &active.context.run.probe;
    let load = |member: &Member| probe.get(&member.host_id).map_or(0, statements);

    let mut data_centers = BTreeMap::<_, u64>::new();
    for member in &active.view.members {
        *data_centers.entry(&member.data_center).or_default() += load(member);
    }
    let busiest_data_center = data_centers.values().copied().fold(0, u64::max);
    let busiest_node = probe.values().map(statements).fold(0, u64::max);

    let members = active.view.those(|member| {
        load(member) > busiest_node / 10
            && data_centers[&member.data_center] > busiest_data_center / 10
    });
    members.iter().map(|member| member.host_id).collect()
}

fn counts(active: ActiveRoll<'_>) -> Vec<Count<'_>> {
    let traffic = |host| active.context.traffic(host)?.as_ref().ok();
    let serving = active.view.members.iter().filter(|member| member.failure.is_none());

    serving
        .map(|member| Count {
            host: member.host_id,
            name: &member.node,
            data_center: &member.data_center,
            process: active.process(member.host_id),
            role: role(active, member.host_id),
            traffic: traffic(member.host_id),
        })
        .collect()
}

fn pace(active: ActiveRoll<'_>) -> Pace {
    let outage = active
        .roll
        .in_stage(TurnStage::Restarting)
        .filter_map(|turn| Some(turn.back_at?.duration_since(turn.requested_at?)))
        .fold(SignedDuration::ZERO, Ord::max);

    Pace { canary: active.context.request.bake_time, outage }
}

fn verdict(active: ActiveRoll<'_>) -> Option<&Verdict> {
    active.job.canary.verdict(&counts(active), active.context.now())
}

fn request_count(active: ActiveRoll<'_>, needs: &mut Needs) {
    let counts = counts(active);
    let length = active.job.canary.next_count(&counts, pace(active), active.context.now());
    needs.traffic = Some(length.unsigned_abs());

    // The latency is read once for the baseline, and once for each node in its bake time.
    if verdict(active).is_none() {
        let is_baseline = !has_begun(active) || is_baseline_late(active);
        let timed = counts.iter().filter(|count| is_baseline || count.role == Role::Baking);
        needs.latencies = active.context.nodes(timed.map(|count| count.host));
    }
}

/// Asks for a count if the restarted nodes are back, and their bake time draws to its end.
pub(crate) fn count_if_due(active: ActiveRoll<'_>, needs: &mut Needs) {
    if !are_watched(active) || !active.roll.has(TurnStage::Restarting) {
        return;
    }

    let mut baked = SignedDuration::MAX;
    for turn in active.roll.in_stage(TurnStage::Restarting) {
        let Some(back_at) = turn.back_at else {
            return;
        };
        baked = baked.min(active.view.age(back_at).abs());
    }

    let left = active.options.pause - baked;
    let is_open = left.is_positive() || verdict(active) != Some(&Verdict::Pass);
    if is_open && left <= active.context.request.bake_time {
        request_count(active, needs);
    }
}

/// Fails until it is known whether the cluster has clients.
fn require_probe(context: Context<'_>) -> Result<(), Wait> {
    if !are_wanted(context) || context.run.clients != ClientPresence::Uncounted {
        return Ok(());
    }

    let mut wait = Wait::inspecting(context.all_nodes());
    wait.needs.traffic =
        Some(if context.run.probe.is_empty() { FIRST_PROBE } else { SECOND_PROBE });
    Err(wait)
}

/// Also fails while the metrics cannot be read, unless the user accepts a run that no client watches.
pub(crate) fn require_metrics(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let context = active.context;

    // A command that continues a roll needs no second consent. Its plan names the gap.
    let is_continued = context.approval.shows_gaps() && active.roll.is_touched();
    if are_wanted(context)
        && !is_continued
        && !context.accepts(Risk::Unwatched)
        && let ClientPresence::Unreadable(error) = &context.run.clients
    {
        let mut wait = Wait::refused(CheckReason::UnreadableMetrics(error.clone()));
        wait.needs.traffic = Some(FIRST_PROBE);
        return Err(wait);
    }

    require_probe(context)
}

/// Fails unless the clients permit the change of these hosts now.
pub(crate) fn permit(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    // A correction may be what the clients need. But once a node has it, they can judge it there.
    let is_anywhere =
        active.view.members.iter().any(|member| role(active, member.host_id) == Role::Changed);
    let is_correction = has_begun(active) && batch.is_subset(&stale(active)) && !is_anywhere;
    if !is_correction && are_watched(active) {
        require_pass(active)?;
    }

    require_test(active)
}

fn require_pass(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let mut wait = match verdict(active) {
        Some(Verdict::Pass) => return Ok(()),
        Some(Verdict::Fail(harm)) => Wait::refused(CheckReason::ClientErrors(harm.clone())),
        Some(Verdict::Wait(why)) => match active.job.canary.distress() {
            Some(failed) => Wait::on(PendingReason::FailingClients(failed)),
            None => Wait::on(PendingReason::ClientVerdict(why.clone())),
        },
        None => Wait::on(PendingReason::ClientCount),
    };
    request_count(active, &mut wait.needs);

    Err(wait)
}

/// Fails if the user demands clients, and a node has the change although none was counted.
fn require_test(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let ActiveRoll { context, job, roll, .. } = active;

    let has_changed_node = roll.has(TurnStage::Done) || !job.early.is_empty();
    let is_counted = are_wanted(context) && job.canary.has_baseline();
    if !context.request.requires_clients
        || context.accepts(Risk::Unwatched)
        || !has_changed_node
        || is_counted
    {
        return Ok(());
    }

    let mut wait = Wait::held(CheckReason::Unwatched);
    if are_wanted(context) {
        wait.needs.traffic = Some(SECOND_PROBE);
    }
    Err(wait)
}

/// Returns what the clients must still show of this node. Harm counts against the nodes that were
/// changed last.
pub(crate) fn judge(
    active: ActiveRoll<'_>,
    turn: &Turn,
) -> Result<Option<ReturnReason>, HaltReason> {
    let is_latest = turn.stage == TurnStage::Restarting
        || active.roll.turns.iter().all(|other| other.requested_at <= turn.requested_at);
    if !is_latest || !are_watched(active) {
        return Ok(None);
    }

    match verdict(active) {
        Some(Verdict::Pass) => Ok(None),
        Some(Verdict::Fail(harm)) => {
            Err(HaltReason { why: harm.clone(), alarm: Some(Risk::ClientErrors) })
        }
        Some(Verdict::Wait(why)) => Ok(Some(ReturnReason::ClientVerdict(why.clone()))),
        None => Ok(Some(ReturnReason::ClientCount)),
    }
}
