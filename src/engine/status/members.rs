//! Adds the members to the status, and their faults to its conditions.

use super::bounded;
use crate::model::{
    crd::Group0UpgradeStatus,
    members::{Census, faults::Fault},
    observe::NodeFacts,
};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::{Condition, Time},
    jiff::Timestamp,
};

/// The limit of `status.unlistedStatefulSets`.
const UNLISTED_MAX: usize = 16;

pub(super) fn add(
    census: &Census<'_, impl NodeFacts>,
    status: &mut Group0UpgradeStatus,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) {
    status.members = census.members.values().cloned().collect();
    status.former_members = census.former_members().collect();
    status.unlisted_stateful_sets =
        census.unlisted_sets().into_iter().take(UNLISTED_MAX).map(String::from).collect();

    let is = |kind: &str, value: &str| {
        status
            .conditions
            .iter()
            .any(|condition| condition.type_ == kind && condition.status == value)
    };
    let needs_recovery = is("QuorumHealthy", "False") || is("RecoveryRequired", "True");

    // A recovery has a plan of its own for pods and claims.
    let homeless = census.homeless(needs_recovery);
    let fault = homeless.or_else(|| census.leftover()).filter(|_| !is("Recovering", "True"));

    let mut set = |kind: &str, value: &str, fault: &Fault| {
        let old = before.conditions.iter().find(|old| old.type_ == kind && old.status == value);
        let condition = Condition {
            type_: kind.into(),
            status: value.into(),
            reason: fault.reason.into(),
            message: bounded(&fault.message),
            observed_generation: Some(status.observed_generation),
            last_transition_time: old.map_or(Time(now), |old| old.last_transition_time.clone()),
        };

        match status.conditions.iter_mut().find(|present| present.type_ == kind) {
            Some(present) => *present = condition,
            None => status.conditions.push(condition),
        }
    };

    if let Some(fault) = fault {
        set("Degraded", "True", &fault);
        set("Ready", "False", &fault);
    }
    if let Some(fault) = census.unlisted() {
        set("RacksUnlisted", "True", &fault);
    }
}
