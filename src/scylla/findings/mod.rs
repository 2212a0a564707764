//! The rules that say what is wrong in the view of a cluster, and the [`table`] of what each finding
//! forbids. A rule stays silent about a table that a node did not return.

mod absence;
mod answers;
mod audit_writes;
mod barrier;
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
mod snapshots;
mod start;
pub(crate) mod table;
mod topology;
mod voters;

use super::{
    cluster::{members::Member, view::View},
    facts::{answer::ReadFailure, cluster::ClusterFacts, node::Facts},
};
use crate::plan::finding::Code;
use finding::{ExplainedFinding, Grade};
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
pub(crate) fn of(view: &View<'_>, stuck_after: SignedDuration) -> Vec<ExplainedFinding> {
    let cluster = Cluster { view, stuck_after };
    let mut all = answers::unanswered(view.cluster_facts, Some(view));
    all.extend(view.cluster_facts.runs.iter().map(runs::of));
    all.extend(cluster.of_nodes());
    all.extend(cluster.of_absences());
    all.extend(cluster.migration_to_tablets());
    all.extend(cluster.releases());
    all.extend(cluster.of_logs());
    let rule = releases::rule(view.cluster_facts);
    all.extend(cluster.former_addresses());
    all.extend(rule.iter().flat_map(|_| cluster.group0()));
    all.extend(cluster.of_voters());
    all.extend(cluster.shortfalls());
    all.extend(cluster.of_pods());
    all.extend(cluster.refused_starts());
    all.extend(cluster.fleeting_data());
    all.extend(cluster.fragile_logins());
    all.extend(cluster.of_operations());
    all.extend(cluster.audited_logins(&all));
    all.extend(snapshots::unloaded(view.cluster_facts));
    all.extend(snapshots::of(view.cluster_facts));
    all.extend(rule.iter().flat_map(|rule| cluster.metadata(*rule)));
    all.extend(cluster.would_be_joiners());
    all.extend(cluster.leftovers());
    all.extend(cluster.not_covered());
    for finding in all.iter_mut().filter(|it| it.hosts.is_empty()) {
        cluster.add_hosts(finding);
    }
    if view.members.iter().any(|it| it.state.is_dead() && view.cluster_facts.is_held(it.host_id)) {
        all.iter_mut().for_each(runs::defer);
    }
    cluster.hold_unsafe_starts(&mut all);
    all
}

/// Returns the reasons why nodes would not start with the next release. No run waits for these: a run
/// that installs a release asks the table of start conditions itself.
pub(crate) fn of_next_release(view: &View<'_>) -> Vec<ExplainedFinding> {
    let cluster = Cluster { view, stuck_after: STUCK_AFTER };

    let mut all = cluster.refused_upgrades();
    for finding in &mut all {
        cluster.add_hosts(finding);
    }
    all
}

/// Describes the barrier that audit writes hold now, if there is one.
pub(crate) fn of_audit_barrier(cluster_facts: &ClusterFacts) -> Option<String> {
    cluster_facts.vitals.values().find(|vitals| vitals.command.is_some())?;

    let view = View::of(cluster_facts)?;
    let finding = Cluster { view: &view, stuck_after: STUCK_AFTER }.audit_barrier()?;
    Some(format!("{}: {}", crate::text::listed(&finding.nodes), finding.text()))
}

/// Returns the findings about a cluster of which no node can be read.
pub(crate) fn of_unread(cluster_facts: &ClusterFacts) -> Vec<ExplainedFinding> {
    let mut all = answers::unanswered(cluster_facts, None);
    all.extend(all.is_empty().then(|| named(Code::NoAnswer, vec![], "The cluster has no node.")));
    all.into_iter().map(|it| it.graded(Grade::Doubt)).collect()
}

impl Cluster<'_> {
    fn add_hosts(&self, finding: &mut ExplainedFinding) {
        for name in &finding.nodes {
            let node = self.cluster_facts.nodes.iter().find(|node| node.name == *name);
            let member = self.members.iter().find(|member| member.node == *name);
            finding.hosts.extend(node.and_then(|it| it.host_id).or(member.map(|it| it.host_id)));
            if let Some(Err(
                ReadFailure::OtherHost { host, cluster: Some(_) }
                | ReadFailure::Stranger { host, .. },
            )) = node.map(|node| &node.answer)
            {
                finding.hosts.push(*host);
            }
        }
    }

    /// Returns the names of the nodes whose facts satisfy `holds`.
    fn names(&self, holds: impl Fn(&Facts) -> bool) -> Vec<String> {
        let those =
            self.cluster_facts.nodes.iter().filter(|node| node.answer.as_ref().is_ok_and(&holds));
        those.map(|node| node.name.clone()).collect()
    }

    /// Returns a finding about the nodes whose facts satisfy `holds`, if there are any.
    fn if_any(
        &self,
        code: Code,
        holds: impl Fn(&Facts) -> bool,
        message: &str,
    ) -> Option<ExplainedFinding> {
        if_named(named(code, self.names(holds), message))
    }

    /// Whether group 0 has had no change for this time, as far as anything shows.
    fn is_unchanged_for(&self, time: SignedDuration) -> bool {
        self.now.changed().is_none_or(|at| self.age(at) >= time)
    }
}

fn named(code: Code, nodes: Vec<String>, message: impl Into<String>) -> ExplainedFinding {
    ExplainedFinding { nodes, ..ExplainedFinding::new(code, message) }
}

fn doubt(code: Code, message: impl Into<String>) -> ExplainedFinding {
    ExplainedFinding::new(code, message).graded(Grade::Doubt)
}

/// Returns the finding unless it concerns no node.
fn if_named(finding: ExplainedFinding) -> Option<ExplainedFinding> {
    (!finding.nodes.is_empty()).then_some(finding)
}

/// Returns a finding about these members, if there are any.
fn about(members: &[&Member], code: Code, message: &str) -> Option<ExplainedFinding> {
    let finding = named(code, members.iter().map(|it| it.node.clone()).collect(), message);
    if_named(ExplainedFinding { hosts: members.iter().map(|it| it.host_id).collect(), ..finding })
}

/// Returns a text about the first few members, each of which has one sign.
fn each(members: &[&Member], sign: impl Fn(&Member) -> String) -> String {
    each_with_signs(members, |member| vec![sign(member)])
}

/// Returns a text about the first few members. The signs that all of them share stand once.
fn each_with_signs(members: &[&Member], signs: impl Fn(&Member) -> Vec<String>) -> String {
    const SHOWN_MAX: usize = 3;
    let (first, others) = match members {
        [] => return String::new(),
        [only] => return signs(only).join("; "),
        [first, others @ ..] => (first, others),
    };

    // The error of a connection names its node, and is otherwise the same for all.
    let unnamed = |sign: &str, member: &Member| sign.replace(&member.node, "NODE");
    let mut shared: Vec<_> = signs(first).iter().map(|sign| unnamed(sign, first)).collect();
    for member in others {
        let own: Vec<_> = signs(member).iter().map(|sign| unnamed(sign, member)).collect();
        shared.retain(|sign| own.contains(sign));
    }

    let mut sentences = Vec::new();
    if !shared.is_empty() {
        sentences.push(format!("each: {}", shared.join("; ")));
    }
    for member in members.iter().take(SHOWN_MAX) {
        let mut own = signs(member);
        own.retain(|sign| !shared.contains(&unnamed(sign, member)));
        if !own.is_empty() {
            sentences.push(format!("{}: {}", member.node, own.join("; ")));
        }
    }
    sentences.join(". ")
}
