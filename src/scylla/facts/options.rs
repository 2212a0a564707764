//! The options on which a start depends: those of the running server, and those of the next one.
//!
//! `--save` writes them, so [`KEYS`] must have no secret.

use super::rows::kept;
use crate::scylla::{
    instance::{Arguments, Configuration, Layout},
    release::catalog,
    settings::values::{self, Keys},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// A name with a dot stands for one key of a map.
pub(crate) const KEYS: [&str; 42] = [
    "alternator_encryption_options.priority_string",
    "alternator_encryption_options.require_client_auth",
    "alternator_enforce_authorization",
    "alternator_https_port",
    "alternator_port",
    "alternator_write_isolation",
    "authenticator",
    "authorizer",
    "broadcast_address",
    "broadcast_rpc_address",
    "client_encryption_options.enabled",
    "client_encryption_options.priority_string",
    "client_encryption_options.require_client_auth",
    "cluster_name",
    "commitlog_use_fragmented_entries",
    "data_file_directories",
    "enable_tablets",
    "enable_user_defined_functions",
    "endpoint_snitch",
    "enforce_rack_list",
    EXPERIMENTAL,
    "force_gossip_topology_changes",
    "hinted_handoff_enabled",
    "initial_token",
    "join_ring",
    "listen_address",
    "maintenance_mode",
    "max_hint_window_in_ms",
    "num_tokens",
    "replace_address",
    "replace_address_first_boot",
    "replace_node_first_boot",
    "rf_rack_valid_keyspaces",
    "role_manager",
    "rpc_address",
    "server_encryption_options.internode_encryption",
    "server_encryption_options.priority_string",
    "server_encryption_options.require_client_auth",
    "table_digest_insensitive_to_expiry",
    "tablets_mode_for_new_keyspaces",
    "uuid_sstable_identifiers_enabled",
    "workdir",
];

pub(crate) const EXPERIMENTAL: &str = "experimental_features";

/// The maps whose shape matters for a start. They can have secrets, so only their shape is kept.
pub(crate) const SECURITY_MAPS: [&str; 5] = [
    "alternator_encryption_options",
    "client_encryption_options",
    "server_encryption_options",
    "system_info_encryption",
    "user_info_encryption",
];

/// `MAP.malformed` stands beside the options of a file if the server cannot read one of these maps.
pub(crate) const MALFORMED: &str = "malformed";

/// The name of the option, and of the parameter of `seed_provider`. `system.config` lacks it.
pub(crate) const SEEDS: &str = "seeds";

/// The names under which the values of the snitch's file stand beside the options.
pub(crate) const DATA_CENTER: &str = "snitch.dc";
pub(crate) const RACK: &str = "snitch.rack";
pub(crate) const SNITCH_DEFECT: &str = "snitch.defect";

/// The most characters that are kept of a value.
const VALUE_CHARS_MAX: usize = 1000;

/// The rows of `system.config` whose source is not the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RunningOptions(BTreeMap<String, RunningValue>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct RunningValue {
    source: String,
    value: String,
}

/// The values in a `scylla.yaml`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileOptions(BTreeMap<String, String>);

/// The options of one start. A key without an entry has its default. `None` is a value that only the
/// new container will know.
#[derive(Clone, Debug, Default)]
pub(crate) struct Options(BTreeMap<String, Option<String>>);

/// Returns a scalar without its quotes, and the items of a list with commas.
fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.chars().take(VALUE_CHARS_MAX).collect(),
        Value::Array(items) => items.iter().map(plain).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

impl RunningOptions {
    /// Returns the names of the rows of `system.config` that [`Self::add`] needs.
    pub fn names() -> impl Iterator<Item = &'static str> {
        KEYS.into_iter().map(values::top).chain(catalog::removed_arguments().iter().copied())
    }

    /// Adds one row. The server prints its value as JSON.
    pub fn add(&mut self, name: &str, source: &str, value: &str) {
        if source == "default" {
            return;
        }

        // Only the presence of such an argument matters.
        if source == "cli" && catalog::removed_arguments().contains(&name) {
            self.0.insert(name.into(), RunningValue { source: kept(source), value: String::new() });
        }

        let value = serde_json::from_str(value).unwrap_or_else(|_| value.into());
        let row = Keys::from_iter([(name.to_owned(), value)]);
        for key in KEYS {
            if let Some(value) = values::get(&row, key) {
                self.0
                    .insert(key.into(), RunningValue { source: kept(source), value: plain(value) });
            }
        }
    }

    /// Returns the names of the options that come from the server's command line.
    pub fn arguments(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, row)| row.source == "cli").map(|(key, _)| key.as_str())
    }

    /// Returns `None` for an option that has its default.
    pub fn value(&self, key: &str) -> Option<&str> {
        Some(&self.0.get(key)?.value)
    }

    /// Returns the first folder for data, if the server has said it.
    pub fn data_folder(&self) -> Option<&str> {
        let folders = &self.0.get("data_file_directories")?.value;
        folders.split(',').next().filter(|folder| folder.starts_with('/'))
    }

    /// Returns the lines of `scylla.yaml` that a new member needs, too. The other keys have their defaults.
    pub fn shared_by_members(&self) -> Vec<String> {
        let line = |key| {
            let value = &self.0.get(key)?.value;
            let is_plain =
                value.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '.');
            Some(format!(
                "{key}: {}",
                if is_plain { value.clone() } else { Value::from(&**value).to_string() }
            ))
        };

        ["cluster_name", "endpoint_snitch", "num_tokens"].into_iter().filter_map(line).collect()
    }

    /// Whether the server has taken the address of this file, which therefore is its own.
    pub fn has_address_of(&self, file: &FileOptions) -> bool {
        const KEY: &str = "listen_address";

        let row = self.0.get(KEY).filter(|row| row.source == "config");
        row.is_some_and(|row| file.0.get(KEY) == Some(&row.value))
    }

    pub(crate) fn present(&self) -> Options {
        Options(self.0.iter().map(|(key, row)| (key.clone(), Some(row.value.clone()))).collect())
    }

    /// Returns the options of a server on a machine. Its arguments stay, and win over the file.
    pub fn on_machine(&self, file: Option<&FileOptions>) -> Options {
        let Some(file) = file else { return self.present() };

        let mut options = Options::default();
        options.overlay(file);
        options.0.extend(self.with_source("cli"));
        options
    }

    /// Returns the options of a replacement pod. Only an `is_exact` file shows that a key is gone.
    pub(crate) fn in_pod(
        &self,
        file: Option<&FileOptions>,
        is_exact: bool,
        layout: &Layout,
    ) -> Options {
        let mut options = Options::default();
        if !is_exact || file.is_none() {
            options.0.extend(self.with_source("config"));
        }
        if let Some(file) = file {
            options.overlay(file);
        }

        // The entry point adds arguments that no template shows.
        let is_in_template = |key: &String| {
            layout.present.as_ref().is_ok_and(|server| server.arguments.0.contains_key(key))
        };
        options.0.extend(self.with_source("cli").filter(|(key, _)| !is_in_template(key)));

        if let Ok(server) = &layout.next {
            self.add_arguments(&mut options, &server.arguments, layout);
        }
        options
    }

    fn add_arguments(&self, options: &mut Options, next: &Arguments, layout: &Layout) {
        let present = layout.present.as_ref().ok().map(|server| &server.arguments);

        for (key, value) in &next.0 {
            // The entry point of the image writes these two into the snitch's file.
            if key == "dc" || key == "rack" {
                options
                    .0
                    .insert(if key == "dc" { DATA_CENTER } else { RACK }.into(), value.clone());
            }
            if key != SEEDS && !KEYS.contains(&key.as_str()) {
                continue;
            }

            // The server knows best what an unchanged argument means. It may be given twice.
            let is_unchanged = present.is_some_and(|present| present.0.get(key) == Some(value));
            let value = match self.0.get(key) {
                Some(row) if is_unchanged && row.source == "cli" => Some(row.value.clone()),
                _ => value.clone(),
            };
            options.0.insert(key.clone(), value);
        }
    }

    fn with_source<'a>(
        &'a self,
        source: &'a str,
    ) -> impl Iterator<Item = (String, Option<String>)> + 'a {
        let rows = self.0.iter().filter(move |(_, row)| row.source == source);
        rows.map(|(key, row)| (key.clone(), Some(row.value.clone())))
    }
}

impl FileOptions {
    /// Returns `None` for a file that is missing or broken, which has a finding of its own.
    pub fn of_file(file: &Configuration) -> Option<Self> {
        if file.is_missing || file.invalid_line.is_some() {
            return None;
        }

        let mut options = Self::of(&file.keys);
        let snitch = &file.snitch;
        for (key, value) in [
            (DATA_CENTER, &snitch.data_center),
            (RACK, &snitch.rack),
            (SNITCH_DEFECT, &snitch.defect),
        ] {
            options.0.extend(value.as_deref().map(|value| (key.to_owned(), kept(value))));
        }
        Some(options)
    }

    pub fn of(keys: &Keys) -> Self {
        let mut options = BTreeMap::new();
        for key in KEYS {
            options.extend(values::get(keys, key).map(|value| (key.to_owned(), plain(value))));
        }

        let is_scalar = |value: &Value| !(value.is_null() || value.is_array() || value.is_object());
        for name in SECURITY_MAPS {
            let Some(value) = keys.get(name) else { continue };
            if !value.as_object().is_some_and(|map| map.values().all(is_scalar)) {
                // The server ignores the whole map then.
                options.retain(|key, _| values::top(key) != name);
                options.insert(format!("{name}.{MALFORMED}"), true.to_string());
            }
        }

        let provider = keys.get("seed_provider");
        let seeds = provider.and_then(|provider| provider[0]["parameters"][0].get(SEEDS));
        options.extend(seeds.map(|seeds| (SEEDS.to_owned(), plain(seeds))));

        Self(options)
    }
}

impl Options {
    fn overlay(&mut self, file: &FileOptions) {
        self.0.extend(file.0.iter().map(|(key, value)| (key.clone(), Some(value.clone()))));
    }

    /// Sets a value that is given as YAML, or removes it.
    pub fn change(&mut self, key: &str, value: Option<&str>) {
        match value {
            Some(value) => self.0.insert(key.into(), Some(plain(&values::parsed(value)))),
            None => self.0.remove(key),
        };
    }

    /// Returns `None` if the value is unknown.
    pub(crate) fn text<'a>(&'a self, key: &str, default: &'a str) -> Option<&'a str> {
        self.0.get(key).map_or(Some(default), Option::as_deref)
    }

    /// The server starts with the default in place of a value that it cannot read.
    pub(crate) fn flag(&self, key: &str, default: bool) -> Option<bool> {
        Some(match self.text(key, "")?.to_lowercase().as_str() {
            "1" | "true" | "yes" | "on" | "y" => true,
            "0" | "false" | "no" | "off" | "n" => false,
            _ => default,
        })
    }

    pub(crate) fn is_set(&self, key: &str) -> Option<bool> {
        Some(!self.text(key, "")?.is_empty())
    }

    pub(crate) fn lists(&self, key: &str, item: &str) -> Option<bool> {
        Some(self.items(key)?.any(|listed| listed == item))
    }

    pub(crate) fn items<'a>(
        &'a self,
        key: &str,
    ) -> Option<impl Iterator<Item = &'a str> + use<'a>> {
        Some(self.text(key, "")?.split([',', ' ']).filter(|item| !item.is_empty()))
    }
}
