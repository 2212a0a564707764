//! Clients that read the schema.

use crate::{Why, cql::Session, load::Client};
use std::{net::SocketAddr, time::Duration};
use tokio::time::timeout;

/// The time limit for a driver to connect. People give up earlier.
const CONNECT_MAX: Duration = Duration::from_mins(1);
/// The rows in each page, which is the default of the Python driver for the schema.
const PAGE_ROWS: i32 = 1000;
/// The queries that a driver sends after it has connected: first for the nodes, then for the whole
/// schema.
const NODES: [&str; 2] =
    ["SELECT * FROM system.local WHERE key = 'local'", "SELECT * FROM system.peers"];
const SCHEMA: [&str; 8] = [
    "SELECT * FROM system_schema.keyspaces",
    "SELECT * FROM system_schema.tables",
    "SELECT * FROM system_schema.columns",
    "SELECT * FROM system_schema.types",
    "SELECT * FROM system_schema.functions",
    "SELECT * FROM system_schema.aggregates",
    "SELECT * FROM system_schema.indexes",
    "SELECT * FROM system_schema.views",
];

/// Simulates the start of an application: each run opens a new connection and reads the schema as
/// the Python driver does.
pub struct Connecting(pub SocketAddr);

impl Client for Connecting {
    async fn act(&mut self) -> Result<(), Why> {
        let connected = timeout(CONNECT_MAX, async {
            let mut session = Session::open(self.0).await?;
            session.read_pages(&NODES, PAGE_ROWS).await?;
            session.read_pages(&SCHEMA, PAGE_ROWS).await
        });
        let late = |_| format!("not connected within {} s", CONNECT_MAX.as_secs());
        connected.await.map_err(late)?
    }
}

/// A client that reads the columns of all tables without pages.
pub struct Columns(pub Session);

impl Client for Columns {
    async fn act(&mut self) -> Result<(), Why> {
        self.0.run("SELECT * FROM system_schema.columns").await
    }
}
