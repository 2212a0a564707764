//! The gate: a check of the cluster's health before each restart. It passes if both of these hold:
//!
//! - All nodes, except the one that restarts next, are healthy, see each other up, and have noticed
//!   each other's latest restart.
//! - Each node has compared schemas with every peer that it sees up, and neither of the two has
//!   restarted since.
//!
//! It is not enough that a restarted node reports itself ready. Its peers also need to notice the
//! restart, and the node that restarts next must not hold the only copy of any schema change.

use super::{health::Member, input::PlanInput};
use crate::{
    observation::{NodeName, UpgradeState},
    plan::blocker::Blocker,
};

/// Returns every reason why the health check fails. `next` is the pod to restart next. It is `None`
/// if all pods were restarted and the point of no return comes next. `allowed` lists the upgrade
/// states that are acceptable for a node.
pub(super) fn blockers(
    input: &PlanInput<'_>,
    next: Option<&NodeName>,
    allowed: &[UpgradeState],
) -> Vec<Blocker> {
    let mut waiting = Vec::new();
    let mut others = Vec::new();
    let mut next_member = None;
    for (name, view) in &input.observed.nodes {
        match (input.healthy(name, view), Some(name) == next) {
            (Ok(member), false) => others.push(member),
            (Ok(member), true) => next_member = Some(member),
            (Err(_), true) => {}
            (Err(why), false) => waiting.push(why),
        }
    }
    waiting
        .extend(others.iter().chain(&next_member).filter_map(|member| member.wrong_state(allowed)));
    for a in &others {
        waiting
            .extend(others.iter().filter(|b| b.name != a.name).filter_map(|b| disconnected(a, b)));
    }
    for (a, b) in next_member.iter().flat_map(|t| others.iter().flat_map(move |a| [(a, t), (t, a)]))
    {
        waiting.extend(if sees_up(a, b) { schema_not_exchanged(a, b) } else { None });
    }
    waiting
}

fn sees_up(a: &Member<'_>, b: &Member<'_>) -> bool {
    a.node.peers.get(&b.node.host).is_some_and(|peer| peer.up)
}

/// Checks the first node's view (`a`) of the second node (`b`). Returns a blocker if the first node
/// sees the second down, or has missed its latest restart. Also returns a blocker if the first node
/// has not received the second node's schema since that restart.
fn disconnected(a: &Member<'_>, b: &Member<'_>) -> Option<Blocker> {
    a.misses(b).or_else(|| schema_not_exchanged(a, b))
}

fn schema_not_exchanged(a: &Member<'_>, b: &Member<'_>) -> Option<Blocker> {
    let pulled = a.node.peers.get(&b.node.host).map(|peer| peer.pulled_from_generation);
    let exchanged = pulled == Some(b.node.generation);
    (!exchanged).then(|| Blocker::SchemaNotExchanged { by: a.name.clone(), from: b.name.clone() })
}
