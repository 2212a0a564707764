//! Writes the health of clusters for programs: as JSON, and as metrics.

use super::judged::Judged;
use crate::{
    cli::driver::commands,
    scylla::{findings::finding::ExplainedFinding, health::Status},
    stored::open_run::OpenRun,
    text::printable_json,
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fmt::Write as _};

/// Returns the worst status, the findings of all clusters, and the rest of each cluster.
pub(super) fn json(all: &[Judged<'_>], is_one_line: bool) -> String {
    let finding = |judged: &Judged<'_>, finding: &ExplainedFinding| {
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

/// The name of each gauge after `group0_health_`, and its help.
const GAUGES: [(&str, &str); 7] = [
    ("status", "1 for the present health of the cluster, 0 for the others"),
    ("finding", "1 for each finding that is not ignored"),
    (
        "voters_may_fail",
        "Voters that may fail before group 0 loses its majority; -1 if it has none",
    ),
    ("node", "1 for each node, with its state"),
    ("node_lag", "Committed entries that the node lacks"),
    ("operations", "Operations that run or wait"),
    ("timestamp_seconds", "When the cluster was read"),
];

/// Returns gauges in the text format of Prometheus.
pub(super) fn prometheus(all: &[Judged<'_>]) -> String {
    // The format forbids a series twice, and a gauge in two places.
    let mut series = BTreeMap::<&str, BTreeMap<String, i64>>::new();
    let whole = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    for judged in all {
        let (health, cluster) = (&judged.health, judged.cluster.name().unwrap_or_default());
        let mut set = |gauge, labels: &[(&str, &str)], value| {
            let labels = [&[("cluster", cluster)], labels].concat();
            let labels =
                labels.iter().map(|(name, value)| format!("{name}=\"{}\"", escaped(value)));
            series.entry(gauge).or_default().insert(labels.collect::<Vec<_>>().join(","), value);
        };
        for status in [Status::Healthy, Status::Unknown, Status::Unhealthy] {
            set("status", &[("status", &status.name())], (status == judged.status()).into());
        }
        for it in judged.counted() {
            set("finding", &[("code", it.code.name()), ("severity", it.severity.name())], 1);
        }
        if let Some(voters) =
            health.voters.as_ref().filter(|it| it.is_lost || it.may_fail.is_some())
        {
            set("voters_may_fail", &[], voters.may_fail.map_or(-1, whole));
        }
        for member in &health.members {
            let host = member.host_id.to_string();
            let node = [("node", &*member.node), ("host_id", &host)];
            set("node", &[node[0], node[1], ("state", &member.state.name())], 1);
            member.lag.into_iter().for_each(|lag| set("node_lag", &node, lag));
        }
        set("operations", &[], whole(health.operations.len()));
        set("timestamp_seconds", &[], judged.cluster.cluster_facts.at.as_second());
    }
    let mut text = String::new();
    for (gauge, help) in GAUGES {
        let name = format!("group0_health_{gauge}");
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge");
        for (labels, value) in series.get(gauge).into_iter().flatten() {
            let _ = writeln!(text, "{name}{{{labels}}} {value}");
        }
    }
    text
}

fn escaped(label: &str) -> String {
    crate::text::printable(label).replace('\\', r"\\").replace('"', "\\\"")
}
