//! Saves the schema of a cluster as statements, and runs them on another cluster.

use super::{
    loader::{Loader, Member},
    statements::{Statement, Subject},
};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    text::{first_line, shortened},
};
use cassandra_protocol::frame::message_error::ErrorType;

/// ScyllaDB's answers to a statement that an earlier run has carried out. They have no code.
const REPEATED: [&str; 2] = ["already exists", "already includes role"];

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
    /// Runs these statements. It stops at a table that somebody else has just created, because a later
    /// statement could alter that table. Any other object that exists already stays as it is.
    pub(super) async fn create(&mut self, statements: &[Statement]) -> Result<(), String> {
        let Member { session, .. } = &mut self.nodes[0];

        for Statement { text: statement, subject, .. } in statements {
            let may_exist = !matches!(subject, Subject::NewTable(_));

            match session.cql.execute_unlogged(statement).await {
                Ok(()) => {}
                Err(CqlFailure::Refused { code: ErrorType::AlreadyExists(_), .. }) if may_exist => {
                }
                Err(CqlFailure::Refused { code: ErrorType::Invalid, message })
                    if may_exist && REPEATED.iter().any(|answer| message.contains(answer)) => {}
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
