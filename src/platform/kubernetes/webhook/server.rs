//! Serves `AdmissionReview`s over TLS. By default the API server lets an eviction pass if a call fails. So a replica is
//! ready only once its certificate is trusted, and goes on answering while its Service drops it.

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

/// The time between two checks of the bundle: while it lacks the certificate, and afterwards.
const CHECK_EVERY: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(5)];
/// The time between two lists of all `Group0Upgrade`s. Each question also lists those of its namespace.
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
    let (webhook, tls) = (Arc::new(webhook), watch::Sender::new(None));
    let routes = Router::new().route("/evictions", post(review)).with_state(webhook.clone());
    let mut served = JoinSet::new();
    let accept = async {
        let mut incoming = pin!(Acceptor::new(listener).connections());
        while let Some(stream) = incoming.next().await {
            served.spawn(timeout(
                REQUEST_MAX + ANSWER_MAX,
                attend(stream, tls.borrow().clone(), routes.clone()),
            ));
            while served.try_join_next().is_some() {}
            if served.len() >= CONNECTIONS_MAX {
                served.join_next().await;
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
    served.join_all().await;
}

async fn maintain(
    webhook: &Webhook,
    name: &str,
    tls: &watch::Sender<Option<TlsAcceptor>>,
    is_ready: &watch::Sender<bool>,
) {
    let (api, mut own, mut last) = (Api::all(webhook.client.clone()), None, Ok(Publication::Added));
    let mut listed_at: Option<Instant> = None;
    loop {
        if listed_at.is_none_or(|it| it.elapsed() >= LIST_EVERY) {
            webhook.watchers.refresh().await;
            listed_at = Some(Instant::now());
        }
        let state = certificate::publish(&api, name, &mut own).await;
        match &state {
            Ok(Publication::Trusted) => drop(tls.send_replace(own.clone().map(|it| it.acceptor))),
            _ if state == last => {}
            Ok(Publication::Added) => {}
            Ok(Publication::NoConfiguration) => tracing::warn!(
                name,
                "the ValidatingWebhookConfiguration does not exist, so no drain asks the operator"
            ),
            Err(why) => tracing::warn!(
                name,
                why,
                "the ValidatingWebhookConfiguration cannot get the certificate; the operator tries again"
            ),
        }
        if matches!(state, Ok(Publication::Trusted | Publication::NoConfiguration)) {
            is_ready.send_replace(true);
        }
        webhook.refusals.forget_old().await;
        webhook.readers.close_idle().await;
        sleep(CHECK_EVERY[usize::from(state == Ok(Publication::Trusted))]).await;
        last = state;
    }
}

/// A kept connection would lead to a replica that has ended, so each has one request.
async fn attend(stream: TcpStream, tls: Option<TlsAcceptor>, routes: Router) -> Option<()> {
    let stream = TokioIo::new(tls?.accept(stream).await.ok()?);
    http1::Builder::new()
        .keep_alive(false)
        .serve_connection(stream, TowerToHyperService::new(routes))
        .await
        .ok()
}

async fn review(
    State(webhook): State<Arc<Webhook>>,
    Json(review): Json<Value>,
) -> Result<Json<Value>, (StatusCode, String)> {
    let request = &review["request"];
    // The names go into paths and into a command.
    let name = |field: &str| {
        let is_name = |it: &&str| {
            it.starts_with(char::is_alphanumeric)
                && it.chars().all(|it| it.is_ascii_alphanumeric() || "-.".contains(it))
        };
        request[field]
            .as_str()
            .filter(is_name)
            .ok_or((StatusCode::BAD_REQUEST, format!("request.{field} is no name")))
    };
    // `kubectl drain --dry-run=server` says so only in the options of the deletion.
    let is_dry_run =
        request["dryRun"] == true || request["object"]["deleteOptions"]["dryRun"][0].is_string();
    let mut response = match webhook.answer(name("namespace")?, name("name")?, is_dry_run).await {
        Answer::Yes => json!({"allowed": true}),
        // Drains repeat an eviction only after this code.
        Answer::No(why) => {
            json!({"allowed": false, "status": {"code": 429, "reason": "TooManyRequests", "message": why}})
        }
        Answer::Failed(why) => return Err((StatusCode::SERVICE_UNAVAILABLE, why)),
    };
    response["uid"] = request["uid"].clone();
    Ok(Json(
        json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}),
    ))
}
