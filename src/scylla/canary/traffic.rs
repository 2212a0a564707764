//! Notices clients that stay away. They cause no error on any server.

use super::{
    errors::any,
    sample::{Pair, Place, Reading, Role, Sample, Sign, Subject, Sum},
    share::{Share, of_millionths, real, to_millionths},
};
use crate::stored::journal::canary::{Group, Harm};
use k8s_openapi::jiff::SignedDuration;

/// Drivers double their pause between two attempts. So they get twice the time of the outage, and this time more.
const RECONNECT_WITHIN: SignedDuration = SignedDuration::from_secs(70);
/// The least part of its former share that a node on trial must have, and a finished one.
const OF_NEW_NODE: f64 = 0.6;
const OF_FINISHED_NODE: f64 = 0.3;
/// The least load of the changed nodes against the untouched ones. Clients that avoid the change crowd onto the
/// last of those, so even a small application shows before it loses its last node.
const OF_CHANGED_NODES: f64 = 0.5;
/// The least part of its quietest traffic that a data centre must have.
const OF_DATA_CENTER: f64 = 0.2;
/// From this share of failed requests on, their repetitions distort the traffic.
const AILING: f64 = 0.25;
/// Fewer requests do not show that clients are back.
const REQUESTS_MIN: f64 = 10.0;
/// The evidence for a difference. It is high, because each node is compared with the same baseline many times.
const CLEAR: f64 = 20.0;

/// The part of its former traffic that a subject has kept.
struct Kept {
    part: f64,
    least: f64,
    evidence: f64,
    /// Its share of its data centre, now and before.
    shares: Option<[Share; 2]>,
}

impl Pair<'_> {
    /// Whether many requests failed before, and no fewer succeed now. Clients repeat failed requests, so a cured node
    /// gets fewer than its peers.
    fn is_fixed(&self) -> bool {
        let successes = |sum: &Sum<'_>| sum.per_minute * (1.0 - sum.failed(any).ratio());
        self.before.failed(any).ratio() >= AILING && successes(&self.now) >= successes(&self.before)
    }
}

impl Sample<'_> {
    fn share_kept(&self, subject: &Subject<'_>, own: [f64; 2], all: [f64; 2]) -> Kept {
        let minutes = self.lengths.map(|it| it.as_secs_f64() / 60.0);
        let [now, before] =
            [0, 1].map(|it| Share::new(own[it] * minutes[it], all[it] * minutes[it]));
        let part = now.ratio() / before.ratio().max(f64::MIN_POSITIVE);
        let (part, least) = match subject.group {
            Group::Node(_) if subject.is_baking() => (part, OF_NEW_NODE),
            Group::Node(_) => (part, OF_FINISHED_NODE),
            // An accepted absence crowds the untouched nodes more with each restart.
            _ if part >= 1.0 || self.canary.accepted.kept.contains_key(subject.place.name) => {
                (part, 0.0)
            }
            _ => (part * (1.0 - before.ratio()) / (1.0 - now.ratio()), OF_CHANGED_NODES),
        };
        Kept { part, least, evidence: before.evidence_above(now), shares: Some([now, before]) }
    }

    fn rate_kept(&self, Place { name, nodes, whole, .. }: &Place<'_>) -> Kept {
        let is_comparable = whole.now.nodes == nodes.len() && self.is_recent(self.canary.passed_at);
        let former =
            self.canary.quietest.get(*name).filter(|_| is_comparable).map_or(0.0, |it| real(*it));
        // At a fifth of the rate, each expected request gives about one unit of evidence.
        let evidence = former * self.lengths[0].as_secs_f64() / 60.0;
        Kept {
            part: (whole.now.per_minute + 1.0) / (former + 1.0),
            least: OF_DATA_CENTER,
            evidence,
            shares: None,
        }
    }

    pub fn traffic(&self, subject: &Subject<'_>) -> Reading {
        let (place, accepted) = (subject.place.name, &self.canary.accepted);
        let is_whole = matches!(subject.group, Group::Whole(_));
        if subject.role == Role::Untouched || !subject.has_clients {
            return Reading::Sound;
        }
        let Some((own, all)) = subject.own.rates.zip(subject.place.whole.rates) else {
            let is_needed = (subject.is_baking() || is_whole) && !accepted.unjudged.contains(place);
            return if is_needed { Reading::Bad(self.unread(subject)) } else { Reading::Thin };
        };
        let Kept { part, least, evidence, shares } = if is_whole {
            self.rate_kept(subject.place)
        } else {
            self.share_kept(subject, own, all)
        };
        let least =
            accepted.kept.get(place).map_or(least, |it| least.min(of_millionths(*it) / 2.0));
        let count = subject.own.now.requests;
        if part >= least || evidence < CLEAR || subject.own.is_fixed() {
            // A low share without enough evidence may be the noise of a small baseline.
            let needed = REQUESTS_MIN * if part < least { 5.0 } else { 1.0 };
            return if count >= needed { Reading::Sound } else { Reading::Thin };
        }
        let figures = shares.map_or_else(
            || format!("{:.0} requests a minute; before the change, {:.0}", own[0], own[1]),
            |[now, before]| format!("{now} of their data centre; before the change, {before}"),
        );
        Reading::Bad(Sign {
            text: format!(
                "{} have not returned. Perhaps they cannot connect or log in. They send {figures}",
                subject.clients()
            ),
            size: 1.0 - part,
            patience: RECONNECT_WITHIN + self.pace.outage * 2,
            harm: Harm {
                kept: [(place.into(), to_millionths(part))].into(),
                unjudged: (count < REQUESTS_MIN).then(|| place.into()).into_iter().collect(),
                ..Harm::default()
            },
        })
    }

    fn unread(&self, subject: &Subject<'_>) -> Sign {
        Sign {
            text: format!(
                "the metrics of {} cannot be read. Check --metrics-port, or port 9180 of a pod",
                subject.name
            ),
            size: 1.0,
            patience: self.pace.unit() * 4,
            harm: Harm { unjudged: [subject.place.name.into()].into(), ..Harm::default() },
        }
    }
}
