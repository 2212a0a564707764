//! Tests drained nodes. The process of such a node keeps running, but the node takes no part in the
//! cluster. Also tests the ring tokens that nodes report.

use super::{KEYSPACE, is_final, ring, steps::LIMIT, upgrade, upgraded, world::World};
use crate::{
    ids::Now,
    io::{AdminReply, AdminRequest, Apply, Input, Order, PeerRequest, Refusal},
};
use std::time::Duration;

/// Returns three hosts that have completed the upgrade. The first one is drained.
fn one_is_drained() -> World {
    let mut world = ring(3);
    upgrade(&mut world);
    world.until(LIMIT, is_final);
    let id = world.admin(0, AdminRequest::Drain);
    assert!(matches!(world.admin_replies[&id], AdminReply::Done));
    world
}

fn last_words(world: &mut World, input: Input) -> Vec<Apply> {
    let now = Now { elapsed: world.now, ..Now::default() };
    world.hosts[0].node.as_mut().unwrap().step(now, input).apply
}

#[test]
fn a_drained_node_serves_no_requests_and_the_others_continue() {
    let mut world = one_is_drained();
    assert!(world.hosts[0].ready.as_ref().is_err_and(|why| why.contains("drained")));
    assert!(world.node(0).status().ready.is_err());
    let drained = world.node(0).host;
    let is_down =
        |world: &World| [1, 2].iter().all(|other| !world.node(*other).cluster.is_up(drained));
    assert!(
        world.run_until(Duration::from_secs(1), is_down),
        "nobody has to find out that it is silent"
    );
    world.execute(1, KEYSPACE);
    let header = world.header(1, drained);
    let id = world.ask(0, header, PeerRequest::GetGroup0UpgradeState);
    assert!(matches!(&world.peer_replies[&id], Err(Refusal::NotNow(_))));
    let before = world.hosts[0].steps;
    world.run(Duration::from_mins(1));
    assert_eq!(world.node(0).wake_at(), None, "after {} steps", world.hosts[0].steps - before);
    world.restart(0);
    world.until(LIMIT, |world| world.all(|node| node.cluster.live().count() == 2));
    world.execute(0, "DROP KEYSPACE ks");
}

#[test]
fn a_drained_node_shuts_down_at_once() {
    let mut world = one_is_drained();
    let id = world.admin(0, AdminRequest::Drain);
    assert!(matches!(world.admin_replies[&id], AdminReply::Done), "a second time too");
    assert_eq!(last_words(&mut world, Input::Shutdown), [Apply::Drained]);
    let mut world = one_is_drained();
    let generation = world.node(0).generation;
    let restart = AdminRequest::Restart { order: Order::default(), generation };
    let input = Input::Admin { id: crate::io::RequestId(u64::MAX), request: restart };
    assert_eq!(last_words(&mut world, input), [Apply::Restart]);
}

/// A node is drained while one caller waits for its decommission and another for a read barrier.
/// Both callers must get an error that says that the node is drained. A request that arrives after
/// the drain must get such an error, too.
#[test]
fn callers_that_wait_for_a_drained_node_get_an_error() {
    let mut world = upgraded(3);
    world.crash(1);
    world.crash(2);
    let leaves = world.admin(0, AdminRequest::Decommission { order: None });
    let barrier = world.admin(0, AdminRequest::ReadBarrier { within: None });
    world.admin(0, AdminRequest::Drain);
    let again = world.admin(0, AdminRequest::Decommission { order: None });
    world.run(Duration::from_mins(1));
    for id in [leaves, barrier, again] {
        let answer = world.admin_replies.get(&id);
        assert!(
            matches!(answer, Some(AdminReply::Refused(why)) if why.contains("drained")),
            "{answer:?}"
        );
    }
}

#[test]
fn every_node_knows_the_tokens_of_all_hosts() {
    let mut world = ring(3);
    let requests: Vec<_> = (0..3).map(|host| world.admin(host, AdminRequest::GetTokens)).collect();
    for id in requests {
        let AdminReply::Tokens(tokens) = &world.admin_replies[&id] else {
            panic!("another answer")
        };
        for host in &world.hosts {
            let own = host.node.as_ref().unwrap().local.tokens();
            assert!(
                own.len() == 2
                    && own.iter().all(|token| tokens[token] == host.settings.broadcast_address)
            );
        }
        assert_eq!(tokens.len(), 6);
    }
}
