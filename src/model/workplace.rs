//! Where a person runs the commands that are printed, and how these reach the nodes.

use super::observe::Layouts;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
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
pub struct Workplace {
    pub(crate) shell: Shell,
    pub(crate) api_port: u16,
    /// The nodes whose REST API answers at their own address.
    pub(crate) with_open_api: BTreeSet<String>,
    pub(crate) cql: CqlOptions,
    /// The pods of scylla-operator, each with the name of the ConfigMap that has its `scylla.yaml`.
    pub(crate) config_maps: BTreeMap<String, String>,
    /// The volume claims of each pod, where they are known.
    pub(crate) claims: BTreeMap<String, Vec<String>>,
    /// The `Group0Upgrade` whose status lists the commands that are due.
    pub(crate) upgrade: Option<String>,
    /// The systemd unit of the server, if the user has named one.
    pub(crate) unit: Option<String>,
    /// Only the operator has these. They travel here because `Hosting` is released, and so gains no
    /// field.
    pub(crate) layouts: Option<Arc<Layouts>>,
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
