//! Tests `--save` and `--from`.

use crate::scenes::scene::{Scene, run};
use std::fs;

/// A file in format 1. It must never be written anew, because later releases must read this one.
const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/dead-node.json");

#[test]
fn the_manual_shows_the_screen_of_the_example() {
    let (code, screen, _) = run(&["health", "--from", EXAMPLE]);
    let first = screen.split("\nnote ").next().unwrap();
    assert_eq!(code, 1);
    assert!(include_str!("../../../docs/tasks/check-health.md").contains(first), "{first}");
    assert_eq!(run(&["ok-to-stop", "10.0.0.1", "--from", EXAMPLE]).0, 1);
    assert_eq!(run(&["kubectl", "health", "--from", EXAMPLE]).1, screen);
}

/// Saved facts have no connection, so they lead to no command.
fn without_command(screen: &str) -> String {
    let kept = screen
        .split("\n\n")
        .filter(|it| !it.starts_with("First try to start") && !it.contains("--dry-run"));
    kept.collect::<Vec<_>>().join("\n\n")
}

#[test]
fn a_file_of_one_command_serves_the_others_and_has_no_password() {
    let folder = tempfile::tempdir().unwrap();
    let [file, password] =
        ["facts", "password"].map(|it| folder.path().join(it).display().to_string());
    fs::write(&password, "a secret\n").unwrap();
    let replay = Scene::load("2026.2.5/majority-lost").serve();
    let login = ["--user", "ops", "--password-file", &password, "--save", &file];
    let (code, screen) = replay.run("health", 1, &login);
    assert_eq!(run(&["health", "--from", &file]), (code, without_command(&screen), String::new()));
    assert!(!fs::read_to_string(&file).unwrap().contains("a secret"));

    let (_, report) = replay.report("check", 1, &["--save", &file]);
    let lost = report["nodes"].as_array().unwrap().iter().filter(|it| it["release"].is_null());
    let lost = lost.map(|node| node["hostId"].as_str().unwrap()).collect::<Vec<_>>().join(",");
    for line in [&["check"][..], &["recovery-plan", "--lost", &lost]] {
        let (code, text, _) = run(&[line, &["--from", &file]].concat());
        let live = replay.run(line[0], 1, &line[1..]);
        assert_eq!((code, text.trim_end()), (live.0, without_command(&live.1).trim_end()));
    }
}

#[test]
fn a_wrong_file_gets_a_clear_error() {
    let (folder, example) = (tempfile::tempdir().unwrap(), fs::read_to_string(EXAMPLE).unwrap());
    let file = folder.path().join("facts").display().to_string();
    for (text, words) in [
        (&example[..example.len() / 2], "not a complete file"),
        (r#"{"status": "healthy"}"#, "not a complete file"),
        (r#"{"group0_facts": 2, "clusters": 0}"#, "a later release"),
        (&example.replace(r#""name":"10.0.0.1""#, r#""name":"$(reboot)""#), "impossible name"),
    ] {
        fs::write(&file, text).unwrap();
        let (code, _, error) = run(&["health", "--from", &file]);
        assert!(code == 2 && error.contains(words), "{error}");
    }
    fs::write(&file, format!("\u{feff}{}", example.replace('\n', "\r\n"))).unwrap();
    assert_eq!(run(&["health", "--from", &file]).0, 1);
}
