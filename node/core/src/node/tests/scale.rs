//! Tests how the cost of the upgrade grows with the number of nodes.

use super::{KEYSPACE, is_final, proceed, world::World};
use std::time::Duration;

/// Returns the simulated duration of the upgrade, and the most messages that a node sends per peer.
fn cost(hosts: u8, delay: Option<Duration>) -> (Duration, usize) {
    let (mut world, peers) = (World::new(hosts), usize::from(hosts) - 1);
    for host in 0..=peers {
        world.hosts[host].settings.flag = Some(true);
        world.hosts[host].settings.hold = true;
        world.start(host);
    }
    while !world.all(|node| node.boot.is_completed() && node.cluster.live_peers().count() == peers)
    {
        assert!(world.now < Duration::from_mins(2), "the ring does not form");
        world.run(Duration::from_secs(1));
    }
    world.execute(0, KEYSPACE);
    world.hosts.iter_mut().for_each(|host| host.sent = 0);
    world.delay = delay.unwrap_or(world.delay);
    let begun = world.now;
    proceed(&mut world);
    world.until(Duration::from_secs(30), is_final);
    let most = world.hosts.iter().map(|host| host.sent).max().unwrap();
    (world.now.saturating_sub(begun), most.div_ceil(peers))
}

#[test]
fn a_hundred_nodes_upgrade_almost_as_fast_as_three() {
    let (few, many) = (cost(3, None), cost(100, None));
    println!("duration and messages per peer: {few:?} with 3 nodes, {many:?} with 100");
    assert!(many.0 <= few.0 * 3 / 2 && many.1 <= few.1 * 3 / 2);
}

#[test]
fn slow_answers_do_not_multiply_the_messages() {
    let (quick, slow) = (cost(30, None), cost(30, Some(Duration::from_millis(100))));
    println!(
        "duration and messages per peer: {quick:?} with quick answers, {slow:?} with slow ones"
    );
    assert!(slow.1 <= quick.1 * 4);
}
