//! Upgrades a cluster of real nodes. TLS is required both between the nodes and for their Admin
//! services. Clients change the schema meanwhile, and all certificates are replaced during the
//! rolling restart.

use group0_operator::testing::client::group0_node::admin::Admin;
use group0_testkit::cluster::{Cluster, Start, WAIT_MAX, members::CHANGES_MIN, workload::Workload};
use std::net::SocketAddr;

const NODES: usize = 3;

#[tokio::test]
async fn a_cluster_upgrades_over_tls_while_certificates_are_replaced() {
    let mut cluster = Cluster::encrypted(NODES);
    cluster.start(&Start::default()).await;
    let workload = Workload::start(cluster.nodes()).await;
    workload.each_acknowledged(CHANGES_MIN).await;
    for index in 0..NODES {
        cluster.roll(index, &Start::held()).await;
        if index == 0 {
            cluster.encryption().replace();
        }
    }
    cluster.upgrade().await;
    workload.finish(cluster.nodes()).await;
}

#[tokio::test]
async fn an_operator_needs_a_certificate() {
    let mut cluster = Cluster::encrypted(1);
    cluster.start(&Start::default()).await;
    let address = SocketAddr::from((cluster.nodes()[0].address(), 7001));
    let admin = Admin::connect(address, WAIT_MAX, Some(cluster.encryption().client())).await;
    admin.expect("it is trusted").claim_epoch(1).await.expect("and may order");
    if let Ok(admin) = Admin::connect(address, WAIT_MAX, None).await {
        admin.status().await.expect_err("nothing without a certificate");
    }
}
