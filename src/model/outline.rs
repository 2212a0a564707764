//! The text format of a plan. Each dialect writes this format, the status stores it, and
//! `cli::terminal::plan` lays it out for every command.
//!
//! A plan is a list of lines, and the indentation of a line says what it is. Former releases stored
//! their plans with the same indentation.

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
