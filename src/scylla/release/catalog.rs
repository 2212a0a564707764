//! The facts that `make knowledge` has extracted from each release of ScyllaDB: its cluster features, its
//! experimental features, its configuration keys, and the options of its image.

use super::{Release, spans::Spans};
use serde::Deserialize;
use std::{collections::BTreeMap, sync::LazyLock};

/// The catalog calls these keys unused on some releases, but a change of them still matters: the server reads them
/// anyway, or they decide how the next release starts.
const EFFECTIVE_ANYWAY: [&str; 7] = [
    "batchlog_replay_throttle_in_kb",
    "consistent_cluster_management",
    "error_injections_at_startup",
    "force_gossip_topology_changes",
    "force_schema_commit_log",
    "join_ring",
    "object_storage_clients_memory_fraction",
];

#[expect(clippy::expect_used, reason = "the file is embedded, and a test reads it")]
static CATALOG: LazyLock<Catalog> = LazyLock::new(|| {
    serde_json::from_str(include_str!("catalog.json")).expect("the catalog is valid")
});

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Catalog {
    /// The day of the most recent release.
    date: &'static str,
    /// The newest patch release of each series, in ascending order.
    newest_patches: Vec<Release>,
    features: Section,
    experimental_features: Section,
    image_options: Section,
    keys: Section,
}

/// The entries of each name. A name has several if its properties differ between releases.
#[derive(Deserialize)]
#[serde(from = "Vec<Entry>", bound = "'de: 'static")]
struct Section(BTreeMap<&'static str, Vec<Entry>>);

#[derive(Deserialize)]
struct Entry {
    name: &'static str,
    releases: Spans,
    #[serde(default)]
    status: Status,
    /// Whether the configuration can switch this cluster feature off.
    #[serde(default)]
    optional: bool,
    alias: Option<&'static str>,
}

/// What the server does with a key or an experimental feature.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Status {
    #[default]
    Used,
    /// It has no effect. An experimental feature gets this status when it becomes a regular one.
    Unused,
    /// It has no effect, and the server logs a warning.
    Invalid,
    /// The same, but the server still takes it on its command line.
    Deprecated,
    /// The server refuses to start with it.
    Retired,
}

impl From<Vec<Entry>> for Section {
    fn from(entries: Vec<Entry>) -> Self {
        let mut by_name = BTreeMap::<_, Vec<_>>::new();
        for entry in entries {
            by_name.entry(entry.name).or_default().push(entry);
        }
        Self(by_name)
    }
}

impl Section {
    fn entries(&self, name: &str) -> &[Entry] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }

    /// For a release that the catalog lacks, returns the entry of the nearest earlier one.
    fn get(&self, name: &str, release: Release) -> Option<&Entry> {
        let known = nearest(release)?;
        self.entries(name).iter().find(|entry| entry.releases.contains(known))
    }
}

/// Returns the release in the catalog whose facts are the best guess for this one.
fn nearest(release: Release) -> Option<Release> {
    let lineage = release.lineage();
    let newest = *CATALOG.newest_patches.iter().rfind(|known| known.series() <= lineage)?;

    Some(if newest.series() == release.series() { release.min(newest) } else { newest })
}

pub(crate) fn newest() -> Release {
    CATALOG.newest_patches.last().copied().unwrap_or(Release::new(0, 0, 0))
}

/// Returns a sentence for users that says how old our knowledge of this newer release is.
pub(crate) fn age(release: Release) -> String {
    format!(
        "ScyllaDB {release} is newer than this version of group0, whose knowledge ends with {} of {}.",
        newest(),
        CATALOG.date
    )
}

/// Whether the catalog has the facts of exactly this release, and not only a guess.
pub(crate) fn has(release: Release) -> bool {
    nearest(release) == Some(release)
}

/// Whether this release is known not to support the cluster feature.
pub(crate) fn lacks_feature(release: Release, feature: &str) -> bool {
    has(release) && CATALOG.features.get(feature, release).is_none()
}

/// Whether every release of this series, and every later one, supports the cluster feature.
pub(crate) fn is_common_feature(release: Release, feature: &str) -> bool {
    let first = Release { patch: 0, ..release };
    CATALOG.features.entries(feature).iter().any(|entry| entry.releases.contains_all_from(first))
}

/// Whether the configuration can switch the cluster feature off on this release.
pub(crate) fn is_optional_feature(release: Release, feature: &str) -> bool {
    CATALOG.features.get(feature, release).is_some_and(|entry| entry.optional)
}

/// Returns the features that a cluster enables by itself on release `from`, and that release `to` is known to lack.
pub(crate) fn lost_features(from: Release, to: Release) -> Vec<&'static str> {
    let is_automatic =
        |feature: &&str| CATALOG.features.get(feature, from).is_some_and(|entry| !entry.optional);

    let names = CATALOG.features.0.keys().copied();
    names.filter(is_automatic).filter(|feature| lacks_feature(to, feature)).collect()
}

/// Returns `None` if the release does not know this name.
pub(crate) fn experimental_feature(release: Release, name: &str) -> Option<Status> {
    Some(CATALOG.experimental_features.get(name, release)?.status)
}

/// Whether the server, or the entry point of its image, accepts the option on its command line.
pub(crate) fn takes_argument(release: Release, name: &str) -> bool {
    let key = CATALOG.keys.get(real_name(name), release);

    key.is_some_and(|key| matches!(key.status, Status::Used | Status::Deprecated))
        || CATALOG.image_options.get(name, release).is_some()
}

/// Returns the keys that one series takes on the command line, and a later series does not.
pub(crate) fn removed_arguments() -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
        let is_removed = |name: &&str| {
            let is_taken = CATALOG.newest_patches.iter().map(|known| takes_argument(*known, name));
            !is_taken.is_sorted()
        };
        CATALOG.keys.0.keys().copied().filter(is_removed).collect()
    });

    &NAMES
}

/// Whether the server accepts this key of `scylla.yaml` without any effect. If the release is unknown, or does not have
/// the key, it counts as ignored only if no release uses it.
pub(crate) fn is_ignored(key: &str, release: Option<Release>) -> bool {
    if EFFECTIVE_ANYWAY.contains(&key) {
        return false;
    }

    // A later series may have begun to use the key.
    let known = release.filter(|release| !release.is_newer_than_catalog());
    if let Some(entry) = known.and_then(|release| CATALOG.keys.get(key, release)) {
        return entry.status != Status::Used;
    }

    let entries = CATALOG.keys.entries(key);
    !entries.is_empty() && entries.iter().all(|entry| entry.status != Status::Used)
}

/// Returns the name that `system.config` shows for a key, which may be an alias.
pub(crate) fn real_name(key: &str) -> &str {
    static ALIASES: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
        let entries = CATALOG.keys.0.values().flatten();
        entries.filter_map(|entry| Some((entry.alias?, entry.name))).collect()
    });

    ALIASES.get(key).copied().unwrap_or(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release(text: &str) -> Release {
        text.parse().unwrap()
    }

    #[test]
    fn only_a_release_in_the_catalog_is_known_to_lack_a_feature() {
        let lacks = |text| lacks_feature(release(text), "TABLET_REBUILD_INCREMENTAL_REPAIR");

        assert!(["2025.1.17", "2026.1.15", "2026.2.10", "2026.3.4"].into_iter().all(lacks));
        assert!(!["2026.1.16", "2026.2.11", "2026.4.0"].into_iter().any(lacks));
        assert!(!["2024.2.1", "2025.1.999", "2099.1.0"].into_iter().any(lacks));
    }

    #[test]
    fn a_key_is_ignored_from_the_release_that_stops_using_it() {
        let ignores = |key, text| is_ignored(key, Some(release(text)));

        assert!(ignores("cpu_scheduler", "2025.4.0") && !ignores("cpu_scheduler", "2025.3.8"));
        assert!(ignores("override_decommission", "2024.2.1"));
        assert!(is_ignored("concurrent_reads", None) && !is_ignored("cpu_scheduler", None));
        assert!(!ignores("cpu_scheduler", "2099.1.0") && !ignores("no_such_key", "2026.1.0"));
        assert_eq!(real_name("cql_port"), "native_transport_port");
    }

    #[test]
    fn an_argument_can_disappear_from_the_server_and_from_the_image() {
        for name in ["disable_version_check", "logstor_separator_delay_limit_ms"] {
            assert!(takes_argument(release("2026.3.8"), name), "{name}");
            assert!(!takes_argument(release("2026.4.0"), name), "{name}");
        }

        assert!(removed_arguments().contains(&"cpu_scheduler"));
        assert!(!removed_arguments().contains(&"listen_address"));
    }
}
