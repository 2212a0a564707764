//! Tests the requests that a node must refuse, and the requests that are only sent by hand. A
//! refusal must name its reason and change nothing.

use super::{ring, steps::LIMIT, upgraded, world::World};
use crate::{
    ids::GroupId,
    io::{AdminReply, AdminRequest, Input, Order, PeerRequest, Refusal},
    node::{StartError, local::key},
};
use std::time::Duration;

/// Returns two hosts. On the first one, `consistent_cluster_management` is on, but
/// `consistent_cluster_management_hold` holds the upgrade back. On the second one,
/// `consistent_cluster_management` is not set.
fn one_is_held() -> World {
    let mut world = ring(2);
    world.hosts[0].settings.flag = Some(true);
    world.hosts[0].settings.hold = true;
    world.restart(0);
    world.run(Duration::from_secs(4));
    world
}

#[test]
fn messages_and_data_of_another_cluster_are_refused() {
    let mut world = ring(2);
    let to = world.node(0).host;
    let mut header = world.header(1, to);
    header.cluster = "another".into();
    let id = world.ask(0, header, PeerRequest::GetGroup0UpgradeState);
    assert!(
        matches!(&world.peer_replies[&id], Err(Refusal::ForeignCluster { theirs, .. }) if theirs == "another")
    );
    world.crash(0);
    world.hosts[0].settings.cluster_name = "another".into();
    assert!(
        matches!(world.try_start(0), Err(StartError::OtherCluster { stored, .. }) if stored == "test")
    );
}

#[test]
fn without_the_flag_proceed_is_refused_and_an_earlier_one_is_forgotten() {
    let mut world = one_is_held();
    assert_eq!(world.order(0, AdminRequest::Proceed(Order::default())), Ok(()));
    assert!(world.hosts[0].stored(key::PROCEED).is_some());
    world.crash(0);
    world.hosts[0].settings.flag = None;
    world.start(0);
    assert_eq!(world.hosts[0].stored(key::PROCEED), None);
    let why = world.order(0, AdminRequest::Proceed(Order::default())).unwrap_err();
    assert!(why.contains("restart the node first"), "{why}");
}

#[test]
fn a_read_barrier_needs_a_group_and_a_majority() {
    let why = ring(2).order(0, AdminRequest::ReadBarrier { within: None }).unwrap_err();
    assert!(why.contains("not in group 0"), "{why}");
    let mut world = upgraded(3);
    assert_eq!(world.order(0, AdminRequest::ReadBarrier { within: None }), Ok(()));
    world.crash(1);
    world.crash(2);
    let within = Some(Duration::from_secs(2));
    let why = world.order(0, AdminRequest::ReadBarrier { within }).unwrap_err();
    assert!(why.contains('3') && world.now < Duration::from_mins(2), "{why}");
}

/// A caller waits for a read barrier. The node knows the read index, but never receives the log
/// entries up to that index. The wait must end within its time limit, with an error that says how
/// far the node has applied the log.
#[test]
fn a_read_barrier_without_the_log_entries_times_out() {
    let mut world = upgraded(3);
    let follower = (0..3).find(|host| !world.raft(*host).status().is_leader).unwrap();
    let others: Vec<_> = (0..3).filter(|host| *host != follower).collect();
    world.cut(follower, &others);
    let id =
        world.admin(follower, AdminRequest::ReadBarrier { within: Some(Duration::from_secs(2)) });
    world.run(Duration::from_millis(10));
    let node = world.hosts[follower].node.as_mut().unwrap();
    let applied = node.group0.raft.as_ref().unwrap().1.status().applied;
    (0..100).for_each(|question| node.group0.barriers.read_index_known(question, applied + 3));
    world.run(Duration::from_secs(3));
    let Some(AdminReply::Refused(why)) = world.admin_replies.get(&id) else {
        panic!("{:?}", world.admin_replies.get(&id))
    };
    assert_eq!(
        *why,
        format!(
            "this node has applied the log of group 0 only up to index {applied} after waiting \
             2s, but needs index {}. If the applied index does not grow, check this node's log \
             messages for the cause",
            applied + 3
        )
    );
}

#[test]
fn a_read_barrier_ends_when_its_caller_is_gone() {
    let mut world = upgraded(3);
    world.crash(1);
    world.crash(2);
    let id = world.admin(0, AdminRequest::ReadBarrier { within: Some(Duration::from_hours(1)) });
    world.run(LIMIT);
    assert!(world.node(0).group0.barriers.is_awaited_by(id));
    world.step(0, Input::Gone(id));
    assert!(!world.node(0).group0.barriers.is_awaited_by(id));
}

#[test]
fn a_leader_steps_down_on_request_if_another_voter_is_up() {
    let mut world = upgraded(3);
    let leads = |world: &World, host: usize| world.node(host).group0.is_leader();
    let leader = (0..3).find(|host| leads(&world, *host)).unwrap();
    let others: Vec<_> = (0..3).filter(|host| *host != leader).collect();
    assert_eq!(world.order(others[0], AdminRequest::StepDown), Ok(()), "it does not lead");
    assert_eq!(world.order(leader, AdminRequest::StepDown), Ok(()));
    world.until(LIMIT, |world| others.iter().any(|host| leads(world, *host)));
    let why = upgraded(1).order(0, AdminRequest::StepDown).unwrap_err();
    assert!(why.contains("cannot be transferred"), "{why}");
}

#[test]
fn only_the_log_of_the_own_group_can_be_compacted() {
    let mut world = upgraded(3);
    let why = world.order(0, AdminRequest::TriggerSnapshot(GroupId::of(9))).unwrap_err();
    assert!(why.contains("is not in group"), "{why}");
    let own = world.node(0).group0.raft.as_ref().unwrap().0;
    assert_eq!(world.order(0, AdminRequest::TriggerSnapshot(own)), Ok(()));
    assert_eq!(world.node(0).status().group.unwrap().log_length, 0);
    world.execute(0, super::KEYSPACE.replace("ks", "other").as_str());
}
