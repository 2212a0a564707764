//! Decides which approval a recovery plan needs.

use crate::{
    crd::RecoveryMode,
    group0_node::input::PlanInput,
    observation::HostId,
    plan::{
        blocker::{Approval, Blocker},
        timing::signed,
    },
    stored::journal::{Loss, Recovery, plan_hash},
};

/// Returns a list with a blocker if this recovery plan still needs approval, and an empty list
/// otherwise. If the plan replaces an earlier one, the list begins with the reason for the
/// replacement.
pub(super) fn missing(input: &PlanInput<'_>, recovery: &Recovery) -> Vec<Blocker> {
    let Some(approval) = approval(input, recovery) else { return Vec::new() };
    recovery.replan_reason.clone().map(Blocker::from).into_iter().chain([approval]).collect()
}

/// Returns a blocker if this recovery plan still needs approval. Mode `Automatic` needs no approval
/// if the loss of every excluded host is proven. There is one exception: a person must approve the
/// plan if an earlier plan had chosen a survivor as the source of the schema, and that survivor was
/// then lost.
pub(super) fn approval(input: &PlanInput<'_>, recovery: &Recovery) -> Option<Blocker> {
    let spec = &input.spec.recovery;
    let (hash, approved) = (plan_hash(&recovery.plan), spec.approved_plan_hash.as_ref());
    let is_proven = |host: &HostId| {
        let Some(record) = input.journal.unresponsive.get(host) else { return false };
        let is_due =
            record.proven_at(signed(spec.dead_after.into())).is_some_and(|at| at <= input.now);
        is_due && record.evidence.as_ref().is_some_and(|proof| proof.loss != Loss::NodeDeleted)
    };
    let all_proven = recovery.plan.excluded.iter().all(is_proven) && !recovery.needs_human;
    let is_automatic = spec.mode == RecoveryMode::Automatic;
    let is_missing = approved != Some(&hash) && !(is_automatic && all_proven);
    let plan = || Approval::Plan {
        number: recovery.plan.number,
        hash,
        approved: approved.cloned(),
        not_automatic: is_automatic.then_some(if recovery.needs_human {
            "the survivor that was chosen as the source of the schema is lost"
        } else {
            "at least one excluded host is not proven lost. Only a lost volume or an \
             out-of-service Kubernetes node counts as proof, after spec.recovery.deadAfter"
        }),
    };
    is_missing.then(|| Blocker::AwaitingApproval { of: plan() })
}
