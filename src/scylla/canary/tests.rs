//! Rolls over generated traffic, with one case for each rule.

use super::{
    Count, Pace, Role,
    share::{of_millionths, real, whole},
};
use crate::stored::{
    journal::canary::{Canary, Verdict},
    traffic::Traffic,
};
use group0_testkit::dice::Dice;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use uuid::Uuid;

/// The state of a roll, whose nodes change in the order of their numbers. Times are in seconds.
#[derive(Clone, Copy, Default)]
pub(super) struct Moment {
    pub time: f64,
    pub changed: usize,
    pub since_return: f64,
}

/// The statements a second of one node, and the shares that are invalid and that time out.
pub(super) type Load = (f64, f64, f64);

pub(super) struct Roll {
    canary: Canary,
    dice: Dice,
    data_centers: Vec<&'static str>,
    outage: f64,
    pub at: Moment,
}

pub(super) fn uniform(dice: &mut Dice) -> f64 {
    of_millionths(dice.within(1..1_000_000))
}

fn poisson(dice: &mut Dice, mean: f64) -> u64 {
    if mean > 50.0 {
        let normal = (0..12).map(|_| uniform(dice)).sum::<f64>() - 6.0;
        return whole(mean + 0.5 + normal * mean.sqrt());
    }

    let mut count = 0;
    let mut time = -uniform(dice).ln();
    while time < mean {
        count += 1;
        time -= uniform(dice).ln();
    }

    count
}

/// Returns what the metrics of a node show after this time under this load.
fn traffic(dice: &mut Dice, (rate, invalid, late): Load, seconds: u64) -> Traffic {
    let expected = rate * real(seconds);
    let good = poisson(dice, expected * (1.0 - invalid - late));
    let invalid = poisson(dice, expected * invalid);
    let late = poisson(dice, expected * late);
    let statements = good + invalid + late;

    let mut traffic = Traffic {
        millis: seconds * 1_000,
        // Drivers send two heartbeats a second.
        requests: statements + 2 * seconds,
        statements: Some(statements),
        errors: [("invalid".into(), invalid), ("read_timeout".into(), late)].into(),
        ..Traffic::default()
    };
    traffic.errors.retain(|_, count| *count > 0);
    traffic
}

impl Roll {
    pub fn new(seed: u64, data_centers: Vec<&'static str>, outage: f64) -> Self {
        Self {
            canary: Canary::default(),
            dice: Dice::of(seed, 0),
            data_centers,
            outage,
            at: Moment::default(),
        }
    }

    fn now(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_secs_f64(self.at.time)
    }

    fn node(&self, number: usize) -> Count<'static> {
        let role = match self.at.changed.saturating_sub(number) {
            0 => Role::Untouched,
            1 => Role::Baking,
            _ => Role::Changed,
        };

        Count {
            host: Uuid::from_u128(number as u128),
            name: "node",
            data_center: self.data_centers[number],
            traffic: None,
            process: (role != Role::Untouched).then_some(Timestamp::MAX),
            role,
        }
    }

    /// Counts until the verdict is no wait.
    fn settle(&mut self, load: &impl Fn(usize, Moment) -> Load) -> Verdict {
        let numbers = 0..self.data_centers.len();
        let pace = Pace {
            canary: SignedDuration::from_secs(15),
            outage: SignedDuration::from_secs_f64(self.outage),
        };

        loop {
            let mut nodes: Vec<_> = numbers.clone().map(|number| self.node(number)).collect();
            let seconds = self.canary.next_count(&nodes, pace, self.now()).unsigned_abs().as_secs();

            let count = |number| traffic(&mut self.dice, load(number, self.at), seconds);
            let counts: Vec<_> = numbers.clone().map(count).collect();
            for (node, traffic) in nodes.iter_mut().zip(&counts) {
                node.traffic = Some(traffic);
            }

            self.at.time += real(seconds);
            self.at.since_return += real(seconds);
            if self.at.changed == 0 {
                self.canary.add_baseline(&nodes, pace, self.now());
            } else {
                self.canary.add(&nodes, pace, self.now());
            }

            match self.canary.verdict(&nodes, self.now()).unwrap() {
                Verdict::Wait(_) => {}
                verdict => return verdict.clone(),
            }
        }
    }

    /// Goes on until so many nodes have passed. Returns the reason of a halt.
    pub fn run(&mut self, until: usize, load: impl Fn(usize, Moment) -> Load) -> Option<String> {
        self.canary.bake_time = None;
        loop {
            if let Verdict::Fail(why) = self.settle(&load) {
                return Some(why);
            } else if self.at.changed == until {
                return None;
            }
            self.at = Moment {
                time: self.at.time + self.outage,
                changed: self.at.changed + 1,
                since_return: 0.0,
            };
        }
    }
}

fn six_nodes(seed: u64) -> Roll {
    Roll::new(seed, vec!["a", "a", "a", "b", "b", "b"], 20.0)
}

fn when(holds: bool, value: f64) -> f64 {
    if holds { value } else { 0.0 }
}

#[track_caller]
fn expect(halt: Option<(usize, &str)>, load: impl Fn(usize, Moment) -> Load) {
    for mut roll in (0..5).map(six_nodes) {
        let why = roll.run(6, &load);

        match (&why, halt) {
            (None, None) => {}
            (Some(why), Some((changed, words))) => {
                assert_eq!(roll.at.changed, changed, "{why}");
                assert!(why.contains(words), "{why}");
            }
            _ => panic!("expected the halt {halt:?}, and got {why:?}"),
        }
    }
}

#[test]
fn errors_that_pass_or_that_the_change_does_not_explain_halt_nothing() {
    expect(None, |_, _| (1.0, 0.02, 0.0));
    expect(None, |node, _| (30.0, when(node == 1, 0.3), 0.0));
    expect(None, |node, at| {
        (500.0, 0.0, when(node + 1 == at.changed && at.since_return < 120.0, 0.03))
    });
    expect(None, |node, at| {
        (5e3, 0.0, when(node + 1 == at.changed, 0.2 * (-at.since_return / 150.0).exp()))
    });
    expect(None, |_, at| (2e4, 0.0, when(at.changed == 2 && at.since_return < 30.0, 0.5)));
    expect(None, |_, at| (500.0, when(at.changed > 0, 0.4), 0.0));
}

#[test]
fn lasting_errors_halt_wherever_they_show() {
    expect(Some((1, "its clients get more errors")), |node, at| {
        (500.0, when(node < at.changed, 0.02), 0.0)
    });
    expect(Some((1, "untouched nodes of b")), |node, at| {
        (500.0, 0.0, when(node > 2 && at.changed > 0, 0.05))
    });
    expect(Some((1, "more errors")), |_, at| (500.0, 0.0, when(at.changed > 0, 0.05)));
    expect(Some((6, "more errors")), |node, at| {
        (500.0, when(node == 0 && at.changed == 6, 0.05), 0.0)
    });
}

#[test]
fn a_change_that_fixes_errors_halts_nothing() {
    expect(None, |node, at| (500.0, 0.0, when(node >= at.changed, 1.0)));
    expect(None, |node, at| (20.0, 0.0, when(node >= at.changed, 0.3)));
    // The clients of the untouched nodes repeat each failed request.
    expect(None, |node, at| {
        (100.0 + when(node >= at.changed, 900.0), 0.0, when(node >= at.changed, 0.9))
    });
}

#[test]
fn few_requests_and_heartbeats_prove_nothing() {
    expect(Some((1, "more errors")), |node, at| (0.5, when(node < at.changed, 0.05), 0.0));
    expect(Some((4, "more errors")), |node, at| {
        (when(node > 2, 0.5), when(node < at.changed, 0.05), 0.0)
    });
}

#[test]
fn clients_must_return_in_each_data_center() {
    let with_rate = |halt: Option<usize>, rate: fn(usize, Moment) -> f64| {
        expect(halt.map(|changed| (changed, "not returned")), |node, at| {
            (rate(node, at), 0.0, 0.0)
        });
    };
    with_rate(None, |node, at| when(node + 1 != at.changed || at.since_return > 90.0, 100.0));
    with_rate(Some(1), |node, at| 150.0 + when(node >= at.changed, 850.0));
    with_rate(Some(4), |node, at| when(node < 3 || node >= at.changed, 100.0));
    with_rate(Some(2), |_, at| 100.0 + when(at.changed < 2, 900.0));
    // A third of the requests crowds onto the untouched nodes.
    with_rate(Some(2), |node, at| {
        200.0 + when(node >= at.changed, 300.0 / real(3 - at.changed as u64))
    });
}

#[test]
fn a_new_run_measures_again_and_an_acceptance_covers_what_was_seen() {
    let load =
        |node, at: Moment| (500.0, when(node < at.changed, if node == 3 { 0.3 } else { 0.1 }), 0.0);
    let mut roll = six_nodes(0);
    assert!(roll.run(6, load).is_some() && roll.run(6, load).is_some() && roll.at.changed == 1);
    roll.canary.accept();
    assert!(roll.run(6, load).is_some() && roll.at.changed == 4);
    assert_eq!(roll.run(6, |_, _| (500.0, 0.0, 0.0)), None);
}
