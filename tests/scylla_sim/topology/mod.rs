//! The operator moves the topology of a cluster to Raft. Meanwhile, nodes die, start and join, and
//! repairs run. The operator itself is slow at times, or is killed.

mod world;

use crate::{
    Run, assert_harmless,
    kubernetes::{TAKEOVER, reconcile},
    server::{Family, Millis, Topology},
};
use group0_operator::engine::{
    act::Platform as _,
    reconcile::{Operator, Reconciled},
};
use group0_operator::model::crd::Phase;
use group0_testkit::dice::Dice;
use world::{Happening, Missing, QUIET, Trap, World};

/// The upgrade must complete within this time after [`QUIET`], when the last event happens to the
/// cluster.
const PATIENCE: Millis = 400_000;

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

/// Plans random events for a world. Many of them happen shortly before or after a person approves
/// the upgrade.
fn happenings(world: &mut World) {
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
    plan.sort_by_key(|(at, _)| *at);
    world.plan = plan;
}

fn family(seed: u64) -> Family {
    FAMILIES[usize::try_from(seed).unwrap() % FAMILIES.len()]
}

fn run(seed: u64, missing: Option<Missing>) -> Run<Trap> {
    let mut dice = Dice::of(seed, 1);
    let nodes = dice.pick(&[1, 2, 3, 3, 3, 4, 5]);
    let elsewhere = if dice.chance(500_000) { 1 + dice.index(2) } else { 0 };
    let family = family(seed);
    let mut world = World::new(nodes, elsewhere, family, dice, missing);
    happenings(&mut world);
    let mut operator = Operator::default();
    loop {
        if world.api.dies_at.is_none() && world.dice.chance(10_000) {
            world.api.dies_at = Some(world.now + world.dice.signed(0..200));
        }
        match reconcile(&mut operator, &mut world) {
            None => {
                world.api.dies_at = None;
                world.forget();
                world.pass(TAKEOVER);
            }
            Some(Ok(Reconciled::Planned(plan, status))) => {
                if status.phase == Phase::Complete {
                    break;
                }
                let wait = plan.reconcile_at.duration_since(world.now());
                world.pass(Millis::try_from(wait.as_millis()).unwrap().clamp(20, 1_000));
            }
            Some(_) => world.pass(500),
        }
        if family == Family::V5_4 && world.now > QUIET + 60_000 {
            let message = &world.api.object.status.as_ref().unwrap().message;
            let is_told = message.contains("Upgrade to 6.0");
            world.cluster.harm.extend((!is_told).then(|| format!("the status says: {message}")));
            return Run { armed: world.armed, harm: world.cluster.harm, requests: world.requests };
        }
        if world.now > QUIET + PATIENCE {
            let status = world.api.object.status.as_ref();
            world.cluster.harm.push(format!(
                "not complete after {} s; topology {:?}; status: {:?}",
                world.now / 1000,
                world.cluster.topology,
                status.map(|status| (&status.phase, &status.blocked_by, &status.message))
            ));
            break;
        }
        if !world.cluster.harm.is_empty() {
            break;
        }
    }
    if world.cluster.harm.is_empty() && !matches!(world.cluster.topology, Topology::Done(_)) {
        world.cluster.harm.push("complete, but the topology has not moved".into());
    }
    Run { armed: world.armed, harm: world.cluster.harm, requests: world.requests }
}

#[test]
fn clusters_move_once_without_harm() {
    assert_harmless(|seed| run(seed, None), 10);
}

#[test]
fn without_any_one_guard_harm_is_done_within_100_seeds() {
    let harmless = [
        Missing::ProofOfLife,
        Missing::Status,
        Missing::LastCheck,
        Missing::AuthCopies,
        Missing::DistributedCopies,
        Missing::Ghost,
        Missing::Remote,
        Missing::SafeReading,
        Missing::Work,
        Missing::Roll,
        Missing::Approval,
        Missing::Deadline,
    ]
    .into_iter()
    .filter(|missing| {
        let can_move = |seed: &u64| !matches!(family(*seed), Family::V5_4 | Family::V2026_2);
        let found = (0..).filter(can_move).take(100).find_map(|seed| {
            let harm = run(seed, Some(*missing)).harm;
            (!harm.is_empty()).then_some((seed, harm))
        });
        println!("{missing:?}: {found:?}");
        found.is_none()
    })
    .collect::<Vec<_>>();
    assert!(harmless.is_empty(), "these do no harm in 100 seeds: {harmless:?}");
}
