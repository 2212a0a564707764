//! REST routes for group 0. Paths and answers are those of ScyllaDB. Only clients on the node's own
//! machine may trigger a snapshot or make the leader step down.

use super::{Answer, Failed, Sources, change, ring::FromHere};
use axum::{
    Json, Router,
    extract::{Path, Query, State, rejection::QueryRejection},
    http::StatusCode,
    routing::{get, post},
};
use group0_core::{
    ids::{GroupId, HostId},
    io::AdminRequest,
};
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;

/// The longest time limit that a client may set for a read barrier. Waiting longer is pointless: a
/// node that reaches no majority of group 0 within this time is unlikely to reach one soon.
const TIMEOUT_MAX: Duration = Duration::from_mins(10);

pub(super) fn routes() -> Router<Sources> {
    Router::new()
        .route("/raft/leader_host", get(leader))
        .route("/raft/read_barrier", post(read_barrier))
        .route("/raft/trigger_stepdown", post(step_down))
        .route("/raft/trigger_snapshot/{group}", post(trigger_snapshot))
}

#[derive(Deserialize)]
struct Group {
    group_id: Option<String>,
}

/// Answers with the host id of the leader of group 0. If the node knows no leader, the answer is an
/// empty string. A node that imitates ScyllaDB answers with the nil UUID instead.
async fn leader(State(sources): State<Sources>, Query(asked): Query<Group>) -> Answer {
    let status = sources.status().await?;
    if let Some(asked) = asked.group_id {
        let id: GroupId = asked.parse().map_err(|_| Failed::invalid_argument(&asked))?;
        if status.group.as_ref().is_none_or(|group| group.group != id) {
            let why = format!("Server for group ID {id} not found");
            return Err(Failed(StatusCode::BAD_REQUEST, why));
        }
    }
    let leader = status.group.as_ref().and_then(|group| group.leader);
    let unknown = status.stands_in_for.as_ref().map(|_| HostId::of(0));
    Ok(Json(json!(leader.or(unknown).map_or_default(|host| host.to_string()))))
}

#[derive(Deserialize)]
struct Limit {
    /// The time limit in seconds. If absent, the node uses its own limit.
    timeout: Option<u64>,
}

async fn read_barrier(
    State(sources): State<Sources>,
    query: Result<Query<Limit>, QueryRejection>,
) -> Result<(), Failed> {
    let Query(Limit { timeout }) =
        query.map_err(|rejection| Failed(StatusCode::BAD_REQUEST, rejection.body_text()))?;
    let within = timeout.map(Duration::from_secs);
    if within.is_some_and(|within| within > TIMEOUT_MAX) {
        return Err(Failed(
            StatusCode::BAD_REQUEST,
            format!("timeout is more than {} seconds", TIMEOUT_MAX.as_secs()),
        ));
    }
    change(&sources, AdminRequest::ReadBarrier { within }).await
}

async fn step_down(State(sources): State<Sources>, _: FromHere) -> Result<(), Failed> {
    change(&sources, AdminRequest::StepDown).await
}

async fn trigger_snapshot(
    State(sources): State<Sources>,
    _: FromHere,
    Path(group): Path<String>,
) -> Result<(), Failed> {
    let wrong = |_| Failed(StatusCode::BAD_REQUEST, format!("group '{group}' is not a UUID"));
    let group: GroupId = group.parse().map_err(wrong)?;
    change(&sources, AdminRequest::TriggerSnapshot(group)).await
}
