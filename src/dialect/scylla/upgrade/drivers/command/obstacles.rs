//! Says what forbids the next step of `upgrade`.

use crate::{
    dialect::scylla::{
        cluster::{release::Release, route, view::View},
        findings::{STUCK_AFTER, releases},
        gate::advice,
        observation,
        procedure::runner::Wait,
        upgrade::{
            step::{Consent, Context, ON_GOSSIP},
            steps::list::Steps,
        },
    },
    model::{
        finding::Code,
        guidance::Notice,
        journal::Maintenance,
        outline::Entry,
        request::{Goal, Target},
        text::listed,
    },
};
use std::collections::BTreeSet;

pub(super) fn refused(why: impl Into<String>) -> Wait {
    Wait::telling(Notice::Refused(vec![Entry::item(why)]))
}

pub(super) fn check(
    context: Context<'_>,
    view: &View<'_>,
    run: &Maintenance,
    steps: &Steps<'_>,
) -> Result<(), Wait> {
    let is_under_way = run.approved.is_some() && steps.first().is_some_and(|it| it.is_under_way());
    let is_urgent = steps.first().is_some_and(|it| it.is_urgent());
    if let Some(notice) = stall(view).filter(|_| !is_urgent) {
        return Err(Wait::telling(notice));
    } else if let Some(why) = run.request.target.and_then(|it| refusal(view, it)) {
        return Err(detour(view, run, why));
    } else if is_under_way || is_urgent {
        return Ok(());
    }
    let has_work = steps.iter().any(|it| it.consent() != Consent::Needless);
    let only_installs = (!context.is_behind() || context.early_install().is_some())
        && run.request.target.is_some_and(|it| !Goal::Release(it).missed_by(view).is_empty());
    let is_own = |code: Code| {
        (has_work && code.is_ended_by_upgrade())
            || (code == Code::MixedReleases && only_installs)
            || (context.postpones_move() && ON_GOSSIP.contains(&code))
    };
    let (commands, mut all) = (observation::commands(context.input), Vec::new());
    for finding in advice::checked(view, STUCK_AFTER)
        .iter()
        .filter(|it| it.forbids_upgrade() && !is_own(it.code))
    {
        all.push(Entry::Item(finding.described()));
        all.extend(finding.operations.iter().map(|(node, it)| {
            Entry::Command(format!("{}  # on {node}", commands.remedy(node, it).join(" && ")))
        }));
    }
    let closed: Vec<_> = view
        .those(|it| it.failure.is_none() && it.mode.is_none())
        .iter()
        .map(|it| &it.node)
        .collect();
    if run.request.means.can_restart && has_work && !closed.is_empty() {
        let complaint = view
            .survey
            .nodes
            .iter()
            .find_map(|it| Some(format!("{}: {}.", it.name, it.api.complaint.as_ref()?)));
        let remedy = complaint.unwrap_or("Make --ssh work there, and check --api-port.".into());
        all.push(Entry::Item(format!(
            "The REST API of {} cannot be reached. {remedy}",
            listed(&closed)
        )));
    }
    if all.is_empty() { Ok(()) } else { Err(Wait::telling(Notice::Held(all))) }
}

/// Adds the obstacles of all steps to the refusal of a dry run, so that its user need not find them one by one.
/// With a dead node, the steps would list its consequences, and offer options that do not lift the refusal.
pub(super) fn with_later(
    mut first: Wait,
    view: &View<'_>,
    run: &Maintenance,
    steps: &Steps<'_>,
) -> Wait {
    if run.request.is_dry_run
        && !view.members.iter().any(|it| it.state.is_dead())
        && matches!(first.guidance.notice, Some(Notice::Held(_) | Notice::Refused(_)))
    {
        for step in steps {
            first = first.and(step.describe().err());
            if step.ends_run() {
                break;
            }
        }
    }
    first
}

/// Refuses a jump, and shows the runs that lead to its release.
fn detour(view: &View<'_>, run: &Maintenance, why: String) -> Wait {
    let route = run.request.target.map(|it| route::of(view.facts(), it, false)).unwrap_or_default();
    let Some(next) = route.first().map(|it| it.to) else { return refused(why) };
    let runs = route
        .iter()
        .zip(1..)
        .map(|(leg, number)| format!("Run {number} of {}: {leg}", route.len()));
    Wait::telling(Notice::Detour {
        reasons: [why].into_iter().chain(runs).map(Entry::Item).collect(),
        next,
    })
}

/// Says why this cluster must not get this release.
fn refusal(view: &View<'_>, target: Target) -> Option<String> {
    let former: BTreeSet<Release> = view
        .facts()
        .filter_map(|it| it.version.parse().ok())
        .filter(|it| !target.is(*it))
        .collect();
    former.iter().find_map(|it| target.refusal(*it)).or_else(|| {
        // Patch levels may differ, but no cluster may run three series.
        let mut others = former.iter().filter(|it| it.series() != target.series);
        let (oldest, newest) = (others.next()?, others.next_back()?);
        if oldest.series() == newest.series() {
            return None;
        }
        Some(format!(
            "The nodes run different releases. First finish that upgrade, with --to {newest}."
        ))
    })
}

/// Leads from a stalled upgrade to the recovery. Only the user can say that a host is lost.
fn stall(view: &View<'_>) -> Option<Notice> {
    let effect = if view.is_quorum_lost() {
        "Group 0 has no majority"
    } else if view.is_moving() {
        "The move to Raft cannot end"
    } else {
        return None;
    };
    let dead = view.those(|it| it.state.is_dead());
    let text = format!(
        "{effect}, because these nodes are down: {}. Start them, and run this command again. Do \
         not remove or replace them. Only if they are permanently lost: switch them off, recover \
         the cluster, and then run this command again. The recovery shows its loss and asks first:",
        listed(&dead.iter().map(|it| &it.node).collect::<Vec<_>>())
    );
    let survivors =
        view.those(|it| it.failure.is_none()).iter().map(|it| it.node.clone()).collect();
    (!dead.is_empty()).then(|| Notice::Stalled {
        text,
        dead: dead.iter().map(|it| it.host_id).collect(),
        survivors,
    })
}

/// Names the way on if a machine is lost during an install.
pub(super) fn after_loss(context: Context<'_>, run: &Maintenance) -> Option<Entry> {
    let installs = run.is_open
        && run
            .job
            .as_ref()
            .is_some_and(|it| matches!(it.undoes.unwrap_or(it.goal), Goal::Release(_)));
    if !installs && context.releases().min() == context.releases().max() {
        return None;
    }
    Some(Entry::Item(format!(
        "{} Then run this command again.",
        releases::replacement(context.view?)?
    )))
}
