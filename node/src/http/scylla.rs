//! REST routes by which tools observe a ScyllaDB node. In tests, a node can imitate ScyllaDB
//! (`scylla_release` in its configuration). The topology routes exist only on such a node.

use super::{Answer, Failed, Sources, address, change, ring::FromHere, tables::Location};
use axum::{
    Json, Router,
    extract::{Path, State},
    routing::get,
};
use group0_core::{
    ids::HostId,
    io::AdminRequest,
    status::{Boot, Status},
};
use serde_json::{Value, json};
use std::net::IpAddr;
use uuid::Uuid;

/// The release of Cassandra with which ScyllaDB is compatible.
const RELEASE_VERSION: &str = "3.0.8";

/// The exit code after a segmentation fault.
const CRASHED: i32 = 139;

pub(super) fn routes() -> Router<Sources> {
    Router::new()
        .route("/storage_service/operation_mode", get(mode))
        .route("/storage_service/native_transport", get(native_transport))
        .route("/storage_service/schema_version", get(schema_version))
        .route("/storage_service/scylla_release_version", get(release))
        .route("/storage_service/release_version", get(async || Json(json!(RELEASE_VERSION))))
        .route("/storage_service/cluster_name", get(cluster_name))
        .route("/storage_service/generation_number", get(generation))
        .route("/storage_service/is_initialized", get(native_transport))
        .route("/storage_service/gossiping", get(native_transport))
        .route("/storage_service/join_ring", get(native_transport))
        .route("/storage_service/is_starting", get(is_starting))
        .route("/failure_detector/simple_states", get(simple_states))
        .route("/gossiper/downtime/{address}", get(downtime))
        .route("/gossiper/heart_beat_version/{address}", get(heartbeat))
        .route("/storage_service/active_repair", get(async || Json(json!([]))))
        .route("/storage_service/raft_topology/upgrade", get(topology).post(upgrade_topology))
        .route("/failure_detector/endpoints", get(endpoints))
}

async fn mode(State(sources): State<Sources>) -> Answer {
    let is_joining = sources.status().await.is_ok_and(|status| status.boot != Boot::Completed);
    let mode = if sources.health.ready().is_ok() {
        "NORMAL"
    } else if is_joining {
        "JOINING"
    } else {
        "STARTING"
    };
    Ok(Json(json!(mode)))
}

async fn native_transport(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.health.ready().is_ok())))
}

async fn is_starting(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.health.ready().is_err())))
}

async fn cluster_name(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.status().await?.cluster_name)))
}

async fn generation(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.status().await?.generation.0)))
}

async fn simple_states(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    let peers = status.peers.values().map(|peer| (peer.address.ip(), peer.up));
    let state = |(address, up): (IpAddr, bool)| json!({ "key": address, "value": if up { "UP" } else { "DOWN" } });
    Ok(Json(peers.chain([(status.address.ip(), true)]).map(state).collect()))
}

/// How long a peer has been down, in microseconds. Like ScyllaDB, it answers 0 if the address is up
/// or unknown.
async fn downtime(State(sources): State<Sources>, Path(asked): Path<String>) -> Answer {
    let address = address(&asked)?;
    let status = sources.status().await?;
    let peer = status.peers.iter().find(|(_, peer)| peer.address.ip() == address && !peer.up);
    let silent = peer.and_then(|(host, _)| status.evidence.heard.get(host));
    Ok(Json(json!(
        silent.map_or(0, |silent| u64::try_from(silent.as_micros()).unwrap_or(u64::MAX))
    )))
}

async fn heartbeat(State(sources): State<Sources>, Path(asked): Path<String>) -> Answer {
    let address = address(&asked)?;
    let status = sources.status().await?;
    let silent = status
        .peers
        .iter()
        .find(|(_, peer)| peer.address.ip() == address)
        .map(|(host, _)| seconds_silent(&status, *host));
    Ok(Json(json!(heartbeat_version(&status, silent.unwrap_or_default()))))
}

async fn schema_version(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.status().await?.schema_version.to_string())))
}

async fn release(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    Ok(Json(json!(status.stands_in_for.unwrap_or(status.release))))
}

/// Like ScyllaDB, a node that is still starting answers `not_upgraded`, even if Raft already
/// manages the topology.
async fn topology(State(sources): State<Sources>) -> Answer {
    let has_moved = sources.status().await?.topology_has_moved.ok_or_else(Failed::not_found)?;
    let is_known = sources.health.ready().is_ok() && has_moved;
    Ok(Json(json!(if is_known { "done" } else { "not_upgraded" })))
}

/// ScyllaDB up to 2025.4 crashes if it receives this request while it starts. A node that imitates
/// ScyllaDB crashes too, so a test fails if a tool sends the request too early.
async fn upgrade_topology(State(sources): State<Sources>, _: FromHere) -> Result<(), Failed> {
    let status = sources.status().await?;
    if status.topology_has_moved.is_none() {
        return Err(Failed::not_found());
    }
    if let Err(why) = sources.health.ready() {
        tracing::error!(target: "raft_group0_upgrade", why, "received POST raft_topology/upgrade while starting; this node crashes now, as ScyllaDB does");
        std::process::exit(CRASHED);
    }
    change(&sources, AdminRequest::UpgradeTopology).await
}

/// The gossip state of each node, as `nodetool gossipinfo` prints it.
async fn endpoints(State(sources): State<Sources>) -> Answer {
    let (status, locations) = (sources.status().await?, sources.locations().await?);
    let own = Endpoint {
        address: status.address.ip(),
        generation: status.generation.0,
        heartbeat: heartbeat_version(&status, 0),
        is_alive: true,
        host: status.host,
        state: "NORMAL",
        schema: Some(status.schema_version),
    };
    let peers = status.peers.iter().map(|(host, peer)| Endpoint {
        address: peer.address.ip(),
        generation: peer.generation.0,
        heartbeat: heartbeat_version(&status, seconds_silent(&status, *host)),
        is_alive: peer.up,
        host: *host,
        state: &peer.status,
        schema: peer.schema_version,
    });
    Ok(Json(peers.chain([own]).map(|endpoint| endpoint.json(&status, &locations)).collect()))
}

fn seconds_silent(status: &Status, host: HostId) -> u64 {
    status.evidence.heard.get(&host).map_or(u64::MAX, std::time::Duration::as_secs)
}

/// Imitates ScyllaDB's gossip heartbeat counter ("heartbeat version") of a host. The value is the
/// Unix time, in seconds, at which this node last received a message from the host. It stops
/// growing as soon as the host stops.
fn heartbeat_version(status: &Status, silent_seconds: u64) -> u64 {
    u64::try_from(status.clock.0 / 1_000_000).unwrap_or_default().saturating_sub(silent_seconds)
}

struct Endpoint<'s> {
    address: IpAddr,
    generation: u64,
    heartbeat: u64,
    is_alive: bool,
    host: HostId,
    state: &'s str,
    schema: Option<Uuid>,
}

impl Endpoint<'_> {
    /// The numbers of the states are those of ScyllaDB's gossip.
    fn json(&self, status: &Status, locations: &[Location]) -> Value {
        let location = locations.iter().find(|location| location.address == self.address);
        let gossip_states = [
            (0, Some(self.state.to_owned())),
            (2, self.schema.map(|version| version.to_string())),
            (3, location.map(|location| location.data_center.clone())),
            (4, location.map(|location| location.rack.clone())),
            (5, Some(RELEASE_VERSION.to_owned())),
            (12, Some(self.host.to_string())),
            (19, Some("1".to_owned())),
        ];
        let state = |(number, value): (u8, Option<String>)| {
            Some(json!({ "application_state": number, "value": value?, "version": 1 }))
        };
        json!({
            "addrs": self.address,
            "generation": self.generation,
            "version": self.heartbeat,
            "update_time": status.clock.0.saturating_mul(1000),
            "is_alive": self.is_alive,
            "application_state": gossip_states.into_iter().filter_map(state).collect::<Vec<_>>(),
        })
    }
}
