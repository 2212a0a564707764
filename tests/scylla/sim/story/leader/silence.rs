//! Stories in which the operator misses the answers of survivors, or has met a stranger.

use super::{Leader, new_world};
use crate::sim::{server::SECOND, world::World};
use group0_operator::testing::{
    crd::Group0UpgradeStatus,
    observation::HostId,
    stored::journal::{DatabaseTask, UnresponsiveHost},
};
use k8s_openapi::jiff::Timestamp;
use uuid::Uuid;

/// Returns a recovery in which all of so many survivors have their new group, and a pod is being replaced.
fn refilling(survivors: usize) -> World<Leader> {
    let mut worlds = (0..50).map(|seed| new_world(seed, None));
    let mut world = worlds.find(|world| world.survivors().count() == survivors).unwrap();

    world.plan.clear();
    world.follow_recovery(|cluster| cluster.founded.is_some() && cluster.settings.is_empty());
    while world
        .api
        .recovery()
        .unwrap()
        .last
        .as_ref()
        .is_some_and(|last| matches!(last.task, DatabaseTask::RestartPod { .. }))
    {
        world.pass(5 * SECOND);
        world.reconcile();
    }
    world
}

impl World<Leader> {
    fn status_after(&mut self, seconds: i64) -> Group0UpgradeStatus {
        self.pass(seconds * SECOND);
        self.reconcile();
        self.api.object.status.clone().unwrap()
    }

    fn leader(&self) -> usize {
        let leader = self.api.recovery().unwrap().led.as_ref().unwrap().leader.0;
        self.cluster.hosts.iter().position(|host| host.id == leader).unwrap()
    }
}

#[track_caller]
fn assert_waits_calmly(status: &Group0UpgradeStatus) {
    let is_stalled =
        status.conditions.iter().any(|it| it.type_ == "Stalled" && it.status == "True");

    assert!(!is_stalled && !status.message.contains("declare"), "{}", status.message);
    assert!(status.message.contains("That node is not lost"), "{}", status.message);
}

#[test]
fn a_slow_survivor_that_its_peer_sees_up_is_never_offered_as_lost() {
    for is_leader in [true, false] {
        let mut world = refilling(2);
        let leader = world.leader();
        let is_meant = |of: &usize| !world.is_lost(*of) && (*of == leader) == is_leader;
        world.story.slow = (0..world.cluster.hosts.len()).find(is_meant);

        for _ in 0..12 {
            assert_waits_calmly(&world.status_after(10));
        }

        world.story.slow = None;
        world.follow_recovery(|_| false);
        assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
    }
}

#[test]
fn the_only_survivor_may_miss_readings_for_a_minute() {
    let mut world = refilling(1);
    world.story.slow = Some(world.leader());

    assert_waits_calmly(&world.status_after(1));
    assert_waits_calmly(&world.status_after(40));
    assert_eq!(world.status_after(40).blocked_by, "RecoveryRefused");
}

#[test]
fn a_leader_that_stays_down_is_offered_as_lost() {
    let mut world = refilling(2);
    world.cluster.stop(world.leader(), false, world.now);
    world.story.slow = Some(world.leader());

    assert_waits_calmly(&world.status_after(30));
    let status = world.status_after(90);
    assert!(status.message.contains("If it is lost, too, declare that"), "{}", status.message);
}

#[test]
fn a_host_of_another_cluster_leaves_the_silent_ones() {
    let mut world = refilling(2);
    let stranger = HostId(Uuid::max());
    let record =
        UnresponsiveHost { since: Some(Timestamp::UNIX_EPOCH), ..UnresponsiveHost::default() };
    let journal = world.api.object.status.as_mut().unwrap().journal.as_mut().unwrap();
    journal.unresponsive.insert(stranger, record);

    let silent = world.status_after(1).silent;
    assert!(silent.iter().all(|host| host.host_id != stranger.to_string()), "{silent:?}");
}
