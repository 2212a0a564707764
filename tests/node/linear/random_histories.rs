//! Compares the linearizability checker with an exhaustive search on short random histories. Both
//! must give the same verdict on each history. Most of the histories are almost correct.

use crate::linear::search::is_linearizable;
use group0_core::{
    ids::{Micros, TimeUuid},
    random::Random,
};
use group0_testkit::history::{
    Anomaly, Names, Operation, OperationKind, Reply, Row, Statement, check,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The number of histories. They take some seconds.
const HISTORIES: u64 = 100_000;
/// The maximum length of a history. The duration of the search grows with its factorial.
const OPERATIONS_MAX: u64 = 8;
const NODES: u64 = 2;
/// The number of distinct points in time. There are few, so that many operations overlap.
const TIMES: u64 = 16;

/// The flaws that the search finds, too.
const ANOMALIES: [Anomaly; 8] = [
    Anomaly::NeverRequested,
    Anomaly::Duplicate,
    Anomaly::Lost,
    Anomaly::ReportedAsNotDone,
    Anomaly::Impossible,
    Anomaly::Reordered,
    Anomaly::StaleRead,
    Anomaly::FutureRead,
];

#[test]
fn the_checker_agrees_with_an_exhaustive_search() {
    let (mut good, mut anomalies) = (0_u64, BTreeMap::<Anomaly, u32>::new());
    for seed in 0..HISTORIES {
        let history = History::random(&mut Random::seeded(seed));
        let verdict = check(&history.order, &history.operations);
        let expected = is_linearizable(&history.order, &history.operations);
        assert_eq!(verdict.is_ok(), expected, "history {seed}: {verdict:?} of {history:#?}");
        match verdict {
            Ok(()) => good += 1,
            Err((anomaly, _)) => *anomalies.entry(anomaly).or_default() += 1,
        }
    }
    println!("{good} linearizable, others {anomalies:?}");
    for anomaly in ANOMALIES {
        assert!(anomalies.contains_key(&anomaly), "no history has the anomaly {anomaly:?}");
    }
    assert!(good * 4 > HISTORIES, "too few histories are linearizable");
}

#[derive(Debug, Default)]
struct History {
    order: Vec<Row>,
    operations: Vec<Operation>,
}

/// The simulated system that produces the histories.
#[derive(Default)]
struct World {
    history: History,
    /// The state after each row.
    states: Vec<Names>,
    /// For each node, how many rows it has applied.
    views: BTreeMap<usize, usize>,
}

impl History {
    fn random(random: &mut Random) -> Self {
        let count = random.within(2..OPERATIONS_MAX);
        let mut plan: Vec<_> =
            (1..=count).map(|number| (random.within(1..TIMES), number)).collect();
        plan.sort_unstable();
        let mut world = World { states: vec![Names::default()], ..World::default() };
        world.change(random, 0, (0, &Statement::first()));
        for (moment, number) in plan {
            if random.within(0..5) < 2 {
                world.read(random, moment, number);
            } else {
                let statement = Statement::random(random, number);
                world.change(random, moment, (number, &statement));
            }
        }
        let mut history = world.history;
        if random.within(0..8) > 2 && !history.order.is_empty() {
            history.corrupt(random, &world.states);
        }
        for (at, row) in history.order.iter_mut().enumerate() {
            row.state = TimeUuid::new(Micros(at.try_into().unwrap()), 0);
        }
        history
    }

    /// Changes one detail at random.
    fn corrupt(&mut self, random: &mut Random, states: &[Names]) {
        let row = index(random, self.order.len());
        let (other, at) = (index(random, self.order.len()), index(random, self.operations.len()));
        let operation = &mut self.operations[at];
        match (random.within(0..8), &mut operation.kind) {
            (0, _) => drop(self.order.remove(row)),
            (1, _) => self.order.push(self.order[row].clone()),
            (2, _) => self.order.swap(row, other),
            (3, _) => drop(self.operations.remove(at)),
            (4, OperationKind::Change(_, reply)) => {
                *reply =
                    pick(random, &[Reply::Changed, Reply::Nothing, Reply::Refused, Reply::NotDone]);
            }
            (_, OperationKind::Columns(columns)) => {
                *columns = states[index(random, states.len())].columns();
            }
            (5, _) => operation.node = 1 - operation.node,
            (6, _) => operation.answered_at = operation.requested_at,
            _ => {
                (operation.requested_at, operation.answered_at) =
                    interval(random, random.clone().within(0..TIMES));
            }
        }
    }
}

impl World {
    fn change(&mut self, random: &mut Random, moment: u64, (number, statement): (u64, &Statement)) {
        let mut now = self.states[self.states.len() - 1].clone();
        let mut reply = now.reply(statement);
        let mut is_done = reply == Reply::Changed;
        if random.within(0..4) == 0 {
            (reply, is_done) = (Reply::Unknown, is_done && random.within(0..2) == 0);
        }
        let operation =
            operation(random, moment, number, OperationKind::Change(statement.clone(), reply));
        if is_done {
            now.change(statement);
            self.states.push(now);
            self.history
                .order
                .push(Row { state: TimeUuid::new(Micros(0), 0), tag: Some(operation.tag.clone()) });
        }
        self.views.insert(operation.node, self.states.len() - 1);
        self.history.operations.push(operation);
    }

    fn read(&mut self, random: &mut Random, moment: u64, number: u64) {
        let mut operation =
            operation(random, moment, number, OperationKind::Columns(BTreeSet::new()));
        let view = self.views.entry(operation.node).or_default();
        *view += index(random, self.states.len() - *view);
        operation.kind = OperationKind::Columns(self.states[*view].columns());
        self.history.operations.push(operation);
    }
}

fn operation(random: &mut Random, moment: u64, number: u64, kind: OperationKind) -> Operation {
    let (requested_at, answered_at) = interval(random, moment);
    let node = usize::try_from(random.within(0..NODES)).unwrap();
    Operation { tag: number.to_string(), node, requested_at, answered_at, kind, was_final: true }
}

/// A random interval around this moment.
fn interval(random: &mut Random, moment: u64) -> (Duration, Duration) {
    let at = |moment: u64| Duration::from_millis(moment);
    (at(moment.saturating_sub(random.within(0..4))), at(moment + random.within(0..4)))
}

fn index(random: &mut Random, length: usize) -> usize {
    usize::try_from(random.within(0..length as u64)).unwrap()
}

fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[index(random, choices.len())]
}
