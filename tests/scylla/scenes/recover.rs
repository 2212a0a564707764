//! Tests that `recover --dry-run` is the real run up to its question, and that a begun recovery
//! keeps its procedure.

use crate::scenes::{rows, scene::Scene};
use std::cell::OnceCell;

#[test]
fn each_scene_gives_a_dry_run_the_verdict_of_the_real_run() {
    let mut refused_by_the_engine = 0;
    for row in rows() {
        let (replay, node) = (Scene::load(row[0]).serve(), row[1].parse().unwrap());
        let (folder, lost) = (tempfile::tempdir().unwrap(), replay.lost_as_seen_by(node));
        let journal = folder.path().join("journal");
        let mut line = vec!["--journal", journal.to_str().unwrap()];
        line.extend(["--configure=true", "--restart=true", "--replace=true"]);
        if !lost.is_empty() {
            line.extend(["--lost", &lost]);
        }
        let (dry, text) = replay.run("recover", node, &[&line[..], &["--dry-run"]].concat());
        assert_eq!(folder.path().read_dir().unwrap().count(), 0, "{}", row[0]);
        // Without a terminal, the question ends the real run with 3.
        let (real, _) = replay.run("recover", node, &line);
        assert_eq!(dry, if real == 3 { 0 } else { real }, "{}: {text}", row[0]);
        refused_by_the_engine += usize::from(real == 2 && journal.exists());
    }
    assert!(refused_by_the_engine > 0);
}

/// Node 1 has founded the new group 0, and node 2 is in the former. One of them has this state.
fn with_state(node: u8, state: &str) -> Scene {
    let scene = Scene::load("2026.2.5/new-group").on_release(&[1, 2], "2026.1.11");
    scene.marker(&[node], "group0_upgrade_state", Some(state))
}

#[test]
fn an_interrupted_join_gets_its_cure_and_no_new_cluster() {
    let replay = with_state(1, "synchronize").serve();
    let cqlsh = format!("cqlsh {}", replay.address(1));
    let cure = [&cqlsh, "IF value = 'synchronize'", "systemctl restart", "!new cluster"];
    replay.expect(&format!("recovery-plan --lost {}", replay.lost()), '0', &cure);
    replay.expect("health", '1', &cure);
}

#[test]
fn a_survivor_that_has_only_the_id_of_the_new_group_keeps_its_state() {
    let group = OnceCell::new();
    let scene = with_state(2, "synchronize").answer("system.scylla_local", &[1], |answer| {
        let row = answer["rows"].as_array().unwrap().iter().find(|row| row[0] == "raft_group0_id");
        group.get_or_init(|| row.unwrap()[1].clone());
    });
    let replay = scene.marker(&[2], "raft_group0_id", group.get().unwrap().as_str()).serve();

    let words = ["catch up", "!IF value = 'synchronize'", "!new cluster"];
    replay.expect(&format!("recovery-plan --lost {}", replay.lost()), '0', &words);
    replay.expect("health", '1', &words);
}

#[test]
fn no_other_state_of_a_survivor_changes_the_procedure() {
    let replay = with_state(1, "use_pre_raft_procedures").serve();
    let words = ["start each survivor", "!new cluster"];
    replay.expect(&format!("recovery-plan --lost {}", replay.lost()), '2', &words);
}
