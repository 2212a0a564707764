//! Tells the person how a run advances, and how it has ended.

use crate::{
    plan::details::{Needs, Notice},
    scylla::{
        cluster::view::View,
        upgrade::{
            checks::{inspections, packages},
            context::Context,
            steps::group0::AwaitRaftSchema,
            wording::{package_plan, roll_plan},
        },
    },
    stored::{
        journal::{Action, Comparison, Job, MaintenanceTask},
        request::{Settings, Target},
    },
    text::listed,
};

/// Returns the state of each node in a move of the schema, and the result of a move of the
/// topology.
pub(crate) fn of_move(context: Context<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    let Some(plan) = &context.run.approved_plan else {
        return lines;
    };

    if plan.steps.contains(AwaitRaftSchema::NAME) && context.has_schema_move_begun() {
        for (name, node) in context.answering() {
            if let Some(state) = node.facts.upgrade_state() {
                lines.push(format!("{name}: group0_upgrade_state is {state}"));
            }
        }
    }
    lines.extend(context.run.migration.comparison.as_ref().and_then(Comparison::text));

    lines
}

/// Returns the remark on a preparation or a restart, and the machines that show its effect.
pub(crate) fn of_action(context: Context<'_>, action: &Action) -> Option<(Option<Notice>, Needs)> {
    let view = context.view?;
    let job = context.run.job.as_ref()?;
    let roll = context.run.roll.as_ref()?;

    let hosts = context.hosts_of(roll, action);
    let names: Vec<_> = hosts.iter().map(|host| view.name(*host)).collect();
    let mut notice = None;
    let mut needs = Needs::default();

    match action {
        Action::Maintain { task: MaintenanceTask::Prepare(_), .. } => {
            needs.machines = inspections::before_stop(context, job, roll, &hosts);
            if context.input.state.times_made(action) > 0 {
                notice = Some(Notice::Remark(format!(
                    "Another writer has reverted the change on {}, so it is made again.",
                    listed(&names)
                )));
            }
        }
        Action::Maintain { task: MaintenanceTask::Restart { nodes, .. }, .. } => {
            needs.machines = nodes.keys().cloned().collect();
            needs.awaited = nodes.keys().cloned().collect();
            if roll.ends_with(&hosts) {
                notice = roll_plan::end_of_rollback(job, &names).map(Notice::Remark);
            }
        }
        _ => return None,
    }

    Some((notice, needs))
}

pub(crate) fn complete(context: Context<'_>, view: &View<'_>) -> Notice {
    let mut text = if context.is_rollback() {
        end_of_rollback(context, view)
    } else if context.request.is_upgrade {
        end_of_upgrade(context, view)
    } else {
        "The rolling restart is complete.".into()
    };

    // The plan has said why, but its reader may not be the one who reads this.
    let has_changed = |job: &&Job| job.undoes.is_none() && !job.changes.is_empty();
    if let Some(job) = context.run.job.as_ref().filter(has_changed)
        && context.run.own_restarts > 0
        && !job.canary.has_tested()
    {
        text += " No client has tested the change.";
    }

    match package_plan::pins(context) {
        Some(warning) => Notice::Complete(format!("{text} {warning}")),
        None => Notice::Complete(text),
    }
}

fn end_of_rollback(context: Context<'_>, view: &View<'_>) -> String {
    let mut unchanged = Vec::new();
    if let Some(job) = &context.run.job
        && !job.changes.settings.is_empty()
    {
        for host in &job.early {
            let restored = job.former.get(host).and_then(|former| former.settings.as_ref());
            if restored.is_none_or(Settings::is_empty) {
                unchanged.push(view.name(*host));
            }
        }
    }

    if unchanged.is_empty() {
        return "The rollback is complete: no node has a setting or a release from the last rolling \
                restart."
            .into();
    }
    format!(
        "The rollback is complete, but the change stays on {}: it was there before that rolling \
         restart. To change it, use `roll --set`, or the journal of the earlier run.",
        listed(&unchanged)
    )
}

fn end_of_upgrade(context: Context<'_>, view: &View<'_>) -> String {
    let release = &view.reference.version;
    let summary = &context.verdict.summary;

    if context.postpones_move() {
        return format!(
            "The upgrade is complete, on release {release}. The topology is still on gossip. To \
             upgrade it, run `upgrade` without --postpone-move."
        );
    }

    if let Some(series @ Target { patch: None, .. }) = context.request.target
        && !context.run.is_open
    {
        let advice = match packages::offered(context, series) {
            Some(offered) if context.releases().any(|running| running < offered) => {
                format!("For the newest patch release, give --to {offered}")
            }
            _ => format!("For a later patch release than {release}, name it in --to"),
        };
        return format!(
            "The upgrade is complete, and nothing was installed: every node runs {series} \
             already. {advice}. {summary}"
        );
    }

    format!("The upgrade is complete, on release {release}. {summary}")
}
