//! Text for terminals: lines of a limited width, colours, and a screen that is drawn again in place.

use crate::{
    crd::{Diagnostic, Protection},
    text::{aligned, kubectl, outline::Line, printable},
};
use clap::ValueEnum;
use console::{Term, truncate_str};
use std::{
    env,
    io::{self, IsTerminal as _, Write as _},
};

/// The width of text that is not written to a terminal, in columns.
pub const WIDTH: usize = 96;
/// The narrowest text. On a smaller terminal, its lines are cut or wrapped by the terminal.
const WIDTH_MIN: usize = 40;

/// Breaks a text into lines of at most `width` columns, unless a word is longer. The first line
/// gets the prefix `first`, and all other lines get the prefix `rest`. Control codes in the text are
/// shown as escapes, because it may come from a server or another user.
pub fn wrapped(text: &str, first: &str, rest: &str, width: usize) -> String {
    let options = textwrap::Options::new(width)
        .initial_indent(first)
        .subsequent_indent(rest)
        // People copy words: host ids, flags and paths.
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    textwrap::fill(&printable(&kubectl::completed(text)), options) + "\n"
}

/// Aligns rows. One that is too long goes on in the next line.
pub(crate) fn table(rows: &[Vec<String>], width: usize) -> String {
    aligned(rows).iter().map(|line| wrapped(line, "", "    ", width)).collect()
}

/// Quotes the diagnostics of one node.
pub(crate) fn diagnostics<'a>(
    lines: impl Iterator<Item = &'a Diagnostic>,
    margin: &str,
    width: usize,
) -> String {
    let first = format!("{margin}  > ");
    let rest = format!("{margin}    ");
    lines.map(|line| wrapped(&line.to_string(), &first, &rest, width)).collect()
}

/// Lists what a rollout protects. The fix of a gap follows it on a line of its own.
pub(crate) fn protection(entries: &[Protection], width: usize) -> String {
    const MARGIN: &str = "           ";

    let mut text = String::new();
    for Protection { subject, guarded, message, fix } in entries {
        let verdict = if *guarded { "protected" } else { "NOT PROTECTED" };
        let label = format!("{:1$}", printable(subject), MARGIN.len());

        text += &wrapped(&format!("{verdict}: {message}."), &label, MARGIN, width);
        text.extend(fix.iter().map(|fix| wrapped(fix, MARGIN, MARGIN, width)));
    }

    text
}

/// Lays out a plan, with `margin` before each line. A plan without items has no sections, and becomes
/// one list.
pub(crate) fn plan(lines: &[Line], margin: &str, width: usize) -> String {
    let has_sections = lines.iter().any(|line| matches!(line, Line::Item(_) | Line::Step(..)));
    let bullet = format!("{margin}- ");
    let under_bullet = format!("{margin}  ");
    let mut under_number = None;

    let shown = |line: &Line| match line {
        Line::Text(text) if has_sections => {
            under_number = None;
            "\n".to_owned() + &wrapped(text, margin, margin, width)
        }
        Line::Step(number, _) => {
            let indent = margin.to_owned() + &" ".repeat(format!("{number}. ").len());
            wrapped(&line.text(), margin, under_number.insert(indent), width)
        }
        Line::Item(text) if let Some(indent) = &under_number => {
            wrapped(text, indent, indent, width)
        }
        Line::Text(text) | Line::Item(text) => wrapped(text, &bullet, &under_bullet, width),
        Line::Command(text) if text.is_empty() => "\n".to_owned(),
        Line::Command(text) => {
            let command = printable(&kubectl::completed(text));
            format!("{}  {command}\n", under_number.as_ref().unwrap_or(&under_bullet))
        }
    };
    lines.iter().map(shown).collect()
}

/// Returns the width for text on standard output: the terminal's width, but at most [`WIDTH`].
/// Without a terminal, the variable `COLUMNS` stands in for it.
pub fn text_width() -> usize {
    let given = || env::var("COLUMNS").ok()?.parse().ok();
    let columns = if io::stdout().is_terminal() { size().0 } else { given().unwrap_or(WIDTH) };
    columns.clamp(WIDTH_MIN, WIDTH)
}

/// Columns and rows of the terminal, or `usize::MAX` if they are not known.
fn size() -> (usize, usize) {
    let size = Term::stdout().size_checked();
    size.map_or((usize::MAX, usize::MAX), |(rows, columns)| (columns.into(), rows.into()))
}

/// How a piece of text is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// A heading.
    Strong,
    /// Something is as it should be.
    Good,
    /// Something waits, or needs attention.
    Waiting,
    /// Something is wrong.
    Bad,
}

/// Whether text has colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Colours {
    /// It has.
    On,
    /// It has none.
    Off,
}

impl Colours {
    /// Colours are on if standard output is a terminal that has them. The variables `NO_COLOR`,
    /// `CLICOLOR` and `CLICOLOR_FORCE` overrule that.
    pub fn of_stdout() -> Self {
        if console::colors_enabled() { Self::On } else { Self::Off }
    }

    /// The text in this style.
    pub fn paint(self, style: Style, text: &str) -> String {
        let plain = console::Style::new().force_styling(self == Self::On && !text.is_empty());
        let style = match style {
            Style::Strong => plain.bold(),
            Style::Good => plain.green(),
            Style::Waiting => plain.yellow(),
            Style::Bad => plain.red(),
        };
        style.apply_to(text).to_string()
    }
}

/// A text on a terminal that later texts replace.
#[derive(Debug, Default)]
pub struct Screen {
    /// The number of lines that are on the terminal.
    drawn: usize,
}

impl Screen {
    /// Replaces the former text. Cuts it to the size of the terminal, because longer text could not
    /// be replaced.
    pub fn draw(&mut self, text: &str) {
        let (columns, rows) = size();
        let text = fitted(text, columns, rows);

        // One write replaces the text without flicker. The reader may be gone, which is no reason
        // to stop.
        let terminal = Term::buffered_stdout();
        let _ = terminal.clear_last_lines(self.drawn);
        let _ = terminal.write_str(&text).and_then(|()| terminal.flush());
        self.drawn = text.lines().count();
    }
}

/// Writes to standard output. The reader may be gone, which is no reason to stop.
pub fn write(text: &str) {
    let mut out = io::stdout().lock();
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

/// Cuts each line to the width of the terminal, because the next redraw would not clear the extra
/// rows of a wrapped line. Drops the lines that exceed the terminal's height, and leaves one row
/// free for the cursor. Colour codes do not count towards the width.
fn fitted(text: &str, columns: usize, rows: usize) -> String {
    text.lines()
        .take(rows.saturating_sub(1).max(1))
        .map(|line| truncate_str(line, columns, "").into_owned() + "\n")
        .collect()
}

/// The format of the output.
#[derive(ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// For people: a table, or lines.
    Text,
    /// For programs: JSON. `local` prints the whole status on one line whenever it changes.
    Json,
    /// For the textfile collector of Prometheus. Only `health` offers it.
    #[value(skip)]
    Prometheus,
}

/// How text is shown.
#[derive(Clone, Copy, Debug)]
pub struct Layout {
    /// The width in columns.
    pub width: usize,
    /// Whether there are colours.
    pub colours: Colours,
}

impl Layout {
    /// The layout for standard output.
    pub fn of_stdout() -> Self {
        Self { width: text_width(), colours: Colours::of_stdout() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lines_are_cut_to_the_terminal_and_keep_their_colours() {
        assert_eq!(fitted("abcdef\ngh\n", 4, usize::MAX), "abcd\ngh\n");
        assert_eq!(fitted("a\nb\nc\nd\n", 4, 3), "a\nb\n");
        let red = Colours::On.paint(Style::Bad, "abcdef");
        assert_eq!(fitted(&format!("x{red}yz"), 3, 9), "x\x1b[31mab\x1b[0m\n");
    }

    #[test]
    fn a_plan_keeps_its_sections_and_its_commands_whole() {
        let text = |text: &str| Line::Text(text.into());
        let item = |text: &str| Line::Item(text.into());
        let command = |text: &str| Line::Command(text.into());

        let sections = [
            text("1. Cut it off"),
            item("db-1: do this"),
            command("kubectl get pod \u{1b}"),
            text("2. Wait"),
        ];
        assert_eq!(
            plan(&sections, " ", 12),
            "\n 1. Cut it\n off\n - db-1: do\n   this\n     kubectl get pod \\u{1b}\n\n 2. Wait\n"
        );

        let list = [text("one"), text("two"), command("a b c d e f")];
        assert_eq!(plan(&list, " ", 12), " - one\n - two\n     a b c d e f\n");

        let steps = [Line::Step(10, "Cut it off".into()), item("now"), command("a")];
        assert_eq!(plan(&steps, " ", 12), " 10. Cut it\n     off\n     now\n       a\n");
    }

    #[test]
    fn a_text_is_broken_between_words() {
        assert_eq!(wrapped("one two three", "- ", "  ", 9), "- one two\n  three\n");
        assert_eq!(Colours::Off.paint(Style::Good, "x"), "x");
    }
}
