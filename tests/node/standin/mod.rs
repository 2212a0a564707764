//! Compares `group0-node` with ScyllaDB 6.0.4, which it can imitate. Requests to ScyllaDB were
//! recorded together with its answers. The test sends the same requests to a `group0-node`. Every
//! difference between the answers must be listed in this file, with its reason.

use group0_operator::testing::client::cql::{Connection, CqlFailure};
use group0_testkit::cluster::{Cluster, Node, Start};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};
use tokio::{net::TcpStream, time::sleep};

const RECORDED: &str = include_str!("scylla-6.0.4.txt");

const UPGRADE: &str = "/storage_service/raft_topology/upgrade";

const UNUSED: &str = "no tool that is tested with this node needs it";

/// The known differences from ScyllaDB. Each entry contains the beginning of a request, and the
/// reason why `group0-node` answers with a different status code or kind of value.
const DIFFERENCES: [(&str, &str); 5] = [
    ("POST /raft/read_barrier", "this node offers it, for tests"),
    ("SELECT DISTINCT key, upgrade_state, version, fence_version", UNUSED),
    ("SELECT host_id, node_state, topology_request", UNUSED),
    ("SELECT * FROM system.topology_requests", UNUSED),
    ("SELECT name, type, source, value FROM system.config", UNUSED),
];

fn kind(body: &str) -> &'static str {
    match serde_json::from_str(body) {
        Ok(Value::String(_)) => "text",
        Ok(Value::Bool(_)) => "boolean",
        Ok(Value::Number(_)) => "number",
        Ok(Value::Array(_)) => "list",
        Ok(Value::Object(_)) => "object",
        Ok(Value::Null) | Err(_) => "none",
    }
}

async fn by_rest(node: &Node, request: &str) -> String {
    let (method, path) = request.split_once(' ').expect("a method and a path");
    let path = path.replace("OWN", &node.address().to_string()).replace("STRANGE", "127.0.77.99");
    let (code, body) = node.rest(method, &path).await.expect("the REST API answers");
    format!("{code} {}", kind(&body))
}

async fn by_cql(node: &Node, statement: &str) -> String {
    let stream = TcpStream::connect(node.cql()).await.expect("CQL listens");
    let mut connection =
        Connection::open(Box::new(stream), None, group0_testkit::cluster::WAIT_MAX)
            .await
            .expect("nobody has to log in");
    match connection.select(statement).await {
        Ok(_) => "ok rows".into(),
        Err(CqlFailure::Refused { code, .. }) => format!("0x{:04x} error", code.to_error_code()),
        Err(other) => other.to_string(),
    }
}

/// Sends all recorded requests. Returns the answers that differ from those of ScyllaDB, unless an
/// entry of [`DIFFERENCES`] explains the difference. Adds each such entry to `used`.
async fn compare(node: &Node, used: &mut BTreeSet<&str>) -> Vec<String> {
    let mut wrong = Vec::new();
    for line in RECORDED.lines().filter(|line| !line.starts_with('#')) {
        let (expected, request) = line
            .match_indices(' ')
            .nth(1)
            .map(|(at, _)| (&line[..at], &line[at + 1..]))
            .expect("three parts");
        let is_rest =
            request.starts_with(|first: char| first.is_ascii_uppercase()) && request.contains(" /");
        let answer =
            if is_rest { by_rest(node, request).await } else { by_cql(node, request).await };
        let reason = DIFFERENCES.iter().find(|(begin, _)| request.starts_with(begin));
        if answer != expected {
            match reason {
                Some((begin, _)) => drop(used.insert(*begin)),
                None => wrong.push(format!("{request}: {answer}, and ScyllaDB: {expected}")),
            }
        }
    }
    wrong
}

/// Compares the answers three times: with all nodes up, with one node down, and finally after the
/// topology has moved to Raft. ScyllaDB answered with the same status codes and kinds of values in
/// all three situations, so one recording is enough.
#[tokio::test]
async fn it_answers_what_scylla_answers_or_there_is_a_reason() {
    let mut cluster = Cluster::new(3);
    let start = Start { scylla_release: Some("6.0.4"), ..Start::held() };
    cluster.start(&start).await;
    cluster.upgrade().await;
    let mut used = BTreeSet::new();
    let mut wrong = compare(&cluster.nodes()[0], &mut used).await;
    cluster.node(2).stop().await;
    wrong.extend(compare(&cluster.nodes()[0], &mut used).await);
    cluster.node(2).start(&start);
    cluster.complete().await;
    let node = &cluster.nodes()[0];
    let until = Instant::now() + group0_testkit::cluster::WAIT_MAX;
    while !node.rest("GET", UPGRADE).await.is_ok_and(|(_, body)| body.contains("done")) {
        assert!(Instant::now() < until, "the topology does not move");
        node.post(UPGRADE).await;
        sleep(Duration::from_millis(200)).await;
    }
    wrong.extend(compare(node, &mut used).await);
    let idle: Vec<_> = DIFFERENCES
        .iter()
        .filter(|(begin, _)| !used.contains(begin))
        .map(|(begin, _)| *begin)
        .collect();
    assert!(
        wrong.is_empty() && idle.is_empty(),
        "without a reason: {wrong:#?}\nno difference any more: {idle:#?}"
    );
}
