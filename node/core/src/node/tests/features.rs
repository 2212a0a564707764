//! Tests the cluster feature `SCHEMA_COMMITLOG`.

use super::world::World;
use crate::upgrade::feature::SCHEMA_COMMITLOG;
use std::time::Duration;

#[test]
fn the_commit_log_is_enabled_even_if_a_new_host_does_not_force_it() {
    let is_enabled = |world: &World, host: usize| {
        world.hosts[host].stored("enabled_features").as_deref() == Some(SCHEMA_COMMITLOG)
    };
    let mut world = World::new(3);
    world.hosts[0].settings.config.insert("force_schema_commit_log".into(), "false".into());
    (0..3).for_each(|host| world.start(host));
    world.run(Duration::from_secs(10));
    assert!((0..3).all(|host| is_enabled(&world, host)));
}
