//! Parses `INSERT`, `UPDATE`, `DELETE`, `TRUNCATE` and batches.

use super::{Input, Parsed, select, terms, words};
use crate::cql::{
    ast::{Modification, Modify, Term},
    lexer::Kind,
};
use winnow::Parser;

/// Parses the rest of a statement after `INSERT`.
pub(super) fn insert(input: &mut Input<'_>) -> Parsed<Modify> {
    words::expect(input, &["into"])?;
    let table = words::name(input)?;
    if words::maybe(input, &["json"]) {
        terms::term(input)?;
        let _ =
            words::maybe(input, &["default", "null"]) || words::maybe(input, &["default", "unset"]);
        return finish(input, table, Modification::Insert(Vec::new()));
    }
    let columns = words::names(input)?;
    words::expect(input, &["values"])?;
    let before = *input;
    let values = words::between(input, ("(", ")"), terms::term)?;
    if values.len() != columns.len() {
        let start = super::Failure::at(before.first().map_or(0, |token| token.offset));
        return Err(start.because("Unmatched column names/values"));
    }
    finish(input, table, Modification::Insert(columns.into_iter().zip(values).collect()))
}

/// Parses the rest of a statement after `UPDATE`.
pub(super) fn update(input: &mut Input<'_>) -> Parsed<Modify> {
    let table = words::name(input)?;
    terms::skip_using(input)?;
    words::expect(input, &["set"])?;
    let set = words::list(input, assignment)?;
    words::expect(input, &["where"])?;
    let filter = words::joined(input, select::relation)?;
    finish(input, table, Modification::Update { set, filter })
}

/// Parses the rest of a statement after `DELETE`.
pub(super) fn delete(input: &mut Input<'_>) -> Parsed<Modify> {
    let columns =
        if words::ahead(input, &["from"]) { Vec::new() } else { words::list(input, deleted)? };
    words::expect(input, &["from"])?;
    let table = words::name(input)?;
    terms::skip_using(input)?;
    words::expect(input, &["where"])?;
    let filter = words::joined(input, select::relation)?;
    finish(input, table, Modification::Delete { columns, filter })
}

/// Parses the rest of a statement after `TRUNCATE`.
pub(super) fn truncate(input: &mut Input<'_>) -> Parsed<Modify> {
    let _ = words::maybe(input, &["table"]) || words::maybe(input, &["columnfamily"]);
    let table = words::name(input)?;
    finish(input, table, Modification::Truncate)
}

/// Parses the rest of a statement after `BEGIN`.
pub(super) fn batch(input: &mut Input<'_>) -> Parsed<Vec<Modify>> {
    let _ = words::maybe(input, &["unlogged"]) || words::maybe(input, &["counter"]);
    words::expect(input, &["batch"])?;
    terms::skip_using(input)?;
    let mut writes = Vec::new();
    while !words::maybe(input, &["apply", "batch"]) {
        let before = *input;
        writes.push(match words::any_word(input)?.as_str() {
            "insert" => insert(input)?,
            "update" => update(input)?,
            "delete" => delete(input)?,
            _ => return words::fail(&before),
        });
        words::maybe_symbol(input, ";");
    }
    Ok(writes)
}

fn finish(
    input: &mut Input<'_>,
    table: crate::cql::ast::Name,
    change: Modification,
) -> Parsed<Modify> {
    let checks_existence = words::if_exists(input) || words::if_not_exists(input);
    let has_condition = !checks_existence && words::maybe(input, &["if"]);
    let condition =
        if has_condition { words::joined(input, select::relation)? } else { Vec::new() };
    terms::skip_using(input)?;
    Ok(Modify { table, change, condition, checks_existence })
}

/// A deleted column, or one element of it. Returns the column's name.
fn deleted(input: &mut Input<'_>) -> Parsed<String> {
    let column = words::name_part(input)?;
    maybe_part(input)?;
    Ok(column)
}

/// `[key]` or `.field` after a column, if present.
pub(super) fn maybe_part(input: &mut Input<'_>) -> Parsed<Option<Term>> {
    if words::maybe_symbol(input, "[") {
        let key = terms::term(input)?;
        words::symbol(input, "]")?;
        return Ok(Some(key));
    }
    if words::maybe_symbol(input, ".") {
        return words::name_part.map(|field| Some(Term::Text(field))).parse_next(input);
    }
    Ok(None)
}

/// Parses `column = term`. Some assignments depend on stored data, such as `c = c + 1` or
/// `m[k] = v`. They become a [`Term::Call`], so that they are never mistaken for a constant.
fn assignment(input: &mut Input<'_>) -> Parsed<(String, Term)> {
    let column = words::name_part(input)?;
    if let Some(key) = maybe_part(input)? {
        words::symbol(input, "=")?;
        return Ok((column, Term::Call("element".to_owned(), vec![key, terms::term(input)?])));
    }
    let subtracts = words::maybe_symbol(input, "-=");
    if subtracts || words::maybe_symbol(input, "+=") {
        return summed(input, column, subtracts);
    }
    words::symbol(input, "=")?;
    if is_own_column(input) {
        words::name_part(input)?;
        let subtracts = words::maybe_symbol(input, "-");
        let signed = subtracts || words::maybe_symbol(input, "+");
        let negative = words::peek(input)
            .is_some_and(|token| token.kind == Kind::Number && token.text.starts_with('-'));
        return if signed || negative {
            summed(input, column, subtracts)
        } else {
            words::fail(input)
        };
    }
    let term = terms::term(input)?;
    if words::maybe_symbol(input, "+") {
        words::name_part(input)?;
        return Ok((column, Term::Call("sum".to_owned(), vec![term])));
    }
    Ok((column, term))
}

fn summed(input: &mut Input<'_>, column: String, subtracts: bool) -> Parsed<(String, Term)> {
    let operation = if subtracts { "difference" } else { "sum" };
    Ok((column, Term::Call(operation.to_owned(), vec![terms::term(input)?])))
}

/// Whether the next token is the name of a column, not a constant or a call.
fn is_own_column(input: &Input<'_>) -> bool {
    const CONSTANTS: [&str; 5] = ["true", "false", "null", "nan", "infinity"];
    words::peek(input).is_some_and(|token| match token.kind {
        Kind::Quoted => true,
        Kind::Word => {
            !words::is_call(input)
                && !CONSTANTS.iter().any(|constant| token.text.eq_ignore_ascii_case(constant))
        }
        _ => false,
    })
}
