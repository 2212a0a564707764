//! Reads the tables of this node for REST routes, through the same requests as CQL clients.

use super::{Failed, STATUS_TIMEOUT, Sources, login::LoggedIn};
use group0_core::{
    cql::{parse::parse, reply::ClientReply},
    io::ClientRequest,
    value::Value,
};
use std::net::IpAddr;

/// Where a node is.
pub(super) struct Location {
    pub address: IpAddr,
    pub data_center: String,
    pub rack: String,
}

fn texts<const N: usize>(row: Vec<Option<Value>>) -> Option<[String; N]> {
    let text = |value: Option<Value>| match value {
        Some(Value::Text(text)) => Some(text),
        Some(Value::Inet(address)) => Some(address.to_string()),
        _ => None,
    };
    let texts: Option<Vec<_>> = row.into_iter().map(text).collect();
    texts?.try_into().ok()
}

impl Sources {
    /// Runs a `SELECT` or `DESCRIBE` and returns its rows. All columns must contain strings or
    /// addresses. Skips rows that contain a null.
    async fn rows<const N: usize>(&self, text: &str) -> Result<Vec<[String; N]>, Failed> {
        let port = self.port.get().ok_or_else(Failed::not_found)?;
        let statement = parse(text).map_err(|error| Failed::unavailable(&error))?;
        let request = ClientRequest { statement, text: text.to_owned(), keyspace: None };
        let answer = tokio::time::timeout(STATUS_TIMEOUT, port.client(request)).await;
        match answer.map_err(|error| Failed::unavailable(&error))? {
            Ok(ClientReply::Rows(set)) => Ok(set.rows.into_iter().filter_map(texts).collect()),
            Ok(_) => Err(Failed::unavailable("the node cannot read its system tables")),
            Err(error) => Err(Failed::unavailable(&error)),
        }
    }

    /// Where each node of the cluster is. This node comes first.
    pub(super) async fn locations(&self) -> Result<Vec<Location>, Failed> {
        let mut rows =
            self.rows("SELECT broadcast_address, data_center, rack FROM system.local").await?;
        rows.extend(self.rows("SELECT peer, data_center, rack FROM system.peers").await?);
        let location = |[address, data_center, rack]: [String; 3]| {
            Some(Location { address: address.parse().ok()?, data_center, rack })
        };
        Ok(rows.into_iter().filter_map(location).collect())
    }

    /// The names of all keyspaces.
    pub(super) async fn keyspaces(&self, _: LoggedIn) -> Result<Vec<String>, Failed> {
        let rows = self.rows("SELECT keyspace_name FROM system_schema.keyspaces").await?;
        Ok(rows.into_iter().map(|[name]: [String; 1]| name).collect())
    }

    /// The keyspace and the name of each table.
    pub(super) async fn tables(&self, _: LoggedIn) -> Result<Vec<(String, String)>, Failed> {
        let rows = self.rows("SELECT keyspace_name, table_name FROM system_schema.tables").await?;
        Ok(rows.into_iter().map(|[keyspace, table]: [String; 2]| (keyspace, table)).collect())
    }

    /// The class of the snitch.
    pub(super) async fn snitch(&self) -> Result<String, Failed> {
        let rows = self.rows("DESCRIBE CLUSTER").await?;
        let found = rows.into_iter().next().map(|[_, _, snitch]: [String; 3]| snitch);
        found.ok_or_else(|| Failed::unavailable("the node does not know its snitch"))
    }
}
