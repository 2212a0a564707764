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
    /// The short form of the title.
    #[serde(skip)]
    pub short: Short,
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
        if let Self::Marked(it) = self { &it.short } else { &Short::Whole }
    }

    pub fn line(&self) -> String {
        match self {
            Self::Marked(it) => it.whole.line(),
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
        Self { title: title.into(), entries: entries.into_iter().collect(), ..Self::default() }
    }

    /// Returns a paragraph without entries.
    pub fn text(title: impl Into<String>) -> Self {
        Self::new(title, [])
    }

    pub fn in_short(self, short: Short) -> Self {
        Self { short, ..self }
    }

    pub fn numbered(mut self, number: usize) -> Self {
        self.title = format!("{number}. {}", self.title);
        if let Short::As(text) = &mut self.short {
            *text = format!("{number}. {text}");
        }
        self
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
