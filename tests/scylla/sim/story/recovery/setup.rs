//! Chooses the cluster of a seed, its losses, and what will happen to it.

use super::{Happening, Missing, QUIET, Recovery};
use crate::sim::{
    server::{Cluster, Family, SECOND},
    world::World,
};
use group0_testkit::dice::Dice;

pub fn world(seed: u64, missing: Option<Missing>) -> World<Recovery> {
    let mut dice = Dice::of(seed, 1);
    let nodes = dice.pick(&[2, 3, 3, 3, 4, 5, 5]);
    let majority = nodes / 2 + 1;
    // In some clusters only a minority is lost.
    let survivors = if nodes > 2 && dice.chance(200_000) {
        majority + dice.index(nodes - majority)
    } else {
        1 + dice.index(nodes / 2)
    };
    let answers = vec![(0, Err("it has not answered yet".into())); nodes];
    let cluster = Cluster::new(nodes, Family::V6, dice.coin());
    let mut world = World::new(Recovery { answers, ..Recovery::default() }, cluster, dice, missing);
    let (lost, survivors) = world.lose_all_but(survivors);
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
    world.schedule(plan);
    world
}
