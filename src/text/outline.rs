//! A plan for people: a list of [`Section`]s, which becomes a list of [`Line`]s for its output.
//!
//! `cli::terminal::plan` lays the lines out for a terminal. The status and the JSON field `lines` get
//! their `Display` form, in which indentation marks items and commands.

use serde::{Serialize, Serializer};
use std::fmt;

/// One line of a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Line {
    /// A paragraph, or the title of a section.
    Text(String),
    /// An item of a list under the last text.
    Item(String),
    /// A numbered item. The items after it belong to it.
    Step(usize, String),
    /// A line for a shell. People copy it, so it is never wrapped.
    Command(String),
}

impl Line {
    /// Returns the line without its indentation.
    pub fn text(&self) -> String {
        match self {
            Self::Step(number, text) => format!("{number}. {text}"),
            Self::Text(text) | Self::Item(text) | Self::Command(text) => text.clone(),
        }
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let indentation = match self {
            Self::Text(_) => "",
            Self::Item(_) | Self::Step(..) => "  ",
            Self::Command(_) => "    ",
        };
        write!(f, "{indentation}{}", self.text())
    }
}

impl Serialize for Line {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// One step of a plan, or a remark on all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Section {
    /// The name of the step, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<&'static str>,
    pub title: Title,
    pub entries: Vec<Entry>,
    /// The short form of the title.
    #[serde(skip)]
    pub short: Short,
}

/// JSON has it as one text, which begins with the number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Title {
    pub number: Option<usize>,
    pub text: String,
}

impl Title {
    fn as_item(&self) -> Line {
        match self.number {
            Some(number) => Line::Step(number, self.text.clone()),
            None => Line::Item(self.text.clone()),
        }
    }
}

impl fmt::Display for Title {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.as_item().text())
    }
}

impl Serialize for Title {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The form of a line in the [short plan](super::short_plan), which prints equal texts once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Short {
    #[default]
    Whole,
    Omitted,
    As(String),
    /// This text goes to the list of what cannot be undone.
    Irreversible(String),
    /// This text goes to the list of what is not covered.
    Gap(String),
}

/// JSON has only the whole entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct Marked {
    whole: Entry,
    #[serde(skip)]
    short: Short,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Entry {
    Heading(String),
    Item(String),
    /// The title of a step, in a list of steps.
    #[serde(rename = "item")]
    Step(Title),
    Command(String),
    /// A line that begins with `-` or `+`.
    Diff(String),
    /// Nodes that stop together.
    Batch {
        nodes: Vec<String>,
        rack: String,
        leader: bool,
    },
    #[serde(untagged)]
    Marked(Box<Marked>),
}

impl Entry {
    pub fn item(text: impl Into<String>) -> Self {
        Self::Item(text.into())
    }

    pub fn step(number: usize, text: impl Into<String>) -> Self {
        Self::Step(Title { number: Some(number), text: text.into() })
    }

    /// Returns an item that the short plan leaves out.
    pub fn detail(text: impl Into<String>) -> Self {
        Self::item(text).in_short(Short::Omitted)
    }

    /// Returns an item about something that is not covered.
    pub fn gap(text: impl Into<String>) -> Self {
        let text = text.into();
        Self::item(&text).in_short(Short::Gap(text))
    }

    pub fn in_short(self, short: Short) -> Self {
        Self::Marked(Box::new(Marked { whole: self, short }))
    }

    pub fn short(&self) -> &Short {
        if let Self::Marked(marked) = self { &marked.short } else { &Short::Whole }
    }

    pub fn line(&self) -> Line {
        match self {
            Self::Marked(marked) => marked.whole.line(),
            Self::Heading(text) => Line::Text(text.clone()),
            Self::Item(text) => Line::Item(text.clone()),
            Self::Step(title) => title.as_item(),
            Self::Command(text) | Self::Diff(text) => Line::Command(text.clone()),
            Self::Batch { nodes, rack, leader } => {
                let leader = if *leader { ", with the leader" } else { "" };
                Line::Item(format!("{} ({rack}{leader})", nodes.join(", ")))
            }
        }
    }
}

impl Section {
    pub fn new(title: impl Into<String>, entries: impl IntoIterator<Item = Entry>) -> Self {
        Self {
            title: Title { number: None, text: title.into() },
            entries: entries.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Returns a paragraph without entries.
    pub fn text(title: impl Into<String>) -> Self {
        Self::new(title, [])
    }

    pub fn in_short(self, short: Short) -> Self {
        Self { short, ..self }
    }

    pub fn numbered(mut self, number: usize) -> Self {
        self.title.number = Some(number);
        self
    }

    pub fn lines(sections: &[Self]) -> Vec<Line> {
        let mut lines = Vec::new();
        for section in sections {
            lines.push(Line::Text(section.title.to_string()));
            lines.extend(section.entries.iter().map(Entry::line));
        }

        lines
    }
}

#[test]
fn programs_get_numbers_and_kinds_as_text() {
    let entries = [Entry::step(2, "Wait"), Entry::item("long"), Entry::Command("sleep".into())];
    let plan = [Section::new("Restart", entries).numbered(1)];

    assert_eq!(
        serde_json::json!(Section::lines(&plan)),
        serde_json::json!(["1. Restart", "  2. Wait", "  long", "    sleep"])
    );
    assert_eq!(
        serde_json::json!(plan),
        serde_json::json!([{
            "title": "1. Restart",
            "entries": [{"item": "2. Wait"}, {"item": "long"}, {"command": "sleep"}],
        }])
    );
}
