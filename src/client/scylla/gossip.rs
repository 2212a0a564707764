//! Reads what a node knows of other hosts through gossip, from its REST API. Unlike
//! `system.cluster_status`, this route does not depend on the topology, so no state makes it fail.

use crate::{
    client::{error::Error, rest::Connection},
    observation::HostId,
    scylla::facts::{
        heartbeats::{Heartbeat, Heartbeats},
        node::Row,
        rows::kept,
        states::Standing,
    },
};
use k8s_openapi::jiff::Timestamp;
use serde::Deserialize;
use serde_json::json;
use std::net::IpAddr;
use uuid::Uuid;

/// The numbers of `STATUS` and `HOST_ID` among the application states that gossip spreads.
const STATUS: i64 = 0;
const HOST_ID: i64 = 12;

#[derive(Deserialize)]
struct Listed {
    addrs: String,
    /// -1 for a host that is excluded.
    generation: i64,
    version: i64,
    is_alive: bool,
    /// When the last news of it arrived, in nanoseconds.
    #[serde(default)]
    update_time: i64,
    #[serde(default)]
    application_state: Vec<State>,
}

#[derive(Deserialize)]
struct State {
    application_state: i64,
    value: String,
}

/// One host, as the gossip of a node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    address: Option<IpAddr>,
    host: Option<Uuid>,
    status: String,
    is_alive: bool,
    heartbeat: Heartbeat,
    heard: Option<Timestamp>,
}

impl From<Listed> for Endpoint {
    fn from(listed: Listed) -> Self {
        let state = |number| {
            let state = listed.application_state.iter().find(|it| it.application_state == number);
            state.map(|state| state.value.as_str())
        };
        // A token or a time may follow the status.
        let status = state(STATUS).and_then(|it| it.split(',').next()).unwrap_or("UNKNOWN");
        Self {
            address: listed.addrs.parse().ok(),
            host: state(HOST_ID).and_then(|id| id.parse().ok()),
            status: kept(status),
            is_alive: listed.is_alive,
            heard: Timestamp::from_nanosecond(listed.update_time.into())
                .ok()
                .filter(|it| it.as_second() > 0),
            heartbeat: Heartbeat {
                generation: listed.generation.try_into().unwrap_or_default(),
                version: listed.version.try_into().unwrap_or_default(),
            },
        }
    }
}

impl Endpoint {
    pub fn address_if(&self, is_alive: bool) -> Option<IpAddr> {
        self.address.filter(|_| self.is_alive == is_alive)
    }

    pub fn is_settled(&self) -> bool {
        !self.is_alive
            || matches!(Standing::read(&self.status), Standing::Normal | Standing::Untold)
    }

    /// Returns the host and the time of its stop, if it has announced one.
    pub fn stopped(&self) -> Option<(Uuid, Timestamp)> {
        self.host.zip(self.heard).filter(|_| Standing::read(&self.status) == Standing::Shutdown)
    }

    /// Returns the host and the time of its last news, if it is down.
    pub fn missed(&self) -> Option<(Uuid, Timestamp)> {
        self.host.zip(self.heard).filter(|_| !self.is_alive)
    }

    /// Returns the row that `system.cluster_status` would have for this host.
    pub fn row(&self) -> Row {
        let address = self.address.unwrap_or(IpAddr::from([0; 4]));
        let cells = [
            ("peer", json!(address)),
            ("host_id", json!(self.host)),
            ("status", json!(self.status)),
            ("up", json!(self.is_alive)),
        ];
        cells.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
    }
}

const ENDPOINTS: &str = "/failure_detector/endpoints/";

/// Returns every host that the gossip of a node knows.
pub(super) async fn endpoints(rest: &mut Connection) -> Result<Vec<Endpoint>, Error> {
    rest.list::<Listed, _>(ENDPOINTS, Endpoint::from).await
}

/// Returns the last heartbeat that a node has received from each host.
pub(super) fn heartbeats(endpoints: &[Endpoint]) -> Heartbeats {
    let mut endpoints: Vec<_> = endpoints.iter().collect();
    // Gossip may list a host under a former address, too. The last entry wins.
    endpoints.sort_by_key(|endpoint| endpoint.heartbeat.generation);
    endpoints.iter().filter_map(|it| Some((HostId(it.host?), it.heartbeat))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints_are_read_as_the_server_writes_them() {
        let host = "c2c2396e-ff9f-43e2-ab47-a7070fbe7b9e";
        let read = |generation: i64| {
            let states = json!([{"application_state": 0, "value": "NORMAL,-1", "version": 3},
                {"application_state": 12, "value": host, "version": 2}]);
            let listed = json!({"addrs": "127.0.77.3", "generation": generation, "version": 63,
                "update_time": 1, "is_alive": true, "application_state": states});
            Endpoint::from(serde_json::from_value::<Listed>(listed).unwrap())
        };
        let row = json!({"peer": "127.0.77.3", "host_id": host, "status": "NORMAL", "up": true});
        assert_eq!(json!(read(7).row()), row);
        assert_eq!(read(7).heartbeat, Heartbeat { generation: 7, version: 63 });
        assert_eq!(read(-1).heartbeat.generation, 0, "an excluded host has sent none");
    }
}
