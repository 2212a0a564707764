//! Findings about the majority of group 0, and about the places of its voters.

use super::{
    Cluster, about,
    finding::{ExplainedFinding, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::{Member, State},
            voters::{data_center, rack},
        },
        facts::{
            cluster::{Barrier, Vitals},
            node::{Facts, Migration},
        },
        release::{Behavior, Release},
    },
    text::counted,
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

impl Cluster<'_> {
    pub(super) fn of_voters(&self) -> impl Iterator<Item = ExplainedFinding> {
        let others = self.those(|it| !it.voter && it.state == State::Up);
        let normal = format!(
            "Group 0 has {} without a vote, which is normal: ScyllaDB keeps an odd number of \
             voters, and at most five.",
            counted(others.len(), "member")
        );
        let non_voters = (!others.is_empty()
            && !self.reference.voters.is_empty()
            && !self.is_schema_moving()
            && !self.reference.is_group0_node())
        .then(|| ExplainedFinding::new(Code::NonVoters, normal));
        [self.lost_quorum(), self.in_one_place(), non_voters].into_iter().flatten()
    }

    fn lost_quorum(&self) -> Option<ExplainedFinding> {
        let cluster_facts = self.cluster_facts;
        let has =
            |barrier| cluster_facts.vitals.values().any(|it| it.barrier.known() == Some(barrier));
        // A node in recovery mode does not run group 0, on purpose.
        let is_paused = self.facts().any(|node| {
            node.schema == Migration::Recovery
                && (node.voters.is_empty() || !node.has(Behavior::RecoveryLeader))
        });
        if let Some(voters) = self.quorum().filter(|it| !it.is_majority() && !is_paused) {
            let joint = if self.reference.joint.is_some() {
                " The voters are changing, so the former and the new voters each need a majority."
            } else {
                ""
            };
            let message = format!(
                "Only {} of {} voters take part in group 0, which is no majority. Schema and \
                 topology cannot change. Reads and writes go on where enough replicas are \
                 up.{joint}",
                voters.up, voters.voters
            );
            let remedy = format!(
                "Bring these voters back: group 0 then works again by itself. Only if they are \
                 permanently lost, run {}. After a recovery they can never return.",
                recovery_guide(self.reference)
            );
            let away = self.those(|it| it.voter && !it.takes_part() && !it.is_in_doubt());
            let finding = about(&away, Code::QuorumLost, &message);
            let finding =
                finding.unwrap_or_else(|| ExplainedFinding::new(Code::QuorumLost, message));
            return Some(finding.remedy(remedy));
        }
        let is_leaderless = |all: &BTreeMap<Uuid, Vitals>| {
            let mut told = all.values().filter_map(|it| it.leader).peekable();
            told.peek().is_some() && told.all(|leader| leader.is_nil())
        };
        let evidence = if has(&Barrier::Passed) {
            return None;
        } else if has(&Barrier::NoQuorum) && !cluster_facts.earlier.is_empty() {
            "a read barrier fails: there is no raft quorum"
        } else if self.is_leaderless() && is_leaderless(&cluster_facts.earlier) {
            "no node knows a leader in either sample"
        } else {
            let message = "No node knows a leader of group 0, so schema and topology cannot \
                           change. Check again in a minute.";
            return self
                .is_leaderless()
                .then(|| ExplainedFinding::new(Code::QuorumLost, message).graded(Grade::Once));
        };
        let message = "A majority of the voters runs, but group 0 does not work. Schema and \
                       topology cannot change.";
        let remedy =
            "Check the network between the voters, and their logs. Do not recover group 0.";
        Some(ExplainedFinding::new(Code::QuorumLost, message).shown_by(evidence).remedy(remedy))
    }

    /// Returns a finding if the cluster spans several places, but needs one of them for its
    /// majority even while all nodes are up.
    fn in_one_place(&self) -> Option<ExplainedFinding> {
        // During a recovery, the voters are not yet where they will be.
        if self.is_quorum_lost()
            || self.members.iter().any(|it| matches!(it.state, State::Outside | State::Excluded))
        {
            return None;
        }
        let finding = |code, noun: &str, place: fn(&Member) -> String| {
            let known = self.those(|it| it.state != State::Joining);
            let places: BTreeSet<_> = known.into_iter().map(place).collect();
            let critical = self.critical(place, |_| true);
            let name = critical.first().filter(|_| places.len() > 1)?;
            let there = self.those(|it| it.voter && place(it) == *name);
            let message = format!(
                "The {noun} {name} has {} of the {} voters. If it fails, group 0 loses its \
                 majority.",
                there.len(),
                self.reference.voters.len()
            );
            let other = if places.len() == 2 { "a third" } else { "another" };
            let has_arbiters = self.facts().all(|it| {
                it.topology == Migration::Raft
                    && it.version.parse().is_ok_and(Release::has_arbiters)
            });
            let data = if has_arbiters {
                "With join_ring: false it stores no data, and only votes."
            } else {
                "It will own tokens: a node that only votes needs 6.2 or 2025.1, and the topology \
                 on Raft."
            };
            let remedy = format!("While all nodes are up, add a node in {other} {noun}. {data}");
            Some(about(&there, code, &message)?.remedy(remedy))
        };
        finding(Code::VotersInOneDataCenter, "data centre", data_center)
            .or_else(|| finding(Code::VotersInOneRack, "rack", rack))
    }
}

/// Returns the command that says how to recover the group 0 of this node.
fn recovery_guide(facts: &Facts) -> &'static str {
    if facts.is_group0_node() {
        "`group0-operator explain QuorumLost --dialect group0`"
    } else {
        "`group0-operator recover`, or for pods `kubectl group0 recover`"
    }
}
