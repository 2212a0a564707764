//! Purges the deletions that dropped tables, columns and keyspaces leave in the schema.
//!
//! A deletion keeps the dropped rows of another node from coming back in a merge. So a node purges
//! a deletion only after every member has reported a schema without those rows. A member that is
//! down, joining or in recovery stops all purges.
//!
//! After the upgrade, a purge does not change the schema version, and each node purges by itself.
//! Before the upgrade, the version is a digest that includes the deletions. All nodes therefore
//! purge the same deletions, and each follows as soon as it sees the new version on another node.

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

/// The time between two checks. After the upgrade, two checks in a row must succeed. In between,
/// calls with old rows end, and the members make their applied state durable.
const PERIOD: Duration = Duration::from_secs(30);

/// After the upgrade, a node purges this many deletions at once and then pauses, so that a purge
/// delays no heartbeat of Raft.
const AT_ONCE: usize = 2_000;
const PAUSE: Duration = Duration::from_millis(20);

const DAY_MICROS: i64 = 24 * 3_600 * 1_000_000;

/// The number of whole days that a deletion stays before the upgrade. This is the
/// `gc_grace_seconds` of the schema tables in Cassandra and ScyllaDB.
const GRACE_DAYS: i64 = 7;

/// The progress of purges.
#[derive(Debug, Default)]
pub struct Purge {
    candidate: Option<Candidate>,
    /// Deletions that every member has applied, and that this node is purging.
    confirmed: Vec<(RowKey, Micros)>,
    /// Before the upgrade: a cutoff, and the digest of the deletions before it. May be outdated.
    expired: Option<(Micros, u128)>,
    /// The cutoff of the last purge before the upgrade. A node of release 0.1.0 does not follow, so
    /// this node pulls the deletions again. It then starts no purge until the next day.
    last_cutoff: Option<Micros>,
}

/// An earlier schema of this node, whose deletions it purges once all members have reached it.
#[derive(Debug)]
struct Candidate {
    schema: Schema,
    state: TimeUuid,
    /// The processes of all members, if they had reached `state` at the last check.
    reached_by: Option<BTreeMap<HostId, Generation>>,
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
            if reached_by.is_some() && reached_by == candidate.reached_by {
                self.purge.confirmed =
                    candidate.schema.deletions_before(Micros(i64::MAX)).collect();
            } else if reached_by.is_some() {
                self.purge.candidate = Some(Candidate { reached_by, ..candidate });
            }
        }
        let next =
            self.purge.confirmed.split_off(self.purge.confirmed.len().saturating_sub(AT_ONCE));
        self.purge_deletions(next);
        if self.purge.confirmed.is_empty() && self.purge.candidate.is_none() {
            self.purge.confirmed.shrink_to_fit();
            let state = self.history.last().filter(|_| !self.schema.rows().deletions.is_empty());
            self.purge.candidate = state.map(|state| Candidate {
                schema: self.schema.clone(),
                state,
                reached_by: self.all_at(state),
            });
        }
    }

    /// The processes of all other members, if each has completed the upgrade in this group and has
    /// applied the log up to `state`.
    fn all_at(&self, state: TimeUuid) -> Option<BTreeMap<HostId, Generation>> {
        let (members, group) = (self.all_members()?, self.group0.with_member(self.host)?);
        let mut versions: BTreeSet<Uuid> = members.iter().map(|it| it.schema_version).collect();
        versions.retain(|version| !self.history.is_ahead(*version));
        for row in self.history.rows().rev() {
            versions.remove(&row.state.0);
            if row.state == state || versions.is_empty() {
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
        if !expired.is_empty() && self.all_members().is_some_and(agree) {
            self.purge.last_cutoff = Some(cutoff);
            self.purge_deletions(expired.deletions);
            for host in self.cluster.hosts().clone() {
                self.compare_later(host);
            }
        }
    }
}
