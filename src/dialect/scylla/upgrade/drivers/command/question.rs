//! Puts the plan together that a person must approve.

use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::runner::Wait,
        roll::ending,
        upgrade::{
            checks::effect,
            step::{Consent, Context},
            steps::list::Steps,
        },
    },
    model::{
        guidance::Notice,
        journal::Maintenance,
        outline::{Entry, Section, Short},
        request::{Risk, Scope},
    },
};
use k8s_openapi::jiff::SignedDuration;

const MEANWHILE: &str = "Until the end, nobody may change the schema, repair, or add, remove or \
                         restart nodes. Suspend ScyllaDB Manager, and tools that write \
                         scylla.yaml. If a key that keeps gossip returns to a file, it is \
                         corrected again.";

const MEANWHILE_SHORT: &str = "Nobody may change the schema, repair, or add, remove or restart \
                               nodes. Suspend ScyllaDB Manager, and tools that write scylla.yaml.";

/// Fails with the plan, unless the person has approved the next step that needs that.
pub(super) fn ask(
    context: Context<'_>,
    view: &View<'_>,
    run: &Maintenance,
    steps: &Steps<'_>,
) -> Result<(), Wait> {
    let Some(next) = steps.iter().find(|it| it.consent() != Consent::Needless) else {
        return Ok(());
    };
    let members = view.members.iter().map(|it| it.host_id);
    let reached = steps.iter().position(|it| it.ends_run()).map_or(steps.len(), |it| it + 1);
    let chosen = &run.request.chosen;
    let scope = Scope {
        steps: steps[..reached].iter().map(|it| it.name()).collect(),
        hosts: members.filter(|it| chosen.is_empty() || chosen.contains(it)).collect(),
        ..Scope::default()
    };
    let covers = |it: &Scope| {
        next.consent() == Consent::Implied
            || (it.steps.contains(next.name()) && it.hosts.is_superset(&scope.hosts))
    };
    if run.approved.as_ref().is_some_and(covers) {
        return Ok(());
    }
    let (mut plan, mut remarks) = (Vec::new(), Vec::<Section>::new());
    for step in &steps[..reached] {
        let mut sections = step.describe()?.into_iter();
        let Some(own) = sections.next() else { continue };
        let own = if run.request.is_upgrade { own.numbered(plan.len() + 1) } else { own };
        plan.push(Section { step: Some(step.name()), ..own });
        sections.for_each(|it| add_remark(&mut remarks, it));
    }
    let has_more = steps[reached..].iter().any(|it| it.consent() == Consent::Named);
    plan.extend(
        has_more.then(|| Section::new("Your limit leaves the further steps to a later run.", [])),
    );
    plan.extend(
        run.request.until.map(|it| {
            Section::new(format!("No node stops, and no move begins, after {it:.0}."), [])
        }),
    );
    let unfinished =
        run.job.as_ref().zip(context.input.journal.roll.as_ref()).filter(|(job, record)| {
            if context.is_rollback() {
                Some(job.origin()) == run.request.undoes
            } else {
                !record.is_done()
            }
        });
    let earlier = unfinished.map(|(job, record)| {
        let (verb, remark) = if effect::continues(context, job) {
            ("continues", None)
        } else if context.is_rollback() {
            ("undoes", None)
        } else if job.former.is_empty()
            || (job.origin() == run.request.origin()
                && (run.request.is_upgrade || job.changes.overlaps(&run.request.changes)))
        {
            ("abandons", Some("Its changes stay, unless this plan replaces them. To undo them, use --rollback first."))
        } else {
            ("interrupts", Some("That roll stays open, with its changes and its halt."))
        };
        Section::new(
            format!("This plan {verb} the roll of {:.0}. {}", job.began_at, ending::states(record)),
            remark.map(Entry::item),
        )
    });
    remarks.extend(context.accepts(Risk::LostHints).then(|| {
        Section::new(
            "No node waits for its hints, so they may be lost. Repair all data afterwards.",
            [],
        )
    }));
    let gaps = &run.request.means.gaps;
    remarks.extend((!gaps.is_empty()).then(|| {
        Section::new("Not covered:", gaps.iter().map(Entry::gap)).in_short(Short::Omitted)
    }));
    remarks.extend(
        run.request
            .is_upgrade
            .then(|| Section::new(MEANWHILE, []).in_short(Short::As(MEANWHILE_SHORT.into()))),
    );
    let whole = earlier.into_iter().chain(plan).chain(remarks).collect();
    let orders =
        steps.iter().map(|it| (it.name(), it.order())).filter(|it| !it.1.is_empty()).collect();
    Err(Wait::telling(Notice::Ask(Scope { orders, ..scope }, whole)).lasting(SignedDuration::ZERO))
}

/// Two rolls of one plan share a title, but the second can have further gaps.
fn add_remark(all: &mut Vec<Section>, mut new: Section) {
    let Some(known) = all.iter_mut().find(|it| it.title == new.title) else { return all.push(new) };
    new.entries.retain(|it| !known.entries.contains(it));
    known.entries.extend(new.entries);
}
