//! REST routes that remove, decommission and drain nodes. Paths and answers are those of ScyllaDB.
//! Only clients on the node's own machine may use these routes.

use super::{Failed, Sources, change};
use axum::{
    Router,
    extract::{ConnectInfo, FromRequestParts, Query, State, rejection::QueryRejection},
    http::{StatusCode, request::Parts},
    routing::post,
};
use group0_core::{ids::HostId, io::AdminRequest, status::Status};
use serde::Deserialize;
use std::net::{IpAddr, SocketAddr};

pub(super) fn routes() -> Router<Sources> {
    Router::new()
        .route("/storage_service/remove_node", post(remove_node))
        .route("/storage_service/decommission", post(decommission))
        .route("/storage_service/drain", post(drain))
}

/// Proves that a request comes from the node's own machine. Requests through `kubectl port-forward`
/// count as local.
pub(super) struct FromHere;

impl<S: Sync> FromRequestParts<S> for FromHere {
    type Rejection = Failed;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        let peer = parts.extensions.get::<ConnectInfo<SocketAddr>>();
        if peer.is_some_and(|peer| peer.0.ip().to_canonical().is_loopback()) {
            return Ok(Self);
        }
        let why = "this request is accepted only from localhost; nothing was changed. \
                   Send the request on the server of the node, or use kubectl port-forward. In \
                   both cases, api_address must be 127.0.0.1, 0.0.0.0 or ::";
        Err(Failed(StatusCode::FORBIDDEN, why.into()))
    }
}

#[derive(Deserialize)]
struct RemoveNode {
    host_id: Option<String>,
    /// The ids or addresses of other dead hosts, separated by commas.
    #[serde(default)]
    ignore_nodes: String,
}

/// Returns the host that a part of `ignore_nodes` names.
fn ignored(part: &str, status: &Status) -> Result<HostId, Failed> {
    let refused = |why: &str| {
        let why = format!(
            "std::runtime_error (Failed to parse ignore_nodes parameter: node={part}: \
             std::invalid_argument ({why} {part}))"
        );
        Failed(StatusCode::INTERNAL_SERVER_ERROR, why)
    };
    if let Ok(host) = part.parse() {
        return Ok(host);
    }
    let address: IpAddr = part.parse().map_err(|_| refused("Invalid host_id or inet_address"))?;
    let is_there = |peer: &SocketAddr| peer.ip() == address;
    let found = status.peers.iter().find(|(_, peer)| is_there(&peer.address));
    found.map(|(host, _)| *host).ok_or_else(|| refused("no host of this cluster is at"))
}

async fn remove_node(
    State(sources): State<Sources>,
    _: FromHere,
    query: Result<Query<RemoveNode>, QueryRejection>,
) -> Result<(), Failed> {
    let invalid = |why| Failed(StatusCode::BAD_REQUEST, why);
    let Query(asked) = query.map_err(|rejection| invalid(rejection.body_text()))?;
    let host = asked
        .host_id
        .filter(|host| !host.is_empty())
        .ok_or_else(|| invalid("Missing mandatory parameter 'host_id'".to_owned()))?;
    let wrong = |_| Failed::invalid_argument(&format!("Invalid host_id {host}: it is not a UUID"));
    let host = host.trim().parse().map_err(wrong)?;
    let others = asked.ignore_nodes.split(',').map(str::trim).filter(|part| !part.is_empty());
    let others: Vec<_> = others.collect();
    let ignore = if others.is_empty() {
        Vec::new()
    } else {
        let status = sources.status().await?;
        others.into_iter().map(|part| ignored(part, &status)).collect::<Result<_, _>>()?
    };
    change(&sources, AdminRequest::RemoveNode { order: None, host, ignore }).await
}

async fn decommission(State(sources): State<Sources>, _: FromHere) -> Result<(), Failed> {
    change(&sources, AdminRequest::Decommission { order: None }).await
}

async fn drain(State(sources): State<Sources>, _: FromHere) -> Result<(), Failed> {
    change(&sources, AdminRequest::Drain).await
}
