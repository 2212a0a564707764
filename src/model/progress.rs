//! The events of a command on machines. `-o json` prints one a line, so no field may be renamed.

use super::{journal::TurnStage, outline::Section};
use k8s_openapi::jiff::Timestamp;
use serde::Serialize;
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "event", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub(crate) enum Event {
    Message {
        text: String,
    },
    /// A task for a person.
    Todo {
        text: String,
        commands: Vec<String>,
    },
    Plan {
        lines: Vec<String>,
        sections: Vec<Section>,
    },
    Refused {
        text: String,
    },
    Question {
        text: String,
    },
    /// The new state of a node in a roll.
    Node {
        node: String,
        host_id: Uuid,
        state: TurnStage,
        done: usize,
        total: usize,
    },
    Progress {
        done: usize,
        total: usize,
        unit: String,
        last_advance: Timestamp,
    },
}

/// The receiver of events.
#[derive(Clone)]
pub(crate) struct Events(pub Arc<dyn Fn(Event) + Send + Sync>);

impl Events {
    pub fn emit(&self, event: Event) {
        self.0(event);
    }

    pub fn say(&self, text: impl Into<String>) {
        self.emit(Event::Message { text: text.into() });
    }

    pub fn instruct(&self, text: impl Into<String>, commands: Vec<String>) {
        self.emit(Event::Todo { text: text.into(), commands });
    }

    pub fn show(&self, sections: Vec<Section>) {
        self.emit(Event::Plan { lines: Section::lines(&sections), sections });
    }
}
