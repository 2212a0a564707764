//! Purges deletions: the tombstones that remain in the schema after a table, column or keyspace is
//! dropped.
//!
//! A deletion prevents a merge from restoring dropped rows that another node still has. So a node
//! purges a deletion only after every member has reported a schema without those rows. No node
//! purges while any member is down, joining or in recovery.
//!
//! Before it purges, a node stores its purge horizon. The horizon replaces the purged deletions in
//! one respect: it reveals a host that returns to older data (see [`super::rollback`]).
//!
//! After the upgrade, a purge does not change the schema version, and each node purges by itself.
//! Before the upgrade, the version is a digest that includes the deletions. All nodes must
//! therefore purge the same deletions. So if a peer's schema version shows that the peer has
//! purged, this node does the same purge at once.

use super::{Node, Timer};
use crate::{
    gossip::{Endpoint, RingStatus},
    ids::{Generation, HostId, Micros, TimeUuid},
    schema::{RowKey, Rows, Schema},
    upgrade::UpgradeState,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use uuid::Uuid;

/// The interval between checks for deletions that can be purged. After the upgrade, a purge needs
/// two successful checks in a row, so it waits at least this long. The wait has two purposes:
/// - Calls between nodes can finish. They may still carry the dropped rows.
/// - The members can store the changes that they have applied.
const PERIOD: Duration = Duration::from_secs(30);

/// After the upgrade, a node purges this many deletions in one batch and then pauses, so that a
/// purge does not delay Raft heartbeats.
const AT_ONCE: usize = 2_000;
const PAUSE: Duration = Duration::from_millis(20);

const DAY_MICROS: i64 = 24 * 3_600 * 1_000_000;

/// In a cluster that is not upgraded yet, a deletion is kept for this many whole days. This equals
/// the `gc_grace_seconds` of the schema tables in Cassandra and ScyllaDB.
const GRACE_DAYS: i64 = 7;

/// The progress of purges.
#[derive(Debug, Default)]
pub struct Purge {
    candidate: Option<Candidate>,
    /// Deletions that every member has applied, and that this node is purging.
    confirmed: Vec<(RowKey, Micros)>,
    /// Before the upgrade: a cutoff, and the digest of the deletions before it. May be outdated.
    expired: Option<(Micros, u128)>,
    /// The cutoff time of the last purge: deletions older than this were purged. Used only before
    /// the upgrade, to limit the node to one purge per cutoff (the cutoff advances daily).
    ///
    /// This node pulls the purged deletions back from peers that do not follow. Without the limit, it
    /// would purge them again and again.
    last_cutoff: Option<Micros>,
}

/// An earlier schema of this node, whose deletions it purges once all members have reached it.
#[derive(Debug)]
struct Candidate {
    schema: Schema,
    state: TimeUuid,
    /// The processes of all members, if they had reached `state` at the last check.
    reached_by: Option<BTreeMap<HostId, Generation>>,
    /// The schema versions of all members at the last check. This node must have reached them, too.
    /// Otherwise its horizon could pass old rows that a member has submitted to the log.
    versions: Vec<Uuid>,
}

impl Node {
    /// Purges the deletions that are due, and sets the timer for the next check.
    pub(super) fn check_purge(&mut self) {
        if self.upgrade_state() == UpgradeState::PostRaft {
            self.purge_applied();
        } else if self.purge.last_cutoff != Some(self.cutoff()) {
            self.purge_expired();
        }
        let is_purging =
            !self.purge.confirmed.is_empty() && self.upgrade_state() == UpgradeState::PostRaft;
        self.timers.set(Timer::Purge, self.now.elapsed + if is_purging { PAUSE } else { PERIOD });
    }

    /// The endpoints of all other members. `None` unless all of them are up and in the ring.
    fn all_members(&self) -> Option<Vec<&Endpoint>> {
        let mut hosts = &self.cluster.members() | self.cluster.hosts();
        hosts.extend(self.group0.configuration().iter().flat_map(|it| it.members()));
        hosts.remove(&self.host);
        let endpoints = hosts.into_iter().map(|host| {
            let endpoint = self.cluster.endpoints().get(&host)?;
            (self.cluster.is_up(host) && endpoint.status == RingStatus::Normal).then_some(endpoint)
        });
        self.boot.is_completed().then(|| endpoints.collect())?
    }

    fn purge_deletions(&mut self, deletions: impl IntoIterator<Item = (RowKey, Micros)>) {
        let purged = self.schema.purge(deletions);
        self.effects.persist.writes.extend(self.schema.writes(&purged));
    }

    // After the upgrade.

    fn purge_applied(&mut self) {
        if self.purge.confirmed.is_empty()
            && let Some(candidate) = self.purge.candidate.take()
        {
            let reached_by = self.all_at(candidate.state);
            let is_behind = candidate.versions.iter().any(|it| self.history.is_ahead(*it));
            if reached_by.is_some() && reached_by == candidate.reached_by && !is_behind {
                let horizon = candidate.schema.newest();
                self.local.raise_purge_horizon(&mut self.effects.persist, horizon);
                self.purge.confirmed =
                    candidate.schema.deletions_before(Micros(i64::MAX)).collect();
            } else if reached_by.is_some() {
                self.purge.candidate =
                    Some(Candidate { reached_by, versions: self.member_versions(), ..candidate });
            }
        }
        let next =
            self.purge.confirmed.split_off(self.purge.confirmed.len().saturating_sub(AT_ONCE));
        self.purge_deletions(next);
        if self.purge.confirmed.is_empty() && self.purge.candidate.is_none() {
            self.purge.confirmed.shrink_to_fit();
            // A former release may have purged without storing a horizon.
            let is_due =
                !self.schema.rows().deletions.is_empty() || self.local.purge_horizon().is_none();
            let state = self.history.last().filter(|_| is_due);
            self.purge.candidate = state.map(|state| Candidate {
                schema: self.schema.clone(),
                state,
                reached_by: self.all_at(state),
                versions: self.member_versions(),
            });
        }
    }

    fn member_versions(&self) -> Vec<Uuid> {
        self.all_members().into_iter().flatten().map(|it| it.schema_version).collect()
    }

    /// Returns the gossip generation of every other member. Returns `None` unless all of them have
    /// completed the upgrade in this group and have applied the command with the given state id.
    fn all_at(&self, state: TimeUuid) -> Option<BTreeMap<HostId, Generation>> {
        let (members, group) = (self.all_members()?, self.group0.with_member(self.host)?);
        let mut versions: BTreeSet<Uuid> = members.iter().map(|it| it.schema_version).collect();
        versions.retain(|version| !self.history.is_ahead(*version));
        for applied in self.history.states().rev() {
            versions.remove(&applied.0);
            if applied == state || versions.is_empty() {
                break;
            }
        }
        (versions.is_empty() && members.iter().all(|it| it.is_final && it.group == Some(group)))
            .then(|| members.iter().map(|it| (it.host, it.generation)).collect())
    }

    // Before the upgrade.

    /// Deletions before this time have expired. It moves once a day, so that all nodes agree on it.
    const fn cutoff(&self) -> Micros {
        Micros((self.now.wall.0 / DAY_MICROS - GRACE_DAYS) * DAY_MICROS)
    }

    /// Purges the expired deletions if another node with this schema version has done so.
    pub(super) fn follow_purge(&mut self, version: Uuid) {
        let known = self.purge.expired.filter(|(cutoff, _)| *cutoff == self.cutoff());
        if known
            .is_none_or(|(_, digest)| digest != 0 && version == self.schema.version_without(digest))
        {
            self.purge_expired();
        }
    }

    /// Purges the expired deletions if every member has this schema, with or without them.
    fn purge_expired(&mut self) {
        if self.upgrade_state() != UpgradeState::PreRaft || self.flag().enabled {
            return;
        }
        let cutoff = self.cutoff();
        let expired =
            Rows { deletions: self.schema.deletions_before(cutoff).collect(), ..Rows::default() };
        let digest = expired.digest();
        self.purge.expired = Some((cutoff, digest));
        let versions = [self.schema.version(), self.schema.version_without(digest)];
        let agree =
            |all: Vec<&Endpoint>| all.iter().all(|it| versions.contains(&it.schema_version));
        let is_due = !expired.is_empty() || self.local.purge_horizon().is_none();
        if !is_due || !self.all_members().is_some_and(agree) {
            return;
        }
        let horizon = self.schema.newest().map(|newest| newest.min(cutoff));
        self.local.raise_purge_horizon(&mut self.effects.persist, horizon);
        if !expired.is_empty() {
            self.purge.last_cutoff = Some(cutoff);
            self.purge_deletions(expired.deletions);
            for host in self.cluster.hosts().clone() {
                self.compare_later(host);
            }
        }
    }
}
