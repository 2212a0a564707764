//! Simulates ScyllaDB clusters, on which the real code of the operator works: one [`server`] and one
//! [`kubernetes`], in the stories [`topology`], [`recovery`] and [`leader`].
//!
//! Each random seed produces one cluster. `GROUP0_SCYLLA_SEEDS` sets the number of seeds. To show
//! that the operator's safety checks are really exercised, each run counts the traps: moments at
//! which the operator would have done harm without them.

#![allow(clippy::unwrap_used)]

mod kubernetes;
mod leader;
mod recovery;
mod server;
mod topology;

use std::{collections::BTreeMap, fmt::Debug};

/// The outcome of one random seed.
struct Run<Trap> {
    armed: BTreeMap<Trap, u32>,
    harm: Vec<String>,
    requests: u32,
}

/// Demands that no seed does harm, and that each of the story's `traps` is armed often.
fn assert_harmless<Trap: Ord + Debug>(run: impl Fn(u64) -> Run<Trap>, traps: usize) {
    let seeds: u32 = std::env::var("GROUP0_SCYLLA_SEEDS").map_or(300, |text| text.parse().unwrap());
    let (mut armed, mut requests) = (BTreeMap::<Trap, u32>::new(), 0);
    for seed in 0..seeds {
        let run = run(seed.into());
        assert!(run.harm.is_empty(), "seed {seed}: {:#?}", run.harm);
        for (trap, count) in run.armed {
            *armed.entry(trap).or_default() += count;
        }
        requests += run.requests;
    }
    println!("{seeds} clusters, {requests} requests; traps armed: {armed:?}");
    assert!(armed.len() == traps && armed.values().all(|count| *count >= seeds / 20), "{armed:?}");
}
