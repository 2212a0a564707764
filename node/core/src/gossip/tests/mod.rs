//! Tests with whole clusters of gossip instances in a small deterministic world.
#![allow(clippy::unwrap_used)]

mod world;

use super::{Endpoint, GossipEvent, GossipInput, RingStatus, packet::Packet};
use crate::{ids::Generation, random::Random};
use bytes::Bytes;
use std::{collections::BTreeSet, time::Duration};
use world::{LIMIT, World, address, endpoint, host};

const SEEDS: u64 = 20;

const fn millis(number: u64) -> Duration {
    Duration::from_millis(number)
}

fn each_seed(check: impl Fn(u64)) {
    for seed in 0..SEEDS {
        println!("seed {seed}");
        check(seed);
    }
}

fn changed(world: &World, number: u128, version: u64) -> Endpoint {
    Endpoint {
        is_final: true,
        incarnation: crate::ids::Incarnation(u32::try_from(version).unwrap()),
        ..world.node(number).me().clone()
    }
}

#[test]
fn all_hosts_see_each_other_within_two_seconds() {
    each_seed(|seed| {
        let mut world = World::new(seed);
        (1..=5).for_each(|number| world.start(endpoint(number, 1), &[1]));
        world.run_until(millis(1_500), World::all_meet);
        world.run_until(millis(5_000), |world| {
            world.nodes.values().all(|node| node.gossip.seen_by().count() == 4)
        });
    });
}

#[test]
fn hosts_find_each_other_and_learn_of_changes_despite_packet_loss() {
    each_seed(|seed| {
        let mut world = World::new(seed);
        (world.loss, world.duplicates, world.delay) = (20, 10, 1..150);
        (1..=5).for_each(|number| world.start(endpoint(number, 1), &[1, 2]));
        world.run_until(LIMIT, World::all_meet);
        world.give(3, GossipInput::Update(changed(&world, 3, 1)));
        let me = world.node(3).me().clone();
        world.run_until(millis(15_000), |world| {
            world.nodes.values().all(|it| it.gossip.endpoints()[&me.host] == me)
        });
    });
}

#[test]
fn seeds_that_start_late_are_tried_each_second() {
    each_seed(|seed| {
        let mut world = World::new(seed);
        world.start(endpoint(2, 1), &[1, 2]);
        world.run(millis(30_000));
        assert!(world.nodes[&host(2)].sent >= 30);
        world.start(endpoint(1, 1), &[1]);
        world.run_until(millis(1_200), World::all_meet);
    });
}

/// A seed loses its data, so it starts as a new host at its old address. The new host must learn of
/// the existing ring within about a second. Otherwise it would found a second ring.
#[test]
fn a_new_host_at_the_address_of_a_seed_learns_of_the_ring_at_once() {
    each_seed(|seed| {
        let mut world = World::new(seed);
        (1..=8).for_each(|number| world.start(endpoint(number, 1), &[1]));
        world.run_until(LIMIT, World::all_meet);
        (1..=8).filter(|number| *number != 2).for_each(|number| world.kill(number));
        world.start(endpoint(8, 2), &[1]);
        world.run(millis(5_000));
        world.start(Endpoint { host: host(9), ..endpoint(1, 1) }, &[1]);
        world.run_until(millis(1_200), |world| world.node(9).endpoints().len() > 1);
    });
}

#[test]
fn a_dead_host_is_down_within_the_failure_timeout() {
    each_seed(|seed| {
        for count in [2, 3, 5] {
            let mut world = World::of(seed, count);
            world.run(millis(3_000 + seed * 37));
            world.kill(2);
            let time = world.run_until(LIMIT, |world| world.nobody_else_sees(2));
            assert!(
                time > millis(500) && time < millis(2_600),
                "seed {seed}, {count} nodes: {time:?}"
            );
        }
    });
}

#[test]
fn stored_peers_are_contacted_like_seeds() {
    each_seed(|seed| {
        let mut world = World::of(seed, 3);
        world.kill(2);
        world.kill(3);
        world.start_with(endpoint(3, 2), &[3], &[1, 2, 3], BTreeSet::new());
        world.run_until(millis(1_200), World::all_meet);
        world.run_until(millis(2_600), |world| world.nobody_else_sees(2));
    });
}

#[test]
fn healthy_hosts_stay_up() {
    (0..2).for_each(|seed| {
        let mut world = World::of(seed, 5);
        world.delay = 100..150;
        world.run(millis(1_000));
        (1..=5).for_each(|number| drop(world.events(number)));
        world.run(millis(8_000));
        (1..=5)
            .for_each(|number| assert_eq!(world.events(number), [], "seed {seed}, node {number}"));
    });
}

#[test]
fn an_orderly_shutdown_is_seen_at_once() {
    each_seed(|seed| {
        let mut world = World::of(seed, 5);
        world.give(2, GossipInput::Shutdown);
        world.run(millis(20));
        assert!(world.nobody_else_sees(2));
        assert_eq!(world.node(4).endpoints()[&host(2)].status, RingStatus::Shutdown);
        world.run(millis(3_000));
        assert!(world.nobody_else_sees(2));
        world.start(endpoint(2, 2), &[1]);
        world.run_until(millis(1_500), World::all_meet);
    });
}

#[test]
fn a_change_reaches_all_live_peers_in_one_hop() {
    each_seed(|seed| {
        let mut world = World::of(seed, 5);
        let version = world.node(3).me().version;
        world.give(3, GossipInput::Update(changed(&world, 3, 7)));
        let me = world.node(3).me().clone();
        assert_eq!(me.version, version + 1);
        world.run(millis(20));
        assert!(world.nodes.values().all(|it| it.gossip.endpoints()[&me.host] == me));
        world.give(3, GossipInput::Update(Endpoint { version: 99, ..me.clone() }));
        assert_eq!(*world.node(3).me(), me, "nothing new, nothing told");
    });
}

#[test]
fn a_restart_is_seen_quickly_and_does_not_flap() {
    each_seed(|seed| {
        for moved_to in [2, 9] {
            let mut world = World::of(seed, 4);
            drop(world.events(4));
            world.kill(2);
            world.run(millis(100));
            world.start(Endpoint { address: address(moved_to), ..endpoint(2, 2) }, &[1]);
            world.run_until(millis(1_200), World::all_meet);
            world.run(millis(4_000));
            assert_eq!(world.node(4).endpoints()[&host(2)].generation, Generation(2));
            assert_eq!(world.node(4).host_at(address(moved_to)), Some(host(2)));
            assert_eq!(world.events(4), [GossipEvent::Changed(host(2))]);
        }
    });
}

#[test]
fn partitioned_hosts_go_down_and_come_back_after_the_partition() {
    each_seed(|seed| {
        let mut world = World::of(seed, 5);
        world.cut(2, &[1, 3, 4, 5]);
        world.run_until(LIMIT, |world| {
            world.nobody_else_sees(2) && world.node(2).live().count() == 0
        });
        world.run(millis(3_000));
        world.give(1, GossipInput::Update(changed(&world, 1, 5)));
        world.cuts.clear();
        world.run_until(millis(4_000), World::all_meet);
        world.start(endpoint(2, 2), &[1]);
        world.run_until(millis(1_500), World::all_meet); // A restart wins over renewals.
    });
}

#[test]
fn two_halves_of_a_cluster_merge() {
    each_seed(|seed| {
        let mut world = World::of(seed, 6);
        (1..=3).for_each(|one| world.cut(one, &[4, 5, 6]));
        world.run_until(LIMIT, |world| {
            world.nodes.values().all(|node| node.gossip.live().count() == 2)
        });
        world.run(millis(3_000));
        world.cuts.clear();
        world.run_until(millis(5_000), World::all_meet);
    });
}

#[test]
fn two_hosts_that_cannot_reach_each_other_stay_up() {
    each_seed(|seed| {
        let mut world = World::of(seed, 4);
        (1..=4).for_each(|number| drop(world.events(number)));
        world.cut(2, &[3]);
        world.run(millis(3_000));
        world.give(2, GossipInput::Update(changed(&world, 2, 5)));
        let me = world.node(2).me().clone();
        world.run_until(millis(6_000), |world| world.node(3).endpoints()[&host(2)] == me);
        for number in 1..=4 {
            assert!(
                world.events(number).iter().all(|event| matches!(event, GossipEvent::Changed(_)))
            );
        }
    });
}

#[test]
fn a_removed_host_stays_removed() {
    each_seed(|seed| {
        let mut world = World::of(seed, 4);
        world.give(1, GossipInput::Remove(host(2)));
        assert_eq!(world.events(1).last(), Some(&GossipEvent::Down(host(2))));
        world.run(millis(2_000));
        world.kill(2);
        world.start(endpoint(2, 2), &[1, 3]);
        world.start_with(endpoint(5, 1), &[3], &[2], BTreeSet::from([host(2)]));
        world.run(millis(3_000));
        for number in [1, 5] {
            assert!(
                !world.node(number).endpoints().contains_key(&host(2))
                    && !world.node(number).is_up(host(2))
            );
            assert_eq!(world.node(number).live().count(), 3);
            assert!(world.node(number).ignored().removed > 0);
        }
        assert!(world.node(3).is_up(host(2)), "3 has not removed it");
        assert!(
            world
                .events(1)
                .iter()
                .all(|event| !matches!(event, GossipEvent::Changed(id) | GossipEvent::Up(id) if *id == host(2)))
        );
    });
}

#[test]
fn another_host_takes_over_the_address_of_a_dead_one() {
    each_seed(|seed| {
        let mut world = World::of(seed, 3);
        world.kill(2);
        world.start(Endpoint { address: address(2), ..endpoint(7, 1) }, &[1]);
        world.run_until(millis(4_000), |world| world.nobody_else_sees(2) && world.all_meet());
        assert_eq!(world.node(1).host_at(address(2)), Some(host(7)));
        assert!(world.node(1).endpoints().contains_key(&host(2)), "known, but not alive");
    });
}

#[test]
fn a_host_raises_its_generation_above_the_one_that_peers_remember() {
    each_seed(|seed| {
        let mut world = World::of(seed, 3);
        world.kill(2);
        world.start(endpoint(2, 8), &[1]);
        world.run_until(LIMIT, World::all_meet);
        world.kill(2);
        world.run(millis(3_000));
        world.start(endpoint(2, 3), &[1]);
        world.run_until(millis(4_000), World::all_meet);
        assert_eq!(world.node(2).me().generation, Generation(9));
        assert!(world.events(2).contains(&GossipEvent::Changed(host(2))));
    });
}

#[test]
fn two_processes_with_one_host_id_do_not_flood_the_network() {
    each_seed(|seed| {
        let mut world = World::of(seed, 3);
        let returned = world.nodes.remove(&host(2)).unwrap();
        world.nodes.insert(host(99), returned);
        world.start(Endpoint { address: address(9), ..endpoint(2, 2) }, &[1]);
        world.run(millis(3_000));
        let before: usize = world.nodes.values().map(|node| node.sent).sum();
        world.run(millis(3_000));
        let sent = world.nodes.values().map(|node| node.sent).sum::<usize>() - before;
        assert!(sent < 400, "seed {seed}: {sent} datagrams in 3 s");
        assert!(world.node(1).is_up(host(2)));
    });
}

#[test]
fn malformed_datagrams_are_counted_and_ignored() {
    let mut world = World::of(1, 2);
    let mut random = Random::seeded(7);
    let good = Packet::Foca(Bytes::from_static(&[1, 2, 3])).encode().unwrap();
    let before = world.node(1).ignored().malformed;
    for length in 0..400_u64 {
        let mut bytes: Vec<u8> =
            (0..length).map(|_| u8::try_from(random.within(0..256)).unwrap()).collect();
        if length % 2 == 0 {
            bytes.insert(0, u8::try_from(random.within(0..3)).unwrap());
        }
        world.give(
            1,
            GossipInput::Datagram { from: host(2), from_address: address(2), bytes: bytes.into() },
        );
    }
    world.give(1, GossipInput::Datagram { from: host(2), from_address: address(2), bytes: good });
    assert!(world.node(1).ignored().malformed > before + 300);
    world.run(millis(5_000));
    assert!(world.all_meet());
}

#[test]
fn hosts_of_a_large_cluster_with_many_tokens_find_each_other() {
    let mut world = World::new(3);
    for number in 1..=12 {
        let tokens = (0..256).map(|token| i64::MAX / (token + i64::from(number) * 1_000)).collect();
        world.start(Endpoint { tokens, ..endpoint(number, 1) }, &[1, 2, 3]);
    }
    world.run_until(millis(4_000), World::all_meet);
    assert_eq!(world.node(1).ignored().oversized, 0);
}

#[test]
fn a_joining_host_that_is_down_for_an_hour_is_forgotten_until_it_returns() {
    let mut world = World::of(1, 2);
    let waiting = |generation| Endpoint { status: RingStatus::Waiting, ..endpoint(3, generation) };
    world.start(waiting(1), &[1]);
    world.run_until(LIMIT, World::all_meet);
    let knows = |world: &World, number| world.node(number).endpoints().contains_key(&host(3));
    world.kill(3);
    world.run(Duration::from_mins(50));
    assert!(knows(&world, 1) && knows(&world, 2));
    world.run(Duration::from_mins(15));
    assert!(!knows(&world, 1) && !knows(&world, 2), "one has it from the other again");
    world.start(waiting(2), &[1]);
    world.run_until(LIMIT, World::all_meet);
    world.kill(3);
    world.kill(2);
    world.run(Duration::from_mins(65));
    assert!(!knows(&world, 1));
    world.start(waiting(2), &[1]);
    world.run_until(LIMIT, World::all_meet);
}

#[test]
fn a_member_that_is_down_is_never_forgotten() {
    let mut world = World::of(1, 3);
    world.kill(3);
    world.run(Duration::from_mins(65));
    assert!(world.node(1).endpoints().contains_key(&host(3)));
}
