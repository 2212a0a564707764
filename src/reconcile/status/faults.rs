//! Adds to the conditions the faults that no plan knows: those of the members, and of the Secrets.

use super::bounded;
use crate::{crd::Group0UpgradeStatus, members::faults::MemberFinding};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::{Condition, Time},
    jiff::Timestamp,
};

/// The reason and the condition for a Secret of the spec that the operator cannot use.
pub(in crate::reconcile) const SECRET_UNUSABLE: &str = "SecretUnusable";

/// A status that is being made.
pub(super) struct Conditions<'a> {
    pub status: &'a mut Group0UpgradeStatus,
    pub before: &'a Group0UpgradeStatus,
    pub now: Timestamp,
}

impl Conditions<'_> {
    /// Adds this condition, or replaces it.
    pub fn set(&mut self, kind: &str, value: &str, fault: &MemberFinding) {
        let mut former = self.before.conditions.iter();
        let old = former.find(|old| old.type_ == kind && old.status == value);
        let condition = Condition {
            type_: kind.into(),
            status: value.into(),
            reason: fault.reason.into(),
            message: bounded(&fault.message),
            observed_generation: Some(self.status.observed_generation),
            last_transition_time: old
                .map_or(Time(self.now), |old| old.last_transition_time.clone()),
        };

        match self.status.conditions.iter_mut().find(|present| present.type_ == kind) {
            Some(present) => *present = condition,
            None => self.status.conditions.push(condition),
        }
    }

    /// The operator may still work with the values that it has read before. It would fail only at its
    /// next start, so the object must not look well.
    pub fn add_unusable_secret(&mut self, cause: &str) {
        let fault = MemberFinding { reason: SECRET_UNUSABLE, message: cause.into() };
        self.set(SECRET_UNUSABLE, "True", &fault);
        self.set("Ready", "False", &fault);

        if self.status.blocked_by.is_empty() {
            self.status.message = bounded(cause);
        }
    }
}
