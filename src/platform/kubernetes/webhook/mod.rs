//! The admission webhook by which a drain asks whether a ScyllaDB pod may stop.
//!
//! Every replica answers, whether it leads or not. It takes a new [`reading`] for each question, and stores each yes
//! in the [`ledger`] that all replicas share. [`server`] speaks to the API server, with a [`certificate`] of its own.
//! [`refusals`] reports a drain that waits for long.

mod certificate;
mod ledger;
mod reading;
mod refusals;
mod server;

pub(super) use server::serve;

use super::{metrics::Metrics, observed::container_of, pod};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        findings,
        gate::eviction::{Eviction, Stops},
    },
    model::{
        crd::{Dialect, Group0Upgrade, Phase},
        error::api_error_text,
        text::{printable, shortened},
    },
};
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, Client, ResourceExt as _, api::ListParams, runtime::events::Recorder};
use ledger::Ledger;
use std::{collections::BTreeMap, time::Duration};
use tokio::{
    sync::Mutex,
    time::{Instant, timeout_at},
};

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
    /// The last list of each namespace that has a ScyllaDB cluster.
    known: Mutex<BTreeMap<String, Vec<Group0Upgrade>>>,
}

impl Webhook {
    /// `lease` is that of the operator, in the namespace `home`.
    pub fn new(
        client: &Client,
        (home, lease): (&str, &str),
        recorder: Recorder,
        metrics: Metrics,
    ) -> Self {
        Self {
            client: client.clone(),
            ledger: Ledger::new(client, home, lease),
            readers: reading::Readers::default(),
            refusals: refusals::Refusals::new(recorder, metrics),
            known: Mutex::default(),
        }
    }

    async fn answer(&self, namespace: &str, pod: &str, is_dry_run: bool) -> Answer {
        let asked_at = Instant::now();
        let listed = self.list(namespace, asked_at + LIST_MAX).await;
        let Some(object) = self.watcher(namespace, pod).await else {
            return listed.map_or_else(Answer::Failed, |()| Answer::Yes);
        };
        let judged = async {
            listed?;
            self.judge(&Eviction { object: &object, pod }, asked_at, is_dry_run).await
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

    async fn list(&self, namespace: &str, until: Instant) -> Result<(), String> {
        let api = Api::<Group0Upgrade>::namespaced(self.client.clone(), namespace);
        let failed = |why: &str| format!("The Group0Upgrades cannot be read: {why}.");
        let listed = timeout_at(until, api.list(&ListParams::default()))
            .await
            .map_err(|_| failed("no answer"))?;
        let mut all = listed.map_err(|it| failed(&api_error_text(&it)))?.items;
        all.retain(|it| {
            it.spec.cluster_ref.dialect == Dialect::ScyllaDb
                && it.metadata.deletion_timestamp.is_none()
        });
        let mut known = self.known.lock().await;
        known.insert(namespace.into(), all);
        known.retain(|_, it| !it.is_empty());
        Ok(())
    }

    /// Of several objects for one StatefulSet, all but its owner have failed.
    async fn watcher(&self, namespace: &str, pod: &str) -> Option<Group0Upgrade> {
        let known = self.known.lock().await;
        let watching = known
            .get(namespace)?
            .iter()
            .filter(|it| reading::rack(&it.spec.cluster_ref, pod).is_some());
        watching
            .min_by_key(|it| {
                (
                    it.status.as_ref().is_none_or(|it| it.phase == Phase::Failed),
                    it.creation_timestamp(),
                )
            })
            .cloned()
    }

    async fn judge(
        &self,
        eviction: &Eviction<'_>,
        asked_at: Instant,
        is_dry_run: bool,
    ) -> Result<(), String> {
        let object = eviction.object;
        let pods =
            Api::<Pod>::namespaced(self.client.clone(), &object.namespace().unwrap_or_default());
        // The operator may list pods, but not get one.
        let found = pods
            .list(&ListParams::default().fields(&format!("metadata.name={}", eviction.pod)))
            .await;
        let found = found
            .map_err(|it| format!("The pod cannot be read: {}.", api_error_text(&it)))?
            .items
            .pop();
        // A pod of this name may exist by the time of the deletion, but its node then does not serve yet.
        let Some(pod) = found.filter(|it| {
            it.metadata.deletion_timestamp.is_none()
                && it.annotations().get(OVERRULE).is_none_or(|it| it != "true")
        }) else {
            return Ok(());
        };
        if let Some(answer) =
            eviction.at_once(pod::is_running(&pod, &container_of(&pod, &object.spec.cluster_ref)))
        {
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
            let Some(grant) = eviction.judge(&view, &stops)?.filter(|_| !is_dry_run) else {
                return Ok(());
            };
            if self.ledger.add(page, grant).await? {
                return Ok(());
            }
        }
    }
}
