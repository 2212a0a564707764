//! CREATE, ALTER and DROP MATERIALIZED VIEW. Module `view_filter` checks the `WHERE` clause.

use super::{
    Draft, Outcome, alter, check_name, invalid, misconfigured, options, table, view_filter,
};
use crate::{
    cql::{
        ast::{AlterView, CreateView, Drop, SelectExpression},
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    schema::{Column, ColumnRole, Layout, SchemaTable, Table},
    value::Value,
};

pub(super) fn create(mut draft: Draft, create: &CreateView) -> Outcome {
    let keyspace = draft.keyspace_of(&create.name)?;
    let name = create.name.name.as_str();
    check_name("materialized view", name)?;
    define(&mut draft, &keyspace, create)
        .map_err(|error| table::first_error(&mut draft, &keyspace, name, &create.options, error))?;
    if draft.schema.table(&keyspace, name).is_some() {
        let exists = || Err(table::already_exists(&keyspace, name));
        return if create.if_not_exists { Ok(None) } else { exists() };
    }
    table::check_room(&draft, &keyspace, name)?;
    Ok(Some(draft.done(SchemaChange::Created, SchemaTarget::Table, &keyspace, name)))
}

/// Writes the rows of a new view.
fn define(draft: &mut Draft, keyspace: &str, create: &CreateView) -> Result<(), CqlError> {
    if create.compact_storage {
        return invalid("Cannot use 'COMPACT STORAGE' when defining a materialized view");
    }
    if create.base.keyspace.as_ref().is_some_and(|of_base| of_base != keyspace) {
        return invalid("Cannot create a materialized view on a table in a separate keyspace");
    }
    let base = draft.existing(keyspace, &create.base.name)?;
    check_base(draft, &base)?;
    let columns = columns(draft, &base, create)?;
    let (keyspace, name) = (keyspace.to_owned(), create.name.name.clone());
    let base_name = Some(base.name.clone());
    let view = Table { keyspace, name, base: base_name, layout: Layout::Cql, columns };
    options::check_kind(&create.options, true)?;
    let (id, given) = options::take(&create.options, "id");
    let id = id.map_or(Ok(draft.context.table_id), table::table_id)?;
    table::write(draft, &view, id, &given)?;
    write_own(draft, &view, &base, create);
    options::check_time_to_live(draft, &view)
}

pub(super) fn alter(mut draft: Draft, alter: &AlterView) -> Outcome {
    let keyspace = draft.keyspace_of(&alter.name)?;
    let name = alter.name.name.as_str();
    if alter.if_exists && draft.schema.table(&keyspace, name).is_none() {
        return Ok(None);
    }
    let view = draft.existing(&keyspace, name)?;
    if view.base.is_none() {
        return invalid("Cannot use ALTER MATERIALIZED VIEW on Table");
    }
    options::check_kind(&alter.options, true)?;
    alter::set_options(&mut draft, &view, &alter.options)?;
    draft.touch(&keyspace, name);
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Table, &keyspace, name)))
}

pub(super) fn drop(mut draft: Draft, drop: &Drop) -> Outcome {
    let keyspace = draft.keyspace_of(&drop.name)?;
    let name = drop.name.name.as_str();
    match draft.schema.table(&keyspace, name) {
        None if drop.if_exists => return Ok(None),
        None => {
            return misconfigured(format!(
                "Cannot drop non existing materialized view '{name}' in keyspace '{keyspace}'."
            ));
        }
        Some(table) if table.base.is_none() => {
            return invalid("Cannot use DROP MATERIALIZED VIEW on Table");
        }
        Some(_) => {}
    }
    table::delete(&mut draft, &keyspace, name, SchemaTable::Views);
    Ok(Some(draft.done(SchemaChange::Dropped, SchemaTarget::Table, &keyspace, name)))
}

fn write_own(draft: &mut Draft, view: &Table, base: &Table, create: &CreateView) {
    let key = [view.keyspace.as_str(), &view.name];
    draft.put(SchemaTable::Views, key, "base_table_name", Value::text(&base.name));
    if let Some(id) = draft.schema.id(&base.key()) {
        draft.put(SchemaTable::Views, key, "base_table_id", Value::Uuid(id));
    }
    let has_all = Value::Boolean(create.items.is_empty());
    draft.put(SchemaTable::Views, key, "include_all_columns", has_all);
    draft.put(SchemaTable::Views, key, "where_clause", Value::text(create.filter_text.trim()));
}

fn check_base(draft: &Draft, base: &Table) -> Result<(), CqlError> {
    if base.base.is_some() {
        return invalid("Materialized views cannot be created against other materialized views");
    }
    if base.is_counter() {
        return invalid("Materialized views are not supported on counter tables");
    }
    if draft.schema.rows().value(&base.key(), "gc_grace_seconds") == Some(Value::Int(0)) {
        return invalid(format!(
            "Cannot create a materialized view for base table '{}' with gc_grace_seconds of 0, \
             since this value is used to TTL undelivered updates",
            base.name
        ));
    }
    Ok(())
}

fn columns(draft: &Draft, base: &Table, create: &CreateView) -> Result<Vec<Column>, CqlError> {
    let key = create.partition_key.len() + create.clustering.len();
    let most = [create.items.len(), key, create.clustering_order.len(), create.filter.len()];
    table::check_count(&create.name.name, most.into_iter().max().unwrap_or_default())?;
    let selected = selected(base, create)?;
    check_key(base, create)?;
    view_filter::check(draft, base, create)?;
    check_order(create)?;
    let key = |names: &[String], role: &dyn Fn(&str) -> ColumnRole| -> Vec<Column> {
        let column = |(name, position): (&String, i32)| {
            let column = base.column(name)?.clone();
            Some(Column { role: role(name), position, ..column })
        };
        names.iter().zip(0..).filter_map(column).collect()
    };
    let mut columns = key(&create.partition_key, &|_| ColumnRole::PartitionKey);
    columns
        .extend(key(&create.clustering, &|name| table::clustering(&create.clustering_order, name)));
    let is_in_key =
        |name: &String| create.partition_key.contains(name) || create.clustering.contains(name);
    let others = selected.into_iter().filter(|column| !is_in_key(&column.name));
    columns.extend(others.map(|column| Column {
        role: ColumnRole::Regular,
        position: -1,
        ..column.clone()
    }));
    Table::sort(&mut columns);
    Ok(columns)
}

/// The columns of the base table that the view selects.
fn selected<'a>(base: &'a Table, create: &CreateView) -> Result<Vec<&'a Column>, CqlError> {
    let mut names = Vec::new();
    for item in &create.items {
        if item.alias.is_some() {
            return invalid("Cannot use alias when defining a materialized view");
        }
        let SelectExpression::Column(name) = &item.expression else {
            return invalid("Cannot use general expressions when defining a materialized view");
        };
        if base.column(name).is_none() {
            return unknown(name);
        }
        names.push(name);
    }
    let is_selected = |column: &&Column| names.is_empty() || names.contains(&&column.name);
    let columns: Vec<_> = base.columns.iter().filter(is_selected).collect();
    match columns.iter().find(|column| column.role == ColumnRole::Static) {
        Some(column) => invalid(format!(
            "Unable to include static column '{}' in a materialized view",
            column.name
        )),
        None => Ok(columns),
    }
}

fn unknown<T>(name: &str) -> Result<T, CqlError> {
    invalid(format!("Unknown column name detected in CREATE MATERIALIZED VIEW statement : {name}"))
}

/// Checks the primary key of a view. The key must contain every primary key column of the base
/// table exactly once. It may contain one other column.
fn check_key(base: &Table, create: &CreateView) -> Result<(), CqlError> {
    let names: Vec<_> = create.partition_key.iter().chain(&create.clustering).collect();
    let mut other = None;
    for (index, name) in names.iter().enumerate() {
        if names[..index].contains(name) {
            return invalid(format!("Duplicate entry found in PRIMARY KEY: {name}"));
        }
        match base.column(name) {
            None => return unknown(name),
            Some(column) if column.role.is_key() => {}
            Some(_) if other.is_some() => {
                return invalid(format!(
                    "Cannot include more than one non-primary key column '{name}' in materialized \
                     view primary key"
                ));
            }
            Some(_) => other = Some(name),
        }
    }
    let missing: Vec<_> = base
        .columns
        .iter()
        .filter(|column| column.role.is_key() && !names.contains(&&column.name))
        .map(|column| column.name.as_str())
        .collect();
    if missing.is_empty() {
        return Ok(());
    }
    let (view, base, missing) = (&create.name.name, &base.name, missing.join(", "));
    invalid(format!(
        "Cannot create Materialized View {view} without primary key columns from base {base} \
         ({missing})"
    ))
}

/// `CLUSTERING ORDER BY` may list some of the clustering columns, in any order.
fn check_order(create: &CreateView) -> Result<(), CqlError> {
    let mut listed = create.clustering_order.iter().map(|(column, _)| column);
    match listed.find(|column| !create.clustering.contains(column)) {
        Some(other) => invalid(format!(
            "CLUSTERING ORDER BY lists {other} which is not a clustering column in the view"
        )),
        None => Ok(()),
    }
}
