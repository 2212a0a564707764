//! Parses CQL terms: constants, collections, function calls and bind markers. Also parses the
//! options after `WITH`, because their values are terms.

use super::{Failure, Input, Parsed, types, words};
use crate::cql::{
    ast::{Options, Term},
    lexer::{Kind, unquote},
};
use std::collections::BTreeSet;
use winnow::{Parser, error::ParserError, stream::Stream};

/// A term. Casts before it are skipped.
pub(super) fn term(input: &mut Input<'_>) -> Parsed<Term> {
    skip_casts(input);
    let Some(token) = words::peek(input) else { return words::fail(input) };
    match (token.kind, token.text) {
        (Kind::Symbol, "[") => words::between(input, ("[", "]"), term).map(Term::List),
        (Kind::Symbol, "{") => braces(input),
        (Kind::Symbol, "(") => parenthesis(input),
        (Kind::Symbol, "-") => negative_word(input),
        (Kind::Word, _) => word(input),
        (Kind::Symbol | Kind::Quoted | Kind::End, _) => words::fail(input),
        _ => {
            let constant = constant(token.kind, token.text).ok_or(Failure::at(token.offset))?;
            input.next_token();
            Ok(constant)
        }
    }
}

fn constant(kind: Kind, text: &str) -> Option<Term> {
    Some(match kind {
        Kind::Text => Term::Text(unquote(text, '\'')),
        Kind::Dollars => Term::Text(text.get(2..text.len() - 2)?.to_owned()),
        Kind::Number => Term::Number(text.to_owned()),
        Kind::Uuid => Term::Uuid(text.parse().ok()?),
        Kind::Blob => Term::Blob(hex(text.get(2..)?)?),
        Kind::Bind(number) => Term::Bind(number),
        _ => return None,
    })
}

fn hex(digits: &str) -> Option<Vec<u8>> {
    digits
        .as_bytes()
        .chunks(2)
        .map(|pair| {
            u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok().filter(|_| pair.len() == 2)
        })
        .collect()
}

/// A constant that is written as a word (`true`, `null`, `NaN`), or a call.
fn word(input: &mut Input<'_>) -> Parsed<Term> {
    let before = *input;
    if words::is_call(input) {
        let word = words::function(input)?;
        return words::between(input, ("(", ")"), argument)
            .map(|arguments| Term::Call(word, arguments));
    }
    match words::any_word(input)?.as_str() {
        "true" => Ok(Term::Boolean(true)),
        "false" => Ok(Term::Boolean(false)),
        "null" => Ok(Term::Null),
        "nan" => Ok(Term::Number("NaN".to_owned())),
        "infinity" => Ok(Term::Number("Infinity".to_owned())),
        _ => words::fail(&before),
    }
}

/// `-NaN` or `-Infinity`
fn negative_word(input: &mut Input<'_>) -> Parsed<Term> {
    let before = *input;
    input.next_token();
    match word(input) {
        Ok(Term::Number(number)) => Ok(Term::Number(format!("-{number}"))),
        _ => words::fail(&before),
    }
}

/// An argument of a call: a term, or the name of a column.
fn argument(input: &mut Input<'_>) -> Parsed<Term> {
    let before = *input;
    term(input).or_else(|failure| {
        *input = before;
        words::name_part(input).map(|name| Term::Call(name, Vec::new())).map_err(|_| failure)
    })
}

/// Parses `{a, b}`, `{k: v}` or `{}`. A value of a user type, `{field: v}`, is parsed as a map
/// whose keys are the names of the fields.
fn braces(input: &mut Input<'_>) -> Parsed<Term> {
    words::symbol(input, "{")?;
    if words::maybe_symbol(input, "}") {
        return Ok(Term::Map(Vec::new()));
    }
    let first = key(input)?;
    let braces = if words::maybe_symbol(input, ":") {
        let mut pairs = vec![(first, term(input)?)];
        while words::maybe_symbol(input, ",") {
            pairs.push(pair(input)?);
        }
        Term::Map(pairs)
    } else {
        let mut elements = vec![first];
        while words::maybe_symbol(input, ",") {
            elements.push(term(input)?);
        }
        Term::Set(elements)
    };
    words::symbol(input, "}")?;
    Ok(braces)
}

fn pair(input: &mut Input<'_>) -> Parsed<(Term, Term)> {
    let key = key(input)?;
    words::symbol(input, ":")?;
    Ok((key, term(input)?))
}

fn key(input: &mut Input<'_>) -> Parsed<Term> {
    let is_field = words::symbol_ahead(input, 1, ":") && words::name_part(&mut { *input }).is_ok();
    if is_field { words::name_part.map(Term::Text).parse_next(input) } else { term(input) }
}

/// `(a, b)`
fn parenthesis(input: &mut Input<'_>) -> Parsed<Term> {
    words::between(input, ("(", ")"), term).map(Term::Tuple)
}

/// Skips type casts such as `(int)` before a term. The function uses a loop, because recursion
/// could exhaust the stack. The lexer's nesting limit would not prevent that. It counts only open
/// brackets, and each cast closes its bracket before the next cast begins.
fn skip_casts(input: &mut Input<'_>) {
    loop {
        let mut after = *input;
        let is_cast = words::maybe_symbol(&mut after, "(")
            && words::peek(&after).is_some_and(|token| token.kind != Kind::Text)
            && types::cql_type(&mut after).is_ok()
            && words::maybe_symbol(&mut after, ")");
        if !is_cast {
            return;
        }
        *input = after;
    }
}

/// `WITH name = value AND …`
pub(super) fn options(input: &mut Input<'_>) -> Parsed<Options> {
    words::expect(input, &["with"])?;
    words::joined(input, option)
}

/// `name = value`. The value is a constant, a keyword or a map of constants.
pub(super) fn option(input: &mut Input<'_>) -> Parsed<(String, Term)> {
    let name = words::name_part(input)?;
    words::symbol(input, "=")?;
    if let Some(word) = words::peek(input).filter(|token| super::keywords::is_keyword(token.text)) {
        input.next_token();
        return Ok((name, Term::Text(word.text.to_owned())));
    }
    let is_map = words::symbol_ahead(input, 0, "{");
    Ok((name, if is_map { constant_map(input)? } else { constant_only(input)? }))
}

fn constant_map(input: &mut Input<'_>) -> Parsed<Term> {
    let mut keys = BTreeSet::new();
    let pair = |input: &mut Input<'_>| {
        let start = Failure::from_input(input);
        let text = words::peek(input).map_or("", |token| token.text);
        let key = constant_only(input)?;
        if !keys.insert(unquote(text, '\'')) {
            return Err(start.because("Multiple definition for this property"));
        }
        words::symbol(input, ":")?;
        Ok((key, constant_only(input)?))
    };
    words::between(input, ("{", "}"), pair).map(Term::Map)
}

/// A constant, not a call or a marker.
fn constant_only(input: &mut Input<'_>) -> Parsed<Term> {
    use Kind::{Blob, Dollars, Number, Text, Uuid, Word};
    let before = *input;
    let is_constant = words::peek(input).is_some_and(|token| {
        matches!(token.kind, Text | Dollars | Number | Uuid | Blob | Word) || token.text == "-"
    });
    match if is_constant { term(input)? } else { return words::fail(input) } {
        Term::Call(..) => words::fail(&before),
        constant => Ok(constant),
    }
}

/// Skips `USING TIMEOUT 5s AND TTL 1`, which has no effect on a node without data.
pub(super) fn skip_using(input: &mut Input<'_>) -> Parsed<()> {
    if words::maybe(input, &["using"]) {
        words::joined(input, |input: &mut Input<'_>| {
            let attributes = ["timeout", "ttl", "timestamp"];
            if !attributes.iter().any(|attribute| words::maybe(input, &[attribute])) {
                return words::fail(input);
            }
            term(input)
        })?;
    }
    Ok(())
}
