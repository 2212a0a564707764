//! The health of one cluster, with the user's options applied.

use super::args::HealthOptions;
use crate::{
    cli::{connection::source::ClusterReading, options::commands},
    plan::finding::Code,
    scylla::{
        cluster::way::Way,
        facts::{node::Facts, states::Mode},
        findings::finding::Finding,
        health::{Health, Status, assess},
        procedure::commands::Commands,
        release::Release,
    },
};

pub(super) struct Judged<'a> {
    pub cluster: &'a ClusterReading,
    pub health: Health,
    commands: Commands,
    ignored: &'a [Code],
}

impl<'a> Judged<'a> {
    pub fn new(
        cluster: &'a ClusterReading,
        commands: Commands,
        options: &'a HealthOptions,
    ) -> Self {
        let mut health =
            assess(&cluster.cluster_facts, cluster.placement.as_ref().ok(), options.stuck_after());
        // A problem makes requests fail, and already denies that the cluster is healthy.
        let counted = health
            .findings
            .iter()
            .filter(|it| !options.ignore.iter().any(|word| word.covers(it.code)));
        if Status::of(counted) == Status::Unhealthy {
            health.findings.retain(|it| it.code != Code::NotCovered);
        }
        Self { cluster, health, commands, ignored: &options.ignore }
    }

    pub fn ignores(&self, finding: &Finding) -> bool {
        self.ignored.iter().any(|word| word.covers(finding.code))
    }

    /// Returns the findings that are not ignored.
    pub fn counted(&self) -> impl Iterator<Item = &Finding> {
        self.health.findings.iter().filter(|finding| !self.ignores(finding))
    }

    /// No option makes a cluster healthy of which nothing is known.
    pub fn status(&self) -> Status {
        if self.health.members.is_empty() { Status::Unknown } else { Status::of(self.counted()) }
    }

    /// Returns the way on which the cluster would get a lost majority back, if that is known.
    pub fn way(&self) -> Option<Way> {
        let cluster_facts = &self.cluster.cluster_facts;
        let nodes: Vec<_> = cluster_facts.facts().collect();

        let can_recover = |facts: &&Facts| {
            facts.group.is_some() && facts.version.parse().is_ok_and(Release::can_recover)
        };
        let has_tablets = cluster_facts.activity.as_ref()?.has_tablets;
        let view = self.cluster.view().filter(|_| nodes.iter().all(can_recover))?;
        Some(view.way(has_tablets))
    }

    /// Returns the commands for the unfinished runs, and for the cluster, each after the sentence that says when to run it.
    pub fn next_steps(&self) -> Vec<(String, String)> {
        let mut all = Vec::new();
        for run in self.cluster.cluster_facts.runs.iter().filter(|it| !it.is_running) {
            let each = ["continues", "undoes"].into_iter().zip(commands::next_steps(run));
            all.extend(each.filter_map(|(verb, command)| {
                Some((format!("This {verb} {}:", run.what), command?))
            }));
        }
        all.extend(self.next().map(|(when, command)| (when.into(), command)));
        all
    }

    /// Returns our command that leads on, after the sentence that says when to run it. It needs `--hosts` or a context.
    fn next(&self) -> Option<(&'static str, String)> {
        let view = self.cluster.view().filter(|it| !it.reference.is_group0_node())?;

        // A node in maintenance mode has its data, and returns with a restart.
        if view.members.iter().any(|member| member.mode == Some(Mode::Maintenance)) {
            return None;
        }

        let dead: Vec<_> = view
            .those(|it| it.state.is_dead() && !view.cluster_facts.is_held(it.host_id))
            .iter()
            .map(|it| it.host_id)
            .collect();
        if !dead.is_empty() && (view.is_quorum_lost() || view.is_moving()) {
            let survivors: Vec<_> =
                view.those(|it| it.failure.is_none()).iter().map(|it| it.node.clone()).collect();
            let text = if view.unsafe_to_start().is_empty() {
                "First try to start the nodes that are down. If they are permanently lost, this \
                 shows the recovery and its loss, and changes nothing:"
            } else {
                "If you declare the nodes that are down lost, this shows the recovery and its \
                 loss, and changes nothing:"
            };
            return Some((text, commands::recovery(&survivors, &dead, false) + " --dry-run"));
        }
        let is_due = view.cluster_facts.runs.is_empty()
            && self.status() == Status::Healthy
            && self.counted().any(|it| it.code.is_ended_by_upgrade());
        is_due.then(|| {
            ("This shows the plan of the upgrade to Raft, and asks first:", commands::upgrade())
        })
    }

    /// Returns each command of a finding's remedy, after the node on which it runs.
    pub fn commands<'f>(&self, finding: &'f Finding) -> Vec<(&'f str, String)> {
        let each = finding
            .operations
            .iter()
            .map(|(node, remedy)| (node.as_str(), self.commands.remedy(node, remedy).join(" && ")));
        each.collect()
    }
}
