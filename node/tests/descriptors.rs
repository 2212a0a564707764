//! Runs a real node with a low limit on open files, and connects more clients than the limit
//! allows. The excess clients must get an error that explains the refusal, and existing connections
//! must keep working.
//!
//! The tests need `prlimit`.

use group0_core::cql::frame::{Header, Request, Response, read_response};
use group0_node::cql::client::CqlClient;
use group0_testkit::{
    http,
    running::{self, WAIT_MAX, eventually, until},
};
use std::{
    fs::{self, File},
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    process::Child,
    time::{sleep, timeout},
};

struct Node {
    address: Ipv4Addr,
    process: Child,
    folder: TempDir,
}

impl Node {
    /// Starts a node with these soft and hard limits of open files.
    async fn start(address: Ipv4Addr, soft: u32, hard: u32) -> Self {
        let folder = tempfile::tempdir().expect("a directory");
        let log = File::create(folder.path().join("log")).expect("a file");
        let line =
            ["prlimit", &format!("--nofile={soft}:{hard}"), env!("CARGO_BIN_EXE_group0-node")];
        let process = running::node(&line, address, folder.path())
            .stderr(log)
            .spawn()
            .expect("prlimit is installed");
        let node = Self { address, process, folder };
        node.serves().await;
        node
    }

    fn at(&self, port: u16) -> SocketAddr {
        SocketAddr::from((self.address, port))
    }

    /// Waits until the node answers a CQL query.
    async fn serves(&self) {
        let mut client = eventually(async || CqlClient::connect(self.at(9042)).await).await;
        client.query("SELECT key FROM system.local").await.expect("an answer");
    }

    async fn connect(&self, port: u16, times: usize) -> Vec<TcpStream> {
        let mut connections = Vec::new();
        for _ in 0..times {
            connections.push(
                TcpStream::connect(self.at(port)).await.expect("the operating system takes it"),
            );
        }
        connections
    }

    async fn metrics(&self) -> String {
        timeout(WAIT_MAX, http::ask("GET", self.at(9180), "/metrics"))
            .await
            .expect("in time")
            .expect("it answers")
    }

    /// The CPU time that the process has used so far, in clock ticks of 10 ms.
    fn ticks(&self) -> u64 {
        let path = format!("/proc/{}/stat", self.process.id().expect("it runs"));
        let stat = fs::read_to_string(path).expect("it runs");
        let (_, fields) = stat.rsplit_once(')').expect("after its name");
        fields
            .split_whitespace()
            .skip(11)
            .take(2)
            .map(|ticks| ticks.parse::<u64>().expect("a number"))
            .sum()
    }

    fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).expect("a log")
    }
}

#[tokio::test]
async fn clients_get_half_of_what_the_hard_limit_allows() {
    let node = Node::start(Ipv4Addr::new(127, 28, 0, 1), 64, 200).await;
    let _clients = node.connect(9042, 150).await;
    until("half of 200", async || node.metrics().await.contains("group0_cql_connections 100\n"))
        .await;
}

#[tokio::test]
async fn a_client_too_many_is_told_in_its_version_and_the_log_has_one_line() {
    let node = Node::start(Ipv4Addr::new(127, 28, 0, 3), 200, 200).await;
    let mut clients = Vec::new();
    while clients.len() < 100 {
        clients.extend(CqlClient::connect(node.at(9042)).await);
    }
    for version in [3, 4] {
        let mut socket = TcpStream::connect(node.at(9042)).await.expect("it listens");
        let mut options = Request::Options.write(7);
        options[0] = version;
        socket.write_all(&options).await.expect("written");
        let mut answer = Vec::new();
        timeout(WAIT_MAX, socket.read_to_end(&mut answer)).await.expect("closed").expect("read");
        let header = Header::read(&answer).expect("a frame");
        assert_eq!((header.version, header.stream), (version, 7));
        let response = read_response(&header, &answer[9..]).expect("a response");
        let Response::Error(error) = response else { unreachable!("{response:?}") };
        assert_eq!(error.code(), 0x1001);
        assert!(error.message().contains("has 100 connections"), "{error:?}");
    }
    assert_eq!(node.log().matches("connections of CQL clients were refused").count(), 1);
    clients[0].query("SELECT key FROM system.local").await.expect("it goes on");
}

#[tokio::test]
async fn clients_that_do_not_start_give_their_places_to_others() {
    let node = Node::start(Ipv4Addr::new(127, 28, 0, 4), 200, 200).await;
    let mut unfinished = node.connect(9042, 100).await;
    for socket in &mut unfinished {
        socket.write_all(&[4]).await.expect("written");
    }
    sleep(Duration::from_millis(1_500)).await;
    let mut clients = Vec::new();
    for _ in 0..50 {
        let connected = timeout(Duration::from_secs(2), CqlClient::connect(node.at(9042))).await;
        clients.push(connected.expect("at once").expect("it gets a place"));
    }
}

#[tokio::test]
async fn a_node_without_descriptors_says_so_waits_and_recovers() {
    let node = Node::start(Ipv4Addr::new(127, 28, 0, 2), 64, 64).await;
    let peers = node.connect(7000, 100).await;
    until("it says so", async || node.log().contains("accepting a connection failed")).await;
    let before = node.ticks();
    sleep(Duration::from_secs(1)).await;
    let computed = node.ticks() - before;
    assert!(computed < 25, "{computed} hundredths of a second of computing, over nothing");
    drop(peers);
    node.serves().await;
}
