//! Counts the clients before the first stop.

use super::{
    LATER_COUNT,
    errors::{CLEAR_EVIDENCE, HARMFUL_RISE},
    sample::{Count, Pace, Role},
    share::{real, to_millionths},
    sum::Sum,
};
use crate::stored::{
    journal::canary::{BakeTime, Canary, Harm, Tally, Verdict},
    traffic::Traffic,
};
use k8s_openapi::jiff::SignedDuration;

const REQUESTS_WITHOUT_ERRORS: u64 = 300;
const REQUESTS_WITH_ERRORS: u64 = 2_000;
const REQUESTS_OF_EACH_NODE: u64 = 30;

/// A higher share of server errors may be a burst, which would hide harm. So the count goes on for
/// a while.
const USUAL_ERRORS: f64 = 0.01;

/// Adds the `latest` count to the baseline. The baseline passes once it is large enough.
pub(super) fn add(
    canary: &mut Canary,
    bake_time: &mut BakeTime,
    nodes: &[Count<'_>],
    latest: &Tally,
    pace: Pace,
) -> Verdict {
    let failed = Sum::of(bake_time.tally.values()).failed();
    let failed_lately = Sum::of(latest.values()).failed();

    // A burst of errors has ended, so the baseline begins again.
    if failed.evidence_above(failed_lately) >= CLEAR_EVIDENCE
        && failed.ratio() > failed_lately.ratio() + USUAL_ERRORS
    {
        bake_time.tally.clone_from(latest);
    }
    canary.before = without_early_errors(&bake_time.tally, nodes);
    canary.before_at = Some(bake_time.counted_at);

    // The errors of a node that has just started may fade, as those of a cold cache do. Only a
    // count with enough requests shows that.
    let lacks_requests = with_role(nodes, Role::Changed).any(|node| {
        latest.get(&node.host).is_none_or(|traffic| traffic.requests < REQUESTS_OF_EACH_NODE)
    });
    let judged = if lacks_requests { &bake_time.tally } else { latest };
    let early_harm = early_harm(canary, judged, nodes);

    let mut duration = duration(&bake_time.tally, nodes, failed.part > 0.0, pace);
    if early_harm.is_some() {
        duration = duration.max(pace.unit() * 4);
    }
    if bake_time.counted_at.duration_since(bake_time.began_at) < duration {
        return Verdict::Wait(format!(
            "their requests are counted before the next change, for about {} min in all. {}",
            duration.as_secs().unsigned_abs().div_ceil(60),
            super::verdict::WITHOUT_CLIENTS
        ));
    }

    if let Some((text, harm)) = early_harm {
        canary.seen = Some(harm);
        return Verdict::Fail(text);
    }

    // Only requests show that a harm has gone.
    if canary.seen.is_some() && failed_lately.whole == 0.0 {
        return Verdict::Fail(
            "the clients have got errors on a changed node, and have left".into(),
        );
    }

    Verdict::Pass
}

fn with_role<'a>(nodes: &'a [Count<'a>], role: Role) -> impl Iterator<Item = &'a Count<'a>> {
    nodes.iter().filter(move |node| node.role == role)
}

/// Returns for how long a baseline with these requests is counted.
fn duration(tally: &Tally, nodes: &[Count<'_>], has_errors: bool, pace: Pace) -> SignedDuration {
    let of_cluster = if has_errors { REQUESTS_WITH_ERRORS } else { REQUESTS_WITHOUT_ERRORS };
    let needed = of_cluster.max(REQUESTS_OF_EACH_NODE * nodes.len() as u64);
    let server_errors = Sum::of(tally.values()).server_errors();

    if server_errors.whole < real(needed) {
        pace.unit() * 24
    } else if server_errors.ratio() > USUAL_ERRORS {
        pace.unit() * 4
    } else {
        pace.unit().min(LATER_COUNT)
    }
}

/// Finds a node that has the change already, and clearly more errors than the untouched ones.
fn early_harm(canary: &Canary, tally: &Tally, nodes: &[Count<'_>]) -> Option<(String, Harm)> {
    let untouched = with_role(nodes, Role::Untouched).filter_map(|node| tally.get(&node.host));
    let usual = Sum::of(untouched).failed();
    if usual.whole == 0.0 || !canary.accepted.errors.is_empty() {
        return None;
    }

    for node in with_role(nodes, Role::Changed) {
        let sum = Sum::of(tally.get(&node.host));
        let failed = sum.failed();
        if failed.ratio() < usual.ratio() + HARMFUL_RISE
            || failed.evidence_above(usual) < CLEAR_EVIDENCE
        {
            continue;
        }

        let mut harm = Harm::default();
        for (kind, count) in sum.errors {
            harm.errors.insert(kind.into(), to_millionths(count / sum.requests));
        }

        let text = format!(
            "{} has the change, and its clients get more errors: {failed} have failed; on the \
             untouched nodes, {usual}",
            node.name
        );
        return Some((text, harm));
    }

    None
}

/// A node that has the change already may suffer from it. So it gets the share of errors of the
/// untouched nodes.
fn without_early_errors(tally: &Tally, nodes: &[Count<'_>]) -> Tally {
    let mut untouched = Traffic::default();
    for traffic in with_role(nodes, Role::Untouched).filter_map(|node| tally.get(&node.host)) {
        untouched.add(traffic);
    }

    let mut tally = tally.clone();
    for node in nodes.iter().filter(|node| node.role != Role::Untouched) {
        let Some(traffic) = tally.get_mut(&node.host) else { continue };

        traffic.errors.clone_from(&untouched.errors);
        for count in traffic.errors.values_mut() {
            *count = count.saturating_mul(traffic.requests) / untouched.requests.max(1);
        }
    }

    tally
}
