//! The counts of one bake time beside the baseline, and the result of one comparison.

use super::{share::real, sum::Sum};
use crate::stored::{
    journal::canary::{Canary, Group, Harm, Tally},
    traffic::Traffic,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use uuid::Uuid;

/// A data centre with fewer requests a minute has no clients.
pub(crate) const PER_MINUTE_MIN: u64 = 30;

/// A node with fewer requests in the baseline has no clients.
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
    /// For how long the baking node was away.
    pub outage: SignedDuration,
}

impl Pace {
    /// The other times of the analysis are multiples of this one.
    pub(super) fn unit(self) -> SignedDuration {
        self.canary.clamp(SignedDuration::from_secs(2), SignedDuration::from_mins(2))
    }
}

pub(super) enum Reading {
    /// The counts rule harm out.
    Healthy,
    /// The counts show no harm, but cannot rule it out.
    TooFewRequests,
    /// The counts point at harm, which chance can still explain.
    Suspicious,
    Harmful(Symptom),
}

pub(super) struct Symptom {
    pub text: String,
    /// From 0 to 1.
    pub size: f64,
    /// For how long it may last.
    pub patience: SignedDuration,
    pub harm: Harm,
}

/// Some nodes in the bake time, and in the baseline.
#[derive(Clone)]
pub(super) struct Comparison<'a> {
    pub now: Sum<'a>,
    pub before: Sum<'a>,
    /// `None` unless a node was counted both times.
    pub rates: Option<Rates>,
}

/// The requests a minute of the nodes that were counted both times.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub now: f64,
    pub before: f64,
}

impl<'a> Comparison<'a> {
    fn of<'n>(
        tally: &'a Tally,
        baseline: &'a Tally,
        nodes: impl IntoIterator<Item = &'n Count<'n>>,
    ) -> Self {
        let judged = nodes.into_iter().filter(|node| node.role != Role::Stale);
        let hosts: Vec<_> = judged.map(|node| node.host).collect();

        let mut rates = None::<Rates>;
        for host in &hosts {
            if let (Some(now), Some(before)) = (tally.get(host), baseline.get(host)) {
                let rates = rates.get_or_insert_default();
                rates.now += Sum::of([now]).per_minute;
                rates.before += Sum::of([before]).per_minute;
            }
        }

        Self {
            now: Sum::of(hosts.iter().filter_map(|host| tally.get(host))),
            before: Sum::of(hosts.iter().filter_map(|host| baseline.get(host))),
            rates,
        }
    }
}

pub(super) struct DataCenter<'a> {
    pub name: &'a str,
    pub nodes: Vec<&'a Count<'a>>,
    pub whole: Comparison<'a>,
    pub untouched: Comparison<'a>,
    pub changed: Comparison<'a>,
}

pub(super) struct Sample<'a> {
    pub canary: &'a Canary,
    tally: &'a Tally,
    pub pace: Pace,
    pub now: Timestamp,
    /// The time that the tally covers.
    pub duration: SignedDuration,
    pub baseline_duration: SignedDuration,
    pub baseline: Sum<'a>,
    /// The untouched nodes of all data centres.
    pub untouched: Comparison<'a>,
    data_centers: Vec<DataCenter<'a>>,
}

/// A group of nodes that is judged, with its counts.
pub(super) struct Subject<'a> {
    pub group: Group,
    pub data_center: &'a DataCenter<'a>,
    pub counts: Comparison<'a>,
    /// Its name in a sentence.
    pub name: String,
    pub role: Role,
}

fn duration(tally: &Tally) -> SignedDuration {
    let longest = tally.values().map(|traffic| traffic.millis.cast_signed()).max();
    SignedDuration::from_millis(longest.unwrap_or(0))
}

pub(super) fn by_data_center<'a>(nodes: &'a [Count<'a>]) -> BTreeMap<&'a str, Vec<&'a Count<'a>>> {
    let mut data_centers = BTreeMap::<_, Vec<_>>::new();
    for node in nodes {
        data_centers.entry(node.data_center).or_default().push(node);
    }

    data_centers
}

impl<'a> Sample<'a> {
    pub fn new(
        canary: &'a Canary,
        tally: &'a Tally,
        nodes: &'a [Count<'a>],
        pace: Pace,
        now: Timestamp,
    ) -> Self {
        let baseline = &canary.before;

        let mut data_centers = Vec::new();
        for (name, nodes) in by_data_center(nodes) {
            let (untouched, changed): (Vec<_>, Vec<_>) =
                nodes.iter().copied().partition(|node| node.role == Role::Untouched);

            data_centers.push(DataCenter {
                name,
                whole: Comparison::of(tally, baseline, nodes.iter().copied()),
                untouched: Comparison::of(tally, baseline, untouched),
                changed: Comparison::of(tally, baseline, changed),
                nodes,
            });
        }

        let untouched = nodes.iter().filter(|node| node.role == Role::Untouched);
        Self {
            canary,
            tally,
            pace,
            now,
            duration: duration(tally),
            baseline_duration: duration(baseline),
            baseline: Sum::of(baseline.values()),
            untouched: Comparison::of(tally, baseline, untouched),
            data_centers,
        }
    }

    /// Whether this time is too recent for the course of a day to explain a difference. After a
    /// halt every time is, so that no halt expires.
    pub fn is_recent(&self, at: Option<Timestamp>) -> bool {
        self.canary.seen.is_some()
            || at.is_some_and(|at| self.now.duration_since(at) < SignedDuration::from_hours(1))
    }

    /// Returns all groups, the baking nodes first.
    pub fn subjects(&self) -> Vec<Subject<'_>> {
        let mut subjects = Vec::new();

        for data_center in &self.data_centers {
            let DataCenter { name, nodes, whole, untouched, changed } = data_center;
            let mut add = |group, name, counts, role| {
                subjects.push(Subject { group, data_center, counts, name, role });
            };

            let group = Group::Changed((*name).into());
            add(group, format!("the changed nodes of {name}"), changed.clone(), Role::Changed);

            let group = Group::Untouched((*name).into());
            add(
                group,
                format!("the untouched nodes of {name}"),
                untouched.clone(),
                Role::Untouched,
            );

            let group = Group::Whole((*name).into());
            add(group, format!("the nodes of {name}"), whole.clone(), Role::Changed);

            for node in nodes {
                let counts = Comparison::of(self.tally, &self.canary.before, [*node]);
                add(Group::Node(node.host), node.name.into(), counts, node.role);
            }
        }

        subjects.sort_by_key(|subject| !subject.is_baking());
        subjects
    }
}

impl<'a> Subject<'a> {
    pub fn is_baking(&self) -> bool {
        self.role == Role::Baking
    }

    pub const fn is_whole_data_center(&self) -> bool {
        matches!(self.group, Group::Whole(_))
    }

    /// Whether its data centre had clients in the baseline, and it got a tenth of an even share.
    pub fn has_clients(&self) -> bool {
        let DataCenter { whole, nodes, .. } = self.data_center;
        let tenth_of_even_share = whole.before.requests / real(nodes.len() as u64 * 10);

        whole.before.per_minute >= real(PER_MINUTE_MIN)
            && self.counts.before.requests >= REQUESTS_MIN.max(tenth_of_even_share)
    }

    /// Returns the nodes of its data centre that are on the other side of the change.
    pub fn control_group(&self) -> &'a Comparison<'a> {
        if self.role == Role::Untouched {
            &self.data_center.changed
        } else {
            &self.data_center.untouched
        }
    }

    pub fn clients(&self) -> String {
        if self.is_baking() {
            "its clients".into()
        } else {
            format!("the clients of {}", self.name)
        }
    }
}
