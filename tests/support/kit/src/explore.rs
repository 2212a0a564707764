//! Runs the searches of the model checker stateright. Each is named after the test that runs it.

use stateright::{Checker, Expectation, HasDiscoveries, Model};
use std::{fmt::Debug, hash::Hash, thread, time::Instant};

/// A model that the functions of this module can search.
pub trait Explored:
    Model<
        State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
        Action: Clone + Debug + PartialEq,
    > + Send
    + Sync
    + 'static
{
    /// A search fails after this many visits of states. 0 means no limit.
    const VISITS_MAX: usize = 0;

    /// Returns a second search that fails with the path to a state from which the goal cannot be
    /// reached without further faults. `None` if the finished search has found no such state.
    fn for_the_stuck(&self) -> Option<Self> {
        None
    }
}

fn search<M: Explored>(model: M, until: HasDiscoveries) -> impl Checker<M> {
    let begin = Instant::now();
    let checker = model.checker().finish_when(until).target_state_count(M::VISITS_MAX);
    let checker = checker.spawn_bfs().join();
    let (test, states) = (thread::current(), checker.unique_state_count());
    println!("{}: {states} states, {:.1?}", test.name().unwrap_or_default(), begin.elapsed());
    checker
}

/// Checks every property. Prints the events that lead to a violation. Returns the second search.
pub fn keeps_its_properties<M: Explored>(model: M) -> Option<M> {
    let checker = search(model, HasDiscoveries::AnyFailures);
    for property in checker.model().properties() {
        if let (Expectation::Always, Some(path)) =
            (&property.expectation, checker.discovery(property.name))
        {
            let end = path.last_state().clone();
            let steps: Vec<_> = path.into_actions().iter().map(|it| format!("  {it:?}")).collect();
            panic!("violated: {}\n{}\n{end:#?}", property.name, steps.join("\n"));
        }
    }
    assert!(M::VISITS_MAX == 0 || checker.state_count() < M::VISITS_MAX, "the search has no end");
    checker.assert_properties();
    checker.model().for_the_stuck()
}

/// Checks that every property holds, and that the goal can be reached from every state.
pub fn holds(model: impl Explored) {
    keeps_its_properties(model).map(keeps_its_properties);
}

/// Checks that the search finds a violation of a property whose name begins with `property`.
pub fn violates(model: impl Explored, property: &str) {
    let names = model.properties().into_iter().map(|it| it.name);
    let wanted = names.filter(|name| name.starts_with(property)).collect();
    let mut found = search(model, HasDiscoveries::AnyOf(wanted)).discoveries().into_iter();
    let path = found.find(|(name, _)| name.starts_with(property));
    let (_, path) = path.unwrap_or_else(|| panic!("'{property}' should not hold"));
    println!("{property}: {:?}", path.into_actions());
}
