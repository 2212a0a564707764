//! Splits the text of a statement into tokens. Limits the number of tokens and the nesting depth of
//! brackets, which bounds the parser's work on any statement.

use super::parse::Failure;
use std::collections::BTreeMap;

/// The maximum number of tokens in a statement. It limits the memory that one statement can take. A
/// table may have 1,500 columns, and this limit allows about 60 tokens for each.
pub const TOKENS_MAX: usize = 100_000;

/// The maximum number of brackets that are open at the same time. The parser recurses only at an
/// open bracket, so this also limits the depth of its stack.
pub const NESTING_MAX: usize = 48;

/// The maximum number of bind markers in a statement. It is larger than the maximum number of
/// columns in a table.
pub const MARKERS_MAX: usize = 4096;

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A name or keyword without quotes.
    Word,
    /// `"…"`
    Quoted,
    /// `'…'`
    Text,
    /// `$$…$$`
    Dollars,
    /// A number or a duration: starts with a digit, or a minus and a digit.
    Number,
    /// `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx`
    Uuid,
    /// `0x…`
    Blob,
    /// `?` or `:name`, with its position among the markers.
    Bind(usize),
    /// An operator or a bracket.
    Symbol,
    /// The end of the text, after the last token.
    End,
}

/// A token, and its position in the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Token<'t> {
    pub kind: Kind,
    /// The text as the client wrote it.
    pub text: &'t str,
    /// The position of its first byte.
    pub offset: usize,
}

impl Token<'_> {
    /// The position after its last byte.
    pub const fn end(&self) -> usize {
        self.offset + self.text.len()
    }
}

/// The tokens of a text. The last one is [`Kind::End`].
#[derive(Debug)]
pub(super) struct Tokens<'t> {
    /// Never empty.
    pub list: Vec<Token<'t>>,
    /// The bind markers, in the order in which they appear in the statement. Each `?` is listed as
    /// `None`. A named marker is listed by its name and only once, even if the statement uses it
    /// several times.
    pub markers: Vec<Option<String>>,
}

/// Cuts `text` into tokens.
pub(super) fn tokens(text: &str) -> Result<Tokens<'_>, Failure> {
    let mut tokens = Tokens { list: Vec::new(), markers: Vec::new() };
    let (mut at, mut open, mut braces) = (0, 0_usize, Braces::default());
    let mut named = BTreeMap::new();
    loop {
        at = skip_blanks(text, at)?;
        let rest = text.get(at..).unwrap_or_default();
        if rest.is_empty() {
            break;
        }
        let token = if braces.separates(rest) { Some((Kind::Symbol, 1)) } else { token(rest) };
        let (kind, len) = token.ok_or(Failure::at(at))?;
        let text = rest.get(..len).ok_or(Failure::at(at))?;
        braces.pass(text);
        open = nesting(text, open);
        if open > NESTING_MAX
            || tokens.list.len() >= TOKENS_MAX
            || tokens.markers.len() > MARKERS_MAX
        {
            return Err(Failure::at(at).because("the statement is too long or too deeply nested"));
        }
        let kind = match kind {
            Kind::Bind(_) => Kind::Bind(marker_position(text, &mut tokens.markers, &mut named)),
            other => other,
        };
        tokens.list.push(Token { kind, text, offset: at });
        at += len;
    }
    tokens.list.push(Token { kind: Kind::End, text: "", offset: text.len() });
    Ok(tokens)
}

/// Whether a statement may have this text, as far as its tokens tell.
pub(crate) fn is_within_limits(text: &str) -> bool {
    tokens(text).is_ok()
}

fn nesting(text: &str, open: usize) -> usize {
    match text {
        "(" | "[" | "{" | "<" => open + 1,
        ")" | "]" | "}" | ">" => open.saturating_sub(1),
        _ => open,
    }
}

/// Distinguishes the two meanings of `:`. It can stand between a key and its value, as in
/// `{'enabled':true}`, or begin a named marker, as in `{'ttl': :seconds}`.
#[derive(Default)]
struct Braces {
    /// The brackets that are open, the innermost last.
    open: Vec<Inside>,
    /// Whether the last token was `{` or `,`.
    starts: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Inside {
    /// In `{…}`, before the `:` of an entry.
    Key,
    /// In `{…}`, after the `:` of an entry.
    Value,
    /// In `(…)` or `[…]`.
    Other,
}

impl Braces {
    /// Whether `rest` begins with the `:` that ends a key.
    fn separates(&self, rest: &str) -> bool {
        rest.starts_with(':') && !self.starts && self.open.last() == Some(&Inside::Key)
    }

    fn pass(&mut self, text: &str) {
        match text {
            "{" => self.open.push(Inside::Key),
            "(" | "[" => self.open.push(Inside::Other),
            "}" | ")" | "]" => drop(self.open.pop()),
            ":" | "," => {
                let next = if text == ":" { Inside::Value } else { Inside::Key };
                self.open
                    .last_mut()
                    .filter(|inside| **inside != Inside::Other)
                    .into_iter()
                    .for_each(|inside| *inside = next);
            }
            _ => {}
        }
        self.starts = matches!(text, "{" | ",");
    }
}

/// The position of the marker `text`. Adds it to `markers`, unless its name is in `named` already.
fn marker_position(
    text: &str,
    markers: &mut Vec<Option<String>>,
    named: &mut BTreeMap<String, usize>,
) -> usize {
    if text == "?" {
        markers.push(None);
        return markers.len() - 1;
    }
    *named.entry(bind_name(text)).or_insert_with_key(|name| {
        markers.push(Some(name.clone()));
        markers.len() - 1
    })
}

/// The name of `:name` or `:"Name"`.
fn bind_name(text: &str) -> String {
    let name = text.trim_start_matches(':');
    if name.starts_with('"') { unquote(name, '"') } else { name.to_ascii_lowercase() }
}

/// The text between quotes. Doubled quotes become single ones.
pub(super) fn unquote(text: &str, quote: char) -> String {
    let inner = text.strip_prefix(quote).and_then(|t| t.strip_suffix(quote)).unwrap_or(text);
    inner.replace(&format!("{quote}{quote}"), &quote.to_string())
}

fn skip_blanks(text: &str, mut at: usize) -> Result<usize, Failure> {
    loop {
        let rest = text.get(at..).unwrap_or_default();
        let blanks = rest.len() - rest.trim_start().len();
        let rest = rest.trim_start();
        let comment = if rest.starts_with("--") || rest.starts_with("//") {
            let unended =
                Failure::at(at + blanks).because("this comment must end with a line break");
            rest.find(['\n', '\r']).ok_or(unended)?
        } else if let Some(inside) = rest.strip_prefix("/*") {
            inside.find("*/").ok_or(Failure::at(at + blanks))? + 4
        } else {
            return Ok(at + blanks);
        };
        at += blanks + comment;
    }
}

/// The kind and the length of the first token. `rest` is not empty and does not start with a blank.
fn token(rest: &str) -> Option<(Kind, usize)> {
    let bytes = rest.as_bytes();
    match bytes.first()? {
        b'\'' => Some((Kind::Text, quoted(bytes, b'\'')?)),
        b'"' => Some((Kind::Quoted, quoted(bytes, b'"')?)),
        b'$' => dollars(rest),
        b'?' => Some((Kind::Bind(0), 1)),
        b':' => Some(named_bind(bytes)),
        _ if is_uuid(bytes) => Some((Kind::Uuid, UUID_LEN)),
        b'0' if bytes.get(1).is_some_and(|b| matches!(b, b'x' | b'X')) => {
            Some((Kind::Blob, 2 + run(bytes, 2, |b| b.is_ascii_hexdigit())))
        }
        b'0'..=b'9' => Some((Kind::Number, number(bytes, 0))),
        b'-' if bytes.get(1).is_some_and(u8::is_ascii_digit) => {
            Some((Kind::Number, number(bytes, 1)))
        }
        b'a'..=b'z' | b'A'..=b'Z' => Some((Kind::Word, run(bytes, 0, is_word_byte))),
        _ => symbol(rest),
    }
}

const UUID_LEN: usize = 36;

fn is_uuid(bytes: &[u8]) -> bool {
    let Some(head) = bytes.get(..UUID_LEN) else { return false };
    let dashes = [8, 13, 18, 23];
    head.iter()
        .enumerate()
        .all(|(i, b)| if dashes.contains(&i) { *b == b'-' } else { b.is_ascii_hexdigit() })
        && !bytes.get(UUID_LEN).is_some_and(|b| is_word_byte(*b))
}

const fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// The number of successive bytes, from `from` on, that satisfy `such`.
fn run(bytes: &[u8], from: usize, such: impl Fn(u8) -> bool) -> usize {
    bytes.iter().skip(from).take_while(|b| such(**b)).count()
}

/// The length up to and including the closing quote. A doubled quote does not close the text.
fn quoted(bytes: &[u8], quote: u8) -> Option<usize> {
    let mut at = 1;
    loop {
        at += run(bytes, at, |b| b != quote);
        bytes.get(at)?;
        if bytes.get(at + 1) != Some(&quote) {
            return Some(at + 1);
        }
        at += 2;
    }
}

fn dollars(rest: &str) -> Option<(Kind, usize)> {
    let inner = rest.strip_prefix("$$")?.find("$$")?;
    Some((Kind::Dollars, inner + 4))
}

fn named_bind(bytes: &[u8]) -> (Kind, usize) {
    let name = match bytes.get(1) {
        Some(b'"') => quoted(bytes.get(1..).unwrap_or_default(), b'"').unwrap_or(0),
        Some(b) if b.is_ascii_alphabetic() => run(bytes, 1, is_word_byte),
        _ => 0,
    };
    if name == 0 { (Kind::Symbol, 1) } else { (Kind::Bind(0), 1 + name) }
}

/// The length of a number with its fraction and exponent, or of a duration with its units
/// (`1h30m`).
fn number(bytes: &[u8], sign: usize) -> usize {
    let mut len = sign;
    loop {
        len += run(bytes, len, |b| b.is_ascii_alphanumeric());
        let after = bytes.get(len + 1).is_some_and(u8::is_ascii_digit);
        let exponent = len > 0 && matches!(bytes.get(len - 1), Some(b'e' | b'E'));
        match bytes.get(len) {
            Some(b'.') => len += 1,
            Some(b'+' | b'-') if after && exponent => len += 1,
            _ => return len,
        }
    }
}

fn symbol(rest: &str) -> Option<(Kind, usize)> {
    const PAIRS: [&str; 5] = ["<=", ">=", "!=", "+=", "-="];
    const SINGLES: &str = "()[]{}<>=,;.*+-:";
    if PAIRS.iter().any(|pair| rest.starts_with(pair)) {
        return Some((Kind::Symbol, 2));
    }
    rest.starts_with(|c| SINGLES.contains(c)).then_some((Kind::Symbol, 1))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn texts(text: &str) -> Vec<&str> {
        tokens(text).unwrap().list.into_iter().map(|t| t.text).collect()
    }

    #[test]
    fn tokens_need_no_blanks_between_them() {
        assert_eq!(
            texts("WHERE k='v''w'AND a<=-1.5e-3"),
            ["WHERE", "k", "=", "'v''w'", "AND", "a", "<=", "-1.5e-3", ""]
        );
        assert_eq!(texts("a.b /* c */ -- d\n , 0xCAFE // e\n"), ["a", ".", "b", ",", "0xCAFE", ""]);
        assert_eq!(texts("{'a':1,:b}"), ["{", "'a'", ":", "1", ",", ":b", "}", ""]);
        assert_eq!(texts("$$ it's $$"), ["$$ it's $$", ""]);
    }

    #[test]
    fn a_colon_in_braces_ends_a_key() {
        assert_eq!(texts("{'a':true}"), ["{", "'a'", ":", "true", "}", ""]);
        assert_eq!(texts("{a:False,b:c}"), ["{", "a", ":", "False", ",", "b", ":", "c", "}", ""]);
        assert_eq!(texts("{'a'::b,:c:d}"), ["{", "'a'", ":", ":b", ",", ":c", ":", "d", "}", ""]);
        assert_eq!(texts("{1:[:a,:b]}"), ["{", "1", ":", "[", ":a", ",", ":b", "]", "}", ""]);
        assert_eq!(texts("LIMIT :a"), ["LIMIT", ":a", ""]);
        assert_eq!(tokens("{'a':true, 'b'::n}").unwrap().markers, [Some("n".to_owned())]);
    }

    #[test]
    fn a_uuid_is_one_token() {
        let tokens = tokens("5b6962dd-3f90-4c93-8f61-eabfa4a803e2").unwrap();
        assert_eq!(tokens.list.first().unwrap().kind, Kind::Uuid);
    }

    #[test]
    fn markers_are_numbered_and_names_shared() {
        let tokens = tokens("? :a ? :a").unwrap();
        assert_eq!(tokens.markers, [None, Some("a".to_owned()), None]);
    }

    #[test]
    fn what_has_no_end_fails() {
        for text in ["'a", "\"a", "$$a", "/* a", "§"] {
            assert!(tokens(text).is_err(), "{text}");
        }
        assert!(tokens(&"(".repeat(NESTING_MAX + 1)).is_err());
    }
}
