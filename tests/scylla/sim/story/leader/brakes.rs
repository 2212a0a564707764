//! Stories in which an approved recovery must stop.

use super::{Leader, new_world};
use crate::sim::{
    server::{Cluster, FORMER, SECOND},
    world::World,
};
use group0_operator::testing::{
    crd::{DueKind, Phase, RecoveryMode},
    scylla::instance::Fence,
    stored::journal::DatabaseTask,
};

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
            let (tasks, reason) = world.go_on();
            assert!(world.cluster.founded.is_none(), "the cluster is split");

            // If the survivors say that they see the nodes up, their declarations end.
            let has_no_loss = world.api.recovery().is_none() && reason == "ClusterNotReady";
            assert!(reason == "RecoveryRefused" || has_no_loss, "{reason}");
            assert_eq!(tasks, 0);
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

#[test]
fn a_deleted_survivor_behind_a_lost_pod_gets_the_command_that_creates_it() {
    let replacing = |seed| world_at(seed, |it| it.settings.contains_key("replace_node_first_boot"));
    let mut world = (2..90)
        .step_by(3)
        .map(replacing)
        .find(|it| it.survivors().count() == 1 && it.is_lost(0))
        .unwrap();
    let leader = (0..3).find(|it| !world.is_lost(*it)).unwrap();
    world.cluster.stop(leader, false, world.now);
    world.story.deleted = Some(leader);
    assert_eq!(world.go_on(), (0, "RecoveryNeedsCommand".into()));
    let due = &world.api.object.status.as_ref().unwrap().recovery.as_ref().unwrap().due[0];
    assert_eq!((due.kind, &due.pod), (DueKind::CreatePod, &format!("db-{leader}")));
}

#[test]
fn a_seed_in_the_template_is_refused_before_the_first_write_even_if_it_survives() {
    for is_lost in [true, false] {
        let mut world = world_at(0, MOMENTS[0]);
        world.story.seed = (0..6).find(|it| world.is_lost(*it) == is_lost);
        assert_eq!(world.go_on(), (0, "RecoveryRefused".into()));
        let survivor = (0..6).find(|it| !world.is_lost(*it)).unwrap();
        let message = &world.api.object.status.as_ref().unwrap().message;
        assert!(message.contains(&format!("pod/db-{survivor} --name db-seed")), "{message}");
        world.story.seed = None;
        world.follow_recovery(|_| false);
        assert!(world.has_ended());
    }
}

#[test]
fn the_fence_is_due_before_the_approval_and_names_a_machine_once() {
    let mut world = world_at(0, MOMENTS[0]);
    let lost = (0..world.cluster.hosts.len()).filter(|it| world.is_lost(*it)).count();
    for (fence, expected) in [
        (Fence::Machine("m".into()), vec![DueKind::DeleteNode]),
        (Fence::Policy, vec![DueKind::IsolatePod; lost]),
    ] {
        world.story.fence = Some(fence);
        assert_eq!(world.go_on(), (0, "AwaitingApproval".into()));
        let due = &world.api.object.status.as_ref().unwrap().recovery.as_ref().unwrap().due;
        assert_eq!(due.iter().map(|it| it.kind).collect::<Vec<_>>(), expected);
    }
}

/// Returns a world in which the pod of the first restart ends.
fn with_an_ending_pod() -> World<Leader> {
    let mut world = world_at(0, MOMENTS[0]);
    let restarted = (0..100).find_map(|_| {
        world.reconcile();
        world.pass(SECOND);
        let last = world.api.recovery()?.last.clone()?;
        matches!(last.task, DatabaseTask::RestartPod { .. }).then_some(last.node.ordinal as usize)
    });
    world.story.ending = Some(restarted.unwrap());
    world
}

#[test]
fn an_error_in_the_log_of_a_pod_that_ends_is_no_failed_start() {
    let mut world = with_an_ending_pod();
    world.story.logged = Some("Startup failed: a crash of last week".into());

    assert_eq!(world.go_on(), (0, "RecoveryStepRunning".into()));
}

#[test]
fn a_survivor_that_answers_while_its_pod_ends_is_reported_as_restarting() {
    let mut world = with_an_ending_pod();
    assert_eq!(world.go_on(), (0, "RecoveryStepRunning".into()));
    let status = world.api.object.status.unwrap();
    let running = status.recovery.unwrap().running.unwrap();
    assert!(
        running.contains("still stopping") && running.ends_with("pkill -KILL -x scylla"),
        "{running}"
    );
    assert!(status.message.contains("see tasks/recover-lost-majority"), "{}", status.message);
}

#[test]
fn no_step_passes_a_survivor_that_answers_only_in_part() {
    let several = (0..20).map(|seed| world_at(seed, MOMENTS[0]));
    let mut world = several.into_iter().find(|world| world.survivors().count() > 1).unwrap();
    world.follow_recovery(|cluster| cluster.founded.is_some() && cluster.settings.is_empty());

    let leader = world.api.recovery().unwrap().led.as_ref().unwrap().leader.0;
    let is_follower = |of: &usize| !world.is_lost(*of) && world.cluster.hosts[*of].id != leader;
    world.story.closing = (0..world.cluster.hosts.len()).find(is_follower);

    assert_eq!(world.go_on(), (0, "RecoveryStepRunning".into()));
    let message = &world.api.object.status.as_ref().unwrap().message;
    assert!(message.contains("answers only in part: the connection is closed"), "{message}");

    world.story.closing = None;
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
}

#[test]
fn a_failed_dry_run_keeps_an_approved_recovery_from_its_first_write() {
    let mut world = world_at(0, MOMENTS[0]);
    world.story.refused_write = Some("exceeded quota".into());
    assert_eq!(world.go_on(), (0, "RecoveryRefused".into()));
    let message = &world.api.object.status.as_ref().unwrap().message;
    assert!(message.contains("one of its writes: exceeded quota"), "{message}");
    world.story.refused_write = None;
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
}

#[test]
fn an_object_that_has_recovered_a_cluster_on_raft_does_not_wait_for_a_move() {
    let mut world = world_at(0, MOMENTS[0]);
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
    let journal = world.api.object.status.as_mut().unwrap().journal.as_mut().unwrap();
    (journal.completed_at, journal.gate_held_since) = (None, None);
    for _ in 0..5 {
        world.reconcile();
        world.pass(SECOND);
    }
    let status = world.api.object.status.as_ref().unwrap();
    assert_eq!(status.phase, Phase::Complete, "{}", status.message);
}

#[test]
fn a_surviving_seed_in_the_template_does_not_halt_a_recovery_that_has_begun() {
    let mut world = world_at(0, MOMENTS[1]);
    world.story.seed = (0..6).find(|it| !world.is_lost(*it));
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
}

#[test]
fn a_survivor_keeps_its_group_until_it_knows_the_address_of_the_leader() {
    let founded = |seed| world_at(seed, |it| it.founded.is_some());
    let mut world = (0..50).map(founded).find(|it| it.survivors().count() == 2).unwrap();
    world.story.has_stale_peers = true;
    world.go_on();
    assert!(world.survivors().any(|it| it.group() == Some(FORMER)));
    world.story.has_stale_peers = false;
    world.follow_recovery(|_| false);
    assert!(world.has_ended());
}

#[test]
fn a_second_recovery_names_only_the_hosts_of_the_second_loss() {
    let mut world = (0..50)
        .map(|seed| world_at(seed, MOMENTS[0]))
        .find(|it| it.survivors().count() == 1)
        .unwrap();
    world.follow_recovery(|_| false);
    let replaced = world.lost.clone();
    (0..2).for_each(|of| world.lose(of, world.now));
    world.pass(30 * SECOND);
    world.declare();
    while world.has_ended() && world.now < 9_000 * SECOND {
        world.reconcile();
        world.pass(20 * SECOND);
    }
    let second = world.api.recovery().unwrap();
    assert!(second.lost.iter().map(|it| &it.0).eq(world.lost.difference(&replaced)), "{second:?}");
    assert!(second.ended_at.is_none() && second.done.len() <= 1, "{second:?}");
}

#[test]
fn answers_without_details_end_no_recovery() {
    let mut world = world_at(0, MOMENTS[0]);
    for _ in 0..5000 {
        if world.has_ended() {
            return assert_eq!(world.cluster.harm, Vec::<String>::new());
        }
        world.story.is_first_poll = true;
        world.reconcile();
        assert!(!world.has_ended());
        world.story.is_first_poll = false;
        world.reconcile();
        world.pass(SECOND);
    }
    panic!("the recovery has not ended");
}

#[test]
fn the_status_has_the_commands_for_a_survivor_that_has_crashed_in_its_join() {
    for seed in 0..SEEDS {
        let mut world = world_at(seed, MOMENTS[0]);
        let survivors = (0..world.cluster.hosts.len()).filter(|of| !world.is_lost(*of));
        world.cluster.crashing_in_join = survivors.collect();

        while !world.cluster.crashing_in_join.is_empty() {
            world.follow_recovery(|cluster| !cluster.synchronizing.is_empty());
            assert_eq!(world.go_on(), (0, "RecoveryRefused".into()));

            let message = world.api.object.status.as_ref().unwrap().message.clone();
            let (statement, rest) =
                message[message.find("UPDATE").unwrap()..].split_once(';').unwrap();
            assert!(rest.contains("&& kubectl"), "{message}");
            let of = *world.cluster.synchronizing.first().unwrap();
            world.cluster.execute(of, statement);
            world.cluster.renew(of, true, SECOND, world.now);
        }
        world.follow_recovery(|_| false);
        assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
    }
}

#[test]
fn a_step_that_has_advanced_has_its_expected_end_in_the_status() {
    let shows_an_end = |seed| {
        let mut world = world_at(seed, MOMENTS[0]);
        (0..600).any(|_| {
            world.reconcile();
            world.pass(SECOND);
            let recovery = world.api.object.status.as_ref().and_then(|it| it.recovery.as_ref());
            recovery.is_some_and(|recovery| recovery.expected_end.is_some())
        })
    };

    assert!((0..SEEDS).any(shows_an_end));
}
