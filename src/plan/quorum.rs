//! The one rule for majorities. The audits count on their own, on purpose.

use crate::crd::Consistency;
use serde::Serialize;

/// The voters of group 0. While the voters change, those of the set that is closer to a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Quorum {
    /// The number of voters that are up.
    pub up: usize,
    /// The number of all voters.
    pub voters: usize,
}

impl Quorum {
    /// Whether enough voters are up for group 0 to work.
    pub const fn is_majority(self) -> bool {
        self.up * 2 > self.voters
    }

    /// Returns how many more voters may fail. `None` without a majority.
    pub(crate) const fn spare(self) -> Option<usize> {
        self.up.checked_sub(self.voters / 2 + 1)
    }

    /// Whether these replicas can serve a request at this level.
    pub(crate) const fn meets(self, level: Consistency) -> bool {
        match level {
            Consistency::Quorum | Consistency::LocalQuorum => self.is_majority(),
            Consistency::One | Consistency::LocalOne => self.up > 0,
        }
    }
}
