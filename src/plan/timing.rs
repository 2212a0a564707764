//! Decides how old an observation may be, and calculates with the durations of spec without
//! overflow.

use crate::crd::{Dialect, Group0UpgradeSpec};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::time::Duration;

/// How long a granted eviction counts as a stop.
/// The API server ends a request within a minute. The rest allows for the clocks of two replicas.
pub(crate) const RESERVED_FOR: SignedDuration = SignedDuration::from_secs(90);

/// Returns how old a node's last status may be before the node no longer counts as answering. The
/// limit is the polling interval plus the timeout of one status request.
pub(crate) fn answer_max(spec: &Group0UpgradeSpec) -> SignedDuration {
    answer_max_of(spec.cluster_ref.dialect, spec.deadlines.rpc.into())
}

/// The same for this timeout.
pub(crate) fn answer_max_of(dialect: Dialect, timeout: Duration) -> SignedDuration {
    signed(timeout.saturating_add(dialect.poll_every()))
}

/// Converts a duration of spec. A duration that is too long becomes the longest possible one.
pub(crate) fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::try_from(duration).unwrap_or(SignedDuration::MAX)
}

/// The time `duration` after `at`, or the last possible time.
pub(crate) fn after(at: Timestamp, duration: Duration) -> Timestamp {
    at.saturating_add(signed(duration)).unwrap_or(Timestamp::MAX)
}
