//! Counts the clients before the first stop.

use super::{
    errors::{CLEAR, HARMFUL, any, is_of_statement},
    sample::{Count, Pace, Role, Sum},
    share::{real, to_millionths},
};
use crate::stored::journal::canary::{BakeTime, Canary, Harm, Tally, Verdict};

/// The requests of a baseline without errors, and of one with some.
const REQUESTS: [u64; 2] = [300, 2_000];
const REQUESTS_OF_EACH_NODE: u64 = 30;
/// A higher share of the servers' errors may be a burst, which would hide harm. So the count goes on for a while.
const USUAL_ERRORS: f64 = 0.01;

/// Adds one count to the baseline. It passes once it is large enough.
pub(super) fn add(
    canary: &mut Canary,
    bake_time: &mut BakeTime,
    (nodes, count): (&[Count<'_>], &Tally),
    pace: Pace,
) -> Verdict {
    let [sum, last] = [&bake_time.tally, count].map(|it| Sum::of(it.values()).failed(any));
    if sum.evidence_above(last) >= CLEAR && sum.ratio() > last.ratio() + USUAL_ERRORS {
        bake_time.tally.clone_from(count);
    }
    (canary.before, canary.before_at) =
        (without_early_errors(&bake_time.tally, nodes), Some(bake_time.counted_at));
    let needed =
        REQUESTS[usize::from(sum.part > 0.0)].max(REQUESTS_OF_EACH_NODE * nodes.len() as u64);
    let of_servers = Sum::of(bake_time.tally.values()).failed(|it| !is_of_statement(it));
    let time = if of_servers.whole < real(needed) {
        pace.unit() * 24
    } else if of_servers.ratio() > USUAL_ERRORS {
        pace.unit() * 4
    } else {
        pace.unit().min(super::COUNT_FOR[1])
    };

    // The errors of a node that has just started may fade, as those of a cold cache do. Only a
    // count with enough requests shows that.
    let is_small = |node: &Count<'_>| {
        count.get(&node.host).is_none_or(|own| own.requests < REQUESTS_OF_EACH_NODE)
    };
    let lacks_requests = nodes.iter().any(|node| node.role == Role::Changed && is_small(node));
    let early_harm =
        early_harm(canary, if lacks_requests { &bake_time.tally } else { count }, nodes);
    let time = if early_harm.is_some() { time.max(pace.unit() * 4) } else { time };
    if bake_time.counted_at.duration_since(bake_time.began_at) < time {
        return Verdict::Wait("their requests are counted before the next change".into());
    }

    let Some((text, harm)) = early_harm else {
        // Only requests show that a harm has gone.
        if canary.seen.is_some() && last.whole == 0.0 {
            return Verdict::Fail(
                "the clients have got errors on a changed node, and have left".into(),
            );
        }
        return Verdict::Pass;
    };
    canary.seen = Some(harm);
    Verdict::Fail(text)
}

/// Finds a node that has the change already, and clearly more errors than the untouched ones.
fn early_harm(canary: &Canary, count: &Tally, nodes: &[Count<'_>]) -> Option<(String, Harm)> {
    let with_role = |role: Role| nodes.iter().filter(move |node| node.role == role);
    let untouched = Sum::of(with_role(Role::Untouched).filter_map(|node| count.get(&node.host)));
    let usual = untouched.failed(any);
    if usual.whole == 0.0 || !canary.accepted.errors.is_empty() {
        return None;
    }

    with_role(Role::Changed).find_map(|node| {
        let own = Sum::of(count.get(&node.host));
        let failed = own.failed(any);
        if failed.ratio() < usual.ratio() + HARMFUL || failed.evidence_above(usual) < CLEAR {
            return None;
        }

        let text = format!(
            "{} has the change, and its clients get more errors: {failed} have failed; on the \
             untouched nodes, {usual}",
            node.name
        );
        let share = |(kind, count): (&&str, &f64)| {
            ((*kind).to_owned(), to_millionths(count / own.requests))
        };
        Some((text, Harm { errors: own.errors.iter().map(share).collect(), ..Harm::default() }))
    })
}

/// A node that has the change already may suffer from it. It gets the share of errors of the untouched nodes.
fn without_early_errors(tally: &Tally, nodes: &[Count<'_>]) -> Tally {
    let (untouched, early): (Vec<_>, Vec<_>) =
        nodes.iter().partition(|it| it.role == Role::Untouched);
    let mut sum = crate::observation::Traffic::default();
    untouched.iter().filter_map(|it| tally.get(&it.host)).for_each(|it| sum.add(it));
    let mut tally = tally.clone();
    for node in early {
        let Some(own) = tally.get_mut(&node.host) else { continue };
        let scaled = |count: &u64| count.saturating_mul(own.requests) / sum.requests.max(1);
        own.errors = sum.errors.iter().map(|(kind, count)| (kind.clone(), scaled(count))).collect();
    }
    tally
}
