//! Checks that the operator begins no action while `spec.paused` or `spec.dryRun` is set. The
//! operator records an intent in the journal before each action, so no new intent may appear during
//! this time.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::events::Events;
use group0_operator::testing::crd::IntentStatus;

pub struct Paused;

impl Invariant for Paused {
    fn name(&self) -> &'static str {
        "nothing is begun while the run is paused"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, _: &mut Events) -> Verdict {
        let (Act::Wrote { before: Some(before) }, Some(object)) = (act, cluster.object) else {
            return Ok(());
        };
        if !(before.spec.paused || before.spec.dry_run) {
            return Ok(());
        }
        let known = before.status.as_ref().map_or_default(|status| status.intents.as_slice());
        let now = object.status.as_ref().map_or_default(|status| status.intents.as_slice());
        // If the operator finds no journal, it assumes that an action of an earlier operator may
        // still take effect, and records an intent for this action. The operator begins no action
        // with this intent, so the intent is allowed even during a pause.
        let is_presumed = |intent: &IntentStatus| {
            intent.version == 0 && ["Recreate", "UnsetFlag"].contains(&intent.verb.as_str())
        };
        match now.iter().find(|intent| !known.contains(intent) && !is_presumed(intent)) {
            Some(intent) => Err(format!("{} {} is begun", intent.verb, intent.target)),
            None => Ok(()),
        }
    }
}
