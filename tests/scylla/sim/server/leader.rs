//! Simulates what the servers of 2026.1 do in a recovery with `recovery_leader`. Each kind of harm
//! was seen on a real server.

use super::{Cluster, FORMER, Host, Millis, Process, Role, SECOND};
use group0_operator::testing::scylla::{
    facts::placement::{Placement, Range, TabletTable},
    recovery::{losses::Replication, survivors::Details},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    mem::{replace, take},
    sync::Arc,
};
use uuid::Uuid;

/// The setting that names the leader.
pub const KEY: &str = "recovery_leader";
const STATE: &str = "group0_upgrade_state";
/// The number of tablets of the only table.
pub const TABLETS: usize = 8;
/// The time without a change after which the operator's client calls a log at rest.
const AT_REST: Millis = 10_000;

/// Returns an id that contains this time.
pub const fn time_id(time: u32) -> Uuid {
    Uuid::from_fields(time, 0, 0x11f0, &[0x80; 8])
}

/// Returns the last token of the tablet with this number, of [`TABLETS`].
pub fn last_token(number: usize) -> i64 {
    i64::MAX.wrapping_add((i64::try_from(number).unwrap() + 1).wrapping_mul(1 << 61))
}

/// A node's log of the former group 0.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Log {
    /// The entries that the node has stored, and those that it has applied.
    pub committed: u32,
    pub applied: u32,
    /// The time that it needs to apply one entry, and when it last did.
    pub pace: Millis,
    pub applied_at: Millis,
    pub is_deleted: bool,
}

impl Log {
    /// Returns the id of the last applied entry.
    pub const fn history(&self) -> Uuid {
        time_id(self.applied)
    }
}

/// The group 0 that a leader has founded.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Founded {
    pub id: Uuid,
    founder: usize,
    /// The entries of the former group that the founder had applied.
    base: u32,
}

impl Host {
    pub fn has_interrupted_join(&self) -> bool {
        self.local.get(STATE).is_some_and(|state| state == "synchronize")
    }
}

impl Cluster {
    /// Lets the nodes start, apply entries and rebuild. A node that cannot start yet tries again.
    pub(super) fn continue_with_leader(&mut self, now: Millis) {
        for of in 0..self.hosts.len() {
            let host = &mut self.hosts[of];
            let log = &mut host.log;
            if host.ended.is_some() || now < host.process.normal_at {
                continue;
            }
            if host.role == Role::Empty {
                self.join_as_replacement(of, now);
            } else if host.role == Role::Waiting {
                self.follow_leader(of, now);
            } else if let Some(lost) = host.replaces {
                self.rebuild(of, lost, now);
            } else if log.applied < log.committed && now - log.applied_at >= log.pace {
                (log.applied, log.applied_at) = (log.applied + 1, now);
            }
        }
    }

    /// Moves the replicas of a replaced host. Its successor serves only when all have a new place.
    fn rebuild(&mut self, of: usize, lost: Uuid, now: Millis) {
        let own = self.hosts[of].id;
        let others = self.members().map(|(_, host)| host).filter(|host| host.ended.is_none());
        let takers: Vec<_> = [own].into_iter().chain(others.map(|host| host.id)).collect();

        // One tablet without a new place ends the whole plan of the balancer.
        let is_blocked = self.tablets.iter().any(|replicas| {
            replicas.contains(&lost) && takers.iter().all(|host| replicas.contains(host))
        });

        for replicas in self.tablets.iter_mut().filter(|_| !is_blocked) {
            let taker = takers.iter().find(|host| !replicas.contains(host));
            if let Some((replica, taker)) = replicas.iter_mut().find(|it| **it == lost).zip(taker) {
                *replica = *taker;
            }
        }

        let host = &mut self.hosts[of];
        if self.tablets.iter().flatten().any(|replica| *replica == lost) {
            host.process.normal_at = now + 10 * SECOND;
        } else {
            host.replaces = None;
        }
    }

    /// Whether this replacement has work left that needs no further node.
    pub fn rebuilds(&self, host: &Host) -> bool {
        let Some(lost) = host.replaces else { return false };
        let mut open = self.tablets.iter().filter(|replicas| replicas.contains(&lost));

        open.all(|replicas| !replicas.contains(&host.id))
    }

    fn follow_leader(&mut self, of: usize, now: Millis) {
        let Some(leader) = self.hosts[of].key_in_file else {
            return self
                .harm
                .push(format!("node {of} has neither a group nor the key, and never starts"));
        };
        let (id, applied) = (self.hosts[of].id, self.hosts[of].log.applied);
        if leader == id {
            if self.founded.is_some_and(|it| self.new_groups[&it.id].contains(&id)) {
                self.harm.push("the leader has founded a third group".into());
            }
            let id = time_id(u32::try_from(now).unwrap() + 2);
            self.founded = Some(Founded { id, founder: of, base: applied });
        }
        let Some(group) = self.founded.filter(|it| self.hosts[it.founder].id == leader) else {
            return self.harm.push(format!("node {of} has started before the leader"));
        };
        if leader == id || self.hosts[group.founder].is_normal(now) {
            if applied > group.base {
                self.harm.push(format!("node {of} is ahead of the leader: the schema splits"));
            }
            self.hosts[of].key = Some(leader);
            self.join(of, group, now);
            if self.crashing_in_join.remove(&of) {
                self.hosts[of].local.insert(STATE.into(), "synchronize".into());
                self.restart(of, false, 5 * SECOND, now);
            }
        }
    }

    /// Makes a node a member of the new group, which serves clients from this time on.
    fn join(&mut self, of: usize, group: Founded, normal_at: Millis) {
        let host = &mut self.hosts[of];
        self.new_groups.entry(group.id).or_default().insert(host.id);
        host.local.insert("raft_group0_id".into(), group.id.to_string());
        (host.role, host.process.normal_at) = (Role::Member(group.id), normal_at);
        let applied = host.log.applied.max(group.base);
        host.log = Log { committed: applied, applied, applied_at: normal_at, ..host.log };
    }

    /// Gives a pod an empty disk. Its former host stays a member, without a pod.
    pub fn empty_disk(&mut self, of: usize, takes: Millis, now: Millis) {
        self.stop(of, false, now);
        let empty = Host {
            id: Uuid::from_u128(self.hosts[of].id.as_u128() + 0x100),
            process: Process { since: now, normal_at: now + takes },
            role: Role::Empty,
            log: Log { is_deleted: true, ..Log::default() },
            ..Host::member(of)
        };
        let former = replace(&mut self.hosts[of], empty);
        self.hosts.push(Host { has_pod: false, ..former });
    }

    fn join_as_replacement(&mut self, of: usize, now: Millis) {
        let lost = self.settings.get("replace_node_first_boot").copied();
        let lost = lost.filter(|lost| self.members().any(|(_, it)| it.id == *lost));
        let Some((group, lost)) = self.founded.zip(lost) else {
            return self.harm.push(format!("the empty node {of} replaces no member"));
        };
        let is_required = |host: &Host| host.id != lost && !self.excluded.contains(&host.id);
        if !self.synchronizing.is_empty() {
            self.harm.push(format!("the new node {of} meets a member that refuses changes"));
        } else if self.settings.contains_key(KEY) {
            self.harm.push(format!("the new node {of} has recovery_leader, and ends"));
        } else if self.members().any(|(_, it)| is_required(it) && it.ended.is_some()) {
            self.harm.push(format!("the new node {of} is rejected: required nodes are dead"));
        } else {
            self.removed.insert(lost);
            self.hosts[of].replaces = Some(lost);
            if take(&mut self.lacks_replica) {
                let own = self.hosts[of].id;
                let short = self.tablets.iter_mut().filter(|replicas| replicas.len() < 3);
                short.for_each(|replicas| replicas.push(own));
            }
            self.join(of, group, now + self.rebuild_takes);
        }
    }

    /// Returns what the operator's client reads from a node for a recovery.
    pub fn details(&self, of: usize, now: Millis) -> Details {
        let (host, log) = (&self.hosts[of], &self.hosts[of].log);
        let copies = [("dc1".into(), self.tablets[0].len().to_string())].into();
        let keyspaces = BTreeMap::from([("shop".into(), Replication::read(&copies))]);
        let history = Some(log.history());
        let range = |(number, hosts): (usize, &Vec<_>)| Range {
            last: last_token(number),
            replicas: hosts.clone(),
        };
        let tablets = self.tablets.iter().enumerate().map(range).collect();
        let table = TabletTable {
            keyspace: "shop".into(),
            name: "rows".into(),
            tablets,
            ..TabletTable::default()
        };
        let placement = Placement {
            history,
            keyspaces: keyspaces.clone(),
            tables: vec![table],
            ..Placement::default()
        };
        let logs = (!log.is_deleted).then_some(FORMER).into_iter().chain(host.group());
        Details {
            keyspaces,
            has_tablets: true,
            committed: logs.map(|group| (group, log.committed.into())).collect(),
            history,
            is_at_rest: Some(now - log.applied_at >= AT_REST),
            placement: Some(Arc::new(placement)),
            ..Details::default()
        }
    }
}
