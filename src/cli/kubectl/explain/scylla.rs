//! The topics of ScyllaDB clusters. Their explanations never lead to a runbook of `group0-node`,
//! whose steps would harm ScyllaDB.

use super::pages::page;
use crate::model::{
    journal::StallClass,
    manual::{SCYLLA_FINDINGS, SCYLLA_RECOVERY},
};

/// The reasons that only the upgrade of a ScyllaDB cluster has, each with its page.
const REASONS: [(&str, &str); 17] = [
    ("ClusterNotReady", SCYLLA_FINDINGS),
    ("NodeNeeded", OVERVIEW),
    ("NodesReplaced", OVERVIEW),
    ("NoProofOfLife", OVERVIEW),
    ("RecoveryByHand", IN_PODS),
    ("RecoveryNeedsCommand", IN_PODS),
    ("RecoveryRefused", IN_PODS),
    ("RecoveryStepFailed", IN_PODS),
    ("RecoveryStepRunning", IN_PODS),
    ("RollUnderWay", OVERVIEW),
    ("RolloutHalted", ROLLOUT),
    ("RolloutRefused", ROLLOUT),
    ("RolloutUnguarded", ROLLOUT),
    ("RolloutWaits", ROLLOUT),
    ("TopologyRequested", OVERVIEW),
    ("TopologySettling", OVERVIEW),
    ("WorkUnderWay", OVERVIEW),
];
/// The page for every other topic.
const OVERVIEW: &str = "scylladb/upgrade-kubernetes";
const ROLLOUT: &str = "scylladb/rollout";
const IN_PODS: &str = "scylladb/recover-kubernetes";

/// Returns the codes of `check` and `recovery-plan`, each with its meaning and its page. They are
/// the first cells of the tables whose first heading is `code`.
pub fn codes() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    [SCYLLA_FINDINGS, "scylladb/recover-reference"].into_iter().flat_map(|path| {
        let tables = page(path).unwrap_or_default().split("\n| code |").skip(1);
        let rows = tables.flat_map(|table| table.lines().skip(2).take_while(|it| !it.is_empty()));
        rows.filter_map(|row| row.trim_matches(['|', ' ']).split_once(" | ")).flat_map(
            move |(names, meaning)| {
                names.split(", ").map(move |name| (name.trim_matches('`'), meaning, path))
            },
        )
    })
}

/// Whether this reason or stall class occurs only in ScyllaDB clusters.
pub fn is_own_reason(name: &str) -> bool {
    REASONS.iter().any(|(reason, _)| *reason == name) || stall_page(name).is_some()
}

fn stall_page(name: &str) -> Option<&'static str> {
    StallClass::named(name)?.scylla_page()
}

/// Returns what a code means, as paragraphs. Empty for other topics.
pub fn meaning(name: &str) -> String {
    let meanings = codes().filter(|(code, ..)| *code == name);
    meanings
        .flat_map(|(_, meaning, _)| {
            ["\n".to_owned(), meaning.replace(" | ", ".\n\nNext: "), "\n".into()]
        })
        .collect()
}

/// Returns the page about a topic.
pub fn page_about(name: &str) -> &'static str {
    let of_reason = REASONS.iter().find(|(reason, _)| *reason == name).map(|(_, page)| *page);
    let of_code = || codes().find(|(code, ..)| *code == name).map(|(.., page)| page);
    if name == "QuorumLost" {
        SCYLLA_RECOVERY
    } else {
        of_reason.or(stall_page(name)).or_else(of_code).unwrap_or(OVERVIEW)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::blocker::Blocker;

    #[test]
    fn each_reason_of_a_rollout_leads_to_its_runbook() {
        let reasons = Blocker::REFERENCE.iter().filter(|it| it.0.starts_with("Rollout"));
        assert_eq!(reasons.map(|it| page_about(it.0)).collect::<Vec<_>>(), [ROLLOUT; 4]);
    }

    #[test]
    fn the_manual_has_each_code_and_no_other() {
        for (name, path) in
            [(" Code {", SCYLLA_FINDINGS), (" RefusalCode {", "scylladb/recover-reference")]
        {
            let source = include_str!("../../../model/finding.rs");
            let (_, variants) = source.split_once(name).unwrap();
            let variants = variants.split_once('}').unwrap().0.split(',').map(str::trim);
            let mut variants: Vec<_> = variants.filter(|name| !name.is_empty()).collect();
            let mut told: Vec<_> = codes().filter(|it| it.2 == path).map(|it| it.0).collect();
            variants.sort_unstable();
            told.sort_unstable();
            assert_eq!(told, variants, "{path}");
        }
        assert!(REASONS.iter().all(|(name, _)| Blocker::REFERENCE.iter().any(|it| it.0 == *name)));
    }
}
