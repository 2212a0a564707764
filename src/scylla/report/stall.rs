//! Says why a ScyllaDB cluster makes no progress. The operator only reports a stall: it never
//! restarts a node that holds user data to end one.

use crate::{
    crd::Phase,
    observation::NodeFacts,
    plan::{Plan, Stall, blocker::Blocker, finding::Code, progress::Deadline},
    scylla::input::PlanInput,
    stored::journal::StallClass,
};

pub(in crate::scylla) fn report(
    input: &PlanInput<'_>,
    plan: &mut Plan,
    Deadline { since, stalled_at }: Deadline,
) {
    if input.now < stalled_at {
        plan.reconcile_at = plan.reconcile_at.min(stalled_at);
        return;
    }
    let class = class(input, plan);
    plan.report.stall = Some(Stall { class, evidence: plan.first_obstacle(), since });
    if plan.report.phase != Phase::Complete || class == StallClass::QuorumLost {
        plan.report.phase = Phase::Stalled;
    }
}

fn class(input: &PlanInput<'_>, plan: &Plan) -> StallClass {
    let blockers = &plan.report.blockers;
    let has = |codes: &[Code]| {
        let is_one = |why: &Blocker| matches!(why, Blocker::ClusterNotReady { finding } if codes.contains(&finding.code));
        blockers.iter().any(is_one)
    };
    if plan.journal.active_database_recovery().is_some()
        || blockers.iter().any(Blocker::refuses_recovery)
    {
        StallClass::RecoveryStuck
    } else if has(&[Code::QuorumLost]) {
        StallClass::QuorumLost
    } else if has(&[Code::NoAnswer, Code::AccessRefused, Code::MissingRights]) {
        StallClass::NodeUnreachable
    } else if plan.journal.point_of_no_return_at.is_none() {
        StallClass::MoveBlocked
    } else if input.inventory.answers().all(NodeFacts::has_moved_what_it_can) {
        StallClass::ClusterUnhealthy
    } else {
        StallClass::MoveStuck
    }
}
