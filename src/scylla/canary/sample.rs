//! The counts of one trial beside the baseline, and the result of one comparison.

use super::share::{Share, real};
use crate::{
    observation::Traffic,
    stored::journal::canary::{Canary, Group, Harm, Tally},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use uuid::Uuid;

/// A data centre with fewer requests a minute has no clients.
pub(crate) const PER_MINUTE_MIN: u64 = 30;
/// Neither has a node with fewer requests in the baseline, or with less than a tenth of an even share.
const REQUESTS_MIN: f64 = 3.0;

/// One count of one node.
pub(crate) struct Count<'a> {
    pub host: Uuid,
    pub name: &'a str,
    pub data_center: &'a str,
    pub process: Option<Timestamp>,
    pub role: Role,
    /// `None` if its metrics cannot be read.
    pub traffic: Option<&'a Traffic>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Untouched,
    /// It has just returned with the change.
    Baking,
    Changed,
    /// It has an earlier change that may be bad, and its turn is still to come. So it is not judged.
    Stale,
}

#[derive(Clone, Copy)]
pub(crate) struct Pace {
    /// The time without harm that the first node of a data centre needs, and any node after harm.
    pub canary: SignedDuration,
    /// For how long the node on trial was away.
    pub outage: SignedDuration,
}

impl Pace {
    /// The other times of the watch are multiples of this one.
    pub(super) fn unit(self) -> SignedDuration {
        self.canary.clamp(SignedDuration::from_secs(2), SignedDuration::from_mins(2))
    }
}

pub(super) enum Reading {
    /// The counts rule harm out.
    Sound,
    /// They are too few for that, and show none.
    Thin,
    /// They point at harm, which chance can still explain.
    Doubtful,
    Bad(Sign),
}

pub(super) struct Sign {
    pub text: String,
    /// From 0 to 1.
    pub size: f64,
    /// For how long it may last.
    pub patience: SignedDuration,
    pub harm: Harm,
}

/// The counts of some nodes in one tally.
#[derive(Clone, Default)]
pub(super) struct Sum<'a> {
    pub requests: f64,
    pub errors: BTreeMap<&'a str, f64>,
    /// A node that has missed a count has its mean rate here.
    pub per_minute: f64,
    /// The number of nodes that were counted.
    pub nodes: usize,
}

impl<'a> Sum<'a> {
    pub fn of(all: impl IntoIterator<Item = &'a Traffic>) -> Self {
        let mut sum = Self::default();
        for it in all {
            sum.nodes += 1;
            sum.requests += real(it.requests);
            sum.per_minute += real(it.requests) * 60_000.0 / real(it.millis.max(1));
            for (kind, count) in &it.errors {
                *sum.errors.entry(kind).or_default() += real(*count);
            }
        }
        sum
    }

    /// Returns the share of the requests that have failed in these ways.
    pub fn failed(&self, counts: impl Fn(&str) -> bool) -> Share {
        Share::new(
            self.errors.iter().filter(|it| counts(it.0)).fold(0.0, |sum, it| sum + it.1),
            self.requests,
        )
    }
}

/// Some nodes in the trial, and in the baseline.
#[derive(Clone)]
pub(super) struct Pair<'a> {
    pub now: Sum<'a>,
    pub before: Sum<'a>,
    /// The requests a minute now and before, of the nodes that both tallies have.
    pub rates: Option<[f64; 2]>,
}

/// A data centre.
pub(super) struct Place<'a> {
    pub name: &'a str,
    pub nodes: Vec<&'a Count<'a>>,
    pub whole: Pair<'a>,
    pub untouched: Pair<'a>,
    pub changed: Pair<'a>,
}

pub(super) struct Sample<'a> {
    pub canary: &'a Canary,
    tally: &'a Tally,
    pub pace: Pace,
    pub now: Timestamp,
    /// The counted time of the trial, and that of the baseline.
    pub lengths: [SignedDuration; 2],
    pub baseline: Sum<'a>,
    pub untouched: Pair<'a>,
    places: Vec<Place<'a>>,
}

/// A group with its counts.
pub(super) struct Subject<'a> {
    pub group: Group,
    pub place: &'a Place<'a>,
    pub own: Pair<'a>,
    /// Its name in a sentence.
    pub name: String,
    pub role: Role,
    pub has_clients: bool,
}

fn length(tally: &Tally) -> SignedDuration {
    SignedDuration::from_millis(
        tally.values().map(|it| it.millis.cast_signed()).max().unwrap_or_default(),
    )
}

pub(super) fn by_place<'a>(nodes: &'a [Count<'a>]) -> BTreeMap<&'a str, Vec<&'a Count<'a>>> {
    let mut places = BTreeMap::<_, Vec<_>>::new();
    for it in nodes {
        places.entry(it.data_center).or_default().push(it);
    }
    places
}

impl<'a> Pair<'a> {
    fn of(tallies: [&'a Tally; 2], nodes: &[&Count<'_>], has: impl Fn(Role) -> bool) -> Self {
        let chosen = nodes.iter().filter(|it| it.role != Role::Stale && has(it.role));
        let counts: Vec<_> = chosen.map(|node| tallies.map(|it| it.get(&node.host))).collect();
        let [now, before] = [0, 1].map(|side| Sum::of(counts.iter().filter_map(|it| it[side])));
        let in_both = || counts.iter().filter_map(|[now, before]| Some([(*now)?, (*before)?]));
        let rates = in_both()
            .next()
            .map(|_| [0, 1].map(|side| Sum::of(in_both().map(|it| it[side])).per_minute));
        Self { now, before, rates }
    }
}

impl<'a> Sample<'a> {
    pub fn new(
        canary: &'a Canary,
        tally: &'a Tally,
        nodes: &'a [Count<'a>],
        (pace, now): (Pace, Timestamp),
    ) -> Self {
        let both = [tally, &canary.before];
        let untouched = |nodes: &[&Count<'_>]| Pair::of(both, nodes, |it| it == Role::Untouched);
        let summed = |(name, nodes): (_, Vec<_>)| Place {
            whole: Pair::of(both, &nodes, |_| true),
            changed: Pair::of(both, &nodes, |it| it != Role::Untouched),
            untouched: untouched(&nodes),
            name,
            nodes,
        };
        Self {
            lengths: both.map(length),
            baseline: Sum::of(canary.before.values()),
            untouched: untouched(&Vec::from_iter(nodes)),
            places: by_place(nodes).into_iter().map(summed).collect(),
            canary,
            tally,
            pace,
            now,
        }
    }

    /// Whether this time is too recent for the course of a day to explain a difference. No halt expires so.
    pub fn is_recent(&self, at: Option<Timestamp>) -> bool {
        self.canary.seen.is_some()
            || at.is_some_and(|at| self.now.duration_since(at) < SignedDuration::from_hours(1))
    }

    /// Returns all groups, the nodes on trial first.
    pub fn subjects(&self) -> Vec<Subject<'_>> {
        let mut all = Vec::new();
        for place @ Place { name, whole, .. } in &self.places {
            let least =
                REQUESTS_MIN.max(whole.before.requests / real(place.nodes.len() as u64 * 10));
            let mut add = |group, name, own: Pair<'a>, role| {
                let has_clients =
                    whole.before.per_minute >= real(PER_MINUTE_MIN) && own.before.requests >= least;
                all.push(Subject { group, place, own, name, role, has_clients });
            };
            let key = || (*name).to_owned();
            add(
                Group::Changed(key()),
                format!("the changed nodes of {name}"),
                place.changed.clone(),
                Role::Changed,
            );
            add(
                Group::Untouched(key()),
                format!("the untouched nodes of {name}"),
                place.untouched.clone(),
                Role::Untouched,
            );
            add(Group::Whole(key()), format!("the nodes of {name}"), whole.clone(), Role::Changed);
            for node in &place.nodes {
                add(
                    Group::Node(node.host),
                    node.name.into(),
                    Pair::of([self.tally, &self.canary.before], &[node], |_| true),
                    node.role,
                );
            }
        }
        all.sort_by_key(|it| !it.is_baking());
        all
    }
}

impl Subject<'_> {
    pub fn is_baking(&self) -> bool {
        self.role == Role::Baking
    }

    pub fn clients(&self) -> String {
        if self.is_baking() {
            "its clients".into()
        } else {
            format!("the clients of {}", self.name)
        }
    }
}
