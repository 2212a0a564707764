//! Judges facts that release 0.6 has saved on ScyllaDB 2026.1.18 and 2026.4.2, where its rules were out of date.

use super::judged;

#[test]
fn audit_writes_that_end_within_seconds_get_no_advice() {
    let (code, text) = judged("health", "audit-writes-2026.1.18");

    assert_eq!(code, 1, "{text}");
    assert!(text.contains("problem NodeDown"), "{text}");
    for words in ["AuditWritesPending", "LoginsAudited", "systemctl restart"] {
        assert!(!text.contains(words), "{words}: {text}");
    }
}

#[test]
fn no_new_group_is_planned_while_a_keyspace_may_be_strongly_consistent() {
    let (code, text) = judged("recovery-plan", "strongly-consistent-quorum-lost");

    assert_ne!(code, 0, "{text}");
    assert!(text.contains("strongly-consistent-tables is on"), "{text}");
    assert!(
        text.contains("snapshot save rows --hosts 198.18.") && !text.contains("recovery_leader"),
        "{text}"
    );
}

#[test]
fn a_node_of_2026_4_can_be_replaced_during_a_migration() {
    let (_, text) = judged("health", "migration-one-node-lost-2026.4");

    assert!(text.contains("a lost node can be replaced"), "{text}");
    assert!(!text.contains("no recovery") && !text.contains("UntestedRelease"), "{text}");
}
