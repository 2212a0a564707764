//! Decides how old an observation may be, and calculates with the durations of spec without
//! overflow.

use crate::{crd::Group0UpgradeSpec, observation::Part};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::time::Duration;

/// Returns an observed value if it is no older than [`answer_max`]. Otherwise returns an error that
/// says why the value cannot be used.
pub(crate) fn fresh<'a, T>(spec: &Group0UpgradeSpec, part: &'a Part<T>) -> Result<&'a T, String> {
    match part {
        Part::Known { value, age } if *age <= answer_max(spec) => Ok(value),
        Part::Known { age, .. } => Err(format!("the last answer is too old ({} s)", age.as_secs())),
        Part::Unknown(why) => Err(why.clone()),
    }
}

/// Returns how old a node's last status may be before the node no longer counts as answering. The
/// limit is the polling interval plus the timeout of one status request.
pub(crate) fn answer_max(spec: &Group0UpgradeSpec) -> SignedDuration {
    let every = spec.cluster_ref.dialect.poll_every();
    signed(Duration::from(spec.deadlines.rpc).saturating_add(every))
}

/// Converts a duration of spec. A duration that is too long becomes the longest possible one.
pub(crate) fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::try_from(duration).unwrap_or(SignedDuration::MAX)
}

/// The time `duration` after `at`, or the last possible time.
pub(crate) fn after(at: Timestamp, duration: Duration) -> Timestamp {
    at.saturating_add(signed(duration)).unwrap_or(Timestamp::MAX)
}
