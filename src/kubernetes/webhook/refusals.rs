//! Reports an eviction that has been refused for some time. Each replica counts its own answers.

use crate::{
    crd::Group0Upgrade,
    error::api_error_text,
    kubernetes::{actions::event, api::objects::namespace_of, metrics::Metrics},
    plan::act::Event,
};
use kube::{Resource as _, ResourceExt as _, runtime::events::Recorder};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tokio::sync::Mutex;

/// A drain that has not asked for this time is over. Cluster Autoscaler tries a node again after
/// five minutes.
const FORGET_AFTER: Duration = Duration::from_mins(10);
/// Cloud providers give a drain up after as little as 15 minutes.
const REPORT_AFTER: Duration = Duration::from_mins(2);
/// Kubernetes keeps an event for an hour.
const REPEAT_AFTER: Duration = Duration::from_mins(30);

struct Refusal {
    first: Instant,
    last: Instant,
    reported: Option<Instant>,
}

pub(super) struct Refusals {
    recorder: Recorder,
    metrics: Metrics,
    /// By namespace, `Group0Upgrade` and pod.
    open: Mutex<BTreeMap<[String; 3], Refusal>>,
}

impl Refusals {
    pub fn new(recorder: Recorder, metrics: Metrics) -> Self {
        Self { recorder, metrics, open: Mutex::default() }
    }

    /// Records an answer. `reason` is `None` for a yes.
    pub async fn note(&self, object: &Group0Upgrade, pod: &str, reason: Option<&str>) {
        let key = [namespace_of(object).into(), object.name_any(), pod.into()];
        let mut open = self.open.lock().await;
        let Some(reason) = reason else {
            open.remove(&key);
            self.metrics.eviction(&key, false);
            return;
        };

        let now = Instant::now();
        let refusal =
            open.entry(key.clone()).or_insert(Refusal { first: now, last: now, reported: None });
        refusal.last = now;

        let delay = REPORT_AFTER.min(object.spec.deadlines.no_progress.into());
        let is_reported = refusal.reported.is_some_and(|time| now - time < REPEAT_AFTER);
        if now - refusal.first < delay || is_reported {
            return;
        }

        refusal.reported = Some(now);
        self.metrics.eviction(&key, true);
        self.publish(object, pod, reason);
    }

    fn publish(&self, object: &Group0Upgrade, pod: &str, reason: &str) {
        let event = Event {
            reason: "EvictionBlocked",
            pod: Some(pod.into()),
            message: reason.into(),
            is_warning: true,
        };
        let event = event::to_kubernetes(&event, namespace_of(object));
        let reference = object.object_ref(&());
        let recorder = self.recorder.clone();

        // The answer must not wait for the event.
        tokio::spawn(async move {
            if let Err(error) = recorder.publish(&event, &reference).await {
                tracing::warn!(error = api_error_text(&error), "an event could not be published");
            }
        });
    }

    pub async fn forget_old(&self) {
        let mut open = self.open.lock().await;
        for (key, _) in open.extract_if(.., |_, refusal| refusal.last.elapsed() > FORGET_AFTER) {
            self.metrics.eviction(&key, false);
        }
    }
}
