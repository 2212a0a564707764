//! Asks a ScyllaDB node, through its REST API, to move the topology to Raft. Also reads which
//! topology changes are in progress.

use super::ask::{Access, Session};
use crate::{
    client::{error::Error, rest, route::Route},
    scylla::facts::{node::Facts, states::Standing},
    stored::journal::Failure,
};
use serde::de::IgnoredAny;
use std::time::Duration;
use tokio::time::timeout;

/// The time limit for the final checks before a node is asked to move the topology to Raft. The
/// operator has just verified that all members are alive. The limit is short because that result
/// quickly becomes outdated.
const CHECK_MAX: Duration = Duration::from_secs(2);
const UPGRADE: &str = "/storage_service/raft_topology/upgrade";
pub(super) const JOINING: &str = "/storage_service/nodes/joining";
pub(super) const LEAVING: &str = "/storage_service/nodes/leaving";
pub(super) const ACTIVE_REPAIRS: &str = "/storage_service/active_repair/";
/// The lists that must be empty before the move. Each has a text for people that describes its
/// entries.
const CHANGES: [(&str, &str); 3] = [
    (JOINING, "a node is joining the cluster"),
    (LEAVING, "a node is leaving the cluster"),
    ("/storage_service/nodes/moving", "a node is moving its tokens"),
];
const REPAIRS: (&str, &str) = (ACTIVE_REPAIRS, "a repair runs");

impl Session {
    /// Returns descriptions of the topology changes and repairs that are in progress.
    ///
    /// With the topology on Raft, a node may know a joining host before its address. The lists of
    /// the REST API then raise an internal error. So they are read only while gossip decides.
    pub(crate) async fn work(&mut self, facts: &Facts) -> Result<Vec<String>, Error> {
        let is_on_gossip = facts.is_on_gossip();
        let changes = |it| !matches!(it, Standing::Normal | Standing::Untold | Standing::Shutdown);
        let mut found = Vec::new();
        if !is_on_gossip && facts.members.iter().any(|member| changes(member.standing())) {
            found.push("a node is joining or leaving the cluster".to_owned());
        }
        for (path, words) in CHANGES.into_iter().filter(|_| is_on_gossip).chain([REPAIRS]) {
            if !self.rest()?.list(path, |_: IgnoredAny| ()).await?.is_empty() {
                found.push(words.to_owned());
            }
        }
        Ok(found)
    }
}

impl Access {
    /// Asks this node to move the topology of its cluster to Raft.
    ///
    /// First checks that the node has finished starting. A node that is still starting may crash on
    /// this request. A starting node also always reports the topology as not moved, even after the
    /// move.
    pub async fn upgrade_topology(&self, route: &Route) -> Result<(), Failure> {
        let waiting = timeout(CHECK_MAX, self.still_waiting(route)).await;
        let slow = |_| {
            Failure::Refused(format!("{route} did not answer within {} s", CHECK_MAX.as_secs()))
        };
        Ok(waiting.map_err(slow)??.order(UPGRADE).await?)
    }

    /// Connects to the REST API, where the readings find it, but in a pod first at its loopback address.
    /// Some nodes accept modifying requests only from their own machine.
    pub(super) async fn loopback(&self, route: &Route) -> Result<rest::Connection, Error> {
        match self.open_rest(&route.to_loopback()).await.0 {
            Err(_) if matches!(route, Route::Pod { .. }) => self.open_rest(route).await.0,
            opened => opened,
        }
    }

    /// Returns a connection to this node, if the node is up and its topology has not moved yet.
    async fn still_waiting(&self, route: &Route) -> Result<rest::Connection, Failure> {
        // These requests only read, so none of their failures leaves an unknown outcome.
        let refused = |why: Error| Failure::Refused(why.to_string());
        let mut rest = self.loopback(route).await?;
        let mode = rest.read("/storage_service/operation_mode").await.map_err(refused)?;
        if mode != "NORMAL" {
            return Err(Failure::Refused(format!("{route} is not up: its mode is {mode}")));
        }
        let state = rest.read(UPGRADE).await.map_err(refused)?;
        if state != "not_upgraded" {
            return Err(Failure::Refused(format!(
                "the upgrade of the topology to Raft has already begun and is in the state {state}"
            )));
        }
        Ok(rest)
    }
}
