//! Tests `recovery-plan`, `recover` and `upgrade --only-topology` with `group0-node` processes that imitate
//! ScyllaDB. `tests/scylla/real` runs them on the real server.

#![allow(clippy::unwrap_used)]

use group0_node::cql::client::{Answer, CqlClient};
use group0_testkit::{
    cluster::{Cluster, FINAL, Start, WAIT_MAX},
    running::until_exit,
};
use serde_json::{Value, json};
use std::{
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::Command,
    time::timeout,
};

const NODES: usize = 3;
const SURVIVOR: usize = 0;
/// Exit codes of `group0-operator recovery-plan`.
const PLAN: i32 = 0;
const NOT_NEEDED: i32 = 1;
const REFUSED: i32 = 2;
/// A request may have to be repeated until nodes see each other. This is the pause between two
/// attempts.
const PAUSE: Duration = Duration::from_millis(500);

/// Runs the command. Returns its exit code, and the report on the first cluster.
async fn recovery_plan(host: &str, lost: &str) -> (i32, Value) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    command.args(["recovery-plan", "-o", "json", "--timeout", "2", "--hosts", host]);
    if !lost.is_empty() {
        command.args(["--lost", lost]);
    }
    let output = command.output().await.expect("the program runs");
    let mut report: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    (output.status.code().expect("it is not killed"), report["clusters"][0].take())
}

fn codes(report: &Value) -> Vec<&str> {
    let refusals = report["refusals"].as_array().into_iter().flatten();
    refusals.filter_map(|refusal| refusal["code"].as_str()).collect()
}

/// Carries out one request of the plan on the survivor.
async fn carry_out(cluster: &mut Cluster, order: &Value, start: &Start) {
    let request = &order["request"];
    if request == "restart" {
        cluster.node(SURVIVOR).stop().await;
        cluster.node(SURVIVOR).start(start);
        cluster.nodes()[SURVIVOR].until("to serve again", |status| status.ready).await;
    } else if let Some(path) = request["post"].as_str() {
        let answer = cluster.nodes()[SURVIVOR].post(path).await;
        assert_eq!(answer.0, 200, "{path}: {answer:?}");
    } else if let Some(statements) = request["cql"].as_array() {
        let mut client = CqlClient::connect(cluster.nodes()[SURVIVOR].cql()).await.expect("CQL");
        for statement in statements.iter().filter_map(Value::as_str) {
            let answer = client.query(statement).await;
            assert!(
                matches!(answer, Ok(Answer::Void | Answer::Rows(_))),
                "{statement}: {answer:?}"
            );
        }
    } else {
        assert_eq!(request, "isolate", "{order}");
    }
}

/// Starts a cluster whose schema is on Raft. Returns it with the ids of all hosts but the survivor.
async fn founded() -> (Cluster, Start, String) {
    let mut cluster = Cluster::new(NODES);
    let start = Start { scylla_release: Some("6.0.4"), ..Start::held() };
    let hosts = cluster.start(&start).await;
    cluster.upgrade().await;
    (cluster, start, format!("{},{}", hosts[1].host_id, hosts[2].host_id))
}

async fn lose_majority(cluster: &mut Cluster) {
    for lost in [1, 2] {
        cluster.node(lost).stop().await;
        cluster.nodes()[lost].wipe();
    }
}

/// Returns a command that changes the cluster, with its journal in this folder.
fn on_machines(cluster: &Cluster, folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    command.args(arguments).args(["--timeout", "2", "--hosts"]);
    command.arg(cluster.nodes()[SURVIVOR].address().to_string());
    command.current_dir(folder).stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
    command
}

#[tokio::test]
async fn the_topology_moves_only_after_a_confirmation() {
    let ((cluster, ..), folder) = (founded().await, tempfile::tempdir().unwrap());
    let command = |arguments| on_machines(&cluster, folder.path(), arguments);
    let is_left = async || {
        until_exit(1, &mut command(&["check", "-o", "json"])).await.contains("TopologyNotOnRaft")
    };
    assert!(
        until_exit(3, &mut command(&["upgrade", "--only-topology"]))
            .await
            .contains("Not confirmed")
    );
    assert!(is_left().await);
    // It ends only a minute after the move.
    let _moves = command(&["upgrade", "--only-topology", "--yes"]).spawn().unwrap();
    until_exit(0, &mut command(&["check"])).await;
}

#[tokio::test]
async fn recover_says_what_to_do_and_continues_after_a_kill() {
    let ((mut cluster, start, lost), folder) = (founded().await, tempfile::tempdir().unwrap());
    let former = cluster.complete().await;
    until_exit(1, &mut on_machines(&cluster, folder.path(), &["recover"])).await;
    lose_majority(&mut cluster).await;
    let asked =
        until_exit(3, &mut on_machines(&cluster, folder.path(), &["recover", "--lost", &lost]))
            .await;
    assert!(asked.contains("point of no return") && asked.contains("Not confirmed"), "{asked}");

    // These nodes take no snapshot.
    let line = ["recover", "--yes", "--shrink", "--lost", &lost];
    let refused = until_exit(2, &mut on_machines(&cluster, folder.path(), &line)).await;
    assert!(refused.contains("no-snapshot"), "{refused}");

    let (mut arguments, mut restarts) = ([&line[..], &["--accept=no-snapshot"]].concat(), 0);
    let ended = 'runs: loop {
        let mut child = on_machines(&cluster, folder.path(), &arguments).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut is_asked = false;
        loop {
            let Some(line) = timeout(WAIT_MAX, lines.next_line()).await.unwrap().unwrap() else {
                break 'runs child.wait().await.unwrap();
            };
            is_asked |= line.contains("To do on");
            if is_asked && line.trim() == "sudo systemctl restart scylla-server" {
                break;
            }
        }
        let second = on_machines(&cluster, folder.path(), &arguments).output().await.unwrap();
        assert!(String::from_utf8_lossy(&second.stderr).contains("another process"), "{second:?}");
        child.kill().await.unwrap();
        carry_out(&mut cluster, &json!({"request": "restart"}), &start).await;
        // The journal has the lost hosts and the approval. These nodes cannot repair.
        (arguments, restarts) =
            (vec!["recover", "--skip-repair", "--accept=no-snapshot"], restarts + 1);
    };
    assert_eq!((ended.code(), restarts), (Some(0), 2));
    assert_is_in_another_group(&cluster, &former).await;
}

async fn assert_is_in_another_group(cluster: &Cluster, former: &str) {
    let status = cluster.nodes()[SURVIVOR]
        .until("to be in a new group 0", |status| status.upgrade_state == FINAL);
    assert_ne!(status.await.group.expect("it has one").id, former);
}

#[tokio::test]
async fn a_cluster_that_lost_its_majority_is_recovered_by_the_printed_plan() {
    let (mut cluster, start, lost) = founded().await;
    let group = cluster.complete().await;
    let survivor = cluster.nodes()[SURVIVOR].address().to_string();
    let (code, report) = recovery_plan(&survivor, "").await;
    assert_eq!((code, codes(&report)), (NOT_NEEDED, vec!["NotNeeded"]), "{report}");

    lose_majority(&mut cluster).await;
    let (code, report) = recovery_plan(&survivor, "").await;
    assert_eq!(code, REFUSED, "{report}");
    assert!(codes(&report).contains(&"NotDeclaredLost"), "{report}");

    let until = Instant::now() + WAIT_MAX;
    let mut steps = Vec::new();
    loop {
        assert!(Instant::now() < until, "the recovery does not end: {steps:?}");
        let (code, report) = recovery_plan(&survivor, &lost).await;
        if code == NOT_NEEDED {
            assert!(report["afterwards"].to_string().contains("nodetool repair"), "{report}");
            break;
        }
        if code == REFUSED {
            assert!(!codes(&report).contains(&"UnknownHost"), "{report}");
            // The survivor has just started, or still sees a lost node up.
            tokio::time::sleep(PAUSE).await;
            continue;
        }
        assert_eq!(code, PLAN, "{report}");
        let plan = report["plan"]["steps"].as_array().expect("a plan has steps");
        let is_done = |step: &Value| {
            step["orders"].as_array().into_iter().flatten().all(|order| order["done"] == true)
        };
        // Nothing shows the isolation or the snapshots, until the recovery was ordered.
        let next = plan.iter().position(|step| !is_done(step)).expect("one is left");
        let next = next.max(2);
        steps.push(next + 1);
        for order in plan[next]["orders"].as_array().into_iter().flatten() {
            carry_out(&mut cluster, order, &start).await;
        }
    }
    // A node may need a moment after its last restart until it is in the new group 0.
    steps.dedup();
    assert_eq!(steps, [3, 4, 5, 6, 8, 9], "each step was shown as done after it was carried out");
    assert_is_in_another_group(&cluster, &group).await;
}
