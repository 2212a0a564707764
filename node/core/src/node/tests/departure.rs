//! Tests of leaving the cluster, and of removing a host that is down.

use super::{
    has_table,
    recovery::{ENTER, LEAVE},
    report, ring, roll, upgrade, upgraded, with_keyspace,
    world::World,
};
use crate::{
    ids::HostId,
    io::{AdminRequest, JoinReply, Order, PeerReply, PeerRequest, Refusal},
    node::{Node, StartError, departure::LEFT},
    raft::Member,
    store::{Persist, Point},
    upgrade::{UpgradeState, UpgradeStep},
};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(20);

fn decommission(world: &mut World, number: usize) -> Result<(), String> {
    world.order(number, AdminRequest::Decommission { order: None })
}

fn has_forgotten(node: &Node, gone: HostId) -> bool {
    let members =
        node.group0.raft.as_ref().map_or_default(|(_, group)| group.configuration().members());
    node.local.removed().contains(&gone)
        && !node.cluster.hosts().contains(&gone)
        && !members.contains(&gone)
        && !node.cluster.is_up(gone)
}

/// Checks that the remaining hosts have removed the host `gone`, and that each of them can still
/// change the schema.
fn goes_on_without(world: &mut World, gone: HostId, staying: &[usize]) {
    let forgotten =
        |world: &World| staying.iter().all(|number| has_forgotten(world.node(*number), gone));
    world.until(LIMIT, forgotten);
    for number in staying {
        let name = format!("after_{}_{number}", world.now.as_micros());
        world.execute(*number, &format!("CREATE TABLE ks.{name} (a int PRIMARY KEY)"));
    }
    world.run(Duration::from_secs(1));
    let rows = world.node(staying[0]).schema.rows().clone();
    assert!(staying.iter().all(|number| *world.node(*number).schema.rows() == rows));
}

fn wait_until_down(world: &mut World, number: usize, by: usize) {
    let host = world.id(number);
    world.crash(number);
    assert!(
        world.run_until(LIMIT, |world| !world.node(by).cluster.is_up(host)),
        "it is not noticed to be down"
    );
}

/// Upgrades these hosts, and checks that the upgrade waits for no other host.
fn are_upgraded(world: &mut World, hosts: &[usize]) {
    for number in hosts {
        world.hosts[*number].settings.flag = Some(true);
        world.restart(*number);
        world.run(Duration::from_secs(4));
    }
    world.until(Duration::from_secs(30), |world| world.are_final(hosts));
}

#[test]
fn hosts_can_leave_one_by_one_until_one_remains() {
    let mut world = upgraded(3);
    let leader = world.leader().unwrap();
    let mut staying: Vec<_> = (0..3).filter(|number| *number != leader).collect();
    let gone = world.id(leader);
    decommission(&mut world, leader).unwrap();
    goes_on_without(&mut world, gone, &staying);
    assert_eq!(world.hosts[leader].ready, Err(LEFT.to_owned()));
    let next = staying.pop().unwrap();
    let gone = world.id(next);
    decommission(&mut world, next).unwrap();
    goes_on_without(&mut world, gone, &staying);
    let why = decommission(&mut world, staying[0]).unwrap_err();
    assert!(why.contains("because no other host is up"), "{why}");
    assert_eq!(decommission(&mut world, leader), Ok(()), "asked again it is done");
}

#[test]
fn a_host_that_has_left_does_not_start_again() {
    let mut world = upgraded(2);
    decommission(&mut world, 1).unwrap();
    world.crash(1);
    assert_eq!(world.try_start(1), Err(StartError::Left));
}

#[test]
fn a_removed_host_learns_of_its_removal_when_it_returns() {
    let mut world = upgraded(3);
    let gone = world.id(2);
    let why = world.remove(0, gone, &[]).unwrap_err();
    assert!(why.contains("is alive, maybe you should use decommission instead?"), "{why}");
    wait_until_down(&mut world, 2, 0);
    world.remove(0, gone, &[]).unwrap();
    goes_on_without(&mut world, gone, &[0, 1]);
    world.remove(1, gone, &[]).unwrap();
    world.start(2);
    world.until(LIMIT, |world| world.hosts[2].ready == Err(LEFT.to_owned()));
    goes_on_without(&mut world, gone, &[0, 1]);
}

#[test]
fn impossible_removals_are_refused_with_the_reason() {
    let mut world = upgraded(3);
    let (me, nobody) = (world.id(0), HostId::of(99));
    assert!(world.remove(0, me, &[]).unwrap_err().contains("use decommission"));
    assert!(world.remove(0, nobody, &[]).unwrap_err().contains("is not in this cluster"));
    let others = [world.id(1), world.id(2)];
    wait_until_down(&mut world, 1, 0);
    wait_until_down(&mut world, 2, 0);
    let first =
        world.admin(0, AdminRequest::RemoveNode { order: None, host: others[0], ignore: vec![] });
    let why = world.remove(0, others[1], &[]).unwrap_err();
    assert!(why.contains("is still removing host"), "{why}");
    let why = world.answer(first).unwrap_err();
    assert!(why.contains("3 voters, 1 up"), "{why}");
}

#[test]
fn no_host_can_be_removed_during_the_upgrade() {
    let mut world = ring(3);
    let gone = world.id(2);
    world.hosts[2].crash_at = Some((Point::FeatureEnabled, false));
    upgrade(&mut world);
    let is_stuck = |world: &World| {
        world.is_down(2) && !world.node(0).cluster.is_up(gone) && world.node(0).flag().enabled
    };
    world.until(LIMIT, is_stuck);
    let why = world.remove(0, gone, &[]).unwrap_err();
    assert!(why.contains("start a recovery"), "{why}");
}

#[test]
fn the_upgrade_completes_without_a_host_that_left_before_it() {
    let mut world = ring(3);
    world.execute(0, super::KEYSPACE);
    world.run(Duration::from_secs(1));
    world.loses_pushes = true;
    world.client(2, "CREATE TABLE ks.of_who_leaves (a int PRIMARY KEY)");
    world.loses_pushes = false;
    let rows = world.node(2).schema.rows().clone();
    decommission(&mut world, 2).unwrap();
    assert!((0..2).all(|number| *world.node(number).schema.rows() == rows));
    world.run(Duration::from_secs(1));
    assert!((0..2).all(|number| has_forgotten(world.node(number), world.node(2).host)));
    are_upgraded(&mut world, &[0, 1]);
}

#[test]
fn a_host_that_was_down_learns_later_of_a_removal_by_gossip() {
    let mut world = ring(4);
    let (gone, away) = (world.id(3), world.id(2));
    wait_until_down(&mut world, 3, 0);
    wait_until_down(&mut world, 2, 0);
    world.run(Duration::from_secs(3));
    let why = world.remove(0, gone, &[]).unwrap_err();
    assert!(why.contains(&format!("[{away}]")) && why.contains("ignore_nodes"), "{why}");
    world.remove(0, gone, &[away]).unwrap();
    assert!([0, 1].into_iter().all(|number| has_forgotten(world.node(number), gone)));
    world.start(2);
    assert!(
        world.run_until(LIMIT, |world| has_forgotten(world.node(2), gone)),
        "it has not heard of it"
    );
    are_upgraded(&mut world, &[0, 1, 2]);
}

/// Returns four hosts that are not upgraded, and the id of the last one. The last host was down and
/// has returned, but only the second host sees it as up.
fn one_is_back_and_seen_by_one() -> (World, HostId) {
    let mut world = ring(4);
    let back = world.id(3);
    world.crash(3);
    let sees = |world: &World, number: usize| world.node(number).cluster.is_up(back);
    world.until(LIMIT, |world| (0..3).all(|number| !sees(world, number)));
    world.cut(3, &[0, 2]);
    world.start(3);
    world.until(LIMIT, |world| sees(world, 1));
    assert!(!sees(&world, 0) && !sees(&world, 2));
    (world, back)
}

/// Before the upgrade, host A is asked to remove host B. Host C refuses, because it sees B as up.
/// The removal must then have no effect on any host. If any host had already recorded the removal,
/// gossip would spread that record, and the removal could not be undone.
#[test]
fn a_refused_removal_by_gossip_has_no_effect_on_any_host() {
    let (mut world, back) = one_is_back_and_seen_by_one();
    let why = world.remove(0, back, &[]).unwrap_err();
    assert!(why.contains("is alive"), "{why}");
    world.cuts.clear();
    world.run(Duration::from_secs(5));
    assert!(
        (0..4).all(|number| world.node(number).local.removed().is_empty()),
        "it is removed all the same"
    );
    assert_eq!(world.hosts[3].ready, Ok(()));
}

/// Before the upgrade, a request to remove host D lists host B in `ignore`, as if B were down. In
/// fact B is up, so the removal still needs B's agreement. B sees D as up, so the removal must be
/// refused.
#[test]
fn a_live_host_must_agree_to_a_removal_although_the_request_ignores_it() {
    let (mut world, back) = one_is_back_and_seen_by_one();
    let named = world.id(1);
    let why = world.remove(0, back, &[named]).unwrap_err();
    assert!(why.contains("is alive"), "{why}");
    world.run(Duration::from_secs(5));
    assert!(
        (0..4).all(|number| world.node(number).local.removed().is_empty()),
        "it is removed all the same"
    );
}

#[test]
fn a_host_removed_by_gossip_learns_of_it_when_it_returns() {
    let mut world = ring(3);
    let gone = world.id(2);
    wait_until_down(&mut world, 2, 0);
    world.run(Duration::from_secs(3));
    world.remove(0, gone, &[]).unwrap();
    world.start(2);
    world.until(LIMIT, |world| world.hosts[2].ready == Err(LEFT.to_owned()));
}

#[test]
fn a_repeated_request_completes_an_interrupted_removal() {
    for (victim, after) in [(0, false), (0, true), (1, false), (1, true)] {
        let mut world = upgraded(4);
        let gone = world.id(3);
        wait_until_down(&mut world, 3, 0);
        world.run(Duration::from_secs(3));
        world.hosts[victim].crash_at = Some((Point::Configuration, after));
        world.admin(0, AdminRequest::RemoveNode { order: None, host: gone, ignore: vec![] });
        world.run(Duration::from_secs(5));
        assert!(world.is_down(victim), "{victim} has not crashed");
        world.start(victim);
        world.run(Duration::from_secs(5));
        world.remove(0, gone, &[]).unwrap();
        goes_on_without(&mut world, gone, &[0, 1, 2]);
    }
}

#[test]
fn a_repeated_request_completes_an_interrupted_decommission() {
    for (victim, after) in [(0, false), (0, true), (1, false), (1, true), (2, false), (2, true)] {
        let mut world = upgraded(3);
        let gone = world.id(2);
        world.hosts[victim].crash_at = Some((Point::Configuration, after));
        world.admin(2, AdminRequest::Decommission { order: None });
        world.run(Duration::from_secs(5));
        if world.is_down(victim) && world.try_start(victim) == Err(StartError::Left) {
            assert_eq!(victim, 2);
        }
        world.run(Duration::from_secs(5));
        if world.hosts[2].node.is_some() {
            assert_eq!(decommission(&mut world, 2), Ok(()), "{victim} crashed, after: {after}");
        }
        goes_on_without(&mut world, gone, &[0, 1]);
    }
}

/// A host in recovery must not leave while others are in group 0: it would keep its vote in the
/// group.
#[test]
fn a_host_in_recovery_cannot_leave_while_others_are_in_group_0() {
    let mut world = upgraded(3);
    let gone = world.id(1);
    world.restart_after(1, ENTER);
    world.run(Duration::from_secs(3));
    for _ in 0..2 {
        let why = decommission(&mut world, 1).unwrap_err();
        assert!(why.contains("End the recovery first"), "{why}");
    }
    world.restart_after(1, LEAVE);
    world.until(LIMIT, |world| world.node(1).upgrade_state() == UpgradeState::PostRaft);
    decommission(&mut world, 1).unwrap();
    world.execute(0, &super::KEYSPACE.replace("ks", "IF NOT EXISTS ks"));
    goes_on_without(&mut world, gone, &[0, 2]);
}

#[test]
fn a_host_can_leave_by_gossip_if_all_hosts_are_in_recovery() {
    let mut world = upgraded(3);
    let gone = world.id(1);
    (0..3).for_each(|number| world.execute(number, ENTER));
    (0..3).for_each(|number| world.restart(number));
    world.run(Duration::from_secs(5));
    decommission(&mut world, 1).unwrap();
    world.run(Duration::from_secs(2));
    assert!([0, 2].into_iter().all(|number| has_forgotten(world.node(number), gone)));
}

#[test]
fn a_leader_that_enters_recovery_transfers_leadership() {
    let mut world = upgraded(4);
    let leader = world.leader().unwrap();
    let others: Vec<_> = (0..4).filter(|number| *number != leader).collect();
    world.execute(leader, ENTER);
    let other_leads =
        |world: &World| others.iter().any(|number| world.raft(*number).status().is_leader);
    assert!(world.run_until(Duration::from_secs(1), other_leads), "nobody has taken it over");

    let (group, header) = (
        world.node(leader).group0.raft.as_ref().unwrap().0,
        world.header(others[0], world.id(leader)),
    );
    let id = world.ask(
        leader,
        header,
        PeerRequest::Group0ModifyConfig { group, add: vec![], remove: vec![] },
    );
    let name = world.id(leader).to_string();
    assert!(matches!(&world.peer_replies[&id], Err(Refusal::NotNow(why)) if why.contains(&name)));

    let gone = world.id(others[0]);
    decommission(&mut world, others[0]).unwrap();
    goes_on_without(&mut world, gone, &others[1..]);
}

/// A removed host asks to be added to group 0 again. It contacts a member that does not know of the
/// removal yet, and this member forwards the request to the leader. The leader must refuse the
/// request.
#[test]
fn a_removed_host_is_not_added_again_through_an_unaware_member() {
    let mut world = upgraded(3);
    let gone = Member { host: world.id(2), address: world.hosts[2].settings.broadcast_address };
    wait_until_down(&mut world, 2, 0);
    world.remove(0, gone.host, &[]).unwrap();
    goes_on_without(&mut world, gone.host, &[0, 1]);
    let leader = world.leader().unwrap();
    let last_index = |world: &World| world.raft(leader).status().last_index;
    let (before, group) = (last_index(&world), world.node(leader).group0.raft.as_ref().unwrap().0);
    let header = world.header(1 - leader, world.id(leader));
    let id = world.ask(
        leader,
        header,
        PeerRequest::Group0ModifyConfig { group, add: vec![(gone, true)], remove: vec![] },
    );
    world.run(Duration::from_secs(1));
    assert!(
        matches!(&world.peer_replies[&id], Err(Refusal::RemovedHost(host)) if *host == gone.host),
        "{:?}",
        world.peer_replies
    );
    assert_eq!(last_index(&world), before);
}

/// A host is recorded as removed, but is still a member of group 0. An earlier release of the node
/// could cause this inconsistency. It must be possible to remove the host from the group.
#[test]
fn a_removed_host_that_is_still_a_member_can_be_removed_again() {
    let mut world = upgraded(3);
    let gone = world.id(2);
    wait_until_down(&mut world, 2, 0);
    for host in &mut world.hosts[..2] {
        host.node.as_mut().unwrap().local.add_removed(&mut Persist::default(), gone);
    }
    world.remove(0, gone, &[]).unwrap();
    goes_on_without(&mut world, gone, &[0, 1]);
}

#[test]
fn a_host_cannot_request_join_approval_for_another_one() {
    let mut world = ring(2);
    let header = world.header(1, world.id(0));
    let endpoint = crate::gossip::Endpoint {
        host: HostId::of(9),
        ..world.node(1).cluster.gossip.me().clone()
    };
    let id = world.ask(0, header, PeerRequest::JoinRing { endpoint, replaces: None });
    let Ok(PeerReply::JoinRing(JoinReply::Refused(why))) = &world.peer_replies[&id] else {
        panic!("{:?}", world.peer_replies)
    };
    assert!(why.contains("on behalf of"), "{why}");
    assert!(!world.node(0).cluster.hosts().contains(&HostId::of(9)));
}

#[test]
fn a_member_does_not_approve_its_own_late_request_to_join() {
    let mut world = ring(2);
    let (own, endpoint) = (world.id(0), world.node(0).cluster.gossip.me().clone());

    let id = world.ask(0, world.header(0, own), PeerRequest::JoinRing { endpoint, replaces: None });

    let reply = &world.peer_replies[&id];
    assert!(matches!(reply, Ok(PeerReply::JoinRing(JoinReply::Refused(_)))), "{reply:?}");
    assert!(!world.node(0).cluster.hosts().contains(&own));
}

#[test]
fn a_host_ignores_a_stored_row_that_names_it_as_its_own_peer() {
    let mut world = ring(2);
    let (own, endpoint) = (world.id(0), world.node(0).cluster.gossip.me().clone());
    world.crash(0);

    let key = (crate::store::Table::Peers, own.0.as_bytes().to_vec());
    world.hosts[0].store.insert(key, postcard::to_vec(&endpoint).unwrap());
    world.start(0);

    assert_eq!(*world.node(0).cluster.hosts(), [world.id(1)].into());
}

/// Before the upgrade, a leaving host sends its schema to the other hosts. It must split a schema
/// of more than 8 MiB, because the size of a message between nodes is limited.
#[test]
fn a_host_that_leaves_by_gossip_sends_a_large_schema_in_pieces() {
    let mut world = with_keyspace(3);
    for table in 0..24 {
        world.execute(
            2,
            &format!(
                "CREATE TABLE ks.t{table} (a int PRIMARY KEY) WITH comment = '{}'",
                "x".repeat(400_000)
            ),
        );
    }
    world.calls.clear();
    decommission(&mut world, 2).unwrap();
    let handed = world
        .calls
        .iter()
        .filter(|(_, from, verb)| (*from, *verb) == (2, "DefinitionsUpdate"))
        .count();
    assert_eq!(handed, 4, "two pieces to each of two");
    assert!((0..24).all(|table| has_table(&world, 0, &format!("t{table}"))
        && has_table(&world, 1, &format!("t{table}"))));
}

/// A node has removed another host, and is now leaving the cluster itself. Then a late answer about
/// the removal of the other host arrives. The node must not mistake it for the answer to its own
/// request to leave.
#[test]
fn a_late_answer_about_an_earlier_removal_does_not_end_a_decommission() {
    let mut world = upgraded(4);
    let gone = world.id(3);
    let number = (0..3).find(|number| world.leader() != Some(*number)).unwrap();
    wait_until_down(&mut world, 3, number);
    world.remove(number, gone, &[]).unwrap();
    let id = world.admin(number, AdminRequest::Decommission { order: None });
    world.until(LIMIT, |world| world.node(number).is_leaving());
    world.hosts[number].node.as_mut().unwrap().departure_answered(gone, &Ok(PeerReply::Modified));
    assert!(world.node(number).group0.raft.is_some(), "it takes the answer for one about itself");
    world.answer(id).unwrap();
    let staying: Vec<usize> = (0..3).filter(|other| *other != number).collect();
    let me = world.id(number);
    goes_on_without(&mut world, me, &staying);
}

/// The leader of group 0 hands over leadership while another voter is in recovery. That voter takes
/// no part in the group, although it is up and the leader may still count it as recently active.
/// Leadership must pass to a different voter.
#[test]
fn leadership_is_transferred_only_to_a_member_that_takes_part() {
    for after in 1..4 {
        let mut world = upgraded(4);
        let leader = world.leader().unwrap();
        let idle = (leader + after) % 4;
        world.restart_after(idle, ENTER);
        let has_reported =
            |world: &World| world.node(leader).cluster.endpoints()[&world.id(idle)].group.is_none();
        world.until(LIMIT, |world| {
            has_reported(world) && world.node(leader).cluster.is_up(world.id(idle))
        });
        world.admin(leader, AdminRequest::StepDown);
        world.run(Duration::from_secs(1));
        let target = world.leader().unwrap();
        assert!(
            target != leader && target != idle,
            "{target} leads after {leader}, and {idle} takes no part"
        );
    }
}

/// A host leaves the cluster, but crashes before it can tell any other host. It never starts again,
/// and the upgrade of the other hosts waits for it. The other hosts must be able to remove it, and
/// must then complete the upgrade (random seed 84239 of the simulator).
#[test]
fn a_host_that_crashed_while_leaving_can_be_removed_during_the_upgrade() {
    let mut world = with_keyspace(4);
    roll(&mut world);
    let gone = world.id(3);
    world.admin(3, AdminRequest::Proceed(Order::default()));
    world.run(Duration::from_secs(2));
    world.hosts[3].crash_at = Some((Point::Left, true));
    world.admin(3, AdminRequest::Decommission { order: None });
    world.until(LIMIT, |world| world.is_down(3));
    assert!(matches!(world.try_start(3), Err(StartError::Left)));
    for number in 0..3 {
        world.admin(number, AdminRequest::Proceed(Order::default()));
    }
    world.run(LIMIT);
    let waits = |node: &Node| node.upgrade.machine.step() == Some(UpgradeStep::AskPeers);
    assert!((0..3).all(|number| waits(world.node(number))), "{}", report(&world));
    world.remove(0, gone, &[]).unwrap();
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));
    goes_on_without(&mut world, gone, &[0, 1, 2]);
}
