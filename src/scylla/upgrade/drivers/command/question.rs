//! Puts the plan together that a person must approve.

use crate::{
    plan::details::Notice,
    scylla::{
        cluster::view::View,
        coverage,
        upgrade::{
            context::Context,
            reason::wait::Wait,
            roll::summary,
            steps::{list::Steps, step::Consent},
        },
    },
    stored::request::{Risk, Scope},
    text::outline::{Entry, Section, Short},
};

const MEANWHILE: &str = "Until the end, nobody may change the schema, repair, or add, remove or \
                         restart nodes. Suspend ScyllaDB Manager, and tools that write \
                         scylla.yaml. If a setting that forces gossip returns to a file, it is \
                         corrected again.";

const MEANWHILE_SHORT: &str = "Nobody may change the schema, repair, or add, remove or restart \
                               nodes. Suspend ScyllaDB Manager, and tools that write scylla.yaml.";

/// Returns the question, unless the person has approved the next step that needs that.
pub(crate) fn ask(
    context: Context<'_>,
    view: &View<'_>,
    steps: &Steps<'_>,
) -> Result<Option<Notice>, Wait> {
    let Some(next) = steps.open.iter().find(|step| step.consent() != Consent::Needless) else {
        return Ok(None);
    };

    let chosen = &context.request.chosen;
    let hosts = view
        .members
        .iter()
        .map(|member| member.host_id)
        .filter(|host| chosen.is_empty() || chosen.contains(host))
        .collect();
    if let Some(approved) = &context.run.approved_plan {
        let is_named = approved.steps.contains(next.name()) && approved.hosts.is_superset(&hosts);
        if is_named || next.consent() == Consent::Implied {
            return Ok(None);
        }
    }

    let scope = Scope {
        steps: steps.within_limit().iter().map(|step| step.name()).collect(),
        hosts,
        down: view.those(|member| member.failure.is_some()).iter().map(|it| it.host_id).collect(),
        orders: steps
            .open
            .iter()
            .map(|step| (step.name(), step.order()))
            .filter(|(_, order)| !order.is_empty())
            .collect(),
        has_last: false,
    };

    Ok(Some(Notice::Ask(scope, plan(context, steps)?)))
}

fn plan(context: Context<'_>, steps: &Steps<'_>) -> Result<Vec<Section>, Wait> {
    let request = context.request;
    let mut plan = Vec::new();
    let mut remarks = Vec::new();

    for step in steps.within_limit() {
        let mut sections = step.describe()?.into_iter();
        let Some(mut section) = sections.next() else {
            continue;
        };

        if request.is_upgrade {
            section = section.numbered(plan.len() + 1);
        }
        plan.push(Section { step: Some(step.name()), ..section });
        for remark in sections {
            add_remark(&mut remarks, remark);
        }
    }

    let further = &steps.open[steps.within_limit().len()..];
    if further.iter().any(|step| step.consent() == Consent::Named) {
        plan.push(Section::new("Your limit leaves the further steps to a later run.", []));
    }
    if let Some(until) = request.until {
        plan.push(Section::new(
            format!("No node stops, and no upgrade to Raft begins, after {until:.0}."),
            [],
        ));
    }

    if context.accepts(Risk::LostHints) {
        let text = "No node waits for its hints, so they may be lost. Repair all data afterwards.";
        remarks.push(Section::new(text, []));
    }
    let gaps = coverage::gaps_on_machines(&request.access.missing);
    if !gaps.is_empty() {
        let section = Section::new("Not covered:", gaps.into_iter().map(Entry::gap));
        remarks.push(section.in_short(Short::Omitted));
    }
    if request.is_upgrade {
        remarks.push(Section::new(MEANWHILE, []).in_short(Short::As(MEANWHILE_SHORT.into())));
    }

    Ok(earlier_roll(context).into_iter().chain(plan).chain(remarks).collect())
}

/// Two rolls of one plan share a title, but the second can have further gaps.
fn add_remark(remarks: &mut Vec<Section>, mut remark: Section) {
    if let Some(known) = remarks.iter_mut().find(|known| known.title == remark.title) {
        remark.entries.retain(|entry| !known.entries.contains(entry));
        known.entries.extend(remark.entries);
    } else {
        remarks.push(remark);
    }
}

/// Says what becomes of the roll in the journal.
fn earlier_roll(context: Context<'_>) -> Option<Section> {
    let request = context.request;
    let job = context.run.job.as_ref()?;
    let roll = context.run.roll.as_ref()?;

    let is_same_command = job.origin() == request.origin();
    let is_concerned = if context.is_rollback() { is_same_command } else { !roll.is_done() };
    if !is_concerned {
        return None;
    }

    let is_replaced =
        is_same_command && (request.is_upgrade || job.changes.overlaps(&request.changes));
    let (verb, remark) = if context.approval.continues(context, job) {
        ("continues", None)
    } else if context.is_rollback() {
        ("undoes", None)
    } else if job.former.is_empty() || is_replaced {
        let remark =
            "Its changes stay, unless this plan replaces them. To undo them, use --rollback first.";
        ("abandons", Some(remark))
    } else {
        ("interrupts", Some("That rolling restart stays open, with its changes and its halt."))
    };

    let title = format!(
        "This plan {verb} the rolling restart of {:.0}. {}",
        job.began_at,
        summary::states(roll)
    );
    Some(Section::new(title, remark.map(Entry::item)))
}
