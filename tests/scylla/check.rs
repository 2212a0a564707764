//! Tests `group0-operator check` against `group0-node` processes that imitate ScyllaDB, and against
//! servers that are not databases.

use group0_testkit::{
    cluster::{Cluster, Start},
    running::until_exit,
    subnet::Subnet,
};
use serde_json::Value;
use std::time::Duration;
use tokio::{io::AsyncWriteExt as _, net::TcpListener, process::Command};

const NODES: usize = 3;
/// Exit codes of `group0-operator check`.
const READY: i32 = 0;
const TODO: i32 = 1;
const UNKNOWN: i32 = 2;

/// Runs the check. Returns its exit code, and its report on the first cluster.
async fn check(arguments: &[&str]) -> (i32, Value) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    let output = command
        .args(["check", "-o", "json"])
        .args(arguments)
        .output()
        .await
        .expect("the program runs");
    let mut report: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    (output.status.code().expect("it is not killed"), report["clusters"][0].take())
}

fn codes(report: &Value) -> Vec<&str> {
    report["findings"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|finding| finding["code"].as_str())
        .collect()
}

#[tokio::test]
async fn a_cluster_is_followed_from_gossip_to_raft() {
    let mut cluster = Cluster::new(NODES);
    let start = Start { scylla_release: Some("6.0.4"), ..Start::held() };
    cluster.start(&start).await;
    let host = cluster.nodes()[1].address().to_string();
    let (code, report) = check(&["--hosts", &host]).await;
    assert_eq!((code, report["nodes"].as_array().map(Vec::len)), (TODO, Some(NODES)), "{report}");
    assert!(codes(&report).contains(&"SchemaNotOnRaft") && report["next"].is_null(), "{report}");

    cluster.upgrade().await;
    let (code, report) = check(&["--hosts", &host]).await;
    assert_eq!((code, codes(&report)), (TODO, vec!["TopologyNotOnRaft"]), "{report}");
    let next = report["next"].as_str().expect("nothing stands in the way");
    let path = next.split_once(":10000").expect("it names the port").1;
    assert_eq!(cluster.nodes()[0].post(path).await.0, 200);

    until(READY, &["check", "--hosts", &host]).await;
    let (code, report) = check(&["--hosts", &host]).await;
    assert_eq!((code, codes(&report)), (READY, vec![]), "{report}");

    cluster.node(2).stop().await;
    let (code, report) = check(&["--hosts", &host]).await;
    assert_eq!((code, codes(&report)), (UNKNOWN, vec!["NoAnswer"]), "{report}");
}

/// Runs a command until it ends with this exit code, and returns its output.
async fn until(code: i32, arguments: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    until_exit(code, command.args(arguments).args(["--gap", "1"])).await
}

#[tokio::test]
async fn the_health_of_group0_node_is_judged() {
    let mut cluster = Cluster::new(NODES);
    cluster.start(&Start::held()).await;
    let [first, second] = [0, 1].map(|index| cluster.nodes()[index].address().to_string());
    assert!(until(0, &["health", "--hosts", &first]).await.contains("note SchemaNotOnRaft"));
    cluster.upgrade().await;
    until(READY, &["check", "--hosts", &first]).await;
    assert!(
        until(0, &["health", "--hosts", &first])
            .await
            .contains("3 of 3 take part; the majority survives the loss of 1")
    );
    until(0, &["ok-to-stop", &second, "--hosts", &first]).await;

    cluster.node(2).kill().await;
    assert!(until(1, &["health", "--hosts", &first]).await.contains("problem NodeDown"));
    assert!(until(1, &["ok-to-stop", &second, "--hosts", &first]).await.contains("1 of 3 voters"));
}

/// `group0-operator check` must work with a node that uses TLS for CQL clients. It must still work
/// after the certificates of the running node have been replaced.
#[tokio::test]
async fn a_cluster_is_checked_over_tls() {
    let mut cluster = Cluster::encrypted(1);
    let files = cluster.encryption().files().clone();
    let [certificate, key, ca] = [&files.certificate, &files.keyfile, &files.truststore]
        .map(|path| path.to_str().expect("the test's folder").to_owned());
    let host = cluster.nodes()[0].address().to_string();
    let plain = ["--hosts", &host, "--timeout", "2"];
    let trusting = [&plain[..], &["--ca", &ca, "--server-name", "group0-node"]].concat();
    let proving = [&trusting[..], &["--cert", &certificate, "--key", &key]].concat();
    for must_prove in [false, true] {
        let release = Some("6.0.4");
        let start =
            Start { scylla_release: release, cql_encryption: Some(must_prove), ..Start::default() };
        cluster.node(0).start(&start);
        cluster.settled().await;
        assert_eq!(check(&plain).await.0, UNKNOWN, "without TLS");
        let (code, report) = check(&trusting).await;
        assert_eq!(code == UNKNOWN, must_prove, "without a certificate: {report}");
        assert_ne!(check(&proving).await.0, UNKNOWN, "with a certificate");
        cluster.encryption().replace();
        tokio::time::sleep(Duration::from_millis(1_100)).await;
        assert_ne!(check(&proving).await.0, UNKNOWN, "with new certificates");
        cluster.node(0).stop().await;
    }
}

/// If the address belongs to no database, the check must report that readiness is unknown, and why.
#[tokio::test]
async fn what_is_no_database_is_named() {
    let subnet = Subnet::take();
    let [closed, silent, web] = [1, 2, 3].map(|index| subnet.host(index).to_string());
    let listener = TcpListener::bind((silent.as_str(), 9042)).await.expect("the subnet is ours");
    let server = TcpListener::bind((web.as_str(), 9042)).await.expect("the subnet is ours");
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = server.accept().await {
            let _ = stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    });
    for (host, words) in [
        (closed.as_str(), "connection refused"),
        (&silent, "no answer within 0.5 s"),
        (&web, "does not speak CQL"),
        ("nowhere.invalid", "port 9042"),
    ] {
        let (code, report) = check(&["--timeout", "0.5", "--hosts", host]).await;
        let message = report["findings"][0]["message"].as_str().unwrap_or_default().to_owned();
        assert!(code == UNKNOWN && message.contains(words), "{host}: {code}, {report}");
    }
    drop(listener);
}
