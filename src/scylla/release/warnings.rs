//! Selects the rules that an administrator must know before a version upgrade, or before the move to Raft on a
//! release.

use super::{Behavior, Release};
use std::fmt;

/// A rule whose text a plan shows.
#[derive(Clone, Copy)]
pub(crate) struct ReleaseWarning(Behavior);

const DEFECTS_OF_MOVE: [Behavior; 3] = [
    Behavior::UpgradeToRaftMissesCdc,
    Behavior::UpgradeToRaftHaltsGroup0,
    Behavior::UpgradeToRaftLosesServiceLevels,
];
const CHANGES_OF_HINTS: [Behavior; 2] = [Behavior::HintsChangeIn60, Behavior::HintsChangeIn62];

impl fmt::Display for ReleaseWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.belief().says)
    }
}

impl ReleaseWarning {
    pub fn source(self) -> String {
        format!("Source: {} in ScyllaDB's repository.", self.0.belief().source())
    }

    /// Whether the run itself deals with it, so that it asks nothing of a person.
    pub fn is_handled(self) -> bool {
        CHANGES_OF_HINTS.contains(&self.0)
    }
}

/// Whether the rule holds for this upgrade to another series.
fn concerns(behavior: Behavior, from: Release, to: Release) -> bool {
    let is_target = behavior.belief().to.as_ref().is_some_and(|targets| targets.contains(to));
    from.series() != to.series() && behavior.holds(from) && is_target
}

/// Returns the first later patch release without a known defect of the move, if this one has any.
pub(crate) fn patch_before_move(on: Release) -> Option<Release> {
    // The release that fixes one defect may have another.
    let mut fixed = on;
    while let Some(defect) = DEFECTS_OF_MOVE.into_iter().find(|defect| defect.holds(fixed)) {
        fixed = defect.fixed_in(fixed)?;
    }

    (fixed != on).then_some(fixed)
}

pub(crate) fn defects_of_move(on: Release, may_use_cdc: bool) -> Vec<ReleaseWarning> {
    let is_relevant =
        |defect: &Behavior| may_use_cdc || *defect != Behavior::UpgradeToRaftMissesCdc;

    let defects = DEFECTS_OF_MOVE.into_iter().filter(|defect| defect.holds(on));
    defects.filter(is_relevant).map(ReleaseWarning).collect()
}

/// Warns of these defects of the move on this release, and says how to avoid them.
pub(crate) fn warning(on: Release, defects: &[ReleaseWarning]) -> Option<String> {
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

pub(crate) fn of_jump(from: Release, to: Release) -> impl Iterator<Item = ReleaseWarning> {
    // Both changes of the hints have the same text, and no upgrade needs it twice.
    let hints = CHANGES_OF_HINTS.into_iter().find(|change| concerns(*change, from, to));
    let licence = Some(Behavior::LicenceChanges).filter(|change| concerns(*change, from, to));

    hints.into_iter().chain(licence).map(ReleaseWarning)
}

/// Returns why this version upgrade would fail, and the patch release that must come first.
pub(crate) fn needed_patch(from: Release, to: Release) -> Option<(ReleaseWarning, Release)> {
    let defect = Behavior::OldTablesLackVersion;
    if !concerns(defect, from, to) {
        return None;
    }

    Some((ReleaseWarning(defect), defect.fixed_in(from)?))
}

/// Whether one of these releases may not read the hints of the other.
pub(crate) fn changes_hints(one: Release, other: Release) -> bool {
    of_jump(one.min(other), one.max(other)).any(ReleaseWarning::is_handled)
}
