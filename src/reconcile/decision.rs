//! Makes the decisions of one reconcile, without I/O. Decides how the reconcile starts, which
//! actions it plans, and what it writes to the status before and after these actions.

use super::{audit::audit, events, plan::plan, status};
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
    observation::Observation,
    plan::{
        Plan,
        act::{Event, Failure, Order},
        rules::Rules,
    },
    stored::journal::{
        Action, Contradiction, FailedAction, Intent, Journal, MaintenanceTask, Turn,
    },
};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::Time,
    jiff::{SignedDuration, Timestamp},
};

/// How often the status is written during a run if only values such as times and log indexes have
/// changed.
const REFRESH_EVERY: SignedDuration = SignedDuration::from_secs(1);
/// The interval between status writes after the upgrade is complete. It applies if nothing has
/// changed except measurements, such as times and log indexes. The interval is longer than during
/// the upgrade, because clients keep changing the schema, and each change alters these values.
const REFRESH_AFTER_COMPLETION: SignedDuration = SignedDuration::from_mins(1);

/// The pause after an action, until its effect can be observed.
const EFFECT_VISIBLE_AFTER: SignedDuration = SignedDuration::from_millis(20);
/// The pause after a ScyllaDB node has refused a move or a repair. The pause is long,
/// because the node writes each refusal into its log.
const RETRY_REQUEST_AFTER: SignedDuration = SignedDuration::from_secs(5);
/// The pause after an action that failed or whose outcome is unknown.
const RETRY_AFTER: SignedDuration = SignedDuration::from_millis(500);

/// How a reconcile starts.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub enum Start {
    /// The object shows that another operator has claimed a newer epoch.
    Deposed,
    /// The claimed epoch is still valid, or no action will need one.
    Continue(Journal),
    /// A new epoch must be claimed: this status is written before anything else.
    NewEpoch(Journal, Box<Group0UpgradeStatus>),
}

/// The result of a reconcile's decisions: the plan, the status to write and the events.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub struct Decision {
    /// The actions, the journal and the report.
    pub plan: Plan,
    /// The run and the epoch of the actions.
    pub order: Order,
    /// The status to write before the first action.
    pub status: Group0UpgradeStatus,
    /// How `status` differs from the stored status.
    pub change: StatusChange,
    /// Events for people. They report waits that only a person can end, and reasons for which a
    /// recovery waits.
    pub events: Vec<Event>,
    /// When this was decided.
    pub at: Timestamp,
    /// The last restart that was in the journal before this decision.
    before: LastRestart,
    /// The journal's point of no return before this reconcile.
    no_return_before: Option<Timestamp>,
}

/// How a status differs from the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusChange {
    /// The two are equal.
    Nothing,
    /// Nothing has changed except measurements, such as times and log indexes. The status is
    /// written only after this duration has passed since the last write.
    Measurements(SignedDuration),
    /// Other values have changed, too.
    Decisions,
}

impl StatusChange {
    /// Whether it has to be written now. A clock that was set back does not delay it.
    pub fn is_due(self, last_written: Option<Timestamp>, now: Timestamp) -> bool {
        match self {
            Self::Nothing => false,
            Self::Measurements(every) => {
                last_written.is_none_or(|last| now.duration_since(last).abs() >= every)
            }
            Self::Decisions => true,
        }
    }
}

/// The journal's record of the last restart.
#[derive(Clone, Debug, PartialEq)]
struct LastRestart {
    intent: Option<Intent>,
    at: Option<Timestamp>,
    gate_held_since: Option<Timestamp>,
}

impl LastRestart {
    fn of(journal: &Journal) -> Self {
        Self {
            intent: journal.last_restart.clone(),
            at: journal.last_restart_at,
            gate_held_since: journal.gate_held_since,
        }
    }

    fn restore(&self, journal: &mut Journal) {
        journal.last_restart.clone_from(&self.intent);
        journal.last_restart_at = self.at;
        journal.gate_held_since = self.gate_held_since;
    }
}

/// Decides how a reconcile starts. `epoch` is the epoch that this operator process has claimed, or
/// `None` if it has not claimed one yet. If this reconcile begins a new run, `run_id` becomes the
/// id of that run.
pub fn start<N: Rules>(
    epoch: Option<u64>,
    object: &Group0Upgrade,
    observed: &Observation<N>,
    run_id: &str,
    now: Timestamp,
) -> Start {
    let mut status = object.status.clone().unwrap_or_default();
    let sets = &object.spec.cluster_ref.stateful_sets;
    let stored = status::journal(&status, observed.nodes.keys()).for_racks(sets);
    let is_on_machines = observed.reach.hosting.is_on_machines;
    let rollout_default = object.spec.first_rollout_default().filter(|_| !is_on_machines);
    let begin_if_new = |journal: Journal| match journal.started_at {
        Some(_) => journal,
        None => {
            Journal { epoch: journal.epoch, rollout_default, ..Journal::begin(run_id.into(), now) }
        }
    };

    // Neither source is enough alone: the object may have been recreated, and a node may have lost
    // its data.
    let highest = N::highest_epoch(observed).max(stored.epoch);
    let only_watches = object.spec.only_watches(&stored);
    match epoch {
        Some(epoch) if epoch != stored.epoch => Start::Deposed,
        // A node may know a higher epoch than the object, if an operator has claimed that epoch for
        // an earlier `Group0Upgrade`. The node may have been unreachable when this operator chose
        // its own epoch. This operator must then claim an epoch that is higher than both.
        Some(epoch) if only_watches || highest == epoch => Start::Continue(stored),
        None if only_watches => Start::Continue(begin_if_new(stored)),
        _ => {
            let mut journal = Journal { epoch: highest + 1, ..begin_if_new(stored.clone()) };
            if stored.epoch == 0 {
                journal.intents.extend(N::lost_intents(observed, now));
            }
            status::write_journal(&journal, &mut status);
            Start::NewEpoch(journal, Box::new(status))
        }
    }
}

/// Plans, audits, and writes the intents into the journal.
pub fn decide<N: Rules>(
    object: &Group0Upgrade,
    observed: &Observation<N>,
    journal: &Journal,
    run_id: &str,
    now: Timestamp,
) -> Decision {
    let mut plan = plan_and_audit(object, observed, journal, now);
    if plan.new_run {
        plan.journal = plan.journal.next(run_id.into(), now);
    }
    let frozen = plan.journal.recovery.as_ref().map(|recovery| recovery.plan.clone());
    let order =
        Order { run_id: plan.journal.run_id.clone(), epoch: plan.journal.epoch, plan: frozen };
    let intend = |action: &Action| Intent { action: action.clone(), epoch: order.epoch, at: now };
    plan.journal.intents.extend(plan.actions.iter().map(intend));
    let before = object.status.clone().unwrap_or_default();
    let status = status::render(&plan, observed, &before, now);
    let change =
        if plan.actions.is_empty() { change(&before, &status) } else { StatusChange::Decisions };
    let events = [
        events::milestones(object, &status),
        events::of_waits(&plan, &before),
        events::of_members(&before, &status),
        events::of_transitions(&before, &status),
    ]
    .concat();
    Decision {
        plan,
        order,
        status,
        change,
        events,
        at: now,
        before: LastRestart::of(journal),
        no_return_before: journal.point_of_no_return_at,
    }
}

fn plan_and_audit<N: Rules>(
    object: &Group0Upgrade,
    observed: &Observation<N>,
    journal: &Journal,
    now: Timestamp,
) -> Plan {
    let plan = plan(&object.spec, observed, journal, now);
    let violations = audit(&object.spec, observed, journal, &plan, now);
    if violations.is_empty() { plan } else { plan.refused(journal, violations.join("; ")) }
}

impl Decision {
    /// Records the outcomes of the actions in the journal. When the outcome of an action is known,
    /// its intent is deleted from the journal.
    ///
    /// Schedules the next reconcile after a short pause. The effects of the actions need time to
    /// become visible, and an immediate retry of a failed action would fail again.
    pub fn settle(&mut self, outcomes: &[Result<(), Failure>]) {
        let journal = &mut self.plan.journal;
        let mut again_after = RETRY_AFTER;
        for (action, outcome) in self.plan.actions.iter().zip(outcomes) {
            if !matches!(outcome, Err(Failure::Unknown(_) | Failure::Running)) {
                journal.intents.retain(|intent| intent.action != *action);
            }
            if let Action::Maintain { node, task } = action
                && *outcome != Err(Failure::Running)
            {
                journal.settle_task(node, task, outcome);
                if journal.logins.is_some() && *task != MaintenanceTask::CompareMetadata {
                    again_after = RETRY_REQUEST_AFTER;
                }
            }
            match outcome {
                Ok(()) => record_success(journal, action),
                // After a refused eviction, restore the journal's record of the previous restart,
                // whose outcome may still be unknown. The journal already names the eviction as the
                // last restart, but a disruption budget prevented it.
                //
                // In contrast, keep the record if a node refused to restart its process. Without
                // the record, the planner would repeat the request at once, and the node would
                // refuse again.
                Err(Failure::Refused(_)) => match action {
                    Action::Recreate { .. } => self.before.restore(journal),
                    // Nothing has begun, so the upgrade can still be cancelled.
                    Action::UpgradeTopology { node } => {
                        journal.point_of_no_return_at = self.no_return_before;
                        journal.nodes.entry(node.clone()).or_default().last_attempt_at = None;
                        again_after = RETRY_REQUEST_AFTER;
                    }
                    _ => {}
                },
                Err(Failure::HostAlive(answer)) => {
                    let (answer, generation) = (answer.clone(), self.status.observed_generation);
                    if let Some(recovery) = &mut journal.database_recovery {
                        recovery.contradiction = Some(Contradiction { answer, generation });
                    }
                }
                Err(Failure::Unknown(_) | Failure::Running) => {}
            }
        }
        let failed = self
            .plan
            .actions
            .iter()
            .zip(outcomes)
            .find_map(|(action, outcome)| Some((action, outcome.as_ref().err()?)));
        journal.failed_action = failed.map(|(action, failure)| FailedAction {
            action: action.request(),
            error: failure.to_string(),
            is_running: *failure == Failure::Running,
        });
        status::write_journal(journal, &mut self.status);
        self.plan.reconcile_at = self.at
            + if outcomes.iter().all(Result::is_ok) { EFFECT_VISIBLE_AFTER } else { again_after };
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

fn change(before: &Group0UpgradeStatus, status: &Group0UpgradeStatus) -> StatusChange {
    let without_measurements = |status: &Group0UpgradeStatus| {
        let mut status = status.clone();
        status.last_progress_at = None;
        status.deadline_at = None;
        status.journal = status.journal.map(|journal| Box::new(journal.without_measurements()));
        // For a host that other nodes see up only now and then, this time changes all the time.
        status
            .silent
            .iter_mut()
            .for_each(|host| host.since = host.since.take().map(|_| Time(Timestamp::UNIX_EPOCH)));
        // The lines of the plan contain log indexes.
        status.recovery.iter_mut().for_each(|recovery| recovery.plan.clear());
        status.nodes.iter_mut().for_each(|node| node.schema_version = None);
        status
    };
    if before == status {
        StatusChange::Nothing
    } else if without_measurements(before) != without_measurements(status) {
        StatusChange::Decisions
    } else if status.phase == Phase::Complete && before.silent == status.silent {
        StatusChange::Measurements(REFRESH_AFTER_COMPLETION)
    } else {
        StatusChange::Measurements(REFRESH_EVERY)
    }
}

#[cfg(test)]
mod tests {
    use super::{StatusChange, change};
    use crate::crd::{Group0UpgradeStatus, Phase, RecoveryStatus};

    /// After a recovery the lines of `status.recovery.plan` stay, and the log indexes in them keep
    /// changing.
    #[test]
    fn a_new_log_index_after_a_recovery_is_a_measurement() {
        let status = |line: &str, step: &str| Group0UpgradeStatus {
            phase: Phase::Complete,
            recovery: Some(RecoveryStatus {
                plan: vec![line.into()],
                step: step.into(),
                ..RecoveryStatus::default()
            }),
            ..Group0UpgradeStatus::default()
        };
        let before = status("its log ends at index 7", "Verify");
        assert_eq!(change(&before, &before), StatusChange::Nothing);
        assert!(matches!(
            change(&before, &status("its log ends at index 8", "Verify")),
            StatusChange::Measurements(_)
        ));
        assert_eq!(
            change(&before, &status("its log ends at index 8", "Freeze")),
            StatusChange::Decisions
        );
    }
}
