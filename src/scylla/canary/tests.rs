//! Rolls over generated traffic, with one case for each rule.

use super::{
    Count, Pace, Role,
    share::{of_millionths, real, whole},
};
use crate::{
    observation::Traffic,
    stored::journal::canary::{Canary, Verdict},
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
    places: Vec<&'static str>,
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
    let (mut count, mut time) = (0, -uniform(dice).ln());
    while time < mean {
        (count, time) = (count + 1, time - uniform(dice).ln());
    }
    count
}

impl Roll {
    pub fn new(seed: u64, places: Vec<&'static str>, outage: f64) -> Self {
        Self {
            canary: Canary::default(),
            dice: Dice::of(seed, 0),
            places,
            outage,
            at: Moment::default(),
        }
    }

    /// Counts until the verdict is no wait.
    fn settle(&mut self, load: &impl Fn(usize, Moment) -> Load) -> Verdict {
        let pace = Pace {
            canary: SignedDuration::from_secs(15),
            outage: SignedDuration::from_secs_f64(self.outage),
        };
        let clock = |at: Moment| Timestamp::UNIX_EPOCH + SignedDuration::from_secs_f64(at.time);
        let (changed, places) = (self.at.changed, &self.places);
        let node = |of: usize| Count {
            host: Uuid::from_u128(of as u128),
            name: "node",
            data_center: places[of],
            traffic: None,
            process: (of < changed).then_some(Timestamp::MAX),
            role: [Role::Untouched, Role::Baking, Role::Changed][changed.saturating_sub(of).min(2)],
        };
        loop {
            let mut nodes: Vec<_> = (0..places.len()).map(node).collect();
            let seconds =
                self.canary.next_count(&nodes, pace, clock(self.at)).unsigned_abs().as_secs();
            let count = |of| {
                let (rate, invalid, late) = load(of, self.at);
                let [good, invalid, late] = [1.0 - invalid - late, invalid, late]
                    .map(|it| poisson(&mut self.dice, rate * real(seconds) * it));
                let (statements, errors) =
                    (good + invalid + late, [("invalid", invalid), ("read_timeout", late)]);
                Traffic {
                    millis: seconds * 1_000,
                    // Drivers send two heartbeats a second.
                    requests: statements + 2 * seconds,
                    statements: Some(statements),
                    errors: errors
                        .into_iter()
                        .filter(|it| it.1 > 0)
                        .map(|it| (it.0.into(), it.1))
                        .collect(),
                    ..Traffic::default()
                }
            };
            let traffic: Vec<_> = (0..places.len()).map(count).collect();
            nodes.iter_mut().zip(&traffic).for_each(|(node, it)| node.traffic = Some(it));
            self.at.time += real(seconds);
            self.at.since_return += real(seconds);
            let add = if changed == 0 { Canary::add_baseline } else { Canary::add };
            add(&mut self.canary, &nodes, pace, clock(self.at));
            match self.canary.verdict(&nodes, clock(self.at)).unwrap() {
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
        assert_eq!(why.as_ref().map(|_| roll.at.changed), halt.map(|it| it.0), "{why:?}");
        assert!(why.as_ref().zip(halt).is_none_or(|(why, it)| why.contains(it.1)), "{why:?}");
    }
}

#[test]
fn errors_that_pass_or_that_the_change_does_not_explain_halt_nothing() {
    expect(None, |_, _| (1.0, 0.02, 0.0));
    expect(None, |of, _| (30.0, when(of == 1, 0.3), 0.0));
    expect(None, |of, at| {
        (500.0, 0.0, when(of + 1 == at.changed && at.since_return < 120.0, 0.03))
    });
    expect(None, |of, at| {
        (5e3, 0.0, when(of + 1 == at.changed, 0.2 * (-at.since_return / 150.0).exp()))
    });
    expect(None, |_, at| (2e4, 0.0, when(at.changed == 2 && at.since_return < 30.0, 0.5)));
    expect(None, |_, at| (500.0, when(at.changed > 0, 0.4), 0.0));
}

#[test]
fn lasting_errors_halt_wherever_they_show() {
    expect(Some((1, "its clients get more errors")), |of, at| {
        (500.0, when(of < at.changed, 0.02), 0.0)
    });
    expect(Some((1, "untouched nodes of b")), |of, at| {
        (500.0, 0.0, when(of > 2 && at.changed > 0, 0.05))
    });
    expect(Some((1, "more errors")), |_, at| (500.0, 0.0, when(at.changed > 0, 0.05)));
    expect(Some((6, "more errors")), |of, at| (500.0, when(of == 0 && at.changed == 6, 0.05), 0.0));
}

#[test]
fn a_change_that_cures_errors_halts_nothing() {
    expect(None, |of, at| (500.0, 0.0, when(of >= at.changed, 1.0)));
    expect(None, |of, at| (20.0, 0.0, when(of >= at.changed, 0.3)));
    // The clients of the untouched nodes repeat each failed request.
    expect(None, |of, at| {
        (100.0 + when(of >= at.changed, 900.0), 0.0, when(of >= at.changed, 0.9))
    });
}

#[test]
fn few_requests_and_heartbeats_prove_nothing() {
    expect(Some((1, "more errors")), |of, at| (0.5, when(of < at.changed, 0.05), 0.0));
    expect(Some((4, "more errors")), |of, at| {
        (when(of > 2, 0.5), when(of < at.changed, 0.05), 0.0)
    });
}

#[test]
fn clients_must_return_in_each_data_center() {
    let with_rate = |halt: Option<usize>, rate: fn(usize, Moment) -> f64| {
        expect(halt.map(|it| (it, "not returned")), |of, at| (rate(of, at), 0.0, 0.0));
    };
    with_rate(None, |of, at| when(of + 1 != at.changed || at.since_return > 90.0, 100.0));
    with_rate(Some(1), |of, at| 150.0 + when(of >= at.changed, 850.0));
    with_rate(Some(4), |of, at| when(of < 3 || of >= at.changed, 100.0));
    with_rate(Some(2), |_, at| 100.0 + when(at.changed < 2, 900.0));
    // A third of the requests crowds onto the untouched nodes.
    with_rate(Some(2), |of, at| {
        200.0 + when(of >= at.changed, 300.0 / real(3 - at.changed as u64))
    });
}

#[test]
fn a_new_run_measures_again_and_an_acceptance_covers_what_was_seen() {
    let load =
        |of, at: Moment| (500.0, when(of < at.changed, if of == 3 { 0.3 } else { 0.1 }), 0.0);
    let mut roll = six_nodes(0);
    assert!(roll.run(6, load).is_some() && roll.run(6, load).is_some() && roll.at.changed == 1);
    roll.canary.accept();
    assert!(roll.run(6, load).is_some() && roll.at.changed == 4);
    assert_eq!(roll.run(6, |_, _| (500.0, 0.0, 0.0)), None);
}
