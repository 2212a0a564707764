//! Tests that certain rules of the upgrade are necessary. Each test deliberately switches one rule
//! off, and the model checker must find the known failure that the rule prevents. The number in a
//! test's name is that of the scenario in `tests/node/scenarios.md`.

use crate::model::{
    disabled_rules::gets_stuck,
    search::finds_violation,
    world::{Rule, Setup},
};
use std::collections::BTreeSet;

/// A setup in which each node knows these peers.
pub fn with_peers(peers: &[&[u8]]) -> Setup {
    Setup {
        peers: peers.iter().map(|peers| peers.iter().copied().collect::<BTreeSet<_>>()).collect(),
        ..Setup::default()
    }
}

/// Shows that a node needs a read barrier to learn of all members before it completes the upgrade.
/// Node N has not yet applied the log entry that adds node B to group 0, and B still accepts schema
/// changes through gossip. With the barrier switched off, the model checker must find that N
/// completes the upgrade without waiting for B.
#[test]
fn trace_52_a_joining_node_that_knows_only_the_leader() {
    let setup = Setup {
        joined: true,
        skips_equivalent_orders: true,
        ..with_peers(&[&[1, 2], &[0], &[0, 1]])
    };
    finds_violation(setup, Rule::BarrierWaits, "S2");
}

/// New node N has the smallest host id. This test switches off the rule that a new node waits for
/// the upgrade of the others. The model checker must find that N founds a group of its own.
#[test]
fn trace_53_a_joining_node_that_founds_a_group() {
    let setup =
        Setup { new_nodes: 0b001, skips_equivalent_orders: true, ..with_peers(&[&[], &[2], &[1]]) };
    finds_violation(setup, Rule::FirstBootWaits, "S6");
}

/// New node N gets its snapshot from a node that still lacks schema changes. Normally, a member
/// adds a new node only after completing its own upgrade. This test switches that rule off. The
/// model checker must find that the nodes end with different schemas.
#[test]
fn trace_54_a_snapshot_before_the_last_pull() {
    let setup = Setup {
        new_nodes: 0b100,
        joined: true,
        skips_equivalent_orders: true,
        gossip_ddls: 1,
        has_unlisted: true,
        ..with_peers(&[&[1], &[0], &[]])
    };
    finds_violation(setup, Rule::UpgradedMembersAdd, "S7");
}

/// New node N joins while the others upgrade, and is permanently lost. This test switches off the
/// rule that N waits until the others have completed the upgrade. The model checker must find that
/// the upgrade cannot complete.
#[test]
fn trace_55_a_joining_node_that_is_lost() {
    gets_stuck(lost_joining_node(), Rule::FirstBootWaits);
}

/// Two nodes upgrade. A joining node may be permanently lost at any moment.
pub fn lost_joining_node() -> Setup {
    let (lost, crashes, unbreakable) = (0b100, 1, 0b011);
    Setup {
        new_nodes: 0b100,
        lost,
        crashes,
        unbreakable,
        joined: true,
        skips_equivalent_orders: true,
        has_unlisted: true,
        ..with_peers(&[&[1], &[0], &[0]])
    }
}

/// Node A has not yet applied the log entry that adds node C to group 0. The other nodes know all
/// members. Normally, a read barrier makes A apply this entry first. This test switches that rule
/// off. The model checker must find that A completes the upgrade without waiting for C.
#[test]
fn trace_56_a_late_configuration() {
    let setup = Setup {
        joined: true,
        skips_equivalent_orders: true,
        ..with_peers(&[&[1], &[0, 2], &[0, 1]])
    };
    finds_violation(setup, Rule::BarrierWaits, "S2");
}

/// Disables this rule, to show that it is needed: a node that leaves recovery mode submits to group
/// 0 the schema rows that its peers lack. While in recovery mode, the node acknowledges a schema
/// change that no other node has. If the node does not submit the rows, the model checker must find
/// that its peer never gets the change.
#[test]
fn trace_57_a_recovery_on_one_node() {
    let setup = Setup {
        starts_upgraded: true,
        recoveries: 1,
        recoverable: 0b01,
        gossip_ddls: 1,
        ..Setup::of(2)
    };
    finds_violation(setup, Rule::MissingRowsAreSubmitted, "S7");
}

/// Disables this rule, to show that it is needed: a recovered node may complete the upgrade as soon
/// as any one member has completed it. In a group of three, node A leaves recovery mode, B is dead,
/// and C has completed the upgrade. This test makes A ignore C's upgrade state. The model checker
/// must find that A never completes the upgrade.
#[test]
fn trace_58_a_node_leaves_recovery_beside_a_dead_member() {
    gets_stuck(recovery_beside_a_dead_member(), Rule::UpgradedMembersAreBelieved);
}

/// Returns a setup in which three nodes have completed the upgrade. One of them may be permanently
/// lost, and another one is in recovery for a while.
pub fn recovery_beside_a_dead_member() -> Setup {
    let (lost, crashes, unbreakable) = (0b100, 1, 0b011);
    Setup {
        starts_upgraded: true,
        recoveries: 1,
        recoverable: 0b010,
        lost,
        crashes,
        unbreakable,
        skips_equivalent_orders: true,
        ..Setup::of(3)
    }
}

/// A node stores the id of group 0 and crashes before the group has added it as a member. This test
/// switches off the rule that the node then asks again to be added. The model checker must find
/// that the upgrade cannot complete.
#[test]
fn trace_59_a_joining_node_that_does_not_ask_again() {
    gets_stuck(
        Setup { crashes: 1, skips_equivalent_orders: true, has_asked: true, ..Setup::of(2) },
        Rule::MembershipIsAsked,
    );
}

/// The node that founds group 0 crashes after it has stored the group id, and before it has stored
/// the first snapshot. This is possible only because this test deliberately uses two transactions
/// instead of one. The model checker must find that the upgrade cannot complete.
#[test]
fn trace_60_a_group_founded_in_two_transactions() {
    gets_stuck(
        Setup { crashes: 1, skips_equivalent_orders: true, has_asked: true, ..Setup::of(2) },
        Rule::FoundingIsAtomic,
    );
}

/// Disables this rule, to show that it is needed: a node that has stored a group id does not answer
/// discovery requests until it is a member of that group. Here the node with the smallest host id
/// founds the group, but its peers do not know this node. If nodes answer too early, with only a
/// list of peers, the model checker must find that a second group is founded.
#[test]
fn trace_61_a_founder_that_answers_discovery_too_early() {
    let setup = Setup { skips_equivalent_orders: true, ..with_peers(&[&[1], &[2], &[1]]) };
    finds_violation(setup, Rule::FounderDelaysAnswers, "S3");
}

/// A person stores the state `recovery` while the upgrade procedure runs. Normally, the procedure
/// then stops. This test switches that rule off. The model checker must find that the last step of
/// the upgrade overwrites `recovery`.
#[test]
fn trace_65_a_recovery_state_that_is_overwritten() {
    let setup = Setup { recoveries: 1, recoverable: 0b01, joined: true, ..Setup::of(2) };
    finds_violation(setup, Rule::RecoveryEndsProcedure, "a stored recovery");
}

/// A member allows new node N to join through gossip. Normally, the member records N before it
/// answers. This test switches that rule off. The model checker must find that the existing nodes
/// complete the upgrade without N.
#[test]
fn trace_71_a_join_approval_that_is_not_recorded() {
    finds_violation(joining_node_before_the_upgrade(), Rule::ApprovalIsRecorded, "S6");
}

/// Disables this rule, to show that it is needed: members refuse a join through gossip after they
/// have enabled the Raft feature. This test makes them approve such a late request from new node N.
/// The model checker must find that N changes the schema through gossip while another node already
/// uses group 0.
#[test]
fn trace_71_a_join_approval_that_comes_too_late() {
    finds_violation(joining_node_before_the_upgrade(), Rule::ApprovalEndsWithTheFeature, "S6");
}

/// Two nodes know each other and have not enabled the Raft feature yet. A third node joins through
/// gossip.
pub fn joining_node_before_the_upgrade() -> Setup {
    Setup {
        starts_before_feature: true,
        new_nodes: 0b100,
        skips_equivalent_orders: true,
        ..with_peers(&[&[1], &[0], &[0, 1]])
    }
}

/// Disables this rule, to show that it is needed: members still let a node join through gossip if
/// they recorded it as joining before they enabled the Raft feature. A member records new node N
/// and enables the feature, and N crashes before it has joined. The upgrade waits for N. This test
/// makes the member refuse N after N's restart, so the model checker must find that the upgrade
/// cannot complete.
#[test]
fn trace_72_a_joining_node_that_is_refused_after_a_crash() {
    let setup = Setup {
        starts_before_feature: true,
        new_nodes: 0b10,
        crashes: 1,
        unbreakable: 0b01,
        skips_equivalent_orders: true,
        ..with_peers(&[&[], &[0]])
    };
    gets_stuck(setup, Rule::RecordedMayJoin);
}

/// New node N is permanently lost while it joins through gossip. This test makes it impossible to
/// remove N. The model checker must find that the upgrade cannot complete.
#[test]
fn trace_72_a_lost_joining_node_that_cannot_be_removed() {
    gets_stuck(node_lost_while_joining(with_peers(&[&[], &[0]])), Rule::LostNodesCanBeRemoved);
}

/// Changes a setup so that its last node is new and joins through gossip. This node may be
/// permanently lost before it has joined.
pub fn node_lost_while_joining(setup: Setup) -> Setup {
    let last = 1 << (setup.peers.len() - 1);
    Setup {
        starts_before_feature: true,
        new_nodes: last,
        lost: last,
        crashes: 1,
        unbreakable: last - 1,
        skips_equivalent_orders: true,
        ..setup
    }
}

/// Disables this rule, to show that it is needed: a new node ignores its hold if the cluster has
/// already upgraded. The hold makes a node wait for the operator's `Proceed`, but no operator sends
/// `Proceed` after the upgrade. This test makes new node N obey its hold anyway. The model checker
/// must find that N never joins.
#[test]
fn trace_73_a_hold_that_still_counts_after_the_upgrade() {
    gets_stuck(joining_node_with_hold(), Rule::HoldEndsWithTheFeature);
}

/// A new node joins at any time. Its configuration holds its upgrade back until the node receives
/// `Proceed`.
pub fn joining_node_with_hold() -> Setup {
    Setup {
        starts_before_feature: true,
        held: 0b10,
        new_nodes: 0b10,
        skips_equivalent_orders: true,
        ..with_peers(&[&[], &[0]])
    }
}

/// A person ends the recovery of a node after another node has completed the upgrade. This test
/// makes the recovered node forget the upgrade state that it had reached. The model checker must
/// find that the recovered node changes the schema through gossip again.
#[test]
fn trace_74_a_node_that_forgets_its_upgrade_state_in_recovery() {
    let setup = Setup { starts_upgraded: true, recoveries: 1, recoverable: 0b01, ..Setup::of(2) };
    finds_violation(setup, Rule::ReachedStateIsKept, "S6");
}

/// Disables this rule, to show that it is needed: a node sets pushed schema changes aside until its
/// upgrade procedure has ended. This test makes nodes merge them at once. The model checker must
/// find that node C misses a change:
///
/// 1. Nodes A and B leave recovery, each with a schema change of its own.
/// 2. A compares its schema with its peers' to decide which rows to submit to group 0.
/// 3. B pushes its change to A. A merges it, too late to submit it.
/// 4. B sees that A has the change, so B does not submit it either.
#[test]
fn trace_75_rows_merged_after_the_comparison() {
    finds_violation(two_recoveries(), Rule::PushesAreDeferred, "S7");
}

/// Returns a setup in which three nodes have completed the upgrade. Two of them are in recovery
/// mode and may leave it. Clients send at most two schema changes in total to these two nodes.
pub fn two_recoveries() -> Setup {
    let (in_recovery, without_clients) = (0b011, 0b100);
    Setup {
        starts_upgraded: true,
        in_recovery,
        gossip_ddls: 2,
        without_clients,
        skips_equivalent_orders: true,
        ..Setup::of(3)
    }
}

/// This test deliberately lets new node N get its snapshot from a member that has not completed the
/// upgrade. This member lacks some schema changes that were made through gossip. The model checker
/// must find that N lacks these changes, too.
#[test]
fn trace_76_a_snapshot_of_a_member_that_is_not_upgraded() {
    finds_violation(
        joining_node_beside_an_unlisted_one(),
        Rule::UpgradedMembersMakeSnapshots,
        "S7",
    );
}

/// The first node knows no peer and completes the upgrade alone. A second node and a new node then
/// find it.
pub fn joining_node_beside_an_unlisted_one() -> Setup {
    let without_clients = 0b110;
    Setup {
        new_nodes: 0b100,
        skips_equivalent_orders: true,
        gossip_ddls: 1,
        without_clients,
        has_unlisted: true,
        ..with_peers(&[&[], &[0], &[]])
    }
}
