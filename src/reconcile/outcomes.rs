//! Records in the journal what has become of a plan's actions.

use crate::{
    plan::Plan,
    stored::journal::{
        Action, Contradiction, FailedAction, Failure, Intent, Journal, MaintenanceTask, Turn,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// The pause after an action, until its effect can be observed.
const EFFECT_VISIBLE_AFTER: SignedDuration = SignedDuration::from_millis(20);
/// The pause after a ScyllaDB node has refused a move or a repair. The pause is long,
/// because the node writes each refusal into its log.
const RETRY_REQUEST_AFTER: SignedDuration = SignedDuration::from_secs(5);
/// The pause after an action that failed or whose outcome is unknown.
const RETRY_AFTER: SignedDuration = SignedDuration::from_millis(500);

/// The records from before a plan that a refused action restores.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Attempt {
    last_restart: Option<Intent>,
    last_restart_at: Option<Timestamp>,
    gate_held_since: Option<Timestamp>,
    point_of_no_return_at: Option<Timestamp>,
    /// The generation of the request.
    generation: i64,
    at: Timestamp,
}

impl Attempt {
    /// Writes the intents of the plan's actions into its journal.
    pub fn begin(plan: &mut Plan, before: &Journal, generation: i64, now: Timestamp) -> Self {
        for action in &plan.actions {
            let intent = Intent { action: action.clone(), epoch: plan.journal.epoch, at: now };
            plan.journal.intents.push(intent);
        }

        Self {
            last_restart: before.last_restart.clone(),
            last_restart_at: before.last_restart_at,
            gate_held_since: before.gate_held_since,
            point_of_no_return_at: before.point_of_no_return_at,
            generation,
            at: now,
        }
    }

    /// Records the outcomes, and deletes the intent of each action whose outcome is known.
    ///
    /// Schedules the next reconcile after a short pause. The effects of the actions need time to
    /// become visible, and an immediate retry of a failed action would fail again.
    pub fn settle(&self, plan: &mut Plan, outcomes: &[Result<(), Failure>]) {
        let journal = &mut plan.journal;
        journal.failed_action = None;
        let mut retry_after = RETRY_AFTER;

        for (action, outcome) in plan.actions.iter().zip(outcomes) {
            if !matches!(outcome, Err(Failure::Unknown(_) | Failure::Running)) {
                journal.intents.retain(|intent| intent.action != *action);
            }

            if let Action::Maintain { node, task } = action
                && *outcome != Err(Failure::Running)
            {
                journal.settle_task(node, task, outcome);
                if journal.logins.is_some() && *task != MaintenanceTask::CompareMetadata {
                    retry_after = RETRY_REQUEST_AFTER;
                }
            }

            let Err(failure) = outcome else {
                record_success(journal, action);
                continue;
            };
            self.record_failure(journal, action, failure);
            if matches!((action, failure), (Action::UpgradeTopology { .. }, Failure::Refused(_))) {
                retry_after = RETRY_REQUEST_AFTER;
            }
        }

        let has_failed = journal.failed_action.is_some();
        plan.reconcile_at = self.at + if has_failed { retry_after } else { EFFECT_VISIBLE_AFTER };
    }

    fn record_failure(&self, journal: &mut Journal, action: &Action, failure: &Failure) {
        journal.failed_action.get_or_insert_with(|| FailedAction {
            action: action.request(),
            error: failure.to_string(),
            is_running: *failure == Failure::Running,
        });

        match (action, failure) {
            // The journal already names the eviction as the last restart, but the outcome of the
            // previous one may still be unknown. In contrast, the record stays if a node has refused to
            // restart its process. Without it, the planner would repeat the request at once.
            (Action::Recreate { .. }, Failure::Refused(_)) => {
                journal.last_restart.clone_from(&self.last_restart);
                journal.last_restart_at = self.last_restart_at;
                journal.gate_held_since = self.gate_held_since;
            }
            // Nothing has begun, so the upgrade can still be cancelled.
            (Action::UpgradeTopology { node }, Failure::Refused(_)) => {
                journal.point_of_no_return_at = self.point_of_no_return_at;
                journal.nodes.entry(node.clone()).or_default().last_attempt_at = None;
            }
            (_, Failure::HostAlive(answer)) => {
                if let Some(recovery) = &mut journal.database_recovery {
                    let answer = answer.clone();
                    recovery.contradiction =
                        Some(Contradiction { answer, generation: self.generation });
                }
            }
            _ => {}
        }
    }
}

/// Records the effects of an action that took place. After the eviction of a pod, the journal
/// stores a minimum resource version, just above that of the evicted pod. The planner can then
/// ignore a stale cache entry that still shows the evicted pod.
fn record_success(journal: &mut Journal, action: &Action) {
    if action.can_be_reverted() {
        journal.open_count(action);
        journal.count_change(action);
    }
    match action {
        Action::Backup { node } => journal.nodes.entry(node.clone()).or_default().backed_up = true,
        Action::Recreate { node, version, .. } => {
            let remembered = journal.nodes.entry(node.clone()).or_default();
            remembered.pod_version = remembered.pod_version.max(version + 1);
        }
        Action::TouchPod { node, .. } => {
            journal.intents.retain(|intent| intent.action != Action::lost_recreate(node));
        }
        Action::Replace { node, .. } => {
            journal
                .recovery
                .iter_mut()
                .for_each(|recovery| recovery.replaced.extend([node.clone()]));
            let lost_there =
                journal.unresponsive.values_mut().filter(|host| host.pod.as_ref() == Some(node));
            lost_there.for_each(|host| host.replaced = true);
        }
        Action::RecoverDatabase { node, task } => {
            journal.update_recovery(|recovery| recovery.complete(&node.name, task));
        }
        // In pods, this is all that a node needs before its stop.
        Action::RemoveForcedGossip { node } | Action::EnableRaftSchema { node }
            if journal.maintenance.is_none() =>
        {
            let turns = journal.roll.iter_mut().flat_map(|it| &mut it.turns);
            turns.filter(|it| it.node == node.name).for_each(Turn::has_prepared);
        }
        // The planner opens this count only beside another writer.
        Action::SetTemplate { flag: true, .. } => journal.count_change(action),
        Action::SetTemplate { .. } => journal.changes.clear(),
        Action::TouchSet { set, .. } => {
            journal.intents.retain(|intent| intent.action != Action::lost_template(set));
        }
        _ => {}
    }
}
