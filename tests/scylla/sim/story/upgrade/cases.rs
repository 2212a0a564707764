//! A kill after each write, a revert after each change, and single cases.

use super::{
    MOMENTS, Moment, Trap, Upgrade, calm_world,
    machines::{INSTALL, ROLL, SETTING},
};
use crate::sim::{
    server::{Family, Host, SECOND, Topology, machine::GOSSIP_KEY},
    world::World,
};
use std::collections::BTreeSet;

pub(super) fn on_raft(count: usize) -> World<Upgrade> {
    let mut world = calm_world(0, (count, 1));
    (world.cluster.topology, world.cluster.lacks_schema_version) =
        (Topology::Done(-900_000), false);
    world
        .cluster
        .hosts
        .iter_mut()
        .for_each(|it| (it.machine.file, it.machine.loaded) = Default::default());
    world.pass(SECOND);
    world
}

pub(super) fn in_pods() -> World<Upgrade> {
    let mut world = calm_world(0, (3, 3));
    world.story.is_in_pods = true;
    world
}

#[track_caller]
pub(super) fn expect(world: &mut World<Upgrade>, line: &str, code: u8, words: &str) {
    let (ended, events) = world.run(line);
    assert_eq!(world.cluster.harm, [""; 0]);
    assert!(ended == Some(code) && events.contains(words), "{ended:?} {events}");
}

/// Tells a story once for each of its changes, and each moment of a revert. Returns the traps.
fn with_each_revert(
    new: fn() -> World<Upgrade>,
    story: fn(&mut World<Upgrade>),
    changes: usize,
) -> BTreeSet<Trap> {
    let (mut calm, mut traps) = (new(), BTreeSet::new());
    story(&mut calm);
    assert_eq!((calm.story.changes, calm.cluster.harm), (changes, vec![]));
    for revert in (0..changes).flat_map(|it| MOMENTS.map(|moment| (it, moment))) {
        let mut world = new();
        world.story.reverts = [revert].into();
        story(&mut world);
        assert_eq!(world.cluster.harm, [""; 0], "{revert:?}");
        traps.extend(world.armed.into_keys());
    }
    traps
}

#[test]
fn every_kind_of_step_survives_a_kill_after_each_write() {
    let mut world = calm_world(0, (3, 3));
    world.story.killed_after = Some(BTreeSet::new());
    world.journey(true, true);
    assert_eq!(world.cluster.harm, [""; 0]);
    let writes = world.story.killed_after.unwrap();
    for kind in [
        "RaiseLogins",
        "RepairLogins",
        "Prepare",
        "Restart {",
        "UpgradeTopology",
        "VersionSchema",
        "SaveSchema",
        "ForgetMembership",
        "Replace",
    ] {
        assert!(writes.iter().any(|it| it.contains(kind)), "{kind}");
    }
    println!("killed after {} writes", writes.len());
}

#[test]
fn one_approval_leads_from_gossip_to_the_next_release() {
    let mut world = calm_world(0, (3, 3));
    expect(&mut world, &INSTALL.replace(" --yes", ""), 3, "8. Install");
    expect(&mut world, &format!("{INSTALL} --dry-run"), 0, r#""step":"moveTopology""#);
    assert!(world.requests == 0 && world.story.journal.is_null());
    // Each node has two turns.
    world.arm([(Trap::Reverted, true)]);
    expect(&mut world, INSTALL, 0, "delete the snapshot");
    assert!(
        world.story.stopped.len() == 6
            && world.cluster.hosts.iter().all(|it| it.machine.release == Some(Family::V2026_2))
    );
    assert_eq!(world.story.journal["isOpen"], false);
}

#[test]
fn a_series_that_is_newer_than_the_table_needs_a_consent() {
    let mut world = on_raft(3);
    let line = "upgrade --to 2027.1 --install $RELEASE --dry-run";

    expect(&mut world, line, 1, "from 2026.1.11 to 2027.1. First install a newer");
    expect(&mut world, &format!("{line} --accept newer-release"), 0, "2027.1");
}

#[test]
fn a_run_without_metrics_needs_one_consent() {
    let mut world = on_raft(3);
    world.story.lacks_metrics = true;

    expect(&mut world, ROLL, 1, "--accept unwatched");
    assert_eq!(world.requests, 0);
    expect(&mut world, &format!("{ROLL} --accept unwatched --stop-after 1"), 0, "");
    expect(&mut world, "roll --resume --yes", 0, "is complete");
}

#[test]
fn no_revert_leaves_the_gossip_key() {
    with_each_revert(|| calm_world(0, (3, 3)), World::move_to_raft, 3);
    with_each_revert(in_pods, World::follow_pods, 1);
}

#[test]
fn no_revert_lets_a_roll_skip_a_node() {
    with_each_revert(|| on_raft(5), World::roll_setting, 5);
}

#[test]
fn no_revert_strands_a_survivor() {
    assert!(with_each_revert(|| on_raft(3), World::lose_and_recover, 2).contains(&Trap::Stranded));
    with_each_revert(
        || {
            let mut world = on_raft(4);
            world.cluster.hosts[3].machine.is_non_voter = true;
            world
        },
        World::lose_and_recover,
        4,
    );
}

#[test]
fn a_writer_that_keeps_reverting_stops_the_run_before_any_node() {
    let mut lost = on_raft(3);
    let recover = lost.lose_majority();
    for (mut world, line) in
        [(calm_world(0, (3, 3)), "upgrade --yes"), (on_raft(3), ROLL), (lost, &recover)]
    {
        world.story.reverts = (0..99).map(|it| (it, Moment::AtOnce)).collect();
        expect(&mut world, line, 2, "keeps reverting");
        assert!(world.story.stopped.is_empty() && world.survivors().all(|it| it.group().is_some()));
        world.story.reverts.clear();
        expect(&mut world, line, 0, "is complete");
    }
    let mut world = in_pods();
    world.story.reverts = (0..99).map(|it| (it, Moment::AtOnce)).collect();
    world.enable_roll();
    assert!(
        (0..20).any(|_| world.tend_pods().blocked_by == "ChangeReverted")
            && world.story.stopped.is_empty()
    );
    world.write_file(0, &[].into());
    world.follow_pods();
    assert_eq!(world.cluster.harm, [""; 0]);
}

#[test]
fn a_key_that_only_the_file_has_forbids_the_move_and_a_restart() {
    let mut world = in_pods();
    world.cluster.hosts.iter_mut().for_each(|it| it.machine.loaded.clear());
    assert!((0..5).all(|_| world.tend_pods().message.contains("would not start again")));
    let mut world = on_raft(3);
    world.cluster.hosts[1].machine.file.insert(GOSSIP_KEY.into(), "true".into());
    expect(&mut world, "roll --yes", 1, "db-1: the node runs without");
    expect(&mut world, "upgrade --yes", 0, "removeGossipKey");
    assert!(!world.has_gossip_key() && world.story.stopped.is_empty());
}

/// Returns a world whose roll has failed at the last of three nodes.
fn given_up(line: &str) -> World<Upgrade> {
    let mut world = on_raft(3);
    world.story.broken = Some(world.story.leader);
    expect(&mut world, line, 2, "a broken change");
    world.repair_machines();
    world.story.stopped.clear();
    world
}

#[test]
fn a_resumed_roll_is_compared_with_the_values_and_members_of_today() {
    for (in_file, in_process, restarts) in [(true, true, 2), (false, true, 4), (true, false, 4)] {
        let mut world = given_up(ROLL);
        for Host { machine, .. } in &mut world.cluster.hosts {
            machine.file.retain(|key, _| in_file || key != SETTING);
            machine.loaded.retain(|key, _| in_process || key != SETTING);
        }
        world
            .cluster
            .hosts
            .push(Host { log: world.cluster.hosts[0].log.clone(), ..Host::member(3) });
        world.roll_setting();
        assert_eq!((world.story.stopped.len(), world.cluster.harm), (restarts, vec![]));
    }
}

#[test]
fn restarts_that_no_node_shows_count_for_a_week() {
    for (days, words) in [(6, "Restart 1 node,"), (8, "Restart 3 nodes")] {
        let mut world = given_up("roll --yes");
        world.now += days * 86_400 * SECOND;
        expect(&mut world, "roll --yes", 0, words);
    }
}

#[test]
fn a_stranded_survivor_starts_in_spite_of_a_kill_after_each_write() {
    let mut world = on_raft(3);
    world.story.reverts = [(0, Moment::InStop)].into();
    world.story.killed_after = Some(BTreeSet::new());
    world.lose_and_recover();
    assert_eq!((world.armed.contains_key(&Trap::Stranded), world.cluster.harm), (true, vec![]));
}

#[test]
fn the_approval_of_a_former_release_does_not_change_system_auth() {
    let mut world = in_pods();
    world.enable_roll();
    let shown =
        (0..20).map(|_| world.tend_pods()).find(|it| it.blocked_by == "AwaitingApproval").unwrap();
    assert!(shown.plan.concat().contains("ALTER KEYSPACE system_auth"), "{shown:?}");
    world.api.object.status.as_mut().unwrap().journal.as_mut().unwrap().logins = None;
    let reasons: Vec<_> = (0..5).map(|_| world.tend_pods().blocked_by).collect();
    assert_eq!(
        (reasons[4].as_str(), world.cluster.auth_copies, world.story.stopped.len()),
        ("StopNeedsChange", 1, 0)
    );
    world.api.edit().approved_run_id = None;
    world.follow_pods();
    assert_eq!((world.cluster.auth_copies, world.cluster.harm), (3, vec![]));
}

#[test]
fn replicas_that_somebody_else_has_added_are_repaired_before_the_first_stop() {
    let without_repair = |mut world: World<Upgrade>| {
        world.cluster.auth_copies = 3;
        world.cluster.has_empty_auth = true;
        world
    };

    let mut machines = without_repair(calm_world(0, (3, 3)));
    // Each node has two turns.
    machines.arm([(Trap::Reverted, true)]);
    expect(&mut machines, INSTALL, 0, "Repair system_auth");
    assert!(!machines.cluster.has_empty_auth);

    let mut pods = without_repair(in_pods());
    pods.enable_roll();
    pods.follow_pods();
    assert_eq!(pods.cluster.harm, [""; 0]);
    assert!(!pods.cluster.has_empty_auth);
}

#[test]
fn a_cancelled_run_still_fills_the_replicas_that_it_has_added() {
    let mut world = in_pods();
    world.enable_roll();
    assert!((0..20).any(|_| {
        world.tend_pods();
        world.cluster.has_empty_auth
    }));
    world.api.edit().cancel = true;
    assert!((0..5).any(|_| world.tend_pods().blocked_by == "Cancelled"));
    assert!(!world.cluster.has_empty_auth && world.cluster.harm.is_empty());
}

#[test]
fn the_repair_of_logins_waits_for_a_pod_that_somebody_else_restarts() {
    let mut world = in_pods();
    world.enable_roll();
    assert!((0..20).any(|_| {
        world.tend_pods();
        world.cluster.has_empty_auth
    }));
    world.story.ending = Some(2);
    let message = world.tend_pods().message;
    assert!(world.cluster.has_empty_auth && message.contains("-2 to run again"), "{message}");
    world.story.ending = None;
    world.follow_pods();
    assert_eq!((world.cluster.has_empty_auth, world.cluster.harm), (false, vec![]));
}
