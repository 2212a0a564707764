//! The servers of a history: when they start, what they answer, and how their clients fare.

use super::{
    Team,
    git::{Release, Revision, SETTING, TIMEOUT},
    script::{FOUNDERS, Flaw},
};
use crate::sim::{
    observations::{add_setting, traffic},
    server::{Cluster, Family, Host, Millis, SECOND, leader::time_id, machine::File},
    world::World,
};
use group0_operator::testing::{
    cli::simulation::samples,
    observation::Part,
    scylla::{ScyllaNode, instance::Inspection, recovery::rehearsal::Rehearsal},
    stored::traffic::Traffic,
};
use group0_testkit::observed::known;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use uuid::Uuid;

const REQUESTS_A_SECOND: u64 = 200;

/// The server of one node. A node that has not joined yet has one, too.
#[derive(Clone, Default)]
pub struct Server {
    /// The revision of its last successful start.
    pub revision: Revision,
    pub needed_memory: u32,
    pub crashed_at: Option<Millis>,
    pub data: Data,
}

/// The content of a node's disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Data {
    /// That of its member, or nothing if it has none yet.
    #[default]
    Own,
    /// Nothing, although its host is still a member.
    Lost,
    /// That of a host that was decommissioned.
    Retired,
}

pub fn new_cluster() -> Cluster {
    let mut cluster = Cluster::new(FOUNDERS, Family::V2026_1, true);
    for host in &mut cluster.hosts {
        (host.log.committed, host.log.applied) = (70, 70);
    }
    cluster.tablets = vec![cluster.hosts.iter().map(|host| host.id).collect()];
    cluster
}

pub fn timestamp(time: Millis) -> Timestamp {
    Timestamp::from_millisecond(1_800_000_000_000 + time).unwrap()
}

impl World<Team> {
    pub(super) fn serves(&self, of: usize) -> bool {
        self.cluster.hosts.get(of).is_some_and(|host| host.is_normal(self.now))
    }

    pub(super) fn all_serve(&self) -> bool {
        (0..self.cluster.hosts.len()).all(|of| self.serves(of))
    }

    pub(super) fn needed_memory(&self) -> u32 {
        self.story.servers.iter().map(|server| server.needed_memory).max().unwrap()
    }

    /// Starts a stopped server, or lets a new one join. Fails with the error of its start.
    /// `replaces` is the value of `replace_node_first_boot`.
    pub(super) fn start_server(
        &mut self,
        of: usize,
        revision: &Revision,
        replaces: Option<Uuid>,
    ) -> Result<(), &'static str> {
        let is_new = of == self.cluster.hosts.len();

        if revision.has(Flaw::CrashingServer) {
            return Err("an option is invalid");
        }
        if revision.memory < self.story.servers[of].needed_memory {
            return Err("it is out of memory");
        }
        if revision.release < self.story.oldest_release {
            return Err("a feature was previously enabled");
        }

        match self.story.servers[of].data {
            Data::Retired => return Err("this node was decommissioned, and will not rejoin"),
            Data::Lost => self.replace(of, replaces)?,
            Data::Own if is_new && !self.all_serve() => return Err("a join needs every node"),
            Data::Own if is_new => {
                let mut host = self.new_host();
                host.machine.is_non_voter = true;
                self.cluster.hosts.push(host);
            }
            Data::Own => {}
        }

        let takes = self.dice.signed(5..25) * SECOND;
        self.cluster.start(of, takes, self.now);
        self.cluster.hosts[of].machine.release =
            (revision.release == Release::Series).then_some(Family::V2026_2);
        self.story.servers[of].revision = revision.clone();

        Ok(())
    }

    /// Returns a host that has never run.
    fn new_host(&mut self) -> Host {
        let mut host = Host::member(FOUNDERS + self.story.joins);
        (host.log.committed, host.log.applied) = (70, 70);
        (host.ended, host.joined) = (Some(self.now), None);

        self.story.joins += 1;
        host
    }

    /// An empty node takes the place of the host that has lost this disk.
    fn replace(&mut self, of: usize, named: Option<Uuid>) -> Result<(), &'static str> {
        let lost = self.cluster.hosts[of].id;
        let is_required = |other: &usize| *other != of;

        if named != Some(lost) {
            return Err("a join needs every node");
        }
        if !(0..self.cluster.hosts.len()).filter(is_required).all(|other| self.serves(other)) {
            return Err("a replacement needs every other node");
        }

        let host = self.new_host();
        for replica in self.cluster.tablets.iter_mut().flatten().filter(|it| **it == lost) {
            *replica = host.id;
        }
        self.cluster.hosts[of] = host;
        self.cluster.excluded.remove(&lost);
        self.story.servers[of].data = Data::Own;

        Ok(())
    }

    /// Whether the history may still destroy a disk. The loss of a second one would need a recovery.
    pub(super) fn has_all_data(&self) -> bool {
        let has_joined = |of: usize| self.cluster.hosts[of].joined.is_some();

        (0..FOUNDERS).all(|of| self.story.servers[of].data == Data::Own && has_joined(of))
    }

    pub(super) fn lose_data(&mut self, of: usize) {
        self.stop_server(of, false);
        self.story.servers[of].data = Data::Lost;
    }

    pub(super) fn stop_server(&mut self, of: usize, is_orderly: bool) {
        if of < self.cluster.hosts.len() {
            self.cluster.stop(of, is_orderly, self.now);
        }
        if !is_orderly {
            self.story.servers[of].crashed_at = Some(self.now);
        }
    }

    /// The node needs more memory than any commit has given it so far.
    pub(super) fn starve(&mut self, of: usize) {
        self.story.servers[of].needed_memory = self.needed_memory() + 1;
        self.stop_server(of, false);
    }

    /// The fourth node leaves, if the cluster is whole. Returns whether it has.
    pub(super) fn decommission(&mut self) -> bool {
        let may_leave = self.cluster.hosts.len() > FOUNDERS && self.all_serve();
        if may_leave {
            self.cluster.hosts.pop();
        }
        may_leave
    }

    /// Elects a leader, and enables the features that all nodes support.
    pub(super) fn run_group0(&mut self) {
        if !self.serves(self.story.leader) {
            self.story.leader = (self.story.leader + 1) % FOUNDERS;
        }

        if self.all_serve() {
            let members = &self.story.servers[..self.cluster.hosts.len()];
            let release = members.iter().map(|server| server.revision.release).min().unwrap();
            if release == Release::Series || self.story.history.start.patch_enables_feature {
                self.story.oldest_release = self.story.oldest_release.max(release);
            }
        }
    }

    fn started(&self, of: usize) -> Timestamp {
        timestamp(self.cluster.hosts[of].process.since / SECOND * SECOND)
    }

    pub(super) fn answer(&self, of: usize) -> Part<ScyllaNode> {
        if !self.serves(of) {
            return Part::Unknown("port 9042: connection refused".into());
        }

        let (cluster, now) = (&self.cluster, self.now);
        let has_majority = (0..FOUNDERS).filter(|of| self.serves(*of)).count() * 2 > FOUNDERS;

        let mut node = cluster.answer(of, now, false).unwrap().unwrap();
        node.facts.version = self.story.servers[of].revision.release.version().into();
        node.api.leader =
            Some(if has_majority { cluster.hosts[self.story.leader].id } else { Uuid::nil() });
        node.rehearsal = Some(Rehearsal { is_denied: false, role: None, has_tablets: Ok(true) });
        node.heartbeats = Some(cluster.heartbeat_pair(of, now));
        node.samples = samples(self.vitals(of, has_majority)).unwrap();

        let details = node.details.insert(cluster.details(of, now));
        let placement = Arc::make_mut(details.placement.as_mut().unwrap());
        placement.with_tablets.insert("shop".into());
        placement.tokens =
            cluster.hosts.iter().zip(0..).map(|(host, token)| (host.id, vec![token])).collect();

        known(node)
    }

    fn vitals(&self, of: usize, has_majority: bool) -> Value {
        let mut heard = BTreeMap::new();
        let mut stopped = BTreeMap::new();
        for (other, host) in self.cluster.hosts.iter().enumerate() {
            if !self.cluster.is_seen_up(of, other, self.now) {
                let ended = timestamp(host.ended.unwrap_or(host.former.1));
                heard.insert(host.id, ended);
                if host.has_announced_end {
                    stopped.insert(host.id, ended);
                }
            }
        }

        json!({
            "started": self.started(of),
            "group": self.cluster.hosts[of].group(),
            "history": time_id(70),
            "barrier": if has_majority { "Passed" } else { "NoQuorum" },
            "repairs": false,
            "heard": heard,
            "stopped": stopped,
            "features": 80 + self.story.oldest_release as usize,
        })
    }

    /// Adds the rows of `system.config` of a server that has read this file.
    pub(super) fn add_settings(&self, inspection: &mut Inspection, of: usize, file: &File) {
        for (key, default) in [(SETTING, "0"), (TIMEOUT, "2000")] {
            add_setting(inspection, self.started(of), key, ["default", "integer", default]);
        }
        for (key, value) in file {
            add_setting(inspection, self.started(of), key, ["config", "integer", value]);
        }
    }

    /// Half of all requests are writes.
    pub(super) fn traffic(&self, of: usize, length: Duration) -> Result<Traffic, String> {
        if !self.serves(of) {
            return Err("port 9180: connection refused".into());
        }

        let requests = u64::from(self.story.has_clients) * REQUESTS_A_SECOND * length.as_secs();
        let fails = self.story.servers[of].revision.has(Flaw::FailingWrites) && requests > 0;
        let errors = fails.then_some(("write_timeout", requests / 2));

        Ok(traffic(length.as_secs() * 1_000, requests, errors))
    }
}
