//! Stories that reach the events which a range of random seeds may miss. With them, every range
//! can pass the check for [`crate::events`].

use crate::{
    events::{self, Events},
    runner,
    setup::{Fault, Limits, Setup},
    world::World,
};
use group0_core::store::Point;
use std::{
    process::ExitCode,
    sync::{Mutex, PoisonError},
    time::Duration,
};

/// Events that fewer than 15 of 1,000 random seeds reach, each with the faults that make it likely.
const SOUGHT: [(&str, &[Fault]); 3] = [
    ("survivors at different log positions", &[Fault::Disaster, Fault::Sites]),
    ("eviction held back by the budget", &[Fault::Stale, Fault::DeletePod, Fault::Crash]),
    ("point of no return recorded again", &[Fault::Recreate, Fault::OperatorCrash, Fault::Aimed]),
];
/// The most worlds with these faults that are tried for one event.
const TRIES: u64 = 150;

/// An event, and the worlds that are run until one reaches it.
type Story = (String, Vec<Setup>);

fn stories() -> Vec<Story> {
    let sought = SOUGHT.iter().map(|(event, faults)| {
        let limits = Limits { with: faults.to_vec(), nodes: Some(4), ..Limits::default() };
        ((*event).to_owned(), (1..=TRIES).map(|seed| Setup::draw(seed, &limits)).collect())
    });
    // A node leaves only in runs without an operator. The tests of the core crash it at that point.
    let points = Point::ALL.iter().filter(|point| **point != Point::Left);
    let crashes = points.flat_map(|point| [(*point, false), (*point, true)]).map(|crash| {
        let mut worlds =
            vec![Setup::quiet(1, 1, &[], None), Setup::with_loss(1, 4, vec![0, 2], false)];
        for world in &mut worlds {
            world.crash_at = Some(crash);
        }
        (events::crash_at(crash.0, crash.1), worlds)
    });
    let second_loss = |seconds| {
        let mut world = Setup::with_loss(1, 5, vec![0, 2, 4], false);
        if let Some(loss) = &mut world.planned_loss {
            loss.another = Some((Duration::from_secs(seconds), 1));
        }
        world
    };
    let losses = [
        ("another loss during a recovery".into(), (5..40).map(second_loss).collect()),
        ("stall NodeLost".into(), vec![Setup::with_loss(1, 3, vec![1], true)]),
    ];
    sought.chain(losses).chain(crashes).collect()
}

/// Runs the stories whose event `told` lacks, and adds their events to it.
pub fn run(told: &mut Events) -> ExitCode {
    let stories: Vec<_> = stories().into_iter().filter(|(event, _)| told.of(event) == 0).collect();
    let total = Mutex::new((told, 0));
    runner::on_all_cores(stories.len() as u64, |number| {
        let (event, worlds) = &stories[usize::try_from(number).unwrap()];
        let result = reach(event, worlds);
        let mut total = total.lock().unwrap_or_else(PoisonError::into_inner);
        match result {
            Ok(events) => total.0.add(&events),
            Err(why) => {
                total.1 += 1;
                println!("story of '{event}': {why}");
            }
        }
    });
    let (_, failed) = total.into_inner().unwrap_or_else(PoisonError::into_inner);
    println!("stories of rare events: {}, of which {failed} fail", stories.len());
    if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn reach(event: &str, worlds: &[Setup]) -> Result<Events, String> {
    for setup in worlds {
        let outcome = runner::outcome_of(|| World::new(setup.clone(), false));
        if let Some(violation) = outcome.violation {
            let (what, detail, seed) = (violation.what, violation.detail, setup.seed);
            return Err(format!("seed {seed} ({setup}) violates '{what}': {detail}"));
        }
        if outcome.events.of(event) > 0 {
            return Ok(outcome.events);
        }
    }
    Err(format!("none of {} worlds reaches it", worlds.len()))
}
