//! Checks that an operator restarts one node at a time. After restarting a node, the operator must
//! wait for it to come back before restarting another node that serves clients.
//!
//! As an exception, the operator may always evict a pod that serves no clients. What it may do
//! until that pod is ready again depends on whether the pod matched its StatefulSet's template:
//!
//! * If the pod matched, the check ignores the eviction. The operator may restart any other node.
//! * If the pod did not match, the operator must not evict a pod that serves clients, but may
//!   restart nodes in place. A recovery needs these restarts, and cannot wait for the evicted pod:
//!   if the pod comes back without data, it becomes ready only after the recovery.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::{events::Events, process::Pid};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct OneRestart {
    /// The nodes that an operator has restarted and that are not yet serving clients. The value
    /// says whether the node served clients before the restart.
    taken: BTreeMap<Pid, bool>,
}

impl Invariant for OneRestart {
    fn name(&self) -> &'static str {
        "an operator restarts one node at a time"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, _: &mut Events) -> Verdict {
        // A node that has been lost since then does not come back.
        self.taken.retain(|node, _| {
            !cluster.lost.contains(node) && !cluster.serving.get(*node).copied().unwrap_or_default()
        });
        let (node, served, recovers) = match act {
            Act::Evicted { served: false, is_right: true, .. }
            | Act::Replaced { .. }
            | Act::Templated { .. }
            | Act::Wrote { .. }
            | Act::Proceeded { .. } => return Ok(()),
            Act::Evicted { node, served, .. } => (*node, *served, false),
            Act::Restarted { node, .. } => (*node, true, true),
        };
        let others =
            self.taken.iter().filter(|(other, served)| **other != node && (**served || !recovers));
        let other = others.map(|(other, _)| *other).next();
        self.taken.insert(node, served);
        match other.filter(|_| served) {
            Some(other) => Err(format!("it restarted n{} before, which is not back", other + 1)),
            None => Ok(()),
        }
    }
}
