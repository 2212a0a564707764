//! The changes of release that ScyllaDB's guides allow: `docs/upgrade` in its sources.

use super::{Behavior, Release, catalog, warnings};
use std::{fmt, ops::Range, str::FromStr};

use crate::{stored::request::Target, text::listed};

type Series = (u32, u32);

pub(crate) const LAST_LONG_TERM: Series = (2026, 1);

const OPEN: &str = "scylla";
const ENTERPRISE: &str = "scylla-enterprise";

struct Row {
    series: Series,
    /// Begins the name of each package, and is a folder in the address of their repository.
    product: &'static str,
    /// The key that signs that repository, by `docs/getting-started` and the cloud images. Empty if unknown.
    key: &'static str,
    /// The minor versions of scylla-operator 1.13 to 1.24 whose support matrix has this series. The matrix of 1.24 lacks
    /// 2026.4, which is the default release of that version.
    operators: Range<u8>,
    /// The newest comes last. From 2025.4 on, minor releases may be skipped.
    next: &'static [Series],
}

#[rustfmt::skip]
static TABLE: [Row; 19] = [
    Row { series: (4, 6),    product: OPEN,       key: "",                 operators: 0..0,   next: &[(5, 0)] },
    Row { series: (5, 0),    product: OPEN,       key: "",                 operators: 0..0,   next: &[(5, 1)] },
    Row { series: (5, 1),    product: OPEN,       key: "",                 operators: 0..0,   next: &[(5, 2)] },
    Row { series: (5, 2),    product: OPEN,       key: "",                 operators: 0..0,   next: &[(5, 4), (2023, 1)] },
    Row { series: (5, 4),    product: OPEN,       key: "D0A112E067426AB2", operators: 13..15, next: &[(6, 0), (2024, 1)] },
    Row { series: (6, 0),    product: OPEN,       key: "491C93B9DE7496A7", operators: 13..18, next: &[(6, 1), (2024, 2)] },
    Row { series: (6, 1),    product: OPEN,       key: "491C93B9DE7496A7", operators: 13..18, next: &[(6, 2)] },
    Row { series: (6, 2),    product: OPEN,       key: "A43E06657BAC99E3", operators: 15..18, next: &[(2025, 1)] },
    Row { series: (2023, 1), product: ENTERPRISE, key: "",                 operators: 13..18, next: &[(2024, 1)] },
    Row { series: (2024, 1), product: ENTERPRISE, key: "D0A112E067426AB2", operators: 13..21, next: &[(2024, 2), (2025, 1)] },
    Row { series: (2024, 2), product: ENTERPRISE, key: "A43E06657BAC99E3", operators: 15..19, next: &[(2025, 1)] },
    Row { series: (2025, 1), product: OPEN,       key: "A43E06657BAC99E3", operators: 16..25, next: &[(2025, 2), (2025, 4), (2026, 1)] },
    Row { series: (2025, 2), product: OPEN,       key: "A43E06657BAC99E3", operators: 19..20, next: &[(2025, 3), (2025, 4), (2026, 1)] },
    Row { series: (2025, 3), product: OPEN,       key: "A43E06657BAC99E3", operators: 19..22, next: &[(2025, 4), (2026, 1)] },
    Row { series: (2025, 4), product: OPEN,       key: "A43E06657BAC99E3", operators: 20..22, next: &[(2026, 1)] },
    Row { series: (2026, 1), product: OPEN,       key: "C503C686B007F39E", operators: 21..25, next: &[(2026, 2), (2026, 3), (2026, 4)] },
    Row { series: (2026, 2), product: OPEN,       key: "C503C686B007F39E", operators: 22..25, next: &[(2026, 3), (2026, 4)] },
    Row { series: (2026, 3), product: OPEN,       key: "C503C686B007F39E", operators: 22..25, next: &[(2026, 4)] },
    Row { series: (2026, 4), product: OPEN,       key: "C503C686B007F39E", operators: 24..25, next: &[] },
];

fn row(series: Series) -> Option<&'static Row> {
    TABLE.iter().find(|row| row.series == series)
}

/// Returns the series that may follow this one.
pub(crate) fn successors(series: Series) -> &'static [Series] {
    row(series).map_or(&[], |row| row.next)
}

pub(crate) fn product(series: Series) -> &'static str {
    row(series).map_or(OPEN, |row| row.product)
}

/// Names the versions of scylla-operator that support both series.
pub(crate) fn operators(from: Series, to: Series) -> String {
    let of = |series| row(series).map_or_default(|row| row.operators.clone());
    let both: Vec<_> = of(from).filter(|minor| of(to).contains(minor)).collect();
    match both[..] {
        [] => "No scylla-operator from 1.13 to 1.24 supports both releases.".into(),
        [only] => format!("If you use scylla-operator, it must be 1.{only}."),
        [first, .., last] => {
            format!("If you use scylla-operator, it must be 1.{first} to 1.{last}.")
        }
    }
}

pub(crate) fn signing_key(series: Series) -> Option<&'static str> {
    row(series).map(|row| row.key).filter(|key| !key.is_empty())
}

impl Target {
    pub fn is(self, release: Release) -> bool {
        self.series == release.series() && self.patch.is_none_or(|patch| patch == release.patch)
    }

    /// Without a patch level, a package manager installs the newest.
    pub fn release(self) -> Release {
        Release::new(self.series.0, self.series.1, self.patch.unwrap_or(u32::MAX))
    }

    /// Whether its nodes start in a cluster whose topology is on gossip.
    pub fn starts_on_gossip(self) -> bool {
        !Behavior::StartConditions.holds(self.release())
    }

    /// Whether its packages need x86-64-v3.
    pub fn needs_newer_processor(self) -> bool {
        Behavior::NeedsNewerProcessor.holds(self.release())
    }

    /// Whether the guide's rollback to this release restores the system tables from a snapshot.
    pub fn rollback_restores_tables(self, from: Release) -> bool {
        (product(from.series()), product(self.series)) == (OPEN, ENTERPRISE)
    }

    /// Whether the upgrade begins on the last long-term release that we know, or later, and ends on a
    /// series that is newer than the table.
    fn is_beyond_table(self, from: Release) -> bool {
        from.series() >= LAST_LONG_TERM
            && self.series > from.series()
            && self.release().is_newer_than_catalog()
    }

    /// Says why a consent is needed, if nothing but the age of this program speaks against the upgrade.
    pub fn needs_consent(self, from: Release) -> Option<String> {
        let MissingPath { text, releases: None } = self.missing_path(from)? else { return None };
        self.is_beyond_table(from).then(|| {
            format!("{text} First install a newer group0. If none knows it, read ScyllaDB's upgrade guide")
        })
    }

    /// Finds the features that a cluster enables on release `from`, and that this later release lacks. A patch release
    /// can add a feature, so the early patch releases of the next series may not have it.
    fn missing_features(self, from: Release) -> Option<MissingPath> {
        let to = self.release();
        let features = catalog::lost_features(from, to);
        if to <= from || features.is_empty() {
            return None;
        }

        let later_patches = (to.patch..).map(|patch| Release { patch, ..to });
        let mut known_patches = later_patches.take_while(|release| catalog::has(*release));
        let releases =
            match known_patches.find(|patch| catalog::lost_features(from, *patch).is_empty()) {
                Some(patch) => format!("{patch}, or a later patch release"),
                None => "a later feature release".into(),
            };

        let text = format!(
            "{self} lacks {}, which a cluster enables on {from}, so its nodes would not start.",
            listed(&features)
        );
        Some(MissingPath { text, releases: Some(releases) })
    }

    /// Says why a node of this older release must not get the target.
    pub fn missing_path(self, from: Release) -> Option<MissingPath> {
        let (series, to) = (from.series(), self.release());
        let is_allowed = series == self.series || successors(series).contains(&self.series);
        let needed_patch =
            warnings::needed_patch(from, to).filter(|_| is_allowed || self.is_beyond_table(from));

        let (text, releases) = if let Some((warning, patch)) = needed_patch {
            (warning.to_string(), Some(format!("{patch}, or a later patch release")))
        } else if is_allowed {
            return self.missing_features(from);
        } else if to.is_newer_than_catalog() || successors(series).is_empty() {
            (format!("This program does not know the upgrade path from {from} to {self}."), None)
        } else {
            let next: Vec<_> = successors(series)
                .iter()
                .map(|(major, minor)| format!("{major}.{minor}"))
                .collect();
            (
                format!("ScyllaDB's upgrade guide has no path from {from} to {self}."),
                Some(next.join(" or ")),
            )
        };
        Some(MissingPath { text, releases })
    }

    /// The same for any release, in the words of `upgrade`.
    pub fn refusal(self, from: Release) -> Option<String> {
        if self.release() < from {
            return Some(format!(
                "{self} is older than {from}, which a node runs. `upgrade --rollback` undoes an \
                 unfinished upgrade, or the last one within a feature release."
            ));
        }
        Some(match self.missing_path(from)? {
            MissingPath { text, releases: Some(next) } => format!("{text} Give --to {next}."),
            MissingPath { text, .. } => format!("{text} Follow ScyllaDB's upgrade guide."),
        })
    }
}

/// An upgrade path that the guides do not have.
pub(crate) struct MissingPath {
    pub text: String,
    /// Those that may follow instead, if any is known.
    pub releases: Option<String>,
}

impl From<Release> for Target {
    fn from(release: Release) -> Self {
        Self { series: release.series(), patch: Some(release.patch) }
    }
}

impl FromStr for Target {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let Release { major, minor, patch } =
            text.parse().map_err(|()| "give a release such as 2026.4 or 2026.4.2")?;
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
        ("2026.1.9", "2026.2.2"),
        ("2026.2.1", "2026.2.2"),
        ("5.4.9", "2024.1"),
        ("2025.1.14", "2026.1"),
        ("2026.2.5", "2026.2"),
        ("2026.1.15", "2026.2.5"),
        ("2026.1.18", "2026.2.11"),
        ("2026.1.18", "2026.4"),
        ("2026.2.12", "2026.4.0"),
        ("2026.3.8", "2026.4.2"),
        ("2027.1.0", "2027.1.1"),
    ] {
        assert_eq!(refusal(from, to), None);
    }
    for (from, to, words) in [
        ("2025.4.2", "2026.2", "--to 2026.1."),
        ("2025.1.0", "2025.3", "no path"),
        ("6.0.4", "6.2", "--to 6.1 or 2024.2."),
        ("2026.1.4", "2026.3", "--to 2026.1.5,"),
        ("2026.1.10", "2026.2.2", "--to 2026.2.3,"),
        ("2026.1.18", "2026.2.2", "--to 2026.2.11,"),
        ("2026.1.18", "2026.2.5", "lacks TABLET_REBUILD_INCREMENTAL_REPAIR,"),
        ("2026.1.99", "2026.3.4", "--to 2026.3.5,"),
        ("2026.2.12", "2026.3.4", "--to 2026.3.5,"),
        ("2026.1.11", "2026.1.3", "older"),
        ("2026.2.5", "2026.1", "older"),
        ("2026.2.5", "2027.1", "does not know"),
    ] {
        assert!(refusal(from, to).unwrap().contains(words), "{from} to {to}");
    }
}

#[test]
fn a_consent_passes_only_a_series_that_is_newer_than_the_table() {
    let needs_consent = |from: &str, to: &str| {
        to.parse::<Target>().unwrap().needs_consent(from.parse().unwrap()).is_some()
    };

    assert!(needs_consent("2026.2.5", "2027.1") && needs_consent("2027.1.3", "2027.2.0"));
    for (from, to) in [
        ("2025.1.14", "2027.1"),
        ("2026.1.4", "2027.1"),
        ("2025.1.0", "2025.3"),
        ("2026.2.5", "2026.3"),
    ] {
        assert!(!needs_consent(from, to), "{from} to {to}");
    }
}

#[test]
fn the_table_and_the_suggested_path_end_with_the_newest_series_of_the_catalog() {
    use super::Rule;

    let (year, number) = catalog::newest().series();
    assert_eq!(TABLE.last().unwrap().series, (year, number));

    let Some(Rule::Move { verdict, .. }) = Release::new(2026, 1, 0).rule() else { panic!() };
    assert_eq!(verdict, format!("Ready for {year}.{number}."));
}
