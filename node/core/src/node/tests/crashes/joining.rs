//! Tests crashes while a fourth host joins the cluster. The fourth host asks to join before, during
//! or after the upgrade.

use super::super::steps::voters;
use super::{
    super::{
        joining::{three_and_a_fourth, three_final},
        proceed,
        world::World,
    },
    Crash, EACH_CHECK, EACH_FOURTH_CHECK, Outcome, Story, have_met, survives_each_crash,
    survives_each_two,
};
use crate::upgrade::UpgradeState;

/// When the fourth host asks to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Asks {
    Before,
    During,
    After,
}

fn has_four_voters(world: &World) -> bool {
    world.all(|node| {
        voters(node) == 4
            && node.boot.is_completed()
            && node.upgrade_state() == UpgradeState::PostRaft
    })
}

/// Whether at least one of the three hosts has reached `synchronize`.
fn is_synchronizing(world: &World) -> bool {
    let is_there = |host: usize| {
        world.hosts[host]
            .node
            .as_ref()
            .is_some_and(|node| node.upgrade_state() >= UpgradeState::Synchronize)
    };
    (0..3).any(is_there)
}

/// Upgrades three hosts and joins a fourth one to the cluster. The planned crashes happen at any
/// time until the upgrade and the join are complete.
fn upgrade_and_join_with(base: &World, asks: Asks, crashes: &[Crash]) -> Outcome {
    let mut story = Story::new(World::after(base), EACH_CHECK);
    story.plan(crashes);
    (0..3).for_each(|host| story.world.start(host));
    match asks {
        Asks::Before => {}
        Asks::During => story.run_until(is_synchronizing),
        Asks::After => story.run_until(|world| world.are_final(&[0, 1, 2])),
    }
    story.world.start(3);
    story.run_until(has_four_voters);
    let outcome = story.outcome();
    story.ends(&[0, 1, 2, 3]);
    outcome
}

#[test]
fn a_crash_in_any_transaction_of_a_join_is_survived() {
    let base = three_and_a_fourth();
    for asks in [Asks::Before, Asks::During, Asks::After] {
        println!("{asks:?}");
        survives_each_crash(|crashes| upgrade_and_join_with(&base, asks, crashes));
    }
}

/// Starts three hosts, and then a fourth one, which joins. `before_start` runs before the fourth
/// host starts. The planned crashes happen after the fourth host starts and before `has_joined`
/// returns true.
fn join_with(
    base: &World,
    before_start: fn(&mut Story),
    has_joined: fn(&World) -> bool,
    crashes: &[Crash],
) -> Outcome {
    let mut story = Story::new(World::after(base), EACH_FOURTH_CHECK);
    (0..3).for_each(|host| story.world.start(host));
    before_start(&mut story);
    story.plan(crashes);
    story.world.start(3);
    story.run_until(has_joined);
    let outcome = story.outcome();
    // Release the hold, in case the hosts have not begun the upgrade yet.
    proceed(&mut story.world);
    story.run_until(has_four_voters);
    story.ends(&[0, 1, 2, 3]);
    outcome
}

fn they_wait(story: &mut Story) {
    story.settles(&[0, 1, 2]);
}

#[test]
fn two_crashes_of_the_joining_host_and_a_member_are_survived() {
    let base = three_final(&three_and_a_fourth());
    for member in 0..3 {
        survives_each_two(3, member, |crashes| {
            join_with(&base, they_wait, has_four_voters, crashes)
        });
    }
}

/// Two members crash while a fourth host joins. The fourth host never crashes, and must still
/// become a member.
#[test]
fn two_crashes_of_members_during_a_join_are_survived() {
    let base = three_final(&three_and_a_fourth());
    for (one, other) in [(0, 1), (0, 2), (1, 2)] {
        survives_each_two(one, other, |crashes| {
            join_with(&base, they_wait, has_four_voters, crashes)
        });
    }
}

#[test]
fn two_crashes_during_a_join_and_an_upgrade_are_survived() {
    let base = three_and_a_fourth();
    for member in 0..3 {
        survives_each_two(3, member, |crashes| {
            join_with(&base, |story| story.run_until(is_synchronizing), has_four_voters, crashes)
        });
    }
}

/// Before the upgrade, a fourth host joins through gossip. This host and a member crash during the
/// join. Afterwards, all four hosts must complete the upgrade together.
#[test]
fn two_crashes_during_a_join_by_gossip_are_survived() {
    let mut base = three_and_a_fourth();
    base.hosts.iter_mut().for_each(|host| host.settings.hold = true);
    let is_in = |world: &World| {
        have_met(world, &[0, 1, 2, 3]) && world.all(|node| node.group0.joining.group().is_none())
    };
    for (loses_pushes, member) in
        [false, true].into_iter().flat_map(|loses| (0..3).map(move |member| (loses, member)))
    {
        base.loses_pushes = loses_pushes;
        survives_each_two(3, member, |crashes| join_with(&base, they_wait, is_in, crashes));
    }
}
