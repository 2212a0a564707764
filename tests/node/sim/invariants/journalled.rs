//! Checks that the journal explains what the operator does. If an action can do harm, the operator
//! must record it as an intent before the action takes effect. Nodes may receive `Proceed` only
//! after the operator has recorded the point of no return.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::events::Events;
use std::time::Duration;

/// How long an earlier action may still take effect after the `Group0Upgrade` was deleted and
/// recreated. The new journal does not contain such actions, so the check ignores them during this
/// time.
const LATE_EFFECT_MAX: Duration = Duration::from_mins(1);

#[derive(Default)]
pub struct Journalled {
    made: u64,
    made_at: Option<Duration>,
    no_return: bool,
}

impl Journalled {
    fn forgives(&self, cluster: &ClusterState<'_>) -> bool {
        cluster.object.is_none()
            || self.made_at.is_some_and(|at| cluster.now < at + LATE_EFFECT_MAX)
    }
}

impl Invariant for Journalled {
    fn name(&self) -> &'static str {
        "the journal explains every act"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, _: &mut Events) -> Verdict {
        if cluster.made != self.made {
            self.made_at = (self.made > 0).then_some(cluster.now);
            self.made = cluster.made;
        }
        let status = cluster.object.and_then(|object| object.status.as_ref());
        self.no_return |= status.is_some_and(|status| status.point_of_no_return_at.is_some());
        let intent = |verb: &str, target: &str, uid: &str, version: u64| {
            let intents = status.map_or_default(|status| status.intents.as_slice());
            intents.iter().any(|i| {
                i.verb == verb && i.target == target && i.uid == uid && i.version == version
            })
        };
        let is_explained = match act {
            Act::Wrote { .. } => true,
            Act::Evicted { name, uid, version, .. } => {
                intent("Recreate", name, uid, *version) || self.forgives(cluster)
            }
            Act::Replaced { name, uid } => {
                intent("Replace", name, uid, 0) || self.forgives(cluster)
            }
            Act::Templated { set, version, flag } => {
                intent(if *flag { "SetFlag" } else { "UnsetFlag" }, set, "", *version)
                    || self.forgives(cluster)
            }
            Act::Restarted { name, generation, .. } => {
                intent("Restart", name, "", *generation) || self.forgives(cluster)
            }
            Act::Proceeded { .. } => self.no_return || status.is_none(),
        };
        if is_explained { Ok(()) } else { Err("the journal does not explain it".into()) }
    }
}
