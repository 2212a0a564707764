//! Knows the changes of `scylla.yaml` that have no effect, cut this program off, or keep a node from starting.

use super::diff::{applied, leaves};
use crate::{
    dialect::scylla::{
        cluster::gossip_key::{GOSSIP_KEY, GossipKey},
        configuration::fits,
        settings::values::{self, Keys, top, unquoted},
    },
    model::{
        observe::InEffect,
        request::{Entrance, Risk, Settings},
        text::listed,
    },
};
use serde_json::Value;

const TLS: &str = "client_encryption_options.enabled";
const PORT: &str = "native_transport_port";
const TLS_PORT: &str = "native_transport_port_ssl";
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

fn value(keys: &Keys, key: &str) -> Value {
    values::get(keys, key).map(unquoted).unwrap_or_default()
}

/// Inside a map, ScyllaDB also reads 1 as true.
fn is_on(keys: &Keys, key: &str) -> bool {
    value(keys, key) == true || value(keys, key) == 1
}

/// Returns the ports for CQL, each with whether it has TLS (`transport/controller.cc`).
fn cql_ports(keys: &Keys) -> Vec<(u64, bool)> {
    let pairs = [
        (PORT, TLS_PORT, 9042),
        ("native_shard_aware_transport_port", "native_shard_aware_transport_port_ssl", 19042),
    ];
    pairs
        .into_iter()
        .flat_map(|(plain, encrypted, usual)| {
            match (value(keys, plain).as_u64(), value(keys, encrypted).as_u64()) {
                (plain, Some(encrypted)) if plain != Some(encrypted) => {
                    [plain.map(|it| (it, false)), is_on(keys, TLS).then_some((encrypted, true))]
                }
                (plain, _) => [Some((plain.unwrap_or(usual), is_on(keys, TLS))), None],
            }
        })
        .flatten()
        .collect()
}

impl<'a> Change<'a> {
    pub fn new(before: &'a Keys, settings: &'a Settings) -> Self {
        Self { settings, before, after: applied(before, settings) }
    }

    fn changes(&self, key: &str) -> bool {
        value(self.before, key) != value(&self.after, key)
    }

    fn switches_on(&self, key: &str) -> bool {
        is_on(&self.after, key) && !is_on(self.before, key)
    }

    fn has(&self, key: &str, part: &str) -> bool {
        value(&self.after, key).as_str().is_some_and(|it| it.contains(part))
    }

    fn gets(&self, key: &str, part: &str) -> bool {
        self.changes(key) && self.has(key, part)
    }

    /// Says why the server would not take a value. A roll that `prepares` may also change its arguments.
    pub fn without_effect(&self, server: &InEffect, prepares: bool) -> Option<String> {
        self.settings.iter().find_map(|(key, wanted)| {
            let [source, kind, present] = server.rows.get(top(key))?;
            let wanted = wanted.as_ref()?;
            if !fits(kind, key, wanted) {
                return Some(format!(
                    "the server reads {} as {kind}, and would start with its default in place of \
                     your value for {key}. Give a value of that type, without a unit",
                    top(key)
                ));
            }
            (source == "cli"
                && !prepares
                && unquoted(&values::parsed(present)) != unquoted(&values::parsed(wanted)))
            .then(|| {
                format!(
                    "an argument of the server sets {key}, and wins over scylla.yaml. Change that \
                     argument, for example with --prepare"
                )
            })
        })
    }

    /// Returns the objections that the user can overrule. `is_shared` says that several nodes get the change.
    pub fn risks(
        &self,
        entrance: Entrance,
        is_shared: bool,
    ) -> impl Iterator<Item = (Risk, String)> {
        let others = self.lockout(entrance).map(Into::into).or_else(|| self.breakage(is_shared));
        self.lost_keys()
            .map(|it| (Risk::LostKeys, it))
            .into_iter()
            .chain(others.map(|it| (Risk::RiskySetting, it)))
    }

    fn lost_keys(&self) -> Option<String> {
        self.settings.iter().filter(|it| it.1.is_some()).find_map(|(key, _)| {
            let inner = leaves(values::get(self.before, key)?.as_object()?);
            let lost: Vec<_> = inner
                .keys()
                .filter(|it| values::get(&self.after, &format!("{key}.{it}")).is_none())
                .collect();
            (!lost.is_empty()).then(|| {
                format!(
                    "the new {key} drops {}. Change one key of a map with --set {key}.KEY=VALUE",
                    listed(&lost)
                )
            })
        })
    }

    fn lockout(&self, own: Entrance) -> Option<&'static str> {
        let is_open = |keys| cql_ports(keys).contains(&(own.cql_port.into(), own.has_tls));
        let has_api =
            |keys| value(keys, "api_port").as_u64().unwrap_or(10_000) == u64::from(own.api_port);
        let closes = |key| self.changes(key) && value(&self.after, key) == false;
        let rules = [
            (
                !own.has_login
                    && ["Password", "Saslauthd", "Transitional"]
                        .iter()
                        .any(|it| self.gets("authenticator", it)),
                "with this authenticator, the node would ask this program for a login. Add --user \
                 and --password-file",
            ),
            (
                !own.has_certificate
                    && (self.gets("authenticator", "CertificateAuth")
                        || (own.has_tls
                            && self.switches_on("client_encryption_options.require_client_auth"))),
                "the node would ask this program for a client certificate. Add --cert and --key",
            ),
            (
                is_open(self.before) && !is_open(&self.after),
                "the change closes the CQL port that this program uses, or switches its TLS. \
                 First give native_transport_port and native_transport_port_ssl different values, \
                 and then connect to the port that stays",
            ),
            (
                has_api(self.before) && !has_api(&self.after),
                "with another api_port, this program would lose the REST API. Change that key by \
                 hand",
            ),
            (
                closes("start_native_transport") || self.switches_on("maintenance_mode"),
                "the node would serve no CQL, so this program could not read it",
            ),
        ];
        rules.into_iter().find(|it| it.0).map(|it| it.1)
    }

    fn breakage(&self, is_shared: bool) -> Option<String> {
        let is_any = |key| value(&self.after, key) == "0.0.0.0" || value(&self.after, key) == "::";
        // Peers and clients need the node's own address. The two ports for tools work on any.
        let suits_all = |key| match key {
            "api_address" | "prometheus_address" => {
                is_any(key)
                    || value(&self.after, key).is_null()
                    || self.has(key, "127.0.0.1")
                    || self.has(key, "localhost")
            }
            "rpc_address" => is_any(key) && self.after.contains_key("broadcast_rpc_address"),
            _ => key.starts_with("broadcast") && value(&self.after, key).is_null(),
        };
        if let Some(key) =
            ADDRESSES.into_iter().find(|it| is_shared && self.changes(it) && !suits_all(it))
        {
            return Some(format!("each node needs its own {key}. Roll one node at a time"));
        } else if let Some(key) = FOLDERS.into_iter().find(|it| self.changes(it)) {
            return Some(format!("with another {key}, the node may start without its data"));
        }
        let port = |keys| value(keys, "storage_port").as_u64().unwrap_or(7000);
        let rules = [
            (
                self.switches_on(GOSSIP_KEY),
                "a node does not start with force_gossip_topology_changes once the cluster has \
                 run without it",
            ),
            (
                self.changes(GossipKey::Schema.name())
                    && value(&self.after, GossipKey::Schema.name()) == false,
                "before 6.0, a node does not start with consistent_cluster_management: false once \
                 all nodes have run with Raft",
            ),
            (
                self.changes("cluster_name"),
                "a node does not start with another cluster_name than the one that it has stored",
            ),
            (
                self.gets("partitioner", "") && !self.has("partitioner", "Murmur3"),
                "a node does not start with another partitioner",
            ),
            (
                port(self.before) != port(&self.after),
                "a node with another storage_port does not reach its peers",
            ),
        ];
        rules.into_iter().find(|it| it.0).map(|it| it.1.into())
    }
}

#[test]
fn known_hazards_are_named_and_their_safe_forms_pass() {
    let before = values::keys(
        "cluster_name: a\nrpc_address: 10.0.0.1\nnative_transport_port: 9042\nm: {a: 1, b: 2}",
    )
    .unwrap();
    let entrance = Entrance { cql_port: 9042, api_port: 10_000, ..Entrance::default() };
    for (line, words) in [
        ("m={a: 2}", Some("drops b")),
        ("m.a=2", None),
        ("m", None),
        ("authenticator=PasswordAuthenticator", Some("--user")),
        ("client_encryption_options.enabled=yes", Some("CQL port")),
        ("client_encryption_options.enabled=yes;native_transport_port_ssl=9142", None),
        ("native_transport_port=9043", Some("CQL port")),
        ("native_transport_port", None),
        ("api_port=1", Some("REST")),
        ("start_native_transport=off", Some("no CQL")),
        ("listen_address=10.0.0.1", Some("its own")),
        ("rpc_address", Some("its own")),
        ("api_address=0.0.0.0", None),
        ("cluster_name=b", Some("stored")),
        ("cluster_name=a", None),
        ("force_gossip_topology_changes=true", Some("not start")),
        ("workdir=/new", Some("without its data")),
    ] {
        let settings = line
            .split(';')
            .map(|it| {
                it.split_once('=').map_or((it.into(), None), |it| (it.0.into(), Some(it.1.into())))
            })
            .collect();
        let found = Change::new(&before, &settings).risks(entrance, true).next();
        assert_eq!(
            found.map(|it| it.1.contains(words.unwrap_or_default())),
            words.map(|_| true),
            "{line}"
        );
    }
}
