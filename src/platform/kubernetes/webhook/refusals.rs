//! Reports an eviction that has been refused for some time. Each replica counts its own answers.

use crate::{
    model::{act::Event, crd::Group0Upgrade, error::api_error_text},
    platform::kubernetes::{event, metrics::Metrics},
};
use kube::{Resource as _, ResourceExt as _, runtime::events::Recorder};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tokio::sync::Mutex;

/// A drain that has not asked for this time is over. Cluster Autoscaler tries a node again after five minutes.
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

    /// Records an answer. `why` is `None` for a yes.
    pub async fn note(&self, object: &Group0Upgrade, pod: &str, why: Option<&str>) {
        let key = [object.namespace().unwrap_or_default(), object.name_any(), pod.into()];
        let (mut open, now) = (self.open.lock().await, Instant::now());
        let Some(why) = why else {
            open.remove(&key);
            return self.metrics.eviction(&key, false);
        };
        let refusal =
            open.entry(key.clone()).or_insert(Refusal { first: now, last: now, reported: None });
        refusal.last = now;
        if now - refusal.first < REPORT_AFTER.min(object.spec.deadlines.no_progress.into())
            || refusal.reported.is_some_and(|at| now - at < REPEAT_AFTER)
        {
            return;
        }
        refusal.reported = Some(now);
        self.metrics.eviction(&key, true);
        let blocked = Event {
            reason: "EvictionBlocked",
            pod: Some(pod.into()),
            message: why.into(),
            is_warning: true,
        };
        let (recorder, blocked, about) = (
            self.recorder.clone(),
            event::to_kubernetes(&blocked, &key[0]),
            object.object_ref(&()),
        );
        // The answer must not wait for the event.
        tokio::spawn(async move {
            if let Err(error) = recorder.publish(&blocked, &about).await {
                tracing::warn!(error = api_error_text(&error), "an event could not be published");
            }
        });
    }

    pub async fn forget_old(&self) {
        for (key, _) in
            self.open.lock().await.extract_if(.., |_, it| it.last.elapsed() > FORGET_AFTER)
        {
            self.metrics.eviction(&key, false);
        }
    }
}
