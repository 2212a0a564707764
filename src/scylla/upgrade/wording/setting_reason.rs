//! Words a risky change of `scylla.yaml`.

use crate::{
    scylla::{settings::values, upgrade::reason::setting::SettingReason},
    text::listed,
};

pub(crate) fn cause(reason: &SettingReason) -> String {
    let text: &str = match reason {
        SettingReason::UnknownKey { key, .. } => &format!("system.config has no key {key}"),
        SettingReason::WrongType { key, kind } => &format!(
            "the server reads {} as {kind}, and would start with its default in place of your \
             value for {key}",
            values::top(key)
        ),
        SettingReason::SetByArgument { key } => {
            &format!("an argument of the server sets {key}, and wins over scylla.yaml")
        }
        SettingReason::LostKeys { key, lost } => &format!("the new {key} drops {}", listed(lost)),
        SettingReason::IgnoredKeys(keys) => {
            &format!("the server ignores {}, so its restart would change nothing", listed(keys))
        }
        SettingReason::NeedsLogin => {
            "with this authenticator, the node would ask this program for credentials"
        }
        SettingReason::NeedsCertificate => {
            "the node would ask this program for a client certificate"
        }
        SettingReason::ClosesCqlPort => {
            "the change closes the CQL port that this program uses, or switches its TLS"
        }
        SettingReason::MovesApiPort => {
            "with another api_port, this program would lose the REST API"
        }
        SettingReason::EndsCql => "the node would serve no CQL, so this program could not read it",
        SettingReason::SharedAddress(key) => &format!("each node needs its own {key}"),
        SettingReason::OtherFolder(key) => {
            &format!("with another {key}, the node may start without its data")
        }
        SettingReason::ForcesGossip => {
            "a node does not start with force_gossip_topology_changes once the cluster has run \
             without it"
        }
        SettingReason::DisablesRaft => {
            "before 6.0, a node does not start with consistent_cluster_management: false once all \
             nodes have run with Raft"
        }
        SettingReason::OtherClusterName => {
            "a node does not start with another cluster_name than the one that it has stored"
        }
        SettingReason::OtherPartitioner => "a node does not start with another partitioner",
        SettingReason::OtherStoragePort => {
            "a node with another storage_port does not reach its peers"
        }
    };

    text.into()
}

/// Returns `None` if the only remedy is to leave the change out.
pub(crate) fn remedy_in_command(reason: &SettingReason) -> Option<String> {
    let text: &str = match reason {
        SettingReason::WrongType { .. } => "Give a value of that type, without a unit",
        SettingReason::SetByArgument { .. } => "Change that argument, for example with --prepare",
        SettingReason::LostKeys { key, .. } => {
            &format!("Change one key of a map with --set {key}.KEY=VALUE")
        }
        SettingReason::NeedsLogin => "Add --user and --password-file",
        SettingReason::NeedsCertificate => "Add --cert and --key",
        SettingReason::ClosesCqlPort => {
            "First give native_transport_port and native_transport_port_ssl different values, and \
             then connect to the port that stays"
        }
        SettingReason::MovesApiPort => "Change that key by hand",
        SettingReason::SharedAddress(_) => "Restart one node at a time",
        SettingReason::UnknownKey { .. }
        | SettingReason::IgnoredKeys(_)
        | SettingReason::EndsCql
        | SettingReason::OtherFolder(_)
        | SettingReason::ForcesGossip
        | SettingReason::DisablesRaft
        | SettingReason::OtherClusterName
        | SettingReason::OtherPartitioner
        | SettingReason::OtherStoragePort => return None,
    };

    Some(text.into())
}
