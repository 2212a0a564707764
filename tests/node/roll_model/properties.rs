//! The properties of the model: the invariants, and the states that a search must reach.

use crate::roll_model::{
    search::Search,
    world::{Breach, World},
};
use stateright::Property;

/// The invariants.
pub fn always() -> Vec<Property<Search>> {
    vec![
        Property::always("operators never take down two pods at once", |_, world: &World| {
            world.broken != Some(Breach::TwoTaken)
        }),
        Property::always(
            "no node receives Proceed before the point of no return is stored",
            |_, world: &World| world.broken != Some(Breach::ProceedTooEarly),
        ),
        Property::always("no node receives Proceed in a cancelled run", |_, world: &World| {
            world.broken != Some(Breach::ProceedAfterCancel)
        }),
        Property::always("every harmful action is in the journal", |_, world: &World| {
            world.broken != Some(Breach::Unexplained)
        }),
        Property::always(
            "the upgrade can end from every state",
            |search: &Search, world: &World| search.ends_well(world),
        ),
    ]
}

/// States that can be reached. Each setup names those that its search must reach.
pub fn reachable() -> Vec<Property<Search>> {
    vec![
        Property::sometimes("complete", |_, world: &World| world.is_goal() && world.enabled),
        Property::sometimes("cancelled", |_, world: &World| world.is_goal() && !world.enabled),
        Property::sometimes("cancelled too late", |_, world: &World| {
            world.is_goal()
                && world.enabled
                && world.object.as_ref().is_some_and(|object| object.cancel)
        }),
        Property::sometimes("two operators act", |_, world: &World| {
            world.operators.iter().all(|process| process.leads && process.answers.len() > 3)
        }),
        Property::sometimes("an action of an earlier operator is pending", |_, world: &World| {
            let newest = world.pods.iter().map(|pod| u64::from(pod.now.epoch)).max();
            world.late.iter().any(|(_, epoch)| Some(*epoch) < newest)
        }),
    ]
}
