//! CREATE and DROP INDEX.

use super::{Draft, Outcome, invalid, misconfigured, options, types};
use crate::{
    cql::{
        ast::{CreateIndex, Drop, IndexTarget},
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    names::quote_name,
    schema::{Column, ColumnRole, Index, SchemaTable, Table, local_index},
    value::{CqlType, Value},
};
use std::collections::BTreeMap;

pub(super) fn create(mut draft: Draft, create: &CreateIndex) -> Outcome {
    let keyspace = draft.keyspace_of(&create.table)?;
    check_class(create)?;
    let table = draft.existing(&keyspace, &create.table.name)?;
    check_table(&table)?;
    let (column, target) = target(&draft, &table, create)?;
    let indexes = draft.schema.indexes(&keyspace);
    let is_taken = |name: &str| {
        indexes.iter().any(|index| index.name == name)
            || draft.schema.table(&keyspace, &format!("{name}_index")).is_some()
    };
    let name = match &create.name {
        Some(name) => name.clone(),
        None => default_name(is_taken, &table.name, column),
    };
    if !create.if_not_exists && indexes.iter().any(|index| index.name == name) {
        return invalid(format!("Index {name} already exists"));
    }
    if let Some(former) = indexes.iter().find(|index| is_same(index, create, &target)) {
        let former = &former.name;
        return if create.if_not_exists {
            Ok(None)
        } else {
            invalid(format!("Index {name} is a duplicate of existing index {former}"))
        };
    }
    if is_taken(&name) {
        return invalid(format!(
            "Index {name} cannot be created, because table {name}_index already exists"
        ));
    }
    let mut options = index_options(create)?;
    options.insert("target".to_owned(), target);
    let kind = if create.class.is_some() { "CUSTOM" } else { "COMPOSITES" };
    let key = [keyspace.as_str(), &table.name, &name];
    draft.put(SchemaTable::Indexes, key, "kind", Value::text(kind));
    draft.put(SchemaTable::Indexes, key, "options", Value::text_map(options));
    draft.touch(&keyspace, &table.name);
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Table, &keyspace, &table.name)))
}

fn check_class(create: &CreateIndex) -> Result<(), CqlError> {
    match (create.is_custom, &create.class) {
        (true, None) => invalid("CUSTOM index requires specifying the index class"),
        (false, Some(_)) => invalid("Cannot specify index class for a non-CUSTOM index"),
        (false, None) if !create.options.is_empty() => {
            invalid("Cannot specify options for a non-CUSTOM index")
        }
        _ => Ok(()),
    }
}

pub(super) fn drop(mut draft: Draft, drop: &Drop) -> Outcome {
    let keyspace = draft.keyspace_of(&drop.name)?;
    // ScyllaDB refuses a missing keyspace even with `IF EXISTS`, though not for tables.
    draft.check_keyspace(&keyspace)?;
    let name = &drop.name.name;
    let Some(index) = draft.schema.indexes(&keyspace).into_iter().find(|index| index.name == *name)
    else {
        let missing = || {
            invalid(format!(
                "Index '{name}' could not be found in any of the tables of keyspace '{keyspace}'"
            ))
        };
        return if drop.if_exists { Ok(None) } else { missing() };
    };
    draft.delete(SchemaTable::Indexes, [&keyspace, &index.table, name]);
    draft.touch(&keyspace, &index.table);
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Table, &keyspace, &index.table)))
}

fn check_table(table: &Table) -> Result<(), CqlError> {
    if table.layout.is_dense() {
        return invalid(
            "Secondary indexes are not supported on COMPACT STORAGE tables that have clustering \
             columns",
        );
    }
    if table.base.is_some() {
        return invalid("Secondary indexes are not supported on materialized views");
    }
    if table.is_counter() {
        return invalid("Secondary indexes are not supported on counter tables");
    }
    Ok(())
}

/// Whether an index has the class and the target of the new one.
fn is_same(index: &Index, create: &CreateIndex, target: &str) -> bool {
    index.table == create.table.name
        && index.options.get("target").is_some_and(|former| former == target)
        && index.options.get("class_name") == create.class.as_ref()
}

/// The indexed column, and the target as `system_schema.indexes` stores it.
fn target<'a>(
    draft: &Draft,
    table: &Table,
    create: &'a CreateIndex,
) -> Result<(&'a str, String), CqlError> {
    match create.targets.as_slice() {
        [] => invalid("Only CUSTOM indexes can be created without specifying a target column"),
        [IndexTarget::Column { column, part }] => {
            check_column(draft, table, column)?;
            Ok((column, target_text(table, column, part.as_deref())?))
        }
        [IndexTarget::PartitionKey(_)] => {
            invalid("Local index definition must provide an indexed column, not just partition key")
        }
        [IndexTarget::PartitionKey(key), IndexTarget::Column { column, part }] => {
            check_partition_key(table, key)?;
            check_column(draft, table, column)?;
            check_local(table, column, part.as_deref())?;
            Ok((column, local_index::target(key, column)))
        }
        [_, IndexTarget::PartitionKey(_), ..] => {
            invalid("Multi-column index targets are currently only supported for partition key")
        }
        _ => invalid("Only CUSTOM indexes support multiple columns"),
    }
}

/// Returns an error unless `key` is the whole partition key of the table, in the same order.
fn check_partition_key(table: &Table, key: &[String]) -> Result<(), CqlError> {
    let is_part = |column: &&Column| column.role == ColumnRole::PartitionKey;
    let names: Vec<_> =
        table.columns.iter().filter(is_part).map(|column| column.name.as_str()).collect();
    if key.iter().eq(&names) {
        return Ok(());
    }
    invalid(format!(
        "Local index definition must contain full partition key only, in this order: ({})",
        names.join(", ")
    ))
}

fn check_local(table: &Table, name: &str, part: Option<&str>) -> Result<(), CqlError> {
    let Some(column) = table.column(name) else { return Ok(()) };
    if column.role == ColumnRole::PartitionKey {
        return invalid("Local indexing based on partition key column is not allowed");
    }
    if column.role == ColumnRole::Static {
        return invalid("Local indexes containing static columns are not supported.");
    }
    if types::is_collection(&column.kind) {
        return invalid(format!(
            "Local secondary index on collection column {name} is not implemented yet."
        ));
    }
    target_text(table, name, part).map(|_| ())
}

/// The target of an index on one column.
fn target_text(table: &Table, name: &str, part: Option<&str>) -> Result<String, CqlError> {
    let Some(column) = table.column(name) else { return Ok(String::new()) };
    let wrong = |part: &str, of: &str| {
        invalid(format!("Cannot create index on {part}() of column {name} with {of} type"))
    };
    let is_frozen_collection =
        matches!(&column.kind, CqlType::Frozen(kind) if types::is_collection(kind));
    let part = match (&column.kind, part) {
        (_, part) if is_frozen_collection => match part {
            Some("full") => part,
            _ => {
                return invalid(format!(
                    "Cannot create index on {} of frozen collection column {name}",
                    part.unwrap_or("value")
                ));
            }
        },
        (_, Some("full")) => {
            return invalid("full() indexes can only be created on frozen collections");
        }
        (CqlType::Map(..), Some(part)) => Some(part),
        (_, Some(part @ ("keys" | "entries"))) => return wrong(part, "non-map"),
        (kind, None) if types::is_collection(kind) => Some("values"),
        (kind, Some(part)) if !types::is_collection(kind) => return wrong(part, "non-collection"),
        (_, part) => part,
    };
    let name = quote_name(name);
    Ok(part.map_or_else(|| name.clone(), |part| format!("{part}({name})")))
}

fn check_column(draft: &Draft, table: &Table, name: &str) -> Result<(), CqlError> {
    let Some(column) = table.column(name) else {
        return invalid(format!("No column definition found for column {name}"));
    };
    let partition_key = |column: &&Column| column.role == ColumnRole::PartitionKey;
    if partition_key(&column) && table.columns.iter().filter(partition_key).count() == 1 {
        return invalid(format!("Cannot create secondary index on partition key column {name}"));
    }
    if column.role.is_key() && table.layout.is_compact() {
        return invalid(
            "Secondary indexes are not supported on PRIMARY KEY columns in COMPACT STORAGE tables",
        );
    }
    if types::parts(draft, &table.keyspace, &column.kind).contains(&CqlType::Duration) {
        return invalid("Secondary indexes are not supported on duration columns");
    }
    if matches!(column.kind, CqlType::UserType(_)) {
        return invalid(format!("Cannot create secondary index on UDT column {name}"));
    }
    Ok(())
}

/// The default name of an index: `<table>_<column>_idx`, with a number if that name is taken.
fn default_name(is_taken: impl Fn(&str) -> bool, table: &str, column: &str) -> String {
    let base: String = format!("{table}_{column}_idx")
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || *c == '_')
        .collect();
    let numbered = (1..).map(|number| format!("{base}_{number}"));
    std::iter::once(base.clone()).chain(numbered).find(|name| !is_taken(name)).unwrap_or(base)
}

fn index_options(create: &CreateIndex) -> Result<BTreeMap<String, String>, CqlError> {
    options::check_names(&create.options, &["options"])?;
    let given =
        create.options.first().map(|(name, term)| options::text_map(name, term)).transpose()?;
    let mut given = given.unwrap_or_default();
    if let Some(reserved) =
        ["class_name", "target"].into_iter().find(|option| given.contains_key(*option))
    {
        return misconfigured(format!("Cannot specify {reserved} as a CUSTOM option"));
    }
    given.extend(create.class.clone().map(|class| ("class_name".to_owned(), class)));
    Ok(given)
}
