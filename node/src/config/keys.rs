//! Reads the keys of the configuration one by one, and records their effective values. A key that
//! the node never reads has no effect, and [`Keys::finish`] reports it as unknown.

use super::value::Setting;
use group0_core::{ids::HostId, io::Replacement};
use serde_json::{Map, Value};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    time::Duration,
};

/// Why a node does not start with this configuration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// A value is invalid.
    #[error("Bad configuration: {0}")]
    Bad(String),
    /// The file cannot be read.
    #[error("cannot read the configuration {path}: {cause}")]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The error of the operating system or the parser, with the line.
        cause: String,
    },
}

impl ConfigError {
    pub(crate) fn bad(text: impl Into<String>) -> Self {
        Self::Bad(text.into())
    }
}

/// The merged layers, and which keys were read.
pub struct Keys {
    left: Map<String, Value>,
    effective: BTreeMap<String, String>,
    warnings: Vec<String>,
}

/// The value of a key that is a map.
pub struct Section {
    key: &'static str,
    map: Map<String, Value>,
}

impl Keys {
    /// Takes the merged layers. No key is read yet.
    pub const fn new(merged: Map<String, Value>) -> Self {
        Self { left: merged, effective: BTreeMap::new(), warnings: Vec::new() }
    }

    /// Records a value that the node accepts, but that may not do what its author wants.
    pub fn warn(&mut self, text: String) {
        self.warnings.push(text);
    }

    /// Whether the configuration has this key without a value. Must be called before the key is read.
    pub fn is_blank(&self, key: &str) -> bool {
        self.left.get(key).is_some_and(is_empty)
    }

    /// The same for an explicit null. An empty text, as of a variable that is not filled in, is none.
    pub fn is_null(&self, key: &str) -> bool {
        self.left.get(key).is_some_and(Value::is_null)
    }

    /// The value of a key, if it has one. An empty text means that it has none.
    pub fn optional<T: Setting + ToString>(
        &mut self,
        key: &'static str,
    ) -> Result<Option<T>, ConfigError> {
        let Some(value) = self.given(key) else { return Ok(None) };
        let read = T::parse(&value).ok_or_else(|| {
            ConfigError::bad(format!("{key} is {value}, expected {}", T::EXPECTED))
        })?;
        self.effective.insert(key.to_owned(), read.to_string());
        Ok(Some(read))
    }

    fn given(&mut self, key: &str) -> Option<Value> {
        self.left.remove(key).filter(|value| !is_empty(value))
    }

    /// The value of a key, or the default.
    pub fn take<T: Setting + ToString>(
        &mut self,
        key: &'static str,
        default: T,
    ) -> Result<T, ConfigError> {
        let read = self.optional(key)?.unwrap_or(default);
        self.effective.insert(key.to_owned(), read.to_string());
        Ok(read)
    }

    /// An IP address or the address of a host name, or the default.
    pub fn host(&mut self, key: &'static str, default: IpAddr) -> Result<IpAddr, ConfigError> {
        self.take(key, default)
    }

    /// An address and a port.
    pub fn listener(
        &mut self,
        address: &'static str,
        port: &'static str,
        host: IpAddr,
        default: u16,
    ) -> Result<SocketAddr, ConfigError> {
        Ok(SocketAddr::new(self.host(address, host)?, self.take(port, default)?))
    }

    /// A duration in milliseconds that is not zero.
    pub fn millis(&mut self, key: &'static str, default: u64) -> Result<Duration, ConfigError> {
        match self.take(key, default)? {
            0 => {
                Err(ConfigError::bad(format!("{key} is 0: give a number of milliseconds above 0")))
            }
            millis => Ok(Duration::from_millis(millis)),
        }
    }

    /// Reads a key whose value is a map. Returns an empty map if the configuration lacks the key.
    pub fn section(&mut self, key: &'static str) -> Result<Section, ConfigError> {
        let map = match self.left.remove(key) {
            None | Some(Value::Null) => Map::new(),
            Some(Value::Object(map)) => map,
            Some(other) => {
                return Err(ConfigError::bad(format!("{key} is {other}, expected a map")));
            }
        };
        Ok(Section { key, map })
    }

    /// Records the `known` options of a map as its effective value. The others may hold secrets.
    pub fn show(&mut self, section: &Section, known: &[&str]) {
        let mut map = section.map.clone();
        map.retain(|option, _| known.contains(&option.as_str()));
        if !map.is_empty() {
            self.effective.insert(section.key.to_owned(), Value::Object(map).to_string());
        }
    }

    /// Whether the configuration has a list of seeds, but no address in it. This happens when a
    /// template is not filled in. Must be called before [`Self::seeds`], which removes the
    /// configuration keys that this method reads.
    pub fn has_blank_seeds(&self) -> bool {
        let provider = self.left.get("seed_provider");
        let nested = provider.map(|it| it.pointer("/0/parameters/0/seeds").unwrap_or(it));
        let seeds = self.left.get("seeds");
        let used = seeds.filter(|seeds| !is_empty(seeds)).or(nested).or(seeds);
        used.is_some_and(|it| it.is_null() || texts(it).is_some_and(|seeds| seeds.is_empty()))
    }

    /// Returns the configured seeds: the value of `seeds`, or else that of
    /// `seed_provider[0].parameters[0].seeds`. A `seed_provider` without the nested `seeds` key is
    /// an error, because a node without seeds would found a cluster of its own.
    pub fn seeds(&mut self) -> Result<Vec<String>, ConfigError> {
        let provider = self.given("seed_provider");
        let nested = |provider: Value| {
            let seeds = provider.pointer("/0/parameters/0/seeds").cloned();
            seeds.ok_or_else(|| {
                ConfigError::bad(
                    "invalid value in 'seed_provider': it has no parameters with the key 'seeds'",
                )
            })
        };
        let value = match (self.given("seeds"), provider) {
            (Some(value), _) => value,
            (None, Some(provider)) => nested(provider)?,
            (None, None) => return Ok(Vec::new()),
        };
        let seeds = texts(&value).ok_or_else(|| {
            ConfigError::bad(
                "invalid value in 'seeds': expected addresses with commas between them",
            )
        })?;
        self.effective.insert("seeds".to_owned(), seeds.join(","));
        Ok(seeds)
    }

    /// Returns the host that this node replaces (`replace_node_first_boot`), together with the
    /// other dead hosts (`ignore_dead_nodes_for_replace`). Returns `None` if this node replaces no
    /// host.
    pub fn replaces(&mut self) -> Result<Option<Replacement>, ConfigError> {
        let ignore = self.hosts("ignore_dead_nodes_for_replace")?;
        let host = self.optional::<HostId>("replace_node_first_boot")?;
        Ok(host.map(|host| Replacement { host, ignore }))
    }

    fn hosts(&mut self, key: &'static str) -> Result<Vec<HostId>, ConfigError> {
        let value = self.left.remove(key).unwrap_or_default();
        let expected = || {
            ConfigError::bad(format!(
                "{key} is {value}, expected host ids with commas between them"
            ))
        };
        let names =
            if value.is_null() { Vec::new() } else { texts(&value).ok_or_else(expected)? };
        if !names.is_empty() {
            self.effective.insert(key.to_owned(), names.join(","));
        }
        names.iter().map(|name| name.parse().map_err(|_| expected())).collect()
    }

    /// Reads `error_injections_at_startup`: a list of names, or of maps with a `name`.
    pub fn injections(&mut self) -> Result<BTreeSet<String>, ConfigError> {
        const KEY: &str = "error_injections_at_startup";
        let value = self.left.remove(KEY).unwrap_or_default();
        let flat = match &value {
            Value::Array(elements) => Value::Array(
                elements.iter().map(|one| one.get("name").unwrap_or(one).clone()).collect(),
            ),
            other => other.clone(),
        };
        let expected = || ConfigError::bad(format!("{KEY} is {value}, expected a list of names"));
        let names = if value.is_null() { Vec::new() } else { texts(&flat).ok_or_else(expected)? };
        self.effective.insert(KEY.to_owned(), names.join(","));
        Ok(names.into_iter().collect())
    }

    /// Returns the effective values, the unknown keys and the warnings.
    pub fn finish(self) -> (BTreeMap<String, String>, Vec<String>, Vec<String>) {
        let unknown = self.left.into_iter().map(|(key, _)| key);
        (self.effective, unknown.collect(), self.warnings)
    }
}

impl Section {
    /// Reads a key of this map. Returns `None` if it is missing or its text is empty.
    pub fn optional<T: Setting>(&self, inner: &str) -> Result<Option<T>, ConfigError> {
        let value = match self.map.get(inner) {
            None | Some(Value::Null) => return Ok(None),
            Some(Value::String(text)) if text.trim().is_empty() => return Ok(None),
            Some(value) => value,
        };
        let wrong = || self.bad(inner, format!("is {value}, expected {}", T::EXPECTED));
        T::parse(value).map(Some).ok_or_else(wrong)
    }

    /// The keys of this map.
    pub fn options(&self) -> impl Iterator<Item = &str> {
        self.map.keys().map(String::as_str)
    }

    /// Returns an error that names this key of the map.
    pub fn bad(&self, inner: &str, what: impl std::fmt::Display) -> ConfigError {
        ConfigError::bad(format!("{}.{inner} {what}", self.key))
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_str().is_some_and(|text| text.trim().is_empty())
}

/// Converts a list of texts, or one text with commas, to a list. Leaves out empty texts.
fn texts(value: &Value) -> Option<Vec<String>> {
    let all = match value {
        Value::Array(elements) => elements.iter().map(String::parse).collect::<Option<Vec<_>>>()?,
        other => String::parse(other)?.split(',').map(str::to_owned).collect(),
    };
    Some(
        all.into_iter()
            .map(|text| text.trim().to_owned())
            .filter(|text| !text.is_empty())
            .collect(),
    )
}
