//! Overrides a guard.

use super::{Change, ChangeRefusal, Upgrade, command, guards, meant};
use crate::{
    crd::GuardOverride,
    group0_node::guard::{DONOR_BEHIND, Guard, refusing},
    reconcile::database::profile,
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};
use serde_json::json;

/// The most overrides, as in the CRD.
const MAX_OVERRIDES: usize = 32;

/// Adds the override to `spec.overrides`. It replaces one of the same guard, and those that have
/// expired.
pub(super) fn set_aside(
    upgrade: &Upgrade<'_>,
    guard: &str,
    reason: &str,
    until: Timestamp,
    now: Timestamp,
) -> Result<Change, ChangeRefusal> {
    let guard = named(guard)?;
    let spec = &upgrade.object.spec;
    let is_of_recovery = guard == DONOR_BEHIND;
    let profile = profile(spec.cluster_ref.dialect);
    if !profile.has_guards {
        return Err(ChangeRefusal::NotNow(format!(
            "{} is a {} cluster, whose checks cannot be overridden; to see them, run: {}",
            upgrade.name,
            profile.software,
            command(upgrade.object, "check")
        )));
    }
    if upgrade.only_goes_forward() && !is_of_recovery {
        return Err(ChangeRefusal::NotNow(format!(
            "no preflight check runs any more for {}, because it has passed its point of no \
             return: {}",
            upgrade.name,
            upgrade.situation()
        )));
    }
    let is_other = |known: &&GuardOverride| known.guard != guard && known.expires_at.0 > now;
    let mut overrides: Vec<_> = spec.overrides.iter().filter(is_other).cloned().collect();
    if overrides.len() >= MAX_OVERRIDES {
        return Err(ChangeRefusal::NotNow(format!(
            "spec.overrides already lists the maximum of {MAX_OVERRIDES} overrides: remove one"
        )));
    }
    overrides.push(GuardOverride {
        guard: guard.clone(),
        reason: reason.into(),
        expires_at: Time(until),
    });
    let mut follows = vec![format!(
        "Until {until:.0}, the upgrade may continue even if the preflight check {guard} fails. The \
         history of the run records your reason."
    )];
    let waits_for = &upgrade.status.blocked_by;
    if refusing(waits_for).as_ref() != Some(&guard) {
        follows.push(if waits_for.is_empty() {
            "The upgrade waits for nothing at present.".into()
        } else {
            format!("At present the upgrade waits for something else first: {waits_for}.")
        });
    }
    Ok(Change {
        subject: guard.clone(),
        summary: format!("override the preflight check {guard}"),
        shown: Vec::new(),
        follows,
        patches: vec![json!({"overrides": overrides})],
        asks: false,
    })
}

/// The name of the guard that a person means. Upper and lower case do not matter.
fn named(text: &str) -> Result<String, ChangeRefusal> {
    let known = guards();
    if let Some(name) = known.iter().find(|name| name.eq_ignore_ascii_case(text)) {
        return Ok(name.clone());
    }
    let fixed = Guard::ALL.iter().map(|guard| guard.name());
    if let Some(name) = fixed.into_iter().find(|name| name.eq_ignore_ascii_case(text)) {
        return Err(ChangeRefusal::NotNow(format!(
            "the preflight check {name} cannot be overridden; to see what it requires, run: \
             kubectl group0 explain {name}"
        )));
    }
    Err(ChangeRefusal::Unknown(format!(
        "there is no preflight check {text}.{} These can be overridden: {}",
        meant(text, guards()),
        known.join(", ")
    )))
}
