//! A release is installed while the topology is on gossip.

use super::{Upgrade, calm_world, cases::expect, machines::INSTALL};
use crate::sim::{
    server::{Family, SECOND, Topology},
    world::World,
};
use std::collections::BTreeSet;

pub(super) fn on_gossip(from: Family, to: Family) -> World<Upgrade> {
    let mut world = calm_world(0, (3, 1));
    (world.cluster.family, world.cluster.lacks_schema_version) = (to, false);
    for it in world.cluster.hosts.iter_mut().map(|it| &mut it.machine) {
        (it.file, it.loaded) = Default::default();
        (it.release, it.installed) = (Some(from), Some(from));
    }
    world
}

#[test]
fn one_approval_covers_the_move_that_the_new_release_allows() {
    for kills in [None, Some(BTreeSet::new())] {
        let mut world = on_gossip(Family::V5_4, Family::V6);
        expect(&mut world, INSTALL, 1, "Run 4 of 6: To 2025.1. The licence changes");
        expect(&mut world, "upgrade --dry-run --to 6.0", 0, "CDC generation");
        world.story.killed_after = kills;
        world.complete(&INSTALL.replace("2026.2", "6.0"), |it| {
            it.machine.release == Some(Family::V6)
        });
        assert_eq!(world.cluster.harm, [""; 0]);
        assert!(matches!(world.cluster.topology, Topology::Done(_)));
    }
}

#[test]
fn a_postponed_move_waits_for_the_run_that_needs_it() {
    let mut world = on_gossip(Family::V2025, Family::V2026_1);
    let line = INSTALL.replace("2026.2", "2026.1 --postpone-move");
    for _ in 0..2 {
        expect(&mut world, &line, 0, "still on gossip");
    }
    assert!(world.cluster.topology == Topology::NotUpgraded && world.story.stopped.len() == 3);
    world.complete(INSTALL, |it| it.machine.release == Some(Family::V2026_2));
    assert_eq!(world.cluster.harm, [""; 0]);
}

#[test]
fn an_install_that_began_on_gossip_ends_before_the_move() {
    let mut world = on_gossip(Family::V2025, Family::V2026_1);
    let line = INSTALL.replace("2026.2", "2026.1");
    expect(&mut world, &format!("{line} --postpone-move --stop-after 1"), 0, "--rollback");
    expect(&mut world, &line, 0, "Ready for 2026.4");
}

#[test]
fn a_role_that_the_move_loses_holds_the_install_back() {
    for (is_lost, option) in [(false, ""), (true, " --accept changed-roles")] {
        let mut world = on_gossip(Family::V2026_1, Family::V2026_1);
        world.story.loses_role = true;
        expect(&mut world, INSTALL, 2, "role app is missing");
        expect(&mut world, INSTALL, 2, "role app is missing");
        assert!(world.story.stopped.is_empty());
        world.story.loses_role = is_lost;
        expect(&mut world, &[INSTALL, option].concat(), 0, "is complete");
    }
}

#[test]
fn the_comparison_waits_for_views_that_follow_the_topology() {
    let mut world = on_gossip(Family::V2025, Family::V2025);
    world.cluster.views_possible_at = Some(world.now + 90 * SECOND);
    expect(&mut world, "upgrade --yes", 0, "build status of materialized views is upgraded");
    assert!(world.story.has_compared_views);
}

#[test]
fn views_that_an_install_moves_are_awaited_and_checked() {
    for (is_lost, option) in [(false, ""), (true, " --accept changed-roles")] {
        let mut world = on_gossip(Family::V6_1, Family::V6_2);
        let line = INSTALL.replace("2026.2", "6.2");
        (world.cluster.views_possible_at, world.story.loses_view) = (Some(86_400 * SECOND), true);
        expect(&mut world, &format!("{line} --dry-run"), 0, "The new release does that by itself");
        expect(&mut world, &line, 2, "build status of materialized views is upgraded");
        world.cluster.views_possible_at = None;
        expect(&mut world, &line, 2, "view shop.by_item");
        world.story.loses_view = is_lost;
        expect(&mut world, &[&line, option].concat(), 0, "is complete");
        assert_eq!(world.story.has_compared_views, !is_lost);
    }
}
