//! Simulates the machine of a node: its `scylla.yaml`, its packages, and a service manager that starts a crashed
//! server again. As with ScyllaDB's own unit, a server that refuses to start stays down.

use super::{Cluster, FORMER, Family, Host, Millis, Role, SECOND, Topology, leader};
use group0_operator::testing::scylla::instance::{Configuration, Inspection};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt::Display, sync::Arc};

pub const GOSSIP_KEY: &str = "force_gossip_topology_changes";

pub const RAFT_KEY: &str = "consistent_cluster_management";

pub type File = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Machine {
    pub rack: usize,
    /// Whether its node has no vote in the first group 0.
    pub is_non_voter: bool,
    pub file: File,
    /// The file that the process has read.
    pub loaded: File,
    /// The file that another writer restores while the node next stops.
    pub restored_in_stop: Option<File>,
    /// The release of the packages, and that of the process. `None` is the first release of the cluster.
    pub installed: Option<Family>,
    pub release: Option<Family>,
    /// When the service manager starts the server, and how long that start takes.
    pub next_start: Option<(Millis, Millis)>,
    /// Why the last start has failed.
    pub error: Option<String>,
    pub is_broken: bool,
    pub booted_at: Option<k8s_openapi::jiff::Timestamp>,
    /// When its server has crashed, unless it was stopped in order since.
    pub crashed_at: Option<Millis>,
    /// How long after a start its last peer sees it up, and how long it lags in group 0.
    pub seen_after: Millis,
    pub level_after: Millis,
}

impl Machine {
    pub fn rack(&self) -> String {
        format!("r{}", self.rack + 1)
    }
}

/// Returns an inspection that has only this file.
pub fn inspection(file: &BTreeMap<String, impl Display>) -> Inspection {
    let text =
        file.iter().flat_map(|(key, value)| format!("{key}: {value}\n").into_bytes()).collect();
    let configuration = Arc::new(Configuration::new("scylla.yaml".into(), text));
    Inspection { configuration: Some(Ok(configuration)), ..Inspection::default() }
}

pub fn disables_raft(file: &File, release: Option<Family>) -> bool {
    release == Some(Family::V5_4) && file.get(RAFT_KEY).is_some_and(|it| it == "false")
}

impl Host {
    pub fn votes(&self) -> bool {
        !self.machine.is_non_voter || self.role != Role::Member(FORMER)
    }

    pub fn is_level(&self, now: Millis) -> bool {
        now >= self.process.normal_at + self.machine.level_after
    }
}

impl Cluster {
    /// Ends a server in order, or by a crash. The service manager starts it again.
    pub fn cycle(&mut self, of: usize, is_orderly: bool, takes: Millis, now: Millis) {
        self.stop(of, is_orderly, now);
        let machine = &mut self.hosts[of].machine;
        (machine.next_start, machine.error) = (Some((now + SECOND, takes)), None);
        machine.crashed_at = (!is_orderly).then_some(now);
        if let Some(former) = machine.restored_in_stop.take_if(|_| is_orderly) {
            machine.file = former;
        }
    }

    /// Returns the error with which a server of this release would end its start now.
    pub fn refusal(&self, of: usize, release: Option<Family>) -> Option<&'static str> {
        let (host, is_new) = (&self.hosts[of], release == Some(Family::V2026_2));
        let has = |key| host.machine.file.contains_key(key);
        let errors = [
            (
                !is_new && self.members().all(|it| it.1.machine.release == Some(Family::V2026_2)),
                "a feature of 2026.2 was previously enabled",
            ),
            (
                !is_new && has(GOSSIP_KEY) && self.has_left_gossip,
                "Feature 'TABLETS' was previously enabled",
            ),
            (
                self.has_raft_feature == Some(true) && disables_raft(&host.machine.file, release),
                "Feature 'SUPPORTS_RAFT_CLUSTER_MANAGEMENT' was previously enabled",
            ),
            (
                host.group() == Some(FORMER)
                    && release != host.machine.release
                    && self.is_leaderless(),
                "there is no raft quorum",
            ),
            (
                host.group().is_none() && self.has_raft_feature.is_none() && !has(leader::KEY),
                "persistent group 0 ID is not present",
            ),
            (
                is_new
                    && (self.lacks_schema_version || !matches!(self.topology, Topology::Done(_))),
                "the cluster is not on Raft",
            ),
        ];
        errors.into_iter().find(|it| it.0).map(|it| it.1)
    }

    /// Whether most voters of the former group 0 are down. The topology has the features of each node.
    fn is_leaderless(&self) -> bool {
        let voters = || self.hosts.iter().filter(|host| host.votes());
        let down =
            voters().filter(|host| host.ended.is_some() && host.machine.next_start.is_none());
        matches!(self.topology, Topology::Done(_)) && down.count() > voters().count() / 2 + 1
    }

    pub(super) fn manage_services(&mut self, now: Millis) {
        for of in 0..self.hosts.len() {
            let Some((_, takes)) = self.hosts[of].machine.next_start.take_if(|it| it.0 <= now)
            else {
                continue;
            };
            let refusal = self.refusal(of, self.hosts[of].machine.installed);
            let Host { machine, key_in_file, .. } = &mut self.hosts[of];
            machine.error =
                refusal.or(machine.is_broken.then_some("a broken change")).map(Into::into);
            if machine.error.is_none() {
                (machine.loaded, machine.release) = (machine.file.clone(), machine.installed);
                *key_in_file = machine.file.get(leader::KEY).map(|it| it.parse().unwrap());
                self.start(of, takes, now);
            }
        }
        let supports =
            self.members().all(|(_, it)| !disables_raft(&it.machine.loaded, it.machine.release));
        self.has_raft_feature = self.has_raft_feature.map(|it| it || supports);
        self.has_left_gossip = self.has_left_gossip
            || self.members().all(|(_, it)| !it.machine.loaded.contains_key(GOSSIP_KEY));
    }
}
