//! The table of what an administrator must know before a version upgrade, or before
//! the move to Raft on a release.

use super::Release;
use std::{fmt, ops::Range};

pub(crate) struct ReleaseWarning {
    concern: Concern,
    text: &'static str,
    /// A commit or a file of ScyllaDB's repository.
    source: &'static str,
}

enum Concern {
    /// The move has a defect on these releases.
    Move(&'static [Range<Release>]),
    /// The same, but only for tables with CDC.
    Cdc(&'static [Range<Release>]),
    /// It holds for an upgrade from one of these releases to that one, or to a later one.
    Jump(Range<Release>, Release),
    /// Such an upgrade changes the format of hints.
    Hints(Range<Release>, Release),
    /// Such an upgrade fails. The end of the range is the patch level that allows it.
    BrokenJump(Range<Release>, Release),
}

const fn at(major: u32, minor: u32, patch: u32) -> Release {
    Release::new(major, minor, patch)
}

const OLD_HINTS: &str = "The new release may not read the hints of the former one, and such a \
                         file blocks later hints. So `upgrade` and spec.rollout first let \
                         each node deliver its hints";

static ALL: [ReleaseWarning; 9] = [
    ReleaseWarning {
        concern: Concern::Cdc(&[at(6, 0, 0)..at(7, 0, 0)]),
        text: "If you use CDC, a node can miss the new CDC generation",
        source: "commit 4f5550d7f2",
    },
    ReleaseWarning {
        concern: Concern::Move(&[
            at(6, 2, 0)..at(7, 0, 0),
            at(2025, 1, 0)..at(2025, 1, 6),
            at(2025, 2, 0)..at(2025, 2, 2),
        ]),
        text: "A query for roles that times out halts group 0 on its node",
        source: "commit afe786843f",
    },
    ReleaseWarning {
        concern: Concern::Move(&[
            at(2025, 1, 6)..at(2025, 1, 11),
            at(2025, 2, 2)..at(2025, 3, 7),
            at(2025, 4, 0)..at(2025, 4, 2),
        ]),
        text: "Service levels stop applying until the nodes restart",
        source: "commit ffae4a9698",
    },
    ReleaseWarning {
        concern: Concern::Hints(at(5, 4, 0)..at(6, 0, 0), at(6, 0, 0)),
        text: OLD_HINTS,
        source: "db/commitlog/commitlog.cc of 6.0",
    },
    ReleaseWarning {
        concern: Concern::Hints(at(6, 1, 0)..at(6, 2, 0), at(6, 2, 0)),
        text: OLD_HINTS,
        source: "db/commitlog/commitlog.cc of 6.2",
    },
    ReleaseWarning {
        concern: Concern::Hints(at(2024, 1, 0)..at(2024, 2, 0), at(2024, 2, 0)),
        text: OLD_HINTS,
        source: "db/commitlog/commitlog.cc of 6.0",
    },
    ReleaseWarning {
        concern: Concern::Hints(at(2024, 2, 0)..at(2024, 3, 0), at(2025, 1, 0)),
        text: OLD_HINTS,
        source: "db/commitlog/commitlog.cc of 6.2",
    },
    ReleaseWarning {
        concern: Concern::Jump(at(6, 2, 0)..at(7, 0, 0), at(2025, 1, 0)),
        text: "The licence changes: 6.2 is the last release under the AGPL. Read the new licence \
               before you install",
        source: "LICENSE-ScyllaDB-Source-Available.md",
    },
    ReleaseWarning {
        concern: Concern::BrokenJump(at(2026, 1, 0)..at(2026, 1, 5), at(2026, 3, 0)),
        text: "2026.3 cannot load tables from before 6.0 until a start on 2026.1.5 or later has \
               given them a version",
        source: "service/migration_manager.cc",
    },
];

impl fmt::Display for ReleaseWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.", self.text)
    }
}

impl ReleaseWarning {
    pub fn source(&self) -> String {
        format!("Source: {} in ScyllaDB's repository.", self.source)
    }

    /// Whether the run itself deals with it, so that it asks nothing of a person.
    pub const fn is_handled(&self) -> bool {
        matches!(self.concern, Concern::Hints(..))
    }
}

/// Returns the defects of the move on this release, each with the next release that lacks it.
fn move_defects(on: Release) -> impl Iterator<Item = (&'static ReleaseWarning, Release)> {
    ALL.iter().filter_map(move |warning| {
        let (Concern::Move(ranges) | Concern::Cdc(ranges)) = warning.concern else { return None };
        let range = ranges.iter().find(|range| range.contains(&on))?;
        Some((warning, range.end))
    })
}

/// Returns the first later patch level without a known defect of the move, if this one has any.
pub(crate) fn patch_before_move(on: Release) -> Option<Release> {
    // The release that fixes one defect may have another.
    let mut fixed = on;
    while let Some(next) = move_defects(fixed).map(|(_, fixed_in)| fixed_in).max() {
        fixed = next;
    }

    (fixed != on && fixed.series() == on.series()).then_some(fixed)
}

pub(crate) fn defects_of_move(on: Release, may_use_cdc: bool) -> Vec<&'static ReleaseWarning> {
    let defects = move_defects(on).map(|(defect, _)| defect);
    defects.filter(|defect| may_use_cdc || !matches!(defect.concern, Concern::Cdc(_))).collect()
}

/// Warns of these defects of the move on this release, and says how to avoid them.
pub(crate) fn warning(on: Release, defects: &[&ReleaseWarning]) -> Option<String> {
    if defects.is_empty() {
        return None;
    }

    let defects: Vec<_> = defects.iter().map(ToString::to_string).collect();
    let fix = match patch_before_move(on) {
        Some(patch) => &format!(
            "Install {patch} or a later patch release first: --to {patch} does so before the \
             upgrade to Raft"
        ),
        None => {
            "No patch release fixes it; on servers, --postpone-move postpones the upgrade to Raft \
             until a later release"
        }
    };

    Some(format!(
        "The upgrade to Raft is known to be faulty on this release. {} {fix}.",
        defects.join(" ")
    ))
}

pub(crate) fn of_jump(from: Release, to: Release) -> impl Iterator<Item = &'static ReleaseWarning> {
    ALL.iter().filter(move |warning| match &warning.concern {
        Concern::Jump(former, first) | Concern::Hints(former, first) => {
            former.contains(&from) && to >= *first
        }
        _ => false,
    })
}

/// Returns why this version upgrade would fail, and the patch level that must come first.
pub(crate) fn needed_patch(
    from: Release,
    to: Release,
) -> Option<(&'static ReleaseWarning, Release)> {
    ALL.iter().find_map(|warning| match &warning.concern {
        Concern::BrokenJump(former, first) if former.contains(&from) && to >= *first => {
            Some((warning, former.end))
        }
        _ => None,
    })
}

/// Whether one of these releases may not read the hints of the other.
pub(crate) fn changes_hints(one: Release, other: Release) -> bool {
    let mut warnings = of_jump(one.min(other), one.max(other));
    warnings.any(|warning| matches!(warning.concern, Concern::Hints(..)))
}
