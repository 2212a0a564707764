//! Measures false halts and missed harm on generated traffic. `docs/scylladb/figures.md` has the command.

use super::{
    share::{real, whole},
    tests::{Load, Moment, Roll, uniform},
};
use group0_testkit::dice::Dice;
use std::f64::consts::TAU;

const NODES: usize = 60;
const DATA_CENTERS: [&str; 3] = ["a", "b", "c"];
const DAY: f64 = 86_400.0;
/// Each period of this many seconds has one burst.
const PERIOD: f64 = 1_200.0;
const HARM: f64 = 0.05;

fn between(dice: &mut Dice, low: f64, high: f64) -> f64 {
    low + (high - low) * uniform(dice)
}

/// One cluster with its applications. Times are in seconds.
struct Cluster {
    nodes: Vec<Node>,
    /// The daily swing of the traffic.
    amplitude: f64,
    phase: f64,
    /// The usual shares of invalid statements and of time-outs.
    invalid: f64,
    late: f64,
    /// The share of time-outs on a cold node, and the time in which it falls by the factor e.
    cold_share: f64,
    warm_up: f64,
    bursts: Vec<Burst>,
    outage: f64,
}

struct Node {
    /// The mean statements a second.
    rate: f64,
    /// The time that its clients take to connect again.
    reconnect: f64,
}

struct Burst {
    start: f64,
    length: f64,
    /// The factor on the requests, and the added errors.
    load: Load,
}

impl Burst {
    fn new(dice: &mut Dice) -> Self {
        let factor = between(dice, 2.0, 5.0);
        let share = between(dice, 0.02, 0.3);

        Self {
            start: between(dice, 0.0, PERIOD),
            length: between(dice, 1.0, 30.0),
            load: dice.pick(&[(factor, 0.0, 0.0), (1.0, share, 0.0), (1.0, 0.0, share)]),
        }
    }
}

impl Cluster {
    fn new(seed: u64, rate: f64) -> Self {
        let dice = &mut Dice::of(seed, 1);
        let outage = between(dice, 30.0, 1_200.0);
        let with_clients = dice.pick(&[40, 60]);

        let mut nodes = Vec::new();
        for number in 0..NODES as u64 {
            let mean = if number < with_clients { rate / real(with_clients) } else { 0.0 };
            let rate = mean * between(dice, 0.7, 1.3);
            nodes.push(Node { rate, reconnect: between(dice, 0.0, 60.0) });
        }

        Self {
            nodes,
            bursts: (0..256).map(|_| Burst::new(dice)).collect(),
            outage,
            amplitude: between(dice, 0.0, 0.7),
            phase: between(dice, 0.0, TAU),
            invalid: dice.pick(&[0.0, 0.001, 0.02]),
            late: dice.pick(&[0.0, 0.001, 0.005]),
            cold_share: between(dice, 0.0, 0.1),
            warm_up: between(dice, 5.0, 120.0),
        }
    }

    fn load(&self, number: usize, at: Moment) -> Load {
        // The data centres lie in different time zones.
        let angle = self.phase + TAU * at.time / DAY + real(number as u64 / 20);
        let swing = 1.0 + self.amplitude * angle.sin();

        let period = usize::try_from(whole(at.time / PERIOD)).unwrap();
        let burst = &self.bursts[period % self.bursts.len()];
        let is_in_burst = (at.time - burst.start).rem_euclid(PERIOD) < burst.length;
        let (factor, invalid, late) = if is_in_burst { burst.load } else { (1.0, 0.0, 0.0) };

        let node = &self.nodes[number];
        let mut rate = node.rate * swing * factor;
        let mut cold = 0.0;
        if number + 1 == at.changed {
            cold = self.cold_share * (-at.since_return / self.warm_up).exp();
            if at.since_return < node.reconnect {
                rate = 0.0;
            }
        }

        (rate, self.invalid * swing + invalid, self.late * swing + late + cold)
    }

    /// Adds invalid statements on changed nodes, or time-outs on changed, untouched or all nodes.
    fn harmed(&self, kind: u64, number: usize, at: Moment) -> Load {
        let (rate, invalid, late) = self.load(number, at);

        match (kind % 4, number < at.changed) {
            (0, true) => (rate, invalid + HARM, late),
            (1, true) | (2, false) | (3, _) if at.changed > 0 => (rate, invalid, late + HARM),
            _ => (rate, invalid, late),
        }
    }
}

/// The documented rates, of 100 rolls with each amount of traffic. The seeds are fixed.
const FALSE_HALTS_MAX: u64 = 1;
const MISSED_HARMS_MAX: u64 = 1;

const ROLLS: u64 = 100;

/// The thresholds were tuned on lower seeds.
const FIRST_SEED: u64 = 2_000;

#[test]
#[ignore = "a benchmark"]
fn false_halts_and_missed_harm() {
    let data_centers: Vec<_> = (0..NODES).map(|number| DATA_CENTERS[number / 20]).collect();
    println!("requests/s  harmless rolls halted  harms ended at node 1  mean wait a node");

    for (rate, row) in [5.0, 50.0, 500.0, 5_000.0, 20_000.0].into_iter().zip(0..) {
        let mut halted = 0;
        let mut caught = 0;
        let mut waited = 0.0;

        for seed in (FIRST_SEED + row * ROLLS)..(FIRST_SEED + (row + 1) * ROLLS) {
            let cluster = Cluster::new(seed, rate);

            let mut harmless = Roll::new(seed, data_centers.clone(), cluster.outage);
            if let Some(why) = harmless.run(NODES, |node, at| cluster.load(node, at)) {
                println!("  seed {seed} halts at node {}: {why}", harmless.at.changed);
                halted += 1;
            }
            waited += harmless.at.time / real(harmless.at.changed as u64) - cluster.outage;

            let mut harmful = Roll::new(seed, data_centers.clone(), cluster.outage);
            if harmful.run(1, |node, at| cluster.harmed(seed, node, at)).is_some() {
                caught += 1;
            }
        }

        let mean_wait = waited / real(ROLLS);
        println!("{rate:10}  {halted:14} of {ROLLS}  {caught:14} of {ROLLS}  {mean_wait:14.0} s");
        assert!(halted <= FALSE_HALTS_MAX, "too many harmless rolls halt");
        assert!(ROLLS - caught <= MISSED_HARMS_MAX, "too many harms pass the first node");
    }
}
