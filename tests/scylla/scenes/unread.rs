//! Fails each request of a command in turn. The command must refuse, or say something about it.
//!
//! The tests list the exceptions. `system.cluster_status` stands in for gossip, and the host id only matches the two ports.
//! `recovery-plan` works through CQL alone.

use crate::scenes::{HEALTHY, scene::Scene};
use expect_test::expect;

/// Returns the requests whose failure leaves a yes as it was.
fn unnoticed(name: &str, lines: &[&str]) -> String {
    // Addresses and times differ between two replays.
    let words = |text: &str| text.replace(|it: char| !it.is_alphabetic(), "");
    let mut before = Vec::new();
    for line in lines {
        let replay = Scene::load(name).serve();
        before.push((line, replay.says(line), replay.requests().join(" ").replace('?', " ") + " "));
    }
    let mut all = Vec::new();
    for request in Scene::load(name).recorded() {
        let mut replay = None;
        for (line, former, _) in before.iter().filter(|it| it.2.contains(&format!("{request} "))) {
            let text = replay
                .get_or_insert_with(|| Scene::load(name).failing(&request).serve())
                .says(line);
            assert!(
                former.starts_with('0') || !text.starts_with('0'),
                "{line} without {request}: {text}"
            );
            if text.starts_with('0') && words(&text) == words(former) {
                all.push(format!("{}: {request}\n", line.split(' ').next().unwrap()));
            }
        }
    }
    all.sort();
    all.concat()
}

#[test]
fn in_a_healthy_cluster() {
    expect![["
        health: GET /failure_detector/endpoints/
        health: GET /storage_service/hostid/local
        ok-to-stop: GET /failure_detector/endpoints/
        ok-to-stop: GET /storage_service/hostid/local
    "]]
    .assert_eq(&unnoticed(HEALTHY, &["health", "ok-to-stop .2"]));
}

#[test]
fn after_the_loss_of_the_majority() {
    let name = "2026.1.11/majority-lost-a";
    let plan = format!("recovery-plan --lost {}", Scene::load(name).serve().lost());
    expect![["
        recovery-plan: GET /failure_detector/endpoints/
        recovery-plan: GET /raft/leader_host
        recovery-plan: GET /storage_service/active_repair/
        recovery-plan: GET /storage_service/hostid/local
        recovery-plan: GET /storage_service/nodes/joining
        recovery-plan: GET /storage_service/nodes/leaving
        recovery-plan: POST /raft/read_barrier
    "]]
    .assert_eq(&unnoticed(name, &["ok-to-stop .1", &plan]));
}
