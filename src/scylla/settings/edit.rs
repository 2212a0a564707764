//! Changes the lines of one key, and leaves all others as they are.

use super::{
    braces,
    tree::{self, Node},
    values::{self, Keys},
};
use serde_json::Value;

const NOT_PLAIN: &str = "it is not plain YAML with one key a line; write it in that form";

/// A file with more equal keys in one map is refused.
const REPEATS_MAX: usize = 16;

fn is_content(line: &str) -> bool {
    let begins_document = line.split(char::is_whitespace).next() == Some("---");

    !matches!(line.trim().chars().next(), None | Some('#'))
        && !line.starts_with('%')
        && !begins_document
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
#[derive(Clone, Copy)]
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
        let entry = Entry::read(lines);
        let Entry { name, first, inline, tail, rest } = entry;
        let indent = margin(lines);

        let value = self.value.unwrap_or_default();
        let value = match key.split_once('.').zip(wanted.as_object()) {
            // A map in lines may have an anchor or a tag on the line of its key.
            Some(((_, inner), wanted)) if inline.is_empty() || entry.has_lines() => {
                let mut first = first.to_owned();
                self.end_line(&mut first);
                return first + &self.block(rest, inner, wanted, &format!("{indent}  "));
            }
            Some(((_, inner), _)) => braces::nested(inner, value).unwrap_or_default(),
            None => value.to_owned(),
        };

        let label = match first.strip_suffix(tail).and_then(|code| code.strip_suffix(inline)) {
            Some(label) if !inline.is_empty() => label.to_owned(),
            _ => format!("{indent}{name}: "),
        };
        format!("{label}{value}{tail}{}", comments(rest, indent))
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
    let mut wanted = values::keys(body).map_err(|_| "it is not valid YAML; correct it")?;
    if value.is_none() && values::get(&wanted, key).is_none() {
        return Ok(text.into());
    }
    values::set(&mut wanted, key, value).ok_or("a key before a dot has no map as its value")?;
    let mut wanted_texts = tree::texts(body);
    values::put(&mut wanted_texts, key, value.map(tree::texts_of_value)).ok_or(NOT_PLAIN)?;

    // A map goes with its last key.
    let mut maps = key.match_indices('.').map(|(at, _)| &key[..at]);
    let key = maps.find(|map| values::get(&wanted, map).is_none()).unwrap_or(key);

    let result = in_braces(body, key, value).unwrap_or_else(|| {
        let edit = Edit { value, line_end: if body.contains("\r\n") { "\r\n" } else { "\n" } };
        edit.block(body, key, &wanted, "")
    });
    if values::keys(&result) != Ok(wanted) || tree::texts(&result) != wanted_texts {
        return Err(NOT_PLAIN);
    }

    Ok([&text[..text.len() - body.len()], &result].concat())
}

/// Repeats the edit until it has passed each alias, and each equal key. `None` if the key is not between braces.
fn in_braces(body: &str, key: &str, value: Option<&str>) -> Option<String> {
    let mut result = braces::edited(body, key, value)?;
    for _ in 0..REPEATS_MAX {
        match braces::edited(&result, key, value) {
            Some(next) if next != result => result = next,
            _ => break,
        }
    }

    Some(result)
}

/// Returns the value of a key as one line of YAML. A value that has one line keeps its bytes, and each scalar of
/// a longer one keeps its text.
pub(crate) fn written(text: &str, key: &str) -> Option<String> {
    let body = text.trim_start_matches('\u{feff}');
    let keys = values::keys(body).ok()?;
    let parsed = values::get(&keys, key)?;

    let root = Node::read(body)?;
    let Some(entry) = root.find(key) else {
        // It comes from a merge key, which ScyllaDB's parser does not follow.
        return Some(parsed.to_string());
    };

    match body.get(tree::place_of_value(body, entry)) {
        Some(source)
            if !source.contains('\n') && tree::texts_of_value(source) == entry.1.texts() =>
        {
            Some(source.into())
        }
        _ => Some(entry.1.line()),
    }
}

/// Whether the value of a key has the same numbers as this one, digit by digit. They may be passwords.
pub(crate) fn has_same_digits(text: &str, key: &str, value: &str) -> bool {
    let keys = tree::texts(text.trim_start_matches('\u{feff}'));
    values::get(&keys, key).is_none_or(|present| {
        values::with_booleans(present) == values::with_booleans(&tree::texts_of_value(value))
    })
}
