//! The health of one cluster, with the user's options applied.

use super::args::HealthOptions;
use crate::{
    cli::check::{commands::Commands, source::Cluster},
    dialect::scylla::health::{Health, Status, assess, finding::ExplainedFinding},
    model::finding::Code,
};
use k8s_openapi::jiff::SignedDuration;

pub(super) struct Judged<'a> {
    pub cluster: &'a Cluster,
    pub health: Health,
    commands: Commands<'a>,
    ignored: &'a [Code],
}

impl<'a> Judged<'a> {
    pub fn new(cluster: &'a Cluster, commands: Commands<'a>, options: &'a HealthOptions) -> Self {
        let stuck_after = options.stuck_after.try_into().unwrap_or(SignedDuration::MAX);
        let health = assess(&cluster.survey, stuck_after);
        Self { cluster, health, commands, ignored: &options.ignore }
    }

    pub fn ignores(&self, finding: &ExplainedFinding) -> bool {
        self.ignored.contains(&finding.code)
    }

    /// Returns the findings that are not ignored.
    pub fn counted(&self) -> impl Iterator<Item = &ExplainedFinding> {
        self.health.findings.iter().filter(|finding| !self.ignores(finding))
    }

    /// No option makes a cluster healthy of which nothing is known.
    pub fn status(&self) -> Status {
        if self.health.members.is_empty() { Status::Unknown } else { Status::of(self.counted()) }
    }

    /// Returns each command of a finding's remedy, after the node on which it runs.
    pub fn commands<'f>(&self, finding: &'f ExplainedFinding) -> Vec<(&'f str, String)> {
        let each = finding
            .operations
            .iter()
            .map(|(node, remedy)| (node.as_str(), self.commands.remedy(node, remedy).join(" && ")));
        each.collect()
    }
}
