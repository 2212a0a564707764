//! Checks the `WHERE` clause of a materialized view. The clause must exclude rows in which a key
//! column of the view is null. It may restrict the key columns further.

use super::{Draft, invalid, types};
use crate::{
    cql::{
        ast::{CreateView, Operator, Relation, Term},
        constant,
        reply::CqlError,
    },
    schema::{Column, ColumnRole, Table},
    value::CqlType,
};

pub(super) fn check(draft: &Draft, base: &Table, create: &CreateView) -> Result<(), CqlError> {
    for relation in &create.filter {
        check_relation(base, relation)?;
    }
    let key: Vec<_> = create.partition_key.iter().chain(&create.clustering).collect();
    let partition_key = |column: &&Column| column.role == ColumnRole::PartitionKey;
    let has_one_partition_column = base.columns.iter().filter(partition_key).count() == 1;
    for column in key.iter().filter_map(|name| base.column(name)) {
        check_key_column(draft, base, column)?;
        // A partition key of one column is never null.
        let is_never_null = has_one_partition_column && partition_key(&column);
        let is_restricted =
            create.filter.iter().any(|relation| relation.columns.contains(&column.name));
        if !is_never_null && !is_restricted {
            return invalid(format!(
                "Primary key column '{}' is required to be filtered by 'IS NOT NULL'",
                column.name
            ));
        }
    }
    check_others(base, create, &key)
}

fn check_key_column(draft: &Draft, base: &Table, column: &Column) -> Result<(), CqlError> {
    let what = if types::is_multi_cell(&column.kind) {
        "MultiCell"
    } else if types::parts(draft, &base.keyspace, &column.kind).contains(&CqlType::Duration) {
        "Duration"
    } else if column.role == ColumnRole::Static {
        "Static"
    } else {
        return Ok(());
    };
    invalid(format!(
        "Cannot use {what} column '{}' in PRIMARY KEY of materialized view",
        column.name
    ))
}

/// Refuses restrictions on columns that are neither in the key of the base table nor in the key of
/// the view. The exception is `IS NOT NULL`, which is allowed on these columns but has no effect.
fn check_others(base: &Table, create: &CreateView, key: &[&String]) -> Result<(), CqlError> {
    let restricts = |relation: &&Relation| relation.operator != Operator::IsNotNull;
    let columns = create.filter.iter().filter(restricts).flat_map(|relation| &relation.columns);
    let is_other = |name: &&String| {
        base.column(name).is_some_and(|column| !column.role.is_key()) && !key.contains(name)
    };
    let others: Vec<_> = columns.filter(is_other).map(String::as_str).collect();
    if others.is_empty() {
        return Ok(());
    }
    invalid(format!(
        "Non-primary key columns cannot be restricted in the SELECT statement used for \
         materialized view {} creation (got restrictions on: {})",
        create.name.name,
        others.join(", ")
    ))
}

fn check_relation(base: &Table, relation: &Relation) -> Result<(), CqlError> {
    if relation.terms.iter().any(has_marker) {
        return invalid("Cannot use query parameters in CREATE MATERIALIZED VIEW statements");
    }
    let mut columns = Vec::new();
    for name in &relation.columns {
        match base.column(name) {
            Some(column) => columns.push(column),
            None => return invalid(format!("Undefined column name {name}")),
        }
    }
    if relation.operator == Operator::NotEqual {
        return invalid(format!("Unsupported \"!=\" relation on {}", relation.columns.join(", ")));
    }
    if relation.of_token {
        let key = base.columns.iter().filter(|column| column.role == ColumnRole::PartitionKey);
        return if key.eq(columns) {
            Ok(())
        } else {
            invalid("The token() function must contain all partition key components, in order")
        };
    }
    match columns.as_slice() {
        [column] if base.layout.is_dense() && !column.role.is_key() => invalid(format!(
            "Cannot restrict column {} of a COMPACT STORAGE table: it is not in the primary key",
            column.name
        )),
        [column] => check_values(column, relation),
        columns
            if columns
                .iter()
                .all(|column| matches!(column.role, ColumnRole::Clustering { .. })) =>
        {
            Ok(())
        }
        _ => invalid("Multi-column relations can only be applied to clustering columns"),
    }
}

fn has_marker(term: &Term) -> bool {
    match term {
        Term::Bind(_) => true,
        Term::Spread(inner) => has_marker(inner),
        Term::List(terms) | Term::Set(terms) | Term::Tuple(terms) | Term::Call(_, terms) => {
            terms.iter().any(has_marker)
        }
        Term::Map(pairs) => pairs.iter().any(|(key, value)| has_marker(key) || has_marker(value)),
        _ => false,
    }
}

fn check_values(column: &Column, relation: &Relation) -> Result<(), CqlError> {
    let name = &column.name;
    let is_element =
        matches!(relation.terms.as_slice(), [Term::Call(call, _)] if call == "element");
    if is_element && !matches!(column.kind.without_frozen(), CqlType::Map(..) | CqlType::List(_)) {
        return invalid(format!("Column {name} cannot be subscripted: not a map or list"));
    }
    let is_about_part =
        is_element || matches!(relation.operator, Operator::Contains | Operator::ContainsKey);
    if types::is_collection(&column.kind) && !is_about_part {
        return invalid(format!("Cannot restrict column {name} as a whole: it is not frozen"));
    }
    let kind = match (relation.operator, column.kind.without_frozen()) {
        (
            Operator::Contains,
            CqlType::List(inner) | CqlType::Set(inner) | CqlType::Map(_, inner),
        )
        | (Operator::ContainsKey, CqlType::Map(inner, _)) => inner,
        (Operator::Contains | Operator::ContainsKey, kind) => {
            return invalid(format!("Cannot use CONTAINS on column {name} with type {kind}"));
        }
        (Operator::Like, kind) if !matches!(kind, CqlType::Text | CqlType::Ascii) => {
            return invalid(format!("LIKE is allowed only on string types, which {name} is not"));
        }
        (_, kind) => kind,
    };
    match relation.terms.iter().find(|term| !constant::is_assignable(term, kind)) {
        Some(term) => invalid(format!(
            "Invalid {} for \"{name}\" of type {kind}",
            constant::description(term)
        )),
        None => Ok(()),
    }
}
