//! The operator recovers a cluster that has lost nodes, after a person has approved it. Meanwhile,
//! survivors crash and are slow to restart, and lost nodes return. Removing a host can take hours, and
//! the operator can be killed.

mod world;

use crate::{
    Run, assert_harmless,
    kubernetes::{TAKEOVER, reconcile},
    server::{FORMER, Millis, Role},
};
use group0_operator::engine::{
    act::Platform as _,
    reconcile::{Operator, Reconciled},
};
use group0_testkit::dice::Dice;
use std::collections::BTreeSet;
use world::{Happening, Missing, SECOND, Trap, World};

/// The last event happens before this time.
const QUIET: Millis = 3_600 * SECOND;
/// After [`QUIET`], a recovery must end within this time. A recovery removes up to three hosts.
/// Each removal may take six hours, and starts over if the node that carries it out crashes.
const PATIENCE: Millis = 30 * 3_600 * SECOND;
/// A cluster with a majority is observed for this time.
const WATCH: Millis = 600 * SECOND;
/// The longest pause between two reconciles, while nothing changes.
const PAUSE_MAX: Millis = 300 * SECOND;

/// Plans random events.
fn happenings(world: &mut World) {
    let (survivors, lost): (Vec<_>, Vec<_>) =
        (world.survivors().collect(), world.lost.iter().copied().collect());
    let is_lost = world.needs_recovery();
    let dice = &mut world.dice;
    let declared = dice.signed(10..60) * SECOND;
    let mut plan = vec![(declared, Happening::Declare)];
    for _ in 0..dice.within(0..5) {
        // Most events happen during the first minutes of the recovery.
        let latest = dice.pick(&[60, 180, 180, 3_000]);
        let at = declared + dice.signed(0..latest) * SECOND;
        match dice.within(0..6) {
            0..3 => plan.push((at, Happening::Crash(dice.pick(&survivors)))),
            3 | 4 => {
                let of = dice.pick(&lost);
                let off = at + dice.signed(20..500) * SECOND;
                plan.extend([
                    (at, Happening::Return(of, dice.coin())),
                    (off, Happening::SwitchOff(of)),
                ]);
            }
            _ => {
                let undone = at + dice.signed(20..500) * SECOND;
                plan.extend([
                    (at, Happening::Template(true)),
                    (undone, Happening::Template(false)),
                ]);
            }
        }
    }
    if is_lost && survivors.len() > 1 && dice.coin() {
        plan.push((declared, Happening::Lose(dice.pick(&survivors))));
    }
    plan.extend(lost.iter().map(|of| (QUIET - SECOND, Happening::SwitchOff(*of))));
    plan.sort_by_key(|(at, _)| *at);
    world.plan = plan;
}

/// Whether every survivor is in the same new group 0.
fn is_recovered(world: &World) -> bool {
    let modes: Vec<_> = world.survivors().map(|of| world.cluster.hosts[of].role).collect();
    matches!(modes.first(), Some(Role::Member(group)) if *group != FORMER)
        && modes.windows(2).all(|pair| pair[0] == pair[1])
}

fn run(seed: u64, missing: Option<Missing>) -> Run<Trap> {
    let mut dice = Dice::of(seed, 1);
    let nodes = dice.pick(&[2, 3, 3, 3, 4, 5, 5]);
    let majority = nodes / 2 + 1;
    // In some clusters only a minority is lost.
    let survivors = if nodes > 2 && dice.chance(200_000) {
        majority + dice.index(nodes - majority)
    } else {
        1 + dice.index(nodes / 2)
    };
    let mut lost = BTreeSet::new();
    while lost.len() < nodes - survivors {
        lost.insert(dice.index(nodes));
    }
    let mut world = World::new(nodes, lost, dice, missing);
    happenings(&mut world);
    let mut operator = Operator::default();
    let mut pause = SECOND;
    let end = if world.needs_recovery() { QUIET + PATIENCE } else { WATCH };
    while world.now < end && world.cluster.harm.is_empty() && !is_recovered(&world) {
        if world.api.dies_at.is_none() && world.dice.chance(50_000) {
            world.api.dies_at = Some(world.now + world.dice.signed(0..600));
        }
        match reconcile(&mut operator, &mut world) {
            None => {
                world.api.dies_at = None;
                world.pass(TAKEOVER);
            }
            Some(Ok(Reconciled::Planned(plan, _))) if plan.actions.is_empty() => {
                let wait = plan.reconcile_at.duration_since(world.now());
                pause = (pause * 2).min(PAUSE_MAX);
                let next = world.plan.first().map_or(PAUSE_MAX, |(at, _)| (at - world.now).max(0));
                let wait = Millis::try_from(wait.as_millis()).unwrap();
                world.pass(pause.min(wait.max(next + SECOND)));
            }
            Some(_) => {
                pause = SECOND;
                world.pass(SECOND);
            }
        }
    }
    let status = world.api.object.status.as_ref();
    if world.cluster.harm.is_empty() && world.needs_recovery() && !is_recovered(&world) {
        let status = status.map(|status| (&status.phase, &status.blocked_by, &status.message));
        let modes: Vec<_> =
            world.cluster.hosts.iter().map(|node| (node.role, &node.local)).collect();
        let harm = format!("not recovered after {} s: {status:?} {modes:?}", world.now / SECOND);
        world.cluster.harm.push(harm);
    }
    if missing.is_none() && world.cluster.harm.is_empty() && is_recovered(&world) {
        assert_end_is_reported(&mut world, &mut operator, seed);
    }
    Run { armed: world.armed, harm: world.cluster.harm, requests: world.requests }
}

/// Reconciles a recovered cluster until its status lists the work that is left for people.
fn assert_end_is_reported(world: &mut World, operator: &mut Operator, seed: u64) {
    let is_required = |world: &World| {
        let mut conditions = world.api.object.status.iter().flat_map(|status| &status.conditions);
        conditions.any(|it| it.type_ == "RecoveryRequired" && it.status == "True")
    };
    world.plan.clear();
    world.api.dies_at = None;
    for _ in 0..20 {
        let shown = world.api.object.status.as_ref().and_then(|status| status.recovery.as_ref());
        if let Some(done) = shown.filter(|shown| shown.step == "Done") {
            assert!(done.plan.concat().contains("repair") && !is_required(world), "seed {seed}");
            return;
        }
        assert!(is_required(world), "seed {seed}");
        reconcile(operator, world);
        world.pass(10 * SECOND);
    }
    unreachable!("seed {seed}: {:?}", world.api.object.status);
}

#[test]
fn lost_majorities_are_recovered_without_harm() {
    assert_harmless(|seed| run(seed, None), 9);
}

#[test]
fn without_any_one_guard_harm_is_done_within_200_seeds() {
    let guards = [Missing::SignOfLife, Missing::Majority, Missing::Survivors, Missing::Template];
    for missing in guards {
        let found = (0..200).find_map(|seed| {
            let harm = run(seed, Some(missing)).harm;
            (!harm.is_empty()).then_some((seed, harm))
        });
        println!("{missing:?}: {found:?}");
        assert!(found.is_some(), "{missing:?} does no harm");
    }
}
