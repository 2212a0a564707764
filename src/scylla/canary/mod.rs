//! Judges a change by the clients of the whole cluster: pass, wait or fail. It knows no platform, and does no I/O.
//!
//! The caller adds counts of all nodes, first for the [`baseline`]. Each later [`sample`] is compared with that, in
//! its [`errors`] and in its [`traffic`]. The [`verdict`] passes only on enough requests, and fails only on harm that lasts.

mod baseline;
#[cfg(test)]
mod bench;
mod errors;
mod sample;
mod share;
#[cfg(test)]
mod tests;
mod traffic;
mod verdict;

use crate::{
    observation::Traffic,
    stored::journal::canary::{BakeTime, Canary, Tally, Verdict},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use sample::{Sample, Sum};
use std::collections::BTreeMap;
use uuid::Uuid;
use verdict::Ruling;

pub(super) use sample::{Count, PER_MINUTE_MIN, Pace, Role};

/// After a break of this length, the counts say nothing about the present.
const BREAK: SignedDuration = SignedDuration::from_mins(2);
/// The length of the first count of a trial, and of each further one. A count makes every shard evaluate all its metrics twice.
const COUNT_FOR: [SignedDuration; 2] =
    [SignedDuration::from_secs(5), SignedDuration::from_secs(10)];

/// From this share of failed requests on, a wait for the clients may cost more than it saves.
const DISTRESS: f64 = 0.1;

impl Canary {
    /// Returns the watch of a roll that corrects this one. It keeps the baseline, and must be proven anew.
    pub fn inherited(&self) -> Self {
        Self { proven: [].into(), bake_time: None, ..self.clone() }
    }

    pub fn has_baseline(&self) -> bool {
        self.before.values().any(|it| it.requests > 0)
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

    /// Describes the failed requests of the baseline, if they are so many that a cure is urgent.
    pub fn distress(&self) -> Option<String> {
        let failed = Sum::of(self.before.values()).failed(|kind| !errors::is_of_statement(kind));
        (failed.ratio() >= DISTRESS).then(|| format!("{failed} have failed"))
    }

    /// Tolerates the harm of the last halt from now on, but no more.
    pub fn accept(&mut self) {
        self.accepted.include(self.seen.take().unwrap_or_default());
    }

    fn present(&self, nodes: &[Count<'_>], now: Timestamp) -> Option<&BakeTime> {
        self.bake_time.as_ref().filter(|bake_time| {
            now.duration_since(bake_time.counted_at) < BREAK
                && nodes.iter().all(|it| bake_time.processes.get(&it.host) == Some(&it.process))
        })
    }

    /// Returns `None` unless these very processes were counted a moment ago.
    pub fn verdict(&self, nodes: &[Count<'_>], now: Timestamp) -> Option<&Verdict> {
        self.present(nodes, now).map(|it| &it.verdict)
    }

    /// Returns the length of the next count.
    pub fn next_count(&self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) -> SignedDuration {
        COUNT_FOR[usize::from(self.present(nodes, now).is_some())].min(pace.unit())
    }

    /// Returns the trial with this count added, and the count alone.
    fn counted(&mut self, nodes: &[Count<'_>], now: Timestamp) -> (BakeTime, Tally) {
        let goes_on = self.present(nodes, now).is_some();
        let mut bake_time = self.bake_time.take().filter(|_| goes_on).unwrap_or_else(|| {
            let counted =
                nodes.iter().filter_map(|it| it.traffic).map(|it| it.millis).fold(1, u64::max);
            let began_at = now - SignedDuration::from_millis(counted.cast_signed());
            BakeTime {
                began_at,
                counted_at: now,
                tallied_from: began_at,
                processes: nodes.iter().map(|it| (it.host, it.process)).collect(),
                tally: Tally::new(),
                suspicions: BTreeMap::new(),
                verdict: Verdict::Pass,
            }
        });
        let mut count: Tally =
            nodes.iter().filter_map(|it| Some((it.host, it.traffic?.clone()))).collect();
        for (host, it) in &mut count {
            it.requests =
                it.statements.take().filter(|_| self.counts_statements).unwrap_or(it.requests);
            it.errors.retain(|kind, _| !errors::OF_ANY_RESTART.contains(&kind.as_str()));
            bake_time.tally.entry(*host).or_default().add(it);
        }
        bake_time.counted_at = now;
        (bake_time, count)
    }

    /// Adds one count from before the first stop.
    pub fn add_baseline(&mut self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) {
        if self.present(nodes, now).is_none() {
            self.counts_statements =
                nodes.iter().filter_map(|it| it.traffic).all(|it| it.statements.is_some());
        }
        let (mut bake_time, count) = self.counted(nodes, now);
        bake_time.verdict = baseline::add(self, &mut bake_time, (nodes, &count), pace);
        self.note_rates(nodes, &bake_time);
        self.bake_time = Some(bake_time);
    }

    /// Adds one later count. No node may be away during it, because that causes errors on the others.
    pub fn add(&mut self, nodes: &[Count<'_>], pace: Pace, now: Timestamp) {
        let (mut bake_time, _) = self.counted(nodes, now);
        let tally = std::mem::take(&mut bake_time.tally);
        let sample = Sample::new(self, &tally, nodes, (pace, now));
        let (ruling, drift) = (Ruling::of(&sample, &mut bake_time), sample.untouched.drift());
        bake_time.verdict = ruling.verdict();
        if ruling.shows_harm() {
            bake_time.tallied_from = now;
        } else {
            bake_time.tally = tally;
        }
        match bake_time.verdict {
            Verdict::Pass => {
                (self.seen, self.drift) = (None, drift.map_or(self.drift, share::to_millionths));
                self.proven.extend(ruling.tried);
                self.note_rates(nodes, &bake_time);
            }
            Verdict::Fail(_) => self.seen = Some(ruling.harm),
            Verdict::Wait(_) => {}
        }
        self.bake_time = Some(bake_time);
    }

    fn note_rates(&mut self, nodes: &[Count<'_>], bake_time: &BakeTime) {
        for (place, nodes) in sample::by_place(nodes) {
            let rate = share::whole(
                Sum::of(nodes.iter().filter_map(|it| bake_time.tally.get(&it.host))).per_minute,
            );
            self.quietest.entry(place.into()).and_modify(|it| *it = rate.min(*it)).or_insert(rate);
        }
        self.passed_at = Some(bake_time.counted_at);
    }

    /// Describes the clients of a node that has passed.
    pub fn figures(&self, host: Uuid) -> Option<String> {
        let tally = &self.bake_time.as_ref()?.tally;
        let Some(now) = tally.get(&host).filter(|it| it.requests > 0) else {
            return Some(
                "no request was counted on it, so it does not show how clients take the change"
                    .into(),
            );
        };
        let [after, before] = [tally, &self.before].map(|it| Sum::of(it.get(&host)));
        let latencies = latency(now).zip(self.before.get(&host).and_then(latency));
        Some(format!(
            "{}. It gets {:.0} requests a minute, and got {:.0}{}",
            errors::figures(&after, &before),
            after.per_minute,
            before.per_minute,
            latencies
                .map(|(now, before)| format!(". Its mean latency is {now}, and was {before}"))
                .unwrap_or_default()
        ))
    }
}

fn latency(traffic: &Traffic) -> Option<String> {
    let micros = traffic.latency_micros.checked_div(traffic.operations)?;
    Some(format!("{}.{} ms", micros / 1_000, micros / 100 % 10))
}
