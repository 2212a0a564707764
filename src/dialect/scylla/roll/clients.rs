//! Decides whether the clients of a changed node get clearly more errors than before.

use crate::model::{
    journal::{Recent, Watch},
    observe::Traffic,
    text::listed,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Drivers cause these errors when they connect to a new process, and handle them by themselves.
const OF_ANY_RESTART: [&str; 3] = ["unprepared", "is_bootstrapping", "protocol_error"];
/// A changed replica causes these errors on untouched nodes, too. So their rise there excuses nothing.
const OF_REPLICAS: [&str; 5] =
    ["unavailable", "read_timeout", "write_timeout", "read_failure", "write_failure"];
/// The least value of the G-test. Chance reaches it in about one of a million comparisons.
const SIGNIFICANT: f64 = 23.0;
const ERRORS_MIN: u64 = 5;
/// Once a tally has so many requests, its older counts fade, so that a late rise shows soon.
const RECENT_REQUESTS: u64 = 500;
/// After a break of this length, the recent counts say nothing about the present.
const BREAK: SignedDuration = SignedDuration::from_mins(2);
const MILLION: u64 = 1_000_000;

/// Failed requests, and all requests.
#[derive(Clone, Copy)]
struct Share(u64, u64);

impl Share {
    fn of<'a>(all: impl IntoIterator<Item = &'a Traffic>, left_out: &[&str]) -> Self {
        let sum =
            all.into_iter().fold(Traffic::default(), |sum, it| sum.merged(it, u64::saturating_add));
        let counted = counted(&sum).filter(|it| !left_out.contains(&it.0.as_str()));
        Self(counted.map(|it| *it.1).fold(0, u64::saturating_add).min(sum.requests), sum.requests)
    }

    fn millionths(self) -> u64 {
        self.0.saturating_mul(MILLION) / self.1.max(1)
    }

    /// The logarithm of the likelihood of these counts, at their own share.
    #[expect(clippy::cast_precision_loss, reason = "the counts of some seconds are small")]
    fn likelihood(self) -> f64 {
        [self.0, self.1 - self.0]
            .into_iter()
            .filter(|it| *it > 0)
            .map(|it| it as f64 * (it as f64 / self.1 as f64).ln())
            .sum()
    }

    /// A rise matters from half of the former share on, but from one point at the least and ten at the most.
    fn is_clearly_above(self, before: Self) -> bool {
        let (former, both) = (
            before.millionths(),
            Self(self.0.saturating_add(before.0), self.1.saturating_add(before.1)),
        );
        self.0 >= ERRORS_MIN
            && self.millionths() >= former + (former / 2).clamp(MILLION / 100, MILLION / 10)
            && 2.0 * (self.likelihood() + before.likelihood() - both.likelihood()) >= SIGNIFICANT
    }

    fn text(self) -> String {
        format!(
            "{} of {} requests ({}.{} %)",
            self.0,
            self.1,
            self.millionths() / 10_000,
            self.millionths() / 1_000 % 10
        )
    }
}

fn counted(traffic: &Traffic) -> impl Iterator<Item = (&String, &u64)> {
    traffic.errors.iter().filter(|it| !OF_ANY_RESTART.contains(&it.0.as_str()))
}

fn per_minute(traffic: &Traffic) -> u64 {
    traffic.requests.saturating_mul(60_000) / traffic.millis.max(1)
}

fn latency(traffic: &Traffic) -> Option<String> {
    traffic
        .latency_micros
        .checked_div(traffic.operations)
        .map(|it| format!("{}.{} ms", it / 1_000, it / 100 % 10))
}

/// One count of one node. It has no traffic if the metrics cannot be read.
pub(crate) struct Count<'a> {
    pub host: Uuid,
    pub process: Option<Timestamp>,
    pub traffic: Option<&'a Traffic>,
}

impl Watch {
    /// Returns the number of counts since the last break.
    pub fn counts(&self, now: Timestamp) -> u32 {
        self.streak.filter(|it| now.duration_since(it.0) < BREAK).map_or(0, |it| it.1)
    }

    /// Adds one count of all nodes. While none of them is `touched`, it belongs to the time before the change.
    pub fn add(&mut self, counts: &[Count<'_>], touched: &BTreeSet<Uuid>, now: Timestamp) {
        if self.counts(now) == 0 {
            self.recent.clear();
        }
        self.streak = Some((now, self.counts(now) + 1));
        for &Count { host, process, traffic } in counts {
            let (before, recent) =
                (self.before.entry(host).or_default(), self.recent.entry(host).or_default());
            if recent.process != process {
                *recent = Recent { process, ..Recent::default() };
            }
            // Heartbeats and failed logins go on without an application.
            recent.has_clients = traffic.map(|it| per_minute(it) > per_minute(before) / 10);
            let Some(traffic) = traffic else { continue };
            if touched.is_empty() {
                *before = before.merged(traffic, u64::saturating_add);
                continue;
            }
            let fades = recent.traffic.requests > RECENT_REQUESTS;
            recent.traffic = recent.traffic.merged(traffic, |old, new| {
                new.saturating_add(if fades { old - old.div_ceil(4) } else { old })
            });
            if recent.has_clients == Some(true) {
                recent.served_millis += traffic.millis;
            }
        }
        let now = Share::of(self.untouched(touched), &OF_REPLICAS);
        if now.1 > 0 {
            let before = self.before.iter().filter(|it| !touched.contains(it.0)).map(|it| it.1);
            self.drift =
                now.millionths().saturating_sub(Share::of(before, &OF_REPLICAS).millionths());
        }
    }

    fn untouched<'a>(&'a self, touched: &'a BTreeSet<Uuid>) -> impl Iterator<Item = &'a Traffic> {
        self.recent.iter().filter(|it| !touched.contains(it.0)).map(|it| &it.1.traffic)
    }

    pub fn requests_before(&self) -> u64 {
        Share::of(self.before.values(), &[]).1
    }

    /// Whether this host had at least one request a second before the change.
    pub fn had_clients(&self, host: Uuid) -> bool {
        self.before.get(&host).is_some_and(|it| per_minute(it) >= 60)
    }

    pub fn has_risen(&self, host: Uuid) -> bool {
        let now = Share::of(self.recent.get(&host).map(|it| &it.traffic), &[]);
        let (own, all) =
            (Share::of(self.before.get(&host), &[]), Share::of(self.before.values(), &[]));
        // A node with few requests borrows the certainty of the whole cluster.
        let has_risen = now.is_clearly_above(own)
            || (now.is_clearly_above(all)
                && now.millionths() > 3 * own.millionths() + MILLION / 10);
        has_risen && now.millionths().saturating_sub(own.millionths()) > 2 * self.drift
    }

    /// Describes the errors and the latency of a changed node, if it has had requests.
    pub fn figures(&self, host: Uuid, touched: &BTreeSet<Uuid>) -> Option<String> {
        let (now, before) = (
            self.recent.get(&host).map(|it| &it.traffic).filter(|it| it.requests > 0)?,
            self.before.get(&host)?,
        );
        let kinds: Vec<_> = counted(now).map(|it| it.0).collect();
        let others = Share::of(self.untouched(touched), &[]);
        let parts = [
            Some(format!("{} have failed", Share::of([now], &[]).text())),
            (!kinds.is_empty()).then(|| format!(" with {}", listed(&kinds))),
            Some(format!("; before the change, {}", Share::of([before], &[]).text())),
            (others.1 > 0).then(|| format!("; on untouched nodes, {}", others.text())),
            latency(now)
                .zip(latency(before))
                .map(|(now, before)| format!(". Its mean latency is {now}, and was {before}")),
        ];
        Some(parts.into_iter().flatten().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use group0_testkit::dice::Dice;

    /// Counts three nodes, of which the first gets a change. The shares of errors are in percent.
    fn alarms(seed: u64, requests: u64, kind: &str, [before, after]: [[u64; 3]; 2]) -> bool {
        let (mut dice, mut watch, hosts) =
            (Dice::of(seed, 0), Watch::default(), [0, 1, 2].map(Uuid::from_u128));
        (0..15).any(|round| {
            let traffic = if round < 7 { before } else { after }.map(|share| {
                let errors = (0..requests).map(|_| u64::from(dice.chance(share * 10_000))).sum();
                Traffic {
                    millis: 2_000,
                    requests,
                    errors: [(kind.into(), errors)].into(),
                    ..Traffic::default()
                }
            });
            let counts = [0, 1, 2].map(|it| Count {
                host: hosts[it],
                process: None,
                traffic: Some(&traffic[it]),
            });
            watch.add(
                &counts,
                &(round >= 7).then_some(hosts[0]).into_iter().collect(),
                Timestamp::UNIX_EPOCH,
            );
            watch.has_risen(hosts[0])
        })
    }

    #[test]
    fn only_a_rise_that_the_change_explains_is_an_alarm() {
        for (requests, kind, shares, expected) in [
            (5, "invalid", [[2; 3]; 2], false),
            (200, "invalid", [[2; 3]; 2], false),
            (30, "invalid", [[30, 0, 0]; 2], false),
            (200, "unprepared", [[0; 3], [50, 0, 0]], false),
            (200, "invalid", [[0; 3], [40; 3]], false),
            (200, "write_timeout", [[0; 3], [40; 3]], true),
            (3, "invalid", [[2; 3], [100, 2, 2]], true),
            (200, "invalid", [[2; 3], [10, 2, 2]], true),
            (200, "invalid", [[0, 50, 50], [30, 50, 50]], true),
        ] {
            assert!(
                (0..100).all(|seed| alarms(seed, requests, kind, shares) == expected),
                "{requests} {kind} {shares:?}"
            );
        }
    }
}
