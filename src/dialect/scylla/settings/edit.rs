//! Changes the lines of one key, and leaves all others as they are.

use super::values::{self, Keys};
use serde_json::Value;

const NOT_PLAIN: &str = "it is not plain YAML with one key a line; write it in that form";

fn is_content(line: &str) -> bool {
    !matches!(line.trim().chars().next(), None | Some('#'))
        && !line.starts_with('%')
        && !line.starts_with("---")
}

fn margin(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches(' ').len()]
}

/// Splits the lines of a map into the text before its first key, and the lines of each key.
fn entries(block: &str) -> (&str, Vec<&str>) {
    let (mut starts, mut at, mut depth) = (Vec::new(), 0, None);
    for line in block.split_inclusive('\n') {
        // The items of a list need no indentation, and neither does a closing bracket.
        let continues = line
            .split_whitespace()
            .next()
            .is_some_and(|it| it == "-" || it.starts_with([']', '}']));
        if is_content(line)
            && !continues
            && margin(line).len() <= *depth.get_or_insert(margin(line).len())
        {
            starts.push(at);
        }
        at += line.len();
    }
    starts.push(at);
    (&block[..starts[0]], starts.windows(2).map(|it| &block[it[0]..it[1]]).collect())
}

/// Splits a line before its comment or its end. A `#` inside quotes begins no comment.
fn split_comment(line: &str) -> (&str, &str) {
    let read = |it: &str| values::keys(&format!("key:\n {it}")).ok();
    let at = line.match_indices(" #").map(|it| it.0).find(|at| read(&line[..*at]) == read(line));
    line.split_at(line[..at.unwrap_or(line.len())].trim_end().len())
}

/// The lines of one key.
struct Entry<'a> {
    name: &'a str,
    /// The first line, the part of the value in it, and its comment with its end.
    first: &'a str,
    inline: &'a str,
    tail: &'a str,
    rest: &'a str,
}

impl<'a> Entry<'a> {
    fn read(lines: &'a str) -> Self {
        let (first, rest) = lines.split_at(lines.find('\n').map_or(lines.len(), |at| at + 1));
        let (code, tail) = split_comment(first);
        let (name, inline) = code.split_once(':').unwrap_or_default();
        Self {
            name: name.trim().trim_matches(['"', '\'']),
            first,
            inline: inline.trim(),
            tail,
            rest,
        }
    }

    fn has_lines(&self) -> bool {
        self.rest.lines().any(is_content)
    }

    /// Returns the place of the entry that gives this key its value.
    fn find(all: &[&str], name: &str) -> Option<usize> {
        let own = all.iter().map(|it| Entry::read(it)).enumerate().filter(|it| it.1.name == name);
        own.max_by_key(|(_, it)| it.has_lines() || !matches!(it.inline, "" | "~" | "null"))
            .map(|it| it.0)
    }
}

/// Returns only the comments and the empty lines.
fn comments(lines: &str, indent: &str) -> String {
    let kept = |line: &str| match split_comment(line).1.trim_start() {
        // With its former margin, a comment could become a line of the text above it.
        _ if line.trim_start().starts_with('#') && margin(line).len() > indent.len() => {
            format!("{indent}{}", line.trim_start())
        }
        _ if !is_content(line) => line.to_owned(),
        "" => String::new(),
        comment => format!("{indent}{comment}"),
    };
    lines.split_inclusive('\n').map(kept).collect()
}

struct Edit<'a> {
    value: Option<&'a str>,
    line_end: &'a str,
}

impl Edit<'_> {
    /// Changes a key in the lines of a map that must become `wanted`. An empty map gets the `usual` margin.
    fn block(&self, block: &str, key: &str, wanted: &Keys, usual: &str) -> String {
        let ((head, all), name) = (entries(block), values::top(key));
        let (indent, own) = (all.first().map_or(usual, |it| margin(it)), Entry::find(&all, name));
        let mut result = head.to_owned();
        if let Some(wanted) = wanted.get(name).filter(|_| own.is_none()) {
            // Before the first key, a line cannot become part of a value or of another document.
            self.end_line(&mut result);
            result += &self.entry(&format!("{indent}{name}:{}", self.line_end), key, wanted);
        }
        for (number, lines) in all.into_iter().enumerate() {
            match wanted.get(name).filter(|_| own == Some(number)) {
                Some(wanted) => result += &self.entry(lines, key, wanted),
                None if Entry::read(lines).name == name => result += &comments(lines, indent),
                None => result += lines,
            }
        }
        result
    }

    fn entry(&self, lines: &str, key: &str, wanted: &Value) -> String {
        let (Entry { name, first, inline, tail, rest }, indent) =
            (Entry::read(lines), margin(lines));
        let is_block = inline.is_empty()
            && !entries(rest).1.first().is_some_and(|it| it.trim_start().starts_with('{'));
        let value = match key.split_once('.').zip(wanted.as_object()) {
            Some(((_, inner), wanted)) if is_block => {
                let mut first = first.to_owned();
                self.end_line(&mut first);
                return first + &self.block(rest, inner, wanted, &format!("{indent}  "));
            }
            Some(_) => wanted.to_string(),
            None => self.value.unwrap_or_default().to_owned(),
        };
        format!("{indent}{name}: {value}{tail}{}", comments(rest, indent))
    }

    fn end_line(&self, text: &mut String) {
        if !text.is_empty() && !text.ends_with('\n') {
            text.push_str(self.line_end);
        }
    }
}

/// Returns YAML with this key set or removed. Fails unless a parser finds exactly that change.
pub(crate) fn edited(text: &str, key: &str, value: Option<&str>) -> Result<String, &'static str> {
    let body = text.trim_start_matches('\u{feff}');
    if body.lines().any(|it| it.trim_end().contains(['\r', '\0'])) {
        return Err(NOT_PLAIN);
    }
    let mut wanted = values::keys(body).map_err(|_| "it is no valid YAML; correct it")?;
    if value.is_none() && values::get(&wanted, key).is_none() {
        return Ok(text.into());
    }
    values::set(&mut wanted, key, value).ok_or("a key before a dot has no map as its value")?;
    let edit = Edit { value, line_end: if body.contains("\r\n") { "\r\n" } else { "\n" } };
    let result = text[..text.len() - body.len()].to_owned() + &edit.block(body, key, &wanted, "");
    (values::keys(&result) == Ok(wanted)).then_some(result).ok_or(NOT_PLAIN)
}

/// Returns the value of a key as one line of YAML. A value that has one line keeps its spelling.
pub(crate) fn written(text: &str, key: &str) -> Option<String> {
    let keys = values::keys(text).ok()?;
    let value = values::get(&keys, key)?;
    let found =
        key.split('.').try_fold(("", text.trim_start_matches('\u{feff}')), |(_, block), name| {
            let all = entries(block).1;
            let entry = Entry::read(all[Entry::find(&all, name)?]);
            Some((entry.inline, entry.rest))
        });
    Some(
        found
            .filter(|it| values::parsed(it.0) == *value)
            .map_or_else(|| value.to_string(), |it| it.0.into()),
    )
}
