//! Findings about the majority of group 0, and about the failure domains of its voters.

use super::{
    Cluster,
    finding::{Finding, Grade},
};
use crate::{
    plan::{finding::Code, quorum::Quorum},
    scylla::{
        cluster::{
            members::{Member, State},
            voters::{data_center, rack},
        },
        facts::{cluster::Barrier, node::Migration},
        release::{Behavior, Release},
    },
    text::counted,
};
use std::collections::BTreeSet;

impl Cluster<'_> {
    pub(super) fn single_node(&self) -> Option<Finding> {
        if self.members.len() != 1 || self.reference.is_group0_node() {
            return None;
        }

        let message = "The cluster has one node, so each stop is an outage.";
        let remedy = "Drains and restarts are refused unless you accept that, with --allow SingleNode, \
                      or with spec.eviction.allowDowntime of a Group0Upgrade.";
        Some(Finding::new(Code::SingleNode, message).remedy(remedy))
    }

    pub(super) fn of_voters(&self) -> impl Iterator<Item = Finding> {
        [self.lost_quorum(), self.in_one_domain(), self.non_voters()].into_iter().flatten()
    }

    fn lost_quorum(&self) -> Option<Finding> {
        // A node in recovery mode does not run group 0, on purpose.
        let is_paused = self.facts().any(|node| {
            node.schema == Migration::Recovery
                && (node.voters.is_empty() || !node.has(Behavior::RecoveryLeader))
        });

        match self.quorum() {
            Some(quorum) if !quorum.is_majority() && !is_paused => {
                Some(self.too_few_voters(quorum))
            }
            _ => self.without_leader(),
        }
    }

    fn too_few_voters(&self, quorum: Quorum) -> Finding {
        let mut message = format!(
            "Only {} of {} voters take part in group 0, which is not a majority. Schema and \
             topology cannot change. Reads and writes go on where enough replicas are up.",
            quorum.up, quorum.voters
        );
        if self.reference.joint.is_some() {
            message +=
                " The voters are changing, so the former and the new voters each need a majority.";
        }

        let command = if self.reference.is_group0_node() {
            "`group0-operator explain QuorumLost --dialect group0`"
        } else {
            "`group0-operator recover`, or for pods `kubectl group0 recover`"
        };
        let remedy = format!(
            "Bring these voters back: group 0 then works again by itself. Only if they are \
             permanently lost, run {command}. After a recovery they can never return."
        );

        let away =
            self.those(|member| member.voter && !member.takes_part() && !member.is_in_doubt());
        Finding::new(Code::QuorumLost, message).about(&away).remedy(remedy)
    }

    /// Returns a finding if group 0 does not work, although enough voters may run.
    fn without_leader(&self) -> Option<Finding> {
        if self.has_read_barrier(&Barrier::Passed) {
            return None;
        }

        let earlier = &self.cluster_facts.earlier;
        let former_leaders: Vec<_> = earlier.values().filter_map(|vitals| vitals.leader).collect();
        let was_leaderless =
            !former_leaders.is_empty() && former_leaders.iter().all(uuid::Uuid::is_nil);

        let evidence = if self.has_read_barrier(&Barrier::NoQuorum) && !earlier.is_empty() {
            "a read barrier fails: there is no raft quorum"
        } else if !self.is_leaderless() {
            return None;
        } else if was_leaderless {
            "no node knows a leader in either sample"
        } else {
            // One sample may fall into an election.
            let message = "No node knows a leader of group 0, so schema and topology cannot \
                           change. Check again in a minute.";
            return Some(Finding::new(Code::QuorumLost, message).graded(Grade::Once));
        };

        let (message, remedy) = if self.count(Member::is_seen_to_take_part).is_majority() {
            (
                "A majority of the voters runs, but group 0 does not work. Schema and topology \
                 cannot change.",
                "Check the network between the voters, and their logs. Do not recover group 0.",
            )
        } else {
            (
                "Group 0 does not work, so schema and topology cannot change. Too few voters \
                 answer to tell whether a majority runs.",
                "Check again in a minute, when the others have noticed any voter that has died. \
                 If this stays, check the network between the voters, and their logs.",
            )
        };
        Some(Finding::new(Code::QuorumLost, message).shown_by(evidence).remedy(remedy))
    }

    /// Returns a finding if the cluster spans several data centres or racks, but needs one of them
    /// for its majority even while all nodes are up.
    fn in_one_domain(&self) -> Option<Finding> {
        // During a recovery, the voters are not yet where they will be.
        let is_outside = |member: &Member| matches!(member.state, State::Outside | State::Excluded);
        if self.is_quorum_lost() || self.members.iter().any(is_outside) {
            return None;
        }

        self.critical_domain(Code::VotersInOneDataCenter, "data centre", data_center)
            .or_else(|| self.critical_domain(Code::VotersInOneRack, "rack", rack))
    }

    fn critical_domain(
        &self,
        code: Code,
        noun: &str,
        domain_of: fn(&Member) -> String,
    ) -> Option<Finding> {
        let joined = self.those(|member| member.state != State::Joining);
        let domains: BTreeSet<_> = joined.into_iter().map(domain_of).collect();
        if domains.len() < 2 {
            return None;
        }

        let name = self.critical(domain_of, |_| true).into_iter().next()?;
        let voters = self.those(|member| member.voter && domain_of(member) == name);
        let message = format!(
            "The {noun} {name} has {} of the {} voters. If it fails, group 0 loses its majority.",
            voters.len(),
            self.reference.voters.len()
        );

        let has_arbiters = self.facts().all(|node| {
            node.topology == Migration::Raft
                && node.version.parse().is_ok_and(Release::has_arbiters)
        });
        let data = if has_arbiters {
            "With join_ring: false it stores no data, and only votes."
        } else {
            "It will own tokens: a node that only votes needs 6.2 or 2025.1, and the topology on \
             Raft."
        };
        let other = if domains.len() == 2 { "a third" } else { "another" };
        let remedy = format!("While all nodes are up, add a node in {other} {noun}. {data}");

        Some(Finding::of_members(code, &voters, message)?.remedy(remedy))
    }

    fn non_voters(&self) -> Option<Finding> {
        let members = self.those(|member| !member.voter && member.state == State::Up);
        let has_group = !self.reference.voters.is_empty() && !self.is_schema_moving();
        if members.is_empty() || !has_group || self.reference.is_group0_node() {
            return None;
        }

        let message = format!(
            "Group 0 has {} without a vote, which is normal: ScyllaDB keeps an odd number of \
             voters, and at most five.",
            counted(members.len(), "member")
        );
        Some(Finding::new(Code::NonVoters, message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{facts::cluster::ClusterFacts, findings::STUCK_AFTER, health::assess};

    #[test]
    fn voters_that_only_their_peers_see_up_are_not_said_to_run() {
        let text = include_str!("../../../tests/scylla/facts/lowered-rf-quorum-lost.json");
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        let mut cluster_facts: ClusterFacts =
            serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();

        // The survivor has not noticed the loss yet.
        let survivor = cluster_facts.nodes[0].answer.as_mut().unwrap();
        survivor.add_view(&survivor.member_ids().collect());
        for vitals in cluster_facts.vitals.values_mut().chain(cluster_facts.earlier.values_mut()) {
            vitals.down = Some(BTreeSet::new());
        }

        let findings = assess(&cluster_facts, None, STUCK_AFTER).findings;
        let lost = findings.iter().find(|finding| finding.code == Code::QuorumLost).unwrap();
        assert!(lost.message.contains("Too few voters answer"), "{}", lost.message);
        assert!(lost.remedy.starts_with("Check again"), "{}", lost.remedy);
    }
}
