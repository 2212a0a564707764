//! The operator recovers a cluster that has lost nodes, after a person has approved it. Meanwhile,
//! survivors crash and are slow to restart, and lost nodes return. Removing a host can take hours, and
//! the operator can be killed.

mod requests;
mod setup;

use super::{Story, assert_harmless, assert_needed};
use crate::sim::{
    server::{FORMER, Millis, Role, SECOND, Topology},
    world::World,
};
use group0_operator::testing::{
    crd::Group0UpgradeStatus,
    observation::Part,
    plan::act::Stored,
    reconcile::{database::Observed, operator::Reconciled},
    scylla::ScyllaNode,
    stored::journal::{Action, Failure},
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeMap, ops::Range};
use uuid::Uuid;

const MINUTE: Millis = 60 * SECOND;
const HOUR: Millis = 60 * MINUTE;
/// The pause between two answers of a node to the operator.
const POLL: Millis = 2 * SECOND;
/// The last event happens before this time.
const QUIET: Millis = 3_600 * SECOND;
/// After [`QUIET`], a recovery must end within this time. A recovery removes up to three hosts.
/// Each removal may take six hours, and starts over if the node that carries it out crashes.
const PATIENCE: Millis = 30 * 3_600 * SECOND;
/// A cluster with a majority is observed for this time.
const WATCH: Millis = 600 * SECOND;
/// The longest pause between two reconciles, while nothing changes.
const PAUSE_MAX: Millis = 300 * SECOND;

/// The statement by which a node that has left the recovery enters it again.
const REMEDY: &str = "UPDATE system.scylla_local SET value = 'recovery' WHERE key = \
                      'group0_upgrade_state' IF value = null";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// Hosts are declared lost, and a majority of voters is alive.
    Majority,
    /// A host that is declared lost is alive, and the recovery can still be undone.
    SignOfLife,
    /// A survivor does not answer during the recovery.
    SurvivorAway,
    /// Some survivors have forgotten the former group 0, and others have not.
    HalfForgotten,
    /// The removal of a host has taken more than a minute.
    LongRemoval,
    /// A survivor has been starting for more than ten minutes.
    LongStart,
    /// A survivor was lost, and another one has already left the recovery.
    LostLate,
    /// The restart of a pod would change its template.
    PendingTemplate,
    /// The operator was killed while a request was under way.
    Killed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// The hosts that are declared lost never seem to be alive.
    SignOfLife,
    /// The hosts that are declared lost seem to be the majority of the voters.
    Majority,
    /// A survivor that does not answer seems to be no member.
    Survivors,
    /// Every pod seems to have the present template.
    Template,
}

#[derive(Clone, Copy, Debug)]
pub enum Happening {
    /// A process is killed, and Kubernetes starts it again in the same pod.
    Crash(usize),
    /// A survivor is lost with its disk as soon as another survivor starts the discovery of a new
    /// group 0. A person declares the loss a minute later.
    Lose(usize),
    /// A lost node starts again. The flag says whether the other nodes can reach it.
    Return(usize, bool),
    /// A person switches a returned node off, and declares it lost again.
    SwitchOff(usize),
    /// Somebody changes the pod template, or undoes the change.
    Template(bool),
    /// A person declares the lost hosts.
    Declare,
}

#[derive(Default)]
pub struct Recovery {
    has_new_template: bool,
    repaired: Vec<Uuid>,
    /// The last answer of each node, and when it was given.
    answers: Vec<(Millis, Result<ScyllaNode, String>)>,
    /// Since when each lost node has been alive and reachable.
    alive_since: BTreeMap<usize, Millis>,
}

impl Story for Recovery {
    type Happening = Happening;
    type Trap = Trap;
    type Missing = Missing;
    const STEP: Millis = SECOND;
    const KILLS: (u64, Range<u64>) = (50_000, 0..600);

    fn run(seed: u64, missing: Option<Missing>) -> (World<Self>, bool) {
        let (mut world, mut pause) = (setup::world(seed, missing), SECOND);
        let end = if world.needs_recovery() { QUIET + PATIENCE } else { WATCH };
        while world.now < end && world.cluster.harm.is_empty() && !world.is_recovered() {
            match world.reconcile() {
                Some(Reconciled::Planned(plan, _)) if plan.actions.is_empty() => {
                    pause = (pause * 2).min(PAUSE_MAX);
                    let next = world.plan.first().map_or(PAUSE_MAX, |it| (it.0 - world.now).max(0));
                    world.pass(pause.min(world.until(plan.reconcile_at).max(next + SECOND)));
                }
                _ => {
                    pause = SECOND;
                    world.pass(SECOND);
                }
            }
        }
        let has_ended = !world.needs_recovery() || (world.is_recovered() && world.reports_end());
        (world, has_ended)
    }

    fn happen(world: &mut World<Self>, happening: Happening) {
        let now = world.now;
        match happening {
            Happening::Lose(of) => {
                let own = world.cluster.hosts[of].id;
                if world.survivors().any(|it| it.id != own && it.role == Role::Discovering) {
                    world.lose(of, now);
                    world.schedule([(now + MINUTE, Happening::Declare)]);
                } else if now < HOUR {
                    world.schedule([(now + SECOND, happening)]);
                }
            }
            Happening::Crash(of) if world.is_lost(of) => {}
            Happening::Crash(of) => world.start_again(of, false),
            Happening::Return(of, reachable) => {
                world.cluster.hosts[of].is_isolated = !reachable;
                world.cluster.start(of, 5 * SECOND, now);
                if reachable {
                    world.story.alive_since.entry(of).or_insert(now + 5 * SECOND);
                } else {
                    world.story.alive_since.remove(&of);
                }
            }
            Happening::SwitchOff(of) => {
                world.cluster.stop(of, false, now);
                world.story.alive_since.remove(&of);
                world.declare();
            }
            Happening::Template(is_new) => world.story.has_new_template = is_new,
            Happening::Declare => world.declare(),
        }
    }

    fn step(world: &mut World<Self>, left: Millis) {
        for of in 0..world.story.answers.len() {
            // Nobody reads the answers before the operator continues.
            if left < 2 * POLL && world.now - world.story.answers[of].0 >= POLL {
                world.story.answers[of] = (world.now, world.answer(of));
            }
        }
    }

    /// A person approves the plan that the status shows, or does what the status asks for.
    fn read(world: &mut World<Self>) -> Stored {
        let status = world.api.object.status.as_ref();
        let has_remedy = status.is_some_and(|it| it.message.contains("IF value = null"));
        for of in 0..world.cluster.hosts.len() {
            if has_remedy && !world.is_lost(of) && world.cluster.hosts[of].role == Role::Discovering
            {
                world.cluster.execute(of, REMEDY);
                world.api.delete_pod(of);
                world.cluster.restart(of, true, 10 * SECOND, world.now);
            }
        }
        // Another story replaces minorities.
        if !world.api.plans_for_minority() {
            world.api.approve_recovery();
        }
        world.api.read()
    }

    fn write(world: &mut World<Self>, _: &Group0UpgradeStatus) {
        let takes = world.dice.signed(5..50);
        world.pass(takes);
    }

    fn observe(world: &mut World<Self>) -> Observed {
        world.arm_traps();
        let is_shown = world.story.has_new_template && !world.lacks(Missing::Template);
        let pods = world.story.answers.iter().enumerate().map(|(of, (at, _))| {
            let age = SignedDuration::from_millis(world.now - at);
            let node =
                world.shown(of).map_or_else(Part::Unknown, |value| Part::Known { value, age });
            (of, world.api.pod(of), node)
        });
        Observed::Scylla(world.api.inventory(pods, if is_shown { "v2" } else { "v1" }))
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        if let Action::UpgradeTopology { node } = action {
            let harm = world.cluster.request(node.ordinal as usize, world.now).err();
            world.cluster.harm.extend(harm.map(Into::into));
            return Some(Ok(()));
        }
        let Action::RecoverDatabase { node, task } = action else { return None };
        Some(world.carry_out(node.ordinal as usize, task))
    }
}

impl World<Recovery> {
    /// Whether the lost nodes leave no majority.
    fn needs_recovery(&self) -> bool {
        self.survivors().count() * 2 <= self.cluster.hosts.len()
    }

    /// Whether every survivor is in the same new group 0.
    fn is_recovered(&self) -> bool {
        let first = self.survivors().next().unwrap().role;
        matches!(first, Role::Member(group) if group != FORMER)
            && self.survivors().all(|it| it.role == first)
    }

    /// Whether the status demands a recovery until it lists the work that is left for people.
    fn reports_end(&mut self) -> bool {
        self.plan.clear();
        for _ in 0..60 {
            let status = self.api.object.status.as_ref().unwrap();
            let is_required = status
                .conditions
                .iter()
                .any(|it| it.type_ == "RecoveryRequired" && it.status == "True");
            match status.recovery.as_ref().filter(|shown| shown.step == "Done") {
                Some(done) => {
                    return done.plan.concat().contains("repair")
                        && !is_required
                        && self.is_whole();
                }
                None if is_required => self.reconcile(),
                None => break,
            };
            self.pass(10 * SECOND);
        }
        false
    }

    /// Whether each survivor is repaired, and has the topology that it had.
    fn is_whole(&self) -> bool {
        let was_on_raft = matches!(self.cluster.topology, Topology::Done(_));
        self.survivors().all(|it| {
            self.story.repaired.contains(&it.id) && !(was_on_raft && it.has_forgotten_topology)
        })
    }

    fn answer(&self, of: usize) -> Result<ScyllaNode, String> {
        self.cluster.answer(of, self.now, false).unwrap()
    }

    /// Restarts a node, which can take long.
    fn start_again(&mut self, of: usize, announced: bool) {
        let longest = self.dice.pick(&[10, 10, 10, 60, 600, 2_400]);
        let takes = self.dice.signed(4..longest + 1) * SECOND;
        self.cluster.restart(of, announced, takes, self.now);
    }

    fn have_forgotten(&self) -> usize {
        self.survivors().filter(|host| host.group() != Some(FORMER)).count()
    }

    fn arm_traps(&mut self) {
        let is_declared = !self.api.object.spec.recovery.confirm_dead.is_empty();
        let is_active = self.api.recovery().is_some_and(|it| it.ended_at.is_none());
        let forgotten = self.have_forgotten();
        let survivors: Vec<_> = self.survivors().collect();
        let is_away = survivors.iter().any(|node| !node.is_normal(self.now));
        let is_slow = |at: Millis| at - self.now > 10 * MINUTE;
        let removal = self.cluster.removal;
        let has_left = survivors.iter().any(|node| node.role == Role::Discovering);
        let misses_a_lost_host = !self.lost.is_subset(&self.cluster.removed);
        let traps = [
            (Trap::Majority, is_declared && !self.needs_recovery()),
            (Trap::SignOfLife, is_active && forgotten == 0 && !self.story.alive_since.is_empty()),
            (Trap::SurvivorAway, is_active && is_away),
            (Trap::HalfForgotten, is_active && forgotten > 0 && forgotten < survivors.len()),
            (Trap::LongRemoval, removal.is_some_and(|it| it.until - self.now > MINUTE)),
            (
                Trap::LongStart,
                is_active && survivors.iter().any(|node| is_slow(node.process.normal_at)),
            ),
            (Trap::PendingTemplate, is_active && self.story.has_new_template),
            (Trap::LostLate, is_active && has_left && misses_a_lost_host),
        ];
        self.arm(traps);
    }

    /// Returns the answer of a node as the operator sees it. If a test has switched off a safety
    /// check, this function falsifies the answer so that the check passes.
    fn shown(&self, of: usize) -> Result<ScyllaNode, String> {
        let mut database = self.story.answers[of].1.clone()?;
        // Once a host is declared lost, each poll reads the details.
        database.details.get_or_insert_default().placement.get_or_insert_default();
        database.heartbeats = Some(self.cluster.heartbeat_pair(of, self.now));
        let facts = &mut database.facts;
        let is_lost = |id: Uuid| self.lost.contains(&id);
        match self.missing {
            Some(Missing::SignOfLife) if self.is_lost(of) => return Err("hidden".into()),
            Some(Missing::SignOfLife) => {
                let lost = |host: Option<Uuid>| host.is_some_and(is_lost);
                facts.members.iter_mut().for_each(|member| member.up &= !lost(member.host_id));
            }
            Some(Missing::Majority) => facts.voters.retain(|host| is_lost(*host)),
            Some(Missing::Survivors) => {
                let answers = |id: Uuid| {
                    let node = self.cluster.hosts.iter().position(|node| node.id == id);
                    node.is_some_and(|node| self.story.answers[node].1.is_ok())
                };
                let is_shown = |id: Uuid| is_lost(id) || answers(id);
                facts.members.retain(|member| member.host_id.is_some_and(is_shown));
                facts.voters.retain(|host| is_shown(*host));
            }
            Some(Missing::Template) | None => {}
        }
        Ok(database)
    }
}

#[test]
fn lost_majorities_are_recovered_without_harm() {
    assert_harmless::<Recovery>(9);
}

#[test]
fn without_any_one_guard_harm_is_done_within_200_seeds() {
    let guards = [Missing::SignOfLife, Missing::Majority, Missing::Survivors, Missing::Template];
    assert_needed::<Recovery>(&guards, &(0..200));
}
