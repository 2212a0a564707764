//! Connects the model with the model checker stateright. A single state does not show whether the
//! upgrade can still end. For each state, the search therefore simulates how the upgrade continues
//! without further faults.

use crate::roll_model::{
    moves::{Move, Rules},
    operator::Operators,
    properties,
    world::{Rule, Setup, World},
};
use group0_testkit::explore::{self, Explored};
use stateright::{Model, Property};
use std::{
    collections::HashSet,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    sync::Mutex,
};

/// The maximum number of steps until an undisturbed run must have ended.
const MAX_STEPS: usize = 600;

/// Checks that every property holds, and that the goal can be reached from every state.
pub fn holds(setup: Setup) {
    explore::holds(Search::new(setup));
}

/// Checks that this property is violated without the rule.
pub fn finds_violation(setup: Setup, rule: Rule, property: &str) {
    explore::violates(Search::new(Setup { off: Some(rule), lean: true, ..setup }), property);
}

/// The search over one setup.
pub struct Search {
    /// The explored setup.
    pub setup: Setup,
    operators: Operators,
    /// States from which the run ends, by the hash of the state and of the operator whose turn it
    /// is.
    ends_well: Mutex<HashSet<u64>>,
}

impl Search {
    /// A search that has not started yet.
    pub fn new(setup: Setup) -> Self {
        let operators = Operators::new(setup.backup, setup.stale == 0);
        Self { setup, operators, ends_well: Mutex::default() }
    }

    fn rules(&self) -> Rules<'_> {
        Rules { setup: &self.setup, operators: &self.operators }
    }

    /// Whether the upgrade ends if no further fault happens after this state. The check assumes
    /// that every stopped pod comes back, and that all operators, even paused ones, run in turn. It
    /// also assumes that actions that got no answer never take effect.
    pub fn ends_well(&self, world: &World) -> bool {
        if world.broken.is_some() {
            return true;
        }
        let (mut world, mut turn, mut passed) = (world.clone(), 0, Vec::new());
        for _ in 0..MAX_STEPS {
            let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one((&world, turn));
            if world.is_goal() || self.ends_well.lock().unwrap().contains(&hash) {
                self.ends_well.lock().unwrap().extend(passed);
                return true;
            }
            passed.push(hash);
            world = self.undisturbed(&world, &mut turn);
        }
        false
    }

    /// The next event without faults: first those of nodes, then the step of the operator whose
    /// turn it is.
    fn undisturbed(&self, world: &World, turn: &mut usize) -> World {
        let rules = self.rules();
        if let Some(step) = rules.of_nodes(world).first() {
            return rules.after(world, step);
        }
        let number = *turn;
        *turn = (number + 1) % world.operators.len();
        rules
            .of_operator(world, number)
            .map_or_else(|| world.clone(), |step| rules.after(world, &step))
    }
}

impl Explored for Search {
    /// Beyond this, the model probably has infinitely many states. For example, two operators could
    /// replace each other forever, with a higher epoch each time.
    const VISITS_MAX: usize = 3_000_000;
}

impl Model for Search {
    type State = World;
    type Action = Move;

    fn init_states(&self) -> Vec<World> {
        let (mut world, mut turn) = (World::initial(&self.setup), 0);
        while self.setup.from_no_return && !self.rules().is_about_to_proceed(&world) {
            world = self.undisturbed(&world, &mut turn);
        }
        vec![world]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Move>) {
        actions.extend(self.rules().possible(world));
    }

    fn next_state(&self, world: &World, action: Move) -> Option<World> {
        let next = self.rules().after(world, &action);
        (next != *world).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let must_reach = |property: &Property<Self>| self.setup.reaches.contains(&property.name);
        properties::always()
            .into_iter()
            .chain(properties::reachable().into_iter().filter(must_reach))
            .collect()
    }
}
