//! Runs the steps for `roll` and `upgrade`. It first ends what is under way, then names the [`obstacles`], and
//! asks the person before any step that the approved plan lacks.

mod obstacles;
mod question;
mod stops;

use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::{runner, runner::Wait},
        roll,
        roll::terms::Terms,
        upgrade::{
            checks::{effect, packages, preflight, rollback},
            step,
            step::Context,
            steps::{group0, list, logins::RepairLogins, topology::Settle, views},
        },
    },
    model::{
        crd::Phase,
        guidance::Notice,
        journal::{Action, Comparison, FailedAction, Maintenance, MaintenanceTask},
        observe::Part,
        outline::Entry,
        plan::Plan,
        request::{Origin, Settings},
        text::listed,
    },
};
use obstacles::refused;

pub(crate) fn decide(context: Context<'_>, run: &Maintenance) -> Plan {
    let mut plan = next(context, run)
        .unwrap_or_else(|wait| runner::plan(context.input, Phase::Preflight, Err(wait)));
    if let Some(Notice::Held(reasons) | Notice::Refused(reasons)) = &mut plan.report.guidance.notice
        && run.request.origin() == Origin::Upgrade
    {
        reasons.extend(obstacles::after_loss(context, run));
    }
    plan.report.guidance.news = group0::states(context);
    plan.report.guidance.news.extend(
        context
            .input
            .journal
            .comparison
            .as_ref()
            .filter(|_| run.approved.is_some())
            .and_then(Comparison::text),
    );
    plan
}

fn next(context: Context<'_>, run: &Maintenance) -> Result<Plan, Wait> {
    let (input, request) = (context.input, &run.request);
    // A statement that has failed may have added replicas all the same.
    let repairs_first = matches!(
        &input.journal.failed_action,
        Some(FailedAction {
            action: Action::Maintain { task: MaintenanceTask::RaiseLogins { .. }, .. },
            ..
        })
    );
    if let Some(why) = run.failure.as_ref().filter(|_| !repairs_first) {
        return Err(refused(why));
    }
    let view = context.view.ok_or_else(|| unread(context))?;
    if run.owes_repair && !request.is_upgrade {
        return Err(refused(
            "An interrupted `upgrade` has not repaired system_auth yet. Run it again.",
        ));
    } else if run.owes_repair && !request.is_dry_run {
        // Users may be locked out meanwhile, and the person has approved it before.
        return Ok(step::take(input, &RepairLogins { context, obstacles: Vec::new() }));
    }
    // A rollback waits for no node of the roll that it undoes.
    let stored = run
        .job
        .as_ref()
        .filter(|it| !context.is_rollback() || effect::continues(context, it))
        .zip(input.journal.roll.as_ref());
    if let Some((job, record)) = stored {
        stops::finish(context, view, run, job, record)?;
    }
    if context.hosting().is_brief {
        let watched = stored.filter(|_| run.approved.is_some()).map(|(job, record)| {
            let order = run
                .approved
                .iter()
                .flat_map(|it| it.orders.values())
                .next()
                .cloned()
                .unwrap_or_default();
            let terms = Terms { order, ..Terms::new(job.goal) };
            let next =
                roll::upcoming(record, view, &terms).iter().take(1).map(|it| it.host_id).collect();
            effect::watched(context, job, record, &next)
        });
        return Err(Wait::inspecting(watched.unwrap_or_else(|| context.all_nodes())));
    }
    let steps = list::open(context);
    stops::keep_time(context, run, &steps)?;
    if request.is_upgrade {
        obstacles::check(context, view, run, &steps)
            .map_err(|it| obstacles::with_later(it, view, run, &steps))?;
    } else if context.is_rollback() {
        preflight::inspected(
            context,
            context.nodes(view.those(|it| it.failure.is_some()).iter().map(|it| it.host_id)),
        )
        .map_err(|it| it.needing(context.all_nodes()))?;
        rollback::refusal(context, view).map_or(Ok(()), |why| Err(refused(why)))?;
    }
    question::ask(context, view, run, &steps)
        .map_err(|it| obstacles::with_later(it, view, run, &steps))?;
    let Some(first) = steps.first() else {
        if run.approved.is_none() {
            preflight::inspected(context, context.all_nodes())?;
        }
        return Err(Wait::telling(complete(context, view, run)));
    };
    let has_rested = steps.iter().all(|it| it.name() != Settle::NAME) && !context.is_behind();
    let mut plan = step::take(input, first.as_ref());
    if let Some(it) = &mut plan.journal.maintenance {
        it.moving_at = it.moving_at.filter(|_| !has_rested);
        it.owes_views |= views::follow_install(context);
    }
    Ok(plan)
}

fn unread(context: Context<'_>) -> Wait {
    let why = context.input.observed.nodes.iter().find_map(|(name, view)| match &view.node {
        Part::Unknown(why) => Some(format!(": {name}: {why}")),
        Part::Known { .. } => None,
    });
    Wait::telling(Notice::Held(vec![Entry::Item(format!(
        "No node can be read{}",
        why.unwrap_or_default()
    ))]))
}

fn complete(context: Context<'_>, view: &View<'_>, run: &Maintenance) -> Notice {
    let text = if context.is_rollback() {
        let job = run.job.iter().filter(|it| !it.changes.settings.is_empty());
        let kept: Vec<_> = job
            .flat_map(|job| {
                job.early.iter().filter(|it| {
                    job.former
                        .get(it)
                        .and_then(|it| it.settings.as_ref())
                        .is_none_or(Settings::is_empty)
                })
            })
            .map(|it| view.name(*it))
            .collect();
        if kept.is_empty() {
            "The rollback is complete: no node has a setting or a release from the last roll."
                .into()
        } else {
            format!(
                "The rollback is complete, but the change stays on {}: it was there before that roll. To change it, use `roll --set`, or the journal of the earlier run.",
                listed(&kept)
            )
        }
    } else if let Some(to) = run
        .request
        .target
        .filter(|it| it.patch.is_none() && !run.is_open && !context.postpones_move())
    {
        let later = packages::offered(context, to)
            .pop_first()
            .filter(|it| context.releases().any(|runs| runs < *it));
        let way = match later {
            Some(it) => format!("For the newest patch level, give --to {it}"),
            None => {
                format!("For a later patch level than {}, name it in --to", view.reference.version)
            }
        };
        format!(
            "The upgrade is complete, and nothing was installed: every node runs {to} already. \
             {way}. {}",
            context.verdict.summary
        )
    } else if context.postpones_move() {
        format!(
            "The upgrade is complete, on release {}. The topology is still on gossip. To move it, \
             run `upgrade` without --postpone-move.",
            view.reference.version
        )
    } else if run.request.is_upgrade {
        format!(
            "The upgrade is complete, on release {}. {}",
            view.reference.version, context.verdict.summary
        )
    } else {
        "The roll is complete.".into()
    };
    Notice::Complete(
        [text].into_iter().chain(packages::pins(context)).collect::<Vec<_>>().join(" "),
    )
}
