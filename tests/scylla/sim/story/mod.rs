//! What a story supplies to the world, and the two checks that each story must pass.

mod advice;
mod history;
mod leader;
mod recovery;
mod topology;
mod upgrade;

use crate::sim::{server::Millis, world::World};
use group0_operator::testing::{
    crd::Group0UpgradeStatus,
    plan::act::Stored,
    reconcile::database::Observed,
    stored::journal::{Action, Failure},
};
use std::{collections::BTreeMap, fmt::Debug, ops::Range};

/// What happens to the servers, what a person does, and what the operator sees of it.
pub trait Story: Sized {
    /// An event that is planned for a certain time.
    type Happening;
    /// A moment at which an operator without its guards would do harm.
    type Trap: Ord + Debug;
    /// A guard of the operator. A test takes it out to prove that it is needed, usually by showing
    /// the operator false data that always passes it.
    type Missing: Copy + PartialEq + Debug;
    /// Time passes in steps of this length.
    const STEP: Millis;
    /// The chance in a million that a reconcile dooms the operator, and how much later it is killed.
    const KILLS: (u64, Range<u64>);

    /// Tells the story of one seed until it ends, or until harm is done. Also returns whether it
    /// has reached its goal.
    fn run(seed: u64, missing: Option<Self::Missing>) -> (World<Self>, bool);
    fn happen(world: &mut World<Self>, happening: Self::Happening);
    /// Follows each step of time. The operator continues after `left`.
    fn step(world: &mut World<Self>, left: Millis);
    /// Returns the object to the operator. A person may act first.
    fn read(world: &mut World<Self>) -> Stored;
    /// Lets the time of a write pass.
    fn write(_: &mut World<Self>, _: &Group0UpgradeStatus) {}
    fn observe(world: &mut World<Self>) -> Observed;
    /// Carries out an action on a node. Returns `None` for any other action.
    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>>;
    /// Forgets what only the killed operator knew.
    fn forget(&mut self) {}
}

/// Demands that each seed reaches its goal without harm, and that each of the story's `traps` is
/// armed often. Fewer than 100 seeds may miss a trap.
fn assert_harmless<S: Story>(traps: usize) {
    let number = |name, usual: u32| std::env::var(name).map_or(usual, |text| text.parse().unwrap());
    let (first, seeds) =
        (number("GROUP0_SCYLLA_FIRST_SEED", 0), number("GROUP0_SCYLLA_SEEDS", 300));
    let (mut armed, mut requests) = (BTreeMap::<S::Trap, u32>::new(), 0);
    for seed in first..first + seeds {
        let (world, has_ended) = S::run(seed.into(), None);
        assert!(world.cluster.harm.is_empty(), "seed {seed}: {:#?}", world.cluster.harm);
        let status = world.api.object.status.as_ref().map(|it| (&it.blocked_by, &it.message));
        assert!(has_ended, "seed {seed}, at {} ms: {status:?} {:?}", world.now, world.cluster);
        for (trap, count) in world.armed {
            *armed.entry(trap).or_default() += count;
        }
        requests += world.requests;
    }
    println!("{seeds} clusters, {requests} requests; traps armed: {armed:?}");
    let is_often = armed.len() == traps && armed.values().all(|count| *count >= seeds / 20);
    assert!(is_often || seeds < 100, "{armed:?}");
}

/// Demands that one of the seeds does harm without any one of these guards. A run that is only
/// stuck does not count.
fn assert_needed<S: Story>(guards: &[S::Missing], seeds: &(impl Iterator<Item = u64> + Clone)) {
    let is_harmless = |missing: &&S::Missing| {
        let harm =
            |seed| Some((seed, S::run(seed, Some(**missing)).0.cluster.harm.first()?.clone()));
        let found = seeds.clone().find_map(harm);
        println!("{missing:?}: {found:?}");
        found.is_none()
    };
    let harmless: Vec<_> = guards.iter().filter(is_harmless).collect();
    assert!(harmless.is_empty(), "no harm is done without these: {harmless:?}");
}
