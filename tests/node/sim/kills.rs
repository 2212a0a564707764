//! Checks that an upgrade survives the death of one process. Repeats a few scenarios without random
//! faults, and kills one process in each run:
//! * The operator, at a different action each time. If the scenario loses nodes, only the actions
//!   after the creation of the recovery plan are covered.
//! * A survivor, if the scenario loses nodes. It is killed while it stores a recovery step, a
//!   different step each time.
//!
//! Up to the kill, each run is identical to one without a kill. Afterwards the upgrade must still
//! complete. No pod may be evicted twice, and no node may be restarted in place more often than
//! without the kill.

use crate::{
    node::{NodeKill, recovery_write},
    operator::{ACT, OperatorKill},
    report, runner,
    setup::Setup,
    world::{Outcome, Violation, World},
};
use std::{
    fmt,
    process::ExitCode,
    str::FromStr,
    sync::{Mutex, PoisonError},
    time::Instant,
};

/// The random seed of all these worlds.
const SEED: u64 = 1;

/// A scenario that is repeated with different kills.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scenario {
    /// An upgrade by this number of operators, in which no node is lost.
    Quiet(usize),
    /// One of three nodes is lost with its disk in the middle of the upgrade.
    Middle,
    /// Two of four nodes are lost after the upgrade, and with them the majority of group 0.
    Quorum,
}

/// The process that is killed, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kill {
    Nobody,
    Operator(OperatorKill),
    Node(NodeKill),
}

/// A run of a scenario with one kill, or with none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Run(Scenario, Kill);

impl Scenario {
    const ALL: [Self; 4] = [Self::Quiet(1), Self::Quiet(2), Self::Middle, Self::Quorum];

    const fn name(self) -> &'static str {
        match self {
            Self::Quiet(1) => "1",
            Self::Quiet(_) => "2",
            Self::Middle => "middle",
            Self::Quorum => "quorum",
        }
    }

    fn setup(self, kill: Kill) -> Setup {
        let mut setup = match self {
            Self::Quiet(operators) => Setup::quiet(SEED, operators, &[], None),
            Self::Middle => Setup::with_loss(SEED, 3, vec![1], true),
            Self::Quorum => Setup::with_loss(SEED, 4, vec![0, 2], false),
        };
        match kill {
            Kill::Operator(kill) => setup.operator_kill = Some(kill),
            Kill::Node(kill) => setup.node_kill = Some(kill),
            Kill::Nobody => {}
        }
        setup
    }

    fn outcome(self, kill: Kill, prints: bool) -> Outcome {
        runner::outcome_of(|| World::new(self.setup(kill), prints))
    }

    /// Returns all runs of this scenario, given the outcome of the run without a kill:
    /// - one run in which no process is killed
    /// - two runs for each action of the operator. The operator is killed right after it sends the
    ///   request, or when the answer arrives. If nodes are lost, this covers only the actions after
    ///   the recovery plan has been stored.
    /// - two runs for each recovery step that a survivor stores. The survivor is killed before the
    ///   step is durable, or right afterwards.
    fn runs(self, outcome: &Outcome) -> Vec<Run> {
        let number = |count: u64| u32::try_from(count).unwrap_or(u32::MAX);
        let acts = number(outcome.acts_before_plan)..number(outcome.events.of(ACT));
        let operators = acts.flat_map(|number| {
            [false, true].map(|answered| Kill::Operator(OperatorKill { number, answered }))
        });
        let nodes = (0..self.setup(Kill::Nobody).nodes).flat_map(|node| {
            let writes = 0..number(outcome.events.of(&recovery_write(node)));
            writes.flat_map(move |number| {
                [false, true].map(|after| Kill::Node(NodeKill { node, number, after }))
            })
        });
        let kills = std::iter::once(Kill::Nobody).chain(operators).chain(nodes);
        kills.map(|kill| Run(self, kill)).collect()
    }

    /// Checks a run, and compares it with the run without a kill.
    fn judge(self, kill: Kill, outcome: &Outcome, undisturbed: &Outcome) -> Option<Violation> {
        let taken = |before: &[_], node| before.iter().any(|(_, former)| *former == node);
        let mut evictions = outcome.evictions.iter().enumerate();
        let twice = evictions.find(|(at, (_, node))| taken(&outcome.evictions[..*at], *node));
        let twice = twice.map(|(_, (at, node))| Violation {
            what: "no node is restarted twice".into(),
            detail: format!("n{} was evicted again after {:.3} s", node + 1, at.as_secs_f64()),
        });
        let restarts = |outcome: &Outcome, node| {
            outcome.restarts.iter().filter(|restarted| **restarted == node).count()
        };
        let more = outcome
            .restarts
            .iter()
            .find(|node| restarts(outcome, **node) > restarts(undisturbed, **node));
        let more = more.map(|node| Violation {
            what: "no node is restarted more often than without the kill".into(),
            detail: format!(
                "n{} was restarted in place {} times",
                node + 1,
                restarts(outcome, *node)
            ),
        });
        // After a kill, the next operator may solve the problem without a recovery.
        let must_recover = kill == Kill::Nobody && !matches!(self, Self::Quiet(_));
        let unrecovered = (must_recover && outcome.events.of("recovered by the operator") == 0)
            .then(|| Violation {
                what: "the operator recovers".into(),
                detail: "nothing was recovered, and the run is over".into(),
            });
        outcome.violation.clone().or(twice).or(more).or(unrecovered)
    }
}

/// The text that selects this run in `KILL`.
impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(scenario, kill) = self;
        let suffix = |done| if done { "a" } else { "" };
        match kill {
            Kill::Nobody => write!(f, "{}:-", scenario.name()),
            Kill::Operator(OperatorKill { number, answered }) => {
                write!(f, "{}:{number}{}", scenario.name(), suffix(*answered))
            }
            Kill::Node(NodeKill { node, number, after }) => {
                write!(f, "{}:n{}:{number}{}", scenario.name(), node + 1, suffix(*after))
            }
        }
    }
}

impl FromStr for Run {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (scenario, rest) = text.split_once(':').ok_or(())?;
        let scenario = Scenario::ALL.into_iter().find(|known| known.name() == scenario).ok_or(())?;
        if rest == "-" {
            return Ok(Self(scenario, Kill::Nobody));
        }
        let (node, last) =
            rest.split_once(':').map_or((None, rest), |(node, last)| (Some(node), last));
        let (number, done) =
            (last.trim_end_matches('a').parse().map_err(drop)?, last.ends_with('a'));
        let Some(node) = node else {
            return Ok(Self(scenario, Kill::Operator(OperatorKill { number, answered: done })));
        };
        let node: usize = node.trim_start_matches('n').parse().map_err(drop)?;
        let node = node.checked_sub(1).ok_or(())?;
        Ok(Self(scenario, Kill::Node(NodeKill { node, number, after: done })))
    }
}

/// Performs the run that `KILL` selects.
pub fn run_one(which: &str, prints: bool) -> ExitCode {
    let Ok(Run(scenario, kill)) = which.parse() else {
        println!(
            "KILL={which}: expected a world (1, 2, middle, quorum), a colon and the number of an \
             action. 1:12 kills the operator when its action 12 is sent, 1:12a when the answer \
             arrives. middle:n3:4 kills node n3 before its write 4 is durable, middle:n3:4a after \
             it. middle:- kills nobody."
        );
        return ExitCode::from(2);
    };
    if prints {
        report::trace();
    }
    let outcome = scenario.outcome(kill, prints);
    report::one(SEED, &outcome);
    match scenario.judge(kill, &outcome, &scenario.outcome(Kill::Nobody, false)) {
        Some(violation) => {
            println!("KILL={which} violates '{}': {}", violation.what, violation.detail);
            ExitCode::FAILURE
        }
        None => ExitCode::SUCCESS,
    }
}

/// Performs all runs.
pub fn run() -> ExitCode {
    let begin = Instant::now();
    let undisturbed =
        Scenario::ALL.map(|scenario| (scenario, scenario.outcome(Kill::Nobody, false)));
    let runs: Vec<_> =
        undisturbed.iter().flat_map(|(scenario, outcome)| scenario.runs(outcome)).collect();
    let failed = Mutex::new(Vec::new());
    runner::on_all_cores(runs.len() as u64, |number| {
        let run = runs[usize::try_from(number).unwrap_or_default()];
        let Run(scenario, kill) = run;
        let (_, undisturbed) =
            undisturbed.iter().find(|(other, _)| *other == scenario).expect("one of each");
        if let Some(violation) = scenario.judge(kill, &scenario.outcome(kill, false), undisturbed) {
            failed.lock().unwrap_or_else(PoisonError::into_inner).push((run, violation));
        }
    });
    let failed = failed.into_inner().unwrap_or_else(PoisonError::into_inner);
    for (run, violation) in &failed {
        println!(
            "killed at {run} violates '{}': {}\n  make sim KILL={run} LOG=1",
            violation.what, violation.detail
        );
    }
    let stories =
        runs.iter().filter(|Run(scenario, _)| !matches!(scenario, Scenario::Quiet(_))).count();
    println!(
        "kills: {} runs, {stories} of them of a recovery, in {:.1} s: {} violations",
        runs.len(),
        begin.elapsed().as_secs_f64(),
        failed.len()
    );
    if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
