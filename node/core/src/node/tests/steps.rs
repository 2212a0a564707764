//! Shared test helpers that act on a [`World`] and read its state.

use super::{report, upgrade, world::World};
use crate::{
    cql::reply::{ClientReply, CqlError},
    ids::{GroupId, HostId, Incarnation},
    io::{AdminReply, AdminRequest, RequestId},
    node::{Node, local::key},
    raft::Group,
    store::Point,
    upgrade::UpgradeState,
};
use std::time::Duration;

/// The time within which a cluster reaches a state, unless a test demands less.
pub const LIMIT: Duration = Duration::from_secs(30);
/// The time within which a node answers a request of the Admin service.
const ANSWER_MAX: Duration = Duration::from_secs(20);

/// Returns the statement that creates this table in the keyspace `ks`.
pub fn create(name: &str) -> String {
    format!("CREATE TABLE ks.{name} (a int PRIMARY KEY)")
}

/// Returns the number of voters that a node knows. It is 0 outside a group.
pub fn voters(node: &Node) -> usize {
    node.group0.raft.as_ref().map_or(0, |(_, group)| group.configuration().voters.len())
}

impl World {
    /// Runs until the condition holds, which must happen within the limit.
    #[track_caller]
    pub fn until(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) {
        assert!(self.run_until(limit, condition), "not within {limit:?}: {}", report(self));
    }

    /// The id of a host, also while it is down.
    pub fn id(&self, host: usize) -> HostId {
        let stored = || self.hosts[host].stored(key::HOST_ID).unwrap().parse().unwrap();
        self.hosts[host].node.as_ref().map_or_else(stored, |node| node.host)
    }

    pub fn raft(&self, host: usize) -> &Group {
        &self.node(host).group0.raft.as_ref().unwrap().1
    }

    pub fn group(&self, host: usize) -> Option<GroupId> {
        self.node(host).group0.joining.group()
    }

    pub fn is_down(&self, host: usize) -> bool {
        self.hosts[host].node.is_none()
    }

    pub fn has_one_schema(&self) -> bool {
        self.all(|node| node.schema.rows() == self.node(0).schema.rows())
    }

    /// The first running host that leads a group.
    pub fn leader(&self) -> Option<usize> {
        let leads = |node: &Node| node.group0.is_leader();
        self.hosts.iter().position(|host| host.node.as_ref().is_some_and(leads))
    }

    /// Whether these hosts run, and are in this upgrade state.
    pub fn are(&self, hosts: &[usize], state: UpgradeState) -> bool {
        let is = |node: &Node| node.upgrade_state() == state;
        hosts.iter().all(|host| self.hosts[*host].node.as_ref().is_some_and(is))
    }

    pub fn are_final(&self, hosts: &[usize]) -> bool {
        self.are(hosts, UpgradeState::PostRaft)
    }

    pub fn incarnations(&self, hosts: &[usize]) -> Vec<Incarnation> {
        hosts.iter().map(|host| self.node(*host).local.incarnation()).collect()
    }

    /// Starts those of these hosts that are down.
    pub fn revive(&mut self, hosts: &[usize]) {
        for host in hosts {
            if self.is_down(*host) {
                self.start(*host);
            }
        }
    }

    pub fn restart(&mut self, host: usize) {
        self.crash(host);
        self.start(host);
    }

    pub fn restart_after(&mut self, host: usize, statement: &str) {
        self.execute(host, statement);
        self.restart(host);
    }

    /// Begins the upgrade, and runs until the host has crashed before or after this point.
    pub fn upgrade_until_crash(&mut self, host: usize, point: Point, after: bool) {
        self.hosts[host].crash_at = Some((point, after));
        upgrade(self);
        self.until(LIMIT, |world| world.is_down(host));
    }

    /// Restarts these hosts one after the other.
    pub fn restart_each(&mut self, hosts: &[usize]) {
        for host in hosts {
            self.restart(*host);
            self.run(Duration::from_secs(3));
        }
    }

    /// Stops these hosts, and waits until the others have noticed.
    pub fn lose(&mut self, hosts: &[usize]) {
        for host in hosts {
            self.crash(*host);
        }
        self.run(Duration::from_secs(4));
    }

    /// Waits for the answer to a request of the Admin service. The error is its refusal.
    #[track_caller]
    pub fn answer(&mut self, id: RequestId) -> Result<(), String> {
        self.until(ANSWER_MAX, |world| world.admin_replies.contains_key(&id));
        self.answered(id).unwrap()
    }

    /// The same without waiting. `None` if there is no answer yet.
    pub fn answered(&self, id: RequestId) -> Option<Result<(), String>> {
        match self.admin_replies.get(&id)? {
            AdminReply::Done => Some(Ok(())),
            AdminReply::Refused(why) => Some(Err(why.clone())),
            other => panic!("{other:?}"),
        }
    }

    #[track_caller]
    pub fn order(&mut self, host: usize, request: AdminRequest) -> Result<(), String> {
        let id = self.admin(host, request);
        self.answer(id)
    }

    /// Asks host `by` to remove `gone`, without the agreement of the hosts in `ignore`.
    #[track_caller]
    pub fn remove(&mut self, by: usize, gone: HostId, ignore: &[HostId]) -> Result<(), String> {
        self.order(by, AdminRequest::RemoveNode { order: None, host: gone, ignore: ignore.into() })
    }

    /// Executes a statement that must fail.
    pub fn refusal(&mut self, host: usize, text: &str) -> CqlError {
        let id = self.client(host, text);
        self.until(LIMIT, |world| world.replies.contains_key(&id));
        let ClientReply::Error(error) = &self.replies[&id] else { panic!("{text} has succeeded") };
        error.clone()
    }

    /// Executes a statement that must be refused as invalid, and returns the reason.
    pub fn invalid(&mut self, host: usize, text: &str) -> String {
        let CqlError::Invalid(why) = self.refusal(host, text) else {
            panic!("{text}: not invalid")
        };
        why
    }
}
