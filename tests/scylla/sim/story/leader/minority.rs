//! A cluster that a recovery has made whole loses a minority.

use super::{Leader, new_world};
use crate::sim::{
    server::{Family, SECOND},
    world::World,
};
use group0_operator::testing::stored::journal::{Action, MaintenanceTask};

/// Returns whole clusters of plain pods with at least this many nodes.
fn whole(family: Family, nodes: usize) -> impl Iterator<Item = World<Leader>> {
    let worlds = (0..).map(|seed| new_world(seed, None));
    let fitting =
        worlds.filter(move |world| !world.story.is_managed && world.cluster.hosts.len() >= nodes);

    fitting.map(move |mut world| {
        world.plan.clear();
        world.cluster.family = family;
        world.follow_recovery(|_| false);
        world.story.tablets.clone_from(&world.cluster.tablets);
        world
    })
}

impl World<Leader> {
    fn lose_pods(&mut self, pods: impl IntoIterator<Item = usize>) {
        for pod in pods {
            self.lose(pod, self.now);
        }
        self.pass(60 * SECOND);
        self.declare();
    }

    /// Returns the message of the status, once `is_reached` holds or the rounds are over.
    fn follow(&mut self, rounds: usize, is_reached: fn(&Self) -> bool) -> String {
        for _ in 0..rounds {
            self.reconcile();
            self.pass(8 * SECOND);

            let cluster = &mut self.cluster;
            for members in cluster.new_groups.values_mut() {
                members.retain(|host| !cluster.removed.contains(host));
            }
            if is_reached(self) {
                break;
            }
        }

        assert_eq!(self.cluster.harm, [""; 0]);
        self.api.object.status.as_ref().unwrap().message.clone()
    }

    fn is_refilled(&self) -> bool {
        self.has_ended() && self.lost.is_subset(&self.cluster.removed) && self.file().is_empty()
    }
}

#[test]
fn a_lost_minority_is_replaced_and_no_survivor_restarts() {
    for family in [Family::V2026_1, Family::V2025_4] {
        for (nodes, lost) in [(3, 0..1), (3, 2..3), (5, 0..2)] {
            for mut world in whole(family, nodes).take(2) {
                world.lose_pods(lost.clone());
                let before: Vec<_> = world
                    .survivors()
                    .map(|host| (host.id, host.process.since, host.group()))
                    .collect();

                let message = world.follow(300, World::is_refilled);
                assert!(world.is_refilled(), "{family:?}, {lost:?}: {message}");

                let after: Vec<_> = world
                    .survivors()
                    .map(|host| (host.id, host.process.since, host.group()))
                    .collect();
                assert!(before.iter().all(|survivor| after.contains(survivor)));
                assert_eq!(after.len(), before.len() + lost.len());
            }
        }
    }
}

#[test]
fn each_survivor_gets_a_snapshot_first_and_a_dropped_replica_is_loaded() {
    let has_replicas = |world: &World<Leader>| world.cluster.tablets[0].len() > 1;
    let mut world = whole(Family::V2026_1, 3).find(has_replicas).unwrap();
    world.story.actions.clear();
    world.lose_pods([0]);
    let (lost, survivors) = (world.cluster.hosts[0].id, world.survivors().count());

    // The new node must not rebuild its tablets before the drop.
    for _ in 0..50 {
        if world.is_lost(0) {
            world.pass(8 * SECOND);
            world.reconcile();
        }
    }
    let is_snapshot = |action: &&Action| {
        matches!(action, Action::Maintain { task: MaintenanceTask::Prepare(work), .. }
            if work.snapshot && work.tag.starts_with("before-replacement-"))
    };
    assert_eq!(world.story.actions.iter().take_while(is_snapshot).count(), survivors);

    world.cluster.tablets[0] = vec![lost];
    let message = world.follow(300, World::is_refilled);
    assert!(world.is_refilled() && world.count_loads() > 0, "{message}");
}

#[test]
fn no_minority_is_replaced_against_the_spec_alive_unchecked_or_under_scylla_operator() {
    let mut world = whole(Family::V2026_1, 3).next().unwrap();
    let refuses = |world: &mut World<Leader>, words: &str| {
        let message = world.follow(5, |_| false);
        assert!(message.contains(words) && world.has_ended(), "{words}: {message}");
    };

    world.lost.insert(world.cluster.hosts[1].id);
    world.declare();
    refuses(&mut world, "is declared lost, but it answers");

    world.lose_pods([1]);
    world.story.template = Some(Family::V2025);
    refuses(&mut world, "which no survivor runs");

    world.story.template = None;
    world.story.is_managed = true;
    refuses(&mut world, "service/db-1 scylla/replace=");

    world.story.is_managed = false;
    world.api.edit().recovery.replace_minority = Some(false);
    world.follow(5, |_| false);
    assert!(world.has_ended() && world.file().is_empty());
}

#[test]
fn a_minority_that_grows_into_a_majority_gets_the_plan_with_a_new_group() {
    let mut world = whole(Family::V2026_1, 3).next().unwrap();
    let pods = world.survivors().count();
    world.api.edit().recovery.delete_lost_claims = Some(false);
    world.lose_pods([0]);
    world.follow(20, |world| !world.file().is_empty());
    assert!(!world.has_ended());

    world.lose_pods(1..pods - 1);
    world.follow(20, |world| world.file().contains_key("recovery_leader"));

    assert!(world.file().contains_key("recovery_leader"));
    assert_eq!(world.api.recovery().unwrap().lost.len(), pods - 1);
}

#[test]
fn audit_writes_hold_a_replacement_back_until_their_node_has_restarted() {
    let mut world = whole(Family::V2026_1, 3).next().unwrap();
    world.lose_pods([0]);
    let holder = world.survivors().next().unwrap();
    let (host, since) = (holder.id, holder.process.since);
    world.story.audit_writes = Some((host, since));

    let message = world.follow(20, |_| false);
    assert!(message.contains("Only waiting is safe"), "{message}");
    assert!(world.file().is_empty() && !world.api.recovery().unwrap().is_irreversible);
    assert!(world.survivors().any(|node| (node.id, node.process.since) == (host, since)));

    let of = world.cluster.hosts.iter().position(|node| node.id == host).unwrap();
    world.cluster.restart(of, true, 5 * SECOND, world.now);
    let message = world.follow(300, World::is_refilled);
    assert!(world.is_refilled(), "{message}");
}
