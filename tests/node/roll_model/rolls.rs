//! Explores rolling restarts of three pods, with a different set of faults in each search. In every
//! state the invariants must hold, and the upgrade must still be able to end.

use crate::roll_model::{search::holds, world::Setup};

#[test]
fn undisturbed() {
    holds(Setup { backup: true, reaches: vec!["complete"], ..Setup::default() });
}

#[test]
fn pods_crash() {
    holds(Setup { crashes: 2, reaches: vec!["complete"], ..Setup::default() });
}

/// Somebody other than the operator deletes pods, as when a Kubernetes node is drained. A recreated
/// pod has the Raft settings only if the StatefulSet's template has them at that time. The upgrade
/// must still complete.
#[test]
fn pods_are_deleted() {
    holds(Setup { deletions: 2, reaches: vec!["complete"], ..Setup::default() });
}

/// One pod is not ready when the run begins. The operator restarts this pod first, and must
/// complete the upgrade.
#[test]
fn one_node_is_unhealthy() {
    holds(Setup { sick: Some(0), crashes: 1, reaches: vec!["complete"], ..Setup::default() });
}

#[test]
fn cancelled_and_started_again() {
    let reaches = vec!["complete", "cancelled", "cancelled too late"];
    holds(Setup { cancels: 2, crashes: 1, lean: true, reaches, ..Setup::default() });
}

/// An operator sends an action, gets no answer, and is replaced by another operator. The action may
/// still take effect later. The upgrade must still complete.
#[test]
fn unanswered() {
    let reaches = vec!["complete", "an action of an earlier operator is pending"];
    holds(Setup { unknowns: 1, elections: 1, lean: true, reaches, ..Setup::default() });
}

/// An operator sends an action and gets no answer, and a person cancels the upgrade. The action may
/// still take effect later. The upgrade must still end, either cancelled or complete.
#[test]
fn unanswered_and_cancelled() {
    let reaches = vec!["complete", "cancelled"];
    holds(Setup { unknowns: 1, cancels: 1, lean: true, reaches, ..Setup::default() });
}

/// The API server's answers to writes get lost, so the operator does not know whether its status
/// was stored. The upgrade must still end, either cancelled or complete.
#[test]
fn writes_without_answer() {
    let reaches = vec!["complete", "cancelled"];
    holds(Setup { lost_writes: 2, cancels: 1, lean: true, reaches, ..Setup::default() });
}

/// The operator gets outdated data about a pod or the database node in it: it sees their state from
/// before the last restart. The upgrade must still complete. The operator must not restart a pod
/// until the previously restarted pod is healthy again.
#[test]
fn outdated_observations() {
    holds(Setup { stale: 1, crashes: 1, reaches: vec!["complete"], ..Setup::default() });
}

#[test]
fn outdated_observations_while_one_node_is_unhealthy() {
    let reaches = vec!["complete"];
    holds(Setup { stale: 2, crashes: 1, sick: Some(0), lean: true, reaches, ..Setup::default() });
}

/// Another operator becomes the leader. The former leader does not notice, and may resume its work
/// at any later time. The upgrade must still complete. Neither operator may restart a pod until the
/// previously restarted pod is healthy again.
#[test]
fn another_operator() {
    holds(Setup {
        elections: 1,
        reaches: vec!["complete", "two operators act"],
        ..Setup::default()
    });
}

#[test]
fn another_operator_and_a_crash() {
    let reaches = vec!["complete", "two operators act"];
    holds(Setup { elections: 1, crashes: 1, lean: true, reaches, ..Setup::default() });
}

#[test]
fn another_operator_and_cancelled() {
    let reaches = vec!["complete", "cancelled", "two operators act"];
    holds(Setup { elections: 1, cancels: 1, lean: true, reaches, ..Setup::default() });
}

/// Somebody deletes the `Group0Upgrade` and creates it again, so the journal in its status is lost.
/// An earlier action may still take effect. The upgrade must still complete.
#[test]
fn another_object() {
    let reaches = vec!["complete", "an action of an earlier operator is pending"];
    holds(Setup { deletes_of_object: 1, unknowns: 1, lean: true, reaches, ..Setup::default() });
}

#[test]
fn another_object_is_cancelled() {
    let reaches = vec!["complete", "cancelled"];
    holds(Setup { deletes_of_object: 1, cancels: 1, lean: true, reaches, ..Setup::default() });
}

/// An earlier `Group0Upgrade` of this cluster was deleted together with its journal. Two actions of
/// the earlier upgrade may still change a pod and the StatefulSet's template. The new upgrade must
/// still complete.
#[test]
fn a_lost_record() {
    holds(Setup {
        is_record_lost: true,
        crashes: 1,
        lean: true,
        reaches: vec!["complete"],
        ..Setup::default()
    });
}

/// An earlier `Group0Upgrade` of this cluster is deleted together with its journal, and then all
/// nodes crash. So the new operator cannot learn the epoch of the earlier operator: the journal is
/// gone, and no node answers. The new upgrade must still complete.
#[test]
fn a_lost_record_in_an_outage() {
    holds(Setup {
        is_record_lost: true,
        outages: 1,
        lean: true,
        reaches: vec!["complete"],
        ..Setup::default()
    });
}
