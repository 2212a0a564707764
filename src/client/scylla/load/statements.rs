//! Divides a file of CQL into its statements, and says which object each statement concerns.

use crate::scylla::facts::placement::CDC_LOG;
use regex::Regex;
use std::sync::LazyLock;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// A keyword, a number, a UUID or a name without quotes, in lower case.
    Word(String),
    /// A name in double quotes, without them.
    Quoted(String),
    /// A string constant.
    Text,
    Symbol(char),
}

impl Token {
    pub fn is(&self, keyword: &str) -> bool {
        matches!(self, Self::Word(word) if word == keyword)
    }

    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Word(name) | Self::Quoted(name) => Some(name),
            Self::Text | Self::Symbol(_) => None,
        }
    }
}

/// The effect of a statement. Tables and types are named as `KEYSPACE.NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    NewTable(String),
    NewType(String),
    /// It alters this table or view, or the CDC log of this table.
    Alteration(String),
    /// It adds an index or a view to this table.
    Addition(String),
    KeyspaceOptions(String),
    /// It deletes something, writes rows, or changes a type. No saved schema has such a statement.
    Destructive,
    Other,
}

#[derive(Clone, Debug)]
pub(super) struct Statement {
    /// The statement without its comments and its semicolon.
    pub text: String,
    pub subject: Subject,
    /// The tokens after the name of the subject.
    pub body: Vec<Token>,
}

pub(super) fn read(text: &str) -> Vec<Statement> {
    let mut statements = Vec::new();
    let mut keyspace = String::new();

    for (text, tokens) in divided(text) {
        if let [verb, name] = &tokens[..]
            && verb.is("use")
            && let Some(name) = name.name()
        {
            name.clone_into(&mut keyspace);
        }

        let (subject, body) = subject(&tokens, &keyspace).unwrap_or((Subject::Other, &[]));
        statements.push(Statement { text: text.trim().into(), subject, body: body.to_vec() });
    }

    statements
}

/// Divides the text at each semicolon outside of a string, a quoted name and a comment.
fn divided(text: &str) -> Vec<(String, Vec<Token>)> {
    static PIECE: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = concat!(
            r#"(?s)/\*.*?\*/|(?:--|//)[^\n]*|'[^']*'|"(?:[^"]|"")*"|\$\$.*?\$\$|"#,
            r"[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[[:word:]]+|[[:space:]]+|."
        );
        #[expect(clippy::expect_used, reason = "the pattern is constant, and tested")]
        Regex::new(pattern).expect("a valid pattern")
    });

    let mut all = Vec::new();
    let mut statement = String::new();
    let mut tokens = Vec::new();

    for piece in PIECE.find_iter(text).map(|found| found.as_str()).chain([";"]) {
        let mut letters = piece.chars();
        let token = match (letters.next(), letters.next()) {
            (Some(';'), _) => {
                all.push((std::mem::take(&mut statement), std::mem::take(&mut tokens)));
                continue;
            }
            (Some('/' | '-'), Some(_)) => {
                statement.push(' ');
                continue;
            }
            (Some('\'' | '$'), Some(_)) => Some(Token::Text),
            (Some('"'), Some(_)) => {
                Some(Token::Quoted(piece[1..piece.len() - 1].replace("\"\"", "\"")))
            }
            (Some(first), _) if first.is_ascii_alphanumeric() || first == '_' => {
                Some(Token::Word(piece.to_ascii_lowercase()))
            }
            (first, _) => first.filter(|symbol| !symbol.is_whitespace()).map(Token::Symbol),
        };

        statement.push_str(piece);
        tokens.extend(token);
    }

    all.retain(|(_, tokens)| !tokens.is_empty());
    all
}

/// `keyspace` is the one that an earlier `USE` has chosen.
fn subject<'a>(tokens: &'a [Token], keyspace: &str) -> Option<(Subject, &'a [Token])> {
    let word = |position: usize| match tokens.get(position) {
        Some(Token::Word(word)) => word.as_str(),
        _ => "",
    };
    let named_at = |position: usize| full_name(tokens.get(position..)?, keyspace);
    let named_after =
        |keyword: &str| named_at(tokens.iter().position(|token| token.is(keyword))? + 1);
    let altered = |(name, body): (String, &'a [Token])| match name.strip_suffix(CDC_LOG) {
        Some(base) => (Subject::Alteration(base.into()), &[][..]),
        None => (Subject::Alteration(name), body),
    };

    match (word(0), word(1)) {
        ("create", "table" | "columnfamily") => {
            named_at(2).map(|(name, body)| (Subject::NewTable(name), body))
        }
        ("create", "type") => named_at(2).map(|(name, body)| (Subject::NewType(name), body)),
        ("create", "index" | "custom") => {
            named_after("on").map(|(table, body)| (Subject::Addition(table), body))
        }
        ("create", "materialized") => {
            named_after("from").map(|(table, body)| (Subject::Addition(table), body))
        }
        ("alter", "table" | "columnfamily") => named_at(2).map(altered),
        ("alter", "materialized") => named_at(3).map(altered),
        ("alter", "keyspace") => {
            Some((Subject::KeyspaceOptions(tokens.get(2)?.name()?.into()), &[]))
        }
        ("alter", "type") | ("drop" | "truncate" | "delete" | "insert" | "update" | "begin", _) => {
            Some((Subject::Destructive, &[]))
        }
        _ => None,
    }
}

/// Reads `[IF [NOT] EXISTS] [KEYSPACE.]NAME`, and also returns the tokens after it.
fn full_name<'a>(mut tokens: &'a [Token], keyspace: &str) -> Option<(String, &'a [Token])> {
    if tokens.first()?.is("if") {
        tokens = &tokens[tokens.iter().position(|token| token.is("exists"))? + 1..];
    }

    match tokens {
        [keyspace, Token::Symbol('.'), name, body @ ..] => {
            Some((format!("{}.{}", keyspace.name()?, name.name()?), body))
        }
        [name, body @ ..] => Some((format!("{keyspace}.{}", name.name()?), body)),
        [] => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{client::scylla::read::keyspaces::quoted, text::cql_string};
    use proptest::prelude::*;

    fn texts(file: &str) -> Vec<String> {
        read(file).into_iter().map(|statement| statement.text).collect()
    }

    #[test]
    fn a_commented_statement_is_not_run() {
        let text = "CREATE A;\n/* Do NOT execute this statement! It's for you.\nCREATE B;\n*/\n\
                    CREATE F AS $$ a; -- b $$; -- the end;";
        assert_eq!(texts(text), ["CREATE A", "CREATE F AS $$ a; -- b $$"]);
    }

    #[test]
    fn each_statement_names_the_table_that_it_would_change() {
        let table = || "shop.Rows".to_owned();

        for (statement, subject) in [
            (r#"CREATE TABLE IF NOT EXISTS Shop."Rows" (a int)"#, Subject::NewTable(table())),
            (r#"use shop; alter table "Rows" drop a"#, Subject::Alteration(table())),
            (r#"ALTER TABLE shop."Rows_scylla_cdc_log" WITH a = 1"#, Subject::Alteration(table())),
            (r#"CREATE CUSTOM INDEX "on" ON shop."Rows"(a)"#, Subject::Addition(table())),
            (
                r#"CREATE MATERIALIZED VIEW shop.v AS SELECT "from" FROM shop."Rows""#,
                Subject::Addition(table()),
            ),
            ("TRUNCATE shop.a", Subject::Destructive),
            ("GRANT DROP ON shop.a TO b", Subject::Other),
        ] {
            assert_eq!(read(statement).pop().unwrap().subject, subject, "{statement}");
        }
    }

    proptest! {
        #[test]
        fn a_text_or_a_name_never_ends_a_statement(value in r#"[a;'"$/*\n -]{0,12}"#) {
            let first = format!("CREATE TABLE k.{} WITH comment = {}", quoted(&value), cql_string(&value));
            let file = format!("{first};\n\n{first};");

            prop_assert_eq!(texts(&file), [first.clone(), first]);
            prop_assert_eq!(&read(&file)[0].subject, &Subject::NewTable(format!("k.{value}")));
        }
    }
}
