//! Lists the snapshots that this program has taken, and the rows that only these have.

use super::finding::{Finding, NodeTask};
use crate::{
    plan::finding::Code,
    scylla::facts::cluster::{ClusterFacts, Unloaded},
    stored::journal::snapshot_name,
    text::{counted, listed},
};
use std::collections::BTreeMap;

/// Returns the tag of a snapshot that this program has taken. The name may become a part of a command or a URL.
pub(crate) fn own_tag(name: &str) -> Option<&str> {
    let is_plain =
        name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter));
    name.strip_prefix(&snapshot_name("")).filter(|_| is_plain)
}

pub(super) fn unloaded(cluster_facts: &ClusterFacts) -> Vec<Finding> {
    let mut findings = Vec::new();

    for Unloaded { snapshot, tables, nodes } in cluster_facts.unloaded.known().into_iter().flatten()
    {
        let tables: Vec<_> = tables.iter().cloned().collect();
        let message = format!(
            "A recovery has dropped the last replica of some rows of {}. Only the snapshot \
             {snapshot} has them, so reads miss them.",
            listed(&tables)
        );
        let mut finding = Finding::of_nodes(Code::RowsOnlyInSnapshot, nodes.clone(), message);

        let remedy = if cluster_facts.has_open_recovery() {
            "Finish the recovery, which loads them. Let no other tool repair these tables before \
             that."
        } else {
            let load = NodeTask::Load { snapshot: snapshot.clone(), tables };
            finding.operations.extend(nodes.first().map(|node| (node.clone(), load)));

            "Load them before any repair of these tables. The command refuses a table whose \
             deleted rows could return. If you delete the snapshot, the rows are lost."
        };
        findings.push(finding.remedy(remedy));
    }

    findings
}

pub(super) fn kept(cluster_facts: &ClusterFacts) -> Option<Finding> {
    let mut sizes_by_name = BTreeMap::<&str, Vec<u64>>::new();
    for (name, size) in cluster_facts.snapshots.values().flatten() {
        if own_tag(name).is_some() {
            sizes_by_name.entry(name).or_default().push(*size);
        }
    }
    if sizes_by_name.is_empty() {
        return None;
    }

    let mut entries = Vec::new();
    for (name, sizes) in &sizes_by_name {
        let nodes = counted(sizes.len(), "node");
        let megabytes = sizes.iter().max()? / 1_000_000;
        entries.push(format!("{name} (on {nodes}, up to {megabytes} MB)"));
    }

    let mut remedy =
        "Once you trust the cluster, delete each with `snapshot delete --name NAME`.".to_owned();
    if sizes_by_name.keys().any(|name| name.starts_with(&snapshot_name("before-"))) {
        remedy += " A snapshot with `before` in its name can have the only copy of rows that a \
                   recovery has dropped. Load those first.";
    }

    let message = format!("Snapshots of group0 take more and more space: {}.", listed(&entries));
    Some(Finding::new(Code::SnapshotKept, message).remedy(remedy))
}
