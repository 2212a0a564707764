//! Checks the writes of `spec.rollout`. Only the pod that ends the way back needs an approval.

use crate::{
    observation::NodeName,
    plan::Plan,
    scylla::{inventory::Inventory, release::Release, request::PlanRequest},
    stored::{
        journal::{Action, Journal, MaintenanceTask as Task, Preparation, RunState, TurnStage},
        request::{Risk, Target},
    },
};

/// Only a rollout names a snapshot by its time, so that of a recovery never passes.
fn replaces_own_snapshots(before: &Journal, work: &Preparation) -> bool {
    let recorded = RunState::load(before).snapshot_tags;
    work.replaced_tags.iter().all(|tag| {
        let is_time = tag.chars().all(|letter| letter.is_ascii_digit() || letter == 'T');
        is_time && recorded.contains(tag) && *tag < work.tag && work.snapshot
    })
}

pub(super) fn permits(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    plan: &Plan,
) -> bool {
    let is_approved = request.approves(&before.run_id);
    let is_same_change = before.rolls_out()
        && before.rollout.as_ref().map(|it| &it.history.wanted)
            == plan.journal.rollout.as_ref().map(|it| &it.history.wanted);
    let is_reported = before.rollout.as_ref().is_some_and(|it| it.history.reported.is_some());
    let owes_repair = |it: &Journal| it.logins.as_ref().is_some_and(|it| it.owes_repair);
    match &plan.actions[..] {
        [Action::Maintain { task: Task::Admit { .. }, .. }] => true,
        _ if !request.restarts.rolls_out(plan.journal.rollout_default) => false,
        [Action::Maintain { task: Task::VersionSchema, .. }] => is_approved,
        [Action::Maintain { task: Task::CompareViews, .. }] => true,
        _ if !is_same_change || request.is_cancelled => false,
        [Action::Maintain { task: Task::Prepare(work), .. }] => {
            work.settings.is_empty() && replaces_own_snapshots(before, work)
        }
        [Action::Maintain { task: Task::DeleteSnapshot { .. }, .. }] => {
            super::has_one_release(inventory)
        }
        [Action::Maintain { task: Task::RaiseLogins { .. }, .. }] => owes_repair(&plan.journal),
        [Action::Recreate { node, uid, .. }] => {
            let away = plan.journal.roll.iter().flat_map(|it| it.in_stage(TurnStage::Restarting));
            let away: Vec<_> = away.map(|turn| turn.pod.as_ref()).collect();
            let serves = inventory.node(node).is_some();

            let consent = format!("{}@{}", Risk::EarlierPatch.name(), before.run_id);
            let may_go_back = request.restarts.rollout.accept.contains(&consent);

            away.contains(&Some(uid))
                && (away.len() == 1 || !serves || is_repeated(before, uid))
                && !owes_repair(before)
                && may_get_image(inventory, node, is_approved, is_reported)
                && !is_too_late(inventory, node, may_go_back)
        }
        _ => false,
    }
}

fn may_get_image(
    inventory: &Inventory<'_>,
    node: &NodeName,
    is_approved: bool,
    is_reported: bool,
) -> bool {
    let Some(image) = inventory.instance(node).map(|it| &it.image) else {
        return false;
    };
    let running = |name: &NodeName| inventory.node(name)?.facts.version.parse::<Release>().ok();
    let target = image.next_release.as_ref().and_then(|release| release.parse::<Target>().ok());

    // Whatever its image claims, the successor of the last older node may be like the others.
    let mut others = inventory.names().filter(|name| *name != node).filter_map(running).peekable();
    if let Some(own) = running(node)
        && others.peek().is_some()
        && others.all(|release| release > own)
        && target != Some(own.into())
        && !is_approved
    {
        return false;
    }

    let Some(target) = target else {
        return !image.changes || (is_approved && is_reported);
    };
    let is_older = |release: Option<Release>| {
        release.is_some_and(|release| release < target.release() && !target.is(release))
    };

    // Only the image tells the release of a node that is down.
    let own = running(node).or_else(|| image.release.as_ref()?.parse().ok());
    let is_last = is_older(own) && !inventory.names().any(|it| it != node && is_older(running(it)));
    !image.changes || is_approved || !is_last
}

fn is_repeated(before: &Journal, uid: &String) -> bool {
    let mut away = before.roll.iter().flat_map(|roll| roll.in_stage(TurnStage::Restarting));
    away.any(|turn| turn.pod.as_ref() == Some(uid))
}

/// Whether a serving pod would get an older release than all nodes run. Within their series, a
/// person may permit that.
fn is_too_late(inventory: &Inventory<'_>, node: &NodeName, may_go_back: bool) -> bool {
    let image = inventory.instance(node).map(|instance| &instance.image);
    let next = image.filter(|image| image.changes).and_then(|image| image.next_release.as_ref());
    let Some(target) = next.and_then(|release| release.parse::<Target>().ok()) else {
        return false;
    };

    let is_later = |release: Release| {
        release > target.release() && !(may_go_back && release.series() == target.series)
    };
    let mut releases = inventory.answers().filter_map(|answer| answer.facts.version.parse().ok());

    inventory.node(node).is_some() && releases.all(is_later)
}
