//! Describes what each release of ScyllaDB requires. Before a cluster upgrades to the next release,
//! certain parts of its metadata must have moved to Raft.
//!
//! Nodes of release 2026.2 and later refuse to start in a cluster that has not finished this move.
//! 2026.1 is the last release that can finish it.
//!
//! All other differences between releases come from two files. The [`catalog`] has the facts that
//! `make knowledge` extracts from ScyllaDB's source, and [`rules`] has those that a person has read there.

pub(crate) mod catalog;
pub(crate) mod rules;
mod spans;
pub(crate) mod version_upgrade;
pub(crate) mod warnings;

use serde::Deserialize;
use std::{fmt, str::FromStr};

pub(crate) use rules::Behavior;

/// A version without its build: `6.0.4` for `6.0.4-0.20240919.abc`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub struct Release {
    pub(crate) major: u32,
    pub(crate) minor: u32,
    pub(crate) patch: u32,
}

/// The requirements that a release places on a cluster that runs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The schema, and the parts named here, must be on Raft before the upgrade to the next
    /// release.
    Move {
        /// Whether topology and authentication must be on Raft.
        topology: bool,
        /// Whether the state of view building must be on Raft.
        views: bool,
        /// The summary for users once everything required is on Raft.
        verdict: &'static str,
    },
    /// Nodes of this release start only in a cluster that has finished the move.
    Finished,
}

impl Release {
    /// Creates a release from the parts of its version.
    pub const fn new(major: u32, minor: u32, patch: u32) -> Self {
        Self { major, minor, patch }
    }

    pub(crate) const fn series(self) -> (u32, u32) {
        (self.major, self.minor)
    }

    /// Returns the public series from which this one descends. Unlike their numbers, these series
    /// are in the order of their behavior.
    pub(crate) const fn lineage(self) -> (u32, u32) {
        match self.series() {
            (2023, 1) => (5, 2),
            (2024, 1) => (5, 4),
            (2024, 2) => (6, 0),
            series => series,
        }
    }

    /// Whether the topology can move to Raft on this release.
    pub(crate) fn has_move(self) -> bool {
        matches!(self.rule(), Some(Rule::Move { topology: true, .. }))
    }

    /// Whether the build status of views follows the topology to Raft.
    pub(crate) fn moves_views(self) -> bool {
        Behavior::MovesViews.holds(self)
    }

    /// Whether a node can join without tokens, once the topology is on Raft.
    pub(crate) fn has_arbiters(self) -> bool {
        Behavior::Arbiters.holds(self)
    }

    /// Whether a load of several SSTables into a table with tablets can skip some of them.
    pub(crate) fn skips_sstables(self) -> bool {
        Behavior::SkipsSstables.holds(self)
    }

    /// Whether its series is later than every series whose source was read.
    pub(crate) fn is_newer_than_catalog(self) -> bool {
        self.series() > catalog::newest().series()
    }

    /// Whether one of ScyllaDB's recovery procedures is known to apply to this release.
    pub(crate) fn can_recover(self) -> bool {
        self.rule().is_some() && !self.is_group0_node()
    }

    /// Returns the default of `consistent_cluster_management`, if this release obeys that key.
    pub(crate) fn raft_by_default(self) -> Option<bool> {
        if Behavior::RaftOffByDefault.holds(self) {
            return Some(false);
        }
        Behavior::RaftOnByDefault.holds(self).then_some(true)
    }

    /// Whether this is a release of `group0-node`. No ScyllaDB with `system.versions` has its number.
    pub(crate) const fn is_group0_node(self) -> bool {
        self.major == 0
    }

    /// Returns what this release requires of the cluster that runs it. Returns `None` for an
    /// unknown release, because its requirements cannot be guessed.
    pub fn rule(self) -> Option<Rule> {
        let before = |verdict| Some(Rule::Move { topology: false, views: false, verdict });
        let during = |verdict| Some(Rule::Move { topology: true, views: false, verdict });
        match (self.major, self.minor) {
            _ if self.is_group0_node() => before("The schema is on Raft. Nothing is left to do."),
            (5, 2) => before("The schema is on Raft. The next release is 5.4."),
            (2023, 1) => before("The schema is on Raft. The next release is 2024.1."),
            (5, 4) => before(
                "Upgrade to 6.0, where the topology can be upgraded to Raft. Then check again.",
            ),
            (2024, 1) => before(
                "Upgrade to 2024.2 or 2025.1, where the topology can be upgraded to Raft. Then \
                 check again.",
            ),
            (6, 0) => during("Nothing to do on this release. The next one is 6.1."),
            (6, 1) => during("Nothing to do on this release. The next one is 6.2."),
            (2024, 2) => during("Nothing to do on this release. The next one is 2025.1."),
            (6, 2) => during("Ready for 2026.1, by way of 2025.1. Check again on 2026.1."),
            (2025, 1..=4) => during("Ready for 2026.1. Check again there."),
            (2026, 1) => {
                Some(Rule::Move { topology: true, views: true, verdict: "Ready for 2026.4." })
            }
            (2026, 2..) | (2027..2100, _) => Some(Rule::Finished),
            _ => None,
        }
    }
}

impl FromStr for Release {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let version = text.split(['-', '~', '+']).next().unwrap_or_default();
        let mut parts = version.split('.').map(|part| part.parse().map_err(drop));
        let mut part = || parts.next();
        let release = Self {
            major: part().ok_or(())??,
            minor: part().ok_or(())??,
            patch: part().transpose()?.unwrap_or_default(),
        };
        if part().is_some() { Err(()) } else { Ok(release) }
    }
}

impl TryFrom<String> for Release {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse().map_err(|()| format!("{text} is not a release"))
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(text: &str) -> Option<Rule> {
        text.parse::<Release>().ok().and_then(Release::rule)
    }

    #[test]
    fn versions_are_read_as_the_server_writes_them() {
        for (text, release) in [
            ("6.0.4-0.20240919.localbuild", "6.0.4"),
            ("2026.2.0~rc1-0.2026", "2026.2.0"),
            ("5.4", "5.4.0"),
        ] {
            assert_eq!(
                text.parse::<Release>().map(|release| release.to_string()),
                Ok(release.to_owned())
            );
        }
        for text in ["", "6", "six", "6.x.1", "6.0.4.1", "-6.0"] {
            assert!(text.parse::<Release>().is_err(), "{text}");
        }
    }

    #[test]
    fn each_release_asks_for_what_the_next_one_needs() {
        let must = |text: &str| match rule(text) {
            Some(Rule::Move { topology, views, .. }) => Some((topology, views)),
            _ => None,
        };
        for text in ["5.4.9", "2024.1.0"] {
            assert_eq!(must(text), Some((false, false)), "{text}");
        }
        for text in ["6.0.4", "6.1.0", "6.2.3", "2024.2.1", "2025.1.0", "2025.4.7"] {
            assert_eq!(must(text), Some((true, false)), "{text}");
        }
        assert_eq!(must("2026.1.3"), Some((true, true)));
        for text in ["2026.2.0", "2026.4.1", "2027.1.0"] {
            assert_eq!(rule(text), Some(Rule::Finished), "{text}");
        }
    }

    #[test]
    fn the_needs_of_an_unknown_release_are_not_guessed() {
        for text in
            ["4.6.0", "5.1.1", "6.3.0", "2022.2.0", "2024.3.0", "2025.5.0", "2025.0.1", "666.0.0"]
        {
            assert_eq!(rule(text), None, "{text}");
        }
    }
}
