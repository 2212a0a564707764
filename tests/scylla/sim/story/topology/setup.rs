//! Chooses the cluster of a seed, and what will happen to it.

use super::{Happening, Missing, Move, QUIET};
use crate::sim::{
    server::{Cluster, Family, Host},
    world::World,
};
use group0_testkit::dice::Dice;

/// The family of each seed, in turn. Those that can move come twice.
const FAMILIES: [Family; 8] = [
    Family::V2026_1,
    Family::V6,
    Family::V2025,
    Family::V2026_2,
    Family::V2026_1,
    Family::V6,
    Family::V2025,
    Family::V5_4,
];

pub fn family(seed: u64) -> Family {
    FAMILIES[usize::try_from(seed).unwrap() % FAMILIES.len()]
}

/// Creates a cluster before its upgrade, with nodes in pods and elsewhere.
pub fn world(seed: u64, missing: Option<Missing>) -> World<Move> {
    let mut dice = Dice::of(seed, 1);
    let nodes = dice.pick(&[1, 2, 3, 3, 3, 4, 5]);
    let elsewhere = if dice.chance(500_000) { 1 + dice.index(2) } else { 0 };
    let family = family(seed);
    let all = nodes + elsewhere;
    let has_moved = family == Family::V2026_2;
    // An obstacle holds the request back until all is quiet, so it hides the traps of timing.
    let has_obstacles = dice.chance(300_000);
    let [auth, distributed, ghost, forces] =
        [350_000, 350_000, 350_000, 700_000].map(|it| dice.chance(it) && has_obstacles);
    let cluster = Cluster {
        hosts: (0..all)
            .map(|number| Host { has_pod: number < nodes, ..Host::member(number) })
            .collect(),
        auth_copies: if auth { all + 1 } else { 1 + dice.index(all) },
        distributed_copies: if distributed { all + 2 } else { 3 },
        has_ghost: ghost && !has_moved,
        forces_gossip_elsewhere: forces && elsewhere > 0 && !has_moved,
        ..Cluster::new(all, family, has_moved)
    };
    let story = Move { templates: (vec![1; all], 1), ..Move::default() };
    let mut world = World::new(story, cluster, dice, missing);
    happenings(&mut world);
    world
}

/// Plans random events for a world. Many of them happen shortly before or after a person approves
/// the upgrade.
fn happenings(world: &mut World<Move>) {
    let dice = &mut world.dice;
    let approved = dice.signed(10_000..120_000);
    let mut plan = vec![(approved, Happening::Approve), (QUIET, Happening::Mend)];
    let nodes = world.cluster.hosts.len();
    for _ in 0..dice.within(0..5) {
        let at = approved + dice.signed(0..40_000) - 25_000;
        let after = dice.signed(5_000..60_000);
        let takes = dice.signed(1_700..20_000);
        // The last nodes are those without a pod.
        let of = if dice.coin() { nodes - 1 } else { dice.index(nodes) };
        match dice.within(0..9) {
            0..3 => {
                let at = if dice.coin() { at } else { approved - dice.signed(13_000..21_000) };
                let is_cut = nodes > 2 && dice.coin();
                let end = if is_cut { Happening::CutOff(of) } else { Happening::Kill(of) };
                plan.extend([(at, end), (at + after, Happening::Start(of, takes))]);
            }
            3 | 4 => {
                let at = approved - dice.signed(300..1_300);
                plan.extend([(at, Happening::Kill(0)), (at + 50, Happening::Start(0, takes))]);
            }
            5 | 6 => {
                let at = approved - dice.signed(8_500..10_000);
                plan.push((at, Happening::Join(10_000)));
            }
            7 => {
                plan.extend([
                    (at, Happening::Repair(true)),
                    (at + after, Happening::Repair(false)),
                ]);
            }
            _ => plan.push((at, Happening::Roll)),
        }
    }
    plan.extend((0..nodes).map(|of| (QUIET, Happening::Start(of, 5_000))));
    plan.push((QUIET, Happening::Repair(false)));
    world.schedule(plan);
}
