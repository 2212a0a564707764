//! Tests address changes. Nodes must recognise a host by its id, because its address may change or
//! pass to another host. So a node must refuse messages that are meant for the previous owner of
//! its address. It must also refuse late messages from a removed host.

use super::{agree, is_final, proceed, ring, roll, steps::LIMIT, upgraded, world::World};
use crate::{
    ids::HostId,
    io::{CallError, Header, Message, PeerRequest, Refusal},
    upgrade::UpgradeStep,
};
use std::time::Duration;

/// Restarts the host at another address.
fn move_to(world: &mut World, host: usize, last: u8) {
    world.crash(host);
    world.hosts[host].settings.broadcast_address = ([127, 0, 0, last], 7000).into();
    world.start(host);
}

fn all_know(world: &World, host: usize) -> bool {
    let (id, address) = (world.node(host).host, world.hosts[host].settings.broadcast_address);
    world.all(|node| node.host == id || node.address_of(id) == Some(address))
}

#[test]
fn a_host_with_a_new_address_is_found_although_peers_report_the_old_one() {
    let mut world = upgraded(3);
    world.cut(1, &[2]);
    world.cut(0, &[2]);
    move_to(&mut world, 2, 33);
    world.run(Duration::from_millis(500));
    world.cuts.clear();
    world.cut(1, &[2]);
    assert!(world.run_until(LIMIT, |world| all_know(world, 2)), "a peer spreads the new address");
    world.cuts.clear();
    for number in 0..30 {
        world.run(Duration::from_millis(300));
        assert!(all_know(&world, 2), "the former address has come back");
        if number % 10 == 0 {
            world.execute(2, &format!("CREATE TABLE ks.t{number} (a int PRIMARY KEY)"));
        }
    }
    agree(&mut world);
}

/// Returns three hosts that are in the first steps of the upgrade. The second and the third host
/// have just restarted at other addresses, which end with the given numbers.
fn moved_in_step_1(addresses: [u8; 2]) -> World {
    let mut world = ring(3);
    roll(&mut world);
    proceed(&mut world);
    let joins = |world: &World| {
        (0..3).any(|host| world.node(host).upgrade.machine.step() == Some(UpgradeStep::JoinGroup0))
    };
    world.until(LIMIT, joins);
    for (host, last) in [1, 2].into_iter().zip(addresses) {
        world.crash(host);
        world.hosts[host].settings.broadcast_address = ([127, 0, 0, last], 7000).into();
    }
    world.start(1);
    world.start(2);
    world
}

#[test]
fn hosts_are_found_although_their_addresses_change_while_they_join() {
    let mut world = moved_in_step_1([22, 33]);
    world.until(LIMIT, is_final);
    assert!(all_know(&world, 1) && all_know(&world, 2));
}

#[test]
fn hosts_are_found_although_they_swap_addresses_while_they_join() {
    let mut world = moved_in_step_1([3, 2]);
    world.until(LIMIT, is_final);
    assert!(all_know(&world, 1) && all_know(&world, 2));
    let members = world.raft(0).configuration().members();
    assert_eq!(members, (0..3).map(|number| world.id(number)).collect());
}

#[test]
fn a_message_for_the_previous_host_at_an_address_is_refused() {
    let mut world = ring(2);
    let other = HostId::of(99);
    let header = Header { to: Some(other), ..world.header(1, other) };
    let id = world.ask(0, header, PeerRequest::GetGroup0UpgradeState);
    let ours = world.id(0);
    assert_eq!(
        world.peer_replies[&id].as_ref().err(),
        Some(&Refusal::WrongDestination { ours, meant: other })
    );
}

#[test]
fn a_late_message_of_a_removed_host_is_refused() {
    let mut world = upgraded(3);
    let gone = world.id(2);
    let header = world.header(2, world.id(0));
    let late = world.overhear(2, 0, Duration::from_secs(1));
    assert!(
        late.iter().any(|message| matches!(message, Message::Raft(..)))
            && late.iter().any(|m| matches!(m, Message::Gossip(_)))
    );
    world.crash(2);
    world.until(LIMIT, |world| !world.node(0).cluster.is_up(gone));
    world.remove(0, gone, &[]).unwrap();
    let term = world.raft(0).status().term;
    for message in late {
        world.send_message(0, header.clone(), message);
    }
    for request in [
        PeerRequest::GetGroup0UpgradeState,
        PeerRequest::SchemaCheck,
        PeerRequest::MigrationRequest { snapshot_of: None, known: None },
    ] {
        let id = world.ask(0, header.clone(), request);
        let refusal = world.peer_replies[&id].as_ref().unwrap_err();
        assert!(CallError::Refused(refusal.clone()).is_removal_of(gone), "{refusal}");
    }
    world.run(Duration::from_secs(2));
    assert_eq!(world.raft(0).status().term, term);
    assert!(!world.node(0).cluster.is_up(gone) && !world.node(0).cluster.hosts().contains(&gone));
    assert!(
        !world
            .node(0)
            .group0
            .joining
            .discovery()
            .known()
            .iter()
            .any(|peer| peer.host == Some(gone))
    );
}
