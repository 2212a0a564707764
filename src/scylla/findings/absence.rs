//! Findings about the writes and the deletions that members have missed in a long absence.

use super::{
    Cluster, evidence,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    plan::{finding::Code, remedy::Evidence},
    scylla::cluster::members::Member,
    text::{listed, span},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The findings whose remedy is to bring the nodes back that are down.
const ADVISING_A_START: [Code; 6] = [
    Code::NodeDown,
    Code::NodeFrozen,
    Code::QuorumLost,
    Code::OperationBlocked,
    Code::SchemaMoving,
    Code::NotSeenUp,
];

fn time(length: SignedDuration) -> String {
    let start = Timestamp::UNIX_EPOCH;
    span(start, start.saturating_add(length).unwrap_or(Timestamp::MAX))
}

impl Cluster<'_> {
    pub(super) fn of_absences(&self) -> impl Iterator<Item = Finding> {
        [self.unsafe_start(), self.late_return(), self.missed_writes()].into_iter().flatten()
    }

    fn absence_text(&self, member: &Member) -> String {
        format!("away for at least {}", time(self.time_away(member).unwrap_or_default()))
    }

    fn missed_writes(&self) -> Option<Finding> {
        let members = self.those(|member| self.has_missed_writes(member));
        let message = "The node has missed writes for which its peers have stored no hints. Until it \
                       is repaired, reads at ONE can return old data.";
        let finding = Finding::of_members(Code::HintsExpired, &members, message)?;

        let evidence = evidence::of_each(&members, |member| {
            let hints = match self.hint_window(member.host_id) {
                SignedDuration::ZERO => "hints are switched off".into(),
                window => format!("max_hint_window_in_ms covers {}", time(window)),
            };
            format!("{}; {hints}", self.absence_text(member))
        });
        let remedy = format!(
            "Once it serves, repair it with {}, unless you have done that since its start.",
            self.repair_text()
        );

        let (of_node, of_cluster) = self.repairs_of_node().split_first()?;
        let mut finding =
            finding.shown_by(evidence).remedy(remedy).on_each(&NodeTask::Nodetool(of_node));
        for arguments in of_cluster {
            finding = finding.on(&members[..1], &NodeTask::Nodetool(arguments));
        }
        Some(finding)
    }

    fn unsafe_start(&self) -> Option<Finding> {
        let members = self.unsafe_to_start();
        let finding = self.purged(&members, "A start of the node can bring deleted rows back")?;

        let remedy = format!(
            "Start it only if no client has deleted from these tables since its stop. Otherwise \
             treat it as lost, and {}",
            self.if_lost(&members, self.is_recovering())
        );
        Some(finding.remedy(remedy).lost(Evidence::ExpiredTombstones).fixed_by(Fix::Stop))
    }

    fn late_return(&self) -> Option<Finding> {
        let members =
            self.those(|member| member.answers() && !self.purged_tables(member).is_empty());
        let finding = self.purged(&members, "The node may have brought deleted rows back")?;

        let remedy = "Reads and repairs copy such rows to the other replicas. If clients delete from \
                      these tables, stop the node once `ok-to-stop` says yes, replace it, and look \
                      for rows that are back.";
        Some(finding.remedy(remedy).graded(Grade::Suspected))
    }

    fn purged(&self, members: &[&Member], effect: &str) -> Option<Finding> {
        let tables: Vec<_> = members.iter().flat_map(|member| self.purged_tables(member)).collect();
        let shortest = tables.iter().map(|(_, grace)| *grace).min()?;
        let names: BTreeSet<_> = tables.iter().map(|(name, _)| *name).collect();

        let message = format!(
            "{effect}: its absence exceeds gc_grace_seconds of {}, so the other replicas may have \
             purged tombstones that it never got.",
            listed(&Vec::from_iter(names))
        );
        let grace = match self.cluster_facts.activity.as_ref()?.grace_periods.known() {
            Some(_) => "the shortest grace period is",
            None => "the tables were not read, and the default grace period is",
        };
        let absences = evidence::of_each(members, |member| self.absence_text(member));
        let evidence = format!("{absences}; {grace} {}", time(shortest));

        Some(Finding::of_members(Code::TombstonesExpired, members, message)?.shown_by(evidence))
    }

    /// Puts a warning before each advice to start such a node, and takes the commands for that away.
    pub(super) fn hold_unsafe_starts(&self, findings: &mut [Finding]) {
        let members = self.unsafe_to_start();
        if members.is_empty() {
            return;
        }

        let warning = self.start_warning();
        let is_unsafe = |node: &String| members.iter().any(|member| member.node == *node);
        for finding in findings {
            // `SchemaMoving` names the nodes that wait, and not those that are down.
            let concerns_them =
                finding.code == Code::SchemaMoving || finding.nodes.iter().any(is_unsafe);
            if !concerns_them || !ADVISING_A_START.contains(&finding.code) {
                continue;
            }

            finding.remedy = format!("{warning} {}", finding.remedy).trim().into();
            finding.operations.retain(|(node, remedy)| {
                let is_start =
                    matches!(remedy, NodeTask::Start | NodeTask::Restart | NodeTask::Kill);
                !(is_start && is_unsafe(node))
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        plan::finding::Code,
        scylla::{
            facts::cluster::{ClusterFacts, Downtime, Pulse},
            findings::STUCK_AFTER,
            health::assess,
        },
    };
    use k8s_openapi::jiff::SignedDuration;

    fn with_dead_node() -> ClusterFacts {
        let text = include_str!("../../../examples/dead-node.json");
        let mut file: serde_json::Value = serde_json::from_str(text).unwrap();

        let mut cluster_facts = file["clusters"][0]["survey"].take();
        cluster_facts["activity"]["keyspaces"] = serde_json::json!({"shop": [{"dc1": 3}, {}]});
        serde_json::from_value(cluster_facts).unwrap()
    }

    /// The peers have missed the first node for twenty days, until an hour ago. All have run for so many hours.
    fn codes_after_return(node_hours: i64, peer_hours: i64) -> Vec<Code> {
        let mut cluster_facts = with_dead_node();
        let (host, now) = (cluster_facts.nodes[0].host_id.unwrap(), cluster_facts.at);
        let ago = |hours| now - SignedDuration::from_hours(hours);

        for (own, vitals) in &mut cluster_facts.vitals {
            vitals.started = Some(ago(if *own == host { node_hours } else { peer_hours }));
            vitals.downtimes.insert(host, Downtime { from: ago(480), until: ago(1) });
        }

        let findings = assess(&cluster_facts, None, STUCK_AFTER).findings.into_iter();
        findings.filter(|finding| finding.hosts == [host]).map(|finding| finding.code).collect()
    }

    #[test]
    fn a_returned_node_has_missed_only_what_running_peers_have_taken() {
        assert_eq!(codes_after_return(1, 999), [Code::TombstonesExpired, Code::HintsExpired]);
        assert_eq!(codes_after_return(1, 9), [Code::HintsExpired]);
        assert_eq!(codes_after_return(1, 1), [], "the whole cluster was off");
        assert_eq!(codes_after_return(999, 999), [], "only the witness was cut off");
    }

    #[test]
    fn peers_that_have_all_restarted_do_not_know_the_time_of_the_stop() {
        let mut cluster_facts = with_dead_node();
        let dead = cluster_facts.nodes.iter().find(|node| node.answer.is_err()).unwrap();
        let host = dead.host_id.unwrap();
        let restart = cluster_facts.at - SignedDuration::from_mins(10);

        cluster_facts.pulses.insert(host, Pulse::default());
        for vitals in cluster_facts.vitals.values_mut() {
            vitals.started = Some(restart);
            vitals.heard.insert(host, restart);
        }

        let remedy = &assess(&cluster_facts, None, STUCK_AFTER).findings[0].remedy;
        assert!(remedy.contains("find out when it has stopped"), "{remedy}");
    }
}
