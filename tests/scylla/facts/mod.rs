//! Judges facts that release 0.4 has saved on real servers, in states for which its verdict was wrong.

mod absent;
mod releases;
mod replacement;

use serde_json::Value;
use std::process::Command;

/// Returns the exit code, and the text without its line breaks. A plan gets each silent host as lost.
fn judged(command: &str, name: &str) -> (i32, String) {
    let path = format!("{}/tests/scylla/facts/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let mut line = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    line.args([command, "--from", &path]);

    let saved: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    let nodes = saved["clusters"][0]["survey"]["nodes"].as_array().unwrap();
    let silent = nodes.iter().filter(|node| node["answer"].get("Err").is_some());
    let lost: Vec<_> = silent.map(|node| node["host_id"].as_str().unwrap()).collect();
    if command == "recovery-plan" && !lost.is_empty() {
        line.args(["--lost", &lost.join(",")]);
    }

    let output = line.output().unwrap();
    let words: Vec<_> = str::from_utf8(&output.stdout).unwrap().split_whitespace().collect();
    (output.status.code().unwrap(), words.join(" "))
}

#[test]
fn the_plan_names_the_rows_that_a_lowering_drops() {
    let (code, text) = judged("recovery-plan", "lowered-rf-quorum-lost");

    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("DELETE the last surviving replica of 50.0 % of the tokens of shop.rows"),
        "{text}"
    );
    assert!(text.contains("nodetool snapshot -t group0-before-recovery-505826d0"), "{text}");
    assert!(
        text.contains("Rows of shop.rows are missing until the plan has loaded them"),
        "{text}"
    );

    let load = text.find("snapshot load --name group0-before-recovery-505826d0 --table shop.rows");
    assert!(load.is_some() && load < text.find("nodetool cluster repair"), "{text}");
}

#[test]
fn a_cluster_is_not_healthy_while_only_a_snapshot_has_rows() {
    let (code, text) = judged("health", "recovery-left-rows-to-load");

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("RowsOnlyInSnapshot") && text.contains("snapshot load --name"), "{text}");
}

#[test]
fn health_says_if_it_could_not_look_for_rows_in_a_snapshot() {
    let facts = include_str!("recovery-left-rows-to-load.json");
    let mut saved: Value = serde_json::from_str(facts).unwrap();
    saved["clusters"][0]["survey"]["unloaded"] = serde_json::json!({"unread": "forbidden"});
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, saved.to_string()).unwrap();

    let mut line = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    let output = line.args(["health", "-o", "json", "--from"]).arg(file.path()).output().unwrap();
    let text = str::from_utf8(&output.stdout).unwrap();

    assert!(text.contains("not covered: rows that only a snapshot has"), "{text}");
    assert!(text.contains("forbidden"), "{text}");
}

#[test]
fn a_node_that_still_streams_for_its_decommission_stays_a_survivor() {
    let (code, text) = judged("recovery-plan", "decommission-streaming-quorum-lost");

    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("`leave` is cancelled or rolled back")
            && !text.contains("are certainly lost"),
        "{text}"
    );
}

#[test]
fn an_index_on_tablets_in_one_rack_forbids_the_next_release() {
    let (code, text) = judged("check", "views-one-rack-2025.1");
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("would not start with 2026.1") && text.contains("do it now"), "{text}");

    let (code, text) = judged("recovery-plan", "views-one-rack-quorum-lost");
    assert_eq!(code, 2, "{text}");
    assert!(
        !text.contains("--to") && text.contains("group0-operator snapshot save rows --hosts"),
        "{text}"
    );
}
