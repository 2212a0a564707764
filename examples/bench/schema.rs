//! Clients that change the schema.

use crate::{Why, cql::Session, load::Client};
use group0_core::{
    cql::parse::parse,
    ids::Micros,
    schema::{
        Schema,
        ddl::{self, DdlContext},
    },
    store::Write,
};
use std::net::SocketAddr;
use uuid::Uuid;

/// The keyspace of all tables.
const KEYSPACE: &str = "bench";
/// The columns of each table.
const COLUMNS: &str = "k int, c text, v1 text, v2 int, v3 map<text, text>, v4 timestamp, v5 uuid, \
                       v6 list<int>, PRIMARY KEY (k, c)";

/// The key and the value of a row, as a node stores them.
pub type Row = (Vec<u8>, Vec<u8>);

/// Makes a client's statement from the number of the client and the number of its change.
pub type Statement = fn(usize, usize) -> String;

/// A client that changes the schema. No two clients change the same table.
pub struct Changing {
    session: Session,
    client: usize,
    changes: usize,
    statement: Statement,
}

impl Changing {
    /// Connects `count` clients, which take the nodes in turn.
    pub async fn clients(
        nodes: &[SocketAddr],
        count: usize,
        statement: Statement,
    ) -> Result<Vec<Self>, Why> {
        let mut clients = Vec::new();
        for (client, node) in nodes.iter().cycle().take(count).enumerate() {
            let session = Session::open(*node).await?;
            clients.push(Self { session, client, changes: 0, statement });
        }
        Ok(clients)
    }
}

impl Client for Changing {
    async fn act(&mut self) -> Result<(), Why> {
        self.changes += 1;
        self.session.run(&(self.statement)(self.client, self.changes)).await
    }
}

/// Changes the comment of the client's table, so that the schema does not grow.
pub fn alter(client: usize, change: usize) -> String {
    format!("ALTER TABLE {KEYSPACE}.t{client} WITH comment = '{change}'")
}

/// Creates another table.
pub fn create(client: usize, change: usize) -> String {
    format!("CREATE TABLE {KEYSPACE}.c{client}_{change} ({COLUMNS})")
}

/// The rows that a node stores for one [`create`].
pub fn created_rows() -> Result<Vec<Row>, Why> {
    let (mut schema, mut writes) = (Schema::default(), Vec::new());
    let (id, at) = (Uuid::max(), Micros(1 << 50));
    let context =
        DdlContext { keyspace: None, at, table_id: id, version: Some(id), data_centers: &[] };
    for text in [create_keyspace(), create(10, 10)] {
        let statement = parse(&text).map_err(|error| error.to_string())?;
        let change = ddl::prepare(&schema, &statement, &context).map_err(|why| why.to_string())?;
        let merged = schema.merge(&change.ok_or("the statement changes nothing")?.rows);
        writes = schema.writes(&merged);
    }
    let rows = writes.into_iter().filter_map(|write| match write {
        Write::Put(_, key, value) => Some((key, value)),
        Write::Delete(..) | Write::DeleteRange(..) => None,
    });
    Ok(rows.collect())
}

fn create_keyspace() -> String {
    let replication = "{'class': 'SimpleStrategy', 'replication_factor': 3}";
    format!("CREATE KEYSPACE {KEYSPACE} WITH replication = {replication}")
}

/// Creates a table with one change, and drops it with the next.
pub fn create_or_drop(client: usize, change: usize) -> String {
    if change % 2 == 1 {
        create(client, change)
    } else {
        format!("DROP TABLE {KEYSPACE}.c{client}_{}", change - 1)
    }
}

/// Creates the keyspace, and a table for each of `clients` that use [`alter`].
pub async fn prepare(nodes: &[SocketAddr], clients: usize) -> Result<(), Why> {
    let mut session = Session::open(*nodes.first().ok_or("there is no node")?).await?;
    session.run(&create_keyspace()).await?;
    for client in 0..clients {
        session.run(&format!("CREATE TABLE {KEYSPACE}.t{client} ({COLUMNS})")).await?;
    }
    Ok(())
}
