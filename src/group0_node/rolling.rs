//! Plans the rolling restart and the point of no return that follows it. Each node is restarted
//! with two settings: the Raft flag (`consistent_cluster_management`) and the hold
//! (`consistent_cluster_management_hold`). The hold keeps the node from starting the upgrade until
//! the operator sends `Proceed`.

use super::{
    forming, gate,
    guard::{self, GuardTiming},
    input::PlanInput,
    restart,
};
use crate::{
    crd::{Mode, Phase},
    observation::{PodState, UpgradeState},
    plan::{
        Plan,
        blocker::{Approval, Blocker},
        timing::after,
    },
    stored::journal::{Action, Halt, Journal},
};

/// The maximum number of overridden safety checks in the journal. It is also the maximum in spec.
const MAX_OVERRIDES: usize = 32;
/// The maximum number of characters of the reason for a halt. The CRD allows slightly more.
const MAX_WHY_CHARS: usize = 1000;

/// Returns the plan for the next restart, or for the point of no return if every node has the Raft
/// flag.
pub(super) fn next(input: &PlanInput<'_>) -> Plan {
    if let Some(waiting) = restart::unreadable_pods(input) {
        return input.wait(Phase::Rolling, waiting);
    }
    if let Some(plan) = halted(input) {
        return plan;
    }
    if let Some(plan) = restart::recreate_corrected(input, Phase::Rolling) {
        return plan;
    }
    let corrected = after_correction(input);
    let input = &input.with(corrected.as_ref().unwrap_or(input.journal));
    let verdicts = guard::evaluate(input, |guard| guard.timing() == GuardTiming::EachRestart);
    let next = restart::next_pod(input, |_, pod| !(pod.flag && pod.hold));
    let mut waiting = gate::blockers(input, next.map(|(name, _)| name), &[UpgradeState::PreRaft]);
    waiting.splice(0..0, guard::refusals(&verdicts));
    if let Some((name, view)) = next {
        waiting.splice(0..0, restart::still_starting(input, name, view));
    }
    if !waiting.is_empty() {
        return restart::wait_for_gate(input, Phase::Rolling, waiting);
    }
    let mut journal = restart::gate_passed(input);
    record_overrides(&mut journal, &verdicts);
    // The first restarted pod (the canary) is ready with the Raft flag, so it needs no special
    // treatment any more.
    journal.canary = journal.canary.filter(|canary| !input.pod(canary).is_some_and(|pod| pod.flag));
    let input = &input.with(&journal);
    if let Some(plan) = restart::paced(input, Phase::Rolling, next.is_some()) {
        return plan;
    }
    let Some((name, view)) = next else { return before_no_return(input) };
    restart::templates_first(input, Phase::Rolling, true)
        .unwrap_or_else(|| restart::recreate(input, Phase::Rolling, name, view))
}

fn record_overrides(journal: &mut Journal, verdicts: &[guard::GuardResult]) {
    for text in guard::overrides_used(verdicts) {
        if journal.overridden.len() < MAX_OVERRIDES && !journal.overridden.contains(&text) {
            journal.overridden.push(text);
        }
    }
}

/// Plans a rollback if the first restarted pod (the canary) does not become ready with the Raft
/// flag. The pod is recreated without the flag. Then the run waits until a person changes `spec` or
/// a pod template.
fn halted(input: &PlanInput<'_>) -> Option<Plan> {
    let journal = input.journal;
    if let Some(halt) = &journal.halted
        && halt.generation == input.observed.object.generation
        && journal.template_hash.as_deref() == Some(&input.racks().template_hash())
    {
        return Some(roll_back(input, halt));
    }
    let canary = journal.canary.as_ref()?;
    let (view, pod) = (input.observed.nodes.get(canary)?, input.pod(canary)?);
    let is_only_one = restart::flagged(input).count() == 1;
    let why = input.healthy(canary, view).err()?;
    // The pod's start time comes from a Kubernetes clock, which may be behind the operator's clock.
    // The pod would then seem older than it is. So also require that `deadlines.podReady` has
    // passed on the operator's own clock since the restart.
    let had_time = |at| after(at, input.spec.deadlines.pod_ready.into()) <= input.now;
    let has_failed = (input.had_time(pod) && journal.last_restart_at.is_none_or(had_time))
        || matches!(pod.state, PodState::Broken(_));
    if !(pod.flag && is_only_one && has_failed)
        || input.racks().template_hash() != journal.template_hash.clone()?
    {
        return None;
    }
    let why = why.to_string().chars().take(MAX_WHY_CHARS).collect();
    let halt = Halt { node: canary.clone(), why, generation: input.observed.object.generation };
    let journal = Journal { halted: Some(halt.clone()), ..journal.clone() };
    Some(roll_back(&input.with(&journal), &halt))
}

/// Returns the journal without its halt, if a person has changed the template of the failed canary. The
/// status has asked for that change, so it is no `TemplateChanged`.
fn after_correction(input: &PlanInput<'_>) -> Option<Journal> {
    let rack = input.journal.halted.as_ref()?.node.rack;
    input.set_of(rack).ok().filter(|set| set.settled)?;
    let template_hash = Some(restart::hash_with_correction(input, rack)?);
    let is_changed = template_hash != input.journal.template_hash;
    is_changed.then(|| Journal { template_hash, halted: None, ..input.journal.clone() })
}

fn roll_back(input: &PlanInput<'_>, halt: &Halt) -> Plan {
    let failed = Blocker::CanaryFailed { node: halt.node.clone(), why: halt.why.clone() };
    let next = restart::next_pod(input, |_, pod| pod.flag || pod.hold);
    let mut plan =
        restart::templates_first(input, Phase::Rolling, false).unwrap_or_else(|| match next {
            Some(next) => {
                restart::recreate_gated(input, Phase::Rolling, next, &[UpgradeState::PreRaft])
            }
            None => Plan {
                journal: Journal { canary: None, ..input.journal.clone() },
                ..input.wait(Phase::Rolling, unhealthy(input))
            },
        });
    plan.report.blockers.insert(0, failed);
    plan.journal.halted = Some(halt.clone());
    plan.journal.canary = plan.journal.canary.filter(|_| next.is_some());
    plan
}

fn unhealthy(input: &PlanInput<'_>) -> Vec<Blocker> {
    input.observed.nodes.iter().filter_map(|(name, view)| input.healthy(name, view).err()).collect()
}

/// Checks the last conditions before the point of no return: the safety checks, the approval and
/// the backup. Every node already has the Raft flag, and the health check has passed. If all
/// conditions hold, returns the plan that passes the point of no return.
fn before_no_return(input: &PlanInput<'_>) -> Plan {
    let verdicts = guard::evaluate(input, |guard| guard.timing() != GuardTiming::Start);
    let blockers = guard::refusals(&verdicts);
    if !blockers.is_empty() {
        return input.wait(Phase::Rolling, blockers);
    }
    let run_id = &input.journal.run_id;
    if input.spec.mode == Mode::Supervised && input.spec.approved_run_id.as_ref() != Some(run_id) {
        return input.wait(
            Phase::Rolling,
            vec![Blocker::AwaitingApproval { of: Approval::Run { run_id: run_id.clone() } }],
        );
    }
    if let Some(plan) = backup(input) {
        return plan;
    }
    let backed_up_at = input.spec.backup.enabled.then_some(input.now);
    let mut journal =
        Journal { point_of_no_return_at: Some(input.now), backed_up_at, ..input.journal.clone() };
    record_overrides(&mut journal, &verdicts);
    forming::follow(&input.with(&journal))
}

fn backup(input: &PlanInput<'_>) -> Option<Plan> {
    if !input.spec.backup.enabled {
        return None;
    }
    let missing: Vec<_> =
        input.observed.nodes.keys().filter(|name| !input.journal.node(name).backed_up).collect();
    let first = (*missing.first()?).clone();
    let mut plan = input.wait(Phase::Rolling, vec![Blocker::BackupPending { node: first }]);
    plan.actions = missing.into_iter().map(|name| Action::Backup { node: name.clone() }).collect();
    Some(plan)
}
