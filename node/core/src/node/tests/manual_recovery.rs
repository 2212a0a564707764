//! Tests the documented manual recovery: a person runs CQL statements on every live node, and
//! restarts each of them.

use super::{
    KEYSPACE, agree, has_table,
    recovery::{ENTER, LEAVE},
    recovery_plans::with_an_entry_that_nobody_left_knows_to_be_committed,
    report,
    steps::{LIMIT, voters},
    upgrade, upgraded, with_keyspace,
    world::World,
};
use crate::{
    cql::reply::ClientReply,
    discovery::DiscoveryPeer,
    ids::{HostId, Incarnation},
    store::{Point, Table},
    upgrade::UpgradeState,
    value::Value,
};
use std::time::Duration;

pub(super) const FORGET_DISCOVERY: &str = "TRUNCATE system.discovery";
const FORGET_HISTORY: &str = "TRUNCATE system.group0_history";
pub(super) const FORGET_GROUP: &str =
    "DELETE value FROM system.scylla_local WHERE key = 'raft_group0_id'";

/// Asks one survivor to remove each of the lost hosts. Each request names all lost hosts in
/// `ignore`, because none of them can agree to the removal of another one.
fn remove(world: &mut World, by: usize, lost: &[usize]) {
    let hosts: Vec<_> = lost.iter().map(|number| world.id(*number)).collect();
    for lost in &hosts {
        world.remove(by, *lost, &hosts).unwrap();
    }
}

fn on_each(world: &mut World, live: &[usize], statements: &[&str]) {
    for number in live {
        for statement in statements {
            world.execute(*number, statement);
        }
    }
}

fn recover_manually(world: &mut World, live: &[usize], lost: &[usize]) {
    on_each(world, live, &[ENTER]);
    world.restart_each(live);
    remove(world, live[0], lost);
    on_each(world, live, &[FORGET_DISCOVERY, FORGET_HISTORY, FORGET_GROUP]);
    on_each(world, live, &[LEAVE]);
    world.restart_each(live);
}

/// One host is lost during the upgrade, and a person recovers the survivors with CQL statements.
/// The survivors must then complete the upgrade. When the lost host returns, they must ignore it.
/// See scenarios 46 and 50 in `tests/node/scenarios.md`.
#[test]
fn a_stalled_upgrade_completes_after_a_manual_recovery() {
    let mut world = with_keyspace(3);
    world.upgrade_until_crash(2, Point::Synchronize, false);
    world.run(Duration::from_secs(4));
    recover_manually(&mut world, &[0, 1], &[2]);
    world.until(LIMIT, |world| world.are_final(&[0, 1]));
    assert_eq!(world.incarnations(&[0, 1]), [Incarnation(2); 2]);
    world.execute(0, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);

    world.hosts[2].crash_at = None;
    world.start(2);
    world.run(Duration::from_secs(10));
    assert!(
        !world.are_final(&[2]) && !has_table(&world, 2, "after"),
        "a removed host is heard by nobody"
    );
    assert_eq!(world.node(0).cluster.hosts().len(), 1);
}

/// Three of five hosts are lost after the upgrade, and a person recovers the other two with CQL
/// statements. These two survivors must be able to remove the lost hosts and to form a new group 0.
/// See scenario 49 in `tests/node/scenarios.md`.
#[test]
fn two_of_five_hosts_form_a_new_group_after_a_manual_recovery() {
    let mut world = upgraded(5);
    world.execute(4, "CREATE TABLE ks.before (a int PRIMARY KEY)");
    world.run(Duration::from_secs(1));
    world.lose(&[0, 3, 4]);
    recover_manually(&mut world, &[1, 2], &[0, 3, 4]);
    world.until(LIMIT, |world| world.are_final(&[1, 2]));
    world.execute(1, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
    assert!(["before", "after"].iter().all(|table| has_table(&world, 2, table)));
}

/// Three of five hosts are lost, and a person names one survivor as `recovery_leader`. That
/// survivor must found a new group 0. The other survivor stays in the old group until it restarts.
/// It must then join the new group and adopt the founder's newer schema. See scenario 47 in
/// `tests/node/scenarios.md`.
#[test]
fn the_recovery_leader_founds_a_group_and_the_others_join_it() {
    let mut world = upgraded(5);
    let (leader, behind) = (1, 2);
    let others: Vec<usize> = (0..5).filter(|number| *number != behind).collect();
    world.cut(behind, &others);
    world.run(Duration::from_secs(4));
    world.execute(leader, "CREATE TABLE ks.ahead (a int PRIMARY KEY)");
    world.lose(&[0, 3, 4]);
    world.cuts.clear();
    world.run(Duration::from_secs(4));
    assert!(has_table(&world, leader, "ahead") && !has_table(&world, behind, "ahead"));
    let live = [leader, behind];
    on_each(&mut world, &live, &[FORGET_DISCOVERY, FORGET_GROUP]);
    for number in live {
        world.hosts[number].settings.recovery_leader = Some(world.id(leader));
        world.restart(number);
        world.run(Duration::from_secs(10));
        if number == leader {
            assert_eq!(
                live.map(|number| voters(world.node(number))),
                [1, 5],
                "the two groups have nothing to do with each other"
            );
        }
    }
    world.until(LIMIT, |world| live.iter().all(|number| voters(world.node(*number)) == 2));
    world.run(Duration::from_secs(1));
    assert!(has_table(&world, behind, "ahead"), "it rolls forward to what the leader has");
    remove(&mut world, leader, &[0, 3, 4]);
    world.execute(behind, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
    assert_eq!(world.incarnations(&live), [Incarnation(2); 2]);
    assert!(live.iter().all(|number| world.node(*number).cluster.hosts().len() == 1));
}

#[test]
fn the_id_of_a_group_with_quorum_cannot_be_deleted() {
    let mut world = upgraded(3);
    let why = world.invalid(0, FORGET_GROUP);
    assert!(why.contains("group 0 has a quorum: 3 of its 3 voters are up"), "{why}");
    let why = world.invalid(0, FORGET_HISTORY);
    assert!(why.contains("takes part in group 0"), "{why}");
    let id = world.group(0).unwrap();
    let why = world.invalid(0, &format!("DELETE FROM system.raft WHERE group_id = {id}"));
    assert!(why.contains("must not forget its vote"), "{why}");
    world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
}

/// A person has deleted the stored group id of a host. The host must not rejoin its old group 0,
/// because it has forgotten how it voted there. It must wait until a person sets `recovery_leader`.
/// The host named there then founds a new group.
#[test]
fn a_host_whose_group_id_was_deleted_does_not_rejoin_that_group() {
    let mut world = upgraded(3);
    world.lose(&[1, 2]);
    world.execute(0, FORGET_GROUP);
    world.revive(&[1, 2]);
    world.restart(0);
    world.run(Duration::from_secs(10));
    assert!(
        world.node(0).group0.raft.is_none()
            && world.node(0).status().recovery.unwrap().contains("recovery_leader")
    );
    world.hosts[0].settings.recovery_leader = Some(world.id(1));
    world.restart(0);
    world.run(Duration::from_secs(10));
    assert!(world.node(0).group0.raft.is_none(), "host 1 is in the former group still");
}

/// A host has been in two successive groups, and a person has deleted its stored group id both
/// times. The host must rejoin neither group, although it remembers only the id of the second one.
#[test]
fn a_host_rejoins_neither_of_two_groups_that_it_has_forgotten() {
    let mut world = upgraded(3);
    let former = world.group(1);
    world.lose(&[1, 2]);
    world.hosts[0].settings.recovery_leader = Some(world.id(0));
    world.execute(0, FORGET_GROUP);
    world.restart(0);
    world.until(LIMIT, |world| world.node(0).group0.is_leader());
    world.execute(0, FORGET_GROUP);
    world.revive(&[1, 2]);
    world.hosts[0].settings.recovery_leader = Some(world.id(1));
    world.restart(0);
    world.run(Duration::from_secs(10));
    assert!(world.group(1) == former && world.node(0).group0.raft.is_none(), "{}", report(&world));
    assert_eq!(world.incarnations(&[0]), [Incarnation(2)]);
}

/// A host has founded a new group 0 as `recovery_leader` and has completed the upgrade. Later it
/// enters and leaves recovery. The host must then continue at the upgrade state `synchronize`, and
/// not begin the upgrade anew. See scenario 74 in `tests/node/scenarios.md`.
#[test]
fn the_recovery_leader_keeps_its_upgrade_state_over_a_later_recovery() {
    let mut world = upgraded(5);
    world.lose(&[2, 3, 4]);
    led_by_the_first(&mut world, [0, 1]);
    for statement in [ENTER, LEAVE] {
        world.execute(0, statement);
        world.restart(0);
        world.run(Duration::from_secs(3));
    }
    world.until(LIMIT, |world| world.are_final(&[0, 1]));
    world.restart_after(0, ENTER);
    world.crash(1);
    world.restart_after(0, LEAVE);
    world.run(Duration::from_secs(3));
    assert_eq!(world.node(0).upgrade_state(), UpgradeState::Synchronize);
}

/// A node in recovery must refuse to delete the id of a group that other nodes still use. If it
/// deleted the id, the node would have no group after the recovery. It would then change the schema
/// through gossip, while the others change it through Raft.
#[test]
fn a_host_in_recovery_cannot_delete_the_id_of_a_group_that_others_use() {
    let mut world = upgraded(3);
    world.restart_after(0, ENTER);
    world.run(Duration::from_secs(3));
    for statement in [FORGET_HISTORY, FORGET_GROUP] {
        let why = world.invalid(0, statement);
        assert!(why.contains("still takes part in group 0"), "{why}");
    }
    world.restart_after(0, LEAVE);
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));
    agree(&mut world);
}

/// A person truncates `system.group0_history` on every member while the members are in recovery.
/// They must then refuse to return to their old group 0. Without the history, a member would skip
/// commands that others apply.
#[test]
fn a_host_with_a_truncated_history_does_not_return_to_its_group() {
    let mut world = upgraded(3);
    let all = [0, 1, 2];
    on_each(&mut world, &all, &[ENTER]);
    world.restart_each(&all);
    on_each(&mut world, &all, &[FORGET_DISCOVERY, FORGET_HISTORY]);
    for number in all {
        let why = world.invalid(number, LEAVE);
        assert!(
            why.contains("group0_history was truncated") && why.contains("raft_group0_id"),
            "{why}"
        );
    }
    on_each(&mut world, &all, &[FORGET_GROUP, LEAVE]);
    world.restart_each(&all);
    world.until(LIMIT, |world| world.are_final(&all));
    assert_eq!(world.incarnations(&all), [Incarnation(2); 3]);
    agree(&mut world);
}

/// A node in recovery asks the other hosts to agree to the removal of a dead host. The hosts that
/// it asks are members of group 0, so the removal must go through the group. They must refuse, and
/// the refusal must name a member that can carry out the removal.
#[test]
fn a_refused_removal_names_the_member_that_can_carry_it_out() {
    let mut world = upgraded(4);
    world.restart_after(0, ENTER);
    let gone = world.id(3);
    world.lose(&[3]);
    let why = world.remove(0, gone, &[]).unwrap_err();
    let names_the_host = |number: usize| {
        why.contains(&format!("Send the removal request to host {}", world.node(number).host))
    };
    assert!(names_the_host(1) || names_the_host(2), "{why}");
}

/// Two of four members are in recovery and have removed the other two. They must not return to
/// their old group 0, because they would wait there forever for the removed hosts.
#[test]
fn a_host_that_removed_half_of_its_group_does_not_return_to_it() {
    let mut world = upgraded(4);
    let (ours, theirs) = ([0, 1], [2, 3]);
    for host in ours {
        world.cut(host, &theirs);
    }
    world.run(Duration::from_secs(5));
    on_each(&mut world, &ours, &[ENTER]);
    world.restart_each(&ours);
    let removed: Vec<_> = theirs.iter().map(|number| world.id(*number)).collect();
    remove(&mut world, 0, &theirs);
    world.cuts.clear();
    world.run(Duration::from_secs(5));
    for number in ours {
        let why = world.invalid(number, LEAVE);
        assert!(
            why.contains("has no majority")
                && removed.iter().all(|host| why.contains(&host.to_string())),
            "{why}"
        );
    }
    on_each(&mut world, &ours, &[FORGET_DISCOVERY, FORGET_HISTORY, FORGET_GROUP, LEAVE]);
    world.restart_each(&ours);
    world.until(LIMIT, |world| world.are_final(&ours));
}

/// A person deletes the stored group id of a host that has not completed the upgrade. The host must
/// not join that group 0 again, because it may have voted there.
#[test]
fn a_host_that_forgot_its_group_during_the_upgrade_does_not_rejoin_it() {
    let mut world = with_keyspace(4);
    world.hosts[3].crash_at = Some((Point::Joining, false));
    upgrade(&mut world);
    world.until(LIMIT, |world| (0..3).all(|number| voters(world.node(number)) == 3));
    let group = world.group(2);
    world.lose(&[0, 1]);
    world.execute(2, FORGET_GROUP);
    world.hosts[3].crash_at = None;
    world.revive(&[0, 1, 3]);
    world.restart(2);
    world.run(Duration::from_secs(10));
    assert!(world.group(0) == group && world.group(2) != group, "{}", report(&world));
}

/// Each new group 0 gets a number, its incarnation. This number must be higher than every earlier
/// incarnation that the members of the new group remember. In this test, the founder of the new
/// group was never in a group, so it remembers no incarnation.
#[test]
fn the_incarnation_grows_although_the_founder_was_in_no_group() {
    let mut world = super::ring(3);
    world.execute(0, KEYSPACE);
    let mut numbers: Vec<usize> = vec![0, 1, 2];
    numbers.sort_by_key(|number| world.id(*number));
    // The host named `outside` never joins the first group. It later founds the new group, because
    // it has the smallest id of the surviving hosts.
    let (founder, outside, member) = (numbers[0], numbers[1], numbers[2]);
    for number in [founder, member] {
        world.hosts[number].crash_at = Some((Point::Synchronize, true));
    }
    world.hosts[outside].crash_at = Some((Point::Joining, false));
    upgrade(&mut world);
    let all_down = |world: &World| world.hosts.iter().all(|host| host.node.is_none());
    world.run_until(LIMIT, all_down);
    for number in [member, outside] {
        world.hosts[number].crash_at = None;
        world.revive(&[number]);
    }
    world.lose(&[founder]);
    recover_manually(&mut world, &[member, outside], &[founder]);
    world.until(LIMIT, |world| world.are_final(&[member, outside]));
    assert!(
        world
            .incarnations(&[member, outside])
            .iter()
            .all(|incarnation| *incarnation >= Incarnation(2))
    );
}

#[test]
fn discovery_continues_after_its_table_was_truncated() {
    let mut world = with_keyspace(3);
    world.upgrade_until_crash(2, Point::DiscoveryPeers, false);
    world.run(Duration::from_secs(1));
    assert!([0, 1].iter().all(|number| world.node(*number).group0.joining.is_active()));
    on_each(&mut world, &[0, 1], &[FORGET_DISCOVERY]);
    world.start(2);
    world.until(LIMIT, super::is_final);
}

/// After a manual recovery, the survivors must form a new group 0 without waiting for a host that
/// was lost during the upgrade. They still remember that host from their search for the old
/// group 0, because the person who recovers them does not truncate `system.discovery`. See scenario
/// 50 in `tests/node/scenarios.md`.
#[test]
fn a_lost_host_that_discovery_remembers_does_not_block_a_new_group() {
    for (lost, point) in
        [0, 2].into_iter().flat_map(|lost| [(lost, Point::Joining), (lost, Point::Synchronize)])
    {
        let mut world = with_keyspace(3);
        let live: Vec<_> = (0..3).filter(|number| *number != lost).collect();
        world.hosts[lost].crash_at = Some((point, false));
        upgrade(&mut world);
        if !world.run_until(LIMIT, |world| world.is_down(lost)) {
            world.crash(lost); // it is the founder, and never joins
        }
        world.run(Duration::from_secs(4));
        let gone = world.id(lost);
        assert!(
            live.iter().all(|number| discovery_remembers(&world, *number, gone)),
            "{lost} at {point:?}"
        );
        on_each(&mut world, &live, &[ENTER]);
        world.restart_each(&live);
        remove(&mut world, live[0], &[lost]);
        on_each(&mut world, &live, &[FORGET_HISTORY, FORGET_GROUP, LEAVE]);
        world.restart_each(&live);
        assert!(
            world.run_until(LIMIT, |world| world.are_final(&live)),
            "{lost} at {point:?}: {}",
            report(&world)
        );
        assert!(!live.iter().any(|number| discovery_remembers(&world, *number, gone)));
        world.execute(live[0], "CREATE TABLE ks.after (a int PRIMARY KEY)");
        agree(&mut world);
    }
}

fn discovery_remembers(world: &World, number: usize, host: HostId) -> bool {
    let rows =
        world.hosts[number].store.iter().filter(|((table, _), _)| *table == Table::Discovery);
    let mut peers = rows.map(|(_, value)| postcard::from_bytes::<DiscoveryPeer>(value).unwrap());
    peers.any(|peer| peer.host == Some(host))
}

/// The column `term` of `system.raft` must show the term of the last log entry, because people
/// compare the logs of nodes by this column. The node's current Raft term would mislead them: a
/// node may have voted in that term without receiving an entry.
#[test]
fn system_raft_shows_the_term_of_the_last_entry() {
    let mut world = upgraded(3);
    let leader = world.leader().unwrap();
    let follower = (leader + 1) % 3;
    let terms = |world: &World| {
        let group = world.raft(follower).status();
        [group.term, group.last_term]
    };
    world.crash(leader);
    world.until(LIMIT, |world| terms(world)[0] > terms(world)[1]);
    let has_voted = terms(&world);
    let id = world.client(follower, "SELECT vote_term, term FROM system.raft");
    assert!(world.outcome(id, LIMIT).is_ok());
    let ClientReply::Rows(rows) = &world.replies[&id] else { panic!("rows") };
    assert_eq!(
        rows.rows,
        [has_voted.map(|term| Some(Value::Bigint(i64::try_from(term).unwrap())))]
    );
}

/// A conditional statement that is sent too late, or twice, must not change anything.
#[test]
fn a_conditional_write_applies_only_to_the_expected_value() {
    let mut world = upgraded(1);
    let state = "WHERE key = 'group0_upgrade_state' IF value =";
    let set = "UPDATE system.scylla_local SET value = 'recovery'";
    let clear = "DELETE value FROM system.scylla_local";
    for (statement, is_applied, before) in [
        (format!("{set} {state} 'synchronize'"), false, Some("use_post_raft_procedures")),
        (format!("{clear} {state} 'recovery'"), false, Some("use_post_raft_procedures")),
        (
            format!("{set} {state} 'use_post_raft_procedures'"),
            true,
            Some("use_post_raft_procedures"),
        ),
        (format!("{set} {state} 'use_post_raft_procedures'"), false, Some("recovery")),
        (format!("{set} {state} null"), false, Some("recovery")),
    ] {
        let id = world.client(0, &statement);
        assert!(world.outcome(id, LIMIT).is_ok(), "{statement}");
        let ClientReply::Rows(set) = &world.replies[&id] else { panic!("{statement}") };
        let expected = [Some(Value::Boolean(is_applied)), before.map(Value::text)];
        assert_eq!(set.rows, [expected.to_vec()], "{statement}");
    }
}

/// Recovers two survivors with the setting `recovery_leader`, as the documentation describes. The
/// first host founds the new group 0, and the other one joins it.
fn led_by_the_first(world: &mut World, live: [usize; 2]) {
    on_each(world, &live, &[FORGET_DISCOVERY, FORGET_GROUP]);
    for number in live {
        world.hosts[number].settings.recovery_leader = Some(world.id(live[0]));
        world.restart(number);
        world.run(Duration::from_secs(10));
        world.revive(&[number]);
    }
    let is_joined = |world: &World| live.iter().all(|number| voters(world.node(*number)) == 2);
    world.until(LIMIT, |world| world.are_final(&live) && is_joined(world));
}

/// A person chooses the host with the older schema as `recovery_leader`, and this host founds the
/// new group. The new group must keep the changes that the other survivor has applied, even if that
/// survivor crashes during the recovery. See scenario 48 in `tests/node/scenarios.md`.
#[test]
fn applied_changes_are_kept_although_the_recovery_leader_lacks_them() {
    for crash in [
        None,
        Some((Point::Joining, false)),
        Some((Point::Joining, true)),
        Some((Point::Final, false)),
    ] {
        let mut world = upgraded(5);
        let (ahead, behind) = (1, 2);
        world.cut(behind, &[0, 1, 3, 4]);
        world.run(Duration::from_secs(4));
        world.execute(ahead, "CREATE TABLE ks.ahead (a int PRIMARY KEY)");
        world.lose(&[0, 3, 4]);
        world.cuts.clear();
        world.run(Duration::from_secs(4));
        assert!(has_table(&world, ahead, "ahead") && !has_table(&world, behind, "ahead"));
        world.hosts[ahead].crash_at = crash;
        led_by_the_first(&mut world, [behind, ahead]);
        assert!(world.hosts[ahead].crash_at.is_none(), "it has not crashed");
        assert!(has_table(&world, behind, "ahead"), "{crash:?}: it is lost");
        remove(&mut world, behind, &[0, 3, 4]);
        world.execute(ahead, "CREATE TABLE ks.after (a int PRIMARY KEY)");
        agree(&mut world);
        assert_eq!(world.incarnations(&[ahead, behind]), [Incarnation(2); 2]);
    }
}

/// After the loss of a majority, one of two survivors has an acknowledged schema change in its log,
/// but does not know that the change is committed. The outcome depends on `recovery_leader`:
/// - If it names this survivor, as the manual instructs, the change must be kept.
/// - If it names the other survivor, the change is discarded, and the survivor that had the change
///   logs an error.
#[test]
fn the_recovery_leader_applies_its_log_to_the_end() {
    for (is_named, upgrade_state) in [true, false]
        .into_iter()
        .flat_map(|named| [(named, UpgradeState::PostRaft), (named, UpgradeState::Synchronize)])
    {
        let (mut world, plan) = with_an_entry_that_nobody_left_knows_to_be_committed();
        let (has_it, behind) = (plan.live[0], plan.live[1]);
        // Set the stored upgrade state of the survivors. The test covers `synchronize` as well as
        // the final state, because a host can be a voter before it has completed the upgrade.
        let row = (Table::Local, crate::node::local::key::UPGRADE_STATE.into());
        plan.live.iter().for_each(|number| {
            drop(world.hosts[*number].store.insert(row.clone(), upgrade_state.name().into()));
        });
        led_by_the_first(&mut world, if is_named { [has_it, behind] } else { [behind, has_it] });
        remove(&mut world, has_it, &plan.lost);
        world.execute(behind, "CREATE TABLE ks.after (a int PRIMARY KEY)");
        agree(&mut world);
        let keeps_it = |number: &usize| has_table(&world, *number, "acknowledged") == is_named;
        assert!(plan.live.iter().all(keeps_it), "{is_named} {upgrade_state}");
    }
}

/// The founder of a manual recovery is lost before any other host has heard of its group.
#[test]
fn a_second_recovery_does_not_reuse_the_incarnation_of_a_lost_founder() {
    let mut world = upgraded(4);
    world.lose(&[3]);
    for host in &mut world.hosts {
        host.crash_at = Some((Point::Founded, true));
    }
    recover_manually(&mut world, &[0, 1, 2], &[3]);
    world.run(LIMIT);
    let (lost, live): (Vec<_>, Vec<_>) = (0..3).partition(|it| world.is_down(*it));
    assert_eq!(world.hosts[lost[0]].stored("group0_incarnation").unwrap(), "2");
    for host in &mut world.hosts {
        host.crash_at = None;
    }
    recover_manually(&mut world, &live, &lost);
    world.until(LIMIT, |world| world.are_final(&live));
    assert_eq!(world.incarnations(&live), [Incarnation(3); 2]);
}
