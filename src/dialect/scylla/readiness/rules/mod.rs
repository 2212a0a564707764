//! The rules of the verdict. Each returns its findings, in the order in which a user should deal
//! with them. A rule stays silent about a table that a node did not return.

mod answers;
mod group0;
mod replicas;
mod start;
mod topology;

pub(crate) use group0::{RESET_STATE, recovery_guide};

use super::{
    facts::{Facts, Member},
    liveness::Views,
    quorum::{self, Gossip},
    release::{Behavior, Release, Rule},
    verdict::{Next, Node, ReadFailure, Verdict},
};
use crate::model::{
    finding::{Code, Finding, Outcome},
    quorum::Quorum,
};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Judges the nodes of one cluster.
pub fn judge(nodes: &[Node]) -> Verdict {
    let cluster = Cluster::new(nodes);
    let (mut all, rule) = (cluster.unanswered(), cluster.rule());
    all.extend(cluster.releases());
    if let Some(rule) = rule {
        all.extend(cluster.group0());
        all.extend(cluster.metadata(rule));
        all.extend(cluster.leftovers());
    }
    let (remarks, findings): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|finding| finding.outcome == Outcome::Ready);
    let least = if rule.is_some() { Outcome::Ready } else { Outcome::Unknown };
    let outcome = findings.iter().map(|finding| finding.outcome).fold(least, Outcome::max);
    let summary = match (outcome, rule) {
        (Outcome::Ready, Some(Rule::Move { verdict, .. })) => verdict,
        (Outcome::Ready, _) => {
            "Nothing is left to do. The nodes run a ScyllaDB release that starts only in clusters \
             that have finished the move to Raft."
        }
        (Outcome::Todo, _) => "Not ready: something is left to do on this release.",
        (Outcome::Unknown, _) => "Readiness cannot be determined.",
    };
    let is_next = matches!(findings.as_slice(), [only]
        if only.code == Code::TopologyNotOnRaft && only.nodes.len() == cluster.size());
    let next = is_next.then_some(Next::UpgradeTopology);
    Verdict {
        outcome,
        summary: summary.into(),
        findings,
        notes: remarks,
        next,
        quorum: cluster.quorum,
    }
}

/// The nodes of one cluster, and what several rules need to know of them.
struct Cluster<'a> {
    nodes: &'a [Node],
    /// The facts of the nodes that answered, by name.
    answered: Vec<(&'a str, &'a Facts)>,
    /// Every member that a node lists, as the node that is furthest reports it.
    members: BTreeMap<Option<Uuid>, &'a Member>,
    names: BTreeMap<Uuid, &'a str>,
    gossip: Gossip,
    views: Views,
    /// The node whose configuration of group 0 counts.
    furthest: Option<&'a Facts>,
    pub quorum: Option<Quorum>,
}

fn todo(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Finding {
    Finding { code, outcome: Outcome::Todo, nodes, message: message.into() }
}

fn unknown(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Finding {
    Finding { outcome: Outcome::Unknown, ..todo(code, nodes, message) }
}

fn note(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Finding {
    Finding { outcome: Outcome::Ready, ..todo(code, nodes, message) }
}

/// Returns the finding unless it concerns no node.
fn if_named(finding: Finding) -> Option<Finding> {
    (!finding.nodes.is_empty()).then_some(finding)
}

impl<'a> Cluster<'a> {
    pub fn new(nodes: &'a [Node]) -> Self {
        let answered: Vec<_> = nodes
            .iter()
            .filter_map(|node| Some((node.name.as_str(), node.answer.as_ref().ok()?)))
            .collect();
        let facts: Vec<&Facts> = answered.iter().map(|(_, facts)| *facts).collect();
        let gossip = Gossip::of(facts.iter().copied());
        let furthest = quorum::furthest(facts.iter().copied());

        let members = facts.iter().copied().chain(furthest).flat_map(|facts| &facts.members);
        Self {
            quorum: quorum::among(&facts),
            views: Views::of(facts.iter().copied()),
            members: members.fold(BTreeMap::new(), |mut all, member| {
                all.insert(member.host_id, member);
                all
            }),
            names: nodes.iter().filter_map(|it| Some((it.host_id?, it.name.as_str()))).collect(),
            nodes,
            answered,
            gossip,
            furthest,
        }
    }

    /// The number of nodes, without the given addresses that belong to no member.
    pub fn size(&self) -> usize {
        self.nodes.iter().filter(|it| !matches!(it.answer, Err(ReadFailure::NoMember(_)))).count()
    }

    fn facts(&self) -> impl Iterator<Item = &'a Facts> {
        self.answered.iter().map(|(_, facts)| *facts)
    }

    /// Returns the name of a host's node, or else its address, or else its id.
    fn name(&self, host: Uuid) -> String {
        let address = self.members.get(&Some(host)).map(|member| member.peer);
        let address = address.filter(|it| !it.is_unspecified()).map(|it| it.to_string());
        let name = self.names.get(&host).map(|name| (*name).to_owned());
        name.or(address).unwrap_or_else(|| host.to_string())
    }

    /// Returns the names of the nodes whose facts satisfy `holds`.
    fn those(&self, holds: impl Fn(&Facts) -> bool) -> Vec<String> {
        let those = self.answered.iter().filter(|(_, facts)| holds(facts));
        those.map(|(name, _)| (*name).to_owned()).collect()
    }

    /// Returns a finding about the nodes whose facts satisfy `holds`, if there are any.
    fn if_any(&self, code: Code, holds: impl Fn(&Facts) -> bool, message: &str) -> Option<Finding> {
        if_named(todo(code, self.those(holds), message))
    }

    /// Returns the names of the nodes, by their release.
    fn by_release(&self) -> BTreeMap<Result<Release, &'a str>, Vec<&'a str>> {
        let mut by_release = BTreeMap::<_, Vec<_>>::new();
        for (name, facts) in &self.answered {
            let release = facts.version.parse().map_err(|()| facts.version.as_str());
            by_release.entry(release).or_default().push(*name);
        }
        by_release
    }

    /// Returns the rule of the release that demands least, because the cluster can do only what all
    /// its nodes can. `None` if no node runs a known release.
    pub fn rule(&self) -> Option<Rule> {
        let rules = self.by_release().into_keys().filter_map(|release| release.ok()?.rule());
        rules.min_by_key(|rule| match rule {
            Rule::Move { topology, views, .. } => usize::from(*topology) + usize::from(*views),
            Rule::Finished => usize::MAX,
        })
    }

    /// Returns the findings about releases that are unknown, mixed or untested.
    pub fn releases(&self) -> Vec<Finding> {
        let by_release = self.by_release();
        let text = |it: &Result<Release, &str>| it.map_or_else(str::to_owned, |it| it.to_string());
        let mut findings = Vec::new();
        if by_release.len() > 1 {
            let each =
                by_release.iter().map(|(it, on)| format!("{} on {}", text(it), on.join(", ")));
            let message = format!(
                "The nodes run different releases: {}. First upgrade all nodes to the same release.",
                each.collect::<Vec<_>>().join("; ")
            );
            findings.push(todo(Code::MixedReleases, vec![], message));
        }
        for release in by_release.keys() {
            let name = text(release);
            if release.ok().and_then(Release::rule).is_none() {
                let message = format!(
                    "This check does not know release {name}: it knows 5.4 to 6.2, and 2024.1 and \
                     later."
                );
                findings.push(unknown(Code::UnknownRelease, vec![], message));
            } else if release.is_ok_and(|it| it >= Behavior::Untested.since()) {
                let message = format!(
                    "Release {name} is newer than this check, and untested. Only the rules of \
                     group 0 were applied. Read the upgrade guide of that release."
                );
                findings.push(note(Code::UntestedRelease, vec![], message));
            }
        }
        findings
    }

    /// Returns the findings about the parts of the metadata that the rule demands on Raft.
    pub fn metadata(&self, rule: Rule) -> Vec<Finding> {
        let mut findings = self.markers();
        match rule {
            Rule::Move { topology: false, .. } => {}
            Rule::Move { views, .. } if findings.is_empty() => findings = self.topology(views),
            _ => findings.extend(self.on_raft()),
        }
        findings
    }
}
