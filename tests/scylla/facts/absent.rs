//! Judges facts of real servers, of which some are away, or would not return from a stop.

use std::process::Command;

/// Returns the exit code, and the text without its line breaks.
fn run(name: &str, line: &str) -> (i32, String) {
    let path = format!("{}/tests/scylla/facts/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
    let output = command.args(line.split(' ')).args(["--from", &path]).output().unwrap();

    let words: Vec<_> = str::from_utf8(&output.stdout).unwrap().split_whitespace().collect();
    (output.status.code().unwrap(), words.join(" "))
}

/// The time of the stop is edited. These facts lack the tables, so the default grace period counts.
#[test]
fn a_node_that_is_down_for_twelve_days_gets_no_start_command() {
    let (code, text) = run("down-for-12-days", "health");

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("can bring deleted rows back") && text.contains("--lost"), "{text}");
    assert!(!text.contains("systemctl start"), "{text}");
}

#[test]
fn a_start_that_hangs_after_a_crash_is_a_problem() {
    let (code, text) = run("disk-full-hangs-in-start", "health");

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("NodeDown 198.18.77.3") && text.contains("cause is unknown"), "{text}");
}

#[test]
fn the_log_of_a_node_that_has_crashed_comes_before_its_start() {
    let (code, text) = run("start-failed-on-sstable", "health");

    assert_eq!(code, 1, "{text}");
    assert!(text.find("journalctl").unwrap() < text.find("systemctl start").unwrap(), "{text}");
}

#[test]
fn a_majority_in_maintenance_mode_gets_no_recovery() {
    let lost = "e24b3fcd-32a6-4c8c-beab-49603fb25c8c,0a45f7fa-a1a6-4ec1-8e43-8f20b1af77d7";
    let (code, text) =
        run("maintenance-mode-two-of-three", &format!("recovery-plan --lost {lost}"));

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("No recovery is needed") && text.contains("maintenance mode"), "{text}");
}

#[test]
fn a_setting_that_is_only_in_the_file_forbids_a_stop() {
    let (code, text) = run("rf-rack-valid-in-file", "ok-to-stop 198.18.1.1");

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("would not start again: rf_rack_valid_keyspaces is on"), "{text}");
}
