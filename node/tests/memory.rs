//! Tests a node that holds the maximum number of tables. Its memory use must stay within the limit
//! set by the Helm chart `group0-cluster`.

use group0_core::{
    schema::{RowKey, Rows, Schema},
    store::{Persist, Table},
};
use group0_node::{cql::client::CqlClient, disk::Disk};
use group0_testkit::running::{self, eventually};
use std::{fs, net::SocketAddr, path::Path};
use tokio::process::Child;

const TABLES: usize = 10_000;
/// The memory limit of the container, in KiB.
const MEMORY: u64 = 512 << 10;
const ADDRESS: &str = "127.26.1.1";

fn start(workdir: &Path) -> Child {
    running::node(&[env!("CARGO_BIN_EXE_group0-node")], ADDRESS, workdir)
        .spawn()
        .expect("it starts")
}

/// The most memory that a process has had so far, in KiB.
fn peak(process: &Child) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id()?)).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.trim().strip_suffix(" kB")?.parse().ok()
}

async fn client() -> CqlClient {
    let address = SocketAddr::new(ADDRESS.parse().expect("an address"), 9042);
    eventually(async || CqlClient::connect(address).await).await
}

/// Adds copies of the table `t0`, with other names.
fn with_copies(rows: &Rows) -> Rows {
    let mut all = rows.clone();
    for number in 1..TABLES {
        let of_table = rows.cells.iter().filter(|(key, _)| key.part(1) == "t0");
        all.cells.extend(of_table.map(|(key, cells)| {
            let mut parts = key.parts.to_vec();
            parts[1] = format!("t{number}");
            (RowKey { table: key.table, parts: parts.into() }, cells.clone())
        }));
    }
    all
}

/// Writes a schema of [`TABLES`] tables to the store of a node that has one table.
fn fill(workdir: &Path) {
    let disk = Disk::open(workdir).expect("the node has stopped");
    let image = disk.load().expect("it is whole");
    let stored = image.iter().filter(|(table, ..)| *table == Table::Schema);
    let stored = stored.map(|(_, key, value)| (key.as_slice(), value.as_slice()));
    let mut schema = Schema::load(stored).expect("a schema");
    let merged = schema.merge(&with_copies(schema.clone().rows()));
    let persist = Persist { writes: schema.writes(&merged), ..Persist::default() };
    disk.commit(&persist).expect("there is space");
}

#[tokio::test]
async fn ten_thousand_tables_fit_into_the_memory_of_the_chart() {
    let workdir = tempfile::tempdir().expect("a directory");
    let mut node = start(workdir.path());
    let mut one = client().await;
    for statement in [
        "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
        "CREATE TABLE ks.t0 (a int, b text, c text, d int, e map<text, text>, f timestamp, g uuid, \
         h list<int>, PRIMARY KEY (a, b))",
    ] {
        one.query(statement).await.expect(statement);
    }
    node.kill().await.expect("it runs");
    fill(workdir.path());

    let node = start(workdir.path());
    let read = async || {
        let answer = client().await.query("SELECT * FROM system_schema.columns").await;
        answer.expect("the node lives").into_rows().rows.len()
    };
    let (one, another) = tokio::join!(read(), read());
    assert!(one >= 8 * TABLES && one == another, "{one} and {another} rows");
    let peak = peak(&node).expect("it runs");
    assert!(peak < MEMORY, "{peak} KiB");
}
