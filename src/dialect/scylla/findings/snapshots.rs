//! Lists the snapshots that this program has taken.

use super::finding::ExplainedFinding;
use crate::{
    dialect::scylla::cluster::survey::Survey,
    model::{
        finding::Code,
        journal::snapshot_name,
        text::{counted, listed},
    },
};
use std::collections::BTreeMap;

/// The name becomes a part of a command that a person may run.
fn is_ours(name: &str) -> bool {
    name.starts_with(&snapshot_name(""))
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter))
}

pub(super) fn of(survey: &Survey) -> Option<ExplainedFinding> {
    let mut sizes = BTreeMap::<&str, Vec<u64>>::new();
    for (name, size) in survey.snapshots.values().flatten().filter(|(name, _)| is_ours(name)) {
        sizes.entry(name).or_default().push(*size);
    }
    if sizes.is_empty() {
        return None;
    }

    let mut entries = Vec::new();
    for (name, of_nodes) in &sizes {
        let megabytes = of_nodes.iter().fold(0, |most, size| (size / 1_000_000).max(most));
        entries
            .push(format!("{name} (on {}, up to {megabytes} MB)", counted(of_nodes.len(), "node")));
    }

    let mut remedy = "Once you trust the cluster, run `nodetool clearsnapshot -t NAME` on those \
                      nodes."
        .to_owned();
    if sizes.keys().any(|name| name.starts_with(&snapshot_name("before-"))) {
        remedy += " A snapshot with `before` in its name can have the only copy of rows that a \
                   recovery has dropped. Load those first.";
    }

    let message = format!("Snapshots of group0 take more and more space: {}.", listed(&entries));
    Some(ExplainedFinding::new(Code::SnapshotKept, message).remedy(remedy))
}
