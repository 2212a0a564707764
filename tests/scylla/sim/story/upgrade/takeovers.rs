//! A run belongs to the cluster: people without its journal continue or undo it, and none of them passes a halt.

use super::{
    Trap, Upgrade, calm_world,
    cases::expect,
    machines::{INSTALL, ROLL, SETTING},
    rollbacks::cluster,
};
use crate::sim::{
    server::{Family, SECOND},
    world::World,
};

pub type Colleague = fn(&mut World<Upgrade>);

impl World<Upgrade> {
    pub(super) fn sleep_if_due(&mut self) {
        self.story.sleep.iter_mut().for_each(|it| it.0 -= 1);
        // Before the first record, nothing has changed that another person could take over.
        let due = self
            .story
            .sleep
            .take_if(|it| it.0 == 0)
            .filter(|_| self.story.record.to_string().contains(r#""what""#));
        let Some((_, colleague)) = due else { return };
        let own = self.story.journal.take();
        self.pass(70 * SECOND);
        colleague(self);
        (self.story.journal, self.story.is_unlocked, self.story.actions) = (own, true, 0);
        self.arm([(Trap::Killed, true)]);
    }

    pub(super) fn elsewhere(&mut self) -> &mut Self {
        self.story.journal.take();
        self
    }

    fn with_setting(&self) -> usize {
        self.cluster.hosts.iter().filter(|it| it.machine.loaded.contains_key(SETTING)).count()
    }
}

/// Lets the first person sleep after each write in turn. That person must do nothing after waking.
pub(super) fn after_each_write(new: impl Fn() -> (World<Upgrade>, String), colleague: Colleague) {
    let mut takeovers = 0;
    for writes in 1.. {
        let (mut world, line) = new();
        world.story.sleep = Some((writes, colleague));
        let (code, events) = world.run(&line);
        assert_eq!(world.cluster.harm, [""; 0], "write {writes}");
        if world.story.sleep.is_some() {
            break;
        } else if world.armed.contains_key(&Trap::Killed) {
            takeovers += 1;
            assert!(code.is_some() && world.story.actions == 0, "write {writes}: {events}");
            assert!(!world.story.record.to_string().contains(r#""what""#), "write {writes}");
        }
    }
    assert!(takeovers > 10, "{takeovers}");
}

fn on_gossip() -> World<Upgrade> {
    let mut world = calm_world(0, (3, 3));
    world.arm([(Trap::Crash, true)]);
    world
}

/// Another person takes only a shipped script over without a question.
fn with_apt() -> String {
    INSTALL.replace("$RELEASE", "apt")
}

fn with_bad_setting() -> World<Upgrade> {
    let mut world = cluster(3);
    world.story.errors = Some(60);
    world
}

#[test]
fn another_person_finishes_an_upgrade_after_each_write() {
    after_each_write(
        || (on_gossip(), with_apt()),
        |world| {
            expect(world, "upgrade --resume --yes --pause 5s", 0, "complete, on release 2026.2");
            assert_eq!((world.story.stopped.len(), world.cluster.has_empty_auth), (6, false));
        },
    );
}

#[test]
fn another_person_undoes_a_run_after_each_write() {
    after_each_write(|| (cluster(3), ROLL.into()), World::undo_setting);
    after_each_write(|| (cluster(3), with_apt() + " --stop-before-last"), World::undo_release);
}

#[test]
fn a_retry_after_each_write_spreads_no_bad_setting() {
    after_each_write(
        || (with_bad_setting(), ROLL.into()),
        |world| {
            expect(world, ROLL, 2, "more errors");
            assert_eq!(world.with_setting(), 1);
            world.elsewhere().undo_setting();
        },
    );
}

#[test]
fn another_person_finishes_a_recovery_after_each_write() {
    let lost = || {
        let mut world = cluster(3);
        let line = world.lose_majority();
        (world, line)
    };
    after_each_write(lost, |world| {
        let lost: Vec<_> = world.lost.iter().map(ToString::to_string).collect();
        expect(world, &format!("recover --lost {}", lost.join(",")), 0, "is complete");
    });
}

#[test]
fn no_spelling_and_no_other_roll_ends_a_halt() {
    let mut world = with_bad_setting();
    expect(&mut world, ROLL, 2, "more errors");
    for (more, code) in
        [(".0", 1), (" --set other=1", 1), (" --prepare true", 1), (" --watch 0", 2)]
    {
        expect(world.elsewhere(), &format!("{ROLL}{more}"), code, "has failed");
    }
    expect(world.elsewhere(), "upgrade --yes", 0, "is complete");
    expect(world.elsewhere(), "roll --yes --set other=1", 0, "interrupts");
    expect(world.elsewhere(), ROLL, 2, "more errors");
    assert_eq!(world.with_setting(), 1);
    world.elsewhere().undo_setting();

    let mut world = cluster(3);
    world.story.is_unstable = true;
    expect(&mut world, &INSTALL.replace("5s", "2m"), 2, "crashed");
    world.story.is_unstable = false;
    world.pass(90 * SECOND);
    expect(world.elsewhere(), "upgrade --to 2026.2.9 --install $RELEASE", 3, "Install 2026.2.9");
    expect(world.elsewhere(), "roll --yes", 0, "interrupts");
    for to in ["2026.2.5", "2026.2"] {
        expect(world.elsewhere(), &INSTALL.replace("2026.2", to), 2, "--accept crash");
    }
    assert_eq!(
        world.cluster.hosts.iter().filter(|it| it.machine.release == Some(Family::V2026_2)).count(),
        1
    );
}

#[test]
fn a_half_changed_cluster_without_a_record_is_no_fresh_one() {
    let mut world = with_bad_setting();
    expect(&mut world, ROLL, 2, "more errors");
    world.story.record.take();
    expect(world.elsewhere(), ROLL, 2, "partly changed");
    expect(&mut world, "roll --rollback --yes", 0, "the change stays on db-1");
    assert_eq!(world.with_setting(), 1);
}

#[test]
fn a_halt_for_errors_that_have_gone_needs_no_acceptance() {
    let mut world = with_bad_setting();
    expect(&mut world, &format!("{ROLL} --accept client-errors"), 2, "more errors");
    world.story.errors = Some(2);
    expect(world.elsewhere(), "roll --resume --yes", 0, "is complete");
    assert_eq!(world.story.stopped, [1, 2, 0]);
}

#[test]
fn limits_hold_for_the_whole_run() {
    let mut world = on_gossip();
    for (limit, restarts) in [
        ("--until 2020-01-01T00:00Z", 0),
        ("--stop-after 1", 1),
        ("--stop-after 1", 1),
        ("--data-center other", 1),
        ("--stop-after 4", 4),
        ("--stop-after 4", 4),
    ] {
        expect(world.elsewhere(), &format!("{INSTALL} {limit}"), 0, "as you have asked");
        assert_eq!(world.story.stopped.len(), restarts, "{limit}");
    }
}
