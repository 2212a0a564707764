//! Lists what is left between a cluster and its next release. The list is made anew from each reading, so
//! it also fits after a kill, a recovery or a step by hand.

pub(crate) mod logins;

use super::{
    cluster::{
        facts::Migration,
        jump::Target,
        members::Member,
        release::{Release, Rule},
        view::View,
    },
    findings::{STUCK_AFTER, finding::ExplainedFinding, releases},
    gate::advice,
    placement::Replication,
    roll::terms::Goal,
};
use crate::model::finding::Code;
use std::collections::BTreeSet;

/// The findings that a step ends.
const OWN: [Code; 6] = [
    Code::GossipForced,
    Code::TopologyNotOnRaft,
    Code::TopologyMoving,
    Code::AuthNotOnRaft,
    Code::ViewsNotOnRaft,
    Code::NoSchemaVersion,
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    RaiseLogins(Replication),
    /// Replicas that were added by hand may still be empty.
    RepairLogins,
    Roll(Goal),
    Move,
    /// Waits until topology, roles and views are on Raft.
    Follow,
    SchemaVersion,
}

/// Returns the open steps in their order.
pub(crate) fn steps(view: &View<'_>, ignored: &[String], target: Option<Target>) -> Vec<Step> {
    let (moves, has_views) = match releases::rule(view.survey) {
        Some(Rule::Move { topology, views, .. }) => (topology, views),
        _ => (false, false),
    };
    let is_behind = view.facts().any(|it| {
        it.topology != Migration::Raft
            || it.auth != Migration::Raft
            || (has_views && it.views != Migration::Raft)
    });
    let roll = |goal: Goal| {
        let hosts = goal.missed_by(view);
        // The move takes the roles out of `system_auth`, so a later roll does not need it.
        let needs_logins =
            (goal == Goal::WithoutForcedGossip || !moves) && logins::are_at_stake(view, ignored);
        let first = needs_logins.then(|| {
            logins::raised(view, ignored, &hosts).map_or(Step::RepairLogins, Step::RaiseLogins)
        });
        first.into_iter().chain([Step::Roll(goal)]).filter(move |_| !hosts.is_empty())
    };
    let (is_due, needs_version) = (
        moves && view.facts().all(|it| it.topology == Migration::NotYet),
        has_views || releases::rule(view.survey) == Some(Rule::Finished),
    );
    let lacks_version =
        needs_version && view.facts().any(|it| it.group0_versioning == Migration::NotYet);
    let middle = [
        (is_due, Step::Move),
        (moves && is_behind, Step::Follow),
        (lacks_version, Step::SchemaVersion),
    ];
    roll(Goal::WithoutForcedGossip)
        .chain(middle.into_iter().filter(|it| it.0).map(|it| it.1))
        .chain(target.into_iter().flat_map(|it| roll(Goal::Release(it))))
        .collect()
}

/// Returns the findings that a person must resolve, or that must pass, before the next of these steps.
pub(crate) fn obstacles(view: &View<'_>, steps: &[Step]) -> Vec<ExplainedFinding> {
    let only_installs = matches!(
        steps,
        [Step::Roll(Goal::Release(_))] | [Step::RepairLogins, Step::Roll(Goal::Release(_))]
    );
    let is_own = |code| {
        (!steps.is_empty() && OWN.contains(&code)) || (code == Code::MixedReleases && only_installs)
    };
    advice::checked(view, STUCK_AFTER)
        .into_iter()
        .filter(|it| it.forbids_upgrade() && !is_own(it.code))
        .collect()
}

/// Says why this cluster must not get this release.
pub(crate) fn refusal(view: &View<'_>, target: Target) -> Option<String> {
    let former: BTreeSet<Release> = view
        .facts()
        .filter_map(|it| it.version.parse().ok())
        .filter(|it| !target.is(*it))
        .collect();
    former.iter().find_map(|it| target.refusal(*it)).or_else(|| {
        let newest = former.last().filter(|_| former.len() > 1)?;
        Some(format!(
            "The nodes run different releases. First finish that upgrade, with --to \
             {newest}."
        ))
    })
}

/// Returns the dead members, if only their return or a recovery lets the upgrade go on.
pub(crate) fn stalled_by<'a>(view: &'a View<'_>) -> Vec<&'a Member> {
    let is_stalled = view.is_quorum_lost()
        || view.facts().any(|it| matches!(it.stored_topology, Migration::Moving(_)));
    view.those(|it| is_stalled && it.state.is_dead())
}
