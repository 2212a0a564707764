//! Changes one key of a map that is written as `{…}`, and leaves all other bytes as they are.

use super::tree::{Kind, Node, place_of_value};
use std::ops::Range;

/// Returns the document with this key set or removed, or `None` unless its map has braces or is an alias.
/// Of equal keys, one call removes only one. An alias becomes a copy first, which a further call then changes.
pub(super) fn edited(source: &str, key: &str, value: Option<&str>) -> Option<String> {
    let root = Node::read(source)?;
    let (name, mut rest) = key.split_once('.')?;
    let mut map = &root.entry(name)?.1;

    // Find the innermost map on the path of the key.
    while !map.is_alias
        && let Some((name, deeper)) = rest.split_once('.')
        && let Some((_, inner)) = map.entry(name)
        && matches!(inner.kind, Kind::Map { .. })
    {
        (map, rest) = (inner, deeper);
    }

    let (place, new) = match &map.kind {
        Kind::Map { .. } if map.is_alias => (map.place.clone(), map.line()),
        Kind::Map { has_braces: true, entries } => match value {
            Some(value) => setting(source, map, entries.is_empty(), rest, value)?,
            None => (removal(source, map.entry(rest)?)?, String::new()),
        },
        _ => return None,
    };

    Some([source.get(..place.start)?, &new, source.get(place.end..)?].concat())
}

/// Returns `{a: {b: VALUE}}` for the key `a.b`.
pub(super) fn nested(key: &str, value: &str) -> Option<String> {
    let nest = |inner, name| format!("{{{name}: {inner}}}");
    Some(key.rsplit('.').fold(between_braces(value)?, nest))
}

/// Returns the bytes to replace, and their replacement.
fn setting(
    source: &str,
    map: &Node,
    is_empty: bool,
    key: &str,
    value: &str,
) -> Option<(Range<usize>, String)> {
    let (name, value) = match key.split_once('.') {
        Some((name, rest)) => (name, nested(rest, value)?),
        None => (key, between_braces(value)?),
    };

    Some(match map.entry(name) {
        Some(entry) if entry.1.is_null() => {
            (place_of_entry(source, entry), format!("{name}: {value}"))
        }
        Some(entry) => (place_of_value(source, entry), value),
        None => {
            let first = map.place.start + 1;
            let comma = if is_empty { "" } else { ", " };
            (first..first, format!("{name}: {value}{comma}"))
        }
    })
}

/// Returns the bytes of an entry, with one of the commas beside it.
fn removal(source: &str, entry: &(Node, Node)) -> Option<Range<usize>> {
    let place = place_of_entry(source, entry);
    let before = source.get(..place.start)?;
    let after = source.get(place.end..)?;

    if let Some(rest) = after.trim_start().strip_prefix(',') {
        let rest = rest.strip_prefix(' ').unwrap_or(rest);
        return Some(place.start..source.len() - rest.len());
    }

    // On an earlier line, the comma may be part of a comment. A last comma may stay.
    match before.trim_end_matches(' ').strip_suffix(',') {
        Some(rest) => Some(rest.len()..place.end),
        None => Some(place),
    }
}

fn place_of_entry(source: &str, (key, value): &(Node, Node)) -> Range<usize> {
    // The parser gives an omitted value the place of a neighbouring token.
    let is_omitted = value.is_null()
        && source.get(value.place.clone()).is_none_or(|text| !text.starts_with(['~', 'n', 'N']));
    if !is_omitted {
        return key.place.start..value.place.end;
    }

    let after = source.get(key.place.end..).unwrap_or_default();
    let rest = after.trim_start().strip_prefix(':').unwrap_or(after);
    key.place.start..source.len() - rest.len()
}

/// Returns a value without its comment, and with quotes if it needs them between braces.
fn between_braces(value: &str) -> Option<String> {
    let source = format!("key: {value}");
    let root = Node::read(&source)?;
    let entry = root.entry("key")?;

    match entry.1.kind {
        Kind::Scalar { .. } => Some(entry.1.line()),
        Kind::List(_) | Kind::Map { .. } => {
            source.get(place_of_value(&source, entry)).map(Into::into)
        }
    }
}
