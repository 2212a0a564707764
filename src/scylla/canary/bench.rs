//! Measures false halts and missed harm on generated traffic. `docs/scylladb/figures.md` has the command.

use super::{
    share::{real, whole},
    tests::{Load, Moment, Roll, uniform},
};
use group0_testkit::dice::Dice;
use std::f64::consts::TAU;

const NODES: usize = 60;
const PLACES: [&str; 3] = ["a", "b", "c"];
const DAY: f64 = 86_400.0;
/// Each period of this many seconds has one burst.
const PERIOD: f64 = 1_200.0;
const HARM: f64 = 0.05;

fn between(dice: &mut Dice, low: f64, high: f64) -> f64 {
    low + (high - low) * uniform(dice)
}

/// One cluster with its applications. Times are in seconds.
struct Cluster {
    /// The mean statements a second of each node, and how long its clients take to connect again.
    nodes: Vec<(f64, f64)>,
    /// The amplitude of the daily swing, and its phase.
    swing: (f64, f64),
    /// The usual shares of invalid statements and of time-outs.
    errors: (f64, f64),
    /// The share of time-outs on a cold node, and the time in which it falls by the factor e.
    cold: (f64, f64),
    /// The start and the length of each burst, with the factor on the requests and the added errors.
    bursts: Vec<(f64, f64, Load)>,
    outage: f64,
}

impl Cluster {
    fn new(seed: u64, rate: f64) -> Self {
        let dice = &mut Dice::of(seed, 1);
        let (outage, used) = (between(dice, 30.0, 1_200.0), dice.pick(&[40, 60]));
        let nodes = (0..NODES as u64)
            .map(|of| {
                (
                    real((of < used).into()) * rate / real(used) * between(dice, 0.7, 1.3),
                    between(dice, 0.0, 60.0),
                )
            })
            .collect();
        let burst = |_| {
            let (factor, share) = (between(dice, 2.0, 5.0), between(dice, 0.02, 0.3));
            (
                between(dice, 0.0, PERIOD),
                between(dice, 1.0, 30.0),
                dice.pick(&[(factor, 0.0, 0.0), (1.0, share, 0.0), (1.0, 0.0, share)]),
            )
        };
        let bursts = (0..256).map(burst).collect();
        Self {
            nodes,
            bursts,
            outage,
            swing: (between(dice, 0.0, 0.7), between(dice, 0.0, TAU)),
            errors: (dice.pick(&[0.0, 0.001, 0.02]), dice.pick(&[0.0, 0.001, 0.005])),
            cold: (between(dice, 0.0, 0.1), between(dice, 5.0, 120.0)),
        }
    }

    fn load(&self, of: usize, at: Moment) -> Load {
        // The data centres lie in different time zones.
        let day =
            1.0 + self.swing.0 * (self.swing.1 + TAU * at.time / DAY + real(of as u64 / 20)).sin();
        let period = usize::try_from(whole(at.time / PERIOD)).unwrap();
        let (start, length, burst) = self.bursts[period % self.bursts.len()];
        let (factor, invalid, late) =
            if (at.time - start).rem_euclid(PERIOD) < length { burst } else { (1.0, 0.0, 0.0) };
        let ((rate, reconnect), is_new) = (self.nodes[of], of + 1 == at.changed);
        let cold = if is_new { self.cold.0 * (-at.since_return / self.cold.1).exp() } else { 0.0 };
        let rate = if is_new && at.since_return < reconnect { 0.0 } else { rate * day * factor };
        (rate, self.errors.0 * day + invalid, self.errors.1 * day + late + cold)
    }

    /// Adds invalid statements on changed nodes, or time-outs on changed, untouched or all nodes.
    fn harmed(&self, kind: u64, of: usize, at: Moment) -> Load {
        let (rate, invalid, late) = self.load(of, at);
        match (kind % 4, of < at.changed) {
            (0, true) => (rate, invalid + HARM, late),
            (1, true) | (2, false) | (3, _) if at.changed > 0 => (rate, invalid, late + HARM),
            _ => (rate, invalid, late),
        }
    }
}

/// The documented rates, of 100 rolls with each amount of traffic. The seeds are fixed.
const FALSE_HALTS_MAX: u64 = 1;
const MISSED_HARMS_MAX: u64 = 1;

#[test]
#[ignore = "a benchmark"]
fn false_halts_and_missed_harm() {
    // The thresholds were tuned on lower seeds.
    let (first, count) = (2_000, 100);
    println!("requests/s  harmless rolls halted  harms ended at node 1  mean wait a node");
    for (rate, row) in [5.0, 50.0, 500.0, 5_000.0, 20_000.0].into_iter().zip(0..) {
        let (mut halted, mut caught, mut waited) = (0, 0, 0.0);
        for seed in (first + row * count)..(first + (row + 1) * count) {
            let cluster = Cluster::new(seed, rate);
            let new =
                || Roll::new(seed, (0..NODES).map(|it| PLACES[it / 20]).collect(), cluster.outage);
            let mut roll = new();
            if let Some(why) = roll.run(NODES, |of, at| cluster.load(of, at)) {
                println!("  seed {seed} halts at node {}: {why}", roll.at.changed);
                halted += 1;
            }
            waited += roll.at.time / real(roll.at.changed as u64) - cluster.outage;
            caught += u64::from(new().run(1, |of, at| cluster.harmed(seed, of, at)).is_some());
        }
        println!(
            "{rate:10}  {halted:14} of {count}  {caught:14} of {count}  {:14.0} s",
            waited / real(count)
        );
        assert!(halted <= FALSE_HALTS_MAX, "too many harmless rolls halt");
        assert!(count - caught <= MISSED_HARMS_MAX, "too many harms pass the first node");
    }
}
