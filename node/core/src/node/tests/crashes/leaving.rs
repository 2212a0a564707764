//! Tests crashes while a host leaves the cluster, or while other hosts remove it because it is
//! down. Before the upgrade, each live host is asked to record the departure. After the upgrade,
//! the departure goes through group 0.

use super::{
    super::{proceed, report, upgraded, with_keyspace, world::World},
    Crash, EACH_CHECK, EACH_FOURTH_CHECK, LIMIT, Outcome, Story, survives_each_crash,
    survives_each_two,
};
use crate::{
    ids::HostId,
    io::{AdminReply, AdminRequest},
    node::Node,
};
use std::time::Duration;

/// The time after which an unanswered request is repeated.
const PATIENCE: Duration = Duration::from_secs(2);

/// A host leaves by itself, or another host removes it while it is down.
struct Departure {
    leaver: usize,
    /// The host that gets the request.
    asked: usize,
    gone: HostId,
    staying: Vec<usize>,
}

impl Departure {
    fn of(base: &World, leaver: usize, asked: usize) -> Self {
        let staying = (0..base.hosts.len()).filter(|host| *host != leaver).collect();
        Self { leaver, asked, gone: base.node(leaver).host, staying }
    }

    fn is_by_itself(&self) -> bool {
        self.asked == self.leaver
    }

    /// The hosts that run at the beginning.
    fn running(&self) -> Vec<usize> {
        let runs = |host: &usize| *host != self.leaver || self.is_by_itself();
        (0..=self.staying.len()).filter(runs).collect()
    }

    /// Returns the next request, and the host to send it to. For a decommission, the leaving host
    /// is asked to leave. If it has already left, but crashed before the other hosts recorded that,
    /// another host is asked to remove it.
    fn order(&self, world: &World) -> (usize, AdminRequest) {
        if self.is_by_itself() && world.hosts[self.leaver].started {
            (self.leaver, AdminRequest::Decommission { order: None })
        } else {
            let asked = if self.is_by_itself() { self.staying[0] } else { self.asked };
            (asked, AdminRequest::RemoveNode { order: None, host: self.gone, ignore: vec![] })
        }
    }

    fn is_over(&self, world: &World) -> bool {
        let has_recorded = |node: &Node| node.local.removed().contains(&self.gone);
        self.staying.iter().all(|host| world.hosts[*host].node.as_ref().is_some_and(has_recorded))
    }

    /// Repeats the request for the decommission or removal until the request is acknowledged. Then
    /// waits until all other hosts have recorded the departure. Hosts that were down must learn of
    /// it without a further request.
    fn takes_place(&self, story: &mut Story) {
        let limit = story.world.now + LIMIT;
        let mut orders = Vec::new();
        while !self.is_over(&story.world) {
            assert!(story.world.now < limit, "{:?}\n{}", story.crashes, report(&story.world));
            let is_done = |id| matches!(story.world.admin_replies.get(id), Some(AdminReply::Done));
            let (asked, order) = self.order(&story.world);
            if !orders.iter().any(is_done) && story.world.hosts[asked].node.is_some() {
                orders.push(story.world.admin(asked, order));
            }
            let until = story.world.now + PATIENCE;
            story.run_until(|world| self.is_over(world) || world.now >= until);
        }
    }
}

/// Lets a host leave or be removed. The planned crashes happen between the request and the end of
/// the departure. Then checks that the remaining hosts complete the upgrade.
fn leave_with(
    base: &World,
    leaver: usize,
    asked: usize,
    checks_per_change: usize,
    crashes: &[Crash],
) -> Outcome {
    let mut story = Story::new(World::after(base), checks_per_change);
    let departure = Departure::of(base, leaver, asked);
    let running = departure.running();
    for host in &running {
        story.world.start(*host);
    }
    story.settles(&running);
    story.plan(crashes);
    departure.takes_place(&mut story);
    let outcome = story.outcome();
    story.world.crash(leaver);
    story.world.hosts[leaver].started = false;
    // Release the hold, in case the hosts have not begun the upgrade yet.
    proceed(&mut story.world);
    story.run_until(|world| world.are_final(&departure.staying));
    story.ends(&departure.staying);
    outcome
}

/// Returns a cluster that is not upgraded. After their next start, its hosts are held: they do not
/// begin the upgrade until they receive `Proceed`.
fn held_back(hosts: u8) -> World {
    let mut world = with_keyspace(hosts);
    world.run(Duration::from_secs(1));
    world
        .hosts
        .iter_mut()
        .for_each(|host| (host.settings.flag, host.settings.hold) = (Some(true), true));
    world
}

#[test]
fn a_crash_in_any_transaction_of_a_decommission_is_survived() {
    let base = upgraded(4);
    for asked in [3, 0] {
        survives_each_crash(|crashes| leave_with(&base, 3, asked, EACH_CHECK, crashes));
    }
}

#[test]
fn a_crash_in_any_transaction_of_a_decommission_by_gossip_is_survived() {
    let base = held_back(4);
    for asked in [3, 0] {
        survives_each_crash(|crashes| leave_with(&base, 3, asked, EACH_CHECK, crashes));
    }
}

/// Returns all ordered pairs of the first three hosts. If one of these hosts leads group 0, the
/// pairs cover three cases: the leader comes first, comes second, or is not in the pair.
fn each_two() -> impl Iterator<Item = (usize, usize)> {
    (0..3).flat_map(|one| (0..3).filter(move |other| *other != one).map(move |other| (one, other)))
}

#[test]
fn two_crashes_of_the_leaving_host_and_another_one_are_survived() {
    let base = upgraded(3);
    for (leaver, other) in each_two() {
        survives_each_two(leaver, other, |crashes| {
            leave_with(&base, leaver, leaver, EACH_FOURTH_CHECK, crashes)
        });
    }
}

#[test]
fn two_crashes_of_remaining_hosts_during_a_decommission_are_survived() {
    let base = upgraded(3);
    for leaver in 0..3 {
        let (one, other) = ((leaver + 1) % 3, (leaver + 2) % 3);
        survives_each_two(one, other, |crashes| {
            leave_with(&base, leaver, leaver, EACH_FOURTH_CHECK, crashes)
        });
    }
}

#[test]
fn two_crashes_of_remaining_hosts_during_a_decommission_by_gossip_are_survived() {
    let base = held_back(3);
    survives_each_two(0, 1, |crashes| leave_with(&base, 2, 2, EACH_CHECK, crashes));
}

#[test]
fn two_crashes_during_a_removal_are_survived() {
    let base = upgraded(4);
    for (asked, other) in each_two() {
        survives_each_two(asked, other, |crashes| {
            leave_with(&base, 3, asked, EACH_FOURTH_CHECK, crashes)
        });
    }
}

#[test]
fn two_crashes_of_a_host_that_leaves_by_gossip_and_another_one_are_survived() {
    let base = held_back(3);
    for other in 0..2 {
        survives_each_two(2, other, |crashes| leave_with(&base, 2, 2, EACH_CHECK, crashes));
    }
}

#[test]
fn two_crashes_during_a_removal_by_gossip_are_survived() {
    let base = held_back(4);
    for other in 1..3 {
        survives_each_two(0, other, |crashes| leave_with(&base, 3, 0, EACH_CHECK, crashes));
    }
}
