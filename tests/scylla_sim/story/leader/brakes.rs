//! Stories in which an approved recovery must stop.

use super::{Leader, new_world};
use crate::{
    server::{Cluster, FORMER, SECOND},
    world::World,
};
use group0_operator::model::crd::RecoveryMode;

const SEEDS: u64 = 5;

/// The moments before the point of no return: the start, the first setting, and the deletion.
const MOMENTS: [fn(&Cluster) -> bool; 3] = [
    |_| true,
    |cluster| !cluster.settings.is_empty(),
    |cluster| cluster.hosts.iter().any(|it| it.group().is_none()),
];

/// Returns worlds at each of these moments, except those in which the leader has crashed.
fn worlds() -> impl Iterator<Item = World<Leader>> {
    let all = (0..SEEDS).flat_map(|seed| MOMENTS.map(|moment| world_at(seed, moment)));
    all.filter(|world| world.survivors().all(|it| it.is_normal(world.now)))
}

fn world_at(seed: u64, moment: fn(&Cluster) -> bool) -> World<Leader> {
    let mut world = new_world(seed, None);
    world.plan.clear();
    world.follow_recovery(moment);
    world
}

impl World<Leader> {
    /// Starts the nodes that are declared lost, behind a firewall that only the observer meets.
    fn revive_unseen(&mut self) {
        self.story.is_cut_off = true;
        for of in 0..self.cluster.hosts.len() {
            if self.is_lost(of) {
                self.cluster.start(of, 0, self.now);
            }
        }
        self.pass(60 * SECOND);
    }

    /// Reconciles for five minutes. Returns the number of tasks, and the reason in the status.
    fn go_on(&mut self) -> (u32, String) {
        let before = self.requests;
        for _ in 0..30 {
            self.reconcile();
            self.pass(10 * SECOND);
        }
        (self.requests - before, self.api.object.status.as_ref().unwrap().blocked_by.clone())
    }
}

#[test]
fn an_observer_that_is_cut_off_from_living_nodes_splits_nothing() {
    for hides_rest in [true, false] {
        for mut world in worlds() {
            world.cluster.hides_rest = hides_rest;
            world.revive_unseen();
            let outcome = world.go_on();
            assert!(world.cluster.founded.is_none(), "the cluster is split");
            assert_eq!(outcome, (0, "RecoveryRefused".into()));
        }
    }
}

#[test]
fn the_mode_disabled_stops_a_recovery_until_it_is_taken_back() {
    for mut world in worlds() {
        world.api.edit().recovery.mode = RecoveryMode::Disabled;
        assert_eq!(world.go_on(), (0, "RecoveryDisabled".into()));
        world.api.edit().recovery.mode = RecoveryMode::Approve;
        world.follow_recovery(|_| false);
        assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
    }
}

#[test]
fn past_the_point_of_no_return_the_mode_disabled_stops_nothing() {
    for seed in 0..SEEDS {
        let mut world = world_at(seed, MOMENTS[2]);
        world.api.edit().recovery.mode = RecoveryMode::Disabled;
        let leader = world.cluster.hosts.iter().position(|it| it.group() != Some(FORMER));
        world.cluster.restart(leader.unwrap(), false, SECOND, world.now);
        world.follow_recovery(|_| false);
        assert!(world.has_ended(), "seed {seed}: a crash of the leader passes that point");
    }
}

#[test]
fn an_exclusion_of_a_living_host_is_repeated_only_after_an_edit() {
    let mut world = world_at(0, |cluster| cluster.founded.is_some());
    world.cluster.hides_rest = true;
    world.revive_unseen();
    for _ in 0..2 {
        assert_eq!(world.go_on(), (1, "RecoveryRefused".into()));
        let message = &world.api.object.status.as_ref().unwrap().message;
        assert!(message.contains("may now be split"), "{message}");
        world.api.edit().recovery.confirm_dead[0].reason += ", really";
    }
}

#[test]
fn a_field_that_would_slow_another_dialect_down_is_reported() {
    let mut world = world_at(0, MOMENTS[0]);
    for seconds in [60, 0] {
        world.api.edit().pacing.bake_seconds = seconds;
        world.go_on();
        let conditions = &world.api.object.status.as_ref().unwrap().conditions;
        let found = conditions.iter().find(|it| it.type_ == "FieldsWithoutEffect");
        let is_named = found.map(|it| it.message.ends_with(": pacing.bakeSeconds"));
        assert_eq!(is_named, (seconds > 0).then_some(true));
    }
}

#[test]
fn the_only_survivor_is_not_restarted_beside_the_pod_of_a_job() {
    let mut world = (0..50)
        .map(|seed| world_at(seed, MOMENTS[1]))
        .find(|it| it.survivors().count() == 1)
        .unwrap();
    world.story.job_pods.push("cleanup-db-0".into());
    assert_eq!(world.go_on(), (0, "RecoveryNeedsCommand".into()));
    let due = &world.api.object.status.as_ref().unwrap().recovery.as_ref().unwrap().due;
    assert!(due[0].command.ends_with("pod/cleanup-db-0 scylla/cluster-"), "{due:?}");
    world.story.job_pods.clear();
    world.go_on();
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
}
