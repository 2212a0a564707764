//! Findings about the releases of the nodes, and about what the next release demands.

use super::{Cluster, finding::Finding};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{view::View, way::Way},
        facts::cluster::ClusterFacts,
        release::{Behavior, Release, Rule, catalog},
    },
    text::listed,
};
use std::collections::{BTreeMap, BTreeSet};

/// A release, or the text of a version that is none.
type Version<'a> = Result<Release, &'a str>;

fn name(version: Version<'_>) -> String {
    match version {
        Ok(release) => release.to_string(),
        Err(text) => text.into(),
    }
}

/// Returns the rule of the release that demands least, because the cluster can do only what all its
/// nodes can. `None` if no node runs a known release.
pub(crate) fn rule(cluster_facts: &ClusterFacts) -> Option<Rule> {
    let releases: BTreeSet<Release> =
        cluster_facts.facts().filter_map(|node| node.version.parse().ok()).collect();

    releases.into_iter().filter_map(Release::rule).min_by_key(|rule| match rule {
        Rule::Move { topology, views, .. } => usize::from(*topology) + usize::from(*views),
        Rule::Finished => usize::MAX,
    })
}

/// Says how to replace a dead node between two releases. The oldest running release has every
/// enabled feature, and enables no further one.
pub(crate) fn replacement(view: &View<'_>) -> Option<String> {
    let oldest = view.oldest_release()?;
    let dead = view.those(|member| member.state.is_dead() && member.mode.is_none());
    let (first, others) = dead.split_first()?;

    let has_begun =
        view.cluster_facts.activity.iter().any(|activity| !activity.replaced.is_empty());
    if view.is_quorum_lost() || view.is_moving() || has_begun {
        return None;
    }

    let mut keys = vec![format!("`replace_node_first_boot: {}`", first.host_id)];
    if view.is_arbiter(first.host_id) {
        keys.push("`join_ring: false`".into());
    }
    if !others.is_empty() {
        let hosts: Vec<_> = others.iter().map(|member| member.host_id.to_string()).collect();
        keys.push(format!(
            "`ignore_dead_nodes_for_replace: {}`, so that these hosts can never return",
            hosts.join(",")
        ));
    }

    Some(format!(
        "Only if {} is permanently lost: keep its server off, and replace it with release \
         {oldest}. Start an empty node in its rack, with a live seed and {}. Wait until it serves.",
        first.node,
        keys.join(" and ")
    ))
}

fn unknown_or_untested(version: Version<'_>) -> Option<Finding> {
    let name = name(version);

    let Some(release) = version.ok().filter(|release| release.rule().is_some()) else {
        let message = format!(
            "This check does not know release {name}: it knows 5.2 to 6.2, and 2023.1 and later."
        );
        return Some(Finding::doubt(Code::UnknownRelease, message));
    };
    if !release.is_newer_than_catalog() {
        return None;
    }

    let message = format!(
        "{} group0 assumes that both behave alike. Install a newer group0 if there is one.",
        catalog::age(release)
    );
    Some(Finding::new(Code::UntestedRelease, message))
}

impl Cluster<'_> {
    pub(super) fn of_releases(&self) -> Vec<Finding> {
        let mut nodes_by_version = BTreeMap::<Version<'_>, Vec<&str>>::new();
        for node in &self.cluster_facts.nodes {
            if let Ok(facts) = &node.answer {
                let version = facts.version.parse().map_err(|()| facts.version.as_str());
                nodes_by_version.entry(version).or_default().push(&node.name);
            }
        }

        let mut findings = Vec::new();
        if nodes_by_version.len() > 1 {
            findings.push(self.mixed_releases(&nodes_by_version));
        }
        findings.extend(nodes_by_version.into_keys().filter_map(unknown_or_untested));
        findings.extend(self.without_recovery().or_else(|| self.strong_keyspaces()));
        findings
    }

    fn mixed_releases(&self, nodes_by_version: &BTreeMap<Version<'_>, Vec<&str>>) -> Finding {
        let mut groups = Vec::new();
        for (version, nodes) in nodes_by_version {
            groups.push(format!("{} on {}", name(*version), nodes.join(", ")));
        }

        let remedy = if self.is_quorum_lost() {
            "Change no release now: a node with other features needs a majority to start.".into()
        } else {
            replacement(self).unwrap_or("First upgrade all nodes to the same release.".into())
        };

        let message = format!("The nodes run different releases: {}. {remedy}", groups.join("; "));
        Finding::new(Code::MixedReleases, message)
    }

    fn without_recovery(&self) -> Option<Finding> {
        let has_tablets = self.cluster_facts.activity.iter().any(|activity| activity.has_tablets);
        if !has_tablets || self.reference.has(Behavior::RecoveryLeader) {
            return None;
        }

        let way = self.way(has_tablets);
        let message = format!(
            "Tables use tablets, and a release before 2025.2 cannot recover group 0 then. After \
             the loss of the majority, the data returns {way}."
        );
        let remedy = if !self.is_quorum_lost() {
            "Keep backups, and upgrade to 2026.1 while the cluster is healthy."
        } else if let Way::Jump(_) = way {
            "Change no release yourself. If the voters cannot return, `recover` installs it at the \
             right moment."
        } else {
            "Change no release now. If the voters cannot return, take a snapshot on each survivor."
        };

        Some(Finding::new(Code::NoRecovery, message).remedy(remedy))
    }

    fn strong_keyspaces(&self) -> Option<Finding> {
        let keyspaces = &self.cluster_facts.activity.as_ref()?.strongly_consistent;
        if keyspaces.is_empty() || self.reference.is_newer_than_catalog() {
            return None;
        }

        let message = format!(
            "These keyspaces are strongly consistent: {}. On this release, group 0 cannot be \
             recovered beside them, so after the loss of the majority, the data returns only in a \
             new cluster.",
            listed(&Vec::from_iter(keyspaces))
        );
        Some(Finding::new(Code::NoRecovery, message).remedy("Keep backups."))
    }

    /// Returns the findings about the parts of the metadata that the rule demands on Raft.
    pub(super) fn of_metadata(&self, rule: Rule) -> Vec<Finding> {
        let mut findings = self.lost_markers();

        match rule {
            Rule::Move { topology: false, .. } => {}
            // A node that has lost a marker would look as if it had never moved.
            Rule::Move { views, .. } if findings.is_empty() => findings = self.of_topology(views),
            _ => {
                findings.extend(self.gossip_forced());
                findings.extend(self.of_raft_topology());
            }
        }

        findings.extend(self.without_schema_version(true));
        findings
    }
}
