//! The events of a command on servers. `-o json` prints one a line, so no field may be renamed.

use crate::{
    stored::journal::TurnStage,
    text::outline::{Line, Section},
};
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
        lines: Vec<Line>,
        sections: Vec<Section>,
    },
    Refused {
        text: String,
        /// The text without its title, if it ends a run that the servers may have recorded.
        #[serde(skip)]
        reasons: Option<String>,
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
        #[serde(skip_serializing_if = "Option::is_none")]
        expected_end: Option<Timestamp>,
    },
    /// The last event of every run.
    Result(End),
}

/// The way in which a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct End {
    pub outcome: Outcome,
    pub exit_code: u8,
    /// The word for `--accept` that overrules a halt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub risk: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Outcome {
    Complete,
    /// A dry run has a plan.
    Planned,
    /// The run has reached a limit that the user has set.
    Paused,
    NotNeeded,
    Refused,
    NotConfirmed,
    /// A node or a step has failed.
    Halted,
    /// An obstacle has ended a run that had begun.
    Stopped,
    /// Another run holds the lock, or has acted.
    OtherRun,
    Interrupted,
    Error,
}

impl Outcome {
    pub const fn with_code(self, exit_code: u8) -> End {
        End { outcome: self, exit_code, risk: None }
    }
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
