//! Runs every alert and every query of the Grafana dashboard on a real Prometheus. This Prometheus
//! has scraped the operator and the nodes during an upgrade. The conditions under which the alerts
//! fire are tested by `make charts`.

use crate::{
    prometheus::{Prometheus, Target},
    scene::{SET, Scene, UPGRADE},
};
use group0_node::cql::client::CqlClient;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs, net::SocketAddr, path::Path, time::Duration};
use tokio::time::{Instant, sleep};

/// An upgrade of the same StatefulSet. It cannot begin, so the dashboard has a stall to show.
const SECOND: &str = "second";
/// The alert that the upgrade [`SECOND`] causes.
const CAUSED: &str = "Group0UpgradeStalled";
/// The number of rounds of schema changes after the upgrade. Together the rounds span several
/// scrapes, so that Prometheus can compute rates.
const ROUNDS: u32 = 12;
const PAUSE: Duration = Duration::from_millis(250);

#[tokio::test(flavor = "multi_thread")]
async fn each_query_of_the_dashboard_returns_data() {
    let scene = Scene::new(3).await;
    let operator = scene.operator(0);
    let prometheus = Prometheus::start(&scene, &targets(&scene).await).await;
    scene.upgrade(json!({})).await;
    scene.complete().await;
    scene.upgrade_of(SECOND, SET, json!({})).await;
    change_the_schema(SocketAddr::from((scene.pod, 9042))).await;
    check_queries(&prometheus, &scene.namespace, |query| !is_of_health(query)).await;
    check_alerts(&prometheus).await;
    operator.terminate().await;
}

/// ScyllaDB exports none of the metrics of `group0-node`, so this test expects data only in the
/// panels that show the operator's metrics.
#[tokio::test(flavor = "multi_thread")]
async fn the_dashboard_shows_the_upgrade_of_a_scylladb_cluster() {
    let scene = Scene::of_scylla(3).await;
    let operator = scene.operator(0);
    let prometheus = Prometheus::start(&scene, &targets(&scene).await[..1]).await;
    let cluster = json!({"clusterRef": {"dialect": "ScyllaDB"}});
    scene.upgrade(cluster.clone()).await;
    scene.until("to wait for its owner", |status| status.blocked_by == "NodesReplaced").await;
    scene.upgrade_of(SECOND, SET, cluster).await;
    sleep(ROUNDS * PAUSE).await;
    let is_of_operator =
        |query: &str| metrics(query).iter().all(|metric| metric.starts_with("group0_operator_"));
    check_queries(&prometheus, &scene.namespace, is_of_operator).await;
    operator.terminate().await;
}

/// Whether a query needs the metrics that only ScyllaDB clusters have.
fn is_of_health(query: &str) -> bool {
    let names = ["health", "voters_may_fail", "eviction_blocked"];
    names.iter().any(|it| query.contains(&format!("group0_operator_{it}")))
}

/// Checks that the queries of the dashboard which `is_meant` accepts return data.
async fn check_queries(prometheus: &Prometheus, namespace: &str, is_meant: impl Fn(&str) -> bool) {
    let dashboard: Value =
        serde_json::from_str(&chart_file("dashboard.json")).expect("the dashboard is JSON");
    let (mut missing, began) = (Vec::new(), Instant::now());
    for (title, query, is_instant) in queries(&dashboard) {
        if !is_meant(&query) {
            continue;
        }
        let query = with_variables(&query, namespace);
        let mut found = prometheus.query(&query, is_instant).await;
        // On a busy machine, the scrape comes after the query.
        while found == 0 && began.elapsed() < Duration::from_mins(1) {
            sleep(PAUSE).await;
            found = prometheus.query(&query, is_instant).await;
        }
        eprintln!("{found} series: {title}");
        if found == 0 {
            missing.push(format!("{title}: {query}"));
        }
    }
    assert!(missing.is_empty(), "no data for {missing:#?}");
}

/// Checks that Prometheus has every metric that the alerts use, and can evaluate every alert. Only
/// the alert that this test triggers must return a result. The other alerts may return nothing,
/// which means that they are not firing.
async fn check_alerts(prometheus: &Prometheus) {
    let alerts: Vec<Value> =
        serde_saphyr::from_str(&chart_file("alerts.yaml")).expect("the alerts are YAML");
    for alert in &alerts {
        let (name, query) = (text(&alert["alert"]), text(&alert["expr"]));
        for metric in metrics(query).into_iter().filter(|metric| !is_of_health(metric)) {
            assert!(prometheus.query(metric, true).await > 0, "{name}: no data for {metric}");
        }
        let found = prometheus.query(query, true).await;
        eprintln!("{found} alerts: {name}");
        assert!(found > 0 || name != CAUSED, "{name}: {query}");
    }
}

/// Returns the scrape targets, with the labels that they get in Kubernetes.
async fn targets(scene: &Scene) -> Vec<Target> {
    let mut targets =
        vec![Target { job: "operator", pod: "operator-0".into(), address: scene.start(0).http }];
    for pod in scene.pods().await {
        let address = pod.status.and_then(|status| status.pod_ip).expect("the pod has an address");
        targets.push(Target {
            job: SET,
            pod: pod.metadata.name.expect("a pod has a name"),
            address: SocketAddr::new(address.parse().expect("an IP address"), 9180),
        });
    }
    targets
}

/// Creates tables, and repeats each statement, which the node refuses.
async fn change_the_schema(node: SocketAddr) {
    let mut client = CqlClient::connect(node).await.expect("the node accepts clients");
    let keyspace = "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', \
                    'replication_factor': 3}";
    client.query(keyspace).await.expect("the keyspace is new");
    for number in 0..ROUNDS {
        let table = format!("CREATE TABLE ks.t{number} (a int PRIMARY KEY)");
        client.query(&table).await.expect("the table is new");
        client.query(&table).await.expect_err("the table exists");
        sleep(PAUSE).await;
    }
}

fn chart_file(name: &str) -> String {
    let chart = Path::new(env!("CARGO_MANIFEST_DIR")).join("charts/group0-operator");
    fs::read_to_string(chart.join(name)).expect("the chart has this file")
}

/// Returns a tuple for each query of the dashboard. The tuple contains the panel title or variable
/// name, the query text, and whether it is an instant query.
fn queries(dashboard: &Value) -> Vec<(String, String, bool)> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let panels = list(&dashboard["panels"]);
    let of_panels = panels.iter().flat_map(|panel| {
        list(&panel["targets"]).into_iter().map(|target| {
            let is_instant = target["instant"].as_bool().unwrap_or_default();
            (text(&panel["title"]).to_owned(), text(&target["expr"]).to_owned(), is_instant)
        })
    });
    let variables = list(&dashboard["templating"]["list"]);
    let of_variables = variables.iter().filter(|variable| variable["type"] == "query");
    let of_variables = of_variables.map(|variable| {
        let query = text(&variable["query"]).strip_prefix("label_values(");
        let selector = query.and_then(|query| query.rsplit_once(", ")).expect("label_values(…, …)");
        (text(&variable["name"]).to_owned(), selector.0.to_owned(), true)
    });
    of_panels.chain(of_variables).collect()
}

/// Replaces the variables of the dashboard as Grafana does.
fn with_variables(query: &str, namespace: &str) -> String {
    let upgrades = format!("({UPGRADE}|{SECOND})");
    let query = query.replace("$namespace", namespace).replace("$upgrade", &upgrades);
    let query = query.replace("$__rate_interval", "1m");
    assert!(!query.contains('$'), "a variable is left: {query}");
    query
}

/// The names of the metrics in a query.
fn metrics(query: &str) -> BTreeSet<&str> {
    let words = query.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words.filter(|word| word.starts_with("group0_")).collect()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
