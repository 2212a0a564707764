//! Findings about the majority of group 0, and about the places of its voters.

use super::{Cluster, about};
use crate::{
    dialect::scylla::{
        health::{
            finding::ExplainedFinding,
            members::{Member, State},
            survey::{Barrier, Vitals},
        },
        readiness::{liveness::Liveness, quorum, recovery_guide},
    },
    model::{
        finding::{
            Code,
            Severity::{Note, Problem, Risk},
        },
        quorum::Quorum,
        text::counted,
    },
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The voters of group 0, and the failures that they can bear.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct VoterCount {
    pub up: usize,
    pub total: usize,
    /// The voters that may or may not take part. They are not among `up`.
    pub unknown: usize,
    /// Whether there is no majority even with these.
    #[serde(skip)]
    pub is_lost: bool,
    /// How many more may fail. `None` unless a majority is certain.
    pub may_fail: Option<usize>,
    /// The data centres whose failure would end the majority. Empty if there is only one.
    pub critical_data_centers: Vec<String>,
    /// The same for racks, as `DATA_CENTRE/RACK`.
    pub critical_racks: Vec<String>,
}

impl Member {
    /// Whether it would answer the leader, as far as anything shows.
    fn takes_part(&self) -> bool {
        match self.state {
            State::Up | State::Behind | State::Unreadable => true,
            State::Joining | State::Leaving | State::Restarting => {
                self.failure.is_none() || self.liveness == Liveness::Alive
            }
            State::Unknown
            | State::Halted
            | State::Outside
            | State::Frozen
            | State::Down
            | State::Excluded => false,
        }
    }

    /// Whether neither it nor another node says if it takes part.
    fn is_in_doubt(&self) -> bool {
        self.failure.is_some()
            && self.liveness == Liveness::Unknown
            && !self.state.is_dead()
            && !self.takes_part()
    }
}

fn data_center(member: &Member) -> String {
    member.data_center.clone()
}

fn rack(member: &Member) -> String {
    format!("{}/{}", member.data_center, member.rack)
}

impl Cluster<'_> {
    fn count(&self, is_up: impl Fn(&Member) -> bool) -> Quorum {
        let up: BTreeSet<_> = self.those(is_up).iter().map(|member| member.host_id).collect();
        quorum::count(self.reference, |host| up.contains(&host))
    }

    /// Returns the places without which the members that are up are no majority.
    fn critical(&self, place: fn(&Member) -> String, is_up: fn(&Member) -> bool) -> Vec<String> {
        let mut voters = BTreeMap::<_, BTreeSet<Uuid>>::new();
        for member in self.those(|it| it.voter && is_up(it)) {
            voters.entry(place(member)).or_default().insert(member.host_id);
        }
        let fails = |hosts: &BTreeSet<Uuid>| {
            !self.count(|it| is_up(it) && !hosts.contains(&it.host_id)).is_majority()
        };
        voters.into_iter().filter(|(_, hosts)| fails(hosts)).map(|(place, _)| place).collect()
    }

    pub(super) fn voters(&self) -> Option<VoterCount> {
        let quorum = self.count(Member::takes_part);
        let critical = |place: fn(&Member) -> String| {
            let places: BTreeSet<_> = self.members.iter().map(place).collect();
            if quorum.is_majority() && places.len() > 1 {
                self.critical(place, Member::takes_part)
            } else {
                Vec::new()
            }
        };
        (quorum.voters > 0).then(|| VoterCount {
            up: quorum.up,
            total: quorum.voters,
            unknown: self.those(|it| it.voter && it.is_in_doubt()).len(),
            is_lost: !self.count(|it| it.takes_part() || it.is_in_doubt()).is_majority(),
            may_fail: quorum.spare(),
            critical_data_centers: critical(data_center),
            critical_racks: critical(rack),
        })
    }

    pub(super) fn of_voters(&self, voters: &VoterCount) -> impl Iterator<Item = ExplainedFinding> {
        let others = self.those(|it| !it.voter && it.state == State::Up);
        let normal = format!(
            "Group 0 has {} without a vote, which is normal: ScyllaDB keeps an odd number of \
             voters, and at most five.",
            counted(others.len(), "member")
        );
        let non_voters = (!others.is_empty() && !self.reference.is_group0_node())
            .then(|| ExplainedFinding::new(Code::NonVoters, Note, normal));
        [self.lost_quorum(voters), self.in_one_place(), non_voters].into_iter().flatten()
    }

    fn lost_quorum(&self, voters: &VoterCount) -> Option<ExplainedFinding> {
        let survey = self.survey;
        let has = |barrier| survey.vitals.values().any(|it| it.barrier.as_ref() == Some(barrier));
        if voters.is_lost {
            let message = format!(
                "Only {} of {} voters take part in group 0, which is no majority. Schema and \
                 topology cannot change. Reads and writes go on where enough replicas are up.",
                voters.up, voters.total
            );
            let remedy = format!(
                "Bring these voters back: group 0 then works again by itself. Only if they are \
                 permanently lost, run `{}`. After a recovery they can never return.",
                recovery_guide(self.reference)
            );
            let away = self.those(|it| it.voter && !it.takes_part() && !it.is_in_doubt());
            let finding = about(&away, Code::QuorumLost, Problem, &message);
            let finding = finding
                .unwrap_or_else(|| ExplainedFinding::new(Code::QuorumLost, Problem, message));
            return Some(finding.remedy(remedy));
        }
        let is_leaderless = |all: &BTreeMap<Uuid, Vitals>| {
            let mut told = all.values().filter_map(|it| it.leader).peekable();
            told.peek().is_some() && told.all(|leader| leader.is_nil())
        };
        let evidence = if has(&Barrier::Passed) || survey.earlier.is_empty() {
            return None;
        } else if has(&Barrier::NoQuorum) {
            "a read barrier fails: there is no raft quorum"
        } else if is_leaderless(&survey.vitals) && is_leaderless(&survey.earlier) {
            "no node knows a leader in either sample"
        } else {
            return None;
        };
        let message = "A majority of the voters runs, but group 0 does not work. Schema and topology \
                       cannot change.";
        let remedy =
            "Check the network between the voters, and their logs. Do not recover group 0.";
        Some(
            ExplainedFinding::new(Code::QuorumLost, Problem, message)
                .shown_by(evidence)
                .remedy(remedy),
        )
    }

    /// Returns a finding if the cluster spans several places, but needs one of them for its
    /// majority even while all nodes are up.
    fn in_one_place(&self) -> Option<ExplainedFinding> {
        let finding = |code, noun: &str, place: fn(&Member) -> String| {
            let known = self.those(|it| it.state != State::Joining);
            let places: BTreeSet<_> = known.into_iter().map(place).collect();
            let critical = self.critical(place, |_| true);
            let name = critical.first().filter(|_| places.len() > 1)?;
            let there = self.those(|it| it.voter && place(it) == *name);
            let message = format!(
                "The {noun} {name} has {} of the {} voters. If it fails, group 0 loses its majority.",
                there.len(),
                self.reference.voters.len()
            );
            let remedy = format!(
                "Add a node in a third {noun}. With join_ring: false it stores no data, and only \
                 votes."
            );
            Some(about(&there, code, Risk, &message)?.remedy(remedy))
        };
        finding(Code::VotersInOneDataCenter, "data centre", data_center)
            .or_else(|| finding(Code::VotersInOneRack, "rack", rack))
    }
}
