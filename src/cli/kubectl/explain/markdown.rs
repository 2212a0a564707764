//! Renders Markdown as text for a terminal.

use crate::{
    cli::terminal::{Layout, Style, wrapped},
    text::aligned,
};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::mem::take;

/// Returns the text with the width and the colours of `layout`. Commands keep their lines.
pub fn rendered(markdown: &str, layout: Layout) -> String {
    let mut page = Page::default();
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        page.add(event, layout);
    }
    page.text
}

#[derive(Default)]
struct Page {
    text: String,
    /// The text of the block that is being read.
    block: String,
    /// For each open list: the number of its next item, and the width of the last item's mark.
    lists: Vec<(Option<u64>, usize)>,
    /// The mark of an item whose first line is still to come.
    mark: String,
    rows: Vec<Vec<String>>,
    /// Whether an empty line must precede the next block.
    is_apart: bool,
}

impl Page {
    fn add(&mut self, event: Event<'_>, layout: Layout) {
        match event {
            Event::Text(text) | Event::InlineHtml(text) => self.block += &text,
            Event::Code(code) => self.block.extend(["`", &code, "`"]),
            Event::SoftBreak | Event::HardBreak => self.block.push(' '),
            Event::Start(Tag::List(first)) => {
                self.paragraph(layout);
                self.lists.push((first, 0));
            }
            Event::Start(Tag::Item) => {
                let Some((number, width)) = self.lists.last_mut() else { return };
                self.mark = number.map_or("- ".into(), |number| format!("{number}. "));
                (*number, *width) = (number.map(|number| number + 1), self.mark.len());
            }
            Event::Start(Tag::CodeBlock(_) | Tag::Table(_)) | Event::End(TagEnd::Item) => {
                self.paragraph(layout);
            }
            Event::Start(Tag::TableHead | Tag::TableRow) => self.rows.push(Vec::new()),
            Event::End(TagEnd::TableCell) => {
                let cell = take(&mut self.block);
                self.rows.last_mut().into_iter().for_each(|row| row.push(cell.clone()));
            }
            Event::End(
                end @ (TagEnd::Paragraph
                | TagEnd::Heading(_)
                | TagEnd::CodeBlock
                | TagEnd::Table
                | TagEnd::List(_)),
            ) => self.end(end, layout),
            _ => {}
        }
    }

    fn end(&mut self, block: TagEnd, layout: Layout) {
        match block {
            TagEnd::Heading(_) => {
                let title = layout.colours.paint(Style::Strong, &take(&mut self.block));
                self.write(&(title + "\n"));
            }
            TagEnd::CodeBlock => {
                let code = textwrap::indent(&take(&mut self.block), &(self.indent() + "  "));
                self.write(&code);
            }
            TagEnd::Table => {
                let table = table(&take(&mut self.rows), layout);
                self.write(&table);
            }
            TagEnd::List(_) => drop(self.lists.pop()),
            _ => self.paragraph(layout),
        }
        self.is_apart |= self.lists.is_empty() || !matches!(block, TagEnd::List(_));
    }

    fn indent(&self) -> String {
        " ".repeat(self.lists.iter().map(|(_, width)| width).sum())
    }

    fn paragraph(&mut self, layout: Layout) {
        if !self.block.is_empty() {
            let rest = self.indent();
            let first = format!("{:>1$}", take(&mut self.mark), rest.len());
            let lines = wrapped(&take(&mut self.block), &first, &rest, layout.width);
            self.write(&lines);
        }
    }

    fn write(&mut self, lines: &str) {
        self.text.extend([if take(&mut self.is_apart) { "\n" } else { "" }, lines]);
    }
}

/// Shows a table with aligned columns if it is narrow enough. Otherwise shows each row as a list.
fn table(rows: &[Vec<String>], layout: Layout) -> String {
    let filled: Vec<_> =
        rows.iter().filter(|row| !row.iter().all(String::is_empty)).cloned().collect();
    let lines = aligned(&filled);
    if lines.iter().all(|line| line.chars().count() <= layout.width) {
        return lines.into_iter().map(|line| line + "\n").collect();
    }
    let Some((heading, rows)) = rows.split_first() else { return String::new() };
    let mut text = String::new();
    for row in rows {
        let mut named = heading.iter().zip(row).filter(|(_, cell)| !cell.is_empty());
        if let Some((_, first)) = named.next() {
            text += &wrapped(first, "", "  ", layout.width);
        }
        for (name, cell) in named {
            let name = if name.is_empty() { String::new() } else { format!("{name}: ") };
            text += &wrapped(&format!("{name}{cell}"), "    ", "      ", layout.width);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::terminal::Colours;

    #[test]
    fn markdown_becomes_text() {
        let layout = Layout { width: 30, colours: Colours::Off };
        let markdown = "# One [thing](a.md)\n\nA paragraph over\ntwo **lines**.\n\n- an item \
                        that\n  is long enough to wrap\n- another\n\n```sh\nls  -l\n```\n<!-- mark \
                        -->\n\n| a | b |\n|---|---|\n| x | y |\n\n| name | what it does |\n|---|---|\n\
                        | `x` | something that needs more space |\n";
        expect_test::expect![[r"
            One thing

            A paragraph over two lines.

            - an item that is long enough
              to wrap
            - another

              ls  -l

            a  b
            x  y

            `x`
                what it does: something
                  that needs more space
        "]]
        .assert_eq(&rendered(markdown, layout));
    }

    #[test]
    fn a_command_in_a_list_keeps_its_lines() {
        let markdown =
            "9. Run:\n\n   ```sh\n   one --long --options --here \\\n     two\n   ```\n10. Next\n";
        let text = rendered(markdown, Layout { width: 20, colours: Colours::Off });
        assert_eq!(
            text,
            "9. Run:\n\n     one --long --options --here \\\n       two\n\n10. Next\n"
        );
    }
}
