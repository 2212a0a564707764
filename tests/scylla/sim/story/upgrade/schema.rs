//! A cluster of release 5.4 that was founded without Raft gets its group 0.

use super::{MOMENTS, Upgrade, cases::expect, machines::INSTALL, routes::on_gossip};
use crate::sim::{
    server::{
        Family, Host, Role, SECOND, Topology,
        machine::{File, RAFT_KEY},
    },
    world::World,
};
use group0_operator::testing::crd::Phase;
use std::collections::BTreeSet;

pub(super) fn without_raft() -> World<Upgrade> {
    let mut world = on_gossip(Family::V5_4, Family::V6);
    world.cluster.has_raft_feature = Some(false);
    for host in &mut world.cluster.hosts {
        let file = File::from([(RAFT_KEY.into(), "false".into())]);
        (host.machine.file, host.machine.loaded, host.local, host.role) =
            (file.clone(), file, File::new(), Role::Discovering);
    }
    world
}

fn is_final(host: &Host) -> bool {
    host.group().is_some() && host.machine.file[RAFT_KEY] == "true"
}

#[test]
fn one_run_moves_the_schema_installs_and_moves_the_topology() {
    for kills in [None, Some(BTreeSet::new())] {
        let mut world = without_raft();
        expect(&mut world, "upgrade --dry-run", 0, "point of no return");
        world.story.killed_after = kills;
        world.complete(&INSTALL.replace("2026.2", "6.0"), is_final);
        assert_eq!(world.cluster.harm, [""; 0]);
        assert!(matches!(world.cluster.topology, Topology::Done(_)));
        assert_eq!((world.story.stopped.len(), world.story.without_hints.len()), (3, 3));
    }
}

#[test]
fn six_runs_lead_to_2026_2() {
    for kills in [None, Some(BTreeSet::new())] {
        let mut world = without_raft();
        for series in ["6.0", "6.1", "6.2", "2025.1", "2026.1", "2026.2"] {
            let family = Family::of(series);
            (world.cluster.family, world.story.killed_after) = (family, kills.clone());
            (world.story.has_compared_views, world.story.without_hints) = Default::default();
            world.complete(&INSTALL.replace("2026.2", series), |it| {
                it.machine.release == Some(family)
            });
            assert_eq!(world.cluster.harm, [""; 0], "{series}");
            assert_eq!(world.story.has_compared_views, series == "6.2", "{series}");
            assert_eq!(world.story.without_hints.len() == 3, ["6.0", "6.2"].contains(&series));
        }
    }
}

#[test]
fn a_release_that_moves_the_schema_by_itself_is_announced_and_followed() {
    let (mut world, line) = (without_raft(), INSTALL.replace("2026.2", "6.0 --postpone-move"));
    expect(&mut world, &format!("{line} --dry-run"), 0, "6.0 begins this upgrade by itself");
    expect(&mut world, &line, 0, "db-2: group0_upgrade_state is use_post_raft_procedures");
    assert_eq!(world.story.stopped.len(), 3);
}

#[test]
fn a_reverted_flag_is_set_again() {
    for (change, moment) in (0..3).flat_map(|change| MOMENTS.map(|it| (change, it))) {
        let mut world = without_raft();
        world.story.reverts = [(change, moment)].into();
        world.complete("upgrade --yes", is_final);
        assert_eq!(world.cluster.harm, [""; 0], "{change} {moment:?}");
    }
}

#[test]
fn the_flag_is_rolled_back_only_before_the_last_restart() {
    let mut world = without_raft();
    expect(&mut world, "upgrade --yes --stop-before-last", 0, "--rollback");
    world.complete("upgrade --yes --rollback", |it| it.machine.loaded[RAFT_KEY] == "false");
    world.complete("upgrade --yes", is_final);
    expect(&mut world, "upgrade --yes --rollback", 1, "too late");
}

#[test]
fn a_node_that_is_lost_in_the_move_is_named_and_recovered_from() {
    for kills in [None, Some(BTreeSet::new())] {
        let mut world = without_raft();
        expect(&mut world, "upgrade --yes --stop-before-last", 0, "--rollback");
        let (lost, remaining) =
            (world.story.stopped[0], (0..3).find(|it| !world.story.stopped.contains(it)).unwrap());
        world.lose(lost, world.now);
        world.configure(remaining, RAFT_KEY, Some(&"true".into()));
        world.cycle(remaining, true);
        world.pass(200 * SECOND);
        let option = format!("--lost {}", world.cluster.hosts[lost].id);
        expect(&mut world, "upgrade --yes", 1, &option);
        let journal = world.story.journal.take();
        world.story.killed_after = kills;
        world.complete(&format!("recover --yes --shrink {option}"), is_final);
        (world.story.journal, world.cluster.hosts[lost].has_pod) = (journal, false);
        world.complete("upgrade --yes", is_final);
        assert_eq!(world.cluster.harm, [""; 0]);
    }
}

#[test]
fn pods_get_group_0_after_one_approval() {
    let mut world = without_raft();
    world.story.is_in_pods = true;
    world.enable_roll();
    let status = (0..200).map(|_| world.tend_pods()).find(|it| it.phase == Phase::Complete);
    assert_eq!(world.cluster.harm, [""; 0]);
    assert!(
        status.is_some_and(|it| it.nodes.iter().all(|it| it.step == "final")),
        "{:?}",
        world.api.object.status
    );
    assert!(world.cluster.hosts.iter().all(is_final) && world.story.stopped.len() == 3);
}

#[test]
fn pods_that_would_change_their_addresses_are_refused_before_the_approval() {
    let mut world = without_raft();
    (world.story.is_in_pods, world.story.broadcasts_pod_ips) = (true, true);
    world.enable_roll();
    let seen: Vec<_> = (0..20).map(|_| world.tend_pods()).collect();
    assert!(
        seen.iter().all(|it| it.blocked_by != "AwaitingApproval") && world.story.stopped.is_empty()
    );
    assert!(seen[19].message.contains("ClusterIP"), "{}", seen[19].message);
    world.story.broadcasts_pod_ips = false;
    assert!((0..200).any(|_| world.tend_pods().phase == Phase::Complete));
}

#[test]
fn the_plan_names_the_rack_that_the_majority_will_depend_on() {
    let mut world = without_raft();
    assert!(!world.run("upgrade --dry-run").1.contains("end that majority"));
    world.cluster.hosts[2].machine.rack += 1;
    expect(&mut world, "upgrade --dry-run", 0, "The loss of the rack dc1/");
}

#[test]
fn a_new_object_is_complete_on_5_4_with_raft_and_moves_the_topology_on_6_0() {
    let mut world = without_raft();
    world.complete("upgrade --yes", is_final);
    world.story.is_in_pods = true;
    let status = (0..30).map(|_| world.tend_pods()).last().unwrap();
    assert_eq!((status.phase, &*status.progress), (Phase::Complete, "3/3"), "{}", status.message);
    for name in ["Ready", "ReadyForNextRelease"] {
        assert!(
            status.conditions.iter().any(|it| it.type_ == name && it.status == "True"),
            "{name}"
        );
    }
    for host in &mut world.cluster.hosts {
        host.machine.release = Some(Family::V6);
    }
    let status =
        (0..200).map(|_| world.tend_pods()).find(|it| it.phase == Phase::Complete).unwrap();
    assert!(matches!(world.cluster.topology, Topology::Done(_)));
    assert_eq!(Some(&status.history[0].ended_at), status.completed_at.as_ref());
    assert_eq!(world.cluster.harm, [""; 0]);
}
