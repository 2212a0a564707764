//! Tests membership changes in a cluster of real nodes: decommissioning, removing, replacing and
//! adding nodes. Clients change the schema meanwhile, and no acknowledged change may be lost.

use group0_node::cql::client::{ClientError, CqlClient};
use group0_testkit::cluster::{
    Cluster, Start,
    members::{CHANGES_MIN, host, is_down, ring_is, upgraded},
    workload::Workload,
};

#[tokio::test(flavor = "multi_thread")]
async fn nodes_can_leave_be_removed_and_join_again() {
    let (mut cluster, workload) = upgraded(4).await;
    let (leaving, dead) = (host(&cluster, 2).await, host(&cluster, 3).await);

    let (code, body) =
        cluster.nodes()[0].post(&format!("/storage_service/remove_node?host_id={dead}")).await;
    assert!(
        code == 500 && body.contains("maybe you should use decommission instead?"),
        "{code} {body}"
    );
    cluster.node(3).kill().await;
    cluster.nodes()[0]
        .until("to notice that a node is dead", |status| is_down(status, &dead))
        .await;
    let (code, body) = cluster.nodes()[0]
        .post(&format!("/storage_service/remove_node?host_id={dead}&ignore_nodes="))
        .await;
    assert_eq!((code, body.as_str()), (200, ""));
    ring_is(&cluster, &[leaving]).await;
    workload.each_acknowledged(CHANGES_MIN).await;

    let (code, body) = cluster.nodes()[2].post("/storage_service/decommission").await;
    assert_eq!((code, body.as_str()), (200, ""));
    ring_is(&cluster, &[]).await;
    workload.each_acknowledged(CHANGES_MIN).await;

    // The dead node comes back and learns that it was removed.
    cluster.node(3).start(&Start::held());
    let is_out = |status: &group0_api::v1::Status| {
        !status.ready && status.not_ready_reason.contains("has permanently left the cluster")
    };
    cluster.nodes()[3].until("to hear that it was removed", is_out).await;
    ring_is(&cluster, &[]).await;

    // Without its data it is a new host with the same address.
    cluster.node(3).kill().await;
    cluster.node(3).wipe();
    cluster.node(3).start(&Start::held());
    let fresh = cluster.nodes()[3]
        .until("to come in anew", |status| status.ready && status.bootstrapped)
        .await
        .host_id;
    assert_ne!(fresh, dead);
    ring_is(&cluster, std::slice::from_ref(&fresh)).await;
    workload.each_acknowledged(CHANGES_MIN).await;
    let acknowledged = workload.stop().await;
    for index in [0, 1, 3] {
        acknowledged.assert_on(&cluster.nodes()[index]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dead_nodes_are_removed_before_the_upgrade_of_the_others() {
    let mut cluster = Cluster::new(4);
    cluster.start(&Start::held()).await;
    let workload = Workload::start(&cluster.nodes()[..2]).await;
    let dead = [host(&cluster, 2).await, host(&cluster, 3).await];
    for index in [2, 3] {
        cluster.node(index).kill().await;
    }
    let down =
        |status: &group0_api::v1::Status| status.peers.iter().filter(|peer| !peer.up).count() == 2;
    cluster.nodes()[0].until("to notice that two are dead", down).await;
    cluster.nodes()[1].until("to notice that two are dead", down).await;
    let path = format!("/storage_service/remove_node?host_id={}", dead[0]);
    let (code, body) = cluster.nodes()[0].post(&path).await;
    assert!(code == 500 && body.contains(&dead[1]), "{code} {body}");
    assert_eq!(
        cluster.nodes()[0].post(&format!("{path}&ignore_nodes={}", dead[1])).await,
        (200, String::new())
    );
    let path = format!("/storage_service/remove_node?host_id={}", dead[1]);
    assert_eq!(cluster.nodes()[1].post(&path).await, (200, String::new()));
    for node in &cluster.nodes()[..2] {
        node.proceed().await.expect("it proceeds");
    }
    for node in &cluster.nodes()[..2] {
        node.until("to be final", |status| status.upgrade_state == "use_post_raft_procedures")
            .await;
    }
    ring_is(&cluster, &[]).await;
    workload.each_acknowledged(CHANGES_MIN).await;
    workload.assert_kept(&cluster.nodes()[..2]).await;
}

/// A host without its disk is permanently lost. A new node at the same address must be able to
/// replace it.
#[tokio::test(flavor = "multi_thread")]
async fn a_lost_node_can_be_replaced_at_its_address() {
    let (mut cluster, workload) = upgraded(3).await;
    let lost = host(&cluster, 2).await;
    cluster.node(2).kill().await;
    cluster.node(2).wipe();
    cluster.node(2).start(&Start { replaces: Some(lost.clone()), ..Start::held() });
    let fresh = cluster.nodes()[2]
        .until("to take the place", |status| status.ready && status.bootstrapped)
        .await
        .host_id;
    assert_ne!(fresh, lost);
    ring_is(&cluster, std::slice::from_ref(&fresh)).await;
    workload.each_acknowledged(CHANGES_MIN).await;
    workload.assert_kept(cluster.nodes()).await;
}

/// A person uses CQL statements and restarts to put a node into recovery mode and take it out
/// again. The schema changes that the node acknowledged while in recovery mode must reach all
/// nodes.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_enters_and_leaves_recovery_by_cql() {
    let (mut cluster, workload) = upgraded(3).await;
    let cql = cluster.nodes()[2].cql();
    let mut client = CqlClient::connect(cql).await.expect("it takes clients");
    client
        .query("UPDATE system.scylla_local SET value='recovery' WHERE key='group0_upgrade_state'")
        .await
        .expect("it is ordered");
    let refused = client
        .query(
            "CREATE KEYSPACE too_early WITH replication = {'class': 'SimpleStrategy', \
             'replication_factor': 1}",
        )
        .await;
    assert!(
        matches!(&refused, Err(ClientError::Server(error)) if error.message().contains("Restart it")),
        "{refused:?}"
    );

    cluster.node(2).stop().await;
    cluster.node(2).start(&Start::held());
    cluster.nodes()[2]
        .until("to be in recovery", |status| status.ready && status.upgrade_state == "recovery")
        .await;
    assert!(cluster.nodes()[2].log().contains("RECOVERY mode"));
    let mut client = CqlClient::connect(cql).await.expect("it takes clients");
    let alone = "CREATE KEYSPACE alone WITH replication = {'class': 'SimpleStrategy', \
                 'replication_factor': 1}";
    client.query(alone).await.expect("schema changes go through gossip");
    workload.each_acknowledged(CHANGES_MIN).await;
    client
        .query("DELETE value FROM system.scylla_local WHERE key='group0_upgrade_state'")
        .await
        .expect("it is taken back");

    cluster.node(2).stop().await;
    cluster.node(2).start(&Start::held());
    cluster.complete().await;
    let acknowledged = workload.stop().await;
    for node in cluster.nodes() {
        acknowledged.assert_on(node).await;
        let mut client = CqlClient::connect(node.cql()).await.expect("it takes clients");
        client.query("USE alone").await.expect("what one did in recovery is everybody's");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_has_left_does_not_start_again() {
    let (mut cluster, workload) = upgraded(3).await;
    let (code, body) = cluster.nodes()[2].post("/storage_service/decommission").await;
    assert_eq!((code, body.as_str()), (200, ""));
    let status = cluster.nodes()[2].status().await.expect("its process goes on");
    assert!(
        !status.ready && status.not_ready_reason.contains("has permanently left the cluster"),
        "{}",
        group0_testkit::cluster::brief(&status)
    );
    cluster.node(2).stop().await;
    cluster.node(2).start(&Start::held());
    let code = cluster.node(2).exited().await;
    assert_eq!(code, Some(1), "{}", cluster.nodes()[2].log_tail());
    assert!(
        cluster.nodes()[2].log_tail().contains("has permanently left the cluster"),
        "{}",
        cluster.nodes()[2].log_tail()
    );
    drop(workload.stop().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn group_0_is_controlled_by_rest() {
    let (cluster, workload) = upgraded(3).await;
    let group = cluster.nodes()[0].status().await.expect("it runs").group.expect("it has one");
    let mut hosts = Vec::new();
    for index in 0..3 {
        assert_eq!(
            cluster.nodes()[index].post("/raft/read_barrier?timeout=10").await,
            (200, String::new())
        );
        hosts.push(host(&cluster, index).await);
    }
    let leader = hosts.iter().position(|host| *host == group.leader).expect("a member leads");
    assert_eq!(cluster.nodes()[leader].post("/raft/trigger_stepdown/").await, (200, String::new()));
    let has_other = |status: &group0_api::v1::Status| {
        status
            .group
            .as_ref()
            .is_some_and(|now| !now.leader.is_empty() && now.leader != group.leader)
    };
    cluster.nodes()[leader].until("to follow another leader", has_other).await;
    let path = format!("/raft/trigger_snapshot/{}", group.id);
    assert_eq!(cluster.nodes()[leader].post(&path).await, (200, String::new()));
    let (code, body) = cluster.nodes()[leader]
        .post("/raft/trigger_snapshot/00000000-0000-0000-0000-000000000001")
        .await;
    assert!(code == 500 && body.contains("this node is not in group"), "{code} {body}");
    workload.each_acknowledged(CHANGES_MIN).await;
    drop(workload.stop().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_requests_are_refused() {
    let (cluster, workload) = upgraded(2).await;
    let node = &cluster.nodes()[0];
    let cases = [
        ("/storage_service/remove_node", 400, "host_id"),
        ("/storage_service/remove_node?host_id=nobody", 500, "Invalid host_id nobody"),
        (
            "/storage_service/remove_node?host_id=00000000-0000-0000-0000-000000000001",
            500,
            "host 00000000-0000-0000-0000-000000000001 is not in this cluster",
        ),
    ];
    for (path, code, text) in cases {
        let answer = node.post(path).await;
        assert!(answer.0 == code && answer.1.contains(text), "{path}: {answer:?}");
    }
    drop(workload.stop().await);
}
