//! Survivors crash while they join the new group 0 of `recover`.

use super::{cases::expect, rollbacks::cluster};
use crate::sim::server::SECOND;

#[test]
fn the_printed_commands_finish_the_join_of_the_leader_and_of_a_follower() {
    for loses_journal in [false, true] {
        let mut world = cluster(5);
        let line = world.lose_majority();
        world.cluster.crashing_in_join = [3, 4].into();

        for _ in 0..2 {
            expect(&mut world, &line, 2, "was interrupted");
            if loses_journal {
                world.elsewhere().story.record.take();
            }
            let (_, events) = world.run(&line);
            let last = events.lines().last().unwrap();
            let statement = &last[last.find("UPDATE").unwrap()..last.find(';').unwrap()];
            let of = *world.cluster.synchronizing.first().unwrap();
            assert!(last.contains(&format!("db-{of}")), "{last}");

            // The tables now look well, but the process keeps its state.
            world.cluster.execute(of, statement);
            world.story.actions = 0;
            expect(world.elsewhere(), &line, 2, "was interrupted");
            assert_eq!(world.story.actions, 0);

            world.cycle(of, true);
            world.pass(30 * SECOND);
        }
        expect(&mut world, &line, 0, "is complete");
    }
}

#[test]
fn a_survivor_that_no_longer_starts_is_sent_into_maintenance_mode() {
    let mut world = cluster(3);
    let line = world.lose_majority();
    world.story.killed_after = Some([].into());
    while world.cluster.hosts[2].machine.next_start.is_none() {
        world.run(&line);
    }

    let machine = &mut world.cluster.hosts[2].machine;
    machine.next_start = None;
    machine.error = Some("the cluster is currently upgrading to use Raft".into());
    world.story.killed_after = None;
    expect(&mut world, &line, 2, "maintenance_mode: true");
}

#[test]
fn a_follower_with_a_gap_in_its_log_gets_the_deletion_and_the_restart_of_the_leader() {
    let mut world = cluster(5);
    let line = world.lose_majority();
    world.run_until(&line, |cluster| cluster.hosts[4].machine.next_start.is_some());

    let machine = &mut world.cluster.hosts[4].machine;
    machine.next_start = None;
    machine.error = Some("Assertion `_first_idx <= _snapshot.idx + index_t{1}' failed".into());

    let group = world.cluster.founded.unwrap().id;
    expect(&mut world, &line, 2, &format!("DELETE FROM system.raft WHERE group_id = {group};"));
    expect(&mut world, &line, 2, "restart the leader");
}
