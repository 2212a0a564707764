//! CREATE and DROP TABLE, and the parts that views share with them.

use super::{
    Draft, Outcome, check_name, compact, features, invalid, misconfigured, options, types,
};
use crate::{
    cql::{
        ast::{COLUMNS_MAX, CreateTable, Drop, Options, Term},
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    schema::{Column, ColumnRole, EMPTY_TYPE, Layout, RowKey, SchemaTable, Table},
    value::{CqlType, Value},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The maximum number of tables and views together. Every node keeps the whole schema in memory.
/// Cassandra and ScyllaDB also do not work properly with more tables than this.
pub const TABLES_MAX: usize = 10_000;

/// Checks the number of columns or fields. Must run before all checks whose duration grows with
/// this number.
pub(super) fn check_count(of: &str, count: usize) -> Result<(), CqlError> {
    if count <= COLUMNS_MAX {
        return Ok(());
    }
    invalid(format!(
        "Too many columns or fields in {of}: got {count}, at most {COLUMNS_MAX} are allowed"
    ))
}

pub(super) fn create(mut draft: Draft, create: &CreateTable) -> Outcome {
    let keyspace = draft.keyspace_of(&create.name)?;
    let name = create.name.name.as_str();
    check_name("table", name)?;
    draft.check_keyspace(&keyspace)?;
    define(&mut draft, &keyspace, create)
        .map_err(|error| first_error(&mut draft, &keyspace, name, &create.options, error))?;
    if draft.schema.table(&keyspace, name).is_some() {
        return if create.if_not_exists { Ok(None) } else { Err(already_exists(&keyspace, name)) };
    }
    check_room(&draft, &keyspace, name)?;
    Ok(Some(draft.done(SchemaChange::Created, SchemaTarget::Table, &keyspace, name)))
}

/// The error of a `CREATE` that has failed with `error`. If an option is wrong too, ScyllaDB and
/// Cassandra report the option.
pub(super) fn first_error(
    draft: &mut Draft,
    keyspace: &str,
    name: &str,
    given: &Options,
    error: CqlError,
) -> CqlError {
    let key = RowKey::new(SchemaTable::Tables, [keyspace, name]);
    let given = options::take(given, "id").1;
    let checked = write_options(draft, &key, &given);
    checked.and_then(|()| features::check_repair(draft, keyspace, &given)).err().unwrap_or(error)
}

/// Writes the rows of a new table. The caller has checked that the table may be created.
pub(super) fn define(
    draft: &mut Draft,
    keyspace: &str,
    create: &CreateTable,
) -> Result<(), CqlError> {
    let name = create.name.name.as_str();
    let columns = columns(draft, keyspace, create)?;
    let layout = if create.compact_storage { compact::layout(&columns)? } else { Layout::Cql };
    let (keyspace, name) = (keyspace.to_owned(), name.to_owned());
    let table = Table { keyspace, name, base: None, layout, columns };
    options::check_kind(&create.options, false)?;
    let (id, options) = options::take(&create.options, "id");
    let id = id.map_or(Ok(draft.context.table_id), table_id)?;
    write(draft, &table, id, &options)?;
    draft.put_at(&table.key(), "flags", Value::text_set(layout.flags().iter().copied()));
    options::check_time_to_live(draft, &table)?;
    check_counters(&table)
}

pub(super) fn already_exists(keyspace: &str, table: &str) -> CqlError {
    CqlError::AlreadyExists {
        message: format!(
            "Cannot add already existing table \"{table}\" to keyspace \"{keyspace}\""
        ),
        keyspace: keyspace.to_owned(),
        table: table.to_owned(),
    }
}

pub(super) fn check_room(draft: &Draft, keyspace: &str, name: &str) -> Result<(), CqlError> {
    if draft.schema.table_count() < TABLES_MAX {
        return Ok(());
    }
    invalid(format!(
        "Cannot add {keyspace}.{name}: there are {TABLES_MAX} tables and views already, which is \
         the limit"
    ))
}

/// Writes the rows of a new table or view, except for its flags and the columns that only views
/// have.
pub(super) fn write(
    draft: &mut Draft,
    table: &Table,
    id: Uuid,
    options: &[(String, Term)],
) -> Result<(), CqlError> {
    let key = table.key();
    write_options(draft, &key, options)?;
    features::check(draft, table, options)?;
    draft.put_at(&key, "id", Value::Uuid(id));
    for column in &compact::stored(table) {
        write_column(draft, table, column);
    }
    draft.touch(&table.keyspace, &table.name);
    Ok(())
}

fn write_options(
    draft: &mut Draft,
    key: &RowKey,
    given: &[(String, Term)],
) -> Result<(), CqlError> {
    draft.put_all(key, options::defaults());
    options::write(draft, key, given)
}

/// Writes the columns that are new or different in `after`, and deletes those that are only in
/// `before`.
pub(super) fn replace_columns(draft: &mut Draft, before: &Table, after: &Table) {
    let (before, columns) = (compact::stored(before), compact::stored(after));
    let names: BTreeSet<_> = columns.iter().map(|column| &column.name).collect();
    for column in before.iter().filter(|column| !names.contains(&column.name)) {
        draft.delete(SchemaTable::Columns, [&after.keyspace, &after.name, &column.name]);
    }
    let former: BTreeMap<_, _> = before.iter().map(|column| (&column.name, column)).collect();
    for column in columns.iter().filter(|column| former.get(&column.name) != Some(column)) {
        write_column(draft, after, column);
    }
    draft.touch(&after.keyspace, &after.name);
}

/// Writes a column of an existing table again.
pub(super) fn rewrite_column(draft: &mut Draft, table: &Table, name: &str) {
    for column in compact::stored(table).iter().filter(|column| column.name == name) {
        write_column(draft, table, column);
    }
    draft.touch(&table.keyspace, &table.name);
}

fn write_column(draft: &mut Draft, table: &Table, column: &Column) {
    // Without quotes, drivers recognise the placeholder and hide it.
    let is_placeholder = table.layout.is_dense() && column.is_empty();
    let kind = if is_placeholder { EMPTY_TYPE.to_owned() } else { column.kind.to_string() };
    let cells = [
        ("clustering_order", Value::text(column.role.order())),
        ("column_name_bytes", Value::Blob(column.name.clone().into_bytes())),
        ("kind", Value::text(column.role.name())),
        ("position", Value::Int(column.position)),
        ("type", Value::Text(kind)),
    ];
    let key = RowKey::new(SchemaTable::Columns, [&table.keyspace, &table.name, &column.name]);
    draft.put_all(&key, cells);
}

pub(super) fn table_id(term: &Term) -> Result<Uuid, CqlError> {
    match term {
        Term::Uuid(id) => Ok(*id),
        Term::Text(text) => {
            text.parse().or_else(|_| misconfigured(format!("Invalid table id {text}")))
        }
        _ => misconfigured("Invalid table id"),
    }
}

fn columns(draft: &Draft, keyspace: &str, create: &CreateTable) -> Result<Vec<Column>, CqlError> {
    let key = create.partition_key.len() + create.clustering.len();
    check_count(
        &create.name.name,
        create.columns.len().max(key).max(create.clustering_order.len()),
    )?;
    let (mut columns, mut names): (Vec<Column>, _) = (Vec::new(), BTreeSet::new());
    for definition in &create.columns {
        if !names.insert(&definition.name) {
            return invalid(format!("Multiple definition of identifier {}", definition.name));
        }
        let role = if definition.is_static { ColumnRole::Static } else { ColumnRole::Regular };
        let kind = types::of_column(draft, keyspace, &definition.kind)?;
        check_column(draft, keyspace, &kind)?;
        columns.push(Column { name: definition.name.clone(), kind, role, position: -1 });
    }
    match create.primary_keys {
        0 => return invalid("No PRIMARY KEY specified (exactly one required)"),
        1 => {}
        _ => return invalid("Multiple PRIMARY KEYs specified (exactly one required)"),
    }
    set_key(draft, keyspace, &mut columns, &create.partition_key, |_| ColumnRole::PartitionKey)?;
    set_key(draft, keyspace, &mut columns, &create.clustering, |name| {
        clustering(&create.clustering_order, name)
    })?;
    if create.clustering.is_empty()
        && columns.iter().any(|column| column.role == ColumnRole::Static)
    {
        return invalid(
            "Static columns are only useful (and thus allowed) if the table has at least one \
             clustering column",
        );
    }
    check_order(&create.clustering, &create.clustering_order)?;
    Table::sort(&mut columns);
    Ok(columns)
}

/// Refuses a user type that is not frozen and has a field with a collection that is not frozen.
pub(super) fn check_column(draft: &Draft, keyspace: &str, kind: &CqlType) -> Result<(), CqlError> {
    let CqlType::UserType(name) = kind else { return Ok(()) };
    let fields = draft.schema.user_type(keyspace, name).unwrap_or_default();
    if fields.iter().any(|(_, kind)| types::is_collection(kind)) {
        return invalid("Non-frozen UDTs with nested non-frozen collections are not supported");
    }
    Ok(())
}

/// The role of a clustering column, given `CLUSTERING ORDER BY`.
pub(super) fn clustering(order: &[(String, bool)], name: &str) -> ColumnRole {
    let order = order.iter().find(|(column, _)| column == name);
    ColumnRole::Clustering { descending: order.is_some_and(|(_, descending)| *descending) }
}

fn set_key(
    draft: &Draft,
    keyspace: &str,
    columns: &mut [Column],
    names: &[String],
    role: impl Fn(&str) -> ColumnRole,
) -> Result<(), CqlError> {
    for (name, position) in names.iter().zip(0..) {
        let Some(column) =
            columns.iter_mut().find(|column| column.name == *name && !column.role.is_key())
        else {
            return invalid(format!("Unknown definition {name} referenced in PRIMARY KEY"));
        };
        check_key_type(column)?;
        if types::parts(draft, keyspace, &column.kind).contains(&CqlType::Duration) {
            return invalid(format!("duration type is not supported for PRIMARY KEY part {name}"));
        }
        column.role = role(name);
        column.position = position;
    }
    Ok(())
}

fn check_key_type(column: &Column) -> Result<(), CqlError> {
    let name = &column.name;
    match &column.kind {
        _ if column.role == ColumnRole::Static => {
            invalid(format!("Static column {name} cannot be part of the PRIMARY KEY"))
        }
        CqlType::Counter => {
            invalid(format!("counter type is not supported for PRIMARY KEY part {name}"))
        }
        CqlType::UserType(_) => invalid(format!(
            "Invalid non-frozen user-defined type for PRIMARY KEY component {name}"
        )),
        kind if types::is_collection(kind) => {
            invalid(format!("Invalid non-frozen collection type for PRIMARY KEY component {name}"))
        }
        _ => Ok(()),
    }
}

/// `CLUSTERING ORDER BY` must list a prefix of the clustering key, in key order. Clustering columns
/// that it omits are sorted in ascending order.
fn check_order(clustering: &[String], order: &[(String, bool)]) -> Result<(), CqlError> {
    if order.len() > clustering.len() {
        return invalid("Only clustering key columns can be defined in CLUSTERING ORDER directive");
    }
    let Some((column, (listed, _))) =
        clustering.iter().zip(order).find(|(column, (listed, _))| column != &listed)
    else {
        return Ok(());
    };
    if order.iter().any(|(listed, _)| listed == column) {
        return invalid(format!(
            "The order of columns in the CLUSTERING ORDER directive must be the one of the \
             clustering key ({column} must appear before {listed})"
        ));
    }
    invalid(format!("Missing CLUSTERING ORDER for column {column}"))
}

fn check_counters(table: &Table) -> Result<(), CqlError> {
    let mut values = table.columns.iter().filter(|column| !column.role.is_key());
    if table.is_counter() && values.any(|column| column.kind != CqlType::Counter) {
        return misconfigured("Cannot mix counter and non counter columns in the same table");
    }
    Ok(())
}

pub(super) fn drop(mut draft: Draft, drop: &Drop) -> Outcome {
    let keyspace = draft.keyspace_of(&drop.name)?;
    let name = drop.name.name.as_str();
    if drop.if_exists && draft.schema.table(&keyspace, name).is_none() {
        return Ok(None);
    }
    if draft.existing(&keyspace, name)?.base.is_some() {
        return invalid(
            "Cannot use DROP TABLE on Materialized View. (Use DROP MATERIALIZED VIEW instead.)",
        );
    }
    let views: Vec<_> =
        draft.schema.views_of(&keyspace, name).into_iter().map(|view| view.name).collect();
    if !views.is_empty() {
        let views = views.join(", ");
        return invalid(format!(
            "Cannot drop table when materialized views still depend on it ({keyspace}.{{{views}}})"
        ));
    }
    delete(&mut draft, &keyspace, name, SchemaTable::Tables);
    draft.delete(SchemaTable::Indexes, [&keyspace, name]);
    Ok(Some(draft.done(SchemaChange::Dropped, SchemaTarget::Table, &keyspace, name)))
}

/// Deletes all rows of a table or view, except for its indexes.
pub(super) fn delete(draft: &mut Draft, keyspace: &str, name: &str, own: SchemaTable) {
    for table in [own, SchemaTable::ScyllaTables, SchemaTable::Columns, SchemaTable::DroppedColumns]
    {
        draft.delete(table, [keyspace, name]);
    }
}
