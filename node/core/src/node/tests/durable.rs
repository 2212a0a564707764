//! Tests that the state in memory equals what a restart would load, after every single step.

use super::{is_final, ring, upgrade, upgraded, with_keyspace, world::World};
use crate::{
    group0::History,
    io::AdminRequest,
    node::{Node, local::Local, peers::Peers},
    raft::{Group, Stored},
    schema::Schema,
    store::{Image, Table},
};
use std::time::Duration;

fn image(world: &World, host: usize) -> Image {
    world.hosts[host]
        .store
        .iter()
        .map(|((table, key), value)| (*table, key.clone(), value.clone()))
        .collect()
}

fn assert_durable(node: &Node, image: &Image) {
    let rows = |table| {
        let of = image.iter().filter(move |(of, ..)| *of == table);
        of.map(|(_, key, value)| (key.as_slice(), value.as_slice()))
    };
    assert_eq!(node.local.entries(), Local::load(rows(Table::Local)).entries());
    assert_eq!(node.cluster.hosts(), Peers::load(rows(Table::Peers), node.host).hosts());
    assert_eq!(node.schema.rows(), Schema::load(rows(Table::Schema)).unwrap().rows());
    assert!(node.history.rows().eq(History::load(rows(Table::History)).unwrap().rows()));
    if let Some((id, group)) = &node.group0.raft {
        assert_group_durable(group, &Stored::load(*id, image).unwrap().unwrap());
    }
}

fn assert_group_durable(group: &Group, stored: &Stored) {
    let status = group.status();
    assert_eq!((status.term, status.vote), (stored.hard.term, stored.hard.vote));
    assert_eq!((status.commit, status.applied), (stored.hard.commit, stored.applied));
    assert_eq!(status.configuration, &stored.configuration);
    let last = stored.entries.last().map_or(stored.snapshot.index, |entry| entry.index);
    assert_eq!(status.last_index, last);
}

/// Checks all nodes after each step, until the condition holds.
fn watch_until(world: &mut World, condition: impl Fn(&World) -> bool) {
    let durable = |world: &World| {
        for (host, this) in world.hosts.iter().enumerate() {
            this.node.iter().for_each(|node| assert_durable(node, &image(world, host)));
        }
        condition(world)
    };
    world.until(Duration::from_secs(30), durable);
}

fn watch(world: &mut World, time: Duration) {
    let until = world.now + time;
    watch_until(world, |world| world.now >= until);
}

#[test]
fn the_state_in_memory_equals_the_stored_one() {
    let mut world = ring(3);
    world.client(0, super::KEYSPACE);
    watch(&mut world, Duration::from_secs(1));
    upgrade(&mut world);
    watch_until(&mut world, is_final);
    world.client(1, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    watch(&mut world, Duration::from_secs(1));
    world.admin(2, AdminRequest::Decommission { order: None });
    watch_until(&mut world, |world| world.node(0).local.removed().len() == 1);
    world.crash(2);
    world.hosts[2].store.clear();
    world.start(2);
    watch_until(&mut world, |world| world.node(2).boot.is_completed());
    assert_eq!(world.node(2).history.rows().count(), 1, "it came with the snapshot");
}

#[test]
fn after_a_failed_transaction_reads_show_the_last_stored_one() {
    for mut world in [with_keyspace(1), upgraded(1)] {
        let (stored, version) = (image(&world, 0), world.node(0).schema_version());
        world.hosts[0].node.as_mut().unwrap().note_stored();
        world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
        world.execute(
            0,
            "UPDATE system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'",
        );
        world.hosts[0].node.as_mut().unwrap().forget_unstored();
        assert_durable(world.node(0), &stored);
        assert_eq!(world.node(0).status().schema_version, version);
    }
}
