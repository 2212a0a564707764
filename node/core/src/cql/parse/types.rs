//! Types, such as `frozen<map<text, int>>`.

use super::{Failure, Input, Parsed, whole, words};
use crate::{
    cql::{
        ast::Name,
        lexer::{self, Kind, unquote},
    },
    value::{CqlType, UnknownType},
};
use std::{str::FromStr, sync::Arc};
use winnow::{Parser, error::ParserError, stream::TokenSlice};

/// The parts of the grammar that differ between a statement and a stored type. The schema may have
/// types that an earlier release took, and that a statement can no longer have.
#[derive(Clone, Copy)]
struct Origin {
    /// Parses the name of a user type.
    name: for<'t> fn(&mut Input<'t>) -> Parsed<Name>,
    /// Parses the Java class of a custom type.
    class: for<'t> fn(&mut Input<'t>) -> Parsed<String>,
}

/// Cassandra's classes of the types that have a name in CQL, without the suffix `Type`.
const NAMED_CLASSES: &str = "Ascii Boolean Byte Bytes CounterColumn Decimal Double Duration Float \
    InetAddress Int32 Integer List Long Map Set Short SimpleDate Time Timestamp TimeUUID Tuple UTF8 \
    UUID";

/// A type in a statement.
pub(super) fn cql_type(input: &mut Input<'_>) -> Parsed<CqlType> {
    any_type(input, Origin { name: words::type_name, class: dumped_class })
}

fn any_type(input: &mut Input<'_>, origin: Origin) -> Parsed<CqlType> {
    match words::peek(input) {
        Some(token) if token.kind == Kind::Text => {
            Ok(CqlType::Custom((origin.class)(input)?.into()))
        }
        Some(token) if token.kind == Kind::Quoted => user_type(input, origin),
        Some(token) if words::symbol_ahead(input, 1, "<") => {
            let word = token.text.to_ascii_lowercase();
            generic(input, &word, origin)
        }
        Some(token) if !words::symbol_ahead(input, 1, ".") => {
            match CqlType::native(&token.text.to_ascii_lowercase()) {
                Some(native) => words::any_word(input).map(|_| native),
                None => user_type(input, origin),
            }
        }
        _ => user_type(input, origin),
    }
}

fn any_class(input: &mut Input<'_>) -> Parsed<String> {
    words::token(input, Kind::Text).map(|text| unquote(text, '\''))
}

/// Parses a class that a dump of Cassandra can have: one with a package and without a name in CQL.
/// ScyllaDB takes no class at all.
fn dumped_class(input: &mut Input<'_>) -> Parsed<String> {
    let start = Failure::from_input(input);
    let text = any_class(input)?;
    let class = text.split('(').next().unwrap_or_default();
    let own = class.strip_prefix("org.apache.cassandra.db.marshal.");
    let own = own.and_then(|class| class.strip_suffix("Type"));
    if !class.contains('.') || NAMED_CLASSES.split_whitespace().any(|named| Some(named) == own) {
        return Err(start.because("write the CQL name of this type without quotes, such as text"));
    }
    Ok(text)
}

/// Parses the name of a user type. The result contains a keyspace only if the name is qualified
/// with one, because the parser does not know the client's current keyspace.
fn user_type(input: &mut Input<'_>, origin: Origin) -> Parsed<CqlType> {
    let Name { keyspace, name } = (origin.name)(input)?;
    Ok(match keyspace {
        None => CqlType::UserType(name),
        Some(keyspace) => CqlType::UserTypeOf { keyspace, name },
    })
}

fn generic(input: &mut Input<'_>, word: &str, origin: Origin) -> Parsed<CqlType> {
    if !matches!(word, "list" | "set" | "map" | "tuple" | "frozen" | "vector") {
        return words::fail(input);
    }
    let start = Failure::from_input(input);
    words::any_word(input)?;
    words::symbol(input, "<")?;
    let inner = |input: &mut Input<'_>| any_type(input, origin);
    let parsed = match word {
        "list" => CqlType::List(Arc::new(inner(input)?)),
        "set" => CqlType::Set(Arc::new(inner(input)?)),
        "frozen" => CqlType::Frozen(Arc::new(freezable(inner(input)?, start)?)),
        "tuple" => CqlType::Tuple(words::list(input, inner)?.into()),
        "map" => {
            let key = inner(input)?;
            words::symbol(input, ",")?;
            CqlType::Map(Arc::new(key), Arc::new(inner(input)?))
        }
        _ => vector(input, origin)?,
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

fn vector(input: &mut Input<'_>, origin: Origin) -> Parsed<CqlType> {
    let element = any_type(input, origin)?;
    words::symbol(input, ",")?;
    let before = *input;
    match words::token(input, Kind::Number)?.parse() {
        Ok(dimension) if dimension > 0 => Ok(CqlType::Vector(Arc::new(element), dimension)),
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
        if let Some(native) = Self::native(text) {
            return Ok(native);
        }

        let unknown = |_| UnknownType(text.to_owned());
        let tokens = lexer::tokens(text).map_err(unknown)?;
        whole(|input: &mut Input<'_>| {
            any_type(input, Origin { name: stored_name, class: any_class })
        })
        .parse_next(&mut TokenSlice::new(&tokens.list))
        .map_err(unknown)
    }
}
