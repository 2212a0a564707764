//! Writes the health of clusters for programs: as JSON, and as metrics.

use super::judged::Judged;
use crate::{
    cli::options::commands,
    scylla::{findings::finding::Finding, health::Status},
    stored::open_run::OpenRun,
    text::{printable, printable_json},
};
use prometheus_client::{
    encoding::text::encode_registry,
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};
use serde_json::{Value, json};

/// Returns the worst status, the findings of all clusters, and the rest of each cluster.
pub(super) fn json(all: &[Judged<'_>], is_one_line: bool) -> String {
    let finding = |judged: &Judged<'_>, finding: &Finding| {
        let commands = judged.commands(finding).into_iter();
        let mut value = json!(finding);
        value["commands"] =
            commands.map(|(node, line)| json!({"node": node, "command": line})).collect();
        value["cluster"] = json!(judged.cluster.name());
        value["ignored"] = json!(judged.ignores(finding));
        value
    };
    let cluster = |judged: &Judged<'_>| {
        let (cluster_facts, health) = (&judged.cluster.cluster_facts, &judged.health);
        json!({
            "name": judged.cluster.name(),
            "status": judged.status(),
            "time": cluster_facts.at,
            "samples": if cluster_facts.earlier.is_empty() { 1 } else { 2 },
            "voters": health.voters,
            "nodes": health.members,
            "operations": health.operations,
            "runs": cluster_facts.runs.iter().map(run).collect::<Value>(),
        })
    };
    let findings = all.iter().flat_map(|it| it.health.findings.iter().map(|one| finding(it, one)));
    let report = json!({
        "status": all.iter().map(Judged::status).max(),
        "findings": findings.collect::<Value>(),
        "clusters": all.iter().map(cluster).collect::<Value>(),
    });
    printable_json(&if is_one_line { format!("{report}\n") } else { format!("{report:#}\n") })
}

fn run(run: &OpenRun) -> Value {
    let mut value = json!(run);
    [value["resumeCommand"], value["rollbackCommand"]] = commands::next_steps(run).map(Value::from);
    value
}

type Gauges = Family<Vec<(&'static str, String)>, Gauge>;

/// Returns gauges in the text format of Prometheus.
pub(super) fn prometheus(all: &[Judged<'_>]) -> String {
    let mut registry = Registry::with_prefix("group0_health");
    let mut register = |name, help| {
        let gauges = Gauges::default();
        registry.register(name, help, gauges.clone());
        gauges
    };

    let statuses = register("status", "1 for the present health of the cluster, 0 for the others");
    let findings = register("finding", "1 for each finding that is not ignored");
    let may_fail = register(
        "voters_may_fail",
        "Voters that may fail before group 0 loses its majority; -1 if it has none",
    );
    let nodes = register("node", "1 for each node, with its state");
    let lags = register("node_lag", "Committed entries that the node lacks");
    let operations = register("operations", "Operations that run or wait");
    let timestamps = register("timestamp_seconds", "When the cluster was read");

    let whole = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    for judged in all {
        let health = &judged.health;
        let cluster = ("cluster", judged.cluster.name().unwrap_or_default());
        let set = |gauges: &Gauges, labels: &[(&'static str, &str)], value: i64| {
            let labels = [&cluster].into_iter().chain(labels);
            let labels = labels.map(|(name, text)| (*name, printable(text))).collect();
            gauges.get_or_create(&labels).set(value);
        };

        for status in [Status::Healthy, Status::Unknown, Status::Unhealthy] {
            set(&statuses, &[("status", &status.name())], (status == judged.status()).into());
        }
        for finding in judged.counted() {
            let labels = [("code", finding.code.name()), ("severity", finding.severity.name())];
            set(&findings, &labels, 1);
        }
        if let Some(voters) = &health.voters
            && (voters.is_lost || voters.may_fail.is_some())
        {
            set(&may_fail, &[], voters.may_fail.map_or(-1, whole));
        }

        for member in &health.members {
            let host_id = member.host_id.to_string();
            let [node, host] = [("node", &*member.node), ("host_id", &host_id)];

            set(&nodes, &[node, host, ("state", &member.state.name())], 1);
            if let Some(lag) = member.lag {
                set(&lags, &[node, host], lag);
            }
        }

        set(&operations, &[], whole(health.operations.len()));
        set(&timestamps, &[], judged.cluster.cluster_facts.at.as_second());
    }

    // Writing to a string does not fail.
    let mut text = String::new();
    let _ = encode_registry(&mut text, &registry);
    text
}
