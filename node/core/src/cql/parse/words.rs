//! Parsers for single tokens (keywords, symbols and names) and for lists.

use super::{Failure, Input, Parsed, keywords::is_refused_type_name};
use crate::{
    cql::{
        ast::Name,
        lexer::{Kind, Token, unquote},
    },
    names::is_reserved,
};
use winnow::{Parser, error::ParserError, stream::Stream};

/// Fails at the next token.
pub(super) fn fail<T>(input: &Input<'_>) -> Parsed<T> {
    Err(Failure::from_input(input))
}

/// The next token, which stays in the input.
pub(super) fn peek<'t>(input: &Input<'t>) -> Option<&'t Token<'t>> {
    input.peek_token()
}

/// Whether the next tokens are these words. They stay in the input.
pub(super) fn ahead(input: &Input<'_>, words: &[&str]) -> bool {
    words.iter().enumerate().all(|(i, word)| input.get(i).is_some_and(|token| is_word(token, word)))
}

/// Whether the token `distance` tokens ahead is this symbol.
pub(super) fn symbol_ahead(input: &Input<'_>, distance: usize, symbol: &str) -> bool {
    input.get(distance).is_some_and(|token| token.kind == Kind::Symbol && token.text == symbol)
}

fn is_word(token: &Token<'_>, word: &str) -> bool {
    token.kind == Kind::Word && token.text.eq_ignore_ascii_case(word)
}

/// Takes these words if they are next.
pub(super) fn maybe(input: &mut Input<'_>, words: &[&str]) -> bool {
    let found = ahead(input, words);
    if found {
        input.next_slice(words.len());
    }
    found
}

/// Takes these words, in this order.
pub(super) fn expect(input: &mut Input<'_>, words: &[&str]) -> Parsed<()> {
    for word in words {
        if !maybe(input, &[word]) {
            return fail(input);
        }
    }
    Ok(())
}

/// Takes this symbol if it is next.
pub(super) fn maybe_symbol(input: &mut Input<'_>, symbol: &str) -> bool {
    let found = symbol_ahead(input, 0, symbol);
    if found {
        input.next_token();
    }
    found
}

/// Takes this symbol.
pub(super) fn symbol(input: &mut Input<'_>, symbol: &str) -> Parsed<()> {
    if maybe_symbol(input, symbol) { Ok(()) } else { fail(input) }
}

/// Fails if any token is left.
pub(super) fn end(input: &mut Input<'_>) -> Parsed<()> {
    if peek(input).is_none_or(|token| token.kind == Kind::End) { Ok(()) } else { fail(input) }
}

/// Takes a token of this kind and returns its text.
pub(super) fn token<'t>(input: &mut Input<'t>, kind: Kind) -> Parsed<&'t str> {
    match peek(input) {
        Some(token) if token.kind == kind => {
            input.next_token();
            Ok(token.text)
        }
        _ => fail(input),
    }
}

/// Any word, in lower case, reserved or not.
pub(super) fn any_word(input: &mut Input<'_>) -> Parsed<String> {
    token(input, Kind::Word).map(str::to_ascii_lowercase)
}

/// One part of a name: a word that is not reserved, in lower case, or the text in quotes.
pub(super) fn name_part(input: &mut Input<'_>) -> Parsed<String> {
    match peek(input) {
        Some(token) if token.kind == Kind::Quoted && token.text.len() > 2 => {
            input.next_token();
            Ok(unquote(token.text, '"'))
        }
        Some(token)
            if token.kind == Kind::Word && !is_reserved(&token.text.to_ascii_lowercase()) =>
        {
            any_word(input)
        }
        _ => fail(input),
    }
}

/// `[keyspace.]name`
pub(super) fn name(input: &mut Input<'_>) -> Parsed<Name> {
    let first = name_part(input)?;
    if !maybe_symbol(input, ".") {
        return Ok(Name { keyspace: None, name: first });
    }
    Ok(Name { keyspace: Some(first), name: name_part(input)? })
}

/// Parses the name of a user type: `[keyspace.]name`. Unlike other names, it must be quoted if it
/// equals the name of a native type, such as `int`.
pub(super) fn type_name(input: &mut Input<'_>) -> Parsed<Name> {
    let before = *input;
    let found = name(input)?;
    let last = before.get(if found.keyspace.is_some() { 2 } else { 0 });
    if last.is_some_and(|token| token.kind == Kind::Word && is_refused_type_name(token.text)) {
        let start = Failure::at(last.map_or(0, |token| token.offset));
        return Err(start.because("Invalid (reserved) user type name"));
    }
    Ok(found)
}

/// Whether `function(` or `system.function(` is next.
pub(super) fn is_call(input: &Input<'_>) -> bool {
    let is_qualified = ahead(input, &["system"]) && symbol_ahead(input, 1, ".");
    symbol_ahead(input, if is_qualified { 3 } else { 1 }, "(")
}

/// The name of a function, without its keyspace. [`is_call`] must hold.
pub(super) fn function(input: &mut Input<'_>) -> Parsed<String> {
    let first = any_word(input)?;
    if maybe_symbol(input, ".") { any_word(input) } else { Ok(first) }
}

/// `IF NOT EXISTS`
pub(super) fn if_not_exists(input: &mut Input<'_>) -> bool {
    maybe(input, &["if", "not", "exists"])
}

/// `IF EXISTS`
pub(super) fn if_exists(input: &mut Input<'_>) -> bool {
    maybe(input, &["if", "exists"])
}

/// One or more items, separated by `,`.
pub(super) fn list<'t, T>(
    input: &mut Input<'t>,
    mut item: impl Parser<Input<'t>, T, Failure>,
) -> Parsed<Vec<T>> {
    let mut items = vec![item.parse_next(input)?];
    while maybe_symbol(input, ",") {
        items.push(item.parse_next(input)?);
    }
    Ok(items)
}

/// Parses a list such as `(a, , b,)`. Every item after the first may be empty. The grammar of
/// Cassandra and ScyllaDB allows that for lists of columns.
pub(super) fn sparse<'t, T>(
    input: &mut Input<'t>,
    mut item: impl Parser<Input<'t>, T, Failure>,
) -> Parsed<Vec<T>> {
    symbol(input, "(")?;
    let mut items = vec![item.parse_next(input)?];
    while maybe_symbol(input, ",") {
        if ![",", ")"].iter().any(|next| symbol_ahead(input, 0, next)) {
            items.push(item.parse_next(input)?);
        }
    }
    symbol(input, ")")?;
    Ok(items)
}

/// A list of items between `open` and `close`, such as `(a, b)`. It may be empty.
pub(super) fn between<'t, T>(
    input: &mut Input<'t>,
    (open, close): (&str, &str),
    item: impl Parser<Input<'t>, T, Failure>,
) -> Parsed<Vec<T>> {
    symbol(input, open)?;
    if maybe_symbol(input, close) {
        return Ok(Vec::new());
    }
    let items = list(input, item)?;
    symbol(input, close)?;
    Ok(items)
}

/// A list of names in parentheses, such as `(a, b)`. It has at least one name.
pub(super) fn names(input: &mut Input<'_>) -> Parsed<Vec<String>> {
    symbol(input, "(")?;
    let names = list(input, name_part)?;
    symbol(input, ")")?;
    Ok(names)
}

/// `item AND item …`
pub(super) fn joined<'t, T>(
    input: &mut Input<'t>,
    mut item: impl Parser<Input<'t>, T, Failure>,
) -> Parsed<Vec<T>> {
    let mut items = vec![item.parse_next(input)?];
    while maybe(input, &["and"]) {
        items.push(item.parse_next(input)?);
    }
    Ok(items)
}
