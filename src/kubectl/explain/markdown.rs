//! Renders Markdown as text for a terminal. Supports only the elements that the manual uses:
//! headings, paragraphs, lists, tables and code.

use crate::{
    check::report::aligned,
    kubectl::screen::Look,
    terminal::{Style, wrapped},
};

/// Returns the text with the width and the colours of `look`. Commands keep their lines.
pub fn rendered(markdown: &str, look: Look) -> String {
    let mut text = String::new();
    let mut lines = markdown.lines().peekable();
    while let Some(line) = lines.next() {
        if line.starts_with("```") {
            for code in lines.by_ref().take_while(|line| !line.starts_with("```")) {
                text += format!("  {code}").trim_end();
                text += "\n";
            }
        } else if line.starts_with("<!--") {
            // A mark for the generator of the page, and the blank line after it.
            lines.next_if(|next| next.is_empty());
        } else if line.starts_with('#') {
            let title = plain(line.trim_start_matches('#').trim());
            text += &(look.colours.paint(Style::Strong, &title) + "\n");
        } else if line.starts_with('|') {
            let mut rows = vec![cells(line)];
            while let Some(row) = lines.next_if(|next| next.starts_with('|')) {
                rows.push(cells(row));
            }
            text += &table(&rows, look);
        } else if line.is_empty() {
            text += "\n";
        } else {
            let mut block = line.trim().to_owned();
            while let Some(more) = lines.next_if(|next| continues(next)) {
                block = block + " " + more.trim();
            }
            let indent = &line[..line.len() - line.trim_start().len()];
            let mark = mark(line.trim_start());
            let rest = format!("{indent}{}", " ".repeat(mark.len()));
            let first = format!("{indent}{mark}");
            text += &wrapped(&plain(&block[mark.len()..]), &first, &rest, look.width);
        }
    }
    text
}

/// Whether this line continues the paragraph or the item of a list before it.
fn continues(next: &str) -> bool {
    let begins_another = ["```", "#", "|", "<!--"].iter().any(|start| next.starts_with(start));
    !next.trim().is_empty() && !begins_another && mark(next.trim_start()).is_empty()
}

/// Returns the mark with which an item of a list begins, such as `- ` or `2. `.
fn mark(line: &str) -> &str {
    let digits = line.len() - line.trim_start_matches(|c: char| c.is_ascii_digit()).len();
    if line.starts_with("- ") {
        &line[..2]
    } else if digits > 0 && line[digits..].starts_with(". ") {
        &line[..digits + 2]
    } else {
        ""
    }
}

/// Removes links and emphasis, and keeps their text.
fn plain(text: &str) -> String {
    let text = text.replace("**", "");
    let mut parts = text.split("](");
    let mut shown = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if let Some(at) = shown.rfind('[') {
            shown.remove(at);
        }
        shown += part.split_once(')').map_or(part, |(_, after)| after);
    }
    shown
}

fn cells(row: &str) -> Vec<String> {
    let row = row.trim().trim_start_matches('|').trim_end_matches('|');
    // A bar within a cell is escaped.
    let cells = row.replace("\\|", "\0");
    cells.split('|').map(|cell| plain(cell.trim()).replace('\0', "|")).collect()
}

/// Shows a table with aligned columns if it is narrow enough. Otherwise shows each row as a list.
fn table(rows: &[Vec<String>], look: Look) -> String {
    let is_rule =
        |row: &&Vec<String>| row.iter().all(|cell| cell.chars().all(|c| "-: ".contains(c)));
    let is_empty = |row: &&Vec<String>| row.iter().all(String::is_empty);
    let kept: Vec<_> = rows.iter().filter(|row| !is_rule(row) && !is_empty(row)).cloned().collect();
    let lines = aligned(&kept);
    if lines.iter().all(|line| line.chars().count() <= look.width) {
        return lines.into_iter().map(|line| line + "\n").collect();
    }
    let Some(heading) = rows.first() else { return String::new() };
    let mut text = String::new();
    for row in rows.iter().skip(1).filter(|row| !is_rule(row)) {
        let mut named = heading.iter().zip(row).filter(|(_, cell)| !cell.is_empty());
        if let Some((_, first)) = named.next() {
            text += &wrapped(first, "", "  ", look.width);
        }
        for (name, cell) in named {
            let name = if name.is_empty() { String::new() } else { format!("{name}: ") };
            text += &wrapped(&format!("{name}{cell}"), "    ", "      ", look.width);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terminal::Colours;

    #[test]
    fn markdown_becomes_text() {
        let look = Look { width: 30, colours: Colours::Off };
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
        .assert_eq(&rendered(markdown, look));
    }
}
