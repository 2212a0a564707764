//! The statistics of a share: failed requests among all, or the requests of some nodes among those of more.
//!
//! Evidence is the value of the G-test. Chance exceeds 6 in about one of 70 comparisons, and 12 in one of 2,000.

use std::fmt;

const MILLION: f64 = 1e6;

#[expect(clippy::cast_precision_loss, reason = "the counts of some hours are far below 2^52")]
pub(super) const fn real(count: u64) -> f64 {
    count as f64
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(super) const fn whole(value: f64) -> u64 {
    value as u64
}

pub(super) const fn to_millionths(ratio: f64) -> u64 {
    whole(ratio * MILLION)
}

pub(super) const fn of_millionths(count: u64) -> f64 {
    real(count) / MILLION
}

#[derive(Clone, Copy)]
pub(super) struct Share {
    pub part: f64,
    pub whole: f64,
}

impl Share {
    pub const fn new(part: f64, whole: f64) -> Self {
        Self { part: part.min(whole), whole }
    }

    pub fn ratio(self) -> f64 {
        self.part / self.whole.max(f64::MIN_POSITIVE)
    }

    /// Returns a sample of the same size with another ratio.
    pub fn at(self, ratio: f64) -> Self {
        Self::new(ratio * self.whole, self.whole)
    }

    /// Returns the evidence that the true share is not this ratio.
    pub fn evidence_against(self, ratio: f64) -> f64 {
        let term = |count: f64, ratio: f64| {
            if count > 0.0 { count * (count / (self.whole * ratio.max(1e-12))).ln() } else { 0.0 }
        };
        2.0 * (term(self.part, ratio) + term(self.whole - self.part, 1.0 - ratio))
    }

    /// Returns the evidence that this share is above the other. It is negative if the share is below.
    pub fn evidence_above(self, other: Self) -> f64 {
        let both = Self::new(self.part + other.part, self.whole + other.whole).ratio();
        (self.evidence_against(both) + other.evidence_against(both))
            .copysign(self.ratio() - other.ratio())
    }
}

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.0} of {:.0} requests ({:.1} %)", self.part, self.whole, 100.0 * self.ratio())
    }
}
