//! A cluster on servers.

use super::Copied;
use crate::{
    observation::{HostId, NodeName, Part},
    scylla::{
        instance::{Inspection, command_settings::CommandSettings},
        node::ScyllaNode,
    },
    stored::traffic::Traffic,
};
use std::collections::BTreeMap;

/// All servers of a cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Servers {
    pub all: BTreeMap<NodeName, Server>,
    /// How printed commands connect.
    pub commands: CommandSettings,
    pub copied: Option<Copied>,
    /// Whether the facts come from a file, so that nothing can be inspected or counted.
    pub is_saved: bool,
    /// Whether the reading lacks replicas, operations and a second sample, so that it permits no stop.
    pub is_brief: bool,
}

/// One server, and the answer of its node.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// The answer of its node.
    pub answer: Part<ScyllaNode>,
    /// Whether the node cannot be read for another reason than an outage, such as a refused login.
    pub refuses: bool,
    /// The host that belongs here, if that is known without an answer.
    pub host: Option<HostId>,

    /// The last inspection, unless an action has changed the server since.
    pub inspection: Option<Inspection>,
    /// Why ssh does not let this program in, although the server is alive.
    pub lockout: Option<String>,
    /// The requests of its clients just before this reading, or why they cannot be counted.
    pub traffic: Option<Result<Traffic, String>>,
    /// The result of the user's check, if it has run for this reading.
    pub check: Option<Result<(), String>>,

    /// Whether the user vouches that the node is down. That counts only if no survivor gives its view.
    pub is_assumed_down: bool,
    /// Whether the user wants a new node here, even if the cluster could do without one.
    pub wants_replacement: bool,
}

impl Server {
    /// Returns a server of which nothing else is known.
    pub const fn new(host: Option<HostId>, answer: Part<ScyllaNode>) -> Self {
        Self {
            answer,
            refuses: false,
            host,
            inspection: None,
            lockout: None,
            traffic: None,
            check: None,
            is_assumed_down: false,
            wants_replacement: false,
        }
    }
}
