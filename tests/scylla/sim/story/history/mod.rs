//! Draws the histories of ordinary teams, and plays each in [`pods`] and on [`machines`].
//!
//! A [`script`] has commits, reverts, faults and the acts of other people. After its last event, the
//! team makes [`git`] right, the faults end, and a person does only what we print. A history that
//! breaks one of the [`rules`] is shrunk, and printed with all that has happened in it.

mod git;
mod machines;
mod pods;
mod rules;
mod script;
mod servers;
mod tests;

use super::Story;
use crate::sim::{
    server::{Millis, SECOND},
    world::World,
};
use git::{Git, Release};
use group0_operator::testing::{
    cli::simulation::Webhook,
    crd::Group0UpgradeStatus,
    observation::NodeName,
    plan::act::Stored,
    reconcile::database::Observed,
    stored::journal::{Action, Failure},
};
use group0_testkit::dice::Dice;
use machines::{Machine, Terminal};
use pods::StatefulSet;
use rules::Violation;
use script::{Change, Event, FOUNDERS, Flaw, History};
use servers::Server;
use std::{collections::BTreeSet, convert::Infallible, ops::Range, time::Duration};

pub struct Team {
    history: History,
    is_in_pods: bool,
    git: Git,
    has_clients: bool,

    /// The founders, and the node that may join.
    servers: Vec<Server>,
    leader: usize,
    joins: usize,
    /// The oldest release that supports all enabled features.
    oldest_release: Release,

    set: StatefulSet,
    webhook: Webhook,
    /// When the object was created.
    object_since: Millis,
    /// The reason of the condition that the members call for, and since when they do.
    member_fault: (Option<&'static str>, Millis),
    /// The measurements that the next observation has.
    counted: Option<Duration>,
    inspected: BTreeSet<NodeName>,

    machines: Vec<Machine>,
    terminal: Terminal,

    /// Whether the operator or the command ends at one of its next writes.
    is_doomed: bool,
    /// Whether the person has accepted a risk, or has made a run urgent.
    has_overruled: bool,
    /// Whether the fourth node has left within seconds of its join, before the object had seen it.
    has_left_unseen: bool,
    have_all_failed_writes: bool,
    violation: Option<Violation>,
    /// Each line with its time in seconds.
    log: Vec<(Millis, String)>,
}

/// Plays a history to its end, or to the first rule that it breaks.
fn play(history: &History, is_in_pods: bool) -> World<Team> {
    let git = Git::new(history.start.flaw);
    let server = Server { revision: git.head.clone(), ..Server::default() };

    let team = Team {
        history: history.clone(),
        is_in_pods,
        has_clients: history.start.has_clients,
        servers: vec![server; FOUNDERS + 1],
        leader: 0,
        joins: 0,
        oldest_release: Release::First,
        set: StatefulSet::founded(&git.head),
        webhook: Webhook::default(),
        object_since: 0,
        member_fault: (None, 0),
        counted: None,
        inspected: BTreeSet::new(),
        machines: vec![Machine::with(&git.head); FOUNDERS + 1],
        terminal: Terminal::default(),
        is_doomed: false,
        has_overruled: false,
        has_left_unseen: false,
        have_all_failed_writes: false,
        violation: None,
        log: Vec::new(),
        git,
    };

    let mut world = World::new(team, servers::new_cluster(), Dice::of(history.seed, 91), None);
    if is_in_pods {
        world.play_in_pods();
    } else {
        world.play_on_machines();
    }
    world
}

impl World<Team> {
    fn note(&mut self, line: impl Into<String>) {
        let line = line.into();
        if self.story.log.last().is_none_or(|(_, last)| *last != line) {
            self.story.log.push((self.now / SECOND, line));
        }
    }

    /// The faults end a moment after the last event.
    fn schedule_events(&mut self) {
        let mut at = self.now;
        for (pause, event) in self.story.history.events.clone() {
            at += pause * SECOND;
            self.schedule([(at, event)]);
        }
        self.schedule([(at + 60 * SECOND, Event::EndFaults)]);
    }

    fn make_right(&mut self) {
        let head = &self.story.git.head;
        if !head.flaws.is_empty() || head.memory < self.needed_memory() {
            self.note("the team commits the cure");
            let memory = self.needed_memory();
            self.story.git.commit(Change::Fix, memory);
        }
    }
}

impl Story for Team {
    type Happening = Event;
    type Trap = Infallible;
    type Missing = Infallible;
    const STEP: Millis = SECOND;
    const KILLS: (u64, Range<u64>) = (0, 0..1);

    fn run(seed: u64, _: Option<Infallible>) -> (World<Self>, bool) {
        let world = play(&History::draw(seed), true);
        let has_held = world.story.violation.is_none();
        (world, has_held)
    }

    fn happen(world: &mut World<Self>, event: Event) {
        world.note(format!("{event:?}"));

        match event {
            Event::Commit(change) => {
                let memory = world.needed_memory();
                world.story.git.commit(change, memory);
            }
            Event::Revert => world.story.git.revert(),
            Event::ClientsCome => world.story.has_clients = true,
            Event::ClientsGo => world.story.has_clients = false,
            _ => {}
        }

        if world.story.is_in_pods {
            world.happen_in_pods(event);
        } else {
            world.happen_on_machines(event);
        }
    }

    fn step(world: &mut World<Self>, _: Millis) {
        if world.story.is_in_pods {
            world.step_in_pods();
        } else {
            world.run_services();
        }
        world.run_group0();

        let founders = &world.story.servers[..FOUNDERS];
        world.story.have_all_failed_writes |=
            founders.iter().all(|server| server.revision.has(Flaw::FailingWrites));
    }

    fn read(world: &mut World<Self>) -> Stored {
        world.api.read()
    }

    fn write(world: &mut World<Self>, _: &Group0UpgradeStatus) {
        if world.story.is_doomed && world.dice.coin() {
            world.story.is_doomed = false;
            world.kill_operator();
        }
    }

    fn observe(world: &mut World<Self>) -> Observed {
        world.observe_statefulset()
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        world.act_on_statefulset(action)
    }
}
