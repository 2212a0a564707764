//! Measures since when a plan has made no progress, and when that becomes a stall.

use super::{Plan, blocker::Blocker, timing::after};
use crate::{
    observation::{Observation, Part, PodState},
    stored::journal::{Action, Journal, Progress},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    mem::discriminant,
    time::Duration,
};

/// A lack of progress that is not intended.
#[derive(Clone, Copy)]
pub(crate) struct Deadline {
    pub since: Timestamp,
    /// It may be in the future.
    pub stalled_at: Timestamp,
}

/// Hashes the facts of pods and StatefulSets that change with progress, around those of the nodes.
pub(crate) fn hash_pods<N>(
    observed: &Observation<N>,
    hasher: &mut DefaultHasher,
    hash_nodes: impl FnOnce(&mut DefaultHasher),
) {
    for (name, view) in &observed.nodes {
        if let Some(pod) = view.pod.known() {
            (name, &pod.uid, discriminant::<PodState>(&pod.state)).hash(hasher);
        }
    }

    hash_nodes(hasher);

    for set in observed.sets.iter().filter_map(Part::known) {
        (&set.name, set.flag, set.hold, &set.template_hash).hash(hasher);
    }
}

impl Plan {
    /// Records the time of the last progress. That is any change of the `cluster`'s hash, or of the
    /// planned actions. The start or end of a deliberate wait, such as a pause, counts too.
    pub(crate) fn record_progress(
        &mut self,
        cluster: DefaultHasher,
        before: &Journal,
        now: Timestamp,
    ) {
        let marker = self.marker(cluster);
        let unchanged = before.progress.clone().filter(|progress| progress.marker == marker);
        self.journal.progress = Some(unchanged.unwrap_or(Progress { marker, since: now }));
    }

    fn marker(&self, mut hasher: DefaultHasher) -> String {
        // Neither a retried procedure nor a repeated request is progress.
        for action in &self.actions {
            if !matches!(action, Action::RetryUpgrade { .. }) {
                action.request().hash(&mut hasher);
            }
        }

        if let Some(recovery) = &self.journal.recovery {
            (recovery.plan.number, recovery.step).hash(&mut hasher);
        }

        for blocker in &self.report.blockers {
            match blocker {
                Blocker::IntentOpen { action } => action.request().hash(&mut hasher),
                blocker if blocker.is_intended() => blocker.code().hash(&mut hasher),
                _ => {}
            }
        }

        format!("{:016x}", hasher.finish())
    }

    /// Sets the time at which the lack of progress becomes a stall, unless the wait is intended.
    pub(crate) fn set_deadline(&mut self, limit: Duration) -> Option<Deadline> {
        // A halted rolling restart waits for a person, but permanent losses are still reported.
        let is_intended =
            |why: &Blocker| why.is_intended() && !matches!(why, Blocker::CanaryFailed { .. });
        let is_idle = self.actions.is_empty() && self.report.blockers.is_empty();
        if is_idle || self.report.blockers.iter().any(is_intended) {
            return None;
        }

        let since = self.journal.progress.as_ref()?.since;
        let stalled_at = after(since, limit);
        self.report.deadline = Some(stalled_at);
        Some(Deadline { since, stalled_at })
    }
}
