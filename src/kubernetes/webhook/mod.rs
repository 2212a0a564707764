//! The admission webhook by which a drain asks whether the pod of a node may stop.
//!
//! Every replica answers, whether it leads or not. It takes a new [`reading`] for each question,
//! and stores each yes in the [`grants`] that all replicas share. [`server`] speaks to the API
//! server, with a [`certificate`] of its own, and recognises it by a [`secret`]. [`watchers`] knows which
//! pods concern us, and the [`registration`] asks for only their evictions. [`refusals`] reports a drain
//! that waits for long. [`presence`] proves that the API server gets through.

mod certificate;
mod grants;
mod group0_node;
mod objects;
mod presence;
mod reading;
mod refusals;
mod registration;
mod secret;
mod server;
mod watchers;

pub(super) use presence::Proof;
pub(crate) use presence::state;
pub(super) use server::serve;

use super::{
    api::objects::find,
    metrics::Metrics,
    observe::{
        next_pod::{self, Stop},
        pod, scylla_operator,
        server_container::container_of,
    },
};
use crate::{
    crd::ALLOW_EVICTION,
    crd::Dialect,
    group0_node::eviction::Eviction as NodeEviction,
    scylla::eviction::{Eviction, Stops},
    text::{printable, shortened},
};
use grants::GrantStore;
use k8s_openapi::{api::core::v1::Pod, jiff::Timestamp};
use kube::{Api, Client, ResourceExt as _, runtime::events::Recorder};
use registration::Registration;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use watchers::Watchers;

/// The API server takes a late answer for a missing operator, so the chart's `timeoutSeconds` must
/// be longer.
const ANSWER_MAX: Duration = Duration::from_secs(13);
/// The reason leaves room for the way to overrule it in an event.
const REASON_CHARS_MAX: usize = 650;

fn refusal_text(namespace: &str, pod: &str, reason: &str) -> String {
    let reason = shortened(&printable(reason), REASON_CHARS_MAX);
    format!(
        "{pod} must not stop now. {reason} To overrule this: kubectl annotate -n {namespace} \
         pod/{pod} {ALLOW_EVICTION}=true"
    )
}

pub(super) struct Webhook {
    client: Client,
    grant_store: GrantStore,
    readers: reading::Readers,
    refusals: refusals::Refusals,
    registration: Registration,
    watchers: Watchers,
}

impl Webhook {
    /// `configuration` names the ValidatingWebhookConfiguration. `lease` is that of the operator, in the
    /// namespace `home`.
    pub fn new(
        client: &Client,
        configuration: &str,
        (home, lease): (&str, &str),
        namespaces: &[String],
        recorder: Recorder,
        metrics: Metrics,
    ) -> Self {
        Self {
            client: client.clone(),
            grant_store: GrantStore::new(client, home, lease),
            readers: reading::Readers::default(),
            refusals: refusals::Refusals::new(recorder, metrics),
            registration: Registration::new(client, configuration),
            watchers: Watchers::new(client, namespaces),
        }
    }

    /// Fails with the refusal.
    async fn answer(&self, namespace: &str, pod: &str, is_dry_run: bool) -> Result<(), String> {
        if is_dry_run && pod == presence::PROBE {
            return Err(presence::ECHO.into());
        }

        // The API server sends only protected pods, so a failed list refuses the eviction.
        let asked_at = Instant::now();
        let listing = self.watchers.read(Some(namespace), ANSWER_MAX / 2).await;
        let listing = listing.map_err(|failure| failure.text);
        let Some(object) = self.watchers.of(namespace, pod).await else { return listing };

        // A person can overrule a failed list and an unreadable object, too.
        let judgement = async {
            let Some(guarded) = self.guarded_pod(namespace, pod).await? else { return Ok(()) };
            listing?;

            let object = object.as_ref().map_err(String::clone)?;
            if pod::is_running(&guarded, &container_of(&guarded, &object.spec.cluster_ref)) {
                next_pod::check(&self.client, &guarded, Stop::Drain).await.unless_blocked()?;
            }

            match object.spec.cluster_ref.dialect {
                Dialect::Group0 => {
                    self.judge_node(&NodeEviction { object, pod }, &guarded, is_dry_run).await
                }
                Dialect::ScyllaDb => {
                    self.judge(&Eviction { object, pod }, &guarded, asked_at, is_dry_run).await
                }
            }
        };
        let reason = match timeout_at(asked_at + ANSWER_MAX, judgement).await {
            Ok(verdict) => verdict.err(),
            Err(_) => {
                Some(format!("The cluster could not be read within {} s.", ANSWER_MAX.as_secs()))
            }
        };

        let refusal = reason.map(|reason| refusal_text(namespace, pod, &reason));
        tracing::info!(namespace, pod, is_dry_run, refusal, "an eviction was judged");
        if !is_dry_run && let Ok(object) = &object {
            self.refusals.note(object, pod, refusal.as_deref()).await;
        }

        refusal.map_or(Ok(()), Err)
    }

    /// Returns nothing for a pod that is missing, ends already, or is overruled. A pod of this name
    /// may exist by the time of the deletion, but its node then does not serve yet.
    async fn guarded_pod(&self, namespace: &str, name: &str) -> Result<Option<Pod>, String> {
        let pods = Api::<Pod>::namespaced(self.client.clone(), namespace);
        let Some(pod) = find(pods, name).await? else { return Ok(None) };

        let is_overruled =
            pod.annotations().get(ALLOW_EVICTION).is_some_and(|value| value == "true");
        if is_overruled || pod.metadata.deletion_timestamp.is_some() {
            return Ok(None);
        }

        Ok(Some(pod))
    }

    async fn judge(
        &self,
        eviction: &Eviction<'_>,
        pod: &Pod,
        asked_at: Instant,
        is_dry_run: bool,
    ) -> Result<(), String> {
        objects::check_rollout(&self.client, eviction, pod).await?;

        let object = eviction.object;
        let is_discarded = scylla_operator::discards(&self.client, pod).await;
        let check_volumes = async || {
            if is_discarded {
                Ok(())
            } else {
                objects::check_volumes(&self.client, object, pod).await
            }
        };

        let is_running = pod::is_running(pod, &container_of(pod, &object.spec.cluster_ref));
        if let Some(answer) = eviction.at_once(is_running, is_discarded, Timestamp::now()) {
            answer?;
            return check_volumes().await;
        }

        let reading = self.readers.read(&self.client, object, asked_at).await?;
        let view = reading.view()?;

        // If another grant is stored first, this eviction is judged again. The caller limits the
        // time.
        loop {
            let page = self.grant_store.read().await?;
            let stops = Stops {
                began: reading.began,
                deleted: &reading.deleted,
                uids: &reading.uids,
                grants: &page.grants,
                is_discarded,
            };
            let Some(grant) = eviction.judge(&view, &stops)? else {
                return check_volumes().await;
            };

            objects::check_budget(&self.client, pod).await?;

            if is_dry_run || self.grant_store.add(page, grant).await? {
                return Ok(());
            }
        }
    }
}
