//! A sync restores the ConfigMap of the pods during their recovery.

use super::{Leader, new_world};
use crate::sim::{
    server::{FORMER, SECOND, leader::KEY},
    world::World,
};

/// Returns a world in which nothing else happens, and whose leader has just forgotten its group.
fn after_forgetting(is_managed: bool) -> World<Leader> {
    let ready = |seed| {
        let mut world = new_world(seed, None);
        world.plan.clear();
        world.follow_recovery(|cluster| cluster.hosts.iter().any(|it| it.group() != Some(FORMER)));
        let is_waiting =
            world.survivors().any(|it| it.group().is_none() && it.is_normal(world.now));
        is_waiting.then_some(world)
    };
    (0..60).filter(|it| (it % 3 == 2) == is_managed).find_map(ready).unwrap()
}

#[test]
fn a_sync_before_the_restart_strands_no_survivor() {
    for is_managed in [false, true] {
        let mut world = after_forgetting(is_managed);
        world.cluster.settings.clear();
        world.follow_recovery(|cluster| !cluster.harm.is_empty());
        assert_eq!((world.has_ended(), world.cluster.harm), (true, vec![]));
    }
}

#[test]
fn a_container_that_has_started_without_the_key_gets_it_and_restarts() {
    for is_managed in [false, true] {
        let mut world = after_forgetting(is_managed);
        let of = world.cluster.hosts.iter().position(|it| it.group().is_none()).unwrap();
        world.cluster.settings.clear();
        world.cluster.renew(of, true, SECOND, world.now);
        while world.reconcile().is_none() {}
        assert!(world.cluster.settings.contains_key(KEY));
        world.follow_recovery(|_| false);
        assert!(
            world.has_ended()
                && world.cluster.harm.iter().all(|it| it.contains("neither a group nor the key"))
        );
    }
}

#[test]
fn a_sync_before_a_replacement_leaves_no_empty_node_without_its_host() {
    let mut world = after_forgetting(false);
    world.follow_recovery(|cluster| cluster.settings.contains_key("replace_node_first_boot"));
    world.cluster.settings.clear();
    world.follow_recovery(|cluster| !cluster.harm.is_empty());
    assert_eq!((world.has_ended(), world.cluster.harm), (true, vec![]));
}
