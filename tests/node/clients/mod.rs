//! Tests common clients before, during and after the upgrade of a cluster. The clients are two
//! kinds of cqlsh and the drivers for Python, Go, Java, Node.js and Rust.
//!
//! Their packages are installed from the registry of each language, and kept under `GROUP0_CACHE`
//! or the build folder. If a client cannot be installed, its tests fail.

mod application;
mod cqlsh;
mod drivers;
mod environment;
mod go;
mod install;
mod python;

use application::Application;
use cqlsh::Cqlsh;
use futures::future::join_all;
use go::Go;
use group0_testkit::{
    binary::group0_node,
    cluster::{Cluster, PASSWORD, Start, USERNAME, workload},
    subnet::Subnet,
};
use python::Driver;
use std::{io::Write as _, process::Stdio, time::Duration};
use tokio::{process::Command, time::timeout};

const NODES: usize = 3;
/// The time limit of the manual recovery test. That test recovers a cluster twice, with a dozen
/// restarts each time. On a busy machine each restart takes seconds.
const HANDS_MAX: Duration = Duration::from_mins(10);
/// The number of changes that each application must get acknowledged between two restarts.
const CHANGES_BETWEEN: usize = 2;

/// Prints a line directly to stderr. The test runner would hide the output of `println!`.
fn tell(line: &str) {
    writeln!(std::io::stderr(), "clients: {line}").expect("standard error takes text");
}

/// Returns the clients. A test whose clients cannot be installed fails.
fn had<T>(clients: Result<T, String>) -> T {
    clients.expect("the clients can be installed")
}

#[tokio::test]
async fn a_lost_majority_is_recovered_by_hand() {
    let environments = had(environment::set_up());
    let subnet = Subnet::take();
    let mut script = Command::new(environments.apache("python"));
    script
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/node/clients/recover_by_hand.py"))
        .arg(group0_node());
    script
        .args((0..5).map(|index| subnet.host(index).to_string()))
        .stdin(Stdio::null())
        .kill_on_drop(true);
    let output = timeout(HANDS_MAX, script.output())
        .await
        .expect("it ends")
        .expect("the virtual environment has a Python");
    let (told, errors) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{told}{errors}");
    told.lines().for_each(|line| tell(&format!("by hand: {line}")));
}

#[tokio::test]
async fn clients_before_during_and_after() {
    let shells = had(environment::set_up());
    let go = had(Go::build());
    let mut cluster = Cluster::new(NODES);
    cluster.start(&Start::default()).await;
    let addresses: Vec<String> =
        cluster.nodes().iter().map(|node| node.address().to_string()).collect();
    let (apache, scylla) = (Cqlsh::apache(&shells), Cqlsh::scylla(&shells));

    let mut driver = Driver::connect(shells.apache("python"), &addresses).await;
    undisturbed("before", &mut driver, [&apache, &scylla], &addresses).await;
    go_driver("before", &go, &addresses).await;
    driver.quit().await;

    // Make each node kill itself right before it completes the upgrade. When the first node does
    // so, all nodes are in the state `synchronize` and refuse schema changes.
    for index in 0..NODES {
        cluster
            .roll(
                index,
                &Start { injection: Some("before_group0_final".to_owned()), ..Start::held() },
            )
            .await;
    }
    let mut driver = Driver::connect(shells.apache("python"), &addresses).await;
    undisturbed("held", &mut driver, [&apache, &scylla], &addresses).await;
    driver.quit().await;
    for node in cluster.nodes() {
        node.proceed().await.expect("a held node takes Proceed");
    }
    let down = cluster.first_killed().await;
    let up: Vec<usize> = (0..NODES).filter(|index| *index != down).collect();
    for &index in &up {
        cluster.node(index).kill().await;
        cluster.node(index).start(&Start::held());
    }
    for &index in &up {
        cluster.nodes()[index]
            .until("to serve in synchronize", |status| {
                status.ready && status.upgrade_state == "synchronize"
            })
            .await;
    }
    let served: Vec<String> = up.iter().map(|index| addresses[*index].clone()).collect();
    let mut driver = Driver::connect(shells.apache("python"), &served).await;
    tell(&format!("synchronize: Python driver: {}", driver.ask("refused refused").await));
    driver.quit().await;
    for shell in [&apache, &scylla] {
        for address in &served {
            shell.refused(address).await;
        }
        tell(&format!("synchronize: {}: schema changes refused, reads answered", shell.name()));
    }

    cluster.node(down).start(&Start::held());
    cluster.complete().await;
    cluster.settled().await;
    let mut driver = Driver::connect(shells.apache("python"), &addresses).await;
    undisturbed("after", &mut driver, [&apache, &scylla], &addresses).await;
    go_driver("after", &go, &addresses).await;
    driver.quit().await;
    cluster.same_schema().await;
}

/// Applications change the schema while the cluster goes through a rolling restart, the upgrade and
/// a second rolling restart. If a driver repeated a change, its application would get an error, for
/// example that the table already exists.
#[tokio::test]
async fn no_driver_repeats_a_change_while_nodes_restart() {
    let programs: Vec<_> = drivers::install().into_iter().map(had).collect();
    let mut cluster = Cluster::new(NODES);
    cluster.start(&Start::default()).await;
    workload::create_keyspace(&cluster.nodes()[0]).await;
    let addresses: Vec<String> =
        cluster.nodes().iter().map(|node| node.address().to_string()).collect();
    let applications =
        join_all(programs.into_iter().map(|program| Application::start(program, &addresses))).await;
    let go_on = || join_all(applications.iter().map(|one| one.acknowledged(CHANGES_BETWEEN)));

    let flagged = Start::held();
    for index in 0..NODES {
        go_on().await;
        cluster.roll(index, &flagged).await;
    }
    go_on().await;
    cluster.upgrade().await;
    for index in 0..NODES {
        go_on().await;
        cluster.roll(index, &flagged).await;
    }
    go_on().await;

    for application in applications {
        let name = application.name();
        let report = application.stop().await;
        tell(&format!(
            "{name}: {} changes acknowledged, {} failed",
            report.done,
            report.failed.len()
        ));
        report.failed.iter().for_each(|line| tell(&format!("{name}: {line}")));
        assert!(report.repeated().is_empty(), "{name}: repeated: {:?}", report.repeated());
        assert!(report.unseen().is_empty(), "{name} does not see {:?}", report.unseen());
        for node in cluster.nodes() {
            report.acknowledged.assert_on(node).await;
        }
    }
    cluster.same_schema().await;
}

#[tokio::test]
async fn every_client_logs_in() {
    let shells = had(environment::set_up());
    let programs: Vec<_> = drivers::install().into_iter().map(had).collect();
    let mut cluster = Cluster::new(1);
    cluster.node(0).start(&Start { has_password: true, ..Start::default() });
    let node = &cluster.nodes()[0];
    let addresses = [node.address().to_string()];

    let mut client = node.client().await;
    client.log_in(USERNAME, PASSWORD).await.expect("the password is right");
    let keyspace = "CREATE KEYSPACE w WITH replication = {'class': 'SimpleStrategy', \
                    'replication_factor': 1}";
    client.query(keyspace).await.expect("the node is ready");

    for shell in [Cqlsh::apache(&shells), Cqlsh::scylla(&shells)] {
        shell.logs_in(&addresses[0]).await;
    }
    for program in programs {
        let application = Application::start(program, &addresses).await;
        application.acknowledged(1).await;
        tell(&format!("{}: has logged in, and changed the schema", application.name()));
        assert_eq!(application.stop().await.failed, [""; 0]);
    }
}

/// Runs all statements of the Python driver and of both cqlsh on a healthy cluster.
async fn undisturbed(phase: &str, driver: &mut Driver, shells: [&Cqlsh; 2], addresses: &[String]) {
    let answers = [driver.ask("types").await, driver.ask(&format!("changes driver_{phase}")).await];
    for answer in answers {
        tell(&format!("{phase}: Python driver: {answer}"));
    }
    for (shell, address) in shells.iter().zip(addresses) {
        shell.undisturbed(phase, address, addresses).await;
        tell(&format!("{phase}: {}: all statements answered", shell.name()));
    }
}

async fn go_driver(phase: &str, go: &Go, addresses: &[String]) {
    go.undisturbed(addresses).await;
    tell(&format!("{phase}: Go driver: all statements answered"));
}

/// Runs `tests/node/compare` with a second node in the place of ScyllaDB. Each node's dump of the generated
/// schemas must load in the other one.
#[tokio::test]
async fn two_nodes_agree_on_generated_statements_and_dumps() {
    let environments = had(environment::set_up());
    let mut clusters = [Cluster::new(1), Cluster::new(1)];
    for cluster in &mut clusters {
        cluster.node(0).start(&Start::default());
        cluster.settled().await;
    }
    let mut command = Command::new(environments.scylla("python"));
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/node/compare/run"));
    command.args(clusters.iter().map(|cluster| cluster.nodes()[0].address().to_string()));
    let output = command.args(["--cases", "50", "--dumps"]).output().await.expect("Python runs");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(printed.contains("statements: 1000 of 1000 agree"), "{printed}");
    assert!(output.status.success() && !printed.contains("seed "), "{printed}");
}
