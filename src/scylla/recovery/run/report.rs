//! Builds the report of a recovery for people.

use crate::{
    crd::DueCommand, plan::DatabaseRecoveryReport, scylla::input::Draft,
    stored::journal::RecoveryState, text::outline::Section,
};
use k8s_openapi::jiff::Timestamp;

pub(in crate::scylla) struct Report {
    /// The name of the present step.
    pub step: &'static str,
    /// The plan, a next step, or the final summary.
    pub sections: Vec<Section>,
    /// The hash by which a person approves the plan. `None` if nobody can.
    pub hash: Option<String>,
    pub since: Option<Timestamp>,
    pub due: Vec<DueCommand>,
    pub to_restore: Vec<String>,
    pub keeps_group: bool,
}

impl Report {
    pub(super) fn new(step: &'static str, state: Option<&RecoveryState>) -> Self {
        Self {
            step,
            sections: Vec::new(),
            hash: None,
            since: state.map(|state| state.began_at),
            due: Vec::new(),
            to_restore: Vec::new(),
            keeps_group: state.is_some_and(RecoveryState::keeps_group),
        }
    }

    pub fn attach(self, plan: &mut Draft) {
        let Self { step, sections, hash, since, due, to_restore, keeps_group } = self;

        plan.report.database_recovery = Some(DatabaseRecoveryReport {
            step: step.into(),
            sections,
            hash: hash.unwrap_or_default(),
            since,
            due,
            to_restore,
        });
        plan.report.status.keeps_group = keeps_group;
    }
}
