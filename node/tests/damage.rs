//! Flips bits in the database of a real node, after a crash and after a clean shutdown. At its next
//! start, a node must either report the damage or load exactly the last durable state. It must
//! never load an older state.

use group0_core::store::Image;
use group0_node::{
    config::{Config, Layers},
    cql::client::CqlClient,
    disk::{Disk, DiskError, FILE},
};
use std::{fs, net::SocketAddr, path::Path};
use tempfile::TempDir;

/// The header of the database and both of its commit slots.
const HEADER: usize = 320;
/// The number of bytes to damage in the rest of the file.
const PLACES: usize = 400;

/// A folder in memory if possible. The test writes thousands of copies and does not need a disk.
fn folder() -> TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).expect("a directory")
}

fn config(address: &str, workdir: &Path) -> Config {
    let text = format!(
        "{{listen_address: {address}, storage_port: 0, admin_port: 0, api_port: 0, \
         prometheus_port: 0, workdir: '{}'}}",
        workdir.display()
    );
    Layers::parse(&text).and_then(Config::read).expect("a good configuration")
}

fn copy(from: &Path, to: &Path) {
    for entry in fs::read_dir(from).expect("a directory").map(|entry| entry.expect("a file")) {
        fs::copy(entry.path(), to.join(entry.file_name())).expect("copied");
    }
}

fn copied(from: &TempDir) -> TempDir {
    let to = folder();
    copy(from.path(), to.path());
    to
}

/// Returns two copies of the work directory of a node that changed its schema. One copy was taken
/// while the node was running, as after a crash, and the other one after a clean shutdown.
async fn databases(address: &str) -> [TempDir; 2] {
    let stopped = folder();
    let running = group0_node::run(config(address, stopped.path())).await.expect("it starts");
    let cql = SocketAddr::new(address.parse().expect("an address"), 9042);
    let mut client = loop {
        match CqlClient::connect(cql).await {
            Ok(client) => break client,
            Err(_) => tokio::task::yield_now().await,
        }
    };
    let keyspace = "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', \
                    'replication_factor': 1}";
    client.query(keyspace).await.expect("changed");
    for number in 0..20 {
        client
            .query(&format!("CREATE TABLE ks.t{number} (a int PRIMARY KEY, b text)"))
            .await
            .expect("changed");
    }
    let crashed = copied(&stopped);
    running.stop().await;
    [crashed, stopped]
}

fn load(workdir: &Path) -> Result<Image, DiskError> {
    Disk::open(workdir).and_then(|disk| disk.load())
}

/// The bits to flip, as byte and mask: one in each byte of the header, and one in bytes spread over
/// the rest.
fn places(length: usize) -> impl Iterator<Item = (usize, u8)> {
    let rest = (HEADER..length).step_by((length - HEADER) / PLACES);
    (0..HEADER).chain(rest).map(|place| (place, 1 << (place % 8)))
}

/// Flips one bit in a copy of the database, and returns true if the first start reports damage.
///
/// In that case, also tries a second start, as a supervisor would in production. Panics if either
/// start loads anything other than the last durable state.
fn is_noticed(whole: &TempDir, image: &Image, place: usize, bit: u8) -> bool {
    let workdir = copied(whole);
    let path = workdir.path().join(FILE);
    let mut bytes = fs::read(&path).expect("the database");
    bytes[place] ^= bit;
    fs::write(&path, bytes).expect("written");
    for start in 0..2 {
        match load(workdir.path()) {
            Ok(loaded) => {
                assert!(
                    loaded == *image,
                    "bit {bit} of byte {place}, start {start}: another state was loaded"
                );
                return start > 0;
            }
            Err(error @ (DiskError::Corrupt { .. } | DiskError::Format { .. })) => {
                assert!(error.to_string().contains(&path.display().to_string()), "{error}");
            }
            Err(error) => unreachable!("bit {bit} of byte {place}, start {start}: {error}"),
        }
    }
    true
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flipped_bit_is_noticed_or_changes_nothing() {
    for whole in databases("127.24.0.1").await {
        let undamaged = copied(&whole);
        let image = load(undamaged.path()).expect("undamaged");
        let length = fs::metadata(whole.path().join(FILE)).expect("the database").len();
        let places: Vec<_> = places(usize::try_from(length).expect("a small file")).collect();
        let noticed =
            places.iter().filter(|(place, bit)| is_noticed(&whole, &image, *place, *bit)).count();
        println!("{noticed} of {} flipped bits were noticed", places.len());
        assert!(noticed > 0 && noticed < places.len());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_says_which_database_is_damaged_and_what_to_do() {
    let [crashed, _] = databases("127.24.0.2").await;
    let path = crashed.path().join(FILE);
    let mut bytes = fs::read(&path).expect("the database");
    // Damage every page, so that the last transaction is hit wherever it is.
    bytes.iter_mut().skip(4096).step_by(512).for_each(|byte| *byte ^= 1);
    fs::write(&path, bytes).expect("written");
    for _ in 0..2 {
        let error = group0_node::run(config("127.24.0.2", crashed.path()))
            .await
            .expect_err("it does not start")
            .to_string();
        assert!(
            error.contains(&path.display().to_string()) && error.contains("is corrupt"),
            "{error}"
        );
        assert!(error.contains("replace this node by a new one"), "{error}");
    }
}
