//! Findings about nodes that serve, but would not return from a stop: the server would refuse its
//! start, or the new pod would lack the data.

use super::{
    Cluster,
    finding::{ExplainedFinding, Fix, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::cluster::{start::Violation, storage},
};
use std::collections::BTreeMap;

/// So many violations get a finding. Each keyspace can have one.
const VIOLATIONS_MAX: usize = 8;

impl Cluster<'_> {
    pub(super) fn refused_starts(&self) -> Vec<ExplainedFinding> {
        let mut nodes = BTreeMap::<_, Vec<_>>::new();
        for (name, start) in self.starts().filter(|_| !self.cluster_facts.is_of_roll) {
            for violation in start.violations() {
                nodes.entry(violation).or_default().push(name.clone());
            }
        }

        // A script may change the options on their way to the server, so `--allow` passes these.
        let finding = |(violation, nodes): (Violation, _)| {
            let message = format!("The node would not start again: {}.", violation.cause);
            let finding = ExplainedFinding::of_nodes(Code::StartRefused, nodes, message);
            finding.remedy(self.remedy(&violation)).fixed_by(Fix::Stop)
        };
        nodes.into_iter().take(VIOLATIONS_MAX).map(finding).collect()
    }

    /// Returns the conditions that only the next release has. They forbid no stop.
    pub(super) fn refused_upgrades(&self) -> Vec<ExplainedFinding> {
        let mut nodes = BTreeMap::<_, Vec<_>>::new();
        for (name, start) in self.starts() {
            let Some((target, upgraded)) = start.after_upgrade() else { continue };
            let present = start.violations();

            for violation in upgraded.violations().into_iter().filter(|it| !present.contains(it)) {
                nodes.entry((target.to_string(), violation)).or_default().push(name.clone());
            }
        }

        let finding = |((target, violation), nodes): ((String, Violation), _)| {
            let message = format!("The node would not start with {target}: {}.", violation.cause);
            let finding = ExplainedFinding::of_nodes(Code::UpgradeRefused, nodes, message);
            finding.remedy(self.remedy(&violation)).graded(Grade::Suspected)
        };
        nodes.into_iter().take(VIOLATIONS_MAX).map(finding).collect()
    }

    fn remedy(&self, violation: &Violation) -> String {
        let time = match (violation.needs_majority, self.is_quorum_lost()) {
            (false, _) => "A node that runs needs no restart.",
            (true, false) => "That needs a majority of group 0, so do it now.",
            (true, true) => "That needs a majority of group 0, so bring the voters back first.",
        };

        format!("{} {time}", violation.remedy)
    }

    pub(super) fn fleeting_data(&self) -> Vec<ExplainedFinding> {
        let mut pods = BTreeMap::<_, Vec<_>>::new();
        for (name, fault) in storage::faults(self.cluster_facts) {
            pods.entry(fault).or_default().push(name.clone());
        }

        // The user may have kept the volume by other means, so its own name in `--allow` passes this.
        let finding = |(fault, pods): (storage::Fault, _)| {
            let message = format!("A stop of the pod would lose its node. {}", fault.cause);
            ExplainedFinding::of_nodes(Code::DataNotKept, pods, message)
                .remedy(fault.remedy)
                .fixed_by(Fix::Stop)
        };
        pods.into_iter().map(finding).collect()
    }
}
