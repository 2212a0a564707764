//! The changes of release that ScyllaDB's guides allow: `docs/upgrade` in its sources.

use super::{
    caveats,
    release::{Behavior, Release},
};
use std::{fmt, str::FromStr};

pub(crate) use crate::model::request::Target;

/// Returns the series that may follow this one, the newest last. From 2025.4 on, minor releases may be skipped.
pub(super) const fn successors(series: (u32, u32)) -> &'static [(u32, u32)] {
    match series {
        (4, 6) => &[(5, 0)],
        (5, 0) => &[(5, 1)],
        (5, 1) => &[(5, 2)],
        (5, 2) => &[(5, 4), (2023, 1)],
        (5, 4) => &[(6, 0), (2024, 1)],
        (6, 0) => &[(6, 1), (2024, 2)],
        (2023, 1) => &[(2024, 1)],
        (6, 1) => &[(6, 2)],
        (2024, 1) => &[(2024, 2), (2025, 1)],
        (6 | 2024, 2) => &[(2025, 1)],
        (2025, 1) => &[(2025, 2), (2025, 4), (2026, 1)],
        (2025, 2) => &[(2025, 3), (2025, 4), (2026, 1)],
        (2025, 3) => &[(2025, 4), (2026, 1)],
        (2025, 4) => &[(2026, 1)],
        (2026, 1) => &[(2026, 2), (2026, 3)],
        (2026, 2) => &[(2026, 3)],
        _ => &[],
    }
}

impl Target {
    pub fn is(self, release: Release) -> bool {
        self.series == release.series() && self.patch.is_none_or(|it| it == release.patch)
    }

    /// Without a patch level, a package manager installs the newest.
    pub fn release(self) -> Release {
        Release::new(self.series.0, self.series.1, self.patch.unwrap_or(u32::MAX))
    }

    /// Whether its nodes start in a cluster whose topology is on gossip.
    pub fn starts_on_gossip(self) -> bool {
        self.release() < Behavior::StartConditions.since()
    }

    /// Says why a node of this release must not get the target.
    pub fn refusal(self, from: Release) -> Option<String> {
        let (series, to) = (from.series(), self.release());
        Some(if to < from {
            format!(
                "{self} is older than {from}, which a node runs. `upgrade --rollback` undoes \
                 an unfinished upgrade."
            )
        } else if series == self.series || successors(series).contains(&self.series) {
            let (caveat, patch) = caveats::needed_patch(from, to)?;
            format!("{caveat} Give --to {patch}, or a later patch level.")
        } else if to >= Behavior::Untested.since() || successors(series).is_empty() {
            format!(
                "This program does not know the way from {from} to {self}. Follow \
                 ScyllaDB's upgrade guide."
            )
        } else {
            let next: Vec<_> = successors(series)
                .iter()
                .map(|(major, minor)| format!("{major}.{minor}"))
                .collect();
            format!(
                "ScyllaDB's upgrade guide has no way from {from} to {self}. Give --to {}.",
                next.join(" or ")
            )
        })
    }
}

impl FromStr for Target {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let Release { major, minor, patch } =
            text.parse().map_err(|()| "give a release such as 2026.2 or 2026.2.5")?;
        Ok(Self { series: (major, minor), patch: (text.matches('.').count() > 1).then_some(patch) })
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.series.0, self.series.1)?;
        self.patch.map_or(Ok(()), |patch| write!(f, ".{patch}"))
    }
}

#[test]
fn only_the_jumps_of_the_guides_are_allowed() {
    let refusal =
        |from: &str, to: &str| to.parse::<Target>().unwrap().refusal(from.parse().unwrap());
    for (from, to) in [
        ("2026.1.11", "2026.2"),
        ("2026.1.3", "2026.1.11"),
        ("2026.1.5", "2026.3"),
        ("5.4.9", "2024.1"),
        ("2025.1.14", "2026.1"),
        ("2026.2.5", "2026.2"),
        ("2027.1.0", "2027.1.1"),
    ] {
        assert_eq!(refusal(from, to), None);
    }
    for (from, to, words) in [
        ("2025.4.2", "2026.2", "--to 2026.1."),
        ("2025.1.0", "2025.3", "no way"),
        ("6.0.4", "6.2", "--to 6.1 or 2024.2."),
        ("2026.1.4", "2026.3", "--to 2026.1.5,"),
        ("2026.1.11", "2026.1.3", "older"),
        ("2026.2.5", "2026.1", "older"),
        ("2026.2.5", "2027.1", "does not know"),
    ] {
        assert!(refusal(from, to).unwrap().contains(words), "{from} to {to}");
    }
}
