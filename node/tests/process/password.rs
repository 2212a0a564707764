//! Tests a node that asks for a password: its start, its REST API, and a change of the password.
#![expect(clippy::unwrap_used, reason = "a panic reports the failure of a test")]

use super::{PROGRAM, says};
use group0_node::cql::client::{ClientError, CqlClient};
use group0_testkit::{
    http,
    running::{self, eventually, until},
};
use std::{fs, net::SocketAddr, process::Stdio};
use tempfile::TempDir;
use tokio::process::{Child, Command};

const PASSWORD: &str = "first-LEAK";

/// A node on one address, with the folders of its store and its credentials.
struct Node {
    address: &'static str,
    directory: TempDir,
}

impl Node {
    fn new(address: &'static str) -> Self {
        let node = Self { address, directory: tempfile::tempdir().unwrap() };
        node.write("username", "ann");
        node.write("password", PASSWORD);
        node
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.directory.path().join(file), text).unwrap();
    }

    fn at(&self, port: u16) -> SocketAddr {
        SocketAddr::new(self.address.parse().unwrap(), port)
    }

    fn command(&self) -> Command {
        let mut command =
            running::node(&[PROGRAM], self.address, &self.directory.path().join("data"));
        command.env("GROUP0_AUTHENTICATOR", "PasswordAuthenticator");
        command.env("GROUP0_CREDENTIALS_DIRECTORY", self.directory.path());
        command
    }

    async fn start(&self) -> Child {
        let log = fs::File::create(self.directory.path().join("log")).unwrap();
        let process = self.command().env("GROUP0_LOG", "trace").stderr(log).spawn().unwrap();
        until("the node is ready", async || http::is_ready(self.at(10_000)).await).await;
        process
    }

    fn log(&self) -> String {
        fs::read_to_string(self.directory.path().join("log")).unwrap()
    }

    async fn log_in(&self, password: &str) -> Result<CqlClient, ClientError> {
        let mut client = CqlClient::connect(self.at(9042)).await?;
        client.log_in("ann", password).await?;
        Ok(client)
    }

    async fn refuses(&self, password: &str) -> bool {
        self.log_in(password).await.is_err_and(|error| error.code() == Some(0x0100))
    }

    /// Returns the status code and the body of a REST request.
    async fn rest(&self, method: &str, port: u16, path: &str, password: &str) -> (u16, String) {
        let credentials = (!password.is_empty()).then_some(("ann", password));
        http::call_as(credentials, method, self.at(port), path).await.unwrap()
    }
}

#[tokio::test]
async fn rest_neither_changes_the_node_nor_names_the_schema_without_the_password() {
    let node = Node::new("127.26.1.1");
    let _process = node.start().await;
    let mut client = node.log_in(PASSWORD).await.unwrap();
    let replication = "{'class': 'SimpleStrategy', 'replication_factor': 1}";
    client.query(&format!("CREATE KEYSPACE shop WITH replication = {replication}")).await.unwrap();
    client.query("CREATE TABLE shop.t (a int PRIMARY KEY)").await.unwrap();

    for path in ["/storage_service/keyspaces", "/column_family/", "/storage_service/ownership/shop"]
    {
        for port in [10_000, 9180] {
            assert_eq!(node.rest("GET", port, path, "").await.0, 401, "{path}");
            assert_eq!(node.rest("GET", port, path, "wrong").await.0, 401, "{path}");
        }
        assert_eq!(node.rest("GET", 10_000, path, PASSWORD).await.0, 200, "{path}");
    }
    for path in ["/healthz", "/readyz", "/metrics", "/storage_service/raft_upgrade"] {
        let (code, body) = node.rest("GET", 10_000, path, "").await;
        assert!(code == 200 && !body.contains("shop"), "{path}: {code} {body}");
    }

    let drain = "/storage_service/drain";
    for path in [drain, "/storage_service/decommission/", "/system/logger/cql?level=off"] {
        assert_eq!(node.rest("POST", 10_000, path, "").await.0, 401, "{path}");
        assert_eq!(node.rest("POST", 10_000, path, "wrong").await.0, 401, "{path}");
    }
    assert_eq!(node.rest("POST", 9180, drain, PASSWORD).await.0, 403);
    assert!(http::is_ready(node.at(10_000)).await);

    assert_eq!(node.rest("POST", 10_000, drain, PASSWORD).await.0, 200);
    until("the node is drained", async || !http::is_ready(node.at(10_000)).await).await;
}

#[tokio::test]
async fn the_password_changes_without_a_restart_and_is_never_shown() {
    let node = Node::new("127.26.1.2");
    let _process = node.start().await;
    let mut early = node.log_in(PASSWORD).await.unwrap();
    assert!(node.refuses("second-LEAK").await);

    node.write("secondary-password", "second-LEAK\n");
    eventually(async || node.log_in("second-LEAK").await).await;
    node.log_in(PASSWORD).await.unwrap();

    node.write("password", "second-LEAK");
    node.write("secondary-password", "");
    until("the first password is refused", async || node.refuses(PASSWORD).await).await;

    node.write("password", "");
    until("the node warns", async || node.log().contains("password is missing or empty")).await;
    assert!(node.refuses("").await);
    node.log_in("second-LEAK").await.unwrap();

    let config = format!("{:?}", early.query("SELECT * FROM system.config").await.unwrap());
    assert!(config.contains("PasswordAuthenticator") && !config.contains("LEAK"), "{config}");
    let log = node.log();
    assert!(log.contains("credentials reloaded") && log.contains("logins were refused"), "{log}");
    assert!(!log.contains("LEAK"), "{log}");
}

#[tokio::test]
async fn a_node_with_a_store_does_not_start_without_the_protection_that_it_asks_for() {
    let node = Node::new("127.26.1.3");
    node.start().await.kill().await.unwrap();
    let start = async |key: &str, value: &str| {
        node.command().env(key, value).stderr(Stdio::piped()).output().await.unwrap()
    };

    says(&start("GROUP0_CREDENTIALS_DIRECTORY", "").await, 2, "credentials_directory is missing");
    says(&start("GROUP0_AUTHORIZER", "CassandraAuthorizer").await, 2, "authorizer is Cassandra");

    fs::remove_file(node.directory.path().join("password")).unwrap();
    says(&start("GROUP0_LOG", "info").await, 2, "password is missing or empty");
}
