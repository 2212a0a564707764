//! Knows the changes of `scylla.yaml` that have no effect, cut this program off, or keep a node
//! from starting.

use super::diff;
use crate::{
    scylla::{
        configuration::fits,
        facts::gossip_key::GossipKey,
        instance::InEffect,
        release::{
            Release,
            catalog::{is_ignored, real_name},
        },
        request::ConnectionSettings,
        settings::values::{self, Keys},
        upgrade::reason::setting::SettingReason,
    },
    stored::request::Settings,
};
use serde_json::Value;

const TLS: &str = "client_encryption_options.enabled";
const CLIENT_AUTH: &str = "client_encryption_options.require_client_auth";

/// The key of each port for CQL, that of its form with TLS, and its default.
const CQL_PORTS: [(&str, &str, u64); 2] = [
    ("native_transport_port", "native_transport_port_ssl", 9042),
    ("native_shard_aware_transport_port", "native_shard_aware_transport_port_ssl", 19042),
];
const DEFAULT_API_PORT: u64 = 10_000;
const DEFAULT_STORAGE_PORT: u64 = 7000;

const ADDRESSES: [&str; 6] = [
    "listen_address",
    "broadcast_address",
    "rpc_address",
    "broadcast_rpc_address",
    "api_address",
    "prometheus_address",
];
const FOLDERS: [&str; 3] = ["workdir", "data_file_directories", "commitlog_directory"];

/// The file of one node before and after its change.
pub(crate) struct Change<'a> {
    settings: &'a Settings,
    before: &'a Keys,
    after: Keys,
}

/// An absent key is null, for which the server takes its default.
fn value(keys: &Keys, key: &str) -> Value {
    values::get(keys, key).map_or(Value::Null, values::unquoted)
}

/// Inside a map, ScyllaDB also reads 1 as true.
fn is_on(keys: &Keys, key: &str) -> bool {
    value(keys, key) == true || value(keys, key) == 1
}

/// Returns the ports for CQL, each with whether it has TLS (`transport/controller.cc`).
fn cql_ports(keys: &Keys) -> Vec<(u64, bool)> {
    let has_tls = is_on(keys, TLS);
    let mut ports = Vec::new();

    for (plain_key, tls_key, default) in CQL_PORTS {
        let plain = value(keys, plain_key).as_u64();

        if let Some(encrypted) = value(keys, tls_key).as_u64()
            && plain != Some(encrypted)
        {
            ports.extend(plain.map(|port| (port, false)));
            if has_tls {
                ports.push((encrypted, true));
            }
        } else {
            ports.push((plain.unwrap_or(default), has_tls));
        }
    }

    ports
}

impl<'a> Change<'a> {
    pub fn new(before: &'a Keys, settings: &'a Settings) -> Self {
        Self { settings, before, after: diff::applied(before, settings) }
    }

    fn new_values(&self) -> impl Iterator<Item = (&String, &String)> {
        self.settings.iter().filter_map(|(key, value)| Some((key, value.as_ref()?)))
    }

    fn changes(&self, key: &str) -> bool {
        value(self.before, key) != value(&self.after, key)
    }

    fn switches_on(&self, key: &str) -> bool {
        is_on(&self.after, key) && !is_on(self.before, key)
    }

    fn switches_off(&self, key: &str) -> bool {
        self.changes(key) && value(&self.after, key) == false
    }

    fn has(&self, key: &str, part: &str) -> bool {
        value(&self.after, key).as_str().is_some_and(|text| text.contains(part))
    }

    fn gets(&self, key: &str, part: &str) -> bool {
        self.changes(key) && self.has(key, part)
    }

    /// Finds a key that the server does not know. `server` must have all its rows.
    pub fn unknown_key(&self, server: &InEffect) -> Option<SettingReason> {
        let (key, _) =
            self.new_values().find(|(key, _)| !server.rows.contains_key(real_name(key)))?;
        Some(SettingReason::UnknownKey {
            key: key.clone(),
            known: server.rows.keys().cloned().collect(),
        })
    }

    /// Finds a change that has no key which this release reads.
    pub fn in_vain(&self, release: Option<Release>) -> Option<SettingReason> {
        let keys: Vec<_> = self.settings.keys().cloned().collect();
        let is_in_vain = !keys.is_empty() && keys.iter().all(|key| is_ignored(key, release));

        is_in_vain.then_some(SettingReason::IgnoredKeys(keys))
    }

    /// Finds a value that the server would not take. A roll that `prepares` may also change its
    /// arguments.
    pub fn without_effect(&self, server: &InEffect, prepares: bool) -> Option<SettingReason> {
        let plain = |text: &str| values::unquoted(&values::parsed(text));

        for (key, wanted) in self.new_values() {
            let Some([source, kind, present]) = server.rows.get(values::top(key)) else {
                continue;
            };

            if !fits(kind, key, wanted) {
                return Some(SettingReason::WrongType { key: key.clone(), kind: kind.clone() });
            }
            if source == "cli" && !prepares && plain(present) != plain(wanted) {
                return Some(SettingReason::SetByArgument { key: key.clone() });
            }
        }

        None
    }

    /// Finds a map whose new value drops some of its keys.
    pub fn lost_keys(&self) -> Option<SettingReason> {
        for (key, _) in self.new_values() {
            let Some(Value::Object(map)) = values::get(self.before, key) else {
                continue;
            };

            let is_lost =
                |inner: &String| values::get(&self.after, &format!("{key}.{inner}")).is_none();
            let lost: Vec<_> = diff::leaves(map).into_keys().filter(is_lost).collect();
            if !lost.is_empty() {
                return Some(SettingReason::LostKeys { key: key.clone(), lost });
            }
        }

        None
    }

    /// Finds a change that cuts this program off, or breaks the node. `is_shared` says that several
    /// nodes get it.
    pub fn danger(&self, connection: ConnectionSettings, is_shared: bool) -> Option<SettingReason> {
        self.lockout(connection).or_else(|| self.breakage(is_shared))
    }

    fn lockout(&self, connection: ConnectionSettings) -> Option<SettingReason> {
        let needs_login = ["Password", "Saslauthd", "Transitional"]
            .iter()
            .any(|kind| self.gets("authenticator", kind));
        if needs_login && !connection.has_login {
            return Some(SettingReason::NeedsLogin);
        }

        let needs_certificate = self.gets("authenticator", "CertificateAuth")
            || (connection.has_tls && self.switches_on(CLIENT_AUTH));
        if needs_certificate && !connection.has_certificate {
            return Some(SettingReason::NeedsCertificate);
        }

        let cql_port = (connection.cql_port.into(), connection.has_tls);
        if cql_ports(self.before).contains(&cql_port) && !cql_ports(&self.after).contains(&cql_port)
        {
            return Some(SettingReason::ClosesCqlPort);
        }

        let has_api = |keys| {
            value(keys, "api_port").as_u64().unwrap_or(DEFAULT_API_PORT)
                == u64::from(connection.api_port)
        };
        if has_api(self.before) && !has_api(&self.after) {
            return Some(SettingReason::MovesApiPort);
        }

        if self.switches_off("start_native_transport") || self.switches_on("maintenance_mode") {
            return Some(SettingReason::EndsCql);
        }

        None
    }

    fn breakage(&self, is_shared: bool) -> Option<SettingReason> {
        if is_shared
            && let Some(key) =
                ADDRESSES.into_iter().find(|key| self.changes(key) && !self.suits_all_nodes(key))
        {
            return Some(SettingReason::SharedAddress(key));
        }
        if let Some(key) = FOLDERS.into_iter().find(|key| self.changes(key)) {
            return Some(SettingReason::OtherFolder(key));
        }

        if self.switches_on(GossipKey::Topology.name()) {
            return Some(SettingReason::ForcesGossip);
        }
        if self.switches_off(GossipKey::Schema.name()) {
            return Some(SettingReason::DisablesRaft);
        }

        if self.changes("cluster_name") {
            return Some(SettingReason::OtherClusterName);
        }
        if self.gets("partitioner", "") && !self.has("partitioner", "Murmur3") {
            return Some(SettingReason::OtherPartitioner);
        }

        let port = |keys| value(keys, "storage_port").as_u64().unwrap_or(DEFAULT_STORAGE_PORT);
        (port(self.before) != port(&self.after)).then_some(SettingReason::OtherStoragePort)
    }

    /// Peers and clients need the node's own address. The two ports for tools work on any.
    fn suits_all_nodes(&self, key: &str) -> bool {
        let address = value(&self.after, key);
        let is_wildcard = address == "0.0.0.0" || address == "::";
        let is_loopback = self.has(key, "127.0.0.1") || self.has(key, "localhost");

        match key {
            "api_address" | "prometheus_address" => is_wildcard || is_loopback || address.is_null(),
            "rpc_address" => is_wildcard && self.after.contains_key("broadcast_rpc_address"),
            "broadcast_address" | "broadcast_rpc_address" => address.is_null(),
            _ => false,
        }
    }
}

#[test]
fn known_hazards_are_named_and_their_safe_forms_pass() {
    let file =
        "cluster_name: a\nrpc_address: 10.0.0.1\nnative_transport_port: 9042\nm: {a: 1, b: 2}";
    let before = values::keys(file).unwrap();
    let connection =
        ConnectionSettings { cql_port: 9042, api_port: 10_000, ..ConnectionSettings::default() };

    for (line, hazard) in [
        ("m={a: 2}", Some(SettingReason::LostKeys { key: "m".into(), lost: vec!["b".into()] })),
        ("m.a=2", None),
        ("m", None),
        ("authenticator=PasswordAuthenticator", Some(SettingReason::NeedsLogin)),
        ("client_encryption_options.enabled=yes", Some(SettingReason::ClosesCqlPort)),
        ("client_encryption_options.enabled=yes;native_transport_port_ssl=9142", None),
        ("native_transport_port=9043", Some(SettingReason::ClosesCqlPort)),
        ("native_transport_port", None),
        ("api_port=1", Some(SettingReason::MovesApiPort)),
        ("start_native_transport=off", Some(SettingReason::EndsCql)),
        ("listen_address=10.0.0.1", Some(SettingReason::SharedAddress("listen_address"))),
        ("rpc_address", Some(SettingReason::SharedAddress("rpc_address"))),
        ("api_address=0.0.0.0", None),
        ("cluster_name=b", Some(SettingReason::OtherClusterName)),
        ("cluster_name=a", None),
        ("force_gossip_topology_changes=true", Some(SettingReason::ForcesGossip)),
        ("workdir=/new", Some(SettingReason::OtherFolder("workdir"))),
    ] {
        let settings = line
            .split(';')
            .map(|setting| match setting.split_once('=') {
                Some((key, value)) => (key.into(), Some(value.into())),
                None => (setting.into(), None),
            })
            .collect();

        let change = Change::new(&before, &settings);
        assert_eq!(change.lost_keys().or(change.danger(connection, true)), hazard, "{line}");
    }
}
