//! Compares the share of failed requests with the baseline.

use super::{
    sample::{Pair, Place, Reading, Role, Sample, Sign, Subject, Sum},
    share::{Share, of_millionths, to_millionths},
};
use crate::{
    stored::journal::canary::{Group, Harm},
    text::listed,
};

/// Drivers cause these errors when they connect to a new process, and handle them by themselves.
pub(super) const OF_ANY_RESTART: [&str; 3] = ["unprepared", "is_bootstrapping", "protocol_error"];
/// The coordinator alone decides on these. A changed replica causes all other errors on untouched nodes, too.
const OF_STATEMENTS: [&str; 6] =
    ["invalid", "syntax_error", "unauthorized", "authentication", "already_exists", "config_error"];

/// A pass rules out a rise of this size.
pub(super) const HARMFUL: f64 = 0.05;
/// A rise counts from half of the former share on, within these limits. An old baseline needs the upper one.
const MARGIN: [f64; 2] = [0.01, 0.03];
/// For how many units of time a rise may last. A rise of time-outs below each size may be a cold cache, and gets more.
const LASTS: i32 = 4;
const COLD_LASTS: [(f64, i32); 2] = [(0.028, 24), (0.15, 10)];
/// An accepted share of errors may vary by this factor.
const LEEWAY: f64 = 1.25;
const ERRORS_MIN: f64 = 5.0;
/// Further requests would not help, because the size of the baseline limits the evidence.
const REQUESTS_MAX: f64 = 5_000.0;
/// The evidence for a hint, for a difference, and against a harmful rise.
const HINT: f64 = 6.0;
pub(super) const CLEAR: f64 = 12.0;
const RULED_OUT: f64 = 16.0;

pub(super) const fn any(_: &str) -> bool {
    true
}

pub(super) fn is_of_statement(kind: &str) -> bool {
    OF_STATEMENTS.contains(&kind)
}

pub(super) fn figures(now: &Sum<'_>, before: &Sum<'_>) -> String {
    let kinds: Vec<_> = now.errors.keys().collect();
    let with = if kinds.is_empty() { String::new() } else { format!(" with {}", listed(&kinds)) };
    format!("{} have failed{with}; before the change, {}", now.failed(any), before.failed(any))
}

impl Pair<'_> {
    /// Returns the rise of wrong statements on these nodes, if they have requests.
    pub fn drift(&self) -> Option<f64> {
        let [now, before] = [&self.now, &self.before].map(|it| it.failed(is_of_statement));
        (now.whole > 0.0).then(|| {
            if now.evidence_above(before) >= HINT { now.ratio() - before.ratio() } else { 0.0 }
        })
    }
}

impl Sample<'_> {
    /// Few requests borrow the certainty of their data centre, or of the cluster, unless they differ from it.
    fn former(&self, place: &Place<'_>, own: &Pair<'_>, counts: impl Fn(&str) -> bool) -> Share {
        let narrower = [&place.whole.before, &own.before].map(|it| it.failed(&counts));
        narrower.into_iter().fold(self.baseline.failed(&counts), |wide, narrow| {
            // A small sample that is chosen for its few errors has too few.
            let fair = narrow.at(((narrow.part + ERRORS_MIN) / narrow.whole)
                .min(wide.ratio())
                .max(narrow.ratio()));
            if narrow.evidence_against(wide.ratio()) >= CLEAR { fair } else { wide }
        })
    }

    fn rise(&self, Subject { place, own, .. }: &Subject<'_>, counts: impl Fn(&str) -> bool) -> f64 {
        (own.now.failed(&counts).ratio() - self.former(place, own, &counts).ratio()).max(0.0)
    }

    /// Returns the share that the subject would have now without the change, plus the accepted errors.
    fn expected(&self, subject @ Subject { place, own, .. }: &Subject<'_>) -> Share {
        let control =
            if subject.role == Role::Untouched { &place.changed } else { &place.untouched };
        let former = self.former(place, own, any);
        let mut ratio = former.ratio();
        // The baseline had errors on all nodes, which have gone from the untouched ones. If they have gone
        // from the changed ones alone, the change is their cure, and the others must wait for it.
        let (now, before) = (control.now.failed(any), self.former(place, control, any));
        if matches!(subject.role, Role::Baking | Role::Changed)
            && self.canary.accepted.errors.is_empty()
            && before.evidence_above(now) >= CLEAR
            && (ratio - before.ratio()).abs() < ratio / 3.0
        {
            ratio *= now.ratio() / before.ratio();
        }
        // An application may have begun to send wrong statements to nodes with and without the change.
        let elsewhere =
            || self.untouched.drift().unwrap_or_default().max(of_millionths(self.canary.drift));
        let drift = if subject.role == Role::Untouched && control.now.nodes == 0 {
            1.0
        } else {
            control.drift().unwrap_or_else(elsewhere)
        };
        let accepted = self.canary.accepted.errors.iter().map(|(kind, rise)| {
            self.rise(subject, |it| it == kind).min(LEEWAY * of_millionths(*rise))
        });
        let excused = drift.min(own.now.failed(is_of_statement).ratio()) + accepted.sum::<f64>();
        former.at(ratio + excused.max(self.rise_of_peers(subject)))
    }

    /// Returns the rise on the other nodes that are as changed or untouched as this one. They are judged
    /// together, with far more requests. Alone, one of many nodes would exceed the margin by chance.
    fn rise_of_peers(&self, Subject { group, place, own, role, .. }: &Subject<'_>) -> f64 {
        let side = match (group, role) {
            (Group::Node(_), Role::Untouched) => &place.untouched,
            (Group::Node(_), Role::Baking | Role::Changed) => &place.changed,
            _ => return 0.0,
        };

        let (all, own) = (side.now.failed(any), own.now.failed(any));
        let peers = Share::new(all.part - own.part, all.whole - own.whole);
        if peers.whole < own.whole {
            return 0.0;
        }

        (peers.ratio() - self.former(place, side, any).ratio()).max(0.0)
    }

    pub fn errors(&self, subject: &Subject<'_>) -> Reading {
        let now = subject.own.now.failed(any);
        if now.whole == 0.0 {
            return Reading::Thin;
        }
        let expected = self.expected(subject);
        let is_fresh = self.canary.proven.is_empty() || self.is_recent(self.canary.before_at);
        let margin = (expected.ratio() / 2.0).clamp(MARGIN[usize::from(!is_fresh)], MARGIN[1]);
        let (rise, evidence) = (now.ratio() - expected.ratio(), now.evidence_above(expected));
        if rise >= margin && evidence >= CLEAR && now.part >= ERRORS_MIN {
            Reading::Bad(self.sign(subject, rise))
        } else if now.whole >= REQUESTS_MAX
            || (rise < HARMFUL && now.evidence_against(expected.ratio() + HARMFUL) >= RULED_OUT)
        {
            Reading::Sound
        } else if rise >= margin && evidence >= HINT {
            Reading::Doubtful
        } else {
            Reading::Thin
        }
    }

    fn sign(&self, subject @ Subject { own, .. }: &Subject<'_>, size: f64) -> Sign {
        let errors = own
            .now
            .errors
            .keys()
            .map(|&kind| (kind.into(), to_millionths(self.rise(subject, |it| it == kind))))
            .collect();
        let may_be_cold = self.rise(subject, |it| it.ends_with("timeout")) > size / 2.0;
        Sign {
            text: format!(
                "{} get more errors: {}",
                subject.clients(),
                figures(&own.now, &own.before)
            ),
            size,
            patience: self.pace.unit()
                * COLD_LASTS.iter().find(|it| may_be_cold && size < it.0).map_or(LASTS, |it| it.1),
            harm: Harm { errors, ..Harm::default() },
        }
    }
}
