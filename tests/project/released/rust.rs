//! Tests that programs written against a former release still compile, and still work.

use crate::released::{
    d7c5a0f7, d858af8a, dc952efb, e0b12b8, r45e9e290, r0363b222, r12507bff, release::Release,
};
use group0_testkit::{
    binary::cargo,
    cluster::{Cluster, Start},
};
use std::process::Command;

#[test]
fn every_released_rust_path_keeps_its_signature_and_none_is_added() {
    // The script runs Cargo, which needs the same environment as outside a test.
    let (cargo, mut check) = (cargo(), Command::new("python3"));
    for (name, _) in cargo.get_envs() {
        check.env_remove(name);
    }
    check.current_dir(env!("CARGO_MANIFEST_DIR")).args(["tests/project/released/api.py", "check"]);
    let output = check
        .args(Release::all().iter().map(|release| release.path("")))
        .output()
        .expect("python3 runs");
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}

#[test]
fn the_check_of_the_api_notices_each_planted_addition() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/project/released/api_test.py");
    let output = Command::new("python3").args(["-B", script]).output().expect("python3 runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[tokio::test]
async fn the_programs_of_each_release_work() {
    let mut cluster = Cluster::new(1);
    cluster.start(&Start::default()).await;
    let address = (cluster.node(0).address(), 7001).into();
    let first = e0b12b8::admin::status(address).await.expect("the node answers");
    let second = dc952efb::admin::status(address).await.expect("the node answers");
    assert_eq!(first.host, second.host);

    let (node, scylla) = (e0b12b8::crd::upgrade().spec, dc952efb::crd::upgrade().spec);
    let observed = dc952efb::planner::observation(second);
    assert_eq!(e0b12b8::planner::phase(&node, &observed), "Preflight");
    let status = dc952efb::planner::status(&node, &observed);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));
    assert_eq!(dc952efb::planner::status(&scylla, &observed).blocked_by, "ClusterNotReady");

    let third = d7c5a0f7::admin::status(address).await.expect("the node answers");
    let status = d7c5a0f7::planner::status(&d7c5a0f7::crd::upgrade().spec, third);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));

    let fourth = r45e9e290::admin::status(address).await.expect("the node answers");
    let status = r45e9e290::planner::status(&r45e9e290::crd::upgrade().spec, fourth);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));

    let fifth = r12507bff::admin::status(address).await.expect("the node answers");
    let status = r12507bff::planner::status(&r12507bff::crd::upgrade().spec, fifth);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));

    let sixth = d858af8a::admin::status(address).await.expect("the node answers");
    let status = d858af8a::planner::status(&d858af8a::crd::upgrade().spec, sixth);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));

    let seventh = r0363b222::admin::status(address).await.expect("the node answers");
    let status = r0363b222::planner::status(&r0363b222::crd::upgrade().spec, seventh);
    assert_eq!(status.nodes[0].host_id, Some(first.host.to_string()));
}
