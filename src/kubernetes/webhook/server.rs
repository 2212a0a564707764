//! Serves `AdmissionReview`s over TLS. The API server refuses an eviction if a call fails. So a
//! replica is ready only once its certificate is trusted, and goes on answering while its Service
//! drops it.

use super::{ANSWER_MAX, Webhook, registration::Publication};
use crate::kubernetes::api::errors::WEBHOOK_PATH;
use axum::{
    Json, Router,
    extract::{DefaultBodyLimit, Path, Request, State},
    http::StatusCode,
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
    routing::post,
};
use futures::StreamExt as _;
use group0_api::acceptor::Acceptor;
use hyper::server::conn::http1;
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use k8s_openapi::api::policy::v1::Eviction;
use kube::{
    Client,
    core::{
        DynamicObject, Status,
        admission::{AdmissionRequest, AdmissionResponse, AdmissionReview},
    },
};
use std::{pin::pin, sync::Arc, time::Duration};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Notify, watch},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

/// The time between two checks of a configuration that is up to date.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// The same while it is not.
const RETRY_EVERY: Duration = Duration::from_secs(1);
/// The review of an eviction has about 2 KiB, and more for a user in many groups.
const REVIEW_BYTES_MAX: usize = 256 * 1024;
/// A Service sends connections to a deleted pod for up to this time.
const LINGER: Duration = Duration::from_secs(5);
/// The time for a handshake and a request.
const REQUEST_MAX: Duration = Duration::from_secs(5);
/// Further connections wait.
const CONNECTIONS_MAX: usize = 512;

/// Serves until shortly after `end`. `watches` is a client without a time limit.
pub(in crate::kubernetes) async fn serve(
    webhook: Webhook,
    watches: Client,
    listener: TcpListener,
    is_ready: watch::Sender<bool>,
    end: impl Future,
) {
    let webhook = Arc::new(webhook);
    let tls = watch::Sender::new(None);
    let sets_changed = Notify::new();
    let routes = Router::new()
        .route(&format!("{WEBHOOK_PATH}{{secret}}"), post(eviction))
        .route_layer(middleware::from_fn_with_state(webhook.clone(), authenticate))
        .layer(DefaultBodyLimit::max(REVIEW_BYTES_MAX))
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
        () = webhook.watchers.watch(&watches, &sets_changed) => {}
        () = maintain(&webhook, &sets_changed, &tls, &is_ready) => {}
        () = linger => {}
    }
    connections.join_all().await;
}

/// Keeps the configuration up to date, and drops idle state.
async fn maintain(
    webhook: &Webhook,
    sets_changed: &Notify,
    tls: &watch::Sender<Option<TlsAcceptor>>,
    is_ready: &watch::Sender<bool>,
) {
    let mut certificate = None;
    let mut last_state = Ok(Publication::Changed);
    let mut is_list_due = true;

    loop {
        if is_list_due {
            is_list_due = webhook.watchers.refresh().await.is_err();
        }

        let state = webhook.registration.publish(&mut certificate, &webhook.watchers).await;
        if state != last_state {
            warn_of(&webhook.registration.name, &state);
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

        let pause = if is_trusted { CHECK_EVERY } else { RETRY_EVERY };
        is_list_due |= timeout(pause, sets_changed.notified()).await.is_ok();
        last_state = state;
    }
}

fn warn_of(name: &str, state: &Result<Publication, String>) {
    match state {
        Ok(Publication::Trusted | Publication::Changed) => {}
        Ok(Publication::NoConfiguration) => tracing::warn!(
            name,
            "the ValidatingWebhookConfiguration does not exist, so no drain asks the operator"
        ),
        Err(reason) => tracing::warn!(
            name,
            why = reason,
            "the ValidatingWebhookConfiguration cannot be updated; the operator tries again"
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

/// Runs before the body is read, so that other callers cost no memory.
async fn authenticate(
    State(webhook): State<Arc<Webhook>>,
    Path(secret): Path<String>,
    request: Request,
    next: Next,
) -> Response {
    if !webhook.registration.admits(&secret).await {
        return (StatusCode::FORBIDDEN, "only the API server may call this webhook")
            .into_response();
    }

    next.run(request).await
}

/// An incomplete review fails the call, and the API server then refuses the eviction.
async fn eviction(
    State(webhook): State<Arc<Webhook>>,
    Json(review): Json<AdmissionReview<Eviction>>,
) -> Result<Json<AdmissionReview<DynamicObject>>, StatusCode> {
    const INCOMPLETE: StatusCode = StatusCode::UNPROCESSABLE_ENTITY;

    let request: AdmissionRequest<Eviction> = review.try_into().map_err(|_| INCOMPLETE)?;
    let mut response = AdmissionResponse::from(&request);
    let namespace = request.namespace.ok_or(INCOMPLETE)?;
    let eviction = request.object.ok_or(INCOMPLETE)?;

    // `kubectl drain --dry-run=server` says so only in the options of the deletion.
    let stages = eviction.delete_options.and_then(|options| options.dry_run);
    let is_dry_run = request.dry_run || stages.is_some_and(|stages| !stages.is_empty());

    if let Err(message) = webhook.answer(&namespace, &request.name, is_dry_run).await {
        // Drains repeat an eviction only after this code.
        let code = StatusCode::TOO_MANY_REQUESTS.as_u16();
        response.allowed = false;
        response.result = Status::failure(&message, "TooManyRequests").with_code(code);
    }

    Ok(Json(response.into_review()))
}
