//! The file of `recover` and `upgrade --only-topology`.
//!
//! It has the form of a `Group0Upgrade`, which earlier releases expect. Only the two conversions here
//! know that.

use super::{
    record::{Kind, Recorded},
    trust,
};
use crate::{
    crd::{ClusterRef, Dialect, Group0Upgrade, Group0UpgradeSpec, Recovery},
    reconcile::status,
    stored::{
        journal::{Action, DatabaseRecovery, Exposure, Journal, RecoveryState},
        open_run::{OpenRun, RunCommand},
    },
    text::{counted, listed},
};
use serde::{Deserialize, Serialize};

/// The name of the object in the file, and of its StatefulSet.
const NAME: &str = "machines";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "Group0Upgrade", into = "Group0Upgrade")]
pub(crate) struct RecoveryJournal {
    /// The lost hosts, the options, and the approval of the recovery.
    pub recovery: Recovery,
    /// The approval of the upgrade to Raft topology.
    pub approved_run_id: Option<String>,
    /// `None` before the first reconcile.
    pub state: Option<Journal>,
}

impl From<Group0Upgrade> for RecoveryJournal {
    fn from(object: Group0Upgrade) -> Self {
        Self {
            recovery: object.spec.recovery,
            approved_run_id: object.spec.approved_run_id,
            state: object.status.and_then(|status| status.journal).map(|state| *state),
        }
    }
}

impl From<RecoveryJournal> for Group0Upgrade {
    fn from(RecoveryJournal { recovery, approved_run_id, state }: RecoveryJournal) -> Self {
        let cluster =
            ClusterRef { dialect: Dialect::ScyllaDb, ..ClusterRef::new(vec![NAME.into()]) };
        let spec =
            Group0UpgradeSpec { approved_run_id, recovery, ..Group0UpgradeSpec::new_for(cluster) };

        let mut object = Self::new(NAME, spec);
        if let Some(state) = &state {
            status::write_journal(state, object.status.get_or_insert_default());
        }
        object
    }
}

impl RecoveryJournal {
    /// Returns the last recovery, which may have ended.
    pub fn last(&self) -> Option<RecoveryState> {
        self.state.as_ref()?.recovery_state()
    }

    pub fn active(&self) -> Option<RecoveryState> {
        self.state.as_ref()?.active_recovery_state()
    }

    /// Returns a stored recovery without the orders and names that `recover` never writes. It refuses
    /// nothing, because a recovery that has begun must be finished.
    pub fn sanitized(mut self) -> Self {
        self.approved_run_id = None;

        // The name of a lost node becomes part of a printed command.
        let recovery = self.state.as_mut().and_then(|state| state.database_recovery.as_mut());
        if let Some(plan) = recovery.and_then(|recovery| recovery.led.as_mut()) {
            for (host, fate) in &mut plan.fates {
                if !trust::is_address(&fate.node) {
                    fate.node = host.to_string();
                }
            }
        }

        self
    }

    /// Returns it without the values that change although nothing is decided.
    pub(super) fn without_measurements(&self) -> Self {
        Self { state: self.state.as_ref().map(Journal::without_measurements), ..self.clone() }
    }
}

impl Recorded for RecoveryJournal {
    const KIND: Kind = Kind::Recovery;

    fn open_runs(&self) -> Vec<OpenRun> {
        let Some(state) = &self.state else { return Vec::new() };
        let Some(begun) = state.active_database_recovery() else { return Vec::new() };

        let mut options = Vec::new();
        if self.recovery.skip_repair {
            options.push("--skip-repair".into());
        }
        if self.recovery.skip_snapshot {
            options.push("--accept no-snapshot".into());
        }

        let restarted = begun.last.as_ref().and_then(|last| state.nodes.get(&last.node)?.host);
        vec![OpenRun {
            command: Some(RunCommand::Recover),
            what: format!("the recovery from the loss of {}", counted(begun.lost.len(), "node")),
            progress: progress(begun),
            halt: begun.contradiction.as_ref().map(|contradiction| contradiction.answer.clone()),
            held: begun.lost.iter().chain(&restarted).map(|host| host.0).collect(),
            options,
            ..OpenRun::default()
        }]
    }
}

fn progress(recovery: &DatabaseRecovery) -> String {
    let mut sentences = Vec::new();

    if let Some(last) = recovery.last.clone() {
        let action = Action::RecoverDatabase { node: last.node, task: last.task };
        sentences.push(format!("Its last task was to {action}."));
    }
    if let Some(advance) = &recovery.advance {
        sentences.push(format!("Its current step is at {advance}."));
    }
    if recovery.is_irreversible {
        sentences.push("It cannot be undone.".into());
    }

    let losses = recovery.loss.iter().flatten();
    let lost = losses.filter(|loss| loss.billionths.contains_key(&Exposure::Lost));
    let tables: Vec<_> = lost.flat_map(|loss| &loss.tables).collect();
    if !tables.is_empty() {
        sentences.push(format!("Rows of {} are lost.", listed(&tables)));
    }

    sentences.join(" ")
}
