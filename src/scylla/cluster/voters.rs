//! Counts the voters of group 0 that take part, and the failures that they can bear.

use super::{
    liveness::Liveness,
    members::{Member, State},
    view::View,
};
use crate::{plan::quorum::Quorum, scylla::facts::quorum};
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
    pub fn takes_part(&self) -> bool {
        match self.state {
            State::Up | State::Behind | State::Closed => true,
            State::Joining | State::Leaving | State::Restarting | State::Unreadable => {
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

    /// Whether it has shown that itself. Its peers see a frozen or dead node up for another 20 s.
    pub fn is_seen_to_take_part(&self) -> bool {
        self.takes_part() && (self.failure.is_none() || self.state == State::Closed)
    }

    fn may_take_part(&self) -> bool {
        self.takes_part() || self.is_in_doubt()
    }

    /// Whether neither it nor another node says if it takes part.
    pub fn is_in_doubt(&self) -> bool {
        self.failure.is_some()
            && self.liveness == Liveness::Unknown
            && !self.state.is_dead()
            && !self.takes_part()
    }
}

pub(crate) fn data_center(member: &Member) -> String {
    member.data_center.clone()
}

pub(crate) fn rack(member: &Member) -> String {
    format!("{}/{}", member.data_center, member.rack)
}

impl View<'_> {
    pub fn count(&self, is_up: impl Fn(&Member) -> bool) -> Quorum {
        let up: BTreeSet<_> = self.those(is_up).iter().map(|member| member.host_id).collect();
        quorum::count(self.reference, |host| up.contains(&host))
    }

    /// Returns the places without which the members that are up are no majority.
    pub fn critical(
        &self,
        place: fn(&Member) -> String,
        is_up: impl Fn(&Member) -> bool,
    ) -> Vec<String> {
        let mut voters = BTreeMap::<_, BTreeSet<Uuid>>::new();
        for member in self.those(|member| member.voter && is_up(member)) {
            voters.entry(place(member)).or_default().insert(member.host_id);
        }

        voters.retain(|_, hosts| {
            let others = self.count(|member| is_up(member) && !hosts.contains(&member.host_id));
            !others.is_majority()
        });
        voters.into_keys().collect()
    }

    /// Whether most members see this one down.
    pub fn is_cut_off(&self, member: &Member) -> bool {
        member.unseen_by.len() * 2 > self.members.len()
    }

    /// Whether it is seen to take part. A node that answers us may still be cut off from its peers.
    fn is_working(&self, member: &Member) -> bool {
        member.is_seen_to_take_part() && member.state != State::Behind && !self.is_cut_off(member)
    }

    pub fn voters(&self) -> Option<VoterCount> {
        let is_up = |member: &Member| self.is_working(member);
        let quorum = self.count(is_up);
        if quorum.voters == 0 {
            return None;
        }

        let unknown = self.those(|member| member.voter && member.may_take_part() && !is_up(member));
        let critical = |place: fn(&Member) -> String| {
            let places: BTreeSet<_> = self.members.iter().map(place).collect();
            if quorum.is_majority() && places.len() > 1 {
                self.critical(place, is_up)
            } else {
                Vec::new()
            }
        };

        Some(VoterCount {
            up: quorum.up,
            total: quorum.voters,
            unknown: unknown.len(),
            is_lost: self.is_quorum_lost(),
            may_fail: quorum.spare(),
            critical_data_centers: critical(data_center),
            critical_racks: critical(rack),
        })
    }

    /// Returns `None` without a group 0, or if its majority depends on voters of which nothing is known.
    pub fn quorum(&self) -> Option<Quorum> {
        let least = self.count(Member::takes_part);
        (least.is_majority() || self.is_quorum_lost()).then_some(least)
    }

    /// The same for a report, which counts only the voters that were read.
    pub fn read_quorum(&self) -> Option<Quorum> {
        let least = self.count(|member| self.is_working(member));
        (least.is_majority() || self.is_quorum_lost()).then_some(least)
    }

    /// Whether there is no majority even with the voters of which nothing is known.
    pub fn is_quorum_lost(&self) -> bool {
        let most = self.count(Member::may_take_part);
        most.voters > 0 && !most.is_majority()
    }

    /// Whether nodes were asked for the leader, and none knows one.
    pub fn is_leaderless(&self) -> bool {
        let mut told =
            self.cluster_facts.nodes.iter().filter_map(|node| node.api.leader).peekable();
        told.peek().is_some() && told.all(|leader| leader.is_nil())
    }
}
