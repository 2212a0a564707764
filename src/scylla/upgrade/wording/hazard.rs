//! Words a risky change of `scylla.yaml`.

use crate::{
    scylla::{settings::values, upgrade::roll::hazards::Hazard},
    text::listed,
};

pub(crate) fn cause(hazard: &Hazard) -> String {
    let text: &str = match hazard {
        Hazard::UnknownKey { key, .. } => &format!("system.config has no key {key}"),
        Hazard::WrongType { key, kind } => &format!(
            "the server reads {} as {kind}, and would start with its default in place of your \
             value for {key}",
            values::top(key)
        ),
        Hazard::SetByArgument { key } => {
            &format!("an argument of the server sets {key}, and wins over scylla.yaml")
        }
        Hazard::LostKeys { key, lost } => &format!("the new {key} drops {}", listed(lost)),
        Hazard::IgnoredKeys(keys) => {
            &format!("the server ignores {}, so its restart would change nothing", listed(keys))
        }
        Hazard::NeedsLogin => {
            "with this authenticator, the node would ask this program for a login"
        }
        Hazard::NeedsCertificate => "the node would ask this program for a client certificate",
        Hazard::ClosesCqlPort => {
            "the change closes the CQL port that this program uses, or switches its TLS"
        }
        Hazard::MovesApiPort => "with another api_port, this program would lose the REST API",
        Hazard::EndsCql => "the node would serve no CQL, so this program could not read it",
        Hazard::SharedAddress(key) => &format!("each node needs its own {key}"),
        Hazard::OtherFolder(key) => {
            &format!("with another {key}, the node may start without its data")
        }
        Hazard::ForcesGossip => {
            "a node does not start with force_gossip_topology_changes once the cluster has run \
             without it"
        }
        Hazard::DisablesRaft => {
            "before 6.0, a node does not start with consistent_cluster_management: false once all \
             nodes have run with Raft"
        }
        Hazard::OtherClusterName => {
            "a node does not start with another cluster_name than the one that it has stored"
        }
        Hazard::OtherPartitioner => "a node does not start with another partitioner",
        Hazard::OtherStoragePort => "a node with another storage_port does not reach its peers",
    };

    text.into()
}

/// Returns `None` if the only remedy is to leave the change out.
pub(crate) fn remedy_in_command(hazard: &Hazard) -> Option<String> {
    let text: &str = match hazard {
        Hazard::WrongType { .. } => "Give a value of that type, without a unit",
        Hazard::SetByArgument { .. } => "Change that argument, for example with --prepare",
        Hazard::LostKeys { key, .. } => {
            &format!("Change one key of a map with --set {key}.KEY=VALUE")
        }
        Hazard::NeedsLogin => "Add --user and --password-file",
        Hazard::NeedsCertificate => "Add --cert and --key",
        Hazard::ClosesCqlPort => {
            "First give native_transport_port and native_transport_port_ssl different values, and \
             then connect to the port that stays"
        }
        Hazard::MovesApiPort => "Change that key by hand",
        Hazard::SharedAddress(_) => "Roll one node at a time",
        Hazard::UnknownKey { .. }
        | Hazard::IgnoredKeys(_)
        | Hazard::EndsCql
        | Hazard::OtherFolder(_)
        | Hazard::ForcesGossip
        | Hazard::DisablesRaft
        | Hazard::OtherClusterName
        | Hazard::OtherPartitioner
        | Hazard::OtherStoragePort => return None,
    };

    Some(text.into())
}
