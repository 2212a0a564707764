//! Asks a node for its status through the Admin service.

use group0_operator::{
    admin::{Admin, Why},
    observe::{NodeSeen, admin::node_seen},
};
use k8s_openapi::jiff::Timestamp;
use std::{net::SocketAddr, time::Duration};

pub async fn status(address: SocketAddr) -> Result<NodeSeen, Why> {
    let admin = Admin::connect(address, Duration::from_secs(30), None).await?;
    node_seen(&admin.status().await?, Timestamp::now())
}
