//! Asks a node for its status through the Admin service.

use group0_operator::dialect::group0::{
    ObservedNode,
    client::{admin::Admin, status::observed_node},
};
use k8s_openapi::jiff::Timestamp;
use std::{net::SocketAddr, time::Duration};

pub async fn status(address: SocketAddr) -> Result<ObservedNode, String> {
    let admin = Admin::connect(address, Duration::from_secs(30), None).await?;
    observed_node(&admin.status().await?, Timestamp::now())
}
