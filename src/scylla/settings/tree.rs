//! Reads YAML with the text and the place of each value.
//!
//! ScyllaDB reads a scalar as text until it knows the type of the key, and always inside a map. The password `1e3`
//! is therefore not `1000.0`, although [`values`] reads both as the same number.

use super::values::{self, Keys};
use serde_json::Value;
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, Span, StructureStyle};
use std::{collections::BTreeMap, fmt::Write as _, ops::Range};

#[derive(Clone)]
pub(super) struct Node {
    /// The bytes of the value, without its tag and its anchor. A list or a map without brackets has none.
    pub place: Range<usize>,
    pub is_alias: bool,
    pub kind: Kind,
}

#[derive(Clone)]
pub(super) enum Kind {
    /// `text` is `None` for a null. `spelling` has one line, and is valid between brackets.
    Scalar {
        text: Option<String>,
        spelling: String,
    },
    List(Vec<Node>),
    Map {
        entries: Vec<(Node, Node)>,
        has_braces: bool,
    },
}

impl Node {
    /// Returns `None` for an empty or invalid document.
    pub fn read(source: &str) -> Option<Self> {
        // That parser refuses deep nesting and alias bombs, so the recursion and the copies here are bounded.
        values::keys(source).ok()?;

        let parser = Parser::new_from_str(source);
        let events = parser.collect::<Result<Vec<_>, _>>().ok()?.into_iter().peekable();
        Reader { source, events, anchors: BTreeMap::new() }.node()
    }

    /// Returns the entry that gives a key of this map its value. Of equal keys, the last with a value wins.
    pub fn entry(&self, name: &str) -> Option<&(Self, Self)> {
        let Kind::Map { entries, .. } = &self.kind else { return None };
        let named = entries.iter().filter(|(key, _)| key.text() == Some(name));
        named.max_by_key(|(_, value)| !value.is_null())
    }

    /// Returns the entry of a key with dots.
    pub fn find(&self, key: &str) -> Option<&(Self, Self)> {
        match key.split_once('.') {
            Some((name, rest)) => self.entry(name)?.1.find(rest),
            None => self.entry(key),
        }
    }

    pub const fn is_null(&self) -> bool {
        matches!(self.kind, Kind::Scalar { text: None, .. })
    }

    fn text(&self) -> Option<&str> {
        match &self.kind {
            Kind::Scalar { text, .. } => text.as_deref(),
            Kind::List(_) | Kind::Map { .. } => None,
        }
    }

    /// Returns the value with each scalar as a string.
    pub fn texts(&self) -> Value {
        match &self.kind {
            Kind::Scalar { text, .. } => text.clone().into(),
            Kind::List(items) => items.iter().map(Self::texts).collect(),
            Kind::Map { entries, .. } => {
                let with_value = entries.iter().filter(|(_, value)| !value.is_null());
                with_value.map(|(key, value)| (key.text().unwrap_or("~"), value.texts())).collect()
            }
        }
    }

    /// Writes the value on one line. Each scalar keeps its text.
    pub fn line(&self) -> String {
        match &self.kind {
            Kind::Scalar { spelling, .. } => spelling.clone(),
            Kind::List(items) => {
                let items: Vec<_> = items.iter().map(Self::line).collect();
                format!("[{}]", items.join(", "))
            }
            Kind::Map { entries, .. } => {
                let entry =
                    |(key, value): &(Self, Self)| format!("{}: {}", key.line(), value.line());
                let entries: Vec<_> = entries.iter().map(entry).collect();
                format!("{{{}}}", entries.join(", "))
            }
        }
    }
}

/// Returns the keys of a document, with each scalar as a string.
pub(super) fn texts(source: &str) -> Keys {
    match Node::read(source).map(|root| root.texts()) {
        Some(Value::Object(keys)) => keys,
        _ => Keys::new(),
    }
}

/// The same for a value of one line.
pub(super) fn texts_of_value(value: &str) -> Value {
    texts(&format!("key: {value}")).remove("key").unwrap_or_default()
}

/// Returns the bytes of an entry's value, with its tag and its anchor if they follow the colon at once.
pub(super) fn place_of_value(source: &str, (key, value): &(Node, Node)) -> Range<usize> {
    let between = source.get(key.place.end..value.place.start).unwrap_or_default();
    let properties = between.trim_start_matches([' ', '\t', ':']);
    let length = if properties.starts_with(['&', '!']) { properties.len() } else { 0 };

    value.place.start - length..value.place.end
}

struct Reader<'a> {
    source: &'a str,
    events: std::iter::Peekable<std::vec::IntoIter<(Event<'a>, Span)>>,
    anchors: BTreeMap<usize, Node>,
}

impl Reader<'_> {
    fn node(&mut self) -> Option<Node> {
        let (event, span) = self.events.find(|(event, _)| is_data(event))?;
        let mut place = span.byte_range()?;

        let (kind, anchor) = match event {
            Event::Alias { anchor_id: anchor, .. } => {
                let kind = self.anchors.get(&anchor)?.kind.clone();
                return Some(Node { place, is_alias: true, kind });
            }
            Event::Scalar { value: text, style, anchor_id: anchor, tag, .. } => {
                let source = self.source.get(place.clone())?;
                let spelling = match span.tag_span().and_then(|tag| tag.slice(self.source)) {
                    // After a tag, `~` would be a text of its own. The blank ends the tag.
                    Some(tag) if source.is_empty() => format!("{tag} "),
                    Some(tag) => format!("{tag} {}", spelling(source, &text, style)),
                    None => spelling(source, &text, style),
                };
                let is_null = matches!(style, ScalarStyle::Plain { .. })
                    && tag.is_none()
                    && matches!(&*text, "" | "~" | "null" | "Null" | "NULL");
                (Kind::Scalar { text: (!is_null).then(|| text.into_owned()), spelling }, anchor)
            }
            Event::SequenceStart { style, anchor_id: anchor, .. } => {
                (Kind::List(self.children(style, &mut place)?), anchor)
            }
            Event::MappingStart { style, anchor_id: anchor, .. } => {
                let mut children = self.children(style, &mut place)?.into_iter();
                let entries = std::iter::from_fn(|| children.next().zip(children.next())).collect();
                (Kind::Map { entries, has_braces: style == StructureStyle::Flow }, anchor)
            }
            _ => return None,
        };

        let node = Node { place, is_alias: false, kind };
        if anchor != 0 {
            self.anchors.insert(anchor, node.clone());
        }
        Some(node)
    }

    /// Reads up to the end of a list or a map, and extends its place to the closing bracket.
    fn children(&mut self, style: StructureStyle, place: &mut Range<usize>) -> Option<Vec<Node>> {
        let mut children = Vec::new();
        loop {
            while self.events.next_if(|(event, _)| !is_data(event)).is_some() {}

            if let Some((_, span)) = self.events.next_if(|(event, _)| is_end(event)) {
                place.end = match style {
                    StructureStyle::Flow => span.start.byte_offset()? + 1,
                    _ => place.start,
                };
                return Some(children);
            }
            children.push(self.node()?);
        }
    }
}

const fn is_end(event: &Event<'_>) -> bool {
    matches!(event, Event::SequenceEnd { .. } | Event::MappingEnd { .. })
}

const fn is_data(event: &Event<'_>) -> bool {
    is_end(event)
        || matches!(
            event,
            Event::Alias { .. }
                | Event::Scalar { .. }
                | Event::SequenceStart { .. }
                | Event::MappingStart { .. }
        )
}

/// Returns the source of a scalar if that is valid on one line between brackets, and else its text in quotes.
fn spelling(source: &str, text: &str, style: ScalarStyle) -> String {
    let stays = match style {
        ScalarStyle::Plain { .. } if source.is_empty() => return "~".into(),
        // Between brackets, ScyllaDB's parser also ends a plain scalar at a question mark.
        ScalarStyle::Plain { .. } => {
            !source.contains([',', '?', '[', ']', '{', '}'])
                && !source.starts_with(':')
                && !source.ends_with(':')
                && source != "-"
        }
        ScalarStyle::SingleQuoted { .. } | ScalarStyle::DoubleQuoted { .. } => true,
        _ => false,
    };
    if stays && !source.contains(['\n', '\r']) {
        return source.into();
    }

    // JSON leaves some characters as they are that YAML forbids.
    let mut quoted = String::new();
    for character in Value::from(text).to_string().chars() {
        if character.is_control() {
            let _ = write!(quoted, "\\u{:04x}", u32::from(character));
        } else {
            quoted.push(character);
        }
    }
    quoted
}
