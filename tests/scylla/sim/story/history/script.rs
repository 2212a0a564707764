//! The history of an ordinary team: how its cluster begins, and what then happens to it.

use group0_testkit::dice::Dice;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The founders of the cluster. They vote, and have all replicas.
pub const FOUNDERS: usize = 3;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct History {
    /// It also decides how long each start and each stop takes.
    pub seed: u64,
    pub start: Start,
    /// Each event follows the last one after so many seconds.
    pub events: Vec<(i64, Event)>,
    /// Keeps the claims and the places of the members from the operator, to show that it needs them.
    #[serde(skip)]
    pub hides_volumes: bool,
    /// The requests of the first replacement are lost, and the operator stands still for a minute.
    #[serde(skip)]
    pub loses_replacement: bool,
}

/// The default is the plainest cluster, towards which a failure shrinks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Start {
    pub is_ordered: bool,
    pub has_budget: bool,
    pub has_clients: bool,
    pub requires_clients: bool,
    /// Whether a container outlives its server, as that of the official image does.
    pub is_supervised: bool,
    pub patch_enables_feature: bool,
    /// Whether the team respects the admission policies for members. Otherwise it overrules each refusal.
    pub guards_members: bool,
    /// Whether `recovery.mode` is `Automatic`.
    pub is_automatic: bool,
    /// The flaw that all nodes have from the start.
    pub flaw: Option<Flaw>,
    /// The node that is down from the start, for lack of memory.
    pub starved: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Flaw {
    FailingWrites,
    CrashingSidecar,
    AbsentImage,
    CrashingServer,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change {
    Setting,
    Label,
    Patch,
    Series,
    Harm(Flaw),
    /// Removes every flaw, and gives a starved node more memory. It is no revert.
    Fix,
}

/// A number is the ordinal of a node. `machines` says what each event means without Kubernetes.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    Commit(Change),
    Revert,
    /// A fourth node joins.
    ScaleUp,
    /// That node is decommissioned, and its pod is removed.
    ScaleDown,
    /// That node joins in a StatefulSet of its own, which the object does not list.
    AddRack,
    /// That node is decommissioned, and its pod stays.
    Decommission,
    /// The first StatefulSet loses so many pods, and nobody has decommissioned their nodes.
    Shrink(usize),
    /// Its disk is destroyed, and its pod gets an empty one.
    LoseVolume(usize),
    /// Its claim is deleted, and lasts as long as its pod.
    DeleteClaim(usize),
    Drain(usize),
    Delete(usize),
    /// Its pod fails a probe until the faults end.
    Unready(usize),
    /// Its server crashes once.
    Crash(usize),
    /// Its server crashes in each start, until it has more memory.
    Starve(usize),
    EndFaults,
    RecreateObject,
    RestartOperator,
    ClientsCome,
    ClientsGo,
    /// The person approves, if the run asks for that.
    Approve,
    /// The person makes the present run urgent.
    Hurry,
}

impl History {
    pub fn draw(seed: u64) -> Self {
        let dice = &mut Dice::of(seed, 90);

        let mut start = Start {
            is_ordered: dice.coin(),
            has_budget: dice.coin(),
            has_clients: dice.chance(700_000),
            requires_clients: dice.coin(),
            is_supervised: dice.coin(),
            patch_enables_feature: dice.chance(300_000),
            ..Start::default()
        };
        match dice.index(10) {
            0 => start.flaw = Some(Flaw::FailingWrites),
            1 => start.flaw = Some(Flaw::CrashingSidecar),
            2 => start.starved = Some(dice.index(FOUNDERS)),
            _ => {}
        }

        // Most events meet the rollout of an earlier commit.
        let mut events = vec![(0, Event::Commit(draw_change(dice)))];
        for _ in 0..dice.within(1..7) {
            events.push((dice.pick(&[0, 5, 15, 30, 60, 60, 120, 400]), draw_event(dice)));
        }
        if dice.chance(300_000) {
            events.swap(0, 1);
            (events[0].0, events[1].0) = (0, events[0].0);
        }

        let mut history =
            Self { seed, start, events, hides_volumes: false, loses_replacement: false };
        history.add_member_events(&mut Dice::of(seed, 92));
        history.start.is_automatic = Dice::of(seed, 93).coin();
        history
    }

    /// In every second history, the members change at any moment.
    fn add_member_events(&mut self, dice: &mut Dice) {
        if dice.coin() {
            return;
        }

        self.start.guards_members = dice.coin();
        for _ in 0..dice.within(1..4) {
            let position = dice.index(self.events.len() + 1);
            let pause = dice.pick(&[0, 5, 15, 30, 60, 120]);
            let mut event = draw_member_event(dice);

            // Only a fourth node can leave.
            let joins = |(_, it): &(_, Event)| matches!(it, Event::ScaleUp | Event::AddRack);
            let leaves = matches!(event, Event::ScaleDown | Event::Decommission);
            if leaves && !self.events[..position].iter().any(joins) {
                event = Event::ScaleUp;
            }
            self.events.insert(position, (pause, event));
        }
    }

    pub fn has(&self, is_meant: impl Fn(Event) -> bool) -> bool {
        self.events.iter().any(|(_, event)| is_meant(*event))
    }

    /// Returns the shortest history that can be found, and that still fails.
    pub fn shrunk(mut self, fails: impl Fn(&Self) -> bool) -> Self {
        while let Some(simpler) = self.simpler().into_iter().find(&fails) {
            self = simpler;
        }
        self
    }

    /// Returns the histories that lack one event, one pause, or one trait of the start.
    fn simpler(&self) -> Vec<Self> {
        let mut candidates = Vec::new();
        let mut add = |simplify: &dyn Fn(&mut Self)| {
            let mut history = self.clone();
            simplify(&mut history);
            if history != *self {
                candidates.push(history);
            }
        };

        for index in (0..self.events.len()).rev() {
            add(&|history| {
                let (pause, _) = history.events.remove(index);
                if let Some((next_pause, _)) = history.events.get_mut(index) {
                    *next_pause += pause;
                }
            });
        }

        add(&|history| history.start.flaw = None);
        add(&|history| history.start.starved = None);
        add(&|history| history.start.is_ordered = false);
        add(&|history| history.start.has_budget = false);
        add(&|history| history.start.has_clients = false);
        add(&|history| history.start.requires_clients = false);
        add(&|history| history.start.is_supervised = false);
        add(&|history| history.start.patch_enables_feature = false);
        add(&|history| history.start.guards_members = false);
        add(&|history| history.start.is_automatic = false);

        for index in 0..self.events.len() {
            add(&|history| history.events[index].0 = 0);
        }

        candidates
    }
}

fn draw_change(dice: &mut Dice) -> Change {
    use Change::{Fix, Harm, Label, Patch, Series, Setting};

    dice.pick(&[
        Setting,
        Setting,
        Label,
        Patch,
        Series,
        Fix,
        Fix,
        Harm(Flaw::FailingWrites),
        Harm(Flaw::FailingWrites),
        Harm(Flaw::CrashingSidecar),
        Harm(Flaw::AbsentImage),
        Harm(Flaw::CrashingServer),
    ])
}

fn draw_event(dice: &mut Dice) -> Event {
    let node = dice.index(FOUNDERS);

    match dice.index(26) {
        0..5 => Event::Commit(draw_change(dice)),
        5..9 => Event::Revert,
        9 => Event::ScaleUp,
        10 => Event::ScaleDown,
        11 | 12 => Event::Drain(node),
        13 | 14 => Event::Delete(node),
        15 => Event::Unready(node),
        16 => Event::Crash(node),
        17 => Event::Starve(node),
        18 => Event::EndFaults,
        19 => Event::RecreateObject,
        20 => Event::RestartOperator,
        21 => Event::ClientsCome,
        22 => Event::ClientsGo,
        23 | 24 => Event::Approve,
        _ => Event::Hurry,
    }
}

fn draw_member_event(dice: &mut Dice) -> Event {
    let node = dice.index(FOUNDERS);

    match dice.index(12) {
        0 => Event::ScaleUp,
        1 | 2 => Event::AddRack,
        3 => Event::ScaleDown,
        4 | 5 => Event::Decommission,
        6 | 7 => Event::Shrink(dice.pick(&[1, 1, 2])),
        8 | 9 => Event::LoseVolume(node),
        _ => Event::DeleteClaim(node),
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = serde_json::json!(self.start);
        let mut traits = Vec::new();
        for (name, value) in start.as_object().unwrap() {
            if *value == true {
                traits.push(name.clone());
            } else if *value != false && !value.is_null() {
                traits.push(format!("{name} {value}"));
            }
        }
        writeln!(f, "seed {}, from [{}]", self.seed, traits.join(", "))?;

        let mut time = 0;
        for (pause, event) in &self.events {
            time += pause;
            writeln!(f, "{time:6} s  {event:?}")?;
        }

        Ok(())
    }
}
