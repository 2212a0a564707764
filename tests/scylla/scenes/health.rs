//! Tests `health` on recorded scenes. After a wanted change, `UPDATE_EXPECT=1` writes `health.txt` anew.

use crate::scenes::{ALL, HEALTHY, WITHOUT_REST, expect_each, rows, scene::Scene};
use serde_json::{Value, json};
use std::{fmt::Write as _, thread};

/// Returns the exit code, and each finding with the first digits of its hosts.
fn health(scene: Scene, node: u8, more: &[&str]) -> String {
    let (code, text) = scene.serve_both().run("health", node, &[more, &["-o", "json"]].concat());
    let report: Value = serde_json::from_str(&text).unwrap();
    let mut line = code.to_string();
    for finding in report["findings"].as_array().unwrap() {
        let word = |key: &str| finding[key].as_str().unwrap();
        let hosts =
            finding["hosts"].as_array().unwrap().iter().map(|it| &it.as_str().unwrap()[..4]);
        let lead = if finding["causedBy"].is_null() { ";" } else { " so" };
        if word("code") != "NoRestApi" {
            let _ = write!(line, "{lead} {} {}", word("severity"), word("code"));
            line.extend(hosts.flat_map(|host| [" ", host]));
        }
    }
    line
}

#[test]
fn each_scene_names_its_culprit_with_and_without_rest() {
    let mut text = String::new();
    for row in rows() {
        let (name, node) = (row[0], row[1].parse().unwrap());
        let (with, without) = thread::scope(|scope| {
            let without = scope.spawn(|| health(Scene::load(name), node, &WITHOUT_REST));
            (health(Scene::load(name), node, &[]), without.join().unwrap())
        });
        let _ = writeln!(text, "{name}: {with}");
        if without != with {
            let _ = writeln!(text, "  with CQL alone: {without}");
        }
    }
    expect_each(&expect_test::expect_file!["health.txt"], "", &text);
}

#[test]
fn only_a_move_that_stands_still_becomes_a_problem() {
    let impatient = |name| health(Scene::load(name), 1, &["--stuck-after", "10s"]);
    assert!(impatient("2026.1.11/tablet-stuck-a").starts_with("1; problem TabletMoveSlow 5f80"));
    assert!(impatient("2026.1.11/busy-tablets-a").starts_with('0'));
}

#[test]
fn a_node_that_was_stopped_is_restarting_for_a_while() {
    let stopped = |seconds| health(Scene::load("2026.2.5/one-dead").stopped(3, seconds), 1, &[]);
    assert!(stopped(5).starts_with("0; note NodeRestarting"));
    assert!(stopped(600).starts_with("1; problem NodeDown"));
}

#[test]
fn a_schema_that_differs_at_rest_is_a_problem() {
    let other = json!("0a0a0a0a-0000-11f0-8000-000000000001");
    let scene = || Scene::load(HEALTHY).set("system.local", &[2], "schema_version", &other);
    assert!(health(scene(), 1, &[]).starts_with("1; problem SchemaDiffers"));
    assert_eq!(scene().serve().verdict(1, &[]), "1 SchemaDiffers");
}

#[test]
fn a_table_that_can_abort_a_node_is_not_read() {
    let scene = Scene::load("2026.1.11/stranger-a").setting(ALL, "abort_on_internal_error", "true");
    let replay = scene.serve();
    replay.run("health", 1, &WITHOUT_REST);
    replay.run("check", 1, &WITHOUT_REST);
    let (code, text) =
        replay.run("ok-to-stop", 1, &[&WITHOUT_REST[..], &[&replay.address(1)]].concat());
    assert!(code == 1 && text.contains("do not say which others"), "{text}");
    assert!(replay.requests().iter().all(|request| !request.contains("cluster_status")));
}

#[test]
fn options_choose_what_counts() {
    let replay = Scene::load("2026.1.11/voters-in-one-dc-a").serve();
    let code = |more: &[&str]| replay.run("health", 1, more).0;
    assert_eq!(code(&["--fail-on", "risk"]), 1);
    assert_eq!(code(&["--fail-on", "risk", "--ignore", "VotersInOneDataCenter"]), 0);
    assert_eq!(code(&["--ignore", "VotersInOneDatacentre"]), 2);
    assert_eq!(replay.run("health", 99, &["--ignore", "NoAnswer"]).0, 2, "no node answers");
}

#[test]
fn an_ignored_problem_hides_no_failed_request() {
    let scene = Scene::load("2026.1.11/gossip-ghost-a");
    let replay = scene.failing("GET /storage_service/active_repair/").serve();
    replay.expect("health --ignore GhostInGroup0", '0', &["NotCovered", "repairs"]);
    assert!(!replay.says("health").contains("NotCovered"));
}

#[test]
fn text_of_a_server_stays_text() {
    let name = json!("a\"b\\\n\u{1b}[2J");
    let scene = Scene::load(HEALTHY).set("system.local", ALL, "cluster_name", &name);
    let replay = scene.set("system.local", ALL, "rack", &name).serve();
    for format in ["text", "json", "prometheus"] {
        let (code, text) = replay.run("health", 1, &["-o", format]);
        assert!(code == 0 && !text.contains('\u{1b}'), "{text}");
    }
    let metric = r#"group0_health_status{cluster="a\"b\\\\n\\u{1b}[2J",status="healthy"} 1"#;
    assert!(replay.run("health", 1, &["-o", "prometheus"]).1.contains(metric));
}

/// Adds the keyspace `orders` to a scene.
fn with_orders(scene: &str, replication: &Value) -> Scene {
    Scene::load(scene).answer("system_schema.keyspaces", &[1, 2, 3, 4, 5], |answer| {
        let mut columns = answer["columns"].as_array().unwrap().iter();
        let place = columns.position(|it| it[0] == "replication").unwrap();
        let mut row = answer["rows"][0].clone();
        row[0] = json!("orders");
        row[place] = replication.clone();
        answer["rows"].as_array_mut().unwrap().push(row);
    })
}

#[test]
fn a_joining_node_does_not_count_towards_a_quorum() {
    let replication = json!({"class": "NetworkTopologyStrategy", "dc1": "6"});
    let replay = with_orders("2026.1.11/busy-join-a", &replication).serve_both();
    let words = ["problem TooFewNodes", "6 replicas but 3 nodes", "Next: A node is joining. Wait"];
    replay.expect("health", '1', &words);
}

#[test]
fn replicas_in_a_data_center_without_nodes_are_a_problem_if_quorum_fails() {
    for (name, gone, code) in [
        ("6.0.4/founded-without-raft", "3", '1'),
        ("5.4.9/without-raft", "3", '1'),
        ("2026.2.5/healthy", "1", '0'),
    ] {
        let replication = json!({"class": "NetworkTopologyStrategy", "dc1": "3", "gone": gone});
        let replay = with_orders(name, &replication).serve_both();
        replay.expect(
            "health",
            code,
            &["TooFewNodes", "0 nodes in gone", "\"orders\"", "'dc1': 3};"],
        );
        assert!(replay.requests().iter().all(|request| !request.contains("ALTER")));
    }
}

#[test]
fn a_node_without_tokens_is_advised_only_where_the_release_has_one() {
    for (release, words) in [("2026.1.11", "join_ring: false"), ("6.1.5", "!join_ring")] {
        let scene =
            Scene::load("2026.1.11/voters-in-one-dc-a").on_release(&[1, 2, 3, 4, 5, 6, 7], release);
        scene.serve_both().expect("health", '0', &["VotersInOneDataCenter", words]);
    }
}

#[test]
fn health_lists_only_our_snapshots() {
    let snapshots = [
        ("group0-20260102T030405", 7_000_000),
        ("group0-before-recovery-0a0a0a0a", 0),
        ("nightly", 9),
        ("group0-$(reboot)", 9),
    ];
    let words = [
        "SnapshotKept",
        "group0-20260102T030405 (on 3 nodes, up to 7 MB)",
        "only copy of rows",
        "!nightly",
        "!reboot",
    ];

    Scene::load(HEALTHY).with_snapshots(&snapshots).serve().expect("health", '0', &words);
}

#[test]
fn a_refused_login_comes_before_the_silent_nodes() {
    let replay = Scene::load(HEALTHY).with_login().closed(&[1], "refused").serve();
    let (_, text) = replay.run("health", 1, &["--hosts", &replay.address(3), "-o", "json"]);
    let report: Value = serde_json::from_str(&text).unwrap();
    let codes: Vec<_> =
        report["findings"].as_array().unwrap().iter().map(|it| &it["code"]).collect();
    assert_eq!(codes, ["AccessRefused", "NoAnswer"]);
}
