//! Tests two membership changes that are requested from different hosts at the same time. Each
//! request must succeed, or be refused with a text that says what to do. The remaining hosts must
//! agree on the members.

use super::{
    agree, report, upgraded, with_keyspace,
    world::{Host, World},
};
use crate::{
    ids::HostId,
    io::{AdminRequest, RequestId},
    node::Node,
    upgrade::UpgradeState,
};
use std::{collections::BTreeSet, time::Duration};

/// A departure ends within the time limit of group operations, which is 10 s here.
const DEPARTURE_LIMIT: Duration = Duration::from_secs(11);
/// The time limit for a host that joins, which repeats its request.
const JOIN_LIMIT: Duration = Duration::from_secs(30);
/// The delays between the two requests, in milliseconds. They cover three cases: the second request
/// arrives together with the first, while the first is in progress, or when the first may already
/// be complete.
const GAPS: [u64; 4] = [0, 1, 3, 10];
/// The number of hosts at the start.
const HOSTS: u8 = 5;

/// A membership change, and the hosts that it concerns.
#[derive(Clone, Copy, Debug)]
enum Change {
    /// `Remove(a, b, c)`: host `a` removes host `b`, which is down. Host `c`, if given, is also
    /// down and cannot agree to the removal, so the request lists it in `ignore`.
    Remove(usize, usize, Option<usize>),
    /// The host leaves.
    Leave(usize),
    /// The host starts and joins.
    Join(usize),
}

impl Change {
    const fn gone(self) -> Option<usize> {
        match self {
            Self::Remove(_, gone, _) | Self::Leave(gone) => Some(gone),
            Self::Join(_) => None,
        }
    }

    fn ask(self, world: &mut World) -> Option<RequestId> {
        match self {
            Self::Remove(by, gone, ignored) => {
                let ignore = ignored.into_iter().map(|number| world.id(number)).collect();
                Some(world.admin(
                    by,
                    AdminRequest::RemoveNode { order: None, host: world.id(gone), ignore },
                ))
            }
            Self::Leave(number) => {
                Some(world.admin(number, AdminRequest::Decommission { order: None }))
            }
            Self::Join(number) => {
                world.start(number);
                None
            }
        }
    }

    /// The outcome, which must arrive in time.
    fn end(self, world: &mut World, id: Option<RequestId>) -> Result<(), String> {
        match (self, id) {
            (Self::Join(number), _) => {
                world.run_until(JOIN_LIMIT, |world| world.hosts[number].ready.is_ok());
                world.hosts[number].ready.clone()
            }
            (_, Some(id)) => {
                world.until(DEPARTURE_LIMIT, |world| world.answered(id).is_some());
                world.answer(id)
            }
            _ => unreachable!(),
        }
    }
}

/// Returns a cluster before the upgrade, and two more hosts that have never run.
fn before() -> World {
    let mut base = with_keyspace(HOSTS);
    base.run(Duration::from_secs(1));
    with_joining_hosts(base)
}

/// Like [`before`], but after the upgrade.
fn after() -> World {
    with_joining_hosts(upgraded(HOSTS))
}

fn with_joining_hosts(mut base: World) -> World {
    base.hosts.extend((HOSTS + 1..=HOSTS + 2).map(Host::new));
    base
}

/// Returns a running copy of `base`, in which all hosts know each other. If one of the two changes
/// removes a host, that host is down and the other hosts have noticed. The exception is a host that
/// one change removes and the other decommissions: it stays up.
fn beginning(base: &World, changes: [Change; 2]) -> World {
    let mut world = World::after(base);
    let there = 0..usize::from(HOSTS);
    there.clone().for_each(|number| world.start(number));
    let see = |world: &World, hosts: &[usize]| {
        hosts.iter().all(|it| world.node(*it).cluster.live().count() == hosts.len() - 1)
    };
    let all: Vec<_> = there.collect();
    world.until(JOIN_LIMIT, |world| see(world, &all));
    world.run(Duration::from_secs(1));
    let leaves = |number: usize| {
        changes.iter().any(|change| matches!(change, Change::Leave(it) if *it == number))
    };
    let dies = |number: &usize| {
        changes.iter().any(|change| matches!(change, Change::Remove(_, gone, _) if gone == number))
    };
    let (down, up): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|number| dies(number) && !leaves(*number));
    for number in down {
        world.crash(number);
    }
    world.until(JOIN_LIMIT, |world| see(world, &up));
    world.run(Duration::from_secs(2));
    world
}

/// Checks that all running hosts agree on the members of the ring and of group 0. The ring and the
/// group must both contain the running hosts and the hosts in `down`, but no host in `gone`. Every
/// running host must be able to change the schema.
fn end_in_agreement(world: &mut World, down: &[HostId], gone: &[HostId]) {
    world.run(Duration::from_secs(5));
    let is_in = |number: &usize| {
        world.hosts[*number].node.as_ref().is_some_and(|node| node.boot.is_completed())
    };
    let staying: Vec<_> = (0..world.hosts.len()).filter(is_in).collect();
    let hosts: BTreeSet<_> =
        staying.iter().map(|number| world.id(*number)).chain(down.iter().copied()).collect();
    assert!(gone.iter().all(|host| !hosts.contains(host)));
    for number in &staying {
        let node = world.node(*number);
        assert_eq!(node.ring(), hosts, "the ring of {number}\n{}", report(world));
        let was_there = *number < usize::from(HOSTS);
        assert!(
            gone.iter().all(|host| !node.cluster.is_up(*host)),
            "{number} hears one that is gone"
        );
        assert!(
            !was_there || gone.iter().all(|host| node.local.removed().contains(host)),
            "{number} would hear it again"
        );
        if node.upgrade_state() == UpgradeState::PostRaft {
            let configuration = node.group0.raft.as_ref().unwrap().1.configuration();
            assert_eq!(configuration.voters, hosts, "group 0 of {number}");
            assert!(configuration.learners.is_empty() && !configuration.is_joint());
        }
    }
    for number in staying {
        world.execute(
            number,
            &format!("CREATE TABLE ks.by_{number}_{} (a int PRIMARY KEY)", world.now.as_micros()),
        );
    }
    for number in 0..world.hosts.len() {
        if world.hosts[number].node.as_ref().is_some_and(Node::has_left) {
            world.crash(number);
        }
    }
    agree(world);
}

/// Runs both changes in each order and with each gap, and checks the two outcomes.
fn at_once(
    base: &World,
    changes: [Change; 2],
    is_right: impl Fn(&[Result<(), String>; 2]) -> bool,
) {
    for (is_reversed, gap) in
        [false, true].into_iter().flat_map(|is_reversed| GAPS.map(|gap| (is_reversed, gap)))
    {
        let mut world = beginning(base, changes);
        let (mut ids, order) = ([None, None], if is_reversed { [1, 0] } else { [0, 1] });
        for number in order {
            ids[number] = changes[number].ask(&mut world);
            world.run(Duration::from_millis(gap));
        }
        let ends = [0, 1].map(|number: usize| changes[number].end(&mut world, ids[number]));
        assert!(is_right(&ends), "{changes:?}, {gap} ms apart, reversed: {is_reversed}: {ends:?}");
        let hosts = |is_done: bool| -> Vec<_> {
            let of = changes.iter().zip(&ends).filter(|(_, end)| end.is_ok() == is_done);
            of.filter_map(|(change, _)| change.gone()).map(|number| world.id(number)).collect()
        };
        let gone = hosts(true);
        let down: Vec<_> = hosts(false).into_iter().filter(|host| !gone.contains(host)).collect();
        end_in_agreement(&mut world, &down, &gone);
        if gap == 0 && down.is_empty() && !is_upgraded(&world) {
            are_upgraded(&mut world);
            end_in_agreement(&mut world, &[], &gone);
        }
    }
}

fn is_upgraded(world: &World) -> bool {
    world
        .hosts
        .iter()
        .filter_map(|host| host.node.as_ref())
        .all(|node| node.upgrade_state() == UpgradeState::PostRaft)
}

/// Upgrades all running hosts.
fn are_upgraded(world: &mut World) {
    for number in 0..world.hosts.len() {
        world.hosts[number].settings.flag = Some(true);
        if world.hosts[number].node.is_some() {
            world.restart(number);
        }
    }
    world.until(Duration::from_mins(1), is_upgraded);
}

const fn both_are_done(ends: &[Result<(), String>; 2]) -> bool {
    matches!(ends, [Ok(()), Ok(())])
}

#[test]
fn a_host_that_is_leaving_cannot_be_removed_by_another_one() {
    for base in [before(), after()] {
        at_once(&base, [Change::Leave(4), Change::Remove(0, 4, None)], |ends| match ends {
            [Ok(()), Ok(())] => true,
            [Ok(()), Err(why)] => {
                why.contains("is alive, maybe you should use decommission instead?")
            }
            _ => false,
        });
    }
}

#[test]
fn two_nodes_can_remove_the_same_host_at_once() {
    for base in [before(), after()] {
        at_once(&base, [Change::Remove(0, 4, None), Change::Remove(1, 4, None)], both_are_done);
    }
}

#[test]
fn two_dead_hosts_are_removed_by_gossip_if_each_request_names_the_other() {
    at_once(&after(), [Change::Remove(0, 4, None), Change::Remove(1, 3, None)], both_are_done);
    let base = before();
    at_once(&base, [Change::Remove(0, 4, Some(3)), Change::Remove(1, 3, Some(4))], both_are_done);
    at_once(&base, [Change::Remove(0, 4, None), Change::Remove(1, 3, None)], |ends| {
        ends.iter()
            .all(|end| end.as_ref().is_err_and(|why| why.contains("name them in ignore_nodes")))
    });
}

#[test]
fn two_hosts_can_leave_at_once() {
    for base in [before(), after()] {
        at_once(&base, [Change::Leave(4), Change::Leave(3)], both_are_done);
    }
}

#[test]
fn a_host_can_leave_while_another_one_is_removed() {
    for base in [before(), after()] {
        at_once(&base, [Change::Leave(4), Change::Remove(0, 3, None)], both_are_done);
    }
}

#[test]
fn a_host_can_join_while_another_one_leaves() {
    for base in [before(), after()] {
        at_once(&base, [Change::Join(5), Change::Leave(4)], both_are_done);
    }
}

/// A new host joins while a dead host is removed. After the upgrade, both changes must succeed.
/// Before the upgrade, the removal may be refused, because every host of the ring must agree to it.
/// That includes the new host, which may not be up yet.
#[test]
fn a_host_can_join_while_another_one_is_removed() {
    let changes = [Change::Join(5), Change::Remove(0, 4, None)];
    at_once(&after(), changes, both_are_done);
    at_once(&before(), changes, |ends| match ends {
        [Ok(()), Ok(())] => true,
        [Ok(()), Err(why)] => {
            why.contains("Nothing was changed. Start them, or name them in ignore_nodes")
        }
        _ => false,
    });
}

#[test]
fn two_hosts_can_join_at_once() {
    for base in [before(), after()] {
        at_once(&base, [Change::Join(5), Change::Join(6)], both_are_done);
    }
}

/// If both left, no host would remain.
#[test]
fn the_last_two_hosts_cannot_both_leave() {
    for (base, gap) in
        [with_keyspace(2), upgraded(2)].iter().flat_map(|base| GAPS.map(|gap| (base, gap)))
    {
        let mut world = World::after(base);
        (0..2).for_each(|number| world.start(number));
        world.run(Duration::from_secs(4));
        let first = Change::Leave(0).ask(&mut world);
        world.run(Duration::from_millis(gap));
        let second = Change::Leave(1).ask(&mut world);
        let ends =
            [Change::Leave(0).end(&mut world, first), Change::Leave(1).end(&mut world, second)];
        let refusals: Vec<_> = ends.iter().filter_map(|end| end.as_ref().err()).collect();
        assert!(!refusals.is_empty(), "nobody is left");
        assert!(
            refusals.iter().all(|why| why.contains("because no other host is up")),
            "{gap} ms: {ends:?}"
        );
        let gone: Vec<_> =
            (0..2).filter(|number| ends[*number].is_ok()).map(|number| world.id(number)).collect();
        end_in_agreement(&mut world, &[], &gone);
    }
}
