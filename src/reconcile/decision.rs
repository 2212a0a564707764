//! Makes the decisions of one reconcile, without I/O. Decides how the reconcile starts, which
//! actions it plans, and what it writes to the status before and after these actions.

use super::{audit::audit, database::Database, events, outcomes::Attempt, status};
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
    plan::{
        Plan,
        act::{Event, Order},
        effects,
    },
    stored::journal::{Failure, Journal},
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
    attempt: Attempt,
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

/// Decides how a reconcile starts. `epoch` is the epoch that this operator process has claimed, or
/// `None` if it has not claimed one yet. If this reconcile begins a new run, `run_id` becomes the
/// id of that run.
pub fn start(
    epoch: Option<u64>,
    object: &Group0Upgrade,
    observed: &impl Database,
    run_id: &str,
    now: Timestamp,
) -> Start {
    let mut status = object.status.clone().unwrap_or_default();
    let sets = &object.spec.cluster_ref.stateful_sets;
    let stored = status::journal(&status, observed.observation().nodes.keys()).for_racks(sets);
    let rollout_default = Some(object.spec.first_rollout_default());
    let begin_if_new = |journal: Journal| match journal.started_at {
        Some(_) => journal,
        None => {
            Journal { epoch: journal.epoch, rollout_default, ..Journal::begin(run_id.into(), now) }
        }
    };

    // Neither source is enough alone: the object may have been recreated, and a node may have lost
    // its data.
    let fencing = observed.fencing(now);
    let highest = fencing.as_ref().map_or(0, |fencing| fencing.highest_epoch).max(stored.epoch);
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
            if let Some(fencing) = fencing
                && stored.epoch == 0
            {
                journal.intents.extend(fencing.lost_intents);
            }
            status::write_journal(&journal, &mut status);
            Start::NewEpoch(journal, Box::new(status))
        }
    }
}

/// Plans, audits, and writes the intents into the journal.
pub fn decide(
    object: &Group0Upgrade,
    observed: &impl Database,
    journal: &Journal,
    run_id: &str,
    now: Timestamp,
) -> Decision {
    let mut plan = observed.plan(&object.spec, journal, now);
    let violations = audit(&object.spec, observed, journal, &plan, now);
    if !violations.is_empty() {
        plan = plan.refused(journal, violations.join("; "));
    }
    if plan.new_run {
        plan.journal = plan.journal.next(run_id.into(), now);
    }

    if let Some(pod) = status::departed_pod(&plan, observed, now) {
        plan.await_scale_down(&pod);
    }
    plan.report.status.approved = effects::approved(&object.spec.recovery, &plan.journal);

    let frozen = plan.journal.recovery.as_ref().map(|recovery| recovery.plan.clone());
    let order =
        Order { run_id: plan.journal.run_id.clone(), epoch: plan.journal.epoch, plan: frozen };
    let attempt = Attempt::begin(&mut plan, journal, observed.observation().object.generation, now);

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

    Decision { plan, order, status, change, events, attempt }
}

impl Decision {
    /// Records the outcomes of the actions in the journal and in the status.
    pub fn settle(&mut self, outcomes: &[Result<(), Failure>]) {
        self.attempt.settle(&mut self.plan, outcomes);
        status::write_journal(&self.plan.journal, &mut self.status);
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
