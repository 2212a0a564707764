//! Tests that the leader puts concurrent schema changes in order, and that each takes effect once.

use super::{agree, has_table, upgraded};
use crate::{cql::reply::CqlError, io::Message};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(10);
const CREATE: &str = "CREATE TABLE ks.t (k int PRIMARY KEY)";

#[test]
fn changes_of_one_table_from_all_nodes_take_a_few_round_trips() {
    let mut world = upgraded(3);
    world.execute(0, CREATE);
    let before = world.node(0).group0.applied();
    let ids: Vec<_> =
        (0..90).map(|n| world.client(n % 3, &format!("ALTER TABLE ks.t ADD c{n} int"))).collect();
    world.run(8 * world.delay);
    assert!(ids.iter().all(|id| world.acknowledges(*id)));
    assert_eq!(world.node(0).group0.applied() - before, 90, "no command was superseded");
    assert_eq!(world.node(0).schema.table("ks", "t").unwrap().columns.len(), 91);
    agree(&mut world);
}

#[test]
fn only_one_of_several_equal_changes_succeeds() {
    let mut world = upgraded(3);
    let ids: Vec<_> = (0..9).map(|n| world.client(n % 3, CREATE)).collect();
    let errors: Vec<_> = ids.iter().filter_map(|id| world.outcome(*id, LIMIT).err()).collect();
    assert_eq!(errors.len(), 8);
    assert!(errors.iter().all(|error| matches!(error, CqlError::AlreadyExists { .. })));
}

#[test]
fn statements_that_a_client_sends_without_waiting_keep_their_order() {
    let mut world = upgraded(3);
    for host in 0..3 {
        let statements = [CREATE, "ALTER TABLE ks.t ADD v int", "DROP TABLE ks.t"].repeat(2);
        let ids: Vec<_> = statements.iter().map(|text| world.client(host, text)).collect();
        for id in ids {
            assert_eq!(world.outcome(id, LIMIT), Ok(()));
        }
    }
}

#[test]
fn a_late_copy_of_a_proposal_has_no_effect() {
    // With the first statement on the leader, the proposal is rebased. With the second, it fails.
    let rivals = ["CREATE TABLE ks.other (k int PRIMARY KEY)", CREATE];
    for (rival, restarts) in rivals.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let mut world = upgraded(3);
        let first = world.leader().unwrap();
        let follower = (first + 1) % 3;
        world.client(first, rival);
        world.overheard = Some(vec![]);
        let id = world.client(follower, CREATE);
        let Some((.., Message::Raft(group, mut copy))) = world.overheard.take().unwrap().pop()
        else {
            panic!("the follower has proposed nothing")
        };
        assert_eq!(world.outcome(id, LIMIT).is_ok(), rival != CREATE);
        world.execute(first, "DROP TABLE ks.t");
        for host in (0..3).filter(|_| restarts) {
            world.restart(host);
        }
        world.run(LIMIT);
        let to = world.leader().unwrap();
        let (from, applied) = ((to + 1) % 3, world.node(to).group0.applied());
        (copy.from, copy.to) = (world.node(from).host, world.node(to).host);
        world.send_message(to, world.header(from, copy.to), Message::Raft(group, copy));
        agree(&mut world);
        assert_eq!(world.node(to).group0.applied(), applied + 1, "the copy is in the log");
        assert!(!has_table(&world, to, "t"));
    }
}

#[test]
fn a_batch_that_the_leader_has_lost_takes_effect_once_and_in_order() {
    let mut world = upgraded(3);
    let leader = world.leader().unwrap();
    let followers = [(leader + 1) % 3, (leader + 2) % 3];

    // The last two statements wait for the first, and then form one batch.
    let statements = [CREATE, "ALTER TABLE ks.t ADD v int", "ALTER TABLE ks.t DROP v"];
    let ids = statements.map(|text| world.client(leader, text));
    world.until(LIMIT, |world| has_table(world, leader, "t"));
    world.cut(leader, &followers);
    world.until(LIMIT, |world| followers.iter().any(|host| world.node(*host).group0.is_leader()));
    world.execute(followers[0], "ALTER TABLE ks.t ADD w int");

    world.cuts.clear();
    assert_eq!(world.outcome(ids[1], LIMIT), Ok(()));
    assert_eq!(world.outcome(ids[2], LIMIT), Ok(()));
    agree(&mut world);
    let table = world.node(leader).schema.table("ks", "t").unwrap();
    assert!(table.column("w").is_some() && table.column("v").is_none());
}
