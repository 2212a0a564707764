//! REST routes, system tables and metrics of a running node.

use super::programs::literals;
use group0_core::value::Value;
use group0_node::cql::client::CqlClient;
use group0_testkit::cluster::{Cluster, Node, Start};
use std::collections::BTreeSet;

type Items = BTreeSet<String>;

/// A new cluster has system tables only.
const COLUMNS: &str =
    "SELECT keyspace_name, table_name, column_name, type, kind FROM system_schema.columns";

pub async fn groups() -> [(&'static str, Items); 3] {
    let mut cluster = Cluster::new(1);
    cluster.start(&Start::default()).await;
    let node = &cluster.nodes()[0];
    [
        ("REST of a node", routes(node).await),
        ("CQL: tables of the system", columns(node).await),
        ("metrics of a node", metrics(node).await),
    ]
}

/// Sends each path a method that no route has. The refusal lists the methods of the path, and no
/// handler runs.
async fn routes(node: &Node) -> Items {
    let mut routes = Items::new();
    for path in literals(&["node/src"]).iter().filter(|text| text.starts_with('/')) {
        let asked: Vec<_> =
            path.split('/').map(|part| if part.starts_with('{') { "x" } else { part }).collect();
        let api = (node.address(), 10_000).into();
        let head = group0_testkit::http::ask("TRACE", api, &asked.join("/"))
            .await
            .expect("the REST API answers");
        let allowed = head
            .lines()
            .filter_map(|line| line.split_once(": "))
            .find(|(name, _)| name.eq_ignore_ascii_case("allow"));
        let methods = allowed.map_or("", |(_, methods)| methods).split(',').map(str::trim);
        routes.extend(
            methods
                .filter(|method| !["", "HEAD"].contains(method))
                .map(|method| format!("{method} {path}")),
        );
    }
    routes
}

async fn columns(node: &Node) -> Items {
    let mut client =
        CqlClient::connect(node.cql()).await.expect("a node that serves takes clients");
    let rows = client.query(COLUMNS).await.expect("a node that serves answers").into_rows().rows;
    let text = |value: &Option<Value>| match value {
        Some(Value::Text(text)) => text.clone(),
        other => format!("{other:?}"),
    };
    let item = |row: &Vec<Option<Value>>| {
        let cells: Vec<_> = row.iter().map(text).collect();
        format!("{}.{}.{}: {}, {}", cells[0], cells[1], cells[2], cells[3], cells[4])
    };
    rows.iter().map(item).collect()
}

/// Metrics with their types.
async fn metrics(node: &Node) -> Items {
    let (_, text) = node.rest("GET", "/metrics").await.expect("metrics are served");
    text.lines().filter_map(|line| line.strip_prefix("# TYPE ")).map(str::to_owned).collect()
}
