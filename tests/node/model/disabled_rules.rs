//! Tests the model checker. The code around the state machines must follow certain rules. Each test
//! here deliberately switches one rule off, and the model checker must find a violation.

use crate::model::{
    search::{Search, finds_violation},
    world::{Rule, Setup},
};
use group0_testkit::explore::keeps_its_properties;
use std::collections::BTreeSet;

/// Switches a rule off and checks that the upgrade can then no longer complete from some states.
/// All other properties must still hold.
pub fn gets_stuck(setup: Setup, rule: Rule) {
    let stuck = keeps_its_properties(Search::new(Setup { off: Some(rule), ..setup }));
    assert!(stuck.is_some(), "the goal should not be reachable from every state without {rule:?}");
}

#[test]
fn schema_versions_must_be_compared() {
    finds_violation(Setup { gossip_ddls: 1, ..Setup::of(2) }, Rule::VersionsAreCompared, "S2");
}

#[test]
fn upgrade_states_must_be_reported_truthfully() {
    finds_violation(Setup { gossip_ddls: 1, ..Setup::of(2) }, Rule::UpgradeStatesAreTrue, "S2");
}

#[test]
fn upgrade_states_must_be_durable() {
    finds_violation(Setup { crashes: 1, ..Setup::of(2) }, Rule::UpgradeStateIsDurable, "S6");
}

#[test]
fn rows_missing_from_group_0_must_be_submitted() {
    let peers = vec![BTreeSet::new(), BTreeSet::from([0])];
    finds_violation(
        Setup { peers, gossip_ddls: 1, has_unlisted: true, ..Setup::default() },
        Rule::MissingRowsAreSubmitted,
        "S7",
    );
}

/// Shows that an acknowledged schema change is lost unless its node retries a superseded Raft
/// command. A command is superseded, and has no effect, if the schema has changed since the command
/// was prepared. Here that happens because another node adds schema rows to the log first. The test
/// makes the client's node report success instead of retrying.
#[test]
fn a_superseded_command_must_be_retried() {
    let peers = vec![BTreeSet::new(), BTreeSet::from([0])];
    finds_violation(
        Setup { peers, gossip_ddls: 1, logged_ddl: true, has_unlisted: true, ..Setup::default() },
        Rule::ConflictIsNoticed,
        "S5",
    );
}

#[test]
fn schema_changes_by_gossip_must_be_refused_in_synchronize() {
    finds_violation(Setup { gossip_ddls: 1, ..Setup::of(2) }, Rule::GossipDdlIsRefused, "S1");
}

#[test]
fn the_back_off_must_end() {
    gets_stuck(Setup { timeouts: 1, ..Setup::of(2) }, Rule::BackoffEnds);
}
