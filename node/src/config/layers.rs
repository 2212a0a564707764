//! Merges the configuration file and the environment. Variables of the environment override keys of
//! the file.

use super::{ConfigError, yaml};
use group0_api::file;
use group0_types::text;
use serde_json::{Map, Value};
use std::path::{Path, PathBuf};

/// The prefix of environment variables that set keys of the configuration.
const PREFIX: &str = "GROUP0_";
/// The configuration file that is read if the work directory has none.
const SYSTEM_PATH: &str = "/etc/group0/node.yaml";

/// The merged configuration. Its values are not checked yet.
#[derive(Clone, Debug, Default)]
pub struct Layers {
    /// The value of each key. Values from the environment have replaced those of the file.
    pub merged: Map<String, Value>,
    /// The folder of the configuration file. `cassandra-rackdc.properties` is read from the same
    /// folder.
    pub directory: PathBuf,
    /// The keys that the file has more than once. Their first value counts.
    pub repeated: Vec<String>,
}

/// Returns the path of the configuration file: `conf/scylla.yaml` under the work directory or, if
/// that does not exist, `/etc/group0/node.yaml`. Returns `None` if neither exists.
///
/// A path that the node has no permission to check is treated as existing, so that reading it fails
/// with an error. Skipping the path would be dangerous: the node would start without its
/// configuration and create a new cluster.
pub fn default_path(workdir: &Path) -> Option<PathBuf> {
    [workdir.join("conf/scylla.yaml"), PathBuf::from(SYSTEM_PATH)]
        .into_iter()
        .find(|path| !matches!(path.try_exists(), Ok(false)))
}

impl Layers {
    /// Reads the file at `path`, if there is one, and overrides its keys by those of `environment`.
    pub fn read(
        path: Option<&Path>,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, ConfigError> {
        let text = match path {
            Some(path) => read_text(path)?,
            None => String::new(),
        };
        let path = path.unwrap_or_else(|| Path::new("."));
        let mut layers = Self::of_text(&text).map_err(|error| unreadable(path, &error))?;
        layers.directory = path.parent().map_or_default(Path::to_owned);
        Ok(layers.with_environment(environment))
    }

    /// Parses the text of a configuration file, which may be empty.
    pub fn parse(text: &str) -> Result<Self, ConfigError> {
        Self::of_text(text).map_err(ConfigError::bad)
    }

    fn of_text(text: &str) -> Result<Self, String> {
        let yaml::Document { value, repeated } = yaml::parse(text)?;
        let merged = match value {
            Value::Null => Map::new(),
            Value::Object(map) => map,
            _ => return Err("expected `key: value` lines".into()),
        };
        Ok(Self { merged, directory: PathBuf::new(), repeated })
    }

    /// Overrides keys by the variables of `environment` whose names begin with `GROUP0_`.
    pub fn with_environment(
        mut self,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Self {
        let mut above = Map::new();
        for (name, text) in environment {
            let Some(key) = name.strip_prefix(PREFIX) else { continue };
            let key = key.to_ascii_lowercase();
            // An empty list of seeds may come from a template that was not filled in, so it does not
            // replace the seeds of the file.
            let says_nothing = SEEDS.contains(&key.as_str())
                && text.trim().is_empty()
                && SEEDS.iter().any(|key| self.merged.contains_key(*key));
            let is_ours = KEYS.contains(&key.as_str()) || !is_of_others(&key, &text);
            if is_ours && !says_nothing {
                above.insert(key, structured(text));
            }
        }
        if SEEDS.iter().any(|key| above.contains_key(*key)) {
            self.merged.retain(|key, _| !SEEDS.contains(&key.as_str()));
        }
        self.merged.extend(above);
        self
    }
}

/// Whether a `GROUP0_` environment variable is not meant as a configuration key, and so must not
/// cause a warning about an unknown key. There are two kinds of such variables:
///
/// * the log settings `GROUP0_LOG` and `GROUP0_LOG_…`
/// * the variables that Kubernetes sets for each Service whose name begins with `group0`
fn is_of_others(key: &str, text: &str) -> bool {
    let is_of_service = key.starts_with("service_")
        || key.contains("_service_")
        || key.contains("port_")
        || text.contains("://");
    is_of_service || key == "log" || key.starts_with("log_")
}

/// Parses a value that begins with `[` or `{` as a YAML list or map. Any other value stays text.
fn structured(text: String) -> Value {
    if text.starts_with(['[', '{']) {
        yaml::parse(&text).map_or(Value::String(text), |document| document.value)
    } else {
        Value::String(text)
    }
}

/// Returns the text of a file. The file may have any encoding that [`text::decode`] recognizes.
pub fn read_text(path: &Path) -> Result<String, ConfigError> {
    let bytes = file::read(path, file::SETTINGS_MAX).map_err(|error| unreadable(path, &error))?;
    text::decode(&bytes).map(|(text, _)| text).map_err(|why| unreadable(path, &why))
}

fn unreadable(path: &Path, cause: &impl ToString) -> ConfigError {
    ConfigError::Unreadable { path: path.to_owned(), cause: cause.to_string() }
}

/// Two keys for the same setting. If the environment sets one of them, both keys of the file are
/// ignored.
const SEEDS: [&str; 2] = ["seeds", "seed_provider"];

/// Keys that the environment can set.
const KEYS: [&str; 41] = [
    "admin_address",
    "admin_encryption_options",
    "admin_port",
    "api_address",
    "api_port",
    "authenticator",
    "authorizer",
    "broadcast_address",
    "broadcast_rpc_address",
    "client_encryption_options",
    "cluster_name",
    "consistent_cluster_management",
    "consistent_cluster_management_hold",
    "credentials_directory",
    "enable_error_injections",
    "endpoint_snitch",
    "error_injections_at_startup",
    "failure_detector_timeout_in_ms",
    "force_schema_commit_log",
    "group0_raft_op_timeout_in_ms",
    "ignore_dead_nodes_for_replace",
    "listen_address",
    "native_transport_port",
    "native_transport_port_ssl",
    "num_tokens",
    "prometheus_address",
    "prometheus_port",
    "raft_tick_in_ms",
    "recovery_leader",
    "replace_address",
    "replace_address_first_boot",
    "replace_node_first_boot",
    "rpc_address",
    "scylla_release",
    "seed_provider",
    "seeds",
    "server_encryption_options",
    "storage_port",
    "workdir",
    "data_center",
    "rack",
];
