//! The canary analysis. It judges a change by the clients of the whole cluster: pass, wait or fail.
//! It knows no platform, and does no I/O.
//!
//! The caller adds counts of all nodes, first for the [`baseline`]. Each later [`sample`] is compared
//! with that, in its [`errors`] and in its [`traffic`]. The [`verdict`] passes only on enough
//! requests, and fails only on harm that lasts.

mod baseline;
#[cfg(test)]
mod bench;
mod errors;
mod sample;
mod share;
mod sum;
#[cfg(test)]
mod tests;
mod traffic;
mod verdict;

use crate::stored::{
    journal::canary::{BakeTime, Canary, Tally, Verdict},
    traffic::Traffic,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use sample::Sample;
use std::collections::BTreeMap;
use sum::Sum;
use uuid::Uuid;
use verdict::Evaluation;

pub(super) use sample::{Count, PER_MINUTE_MIN, Pace, Role};

/// After a break of this length, the counts say nothing about the present.
const BREAK: SignedDuration = SignedDuration::from_mins(2);

/// The lengths of the counts of one bake time. A count makes every shard evaluate all its metrics
/// twice.
const FIRST_COUNT: SignedDuration = SignedDuration::from_secs(5);
const LATER_COUNT: SignedDuration = SignedDuration::from_secs(10);

/// From this share of failed requests on, a wait for the clients may cost more than it saves.
const DISTRESS: f64 = 0.1;

/// Drivers cause these errors when they connect to a new process, and handle them by themselves.
const ERRORS_OF_ANY_RESTART: [&str; 3] = ["unprepared", "is_bootstrapping", "protocol_error"];

impl Canary {
    /// Returns the analysis of a roll that corrects this one. It keeps the baseline, and must be
    /// proven anew.
    pub fn inherited(&self) -> Self {
        Self { proven: [].into(), bake_time: None, ..self.clone() }
    }

    pub fn has_baseline(&self) -> bool {
        self.before.values().any(|traffic| traffic.requests > 0)
    }

    /// Whether the count of the baseline has ended without any request.
    pub fn has_empty_baseline(&self) -> bool {
        let has_passed =
            self.bake_time.as_ref().is_some_and(|bake_time| bake_time.verdict == Verdict::Pass);
        has_passed && !self.has_baseline()
    }

    /// Whether clients have used a changed node, and nobody has waived their verdict.
    pub fn has_tested(&self) -> bool {
        !self.proven.is_empty() && self.accepted.unjudged.is_empty()
    }

    /// Describes the failed requests of the baseline, if they are so many that a fix is urgent.
    pub fn distress(&self) -> Option<String> {
        let failed = Sum::of(self.before.values()).server_errors();
        (failed.ratio() >= DISTRESS).then(|| format!("{failed} have failed"))
    }

    /// Tolerates the harm of the last halt from now on, but no more.
    pub fn accept(&mut self) {
        if let Some(harm) = self.seen.take() {
            self.accepted.include(harm);
        }
    }

    /// Returns `None` unless these very processes were counted a moment ago.
    pub fn verdict(&self, nodes: &[Count<'_>], now: Timestamp) -> Option<&Verdict> {
        let bake_time = self.bake_time.as_ref()?;
        bake_time.goes_on(nodes, now).then_some(&bake_time.verdict)
    }

    /// Returns the length of the next count.
    pub fn next_count(&self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) -> SignedDuration {
        let length = if self.verdict(nodes, now).is_some() { LATER_COUNT } else { FIRST_COUNT };
        length.min(pace.unit())
    }

    /// Adds one count from before the first stop.
    pub fn add_baseline(&mut self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) {
        if self.verdict(nodes, now).is_none() {
            let mut counted = nodes.iter().filter_map(|node| node.traffic);
            self.counts_statements = counted.all(|traffic| traffic.statements.is_some());
        }

        let latest = self.tally_of(nodes);
        let mut bake_time = self.take_bake_time(nodes, now);
        bake_time.add(&latest, now);

        bake_time.verdict = baseline::add(self, &mut bake_time, nodes, &latest, pace);
        self.record_rates(nodes, &bake_time);
        self.bake_time = Some(bake_time);
    }

    /// Adds one later count. No node may be away during it, because that causes errors on the
    /// others.
    pub fn add(&mut self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) {
        let mut bake_time = self.take_bake_time(nodes, now);
        bake_time.add(&self.tally_of(nodes), now);

        let tally = std::mem::take(&mut bake_time.tally);
        let sample = Sample::new(self, &tally, nodes, pace, now);
        let evaluation = Evaluation::of(&sample, &mut bake_time);
        let drift = sample.untouched.drift();

        // After harm the tally begins anew, so that old errors decide nothing.
        if evaluation.shows_harm() {
            bake_time.tallied_from = now;
        } else {
            bake_time.tally = tally;
        }

        bake_time.verdict = evaluation.verdict();
        match bake_time.verdict {
            Verdict::Pass => {
                self.seen = None;
                self.drift = drift.map_or(self.drift, share::to_millionths);
                self.proven.extend(evaluation.tested);
                self.record_rates(nodes, &bake_time);
            }
            Verdict::Fail(_) => self.seen = Some(evaluation.harm),
            Verdict::Wait(_) => {}
        }
        self.bake_time = Some(bake_time);
    }

    fn take_bake_time(&mut self, nodes: &[Count<'_>], now: Timestamp) -> BakeTime {
        match self.bake_time.take() {
            Some(bake_time) if bake_time.goes_on(nodes, now) => bake_time,
            _ => BakeTime::begin(nodes, now),
        }
    }

    /// Returns the requests and the errors of one count that the analysis judges.
    fn tally_of(&self, nodes: &[Count<'_>]) -> Tally {
        let mut tally = Tally::new();

        for node in nodes {
            let Some(mut traffic) = node.traffic.cloned() else { continue };
            if let Some(statements) = traffic.statements.take()
                && self.counts_statements
            {
                traffic.requests = statements;
            }

            traffic.errors.retain(|kind, _| !ERRORS_OF_ANY_RESTART.contains(&kind.as_str()));
            tally.insert(node.host, traffic);
        }

        tally
    }

    fn record_rates(&mut self, nodes: &[Count<'_>], bake_time: &BakeTime) {
        for (data_center, nodes) in sample::by_data_center(nodes) {
            let sum = Sum::of(nodes.iter().filter_map(|node| bake_time.tally.get(&node.host)));
            let rate = share::whole(sum.per_minute);

            let quietest = self.quietest.entry(data_center.into()).or_insert(rate);
            *quietest = rate.min(*quietest);
        }

        self.passed_at = Some(bake_time.counted_at);
    }

    /// Describes the clients of a node that has passed.
    pub fn figures(&self, host: Uuid) -> Option<String> {
        let tally = &self.bake_time.as_ref()?.tally;
        let Some(traffic) = tally.get(&host).filter(|traffic| traffic.requests > 0) else {
            let text =
                "no request was counted on it, so it does not show how clients take the change";
            return Some(text.into());
        };

        let former_traffic = self.before.get(&host);
        let latencies = match (latency(traffic), former_traffic.and_then(latency)) {
            (Some(now), Some(before)) => format!(". Its mean latency is {now}, and was {before}"),
            _ => String::new(),
        };

        let now = Sum::of([traffic]);
        let before = Sum::of(former_traffic);
        Some(format!(
            "{}. It gets {:.0} requests a minute, and got {:.0}{latencies}",
            errors::figures(&now, &before),
            now.per_minute,
            before.per_minute,
        ))
    }
}

impl BakeTime {
    /// Returns an empty bake time, which began when this count did.
    fn begin(nodes: &[Count<'_>], now: Timestamp) -> Self {
        let lengths = nodes.iter().filter_map(|node| Some(node.traffic?.millis));
        let began_at = now - SignedDuration::from_millis(lengths.fold(1, u64::max).cast_signed());

        Self {
            began_at,
            counted_at: now,
            tallied_from: began_at,
            processes: nodes.iter().map(|node| (node.host, node.process)).collect(),
            tally: Tally::new(),
            suspicions: BTreeMap::new(),
            verdict: Verdict::Pass,
        }
    }

    /// A break ends it, and so does the restart of any node.
    fn goes_on(&self, nodes: &[Count<'_>], now: Timestamp) -> bool {
        now.duration_since(self.counted_at) < BREAK
            && nodes.iter().all(|node| self.processes.get(&node.host) == Some(&node.process))
    }

    fn add(&mut self, latest: &Tally, now: Timestamp) {
        for (host, traffic) in latest {
            self.tally.entry(*host).or_default().add(traffic);
        }
        self.counted_at = now;
    }
}

fn latency(traffic: &Traffic) -> Option<String> {
    let micros = traffic.latency_micros.checked_div(traffic.operations)?;
    Some(format!("{}.{} ms", micros / 1_000, micros / 100 % 10))
}
