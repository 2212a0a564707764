//! Parses the text of a statement into a [`Statement`]. Does not check whether the named keyspaces,
//! tables and columns exist. Errors give the line and column in the text, as in Cassandra and
//! ScyllaDB.
//!
//! The submodule `words` parses single tokens, `terms` parses constants, and `types` parses types.
//! `filter` parses the `WHERE` clause of a materialized view. `keywords` lists the unreserved
//! keywords. Each of the remaining submodules parses one family of statements.

mod describe;
mod filter;
mod keywords;
mod modify;
mod schema;
mod select;
mod table;
mod terms;
mod types;
mod words;

use super::{
    ast::{Statement, Term},
    lexer::{self, Kind, Token},
    reply::CqlError,
};
use winnow::{
    Parser,
    error::ParserError,
    stream::{Stream, TokenSlice},
};

pub use filter::rename_in_filter;

/// The tokens that are not parsed yet.
type Input<'t> = TokenSlice<'t, Token<'t>>;

/// The result of a parser.
type Parsed<T> = Result<T, Failure>;

/// The position at which parsing failed, and the reason if it is not obvious.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The number of bytes from the start of the text.
    offset: usize,
    /// `None` if the token at this position does not fit the grammar.
    reason: Option<&'static str>,
}

impl Failure {
    /// A failure at this byte.
    pub(super) const fn at(offset: usize) -> Self {
        Self { offset, reason: None }
    }

    /// Adds a reason to the failure. After a failure with a reason, the parser tries no other
    /// alternative.
    pub(super) const fn because(self, reason: &'static str) -> Self {
        Self { reason: Some(reason), ..self }
    }

    /// The text for the client.
    fn message(&self, text: &str) -> String {
        let before = text.get(..self.offset).unwrap_or(text);
        let line = before.matches('\n').count() + 1;
        let column = before.rsplit('\n').next().unwrap_or_default().chars().count();
        match self.reason {
            Some(reason) => format!("line {line}:{column} {reason}"),
            None => format!(
                "line {line}:{column} no viable alternative at input '{}'",
                self.found(text)
            ),
        }
    }

    fn found<'t>(&self, text: &'t str) -> &'t str {
        let rest = text.get(self.offset..).unwrap_or_default();
        let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
        let first = rest.chars().next().map_or(0, char::len_utf8);
        if rest.is_empty() { "<EOF>" } else { rest.get(..end.max(first)).unwrap_or_default() }
    }
}

impl<'t> ParserError<Input<'t>> for Failure {
    type Inner = Self;

    fn from_input(input: &Input<'t>) -> Self {
        Self::at(input.first().map_or(usize::MAX, |token| token.offset))
    }

    fn or(self, other: Self) -> Self {
        if self.offset > other.offset { self } else { other }
    }

    fn is_backtrack(&self) -> bool {
        self.reason.is_none()
    }

    fn into_inner(self) -> Result<Self::Inner, Self> {
        Ok(self)
    }
}

/// A statement with markers for bound values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prepared {
    /// The statement.
    pub statement: Statement,
    /// The markers in their order: `None` for `?`, and the name for `:name`.
    pub markers: Vec<Option<String>>,
    /// The number of tokens in the text. The memory of the parsed statement grows with it.
    pub tokens: usize,
}

/// Parses one statement; a `;` may end it. Fails with [`CqlError::Syntax`] only.
pub fn parse(text: &str) -> Result<Statement, CqlError> {
    prepare(text).map(|prepared| prepared.statement)
}

/// Parses one statement that may have markers. The other rules of [`parse`] apply.
pub fn prepare(text: &str) -> Result<Prepared, CqlError> {
    let syntax = |failure: Failure| CqlError::Syntax(failure.message(text));
    let tokens = lexer::tokens(text).map_err(syntax)?;
    if let Some(name) = tokens.list.iter().find(|token| is_long_name(token)) {
        return Err(syntax(
            Failure::at(name.offset).because("a name may have at most 1,024 bytes"),
        ));
    }

    let mut input = TokenSlice::new(&tokens.list);
    let statement = whole(statement).parse_next(&mut input).map_err(syntax)?;
    Ok(Prepared { statement, markers: tokens.markers, tokens: tokens.list.len() })
}

/// The maximum length in bytes of a name in a statement. Each marker has a copy of its column's name.
const NAME_BYTES_MAX: usize = 1024;

fn is_long_name(token: &Token<'_>) -> bool {
    let quotes = match token.kind {
        Kind::Word => 0,
        Kind::Quoted | Kind::Bind(_) => 2,
        _ => return false,
    };
    token.text.len() > NAME_BYTES_MAX + quotes
}

/// Parses a text that is one term.
pub(crate) fn single_term(text: &str) -> Option<Term> {
    let tokens = lexer::tokens(text).ok()?;
    whole(terms::term).parse_next(&mut TokenSlice::new(&tokens.list)).ok()
}

/// Parses `inner`, after which only `;` may follow.
fn whole<'t, T>(
    mut inner: impl Parser<Input<'t>, T, Failure>,
) -> impl Parser<Input<'t>, T, Failure> {
    move |input: &mut Input<'t>| {
        let parsed = inner.parse_next(input)?;
        while words::maybe_symbol(input, ";") {}
        words::end(input)?;
        Ok(parsed)
    }
}

fn statement(input: &mut Input<'_>) -> Parsed<Statement> {
    let start = input.checkpoint();
    match words::any_word(input)?.as_str() {
        "use" => words::name_part.map(Statement::Use).parse_next(input),
        "create" => schema::create(input),
        "alter" => schema::alter(input),
        "drop" => schema::drop(input),
        "select" => select::select(input),
        "insert" => modify::insert(input).map(Statement::Modify),
        "update" => modify::update(input).map(Statement::Modify),
        "delete" => modify::delete(input).map(Statement::Modify),
        "truncate" => modify::truncate(input).map(Statement::Modify),
        "begin" => modify::batch(input).map(Statement::Batch),
        "describe" | "desc" => describe::describe(input),
        first @ ("grant" | "revoke" | "list" | "attach" | "detach" | "prune") => {
            Ok(unsupported(input, first))
        }
        _ => {
            input.reset(&start);
            words::fail(input)
        }
    }
}

/// Skips the rest of a statement that this node does not support. `words` names the unsupported
/// part.
fn unsupported(input: &mut Input<'_>, words: &str) -> Statement {
    while words::end(input).is_err() && input.next_token().is_some() {}
    Statement::Unsupported(words.to_ascii_uppercase())
}

#[cfg(test)]
mod tests;
