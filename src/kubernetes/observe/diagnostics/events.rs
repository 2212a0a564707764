//! Quotes the warnings among the events of a pod, of its PVCs and of its StatefulSet.

use super::{Subject, unread};
use crate::{
    crd::{Diagnostic, Level},
    kubernetes::observe::pod::{own_pvcs, version},
};
use k8s_openapi::api::core::v1::{Event, Pod};
use kube::{Api, ResourceExt as _, api::ListParams};
use std::collections::BTreeSet;

const SOURCE: &str = "event";
/// The most warnings that are quoted for one object.
const WARNINGS_MAX: usize = 2;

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
fn warnings(events: &[Event]) -> Vec<Diagnostic> {
    let mut reasons = BTreeSet::from([Some("FailedScheduling"), Some("BackOff")]);
    let newest =
        events.iter().filter(|event| is_warning(event) && reasons.insert(event.reason.as_deref()));

    newest.take(WARNINGS_MAX).map(|event| quote(Level::Error, event)).collect()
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
            Ok(events) => lines.extend(warnings(&events)),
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
