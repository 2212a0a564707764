//! Tests readings of a cluster whose list of gossip is too large to fetch from every node.

use crate::scenes::{HEALTHY, scene::Scene};
use serde_json::json;

#[test]
fn nodes_that_agree_share_one_list() {
    let replay = Scene::load(HEALTHY).with_many_tables().serve();
    replay.expect("ok-to-stop .2 --timeout 60", '0', &[]);
    assert_eq!(replay.requests().iter().filter(|it| it.contains("failure_detector")).count(), 1);
}

#[test]
fn a_node_with_another_view_is_heard() {
    let scene = Scene::load(HEALTHY).with_many_tables().isolated(3);
    scene.rest(&[3], "/gossiper/endpoint/live/", &json!([])).serve().expect(
        "ok-to-stop .2",
        '1',
        &[],
    );
}

#[test]
fn a_shared_list_changes_no_verdict() {
    for name in
        ["busy-join-a", "dead-blocks-a", "gossip-ghost-a", "leaving-on-gossip", "majority-lost-a"]
    {
        let scene = || Scene::load(&format!("2026.1.11/{name}"));
        assert_eq!(
            scene().with_many_tables().serve().verdict(1, &[]),
            scene().serve().verdict(1, &[]),
            "{name}"
        );
    }
}

#[test]
fn a_node_that_outlasts_its_hints_needs_a_repair() {
    for (hours, words) in [(2, "!repair it"), (4, "repair it")] {
        Scene::load("2026.1.11/dead-blocks-a").older(hours * 3_600).serve().expect(
            "health",
            '1',
            &[words],
        );
    }
}

/// `recover` polls as the operator does.
#[test]
fn polls_with_a_shared_list_prove_a_loss() {
    let replay = Scene::load("2026.2.5/majority-lost").with_many_tables().with_superuser().serve();
    let line = format!(
        "recover --dry-run --configure=true --restart=true --replace=true --lost {}",
        replay.lost()
    );
    replay.expect(&line, '0', &["6. Restart the leader (the point of no return)"]);
}
