//! Sends the requests of ScyllaDB's `nodetool` to a node, and checks that each answer has the shape
//! that `nodetool` parses. If an answer had another shape, `nodetool` would end with an error.

#![expect(clippy::panic, reason = "a test fails by a panic that says what it saw")]

use group0_node::cql::client::CqlClient;
use group0_testkit::{
    http,
    running::{self, until},
};
use serde_json::Value;
use std::{net::SocketAddr, process::Stdio};

const OWN: &str = "127.26.0.6";

/// The commands of `nodetool`, each with the REST requests that it sends. Each request begins with
/// the expected shape of its answer, which `has_shape` checks. For example, `[text]` is a list of
/// strings, and `{text}` is a list of key-value pairs with string values.
const COMMANDS: [(&str, &[&str]); 10] = [
    (
        "status",
        &[
            "[text] /gossiper/endpoint/live",
            "[text] /gossiper/endpoint/down",
            "[text] /storage_service/nodes/joining",
            "[text] /storage_service/nodes/leaving",
            "[text] /storage_service/nodes/moving",
            "{number} /storage_service/load_map",
            "{text} /storage_service/tokens_endpoint",
            "{text} /storage_service/host_id",
            "text /snitch/datacenter?host=OWN",
            "text /snitch/rack?host=OWN",
        ],
    ),
    (
        "status ks",
        &[
            "[text] /storage_service/keyspaces?replication=tablets",
            "{text} /storage_service/ownership/system",
        ],
    ),
    ("ring", &["{text} /storage_service/tokens_endpoint", "{text} /storage_service/ownership"]),
    (
        "describecluster",
        &[
            "text /storage_service/cluster_name",
            "text /snitch/name",
            "text /storage_service/partitioner_name",
            "{[text]} /storage_proxy/schema_versions",
        ],
    ),
    (
        "info",
        &[
            "bool /storage_service/gossiping",
            "text /storage_service/hostid/local",
            "bool /storage_service/rpc_server",
            "bool /storage_service/native_transport",
            "number /storage_service/load",
            "number /storage_service/generation_number",
            "number /system/uptime_ms",
            "[table] /column_family/",
            "number /column_family/metrics/memtable_off_heap_size/system:local",
            "text /snitch/datacenter",
            "text /snitch/rack",
            "number /storage_service/metrics/exceptions",
            "number /cache_service/metrics/key/entries",
            "number /cache_service/metrics/row/capacity",
            "count /cache_service/metrics/counter/hits_moving_avrage",
            "number /cache_service/metrics/key/hit_rate",
            "number /cache_service/key_cache_save_period",
            "bool /storage_service/join_ring",
            "[text] /storage_service/tokens",
        ],
    ),
    ("version", &["text /storage_service/release_version"]),
    ("gossipinfo", &["[endpoint] /failure_detector/endpoints"]),
    ("removenode status", &["text /storage_service/removal_status"]),
    ("statusbinary", &["bool /storage_service/native_transport"]),
    ("describering", &["text /storage_service/schema_version"]),
];

fn has_shape(value: &Value, shape: &str) -> bool {
    let inside = |first, last| shape.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
    let all = |shape: &str| {
        value.as_array().is_some_and(|all| all.iter().all(|value| has_shape(value, shape)))
    };
    if let Some(shape) = inside('[', ']') {
        return all(shape);
    }
    if let Some(shape) = inside('{', '}') {
        let is_pair = |pair: &Value| pair["key"].is_string() && has_shape(&pair["value"], shape);
        return value.as_array().is_some_and(|pairs| pairs.iter().all(is_pair));
    }
    match shape {
        "text" => value.is_string(),
        "number" => value.is_i64(),
        "bool" => value.is_boolean(),
        "count" => value["count"].is_i64(),
        "table" => value["ks"].is_string() && value["cf"].is_string(),
        "state" => value["application_state"].is_i64() && value["value"].is_string(),
        "endpoint" => {
            value["addrs"].is_string()
                && value["generation"].is_i64()
                && value["version"].is_i64()
                && has_shape(&value["application_state"], "[state]")
        }
        other => panic!("no such shape: {other}"),
    }
}

async fn ask(method: &str, path: &str) -> Option<(u16, String)> {
    let address: SocketAddr = format!("{OWN}:10000").parse().expect("an address");
    http::call(method, address, path).await.ok()
}

#[tokio::test]
async fn nodetool_can_parse_every_answer() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut command = running::node(&[super::PROGRAM], OWN, directory.path());
    let _process = command.stderr(Stdio::null()).spawn().expect("it starts");
    until("it is ready", async || matches!(ask("GET", "/readyz").await, Some((200, _)))).await;
    for (command, requests) in COMMANDS {
        for request in requests {
            let (shape, path) = request.split_once(' ').expect("a shape and a path");
            let (code, body) = ask("GET", &path.replace("OWN", OWN)).await.expect("an answer");
            let value: Value = serde_json::from_str(&body).unwrap_or_default();
            assert!(code == 200 && has_shape(&value, shape), "{command}: {request}: {code} {body}");
        }
    }
    let (_, live) = ask("GET", "/gossiper/endpoint/live/").await.expect("an answer");
    assert_eq!(live, format!("[\"{OWN}\"]"));
    errors().await;
    let cql: SocketAddr = format!("{OWN}:9042").parse().expect("an address");
    let mut client = CqlClient::connect(cql).await.expect("it is ready");
    let text = "SELECT value FROM system.scylla_local WHERE key = 'enabled_features'";
    let answer = client.query(text).await.expect("an answer").into_rows();
    assert_eq!(answer.rows.len(), 1, "it is there before any feature is enabled");
}

/// The codes and texts are those that ScyllaDB 6.0.4 answers.
async fn errors() {
    const NO_HOST: &str = "/storage_service/remove_node?host_id=nonsense";
    const NO_OTHER: &str = "/storage_service/remove_node?host_id=\
                            11111111-1111-1111-1111-111111111111&ignore_nodes=nonsense";
    let cases = [
        ("GET", "/nonsense", 404, r#"{"code":404,"message":"Not found"}"#),
        ("GET", "/storage_service/remove_node", 404, r#"{"code":404,"message":"Not found"}"#),
        ("DELETE", "/storage_service/hostid/local", 404, "Not found"),
        ("GET", "/gossiper/generation_number/nonsense", 500, "std::invalid_argument (nonsense)"),
        ("GET", "/gossiper/generation_number/127.0.77.99", 500, "std::out_of_range"),
        ("GET", "/storage_service/ownership/nonsense", 400, "Can't find a keyspace nonsense"),
        ("POST", "/storage_service/remove_node", 400, "Missing mandatory parameter 'host_id'"),
        ("POST", NO_HOST, 500, "std::invalid_argument (Invalid host_id nonsense"),
        ("POST", NO_OTHER, 500, "Invalid host_id or inet_address nonsense"),
        ("POST", "/storage_service/force_remove_completion", 500, "std::runtime_error"),
    ];
    for (method, path, code, text) in cases {
        let answer = ask(method, path).await.expect("an answer");
        assert!(answer.0 == code && answer.1.contains(text), "{method} {path}: {answer:?}");
    }
}
