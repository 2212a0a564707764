//! One cluster goes from forced gossip through a roll and the move, loses its majority, is recovered, and gets
//! the next release. On [`machines`] the real commands do all that; in [`pods`] the operator does roll and move.
//!
//! Meanwhile servers crash and are started again, another writer reverts changes, requests are lost, late and
//! repeated, and the program is killed. [`cases`] has the orderly sweeps and single cases.

mod answers;
mod cases;
mod checkpoints;
mod interrupted;
mod jumps;
mod machines;
mod pods;
mod record;
mod released;
mod rollbacks;
mod rollouts;
mod routes;
mod schema;
mod stops;
mod takeovers;
mod trust;

use super::{Story, assert_harmless};
use crate::sim::{
    server::{
        Cluster, Family, Millis, SECOND,
        machine::{File, GOSSIP_KEY},
    },
    world::World,
};
use group0_operator::testing::{
    crd::Group0UpgradeStatus,
    plan::act::Stored,
    reconcile::database::Observed,
    stored::journal::{Action, Failure},
};
use group0_testkit::dice::Dice;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    ops::Range,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    Crash,
    Killed,
    RequestLost,
    RequestLate,
    StopTogether,
    NoReturn,
    Reverted,
    /// A survivor has ended without a group id and without `recovery_leader`.
    Stranded,
    Logins,
    Loss,
}

#[derive(Serialize, Deserialize)]
pub enum Happening {
    /// A request to stop arrives, with its precondition, and with the release that it installs.
    Arrive(usize, String, Option<Family>),
    /// Another writer restores this file.
    Restore(usize, File),
}

/// When another writer reverts a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Moment {
    AtOnce,
    /// After the next write to the database, and so after the checks for that.
    AfterWrite,
    /// After every check, while the node stops.
    InStop,
    Later,
}

const MOMENTS: [Moment; 4] = [Moment::AtOnce, Moment::AfterWrite, Moment::InStop, Moment::Later];

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Upgrade {
    is_in_pods: bool,
    /// `None` without `spec.rollout`.
    git: Option<rollouts::Git>,
    broadcasts_pod_ips: bool,
    /// The pod that somebody else has deleted, and that has not ended yet.
    ending: Option<usize>,
    is_parallel: bool,
    /// Whether requests get lost, and the program is killed at random.
    is_rough: bool,
    leader: usize,
    crashes: u64,
    /// The node that does not start after its first change.
    broken: Option<usize>,
    /// The percentage of requests that fail on a node with the change. `None` without clients.
    errors: Option<u64>,
    /// Whether the port of the metrics is closed on servers.
    #[serde(default)]
    lacks_metrics: bool,
    /// Whether the new release crashes after some seconds.
    is_unstable: bool,
    /// How many runs may still fail, because of something that has happened.
    excuses: u32,
    /// The changes of configuration so far, and those that are reverted, by their numbers.
    changes: usize,
    reverts: BTreeMap<usize, Moment>,
    restored_after_write: Vec<(usize, File)>,
    /// The stops whose node no reading has shown back yet, each with the start of its process.
    open: BTreeMap<usize, Millis>,
    /// The nodes that this command has stopped, in their order.
    stopped: Vec<usize>,
    snapshots: BTreeSet<usize>,
    deleted_snapshots: BTreeSet<usize>,
    has_saved_schema: bool,
    /// The nodes that have delivered their hints.
    without_hints: BTreeSet<usize>,
    /// Whether the install of `recover` leaves the former release, and whether reads at `QUORUM` fail.
    #[serde(skip)]
    ignores_installs: bool,
    #[serde(skip)]
    fails_reads: bool,
    loses_role: bool,
    loses_view: bool,
    has_compared_views: bool,
    #[serde(skip)]
    journal: Value,
    /// The record on the machines.
    record: Value,
    is_unlocked: bool,
    /// The writes that are left until the program sleeps, and what another person does meanwhile.
    #[serde(skip)]
    sleep: Option<(usize, takeovers::Colleague)>,
    actions: usize,
    /// The writes after which the program was killed, if it is killed after each.
    killed_after: Option<BTreeSet<String>>,
    /// The observations of this command. A loop in which no time passes must end, too.
    readings: u32,
    /// `None` outside of a recording.
    #[serde(skip)]
    checkpoints: Option<Vec<Value>>,
}

/// Returns a cluster on forced gossip in which nothing goes wrong.
fn calm_world(seed: u64, (count, racks): (usize, usize)) -> World<Upgrade> {
    let (mut dice, mut cluster) = (Dice::of(seed, 7), Cluster::new(count, Family::V2026_1, false));
    let (voters, by_racks) = (dice.pick(&[3, 5]), dice.coin());
    for (of, host) in cluster.hosts.iter_mut().enumerate() {
        (host.log.committed, host.log.applied) = (70, 70);
        let (machine, file) = (&mut host.machine, File::from([(GOSSIP_KEY.into(), "true".into())]));
        (machine.rack, machine.is_non_voter, machine.file, machine.loaded) =
            (of % racks, of >= voters, file.clone(), file);
    }
    let tablet = |_| {
        let (mut replicas, mut of) = (BTreeSet::new(), dice.index(count));
        while replicas.len() < 3 {
            of = if by_racks { (of + 1) % count } else { dice.index(count) };
            replicas.insert(cluster.hosts[of].id);
        }
        replicas.into_iter().collect()
    };
    cluster.tablets = (0..4).map(tablet).collect();
    (cluster.needs_login, cluster.auth_copies, cluster.lacks_schema_version) = (true, 1, true);
    World::new(Upgrade { leader: dice.index(3), ..Upgrade::default() }, cluster, dice, None)
}

impl Story for Upgrade {
    type Happening = Happening;
    type Trap = Trap;
    type Missing = Infallible;
    const STEP: Millis = SECOND;
    const KILLS: (u64, Range<u64>) = (20_000, 1..2);

    fn run(seed: u64, _: Option<Infallible>) -> (World<Self>, bool) {
        let layout = Dice::of(seed, 8).pick(&[(3, 1), (3, 3), (3, 3), (5, 1), (6, 2), (6, 3)]);
        let mut world = calm_world(seed, layout);
        let World { story, dice, cluster, .. } = &mut world;
        (story.is_rough, story.is_in_pods, story.is_parallel) =
            (true, seed % 5 == 4, dice.chance(700_000));
        (story.crashes, story.broken) =
            (dice.within(0..4), dice.chance(200_000).then(|| dice.index(layout.0)));
        let stages = if story.is_in_pods { 1 } else { 2 * layout.0 };
        story.reverts =
            (0..dice.index(3)).map(|_| (dice.index(stages), dice.pick(&MOMENTS))).collect();
        (cluster.needs_login, cluster.lacks_schema_version) = (dice.coin(), dice.coin());
        let (has_setting, has_loss) = (dice.chance(300_000), dice.chance(400_000));
        if story.is_in_pods {
            world.follow_pods();
        } else {
            world.journey(has_setting, has_loss);
        }
        world.armed.values_mut().for_each(|count| *count = 1);
        (world, true)
    }

    fn happen(world: &mut World<Self>, happening: Happening) {
        match happening {
            Happening::Arrive(of, precondition, installs) => {
                world.arrive(of, &precondition, installs);
            }
            Happening::Restore(of, file) => world.write_file(of, &file),
        }
    }

    fn step(world: &mut World<Self>, _: Millis) {
        for of in 0..world.cluster.hosts.len() {
            let host = &world.cluster.hosts[of];
            if world.story.is_unstable
                && host.machine.release == Some(Family::V2026_2)
                && host.is_normal(world.now - 20 * SECOND)
            {
                world.cycle(of, false);
            }
        }
        let of = world.dice.index(world.cluster.hosts.len());
        if world.story.crashes > 0
            && world.cluster.hosts[of].is_normal(world.now)
            && world.dice.chance(8_000)
        {
            world.story.crashes -= 1;
            world.story.excuses += 1;
            world.arm([(Trap::Crash, true)]);
            world.cycle(of, false);
        }
    }

    fn read(world: &mut World<Self>) -> Stored {
        world.api.read()
    }

    fn observe(world: &mut World<Self>) -> Observed {
        let observed = world.observe_pods();
        world.with_templates(observed)
    }

    fn write(world: &mut World<Self>, _: &Group0UpgradeStatus) {
        world.count_write();
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        world.act_in_rollout(action).or_else(|| world.act_on_pod(action))
    }
}

impl World<Upgrade> {
    /// All pods share one ConfigMap.
    fn write_file(&mut self, of: usize, file: &File) {
        let sharing = self
            .cluster
            .hosts
            .iter_mut()
            .enumerate()
            .filter(|it| it.0 == of || self.story.is_in_pods);
        sharing.for_each(|(_, it)| it.machine.file.clone_from(file));
    }

    /// Changes a key, and lets the other writer plan its revert.
    fn configure(&mut self, of: usize, key: &str, value: Option<&String>) {
        let former = self.cluster.hosts[of].machine.file.clone();
        let mut file = former.clone();
        file.remove(key);
        file.extend(value.map(|it| (key.to_owned(), it.clone())));
        if file == former {
            return;
        }
        self.write_file(of, &file);
        let moment = self.story.reverts.get(&self.story.changes).copied();
        self.story.changes += 1;
        self.arm([(Trap::Reverted, moment.is_some())]);
        match moment {
            Some(Moment::AtOnce) => self.write_file(of, &former),
            Some(Moment::AfterWrite) => self.story.restored_after_write.push((of, former)),
            Some(Moment::InStop) => self.cluster.hosts[of].machine.restored_in_stop = Some(former),
            Some(Moment::Later) => {
                self.schedule([(self.now + 30 * SECOND, Happening::Restore(of, former))]);
            }
            None => {}
        }
    }

    fn has_written(&mut self) {
        for (of, file) in std::mem::take(&mut self.story.restored_after_write) {
            self.write_file(of, &file);
        }
    }

    fn has_gossip_key(&self) -> bool {
        self.cluster.members().any(|(_, it)| {
            it.machine.file.contains_key(GOSSIP_KEY) || it.machine.loaded.contains_key(GOSSIP_KEY)
        })
    }

    fn move_topology(&mut self, of: usize) {
        let harm = self.cluster.request(of, self.now).err();
        self.judge(
            &"the move",
            &[
                (self.has_gossip_key(), "a node has the gossip key"),
                (harm.is_some(), harm.unwrap_or_default()),
            ],
        );
        self.has_written();
    }

    /// A person brings back the nodes that do not start.
    fn repair_machines(&mut self) {
        for of in 0..self.cluster.hosts.len() {
            let machine = &mut self.cluster.hosts[of].machine;
            if machine.error.is_some() {
                machine.is_broken = false;
                let mut file = machine.file.clone();
                file.remove(GOSSIP_KEY);
                self.write_file(of, &file);
                self.cycle(of, true);
            }
        }
        self.pass(90 * SECOND);
    }
}

#[test]
fn clusters_reach_the_next_release_without_harm() {
    assert_harmless::<Upgrade>(10);
}
