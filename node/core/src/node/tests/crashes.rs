//! Tests crashes during an upgrade, a join and a departure. Most tests repeat one scenario many
//! times, and crash one or two hosts during a different storage transaction in each run. Clients
//! change the schema throughout.
//!
//! In the end, all hosts of the cluster must have completed the upgrade. The ring and group 0 must
//! have the same hosts, all schemas must be equal, and no acknowledged change may be lost.
//!
//! The tests try every transaction, not a sample. The number of transactions is not hard-coded: a
//! test moves the crash one transaction later in each run, until the scenario ends without a crash.

mod joining;
mod leaving;

use super::{
    has_table, report, with_keyspace,
    world::{Host, World},
};
use crate::{
    ids::HostId,
    io::RequestId,
    node::StartError,
    store::Point,
    upgrade::{UpgradeState, UpgradeStep, machine::Event},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// A crashed host starts again after this time.
const DOWNTIME: Duration = Duration::from_millis(300);
/// How often a test checks for crashed hosts.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// Values for [`Story::checks_per_change`], which sets how often clients change the schema. A test
/// checks periodically for crashed hosts, and a schema change comes at every check or at every
/// fourth one. Tests with very many pairs of crashes use `EACH_FOURTH_CHECK` to save time: fewer
/// schema changes mean fewer transactions, and so fewer crash points to test.
const EACH_CHECK: usize = 1;
const EACH_FOURTH_CHECK: usize = 4;
/// After this time without new schema changes, all hosts have the same schema.
const SETTLED_AFTER: Duration = Duration::from_secs(2);
/// The time limit. An upgrade with two crashes takes a few seconds.
const LIMIT: Duration = Duration::from_mins(1);

/// A crash in the transaction with this number, either before or after it is durable.
#[derive(Clone, Copy, Debug)]
struct Crash {
    host: usize,
    transaction: usize,
    after: bool,
}

/// The outcome of the planned crashes.
struct Outcome {
    /// How many of them happened.
    happened: usize,
    /// The number of transactions of each host in the planned period.
    transactions: Vec<usize>,
}

/// A simulated cluster in which clients change the schema and crashed hosts start again.
struct Story {
    world: World,
    crashes: Vec<Crash>,
    /// The number of transactions of each host before the planned period.
    before: Vec<usize>,
    statements: BTreeMap<RequestId, String>,
    /// The number of checks per schema change.
    checks_per_change: usize,
    checks: usize,
    down_since: BTreeMap<usize, Duration>,
}

impl Story {
    fn new(world: World, checks_per_change: usize) -> Self {
        let (statements, down_since) = (BTreeMap::new(), BTreeMap::new());
        Self {
            world,
            crashes: vec![],
            before: vec![],
            statements,
            checks_per_change,
            checks: 0,
            down_since,
        }
    }

    /// Schedules up to two crashes, one after the other. Each [`Crash`] names a host and the number
    /// of the transaction in which it crashes. The first crash counts transactions from now. The
    /// second crash counts them from the first crash, so it can also hit a transaction that happens
    /// only because of the first crash. To cover all pairs of transactions, the tests try the two
    /// hosts in both orders.
    fn plan(&mut self, crashes: &[Crash]) {
        self.crashes = crashes.to_vec();
        self.before = self.world.hosts.iter().map(|host| host.transactions).collect();
        let mut crashes =
            crashes.iter().map(|crash| (crash.host, (crash.transaction, crash.after)));
        if let Some((host, crash)) = crashes.next() {
            self.world.hosts[host].crash_in = Some(crash);
        }
        self.world.crash_next = crashes.next();
        assert!(crashes.next().is_none());
    }

    /// Ends the planned period and returns its outcome. No host crashes from now on.
    fn outcome(&mut self) -> Outcome {
        let is_next = self.world.crash_next.take().is_some();
        let pending = self.world.hosts.iter_mut().filter_map(|host| host.crash_in.take()).count()
            + usize::from(is_next);
        let transactions = self
            .world
            .hosts
            .iter()
            .zip(&self.before)
            .map(|(host, before)| host.transactions - before);
        Outcome { happened: self.crashes.len() - pending, transactions: transactions.collect() }
    }

    const fn has_pair(&self) -> bool {
        self.crashes.len() > 1
    }

    /// Runs until the condition holds, and fails if that takes longer than `LIMIT`. Meanwhile,
    /// clients change the schema, and crashed hosts start again.
    fn run_until(&mut self, condition: impl Fn(&World) -> bool) {
        let until = self.world.now + LIMIT;
        while !condition(&self.world) {
            assert!(self.world.now < until, "{:?}\n{}", self.crashes, report(&self.world));
            if self.checks.is_multiple_of(self.checks_per_change) {
                self.change_schema();
            }
            self.checks += 1;
            self.world.run_until(CHECK_EVERY, &condition);
            self.start_who_is_down();
        }
    }

    fn change_schema(&mut self) {
        let (number, hosts) = (self.statements.len(), self.world.hosts.len());
        let is_ready = |host: &usize| {
            self.world.hosts[*host].node.is_some() && self.world.hosts[*host].ready.is_ok()
        };
        if let Some(host) = (0..hosts).map(|host| (host + number) % hosts).find(is_ready) {
            self.change_schema_at(host);
        }
    }

    fn change_schema_at(&mut self, host: usize) {
        let name = format!("t{}", self.statements.len());
        let id =
            self.world.client(host, &format!("CREATE TABLE ks.{name} (a int PRIMARY KEY, b text)"));
        self.statements.insert(id, name);
    }

    /// Runs until the cluster has settled: `hosts` are in the ring and see each other. In addition,
    /// every member of a group 0 must know its leader, and every client must have its answer.
    fn settles(&mut self, hosts: &[usize]) {
        let is_led = |host: &Host| {
            let group = host.node.as_ref().and_then(|node| node.group0.raft.as_ref());
            group.is_none_or(|(_, group)| group.status().leader.is_some())
        };
        self.run_until(|world| {
            have_met(world, hosts) && world.hosts.iter().all(is_led) && !world.has_waiting_clients()
        });
    }

    fn start_who_is_down(&mut self) {
        for host in 0..self.world.hosts.len() {
            let is_started = self.world.hosts[host].started;
            if !is_started || self.world.hosts[host].node.is_some() {
                self.down_since.remove(&host);
            } else if self
                .world
                .now
                .saturating_sub(*self.down_since.entry(host).or_insert(self.world.now))
                >= DOWNTIME
            {
                match self.world.try_start(host) {
                    Ok(()) => self.remembers(host),
                    Err(StartError::Left) => self.world.hosts[host].started = false,
                    Err(error) => panic!("{error}"),
                }
            }
        }
    }

    /// Checks that a restarted host has kept its upgrade state and its group.
    fn remembers(&self, number: usize) {
        let host = &self.world.hosts[number];
        let Some(node) = &host.node else { return };
        let had = |point| host.points.contains(&point);
        let least = [
            (Point::Final, UpgradeState::PostRaft),
            (Point::Synchronize, UpgradeState::Synchronize),
        ];
        let least = least
            .into_iter()
            .find(|(point, _)| had(*point))
            .map_or(UpgradeState::PreRaft, |(_, upgrade_state)| upgrade_state);
        assert!(node.upgrade_state() >= least, "host {number} has gone back: {:?}", self.crashes);
        let had_group = had(Point::Founded) || had(Point::Joining);
        assert!(
            node.group0.joining.group().is_some() || !had_group,
            "host {number} has forgotten its group: {:?}",
            self.crashes
        );
    }

    /// Waits until the schemas have had time to become equal. Then checks that the cluster consists
    /// of exactly these hosts, and that their schema contains every acknowledged change.
    fn ends(mut self, members: &[usize]) {
        let until = self.world.now + SETTLED_AFTER;
        while self.world.now < until && !(self.has_pair() && self.are_one(members).is_ok()) {
            self.world.run(CHECK_EVERY);
        }
        self.are_one(members)
            .unwrap_or_else(|why| panic!("{:?}: {why}\n{}", self.crashes, report(&self.world)));
        let is_acknowledged = |id: &RequestId| self.world.acknowledges(*id);
        let acknowledged: Vec<_> =
            self.statements.iter().filter(|(id, _)| is_acknowledged(id)).collect();
        assert!(!acknowledged.is_empty(), "{:?}: no statement has succeeded", self.crashes);
        for (_, name) in acknowledged {
            assert!(has_table(&self.world, members[0], name), "{name} is lost: {:?}", self.crashes);
        }
    }

    /// Checks that `members` are the only running hosts, and that they have completed the upgrade.
    /// The ring and group 0 must contain exactly these hosts, and their schemas must be equal.
    fn are_one(&self, members: &[usize]) -> Result<(), String> {
        let running: Vec<_> = (0..self.world.hosts.len())
            .filter(|host| self.world.hosts[*host].node.is_some())
            .collect();
        if running != members {
            return Err(format!("{running:?} run"));
        }
        let hosts: BTreeSet<HostId> =
            members.iter().map(|member| self.world.node(*member).host).collect();
        let first = self.world.node(members[0]);
        for node in members.iter().map(|member| self.world.node(*member)) {
            let configuration = node.group0.configuration().ok_or("without group")?;
            let voters: BTreeSet<HostId> = configuration.voters.iter().copied().collect();
            let ring: BTreeSet<HostId> =
                node.cluster.hosts().iter().copied().chain([node.host]).collect();
            let is_whole =
                node.upgrade_state() == UpgradeState::PostRaft && node.boot.is_completed();
            if !is_whole || node.group0.joining.group() != first.group0.joining.group() {
                return Err(format!("{} is not in the group", node.host));
            }
            if ring != hosts
                || configuration.members() != hosts
                || voters != hosts
                || configuration.is_joint()
            {
                return Err(format!(
                    "for {} the ring is {ring:?}, and group 0 is {configuration:?}",
                    node.host
                ));
            }
            if node.schema.rows() != first.schema.rows() {
                return Err(format!("{} has another schema", node.host));
            }
        }
        Ok(())
    }
}

/// Calls `run` twice for each transaction of each host. In the first call, the host crashes right
/// before that transaction is durable, and in the second call right after it. `run` itself checks
/// the result. Fails if one of these crashes does not happen.
fn survives_each_crash(run: impl Fn(&[Crash]) -> Outcome) {
    let undisturbed = run(&[]).transactions;
    println!("transactions: {undisturbed:?}");
    for (host, last) in undisturbed.into_iter().enumerate() {
        let strikes = |transaction| {
            let [before, after] =
                [false, true].map(|after| run(&[Crash { host, transaction, after }]).happened);
            assert_eq!(before, after, "transaction {transaction} of host {host}");
            before == 1
        };
        let missed: Vec<_> = (1..=last + 1).filter(|transaction| !strikes(*transaction)).collect();
        assert_eq!(missed, [last + 1], "host {host}");
    }
}

/// Calls `run` for every way to crash two hosts, one after the other, each during one of its
/// transactions. Each crash can come before or after the transaction is durable, so each pair of
/// transactions has four variants.
///
/// Fails if fewer than 4 × m × n pairs of crashes happened, where m and n are the transaction
/// counts of the two hosts in a run without crashes.
fn survives_each_two(one: usize, other: usize, run: impl Fn(&[Crash]) -> Outcome) {
    let never = |host| Crash { host, transaction: usize::MAX, after: false };
    let undisturbed = run(&[never(one), never(other)]).transactions;
    let pairs = crashes_after(one, other, &run) + crashes_after(other, one, &run);
    let least = 4 * undisturbed[one] * undisturbed[other];
    println!(
        "hosts {one} and {other}: transactions: {undisturbed:?}, {pairs} pairs, at least {least}"
    );
    assert!(
        least > 0 && pairs >= least,
        "{pairs} pairs have struck, at least {least} are expected"
    );
}

/// Calls `run` for each pair of transactions, one on each of two hosts. The first host crashes in
/// its transaction, and the second host crashes later in its own. Returns the number of calls in
/// which both crashes happened.
fn crashes_after(first: usize, second: usize, run: &impl Fn(&[Crash]) -> Outcome) -> usize {
    let mut pairs = 0;
    for (transaction, after) in
        (1..).flat_map(|transaction| [(transaction, false), (transaction, true)])
    {
        let first = Crash { host: first, transaction, after };
        for transaction in 1.. {
            let second = |after| Crash { host: second, transaction, after };
            match run(&[first, second(false)]).happened {
                2 => assert_eq!(
                    run(&[first, second(true)]).happened,
                    2,
                    "{first:?}, {:?}",
                    second(true)
                ),
                1 => break,
                _ => return pairs,
            }
            pairs += 2;
        }
    }
    pairs
}

/// Returns three hosts that have a keyspace and are not upgraded. Their next start turns
/// `consistent_cluster_management` on, and the upgrade then begins at once.
fn before_the_upgrade() -> World {
    let mut world = with_keyspace(3);
    world.run(Duration::from_secs(1));
    world.hosts.iter_mut().for_each(|host| host.settings.flag = Some(true));
    world
}

/// Whether these hosts are in the ring and see each other.
fn have_met(world: &World, hosts: &[usize]) -> bool {
    let has_met = |host: &Host| {
        host.node.as_ref().is_some_and(|node| {
            host.ready.is_ok()
                && node.cluster.live().count() + 1 == hosts.len()
                && node.cluster.hosts().len() + 1 >= hosts.len()
        })
    };
    hosts.iter().all(|host| has_met(&world.hosts[*host]))
}

fn upgrade_with(base: &World, checks_per_change: usize, crashes: &[Crash]) -> Outcome {
    let mut story = Story::new(World::after(base), checks_per_change);
    story.plan(crashes);
    (0..3).for_each(|host| story.world.start(host));
    story.run_until(|world| world.are_final(&[0, 1, 2]));
    let outcome = story.outcome();
    story.ends(&[0, 1, 2]);
    outcome
}

#[test]
fn a_crash_in_any_transaction_of_an_upgrade_is_survived() {
    for loses_pushes in [false, true] {
        let mut base = before_the_upgrade();
        base.loses_pushes = loses_pushes;
        survives_each_crash(|crashes| upgrade_with(&base, EACH_CHECK, crashes));
    }
}

#[test]
fn two_crashes_of_the_first_and_second_host_during_an_upgrade_are_survived() {
    let base = before_the_upgrade();
    survives_each_two(0, 1, |crashes| upgrade_with(&base, EACH_FOURTH_CHECK, crashes));
}

#[test]
fn two_crashes_of_the_first_and_third_host_during_an_upgrade_are_survived() {
    let base = before_the_upgrade();
    survives_each_two(0, 2, |crashes| upgrade_with(&base, EACH_FOURTH_CHECK, crashes));
}

#[test]
fn two_crashes_of_the_second_and_third_host_during_an_upgrade_are_survived() {
    let base = before_the_upgrade();
    survives_each_two(1, 2, |crashes| upgrade_with(&base, EACH_FOURTH_CHECK, crashes));
}

/// The steps of the upgrade in which a host can be interrupted. `EnterSynchronize` and `Finish` are
/// missing, because each of them is a single transaction. Other tests cover these two steps by
/// crashing a host in each of its transactions.
const STEPS: [UpgradeStep; 8] = [
    UpgradeStep::AskPeers,
    UpgradeStep::JoinGroup0,
    UpgradeStep::AwaitPeersInGroup0,
    UpgradeStep::PullSchema,
    UpgradeStep::AskMembers,
    UpgradeStep::AwaitMembers,
    UpgradeStep::SynchronizeSchema,
    UpgradeStep::EarlyFinish,
];

fn is_in(world: &World, host: usize, step: UpgradeStep) -> bool {
    world.hosts[host].node.as_ref().is_some_and(|node| node.upgrade.machine.step() == Some(step))
}

/// Runs until `host` is in `step`. Two steps occur only under special conditions, which this
/// function sets up.
fn run_until_step(story: &mut Story, host: usize, step: UpgradeStep) {
    let others: Vec<_> = (0..3).filter(|other| *other != host).collect();
    match step {
        // A host that has the same schema as all others skips `AskMembers`. Here, lost pushes make
        // the schemas differ.
        UpgradeStep::AskMembers => {
            story.world.loses_pushes = true;
            story.run_until(|world| is_in(world, host, UpgradeStep::AwaitPeersInGroup0));
            for other in &others {
                story.change_schema_at(*other);
            }
        }
        // Make the other hosts complete the upgrade first, because a host performs `EarlyFinish`
        // only if another host has already completed it. To hold this host back, make its upgrade
        // fail in `synchronize`. When the other hosts are done, crash this host so that it retries
        // the upgrade after its restart.
        UpgradeStep::EarlyFinish => {
            story.run_until(|world| world.are(&[host], UpgradeState::Synchronize));
            story.world.hosts[host]
                .node
                .as_mut()
                .unwrap()
                .upgrade_event(Event::Fatal("out of luck".into()));
            story.run_until(|world| world.are_final(&others));
            story.world.crash(host);
        }
        _ => {}
    }
    story.run_until(|world| is_in(world, host, step) || world.are_final(&[host]));
    assert!(is_in(&story.world, host, step), "host {host} has not come to {step:?}");
}

/// The power fails in one step of the upgrade, on one host or on all hosts. Data that was written
/// before the failure is on disk. After the restart, all hosts must complete the upgrade.
#[test]
fn a_power_failure_in_any_step_of_the_upgrade_is_survived() {
    let base = before_the_upgrade();
    for (step, host, everywhere) in STEPS
        .iter()
        .flat_map(|step| (0..3).flat_map(|host| [(*step, host, false), (*step, host, true)]))
    {
        let mut story = Story::new(World::after(&base), EACH_CHECK);
        (0..3).for_each(|host| story.world.start(host));
        run_until_step(&mut story, host, step);
        let victims = if everywhere { vec![0, 1, 2] } else { vec![host] };
        for victim in victims {
            story.world.crash(victim);
        }
        story.run_until(|world| world.are_final(&[0, 1, 2]));
        story.ends(&[0, 1, 2]);
    }
}
