//! A plain StatefulSet of three pods loses two volumes. A person runs each command that the status prints, and
//! nothing else. That must never cost the last copy, found a second cluster, or go in a circle.

use super::Story;
use crate::sim::{
    kubernetes::pod_name,
    server::{Cluster, Family, Host, Millis, Process, Role, SECOND, Topology},
    world::World,
};
use group0_operator::testing::{
    observation::{HostId, Part, Pod},
    plan::act::Stored,
    reconcile::database::Observed,
    scylla::instance::{Fence, Inspection, Instance, Seeding},
    stored::{
        journal::{Action, DatabaseTask, Failure},
        names::Pvc,
    },
};
use group0_testkit::{dice::Dice, observed::known};
use std::{collections::BTreeSet, ops::Range};
use uuid::Uuid;

const PODS: usize = 3;
/// Each seed is one combination of survivor, seed pod, topology, policy of the pods, and owner of the deletions.
const CASES: u64 = 3 * 3 * 3 * 2 * 2;

#[derive(Default)]
struct Advice {
    /// The pod that the template names as its seed.
    seed: Option<usize>,
    /// The pod to which the Service of the seed leads.
    service: Option<usize>,
    /// The pods that were created before the template has changed.
    outdated: BTreeSet<usize>,
    fenced: BTreeSet<usize>,
    repaired: BTreeSet<usize>,
    obeyed: BTreeSet<String>,
}

impl Story for Advice {
    type Happening = ();
    type Trap = ();
    type Missing = ();
    const STEP: Millis = SECOND;
    const KILLS: (u64, Range<u64>) = (50_000, 0..2);

    fn run(seed: u64, _: Option<()>) -> (World<Self>, bool) {
        let mut rest = usize::try_from(seed).unwrap();
        let [survivor, pod, topology, order, deleter] = [3, 3, 3, 2, 2].map(|count| {
            let digit = rest % count;
            rest /= count;
            digit
        });
        let cluster = Cluster::new(
            PODS,
            if topology == 0 { Family::V5_4 } else { Family::V6 },
            topology == 2,
        );
        let story = Self { seed: Some(pod), ..Self::default() };
        let mut world = World::new(story, cluster, Dice::of(seed, 1), None);
        world.api.is_ordered = order == 0;
        world.cluster.has_raft_feature = (topology == 0).then_some(true);
        while world.reconcile().is_none() {}
        (0..PODS).filter(|it| *it != survivor).for_each(|it| world.lose(it, -60 * SECOND));
        world.declare();
        world.api.edit().recovery.delete_lost_claims = (deleter == 1).then_some(false);
        while world.now < 3_600 * SECOND
            && world.cluster.harm.is_empty()
            && world.api.recovery().is_none_or(|it| it.ended_at.is_none())
        {
            if world.reconcile().is_some() {
                world.follow_status();
            }
            world.pass(5 * SECOND);
        }
        let is_whole = world.survivors().count() == PODS
            && world.story.repaired.len() == PODS
            && !world.lacks_topology();
        (world, is_whole)
    }

    fn happen(_: &mut World<Self>, (): ()) {}

    fn step(_: &mut World<Self>, _: Millis) {}

    fn read(world: &mut World<Self>) -> Stored {
        world.api.read()
    }

    fn observe(world: &mut World<Self>) -> Observed {
        let (cluster, story) = (&world.cluster, &world.story);
        let pods = (0..PODS).map(|of| {
            let node = cluster.answer(of, world.now, false).unwrap().map_or_else(
                Part::Unknown,
                |mut node| {
                    node.details.get_or_insert_default().placement.get_or_insert_default();
                    node.heartbeats = Some(cluster.heartbeat_pair(of, world.now));
                    known(node)
                },
            );
            let template_hash = if story.outdated.contains(&of) { "v0" } else { "v1" }.into();
            (of, Pod { template_hash, ..world.api.pod(of) }, node)
        });
        let instance = |of: usize| Instance {
            pvcs: vec![world.pvc(of)],
            fence: (!story.fenced.contains(&of)).then_some(Fence::Policy),
            is_own_seed: story.seed == Some(of),
            seeding: (story.seed == Some(of)).then_some(Seeding::InTemplate),
            seed_argument: story.seed.map(|it| ("/args/1".to_owned(), format!("db-{it}.db"))),
            differs_only_in_seeds: true,
            inspection: Some(Inspection::default()),
            ..Instance::default()
        };
        let mut pods = world.api.inventory(pods, "v1");
        pods.instances = (0..PODS).map(|of| (pod_name(of), instance(of))).collect();
        Observed::Scylla(pods)
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        let (of, now) = (action.pod()?.ordinal as usize, world.now);
        let task = match action {
            Action::UpgradeTopology { .. } => {
                world.cluster.request(of, now).unwrap();
                return Some(Ok(()));
            }
            Action::RecoverDatabase { task, .. } => task,
            _ => return None,
        };
        match task {
            DatabaseTask::Write { write, .. } => {
                let facts = world.cluster.answer(of, now, false).unwrap().unwrap().facts;
                write.statements(&facts).iter().for_each(|it| world.cluster.execute(of, it));
            }
            DatabaseTask::RemoveHost { host, ignore } => {
                let ignore: Vec<_> = ignore.iter().map(|HostId(it)| *it).collect();
                world.cluster.remove(of, host.0, &ignore, SECOND, now).unwrap();
            }
            DatabaseTask::RestartPod { .. } => {
                world.recreate(of);
                world.cluster.restart(of, true, 10 * SECOND, now);
            }
            DatabaseTask::AddNode { pvcs } if *pvcs == [world.pvc(of)] => world.wipe(of),
            DatabaseTask::Repair { .. } => drop(world.story.repaired.insert(of)),
            _ => return None,
        }
        world.pass(1);
        Some(Ok(()))
    }
}

impl World<Advice> {
    fn pvc(&self, of: usize) -> Pvc {
        Pvc { name: format!("data-db-{of}"), uid: self.cluster.hosts[of].id.to_string() }
    }

    fn lacks_topology(&self) -> bool {
        matches!(self.cluster.topology, Topology::Done(at) if self.now - at < 60 * SECOND || self.survivors().any(|it| it.has_forgotten_topology))
    }

    fn follow_status(&mut self) {
        let status = self.api.object.status.clone().unwrap();
        assert_ne!(status.blocked_by, "AuditFailed", "{}", status.message);
        let recovery = status.recovery.unwrap_or_default();
        let refusals =
            recovery.blocked_by.iter().filter_map(|it| Some(&it[it.find("kubectl ")?..]));
        let ending = recovery
            .plan
            .iter()
            .map(|it| it.trim())
            .filter(|it| recovery.step == "Done" && it.starts_with("kubectl"));
        let commands: Vec<_> =
            refusals.chain(recovery.due.iter().map(|it| &*it.command)).chain(ending).collect();
        for command in &commands {
            self.obey(command);
        }
        if commands.is_empty() {
            self.api.approve_recovery();
        }
    }

    fn obey(&mut self, command: &str) {
        let is_repeated = !self.story.obeyed.insert(command.into());
        self.judge(&command, &[(is_repeated, "that goes in a circle")]);
        let named = |start: &str| (0..PODS).find(|of| command.contains(&format!("{start}db-{of}")));
        if command.starts_with("kubectl expose") {
            self.story.service = named("pod-name=");
        } else if command.contains(r#""value":"db-seed""#) && command.contains("OnDelete") {
            (self.story.seed, self.story.outdated) = (None, (0..PODS).collect());
        } else if command.contains("Parallel") && command.contains("--cascade=orphan") {
            let is_seed_lost = self.story.seed.is_some_and(|it| self.is_lost(it));
            self.judge(&command, &[(is_seed_lost, "an empty seed may start")]);
            self.api.is_ordered = false;
        } else if let Some(of) = named("lost-").filter(|it| self.is_lost(*it)) {
            self.story.fenced.insert(of);
        } else if let Some(of) = named("pvc/data-").filter(|it| named("pod/") == Some(*it)) {
            self.wipe(of);
        } else {
            self.judge(&command, &[(true, "it is of no use")]);
        }
    }

    fn recreate(&mut self, of: usize) {
        let stays_away =
            self.api.is_ordered && (0..of).any(|it| !self.cluster.hosts[it].is_normal(self.now));
        self.judge(&pod_name(of), &[(stays_away, "Kubernetes does not recreate it")]);
        self.api.delete_pod(of);
        self.story.outdated.remove(&of);
    }

    /// Deletes a pod with its PVC. Its new node joins within a minute.
    fn wipe(&mut self, of: usize) {
        let (now, seed) = (self.now, self.story.seed.or(self.story.service));
        let harm = [
            (!self.is_lost(of), "it may have the last copy"),
            (seed == Some(of), "it founds a second cluster"),
            (seed.is_none_or(|it| self.is_lost(it)), "its seed is lost"),
            (self.survivors().any(|it| !it.is_normal(now)), "another node joins"),
            (self.lacks_topology(), "the topology has not rested on Raft"),
        ];
        self.judge(&format!("wipe db-{of}"), &harm);
        self.recreate(of);
        self.story.repaired.clear();
        self.cluster.hosts[of] = Host {
            id: Uuid::from_u128(0xA100 + of as u128),
            process: Process { since: now, normal_at: now + 40 * SECOND },
            joined: None,
            role: Role::Discovering,
            ..Host::member(of)
        };
    }
}

#[test]
fn the_printed_commands_end_with_three_repaired_nodes_of_one_cluster() {
    for seed in 0..CASES {
        let (world, is_whole) = Advice::run(seed, None);
        let message = world.api.object.status.map(|it| it.message);
        assert!(
            world.cluster.harm.is_empty() && is_whole,
            "seed {seed}: {:?} {message:?}",
            world.cluster.harm
        );
    }
}
