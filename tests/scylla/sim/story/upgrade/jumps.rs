//! The survivors of a lost majority get a newer release in `recover`, or keep two different ones.

use super::{
    Upgrade, cases::expect, machines::INSTALL, rollbacks::cluster, takeovers::after_each_write,
};
use crate::sim::{
    server::{Family, SECOND},
    world::World,
};

const JUMP: &str = "--to 2026.1 --install $RELEASE";

/// Returns five nodes with these releases that have lost the first three, and the command for that.
fn lost(former: Family, of_last: Family) -> (World<Upgrade>, String) {
    let mut world = cluster(5);
    world.cluster.family = former;
    let last = &mut world.cluster.hosts[4].machine;
    (last.installed, last.release) = (Some(of_last), Some(of_last));

    for of in 0..3 {
        world.lose(of, world.now);
    }
    world.pass(60 * SECOND);

    let line = format!("recover --lost {}", hosts(&world));
    (world, line)
}

fn hosts(world: &World<Upgrade>) -> String {
    world.lost.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

fn jump_from(of_last: Family) -> (World<Upgrade>, String) {
    let (world, line) = lost(Family::V2025, of_last);
    (world, format!("{line} --yes {JUMP} --accept undocumented"))
}

fn assert_all_run(world: &World<Upgrade>, release: Family) {
    for (_, host) in world.cluster.members() {
        assert_eq!(host.machine.release.unwrap_or(world.cluster.family), release);
    }
}

#[test]
fn tablets_on_2025_1_need_the_release_and_the_consent() {
    let (mut world, line) = lost(Family::V2025, Family::V2025);

    expect(&mut world, &format!("{line} --yes"), 2, "with --to 2026.1 and --install");
    for (to, words) in [("2025.4", " before 2026.1."), ("2026.2", "Choose 2026.1")] {
        expect(&mut world, &format!("{line} --yes --to {to} --install x"), 2, words);
    }
    expect(&mut world, &format!("{line} --yes {JUMP}"), 2, "--accept undocumented");
    assert_eq!(world.story.actions, 0);

    let (code, events) = world.run(&format!("{line} --yes {JUMP} --accept undocumented"));
    assert_eq!((code, &world.cluster.harm[..]), (Some(0), &[][..]), "{events}");
    for words in ["does NOT document", "replacement must run 2026.1", "delete the snapshot"] {
        assert!(events.contains(words), "{words}");
    }
    assert_all_run(&world, Family::V2026_1);
}

#[test]
fn a_jump_outlives_a_kill_after_each_write() {
    for of_last in [Family::V2025, Family::V2026_1] {
        let (mut world, line) = jump_from(of_last);
        world.story.killed_after = Some([].into());

        world.complete(&line, |host| host.key.is_none() && host.log.is_deleted);
        assert_eq!(world.cluster.harm, [""; 0]);
        assert_all_run(&world, Family::V2026_1);
    }
}

#[test]
fn another_person_finishes_a_jump_after_each_write() {
    after_each_write(
        || jump_from(Family::V2025),
        |world| {
            let line = format!("recover --lost {} --install $RELEASE", hosts(world));
            expect(world, &line, 0, "is complete");
            assert_all_run(world, Family::V2026_1);
        },
    );
}

#[test]
fn a_survivor_that_crashes_without_its_group_still_gets_the_release() {
    for of in [3, 4] {
        let (mut world, line) = jump_from(Family::V2025);
        world.run_until(&line, |cluster| cluster.hosts[of].group().is_none());

        world.cycle(of, false);
        expect(&mut world, &line, 0, "is complete");
        assert_all_run(&world, Family::V2026_1);
    }
}

#[test]
fn without_its_journal_a_jump_asks_for_the_release_again() {
    let (mut world, line) = jump_from(Family::V2025);
    world.run_until(&line, |cluster| cluster.founded.is_some());
    world.elsewhere().story.record.take();
    world.pass(30 * SECOND);

    let plain = format!("recover --yes --lost {}", hosts(&world));
    expect(&mut world, &plain, 2, "still needs that release");
    expect(&mut world, &line, 0, "is complete");
}

#[test]
fn an_install_without_effect_ends_the_run() {
    let (mut world, line) = jump_from(Family::V2025);
    world.story.ignores_installs = true;
    expect(&mut world, &line, 2, "Correct --install");

    world.story.ignores_installs = false;
    expect(&mut world, &line, 0, "is complete");
}

#[test]
fn survivors_of_two_releases_keep_them_until_the_upgrade_goes_on() {
    let mut world = cluster(5);
    expect(&mut world, &format!("{INSTALL} --stop-after 1"), 0, "as you have asked");
    let of_upgrade = world.story.journal.take();
    for of in [0, 2, 3] {
        world.lose(of, world.now);
    }
    world.pass(60 * SECOND);

    let (code, events) = world.run(&format!("recover --yes --lost {}", hosts(&world)));
    assert_eq!(code, Some(0), "{events}");
    assert!(events.contains("with nodes of 2026.1.11") && events.contains("upgrade --resume"));

    world.story.journal = of_upgrade;
    world.pass(30 * SECOND);
    world.complete("upgrade --resume --yes", |host| host.machine.release == Some(Family::V2026_2));
    assert_eq!(world.cluster.harm, [""; 0]);
}

#[test]
fn survivors_of_two_older_series_are_sent_to_a_new_cluster() {
    let (mut world, line) = lost(Family::V6_2, Family::V2025);
    expect(&mut world, &format!("{line} --yes"), 2, "into a new cluster");
    expect(&mut world, &format!("{line} --yes {JUMP}"), 2, "no path from 6.2.3");
    assert_eq!(world.story.actions, 0);
}

#[test]
fn a_keyspace_that_cannot_be_read_is_never_complete() {
    let (mut world, line) = lost(Family::V2026_1, Family::V2026_1);
    world.story.fails_reads = true;

    let (code, events) = world.run(&format!("{line} --yes"));
    assert_eq!(code, Some(2));
    assert!(events.contains("NOT complete") && events.contains("QUORUM fail in shop"), "{events}");
}
