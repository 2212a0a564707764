//! Kills a node while it writes a recovery-related change to disk. The tested changes are entering
//! recovery mode, leaving it, deleting the node's Raft group, and storing a recovery plan. After
//! the restart, the change must be in effect if and only if it was durable before the crash.

use crate::crash::CrashTime;
use group0_api::v1::{PrepareFenceRequest, RecoveryOrder, RecoveryPlan, admin_client::AdminClient};
use group0_core::store::Point;
use group0_testkit::cluster::{
    Cluster, FINAL, Start,
    members::{host, is_down, upgraded},
};

pub const TESTED: &[Point] = &[Point::Recovery, Point::Plan, Point::GroupForgotten];

const RECOVERY: &str = "recovery";
const ENTER: &str =
    "UPDATE system.scylla_local SET value='recovery' WHERE key='group0_upgrade_state'";
const LEAVE: &str = "DELETE value FROM system.scylla_local WHERE key='group0_upgrade_state'";
const FORGET_DISCOVERY: &str = "TRUNCATE system.discovery";
const FORGET_HISTORY: &str = "TRUNCATE system.group0_history";
const FORGET_GROUP: &str = "DELETE value FROM system.scylla_local WHERE key='raft_group0_id'";

/// The index of the node that crashes. No client of the workload uses it.
const VICTIM: usize = 2;

/// Waits until a node serves clients in this upgrade state.
async fn is_in(cluster: &Cluster, index: usize, state: &str) {
    cluster.nodes()[index]
        .until("to serve in that state", |status| status.ready && status.upgrade_state == state)
        .await;
}

async fn write(cluster: &Cluster, index: usize, statement: &str) -> bool {
    cluster.nodes()[index].client().await.query(statement).await.is_ok()
}

fn start(cluster: &mut Cluster, index: usize) {
    cluster.node(index).start(&Start::held());
}

async fn restart(cluster: &mut Cluster, index: usize) {
    cluster.node(index).stop().await;
    start(cluster, index);
}

/// Sends this CQL statement to the node, kills the node while it stores the change, and starts the
/// node again. If the node died before the change was durable, it must still be in its previous
/// upgrade state (`before`). In that case, this function sends the statement again.
async fn write_and_crash(
    cluster: &mut Cluster,
    crash_time: CrashTime,
    point: Point,
    statement: &str,
    before: &str,
) {
    cluster.nodes()[VICTIM].inject(&crash_time.of(point)).await;
    assert!(!write(cluster, VICTIM, statement).await, "it dies before it can answer");
    cluster.node(VICTIM).killed().await;
    start(cluster, VICTIM);
    if crash_time == CrashTime::Before {
        is_in(cluster, VICTIM, before).await;
        assert!(write(cluster, VICTIM, statement).await);
    }
}

async fn recovery(crash_time: CrashTime) {
    let (mut cluster, workload) = upgraded(3).await;
    for (statement, before, after) in [(ENTER, FINAL, RECOVERY), (LEAVE, RECOVERY, FINAL)] {
        write_and_crash(&mut cluster, crash_time, Point::Recovery, statement, before).await;
        if crash_time == CrashTime::Before {
            restart(&mut cluster, VICTIM).await;
        }
        is_in(&cluster, VICTIM, after).await;
    }
    cluster.complete().await;
    workload.assert_kept(cluster.nodes()).await;
}

/// Deletes the group on all three nodes by CQL statements. They must form a new one.
async fn group_forgotten(crash_time: CrashTime) {
    let (mut cluster, workload) = upgraded(3).await;
    let former = cluster.complete().await;
    for index in 0..3 {
        assert!(write(&cluster, index, ENTER).await);
        restart(&mut cluster, index).await;
        is_in(&cluster, index, RECOVERY).await;
    }
    write_and_crash(&mut cluster, crash_time, Point::GroupForgotten, FORGET_GROUP, RECOVERY).await;
    for index in 0..3 {
        is_in(&cluster, index, RECOVERY).await;
        for statement in [FORGET_DISCOVERY, FORGET_HISTORY, FORGET_GROUP, LEAVE] {
            assert!(write(&cluster, index, statement).await, "{statement}");
        }
    }
    for index in 0..3 {
        restart(&mut cluster, index).await;
    }
    assert_ne!(cluster.complete().await, former);
    workload.assert_kept(cluster.nodes()).await;
}

/// Kills a node while it stores a recovery plan, before or after the plan is durable. After the
/// restart, withdrawing the plan must succeed if and only if the node has stored the plan.
async fn plan(crash_time: CrashTime) {
    let (mut cluster, workload) = upgraded(3).await;
    let (planner, dead) = (0, 2);
    let mut hosts = Vec::new();
    for index in 0..3 {
        hosts.push(host(&cluster, index).await);
    }
    cluster.node(dead).kill().await;
    cluster.nodes()[planner]
        .until("to notice that a node is dead", |status| is_down(status, &hosts[dead]))
        .await;
    cluster.nodes()[planner].inject(&crash_time.of(Point::Plan)).await;
    let plan = RecoveryPlan {
        number: 1,
        survivors: hosts[..2].to_vec(),
        excluded: hosts[2..].to_vec(),
        text: "a test".to_owned(),
    };
    let request = PrepareFenceRequest { plan: Some(plan), ..PrepareFenceRequest::default() };
    let address = format!("http://{}:7001", cluster.nodes()[planner].address());
    let mut admin = AdminClient::connect(address.clone()).await.expect("it listens");
    admin.prepare_fence(request).await.expect_err("it dies before it can answer");
    cluster.node(planner).killed().await;
    start(&mut cluster, planner);
    is_in(&cluster, planner, FINAL).await;
    let mut admin = AdminClient::connect(address).await.expect("it listens");
    let lifted = admin.lift_fence(RecoveryOrder { plan: 1, ..RecoveryOrder::default() }).await;
    assert_eq!(lifted.is_ok(), crash_time == CrashTime::After, "{lifted:?}");
    start(&mut cluster, dead);
    cluster.complete().await;
    workload.assert_kept(cluster.nodes()).await;
}

before_and_after!(recovery, group_forgotten, plan);
