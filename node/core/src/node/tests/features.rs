//! Tests the cluster feature `SCHEMA_COMMITLOG`.

use super::world::World;
use crate::upgrade::feature::SCHEMA_COMMITLOG;
use std::time::Duration;

#[test]
fn the_commit_log_is_enabled_once_all_hosts_advertise_it() {
    let is_enabled = |world: &World, host: usize| {
        world.hosts[host].stored("enabled_features").as_deref() == Some(SCHEMA_COMMITLOG)
    };
    let restart = |world: &mut World, value: &str| {
        world.hosts[0].settings.config.insert("force_schema_commit_log".into(), value.into());
        world.crash(0);
        world.start(0);
        world.run(Duration::from_secs(10));
    };
    let mut world = World::new(3);
    world.start(1);
    world.start(2);
    restart(&mut world, "false");
    assert!(world.all(|node| node.boot.is_completed()));
    assert!(!(0..3).any(|host| is_enabled(&world, host)));
    restart(&mut world, "true");
    assert!((0..3).all(|host| is_enabled(&world, host)));
    restart(&mut world, "false");
    assert!(world.node(0).advertised().contains(SCHEMA_COMMITLOG), "nothing disables a feature");
}
