//! Runs the commands that read a cluster against recorded answers of real ScyllaDB clusters. Each folder
//! has the scenes of one release, and `verdicts.txt` says what must be found in each.

mod absence;
mod advice;
mod commands;
mod contexts;
mod credentials;
mod facts;
mod gate;
mod health;
mod journey;
mod large;
mod liveness;
mod manual;
mod migration;
mod properties;
mod recover;
mod releases;
mod roll;
mod saved;
mod scene;
mod screens;
mod sizes;
mod stops;
mod unread;

use expect_test::ExpectFile;
use scene::{FOLDER, Scene};
use serde_json::{Value, json};
use std::{collections::BTreeSet, env, fs, path::PathBuf};

const ALL: &[u8] = &[1, 2, 3];
/// Commands that a dry run of `recover` accepts for the steps on the servers.
const HOOKS: &str = "--configure=true --restart=true --replace=true";
const HEALTHY: &str = "2026.1.11/healthy-3-a";
const ON_GOSSIP: &str = "2026.1.11/healthy-gossip-b";
/// Nothing listens on this port, so only CQL is left.
const WITHOUT_REST: [&str; 2] = ["--api-port", "1"];

/// The scenes of `GROUP0_SCENES=sample`: several releases and kinds of trouble. None waits for a time-out.
const SAMPLE: [&str; 6] = [
    "5.4.9/without-raft",
    "6.0.4/founded-without-raft",
    "2026.1.11/halted-a",
    "2026.1.11/two-groups-a",
    ON_GOSSIP,
    "2026.2.5/majority-lost",
];

fn is_sample() -> bool {
    env::var("GROUP0_SCENES").as_deref() == Ok("sample")
}

/// The rows of the scenes that this run tests.
fn rows() -> impl Iterator<Item = Vec<&'static str>> {
    all_rows().filter(|row| !is_sample() || SAMPLE.contains(&row[0]))
}

/// Compares the text of each scene with a file that has those of all. `heading` precedes the name of a scene.
fn expect_each(file: &ExpectFile, heading: &str, text: &str) {
    if !is_sample() {
        return file.assert_eq(text);
    }
    let (mut expected, mut is_chosen) = (String::new(), false);
    for line in file.data().split_inclusive('\n') {
        let name = line.strip_prefix(heading).and_then(|rest| rest.split([':', '\n']).next());
        if let Some(row) = all_rows().find(|row| Some(row[0]) == name) {
            is_chosen = SAMPLE.contains(&row[0]);
        }
        if is_chosen {
            expected += line;
        }
    }
    assert!(text == expected, "expected:\n{expected}\nfound:\n{text}");
}

/// The rows of `verdicts.txt`, as their cells.
fn all_rows() -> impl Iterator<Item = Vec<&'static str>> {
    let lines = include_str!("verdicts.txt").lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split('|').map(str::trim).collect())
}

fn verdict(scene: Scene) -> String {
    scene.serve().verdict(1, &[])
}

#[test]
fn each_scene_gets_its_verdict_and_no_node_is_harmed() {
    for row in rows() {
        let (name, node) = (row[0], row[1].parse().unwrap());
        let without = Scene::load(name).serve_both().verdict(node, &WITHOUT_REST);
        assert_eq!(&without, row.get(3).unwrap_or(&row[2]), "{name}");
        let replay = Scene::load(name).serve_both();
        assert_eq!(replay.verdict(node, &[]), row[2], "{name}");
        let is_on_raft = !row[2].contains("Topology") && !name.starts_with("5.");
        for request in replay.requests() {
            let (_, request) = request.split_once(' ').unwrap();
            let reads = ["SELECT ", "GET ", "POST /raft/read_barrier"];
            assert!(reads.iter().any(|start| request.starts_with(start)), "{request}");
            // On 6.x that table passes over a host that only gossips.
            let can_abort = (request.contains("cluster_status") && !name.starts_with("6."))
                || request.contains("/nodes/");
            assert!(!(can_abort && is_on_raft), "{name}: {request}");
        }
    }
}

#[test]
fn every_scene_has_a_verdict() {
    let entries =
        |path: PathBuf| fs::read_dir(path).into_iter().flatten().map(|it| it.unwrap().path());
    let files = entries(FOLDER.into()).flat_map(entries);
    let name = |path: &str| Some(path[FOLDER.len() + 1..].strip_suffix(".json.gz")?.to_owned());
    let scenes: BTreeSet<_> = files.filter_map(|path| name(path.to_str()?)).collect();
    assert_eq!(scenes, all_rows().map(|row| row[0].to_owned()).collect());
    assert!(SAMPLE.iter().all(|name| scenes.contains(*name)));
}

#[test]
fn the_rules_of_group_0_hold_on_every_release() {
    for release in ["5.4.9", "6.2.3", "2025.1.0", "2026.2.0", "2027.1.0"] {
        let other = Some("0a0a0a0a-0000-11f0-8000-000000000001");
        let split =
            Scene::load(HEALTHY).on_release(ALL, release).marker(&[2], "raft_group0_id", other);
        assert!(verdict(split).contains("OtherGroup0"), "{release}");
        let lost = Scene::load("2026.1.11/voters-lost-a").on_release(&[1, 2, 6, 7], release);
        assert!(verdict(lost).contains("QuorumLost"), "{release}");
    }
}

#[test]
fn new_and_mixed_releases_are_named() {
    assert_eq!(verdict(Scene::load(HEALTHY).on_release(ALL, "2027.1.0")), "0 UntestedRelease");
    assert_eq!(verdict(Scene::load(HEALTHY).on_release(&[2], "2026.2.5")), "1 MixedReleases");
    let early = verdict(Scene::load(ON_GOSSIP).on_release(&[2], "2025.4.1"));
    assert_eq!(early, "1 MixedReleases TopologyNotOnRaft");
}

#[test]
fn one_node_without_a_start_condition_is_found() {
    for (key, before, after) in [
        ("group0_upgrade_state", "1 InRecovery", "1 MarkerMissing"),
        ("raft_group0_id", "1 NoGroup0", "1 NoGroup0"),
        ("auth_version", "1 AuthNotOnRaft", "1 MarkerMissing"),
        ("view_builder_version", "1 ViewsNotOnRaft", "1 MarkerMissing"),
        ("group0_schema_version", "1 NoSchemaVersion", "1 NoSchemaVersion"),
        ("service_level_version", "0", "0"),
    ] {
        let scene = || Scene::load(HEALTHY).marker(&[3], key, None);
        assert_eq!(verdict(scene()), before, "{key}");
        assert_eq!(verdict(scene().on_release(ALL, "2026.2.5")), after, "{key}");
    }
}

#[test]
fn a_table_that_fails_leaves_the_other_facts_and_holds_the_request_back() {
    let fail = |answer: &mut Value| *answer = json!({"code": 0, "error": "broken \u{1b}[2J"});
    let lost = Scene::load("2026.1.11/voters-lost-a").answer("system.peers", &[1, 2], fail);
    assert_eq!(verdict(lost), "1 NoAnswer QuorumLost TableUnreadable");
    for table in ["system.raft_state", "system.config", "system_schema.keyspaces"] {
        let replay = Scene::load(ON_GOSSIP).answer(table, &[2], fail).serve();
        assert_eq!(replay.verdict(1, &[]), "1 TableUnreadable TopologyNotOnRaft", "{table}");
        assert!(!replay.run("check", 1, &[]).1.contains('\u{1b}'));
    }
}

#[test]
fn every_node_is_asked_once_however_it_is_found() {
    let replay = Scene::load(HEALTHY).serve();
    let again = [replay.address(2), replay.address(1), replay.address(9)].join(",");
    assert_eq!(replay.verdict(1, &["--hosts", &again]), "0 UnusedAddress");
    let requests = replay.requests();
    let first = requests.iter().filter(|request| request.ends_with("FROM system.versions"));
    assert_eq!(first.count(), 3, "{requests:#?}");
}

/// Returns the titles of the steps of the plan for a scene whose nodes 3 to 5 are lost.
fn steps(release: &str) -> Vec<String> {
    let replay = Scene::load("2026.1.11/voters-lost-a").on_release(&[1, 2, 6, 7], release).serve();

    let (code, report) = replay.report("recovery-plan", 1, &["--lost", &replay.lost()]);
    assert_eq!((code, &report["plan"]["procedure"]), (0, &json!("RecoveryLeader")), "{report}");
    assert!(!report.to_string().contains("'recovery'"), "a node would not start: {report}");
    let steps = report["plan"]["steps"].as_array().unwrap().iter();
    steps.map(|step| step["title"].as_str().unwrap().into()).collect()
}

#[test]
fn the_leader_restarts_before_other_survivors_forget_their_group() {
    let expected = expect_test::expect![[r"
        Keep the lost nodes out
        Confirm the leader
        Take a snapshot on every survivor
        Name the leader in scylla.yaml on every survivor
        Forget the former group 0 on the leader only
        Restart the leader
        Exclude the lost nodes
        Let each other survivor join, one after the other
        Clear recovery_leader on every survivor
        Remove the lost nodes that the cluster can do without
        Repair the data
        Delete the log of the former group 0 on every survivor
        Verify the cluster"]];
    expected.assert_eq(&steps("2026.2.5").join("\n"));
    assert!(!steps("2025.2.0").iter().any(|title| title.starts_with("Exclude")));
}
