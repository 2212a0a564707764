//! Counts the requests of a node's clients, by two readings of its Prometheus port.

use super::copying::METRICS_PORT;
use crate::{
    client::{error::Error, rest::Connection, route::Route, scylla::ask::Access},
    stored::traffic::Traffic,
};
use hyper::Method;
use regex::Regex;
use std::{sync::LazyLock, time::Duration};
use tokio::time::{Instant, sleep};

/// A server evaluates all its metrics for each request, and filters only the answer. Some releases accept only one
/// name, but that may be a prefix.
const REQUESTS: &str = "transport_*";
const LATENCIES: [&str; 2] =
    ["storage_proxy_coordinator_read_latency", "storage_proxy_coordinator_write_latency"];

/// A label and its value. Users choose the names of service levels, so a value may have any character.
#[expect(clippy::expect_used, reason = "the pattern is constant, and a test uses it")]
static LABEL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"([a-zA-Z0-9_]+)="((?:[^"\\]|\\.)*)""#).expect("the pattern is valid")
});

/// Adds one sample of this family. Returns `None` for any other line.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn add(total: &mut Traffic, family: &str, line: &str) -> Option<()> {
    let rest = line.strip_prefix("scylla_")?.strip_prefix(family.trim_end_matches('*'))?;
    let (suffix, rest) = rest.split_at(rest.find(['{', ' '])?);
    let (labels, value) = rest.rsplit_once('}').unwrap_or(("", rest));
    let value = value.split_whitespace().next()?.parse::<f64>().ok()? as u64;
    let label = |name: &str| {
        let mut all = LABEL.captures_iter(labels).map(|found| found.extract().1);
        all.find_map(|[key, value]| (key == name).then_some(value))
    };
    // The server's own work runs in other groups.
    let is_of_clients =
        label("scheduling_group_name").is_none_or(|it| it == "statement" || it.starts_with("sl:"));
    let count = match suffix {
        "requests_served" => &mut total.requests,
        "cql_errors_total" => total.errors.entry(label("type")?.into()).or_default(),
        "cql_requests_count" => {
            let statements = total.statements.get_or_insert_default();
            matches!(label("kind")?, "QUERY" | "EXECUTE" | "BATCH").then_some(statements)?
        }
        "_sum" if is_of_clients => &mut total.latency_micros,
        "_count" if is_of_clients => &mut total.operations,
        _ => return None,
    };
    *count = count.saturating_add(value);
    Some(())
}

async fn totals(mut link: Connection, families: &[&str]) -> Result<Traffic, Error> {
    let mut total = Traffic::default();
    for family in families {
        for line in link.text(Method::GET, &format!("/metrics?__name__={family}")).await?.lines() {
            add(&mut total, family, line);
        }
    }
    Ok(total)
}

impl Access {
    /// Fails if the usual port gives no metrics. The error has no address, so it is the same for each pod.
    pub(crate) async fn probe_metrics(&self, route: &Route) -> Result<(), String> {
        let counted = self.traffic(route, METRICS_PORT, Duration::ZERO, false).await;
        counted.map(drop).map_err(|_| format!("port {METRICS_PORT} gives no metrics"))
    }

    /// Counts for this time. The caller must send no CQL meanwhile: its own requests would count, too.
    pub(crate) async fn traffic(
        &self,
        route: &Route,
        port: u16,
        time: Duration,
        with_latency: bool,
    ) -> Result<Traffic, Error> {
        let read = async |families| {
            let link = Connection::start(route.open(port, self.limit).await?, self.limit).await?;
            totals(link.named(route), families).await
        };
        let (before, began) = (read(&[REQUESTS][..]).await?, Instant::now());
        sleep(time).await;
        let mut counted = read(&[REQUESTS]).await?.merged(&before, u64::saturating_sub);
        counted.millis = began.elapsed().as_millis().try_into().unwrap_or(u64::MAX);
        if with_latency && let Ok(since_start) = read(&LATENCIES).await {
            counted = counted.merged(&since_start, u64::saturating_add);
        }
        Ok(counted)
    }
}

#[test]
fn shards_are_added_and_other_lines_are_skipped() {
    let text = r#"# TYPE scylla_transport_requests_served counter
scylla_transport_requests_served{shard="0"} 3
scylla_transport_requests_served{shard="1"} 4.000000
scylla_transport_cql_requests_count{kind="OPTIONS",shard="0"} 4
scylla_transport_cql_requests_count{kind="EXECUTE",shard="0"} 3
scylla_transport_cql_errors_total{shard="0",type="invalid"} 2
scylla_storage_proxy_coordinator_read_latency_sum{scheduling_group_name="sl:default"} 7.04486e+06
scylla_storage_proxy_coordinator_read_latency_count{scheduling_group_name="sl:default"} 5
scylla_storage_proxy_coordinator_read_latency_count{scheduling_group_name="gossip"} 63
scylla_storage_proxy_coordinator_read_latency_summary_count{shard="0"} 63"#;
    let mut total = Traffic::default();
    for family in [REQUESTS, LATENCIES[0]] {
        for line in text.lines() {
            add(&mut total, family, line);
        }
    }
    assert_eq!(
        total,
        Traffic {
            millis: 0,
            requests: 7,
            statements: Some(3),
            errors: [("invalid".into(), 2)].into(),
            operations: 5,
            latency_micros: 7_044_860
        }
    );
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn the_name_of_a_service_level_changes_no_other_label(name in "([a-z ,{}=\"\\\\]|,type=|,kind=){0,8}") {
        let name = name.replace('\\', "\\\\").replace('"', "\\\"");
        let line = format!(r#"scylla_transport_cql_errors_total{{group="sl:{name}",type="invalid"}} 2"#);

        let mut total = Traffic::default();
        add(&mut total, REQUESTS, &line);
        proptest::prop_assert_eq!(total.errors, [("invalid".into(), 2)].into());
    }
}
