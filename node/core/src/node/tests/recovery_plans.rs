//! Tests recoveries that follow the operator's recovery plan. Most tests act like the operator:
//! they send each step of the plan to every survivor, and resend the step until it is done.

use super::{
    agree, has_table,
    joining::{three_and_a_fourth, three_final},
    report,
    steps::{LIMIT, voters},
    upgrade, upgraded, with_keyspace,
    world::World,
};
use crate::{
    ids::Incarnation,
    io::{AdminRequest, Order, RecoveryPlan, RecoveryStep},
    status::{Evidence, PlanState},
    store::Point,
};
use std::{collections::BTreeSet, time::Duration};

/// How often a step is ordered before the test fails.
const TRIES: usize = 20;

fn evidence(world: &World, number: usize) -> Evidence {
    world.node(number).evidence()
}

fn plan_state(world: &World, number: usize) -> Option<PlanState> {
    evidence(world, number).plan.map(|plan| plan.state)
}

/// The survivors and the lost hosts of a plan.
pub(super) struct Plan {
    pub number: u64,
    pub live: Vec<usize>,
    pub lost: Vec<usize>,
}

impl Plan {
    fn plan(&self, world: &World) -> RecoveryPlan {
        let hosts = |numbers: &[usize]| numbers.iter().map(|number| world.id(*number)).collect();
        let (survivors, excluded) = (hosts(&self.live), hosts(&self.lost));
        RecoveryPlan {
            number: self.number,
            survivors,
            excluded,
            text: "a plan\nof two lines".into(),
        }
    }

    fn order(
        &self,
        world: &mut World,
        number: usize,
        step: RecoveryStep,
    ) -> Option<Result<(), String>> {
        let plan = (step == RecoveryStep::PrepareFence).then(|| self.plan(world));
        let id = world.admin(
            number,
            AdminRequest::Recover { order: Order::default(), number: self.number, step, plan },
        );
        world.run_until(Duration::from_secs(6), |world| {
            world.admin_replies.contains_key(&id) || world.is_down(number)
        });
        world.answered(id)
    }

    /// Repeats the step until it is done, even if the host crashes.
    pub fn insist(&self, world: &mut World, number: usize, step: RecoveryStep) {
        let mut last = None;
        for _ in 0..TRIES {
            world.revive(&[number]);
            last = self.order(world, number, step);
            if last == Some(Ok(())) {
                return;
            }
            world.run(Duration::from_secs(1));
        }
        panic!("{} on {number}: {last:?}\n{}", step.name(), report(world));
    }

    pub fn on_each(&self, world: &mut World, step: RecoveryStep) {
        for number in &self.live {
            self.insist(world, *number, step);
        }
    }

    fn fence(&self, world: &mut World) {
        self.on_each(world, RecoveryStep::PrepareFence);
        self.on_each(world, RecoveryStep::Fence);
    }

    pub fn enter(&self, world: &mut World) {
        self.fence(world);
        self.on_each(world, RecoveryStep::EnterRecovery);
        world.restart_each(&self.live);
    }

    /// Returns the donor: the survivor whose schema the others copy. It is the survivor with the
    /// most up-to-date Raft log. In a tie, the largest host id wins.
    fn donor(&self, world: &mut World) -> usize {
        world.revive(&self.live);
        let by = |number: &&usize| (evidence(world, **number).last, world.id(**number));
        *self.live.iter().max_by_key(by).unwrap()
    }

    pub fn roll_forward(&self, world: &mut World) {
        let donor = self.donor(world);
        let step = RecoveryStep::RollForward { donor: world.id(donor) };
        self.insist(world, donor, step);
        self.on_each(world, step);
    }

    fn reset_and_leave(&self, world: &mut World) {
        self.on_each(world, RecoveryStep::ResetGroup0);
        self.on_each(world, RecoveryStep::LeaveRecovery);
        world.restart_each(&self.live);
    }

    fn carry_out(&self, world: &mut World) {
        self.enter(world);
        self.roll_forward(world);
        self.reset_and_leave(world);
        self.ends_final(world);
    }

    pub fn ends_final(&self, world: &mut World) {
        let is_done = |world: &World| world.are_final(&self.live);
        for _ in 0..TRIES {
            world.revive(&self.live);
            if world.run_until(LIMIT, is_done) {
                break;
            }
        }
        assert!(is_done(world), "{}", report(world));
        self.on_each(world, RecoveryStep::CloseRecovery);
    }
}

/// Returns a cluster that has lost three of its five hosts, and the plan to recover the other two.
/// Before the loss, the cluster acknowledged a client's schema change. Only one survivor has the
/// log entry of that change, and this survivor has not learned that the entry is committed.
///
/// Covers scenario 62 of `tests/node/scenarios.md`.
pub(super) fn with_an_entry_that_nobody_left_knows_to_be_committed() -> (World, Plan) {
    let mut world = upgraded(5);
    let leader = world.leader().unwrap();
    let others: Vec<usize> = (0..5).filter(|number| *number != leader).collect();
    let (has_it, behind) = (others[0], others[1]);
    world.cut(behind, &(0..5).filter(|number| *number != behind).collect::<Vec<_>>());
    let before = world.raft(has_it).status().commit;
    let id = world.client(leader, "CREATE TABLE ks.acknowledged (a int PRIMARY KEY)");
    let has_entry = |world: &World| {
        let status = world.raft(has_it).status();
        status.last_index > before && status.commit == before
    };
    world.until(LIMIT, has_entry);
    world.cut(has_it, &(0..5).filter(|number| *number != has_it).collect::<Vec<_>>());
    assert_eq!(world.outcome(id, LIMIT), Ok(()));
    let lost: Vec<usize> = (0..5).filter(|number| ![has_it, behind].contains(number)).collect();
    for number in &lost {
        world.crash(*number);
    }
    world.cuts.clear();
    world.run(Duration::from_secs(4));
    assert!(
        !has_table(&world, has_it, "acknowledged") && !has_table(&world, behind, "acknowledged")
    );
    (world, Plan { number: 1, live: vec![has_it, behind], lost })
}

#[test]
fn an_acknowledged_change_in_the_log_of_one_survivor_is_kept() {
    let (mut world, plan) = with_an_entry_that_nobody_left_knows_to_be_committed();
    let (has_it, behind) = (plan.live[0], plan.live[1]);
    assert_eq!(
        evidence(&world, has_it).commit,
        evidence(&world, behind).commit,
        "the commit index does not tell them apart"
    );
    plan.enter(&mut world);
    assert_eq!(plan.donor(&mut world), has_it);
    plan.roll_forward(&mut world);
    assert!([has_it, behind].into_iter().all(|number| has_table(&world, number, "acknowledged")));
    plan.reset_and_leave(&mut world);
    plan.ends_final(&mut world);
    for number in &plan.live {
        let found = evidence(&world, *number);
        assert_eq!((found.incarnation, found.removed.len()), (Incarnation(2), 3));
        assert_eq!(found.plan.unwrap().state, PlanState::Done);
        assert_eq!(world.node(*number).cluster.hosts().len(), 1);
    }
    world.execute(behind, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);

    world.revive(&plan.lost);
    world.run(Duration::from_secs(10));
    assert!(
        plan.lost.iter().all(|number| !has_table(&world, *number, "after")),
        "the dead are heard by nobody"
    );
    world.execute(has_it, "CREATE TABLE ks.alone (a int PRIMARY KEY)");
    assert_eq!(world.incarnations(&plan.live), [Incarnation(2); 2]);
}

/// After a recovery plan is withdrawn, the cluster must continue as before, and must keep a schema
/// change that it acknowledged before it lost hosts. The plan is withdrawn because the lost hosts,
/// which it excludes, return before the survivors have deleted their group 0.
///
/// Covers scenario 78 of `tests/node/scenarios.md`.
#[test]
fn a_recovery_plan_can_be_withdrawn_when_the_lost_hosts_return() {
    let (mut world, plan) = with_an_entry_that_nobody_left_knows_to_be_committed();
    plan.enter(&mut world);
    plan.roll_forward(&mut world);
    world.revive(&plan.lost);
    world.run(Duration::from_secs(3));
    let back = world.id(plan.lost[0]);
    assert!(
        evidence(&world, plan.live[0]).heard[&back] < Duration::from_secs(3),
        "fenced, and yet a sign of life"
    );
    assert!(!world.node(plan.live[0]).cluster.is_up(back));
    plan.on_each(&mut world, RecoveryStep::LiftFence);
    assert!(plan.live.iter().all(|number| !evidence(&world, *number).recovery_stored));
    world.restart_each(&plan.live);
    world.until(LIMIT, super::is_final);
    world.execute(plan.live[0], "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
    assert!((0..5).all(|number| has_table(&world, number, "acknowledged")));
    assert!((0..5).all(|number| world.node(number).local.incarnation() == Incarnation(1)));
    let refused = plan.order(&mut world, plan.live[0], RecoveryStep::Fence).unwrap().unwrap_err();
    assert!(refused.contains("withdrawn"), "{refused}");
}

/// While following a recovery plan, a survivor applies a log entry that was never committed. Then
/// the plan is withdrawn, and group 0 commits another command in the place of that entry. In the
/// end, all hosts must have the same history and schema.
#[test]
fn an_entry_applied_by_a_withdrawn_plan_is_in_no_history() {
    let mut world = upgraded(5);
    let leader = world.leader().unwrap();
    let others: Vec<usize> = (0..5).filter(|number| *number != leader).collect();
    let (has_it, rest) = (others[0], &others[1..]);
    let last = |world: &World, number: usize| world.raft(number).status().last_index;
    let before = last(&world, leader);
    world.client(leader, "CREATE TABLE ks.unacknowledged (a int PRIMARY KEY)");
    world.until(LIMIT, |world| last(world, leader) > before);
    for number in rest {
        world.crash(*number);
    }
    world.until(LIMIT, |world| last(world, has_it) > before);
    world.crash(leader);
    world.start(rest[0]);
    let plan =
        Plan { number: 1, live: vec![has_it, rest[0]], lost: vec![leader, rest[1], rest[2]] };
    world.run(Duration::from_secs(4));
    plan.enter(&mut world);
    plan.roll_forward(&mut world);
    assert!(plan.live.iter().all(|number| has_table(&world, *number, "unacknowledged")));

    world.cut(has_it, rest);
    world.start(rest[1]);
    world.start(rest[2]);
    plan.insist(&mut world, rest[0], RecoveryStep::LiftFence);
    world.restart(rest[0]);
    world.run(LIMIT);
    world.execute(rest[1], "CREATE TABLE ks.instead (a int PRIMARY KEY)");
    world.cuts.clear();
    plan.insist(&mut world, has_it, RecoveryStep::LiftFence);
    world.restart(has_it);
    world.start(leader);
    world.until(LIMIT, super::is_final);
    world.execute(has_it, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
    let history =
        |number: usize| world.node(number).history.rows().map(|row| row.state).collect::<Vec<_>>();
    assert!((0..5).all(|number| history(number) == history(rest[1])), "one has another history");
}

/// While following a recovery plan, a survivor crashes in one of its transactions, before or after
/// the transaction is durable. The recovery must still succeed. It must keep the schema change that
/// was acknowledged before the loss of the other hosts.
#[test]
fn a_crash_in_any_transaction_of_a_recovery_is_survived() {
    for victim in 0..2 {
        for after in [false, true] {
            let mut number = 1;
            loop {
                let (mut world, plan) = with_an_entry_that_nobody_left_knows_to_be_committed();
                let crashes = plan.live[victim];
                world.hosts[crashes].crash_in = Some((number, after));
                plan.carry_out(&mut world);
                if world.hosts[crashes].crash_in.take().is_some() {
                    break;
                }
                agree(&mut world);
                let has_all =
                    plan.live.iter().all(|number| has_table(&world, *number, "acknowledged"));
                assert!(has_all, "transaction {number} of {victim}, after: {after}");
                assert_eq!(world.incarnations(&plan.live), [Incarnation(2); 2]);
                number += 1;
            }
            assert!(number > 10, "only {number} transactions");
        }
    }
}

/// One survivor is permanently lost after a step of the recovery plan. The test repeats this for
/// different steps. A new plan with a higher number must then complete the recovery with the
/// remaining survivors.
#[test]
fn a_new_plan_completes_the_recovery_after_a_survivor_is_lost() {
    type Part = fn(&Plan, &mut World);
    let [fence, enter, roll, reset, end]: [Part; 5] =
        [Plan::fence, Plan::enter, Plan::roll_forward, Plan::reset_and_leave, Plan::ends_final];
    for done in
        [&[fence][..], &[enter], &[enter, roll], &[enter, roll, reset], &[enter, roll, reset, end]]
    {
        let mut world = upgraded(5);
        world.execute(0, "CREATE TABLE ks.before (a int PRIMARY KEY)");
        for number in [0, 1] {
            world.crash(number);
        }
        world.crash(2);
        world.run(Duration::from_secs(4));
        let plan = Plan { number: 1, live: vec![3, 4], lost: vec![0, 1, 2] };
        for part in done {
            part(&plan, &mut world);
        }
        world.crash(4);
        world.run(Duration::from_secs(4));
        let next = Plan { number: 2, live: vec![3], lost: vec![0, 1, 2, 4] };
        next.carry_out(&mut world);
        world.execute(3, "CREATE TABLE ks.after (a int PRIMARY KEY)");
        assert!(has_table(&world, 3, "before"), "after {} parts", done.len());
        let old = plan.order(&mut world, 3, RecoveryStep::ResetGroup0).unwrap().unwrap_err();
        assert!(old.contains("this node has stored recovery plan 2"), "{old}");
    }
}

/// A recovery plan creates a second group 0, but its founder is lost before any other host learns
/// of the group. The next plan creates a third group. The third group must have a higher
/// incarnation than the second. The incarnation is a number that grows with each recovery.
#[test]
fn a_new_group_exceeds_the_incarnation_of_a_lost_founder() {
    let mut world = upgraded(5);
    let plan = Plan { number: 1, live: vec![3, 4], lost: vec![0, 1, 2] };
    world.lose(&plan.lost);
    plan.enter(&mut world);
    plan.roll_forward(&mut world);
    for number in &plan.live {
        world.hosts[*number].crash_at = Some((Point::Founded, true));
    }
    plan.reset_and_leave(&mut world);
    let has_ended = |world: &World, number: usize| world.is_down(number);
    world.until(LIMIT, |world| plan.live.iter().any(|number| has_ended(world, *number)));
    let (founders, others): (Vec<_>, Vec<_>) =
        plan.live.iter().partition(|number| has_ended(&world, **number));
    world.run(Duration::from_secs(4));
    let next = Plan { number: 2, live: others, lost: [&plan.lost[..], &founders].concat() };
    next.carry_out(&mut world);
    world.hosts[founders[0]].crash_at = None;
    world.start(founders[0]);
    assert_eq!(world.incarnations(&[founders[0], next.live[0]]), [Incarnation(2), Incarnation(4)]);
}

/// The upgrade stalls, because a host is permanently lost midway. A recovery plan that excludes
/// this host must complete the upgrade.
#[test]
fn a_recovery_plan_completes_a_stalled_upgrade() {
    for point in [Point::Founded, Point::Joining, Point::Configuration, Point::Synchronize] {
        let mut world = with_keyspace(3);
        for host in &mut world.hosts[..3] {
            host.crash_at = Some((point, true));
        }
        upgrade(&mut world);
        world.run_until(LIMIT, |world| world.hosts.iter().any(|host| host.node.is_none()));
        let lost = world.hosts.iter().position(|host| host.node.is_none()).expect("one reaches it");
        let live: Vec<usize> = (0..3).filter(|number| *number != lost).collect();
        for number in &live {
            world.hosts[*number].crash_at = None;
        }
        world.run(Duration::from_secs(4));
        world.revive(&live);
        world.run(Duration::from_secs(4));
        let plan = Plan { number: 1, live, lost: vec![lost] };
        plan.carry_out(&mut world);
        world.execute(plan.live[0], "CREATE TABLE ks.after (a int PRIMARY KEY)");
        agree(&mut world);
    }
}

/// A host is lost after it has enabled the Raft feature, but before any other host has joined group
/// 0. The survivors must refuse an ordinary removal of the lost host, because it may have founded
/// the group without their knowledge. Removing it with a recovery plan must succeed.
#[test]
fn a_host_lost_before_the_group_exists_needs_a_recovery_plan() {
    let mut world = with_keyspace(3);
    world.upgrade_until_crash(2, Point::FeatureEnabled, true);
    world.run(Duration::from_secs(4));
    assert!((0..2).all(|number| world.group(number).is_none()), "{}", report(&world));
    let lost = world.id(2);
    let why = world.remove(0, lost, &[]).unwrap_err();
    assert!(why.contains("start a recovery"), "{why}");
    let plan = Plan { number: 1, live: vec![0, 1], lost: vec![2] };
    plan.carry_out(&mut world);
    world.execute(0, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
}

#[test]
fn recovery_steps_out_of_order_are_refused() {
    let mut world = upgraded(3);
    let plan = |number, live: &[usize], lost: &[usize]| Plan {
        number,
        live: live.into(),
        lost: lost.into(),
    };
    let wrong = |world: &mut World, plan: &Plan, step: RecoveryStep| {
        plan.order(world, 0, step).unwrap().unwrap_err()
    };
    let alive = plan(1, &[0, 1], &[2]);
    assert!(
        wrong(&mut world, &alive, RecoveryStep::PrepareFence)
            .contains("this node sees that host up")
    );
    world.crash(2);
    world.run(Duration::from_secs(4));
    let other = plan(1, &[1], &[2]);
    assert!(
        wrong(&mut world, &other, RecoveryStep::PrepareFence).contains("does not list this host")
    );
    for step in [
        RecoveryStep::Fence,
        RecoveryStep::EnterRecovery,
        RecoveryStep::ResetGroup0,
        RecoveryStep::LiftFence,
    ] {
        assert!(
            wrong(&mut world, &alive, step).contains("has stored no recovery plan"),
            "{step:?}"
        );
    }
    assert_eq!(alive.order(&mut world, 0, RecoveryStep::PrepareFence), Some(Ok(())));
    assert_eq!(alive.order(&mut world, 0, RecoveryStep::PrepareFence), Some(Ok(())), "again");
    let same_number = plan(1, &[0], &[2]);
    assert!(
        wrong(&mut world, &same_number, RecoveryStep::PrepareFence)
            .contains("does not have a higher number")
    );
    let roll = RecoveryStep::RollForward { donor: world.id(0) };
    for step in [
        RecoveryStep::EnterRecovery,
        RecoveryStep::ResetGroup0,
        RecoveryStep::LeaveRecovery,
        RecoveryStep::CloseRecovery,
    ] {
        assert!(wrong(&mut world, &alive, step).contains("which does not allow"), "{step:?}");
    }
    assert!(wrong(&mut world, &alive, roll).contains("not in recovery"));
    assert_eq!(alive.order(&mut world, 0, RecoveryStep::Fence), Some(Ok(())));
    assert!(wrong(&mut world, &alive, RecoveryStep::ResetGroup0).contains("not in recovery"));
    world.restart(0);
    assert_eq!(plan_state(&world, 0), Some(PlanState::Fenced), "over a restart");
    assert_eq!(alive.order(&mut world, 0, RecoveryStep::LiftFence), Some(Ok(())));
    assert_eq!(plan_state(&world, 0), Some(PlanState::Withdrawn));
    let older = plan(0, &[0, 1], &[2]);
    assert!(
        wrong(&mut world, &older, RecoveryStep::PrepareFence)
            .contains("does not have a higher number")
    );
    world.run(Duration::from_secs(3));
    world.execute(1, "CREATE TABLE ks.t (a int PRIMARY KEY)");
}

/// A recovery plan is interrupted after one of the two survivors has begun to ignore the lost hosts
/// (step `Fence`). When the lost hosts return, only the other survivor talks to them. After the
/// plan is withdrawn (step `LiftFence`), all hosts must have the same schema again.
///
/// Covers scenario 63 of `tests/node/scenarios.md`.
#[test]
fn a_fence_on_only_one_survivor_can_be_lifted() {
    let mut world = upgraded(5);
    let plan = Plan { number: 1, live: vec![1, 2], lost: vec![0, 3, 4] };
    world.lose(&plan.lost);
    plan.on_each(&mut world, RecoveryStep::PrepareFence);
    plan.insist(&mut world, 1, RecoveryStep::Fence);
    world.revive(&plan.lost);
    world.run(Duration::from_secs(4));
    world.execute(2, "CREATE TABLE ks.meanwhile (a int PRIMARY KEY)");
    let ago = evidence(&world, 1).heard[&world.id(0)];
    assert!(ago < Duration::from_secs(4), "whom it does not believe it hears all the same");
    let refused = plan.order(&mut world, 2, RecoveryStep::Fence).unwrap().unwrap_err();
    assert!(refused.contains("this node sees that host up"), "{refused}");
    plan.on_each(&mut world, RecoveryStep::LiftFence);
    world.run(Duration::from_secs(4));
    assert!(has_table(&world, 1, "meanwhile"));
    world.execute(1, "CREATE TABLE ks.after (a int PRIMARY KEY)");
    agree(&mut world);
}

/// While a recovery plan is in progress, a person deletes the history of group 0 on one survivor.
/// Without its history, this survivor cannot continue in its group. When the plan is withdrawn,
/// this survivor must stay in recovery, and the others must continue without it.
#[test]
fn a_plan_can_be_withdrawn_although_one_survivor_must_stay_in_recovery() {
    let mut world = upgraded(5);
    let plan = Plan { number: 1, live: vec![1, 2, 3], lost: vec![0, 4] };
    world.lose(&plan.lost);
    plan.enter(&mut world);
    world.execute(2, "TRUNCATE system.group0_history");
    world.revive(&plan.lost);
    plan.on_each(&mut world, RecoveryStep::LiftFence);
    world.restart_each(&plan.live);
    world.until(LIMIT, |world| world.are_final(&[1, 3]));
    assert!(evidence(&world, 2).in_recovery && plan_state(&world, 2) == Some(PlanState::Withdrawn));
    let none = Plan { number: 0, ..plan };
    let refused = none.order(&mut world, 2, RecoveryStep::LiftFence).unwrap().unwrap_err();
    assert!(refused.contains("group0_history was truncated"), "{refused}");
}

/// As part of a recovery plan, the survivors have deleted their old group 0 and have no new one
/// yet. Then the lost hosts return and report the old group. The survivors must not join it again.
///
/// Covers scenario 64 of `tests/node/scenarios.md`.
#[test]
fn survivors_do_not_rejoin_the_group_that_they_have_deleted() {
    let (mut world, plan) = with_an_entry_that_nobody_left_knows_to_be_committed();
    plan.enter(&mut world);
    plan.roll_forward(&mut world);
    plan.on_each(&mut world, RecoveryStep::ResetGroup0);
    world.revive(&plan.lost);
    world.run(Duration::from_secs(4));
    plan.on_each(&mut world, RecoveryStep::LeaveRecovery);
    world.restart_each(&plan.live);
    plan.ends_final(&mut world);
    assert_eq!(world.incarnations(&plan.live), [Incarnation(2); 2]);
    let groups = |numbers: &[usize]| -> Vec<_> {
        numbers.iter().map(|number| world.group(*number)).collect()
    };
    assert_eq!(groups(&plan.live)[0], groups(&plan.live)[1]);
    assert!(plan.lost.iter().all(|number| world.group(*number) != groups(&plan.live)[0]));
}

/// The lost hosts return after a recovery plan was made. Together with one survivor they commit a
/// schema change, and then they are lost again. The recovery must keep that change.
///
/// Covers scenario 77 of `tests/node/scenarios.md`.
#[test]
fn a_change_committed_after_the_plan_was_made_is_kept() {
    let mut world = upgraded(5);
    let plan = Plan { number: 1, live: vec![1, 2], lost: vec![0, 3, 4] };
    world.lose(&plan.lost);
    plan.on_each(&mut world, RecoveryStep::PrepareFence);
    world.revive(&plan.lost);
    world.cut(1, &[0, 2, 3, 4]);
    world.run(Duration::from_secs(4));
    world.execute(2, "CREATE TABLE ks.meanwhile (a int PRIMARY KEY)");
    world.lose(&plan.lost);
    world.cuts.clear();
    world.run(Duration::from_secs(4));
    plan.carry_out(&mut world);
    assert!(plan.live.iter().all(|number| has_table(&world, *number, "meanwhile")));
}

/// A person has put a host into recovery mode by hand, without a recovery plan. The request
/// `LiftFence` with plan number 0 (no plan) must clear the stored `recovery` state. After the host
/// restarts, it must submit to group 0 the schema changes that it made in recovery mode.
#[test]
fn a_recovery_state_without_a_plan_can_be_cleared() {
    let mut world = upgraded(3);
    world.restart_after(1, super::recovery::ENTER);
    world.execute(1, "CREATE TABLE ks.alone (a int PRIMARY KEY)");
    let none = Plan { number: 0, live: vec![1], lost: vec![] };
    none.insist(&mut world, 1, RecoveryStep::LiftFence);
    world.restart(1);
    world.until(LIMIT, super::is_final);
    agree(&mut world);
    assert!(has_table(&world, 0, "alone"));
}

/// A new host waits to join a group 0 that has lost its majority. A recovery then creates a new
/// group. The waiting host must join the new group.
#[test]
fn a_host_that_waits_to_join_joins_the_new_group_after_a_recovery() {
    for restarts in [false, true] {
        let mut world = three_final(&three_and_a_fourth());
        let plan = Plan { number: 1, live: vec![0], lost: vec![1, 2] };
        world.lose(&plan.lost);
        world.start(3);
        world.run(Duration::from_secs(4));
        let former = world.group(3);
        assert_eq!(former, world.group(0));
        if restarts {
            world.crash(3);
        }
        plan.carry_out(&mut world);
        if restarts {
            world.start(3);
        }
        world.until(LIMIT, |world| world.node(3).boot.is_completed() && world.are_final(&[3]));
        assert_ne!(world.group(3), former);
        agree(&mut world);
        assert!(has_table(&world, 3, "before"));
    }
}

/// Group 0 loses its majority while a host is joining it and is not a voter yet. A recovery then
/// creates a new group. The joining host must join that group, however far its first join had
/// progressed. (Found by the simulator with random seed 1000065 and `WITH=disaster`.)
#[test]
fn a_host_that_is_joining_joins_the_new_group_after_a_recovery() {
    let base = three_final(&three_and_a_fourth());
    let mut ways = BTreeSet::new();
    for millis in 0.. {
        let mut world = World::after(&base);
        let plan = Plan { number: 1, live: vec![0], lost: vec![1, 2] };
        (0..3).for_each(|number| world.start(number));
        world.run(Duration::from_secs(4));
        world.start(3);
        world.run(Duration::from_millis(millis));
        let way = world.node(3).boot.waiting();
        world.lose(&plan.lost);
        if [0, 3].into_iter().any(|number| voters(world.node(number)) == 4) {
            break;
        }
        ways.extend(way);
        plan.carry_out(&mut world);
        let is_in = |world: &World| world.node(3).boot.is_completed() && world.are_final(&[3]);
        assert!(
            world.run_until(LIMIT, is_in),
            "{millis} ms: {:?}\n{}",
            world.hosts[3].ready,
            report(&world)
        );
        assert_eq!(world.group(3), world.group(0));
        agree(&mut world);
    }
    assert!(ways.iter().any(|way| way.starts_with("waiting for a read barrier")), "{ways:?}");
}
