//! Serves `AdmissionReview`s over TLS. By default the API server lets an eviction pass if a call
//! fails. So a replica is ready only once its certificate is trusted, and goes on answering while
//! its Service drops it.

use super::{
    ANSWER_MAX, Answer, Webhook,
    certificate::{self, Publication},
};
use axum::{Json, Router, extract::State, http::StatusCode, routing::post};
use futures::StreamExt as _;
use group0_api::acceptor::Acceptor;
use hyper::server::conn::http1;
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use kube::Api;
use serde_json::{Value, json};
use std::{pin::pin, sync::Arc, time::Duration};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

/// The time between two checks of a bundle that has the certificate.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// The same while the bundle lacks it.
const RETRY_EVERY: Duration = Duration::from_secs(1);
/// The time between two lists of all `Group0Upgrade`s. Each question also lists those of its
/// namespace.
const LIST_EVERY: Duration = Duration::from_mins(1);
/// A Service sends connections to a deleted pod for up to this time.
const LINGER: Duration = Duration::from_secs(5);
/// The time for a handshake and a request.
const REQUEST_MAX: Duration = Duration::from_secs(5);
/// Further connections wait.
const CONNECTIONS_MAX: usize = 512;

/// Serves for the configuration with this name until shortly after `end`.
pub(in crate::platform::kubernetes) async fn serve(
    webhook: Webhook,
    name: String,
    listener: TcpListener,
    is_ready: watch::Sender<bool>,
    end: impl Future,
) {
    let webhook = Arc::new(webhook);
    let tls = watch::Sender::new(None);
    let routes = Router::new()
        .route("/evictions", post(eviction))
        .route("/removals", post(removal))
        .with_state(webhook.clone());

    let mut connections = JoinSet::new();
    let accept = async {
        let mut incoming = pin!(Acceptor::new(listener).connections());
        while let Some(stream) = incoming.next().await {
            connections.spawn(timeout(
                REQUEST_MAX + ANSWER_MAX,
                serve_connection(stream, tls.borrow().clone(), routes.clone()),
            ));

            while connections.try_join_next().is_some() {}
            if connections.len() >= CONNECTIONS_MAX {
                connections.join_next().await;
            }
        }
    };
    let linger = async {
        end.await;
        sleep(LINGER).await;
    };

    tokio::select! {
        () = accept => {}
        () = maintain(&webhook, &name, &tls, &is_ready) => {}
        () = linger => {}
    }
    connections.join_all().await;
}

/// Keeps the certificate published and the list of objects current, and drops idle state.
async fn maintain(
    webhook: &Webhook,
    name: &str,
    tls: &watch::Sender<Option<TlsAcceptor>>,
    is_ready: &watch::Sender<bool>,
) {
    let api = Api::all(webhook.client.clone());
    let mut certificate = None;
    let mut last_state = Ok(Publication::Added);
    let mut listed_at: Option<Instant> = None;

    loop {
        if listed_at.is_none_or(|time| time.elapsed() >= LIST_EVERY) {
            webhook.watchers.refresh().await;
            listed_at = Some(Instant::now());
        }

        let state = certificate::publish(&api, name, &mut certificate).await;
        if state != last_state {
            warn_of(name, &state);
        }

        let is_trusted = state == Ok(Publication::Trusted);
        if is_trusted {
            tls.send_replace(certificate.clone().map(|certificate| certificate.acceptor));
        }
        if is_trusted || state == Ok(Publication::NoConfiguration) {
            is_ready.send_replace(true);
        }

        webhook.refusals.forget_old().await;
        webhook.readers.close_idle().await;

        sleep(if is_trusted { CHECK_EVERY } else { RETRY_EVERY }).await;
        last_state = state;
    }
}

fn warn_of(name: &str, state: &Result<Publication, String>) {
    match state {
        Ok(Publication::Trusted | Publication::Added) => {}
        Ok(Publication::NoConfiguration) => tracing::warn!(
            name,
            "the ValidatingWebhookConfiguration does not exist, so no drain asks the operator"
        ),
        Err(reason) => tracing::warn!(
            name,
            why = reason,
            "the ValidatingWebhookConfiguration cannot get the certificate; the operator tries \
             again"
        ),
    }
}

/// A kept connection would lead to a replica that has ended, so each has one request.
async fn serve_connection(
    stream: TcpStream,
    tls: Option<TlsAcceptor>,
    routes: Router,
) -> Option<()> {
    let stream = TokioIo::new(tls?.accept(stream).await.ok()?);
    http1::Builder::new()
        .keep_alive(false)
        .serve_connection(stream, TowerToHyperService::new(routes))
        .await
        .ok()
}

async fn eviction(
    State(webhook): State<Arc<Webhook>>,
    Json(review): Json<Value>,
) -> Result<Json<Value>, (StatusCode, String)> {
    let request = &review["request"];
    let namespace = name_in(request, "namespace")?;
    let pod = name_in(request, "name")?;

    // `kubectl drain --dry-run=server` says so only in the options of the deletion.
    let is_dry_run =
        request["dryRun"] == true || request["object"]["deleteOptions"]["dryRun"][0].is_string();

    // Drains repeat an eviction only after this code.
    let refusal = (StatusCode::TOO_MANY_REQUESTS, "TooManyRequests");
    respond(request, webhook.answer(namespace, pod, is_dry_run).await, refusal)
}

async fn removal(
    State(webhook): State<Arc<Webhook>>,
    Json(review): Json<Value>,
) -> Result<Json<Value>, (StatusCode, String)> {
    let request = &review["request"];
    let answer = webhook.answer_removal(name_in(request, "namespace")?, request).await;

    respond(request, answer, (StatusCode::FORBIDDEN, "Forbidden"))
}

/// A refusal gets this code and this reason.
fn respond(
    request: &Value,
    answer: Answer,
    (code, reason): (StatusCode, &str),
) -> Result<Json<Value>, (StatusCode, String)> {
    let mut response = match answer {
        Answer::Yes => json!({"allowed": true}),
        Answer::No(message) => json!({
            "allowed": false,
            "status": {"code": code.as_u16(), "reason": reason, "message": message},
        }),
        Answer::Failed(reason) => return Err((StatusCode::SERVICE_UNAVAILABLE, reason)),
    };
    response["uid"] = request["uid"].clone();

    Ok(Json(json!({
        "apiVersion": "admission.k8s.io/v1",
        "kind": "AdmissionReview",
        "response": response,
    })))
}

/// Returns the name in this field. It goes into paths and into a command, so it must be plain.
fn name_in<'a>(request: &'a Value, field: &str) -> Result<&'a str, (StatusCode, String)> {
    if let Some(name) = request[field].as_str()
        && name.starts_with(char::is_alphanumeric)
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter))
    {
        return Ok(name);
    }

    Err((StatusCode::BAD_REQUEST, format!("request.{field} is no name")))
}
