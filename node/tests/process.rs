//! Tests the program `group0-node`: its exit codes, its last log lines, restarts, log levels, and
//! its answers to `nodetool`.

mod nodetool;
mod password;

use group0_api::v1::{GetStatusRequest, RestartRequest, Status, admin_client::AdminClient};
use group0_node::cql::client::CqlClient;
use group0_testkit::{
    http,
    running::{self, eventually},
};
use std::{
    fs,
    net::{SocketAddr, TcpListener},
    process::{Command, Output, Stdio},
    time::Duration,
};
use tokio::time::timeout;
use tonic::transport::Channel;

const PROGRAM: &str = env!("CARGO_BIN_EXE_group0-node");

fn run(config: &str) -> Output {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("node.yaml");
    let text = config.replace("WORKDIR", &directory.path().join("data").display().to_string());
    std::fs::write(&path, text).expect("written");
    let mut command = Command::new(PROGRAM);
    command.arg("--config").arg(&path).env_clear().output().expect("it starts")
}

fn says(output: &Output, code: i32, text: &str) {
    let log = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{log}");
    assert!(log.contains(text), "{log}");
}

#[test]
fn mistakes_in_the_configuration_are_code_2() {
    let quiet = "{api_port: 0, prometheus_port: 0, storage_port: 0, admin_port: 0, workdir: \
                 WORKDIR, listen_address: 127.26.0.1";
    says(&run("storage_port: many"), 2, "Bad configuration: storage_port");
    let text =
        "Bad configuration: consistent_cluster_management requires schema commit log to be enabled";
    says(
        &run(&format!(
            "{quiet}, consistent_cluster_management: true, force_schema_commit_log: false}}"
        )),
        2,
        text,
    );
}

#[test]
fn a_port_that_is_taken_is_named() {
    let taken = TcpListener::bind("127.26.0.2:0").expect("a port");
    let port = taken.local_addr().expect("bound").port();
    let output =
        run(&format!("{{listen_address: 127.26.0.2, api_port: {port}, workdir: WORKDIR}}"));
    says(&output, 1, &format!("cannot listen on 127.26.0.2:{port} (api_address and api_port)"));
}

/// If another process occupies the CQL port, a new node must report the conflict before it founds a
/// cluster. Without this early check, the node would notice the conflict only after joining the
/// ring, when it starts to listen for CQL clients.
#[test]
fn a_port_of_clients_that_is_taken_is_named_before_the_node_founds_anything() {
    let taken = TcpListener::bind("127.26.0.5:0").expect("a port");
    let port = taken.local_addr().expect("bound").port();
    let config = "api_port: 0, prometheus_port: 0, listen_address: 127.26.0.5";
    let output = run(&format!("{{{config}, native_transport_port: {port}, workdir: WORKDIR}}"));
    says(
        &output,
        1,
        &format!("cannot listen on 127.26.0.5:{port} (rpc_address and native_transport_port)"),
    );
    assert!(!String::from_utf8_lossy(&output.stderr).contains("in the ring"), "{output:?}");
}

#[test]
fn a_damaged_database_says_what_to_do() {
    let directory = tempfile::tempdir().expect("a directory");
    std::fs::write(directory.path().join("group0.redb"), "no database".repeat(1000))
        .expect("written");
    let config = format!(
        "{{api_port: 0, prometheus_port: 0, listen_address: 127.26.0.3, workdir: '{}'}}",
        directory.path().display()
    );
    says(&run(&config), 1, "is corrupt");
}

/// Connects to the Admin service as soon as it listens, and returns the client and the status.
async fn admin(address: &str) -> (AdminClient<Channel>, Status) {
    let mut client =
        eventually(async || AdminClient::connect(format!("http://{address}:7001")).await).await;
    let status =
        client.get_status(GetStatusRequest {}).await.expect("it listens once it can answer");
    (client, status.into_inner())
}

#[tokio::test]
async fn a_program_that_is_gone_cannot_begin_anew_and_says_so() {
    let directory = tempfile::tempdir().expect("a directory");
    let program = directory.path().join("group0-node");
    // If this process wrote the copy, a child of another test could inherit the open file, and the
    // start would fail with "Text file busy".
    let copy = Command::new("cp").arg(PROGRAM).arg(&program).status();
    assert!(copy.expect("cp runs").success());
    let mut process = running::node(&[&program], "127.26.0.4", directory.path());
    let process = process.stderr(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
    let (mut client, status) =
        timeout(Duration::from_secs(20), admin("127.26.0.4")).await.expect("it starts in time");
    fs::remove_file(&program).expect("removed");
    let order = RestartRequest { generation: status.generation, ..RestartRequest::default() };
    client.restart(order).await.expect("it drains");
    let output = process.wait_with_output().await.expect("it ends");
    says(&output, 1, &format!("cannot execute {} again: No such file", program.display()));
}

#[tokio::test]
async fn more_is_logged_when_it_is_asked_for() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut command = running::node(&[PROGRAM], "127.26.0.5", directory.path());
    let _process = command.stderr(Stdio::null()).spawn().expect("it starts");
    let ask = async |method: &str, path: &str| {
        let (api, path) = (([127, 26, 0, 5], 10_000).into(), format!("/system/logger{path}"));
        eventually(async || http::ask(method, api, &path).await).await
    };
    assert!(ask("GET", "").await.contains(r#""raft_group0","raft_group0_upgrade""#));
    assert!(ask("GET", "/raft_group0").await.ends_with(r#""info""#));
    assert!(ask("POST", "/raft_group0?level=debug").await.starts_with("HTTP/1.1 200"));
    assert!(ask("GET", "/raft_group0").await.ends_with(r#""debug""#));
    assert!(ask("GET", "/raft").await.ends_with(r#""info""#));
    for wrong in ["raft_group0?level=loud", "raft_group0", "paxos?level=info"] {
        let answer = ask("POST", &format!("/{wrong}")).await;
        assert!(answer.starts_with("HTTP/1.1 400"), "{answer}");
    }
}

#[tokio::test]
async fn the_metrics_port_changes_nothing_and_the_log_names_who_began_a_recovery() {
    let directory = tempfile::tempdir().expect("a directory");
    let at = |port| SocketAddr::from(([127, 26, 0, 8], port));
    let mut command = running::node(&[PROGRAM], "127.26.0.8", directory.path());
    let mut process = command.stderr(Stdio::piped()).spawn().expect("it starts");
    let mut client = eventually(async || CqlClient::connect(at(9042)).await).await;
    for path in ["/storage_service/drain/", "/system/logger/cql?level=off"] {
        let answer = http::ask("POST", at(9180), path).await.expect("an answer");
        assert!(answer.starts_with("HTTP/1.1 403") && answer.contains("api_port"), "{answer}");
    }
    assert!(http::ask("GET", at(9180), "/readyz").await.unwrap().starts_with("HTTP/1.1 200"));
    let enter =
        "UPDATE system.scylla_local SET value = 'recovery'\nWHERE key = 'group0_upgrade_state'";
    client.query(enter).await.expect("accepted");
    process.start_kill().expect("a child");
    let log = String::from_utf8(process.wait_with_output().await.unwrap().stderr).unwrap();
    let is_named =
        |line: &str| line.contains("client=127.") && line.contains("group0_upgrade_state");
    assert!(log.lines().any(is_named), "{log}");
}
