//! Implements `group0-operator local set`, which changes one field of spec in the user's file. All
//! other text of the file stays as it is, including comments.

use super::args::SetArguments;
use crate::{
    crd::validate,
    error::Error,
    local::{folder, object},
};
use group0_types::text::encode;
use std::ops::Range;

/// Fields that may be set.
const FIELDS: [&str; 7] = [
    "paused",
    "dryRun",
    "cancel",
    "mode",
    "approvedRunID",
    "recovery.mode",
    "recovery.approvedPlanHash",
];

/// Carries `local set` out.
pub fn set(arguments: &SetArguments) -> Result<(), Error> {
    let (text, encoding) = object::text(&arguments.file)?;
    let mistake = |why: String| Error::mistake(format!("{}: {why}", arguments.file.display()));
    validate::upgrade(&text).map_err(|error| mistake(error.to_string()))?;
    let field = arguments.field.as_str();
    // An approval is text, even if it looks like a number.
    let is_text = field.ends_with("approvedRunID") || field.ends_with("approvedPlanHash");
    let value = if is_text { &format!("{:?}", arguments.value) } else { &arguments.value };
    if !FIELDS.contains(&field) {
        return Err(Error::mistake(format!(
            "{field}: `local set` cannot change this field. Edit the file instead. `local set` \
             changes only {}",
            FIELDS.join(", ")
        )));
    }
    let path: Vec<_> = std::iter::once("spec").chain(field.split('.')).collect();
    let edited = edit(&text, &path, value)
        .ok_or_else(|| mistake("has no line 'spec:'; edit it by hand".into()))?;
    validate::upgrade(&edited)
        .map_err(|error| mistake(format!("{field}: {value}: {error}; nothing was changed")))?;
    folder::replace(&arguments.file, encode(&edited, encoding))
}

/// Sets the field at `path` to `value` in the text of a YAML file, and returns the new text. Adds a
/// line for each key of `path` that is missing. All other bytes stay the same, including line ends
/// and comments. The first key of `path` must be on a line of its own, such as `spec:`. Otherwise
/// the result is `None`.
fn edit(text: &str, path: &[&str], value: &str) -> Option<String> {
    let end = if text.lines().next().is_some_and(|first| text[first.len()..].starts_with("\r\n")) {
        "\r\n"
    } else {
        "\n"
    };
    let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
    let (last, above) = path.split_last()?;
    let (mut from, mut to, mut indent) = (0, lines.len(), String::new());
    for (depth, key) in above.iter().enumerate() {
        let head = format!("{indent}{key}:");
        let is_head =
            |line: &str| line.strip_prefix(&head).is_some_and(|rest| value_in(rest).is_empty());
        let place = match (from..to).find(|at| is_head(&lines[*at])) {
            Some(place) => place,
            None if depth == 0 => return None,
            None => {
                insert(&mut lines, from, &head, end);
                to += 1;
                from
            }
        };
        (from, to) = (place + 1, end_of_block(&lines, place + 1, to, &indent));
        let first = lines[from..to].iter().find(|line| is_content(line));
        indent = first.map_or_else(|| format!("{indent}  "), |line| indent_of(line).to_owned());
    }
    let own = format!("{indent}{last}:");
    match (from..to).find(|at| lines[*at].starts_with(&own)) {
        Some(place) => {
            let Range { start, end } = value_in(&lines[place][own.len()..]);
            if start == end {
                lines[place].insert_str(own.len(), &format!(" {value}"));
            } else {
                lines[place].replace_range(own.len() + start..own.len() + end, value);
            }
        }
        None => insert(&mut lines, from, &format!("{own} {value}"), end),
    }
    Some(lines.concat())
}

/// Inserts a line. If the line before it has no line end, it gets one.
fn insert(lines: &mut Vec<String>, at: usize, line: &str, end: &str) {
    if let Some(before) = at
        .checked_sub(1)
        .and_then(|before| lines.get_mut(before))
        .filter(|before| !before.ends_with('\n'))
    {
        before.push_str(end);
    }
    lines.insert(at, format!("{line}{end}"));
}

/// Returns the position of the value in `rest`, which is the part of a YAML line after the key. The
/// value ends at a comment or at the end of the line. A quoted value ends with its closing quote.
fn value_in(rest: &str) -> Range<usize> {
    let start = rest.len() - rest.trim_start().len();
    let value = &rest[start..];
    let quote = value.chars().next().filter(|first| ['"', '\''].contains(first));
    let closing = quote.and_then(|quote| value[1..].find(quote)).map(|at| at + 2);
    let comment = if value.starts_with('#') { Some(0) } else { value.find(" #") };
    let plain = value[..comment.unwrap_or(value.len())].trim_end().len();
    start..start + closing.unwrap_or(plain)
}

/// Returns the end of a block: the index of the first line in `from..to` whose indentation is at
/// most `indent`, or `to` if there is no such line.
fn end_of_block(lines: &[String], from: usize, to: usize, indent: &str) -> usize {
    let ends = |at: &usize| is_content(&lines[*at]) && indent_of(&lines[*at]).len() <= indent.len();
    (from..to).find(ends).unwrap_or(to)
}

fn is_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_start().starts_with('#')
}

fn indent_of(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_replaced_or_added_without_other_changes() {
        let text = "# mine\nspec:\n  # why\n  clusterRef:\n    statefulSets: [db]\n  paused: \
                    false\nother: 1\n";
        let edit = |text: &str, path: &[&str]| edit(text, path, "true");
        assert_eq!(
            edit(text, &["spec", "paused"]).unwrap(),
            text.replace("paused: false", "paused: true")
        );
        assert_eq!(
            edit(text, &["spec", "cancel"]).unwrap(),
            text.replace("spec:\n", "spec:\n  cancel: true\n")
        );
        assert_eq!(edit("kind: X\n", &["spec", "cancel"]), None);
        let nested = edit(text, &["spec", "recovery", "hash"]).unwrap();
        assert_eq!(nested, text.replace("spec:\n", "spec:\n  recovery:\n    hash: true\n"));
        assert_eq!(edit(&nested, &["spec", "recovery", "hash"]).unwrap(), nested);
        let another = edit(&nested, &["spec", "recovery", "mode"]).unwrap();
        assert_eq!(another, nested.replace("recovery:\n", "recovery:\n    mode: true\n"));
    }

    #[test]
    fn line_ends_comments_and_quotes_are_preserved() {
        let text = "kind: X\r\nspec: # mine\r\n  mode: 'Automatic' # or Supervised\r\n  \
                    paused:\r\n  clusterRef: {statefulSets: [db]}";
        assert_eq!(
            edit(text, &["spec", "mode"], "Supervised").unwrap(),
            text.replace("'Automatic'", "Supervised")
        );
        assert_eq!(
            edit(text, &["spec", "paused"], "true").unwrap(),
            text.replace("paused:", "paused: true")
        );
        assert_eq!(
            edit(text, &["spec", "cancel"], "true").unwrap(),
            text.replace("# mine\r\n", "# mine\r\n  cancel: true\r\n")
        );
        assert_eq!(edit("spec:", &["spec", "cancel"], "true").unwrap(), "spec:\n  cancel: true\n");
    }
}
