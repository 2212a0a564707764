//! Says whether a roll would lock users out. On gossip topology, logins read `system_auth`, which
//! has one replica by default.

use crate::{
    scylla::{
        cluster::{replication::USUAL_COPIES, view::View},
        coverage::Check,
        facts::{
            node::Migration,
            placement::{AUTH, Replication, WHOLE_CLUSTER},
        },
        stop_check::{StopCheck, verdict::StopCode},
        upgrade::context::{ActiveRoll, Context},
    },
    stored::request::Goal,
};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Whether the run must care for `system_auth` before this roll.
pub(crate) fn are_at_stake(context: Context<'_>, goal: Goal) -> bool {
    if !context.covers(Check::Logins) || !context.approval.may_replicate_auth(context, goal) {
        return false;
    }

    // The move takes the roles out of that keyspace.
    let follows_move = matches!(goal, Goal::Release(_)) && context.early_install().is_none();
    let is_ignored = context.request.ignored.iter().any(|keyspace| keyspace == AUTH);
    if follows_move || is_ignored {
        return false;
    }

    context.facts().any(|facts| facts.auth != Migration::Raft && facts.needs_login == Some(true))
}

/// Returns a higher replication, if a stop of this roll would lock users out although all nodes are
/// up. While that is unknown, the pre-stop check permits no stop.
pub(crate) fn needed_replication(context: Context<'_>, goal: Goal) -> Option<Replication> {
    let view = context.view?;
    let is_whole =
        view.members.iter().all(|member| member.failure.is_none() && member.unseen_by.is_empty());
    if !is_whole || !are_at_stake(context, goal) {
        return None;
    }

    // No data centre gets fewer replicas than it may have now.
    let Replication(present, _) = view.placement.ok()?.keyspaces.get(AUTH)?;
    let mut counts = present.clone();
    let wanted = counts.remove(WHOLE_CLUSTER).map_or(USUAL_COPIES, |count| count.max(USUAL_COPIES));
    for member in &view.members {
        let nodes = view.those(|other| other.data_center == member.data_center).len();
        let count = counts.entry(member.data_center.clone()).or_default();
        *count = wanted.min(nodes).max(*count);
    }
    if counts == *present {
        return None;
    }

    // Without any level of the clients, only the logins count.
    let stop_check = StopCheck { view, findings: &[], levels: &[], ignored: &[], allowed: &[] };
    let locks_out = |host: Uuid| {
        let reasons = stop_check.stop(&[host].into()).reasons;
        reasons.iter().any(|reason| reason.code == StopCode::Replicas)
    };
    let mut restarting =
        view.facts().filter(|facts| goal == Goal::Restart || goal.miss(facts).is_some());

    restarting.any(|facts| locks_out(facts.host_id)).then_some(Replication(counts, BTreeMap::new()))
}

/// Judges the cluster as it will be once `system_auth` has the replicas for this roll.
pub(crate) fn with_needed_replicas<T>(
    active: ActiveRoll<'_>,
    judge: impl FnOnce(&View<'_>) -> T,
) -> T {
    if let Some(replication) = needed_replication(active.context, active.job.goal)
        && let Ok(placement) = active.view.placement
        && let Some(view) = View::of(active.view.cluster_facts)
    {
        let mut placement = placement.clone();
        placement.keyspaces.insert(AUTH.into(), replication);
        return judge(&view.with_placement(Ok(&placement)));
    }

    judge(active.view)
}
