//! Tests the model checker. Certain rules keep a recovery safe. Each test here deliberately
//! switches one rule off, and the model checker must find a violation.

use crate::recovery_model::{
    losses::{another_survivor, approved, forming, the_upgraded_node, two_of_three},
    search::finds_violation,
    world::{Remaining, Rule, Setup},
};

fn with(remaining: impl FnOnce(&mut Remaining)) -> Setup {
    let mut setup = the_upgraded_node();
    remaining(&mut setup.remaining);
    setup
}

/// In a recovery, a survivor must not delete its group before all survivors are in recovery. This
/// test switches that rule off. The model checker must find that one survivor deletes its group
/// while another one still uses it.
#[test]
fn groups_must_not_be_deleted_before_all_are_in_recovery() {
    finds_violation(
        the_upgraded_node(),
        Rule::DeleteOnlyInRecovery,
        "no survivor deletes its group while another one takes part in it",
    );
}

/// A recovery plan must not be withdrawn after a survivor has deleted its group. This test switches
/// that rule off. The model checker must find that a survivor deletes its group and then withdraws
/// the plan.
#[test]
fn a_plan_must_not_be_withdrawn_after_a_group_is_deleted() {
    finds_violation(
        the_upgraded_node(),
        Rule::NoWithdrawalAfterReset,
        "no plan is withdrawn after a group was deleted under it",
    );
}

/// An acknowledged schema change is in the log of one survivor, which does not know that the change
/// is committed. This test makes the survivor apply only the entries that it knows to be committed.
/// The model checker must find that the change is lost.
#[test]
fn the_log_must_be_applied_to_its_end() {
    finds_violation(the_upgraded_node(), Rule::ApplyWholeLog, "no acknowledged change is lost");
}

/// A recovery must take the schema from the survivor with the newest log entry. This test breaks
/// the rule and chooses the survivor by commit index. The model checker must find a run that loses
/// an acknowledged change, because only the survivor that was not chosen had stored it. See
/// scenario 62 in `tests/node/scenarios.md`.
#[test]
fn the_schema_source_must_have_the_newest_log_entry() {
    finds_violation(
        the_upgraded_node(),
        Rule::CompareLastEntries,
        "no acknowledged change is lost",
    );
}

/// Each recovery founds a new group with a higher incarnation, so that nodes can distinguish it
/// from the former group. This test reuses the former incarnation. The model checker must find two
/// groups with the same incarnation after the lost nodes come back.
#[test]
fn a_new_group_must_have_a_new_incarnation() {
    finds_violation(two_of_three(), Rule::NewIncarnation, "each incarnation has only one group");
}

/// A new group must get a higher incarnation number than every earlier group, even one that no
/// survivor knows. This test switches that rule off, and expects the model checker to find two
/// groups with the same incarnation.
///
/// Scenario: a recovery founds a group, and the founder is lost before any other node learns of the
/// group. A second recovery follows, and reuses the incarnation of the unknown group.
#[test]
fn the_incarnation_must_exceed_that_of_a_lost_plan() {
    finds_violation(
        another_survivor(0b001),
        Rule::IncarnationExceedsPlans,
        "each incarnation has only one group",
    );
}

/// A new group must get a higher incarnation number than every earlier group, even one that no
/// survivor knows. This test switches that rule off, and expects the model checker to find two
/// groups with the same incarnation.
///
/// Scenario: a node founds the cluster's first group 0, and is lost before any other node learns of
/// the group. A recovery follows, and reuses the incarnation of the unknown group.
#[test]
fn the_incarnation_must_exceed_that_of_a_lost_founder() {
    finds_violation(
        forming(0b001),
        Rule::IncarnationExceedsPlans,
        "each incarnation has only one group",
    );
}

/// A person approves a recovery plan by its hash. This test makes any text count as approval of the
/// plan. The model checker must find that the operator carries out a plan whose hash was never
/// approved.
#[test]
fn only_its_own_hash_may_approve_a_plan() {
    let setup = approved(with(|remaining| remaining.mistakes = 1));
    finds_violation(
        setup,
        Rule::ApproveByPlanHash,
        "no request belongs to a plan that was never approved",
    );
}

/// A removed host comes back and tells the survivors about the former group, which they have
/// deleted. This test lets the survivors accept messages from removed hosts. The model checker must
/// find that they join the former group again. See scenario 64 in `tests/node/scenarios.md`.
#[test]
fn messages_of_removed_hosts_must_be_ignored() {
    finds_violation(
        with(|remaining| remaining.returns = 1),
        Rule::RefuseRemovedHosts,
        "no node is in a group with a host that it has removed",
    );
}
