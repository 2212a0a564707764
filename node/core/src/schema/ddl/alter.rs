//! `ALTER TABLE`. Applies each change to the column lists of the table and its views, and then
//! writes the columns that have changed.

use super::{
    Draft, Outcome, compatible::Comparison, features, invalid, misconfigured, option_values,
    options, table, types,
};
use crate::{
    cql::{
        ast::{AlterTable, ColumnDefinition, Options, TableChange},
        parse::rename_in_filter,
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    ids::Micros,
    schema::{Column, ColumnRole, Layout, SchemaTable, Table},
    value::{CqlType, Value},
};
use std::collections::BTreeSet;

pub(super) fn alter(mut draft: Draft, alter: &AlterTable) -> Outcome {
    let keyspace = draft.keyspace_of(&alter.name)?;
    let name = alter.name.name.as_str();
    // A dump of ScyllaDB sets the options of each CDC log, which a node does not have.
    let is_about_log = matches!(alter.change, TableChange::Options(_))
        && features::is_cdc_log(&draft, &keyspace, name);
    if (alter.if_exists || is_about_log) && draft.schema.table(&keyspace, name).is_none() {
        return Ok(None);
    }
    let table = draft.existing(&keyspace, name)?;
    if table.base.is_some() {
        return invalid("Cannot use ALTER TABLE on Materialized View");
    }
    table::check_count(name, count(&table, &alter.change))?;
    match &alter.change {
        TableChange::Add { columns, if_not_exists } => {
            let is_new = |column: &&ColumnDefinition| {
                !*if_not_exists || table.column(&column.name).is_none()
            };
            let columns: Vec<_> = columns.iter().filter(is_new).collect();
            if columns.is_empty() {
                return Ok(None);
            }
            add(&mut draft, &table, &columns)?;
        }
        TableChange::Drop { columns, if_exists, at } => {
            let is_there = |name: &&String| !*if_exists || table.column(name).is_some();
            let columns: Vec<_> = columns.iter().filter(is_there).collect();
            if columns.is_empty() {
                return Ok(None);
            }
            drop(&mut draft, &table, &columns, *at)?;
        }
        TableChange::Rename { renames, if_exists } => {
            let is_there =
                |(from, _): &&(String, String)| !*if_exists || table.column(from).is_some();
            let renames: Vec<_> = renames.iter().filter(is_there).collect();
            if renames.is_empty() {
                return Ok(None);
            }
            rename(&mut draft, &table, &renames)?;
        }
        TableChange::Retype(column, kind) => retype(&mut draft, &table, column, kind)?,
        TableChange::Options(given) => {
            set_options(&mut draft, &table, given)?;
            options::check_kind(given, false)?;
            option_values::check_altered_cdc(given)?;
        }
    }
    draft.touch(&keyspace, name);
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Table, &keyspace, name)))
}

/// The number of columns that the table will have, or that the change names.
const fn count(table: &Table, change: &TableChange) -> usize {
    match change {
        TableChange::Add { columns, .. } => table.columns.len() + columns.len(),
        TableChange::Drop { columns, .. } => columns.len(),
        TableChange::Rename { renames, .. } => renames.len(),
        TableChange::Retype(..) | TableChange::Options(_) => 0,
    }
}

/// Changes the options of an existing table or view.
pub(super) fn set_options(
    draft: &mut Draft,
    table: &Table,
    given: &Options,
) -> Result<(), CqlError> {
    if given.iter().any(|(option, _)| option == "id") {
        return misconfigured("Cannot alter table id.");
    }
    options::write(draft, &table.key(), given)?;
    features::check(draft, table, given)?;
    options::check_time_to_live(draft, table)?;
    options::check_grace(draft, table)
}

fn add(draft: &mut Draft, table: &Table, added: &[&ColumnDefinition]) -> Result<(), CqlError> {
    if table.layout.is_dense() {
        return invalid("Cannot add new column to a COMPACT STORAGE table");
    }
    let (mut after, mut views) =
        (table.clone(), draft.schema.views_of(&table.keyspace, &table.name));
    let before = views.clone();
    let mut names: BTreeSet<_> = table.columns.iter().map(|column| &column.name).collect();
    for definition in added {
        let name = &definition.name;
        if !names.insert(name) {
            return invalid(format!(
                "Invalid column name {name} because it conflicts with an existing column"
            ));
        }
        let kind = types::of_column(draft, &table.keyspace, &definition.kind)?;
        table::check_column(draft, &table.keyspace, &kind)?;
        let role = if definition.is_static { ColumnRole::Static } else { ColumnRole::Regular };
        let column = Column { name: name.clone(), kind, role, position: -1 };
        check_added(draft, table, &column)?;
        for view in views.iter_mut().filter(|_| role == ColumnRole::Regular) {
            if draft.schema.rows().value(&view.key(), "include_all_columns")
                == Some(Value::Boolean(true))
            {
                view.columns.push(column.clone());
            }
        }
        after.columns.push(column);
    }
    table::replace_columns(draft, table, &after);
    replace_views(draft, &before, &views);
    Ok(())
}

fn check_added(draft: &Draft, table: &Table, column: &Column) -> Result<(), CqlError> {
    let (name, kind) = (&column.name, &column.kind);
    if column.role == ColumnRole::Static {
        if table.layout.is_compact() {
            return invalid("Static columns are not allowed in COMPACT STORAGE tables");
        }
        let is_clustering = |column: &Column| matches!(column.role, ColumnRole::Clustering { .. });
        if !table.columns.iter().any(is_clustering) {
            return invalid(
                "Static columns are only useful (and thus allowed) if the table has at least one \
                 clustering column",
            );
        }
    }
    if types::is_multi_cell(kind) && table.layout.is_compact() {
        return invalid("Non-frozen collections and UDTs are not supported with COMPACT STORAGE");
    }
    let dropped = draft.schema.dropped_columns(&table.keyspace, &table.name);
    let values_are_gone = table.columns.iter().all(|column| column.role.is_key());
    let had_counters = dropped.iter().any(|dropped| dropped.kind == CqlType::Counter);
    let is_counter = table.is_counter() || (values_are_gone && had_counters);
    let former = dropped.iter().find(|dropped| dropped.name == *name);
    if is_counter && former.is_some() {
        return invalid(format!("Cannot re-add previously dropped counter column {name}"));
    }
    match (is_counter, *kind == CqlType::Counter) {
        (true, false) => {
            return misconfigured(format!(
                "Cannot add a non counter column ({name}) in a counter column family"
            ));
        }
        (false, true) => {
            return misconfigured(format!(
                "Cannot add a counter column ({name}) in a non counter column family"
            ));
        }
        _ => {}
    }
    match former {
        Some(former) if !can_follow(draft.schema, &table.keyspace, kind, &former.kind) => {
            invalid(format!(
                "Cannot add a collection with the name {name} because a collection with the same \
                 name and a different type has already been used in the past"
            ))
        }
        _ => Ok(()),
    }
}

/// Whether a column of this type may take the name of a dropped one.
pub(in crate::schema) fn can_follow(
    schema: &crate::schema::Schema,
    keyspace: &str,
    kind: &CqlType,
    former: &CqlType,
) -> bool {
    !types::is_collection(kind)
        || !types::is_collection(former)
        || Comparison::new(schema, keyspace).sorts(kind, former)
}

fn drop(
    draft: &mut Draft,
    table: &Table,
    names: &[&String],
    at: Option<Micros>,
) -> Result<(), CqlError> {
    if table.layout.is_compact() {
        return invalid("Cannot drop columns from a non-CQL3 table");
    }
    let mut after = table.clone();
    for (index, name) in names.iter().enumerate() {
        if names[..index].contains(name) {
            return invalid(format!("Column {name} is dropped twice"));
        }
        let Some(column) = table.column(name) else {
            return invalid(format!("Column {name} was not found in table {}", table.name));
        };
        if column.role.is_key() {
            return invalid(format!("Cannot drop PRIMARY KEY part {name}"));
        }
        check_unused(draft, table, column)?;
        let key = [table.keyspace.as_str(), &table.name, name];
        let at = Value::Timestamp(at.unwrap_or(draft.context.at).0 / 1000);
        draft.put(SchemaTable::DroppedColumns, key, "dropped_time", at);
        draft.put(SchemaTable::DroppedColumns, key, "type", Value::Text(column.kind.to_string()));
    }
    after.columns.retain(|column| !names.contains(&&column.name));
    table::replace_columns(draft, table, &after);
    Ok(())
}

/// Refuses to drop a column that an index or a view needs. If a view's key consists only of key
/// columns of the base table, the view needs every regular column of that table. Those columns
/// determine whether a view row exists.
fn check_unused(draft: &Draft, table: &Table, column: &Column) -> Result<(), CqlError> {
    let name = &column.name;
    let is_key = |name: &str| table.column(name).is_some_and(|column| column.role.is_key());
    let keeps_alive = column.role == ColumnRole::Regular;
    let needs = |index: &crate::schema::Index| {
        let target = index.column().unwrap_or_default();
        index.table == table.name && (target == *name || (keeps_alive && is_key(&target)))
    };
    let indexes: Vec<_> = draft.schema.indexes(&table.keyspace).into_iter().filter(needs).collect();
    if !indexes.is_empty() {
        let names: Vec<_> = indexes.into_iter().map(|index| index.name).collect();
        return invalid(format!(
            "Cannot drop column {name} because it has dependent secondary indexes ({})",
            names.join(", ")
        ));
    }
    for view in draft.schema.views_of(&table.keyspace, &table.name) {
        let mut key = view.columns.iter().filter(|column| column.role.is_key());
        let has_all = keeps_alive && key.all(|column| is_key(&column.name));
        if has_all || view.column(name).is_some() {
            return invalid(format!(
                "Cannot drop column {name} from base table {}.{}: materialized view {} needs this \
                 column",
                table.keyspace, table.name, view.name
            ));
        }
    }
    Ok(())
}

/// Renames columns of the primary key, both in the table and in its views.
fn rename(draft: &mut Draft, table: &Table, renames: &[&(String, String)]) -> Result<(), CqlError> {
    let (mut after, mut views) =
        (table.clone(), draft.schema.views_of(&table.keyspace, &table.name));
    let before = views.clone();
    let mut taken: BTreeSet<_> = table.columns.iter().map(|column| &column.name).collect();
    for (from, to) in renames {
        check_renamed(draft, table, from)?;
        if !taken.insert(to) {
            return invalid(format!(
                "Cannot rename column {from} to {to} in table {}; another column of that name \
                 already exist",
                table.name
            ));
        }
        if !rename_column(&mut after, from, to) {
            return invalid(format!("Column {from} is renamed twice"));
        }
        for view in &mut views {
            if rename_column(view, from, to) {
                let key = view.key();
                let filter = draft.rows.value(&key, "where_clause");
                let filter = match filter {
                    Some(Value::Text(filter)) => filter,
                    _ => draft.schema.text(&key, "where_clause"),
                };
                let filter = rename_in_filter(&filter, from, to);
                draft.put_at(&key, "where_clause", Value::Text(filter));
            }
        }
    }
    table::replace_columns(draft, table, &after);
    replace_views(draft, &before, &views);
    Ok(())
}

fn rename_column(table: &mut Table, from: &str, to: &str) -> bool {
    let column = table.columns.iter_mut().find(|column| column.name == from);
    column.map(|column| to.clone_into(&mut column.name)).is_some()
}

fn check_renamed(draft: &Draft, table: &Table, name: &str) -> Result<(), CqlError> {
    let Some(column) = table.column(name) else {
        return invalid(format!("Cannot rename unknown column {name} in table {}", table.name));
    };
    if !column.role.is_key() {
        return invalid(format!("Cannot rename non PRIMARY KEY part {name}"));
    }
    let uses = |index: &crate::schema::Index| {
        let keys = index.local().map_or_default(|(keys, _)| keys);
        index.table == table.name
            && (index.column().as_deref() == Some(name) || keys.iter().any(|key| key == name))
    };
    let indexes = draft.schema.indexes(&table.keyspace).into_iter().filter(uses);
    let names: Vec<_> = indexes.map(|index| index.name).collect();
    if names.is_empty() {
        return Ok(());
    }
    invalid(format!(
        "Cannot rename column {name} because it has dependent secondary indexes ({})",
        names.join(", ")
    ))
}

fn replace_views(draft: &mut Draft, before: &[Table], after: &[Table]) {
    for (before, after) in before.iter().zip(after).filter(|(before, after)| before != after) {
        table::replace_columns(draft, before, after);
    }
}

fn retype(draft: &mut Draft, table: &Table, name: &str, kind: &CqlType) -> Result<(), CqlError> {
    if table.column(name).is_none() {
        return invalid(format!("Column {name} was not found in table {}", table.name));
    }
    let kind = types::of_column(draft, &table.keyspace, kind)?;
    let views = draft.schema.views_of(&table.keyspace, &table.name);
    for table in std::iter::once(table).chain(&views) {
        let mut after = table.clone();
        let column = after.columns.iter_mut().find(|column| column.name == name);
        if let Some(column) = column {
            check_retyped(draft, table, column, &kind)?;
            column.kind = kind.clone();
            table::rewrite_column(draft, &after, name);
        }
    }
    Ok(())
}

/// Whether the rows of an index are sorted by this column. A local index sorts by the indexed
/// column, and a global one by the partition key of the table.
fn sorts_an_index(draft: &Draft, table: &Table, column: &Column) -> bool {
    let indexes = draft.schema.indexes(&table.keyspace);
    indexes.iter().filter(|index| index.table == table.name).any(|index| {
        let is_indexed = index.column().as_ref() == Some(&column.name);
        match index.local() {
            Some(_) => is_indexed,
            None => !is_indexed && column.role == ColumnRole::PartitionKey,
        }
    })
}

/// Checks whether the given column can be changed to a new type (`kind`). Every stored value must
/// be a valid value of the new type. If the table or an index sorts by the column, the values must
/// also keep their order. `table` may be a view, in which the column can have a different role than
/// in the base table.
fn check_retyped(
    draft: &Draft,
    table: &Table,
    column: &Column,
    kind: &CqlType,
) -> Result<(), CqlError> {
    let (name, former) = (&column.name, &column.kind);
    let mut comparison = Comparison::new(draft.schema, &table.keyspace);
    let is_clustering = matches!(column.role, ColumnRole::Clustering { .. });
    if is_clustering && table.layout != Layout::Cql {
        return invalid(format!("Cannot alter clustering column {name} in a non-CQL3 table"));
    }
    let is_sorted = is_clustering || sorts_an_index(draft, table, column);
    let fits =
        if is_sorted { comparison.sorts(kind, former) } else { comparison.reads(kind, former) };
    let mixes_counters = (*kind == CqlType::Counter) != (*former == CqlType::Counter);
    if fits && !mixes_counters {
        return Ok(());
    }
    misconfigured(format!(
        "Cannot change {name} of {} from type {former} to type {kind}: types are incompatible.",
        table.name
    ))
}

#[cfg(test)]
mod tests {
    use crate::schema::ddl::tests::World;

    #[test]
    fn a_column_by_which_an_index_sorts_keeps_its_order() {
        for (index, column, kind, is_allowed) in [
            ("(k), \"V\"", "\"V\"", "blob", false),
            ("(k), \"V\"", "\"V\"", "varint", true),
            ("(k), \"V\"", "other", "blob", true),
            ("(k), \"V\"", "k", "blob", true),
            ("\"V\"", "k", "blob", false),
            ("\"V\"", "\"V\"", "blob", true),
        ] {
            let mut world = World::with(&[
                "CREATE TABLE t (k int, c int, \"V\" int, other int, PRIMARY KEY (k, c))",
                &format!("CREATE INDEX ON t ({index})"),
            ]);
            let outcome = world.run(&format!("ALTER TABLE t ALTER {column} TYPE {kind}"));
            assert_eq!(outcome.is_ok(), is_allowed, "index on {index}: {column} to {kind}");
        }
    }
}
