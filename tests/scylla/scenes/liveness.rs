//! Tests that a node which only this program cannot reach is never taken for dead.

use crate::scenes::{ALL, HEALTHY, WITHOUT_REST, scene::Scene};

/// Moves the joins of a scene into the past, because a new node may still have its CQL port closed.
fn settled(name: &str) -> Scene {
    Scene::load(name).set("system.topology_requests", &[1, 2, 3, 6, 7], "end_time", &1000.into())
}

#[test]
fn a_closed_port_gives_no_lost_quorum_no_kill_no_yes_and_no_plan() {
    for (aborts, state, refusal) in
        [("false", "unreadable", "LostNodeAlive"), ("true", "unknown", "NoView")]
    {
        for how in ["refused", "hangs"] {
            let scene = settled(HEALTHY).setting(ALL, "abort_on_internal_error", aborts);
            let replay = scene.closed(&[2, 3], how).serve();
            let report = |command, more: &[&str]| {
                replay.report(command, 1, &[&WITHOUT_REST, &["--timeout", "2"], more].concat())
            };
            let (code, health) = report("health", &[]);
            assert_eq!((code, health["nodes"][1]["state"].as_str()), (2, Some(state)), "{health}");
            assert_eq!(report("check", &[]).0, 2, "{state}");
            let lost = [1, 2].map(|at| health["nodes"][at]["hostId"].as_str().unwrap());
            let (code, text) = replay.run(
                "ok-to-stop",
                1,
                &[&WITHOUT_REST[..], &["--timeout", "2", lost[0]]].concat(),
            );
            assert_eq!(code, 1, "{text}");
            let (_, offer) = report("recovery-plan", &[]);
            assert!(!offer.to_string().contains("NotDeclaredLost"), "{offer}");
            let lost = lost.join(",");
            assert_eq!(
                report("recovery-plan", &["--lost", &lost]).1["refusals"][0]["code"],
                refusal
            );
            let (code, _) = report("recovery-plan", &["--lost", &lost, "--assume-down"]);
            assert_eq!(code == 0, state == "unknown", "the user's word never beats a view");
        }
    }
}

#[test]
fn one_peer_that_sees_a_node_up_is_enough() {
    let scene = settled("2026.1.11/voters-lost-a");
    let replay = scene.set("system.cluster_status", &[7], "up", &true.into()).serve();
    assert_eq!(replay.verdict(1, &WITHOUT_REST), "2 NoAnswer");
    assert_eq!(replay.run("health", 1, &WITHOUT_REST).0, 2);
}

#[test]
fn members_that_have_just_frozen_neither_take_part_nor_join() {
    // Their joins have only just ended, and the first node still sees them up.
    let scene = Scene::load(HEALTHY).set(
        "system.topology_requests",
        ALL,
        "end_time",
        &4_000_000_000_000_i64.into(),
    );
    let replay = scene.closed(&[2, 3], "hangs").serve();
    replay.expect("check --timeout 2", '2', &["!take part", "!is joining the cluster"]);
    replay.expect("health --timeout 2", '2', &["1 of 3 take part; unknown: 2", "!join"]);
}
