//! Tests clusters that have too few live hosts to complete the upgrade or to form a majority of
//! group 0. The tests check how long operations wait, what they report, how often they retry, and
//! how soon a shutdown ends them.

use super::{
    has_table, is_final, recovery::ENTER, ring, steps::LIMIT, upgrade, upgraded, world::World,
};
use crate::{
    cql::{
        parse::parse,
        reply::{ClientReply, CqlError},
    },
    io::{AdminReply, AdminRequest, ClientRequest, Input, Reply, RequestId},
    store::Point,
    upgrade::{UpgradeState, UpgradeStep},
};
use std::{collections::BTreeSet, time::Duration};

/// The last of three hosts went down before the upgrade could begin.
fn one_is_missing() -> World {
    let mut world = ring(3);
    world.upgrade_until_crash(2, Point::FeatureEnabled, false);
    world
}

/// Two of three hosts are down after the upgrade.
fn quorum_is_lost() -> World {
    let mut world = upgraded(3);
    world.crash(1);
    world.crash(2);
    world.until(LIMIT, |world| world.node(0).cluster.live().count() == 0);
    world
}

#[test]
fn the_back_off_doubles_up_to_sixteen_seconds() {
    let mut world = one_is_missing();
    world.calls.clear();
    world.run(Duration::from_mins(2));
    let asked =
        world.calls.iter().filter(|(_, host, verb)| (*host, *verb) == (0, "GetGroup0UpgradeState"));
    let passes: Vec<_> =
        asked.map(|(at, ..)| at.as_secs()).collect::<BTreeSet<_>>().into_iter().collect();
    let waits: BTreeSet<_> = passes.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert_eq!(waits, [1, 2, 4, 8, 16].into(), "{passes:?}");
    assert!(world.shut_down(0));
}

#[test]
fn without_quorum_changes_fail_in_time_and_reads_work() {
    let mut world = quorum_is_lost();
    let limit = world.hosts[0].settings.raft_operation_timeout;
    let id = world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    let read = world.client(0, "SELECT * FROM system_schema.keyspaces");
    assert!(matches!(world.replies[&read], ClientReply::Rows(_)));
    let Err(CqlError::Unavailable { message, required: 2, alive: 1 }) =
        world.outcome(id, limit + Duration::from_secs(1))
    else {
        panic!("{:?}", world.replies[&id])
    };
    assert!(message.contains("3 voters, 1 up"), "{message}");
    let members = world.raft(0).configuration().members();
    let dead: Vec<_> = members.into_iter().filter(|host| *host != world.node(0).host).collect();
    assert!(dead.iter().all(|host| message.contains(&host.to_string())), "{message}");
    world.start(1);
    world.run(Duration::from_secs(5));
    world.execute(0, "CREATE TABLE IF NOT EXISTS ks.t (a int PRIMARY KEY)");
}

#[test]
fn the_quorum_error_names_live_voters_that_do_not_take_part() {
    let mut world = upgraded(3);
    for host in [1, 2] {
        world.restart_after(host, ENTER);
    }
    world.run(Duration::from_secs(3));
    let limit = world.hosts[0].settings.raft_operation_timeout;
    let id = world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    let why = world.outcome(id, limit + Duration::from_secs(1)).unwrap_err().to_string();
    let named =
        why.split("not taking part in the group: [").nth(1).unwrap_or_else(|| panic!("{why}"));
    assert!([1, 2].iter().all(|host| named.contains(&world.node(*host).host.to_string())), "{why}");
}

#[test]
fn a_leader_transfers_leadership_when_it_shuts_down() {
    let mut world = upgraded(3);
    let ends = world.leader().unwrap();
    assert!(world.shut_down(ends));
    let other = (ends + 1) % 3;
    let id = world.client(other, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    world.outcome(id, Duration::from_millis(700)).unwrap();
    assert!(world.leader().is_some() && has_table(&world, other, "t"));
}

/// The leader of group 0 is shut down before its last log entry has reached the other members. The
/// leader must stay until the next leader has the whole log, and must then hand over leadership.
#[test]
fn a_leader_replicates_its_whole_log_before_it_shuts_down() {
    let mut world = upgraded(3);
    let ends = world.leader().unwrap();
    let last = |world: &World| world.raft(ends).status().last_index;
    let before = last(&world);
    world.client(ends, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    world.until(LIMIT, |world| last(world) > before);
    world.step(ends, Input::Shutdown);
    let moment = Duration::from_millis(200);
    world.until(moment, |world| !world.node(ends).takes_part());
    world.crash(ends);
    world.until(moment, |world| world.leader().is_some());
}

#[test]
fn a_change_that_a_shutdown_ends_names_the_shutdown() {
    let mut world = upgraded(3);
    let id = world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    world.step(0, Input::Shutdown);
    let ClientReply::Error(error) = &world.replies[&id] else { panic!("{:?}", world.replies) };
    assert!(error.to_string().starts_with("the node is shutting down"), "{error}");
}

/// A person requests recovery on the leader of a group 0 with three members. One other member is
/// unreachable and the third is down, so the leader fails to hand over leadership. The leader must
/// try again when the third member returns.
#[test]
fn a_leader_in_recovery_transfers_leadership_once_a_member_returns() {
    let mut world = upgraded(3);
    let ordered = world.leader().unwrap();
    let (target, lost) = ((ordered + 1) % 3, (ordered + 2) % 3);
    world.crash(lost);
    world.run(Duration::from_secs(5));
    world.cut(ordered, &[target]);
    world.execute(ordered, ENTER);
    world.run(Duration::from_millis(50));
    world.cuts.clear();
    world.run(Duration::from_secs(5));
    assert_eq!(world.leader(), Some(ordered));
    world.start(lost);
    let another = |world: &World| world.leader().is_some_and(|leads| leads != ordered);
    world.until(Duration::from_secs(5), another);
}

/// The leader of group 0 is shut down shortly after another member has died. It must not hand over
/// leadership to the dead member. Gossip still reports that member as up, but the leader has
/// noticed that the member no longer answers.
#[test]
fn leadership_is_not_transferred_to_an_unresponsive_member() {
    for number in 1..5 {
        let mut world = upgraded(5);
        for host in 0..5 {
            world.hosts[host].settings.failure_detector_timeout = Duration::from_secs(10);
            world.restart(host);
        }
        world.run(Duration::from_secs(5));
        let ends = world.leader().unwrap();
        let (silent, other) = ((ends + number) % 5, (ends + number % 4 + 1) % 5);
        world.crash(silent);
        world.run(Duration::from_millis(2500));
        assert!(world.node(ends).cluster.live().count() == 4, "gossip is sure already");
        assert!(world.shut_down(ends));
        let id = world.client(other, "CREATE TABLE ks.t (a int PRIMARY KEY)");
        world.outcome(id, Duration::from_millis(700)).unwrap();
    }
}

/// Clusters in which some host waits for an event that does not happen.
fn stuck_worlds() -> Vec<(&'static str, World)> {
    let in_synchronize = || {
        let mut world = ring(3);
        world.hosts[2].crash_at = Some((Point::Synchronize, false));
        upgrade(&mut world);
        world.until(LIMIT, |world| world.is_down(2) && world.are(&[0], UpgradeState::Synchronize));
        world
    };
    let unfounded = || {
        let mut world = ring(3);
        upgrade(&mut world);
        world.until(LIMIT, |world| {
            world.all(|node| node.upgrade.machine.step() >= Some(UpgradeStep::AskPeers))
        });
        let founder = (0..3).min_by_key(|host| world.node(*host).host).unwrap();
        world.crash(founder);
        world.run(Duration::from_secs(5));
        world
    };
    let without_first_seed = || {
        let mut world = World::new(2);
        world.start(1);
        world.run(Duration::from_secs(2));
        world
    };
    let undecided = || {
        let mut world = quorum_is_lost();
        world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
        world
    };
    vec![
        ("step 0", one_is_missing()),
        ("discovery", unfounded()),
        ("synchronize", in_synchronize()),
        ("first boot", without_first_seed()),
        ("a change without quorum", undecided()),
    ]
}

#[test]
fn a_shutdown_ends_every_wait_at_once() {
    for (name, mut world) in stuck_worlds() {
        for host in 0..world.hosts.len() {
            if world.hosts[host].node.is_some() {
                assert!(world.shut_down(host), "{name}");
            }
        }
        assert!(!world.has_waiting_clients(), "{name}");
    }
}

#[test]
fn a_waiting_node_does_not_retry_in_a_tight_loop() {
    for (name, mut world) in stuck_worlds() {
        world.run(Duration::from_secs(30));
        let before: Vec<_> = world.hosts.iter().map(|host| host.steps).collect();
        world.run(Duration::from_mins(1));
        for (host, before) in world.hosts.iter().zip(before) {
            let a_second = (host.steps - before) / 60;
            println!("{name}: {a_second} steps a second");
            assert!(a_second < 60, "{name}: {a_second} steps a second");
        }
    }
}

#[test]
fn a_node_with_a_failed_disk_reports_it_and_answers_reads() {
    let world = upgraded(1);
    let read = |text: &str| {
        let request =
            ClientRequest { statement: parse(text).unwrap(), text: text.into(), keyspace: None };
        world.node(0).read(&Input::Client { id: RequestId(1), request }, "no space left")
    };
    let is_refused = |reply: Option<Reply>| matches!(reply, Some(Reply::Client { reply: ClientReply::Error(CqlError::Server(text)), .. }) if text.contains("no space left"));
    assert!(matches!(
        read("SELECT * FROM system_schema.keyspaces"),
        Some(Reply::SchemaRead { read, .. })
            if matches!(read.clone().run(), ClientReply::Rows(rows) if !rows.rows.is_empty())
    ));
    assert!(
        is_refused(read("CREATE TABLE ks.t (a int PRIMARY KEY)"))
            && is_refused(read(super::recovery::ENTER))
    );
    let status = world.node(0).read(
        &Input::Admin { id: RequestId(1), request: AdminRequest::GetStatus },
        "no space left",
    );
    let Some(Reply::Admin { reply: AdminReply::Status(status), .. }) = status else {
        panic!("no status")
    };
    assert!(status.ready.unwrap_err().contains("no space left"));
}

#[test]
fn a_returning_voter_ends_the_wait_for_a_quorum() {
    let mut world = quorum_is_lost();
    let id = world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    world.run(Duration::from_secs(1));
    world.start(2);
    world.outcome(id, Duration::from_secs(9)).unwrap();
    world.start(1);
    world.until(LIMIT, is_final);
}

/// Three hosts are so far apart that a round trip takes 300 ms. That is longer than the pause
/// before a node repeats its request for a Raft read index. It is also about a third of the
/// shortest election timeout. The upgrade must succeed, and the leader of group 0 must not change
/// afterwards.
#[test]
fn the_leader_is_stable_with_a_round_trip_of_300_ms() {
    let mut world = World::new(3);
    world.delay = Duration::from_millis(150);
    world.hosts.iter_mut().for_each(|host| host.settings.flag = Some(true));
    for host in 0..3 {
        world.start(host);
        world.run(Duration::from_secs(2));
    }
    world.until(LIMIT, |world| is_final(world) && world.leader().is_some());
    world.run(Duration::from_secs(2));
    let term = |world: &World| world.raft(0).status().term;
    let before = (term(&world), world.leader());
    world.run(Duration::from_mins(2));
    assert_eq!((term(&world), world.leader()), before);
    for host in 0..3 {
        world.execute(host, &super::KEYSPACE.replace("ks", &format!("of_{host}")));
    }
}
