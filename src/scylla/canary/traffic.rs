//! Notices clients that stay away. They cause no error on any server.

use super::{
    sample::{Comparison, DataCenter, Rates, Reading, Role, Sample, Subject, Symptom},
    share::{Share, of_millionths, real, to_millionths},
};
use crate::stored::journal::canary::{Group, Harm};
use k8s_openapi::jiff::SignedDuration;

/// Drivers double their pause between two attempts. So they get twice the time of the outage, and
/// this time more.
const RECONNECT_WITHIN: SignedDuration = SignedDuration::from_secs(70);

/// The least part of its former share that a baking node must have, and a finished one.
const OF_BAKING_NODE: f64 = 0.6;
const OF_FINISHED_NODE: f64 = 0.3;

/// The least load of the changed nodes against the untouched ones. Clients that avoid the change
/// crowd onto the last of those, so even a small application shows before it loses its last node.
const OF_CHANGED_NODES: f64 = 0.5;

/// The least part of its quietest traffic that a data centre must have.
const OF_DATA_CENTER: f64 = 0.2;

/// From this share of failed requests on, their retries distort the traffic.
const RETRY_STORM: f64 = 0.25;

/// Fewer requests do not show that clients are back.
const REQUESTS_MIN: f64 = 10.0;

/// The evidence for a difference. It is high, because each node is compared with the same baseline
/// many times.
const CLEAR_EVIDENCE: f64 = 20.0;

/// The part of its former traffic that a subject has kept.
struct Kept {
    part: f64,
    /// A smaller part is harm.
    required: f64,
    /// The evidence that the traffic has fallen.
    evidence: f64,
    /// The traffic now and before, for people.
    figures: String,
}

impl Comparison<'_> {
    /// Whether many requests failed before, and no fewer succeed now. Clients retry failed requests,
    /// so a fixed node gets fewer than its peers.
    fn is_fixed(&self) -> bool {
        self.before.failed().ratio() >= RETRY_STORM
            && self.now.successes_per_minute() >= self.before.successes_per_minute()
    }
}

impl Sample<'_> {
    pub fn traffic(&self, subject: &Subject<'_>) -> Reading {
        let Subject { data_center, counts, .. } = subject;
        if subject.role == Role::Untouched || !subject.has_clients() {
            return Reading::Healthy;
        }
        let (Some(rates), Some(total_rates)) = (counts.rates, data_center.whole.rates) else {
            return self.without_metrics(subject);
        };

        let mut kept = if subject.is_whole_data_center() {
            self.rate_kept(data_center, rates)
        } else {
            self.share_kept(subject, rates, total_rates)
        };
        if let Some(accepted) = self.canary.accepted.kept.get(data_center.name) {
            kept.required = kept.required.min(of_millionths(*accepted) / 2.0);
        }

        let is_harmless =
            kept.part >= kept.required || kept.evidence < CLEAR_EVIDENCE || counts.is_fixed();
        if !is_harmless {
            return Reading::Harmful(self.absent_clients(subject, &kept));
        }

        // A low share without enough evidence may be the noise of a small baseline.
        let needed = if kept.part < kept.required { 5.0 * REQUESTS_MIN } else { REQUESTS_MIN };
        if counts.now.requests >= needed { Reading::Healthy } else { Reading::TooFewRequests }
    }

    /// Compares the share that some nodes have of the requests of their data centre.
    fn share_kept(&self, subject: &Subject<'_>, rates: Rates, total: Rates) -> Kept {
        let share = |rate: f64, total_rate: f64, duration: SignedDuration| {
            let minutes = duration.as_secs_f64() / 60.0;
            Share::new(rate * minutes, total_rate * minutes)
        };
        let now = share(rates.now, total.now, self.duration);
        let before = share(rates.before, total.before, self.baseline_duration);
        let mut part = now.ratio() / before.ratio().max(f64::MIN_POSITIVE);

        // An accepted absence crowds the untouched nodes more with each restart.
        let is_accepted = self.canary.accepted.kept.contains_key(subject.data_center.name);
        let required = match subject.group {
            Group::Node(_) if subject.is_baking() => OF_BAKING_NODE,
            Group::Node(_) => OF_FINISHED_NODE,
            _ if part >= 1.0 || is_accepted => 0.0,
            _ => {
                // The changed nodes are measured against the untouched ones.
                part = part * (1.0 - before.ratio()) / (1.0 - now.ratio());
                OF_CHANGED_NODES
            }
        };

        Kept {
            part,
            required,
            evidence: before.evidence_above(now),
            figures: format!("{now} of their data centre; before the change, {before}"),
        }
    }

    /// Compares the rate of a data centre with the lowest at which it has passed.
    fn rate_kept(&self, data_center: &DataCenter<'_>, rates: Rates) -> Kept {
        let DataCenter { name, nodes, whole, .. } = data_center;

        let is_comparable = whole.now.nodes == nodes.len() && self.is_recent(self.canary.passed_at);
        let quietest = match self.canary.quietest.get(*name) {
            Some(rate) if is_comparable => real(*rate),
            _ => 0.0,
        };

        Kept {
            part: (whole.now.per_minute + 1.0) / (quietest + 1.0),
            required: OF_DATA_CENTER,
            // At a fifth of the rate, each expected request gives about one unit of evidence.
            evidence: quietest * self.duration.as_secs_f64() / 60.0,
            figures: format!(
                "{:.0} requests a minute; before the change, {:.0}",
                rates.now, rates.before
            ),
        }
    }

    fn absent_clients(&self, subject: &Subject<'_>, kept: &Kept) -> Symptom {
        let data_center = subject.data_center.name;

        let mut harm = Harm::default();
        harm.kept.insert(data_center.into(), to_millionths(kept.part));
        if subject.counts.now.requests < REQUESTS_MIN {
            harm.unjudged.insert(data_center.into());
        }

        Symptom {
            text: format!(
                "{} have not returned. Perhaps they cannot connect or log in. They send {}",
                subject.clients(),
                kept.figures
            ),
            size: 1.0 - kept.part,
            patience: RECONNECT_WITHIN + self.pace.outage * 2,
            harm,
        }
    }

    /// A verdict needs the metrics of the baking node, and of some node in each data centre.
    fn without_metrics(&self, subject: &Subject<'_>) -> Reading {
        let data_center = subject.data_center.name;
        let is_needed = subject.is_baking() || subject.is_whole_data_center();
        if !is_needed || self.canary.accepted.unjudged.contains(data_center) {
            return Reading::TooFewRequests;
        }

        Reading::Harmful(Symptom {
            text: format!(
                "the metrics of {} cannot be read. Check --metrics-port, or port 9180 of a pod",
                subject.name
            ),
            size: 1.0,
            patience: self.pace.unit() * 4,
            harm: Harm { unjudged: [data_center.into()].into(), ..Harm::default() },
        })
    }
}
