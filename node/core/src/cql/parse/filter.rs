//! The `WHERE` clause of a materialized view. The schema stores its text.

use super::{Failure, Input, Parsed, select, whole, words};
use crate::{
    cql::{
        ast::Relation,
        lexer::{self, Kind, Token, unquote},
    },
    names::quote_name,
};
use winnow::{Parser, stream::TokenSlice};

/// Parses a `WHERE` clause, and returns its relations and its source text. In the text, any
/// whitespace and comments between two tokens are replaced by a single space.
pub(super) fn filter(input: &mut Input<'_>) -> Parsed<(Vec<Relation>, String)> {
    let before = *input;
    let relations = words::joined(input, select::relation)?;
    let taken = before.iter().take(before.len() - input.len());
    Ok((relations, text_of(taken.map(|token| (token, token.text)))))
}

fn text_of<'t>(tokens: impl Iterator<Item = (&'t Token<'t>, &'t str)>) -> String {
    let (mut text, mut end) = (String::new(), None);
    for (token, written) in tokens {
        if end.is_some_and(|end| end < token.offset) {
            text.push(' ');
        }
        text.push_str(written);
        end = Some(token.end());
    }
    text
}

/// Renames a column in the text of a stored `WHERE` clause, and returns the new text. If the text
/// cannot be parsed, returns it unchanged.
pub fn rename_in_filter(text: &str, from: &str, to: &str) -> String {
    let renamed = || -> Parsed<String> {
        let tokens = lexer::tokens(text)?;
        let mut columns = Vec::new();
        let mut relation = |input: &mut Input<'_>| -> Parsed<()> {
            let mut ahead = *input;
            select::open_parentheses(&mut ahead);
            let start = tokens.list.len() - ahead.len();
            select::subject(&mut ahead)?;
            columns.extend(start..tokens.list.len() - ahead.len());
            select::relation(input).map(drop)
        };
        whole(|input: &mut Input<'_>| words::joined(input, &mut relation))
            .parse_next(&mut TokenSlice::new(&tokens.list))?;
        let to = quote_name(to);
        let written = tokens.list.iter().enumerate().map(|(index, token)| {
            let is_renamed = columns.contains(&index) && names(token, from);
            (token, if is_renamed { to.as_str() } else { token.text })
        });
        Ok(text_of(written))
    };
    renamed().unwrap_or_else(|_: Failure| text.to_owned())
}

fn names(token: &Token<'_>, column: &str) -> bool {
    match token.kind {
        Kind::Word => token.text.to_ascii_lowercase() == column,
        Kind::Quoted => unquote(token.text, '"') == column,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_columns_are_renamed() {
        for (text, renamed) in [
            ("a IS NOT NULL AND b > 1", "\"New\" IS NOT NULL AND b > 1"),
            ("b = 'a' AND A >= 2", "b = 'a' AND \"New\" >= 2"),
            ("\"A\" = 1 AND \"a\" = 2", "\"A\" = 1 AND \"New\" = 2"),
            ("(b, a) > (1, 2)", "(b, \"New\") > (1, 2)"),
            ("token(a) > 3 AND b = {a: 1}", "token(\"New\") > 3 AND b = {a: 1}"),
            ("((a > 1)) AND a[1] = 2", "((\"New\" > 1)) AND \"New\"[1] = 2"),
            ("a is not", "a is not"),
        ] {
            assert_eq!(rename_in_filter(text, "a", "New"), renamed);
        }
    }
}
