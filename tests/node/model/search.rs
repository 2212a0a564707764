//! Connects the model with the model checker stateright.

use crate::model::{
    person, properties,
    transitions::{self, Transition},
    world::{Rule, Setup, World},
};
use group0_testkit::{
    explore::{self, Explored},
    reach::Reach,
};
use stateright::{Model, Property};

/// Checks that every property holds, and that the goal can be reached from every state.
pub fn holds(setup: Setup) {
    explore::holds(Search::new(setup));
}

/// Checks that this property is violated without the rule.
pub fn finds_violation(setup: Setup, rule: Rule, property: &str) {
    explore::violates(Search::new(Setup { off: Some(rule), ..setup }), property);
}

/// The search over one setup.
pub struct Search {
    /// The explored cluster.
    pub setup: Setup,
    reach: Reach,
}

impl Search {
    /// A search that has not started yet.
    pub fn new(setup: Setup) -> Self {
        Self { setup, reach: Reach::default() }
    }

    /// Whether the first search found that the goal cannot be reached from this state.
    pub fn is_stuck(&self, world: &World) -> bool {
        self.reach.is_stuck(world)
    }

    fn is_goal(&self, world: &World) -> bool {
        if self.setup.until_joined {
            transitions::everyone_joined(&self.setup, world)
        } else {
            properties::is_goal(&self.setup, world)
        }
    }
}

impl Explored for Search {
    fn for_the_stuck(&self) -> Option<Self> {
        Some(Self { reach: self.reach.for_the_stuck()?, ..Self::new(self.setup.clone()) })
    }
}

impl Model for Search {
    type State = World;
    type Action = Transition;

    fn init_states(&self) -> Vec<World> {
        vec![transitions::initial(&self.setup)]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Transition>) {
        actions.extend(transitions::possible(&self.setup, world));
    }

    fn next_state(&self, world: &World, action: Transition) -> Option<World> {
        let next = transitions::after(&self.setup, world, action);
        if !matches!(
            action,
            Transition::Crash(_)
                | Transition::Timeout(..)
                | Transition::Person(person::Transition::Enter(_))
        ) {
            self.reach.follows(world, &next, |world| self.is_goal(world));
        }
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
