//! The procedure with the setting `recovery_leader`, and how far it has come. The answers of the
//! survivors show that, so the plan can be made anew at any point.
//!
//! [`choices`] decides the fate of each lost host. [`steps`] and [`refill`] list what is left, and
//! [`objections`] say when a recovery that has begun must wait. A lost [`minority`] needs only the refill.

mod audit_writes;
pub(crate) mod choices;
pub(crate) mod give_up;
mod load;
mod minority;
mod objections;
mod refill;
pub(super) mod stall;
mod steps;
pub(super) mod version_upgrade;

use super::{
    Situation,
    refusal::RecoveryReason,
    survivors::{RecoveryStage, Survivor},
};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::liveness::{Liveness, Views},
        facts::{node::Migration, quorum::created},
        release::Behavior,
    },
    stored::{journal::RecoveryState, request::Target},
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The advice for a survivor that only this program misses.
const NOT_SEEN_DOWN: &str = "The recovery needs this survivor, which does not answer here. The \
                             others do not see it down, so it is not lost. If that lasts, check \
                             its load, its log and the network path to it.";

/// Returns the survivor that must lead: the one with the highest commit index and the newest
/// history. `None` if no survivor has both, because a node is still applying its log.
pub(super) fn choose<'a>(survivors: &'a [Survivor<'a>]) -> Option<&'a Survivor<'a>> {
    let history = |node: &Survivor<'_>| node.details.history.and_then(created);
    let index = |node: &Survivor<'_>| node.details.committed.get(&node.facts.group?).copied();
    let is_named = |node: &Survivor<'_>| {
        survivors.iter().any(|other| other.facts.recovery_leader == Some(node.facts.host_id))
    };

    let best =
        survivors.iter().rev().max_by_key(|node| (index(node), history(node), is_named(node)))?;
    survivors.iter().all(|other| history(other) <= history(best)).then_some(best)
}

/// Fails while the leader of the recovery that is under way does not answer. The other nodes would
/// give a wrong picture of the recovery.
pub(super) fn is_present(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
) -> Result<(), Vec<RecoveryReason>> {
    let Some(led) = situation.begun.as_ref().and_then(|begun| begun.led.as_ref()) else {
        return Ok(());
    };
    let leader = led.leader.0;
    if situation.lost.contains(&leader) || find(survivors, leader).is_some() {
        return Ok(());
    }

    let node = situation.nodes.iter().find(|node| node.host_id == Some(leader));
    let name = node.map_or_else(|| leader.to_string(), |node| node.name.clone());
    let message = match Views::of(survivors.iter().map(|node| node.facts)).liveness(leader) {
        Liveness::Dead => {
            "The leader of the recovery is down. Start it, or wait until it has started. If it is \
             lost, too, declare that."
        }
        Liveness::Alive | Liveness::Unknown => NOT_SEEN_DOWN,
    };
    Err(vec![RecoveryReason::new(RefusalCode::SurvivorStarting, vec![name], message)])
}

fn find<'a>(survivors: &'a [Survivor<'a>], host: Uuid) -> Option<&'a Survivor<'a>> {
    survivors.iter().find(|node| node.facts.host_id == host)
}

/// A recovery, before its first write or after it.
pub(super) struct LeaderRecovery<'a> {
    situation: &'a Situation<'a>,
    survivors: &'a [Survivor<'a>],
    leader: &'a Survivor<'a>,
    /// The former group 0. Nil if no survivor has a trace of it left.
    former: Uuid,
    /// The release with which the survivors rejoin, unless each keeps its own.
    new_release: Option<Target>,
    /// Whether the majority lives. The former group then stays, and the leader only takes the requests.
    keeps_group: bool,
}

/// A member that is not lost, but does not answer.
struct UnresponsiveMember {
    host: Uuid,
    /// Its address, or else its id.
    name: String,
}

impl<'a> LeaderRecovery<'a> {
    /// Returns the recovery that would begin now.
    pub fn new(
        situation: &'a Situation<'a>,
        survivors: &'a [Survivor<'a>],
        new_release: Option<Target>,
    ) -> Option<Self> {
        let leader = choose(survivors)?;
        Some(Self {
            situation,
            survivors,
            leader,
            former: leader.facts.group?,
            new_release,
            keeps_group: false,
        })
    }

    /// Returns the recovery in which a survivor has forgotten the former group 0, if there is one.
    pub fn begun(
        situation: &'a Situation<'a>,
        survivors: &'a [Survivor<'a>],
        new_release: Option<Target>,
    ) -> Option<Self> {
        if let Some(begun) = &situation.begun
            && let Some(led) = &begun.led
            && !situation.lost.contains(&led.leader.0)
        {
            let leader = find(survivors, led.leader.0)?;
            let former = begun.group.0;

            let has_left = survivors.iter().any(|node| node.facts.group != Some(former));
            return has_left.then_some(Self {
                situation,
                survivors,
                leader,
                former,
                new_release,
                keeps_group: false,
            });
        }

        Self::without_journal(situation, survivors, new_release)
    }

    /// Finds such a recovery in the answers alone.
    fn without_journal(
        situation: &'a Situation<'a>,
        survivors: &'a [Survivor<'a>],
        new_release: Option<Target>,
    ) -> Option<Self> {
        let is_on_raft = |node: &Survivor<'_>| {
            node.facts.stored_topology == Migration::Raft
                && (node.facts.schema == Migration::Raft || node.facts.has_interrupted_join())
        };
        let knows_leader = new_release.is_some()
            || survivors.iter().any(|node| node.facts.has(Behavior::RecoveryLeader));
        if situation.lost.is_empty() || !knows_leader || !survivors.iter().all(is_on_raft) {
            return None;
        }

        let (joined, behind): (Vec<&Survivor<'_>>, Vec<&Survivor<'_>>) =
            survivors.iter().partition(|node| node.reached == RecoveryStage::Joined);
        if joined.is_empty() && survivors.iter().all(|node| node.facts.group.is_some()) {
            return None;
        }

        // A survivor stores the id of the new group before it learns the members.
        let present = joined.first().and_then(|node| node.facts.group);
        let stored =
            behind.iter().filter_map(|node| node.facts.group).find(|group| Some(*group) != present);
        let former = stored.or_else(|| former_log(survivors, present));

        // A process shows the setting only once it has read its file again.
        let named = survivors.iter().find_map(|node| find(survivors, node.facts.recovery_leader?));
        let position = |node: &&Survivor<'_>| {
            let index = former.and_then(|former| node.details.committed.get(&former)).copied();
            (index, node.details.history.and_then(created), node.facts.group.is_none())
        };
        let furthest =
            survivors.iter().rev().max_by_key(position).filter(|node| node.facts.group.is_none());
        let leader = named.or(joined.first().copied()).or(furthest)?;

        let is_unfinished = named.is_some()
            || former.is_some()
            || !leader.facts.in_topology.is_disjoint(&situation.lost);
        is_unfinished.then(|| Self {
            situation,
            survivors,
            leader,
            former: former.unwrap_or_default(),
            new_release,
            keeps_group: false,
        })
    }

    fn journal(&self) -> Option<&'a RecoveryState> {
        self.situation.begun.as_ref()
    }

    /// Returns the new group 0, once the leader has founded it, or else the one that stays.
    fn new_group(&self) -> Option<Uuid> {
        self.leader.facts.group.filter(|group| self.keeps_group || *group != self.former)
    }

    fn is_member(&self, host: Uuid) -> bool {
        self.leader.facts.has_member(host)
    }

    /// Returns the lost hosts that have not left yet.
    fn lost_members(&self) -> BTreeSet<Uuid> {
        self.situation.lost.iter().copied().filter(|host| self.is_member(*host)).collect()
    }

    /// Whether the cluster can mark a host as permanently down.
    fn can_exclude(&self) -> bool {
        self.leader_has(Behavior::ExcludeNode) && !self.leader.facts.is_on_gossip()
    }

    fn has_joined(&self, node: &Survivor<'_>) -> bool {
        self.new_group().is_some()
            && node.facts.group == self.new_group()
            && self.leader.facts.has_in_group(node.facts.host_id)
    }

    fn unresponsive(&self) -> Vec<UnresponsiveMember> {
        let mut unresponsive = Vec::new();

        for member in &self.leader.facts.members {
            if let Some(host) = member.host_id
                && !self.situation.lost.contains(&host)
                && find(self.survivors, host).is_none()
            {
                let name = if member.peer.is_unspecified() {
                    host.to_string()
                } else {
                    member.peer.to_string()
                };
                unresponsive.push(UnresponsiveMember { host, name });
            }
        }

        unresponsive
    }
}

/// Returns the group whose log the survivors keep beside that of their present one, if there is
/// exactly one, and it is older.
fn former_log(survivors: &[Survivor<'_>], present: Option<Uuid>) -> Option<Uuid> {
    let logs = survivors.iter().flat_map(|node| node.details.committed.keys().copied());
    let others: BTreeSet<_> = logs.filter(|group| Some(*group) != present).collect();

    let is_older = |group: &Uuid| present.is_none_or(|present| created(*group) < created(present));
    others.first().copied().filter(|group| others.len() == 1 && is_older(group))
}
