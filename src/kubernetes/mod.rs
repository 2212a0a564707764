//! The platform of pods, and the command `group0-operator run`.
//!
//! The [`controller`] reconciles each `Group0Upgrade`. It [`observe`]s the cluster, and carries out
//! [`actions`]. Every process serves the [`webhook`] for drains.
//!
//! Each module imports only those before it: [`api`], [`observe`], [`actions`], [`metrics`],
//! [`webhook`], [`controller`].

pub mod actions;
pub mod api;
pub mod controller;
mod metrics;
pub mod observe;
pub(crate) mod webhook;

use crate::{error::Error, signals::Signals, unique};
use api::{kubeconfig, server::ApiServer};
use clap::Args;
use controller::{
    http, leader,
    lease::{Candidate, Leadership},
};
use kube::Client;
use metrics::Metrics;
use std::net::SocketAddr;
use tokio::{
    sync::{oneshot, watch},
    task::JoinSet,
};

/// Arguments of `run`.
#[derive(Args, Debug)]
pub struct RunArguments {
    /// A namespace whose upgrades are performed. Can be given several times. The default is all
    /// namespaces.
    #[arg(long = "namespace", value_name = "NAME")]
    pub namespaces: Vec<String>,
    /// The Lease by which several processes elect a leader.
    #[arg(long, default_value = "group0-operator", value_name = "NAME")]
    pub lease: String,
    /// The namespace of the Lease. The default is the namespace of this process.
    #[arg(long, env = "POD_NAMESPACE", value_name = "NAME")]
    pub lease_namespace: Option<String>,
    /// The name of this process in the Lease. The default is a unique name.
    #[arg(long, env = "POD_NAME", value_name = "NAME")]
    pub identity: Option<String>,
    /// The address that serves /live, /ready and /metrics.
    #[arg(long, default_value = "0.0.0.0:8080", value_name = "ADDRESS")]
    pub http_address: SocketAddr,
    /// Check each eviction of a database pod. The operator keeps the webhook evictions.group0.dev in the
    /// ValidatingWebhookConfiguration with this name up to date.
    #[arg(long, value_name = "NAME")]
    pub webhook: Option<String>,
    /// The address that serves that webhook, with TLS.
    #[arg(long, default_value = "0.0.0.0:10250", value_name = "ADDRESS", requires = "webhook")]
    pub webhook_address: SocketAddr,
}

/// The field manager of the fields that the operator sets.
pub const FIELD_MANAGER: &str = "group0-operator";

/// Waits until this process is elected, then performs the upgrades, until a signal ends it.
pub async fn run(arguments: &RunArguments) -> Result<(), Error> {
    let mut signals = Signals::new()?;
    let client = connect().await?;
    let home =
        arguments.lease_namespace.clone().unwrap_or_else(|| client.default_namespace().to_owned());
    let identity =
        arguments.identity.clone().unwrap_or_else(|| format!("group0-operator-{}", unique::id()));
    let metrics = Metrics::default();
    let (mut candidate, leads) = Candidate::new(&client, &home, &arguments.lease, &identity);
    let leader = leader::Leader {
        client,
        watches: api_server().await?.watches().map_err(|why| unreachable(&why))?,
        forwards: api_server().await?.forwards().map_err(|why| unreachable(&why))?,
        namespaces: arguments.namespaces.clone(),
        identity,
        lease: format!("{home}/{}", arguments.lease),
        has_webhook: arguments.webhook.is_some(),
        leads,
        metrics: metrics.clone(),
    };
    let listener = http::listen(arguments.http_address, "--http-address").await?;
    let ((is_ready, readiness), (stop, stopped)) =
        (watch::channel(arguments.webhook.is_none()), oneshot::channel::<()>());
    let mut webhooks = JoinSet::new();
    if let Some(name) = &arguments.webhook {
        let listener = http::listen(arguments.webhook_address, "--webhook-address").await?;
        let webhook = webhook::Webhook::new(
            &leader.client,
            name,
            (&home, &arguments.lease),
            &arguments.namespaces,
            leader.recorder(),
            metrics.clone(),
        );
        let watches = leader.watches.clone();
        webhooks.spawn(webhook::serve(webhook, watches, listener, is_ready, stopped));
    }
    tokio::select! {
        () = candidate.run() => {}
        () = http::serve(listener, metrics, readiness) => {}
        () = lead_when_elected(&leader) => {}
        name = signals.next() => tracing::info!("ended by {name}"),
    }
    drop(stop);
    let released = candidate.release().await;
    webhooks.join_all().await;
    released
}

/// Connects to the API server with the settings of `KUBECONFIG`, or with those of the pod in which
/// this process runs. The returned client has a timeout for each response, so it cannot be used for
/// watches.
pub async fn connect() -> Result<Client, Error> {
    api_server().await?.client().map_err(|why| unreachable(&why))
}

async fn api_server() -> Result<ApiServer, Error> {
    ApiServer::chosen(&kubeconfig::Choice::default()).await.map_err(|why| unreachable(&why))
}

fn unreachable(why: &str) -> Error {
    Error::failure(format!(
        "the API server cannot be reached: {why}; run in a pod, or set KUBECONFIG"
    ))
}

async fn lead_when_elected(leader: &leader::Leader) {
    let (identity, metrics) = (&leader.identity, &leader.metrics);
    let mut leads: Leadership = leader.leads.clone();
    loop {
        metrics.lead(false);
        if leads.wait_for(Option::is_some).await.is_err() {
            return;
        }
        metrics.lead(true);
        tracing::info!(identity, "this process leads now");
        tokio::select! {
            () = leader.lead() => {}
            _ = leads.wait_for(Option::is_none) => tracing::warn!(identity, "this process no \
                                                                             longer leads"),
        }
    }
}
