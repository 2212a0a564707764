//! Judges each request to stop nodes, and delivers it.

use super::{Happening, Trap, Upgrade};
use crate::sim::{
    server::{Family, Millis, SECOND, Topology},
    world::World,
};
use std::collections::BTreeMap;
use uuid::Uuid;

impl World<Upgrade> {
    pub(super) fn precondition(&self, of: usize) -> String {
        let host = &self.cluster.hosts[of];
        if self.story.is_in_pods {
            self.api.pod(of).uid
        } else {
            format!("{} {:?} {:?}", host.process.since, host.ended, host.machine.file)
        }
    }

    pub(super) fn process_token(&self, of: usize) -> String {
        format!("any {}", self.api.pod(of).uid)
    }

    pub(super) fn cycle(&mut self, of: usize, is_orderly: bool) {
        let takes = self.dice.signed(3..10) * SECOND + if is_orderly { 0 } else { 30 * SECOND };
        let lags: &[Millis] = if self.story.is_rough { &[0, 0, 15 * SECOND] } else { &[0] };
        let machine = &mut self.cluster.hosts[of].machine;
        (machine.seen_after, machine.level_after) = (self.dice.pick(lags), self.dice.pick(lags));
        self.cluster.cycle(of, is_orderly, takes, self.now);
        let file = self.cluster.hosts[of].machine.file.clone();
        self.write_file(of, &file);
        if self.story.leader == of {
            self.story.leader = (of + 1) % 3;
        }
    }

    pub(super) fn arrive(&mut self, of: usize, precondition: &str, installs: Option<Family>) {
        if precondition != self.precondition(of) && precondition != self.process_token(of) {
            return self.arm([(Trap::RequestLate, true)]);
        }
        let machine = &mut self.cluster.hosts[of].machine;
        machine.installed = installs.or(machine.installed);
        machine.is_broken = false;
        if self.story.broken.take_if(|it| *it == of).is_some() {
            machine.is_broken = true;
            self.story.excuses += 1;
            self.arm([(Trap::NoReturn, true)]);
        }
        self.story.stopped.push(of);
        self.api.delete_pod(of);
        self.cycle(of, true);
    }

    /// Whether a node serves, and each serving node but these sees it up.
    fn is_up(&self, of: usize, without: &BTreeMap<usize, Millis>) -> bool {
        let (cluster, now) = (&self.cluster, self.now);
        cluster.hosts[of].is_normal(now)
            && cluster.members().all(|(by, it)| {
                !it.is_normal(now) || without.contains_key(&by) || cluster.is_seen_up(by, of, now)
            })
    }

    /// Notes which stopped nodes this reading shows back.
    pub(super) fn note_returns(&mut self) {
        self.story.readings += 1;
        assert!(
            self.story.readings < 3_000,
            "the run does not end: {:#} {:?}",
            self.story.journal,
            self.api.object.status
        );
        let mut open = std::mem::take(&mut self.story.open);
        open.retain(|of, since| {
            let host = &self.cluster.hosts[*of];
            host.process.since == *since
                || !self.is_up(*of, &BTreeMap::new())
                || !host.is_level(self.now)
        });
        self.story.open = open;
    }

    /// Sends requests to stop, each with its precondition. They are harm if the last reading has spoken against them.
    pub(super) fn request(&mut self, batch: &BTreeMap<usize, String>, installs: Option<Family>) {
        let is_forced = batch.values().all(|it| it.starts_with("any"));
        if is_forced {
            self.story.open.retain(|of, _| !batch.contains_key(of));
        }
        let is_new = self.story.open.is_empty();
        // A node that is down need not wait for another one.
        let serves = |of: &usize| self.cluster.hosts[*of].is_normal(self.now);
        let is_early =
            !is_new && batch.keys().any(|of| !self.story.open.contains_key(of) && serves(of));
        self.story.open.extend(batch.keys().map(|it| (*it, self.cluster.hosts[*it].process.since)));
        let (cluster, story) = (&self.cluster, &self.story);
        let number = |id: &Uuid| cluster.hosts.iter().position(|it| it.id == *id).unwrap();
        let voters = cluster.members().filter(|it| it.1.votes()).map(|it| it.1.id).collect();
        let touched = cluster
            .tablets
            .iter()
            .filter(|all| all.iter().any(|it| batch.contains_key(&number(it))));
        let ends_quorum = touched.chain([&voters]).any(|all| {
            all.iter()
                .map(number)
                .filter(|it| !story.open.contains_key(it) && self.is_up(*it, &story.open))
                .count()
                * 2
                <= all.len()
        });
        let release = |of: usize| installs.or(cluster.hosts[of].machine.installed);
        let reads_auth = cluster.needs_login && cluster.topology == Topology::NotUpgraded;
        let is_orderly = [Trap::Reverted, Trap::Crash, Trap::NoReturn]
            .iter()
            .all(|it| !self.armed.contains_key(it));
        let is_last = story.stopped.len() + batch.len() >= cluster.members().count();
        // The approved order holds, although the first roll of the run has changed the leader.
        let is_second_roll = installs.is_some() && cluster.has_raft_feature == Some(true);
        let harm = [
            (is_early, "the last node is not back"),
            (
                ends_quorum && batch.keys().any(|it| cluster.hosts[*it].is_normal(self.now)),
                "that takes a quorum away",
            ),
            (
                batch.keys().any(|it| cluster.refusal(*it, release(*it)).is_some()),
                "it would not start",
            ),
            (
                reads_auth && (cluster.auth_copies < 3 || cluster.has_empty_auth),
                "that locks users out",
            ),
            (
                installs == Some(Family::V2026_2)
                    && !(story.has_saved_schema
                        && batch.keys().all(|it| story.snapshots.contains(it))),
                "it has no snapshot",
            ),
            (
                installs == Some(Family::V2026_2)
                    && !matches!(cluster.topology, Topology::Done(at) if self.now - at >= 60 * SECOND),
                "the move has not rested",
            ),
            (
                is_orderly && story.stopped.is_empty() && batch.len() > 1,
                "the first node must go alone",
            ),
            (
                is_orderly && batch.keys().any(|it| story.stopped.contains(it)),
                "it has had its turn",
            ),
            (
                is_orderly
                    && is_new
                    && !is_last
                    && !is_second_roll
                    && batch.contains_key(&story.leader),
                "the leader must go last",
            ),
        ];
        self.judge(batch, &harm);
        self.arm([(Trap::StopTogether, batch.len() > 1)]);
        for (of, precondition) in batch {
            let delays = if self.story.is_rough && is_new && !is_forced {
                self.dice.pick::<&[i64]>(&[&[0], &[0], &[0, 30], &[25], &[]])
            } else {
                &[0]
            };
            self.arm([(Trap::RequestLost, delays.is_empty())]);
            let now = self.now;
            self.schedule(delays.iter().map(|it| {
                (now + it * SECOND, Happening::Arrive(*of, precondition.clone(), installs))
            }));
        }
    }
}
