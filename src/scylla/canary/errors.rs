//! Compares the share of failed requests with the baseline.

use super::{
    sample::{Comparison, DataCenter, Reading, Role, Sample, Subject, Symptom},
    share::{Share, of_millionths, to_millionths, whole},
    sum::Sum,
};
use crate::{
    stored::journal::canary::{Group, Harm},
    text::listed,
};

/// A pass rules out a rise of this size.
pub(super) const HARMFUL_RISE: f64 = 0.05;

/// A rise counts from half of the former share on, within these limits.
const MARGIN_MIN: f64 = 0.01;
const MARGIN_MAX: f64 = 0.03;

/// An accepted share of errors may vary by this factor.
const LEEWAY: f64 = 1.25;

const ERRORS_MIN: f64 = 5.0;

/// Further requests would not help, because the size of the baseline limits the evidence.
const REQUESTS_MAX: f64 = 5_000.0;

/// The evidence for a hint, for a difference, and against a harmful rise.
const SOME_EVIDENCE: f64 = 6.0;
pub(super) const CLEAR_EVIDENCE: f64 = 12.0;
const EVIDENCE_AGAINST_HARM: f64 = 16.0;

pub(super) fn figures(now: &Sum<'_>, before: &Sum<'_>) -> String {
    let kinds: Vec<_> = now.errors.keys().collect();
    let with = if kinds.is_empty() { String::new() } else { format!(" with {}", listed(&kinds)) };

    format!("{} have failed{with}; before the change, {}", now.failed(), before.failed())
}

/// Returns for how many units of time a rise may last. A small rise of time-outs may come from a
/// cold cache.
fn patience(rise: f64, is_of_timeouts: bool) -> i32 {
    if is_of_timeouts && rise < 0.028 {
        24
    } else if is_of_timeouts && rise < 0.15 {
        10
    } else {
        4
    }
}

/// Returns the `wide` share, which is more certain, unless the `narrow` one clearly differs.
fn narrowed(wide: Share, narrow: Share) -> Share {
    if narrow.evidence_against(wide.ratio()) >= CLEAR_EVIDENCE {
        // A small sample that is chosen for its few errors has too few.
        let corrected = (narrow.part + ERRORS_MIN) / narrow.whole;
        return narrow.at(corrected.min(wide.ratio()).max(narrow.ratio()));
    }

    wide
}

impl Comparison<'_> {
    /// Returns the rise of wrong statements on these nodes. `None` if they have no requests.
    pub fn drift(&self) -> Option<f64> {
        let now = self.now.statement_errors();
        let before = self.before.statement_errors();
        if now.whole == 0.0 {
            return None;
        }

        let has_risen = now.evidence_above(before) >= SOME_EVIDENCE;
        Some(if has_risen { now.ratio() - before.ratio() } else { 0.0 })
    }
}

impl Sample<'_> {
    pub fn errors(&self, subject: &Subject<'_>) -> Reading {
        let failed = subject.counts.now.failed();
        if failed.whole == 0.0 {
            return Reading::TooFewRequests;
        }

        let expected = self.expected(subject);
        let rise = failed.ratio() - expected.ratio();
        let evidence = failed.evidence_above(expected);

        // The course of a day explains a small rise above an old baseline.
        let is_fresh = self.canary.proven.is_empty() || self.is_recent(self.canary.before_at);
        let margin = if is_fresh {
            (expected.ratio() / 2.0).clamp(MARGIN_MIN, MARGIN_MAX)
        } else {
            MARGIN_MAX
        };
        if rise >= margin && evidence >= CLEAR_EVIDENCE && failed.part >= ERRORS_MIN {
            return Reading::Harmful(self.more_errors(subject, rise));
        }

        let is_harm_ruled_out = rise < HARMFUL_RISE
            && failed.evidence_against(expected.ratio() + HARMFUL_RISE) >= EVIDENCE_AGAINST_HARM;
        if is_harm_ruled_out || failed.whole >= REQUESTS_MAX {
            Reading::Healthy
        } else if rise >= margin && evidence >= SOME_EVIDENCE {
            Reading::Suspicious
        } else {
            Reading::TooFewRequests
        }
    }

    /// Estimates how many more requests rule a harmful rise out, if their share of errors stays.
    pub fn missing_requests(&self, subject: &Subject<'_>) -> Option<u64> {
        let failed = subject.counts.now.failed();
        let harmful = self.expected(subject).ratio() + HARMFUL_RISE;

        // The evidence grows in proportion to the requests.
        let of_one_request = Share::new(failed.ratio(), 1.0).evidence_against(harmful);
        let needed = (EVIDENCE_AGAINST_HARM / of_one_request).min(REQUESTS_MAX);
        (needed > failed.whole).then(|| whole(needed - failed.whole).max(1))
    }

    /// Returns the share that the subject would have now without the change, plus the accepted
    /// errors.
    fn expected(&self, subject: &Subject<'_>) -> Share {
        let Subject { data_center, counts, role, .. } = subject;
        let former = self.former(data_center, counts, Sum::failed);
        let mut ratio = former.ratio();

        // The baseline had errors on all nodes, which have gone from the untouched ones. If they
        // have gone from the changed ones alone, the change fixes them, and the others must wait
        // for it.
        let control_now = subject.control_group().now.failed();
        let control_before = self.former(data_center, subject.control_group(), Sum::failed);
        if matches!(role, Role::Baking | Role::Changed)
            && self.canary.accepted.errors.is_empty()
            && control_before.evidence_above(control_now) >= CLEAR_EVIDENCE
            && (ratio - control_before.ratio()).abs() < ratio / 3.0
        {
            ratio *= control_now.ratio() / control_before.ratio();
        }

        let mut accepted = 0.0;
        for (kind, accepted_rise) in &self.canary.accepted.errors {
            let rise = self.rise(subject, |other| other == kind);
            accepted += rise.min(LEEWAY * of_millionths(*accepted_rise));
        }

        let drift = self.drift(subject).min(counts.now.statement_errors().ratio());
        let excused = (drift + accepted).max(self.rise_of_peers(subject));
        former.at(ratio + excused)
    }

    /// Returns the rise of wrong statements that the change does not explain: an application may
    /// have begun to send them to nodes with and without the change.
    fn drift(&self, subject: &Subject<'_>) -> f64 {
        let control_group = subject.control_group();
        if subject.role == Role::Untouched && control_group.now.nodes == 0 {
            return 1.0;
        }
        if let Some(drift) = control_group.drift() {
            return drift;
        }

        let elsewhere = self.untouched.drift().unwrap_or(0.0);
        elsewhere.max(of_millionths(self.canary.drift))
    }

    /// Returns the rise on the other nodes that are as changed or untouched as this one. They are
    /// judged together, with far more requests. Alone, one of many nodes would exceed the margin by
    /// chance.
    fn rise_of_peers(&self, subject: &Subject<'_>) -> f64 {
        let Subject { group, data_center, counts, role, .. } = subject;
        let side = match (group, role) {
            (Group::Node(_), Role::Untouched) => &data_center.untouched,
            (Group::Node(_), Role::Baking | Role::Changed) => &data_center.changed,
            _ => return 0.0,
        };

        let of_side = side.now.failed();
        let of_node = counts.now.failed();
        let of_peers = Share::new(of_side.part - of_node.part, of_side.whole - of_node.whole);
        if of_peers.whole < of_node.whole {
            return 0.0;
        }

        let former = self.former(data_center, side, Sum::failed);
        (of_peers.ratio() - former.ratio()).max(0.0)
    }

    /// Returns the rise of these kinds of errors since the baseline.
    fn rise(&self, subject: &Subject<'_>, is_counted: impl Fn(&str) -> bool) -> f64 {
        let Subject { data_center, counts, .. } = subject;
        let now = counts.now.failed_with(&is_counted);
        let former = self.former(data_center, counts, |sum| sum.failed_with(&is_counted));

        (now.ratio() - former.ratio()).max(0.0)
    }

    fn more_errors(&self, subject: &Subject<'_>, rise: f64) -> Symptom {
        let Comparison { now, before, .. } = &subject.counts;

        let mut harm = Harm::default();
        for kind in now.errors.keys() {
            let rise_of_kind = self.rise(subject, |other| other == *kind);
            harm.errors.insert((*kind).into(), to_millionths(rise_of_kind));
        }

        let is_of_timeouts = self.rise(subject, |kind| kind.ends_with("timeout")) > rise / 2.0;
        Symptom {
            text: format!("{} get more errors: {}", subject.clients(), figures(now, before)),
            size: rise,
            patience: self.pace.unit() * patience(rise, is_of_timeouts),
            harm,
        }
    }

    /// Returns a share of errors of some nodes in the baseline. Few requests borrow the certainty
    /// of their data centre, or of the cluster.
    fn former<'s>(
        &'s self,
        data_center: &DataCenter<'s>,
        counts: &Comparison<'s>,
        share: impl Fn(&Sum<'s>) -> Share,
    ) -> Share {
        let of_data_center = narrowed(share(&self.baseline), share(&data_center.whole.before));
        narrowed(of_data_center, share(&counts.before))
    }
}
