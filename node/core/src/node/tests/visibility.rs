//! Tests when a schema change is answered, and what clients of other nodes read afterwards.

use super::{has_table, upgraded, world::World};
use crate::{
    cql::reply::ClientReply,
    io::{Message, RequestId},
    value::Value,
};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(1);
const CREATE: &str = "CREATE TABLE ks.t (k int PRIMARY KEY)";
const READ: &str = "SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'ks'";

/// The leader, and then the followers.
fn roles(world: &World) -> [usize; 3] {
    let leader = (0..3).find(|host| world.node(*host).group0.is_leader()).unwrap();
    [leader, (leader + 1) % 3, (leader + 2) % 3]
}

fn values(world: &mut World, id: RequestId) -> Vec<Value> {
    assert_eq!(world.outcome(id, LIMIT), Ok(()));
    let ClientReply::Rows(set) = &world.replies[&id] else { panic!("no rows") };
    set.rows.iter().flatten().flatten().cloned().collect()
}

#[test]
fn the_leader_answers_after_one_round_trip_and_every_node_shows_the_change() {
    let mut world = upgraded(3);
    let ([leader, follower, _], begin) = (roles(&world), world.now);
    world.execute(leader, CREATE);
    assert_eq!(world.now, begin + 2 * world.delay);
    assert!(!has_table(&world, follower, "t"), "the follower has not applied the change yet");
    for id in [0, 1, 2].map(|host| world.client(host, READ)) {
        assert_eq!(values(&mut world, id), [Value::text("t")]);
    }
    assert_eq!(world.now, begin + 3 * world.delay);
}

#[test]
fn a_driver_sees_equal_schema_versions_at_its_first_look_on_any_node() {
    let mut world = upgraded(3);
    world.execute(0, CREATE);
    for number in 0..27 {
        let (changing, asked, begin) = (number % 3, number / 3 % 3, world.now);
        world.execute(changing, &format!("ALTER TABLE ks.t ADD c{number} int"));
        let version = Value::Uuid(world.node(changing).schema_version());
        let reads = ["peers", "local"].map(|table| {
            world.client(asked, &format!("SELECT schema_version FROM system.{table}"))
        });
        assert_eq!(reads.map(|id| values(&mut world, id)).concat(), vec![version; 3]);
        let most = if changing == asked { 5 } else { 15 };
        assert!(world.now <= begin + most * world.delay, "{changing} and {asked}");
    }
}

#[test]
fn the_answer_waits_for_a_follower_that_lacks_the_change_but_not_for_ever() {
    let mut world = upgraded(3);
    let [leader, follower, _] = roles(&world);
    world.cut(leader, &[follower]);
    let id = world.client(leader, CREATE);
    world.run(Duration::from_millis(400));
    assert!(has_table(&world, leader, "t") && !world.acknowledges(id));
    assert_eq!(world.outcome(id, Duration::from_millis(200)), Ok(()));
}

#[test]
fn a_node_that_cannot_commit_its_log_delays_reads_only_briefly() {
    let mut world = upgraded(3);
    let [leader, followers @ ..] = roles(&world);
    world.cut(leader, &followers);
    world.client(leader, CREATE);
    let (early, begin) = (world.client(leader, READ), world.now);
    assert_eq!(values(&mut world, early), []);
    assert_eq!(world.now, begin + Duration::from_millis(500));
    let late = world.client(leader, READ);
    assert!(world.acknowledges(late));
}

#[test]
fn a_manual_write_does_not_wait_for_the_log() {
    let mut world = upgraded(3);
    let [leader, followers @ ..] = roles(&world);
    world.cut(leader, &followers);
    world.client(leader, CREATE);
    let order = world.client(leader, super::recovery::ENTER);
    assert!(world.acknowledges(order));
}

#[test]
fn a_shutdown_answers_the_reads_that_wait() {
    let mut world = upgraded(3);
    let [leader, follower, _] = roles(&world);
    world.execute(leader, CREATE);
    let read = world.client(follower, READ);
    assert!(!world.acknowledges(read));
    world.shut_down(follower);
    assert!(world.acknowledges(read));
}

#[test]
fn followers_do_not_tell_each_other_every_version_of_a_burst() {
    let mut world = upgraded(3);
    let [leader, one, other] = roles(&world);
    world.execute(leader, CREATE);
    world.overheard = Some(vec![]);
    for number in 0..100 {
        world.execute(leader, &format!("ALTER TABLE ks.t ADD c{number} int"));
    }
    world.run(Duration::from_millis(12));
    let heard = world.overheard.take().unwrap();
    let gossip = heard
        .iter()
        .filter(|it| matches!(it, (from, to, Message::Gossip(_)) if (*from, *to) == (one, other)));
    assert!(gossip.count() <= 30);
    let reported = world.node(other).cluster.endpoints()[&world.node(one).host].schema_version;
    assert_eq!(reported, world.node(leader).schema_version());
}

#[test]
fn the_leader_shows_the_versions_of_a_burst_without_gossip() {
    let mut world = upgraded(3);
    let [leader, ..] = roles(&world);
    world.execute(leader, CREATE);
    world.overheard = Some(vec![]);

    for number in 0..100 {
        world.execute(leader, &format!("ALTER TABLE ks.t ADD c{number} int"));
        let read = world.client(leader, "SELECT schema_version FROM system.peers");
        assert!(world.acknowledges(read));
        let version = Value::Uuid(world.node(leader).schema_version());
        assert_eq!(values(&mut world, read), vec![version; 2]);
    }

    let heard = world.overheard.take().unwrap();
    let gossip =
        heard.iter().filter(|it| matches!(it, (_, to, Message::Gossip(_)) if *to == leader));
    assert!(gossip.count() <= 60);
}

#[test]
fn the_leader_shows_no_version_that_a_follower_lacks() {
    let mut world = upgraded(3);
    let [leader, follower, _] = roles(&world);
    world.cut(leader, &[follower]);
    world.execute(leader, CREATE);

    let read = world.client(leader, "SELECT schema_version FROM system.peers");
    let versions = values(&mut world, read);
    assert!(versions.contains(&Value::Uuid(world.node(follower).schema_version())));
    assert!(versions.contains(&Value::Uuid(world.node(leader).schema_version())));
    assert_ne!(versions[0], versions[1]);
}
