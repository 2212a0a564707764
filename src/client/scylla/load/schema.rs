//! Saves the schema of a cluster as statements, and runs them on another cluster.

use super::loader::{Loader, Member};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    text::{first_line, shortened},
};
use cassandra_protocol::frame::message_error::ErrorType;
use regex::Regex;
use std::sync::LazyLock;

/// ScyllaDB's answers to a statement that an earlier run has carried out. They have no code.
const REPEATED: [&str; 4] = [
    "already exists",
    "already includes role",
    "was not found in table",
    "conflicts with an existing column",
];

impl Session {
    /// Returns the statements for the keyspaces that `is_wanted`, and for the settings of the cluster. From 2025.1 on,
    /// `with_roles` adds those for the roles, grants and service levels.
    pub(super) async fn describe(
        &mut self,
        is_wanted: impl Fn(&str) -> bool,
        with_roles: bool,
    ) -> Result<Vec<String>, CqlFailure> {
        let mut statements = Vec::new();
        let mut note = |[keyspace, _, _, statement]: [Cell<'_>; 4]| {
            let Some(statement) = statement.text() else { return };
            let is_kept = match keyspace.text() {
                Some(name) => is_wanted(name),
                None => with_roles || statement.starts_with("ALTER CLUSTER"),
            };

            if is_kept {
                statements.push(statement.to_owned());
            }
        };

        self.cql.each_row("DESCRIBE SCHEMA WITH INTERNALS", &mut note).await?;
        Ok(statements)
    }
}

impl Loader {
    /// Runs these statements. An object that exists already stays as it is.
    pub(super) async fn create(&mut self, text: &str) -> Result<(), String> {
        let Member { session, .. } = &mut self.nodes[0];

        for statement in statements(text) {
            match session.cql.execute_unlogged(&statement).await {
                Ok(()) | Err(CqlFailure::Refused { code: ErrorType::AlreadyExists(_), .. }) => {}
                Err(CqlFailure::Refused { code: ErrorType::Invalid, message })
                    if REPEATED.iter().any(|answer| message.contains(answer)) => {}
                Err(why) => {
                    let start = statement.split(" WITH ").next().unwrap_or_default();
                    return Err(format!(
                        "`{}` has failed: {why}",
                        shortened(first_line(start), 120)
                    ));
                }
            }
        }

        self.await_schema().await
    }
}

/// Divides a file of CQL at each semicolon outside of a text, a quoted name and a comment.
fn statements(text: &str) -> Vec<String> {
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r#"(?s)(?<comment>/\*.*?\*/|(?:--|//)[^\n]*)|'[^']*'|"[^"]*"|\$\$.*?\$\$|."#;
        #[expect(clippy::expect_used, reason = "the pattern is constant, and tested")]
        Regex::new(pattern).expect("a valid pattern")
    });

    let mut all = vec![String::new()];
    for token in TOKEN.captures_iter(text) {
        match (&token[0], all.last_mut()) {
            (";", _) | (_, None) => all.push(String::new()),
            (_, Some(last)) if token.name("comment").is_some() => last.push(' '),
            (other, Some(last)) => last.push_str(other),
        }
    }

    all.iter().map(|text| text.trim()).filter(|text| !text.is_empty()).map(Into::into).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{client::scylla::read::keyspaces::quoted, text::cql_string};
    use proptest::prelude::*;

    #[test]
    fn a_commented_statement_is_not_run() {
        let text = "CREATE A;\n/* Do NOT execute this statement! It's for you.\nCREATE B;\n*/\n\
                    CREATE F AS $$ a; -- b $$; -- the end;";
        assert_eq!(statements(text), ["CREATE A", "CREATE F AS $$ a; -- b $$"]);
    }

    proptest! {
        #[test]
        fn a_text_or_a_name_never_ends_a_statement(value in r#"[a;'"$/*\n -]{0,12}"#) {
            let first = format!("CREATE {} WITH comment = {}", quoted(&value), cql_string(&value));
            prop_assert_eq!(statements(&format!("{first};\n\n{first};")), [first.clone(), first]);
        }
    }
}
