//! The REST API and the metrics endpoint. This file has the routes that read the node's status. All
//! other routes are in [`ring`], [`raft`], [`scylla`], [`nodetool`], [`logger`] and [`injection`].
//!
//! If a route also exists in ScyllaDB, it returns ScyllaDB's status codes and error texts. As in
//! ScyllaDB, each path may end with `/`. An unknown path or a wrong method is answered with 404.

mod injection;
mod logger;
mod login;
mod nodetool;
mod raft;
mod ring;
mod scylla;
mod tables;

use crate::{
    credentials::Credentials,
    health::Health,
    injection::Injections,
    metrics::Metrics,
    port::{Asked, Port},
};
use axum::{
    Json, Router,
    extract::{Path, Request, State},
    http::{StatusCode, Uri, header, uri::PathAndQuery},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::get,
};
use group0_core::{
    io::{AdminReply, AdminRequest, Lagging},
    status::{Boot, Procedure, Status},
};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};
use tokio::net::TcpListener;
use tower::util::MapRequest;

/// The time limit for getting the node's status from its driver loop. The loop normally answers
/// within microseconds. If it takes longer than this limit, the client gets an error.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The data that the routes use. `port` is set once the store is open.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// Whether the node is usable.
    pub health: Health,
    /// The metrics.
    pub metrics: Metrics,
    /// The errors that tests inject.
    pub injections: Injections,
    /// Sends requests to the driver loop of the node.
    pub port: Arc<OnceLock<Port>>,
    /// The credentials that clients need, if any.
    pub credentials: Option<Credentials>,
    /// Whether the node imitates ScyllaDB, whose tools send no credentials with a change.
    pub imitates_scylla: bool,
    /// When the node started.
    pub start: Start,
}

/// The time at which this value was created.
#[derive(Clone, Copy, Debug)]
pub struct Start(pub Instant);

impl Default for Start {
    fn default() -> Self {
        Self(Instant::now())
    }
}

/// Serves all routes until the task is dropped.
pub async fn serve(listener: TcpListener, sources: Sources) {
    serve_routes(listener, routes(sources)).await;
}

/// Serves only the requests that read. The metrics port needs this: many clients may reach it, and
/// behind a proxy in the same pod all of them would count as local.
pub(crate) async fn serve_reads(listener: TcpListener, sources: Sources) {
    let reads_only = middleware::from_fn(async |request: Request, next: Next| {
        if request.method().is_safe() {
            return next.run(request).await;
        }
        let why = "the metrics port accepts no changes; nothing was changed. Send the request to \
                   the REST port (api_port)";
        Failed(StatusCode::FORBIDDEN, why.into()).into_response()
    });
    serve_routes(listener, routes(sources).layer(reads_only)).await;
}

async fn serve_routes(listener: TcpListener, routes: Router) {
    let routes = MapRequest::new(routes, without_last_slash);
    group0_api::http::serve(listener, Router::new().fallback_service(routes)).await;
}

/// Removes a `/` at the end of the path. No route has one.
fn without_last_slash(mut request: Request) -> Request {
    let uri = request.uri();
    let path = uri.path().trim_end_matches('/');
    if !path.is_empty() && path.len() < uri.path().len() {
        let target = uri.query().map_or_else(|| path.to_owned(), |query| format!("{path}?{query}"));
        let mut parts = uri.clone().into_parts();
        parts.path_and_query = PathAndQuery::try_from(target).ok();
        if let Ok(uri) = Uri::from_parts(parts) {
            *request.uri_mut() = uri;
        }
    }
    request
}

fn routes(sources: Sources) -> Router {
    Router::new()
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(readyz))
        .route("/metrics", get(metrics))
        .route("/storage_service/raft_upgrade", get(raft_upgrade))
        .route("/storage_service/hostid/local", get(host_id))
        .route("/storage_service/host_id", get(host_ids))
        .route("/gossiper/generation_number/{address}", get(generation))
        .route("/gossiper/endpoint/live", get(live))
        .route("/gossiper/endpoint/down", get(down))
        .merge(injection::routes())
        .merge(logger::routes())
        .merge(nodetool::routes())
        .merge(raft::routes())
        .merge(ring::routes())
        .merge(scylla::routes())
        .fallback(async || Failed::not_found())
        .method_not_allowed_fallback(async || Failed::not_found())
        .layer(middleware::from_fn_with_state(sources.clone(), login::guard_changes))
        .with_state(sources)
}

impl Sources {
    async fn status(&self) -> Result<Box<Status>, Failed> {
        let mut asked = self.ask(AdminRequest::GetStatus)?;
        match tokio::time::timeout(STATUS_TIMEOUT, asked.next()).await {
            Ok(Some(AdminReply::Status(status))) => Ok(status),
            Ok(_) => Err(Failed::unavailable(
                &self.health.ready().err().unwrap_or_else(|| "the node is stopping".to_owned()),
            )),
            Err(_) => Err(Failed::unavailable(&format!(
                "the node is busy: it has not reported its status within {STATUS_TIMEOUT:?}. Try again"
            ))),
        }
    }

    fn ask(&self, request: AdminRequest) -> Result<Asked<AdminReply>, Failed> {
        let port = self.port.get().ok_or_else(Failed::not_found)?;
        port.admin(request).map_err(|error| Failed::unavailable(&error))
    }

    /// The tokens of all nodes. A node that has not joined the ring knows none.
    async fn tokens(&self) -> Result<BTreeMap<i64, IpAddr>, Failed> {
        if self.status().await.is_ok_and(|status| status.boot != Boot::Completed) {
            return Ok(BTreeMap::new());
        }
        match self.ask(AdminRequest::GetTokens)?.next().await {
            Some(AdminReply::Tokens(tokens)) => {
                Ok(tokens.into_iter().map(|(token, address)| (token, address.ip())).collect())
            }
            Some(AdminReply::Refused(why)) => Err(Failed::unavailable(&why)),
            _ => Err(Failed::unavailable("the node is stopping")),
        }
    }
}

/// The addresses of all nodes, this one first.
fn addresses(status: &Status) -> impl Iterator<Item = IpAddr> {
    let peers = status.peers.values().map(|peer| peer.address.ip());
    std::iter::once(status.address.ip()).chain(peers)
}

/// Parses the address of a node.
fn address(text: &str) -> Result<IpAddr, Failed> {
    text.parse().map_err(|_| Failed::invalid_argument(text))
}

/// Sends a request that changes the node, and waits until the node has carried it out. There is no
/// time limit here, because the node applies its own time limit to the request.
async fn change(sources: &Sources, request: AdminRequest) -> Result<(), Failed> {
    match sources.ask(request)?.next().await {
        Some(AdminReply::Done) => Ok(()),
        Some(AdminReply::Refused(why)) => Err(Failed(StatusCode::INTERNAL_SERVER_ERROR, why)),
        _ => Err(Failed::unavailable("the node is stopping; check the outcome on another node")),
    }
}

/// A failed request, in the format of ScyllaDB's REST API.
struct Failed(StatusCode, String);

impl Failed {
    /// The node cannot answer now.
    fn unavailable(why: &(impl ToString + ?Sized)) -> Self {
        Self(StatusCode::SERVICE_UNAVAILABLE, why.to_string())
    }

    /// The 404 response, for an unknown path, a wrong method, or a path that is not available yet.
    /// Most paths become available only after the store is open. This imitates ScyllaDB, which
    /// registers its paths one by one while it starts.
    fn not_found() -> Self {
        Self(StatusCode::NOT_FOUND, "Not found".to_owned())
    }

    /// A parameter has an invalid value. Clients of ScyllaDB read the code and the text, so both
    /// are the same here.
    fn invalid_argument(why: &str) -> Self {
        Self(StatusCode::INTERNAL_SERVER_ERROR, format!("std::invalid_argument ({why})"))
    }
}

impl IntoResponse for Failed {
    fn into_response(self) -> Response {
        (self.0, Json(json!({ "message": self.1, "code": self.0.as_u16() }))).into_response()
    }
}

type Answer = Result<Json<Value>, Failed>;

/// Answers the readiness probe. A schema that differs from a peer's affects the answer as follows:
///
/// * If this node knows that it is behind, it is not ready, so Kubernetes sends clients elsewhere.
/// * If it is unclear which node is behind, this node stays ready and adds a warning. Otherwise all
///   nodes might report that they are not ready, and none would serve clients.
async fn readyz(State(sources): State<Sources>) -> Response {
    let lagging = sources.health.lagging();
    let ready = sources.health.ready().and_then(|()| match &lagging {
        Some(Lagging { is_behind: true, why }) => Err(why.clone()),
        _ => Ok(()),
    });
    match ready {
        Ok(()) => {
            let lagging = lagging.as_ref().map(|lagging| &lagging.why);
            let warnings = sources.health.missing().iter().chain(lagging);
            let warnings = warnings.map(|what| format!("warning: {what}\n"));
            format!("ready\n{}", warnings.collect::<String>()).into_response()
        }
        Err(reason) => {
            (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {reason}\n")).into_response()
        }
    }
}

async fn metrics(State(sources): State<Sources>) -> Response {
    let status = sources.status().await.ok();
    sources.metrics.missing_protection(sources.health.missing().len());
    sources.metrics.schema_lagging(sources.health.lagging().is_some());
    let text = sources.metrics.text(status.as_deref(), sources.health.ready().is_ok());
    ([(header::CONTENT_TYPE, OPEN_METRICS)], text).into_response()
}

async fn raft_upgrade(State(sources): State<Sources>) -> Answer {
    Ok(Json(upgrade_json(&*sources.status().await?)))
}

fn upgrade_json(status: &Status) -> Value {
    let mut answer = json!({
        "state": status.upgrade_state.name(),
        "feature_enabled": status.feature_enabled,
        "held": status.held,
        "operator_epoch": status.operator_epoch,
        "recovery": status.recovery,
        "group_id": status.group.as_ref().map(|group| group.group.to_string()),
    });
    let (phase, step) = match &status.procedure {
        Procedure::Idle => ("idle", None),
        Procedure::Running { step, .. } => ("running", Some(*step)),
        Procedure::Failed { step, .. } => ("failed", Some(*step)),
        Procedure::Done => ("done", None),
    };
    answer["phase"] = json!(phase);
    answer["step"] =
        json!(step.map(|step| json!({ "number": step.number(), "name": step.name() })));
    if let Procedure::Running { waiting, since, .. } = &status.procedure {
        answer["waiting"] = waiting.iter().map(|waiting| json!(waiting.to_string())).collect();
        answer["since_micros"] = json!(since.0);
    }
    if let Procedure::Failed { cause, .. } = &status.procedure {
        answer["cause"] = json!(cause);
    }
    answer
}

async fn host_id(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.status().await?.host.to_string())))
}

async fn host_ids(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    let own = (status.address, status.host);
    let all = status.peers.iter().map(|(host, peer)| (peer.address, *host)).chain([own]);
    let pairs: Vec<_> = all
        .map(|(address, host)| json!({ "key": address.ip(), "value": host.to_string() }))
        .collect();
    Ok(Json(json!(pairs)))
}

async fn live(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    let up = status.peers.values().filter(|peer| peer.up).map(|peer| peer.address.ip());
    Ok(Json(json!([status.address.ip()].into_iter().chain(up).collect::<Vec<_>>())))
}

async fn down(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    let down = status.peers.values().filter(|peer| !peer.up).map(|peer| peer.address.ip());
    Ok(Json(json!(down.collect::<Vec<_>>())))
}

async fn generation(State(sources): State<Sources>, Path(asked): Path<String>) -> Answer {
    let (address, status) = (address(&asked)?, sources.status().await?);
    let peers = status.peers.values().map(|peer| (peer.address.ip(), peer.generation));
    let known =
        peers.chain([(status.address.ip(), status.generation)]).find(|(ip, _)| *ip == address);
    let unknown = || {
        let why = format!("std::out_of_range (ep={address})");
        Failed(StatusCode::INTERNAL_SERVER_ERROR, why)
    };
    known.map(|(_, generation)| Json(json!(generation.0))).ok_or_else(unknown)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::Body;
    use tower::ServiceExt as _;

    /// Asks a node that has not opened its store yet.
    async fn code(path: &str) -> u16 {
        let routes = MapRequest::new(routes(Sources::default()), without_last_slash);
        let request = Request::get(path).body(Body::empty()).unwrap();
        routes.oneshot(request).await.unwrap().status().as_u16()
    }

    #[tokio::test]
    async fn a_starting_node_does_not_serve_most_paths_yet() {
        for path in ["/storage_service/hostid/local", "/gossiper/endpoint/live/", "/snitch/rack"] {
            assert_eq!(code(path).await, 404, "{path}");
        }
        assert_eq!((code("/healthz").await, code("/readyz").await), (200, 503));
        assert_eq!(code("/storage_service/operation_mode/?a=b").await, 200);
        assert_eq!(code("/").await, 404);
    }
}
