//! Findings about the releases of the nodes, and about what the next release demands.

use super::{Cluster, doubt, finding::ExplainedFinding, named};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{view::View, way::Way},
        facts::{cluster::ClusterFacts, node::Facts},
        release::{Behavior, Release, Rule},
    },
};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the rule of the release that demands least, because the cluster can do only what all its
/// nodes can. `None` if no node runs a known release.
pub(crate) fn rule(cluster_facts: &ClusterFacts) -> Option<Rule> {
    let releases: BTreeSet<Release> =
        cluster_facts.facts().filter_map(|it| it.version.parse().ok()).collect();
    releases.into_iter().filter_map(Release::rule).min_by_key(|rule| match rule {
        Rule::Move { topology, views, .. } => usize::from(*topology) + usize::from(*views),
        Rule::Finished => usize::MAX,
    })
}

/// Says how to replace a dead node between two releases. The oldest running release has every enabled feature, and
/// enables no further one.
pub(crate) fn replacement(view: &View<'_>) -> Option<String> {
    let oldest: Release = view.facts().filter_map(|it| it.version.parse().ok()).min()?;
    let dead = view.those(|it| it.state.is_dead() && it.mode.is_none());
    let (first, others) = dead.split_first()?;
    let has_begun = view.cluster_facts.activity.iter().any(|it| !it.replaced.is_empty());
    if view.is_quorum_lost() || view.is_moving() || has_begun {
        return None;
    }
    let mut keys = vec![format!("`replace_node_first_boot: {}`", first.host_id)];
    if view.is_arbiter(first.host_id) {
        keys.push("`join_ring: false`".into());
    }
    if !others.is_empty() {
        let ids: Vec<_> = others.iter().map(|it| it.host_id.to_string()).collect();
        keys.push(format!(
            "`ignore_dead_nodes_for_replace: {}`, so that these hosts can never return",
            ids.join(",")
        ));
    }
    Some(format!(
        "Only if {} is permanently lost: keep its machine off, and replace it with release \
         {oldest}. Start an empty node in its rack, with a living seed and {}. Wait until it serves.",
        first.node,
        keys.join(" and ")
    ))
}

impl Cluster<'_> {
    /// Returns the findings about releases that are unknown, mixed or untested.
    pub fn releases(&self) -> Vec<ExplainedFinding> {
        let mut by_release = BTreeMap::<_, Vec<&str>>::new();
        for node in &self.cluster_facts.nodes {
            let Ok(Facts { version, .. }) = &node.answer else { continue };
            by_release
                .entry(version.parse().map_err(|()| version.as_str()))
                .or_default()
                .push(&node.name);
        }
        let text = |it: &Result<Release, &str>| it.map_or_else(str::to_owned, |it| it.to_string());
        let mut findings = Vec::new();
        if by_release.len() > 1 {
            let each =
                by_release.iter().map(|(it, on)| format!("{} on {}", text(it), on.join(", ")));
            let after_loss = replacement(self);
            let remedy = if self.is_quorum_lost() {
                "Change no release now: a node with other features needs a majority to start."
            } else {
                after_loss.as_deref().unwrap_or("First upgrade all nodes to the same release.")
            };
            let message = format!(
                "The nodes run different releases: {}. {remedy}",
                each.collect::<Vec<_>>().join("; ")
            );
            findings.push(named(Code::MixedReleases, vec![], message));
        }
        for release in by_release.keys() {
            let name = text(release);
            if release.ok().and_then(Release::rule).is_none() {
                let message = format!(
                    "This check does not know release {name}: it knows 5.2 to 6.2, and 2023.1 and \
                     later."
                );
                findings.push(doubt(Code::UnknownRelease, message));
            } else if release.is_ok_and(|it| it >= Behavior::Untested.since()) {
                let message = format!(
                    "Release {name} is newer than this check, and untested. Only the rules of \
                     group 0 were applied. Read the upgrade guide of that release."
                );
                findings.push(named(Code::UntestedRelease, vec![], message));
            }
        }
        findings.extend(self.without_recovery());
        findings
    }

    fn without_recovery(&self) -> Option<ExplainedFinding> {
        let has_tablets = self.cluster_facts.activity.as_ref().is_some_and(|it| it.has_tablets);
        if !has_tablets || self.reference.has(Behavior::RecoveryLeader) {
            return None;
        }

        let way = self.way(has_tablets);
        let message = format!(
            "Tables use tablets, and a release before 2025.2 cannot recover group 0 then. After \
             the loss of the majority, the data returns {way}."
        );
        let remedy = match way {
            _ if !self.is_quorum_lost() => {
                "Keep backups, and upgrade to 2026.1 while the cluster is healthy."
            }
            Way::Jump(_) => {
                "Change no release yourself. If the voters cannot return, `recover` installs it at \
                 the right moment."
            }
            _ => {
                "Change no release now. If the voters cannot return, take a snapshot on each \
                 survivor."
            }
        };

        Some(ExplainedFinding::new(Code::NoRecovery, message).remedy(remedy))
    }

    /// Returns the findings about the parts of the metadata that the rule demands on Raft.
    pub fn metadata(&self, rule: Rule) -> Vec<ExplainedFinding> {
        let mut findings = self.markers();
        match rule {
            Rule::Move { topology: false, .. } => {}
            Rule::Move { views, .. } if findings.is_empty() => findings = self.topology(views),
            _ => findings.extend(self.gossip_forced().into_iter().chain(self.on_raft())),
        }
        findings.extend(self.schema_version(true));
        findings
    }
}
