//! Handles a recovery plan that cannot be finished. This happens if a survivor was lost or an
//! excluded host is alive. It also happens if a node has stored a recovery plan that is not in the
//! journal.

use super::{approval, context::StepContext, freeze, report, withdraw};
use crate::{
    group0_node::health::Member,
    plan::{Plan, blocker::Blocker},
    stored::journal::{Donor, Recovery, ReplanEvent, ReplanReason},
};

/// Makes the operator wait if a survivor has stored a recovery plan that is not in the journal.
/// Such a recovery plan has either a higher number than the one in the journal, or the same number
/// and a different text. A person has to find out who made it. Meanwhile, the journal's recovery
/// plan can still be withdrawn if it has not passed its point of no return.
pub(super) fn other_plan(context: &StepContext<'_>) -> Option<Plan> {
    let Recovery { plan: ours, ended_at, .. } = &context.recovery;
    let is_other = |member: &&Member<'_>| {
        let stored = member.node.evidence.plan.as_ref();
        stored.is_some_and(|stored| {
            let plan = &stored.plan;
            plan.number > ours.number || (plan.number == ours.number && plan.text != ours.text)
        })
    };
    let member = context
        .members()
        .find(is_other)
        .filter(|_| ended_at.is_none() && withdraw::cause(context).is_none())?;
    let number = member.node.evidence.plan.as_ref().map_or(0, |stored| stored.plan.number);
    let may_be_withdrawn = context.recovery.may_be_withdrawn();
    let other = Blocker::OtherPlan { node: member.name.clone(), number, may_be_withdrawn };
    Some(report::plan(context.input, context.recovery.clone(), vec![other]))
}

/// Replaces a recovery plan that cannot be finished with a new one, made from the hosts that are
/// alive now. A recovery plan cannot be finished in two cases:
///
/// - One of its survivors is lost.
/// - A host that it excludes is alive again, and the plan cannot be withdrawn because an earlier
///   recovery plan has passed its point of no return.
pub(super) fn plan(context: &StepContext<'_>) -> Option<Plan> {
    let (input, recovery) = (context.input, &context.recovery);
    if recovery.verified_at.is_some() || recovery.withdrawn.is_some() || input.has_working_group() {
        return None;
    }
    let reason = lost_survivor(context).or_else(|| returned_host(context))?;
    let needs_human = recovery.needs_human || reason.event == ReplanEvent::DonorLost;
    let blocker = Blocker::from(reason.clone());
    Some(match freeze::successor(input, recovery) {
        Ok(next) => {
            let next = Recovery { needs_human, replan_reason: Some(reason), ..next };
            let blockers = [blocker].into_iter().chain(approval::approval(input, &next)).collect();
            let mut plan = report::plan(input, next, blockers);
            plan.journal.nodes.values_mut().for_each(|node| node.backed_up = false);
            plan
        }
        Err(refused) => {
            report::plan(input, recovery.clone(), [blocker].into_iter().chain(refused).collect())
        }
    })
}

fn lost_survivor(context: &StepContext<'_>) -> Option<ReplanReason> {
    let Recovery { plan, donor, .. } = &context.recovery;
    let dead = &context.input.cluster.dead;
    let lost_survivor = dead.iter().find(|dead| plan.survivors.contains(&dead.host))?;
    let lost_donor = dead.iter().find(|dead| *donor == Some(Donor::Host(dead.host)));
    let was_lost = format!("was lost while recovery plan {} was being carried out", plan.number);
    let (event, text) = match lost_donor {
        Some(donor) => (
            ReplanEvent::DonorLost,
            format!(
                "{} {was_lost}. It was that plan's source of the schema. A new recovery plan \
                 chooses another survivor as the source, and a person must approve the new plan",
                donor.name
            ),
        ),
        None => (
            ReplanEvent::SurvivorLost,
            format!(
                "{} {was_lost}: a new recovery plan replaces that plan and needs its own approval",
                lost_survivor.name
            ),
        ),
    };
    Some(ReplanReason { event, text })
}

fn returned_host(context: &StepContext<'_>) -> Option<ReplanReason> {
    let recovery = &context.recovery;
    let alive = withdraw::alive(context.input, recovery)
        .filter(|_| recovery.forward_only && recovery.reset_at.is_none())?;
    let text = format!(
        "{} (host {alive}) is alive, although recovery plan {} excludes it as lost: a new recovery \
         plan counts this host as a survivor and needs its own approval",
        recovery.name_of(alive),
        recovery.plan.number
    );
    Some(ReplanReason { event: ReplanEvent::Returned, text })
}
