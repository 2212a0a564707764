//! `SELECT`, and the `WHERE` clause of every statement that has one.

use super::{Input, Parsed, modify, terms, types, words};
use crate::cql::{
    ast::{Operator, Relation, Select, SelectExpression, SelectItem, Statement, Term},
    lexer::Kind,
    paging::Page,
};
use winnow::stream::Stream;

/// Parses the rest of a statement after `SELECT`.
pub(super) fn select(input: &mut Input<'_>) -> Parsed<Statement> {
    let json = modifier(input, "json");
    let distinct = modifier(input, "distinct");
    let items =
        if words::maybe_symbol(input, "*") { Vec::new() } else { words::list(input, item)? };
    words::expect(input, &["from"])?;
    let from = words::name(input)?;
    let filter = maybe_filter(input)?;
    let is_grouped = words::maybe(input, &["group", "by"]);
    let groups = if is_grouped { words::list(input, words::name_part)? } else { Vec::new() };
    let order = if words::maybe(input, &["order", "by"]) {
        words::list(input, ordering)?
    } else {
        Vec::new()
    };
    let is_limited = words::maybe(input, &["per", "partition", "limit"]);
    let partition_limit = if is_limited { Some(terms::term(input)?) } else { None };
    let limit = if words::maybe(input, &["limit"]) { Some(terms::term(input)?) } else { None };
    let allow_filtering = words::maybe(input, &["allow", "filtering"]);
    words::maybe(input, &["bypass", "cache"]);
    terms::skip_using(input)?;
    Ok(Statement::Select(Select {
        json,
        distinct,
        items,
        from,
        filter,
        groups,
        partition_limit,
        order,
        limit,
        allow_filtering,
        page: Page::default(),
    }))
}

/// Consumes `word` if it is a modifier of the `SELECT`, such as `DISTINCT`. Leaves it in the input
/// if it names a selected column or function. Returns whether `word` was consumed.
fn modifier(input: &mut Input<'_>, word: &str) -> bool {
    let is_item = [",", "("].iter().any(|symbol| words::symbol_ahead(input, 1, symbol))
        || input
            .get(1)
            .is_some_and(|t| ["from", "as"].iter().any(|word| t.text.eq_ignore_ascii_case(word)));
    !is_item && words::maybe(input, &[word])
}

/// A selected item, with its alias.
pub(super) fn item(input: &mut Input<'_>) -> Parsed<SelectItem> {
    let expression = expression(input)?;
    let alias = if words::maybe(input, &["as"]) { Some(words::name_part(input)?) } else { None };
    Ok(SelectItem { expression, alias })
}

fn expression(input: &mut Input<'_>) -> Parsed<SelectExpression> {
    let value = whole_value(input)?;
    let mut fields = Vec::new();
    while words::maybe_symbol(input, ".") {
        fields.push(words::name_part(input)?);
    }
    Ok(if fields.is_empty() { value } else { SelectExpression::Field(Box::new(value), fields) })
}

fn whole_value(input: &mut Input<'_>) -> Parsed<SelectExpression> {
    if !words::is_call(input) {
        let column = words::name_part(input)?;
        if !words::maybe_symbol(input, "[") {
            return Ok(SelectExpression::Column(column));
        }
        let key = terms::term(input)?;
        words::symbol(input, "]")?;
        return Ok(SelectExpression::Element(column, key));
    }
    let function = words::function(input)?;
    words::symbol(input, "(")?;
    let called = match function.as_str() {
        "count" if is_all(input) => SelectExpression::CountAll,
        "count" => SelectExpression::Count(words::name_part(input)?),
        "cast" => {
            let value = expression(input)?;
            words::expect(input, &["as"])?;
            SelectExpression::Cast(Box::new(value), types::cql_type(input)?)
        }
        _ if words::symbol_ahead(input, 0, ")") => SelectExpression::Call(function, Vec::new()),
        _ => SelectExpression::Call(function, words::list(input, expression)?),
    };
    words::symbol(input, ")")?;
    Ok(called)
}

/// `*` or `1`
fn is_all(input: &mut Input<'_>) -> bool {
    words::maybe_symbol(input, "*") || matches!(words::token(input, Kind::Number), Ok("1"))
}

/// `column [ASC | DESC]`
fn ordering(input: &mut Input<'_>) -> Parsed<(String, bool)> {
    let column = words::name_part(input)?;
    let descends = words::maybe(input, &["desc"]);
    if !descends {
        words::maybe(input, &["asc"]);
    }
    Ok((column, descends))
}

/// `WHERE …`, if present.
pub(super) fn maybe_filter(input: &mut Input<'_>) -> Parsed<Vec<Relation>> {
    if words::maybe(input, &["where"]) { words::joined(input, relation) } else { Ok(Vec::new()) }
}

/// `column operator term`
pub(super) fn relation(input: &mut Input<'_>) -> Parsed<Relation> {
    let depth = open_parentheses(input);
    let (of_token, columns) = subject(input)?;
    let key = if of_token || columns.len() > 1 { None } else { modify::maybe_part(input)? };
    let (operator, mut terms) = condition(input)?;
    if let Some(key) = key {
        terms.insert(0, key);
        terms = vec![Term::Call("element".to_owned(), terms)];
    }
    (0..depth).try_for_each(|_| words::symbol(input, ")"))?;
    Ok(Relation { columns, of_token, operator, terms })
}

/// Consumes the opening parentheses that enclose a whole relation, and returns how many there were.
/// Does not consume a parenthesis that opens a column tuple, as in `(a, b) = …`.
pub(super) fn open_parentheses(input: &mut Input<'_>) -> usize {
    let mut depth = 0;
    while ![",", ")"].iter().any(|symbol| words::symbol_ahead(input, 2, symbol))
        && words::maybe_symbol(input, "(")
    {
        depth += 1;
    }
    depth
}

/// The left side of a relation: the columns, and whether the relation is about their token.
pub(super) fn subject(input: &mut Input<'_>) -> Parsed<(bool, Vec<String>)> {
    let of_token = words::maybe(input, &["token"]);
    let columns = if of_token || words::symbol_ahead(input, 0, "(") {
        words::names(input)?
    } else {
        vec![words::name_part(input)?]
    };
    Ok((of_token, columns))
}

/// The operator and the right side of a relation.
fn condition(input: &mut Input<'_>) -> Parsed<(Operator, Vec<Term>)> {
    let operator = operator(input)?;
    let terms = match operator {
        Operator::IsNotNull => Vec::new(),
        Operator::In if words::symbol_ahead(input, 0, "(") => {
            words::between(input, ("(", ")"), terms::term)?
        }
        Operator::In => vec![Term::Spread(Box::new(terms::term(input)?))],
        _ => vec![terms::term(input)?],
    };
    Ok((operator, terms))
}

fn operator(input: &mut Input<'_>) -> Parsed<Operator> {
    const WORDS: [(&[&str], Operator); 5] = [
        (&["in"], Operator::In),
        (&["contains", "key"], Operator::ContainsKey),
        (&["contains"], Operator::Contains),
        (&["like"], Operator::Like),
        (&["is", "not", "null"], Operator::IsNotNull),
    ];
    if let Some((_, operator)) = WORDS.iter().find(|(words, _)| words::maybe(input, words)) {
        return Ok(*operator);
    }
    let found = match words::peek(input).map_or("", |token| token.text) {
        "=" => Operator::Equal,
        "!=" => Operator::NotEqual,
        "<" => Operator::Less,
        "<=" => Operator::LessOrEqual,
        ">" => Operator::Greater,
        ">=" => Operator::GreaterOrEqual,
        _ => return words::fail(input),
    };
    input.next_token();
    Ok(found)
}
