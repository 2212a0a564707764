//! Plans the stage before the first restart. Evaluates every safety check ([`guard`]). When all of
//! them pass, the journal records the hashes of the pod templates.

use super::{guard, input::PlanInput, rolling};
use crate::{crd::Phase, plan::Plan};

/// Evaluates every safety check. If all pass, the rolling restart begins.
pub(super) fn next(input: &PlanInput<'_>) -> Plan {
    let verdicts = guard::evaluate(input, |_| true);
    let blockers = guard::refusals(&verdicts);
    if !blockers.is_empty() {
        return input.wait(Phase::Preflight, blockers);
    }
    let mut journal = input.journal.clone();
    journal.preflight_passed_at = Some(input.now);
    journal.template_hash = Some(input.racks().template_hash());
    journal.overridden = guard::overrides_used(&verdicts).collect();
    rolling::next(&input.with(&journal))
}
