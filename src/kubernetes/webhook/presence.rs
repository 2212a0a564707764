//! Finds out whether the webhook protects a namespace. Only an answer to the dry run of an eviction
//! proves that the API server reaches it.

use crate::{
    error::api_error_text,
    kubernetes::api::errors::{WEBHOOK_NAME, eviction_error},
    scylla::instance::Webhook,
};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration, core::v1::Pod, policy::v1::Eviction,
};
use kube::{
    Api, Client,
    api::{ListParams, ObjectMeta, PostParams},
    core::{Selector, SelectorExt as _},
};
use serde_json::Value;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, timeout};

/// The pod that the dry run names. The API server asks its webhooks before it seeks a pod.
pub(super) const PROBE: &str = "group0-webhook-probe-0";
/// The webhook's refusal of that dry run.
pub(super) const ECHO: &str = "The webhook of group0 has been reached.";

/// The webhook answers the dry run without any request of its own.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// The time after which the operator repeats a proof.
const PROOF_LASTS: Duration = Duration::from_mins(2);
/// The pause after a first failure. It doubles, up to [`PROOF_LASTS`].
const FIRST_PAUSE: Duration = Duration::from_secs(1);

/// The last dry run of the operator.
pub(in crate::kubernetes) struct Proof {
    state: Webhook,
    due: Instant,
    pause: Duration,
}

impl Proof {
    pub fn new(is_on: bool) -> Self {
        let untried = Webhook::Unknown("it has not been tried yet".into());
        let state = if is_on { untried } else { Webhook::Off };

        Self { state, due: Instant::now(), pause: FIRST_PAUSE }
    }

    pub fn state(&self) -> Webhook {
        self.state.clone()
    }

    /// Repeats the dry run, if that is due.
    pub async fn renew(&mut self, client: &Client, namespace: &str) {
        if self.state == Webhook::Off || Instant::now() < self.due {
            return;
        }

        self.state = dry_run(client, namespace).await;
        if self.state == Webhook::Reached {
            (self.due, self.pause) = (Instant::now() + PROOF_LASTS, FIRST_PAUSE);
        } else {
            self.due = Instant::now() + self.pause;
            self.pause = PROOF_LASTS.min(2 * self.pause);
        }
    }
}

/// Returns the state for a command, which does not know the options of the operator.
pub(crate) async fn state(client: &Client, namespace: &str) -> Webhook {
    match is_installed(client, namespace).await {
        Ok(true) => dry_run(client, namespace).await,
        Ok(false) => Webhook::Off,
        Err(reason) => Webhook::Unknown(reason),
    }
}

async fn dry_run(client: &Client, namespace: &str) -> Webhook {
    let pods = Api::<Pod>::namespaced(client.clone(), namespace);
    let parameters = PostParams { dry_run: true, ..PostParams::default() };
    let eviction = Eviction {
        metadata: ObjectMeta { name: Some(PROBE.into()), ..ObjectMeta::default() },
        ..Eviction::default()
    };

    let request = pods.create_subresource::<_, Value>("eviction", PROBE, &parameters, &eviction);
    let Ok(answer) = timeout(ANSWER_MAX, request).await else {
        return Webhook::Unreached(format!("has got no answer within {} s", ANSWER_MAX.as_secs()));
    };

    match answer {
        Err(kube::Error::Api(status)) if status.message.contains(ECHO) => Webhook::Reached,
        Err(kube::Error::Api(status)) if status.message.contains(WEBHOOK_NAME) => {
            Webhook::Unreached("has failed at the call of the webhook".into())
        }
        Err(kube::Error::Api(status)) if status.code == 404 => {
            Webhook::Unreached("has passed without its verdict".into())
        }
        Ok(_) => Webhook::Unreached("has passed without its verdict".into()),
        Err(error) => Webhook::Unknown(eviction_error(&error)),
    }
}

/// Fails with the reason if the configurations cannot be listed.
async fn is_installed(client: &Client, namespace: &str) -> Result<bool, String> {
    let api = Api::<ValidatingWebhookConfiguration>::all(client.clone());
    let list = api.list(&ListParams::default()).await.map_err(|error| api_error_text(&error))?;

    // The chart selects namespaces by their name alone.
    let labels = BTreeMap::from([("kubernetes.io/metadata.name".to_owned(), namespace.to_owned())]);
    let mut webhooks =
        list.into_iter().filter_map(|configuration| configuration.webhooks).flatten();

    Ok(webhooks.any(|webhook| {
        let selector = webhook.namespace_selector.map(Selector::try_from);
        let selects = selector.is_none_or(|selector| selector.is_ok_and(|it| it.matches(&labels)));
        webhook.name == WEBHOOK_NAME && selects
    }))
}
