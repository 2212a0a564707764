//! The waits that several steps have.

use crate::{
    crd::DueCommand,
    observation::NodeName,
    plan::{blocker::Blocker, finding::RefusalCode, step_failure::StepFailure},
    scylla::upgrade::Wait,
};

pub(super) const IN_ITS_POD: &str = "run the command in status.recovery.due, or kubectl group0 \
                                     recover. scylla-operator would not recreate the pod while \
                                     one with a lower ordinal is lost";
pub(super) const NO_SEED: &str = "the survivor would not start beside the pod of a job. Run the \
                                  command in status.recovery.due, or kubectl group0 recover";
pub(super) const UNAPPROVED: &str = "a lost pod has a PVC that the approved plan does not name. If it is \
                          the disk of a lost node, run the command in status.recovery.due";
pub(super) const NO_POD: &str =
    "the pod of the next lost host is unknown, so replace it as status.recovery.plan says";
pub(super) const ON_A_DEAD_KUBERNETES_NODE: &str = "a lost pod ends only with its Node object. \
                                 Switch that Kubernetes node off permanently, and run the command \
                                 in status.recovery.due";
pub(super) const BY_A_PERSON: &str = "a lost pod needs an empty disk. Run the command in \
                           status.recovery.due, or set spec.recovery.deleteLostClaims to true";

/// The recovery goes on by itself once this is done.
pub(super) fn running(step: impl Into<String>) -> Wait {
    Wait::on(Blocker::RecoveryStepRunning { step: step.into() })
}

pub(super) fn by_a_person(why: &'static str, command: Option<DueCommand>) -> Wait {
    Wait::on(Blocker::RecoveryNeedsCommand { why }).until(command)
}

/// A person must choose the next step.
pub(super) fn failed(step_failure: StepFailure) -> Wait {
    Wait::on(Blocker::RecoveryStepFailed { step_failure })
}

pub(super) fn would_not_start(node: &NodeName, why: String) -> Blocker {
    Blocker::RecoveryRefused {
        code: RefusalCode::WouldNotStart,
        nodes: vec![node.to_string()],
        why,
    }
}
