//! Defines the system keyspaces, and builds the rows of `system_schema`. These rows describe both
//! user keyspaces and system keyspaces.
//!
//! [`catalog`] defines the tables, [`schema_rows`] builds the rows, and [`read`] answers statements
//! from them. `history_rows` builds the rows of `system.group0_history`. The other tables of the
//! keyspace `system` show the state of the node, so each component of the node builds its own rows.

use crate::{
    cql::select::{self, TableData},
    schema::{ColumnRole, Table},
    value::Value,
};

pub mod catalog;
mod describe;
mod history_rows;
pub mod read;
pub mod schema_rows;

pub use catalog::{KEYSPACES, find_table, system_schema};
pub use describe::{ClusterDescription, describe};
pub use read::{SchemaQuery, SchemaRead};
pub use schema_rows::{Part, schema_table_rows};

/// Returns a table with its rows, in the form that [`select::select`] takes. A user's table has no
/// rows.
pub fn table_data(table: Table, rows: Vec<Vec<Option<Value>>>) -> TableData {
    let role = |role| match role {
        ColumnRole::PartitionKey => select::ColumnRole::PartitionKey,
        ColumnRole::Clustering { descending } => select::ColumnRole::Clustering { descending },
        ColumnRole::Static => select::ColumnRole::Static,
        ColumnRole::Regular => select::ColumnRole::Regular,
    };
    let columns = table
        .columns
        .into_iter()
        .map(|column| (column.name, column.kind, role(column.role)))
        .collect();
    TableData { keyspace: table.keyspace, table: table.name, columns, rows, ..TableData::default() }
}
