//! A bad change ends at the first node, and a rollback undoes it.

use super::{
    Trap, Upgrade, calm_world,
    cases::{expect, in_pods, on_raft},
    machines::{INSTALL, ROLL, SETTING},
};
use crate::sim::{
    server::{Family, SECOND, machine::GOSSIP_KEY},
    world::World,
};
use group0_operator::testing::reconcile::act::Platform as _;
use std::collections::BTreeSet;

const UNDO: &str = "upgrade --rollback --yes";

impl World<Upgrade> {
    pub(super) fn undo_setting(&mut self) {
        self.complete("roll --rollback --yes", |it| {
            !it.machine.file.contains_key(SETTING) && !it.machine.loaded.contains_key(SETTING)
        });
    }

    pub(super) fn undo_release(&mut self) {
        // With --yes, the user must give the command of a colleague or of a former release again.
        let is_foreign = self.story.journal["trustedCommands"].is_null()
            && self.story.record.to_string().contains("$RELEASE");
        let line = if is_foreign { &format!("{UNDO} --install $RELEASE") } else { UNDO };
        self.complete(line, |it| it.ended.is_none() && it.machine.release != Some(Family::V2026_2));
    }

    /// Runs a rollback with a kill after each write. Returns the nodes that it has stopped.
    fn with_kills(mut self, undo: fn(&mut Self)) -> Vec<usize> {
        self.story.killed_after = Some(BTreeSet::new());
        undo(&mut self);
        assert_eq!(self.cluster.harm, [""; 0]);
        self.story.stopped
    }
}

/// The order of the stops is not judged in it.
pub(super) fn cluster(count: usize) -> World<Upgrade> {
    let mut world = on_raft(count);
    world.story.leader = 0;
    world.arm([(Trap::Crash, true)]);
    world
}

#[test]
fn errors_of_clients_halt_a_roll_until_it_is_undone_or_accepted() {
    let halted = || {
        let mut world = cluster(3);
        world.story.errors = Some(60);
        for _ in 0..2 {
            expect(&mut world, ROLL, 2, "(60.0 %) have failed with invalid");
        }
        assert_eq!(world.story.stopped, [1]);
        world
    };
    assert_eq!(halted().with_kills(World::undo_setting), [1]);
    let mut world = halted();
    expect(&mut world, &format!("{ROLL} --accept client-errors"), 0, "is complete");
    assert_eq!(world.story.stopped, [1, 2, 0]);
    // A second wrong value is compared with the time before the first, and is undone with it.
    let mut world = halted();
    expect(&mut world, &format!("{ROLL}0"), 2, "more errors");
    assert_eq!(world.with_kills(World::undo_setting), [1]);
}

#[test]
fn a_release_that_crashes_reaches_one_node() {
    let mut world = cluster(3);
    world.story.is_unstable = true;
    expect(&mut world, &INSTALL.replace("5s", "2m"), 2, "upgrade --rollback");
    assert_eq!(world.story.stopped, [1]);
    assert_eq!(world.with_kills(World::undo_release), [1]);
}

#[test]
fn a_crash_during_a_break_counts_and_a_restart_does_not() {
    // A reboot erases the count of crashes, so the node repeats its trial.
    for (is_orderly, reboots, code, words) in [
        (true, false, 0, "is complete"),
        (false, false, 2, "--accept crash"),
        (true, true, 0, "waits for them first"),
    ] {
        let mut world = cluster(3);
        expect(&mut world, &format!("{INSTALL} --stop-after 1"), 0, "clearsnapshot");
        world.now += 10 * 86_400 * SECOND;
        world.cluster.hosts[1].machine.booted_at = reboots.then(|| world.now());
        world.cycle(1, is_orderly);
        world.pass(90 * SECOND);
        expect(&mut world, INSTALL, code, words);
        expect(&mut world, &format!("{INSTALL} --accept crash"), 0, "is complete");
        assert_eq!(world.story.stopped, [1, 2, 0]);
    }
}

#[test]
fn a_node_that_is_down_goes_first_in_a_rollback_and_in_a_second_install() {
    let failed = |line| {
        let mut world = cluster(5);
        world.story.broken = Some(3);
        expect(&mut world, line, 2, "--rollback");
        world.story.excuses = 0;
        world
    };
    assert_eq!(failed(ROLL).with_kills(World::undo_setting), [3, 1, 2]);
    assert_eq!(failed(INSTALL).with_kills(World::undo_release), [3, 1, 2]);
    let mut world = failed(INSTALL);
    expect(&mut world, &INSTALL.replace("$RELEASE", "corrected"), 0, "is complete");
    assert_eq!(world.story.stopped, [1, 2, 3, 3, 4, 0]);
}

#[test]
fn the_way_back_ends_with_the_last_node() {
    let paused = || {
        let mut world = cluster(6);
        expect(&mut world, &format!("{INSTALL} --stop-before-last"), 0, "the change on 5 nodes");
        world
    };
    assert_eq!(paused().with_kills(World::undo_release), [1, 2, 3, 4, 5]);
    let mut world = paused();
    expect(&mut world, "roll --rollback --yes", 1, "`upgrade --rollback`");
    (world.story.journal, world.story.record) = Default::default();
    expect(&mut world, UNDO, 1, "Add --install");
    expect(&mut world, &format!("{UNDO} --install apt"), 0, "Roll 5 nodes back");
    for (broken, code, words) in [(None, 0, "delete the snapshot"), (Some(0), 2, "clearsnapshot")] {
        let mut world = paused();
        world.story.broken = broken;
        expect(&mut world, INSTALL, code, words);
        expect(&mut world, UNDO, 1, "too late");
    }
}

#[test]
fn the_gossip_key_returns_only_while_a_node_still_has_it() {
    let mut world = calm_world(0, (3, 3));
    world.arm([(Trap::Crash, true)]);
    expect(&mut world, "upgrade --yes --stop-before-last", 0, "upgrade --rollback");
    world.complete(UNDO, |it| it.machine.loaded.contains_key(GOSSIP_KEY));
    world.move_to_raft();
    expect(&mut world, UNDO, 1, "too late");
}

#[test]
fn a_rollback_spares_later_edits_and_runs_once() {
    let mut world = cluster(3);
    world.cluster.hosts[0].machine.file.insert(SETTING.into(), "50".into());
    world.roll_setting();
    world.cluster.hosts[1].machine.file.insert(SETTING.into(), "7".into());
    world.cluster.hosts[2].machine.file.insert("other".into(), "1".into());
    expect(&mut world, "roll --rollback --yes", 0, "That edit stays");
    expect(&mut world, "roll --rollback --yes", 0, "is complete");
    let values: Vec<_> =
        world.cluster.hosts.iter().flat_map(|it| it.machine.loaded.values()).collect();
    assert_eq!(values, ["50", "7", "1"]);
    assert_eq!(world.story.stopped.len(), 6);
}

#[test]
fn the_approved_order_outlasts_a_change_of_the_leader() {
    let mut world = calm_world(0, (3, 3));
    world.arm([(Trap::Crash, true)]);
    expect(&mut world, INSTALL, 0, "is complete");
    assert_eq!(world.story.stopped[..3], world.story.stopped[3..]);
}

#[test]
fn a_finished_pod_that_crashes_holds_the_roll_until_it_is_deleted() {
    let mut world = in_pods();
    world.enable_roll();
    while world.story.stopped.len() < 2 {
        world.tend_pods();
    }
    world.arm([(Trap::Crash, true)]);
    world.cycle(world.story.stopped[0], false);
    let reasons: Vec<_> = (0..30).map(|_| world.tend_pods().blocked_by).collect();
    assert_eq!((reasons[29].as_str(), world.story.stopped.len()), ("RollFailed", 2));
    world.story.excuses = 1;
    world.follow_pods();
    assert_eq!(world.cluster.harm, [""; 0]);
}

#[test]
fn without_the_journal_a_node_that_is_down_is_rolled_back_too() {
    let mut world = cluster(5);
    world.story.broken = Some(3);
    expect(&mut world, INSTALL, 2, "--rollback");
    (world.story.journal, world.story.record) = Default::default();
    expect(&mut world, &format!("{UNDO} --install apt"), 0, "Roll 3 nodes back");
    assert_eq!(world.story.stopped, [1, 2, 3, 3, 1, 2]);
}

#[test]
fn a_rollback_of_an_unfinished_correction_also_undoes_the_first_value() {
    let mut world = cluster(3);
    expect(&mut world, &format!("{ROLL} --stop-after 2"), 0, "--rollback");
    expect(&mut world, &format!("{ROLL}0 --stop-after 1"), 0, "--rollback");
    assert_eq!(world.with_kills(World::undo_setting), [1, 2]);
}
