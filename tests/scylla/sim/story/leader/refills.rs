//! A second data centre lacks a keyspace, so each replacement is repaired at once.

use super::new_world;

#[test]
fn the_repair_of_a_new_node_shows_no_count_that_stands_still() {
    let mut refills = Vec::new();

    for seed in 0..12 {
        let mut world = new_world(seed, None);
        world.plan.clear();
        let remote = world.survivors().last().map(|host| host.id);
        world.story.remote = remote;
        world.follow_recovery(|_| false);

        assert_eq!(world.cluster.harm, [""; 0], "seed {seed}");
        refills.append(&mut world.story.refills);
    }

    assert!(!refills.is_empty());
    assert_eq!(refills, vec![None; refills.len()]);
}
