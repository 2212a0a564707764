//! The operator recovers a cluster of 2026.1 with `recovery_leader`, and replaces its lost nodes.
//! Meanwhile survivors lag, crash and are lost, lost nodes return, and the operator is killed.

mod answers;
mod brakes;
mod consent;
mod jumps;
mod loads;
mod minority;
mod refills;
mod reverts;
mod silence;
mod tasks;

use super::{Story, assert_harmless, assert_needed};
use crate::sim::{
    kubernetes::pod_name,
    observations::image,
    server::{
        Cluster, FORMER, Family, Host, Millis, SECOND,
        leader::{KEY, TABLETS},
        machine::inspection,
    },
    world::World,
};
use group0_operator::testing::{
    crd::DueKind,
    observation::{HostId, Part, PodState},
    plan::act::Stored,
    reconcile::{act::Platform as _, database::Observed, operator::Reconciled},
    scylla::instance::{Fence, Instance, Seeding, Traces},
    stored::journal::{Action, Advance, Failure, MaintenanceTask},
};
use group0_testkit::{dice::Dice, observed::known};
use std::ops::Range;
use uuid::Uuid;

/// A recovery must end within this time.
const PATIENCE: Millis = 3_000 * SECOND;
/// The longest pause between two reconciles, while nothing changes.
const PAUSE_MAX: Millis = 32 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// A replacement rebuilds its tablets, and looks like any other node.
    Rebuild,
    /// The first survivor has fewer entries than another.
    Lagging,
    /// A survivor still applies entries.
    NotAtRest,
    /// A tablet has no living replica.
    LostTablet,
    /// A lost node is alive.
    Returned,
    /// The key is out of the file, but still in a process.
    KeyInProcess,
    /// The leader has no group id, and other survivors wait.
    LeaderFirst,
    /// A survivor is lost after the recovery has begun.
    LostLate,
    /// A delete of the group id arrives after the node has restarted.
    LateDelete,
    /// A node crashes without a group id.
    CrashWithoutId,
    /// A node is replaced while another is lost.
    OtherLost,
    /// The operator is killed while a request is under way.
    Killed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// A replacement seems complete as soon as it has begun.
    Rebuild,
    /// All survivors seem equally far.
    Leader,
    /// All logs seem at rest.
    Rest,
    /// Every tablet seems to have a living replica.
    Loss,
    /// A lost node never seems alive.
    SignOfLife,
    /// No process in the new group seems to have the key.
    Key,
    /// Every container seems to have the key as soon as the ConfigMap has it.
    KeyInFile,
    /// The leader seems to have restarted as soon as it has forgotten its group.
    LeaderFirst,
    /// The delete of the group id has no condition.
    Condition,
    /// The lost hosts seem excluded.
    Exclusion,
}

#[derive(Clone, Debug)]
pub enum Happening {
    Crash(usize),
    /// A survivor is lost during the recovery, unless one has joined the leader. A person declares that.
    Lose(usize),
    Return(usize),
    SwitchOff(usize),
    /// A statement arrives whose sender has given up.
    Deliver(usize, String),
}

pub struct Leader {
    /// The replicas of each tablet before the loss.
    tablets: Vec<Vec<Uuid>>,
    /// Whether a person approves each plan.
    approves: bool,
    /// Whether a firewall keeps the observer from the nodes that are declared lost.
    is_cut_off: bool,
    /// Whether scylla-operator manages the pods.
    is_managed: bool,
    job_pods: Vec<String>,
    /// The pod that somebody has deleted.
    deleted: Option<usize>,
    /// The pod that is being deleted, and whose node still answers.
    ending: Option<usize>,
    /// The last error in the log of that pod, whose node is then silent.
    logged: Option<String>,
    /// The node that shuts down, and returns only some of its tables.
    closing: Option<usize>,
    /// The node whose answers come too late for the operator.
    slow: Option<usize>,
    /// The pod that the template names as a seed.
    seed: Option<usize>,
    /// The fence that each lost pod still needs.
    fence: Option<Fence>,
    /// Why a dry run of a write fails.
    refused_write: Option<String>,
    /// Whether the survivors have stored former addresses of their peers.
    has_stale_peers: bool,
    /// Whether the answers lack their details, as the first ones to a new operator do.
    is_first_poll: bool,
    /// The release of the template, if the story is about that.
    template: Option<Family>,
    /// The value of `ignore_dead_nodes_for_replace` in the shared file.
    ignored: Option<String>,
    /// The host that is alone in a second data centre.
    remote: Option<Uuid>,
    /// The progress that was shown during each repair of a new node.
    refills: Vec<Option<Advance>>,
    /// Whether nobody has loaded the snapshot yet.
    awaits_load: bool,
    /// All that the operator has begun.
    actions: Vec<Action>,
    /// A host with pending audit writes, and the start of the process that has them.
    audit_writes: Option<(Uuid, Millis)>,
}

fn new_world(seed: u64, missing: Option<Missing>) -> World<Leader> {
    let mut dice = Dice::of(seed, 2);
    let (count, survive) = dice.pick(&[(3, 1), (4, 2), (4, 2), (5, 2), (6, 3)]);
    let mut cluster = Cluster::new(count, Family::V2026_1, true);
    for Host { log, .. } in &mut cluster.hosts {
        log.committed = dice.pick(&[68, 75, 75]);
        log.applied = log.committed - dice.pick(&[0, 4, 30]);
        log.pace = dice.pick(&[1, 5]) * SECOND;
    }
    let (copies, ids) = (dice.pick(&[1, 2, 3]), cluster.hosts.iter().map(|it| it.id).cycle());
    let tablet = |_| ids.clone().skip(dice.index(count)).take(copies).collect();
    cluster.tablets = (0..TABLETS).map(tablet).collect();
    let mut world = World::new(
        Leader {
            tablets: cluster.tablets.clone(),
            approves: true,
            is_cut_off: false,
            job_pods: Vec::new(),
            deleted: None,
            ending: None,
            logged: None,
            closing: None,
            slow: None,
            seed: None,
            fence: None,
            refused_write: None,
            has_stale_peers: false,
            is_first_poll: false,
            template: None,
            ignored: None,
            remote: None,
            refills: Vec::new(),
            awaits_load: false,
            actions: Vec::new(),
            audit_writes: None,
            is_managed: seed % 3 == 2,
        },
        cluster,
        dice,
        missing,
    );
    world.api.is_ordered = world.story.is_managed;
    let (dead, survivors) = world.lose_all_but(survive);
    world.declare();
    for _ in 0..world.dice.within(0..4) {
        let (at, later) = (world.up_to(&[60, 200]), world.up_to(&[100]));
        let (survivor, lost) = (world.dice.pick(&survivors), world.dice.pick(&dead));
        let is_crash = world.dice.coin();
        world.schedule(if is_crash {
            vec![(at, Happening::Crash(survivor))]
        } else {
            vec![(at, Happening::Return(lost)), (at + later, Happening::SwitchOff(lost))]
        });
    }
    if survive > 1 && world.dice.coin() {
        let survivor = world.dice.pick(&survivors);
        world.schedule([(0, Happening::Lose(survivor))]);
    }
    world
}

impl Story for Leader {
    type Happening = Happening;
    type Trap = Trap;
    type Missing = Missing;
    const STEP: Millis = SECOND;
    const KILLS: (u64, Range<u64>) = (30_000, 1..2);

    fn run(seed: u64, missing: Option<Missing>) -> (World<Self>, bool) {
        let mut world = new_world(seed, missing);
        world.follow_recovery(|cluster| !cluster.harm.is_empty());
        let Cluster { settings, founded, tablets, .. } = &world.cluster;
        let is_member = |(_, it): (usize, &Host)| {
            it.is_normal(world.now)
                && founded.is_some_and(|group| it.group() == Some(group.id))
                && it.key.or(it.key_in_file).is_none()
                && it.log.is_deleted
        };
        let is_whole = world.cluster.members().all(is_member)
            && tablets.iter().flatten().all(|it| !world.lost.contains(it));
        let has_ended = is_whole && world.has_ended() && settings.is_empty();
        // A trap counts once for each seed, however long it stays armed.
        world.armed.values_mut().for_each(|count| *count = 1);
        (world, has_ended)
    }

    fn happen(world: &mut World<Self>, happening: Happening) {
        let now = world.now;
        let group = |world: &World<Self>, of: usize| world.cluster.hosts[of].group();
        match happening {
            Happening::Crash(of) if !world.is_lost(of) => {
                world.arm([(Trap::CrashWithoutId, group(world, of).is_none())]);
                let takes = world.start_takes();
                if world.dice.coin() {
                    world.cluster.restart(of, false, takes, now);
                } else {
                    world.cluster.renew(of, false, takes, now);
                }
            }
            Happening::Lose(_) if world.api.recovery().is_none() => {
                let at = now + world.up_to(&[20]);
                world.schedule([(at, happening)]);
            }
            Happening::Lose(of) => {
                let leader = world.cluster.settings.get(KEY);
                if world.survivors().all(|it| it.group() == Some(FORMER) || Some(&it.id) == leader)
                {
                    world.arm([(Trap::LostLate, true)]);
                    world.lose(of, now);
                    world.declare();
                }
            }
            Happening::Return(of) if world.is_lost(of) => world.cluster.start(of, 0, now),
            Happening::SwitchOff(of) if world.is_lost(of) => {
                world.cluster.stop(of, false, now);
                world.declare();
            }
            Happening::Deliver(of, statement) if world.cluster.hosts[of].is_normal(now) => {
                let stored = group(world, of);
                world.arm([(Trap::LateDelete, stored.is_some_and(|it| it != FORMER))]);
                world.cluster.execute(of, &statement);
                if stored != Some(FORMER) && stored != group(world, of) {
                    world.cluster.harm.push(format!("node {of} has forgotten the new group"));
                }
            }
            _ => {}
        }
    }

    fn step(world: &mut World<Self>, _: Millis) {
        world.cluster.rebuild_takes = world.up_to(&[30, 300]);
    }

    /// A person approves each plan that the status shows, once the fence stands.
    fn read(world: &mut World<Self>) -> Stored {
        if world.story.approves && world.story.fence.is_none() {
            world.api.approve_recovery();
        }
        world.api.read()
    }

    fn observe(world: &mut World<Self>) -> Observed {
        world.arm_traps();
        let hosts = || world.cluster.hosts.iter().enumerate().filter(|(_, it)| it.has_pod);
        let pods = hosts().map(|(of, _)| {
            let refused = || Part::Unknown("connection refused".into());
            let mut pod = world.api.pod(of);
            if world.story.ending == Some(of) {
                pod.state = PodState::Ending;
            }
            (of, pod, world.shown(of).map_or_else(refused, known))
        });
        let instance = |(of, host): (usize, &Host)| {
            let pvcs = vec![tasks::pvc(of, host.id)];
            let mut inspection = inspection(&world.file());
            inspection.last_error =
                world.story.logged.clone().filter(|_| world.story.ending == Some(of));
            let own = host.machine.release.unwrap_or(world.cluster.family);
            let mut instance = Instance {
                pvcs,
                inspection: Some(inspection),
                traces: Traces {
                    noted: Some(HostId(host.id)),
                    addresses: vec![host.address().parse().unwrap()],
                },
                creation: (world.story.deleted == Some(of)).then(|| "kubectl create".to_owned()),
                fence: world.story.fence.clone().filter(|_| world.is_lost(of)),
                seeding: (world.story.seed == Some(of)).then_some(Seeding::InTemplate),
                is_managed: world.story.is_managed,
                ..Instance::default()
            };
            if let Some(next) = world.story.template {
                instance.image = image(own.version(), next.version());
            }
            (pod_name(of), instance)
        };
        let mut pods = world.api.inventory(pods, "v1");
        pods.instances = hosts().map(instance).collect();
        pods.job_pods.clone_from(&world.story.job_pods);
        pods.refused_write.clone_from(&world.story.refused_write);
        if let Part::Known { value: set, .. } = &mut pods.observed.sets[0] {
            set.on_delete |= world.story.template.is_some();
        }
        Observed::Scylla(pods)
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        world.story.actions.push(action.clone());
        if let Action::Maintain { task, .. } = action {
            world.story.has_stale_peers &= !matches!(task, MaintenanceTask::MovePeer { .. });
            return Some(Ok(()));
        }
        let Action::RecoverDatabase { node, task } = action else { return None };
        world.judge_task(task);
        let outcome = world.carry_out(node.ordinal as usize, task);
        world.pass(SECOND / 2);
        world.arm([(Trap::Killed, world.is_operator_killed())]);
        Some(outcome)
    }
}

impl World<Leader> {
    /// Reconciles until the recovery has ended, or until `stops` says so.
    fn follow_recovery(&mut self, stops: fn(&Cluster) -> bool) {
        let mut pause = SECOND;
        while self.now < PATIENCE && !stops(&self.cluster) && !self.has_ended() {
            pause = match self.reconcile() {
                Some(Reconciled::Planned(plan, _)) if plan.actions.is_empty() => {
                    (pause * 2).min(PAUSE_MAX)
                }
                _ => SECOND / 2,
            };
            if !stops(&self.cluster) && self.run_due_restart() {
                pause = SECOND;
            }
            self.pass(pause);
        }
    }

    /// A person restarts the container that the status names. Returns whether there was one.
    fn run_due_restart(&mut self) -> bool {
        let status = self.api.object.status.as_ref();
        let Some(due) = status.and_then(|it| it.recovery.as_ref()?.due.first().cloned()) else {
            return false;
        };
        if due.kind == DueKind::LoadSnapshot {
            return false;
        }
        let (of, takes) = (due.pod["db-".len()..].parse().unwrap(), self.start_takes());
        let has_key = self.cluster.settings.contains_key(KEY);
        assert_eq!(
            due.kind,
            if has_key { DueKind::RestartWithLeader } else { DueKind::RestartWithoutLeader }
        );
        self.pass(SECOND);
        if !self.is_lost(of) {
            self.api.started.insert(of, self.now());
            self.cluster.renew(of, true, takes, self.now);
        }
        true
    }

    fn has_ended(&self) -> bool {
        self.api.recovery().is_some_and(|it| it.ended_at.is_some())
    }

    /// Returns one of these times in seconds, or less.
    fn up_to(&mut self, longest: &[u64]) -> Millis {
        let longest = self.dice.pick(longest);
        self.dice.signed(1..longest + 1) * SECOND
    }

    fn start_takes(&mut self) -> Millis {
        self.up_to(&[8, 8, 60])
    }

    fn is_lost_alive(&self) -> bool {
        self.cluster.hosts.iter().any(|it| self.lost.contains(&it.id) && it.is_normal(self.now))
    }

    /// Returns the numbers of the tablets that had replicas only on the lost hosts.
    fn lost_tablets(&self) -> Vec<usize> {
        let tablets = self.story.tablets.iter().enumerate();
        let lost = tablets.filter(|(_, hosts)| hosts.iter().all(|it| self.lost.contains(it)));
        lost.map(|(number, _)| number).collect()
    }

    fn arm_traps(&mut self) {
        let (cluster, first) = (&self.cluster, self.survivors().next().unwrap());
        let any = |holds: &dyn Fn(&Host) -> bool| self.survivors().any(holds);
        let traps = [
            (Trap::Rebuild, any(&|it| it.replaces.is_some())),
            (
                Trap::Lagging,
                cluster.founded.is_none() && any(&|it| it.log.committed > first.log.committed),
            ),
            (Trap::NotAtRest, any(&|it| it.log.applied < it.log.committed)),
            (Trap::LostTablet, !self.lost_tablets().is_empty()),
            (Trap::Returned, self.api.recovery().is_some() && self.is_lost_alive()),
            (Trap::KeyInProcess, cluster.settings.is_empty() && any(&|it| it.key.is_some())),
            (
                Trap::LeaderFirst,
                cluster.founded.is_none()
                    && any(&|it| it.group().is_none())
                    && any(&|it| it.group().is_some()),
            ),
        ];
        self.arm(traps);
    }
}

#[test]
fn lost_majorities_become_whole_clusters_without_harm() {
    assert_harmless::<Leader>(12);
}

#[test]
fn on_2025_4_each_replacement_names_the_other_lost_hosts() {
    for seed in 0..8 {
        let mut world = new_world(seed, None);
        world.cluster.family = Family::V2025_4;
        world.follow_recovery(|cluster| !cluster.harm.is_empty());

        assert_eq!(world.cluster.harm, [""; 0], "seed {seed}");
        assert!(world.has_ended() && world.file().is_empty(), "seed {seed}");
    }
}

#[test]
fn after_a_raise_the_next_replacement_does_not_wait_for_the_first() {
    let worlds = (0..40).map(|seed| new_world(seed, None));
    let mut stalls = 0;

    for mut world in worlds.filter(|world| world.cluster.hosts.len() == 3) {
        let survivor = world.survivors().next().unwrap().id;
        for (number, replicas) in world.cluster.tablets.iter_mut().enumerate() {
            *replicas = vec![survivor, *world.lost.iter().nth(number % 2).unwrap()];
        }
        // In every other story, one tablet already has its third replica.
        if stalls % 2 == 1 {
            world.cluster.tablets[0] = world.cluster.hosts.iter().map(|host| host.id).collect();
        }
        world.story.tablets.clone_from(&world.cluster.tablets);
        world.cluster.lacks_replica = true;

        world.follow_recovery(|cluster| !cluster.harm.is_empty());
        assert_eq!(world.cluster.harm, [""; 0]);
        assert!(world.has_ended());
        stalls += 1;
    }
    assert!(stalls > 1);
}

#[test]
fn without_any_one_guard_harm_is_done() {
    use Missing::{Condition, Exclusion, Key, LeaderFirst, Loss, Rebuild, Rest, SignOfLife};
    assert_needed::<Leader>(&[Rebuild, Missing::Leader, Loss, SignOfLife], &(0..100));
    // A survivor seldom overtakes the leader just while that restarts.
    assert_needed::<Leader>(&[Rest], &(100..1_000));
    assert_needed::<Leader>(
        &[Key, Missing::KeyInFile, LeaderFirst, Condition, Exclusion],
        &(0..100),
    );
}

#[test]
fn a_split_schema_stops_the_recovery_and_is_explained() {
    let missing = Some(Missing::Leader);
    let splits =
        |seed: &u64| Leader::run(*seed, missing).0.cluster.harm.concat().contains("splits");
    let mut world = new_world((0..100).find(splits).unwrap(), missing);
    world.follow_recovery(|_| false);
    let message = &world.api.object.status.as_ref().unwrap().message;
    assert!(message.contains("differs from the leader's"), "{message}");
    assert!(world.cluster.removed.is_empty());
}

#[test]
fn lost_rows_stay_in_the_status_until_they_are_dismissed() {
    let mut world = (0..20)
        .map(|seed| Leader::run(seed, None).0)
        .find(|it| !it.lost_tablets().is_empty())
        .unwrap();
    for tables in [&["shop.rows"][..], &[]] {
        while world.reconcile().is_none() {}
        let status = world.api.object.status.as_ref().unwrap();
        assert_eq!(status.recovery.as_ref().unwrap().to_restore, tables);
        assert_eq!(
            status.conditions.iter().filter(|it| it.type_ == "RestoreNeeded").count(),
            tables.len()
        );
        assert_eq!(status.silent, [], "a replaced host is not offered as lost");
        world.api.edit().recovery.confirm_dead.clear();
    }
}
