//! Tests the model checker. The operator relies on the API server and the nodes to enforce certain
//! rules. Each test here deliberately switches one rule off, and the model checker must find a
//! violation.

use crate::roll_model::{
    search::finds_violation,
    world::{Rule, Setup},
};

/// An eviction must fail if the pod has changed since the operator observed it. This test switches
/// that rule off. The model checker must find a case in which a former operator evicts a pod,
/// although the journal does not contain this action.
#[test]
fn evictions_without_version_check_are_found() {
    finds_violation(
        Setup { unknowns: 1, elections: 1, ..Setup::default() },
        Rule::PodVersionIsChecked,
        "every harmful action is in the journal",
    );
}

/// A node must refuse requests from an operator with an older epoch. This test switches that rule
/// off. The model checker must find that a late request from an earlier operator starts the upgrade
/// on a node after the upgrade was cancelled.
#[test]
fn nodes_without_epoch_check_are_found() {
    let setup = Setup {
        elections: 1,
        deletes_of_object: 1,
        cancels: 1,
        from_no_return: true,
        ..Setup::default()
    };
    finds_violation(setup, Rule::EpochIsChecked, "no node receives Proceed in a cancelled run");
}

/// An operator may write the `Group0Upgrade` only if nobody has changed it since the operator read
/// it. This test switches that rule off. Two operators then overwrite each other's journal. The
/// model checker must find an action that takes effect without being in the journal.
#[test]
fn status_writes_without_version_check_are_found() {
    finds_violation(
        Setup { elections: 1, ..Setup::default() },
        Rule::ObjectVersionIsChecked,
        "every harmful action is in the journal",
    );
}

/// An operator must store each action in the journal before it acts. This test switches that rule
/// off. Another operator then does not know which actions may still take effect. The model checker
/// must find an action that takes effect without being in the journal.
#[test]
fn unstored_intents_are_found() {
    finds_violation(
        Setup { elections: 1, ..Setup::default() },
        Rule::IntentsAreWritten,
        "every harmful action is in the journal",
    );
}

/// If pods that went away never come back, the model checker must find that the upgrade never ends.
#[test]
fn pods_that_never_return_are_found() {
    finds_violation(Setup::default(), Rule::PodsComeBack, "the upgrade can end from every state");
}
