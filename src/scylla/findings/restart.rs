//! Findings about nodes that serve, but whose server would refuse its next start.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::start::{Violation, security},
        facts::cluster::UnusableFile,
        release::{rules::StartCondition, version_upgrade::LAST_LONG_TERM},
    },
};
use std::collections::BTreeMap;

/// So many violations get a finding. Each keyspace can have one.
const VIOLATIONS_MAX: usize = 8;

impl Cluster<'_> {
    pub(super) fn refused_starts(&self) -> Vec<Finding> {
        // A roll checks the start with its own change.
        if self.cluster_facts.is_of_roll {
            return Vec::new();
        }

        let mut by_violation = BTreeMap::<_, Vec<_>>::new();
        for (name, start) in self.starts() {
            for violation in start.violations() {
                by_violation.entry(violation).or_default().push(name.clone());
            }
        }

        // A script may change the options on their way to the server, so `--allow` passes these.
        let mut findings = Vec::new();
        for (violation, nodes) in by_violation.into_iter().take(VIOLATIONS_MAX) {
            let message = format!("The node would not start again: {}.", violation.cause);
            let finding = Finding::of_nodes(Code::StartRefused, nodes, message);
            findings.push(finding.remedy(self.remedy(&violation)).fixed_by(Fix::Stop));
        }
        findings
    }

    /// The server's parser accepts more than ours, so the user may vouch for a file.
    pub(super) fn invalid_files(&self) -> Vec<Finding> {
        let mut by_defect = BTreeMap::<_, Vec<_>>::new();
        for (node, file) in &self.cluster_facts.unusable_files {
            if let UnusableFile::InvalidYaml { path, line } = file {
                by_defect.entry((path, line)).or_default().push(node.clone());
            }
        }

        let mut findings = Vec::new();
        for ((path, line), nodes) in by_defect.into_iter().take(VIOLATIONS_MAX) {
            let message =
                format!("{path} is not valid YAML at line {line}. The node would not start again.");
            let finding = Finding::of_nodes(Code::InvalidYaml, nodes, message).fixed_by(Fix::Stop);
            findings.push(finding.remedy("Correct the file. A node that runs needs no restart."));
        }
        findings
    }

    /// Returns the conditions that only the next release has. They forbid no stop.
    pub(super) fn refused_upgrades(&self) -> Vec<Finding> {
        let mut by_violation = BTreeMap::<_, Vec<_>>::new();
        for (name, start) in self.starts() {
            let Some((target, upgraded)) = start.after_upgrade() else { continue };
            let present = start.violations();

            for violation in upgraded.violations() {
                if !present.contains(&violation) {
                    let key = (target.to_string(), violation);
                    by_violation.entry(key).or_default().push(name.clone());
                }
            }
        }

        let mut findings = Vec::new();
        for ((target, violation), nodes) in by_violation.into_iter().take(VIOLATIONS_MAX) {
            let message = format!("The node would not start with {target}: {}.", violation.cause);
            let finding = Finding::of_nodes(Code::UpgradeRefused, nodes, message);
            findings.push(finding.remedy(self.remedy(&violation)).graded(Grade::Suspected));
        }
        findings
    }

    /// Returns notes about the settings that must change before the next long-term release, for the nodes that can be
    /// upgraded to it.
    pub(super) fn settings_for_2027(&self) -> Vec<Finding> {
        let mut by_message = BTreeMap::<_, Vec<_>>::new();

        for (name, start) in self.starts() {
            let is_strict = StartCondition::SecuritySetting.releases().contains(start.release);
            if start.running.series() < LAST_LONG_TERM || is_strict {
                continue;
            }

            let refusals = security::unusable(&start.options).into_iter().map(|violation| {
                format!(
                    "2027.1 will refuse to start, because {}. {}",
                    violation.cause, violation.remedy
                )
            });
            for message in refusals.chain(security::tls_warnings(&start.options)) {
                by_message.entry(message).or_default().push(name.clone());
            }
        }

        let messages = by_message.into_iter().take(VIOLATIONS_MAX);
        messages
            .map(|(message, nodes)| Finding::of_nodes(Code::SettingFor2027, nodes, message))
            .collect()
    }

    fn remedy(&self, violation: &Violation) -> String {
        let time = match (violation.needs_majority, self.is_quorum_lost()) {
            (false, _) => "A node that runs needs no restart.",
            (true, false) => "That needs a majority of group 0, so do it now.",
            (true, true) => "That needs a majority of group 0, so bring the voters back first.",
        };

        format!("{} {time}", violation.remedy)
    }
}
