//! Where a person runs the commands that are printed, and how these reach the nodes.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    path::PathBuf,
};

/// The place where the user runs the commands for a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Shell {
    /// On the machine of the node.
    #[default]
    Machine,
    /// In the container of a pod.
    Pod {
        /// The pod's namespace.
        namespace: String,
        /// The container of the server.
        container: String,
        /// The options of kubectl that choose the API server and the user, as words of a shell
        /// command with a blank before each.
        options: String,
    },
}

/// All that a printed command needs to connect as this program does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CommandSettings {
    pub shell: Shell,
    pub api_port: u16,
    /// The nodes whose REST API answers at their own address.
    pub with_open_api: BTreeSet<String>,
    pub cql: CqlOptions,
    /// The pods of scylla-operator, each with the name of the ConfigMap that has its `scylla.yaml`.
    pub config_maps: BTreeMap<String, String>,
    /// The volume claims of each pod, where they are known.
    pub pvcs: BTreeMap<String, Vec<String>>,
    /// The `Group0Upgrade` whose status lists the commands that are due.
    pub upgrade: Option<String>,
    /// The systemd unit of the server, if the user has named one.
    pub unit: Option<String>,
    /// The options by which `group0-operator` has logged in, as words of a shell with a blank before
    /// each. `None` in the operator and the plugin.
    pub own_options: Option<String>,
}

/// The options of `cqlsh`. Paths are absolute.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CqlOptions {
    pub port: u16,
    /// The nodes that have a port of their own.
    pub ports: BTreeMap<String, u16>,
    pub role: Option<Role>,
    pub has_tls: bool,
    pub cqlshrc: Option<PathBuf>,
    pub ca: Option<PathBuf>,
    /// The client's certificate and key, unless the cqlshrc names them.
    pub identity: Option<(PathBuf, PathBuf)>,
    pub has_identity: bool,
}

/// The role that logs in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Named(String),
    /// The cqlshrc has this name, too.
    InCqlshrc(String),
    /// The Secret with this name has it.
    InSecret(String),
}
