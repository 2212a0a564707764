//! The admission webhook by which a drain asks whether a ScyllaDB pod may stop.
//!
//! Every replica answers, whether it leads or not. It takes a new [`reading`] for each question, and stores each yes
//! in the [`ledger`] that all replicas share. [`server`] speaks to the API server, with a [`certificate`] of its own.
//! [`watchers`] knows which pods concern us, and [`refusals`] reports a drain that waits for long.

mod certificate;
mod ledger;
mod reading;
mod refusals;
mod server;
mod surroundings;
mod watchers;

pub(super) use server::serve;

use super::{metrics::Metrics, observed::container_of, pod};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        eviction::{Eviction, Stops},
        findings,
    },
    model::text::{printable, shortened},
};
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, Client, ResourceExt as _, runtime::events::Recorder};
use ledger::Ledger;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use watchers::Watchers;

/// The annotation of a pod with which a person overrules the answer.
const OVERRULE: &str = "group0.dev/allow-eviction";
/// The API server takes a late answer for a missing operator, so the chart's `timeoutSeconds` must be longer.
const ANSWER_MAX: Duration = Duration::from_secs(13);
/// The eviction of another pod waits at most this long for the list of `Group0Upgrade`s.
const LIST_MAX: Duration = Duration::from_secs(2);
/// The reason leaves room for the way to overrule it in an event.
const REASON_CHARS_MAX: usize = 650;

enum Answer {
    Yes,
    No(String),
    /// It is unknown whether the pod is watched, so the webhook's `failurePolicy` decides.
    Failed(String),
}

pub(super) struct Webhook {
    client: Client,
    ledger: Ledger,
    readers: reading::Readers,
    refusals: refusals::Refusals,
    watchers: Watchers,
}

impl Webhook {
    /// `lease` is that of the operator, in the namespace `home`.
    pub fn new(
        client: &Client,
        (home, lease): (&str, &str),
        namespaces: &[String],
        recorder: Recorder,
        metrics: Metrics,
    ) -> Self {
        Self {
            client: client.clone(),
            ledger: Ledger::new(client, home, lease),
            readers: reading::Readers::default(),
            refusals: refusals::Refusals::new(recorder, metrics),
            watchers: Watchers::new(client, namespaces),
        }
    }

    async fn answer(&self, namespace: &str, pod: &str, is_dry_run: bool) -> Answer {
        let asked_at = Instant::now();
        let is_known = self.watchers.of(namespace, pod).await.is_some();
        let patience = if is_known { ANSWER_MAX / 2 } else { LIST_MAX };
        let listed = self.watchers.read(Some(namespace), patience).await;
        let Some(object) = self.watchers.of(namespace, pod).await else {
            return listed.map_or_else(Answer::Failed, |()| Answer::Yes);
        };
        let eviction = Eviction { object: &object, pod };
        let judged = async {
            let Some(pod) = self.guarded_pod(namespace, pod).await? else { return Ok(()) };
            listed?;
            self.judge(&eviction, &pod, asked_at, is_dry_run).await
        };
        let late =
            |_| Err(format!("The cluster could not be read within {} s.", ANSWER_MAX.as_secs()));
        let refusal =
            timeout_at(asked_at + ANSWER_MAX, judged).await.unwrap_or_else(late).err().map(|why| {
                format!(
                    "{pod} must not stop now. {} To overrule this: kubectl annotate -n \
                     {namespace} pod/{pod} {OVERRULE}=true",
                    shortened(&printable(&why), REASON_CHARS_MAX)
                )
            });
        tracing::info!(namespace, pod, is_dry_run, refusal, "an eviction was judged");
        if !is_dry_run {
            self.refusals.note(&object, pod, refusal.as_deref()).await;
        }
        refusal.map_or(Answer::Yes, Answer::No)
    }

    /// Returns nothing for a pod that is missing, ends already, or is overruled. A pod of this name may exist by the
    /// time of the deletion, but its node then does not serve yet.
    async fn guarded_pod(&self, namespace: &str, name: &str) -> Result<Option<Pod>, String> {
        let pods = Api::<Pod>::namespaced(self.client.clone(), namespace);
        Ok(surroundings::find(pods, Some(name)).await?.filter(|it| {
            it.metadata.deletion_timestamp.is_none()
                && it.annotations().get(OVERRULE).is_none_or(|it| it != "true")
        }))
    }

    async fn judge(
        &self,
        eviction: &Eviction<'_>,
        pod: &Pod,
        asked_at: Instant,
        is_dry_run: bool,
    ) -> Result<(), String> {
        let object = eviction.object;
        let is_running = pod::is_running(pod, &container_of(pod, &object.spec.cluster_ref));
        surroundings::rollout(&self.client, eviction, pod).await?;
        if let Some(answer) = eviction.at_once(is_running, k8s_openapi::jiff::Timestamp::now()) {
            return answer;
        }
        let reading = self.readers.read(&self.client, object, asked_at).await?;
        let unread = || {
            findings::of_unread(&reading.survey)
                .first()
                .map(findings::finding::ExplainedFinding::described)
                .unwrap_or_default()
        };
        let view = View {
            placement: reading.placement.as_deref().map_err(String::as_str),
            ..View::of(&reading.survey).ok_or_else(unread)?
        };
        loop {
            let page = self.ledger.read().await?;
            let stops =
                Stops { began: reading.began, deleted: &reading.deleted, grants: &page.grants };
            let Some(grant) = eviction.judge(&view, &stops)? else {
                return Ok(());
            };
            tokio::try_join!(
                surroundings::machine(&self.client, pod),
                surroundings::budget(&self.client, pod)
            )?;
            if is_dry_run || self.ledger.add(page, grant).await? {
                return Ok(());
            }
        }
    }
}
