//! Findings about keyspaces of users that have more replicas than nodes, as after the loss of a data
//! centre. A consistency level counts the replicas of the schema, also those that cannot exist.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::{Member, State, UNKNOWN_PLACE},
            replication::{Counts, alter, possible, usual},
        },
        facts::{
            answer::quoted,
            placement::{AUDIT, INTERNAL, Replication, WHOLE_CLUSTER},
        },
    },
    text::counted,
};
use std::collections::BTreeMap;

/// The most keyspaces that a report describes. The next ones follow once these are corrected.
const SHOWN_MAX: usize = 5;

impl Cluster<'_> {
    pub(super) fn shortfalls(&self) -> Vec<Finding> {
        let Some(activity) = &self.cluster_facts.activity else { return Vec::new() };

        // `group0-node` stores no rows.
        if self.reference.is_group0_node() || !self.reference.unread.is_empty() {
            return Vec::new();
        }

        // A node serves no read before it has joined.
        let joined = self.those(|member| member.state != State::Joining);
        let findings = of(&activity.keyspaces, joined.into_iter().map(data_center));
        if self.living_joiners().is_empty() {
            return findings;
        }

        // Fewer replicas would be the wrong advice for a cluster that grows.
        let remedy = "A node is joining. Wait until it has joined, and check again.";
        findings.into_iter().map(|finding| finding.remedy(remedy)).collect()
    }
}

fn data_center(member: &Member) -> Option<&str> {
    (member.data_center != UNKNOWN_PLACE).then_some(member.data_center.as_str())
}

/// Returns the worst keyspaces. `members` has the data centre of each member, whether it is up or
/// not. If one is unknown there is no result, because the advice could drop a replica that exists.
pub(crate) fn of<'a>(
    keyspaces: &BTreeMap<String, Replication>,
    members: impl Iterator<Item = Option<&'a str>>,
) -> Vec<Finding> {
    let mut nodes = Counts::new();
    for data_center in members {
        let Some(data_center) = data_center else { return Vec::new() };
        for place in [data_center, WHOLE_CLUSTER] {
            *nodes.entry(place).or_default() += 1;
        }
    }

    // ScyllaDB gives its own keyspaces three replicas in a cluster of any size.
    let mut findings = Vec::new();
    for (name, replication) in keyspaces {
        if name != AUDIT && !INTERNAL.contains(&name.as_str()) {
            findings.extend(of_keyspace(name, &replication.0, &nodes));
        }
    }

    findings.sort_by_key(|finding| !finding.is_certain());
    if findings.len() > SHOWN_MAX {
        let further = counted(findings.len() - SHOWN_MAX, "further keyspace");
        findings.truncate(SHOWN_MAX);

        let last = &mut findings[SHOWN_MAX - 1];
        last.message = format!("{} Not shown: {further}.", last.message);
    }
    findings
}

fn of_keyspace(
    name: &str,
    copies: &BTreeMap<String, usize>,
    nodes: &Counts<'_>,
) -> Option<Finding> {
    let possible = possible(copies, nodes);
    let wanted: usize = copies.values().sum();
    let present: usize = possible.values().sum();
    if present == wanted {
        return None;
    }

    let fails_quorum = present <= wanted / 2;
    let mut levels = vec!["ALL".to_owned()];
    if fails_quorum {
        levels.push("QUORUM".into());
    }

    let mut places = Vec::new();
    for (place, &wanted) in copies {
        let present = possible.get(place.as_str()).copied().unwrap_or(0);
        let within = if place == WHOLE_CLUSTER { String::new() } else { format!(" in {place}") };

        if present < wanted {
            let replicas = counted(wanted, "replica");
            places.push(format!("{replicas} but {}{within}", counted(present, "node")));
        }
        if (1..=wanted / 2).contains(&present) {
            levels.push(format!("LOCAL_QUORUM{within}"));
        }
    }

    let (failure, fitting) = if present == 0 {
        ("every consistency level. Its rows must come from a backup".into(), usual(nodes))
    } else {
        (levels.join(", "), possible)
    };
    let message =
        format!("The keyspace {name} has {}. Requests fail at {failure}.", places.join(", and "));
    let remedy = format!(
        "Add nodes, and repair. To lower the replication instead, run in cqlsh: {}",
        alter(&quoted(name), &fitting)
    );

    let grade = if fails_quorum { Grade::Certain } else { Grade::Suspected };
    let finding = Finding::new(Code::TooFewNodes, message);
    Some(finding.remedy(remedy).graded(grade).fixed_by(Fix::Change))
}

#[test]
fn each_shortfall_names_the_levels_that_fail_and_keeps_the_replicas_that_exist() {
    let text = |copies: &[(&str, usize)], members: &[Option<&str>]| {
        let copies = copies.iter().map(|(place, count)| ((*place).to_owned(), *count));
        let replication = Replication(copies.collect(), BTreeMap::new());
        let keyspaces = ["Shop", "system_traces"].map(|name| (name.into(), replication.clone()));
        let findings = of(&keyspaces.into(), members.iter().copied());
        let line = |finding: &Finding| format!("{} {}", finding.is_certain(), finding.text());
        findings.iter().map(line).collect::<Vec<_>>().join("\n")
    };
    let us = [Some("us"); 3];
    assert_eq!(
        text(&[("eu", 3), ("us", 3)], &us),
        "true The keyspace Shop has 3 replicas but 0 nodes in eu. Requests fail at ALL, QUORUM. \
         Add nodes, and repair. To lower the replication instead, run in cqlsh: ALTER KEYSPACE \
         \"Shop\" WITH replication = {'class': 'NetworkTopologyStrategy', 'us': 3};"
    );
    assert!(text(&[("us", 3)], &us[..2]).starts_with("false "));
    assert!(text(&[("us", 3)], &us[..1]).contains("ALL, QUORUM, LOCAL_QUORUM in us."));
    assert!(
        text(&[(WHOLE_CLUSTER, 3)], &us[..1])
            .contains("'SimpleStrategy', 'replication_factor': 1}")
    );
    assert!(text(&[("eu", 1)], &us).contains("from a backup"));
    assert_eq!(text(&[("us", 3)], &us) + &text(&[("us", 3)], &[Some("us"), None]), "");
}
