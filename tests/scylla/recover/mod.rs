//! Runs `recover` as a process against simulated nodes of ScyllaDB 2026.1 on loopback. `stories.py` has
//! the stories, and `nodes.py` the nodes.

#![expect(clippy::unwrap_used, reason = "a panic reports the failure of a test")]

use group0_testkit::subnet::Subnet;
use std::process::Command;

fn tell(story: &str) {
    let (subnet, folder) = (Subnet::take(), tempfile::tempdir().unwrap());
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/scylla/recover/stories.py");
    let arguments =
        ["-B", script, env!("CARGO_BIN_EXE_group0-operator"), &subnet.host(0).to_string(), story];
    let output = Command::new("python3").args(arguments).current_dir(&folder).output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat())
    );
}

#[test]
fn a_kill_after_each_write_repeats_no_replacement_and_no_finished_repair() {
    tell("kills");
}

#[test]
fn a_replacement_whose_node_starts_late_is_not_repeated() {
    tell("slow_start");
}

#[test]
fn each_failed_replacement_ends_with_the_command_that_goes_on() {
    tell("setbacks");
}

#[test]
fn after_an_unforeseen_loss_of_a_last_replica_the_repair_waits_for_the_load() {
    tell("dropped");
}

#[test]
fn a_declared_host_that_answers_late_stops_the_recovery() {
    tell("late_answer");
}

#[test]
fn a_removal_fills_no_survivor() {
    tell("room");
}

#[test]
fn a_newer_release_needs_its_option() {
    tell("newer");
}

#[test]
fn a_run_without_journal_and_ssh_names_the_loss_and_the_repair() {
    tell("without_journal");
}

#[test]
fn a_lost_minority_is_replaced_unless_the_user_shrinks() {
    tell("minority");
}

#[test]
fn a_user_without_machines_can_still_shrink_after_the_approval() {
    tell("late_shrink");
}
