//! Judges facts from the replacement of a node, which real servers with authentication have given.

use std::process::Command;

/// Returns the screen of `health` without its line breaks.
fn health(name: &str) -> String {
    let path = format!("{}/tests/scylla/facts/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let program = env!("CARGO_BIN_EXE_group0-operator");
    let output = Command::new(program).args(["health", "--from", &path]).output().unwrap();

    assert_eq!(output.status.code(), Some(1));
    str::from_utf8(&output.stdout).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn audit_writes_are_named_with_their_end_before_any_barrier_waits() {
    let text = health("audit-writes-of-three");

    assert!(text.contains("AuditWritesPending 198.18.1.1, 198.18.1.2"), "{text}");
    assert!(text.contains("time out by 2027-01-05T18:05:50Z"), "{text}");
    assert!(!text.contains("systemctl restart"), "{text}");
}

#[test]
fn a_barrier_after_a_loss_is_a_problem_within_its_first_minutes() {
    let text = health("replacement-barrier-after-login");

    assert!(text.contains("problem BarrierStuck 198.18.77.4, 198.18.77.3"), "{text}");
    assert!(text.contains("time out by 2027-01-05T13:32:50Z"), "{text}");
    assert!(text.contains("can roll the new node back") && !text.contains("KILL"), "{text}");
}

#[test]
fn a_new_node_that_has_died_does_not_join() {
    let text = health("new-node-died-in-rollback");

    assert!(text.contains("problem JoinFailed d84cd062"), "{text}");
    assert!(text.contains("Rolled back: Failed stream ranges"), "{text}");
    assert!(!text.contains("which is normal") && !text.contains("joining"), "{text}");
}
