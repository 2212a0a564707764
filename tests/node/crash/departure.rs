//! Tests crashes while a host is removed or decommissioned. In the end the host must be permanently
//! removed from the cluster. If the crash interrupts a removal, the test sends the request again.
//! An interrupted decommission must complete without a second request.

use crate::crash::CrashTime;
use group0_api::v1::Status;
use group0_core::store::Point;
use group0_testkit::cluster::{
    Cluster, Start,
    members::{CHANGES_MIN, host, is_down, ring_is, upgraded},
    workload::Workload,
};

pub const TESTED: &[Point] = &[Point::HostRemoved, Point::Left];

const LEFT: &str = "has permanently left the cluster";

async fn nothing_is_lost(cluster: &Cluster, workload: Workload) {
    workload.each_acknowledged(CHANGES_MIN).await;
    workload.assert_kept(&cluster.nodes()[..2]).await;
}

/// The node that carries out the removal crashes, starts again, and receives the same request
/// again.
async fn host_removed(crash_time: CrashTime) {
    let (mut cluster, workload) = upgraded(3).await;
    let dead = host(&cluster, 2).await;
    cluster.node(2).kill().await;
    // Wait until both remaining nodes see the killed node as down. The first node is about to crash
    // and will forget this, so it must be able to learn it again from the second node.
    for node in &cluster.nodes()[..2] {
        node.until("to notice that a node is dead", |status| is_down(status, &dead)).await;
    }
    cluster.nodes()[0].inject(&crash_time.of(Point::HostRemoved)).await;
    let path = format!("/storage_service/remove_node?host_id={dead}");
    let answer = cluster.nodes()[0].try_post(&path).await;
    assert!(answer.is_err(), "it dies before it can tell: {answer:?}");
    cluster.node(0).killed().await;
    cluster.node(0).start(&Start::held());
    cluster.nodes()[0].until("to serve again", |status| status.ready).await;
    assert_eq!(cluster.nodes()[0].post(&path).await, (200, String::new()));
    ring_is(&cluster, &[]).await;
    nothing_is_lost(&cluster, workload).await;
}

/// Kills a node during its decommission, before or after it records its departure on disk. After
/// its restart the node must know that it has left the cluster. It learns this from its disk or
/// from its peers.
async fn left(crash_time: CrashTime) {
    let (mut cluster, workload) = upgraded(3).await;
    cluster.nodes()[2].inject(&crash_time.of(Point::Left)).await;
    let answer = cluster.nodes()[2].try_post("/storage_service/decommission").await;
    assert!(answer.is_err(), "it dies before it can tell: {answer:?}");
    cluster.node(2).killed().await;
    cluster.node(2).start(&Start::held());
    if crash_time == CrashTime::After {
        assert_eq!(cluster.node(2).exited().await, Some(1), "{}", cluster.nodes()[2].log_tail());
        assert!(cluster.nodes()[2].log_tail().contains(LEFT), "{}", cluster.nodes()[2].log_tail());
    } else {
        let is_out = |status: &Status| !status.ready && status.not_ready_reason.contains(LEFT);
        cluster.nodes()[2].until("to hear that it is out", is_out).await;
    }
    ring_is(&cluster, &[]).await;
    nothing_is_lost(&cluster, workload).await;
}

before_and_after!(host_removed, left);
