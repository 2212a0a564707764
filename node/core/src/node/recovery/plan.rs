//! Carries out the operator's recovery plan. Every survivor stores the plan and performs its steps.
//!
//! [`crate::recovery`] decides whether a step is allowed, and which actions it needs. This module
//! performs these actions.

use super::super::Node;
use crate::{
    group0::{Command, HistoryRow},
    ids::HostId,
    io::{AdminReply, Migration, RecoveryPlan, RecoveryStep, RequestId},
    node::{
        calls::Purpose,
        local::{DamagedSetting, Local, key},
    },
    raft::{EntryKind, Stored},
    recovery::{self, Action, Record, View},
    status::StoredPlan,
    store::{Persist, Point},
};

/// The last stored plan.
#[derive(Clone, Debug, Default)]
pub struct Plans(Option<Record>);

impl Plans {
    /// Reads the stored plan.
    pub fn load(local: &Local) -> Result<Self, DamagedSetting> {
        Ok(Self(local.parsed(key::OPERATOR_PLAN)?))
    }

    /// The plan and its state, as the status shows them.
    pub(super) fn stored(&self) -> Option<StoredPlan> {
        self.0.as_ref().map(|record| record.stored.clone())
    }

    /// Whether it is too late to withdraw the recovery plan: this node has already deleted its
    /// stored group 0 data, under this plan or an earlier one. Becomes `false` again after
    /// `CloseRecovery`, the last step of the recovery.
    pub(super) fn is_forward_only(&self) -> bool {
        self.0.as_ref().is_some_and(|record| record.is_reset)
    }

    /// The number of the last stored plan, whatever its state is.
    pub(super) fn last_number(&self) -> Option<u64> {
        self.0.as_ref().map(|record| record.stored.plan.number)
    }

    /// The number of the plan that makes this node ignore the host.
    pub fn fences(&self, host: HostId) -> Option<u64> {
        self.0.as_ref().filter(|record| record.fences(host)).map(|record| record.stored.plan.number)
    }
}

impl Node {
    /// Performs a recovery step that an operator orders. Returns `None` if it will be answered
    /// later.
    pub(in crate::node) fn recover(
        &mut self,
        id: RequestId,
        number: u64,
        step: RecoveryStep,
        plan: Option<&RecoveryPlan>,
    ) -> Option<AdminReply> {
        if let (RecoveryStep::PrepareFence, Some(why)) = (step, self.boot.waiting()) {
            // Refuse the plan while the node is on its first boot. Such a node may still switch to
            // another group 0. It would then delete the log of its present group, which the
            // recovery may need.
            return Some(AdminReply::Refused(format!(
                "this host cannot accept a recovery plan, because it is not in the ring: {why}. \
                 Nothing was changed"
            )));
        }
        let is_up = |host| self.cluster.is_up(host);
        let cannot_continue = self.check_leaving_recovery().err();
        let view = View {
            me: self.host,
            mode: self.recovery.mode,
            is_recovery_stored: self.is_recovery_stored(),
            cannot_continue: cannot_continue.as_deref(),
            is_up: &is_up,
        };
        let actions =
            match recovery::step(self.recovery.plans.0.as_ref(), &view, number, step, plan) {
                Ok(actions) => actions,
                Err(why) => {
                    return Some(AdminReply::Refused(format!("{why}. Nothing was changed")));
                }
            };
        let pulls = |purpose: &Purpose| matches!(purpose, Purpose::RollForward { plan, .. } if *plan == number);
        if matches!(step, RecoveryStep::RollForward { .. }) && self.calls.any(pulls) {
            return Some(AdminReply::Refused(
                "this node is still copying the schema of another survivor. Wait until that is \
                 complete"
                    .into(),
            ));
        }
        let mut reply = Some(AdminReply::Done);
        if actions.iter().any(|action| matches!(action, Action::ForgetHost(host) if !self.local.removed().contains(host))) {
            self.reserve_incarnation();
        }
        for action in actions {
            match action {
                Action::Enter => self.enter_recovery(),
                Action::Leave => self.clear_recovery_state(),
                Action::ForgetGroup => self.forget_group(),
                Action::ForgetHost(host) => self.forget_host(host),
                Action::ApplyLog => self.apply_dormant_log(),
                Action::PullSchema(donor) => {
                    self.call(
                        donor,
                        self.pull_request(None),
                        Purpose::RollForward { id, plan: number },
                    );
                    reply = None;
                }
                Action::Store(record) => self.store_plan(record),
            }
        }
        reply
    }

    fn store_plan(&mut self, record: Record) {
        let StoredPlan { plan, state, .. } = &record.stored;
        tracing::warn!(
            target: "raft_group0", plan = plan.number, excluded = ?plan.excluded,
            "the recovery plan of this node is now in the state {}", state.name()
        );
        self.local.set(&mut self.effects.persist, key::OPERATOR_PLAN, record.to_string());
        self.effects.persist.points.push(Point::Plan);
        self.recovery.plans.0 = Some(record);
        self.watchers.touch();
    }

    /// Applies the remaining entries of the stored Raft log to the schema, including entries that
    /// are not known to be committed. As in normal operation, a client's change is skipped unless
    /// it is based on the last command that took effect.
    ///
    /// Leaves the stored group 0 history unchanged, so that the recovery plan can still be
    /// withdrawn. After a withdrawal, the node returns to its old group 0. If that group lacks any
    /// of the schema rows applied here, the node proposes them to the group.
    pub(in crate::node) fn apply_dormant_log(&mut self) {
        let Some((_, stored)) = self.recovery.dormant.clone() else { return };
        let mut history = self.history.clone();
        for command in unapplied(&stored) {
            if history.admits(&command) {
                self.merge_rows(&command.rows);
                let row = HistoryRow { state: command.state, description: command.description };
                history.append(&mut Persist::default(), row);
            }
        }
    }

    /// Discards the stored log of the former group 0, because this host joins a group that another
    /// host has founded. Only the founder applies the rest of its old log. Reports an error for
    /// each discarded command that this host has never applied.
    pub(in crate::node) fn discard_dormant_log(&mut self) {
        let Some((group, stored)) = self.recovery.dormant.take() else { return };
        for command in unapplied(&stored) {
            tracing::error!(
                target: "raft_group0", %group, state = %command.state, description = command.description,
                "discarding an unapplied schema change from the log of the previous group 0. The \
                 change is lost unless another survivor has applied it. If the change was \
                 acknowledged to a client but is missing from the schema, run its statement again"
            );
        }
    }

    /// Handles the answer of the donor, which is the survivor whose schema this node copies.
    /// `outcome` is an error if the donor has not answered.
    pub(in crate::node) fn rolled_forward(
        &mut self,
        id: RequestId,
        plan: u64,
        outcome: Result<&Migration, String>,
    ) {
        let outcome = outcome.and_then(|migration| self.merge_source_schema(plan, migration));
        self.reply_admin(id, outcome.map_or_else(AdminReply::Refused, |()| AdminReply::Done));
    }

    /// Refuses all recovery steps that wait for the schema of a donor, because this node accepts no
    /// further answers.
    pub(in crate::node) fn end_schema_copies(&mut self, why: &str) {
        let awaited = |purpose: &Purpose| match purpose {
            Purpose::RollForward { id, plan } => Some((*id, *plan)),
            _ => None,
        };
        for (id, plan) in self.calls.purposes().filter_map(awaited).collect::<Vec<_>>() {
            self.rolled_forward(id, plan, Err(why.into()));
        }
    }

    fn merge_source_schema(&mut self, plan: u64, migration: &Migration) -> Result<(), String> {
        let record = recovery::rolled_forward(
            self.recovery.plans.0.as_ref(),
            plan,
            migration.state.upgrade_state,
        )?;
        self.merge_copy(migration);
        self.store_plan(record);
        Ok(())
    }
}

/// The commands in a stored log that are not applied yet, in order.
fn unapplied(stored: &Stored) -> impl Iterator<Item = Command> {
    let entries = stored
        .entries
        .iter()
        .filter(|entry| entry.index > stored.applied && entry.kind == EntryKind::Normal);
    entries.filter_map(|entry| postcard::from_bytes(&entry.data).ok())
}
