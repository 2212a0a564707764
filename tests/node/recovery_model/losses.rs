//! Explores how three nodes recover after one or two of them are lost. Each search combines the
//! loss with a different set of faults. In every state the invariants must hold, and the cluster
//! must still be able to recover. Scenario numbers refer to `tests/node/scenarios.md`.

use crate::recovery_model::{
    search::holds,
    world::{Remaining, Setup},
};

/// The states that a search must reach if a lost node can come back.
const RETURNS: [&str; 3] =
    ["recovered", "the plan is withdrawn and all nodes are back", "a removed node is back"];

/// One of three nodes has completed the upgrade. This node is lost.
pub fn the_upgraded_node() -> Setup {
    Setup {
        lost: 0b100,
        is_final: 0b100,
        terms: 2,
        remaining: Remaining { losses: 1, changes: 1, ..Remaining::default() },
        ..Setup::default()
    }
}

/// One of three nodes is lost. A schema change that it acknowledged must survive the recovery, even
/// if the only other copy is an unapplied entry in a survivor's log. Scenario 62 of
/// `tests/node/scenarios.md` is the same case with five nodes, three of which are lost.
#[test]
fn one_node_is_lost() {
    let reaches = vec![
        "recovered",
        "an acknowledged change is only in a log",
        "only some survivors are fenced",
    ];
    holds(Setup { reaches, ..the_upgraded_node() });
}

/// A lost node comes back at any moment of the recovery, and may be lost again. Either the operator
/// withdraws the recovery plan, or the node stays removed from the cluster. Covers scenarios 63,
/// 64, 77 and 78 of `tests/node/scenarios.md`.
#[test]
fn a_lost_node_returns() {
    let reaches = vec![
        "recovered",
        "only some survivors are fenced",
        "the plan is withdrawn and all nodes are back",
        "a removed node is back",
        "two recovery plans",
    ];
    let setup = the_upgraded_node();
    let remaining = Remaining { losses: 2, returns: 1, ..setup.remaining };
    holds(Setup { remaining, reaches, ..setup });
}

/// One node is lost, and a survivor crashes at any point of the recovery. The recovery must still
/// complete.
#[test]
fn a_survivor_crashes() {
    let setup = the_upgraded_node();
    let remaining = Remaining { crashes: 1, ..setup.remaining };
    holds(Setup { remaining, reaches: vec!["recovered"], ..setup });
}

/// One node is lost. During the recovery another operator takes over, at any moment. Requests from
/// the former operator may still arrive later. The recovery must still complete.
#[test]
fn another_operator_takes_over() {
    let setup = the_upgraded_node();
    let remaining = Remaining { operator_changes: 1, ..setup.remaining };
    let reaches = vec!["recovered", "a request of an earlier operator is pending"];
    holds(Setup { remaining, reaches, ..setup });
}

/// Two of three nodes are lost, and may come back. The recovery must keep every acknowledged schema
/// change that the survivor has.
#[test]
fn two_nodes_are_lost() {
    let reaches = RETURNS.into();
    holds(Setup { reaches, ..two_of_three() });
}

/// Two of three nodes are lost, and the third one crashes at any point of the recovery. The
/// recovery must still complete.
#[test]
fn two_nodes_are_lost_and_the_survivor_crashes() {
    let setup = two_of_three();
    let remaining = Remaining { crashes: 1, ..setup.remaining };
    holds(Setup { remaining, ..setup });
}

/// Two of three nodes are lost, and another operator takes over at any point of the recovery. The
/// recovery must still complete.
#[test]
fn two_nodes_are_lost_and_another_operator_takes_over() {
    let setup = two_of_three();
    let remaining = Remaining { operator_changes: 1, ..setup.remaining };
    holds(Setup { remaining, ..setup });
}

/// During a recovery, the lost node comes back and a survivor crashes, both at any moment. All
/// remaining nodes must end in one working group.
#[test]
fn a_lost_node_returns_and_a_survivor_crashes() {
    let setup = the_upgraded_node();
    let remaining = Remaining { returns: 1, crashes: 1, changes: 0, ..setup.remaining };
    let reaches = RETURNS.into();
    holds(Setup { remaining, terms: 1, reaches, ..setup });
}

/// During a recovery, the lost node comes back and another operator takes over, both at any moment.
/// All remaining nodes must end in one working group.
#[test]
fn a_lost_node_returns_and_another_operator_takes_over() {
    let setup = the_upgraded_node();
    let remaining = Remaining { returns: 1, operator_changes: 1, changes: 0, ..setup.remaining };
    let reaches = RETURNS.into();
    holds(Setup { remaining, terms: 1, reaches, ..setup });
}

/// All three nodes are in `synchronize`, just before the end of the upgrade, when one of them is
/// lost. It may come back, and a node may complete the upgrade at the same moment. All remaining
/// nodes must end in one working group. Covers scenario 46 of `tests/node/scenarios.md`.
#[test]
fn one_node_is_lost_in_synchronize() {
    let setup = the_upgraded_node();
    let remaining = Remaining { returns: 1, ..setup.remaining };
    let reaches = RETURNS.into();
    holds(Setup { remaining, is_final: 0, reaches, ..setup });
}

/// One of three nodes is lost and comes back just before the end of the upgrade. Meanwhile a
/// survivor crashes, and another operator takes over. If the recovery plan is withdrawn, every node
/// must learn this, including the survivor that was down.
#[test]
fn a_lost_node_returns_while_a_survivor_is_down() {
    let remaining = Remaining {
        losses: 1,
        returns: 1,
        crashes: 1,
        operator_changes: 1,
        ..Remaining::default()
    };
    holds(Setup { is_final: 0, terms: 1, remaining, ..the_upgraded_node() });
}

/// In this test, every recovery plan needs the approval of a person. The person may enter a wrong
/// plan hash first, or overwrite the right hash before the operator reads it. The operator must
/// never carry out a plan that was not approved.
#[test]
fn a_person_approves_the_plan() {
    let setup = approved(the_upgraded_node());
    let remaining = Remaining { mistakes: 2, ..setup.remaining };
    holds(Setup { remaining, reaches: vec!["recovered", "an invalid hash is approved"], ..setup });
}

/// The lost node comes back, so the first recovery plan is withdrawn. The node is lost again, so
/// there is a second plan. A person then approves the hash of the first plan. This must not count
/// as approval of the second plan.
#[test]
fn a_person_approves_an_earlier_plan() {
    let setup = approved(the_upgraded_node());
    let remaining = Remaining { losses: 2, returns: 1, mistakes: 1, changes: 0, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "the hash of an earlier plan is approved"];
    holds(Setup { terms: 1, remaining, reaches, ..setup });
}

/// Changes a setup so that a person must approve every plan.
pub fn approved(setup: Setup) -> Setup {
    Setup { needs_approval: true, has_person: true, ..setup }
}

/// A survivor is permanently lost during the recovery. The only remaining node must complete a
/// second recovery. The second plan needs approval if the first plan had chosen the lost survivor
/// as the source of the schema.
#[test]
fn a_survivor_is_lost_during_the_recovery() {
    let reaches = vec!["recovered", "two recovery plans", "the source of the schema is lost"];
    holds(Setup { reaches, ..another_survivor(0b001) });
}

/// During a recovery, one survivor founds the new group, and the other one joins it. The survivor
/// that joins is permanently lost. A second recovery must complete.
#[test]
fn the_joining_survivor_is_lost_during_the_recovery() {
    holds(Setup { reaches: vec!["recovered", "two recovery plans"], ..another_survivor(0b010) });
}

/// During a recovery, a survivor is permanently lost, and another operator takes over at any point.
/// A second recovery must complete.
#[test]
fn a_survivor_is_lost_and_another_operator_takes_over() {
    let setup = another_survivor(0b001);
    let remaining = Remaining { operator_changes: 1, changes: 0, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "a request of an earlier operator is pending"];
    holds(Setup { terms: 1, remaining, reaches, ..setup });
}

/// During a recovery, one of the two survivors is permanently lost, and the other one crashes at
/// any moment. A second recovery must complete.
#[test]
fn a_survivor_is_lost_and_the_last_one_crashes() {
    let setup = another_survivor(0b001);
    let remaining = Remaining { crashes: 1, changes: 0, ..setup.remaining };
    holds(Setup { terms: 1, remaining, reaches: vec!["two recovery plans"], ..setup });
}

/// During a recovery, one of the two survivors is permanently lost, and the node that was lost
/// first may come back. The remaining nodes must end in one working group.
#[test]
fn a_survivor_is_lost_and_the_first_lost_node_returns() {
    let setup = another_survivor(0b011);
    let remaining = Remaining { returns: 1, changes: 0, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "the plan is withdrawn and all nodes are back"];
    holds(Setup { remaining, terms: 1, reaches, ..setup });
}

/// During a recovery, one of the two survivors is permanently lost, and another operator takes
/// over. The node that was lost first may come back. The remaining nodes must end in one working
/// group.
#[test]
fn the_first_lost_node_returns_and_another_operator_takes_over() {
    let setup = another_survivor(0b011);
    let remaining = Remaining { returns: 1, operator_changes: 1, changes: 0, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "the plan is withdrawn and all nodes are back"];
    holds(Setup { remaining, terms: 1, reaches, ..setup });
}

/// During a recovery, one of the two survivors is permanently lost, and the other one crashes. The
/// node that was lost first may come back. The remaining nodes must end in one working group.
#[test]
fn the_first_lost_node_returns_and_the_last_survivor_crashes() {
    let setup = another_survivor(0b011);
    let remaining = Remaining { returns: 1, crashes: 1, changes: 0, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "the plan is withdrawn and all nodes are back"];
    holds(Setup { remaining, terms: 1, reaches, ..setup });
}

/// In this test, every recovery plan needs the approval of a person. A survivor is permanently lost
/// during the recovery, so there is a second plan. The person may approve the hash of the first
/// plan by mistake. This must not count as approval of the second plan.
#[test]
fn a_survivor_is_lost_and_a_person_approves() {
    let setup = approved(another_survivor(0b010));
    let remaining = Remaining { mistakes: 1, ..setup.remaining };
    let reaches =
        vec!["recovered", "two recovery plans", "the hash of an earlier plan is approved"];
    holds(Setup { remaining, reaches, ..setup });
}

/// One node is lost. Later one of the survivors in `lost_later` is permanently lost, too.
pub fn another_survivor(lost_later: u8) -> Setup {
    let setup = the_upgraded_node();
    let remaining = Remaining { later_losses: 1, ..setup.remaining };
    Setup { lost_later, has_person: true, remaining, ..setup }
}

/// One of three nodes is lost before or while they form their first group 0, and may come back. A
/// client changes the schema through gossip. The remaining nodes must end up in one working group,
/// and their schema must contain this change.
#[test]
fn one_node_is_lost_before_group_0_exists() {
    let setup = forming(0b100);
    let remaining = Remaining { returns: 1, ..setup.remaining };
    let reaches = vec![
        "recovered",
        "the plan is withdrawn and all nodes are back",
        "a removed node is back",
        "a node is lost before group 0 exists",
    ];
    holds(Setup { remaining, reaches, ..setup });
}

/// The founder of the first group is lost, and a survivor crashes. The recovery must still
/// complete.
#[test]
fn the_founder_is_lost() {
    let setup = forming(0b001);
    let remaining = Remaining { crashes: 1, ..setup.remaining };
    let reaches =
        vec!["recovered", "a node is lost before group 0 exists", "only lost nodes know the group"];
    holds(Setup { remaining, reaches, ..setup });
}

/// One of three nodes is lost before or while they form their first group 0. Another operator takes
/// over during the recovery. The recovery must still complete.
#[test]
fn one_node_is_lost_before_group_0_exists_and_another_operator_takes_over() {
    let setup = forming(0b010);
    let remaining = Remaining { operator_changes: 1, ..setup.remaining };
    let reaches = vec![
        "recovered",
        "a node is lost before group 0 exists",
        "a request of an earlier operator is pending",
    ];
    holds(Setup { remaining, reaches, ..setup });
}

/// Three nodes that have no group yet. The nodes in `lost` will be lost.
pub fn forming(lost: u8) -> Setup {
    Setup {
        lost,
        is_forming: true,
        terms: 1,
        remaining: Remaining { losses: 1, gossip_changes: 1, ..Remaining::default() },
        ..Setup::default()
    }
}

/// Three nodes have completed the upgrade. Two of them are lost, and may come back.
pub fn two_of_three() -> Setup {
    let remaining =
        Remaining { losses: 1, returns: 1, changes: 1, gossip_changes: 1, ..Remaining::default() };
    Setup { lost: 0b110, is_final: 0b111, terms: 1, remaining, ..Setup::default() }
}
