//! The Rust path of the release `e0b12b8` that later code has replaced. New code must not use it.

use group0_api::v1;
use group0_core::status::Evidence;

/// Converts evidence into its message.
#[deprecated(note = "use v1::Evidence::from")]
pub fn evidence(evidence: &Evidence) -> v1::Evidence {
    evidence.into()
}
