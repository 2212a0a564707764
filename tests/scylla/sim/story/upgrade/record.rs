//! The stories whose journals and objects each release records. [`super::released`] continues them.

use super::{
    Trap, calm_world,
    cases::{expect, in_pods, on_raft},
    machines::{INSTALL, ROLL},
    schema::without_raft,
};
use crate::sim::{
    recorder::record,
    story::{Story as _, leader::Leader, recovery::Recovery},
};

#[test]
#[ignore = "writes the files of a release: tests/project/released/record COMMIT"]
fn journals_and_objects() {
    let mut on_gossip = calm_world(0, (3, 3));
    // This lets each node stop twice in one command.
    on_gossip.arm([(Trap::Crash, true)]);
    record("upgrade", || expect(&mut on_gossip, INSTALL, 0, "is complete"));
    record("roll", || on_raft(3).roll_setting());
    record("schema", || expect(&mut without_raft(), "upgrade --yes", 0, "is complete"));
    let mut halted = on_raft(3);
    halted.story.errors = Some(60);
    record("halt", || expect(&mut halted, ROLL, 2, "have failed"));
    record("rollback", || halted.undo_setting());
    record("recover", || on_raft(3).lose_and_recover());

    record("pods-topology", || in_pods().follow_pods());
    let mut old = without_raft();
    (old.story.is_in_pods, old.cluster.lacks_schema_version) = (true, false);
    record("pods-schema", || old.follow_pods());
    record("pods-recovery", || assert!(Recovery::run(0, None).1));
    record("pods-recovery-leader", || assert!(Leader::run(0, None).1));
}

#[test]
#[ignore = "writes the files of a release: tests/project/released/record COMMIT"]
fn records_and_rollouts() {
    super::checkpoints::record_all();
}
