//! Kills a node at each step of its first boot and of the upgrade. The upgrade must always
//! complete, no acknowledged change may be lost, and the schema must be the same on all nodes.
//!
//! Each test runs `GROUP0_CRASH_ROUNDS` rounds, by default 1. `make crash` uses 5.

use crate::crash::CrashTime;
use group0_core::store::Point;
use group0_testkit::cluster::{Cluster, Start, members::CHANGES_MIN, workload::Workload};
use std::{env, time::Instant};

const NODES: usize = 3;

/// Defines two tests for each step that the upgrade stores on disk: the node crashes before the
/// step is durable, or right afterwards. Also defines `TESTED`, the list of these steps. Another
/// test uses that list to check that no step is missing.
macro_rules! points {
    ($($name:ident),* $(,)?) => {
        pub const TESTED: &[&str] = &[$(stringify!($name)),*];
        mod before { $(#[test] fn $name() { super::run(stringify!($name), crate::crash::CrashTime::Before); })* }
        mod after { $(#[test] fn $name() { super::run(stringify!($name), crate::crash::CrashTime::After); })* }
    };
}
points! {
    first_boot,
    bootstrapped,
    proceed,
    feature_enabled,
    discovery_peers,
    group0_founded,
    group0_joining,
    group0_configuration,
    group0_snapshot,
    group0_synchronize,
    group0_final,
    group0_command,
}

fn run(name: &str, crash_time: CrashTime) {
    let point = *Point::ALL.iter().find(|point| point.name() == name).expect("the name of a point");
    let rounds = env::var("GROUP0_CRASH_ROUNDS")
        .map_or(1, |rounds| rounds.parse().expect("GROUP0_CRASH_ROUNDS is a number"));
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    for round in 0..rounds {
        runtime.block_on(crash(point, crash_time, round));
    }
}

async fn crash(point: Point, crash_time: CrashTime, round: usize) {
    let injection = crash_time.of(point);
    let started = Instant::now();
    let log = |what: &str| {
        println!("{injection}, round {round}, {:>6} ms: {what}", started.elapsed().as_millis());
    };
    let mut cluster = Cluster::new(NODES);
    let at_first_boot = matches!(point, Point::FirstBoot | Point::Bootstrapped);
    boot(&mut cluster, at_first_boot.then_some((round % NODES, injection.as_str()))).await;
    log("booted");
    let workload = Workload::start(cluster.nodes()).await;
    workload.each_acknowledged(CHANGES_MIN).await;

    let victim = if at_first_boot { None } else { Some(victim_of(&cluster, point, round).await) };
    for index in 0..NODES {
        let injection = (victim == Some(index)).then(|| injection.clone());
        cluster.roll(index, &Start { injection, ..Start::held() }).await;
        log("rolled a node");
    }
    proceed(&mut cluster, victim).await;
    log("all told to proceed, the victim started again");
    cluster.complete().await;
    log("complete");
    workload.each_acknowledged(CHANGES_MIN).await;
    let acknowledged = workload.stop().await;
    cluster.same_schema().await;
    for node in cluster.nodes() {
        acknowledged.assert_on(node).await;
    }
    log(&format!("nothing lost of {acknowledged}"));
}

/// Starts all nodes without `consistent_cluster_management`. If `victim` names a node and a step of
/// the first boot, this node crashes at that step and is started again.
async fn boot(cluster: &mut Cluster, victim: Option<(usize, &str)>) {
    for index in 0..NODES {
        let injection = victim
            .filter(|(victim, _)| *victim == index)
            .map(|(_, injection)| injection.to_owned());
        cluster.node(index).start(&Start { flag_and_hold: false, injection, ..Start::default() });
    }
    if let Some((victim, _)) = victim {
        cluster.node(victim).killed().await;
        cluster.node(victim).start(&Start::default());
    }
    cluster.settled().await;
}

/// Returns the index of the node to kill at the upgrade step `point`. Not every node executes every
/// step: the node with the smallest host id founds the group, and the others join it. If several
/// nodes execute the step, the test rounds rotate through these nodes.
async fn victim_of(cluster: &Cluster, point: Point, round: usize) -> usize {
    let mut hosts = Vec::new();
    for (index, node) in cluster.nodes().iter().enumerate() {
        hosts.push((node.status().await.expect("a settled node answers").host_id, index));
    }
    hosts.sort();
    match point {
        Point::Founded => hosts[0].1,
        Point::Joining | Point::Snapshot => hosts[1 + round % (NODES - 1)].1,
        _ => hosts[round % NODES].1,
    }
}

/// Sends `Proceed` to all nodes, which starts their upgrade. The node `victim` crashes during this
/// request or later in the upgrade, and is started again.
async fn proceed(cluster: &mut Cluster, victim: Option<usize>) {
    for index in 0..NODES {
        let answer = cluster.nodes()[index].proceed().await;
        assert!(answer.is_ok() || victim == Some(index), "proceed: {answer:?}");
    }
    if let Some(victim) = victim {
        cluster.node(victim).killed().await;
        cluster.node(victim).start(&Start::held());
        cluster.nodes()[victim].until("to serve again", |status| status.bootstrapped).await;
        cluster.nodes()[victim].proceed().await.expect("a node that runs takes Proceed, again too");
    }
}
