//! Schema changes: turns a DDL statement into the schema rows to write.
//!
//! [`prepare`] has no side effects. It validates a statement against a schema and returns the
//! change. The caller chooses the write timestamp, which must be later than every timestamp in the
//! schema. The caller also merges the rows into the schema or proposes them to group 0.

mod alter;
mod compact;
mod compaction;
mod compatible;
mod compression;
mod features;
mod index;
mod keyspace;
mod option_values;
mod options;
mod table;
mod types;
mod view;
mod view_filter;

use super::{Cell, RowKey, Rows, Schema, SchemaTable, Table};
use crate::{
    cql::{
        ast::{CreateTable, Drop, Kind, Name, Statement},
        reply::{CqlError, SchemaChange, SchemaEvent, SchemaTarget},
    },
    ids::Micros,
    value::Value,
};
pub(super) use alter::can_follow;
pub(super) use keyspace::TABLETS_ENABLED;
pub(super) use options::{extension_text, option_columns};
pub use table::TABLES_MAX;
pub(super) use types::named_in;
use uuid::Uuid;

/// The input of [`prepare`], besides schema and statement.
#[derive(Clone, Copy, Debug)]
pub struct DdlContext<'a> {
    /// The keyspace that the session uses.
    pub keyspace: Option<&'a str>,
    /// The write timestamp: later than [`Schema::newest`].
    pub at: Micros,
    /// A new timeuuid, for a table or view that the statement creates.
    pub table_id: Uuid,
    /// The schema version to store for each table that the statement changes. After the upgrade to
    /// group 0, it is the id of the change in `system.group0_history`. Before the upgrade it is
    /// `None`, and a table's schema version is computed as a digest of its schema rows.
    pub version: Option<Uuid>,
    /// The known data centers, to which a `replication_factor` applies. May be empty.
    pub data_centers: &'a [String],
}

/// The effect of a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The rows to merge.
    pub rows: Rows,
    /// The events for clients. The first one is also the answer to the client that sent the
    /// statement.
    pub events: Vec<SchemaEvent>,
    /// The name of the changed element, e.g. `ks.t`.
    pub subject: String,
}

/// Returns the effect of a statement. `None` if nothing has to change, as with `IF [NOT] EXISTS`.
pub fn prepare(
    schema: &Schema,
    statement: &Statement,
    context: &DdlContext,
) -> Result<Option<Change>, CqlError> {
    let draft = Draft { schema, context, rows: Rows::default() };
    let change = match statement {
        Statement::CreateKeyspace(create) => keyspace::create(draft, create),
        Statement::AlterKeyspace(alter) => keyspace::alter(draft, alter),
        Statement::CreateTable(create) => table::create(draft, create),
        Statement::AlterTable(alter) => alter::alter(draft, alter),
        Statement::CreateType(create) => types::create(draft, create),
        Statement::AlterType(alter) => types::alter(draft, alter),
        Statement::CreateIndex(create) => index::create(draft, create),
        Statement::CreateView(create) => view::create(draft, create),
        Statement::AlterView(alter) => view::alter(draft, alter),
        Statement::Drop(drop) => drop_element(draft, drop),
        _ => invalid("this statement changes no schema"),
    }?;
    // A statement that sets only obsolete options has no effect.
    Ok(change.filter(|change| !change.rows.is_empty()))
}

/// The rows of a system table. Users cannot create one by a statement.
pub(crate) fn system_table(create: &CreateTable, id: Uuid) -> Result<Rows, CqlError> {
    let (schema, no_one) = (Schema::default(), []);
    let context = DdlContext {
        keyspace: None,
        at: Micros(0),
        table_id: id,
        version: Some(id),
        data_centers: &no_one,
    };
    let mut draft = Draft { schema: &schema, context: &context, rows: Rows::default() };
    let keyspace = create.name.keyspace.clone().unwrap_or_default();
    table::define(&mut draft, &keyspace, create)?;
    Ok(draft.rows)
}

fn drop_element(draft: Draft, drop: &Drop) -> Outcome {
    match drop.kind {
        Kind::Keyspace => keyspace::drop(draft, drop),
        Kind::Table => table::drop(draft, drop),
        Kind::Type => types::drop(draft, drop),
        Kind::Index => index::drop(draft, drop),
        Kind::View => view::drop(draft, drop),
    }
}

type Outcome = Result<Option<Change>, CqlError>;

fn invalid<T>(message: impl Into<String>) -> Result<T, CqlError> {
    Err(CqlError::Invalid(message.into()))
}

fn misconfigured<T>(message: impl Into<String>) -> Result<T, CqlError> {
    Err(CqlError::Config(message.into()))
}

/// The maximum length of the names of keyspaces, tables and views. Cassandra and ScyllaDB have the
/// same limit, because they use these names for directories.
const NAME_LENGTH_MAX: usize = 48;

/// The system keyspaces of Cassandra and ScyllaDB, whether this node has them or not.
const SYSTEM_KEYSPACES: [&str; 9] = [
    "system",
    "system_schema",
    "system_auth",
    "system_distributed",
    "system_distributed_everywhere",
    "system_replicated_keys",
    "system_traces",
    "system_views",
    "system_virtual_schema",
];

fn check_modifiable(keyspace: &str) -> Result<(), CqlError> {
    if SYSTEM_KEYSPACES.contains(&keyspace) {
        return Err(CqlError::Unauthorized(format!("{keyspace} keyspace is not user-modifiable.")));
    }
    Ok(())
}

fn check_name(what: &str, name: &str) -> Result<(), CqlError> {
    if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
        return invalid(format!(
            "\"{name}\" is not a valid {what} name (must be alphanumeric character or underscore \
             only: [a-zA-Z_0-9]+)"
        ));
    }
    if name.len() > NAME_LENGTH_MAX {
        return invalid(format!(
            "{what} names shouldn't be more than {NAME_LENGTH_MAX} characters long (got \
             \"{name}\")"
        ));
    }
    Ok(())
}

/// A change that is being built.
struct Draft<'a> {
    schema: &'a Schema,
    context: &'a DdlContext<'a>,
    rows: Rows,
}

impl Draft<'_> {
    /// The keyspace that a name refers to. Fails if users may not change it.
    fn keyspace_of(&self, name: &Name) -> Result<String, CqlError> {
        let Some(keyspace) = name.keyspace.as_deref().or(self.context.keyspace) else {
            return invalid(
                "No keyspace has been specified. USE a keyspace, or explicitly specify \
                 keyspace.tablename",
            );
        };
        check_modifiable(keyspace)?;
        Ok(keyspace.to_owned())
    }

    fn check_keyspace(&self, keyspace: &str) -> Result<(), CqlError> {
        if self.schema.has_keyspace(keyspace) {
            Ok(())
        } else {
            invalid(format!("Keyspace '{keyspace}' does not exist"))
        }
    }

    /// The table or view with this name. `keyspace` must come from [`Self::keyspace_of`].
    fn existing(&self, keyspace: &str, name: &str) -> Result<Table, CqlError> {
        self.check_keyspace(keyspace)?;
        self.schema
            .table(keyspace, name)
            .ok_or_else(|| CqlError::Invalid(format!("unconfigured table {name}")))
    }

    fn put<const N: usize>(
        &mut self,
        table: SchemaTable,
        parts: [&str; N],
        column: &str,
        value: Value,
    ) {
        self.put_at(&RowKey::new(table, parts), column, value);
    }

    fn put_at(&mut self, key: &RowKey, column: &str, value: Value) {
        self.rows.put(key, column, Cell::of(self.context.at, value));
    }

    fn put_all<'c>(&mut self, key: &RowKey, values: impl IntoIterator<Item = (&'c str, Value)>) {
        let at = self.context.at;
        let cells = values.into_iter().map(|(column, value)| (column, Cell::of(at, value)));
        self.rows.put_all(key, cells);
    }

    fn delete<const N: usize>(&mut self, table: SchemaTable, parts: [&str; N]) {
        self.rows.deletions.insert(RowKey::new(table, parts), self.context.at);
    }

    /// Stores the new schema version of a changed table. If the change has no version, as is the
    /// case without group 0, removes the table's outdated version instead.
    fn touch(&mut self, keyspace: &str, table: &str) {
        let key = RowKey::new(SchemaTable::ScyllaTables, [keyspace, table]);
        match self.context.version {
            Some(version) => self.put_at(&key, "version", Value::Uuid(version)),
            None if self.schema.rows().value(&key, "version").is_some() => {
                self.rows.put(&key, "version", Cell::tombstone(self.context.at));
            }
            None => {}
        }
    }

    fn done(
        self,
        change: SchemaChange,
        target: SchemaTarget,
        keyspace: &str,
        name: &str,
    ) -> Change {
        let subject =
            if name.is_empty() { keyspace.to_owned() } else { format!("{keyspace}.{name}") };
        let event =
            SchemaEvent { change, target, keyspace: keyspace.to_owned(), name: name.to_owned() };
        Change { rows: self.rows, events: vec![event], subject }
    }
}

#[cfg(test)]
pub(crate) mod tests;
