//! Clients that change the schema.

use crate::{Why, cql::Session, load::Client};
use std::net::SocketAddr;

/// The keyspace of all tables.
const KEYSPACE: &str = "bench";
/// The columns of each table.
const COLUMNS: &str = "k int, c text, v1 text, v2 int, v3 map<text, text>, v4 timestamp, v5 uuid, \
                       v6 list<int>, PRIMARY KEY (k, c)";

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
    let replication = "{'class': 'SimpleStrategy', 'replication_factor': 3}";
    session.run(&format!("CREATE KEYSPACE {KEYSPACE} WITH replication = {replication}")).await?;
    for client in 0..clients {
        session.run(&format!("CREATE TABLE {KEYSPACE}.t{client} ({COLUMNS})")).await?;
    }
    Ok(())
}
