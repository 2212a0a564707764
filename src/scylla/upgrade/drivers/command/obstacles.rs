//! Says what forbids the next step of a command.

use crate::{
    observation::Part,
    plan::{details::Notice, finding::Code},
    scylla::{
        cluster::{members::State, upgrade_path, view::View},
        facts::states::Mode,
        findings::{STUCK_AFTER, releases},
        instance::Service,
        observation,
        release::Release,
        stop_check::advice,
        upgrade::{
            checks::{effect, packages},
            context::{Context, migration::ON_GOSSIP},
            reason::{CheckReason, Reason, command::CommandReason, wait::Wait},
            steps::{
                list::Steps,
                step::{Consent, Step},
            },
            wording::terminal,
        },
    },
    stored::{
        journal::{Action, Job, MaintenanceTask},
        request::{Goal, Origin, Risk, Target},
    },
    text::{listed, outline::Entry},
};
use std::collections::BTreeSet;

/// Fails if a task has failed, which ends the run.
pub(crate) fn of_last_task(context: Context<'_>) -> Result<(), Wait> {
    // A statement that has failed may have added replicas all the same, so their repair comes
    // first.
    if let Some(failed) = context.failed_action()
        && let Action::Maintain { task: MaintenanceTask::RaiseLogins { .. }, .. } = failed.action
    {
        return Ok(());
    }

    match context.run.failure.clone() {
        Some((task, error)) => Err(Wait::refused(CommandReason::FailedTask { task, error })),
        None => Ok(()),
    }
}

pub(crate) fn no_answer(context: Context<'_>) -> Wait {
    let example = context.input.inventory.nodes().find_map(|(name, answer)| match answer {
        Part::Unknown(error) => Some((name.clone(), error.clone())),
        Part::Known { .. } => None,
    });

    Wait::held(CommandReason::NoAnswer(example))
}

/// Checks the preconditions of `upgrade`. Returns a notice if another command must run first.
pub(crate) fn check(
    context: Context<'_>,
    view: &View<'_>,
    steps: &Steps<'_>,
) -> Result<Option<Notice>, Wait> {
    let revives_node = steps.first().is_some_and(Step::revives_node);
    if !revives_node && let Some(notice) = stall(view) {
        return Ok(Some(notice));
    }

    if let Some(target) = context.request.target
        && let Some(obstacle) = of_jump(context, target)
    {
        return detour(view, target, obstacle).map(Some);
    }

    if let Some(newest) = mixed_patches(context) {
        return Err(Wait::refused(CommandReason::MixedPatches { newest }));
    }

    let is_under_way =
        context.run.approved_plan.is_some() && steps.first().is_some_and(Step::is_under_way);
    if is_under_way || revives_node {
        return Ok(None);
    }

    let has_work = steps.open.iter().any(|step| step.consent() != Consent::Needless);
    let mut obstacles = of_findings(context, view, has_work);
    if has_work && context.request.access.can_restart {
        obstacles.extend(of_rest_api(view));
    }

    Wait::on_all(obstacles.into_iter().map(|obstacle| Reason::Held(obstacle.into())))
        .into_result()?;
    Ok(None)
}

fn of_findings(context: Context<'_>, view: &View<'_>, has_work: bool) -> Vec<CommandReason> {
    let has_install = context
        .request
        .target
        .is_some_and(|target| !Goal::Release(target).missed_by(view).is_empty());
    let installs_next =
        has_install && (!context.has_metadata_on_gossip() || context.early_install().is_some());
    let is_expected = |code: Code| {
        (has_work && code.is_ended_by_upgrade())
            || (installs_next && code == Code::MixedReleases)
            || (context.postpones_move() && ON_GOSSIP.contains(&code))
    };

    let shell = observation::commands(context.input);
    let mut obstacles = Vec::new();
    for finding in advice::checked(view, STUCK_AFTER) {
        if finding.forbids_upgrade() && !is_expected(finding.code) {
            let commands = finding
                .operations
                .iter()
                .map(|(node, remedy)| (node.clone(), shell.remedy(node, remedy).join(" && ")))
                .collect();
            obstacles.push(CommandReason::Finding { finding: finding.into(), commands });
        }
    }

    obstacles
}

fn of_rest_api(view: &View<'_>) -> Option<CommandReason> {
    let closed = view.those(|member| member.failure.is_none() && member.mode.is_none());
    if closed.is_empty() {
        return None;
    }

    let nodes = closed.iter().map(|member| member.node.clone()).collect();
    let complaint = view
        .cluster_facts
        .nodes
        .iter()
        .find_map(|node| Some((node.name.clone(), node.api.complaint.clone()?)));
    Some(CommandReason::ClosedApi { nodes, complaint })
}

/// Says why this cluster must not get this release.
fn of_jump(context: Context<'_>, target: Target) -> Option<CommandReason> {
    let former: BTreeSet<_> = context.releases().filter(|release| !target.is(*release)).collect();

    // For a feature release, the repository decides which patch release the nodes get.
    let offered = packages::offered(context, target).map_or(target, Target::from);
    for release in &former {
        match (target.needs_consent(*release), offered.refusal(*release)) {
            (Some(_), _) if context.accepts(Risk::NewerRelease) => {}
            (Some(why), _) => return Some(CommandReason::NewerRelease(why)),
            (None, Some(why)) => return Some(CommandReason::NoUpgradePath(why)),
            (None, None) => {}
        }
    }

    // Patch levels may differ, but no cluster may run three series.
    let mut others = former.into_iter().filter(|release| release.series() != target.series);
    let oldest = others.next()?;
    let newest = others.next_back()?;

    (oldest.series() != newest.series()).then_some(CommandReason::ThirdSeries { newest })
}

/// Returns the newest patch level, if the user has named only the series that all nodes run.
fn mixed_patches(context: Context<'_>) -> Option<Release> {
    let series = context.request.target.filter(|target| target.patch.is_none())?;
    let newest = context.releases().max()?;

    let is_mixed = context.releases().any(|release| release != newest);
    (is_mixed && context.releases().all(|release| series.is(release))).then_some(newest)
}

/// Shows the runs that lead to a release. Fails if there are none.
fn detour(view: &View<'_>, target: Target, obstacle: CommandReason) -> Result<Notice, Wait> {
    let route = upgrade_path::of(view.facts(), target, false);
    let Some(first) = route.first() else {
        return Err(Wait::refused(obstacle));
    };

    let mut reasons = terminal::entries(&obstacle.into());
    for (leg, number) in route.iter().zip(1..) {
        reasons.push(Entry::Item(format!("Run {number} of {}: {leg}", route.len())));
    }

    Ok(Notice::Detour { reasons, next: first.to })
}

/// Leads from a stalled upgrade to the recovery. Only the user can say that a host is lost.
fn stall(view: &View<'_>) -> Option<Notice> {
    let dead = view.those(|member| member.state.is_dead());
    if dead.is_empty() {
        return None;
    }

    let effect = if view.is_quorum_lost() {
        "Group 0 has no majority"
    } else if view.is_moving() {
        "The upgrade to Raft cannot end"
    } else {
        return None;
    };

    let names: Vec<_> = dead.iter().map(|member| &member.node).collect();
    let text = format!(
        "{effect}, because these nodes are down: {}.{} Start them, and run this command again. Do \
         not remove or replace them. Only if they are permanently lost: switch them off, recover \
         the cluster, and then run this command again. The recovery shows its loss and asks first:",
        listed(&names),
        view.start_warning()
    );
    let survivors = view.those(|member| member.failure.is_none());

    Some(Notice::Stalled {
        text,
        dead: dead.iter().map(|member| member.host_id).collect(),
        survivors: survivors.iter().map(|member| member.node.clone()).collect(),
    })
}

/// Adds the obstacles of all steps to the refusal of a dry run, so that its user need not find them
/// one by one.
pub(crate) fn with_later(
    context: Context<'_>,
    view: &View<'_>,
    steps: &Steps<'_>,
    mut wait: Wait,
) -> Wait {
    // The steps would list the consequences of these, and offer options that do not lift the
    // refusal.
    let has_dead_node = view.members.iter().any(|member| member.state.is_dead());
    let has_no_rollback = matches!(
        wait.reasons[..],
        [Reason::Refused(CheckReason::Command(CommandReason::NoRollback(_)))]
    );
    if !context.request.is_dry_run || !wait.has_obstacle() || has_dead_node || has_no_rollback {
        return wait;
    }

    for step in steps.within_limit() {
        wait = wait.and(step.describe());
    }

    wait
}

/// Names the way on for each node that this command waits for, and would not restart.
pub(crate) fn down_nodes(context: Context<'_>, wait: &Wait) -> Vec<Reason> {
    let is_about_nodes = wait.reasons.iter().any(|reason| {
        matches!(
            reason,
            Reason::StopCheck { .. }
                | Reason::Held(CheckReason::Command(CommandReason::Finding { .. }))
        )
    });
    let Some(view) = context.view.filter(|_| is_about_nodes) else {
        return Vec::new();
    };

    let mut reasons = Vec::new();
    for member in view.those(|member| member.failure.is_some() && member.state != State::Excluded) {
        let service = context.inspection(member.host_id).and_then(|it| it.service.as_ref());
        let has_failed = effect::has_failed_server(context, member.host_id);
        let is_stopped =
            matches!(service, Some(Service::Ended(_))) || member.mode == Some(Mode::Drained);

        if has_failed || is_stopped {
            let obstacle = CommandReason::DownNode { node: member.node.clone(), has_failed };
            reasons.push(Reason::Held(obstacle.into()));
        }
    }

    reasons
}

/// Names the way on if a machine is lost during an install.
pub(crate) fn after_loss(context: Context<'_>) -> Option<Reason> {
    let installs =
        context.run.is_open && context.run.job.as_ref().is_some_and(Job::changes_release);
    let is_mixed = context.releases().min() != context.releases().max();
    if context.request.origin() != Origin::Upgrade || !(installs || is_mixed) {
        return None;
    }

    let remedy = releases::replacement(context.view?)?;
    Some(Reason::Held(CommandReason::LostMachine(remedy).into()))
}
