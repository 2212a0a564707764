//! Reads `rules.toml`, the table of all that we believe about ScyllaDB beyond its catalog.

use super::{Release, spans::Spans};
use serde::Deserialize;
use std::{collections::BTreeMap, sync::LazyLock};

#[expect(clippy::expect_used, reason = "the file is embedded, and a test reads it")]
static TABLE: LazyLock<Table> =
    LazyLock::new(|| toml::from_str(include_str!("rules.toml")).expect("the table is valid"));

#[derive(Deserialize)]
struct Table {
    behavior: BTreeMap<Behavior, Belief>,
    start: BTreeMap<StartCondition, Belief>,
}

/// One row of the table. The head of `rules.toml` explains its keys.
#[derive(Deserialize)]
pub(crate) struct Belief {
    pub says: String,
    pub releases: Spans,
    pub to: Option<Spans>,
    files: Vec<String>,
    commit: Option<String>,
}

/// Something that only some releases do. `rules.toml` describes each variant under its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(crate) enum Behavior {
    RaftOffByDefault,
    RaftOnByDefault,
    TabletsNeedSwitch,
    Arbiters,
    MovesViews,
    ClusterStatusCanAbort,
    DescribesRoles,
    SuperuserWrites,
    ClusterRepair,
    SkipsSstables,
    UnprivilegedImage,
    RecoveryLeader,
    RecoveryLeaderIsUuid,
    RecoveryLeaderIsFaulty,
    ExcludeNode,
    StoresSchemaVersion,
    AuditWritesBlockTopology,
    StartConditions,
    OnlyReplicaPurgesAtOnce,
    MigrationToTablets,
    MigrationBlocksReplacement,
    NeedsNewerProcessor,
    ServerIsFirstProcess,
    UpgradeToRaftMissesCdc,
    UpgradeToRaftHaltsGroup0,
    UpgradeToRaftLosesServiceLevels,
    HintsChangeIn60,
    HintsChangeIn62,
    LicenceChanges,
    OldTablesLackVersion,
}

/// A reason for which a server refuses to start, and which we check before its stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(crate) enum StartCondition {
    RackValidity,
    UnknownDataCenter,
    RackLists,
    MissingFeature,
    DisabledFeature,
    RetiredExperimentalFeature,
    RemovedArgument,
    SecuritySetting,
    ClusterName,
    Snitch,
    WildcardAddress,
    NoTokens,
    TokenCount,
    JoinRing,
    Functions,
    TabletsOnGossip,
    SeedThatReplaces,
    SeedAtListenAddress,
    ReplaceAddress,
    RoleManager,
    Alternator,
    MaintenanceMode,
    Location,
}

impl Belief {
    /// Names the commit, or else the first file, in ScyllaDB's repository.
    pub fn source(&self) -> String {
        match &self.commit {
            Some(commit) => format!("commit {commit}"),
            None => self.files.first().cloned().unwrap_or_default(),
        }
    }
}

impl Behavior {
    pub(crate) fn belief(self) -> &'static Belief {
        &TABLE.behavior[&self]
    }

    pub(crate) fn holds(self, release: Release) -> bool {
        self.belief().releases.contains(release)
    }

    /// Whether the server with this version has the behavior. `None` if the version is no release.
    pub(crate) fn of(self, version: &str) -> Option<bool> {
        Some(self.holds(version.parse().ok()?))
    }

    /// Returns the first release with this behavior.
    pub(crate) fn since(self) -> Release {
        self.belief().releases.first()
    }

    /// Returns the patch release that ends this behavior in the series of `release`, if there is one.
    pub(crate) fn fixed_in(self, release: Release) -> Option<Release> {
        self.belief().releases.end_in_series(release)
    }
}

impl StartCondition {
    pub(crate) fn releases(self) -> &'static Spans {
        &TABLE.start[&self].releases
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::release::catalog;

    /// A row with the keys that only the manual and `make knowledge` read.
    #[derive(Deserialize)]
    struct Row {
        #[serde(flatten)]
        belief: Belief,
        checked: Release,
        checked_by: Option<String>,
        unchecked: Option<String>,
    }

    /// Returns the rows of one section in the order of the file.
    fn rows(section: &str) -> Vec<(String, Row)> {
        const TEXT: &str = include_str!("rules.toml");

        let mut sections: BTreeMap<String, BTreeMap<String, Row>> = toml::from_str(TEXT).unwrap();
        let mut rows = Vec::from_iter(sections.remove(section).unwrap());
        rows.sort_by_key(|(name, _)| TEXT.find(&format!("[{section}.{name}]")));
        rows
    }

    /// Compares the table at the end of a page with these lines, or with `UPDATE=1` writes them there.
    fn expect_table(page: &str, head: &str, lines: &[String]) {
        let path = format!("{}/docs/{page}", env!("CARGO_MANIFEST_DIR"));
        let page = std::fs::read_to_string(&path).unwrap();
        let (text, table) = page.split_once(head).unwrap();

        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(path, [text, head, &lines.concat()].concat()).unwrap();
        } else {
            assert_eq!(table, lines.concat(), "run `make generate`");
        }
    }

    #[test]
    fn each_variant_has_a_row() {
        assert_eq!(TABLE.behavior.len(), Behavior::OldTablesLackVersion as usize + 1);
        assert_eq!(TABLE.start.len(), StartCondition::Location as usize + 1);
    }

    #[test]
    fn each_rule_was_checked_against_the_newest_series() {
        for (name, row) in
            ["behavior", "assumption", "start", "otherStart"].into_iter().flat_map(rows)
        {
            assert!(!row.belief.files.is_empty(), "{name} has no source");
            assert_eq!(row.checked.series(), catalog::newest().series(), "check the rule {name}");
        }
    }

    #[test]
    fn the_manual_has_the_table_of_start_conditions() {
        let line = |(_, row): (String, Row)| {
            let check = match (row.checked_by, row.unchecked) {
                (Some(place), _) => format!("yes, by {place}"),
                (None, Some(reason)) => format!("**no**: {reason}"),
                (None, None) => "yes".into(),
            };
            format!("| {} | {} | {check} |\n", row.belief.says, row.belief.releases)
        };

        let lines: Vec<_> = ["start", "otherStart"].into_iter().flat_map(rows).map(line).collect();
        let head = "| the server refuses if | releases | checked |\n|---|---|---|\n";
        expect_table("scylladb/start-conditions.md", head, &lines);
    }
}
