//! Checks that the operator deletes the volume of a pod only if a plan has said so before. A person or the mode
//! `Automatic` approves that plan, and the text of an approved recovery gains no further deletion.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::events::Events;
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Shown {
    lines: BTreeSet<String>,
    /// The plans that the present object has approved, by their numbers, and how often it had been created then.
    approved: BTreeSet<(u64, u64)>,
}

impl Invariant for Shown {
    fn name(&self) -> &'static str {
        "a plan names each volume that is deleted"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, events: &mut Events) -> Verdict {
        let Some(status) = cluster.object.and_then(|object| object.status.as_ref()) else {
            return Ok(());
        };

        match act {
            Act::Wrote { .. } => {
                let recovery =
                    status.journal.as_ref().and_then(|journal| journal.active_recovery());
                let approved = recovery.filter(|recovery| recovery.approved_at.is_some());
                let is_open = approved
                    .is_none_or(|plan| self.approved.insert((cluster.made, plan.plan.number)));
                if is_open {
                    self.lines.extend(status.recovery.iter().flat_map(|shown| shown.plan.clone()));
                }
            }
            Act::Replaced { name, .. } => {
                events.count("listed deletion");
                let words = format!("delete the pod {name} and");
                if !self.lines.iter().any(|line| line.contains(&words)) {
                    return Err(format!("no plan has said `{words} its PVCs`"));
                }
            }
            _ => {}
        }

        Ok(())
    }
}
