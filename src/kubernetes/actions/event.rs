//! Converts an [`Event`] into one of `events.k8s.io`.

use crate::plan::act::Event;
use k8s_openapi::api::core::v1::ObjectReference;
use kube::runtime::events::{Event as ApiEvent, EventType};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// The API server refuses an event with a longer note.
const MAX_NOTE_BYTES: usize = 1024;
const CUT: &str = "…";

/// Converts an event of the operator into a Kubernetes event about the `Group0Upgrade`. If the
/// event names a pod, the Kubernetes event also refers to that pod in this namespace.
///
/// The field `action` contains a digest of the message, to keep events with different messages
/// apart. The event recorder would otherwise merge them and show only the first message. For
/// example, if two hosts were removed, people would see only the first removal.
pub fn to_kubernetes(event: &Event, namespace: &str) -> ApiEvent {
    let pod = event.pod.as_ref().map(|name| ObjectReference {
        api_version: Some("v1".into()),
        kind: Some("Pod".into()),
        name: Some(name.clone()),
        namespace: Some(namespace.into()),
        ..ObjectReference::default()
    });
    let mut digest = DefaultHasher::new();
    event.message.hash(&mut digest);
    ApiEvent {
        type_: if event.is_warning { EventType::Warning } else { EventType::Normal },
        reason: event.reason.into(),
        note: Some(bounded(&event.message)),
        action: format!("{}-{:016x}", event.reason, digest.finish()),
        secondary: pod,
    }
}

fn bounded(text: &str) -> String {
    if text.len() <= MAX_NOTE_BYTES {
        return text.into();
    }
    let end = text.floor_char_boundary(MAX_NOTE_BYTES - CUT.len());
    text.get(..end).unwrap_or_default().to_owned() + CUT
}

#[cfg(test)]
mod tests {
    use super::*;

    fn converted(message: &str) -> ApiEvent {
        to_kubernetes(
            &Event {
                reason: "RemoveHost",
                pod: Some("db-0".into()),
                message: message.into(),
                is_warning: false,
            },
            "ns",
        )
    }

    #[test]
    fn events_with_different_messages_are_not_merged() {
        assert_eq!(converted("have db-0 remove x").action, converted("have db-0 remove x").action);
        assert_ne!(converted("have db-0 remove x").action, converted("have db-0 remove y").action);
    }

    #[test]
    fn a_long_note_is_cut_at_a_character_boundary() {
        let note = converted(&"ä".repeat(700)).note.unwrap();
        assert!(
            note.len() <= 1024 && note.len() > 1020 && note.ends_with("ä…"),
            "{} bytes",
            note.len()
        );
        assert_eq!(converted("short").note.as_deref(), Some("short"));
    }
}
