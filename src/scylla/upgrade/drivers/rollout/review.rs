//! Refuses a commit from which a pod is known not to return. The rules are those of machines.

use super::{
    drift::{Drift, ImageChange},
    owner, reports,
};
use crate::{
    scylla::{
        cluster::{downgrade::Downgrade, members::Member, view::View},
        facts::node::Migration,
        release::Release,
        upgrade::{
            context::Context,
            reason::{
                PendingReason,
                pod::{CommitReason, SetupReason, Spread, Undo},
                wait::Wait,
            },
            roll,
        },
    },
    stored::{journal::RolloutHistory, request::Risk},
};

/// Fails if Kubernetes or scylla-operator would spread a change without asking.
pub(crate) fn setup(context: Context<'_>, drift: &Drift) -> Result<(), Wait> {
    if drift.is_managed {
        let has_gate =
            context.inventory().each_instance().any(|instance| instance.is_admitted.is_some());
        return if has_gate { Ok(()) } else { Err(Wait::on(SetupReason::NoReadinessGate)) };
    }

    if let Some(set) = context.input.known_sets().find(|set| !set.on_delete) {
        return Err(Wait::on(SetupReason::NotOnDelete {
            namespace: context.inventory().namespace().into(),
            set: set.name.clone(),
        }));
    }

    Ok(())
}

/// Fails until the StatefulSets have the commit that the spec names.
pub(crate) fn require_revision(context: Context<'_>) -> Result<(), Wait> {
    let field = context.input.enabled_rollout();
    let Some(wanted) = field.and_then(|field| field.revision.as_ref()) else {
        return Ok(());
    };

    let layouts = context.inventory().layouts().into_iter().flat_map(|all| all.pods.values());
    let mut templates = layouts.filter_map(|layout| layout.next.as_ref().ok());
    if templates.all(|template| template.revision.as_ref() == Some(wanted)) {
        return Ok(());
    }

    Err(Wait::on(PendingReason::Revision(wanted.clone())))
}

/// Whether the running release has a move to Raft left.
pub(crate) fn has_move_left(context: Context<'_>) -> bool {
    let lacks_group =
        context.facts().any(|facts| facts.is_raft_optional() && facts.schema != Migration::Raft);
    lacks_group || context.has_metadata_on_gossip() || context.lacks_schema_version()
}

/// Whether the wanted image has a later series than all nodes.
pub(crate) fn is_new_series(context: Context<'_>, drift: &Drift) -> bool {
    match drift.image {
        ImageChange::To(target) => {
            context.releases().all(|release| release.series() < target.series)
        }
        ImageChange::Same | ImageChange::ToUnknown => false,
    }
}

/// A node that is down keeps the rollback open, if it has never had a later release.
pub(crate) fn oldest_release(context: Context<'_>, history: &RolloutHistory) -> Option<Release> {
    let recorded = history.loaded.values().filter_map(|pod| pod.release.as_ref()?.parse().ok());
    context.releases().chain(recorded).min()
}

/// Says why the pods must not get the wanted image.
pub(crate) fn image_fault(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
) -> Option<CommitReason> {
    let oldest = oldest_release(context, history)?;
    let target = match drift.image {
        ImageChange::Same => return None,
        ImageChange::ToUnknown => return Some(CommitReason::UnknownRelease),
        ImageChange::To(target) => target,
    };

    let former_features = history.features.get(&target.to_string()).copied();
    if let Some(downgrade) = Downgrade::of(target, oldest, former_features, context.view?) {
        let has_consent = downgrade.is_open_to_consent() && context.accepts(Risk::EarlierPatch);
        return (!has_consent).then_some(CommitReason::Downgrade { target, oldest, downgrade });
    }
    if let Some(why) = target.needs_consent(oldest) {
        if !context.accepts(Risk::NewerRelease) {
            return Some(CommitReason::NewerRelease(why));
        }
    } else if let Some(missing_path) = target.missing_path(oldest) {
        let releases = missing_path.releases.unwrap_or_else(|| oldest.to_string());
        return Some(CommitReason::NoUpgradePath { why: missing_path.text, releases });
    }
    if target.rollback_restores_tables(oldest) && !context.accepts(Risk::NoRollback) {
        return Some(CommitReason::RollbackNeedsTables(target));
    }

    // The former release of a revert has started before.
    if drift.wanted == history.former || context.accepts(Risk::RiskySetting) {
        return None;
    }

    let mut starts = context.view?.starts().filter(|(_, start)| !target.is(start.release));
    let violation =
        starts.find_map(|(_, start)| start.with_release(Some(target)).violations().pop())?;
    Some(CommitReason::RefusedStart(target, violation))
}

/// Says why the present change may reach no further pod.
pub(crate) fn fault(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    history: &RolloutHistory,
) -> Option<CommitReason> {
    if let Some(fault) = image_fault(context, drift, history) {
        return Some(with_spread(context, drift, fault));
    }
    if context.input.request.is_cancelled {
        return Some(CommitReason::Cancelled);
    }
    if let Some(member) = member_without_pod(context, view) {
        return Some(CommitReason::MemberWithoutPod(member.node.clone()));
    }

    // scylla-operator has begun, and knows no revert.
    if drift.is_managed {
        return None;
    }

    if is_new_series(context, drift) && has_move_left(context) {
        return Some(with_spread(context, drift, CommitReason::NeedsMoveFirst));
    }
    if reports::manifest_ends_gossip(context, drift) {
        return Some(CommitReason::EndsGossip(context.gossip_key()));
    }
    if let Some(fault) = stop_hook(context, view, drift) {
        return Some(fault);
    }

    // The former user has had the files before.
    let is_revert = drift.wanted == history.former && drift.reported.is_none();
    if is_revert { None } else { owner::change(context, drift).map(CommitReason::OtherOwner) }
}

/// A member that does not answer may run in a pod whose node this object has never heard.
fn member_without_pod<'a>(context: Context<'_>, view: &'a View<'_>) -> Option<&'a Member> {
    let members = view.those(|member| context.node(member.host_id).is_none());
    let pods_without_member =
        (context.cluster_size() + members.len()).saturating_sub(view.members.len());

    let answering = members.iter().find(|member| member.failure.is_none());
    answering.or(members.get(pods_without_member)).copied()
}

/// Adds the pods that have a refused release already.
fn with_spread(context: Context<'_>, drift: &Drift, fault: CommitReason) -> CommitReason {
    let (ImageChange::To(target), Some(former)) = (drift.image, context.releases().min()) else {
        return fault;
    };
    if drift.current.is_empty() || target.release() <= former {
        return fault;
    }

    let pods = context.nodes(drift.current.clone()).into_iter().map(|pod| pod.name).collect();
    let undo = if drift.is_managed { Undo::Impossible } else { Undo::Commit };
    CommitReason::AfterSpread(fault.into(), Spread { pods, former, undo })
}

/// Finds a hook that would decommission a serving node at its stop, or its successor at the next.
fn stop_hook(context: Context<'_>, view: &View<'_>, drift: &Drift) -> Option<CommitReason> {
    let serving =
        drift.outdated.iter().copied().filter(|host| roll::process(view, *host).is_some());
    let pods = context.nodes(serving);
    let layouts = || pods.iter().filter_map(|pod| Some((pod, context.inventory().layout(pod)?)));

    let hooks: Vec<_> = layouts()
        .filter_map(|(pod, layout)| Some((pod.name.clone(), layout.decommissioning_container()?)))
        .collect();
    if let Some((_, container)) = hooks.first() {
        let pods = hooks.iter().map(|(pod, _)| pod.clone()).collect();
        return Some(CommitReason::StopHook { container: (*container).into(), pods });
    }

    let container =
        layouts().find_map(|(_, layout)| layout.next.as_ref().ok()?.decommissioning_container())?;
    Some(CommitReason::NewStopHook(container.into()))
}
