//! `/live`, `/ready` and `/metrics`.

use crate::{error::Error, kubernetes::metrics::Metrics};
use axum::{
    Router,
    extract::State,
    http::{StatusCode, header::CONTENT_TYPE},
    response::IntoResponse,
    routing::get,
};
use std::net::SocketAddr;
use tokio::{net::TcpListener, sync::watch};

/// The content type that Prometheus expects.
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// `option` is the one that sets the address.
pub async fn listen(address: SocketAddr, option: &str) -> Result<TcpListener, Error> {
    TcpListener::bind(address).await.map_err(|error| {
        Error::failure(format!(
            "the operator cannot listen on {address}: {error}; choose another address with {option}"
        ))
    })
}

/// Serves until the future is dropped. A process that does not lead is ready as well.
pub async fn serve(listener: TcpListener, metrics: Metrics, is_ready: watch::Receiver<bool>) {
    let ready = move || {
        let why = (
            StatusCode::SERVICE_UNAVAILABLE,
            "the API server does not trust the webhook's certificate yet\n",
        );
        std::future::ready(is_ready.borrow().then_some("ready\n").ok_or(why))
    };
    let app = Router::new()
        .route("/live", get(|| async { "alive\n" }))
        .route("/ready", get(ready))
        .route("/metrics", get(text))
        .with_state(metrics);
    group0_api::http::serve(listener, app).await;
}

async fn text(State(metrics): State<Metrics>) -> impl IntoResponse {
    ([(CONTENT_TYPE, OPEN_METRICS)], metrics.text())
}
