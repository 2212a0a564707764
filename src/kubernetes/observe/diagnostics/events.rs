//! Quotes the warnings among the events of a pod, of its PVCs and of its StatefulSet.

use super::{Subject, unread};
use crate::{
    crd::{Diagnostic, Level},
    kubernetes::observe::pod::{condition, own_pvcs, version},
};
use k8s_openapi::{
    api::core::v1::{Event, Pod},
    jiff::{SignedDuration, Timestamp},
};
use kube::{Api, ResourceExt as _, api::ListParams};
use std::collections::BTreeSet;

const SOURCE: &str = "event";
/// The most warnings that are quoted for one object.
const WARNINGS_MAX: usize = 2;
/// The first mount of a volume often fails, and the next one succeeds.
const SETUP_MAX: SignedDuration = SignedDuration::from_mins(1);

/// Returns the events that these fields select, the newest first.
async fn list(subject: Subject<'_>, fields: &str) -> Result<Vec<Event>, Diagnostic> {
    let api = Api::<Event>::namespaced(subject.client.clone(), subject.namespace);
    let list = api.list(&ListParams::default().fields(fields)).await;
    let mut events = list.map_err(|error| unread(SOURCE, &error))?.items;

    // The times of events are whole seconds, and a repeated event is written again.
    events
        .sort_by_key(|event| std::cmp::Reverse(version(event.metadata.resource_version.as_ref())));
    Ok(events)
}

fn is_warning(event: &Event) -> bool {
    event.type_.as_deref() == Some("Warning")
}

fn quote(level: Level, event: &Event) -> Diagnostic {
    let parts: Vec<_> = event.reason.iter().chain(&event.message).map(String::as_str).collect();
    let mut text = parts.join(": ");

    // A volume is often named `credentials` or `token`, which with a colon is the sign of a secret.
    if event.reason.as_deref() == Some("FailedMount") {
        text = text.replacen("\" : ", "\", because ", 1);
    }
    Diagnostic::new(level, SOURCE, &text)
}

/// Returns the newest warning of each reason. The status of the pod has the news of the others.
fn warnings(events: &[Event], is_stuck: bool) -> Vec<Diagnostic> {
    let mut reasons = BTreeSet::from([Some("FailedScheduling"), Some("BackOff")]);
    let newest =
        events.iter().filter(|event| is_warning(event) && reasons.insert(event.reason.as_deref()));

    // A later event, such as the pull of the image, shows that the kubelet has got further.
    let level = |event: &Event| {
        let is_last = events.first() == Some(event);
        if is_stuck && is_last { Level::Fault } else { Level::Error }
    };
    newest.take(WARNINGS_MAX).map(|event| quote(level(event), event)).collect()
}

/// Whether the kubelet has had its time, and has not set the pod's volumes and network up.
fn lacks_sandbox(pod: &Pod, now: Timestamp) -> bool {
    let sandbox = condition(pod, "PodReadyToStartContainers").filter(|it| it.status == "False");
    let since = sandbox.and_then(|sandbox| sandbox.last_transition_time.as_ref());

    pod.metadata.deletion_timestamp.is_none()
        && since.is_some_and(|since| now.duration_since(since.0) >= SETUP_MAX)
}

pub(super) async fn of_pod(subject: Subject<'_>, pod: &Pod) -> Vec<Diagnostic> {
    // Former pods had the same name.
    let mut selectors = Vec::from_iter(pod.uid().map(|uid| format!("involvedObject.uid={uid}")));

    // The events of a PVC outlast the pod, and matter only until its containers start.
    if pod.status.as_ref().is_none_or(|status| status.phase.as_deref() == Some("Pending")) {
        let of_pvc =
            |pvc| format!("involvedObject.kind=PersistentVolumeClaim,involvedObject.name={pvc}");
        selectors.extend(own_pvcs(pod).map(of_pvc));
    }

    let mut lines = Vec::new();
    for fields in selectors {
        match list(subject, &fields).await {
            Ok(events) => lines.extend(warnings(&events, lacks_sandbox(pod, Timestamp::now()))),
            Err(failure) => return vec![failure],
        }
    }
    lines
}

/// Returns the failure of the StatefulSet's last attempt to create this pod.
pub(super) async fn of_missing_pod(subject: Subject<'_>) -> Option<Diagnostic> {
    let fields = format!("involvedObject.kind=StatefulSet,involvedObject.name={}", subject.set);

    match list(subject, &fields).await {
        Ok(events) => failed_creation(&events, subject.name),
        Err(failure) => Some(failure),
    }
}

fn failed_creation(events: &[Event], pod: &str) -> Option<Diagnostic> {
    let names_pod = |event: &&Event| {
        event.message.as_ref().is_some_and(|text| text.split_whitespace().any(|word| word == pod))
    };

    let last = events.iter().find(names_pod)?;
    is_warning(last).then(|| quote(Level::Fault, last))
}

#[test]
fn a_failed_creation_ends_with_the_next_event_about_its_pod() {
    let event = |kind: &str, message: &str| Event {
        type_: Some(kind.into()),
        reason: Some("Create".into()),
        message: Some(message.into()),
        ..Event::default()
    };
    let failure = event("Warning", "create Pod db-1 in StatefulSet db failed error: quota");
    let success = |pod| event("Normal", &format!("create Pod {pod} in StatefulSet db successful"));

    let fault = failed_creation(&[success("db-10"), failure.clone()], "db-1").unwrap();
    assert!(fault.is_fault() && fault.message.ends_with("quota"));
    assert_eq!(failed_creation(&[success("db-1"), failure], "db-1"), None);
}

#[test]
fn the_name_of_a_volume_hides_no_cause() {
    let message = r#"SetUp failed for volume "credentials" : secret "db-login" not found"#;
    let event = Event {
        reason: Some("FailedMount".into()),
        message: Some(message.into()),
        ..Event::default()
    };
    assert!(quote(Level::Error, &event).message.ends_with(r#"secret "db-login" not found"#));
}

#[test]
fn a_mount_that_has_failed_for_a_minute_is_a_fault_until_the_kubelet_gets_further() {
    let sandbox = serde_json::json!({
        "type": "PodReadyToStartContainers", "status": "False", "lastTransitionTime": "2026-01-01T00:00:00Z",
    });
    let pod =
        serde_json::from_value(serde_json::json!({"status": {"conditions": [sandbox]}})).unwrap();
    let event = |kind: &str, reason: &str| Event {
        type_: Some(kind.into()),
        reason: Some(reason.into()),
        ..Event::default()
    };
    let is_fault = |events: &[Event], now: &str| {
        warnings(events, lacks_sandbox(&pod, now.parse().unwrap()))[0].is_fault()
    };

    let events = [event("Normal", "Pulling"), event("Warning", "FailedMount")];
    assert!(is_fault(&events[1..], "2026-01-01T00:01:00Z"));
    assert!(!is_fault(&events[1..], "2026-01-01T00:00:10Z"));
    assert!(!is_fault(&events, "2026-01-01T00:01:00Z"));
}
