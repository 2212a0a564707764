//! Asks a ScyllaDB node, through its REST API, to move the topology to Raft. Also reads which
//! heartbeats the node receives and which topology changes are in progress.

use super::{
    ask::{Access, Session},
    rest,
    route::Route,
};
use crate::{
    act::Failure,
    observe::{Heartbeat, Heartbeats},
};
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

/// The number of `HOST_ID` among the application states that nodes spread by gossip.
const HOST_ID: u8 = 12;
/// The time limit for the final checks before a node is asked to move the topology to Raft. The
/// operator has just verified that all members are alive. The limit is short because that result
/// quickly becomes outdated.
const CHECK_MAX: Duration = Duration::from_secs(2);
const UPGRADE: &str = "/storage_service/raft_topology/upgrade";
/// The lists that must be empty before the move. Each has a text for people that describes its
/// entries.
const CHANGES: [(&str, &str); 4] = [
    ("/storage_service/nodes/joining", "a node joins the cluster"),
    ("/storage_service/nodes/leaving", "a node leaves the cluster"),
    ("/storage_service/nodes/moving", "a node moves its tokens"),
    ("/storage_service/active_repair/", "a repair runs"),
];

#[derive(Deserialize)]
struct Endpoint {
    generation: u64,
    version: u64,
    application_state: Vec<State>,
}

#[derive(Deserialize)]
struct State {
    application_state: u8,
    value: String,
}

impl Session {
    fn rest(&mut self) -> Result<&mut rest::Connection, String> {
        self.rest.as_mut().map_err(|why| format!("its REST API cannot be reached: {why}"))
    }

    /// Returns the last heartbeat that this node has received from each host.
    pub async fn heartbeats(&mut self) -> Result<Heartbeats, String> {
        heartbeats(self.rest()?.get("/failure_detector/endpoints/").await?)
    }

    /// Returns descriptions of the topology changes and repairs that are in progress.
    pub async fn under_way(&mut self) -> Result<Vec<String>, String> {
        let mut found = Vec::new();
        for (path, words) in CHANGES {
            if self.rest()?.get(path).await?.as_array().is_none_or(|hosts| !hosts.is_empty()) {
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
        let slow = |_| Err(format!("{route} did not answer within {} s", CHECK_MAX.as_secs()));
        let mut rest = waiting.unwrap_or_else(slow).map_err(Failure::Refused)?;
        match rest.post(UPGRADE).await {
            Ok(None) => Ok(()),
            Ok(Some(why)) => Err(Failure::Refused(why)),
            Err(why) => Err(Failure::Unknown(why)),
        }
    }

    /// Connects to the REST API, if possible at the node's loopback address. Some nodes accept
    /// modifying requests only from their own machine.
    pub(super) async fn loopback(&self, route: &Route) -> Result<rest::Connection, String> {
        let stream = match route.to_loopback().connect(self.api_port, self.limit).await {
            Ok(stream) => stream,
            Err(_) => route.connect(self.api_port, self.limit).await?,
        };
        rest::Connection::open(stream, self.limit).await
    }

    /// Returns a connection to this node, if the node is up and its topology has not moved yet.
    async fn still_waiting(&self, route: &Route) -> Result<rest::Connection, String> {
        let mut rest = self.loopback(route).await?;
        let mode = rest.get("/storage_service/operation_mode").await?;
        if mode != "NORMAL" {
            return Err(format!("{route} is not up: its mode is {mode}"));
        }
        let state = rest.get(UPGRADE).await?;
        if state != "not_upgraded" {
            return Err(format!(
                "the move of the topology to Raft has already begun and is in the state {state}"
            ));
        }
        Ok(rest)
    }
}

fn heartbeats(answer: Value) -> Result<Heartbeats, String> {
    let endpoints: Vec<Endpoint> = serde_json::from_value(answer).map_err(|error| {
        format!("/failure_detector/endpoints/ gives an unexpected answer: {error}")
    })?;
    let heard = endpoints.iter().filter_map(|endpoint| {
        let host =
            endpoint.application_state.iter().find(|state| state.application_state == HOST_ID)?;
        Some((
            host.value.parse().ok()?,
            Heartbeat { generation: endpoint.generation, version: endpoint.version },
        ))
    });
    Ok(heard.collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn heartbeats_are_read_as_the_server_writes_them() {
        let host = "c2c2396e-ff9f-43e2-ab47-a7070fbe7b9e";
        let states = json!([{"application_state": 0, "value": "NORMAL,-1", "version": 3}, {"application_state": 12, "value": host, "version": 2}]);
        let endpoint = json!({"addrs": "127.0.77.3", "generation": 1_797_634_166, "version": 63, "update_time": 1_797_634_181_611_391_531_u64,
            "is_alive": true, "application_state": states});
        let heard = heartbeats(json!([endpoint])).unwrap();
        assert_eq!(
            heard[&host.parse().unwrap()],
            Heartbeat { generation: 1_797_634_166, version: 63 }
        );
        assert!(heartbeats(json!("starting")).is_err());
    }
}
