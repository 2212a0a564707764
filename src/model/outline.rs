//! A plan for people: a list of [`Section`]s.
//!
//! The status and the JSON field `lines` keep the form of former releases: a list of lines.
//! Indentation marks items and commands. `cli::terminal::plan` formats these lines for the terminal.

use serde::Serialize;

const ITEM: &str = "  ";
const COMMAND: &str = "    ";

/// One line of a plan.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Line<'a> {
    /// A paragraph, or the title of a step.
    Text(&'a str),
    /// An item of a list under the last text.
    Item(&'a str),
    /// A line for a shell. People copy it, so it is never wrapped.
    Command(&'a str),
}

impl<'a> Line<'a> {
    pub fn read(stored: &'a str) -> Self {
        let item = || stored.strip_prefix(ITEM).map_or(Self::Text(stored), Self::Item);
        stored.strip_prefix(COMMAND).map_or_else(item, Self::Command)
    }
}

/// Returns the text as a [`Line::Item`].
pub(crate) fn item(text: impl AsRef<str>) -> String {
    [ITEM, text.as_ref()].concat()
}

/// Returns the text as a [`Line::Command`].
pub(crate) fn command(text: impl AsRef<str>) -> String {
    [COMMAND, text.as_ref()].concat()
}

/// One step of a plan, or a remark on all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Section {
    /// The name of the step, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<&'static str>,
    pub title: String,
    pub entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Entry {
    Heading(String),
    Item(String),
    Command(String),
    /// A line that begins with `-` or `+`.
    Diff(String),
    /// Nodes that stop together.
    Batch {
        nodes: Vec<String>,
        rack: String,
        leader: bool,
    },
}

impl Entry {
    pub fn item(text: impl Into<String>) -> Self {
        Self::Item(text.into())
    }

    pub fn line(&self) -> String {
        match self {
            Self::Heading(text) => text.clone(),
            Self::Item(text) => item(text),
            Self::Command(text) | Self::Diff(text) => command(text),
            Self::Batch { nodes, rack, leader } => {
                let leader = if *leader { ", with the leader" } else { "" };
                item(format!("{} ({rack}{leader})", nodes.join(", ")))
            }
        }
    }
}

impl Section {
    pub fn new(title: impl Into<String>, entries: impl IntoIterator<Item = Entry>) -> Self {
        Self { step: None, title: title.into(), entries: entries.into_iter().collect() }
    }

    /// Reads a plan in the stored form.
    pub fn read(lines: &[String]) -> Vec<Self> {
        let mut all = Vec::<Self>::new();
        for line in lines {
            match (Line::read(line), all.last_mut()) {
                (Line::Item(text), Some(last)) => last.entries.push(Entry::item(text)),
                (Line::Command(text), Some(last)) => last.entries.push(Entry::Command(text.into())),
                _ => all.push(Self::new(line, [])),
            }
        }
        all
    }

    /// Returns a plan in the stored form.
    pub fn lines(all: &[Self]) -> Vec<String> {
        all.iter()
            .flat_map(|it| [it.title.clone()].into_iter().chain(it.entries.iter().map(Entry::line)))
            .collect()
    }
}
