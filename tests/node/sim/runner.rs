//! Runs many random seeds on all cores. For a seed that fails, searches for the smallest simulated
//! cluster in which it still fails.

use crate::{
    events::Events,
    kills, rare, replay, report, scenarios,
    setup::{Fault, Limits, Setup},
    world::{Outcome, Violation, World},
};
use std::{
    cell::Cell,
    env, panic,
    process::ExitCode,
    str::FromStr,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

/// The default number of random seeds. They take less than four minutes on two cores.
const SEEDS: u64 = 1000;
/// The maximum number of failing random seeds whose world is made smaller. That takes dozens of
/// runs for each.
const SHRUNK_MAX: usize = 6;
/// One random seed out of this number is run twice, to check that both runs have the same log.
const TWICE_EVERY: u64 = 50;

thread_local! {
    /// The message and the position of the last panic in this thread.
    static LAST_PANIC: Cell<String> = const { Cell::new(String::new()) };
}

/// The runs that the environment selects.
#[derive(Clone, Debug)]
pub struct Request {
    first: u64,
    seeds: u64,
    one: Option<u64>,
    prints: bool,
    limits: Limits,
    kill: Option<String>,
    scenario: Option<usize>,
}

fn variable<T: FromStr>(name: &str) -> Option<T> {
    let text = env::var(name).ok().filter(|text| !text.is_empty())?;
    let value = text.parse().ok();
    assert!(value.is_some(), "{name}={text} is no number");
    value
}

fn faults(variable: &str) -> Vec<Fault> {
    let fault = |name: &str| {
        let known = Fault::ALL.iter().copied().find(|fault| fault.name() == name);
        assert!(known.is_some(), "{variable}: there is no fault '{name}'");
        known
    };
    let names = env::var(variable).unwrap_or_default();
    names.split(',').filter(|name| !name.is_empty()).filter_map(fault).collect()
}

impl Request {
    /// Reads from the environment what to run. `SEEDS` and `FIRST_SEED` select many random seeds.
    /// `SEED`, `KILL` or `STORY` selects a single run, and `LOG=1` prints its log. `WITH` lists
    /// faults that must occur in every run. `WITHOUT`, `NODES` and `CHANGES` make the simulated
    /// clusters smaller.
    pub fn of_environment() -> Self {
        Self {
            first: variable("FIRST_SEED").unwrap_or(1),
            seeds: variable("SEEDS").unwrap_or(SEEDS),
            one: variable("SEED"),
            kill: variable("KILL"),
            scenario: variable("STORY"),
            prints: variable::<u8>("LOG").is_some_and(|log| log > 0),
            limits: Limits {
                with: faults("WITH"),
                without: faults("WITHOUT"),
                nodes: variable("NODES"),
                changes: variable("CHANGES"),
            },
        }
    }
}

/// The results of all random seeds together.
#[derive(Default)]
pub struct Total {
    /// The number of random seeds.
    pub seeds: u64,
    /// The random seeds with a violation.
    pub failed: Vec<(u64, Violation)>,
    /// The events that occurred.
    pub events: Events,
    /// The number of random seeds in which each event occurred.
    pub reached: Events,
    /// The virtual time of all runs.
    pub time: Duration,
    /// The number of transactions of all nodes.
    pub turns: u64,
    /// The number of times that a process handled something.
    pub steps: u64,
    /// The number of messages, requests and answers that arrived over the network.
    pub delivered: u64,
}

/// Performs the selected runs, and prints their results.
pub fn run(request: &Request) -> ExitCode {
    panic::set_hook(Box::new(|info| LAST_PANIC.set(info.to_string())));
    match (&request.kill, request.scenario, request.one) {
        (Some(kill), ..) => kills::run_one(kill, request.prints),
        (None, Some(scenario), _) => scenarios::run_one(scenario, request.prints),
        (None, None, Some(seed)) => run_one(seed, request),
        (None, None, None) => {
            let mut told = Events::default();
            let results = [
                replay::run(),
                scenarios::run(&mut told),
                rare::run(&mut told),
                kills::run(),
                run_many(request, told),
            ];
            if results.contains(&ExitCode::FAILURE) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
        }
    }
}

fn run_one(seed: u64, request: &Request) -> ExitCode {
    if request.prints {
        report::trace();
    }
    let outcome = outcome(seed, &request.limits, request.prints);
    report::one(seed, &outcome);
    if let Some(violation) = &outcome.violation {
        if !request.prints {
            report::failure(seed, violation, &outcome, &shrink(seed, &request.limits));
        }
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// `told` has the events of the stories.
fn run_many(request: &Request, mut told: Events) -> ExitCode {
    let begin = Instant::now();
    let total = Mutex::new(Total::default());
    on_all_cores(request.seeds, |number| take(request.first + number, request, &total));
    let total = total.into_inner().unwrap_or_else(PoisonError::into_inner);
    told.add(&total.events);
    let missing =
        if request.limits == Limits::default() { told.missing(total.seeds) } else { Vec::new() };
    report::many(&total, &missing, begin.elapsed());
    if total.failed.is_empty() && missing.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Calls `job` for each number below `count`, on all cores.
pub fn on_all_cores(count: u64, job: impl Fn(u64) + Sync) {
    let next = AtomicU64::new(0);
    let cores = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        for _ in 0..cores {
            scope.spawn(|| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if number >= count {
                        return;
                    }
                    job(number);
                }
            });
        }
    });
}

/// Runs a random seed and adds its result to the total. Some seeds are run twice.
fn take(seed: u64, request: &Request, total: &Mutex<Total>) {
    let mut run = outcome(seed, &request.limits, false);
    if seed.is_multiple_of(TWICE_EVERY) && run.violation.is_none() {
        let again = outcome(seed, &request.limits, false);
        if again.digest != run.digest {
            let detail = format!("digests {:016x} and {:016x}", run.digest, again.digest);
            run.violation =
                Some(Violation { what: "the same seed gives the same log".into(), detail });
        }
    }
    let may_shrink = total.lock().unwrap_or_else(PoisonError::into_inner).failed.len() < SHRUNK_MAX;
    let smallest = run.violation.as_ref().map(|violation| {
        if may_shrink {
            shrink(seed, &request.limits)
        } else {
            (request.limits.clone(), violation.clone())
        }
    });
    let mut total = total.lock().unwrap_or_else(PoisonError::into_inner);
    total.seeds += 1;
    total.events.add(&run.events);
    total.reached.add_once(&run.events);
    total.time += run.time;
    total.turns += run.turns;
    total.steps += run.steps;
    total.delivered += run.delivered;
    if let (Some(violation), Some(smallest)) = (run.violation.clone(), smallest) {
        report::failure(seed, &violation, &run, &smallest);
        total.failed.push((seed, violation));
    }
}

fn outcome(seed: u64, limits: &Limits, prints: bool) -> Outcome {
    outcome_of(|| World::new(Setup::draw(seed, limits), prints))
}

/// Runs a world. A panic counts as a violation.
pub fn outcome_of(make: impl FnOnce() -> World) -> Outcome {
    panic::catch_unwind(panic::AssertUnwindSafe(|| make().run())).unwrap_or_else(|_| Outcome {
        violation: Some(Violation { what: "panic".into(), detail: LAST_PANIC.take() }),
        digest: 0,
        last: Vec::new(),
        time: Duration::ZERO,
        events: Events::default(),
        turns: 0,
        steps: 0,
        delivered: 0,
        evictions: Vec::new(),
        restarts: Vec::new(),
        acts_before_plan: 0,
    })
}

/// Searches for the smallest simulated cluster with which this random seed still violates the same
/// invariant. The search removes faults, nodes and schema changes one at a time, as long as the
/// violation still occurs.
fn shrink(seed: u64, limits: &Limits) -> (Limits, Violation) {
    let Some(violation) = outcome(seed, limits, false).violation else {
        let detail = "it did not fail again".to_owned();
        return (limits.clone(), Violation { what: "not deterministic".into(), detail });
    };
    let (mut smallest, mut found) = (limits.clone(), violation);
    let mut keep = |candidate: Limits, smallest: &mut Limits| {
        let again = outcome(seed, &candidate, false).violation;
        if let Some(again) = again.filter(|again| again.what == found.what) {
            (*smallest, found) = (candidate, again);
        }
    };
    for fault in Setup::draw(seed, limits).faults().filter(|fault| !limits.with.contains(fault)) {
        let mut candidate = smallest.clone();
        candidate.without.push(fault);
        keep(candidate, &mut smallest);
    }
    for nodes in 3..Setup::draw(seed, &smallest).nodes {
        keep(Limits { nodes: Some(nodes), ..smallest.clone() }, &mut smallest);
    }
    for changes in [0, 2, 4, 8] {
        if changes < Setup::draw(seed, &smallest).changes {
            keep(Limits { changes: Some(changes), ..smallest.clone() }, &mut smallest);
        }
    }
    (smallest, found)
}
