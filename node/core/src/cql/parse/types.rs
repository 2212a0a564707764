//! Types, such as `frozen<map<text, int>>`.

use super::{Failure, Input, Parsed, whole, words};
use crate::{
    cql::{
        ast::Name,
        lexer::{self, Kind, unquote},
    },
    value::{CqlType, UnknownType},
};
use std::str::FromStr;
use winnow::{Parser, error::ParserError, stream::TokenSlice};

/// Parses the name of a user type.
type TypeName = for<'t> fn(&mut Input<'t>) -> Parsed<Name>;

/// A type in a statement.
pub(super) fn cql_type(input: &mut Input<'_>) -> Parsed<CqlType> {
    any_type(input, words::type_name)
}

fn any_type(input: &mut Input<'_>, name: TypeName) -> Parsed<CqlType> {
    match words::peek(input) {
        Some(token) if token.kind == Kind::Text => {
            words::token(input, Kind::Text).map(|text| CqlType::Custom(unquote(text, '\'')))
        }
        Some(token) if token.kind == Kind::Quoted => user_type(input, name),
        Some(token) if words::symbol_ahead(input, 1, "<") => {
            let word = token.text.to_ascii_lowercase();
            generic(input, &word, name)
        }
        Some(token) if !words::symbol_ahead(input, 1, ".") => {
            match CqlType::native(&token.text.to_ascii_lowercase()) {
                Some(native) => words::any_word(input).map(|_| native),
                None => user_type(input, name),
            }
        }
        _ => user_type(input, name),
    }
}

/// Parses the name of a user type. The result contains a keyspace only if the name is qualified
/// with one, because the parser does not know the client's current keyspace.
fn user_type(input: &mut Input<'_>, name: TypeName) -> Parsed<CqlType> {
    let Name { keyspace, name } = name(input)?;
    Ok(match keyspace {
        None => CqlType::UserType(name),
        Some(keyspace) => CqlType::UserTypeOf { keyspace, name },
    })
}

fn generic(input: &mut Input<'_>, word: &str, name: TypeName) -> Parsed<CqlType> {
    if !matches!(word, "list" | "set" | "map" | "tuple" | "frozen" | "vector") {
        return words::fail(input);
    }
    let start = Failure::from_input(input);
    words::any_word(input)?;
    words::symbol(input, "<")?;
    let inner = |input: &mut Input<'_>| any_type(input, name);
    let parsed = match word {
        "list" => CqlType::List(Box::new(inner(input)?)),
        "set" => CqlType::Set(Box::new(inner(input)?)),
        "frozen" => CqlType::Frozen(Box::new(freezable(inner(input)?, start)?)),
        "tuple" => CqlType::Tuple(words::list(input, inner)?),
        "map" => {
            let key = inner(input)?;
            words::symbol(input, ",")?;
            CqlType::Map(Box::new(key), Box::new(inner(input)?))
        }
        _ => vector(input, name)?,
    };
    words::symbol(input, ">")?;
    Ok(parsed)
}

/// The type, if it can stand in `frozen<…>`. Otherwise fails at `start`.
fn freezable(kind: CqlType, start: Failure) -> Parsed<CqlType> {
    match kind {
        CqlType::List(_)
        | CqlType::Set(_)
        | CqlType::Map(..)
        | CqlType::Tuple(_)
        | CqlType::Frozen(_)
        | CqlType::Vector(..)
        | CqlType::UserType(_)
        | CqlType::UserTypeOf { .. } => Ok(kind),
        _ => Err(start
            .because("frozen<> is only allowed on collections, tuples, and user-defined types")),
    }
}

fn vector(input: &mut Input<'_>, name: TypeName) -> Parsed<CqlType> {
    let element = any_type(input, name)?;
    words::symbol(input, ",")?;
    let before = *input;
    match words::token(input, Kind::Number)?.parse() {
        Ok(dimension) if dimension > 0 => Ok(CqlType::Vector(Box::new(element), dimension)),
        _ => words::fail(&before),
    }
}

/// Parses the name of a user type that was read from the stored schema. Accepts reserved words
/// without quotes, because earlier releases stored such names unquoted.
fn stored_name(input: &mut Input<'_>) -> Parsed<Name> {
    match words::peek(input) {
        Some(token) if token.kind == Kind::Word && !words::symbol_ahead(input, 1, ".") => {
            Ok(Name { keyspace: None, name: words::any_word(input)? })
        }
        _ => words::name(input),
    }
}

/// Parses a stored type.
impl FromStr for CqlType {
    type Err = UnknownType;

    fn from_str(text: &str) -> Result<Self, UnknownType> {
        let unknown = |_| UnknownType(text.to_owned());
        let tokens = lexer::tokens(text).map_err(unknown)?;
        whole(|input: &mut Input<'_>| any_type(input, stored_name))
            .parse_next(&mut TokenSlice::new(&tokens.list))
            .map_err(unknown)
    }
}
