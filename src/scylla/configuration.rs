//! Says whether a `scylla.yaml`, and the server that has read one, have the wanted values.

use super::{
    facts::gossip_key::{GOSSIP_KEY, GossipKey},
    instance::{Configuration, InEffect, SnitchFile},
    release::{
        Release,
        catalog::{is_ignored, real_name},
    },
    settings::{
        edited_bytes, has_same_digits,
        values::{self, keys, parsed, unquoted},
        written,
    },
};
use crate::stored::request::Settings;
use crate::text::sha256;
use std::collections::{BTreeMap, BTreeSet};

/// Moves and recoveries write these keys, and make the restarts that they need.
const NOT_ROLLED_OUT: [&str; 6] = [
    GOSSIP_KEY,
    GossipKey::Schema.name(),
    "recovery_leader",
    "replace_node_first_boot",
    "ignore_dead_nodes_for_replace",
    "seed_provider",
];

fn hash(text: &str) -> String {
    format!("{:.8}", sha256(text))
}

impl Configuration {
    /// Reads a file. ScyllaDB's parser accepts more than ours, so each line counts alone if the whole fails.
    pub fn new(place: String, bytes: Vec<u8>) -> Self {
        let text = String::from_utf8_lossy(&bytes);
        let text = text.trim_start_matches('\u{feff}');
        let by_lines = || {
            text.lines().filter(|it| !it.starts_with([' ', '#'])).flat_map(keys).flatten().collect()
        };
        let read = keys(text);
        Self {
            place,
            invalid_line: read.as_ref().err().copied(),
            keys: read.unwrap_or_else(|_| by_lines()),
            bytes,
            is_writable: true,
            is_missing: false,
            shared: None,
            snitch: SnitchFile::default(),
        }
    }

    /// Whether the key has this value. `None` demands that it is absent. Quotes and the spelling of a boolean
    /// make no difference, but that of a number does.
    pub(crate) fn has(&self, key: &str, value: Option<&str>) -> bool {
        let present = values::get(&self.keys, key).map(unquoted);
        let Some(value) = value else { return present.is_none() };

        present == Some(unquoted(&parsed(value)))
            && has_same_digits(&String::from_utf8_lossy(&self.bytes), key, value)
    }

    pub(crate) fn has_all(&self, settings: &Settings) -> bool {
        settings.iter().all(|(key, value)| self.has(key, value.as_deref()))
    }

    /// Returns the settings that would undo these.
    pub(crate) fn undoing(&self, settings: &Settings) -> Settings {
        let changed = settings.iter().filter(|(key, value)| !self.has(key, value.as_deref()));
        changed
            .map(|(key, _)| (key.clone(), written(&String::from_utf8_lossy(&self.bytes), key)))
            .collect()
    }

    /// Returns each key that a rollout brings to the pods, as `KEY=HASH`.
    pub(crate) fn hashed_keys(&self) -> impl Iterator<Item = (&String, String)> {
        let all = self.keys.iter().filter(|it| !NOT_ROLLED_OUT.contains(&it.0.as_str()));
        all.map(|(key, value)| (key, format!("{key}={}", hash(&unquoted(value).to_string()))))
    }

    /// Changes with those keys, and not with comments or spelling.
    pub(crate) fn fingerprint(&self) -> String {
        hash(&self.hashed_keys().map(|it| it.1).collect::<String>())
    }

    pub(crate) fn forces_gossip(&self) -> bool {
        self.flag(GOSSIP_KEY) == Some(true)
    }

    pub(crate) fn flag(&self, key: &str) -> Option<bool> {
        unquoted(self.keys.get(key)?).as_bool()
    }

    pub(crate) fn seeds(&self) -> impl Iterator<Item = &str> {
        let list =
            self.keys.get("seed_provider").and_then(|it| it[0]["parameters"][0]["seeds"].as_str());
        list.into_iter().flat_map(|it| it.split(',')).map(str::trim)
    }

    pub(crate) fn data_folder(&self) -> Option<&str> {
        let first = self.keys.get("data_file_directories").and_then(|it| it[0].as_str());
        first.or_else(|| self.keys.get("workdir")?.as_str())
    }

    /// Returns the folder with the keyspaces, if the file says where that is.
    pub(crate) fn keyspaces_folder(&self) -> Option<String> {
        let first = self.keys.get("data_file_directories").and_then(|folders| folders[0].as_str());
        first
            .map(str::to_owned)
            .or_else(|| Some(format!("{}/data", self.keys.get("workdir")?.as_str()?)))
    }

    /// Returns the path of its copy from before the roll with this tag.
    pub(crate) fn copy(&self, tag: &str) -> String {
        format!("{}.before-group0-{tag}", self.place)
    }

    /// Returns the content with these changes, or why the file cannot get them.
    pub(crate) fn changed(&self, settings: &Settings) -> Result<Vec<u8>, String> {
        if !self.is_writable {
            return Err(format!("{} cannot be written", self.place));
        }
        let mut bytes = self.bytes.clone();
        for (key, value) in settings {
            // A rollback restores only values that differed, so an equal one must keep its spelling.
            if Self::new(String::new(), bytes.clone()).has(key, value.as_deref()) {
                continue;
            }
            bytes = edited_bytes(&bytes, key, value.as_deref())
                .map_err(|why| format!("{} cannot be changed: {why}", self.place))?;
        }

        Ok(bytes)
    }

    /// Fails if these settings replace a value that no journal can store.
    pub(crate) fn check_undoing(&self, settings: &Settings) -> Result<(), String> {
        if str::from_utf8(&self.bytes).is_ok() {
            return Ok(());
        }

        for (key, value) in self.undoing(settings) {
            if value.is_some_and(|value| value.contains(char::REPLACEMENT_CHARACTER)) {
                return Err(format!(
                    "{} cannot be changed: the value of {key} is not UTF-8, so no rollback could \
                     restore it; change that key by hand",
                    self.place
                ));
            }
        }

        Ok(())
    }
}

/// Whether the server can read this value for a key whose type in `system.config` is `kind`. It would only log the
/// error, and start with its default.
pub(super) fn fits(kind: &str, key: &str, value: &str) -> bool {
    let value = unquoted(&parsed(value));
    match kind {
        "compression parameters" | "advanced rpc compressor config" => true,
        _ if kind.ends_with("map") => key.contains('.') || value.is_object(),
        _ if key.contains('.') => false,
        "integer" => value.is_i64() || value.is_u64(),
        "float" | "double" => value.is_number(),
        "bool" => value.is_boolean(),
        "string" => !value.is_array() && !value.is_object(),
        _ => {
            value.is_array()
                || !(kind.ends_with("list")
                    || matches!(kind, "seed provider" | "experimental features"))
        }
    }
}

impl InEffect {
    /// Returns each key that has no default value, as `KEY=HASH`. Addresses and seeds are left out,
    /// because they differ between nodes.
    pub(super) fn hashed_keys(&self) -> BTreeSet<String> {
        let is_shared = |key: &str| !key.ends_with("_address") && key != "seed_provider";
        let given =
            self.rows.iter().filter(|(key, [source, ..])| source != "default" && is_shared(key));

        given.map(|(key, [.., value])| format!("{key}={}", hash(value))).collect()
    }

    /// Returns the numbers and switches in which the server differs from this file, as `KEY=HASH`.
    /// The hash is that of the file's value.
    pub(super) fn differences(
        &self,
        file: &Configuration,
        release: Option<Release>,
    ) -> BTreeSet<String> {
        let in_file: BTreeMap<_, _> =
            file.keys.iter().map(|(key, value)| (real_name(key), value)).collect();
        let mut differences = BTreeSet::new();

        for (key, [source, kind, _]) in &self.rows {
            let is_comparable = matches!(kind.as_str(), "integer" | "float" | "double" | "bool")
                && matches!(source.as_str(), "config" | "default")
                && !NOT_ROLLED_OUT.contains(&key.as_str())
                && !is_ignored(key, release);
            let wanted = in_file.get(key.as_str()).map(ToString::to_string);

            if is_comparable && self.miss(&[(key.clone(), wanted.clone())].into()).is_some() {
                differences.insert(format!("{key}={}", hash(&wanted.unwrap_or_default())));
            }
        }

        differences
    }

    /// Says which of these changes the server certainly lacks. It respells texts, lists and maps, so only
    /// their source is judged.
    pub(super) fn miss(&self, settings: &Settings) -> Option<String> {
        settings.iter().filter(|(key, _)| !is_ignored(key, None)).find_map(|(key, wanted)| {
            let [source, kind, value] = self.rows.get(values::top(key))?;
            let Some(wanted) = wanted else {
                return (source == "config" && !key.contains('.'))
                    .then(|| format!("it still has {key} from its file"));
            };
            let (has, wants) = (unquoted(&parsed(value)), unquoted(&parsed(wanted)));
            // A float has six digits in that table.
            let is_near = matches!(kind.as_str(), "float" | "double")
                && has
                    .as_f64()
                    .zip(wants.as_f64())
                    .is_some_and(|(a, b)| (a - b).abs() <= b.abs() * 1e-5);
            let why = match source.as_str() {
                "cli" => "An argument of the server wins over its file".into(),
                "default" => format!("It ignores the key, or cannot read the value as {kind}"),
                _ => format!("system.config names the source {source}"),
            };
            match kind.as_str() {
                _ if has == wants || is_near || !fits(kind, key, wanted) => None,
                "integer" | "float" | "double" | "bool" => {
                    Some(format!("it runs with {key}: {value}, not {wanted}. {why}"))
                }
                _ => matches!(source.as_str(), "cli" | "default")
                    .then(|| format!("it runs without the new {key}. {why}")),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_read_as_the_server_reads_it() {
        let key = regex::bytes::Regex::new("KEY").unwrap();
        for (text, forces) in [
            (&b"\xEF\xBB\xBFKEY: true\r\n# J\xFCrgen\r\n"[..], true),
            (b"'KEY' : \"true\" # why", true),
            (b"KEY: yes", true),
            (b"{\"KEY\": true}", true),
            (b"KEY: false\nKEY:\n  True", true),
            (b"a: [\nKEY: true", true),
            (b"KEY: true\nKEY: false", false),
            (b"# KEY: true\na:\n  KEY: true", false),
            (b"", false),
        ] {
            let bytes = key.replace_all(text, GOSSIP_KEY.as_bytes());
            assert_eq!(
                Configuration::new(String::new(), bytes.into()).forces_gossip(),
                forces,
                "{}",
                text.escape_ascii()
            );
        }
    }

    fn settings(all: &[(&str, &str)]) -> Settings {
        all.iter().map(|(key, value)| ((*key).into(), Some((*value).into()))).collect()
    }

    #[test]
    fn numbers_differ_by_their_digits_and_booleans_by_their_meaning() {
        let text = "a: 1e3\nb: Yes\nm:\n  p: 12345678901234567890123\n";
        let file = Configuration::new(String::new(), text.into());

        assert!(file.has_all(&settings(&[
            ("a", "'1e3'"),
            ("b", "true"),
            ("m.p", "12345678901234567890123")
        ])));
        assert!(!file.has("a", Some("1000.0")));
        assert!(!file.has("m", Some("{p: 12345678901234567890124}")));
    }

    #[test]
    fn a_rollback_restores_the_bytes_of_changed_and_of_equal_values() {
        let text = "a:   1e3 # why\nb: Yes\nm: {p: '007', q: 1.10}\n";
        let file = Configuration::new(String::new(), text.into());
        let change = settings(&[("a", "1000.0"), ("b", "true"), ("m.p", "x"), ("m.r", "1")]);

        let changed = Configuration::new(String::new(), file.changed(&change).unwrap());
        assert!(changed.has_all(&change));
        assert_eq!(changed.changed(&file.undoing(&change)).unwrap(), text.as_bytes());
    }

    #[test]
    fn a_value_that_is_not_utf_8_is_not_replaced() {
        let file = Configuration::new("scylla.yaml".into(), b"a: J\xFCrgen\nb: 1\n".into());

        assert!(
            file.check_undoing(&settings(&[("a", "x")])).unwrap_err().contains("a is not UTF-8")
        );
        assert_eq!(file.check_undoing(&settings(&[("b", "2")])), Ok(()));
        assert_eq!(file.changed(&settings(&[("b", "2")])).unwrap(), b"a: J\xFCrgen\nb: 2\n");
    }

    #[test]
    fn an_ignored_key_and_an_alias_are_no_difference() {
        let file = "concurrent_reads: 64\ncql_port: 9043\ncpu_scheduler: false\nread_request_timeout_in_ms: 1\n";
        let file = Configuration::new(String::new(), file.into());
        let rows = [
            ("concurrent_reads", ["default", "integer", "32"]),
            ("cpu_scheduler", ["default", "bool", "true"]),
            ("native_transport_port", ["config", "integer", "9043"]),
            ("read_request_timeout_in_ms", ["default", "integer", "5000"]),
        ];
        let rows = rows.map(|(key, row)| (key.into(), row.map(Into::into))).into();
        let server = InEffect { started: k8s_openapi::jiff::Timestamp::MIN, rows };

        let keys = |release: &str| {
            let all = server.differences(&file, release.parse().ok());
            all.iter()
                .map(|hashed| hashed.split('=').next().unwrap().to_owned())
                .collect::<Vec<_>>()
        };
        assert_eq!(keys("2026.1.11"), ["read_request_timeout_in_ms"]);
        assert_eq!(keys("2025.1.14"), ["cpu_scheduler", "read_request_timeout_in_ms"]);
    }

    #[test]
    fn only_a_certain_difference_is_a_miss() {
        for (row, wanted, is_miss) in [
            (["config", "float", "0.100000001"], Some("0.1"), false),
            (["config", "integer", "1000000"], Some("1000001"), true),
            (["default", "integer", "5000"], Some("-1"), true),
            (["config", "restriction mode", "\"1\""], Some("true"), false),
            (["cli", "string", "\"a\""], Some("b"), true),
            (["config", "bool", "true"], None, true),
            (["default", "bool", "true"], None, false),
        ] {
            let rows = [("k".into(), row.map(Into::into))].into();
            let server = InEffect { started: k8s_openapi::jiff::Timestamp::MIN, rows };
            assert_eq!(
                server.miss(&[("k".into(), wanted.map(Into::into))].into()).is_some(),
                is_miss,
                "{row:?}"
            );
        }
    }
}
