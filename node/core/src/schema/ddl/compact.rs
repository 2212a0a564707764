//! Tables `WITH COMPACT STORAGE`. This storage format is older than CQL, and `system_schema` may
//! list extra columns for such tables.

use super::{invalid, types};
use crate::{
    cql::reply::CqlError,
    schema::{Column, ColumnRole, EMPTY_TYPE, Layout, Table},
    value::CqlType,
};

/// The layout of a new table `WITH COMPACT STORAGE`. Fails if such a table cannot have these
/// columns.
pub(super) fn layout(columns: &[Column]) -> Result<Layout, CqlError> {
    let of_role = |wanted: fn(ColumnRole) -> bool| {
        columns.iter().filter(|column| wanted(column.role)).collect::<Vec<_>>()
    };
    let clustering = of_role(|role| matches!(role, ColumnRole::Clustering { .. })).len();
    let values = of_role(|role| role == ColumnRole::Regular);
    if columns.iter().any(|column| column.role == ColumnRole::Static) {
        return invalid("Static columns are not supported in COMPACT STORAGE tables");
    }
    if columns.iter().any(|column| types::is_multi_cell(&column.kind)) {
        return invalid("Non-frozen collections and UDTs are not supported with COMPACT STORAGE");
    }
    match (clustering, values.len()) {
        (0, 0) => invalid("No definition found that is not part of the PRIMARY KEY"),
        (0, _) => Ok(Layout::Static),
        (_, 2..) => {
            let names: Vec<_> = values.iter().map(|column| column.name.as_str()).collect();
            invalid(format!(
                "COMPACT STORAGE with composite PRIMARY KEY allows no more than one column not \
                 part of the PRIMARY KEY (got: {})",
                names.join(", ")
            ))
        }
        (1, _) => Ok(Layout::Dense),
        _ => Ok(Layout::DenseCompound),
    }
}

/// The table's columns as listed in `system_schema.columns`. With compact storage, they include
/// columns that CQL does not show.
pub(super) fn stored(table: &Table) -> Vec<Column> {
    let mut columns = table.columns.clone();
    let is_taken = |name: &str| table.column(name).is_some();
    let value = |kind: CqlType| Column {
        name: free_name("value", 0, is_taken),
        kind,
        role: ColumnRole::Regular,
        position: -1,
    };
    if table.layout == Layout::Static {
        for column in columns.iter_mut().filter(|column| column.role == ColumnRole::Regular) {
            column.role = ColumnRole::Static;
        }
        columns.push(Column {
            name: free_name("column", 1, is_taken),
            kind: CqlType::Text,
            role: ColumnRole::Clustering { descending: false },
            position: 0,
        });
        columns.push(value(if table.is_counter() { CqlType::Counter } else { CqlType::Blob }));
    } else if table.layout.is_dense() && columns.iter().all(|column| column.role.is_key()) {
        columns.push(value(CqlType::UserType(EMPTY_TYPE.to_owned())));
    }
    columns
}

/// Returns the first name that is not taken. Each candidate is the base name with a numeric suffix,
/// which counts up from `first`. The suffix 0 is omitted.
fn free_name(base: &str, first: usize, is_taken: impl Fn(&str) -> bool) -> String {
    (first..usize::MAX)
        .map(|number| if number == 0 { base.to_owned() } else { format!("{base}{number}") })
        .find(|name| !is_taken(name))
        .unwrap_or_default()
}
