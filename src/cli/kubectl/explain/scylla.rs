//! The topics of ScyllaDB clusters. Their explanations never lead to a runbook of `group0-node`,
//! whose steps would harm ScyllaDB.

use super::pages::page;
use crate::text::{
    manual::SCYLLA_FINDINGS,
    runbook::{Deployment, Runbook},
};

/// The reasons with a runbook that `group0-node` has, too.
const OF_BOTH_DIALECTS: [&str; 2] = ["ChangeReverted", "QuorumLost"];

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
    Runbook::of(name).is_some() && !OF_BOTH_DIALECTS.contains(&name)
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
pub fn page_about(name: &str, deployment: Deployment) -> &'static str {
    if let Some(runbook) = Runbook::of(name) {
        return runbook.page(deployment);
    }
    match codes().find(|(code, ..)| *code == name) {
        Some((.., page)) => page,
        None => Runbook::Upgrade.page(deployment),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{plan::blocker::Blocker, stored::journal::StallClass, text::runbook::BY_REASON};

    #[test]
    fn each_reason_of_a_rollout_leads_to_its_runbook() {
        let reasons = Blocker::REFERENCE.iter().filter(|it| it.0.starts_with("Rollout"));
        assert_eq!(
            reasons.map(|it| page_about(it.0, Deployment::Pods)).collect::<Vec<_>>(),
            ["tasks/roll-out"; 4]
        );
    }

    #[test]
    fn the_manual_has_each_code_and_no_other() {
        use crate::plan::finding::{Code, RefusalCode};

        let findings: Vec<_> = Code::ALL.iter().copied().map(|name| name.to_string()).collect();
        let refusals = RefusalCode::ALL.iter().map(|code| code.name().to_owned()).collect();

        for (mut variants, path) in
            [(findings, SCYLLA_FINDINGS), (refusals, "scylladb/recover-reference")]
        {
            let mut told: Vec<_> = codes().filter(|it| it.2 == path).map(|it| it.0).collect();
            variants.sort_unstable();
            told.sort_unstable();
            assert_eq!(told, variants, "{path}");
        }
    }

    #[test]
    fn each_row_of_the_runbooks_has_a_reason_and_its_pages() {
        for (name, runbook) in BY_REASON {
            let is_blocker = Blocker::REFERENCE.iter().any(|(code, ..)| code == name);
            assert!(is_blocker || StallClass::named(name).is_some(), "{name}");
            for deployment in [Deployment::Machines, Deployment::Pods] {
                assert!(page(runbook.page(deployment)).is_some(), "{name}");
            }
        }
    }
}
