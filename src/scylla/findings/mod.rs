//! The rules that say what is wrong in the view of a cluster, and the [`table`] of what each finding
//! forbids. A rule stays silent about a table that a node did not return.
//!
//! A new finding needs a [`Code`], a row in the [`table`], and a rule in the file of its subject.

mod absence;
mod answers;
mod audit_writes;
mod barrier;
pub(crate) mod diagnostics;
mod down;
mod evidence;
pub(crate) mod finding;
mod former_addresses;
mod group0;
mod joiners;
mod log;
mod migration;
mod nodes;
mod operations;
mod pods;
pub(super) mod releases;
mod replicas;
mod restart;
mod runs;
pub(super) mod shortfall;
pub(crate) mod snapshots;
mod start;
pub(crate) mod storage;
pub(crate) mod table;
mod topology;
mod voters;

use super::{
    cluster::view::View,
    facts::{answer::ReadFailure, cluster::ClusterFacts, node::Facts},
};
use crate::{plan::finding::Code, text::listed};
use finding::{Finding, Grade};
use k8s_openapi::jiff::SignedDuration;
use std::ops::Deref;

pub(crate) use group0::RESET_STATE;
pub(crate) use start::ANY_CHANGE;

/// An operation that stands still for this time is a problem, unless the user gives another time. A
/// tablet has about 5 GB, so this allows for 3 MB/s.
pub(crate) const STUCK_AFTER: SignedDuration = SignedDuration::from_mins(30);

/// The view, with the rules as its methods.
struct Cluster<'a> {
    view: &'a View<'a>,
    stuck_after: SignedDuration,
}

impl<'a> Deref for Cluster<'a> {
    type Target = View<'a>;

    fn deref(&self) -> &View<'a> {
        self.view
    }
}

/// Returns all findings, in the order in which a user should deal with them.
pub(crate) fn of(view: &View<'_>, stuck_after: SignedDuration) -> Vec<Finding> {
    let cluster = Cluster { view, stuck_after };
    let cluster_facts = view.cluster_facts;
    let rule = releases::rule(cluster_facts);

    let mut findings = answers::unanswered(cluster_facts, Some(view));
    findings.extend(cluster_facts.runs.iter().map(runs::of));
    findings.extend(cluster.of_down_members());
    findings.extend(cluster.of_nodes());
    findings.extend(cluster.of_absences());
    findings.extend(cluster.migration_to_tablets());
    findings.extend(cluster.of_releases());

    findings.extend(cluster.of_logs());
    findings.extend(cluster.former_addresses());
    if rule.is_some() {
        findings.extend(cluster.of_group0());
    }
    findings.extend(cluster.of_voters());
    findings.extend(cluster.single_node());
    findings.extend(cluster.shortfalls());

    findings.extend(cluster.of_pods());
    findings.extend(cluster.invalid_files());
    findings.extend(cluster.refused_starts());
    findings.extend(cluster.ephemeral_data());
    findings.extend(cluster.few_auth_replicas());

    findings.extend(cluster.of_operations());
    findings.extend(cluster.audited_logins(&findings));
    findings.extend(snapshots::unloaded(cluster_facts));
    findings.extend(snapshots::kept(cluster_facts));

    if let Some(rule) = rule {
        findings.extend(cluster.of_metadata(rule));
    }
    findings.extend(cluster.would_be_joiners());
    findings.extend(cluster.stale_peers());
    findings.extend(cluster.not_covered());

    cluster.add_hosts(&mut findings);
    cluster.defer_to_runs(&mut findings);
    cluster.hold_unsafe_starts(&mut findings);
    diagnostics::attach(cluster_facts, &mut findings);
    findings
}

/// Returns the reasons why nodes would not start with the next release. No run waits for these: a
/// run that installs a release asks the table of start conditions itself.
pub(crate) fn of_next_release(view: &View<'_>) -> Vec<Finding> {
    let cluster = Cluster { view, stuck_after: STUCK_AFTER };

    let mut findings = cluster.refused_upgrades();
    findings.extend(cluster.settings_for_2027());
    cluster.add_hosts(&mut findings);
    findings
}

/// Describes the barrier that audit writes hold now, if there is one.
pub(crate) fn of_audit_barrier(cluster_facts: &ClusterFacts) -> Option<String> {
    // Only the leader's command shows such a barrier, and a view is costly.
    if cluster_facts.vitals.values().all(|vitals| vitals.command.is_none()) {
        return None;
    }

    let view = View::of(cluster_facts)?;
    let finding = Cluster { view: &view, stuck_after: STUCK_AFTER }.audit_barrier()?;
    Some(format!("{}: {}", listed(&finding.nodes), finding.text()))
}

/// Returns the findings about a cluster of which no node can be read.
pub(crate) fn of_unread(cluster_facts: &ClusterFacts) -> Vec<Finding> {
    let mut findings = answers::unanswered(cluster_facts, None);
    if findings.is_empty() {
        findings.push(Finding::new(Code::NoAnswer, "The cluster has no node."));
    }

    // A node that refuses is alive, so its cause leads further than those of the silent nodes.
    findings.sort_by_key(|finding| finding.code == Code::NoAnswer);

    diagnostics::attach(cluster_facts, &mut findings);
    findings.into_iter().map(|finding| finding.graded(Grade::Doubt)).collect()
}

impl Cluster<'_> {
    /// Gives the host ids to the findings that only name their nodes.
    fn add_hosts(&self, findings: &mut [Finding]) {
        for finding in findings.iter_mut().filter(|finding| finding.hosts.is_empty()) {
            for name in &finding.nodes {
                let node = self.cluster_facts.nodes.iter().find(|node| node.name == *name);
                let host = node.and_then(|node| node.host_id);
                finding.hosts.extend(host.or_else(|| Some(self.member_named(name)?.host_id)));

                // Another host answers at the node's address.
                if let Some(Err(
                    ReadFailure::OtherHost { host, cluster: Some(_) }
                    | ReadFailure::Stranger { host, .. },
                )) = node.map(|node| &node.answer)
                {
                    finding.hosts.push(*host);
                }
            }
        }
    }

    /// Returns the names of the nodes whose facts satisfy `holds`.
    fn nodes_where(&self, holds: impl Fn(&Facts) -> bool) -> Vec<String> {
        let nodes = self.cluster_facts.nodes.iter();
        let chosen = nodes.filter(|node| node.answer.as_ref().is_ok_and(&holds));
        chosen.map(|node| node.name.clone()).collect()
    }

    /// Returns a finding about the nodes whose facts satisfy `holds`, if there are any.
    fn if_any(&self, code: Code, holds: impl Fn(&Facts) -> bool, message: &str) -> Option<Finding> {
        Finding::of_nodes(code, self.nodes_where(holds), message).unless_empty()
    }

    /// Whether group 0 has had no change for this time, as far as anything shows.
    fn is_unchanged_for(&self, time: SignedDuration) -> bool {
        self.now.changed().is_none_or(|at| self.age(at) >= time)
    }
}
