//! The operator recovers a cluster of 2026.1 with `recovery_leader`, and replaces its lost nodes.
//! Meanwhile survivors lag, crash and are lost, lost nodes return, and the operator is killed.

mod servers;
mod world;

use crate::{
    Run, assert_harmless,
    kubernetes::{TAKEOVER, reconcile},
    server::Millis,
};
use group0_operator::engine::reconcile::{Operator, Reconciled};
use group0_testkit::dice::Dice;
use servers::{Node, Servers, TABLETS};
use std::collections::BTreeSet;
use world::{Happening, Missing, SECOND, Trap, World};

/// A recovery must end within this time.
const PATIENCE: Millis = 3_000 * SECOND;
/// The longest pause between two reconciles, while nothing changes.
const PAUSE_MAX: Millis = 32 * SECOND;

fn new_world(seed: u64, missing: Option<Missing>) -> World {
    let mut dice = Dice::of(seed, 2);
    let (count, survive) = dice.pick(&[(3, 1), (4, 2), (4, 2), (5, 2), (6, 3)]);
    let mut nodes: Vec<_> = (0..count).map(Node::member).collect();
    let (mut lost, ids) = (BTreeSet::new(), nodes.iter().map(|it| it.id).collect::<Vec<_>>());
    while lost.len() < count - survive {
        lost.insert(dice.pick(&ids));
    }
    for node in &mut nodes {
        node.committed = dice.pick(&[68, 75, 75]);
        node.applied = node.committed - dice.pick(&[0, 4, 8]);
        node.pace = dice.pick(&[1, 5]) * SECOND;
        node.serves_at.take_if(|_| lost.contains(&node.id));
    }
    let copies = dice.pick(&[1, 2, 3]);
    let tablet = |_| ids.iter().cycle().skip(dice.index(count)).take(copies).copied().collect();
    let servers = Servers::new(nodes, (0..TABLETS).map(tablet).collect());
    let (dead, survivors): (Vec<_>, Vec<_>) = (0..count).partition(|of| lost.contains(&ids[*of]));
    let mut world = World::new(servers, lost, dice, missing);
    for _ in 0..world.dice.within(0..4) {
        let (at, later) = (world.up_to(&[60, 200]), world.up_to(&[100]));
        let (survivor, lost) = (world.dice.pick(&survivors), world.dice.pick(&dead));
        world.plan.extend(if world.dice.coin() {
            vec![(at, Happening::Crash(survivor))]
        } else {
            vec![(at, Happening::Return(lost)), (at + later, Happening::SwitchOff(lost))]
        });
    }
    if survive > 1 && world.dice.coin() {
        let (at, survivor) = (0, world.dice.pick(&survivors));
        world.plan.push((at, Happening::Lose(survivor)));
    }
    world
}

/// Reconciles until the recovery has ended, or until `stops` says so.
fn follow(world: &mut World, stops: impl Fn(&World) -> bool) {
    let (mut operator, mut pause) = (Operator::default(), SECOND);
    while world.now < PATIENCE
        && !stops(world)
        && world.recovery().is_none_or(|it| it.ended_at.is_none())
    {
        world.api.dies_at = world.dice.chance(30_000).then_some(world.now + 1);
        pause = match reconcile(&mut operator, world) {
            None => TAKEOVER,
            Some(Ok(Reconciled::Planned(plan, _))) if plan.actions.is_empty() => {
                (pause * 2).min(PAUSE_MAX)
            }
            Some(_) => SECOND / 2,
        };
        world.pass(pause);
    }
}

fn run(seed: u64, missing: Option<Missing>) -> Run<Trap> {
    let mut world = new_world(seed, missing);
    follow(&mut world, |world| !world.servers.harm.is_empty());
    let Servers { nodes, settings, new, .. } = &world.servers;
    let is_whole = new.as_ref().is_some_and(|new| {
        let is_member = |it: &Node| {
            it.serves(world.now)
                && it.stored == Some(new.id)
                && it.key.is_none()
                && !it.has_former_log
        };
        nodes.iter().all(is_member)
            && new.tablets.iter().flatten().all(|it| !world.lost.contains(it))
    });
    let has_ended = world.recovery().is_some_and(|it| it.ended_at.is_some());
    let mut harm = world.servers.harm.clone();
    if harm.is_empty() && !(is_whole && has_ended && settings.is_empty()) {
        let status = world.api.object.status.as_ref().map(|it| &it.message);
        harm.push(format!(
            "not recovered after {} s: {status:?} {settings:?} {nodes:?}",
            world.now / SECOND
        ));
    }
    Run { armed: world.armed, harm, requests: world.requests }
}

#[test]
fn lost_majorities_become_whole_clusters_without_harm() {
    assert_harmless(|seed| run(seed, None), 12);
}

#[test]
fn without_any_one_guard_harm_is_done_within_100_seeds() {
    use Missing::{
        Condition, Exclusion, Key, Leader, LeaderFirst, Loss, Rebuild, Rest, SignOfLife,
    };
    for missing in [Rebuild, Leader, Rest, Loss, SignOfLife, Key, LeaderFirst, Condition, Exclusion]
    {
        let is_real = |harm: &String| !harm.starts_with("not recovered");
        let found = (0..100).find_map(|seed| {
            Some((seed, run(seed, Some(missing)).harm.into_iter().find(is_real)?))
        });
        println!("{missing:?}: {found:?}");
        assert!(found.is_some(), "{missing:?} does no harm");
    }
}

#[test]
fn a_split_schema_stops_the_recovery_and_is_explained() {
    let splits = |seed: &u64| run(*seed, Some(Missing::Leader)).harm.concat().contains("splits");
    let mut world = new_world((0..100).find(splits).unwrap(), Some(Missing::Leader));
    follow(&mut world, |_| false);
    let message = &world.api.object.status.as_ref().unwrap().message;
    assert!(message.contains("differs from the leader's"), "{message}");
    assert_eq!(world.servers.new.unwrap().topology, world.servers.former.topology);
}
