//! Runs the steps for `roll` and `upgrade`. It first ends what is under way, then names the [`obstacles`], and
//! asks the person before any step that the approved plan lacks.

mod obstacles;

use super::{
    effect::{self, INSPECT_EVERY},
    list::{self, Steps},
    logins::RepairLogins,
    preflight,
    step::{self, Consent, Context},
    topology::Settle,
};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        plan::due,
        procedure::runner::{self, Wait},
        roll::{self, text},
    },
    model::{
        crd::Phase,
        guidance::{Advice, Notice},
        journal::{Action, FailedAction, Job, Maintenance, MaintenanceTask, Roll, TurnStage},
        observe::Part,
        outline::{Entry, Section},
        plan::Plan,
        request::{Goal, Scope},
    },
};
use k8s_openapi::jiff::SignedDuration;
use obstacles::refused;

const MEANWHILE: &str = "Until the end, nobody may change the schema, repair, or add, remove or restart nodes. \
     Suspend ScyllaDB Manager, and tools that write scylla.yaml. If force_gossip_topology_changes \
     returns to a file, it is removed again.";
const PENDING: &str = "The journal has another roll, whose last request to stop a node may still arrive. \
     Finish that roll. To give it up, make sure that no node restarts, and delete the \
     journal.";

/// The pause between two readings once a server answers. It delays each node, so it is short at first.
const RETURN_EVERY: SignedDuration = SignedDuration::from_millis(200);

pub(super) fn decide(context: Context<'_>, run: &Maintenance) -> Plan {
    next(context, run)
        .unwrap_or_else(|wait| runner::plan(context.input, Phase::Preflight, Err(wait)))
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
        return Ok(step::take(input, &RepairLogins(context)));
    }
    let stored = run.job.as_ref().zip(input.journal.roll.as_ref());
    if let Some((job, record)) = stored {
        finish_stops(context, view, run, job, record)?;
    }
    if context.hosting().is_brief {
        let watched = stored.filter(|_| run.approved.is_some()).map(|(job, record)| {
            let next = roll::upcoming(record, view).iter().take(1).map(|it| it.host_id).collect();
            effect::watched(context, job, record, &next)
        });
        return Err(Wait::inspecting(watched.unwrap_or_else(|| context.all_nodes())));
    }
    let steps = list::open(context);
    if request.is_upgrade {
        obstacles::check(context, view, run, &steps)?;
    }
    ask(context, view, run, &steps)?;
    let Some(first) = steps.first() else {
        if run.approved.is_none() {
            preflight::inspected(context, context.all_nodes())?;
        }
        return Err(Wait::telling(complete(context, view, run)));
    };
    let has_rested = steps.iter().all(|it| it.name() != Settle::NAME) && !context.is_behind();
    let mut plan = step::take(input, first.as_ref());
    plan.journal
        .maintenance
        .iter_mut()
        .for_each(|it| it.moving_at = it.moving_at.filter(|_| !has_rested));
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

/// Whether this run asks for the roll of the journal.
fn continues(context: Context<'_>, run: &Maintenance, job: &Job) -> bool {
    match job.goal {
        Goal::Restart => {
            !run.request.is_upgrade && effect::wanted(context, job.goal).began_at == job.began_at
        }
        Goal::WithoutForcedGossip => run.request.is_upgrade,
        Goal::Release(target) => run.request.target == Some(target),
    }
}

/// Fails while a stopped node is not back, also one of an earlier run.
fn finish_stops(
    context: Context<'_>,
    view: &View<'_>,
    run: &Maintenance,
    job: &Job,
    record: &Roll,
) -> Result<(), Wait> {
    let writer = (!run.request.means.has_hooks).then(|| due::commands(context.input));
    let advice: Vec<_> = record
        .in_stage(TurnStage::Failed)
        .map(|it| text::failure(job, record, it, writer.as_ref()))
        .collect();
    let away = || record.in_stage(TurnStage::Restarting);
    if !advice.is_empty() && !run.request.is_dry_run {
        return Err(Wait::telling(Notice::Failed { summary: text::states(record), advice }));
    } else if away().next().is_none() {
        return Ok(());
    } else if run.request.is_dry_run || !roll::unstopped(record, view).is_empty() {
        return if continues(context, run, job) { Ok(()) } else { Err(refused(PENDING)) };
    }
    let needs_inspection = away().filter(|it| {
        roll::process(view, it.host).is_none()
            || effect::of(context, view, job, it).is_unread
            || context
                .node(it.host)
                .is_some_and(|it| context.hosting().is_outdated(it, INSPECT_EVERY * 2))
    });
    let waited =
        away().filter_map(|it| it.requested_at).map(|at| view.age(at)).min().unwrap_or_default();
    let pause = (waited / 50).clamp(RETURN_EVERY, SignedDuration::from_secs(2));
    let mut wait = Wait::telling(Notice::Returning(context.lacks.to_vec()))
        .needing(context.nodes(needs_inspection.map(|it| it.host)))
        .lasting(pause);
    wait.guidance.needs.awaited = context.nodes(away().map(|it| it.host));
    Err(wait)
}

/// Fails with the plan, unless the person has approved the next step that needs that.
fn ask(
    context: Context<'_>,
    view: &View<'_>,
    run: &Maintenance,
    steps: &Steps<'_>,
) -> Result<(), Wait> {
    let Some(next) = steps.iter().find(|it| it.consent() != Consent::Needless) else {
        return Ok(());
    };
    let members = view.members.iter().map(|it| it.host_id);
    let chosen = &run.request.chosen;
    let scope = Scope {
        steps: steps.iter().map(|it| it.name()).collect(),
        hosts: members.filter(|it| chosen.is_empty() || chosen.contains(it)).collect(),
    };
    let covers = |it: &Scope| {
        next.consent() == Consent::Implied
            || (it.steps.contains(next.name()) && it.hosts.is_superset(&scope.hosts))
    };
    if run.approved.as_ref().is_some_and(covers) {
        return Ok(());
    }
    let (mut plan, mut remarks) = (Vec::new(), Vec::<Section>::new());
    for step in steps {
        let mut sections = step.describe()?.into_iter();
        let Some(own) = sections.next() else { continue };
        let title = if run.request.is_upgrade {
            format!("{}. {}", plan.len() + 1, own.title)
        } else {
            own.title
        };
        plan.push(Section { step: Some(step.name()), title, entries: own.entries });
        let new: Vec<_> =
            sections.filter(|it| remarks.iter().all(|known| known.title != it.title)).collect();
        remarks.extend(new);
    }
    let unfinished =
        run.job.as_ref().zip(context.input.journal.roll.as_ref()).filter(|it| !it.1.is_done());
    let earlier = unfinished.map(|(job, record)| {
        let verb = if continues(context, run, job) { "continues" } else { "abandons" };
        Section::new(
            format!("This plan {verb} the roll of {:.0}. {}", job.began_at, text::states(record)),
            [],
        )
    });
    let gaps = &run.request.means.gaps;
    remarks.extend(
        (!gaps.is_empty()).then(|| Section::new("Not covered:", gaps.iter().map(Entry::item))),
    );
    remarks.extend(run.request.is_upgrade.then(|| Section::new(MEANWHILE, [])));
    let whole = earlier.into_iter().chain(plan).chain(remarks).collect();
    Err(Wait::telling(Notice::Ask(scope, whole)).lasting(SignedDuration::ZERO))
}

fn complete(context: Context<'_>, view: &View<'_>, run: &Maintenance) -> Notice {
    if !run.request.is_upgrade {
        return Notice::Complete("The roll is complete.".into(), None);
    }
    let advice = run.job.as_ref().filter(|it| matches!(it.goal, Goal::Release(_))).map(|job| Advice {
        text: "The snapshots take more and more space. Once you trust the release, run on every node:".into(),
        commands: vec![format!("nodetool clearsnapshot -t group0-{}", job.tag())],
    });
    Notice::Complete(
        format!(
            "The upgrade is complete, on release {}. {}",
            view.reference.version, context.verdict.summary
        ),
        advice,
    )
}
