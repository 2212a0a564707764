//! Queries that read the schema or its history. Their cost grows with the data, so the node's state
//! machine does not run them. Instead, it replies with a [`SchemaRead`], which any thread can run.

use super::{
    ClusterDescription, KEYSPACES, Part, describe, find_table, history_rows, schema_table_rows,
    table_data,
};
use crate::{
    cql::{
        ast::{Describe, Name, Select},
        function::Moment,
        reply::{ClientReply, CqlError, ResultSet},
        select,
    },
    group0::History,
    schema::{Schema, SchemaTable, Table},
    value::CqlType,
};

/// A statement that reads the schema or its history, with a snapshot of the schema at the time of
/// the request. The snapshot shares its memory with the node's schema.
#[derive(Clone, Debug)]
pub struct SchemaRead {
    /// The schema.
    pub schema: Schema,
    /// The keyspace that the session uses.
    pub keyspace: Option<String>,
    /// The statement.
    pub query: SchemaQuery,
}

/// A statement that reads the schema or its history.
#[derive(Clone, Debug)]
pub enum SchemaQuery {
    /// `SELECT` from `system_schema` or from a table of a user, which is always empty.
    Select {
        /// The statement.
        select: Box<Select>,
        /// For functions such as `now()`.
        moment: Moment,
    },
    /// `SELECT` from `system.group0_history`.
    History {
        /// The statement.
        select: Box<Select>,
        /// For functions such as `now()`.
        moment: Moment,
        /// The history at the time of the request.
        history: History,
    },
    /// `DESCRIBE`
    Describe {
        /// The statement.
        statement: Describe,
        /// For `DESCRIBE CLUSTER`.
        cluster: ClusterDescription,
    },
}

impl SchemaRead {
    /// The encoded size in bytes of the rows from which the answer is built. In memory, the
    /// answer takes several times this size.
    pub fn size(&self) -> usize {
        let rows = self.schema.rows();
        let select = match &self.query {
            SchemaQuery::Select { select, .. } => select,
            SchemaQuery::History { select, history, .. } => {
                return history_rows::size(history, select);
            }
            SchemaQuery::Describe { .. } => {
                return rows.cells.values().map(|cells| cells.bytes().len()).sum();
            }
        };
        match resolve(&self.schema, &select.from, self.keyspace.as_deref()) {
            Ok(table) if table.keyspace == "system_schema" => {
                Part::of(&table, select).size(&self.schema, &table.name)
            }
            _ => 0,
        }
    }

    /// Runs the statement.
    pub fn run(self) -> ClientReply {
        let keyspace = self.keyspace.as_deref();
        let result = match self.query {
            SchemaQuery::Select { select, moment } => {
                answer(&self.schema, &select, keyspace, moment)
            }
            SchemaQuery::History { select, moment, history } => {
                resolve(&self.schema, &select.from, keyspace).and_then(|table| {
                    let data = table_data(table, history_rows::of(&history, &select));
                    select::select_owned(data, &select, moment)
                })
            }
            SchemaQuery::Describe { statement, cluster } => {
                describe(&self.schema, &statement, keyspace, &cluster)
            }
        };
        result.map_or_else(ClientReply::Error, ClientReply::Rows)
    }
}

fn answer(
    schema: &Schema,
    select: &Select,
    session: Option<&str>,
    moment: Moment,
) -> Result<ResultSet, CqlError> {
    let table = resolve(schema, &select.from, session)?;
    let rows = if table.keyspace == "system_schema" {
        schema_table_rows(schema, &table.name, &Part::of(&table, select))
    } else {
        Vec::new()
    };
    let mut data = table_data(table, rows);
    if KEYSPACES.contains(&data.keyspace.as_str()) {
        return select::select_owned(data, select, moment);
    }
    if data.columns.iter().any(|(_, kind, _)| matches!(kind.without_frozen(), CqlType::UserType(_)))
    {
        let names = schema.names(SchemaTable::Types, &data.keyspace).into_iter();
        let fields = |name: String| schema.user_type(&data.keyspace, &name).map(|all| (name, all));
        data.user_types = names.filter_map(fields).collect();
    }
    // The tables of users are empty, so the values of the filter do not matter.
    select::check_filter_names(&data, select)?;
    select::select_owned(data, &Select { filter: Vec::new(), ..select.clone() }, moment)
}

/// Finds the table that a statement names. `session` is the keyspace that the session uses.
pub fn resolve(schema: &Schema, name: &Name, session: Option<&str>) -> Result<Table, CqlError> {
    let unnamed = || {
        CqlError::Invalid(
            "No keyspace has been specified. USE a keyspace, or explicitly specify \
             keyspace.tablename"
                .into(),
        )
    };
    let keyspace = name.keyspace.as_deref().or(session).ok_or_else(unnamed)?;
    let unknown = || CqlError::Invalid(format!("unconfigured table {}", name.name));
    find_table(schema, keyspace, &name.name).ok_or_else(unknown)
}
