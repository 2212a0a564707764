//! Collects the facts that the operator needs for a recovery plan. Examples are the position of
//! this node's last log entry, and the time of the last message from each peer.

use super::{
    super::{Node, local::key},
    Mode,
};
use crate::{
    gossip::HOSTS_MAX,
    ids::{HostId, Incarnation},
    raft::Stored,
    status::{Evidence, Position},
};
use std::{collections::BTreeMap, time::Duration};

/// When this node last received a message directly from each other host.
#[derive(Clone, Debug, Default)]
pub struct LastContact {
    received: BTreeMap<HostId, Duration>,
    /// The highest incarnation of the group in any accepted message.
    incarnation: Incarnation,
}

impl LastContact {
    /// Records the time of a message, even if the message is refused.
    pub fn record(&mut self, host: HostId, at: Duration) {
        if self.received.insert(host, at).is_none() && self.received.len() > HOSTS_MAX {
            let oldest = self.received.iter().min_by_key(|(_, at)| **at).map(|(host, _)| *host);
            oldest.map(|host| self.received.remove(&host));
        }
    }

    /// Records the incarnation of the group that an accepted message contains.
    pub fn record_incarnation(&mut self, incarnation: Incarnation) {
        self.incarnation = self.incarnation.max(incarnation);
    }
}

impl Node {
    /// The highest incarnation of the group that this node knows.
    pub(in crate::node) fn highest_incarnation(&self) -> Incarnation {
        let gossiped = self
            .cluster
            .endpoints()
            .values()
            .map(|endpoint| endpoint.incarnation)
            .max()
            .unwrap_or_default();
        self.local.incarnation().max(gossiped).max(self.recovery.last_contact.incarnation)
    }

    /// Returns the incarnation to use if this node founds a new group 0. The incarnation is a
    /// number that grows with each recovery, so that hosts can find out which group is the newest.
    ///
    /// Another host may have founded a group and been lost before it announced the group. So the
    /// result is higher than every incarnation that this node knows or has reserved, and than the
    /// number of the last recovery plan.
    pub(in crate::node) fn next_incarnation(&self) -> Incarnation {
        let planned = self.recovery.plans.last_number().and_then(|it| u32::try_from(it).ok());
        let reserved = self.local.parsed(key::RESERVED_INCARNATION).ok().flatten();
        let highest = self.highest_incarnation().0.max(planned.max(reserved).unwrap_or_default());
        Incarnation(highest.saturating_add(1))
    }

    /// Leaves the next incarnation to another host that may found a group unnoticed: one that is
    /// being removed, or the `recovery_leader`. Such a host can found a group only while this node
    /// has none.
    pub(in crate::node) fn reserve_incarnation(&mut self) {
        if self.flag().enabled && self.local.get(key::GROUP_ID).is_none() {
            let reserved = self.next_incarnation().to_string();
            self.local.set(&mut self.effects.persist, key::RESERVED_INCARNATION, reserved);
        }
    }

    /// The last entry of the log, or the start of the log if it is empty.
    pub(super) fn last_position(&self) -> Position {
        match (&self.group0.raft, &self.recovery.dormant) {
            (Some((_, group)), _) => {
                let status = group.status();
                Position { term: status.last_term, index: status.last_index }
            }
            (None, Some((_, stored))) => end_of(stored),
            (None, None) => Position::default(),
        }
    }

    fn commit_index(&self) -> u64 {
        let running = self.group0.raft.as_ref().map(|(_, group)| group.status().commit);
        running
            .or_else(|| self.recovery.dormant.as_ref().map(|(_, stored)| stored.hard.commit))
            .unwrap_or_default()
    }

    /// The evidence of this node.
    pub(in crate::node) fn evidence(&self) -> Evidence {
        Evidence {
            group: self.local.group().ok().flatten(),
            incarnation: self.highest_incarnation(),
            last: self.last_position(),
            commit: self.commit_index(),
            in_recovery: self.recovery.mode == Mode::Yes,
            recovery_stored: self.is_recovery_stored(),
            heard: self
                .recovery
                .last_contact
                .received
                .iter()
                .map(|(host, at)| (*host, self.now.elapsed.saturating_sub(*at)))
                .collect(),
            removed: self.local.removed().clone(),
            plan: self.recovery.plans.stored(),
            forward_only: self.recovery.plans.is_forward_only(),
        }
    }
}

fn end_of(stored: &Stored) -> Position {
    let start = Position { term: stored.snapshot.term, index: stored.snapshot.index };
    stored.entries.last().map_or(start, |entry| Position { term: entry.term, index: entry.index })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_host_with_the_oldest_contact_is_dropped_first() {
        let mut contact = LastContact::default();
        for number in 0..=HOSTS_MAX {
            let number = u32::try_from(number).expect("few");
            contact.record(
                HostId(uuid::Uuid::from_u128(number.into())),
                Duration::from_secs(1) * number,
            );
        }
        assert_eq!(contact.received.len(), HOSTS_MAX);
        assert!(!contact.received.values().any(Duration::is_zero));
    }
}
