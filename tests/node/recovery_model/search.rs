//! Connects the model with the model checker stateright.

use crate::recovery_model::{
    operator::Operator,
    properties,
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
    /// The explored setup.
    pub setup: Setup,
    operator: Operator,
    reach: Reach,
}

impl Search {
    /// A search that has not started yet.
    pub fn new(setup: Setup) -> Self {
        Self { setup, operator: Operator::default(), reach: Reach::default() }
    }

    /// Whether the first search found that the goal cannot be reached from this state.
    pub fn is_stuck(&self, world: &World) -> bool {
        self.reach.is_stuck(world)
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
        vec![transitions::initial(&self.setup, &self.operator)]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Transition>) {
        actions.extend(transitions::possible(&self.setup, world));
    }

    fn next_state(&self, world: &World, action: Transition) -> Option<World> {
        let next = transitions::after(&self.setup, &self.operator, world, &action);
        if next == *world {
            return None;
        }
        if !transitions::is_fault(&self.setup, world, &action) {
            self.reach.follows(world, &next, |world| properties::is_goal(&self.setup, world));
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let must_reach = |property: &Property<Self>| self.setup.reaches.contains(&property.name);
        properties::always()
            .into_iter()
            .chain(properties::reachable().into_iter().filter(must_reach))
            .collect()
    }
}
