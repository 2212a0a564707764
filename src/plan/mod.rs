//! The plan of one reconcile: its actions, its journal, and why it waits.

pub mod act;
pub(crate) mod approval;
pub mod blocker;
mod blocker_row;
pub(crate) mod details;
pub mod effects;
pub mod finding;
pub(crate) mod patch;
pub(crate) mod profile;
pub(crate) mod progress;
pub mod quorum;
pub(crate) mod racks;
pub(crate) mod record;
pub mod remedy;
pub(crate) mod report;
pub mod step_failure;
pub(crate) mod timing;
pub(crate) mod window;
pub(crate) mod writers;

use crate::{
    crd::{DueCommand, HealthStatus, Phase},
    observation::NodeName,
    stored::journal::{Action, Journal, StallClass, Step},
    text::outline::Section,
};
use approval::Approval;
use blocker::Blocker;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use remedy::Remedy;

use details::{ForStatus, ForTerminal, Needs};

/// How soon to reconcile again when nothing asks for it earlier.
pub const RECONCILE_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// The maximum number of blockers in a report. Each node may have a blocker about each of its
/// peers, so a hundred nodes could produce almost ten thousand blockers.
const MAX_BLOCKERS: usize = 64;

/// The result of planning: the actions to carry out, the journal to store and the status to report.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub struct Plan {
    /// The actions, in this order.
    pub actions: Vec<Action>,
    /// The journal, which is stored before the first action.
    pub journal: Journal,
    /// The status to report, with the reasons for a wait.
    pub report: Report,
    /// When to reconcile again, unless something changes earlier.
    pub reconcile_at: Timestamp,
    /// Whether to claim a new epoch, so that the nodes refuse an earlier restart that arrives late.
    pub new_epoch: bool,
    /// Whether this run is over and another one is requested.
    pub new_run: bool,
}

/// Where the upgrade is and what it waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The phase.
    pub phase: Phase,
    /// The reasons why the upgrade waits, the most important first.
    pub blockers: Vec<Blocker>,
    /// Why the upgrade makes no progress, once this counts as a stall.
    pub stall: Option<Stall>,
    /// When lack of progress becomes a stall; `None` if the wait is intended, or if there is
    /// nothing to wait for.
    pub deadline: Option<Timestamp>,
    /// The steps to come, one a line.
    pub outlook: Vec<String>,
    /// The plan for a recovery of ScyllaDB, or for a removal of lost hosts of `group0-node`.
    pub database_recovery: Option<DatabaseRecoveryReport>,
    /// The health of group 0, if the database judges it.
    pub health: Option<HealthStatus>,
    /// The paths of the fields that the spec sets, but that mean nothing for its database.
    pub without_effect: Vec<&'static str>,
    /// The other tools that write objects of the present or the last procedure.
    pub other_writers: Vec<crate::crd::OtherWriter>,
    /// The facts that the next observation must have.
    pub(crate) needs: Needs,
    /// The details that only a command shows.
    pub(crate) terminal: ForTerminal,
    /// The details that only the status shows.
    pub(crate) status: ForStatus,
}

/// The plan for lost nodes, for people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DatabaseRecoveryReport {
    /// The name of the present step.
    pub step: String,
    /// The whole plan, the next step, or the final summary.
    pub(crate) sections: Vec<Section>,
    /// The hash that approves the plan.
    pub hash: String,
    /// When the operator began to carry the plan out.
    pub since: Option<Timestamp>,
    /// The commands that a person must run now.
    pub due: Vec<DueCommand>,
    /// The tables that have lost rows.
    pub to_restore: Vec<String>,
}

/// Why the upgrade makes no progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    /// Its class.
    pub class: StallClass,
    /// The observations that show the stall, as text.
    pub evidence: String,
    /// Since when the upgrade has made no progress.
    pub since: Timestamp,
}

impl Report {
    /// Says which tables a finished recovery has left to restore, if any.
    pub(crate) fn restore_needed(&self) -> Option<String> {
        let tables = &self.database_recovery.as_ref()?.to_restore;
        (!tables.is_empty()).then(|| {
            format!(
                "rows were lost: restore {} from a backup, as status.recovery.plan says. Then \
             remove confirmDead and approvedPlanHash from spec.recovery",
                crate::text::listed(tables)
            )
        })
    }

    /// Whether a recovery or a removal of lost nodes is planned, refused or under way.
    pub(crate) fn handles_loss(&self) -> bool {
        let is_of_loss = |blocker: &Blocker| {
            matches!(
                blocker,
                Blocker::AwaitingApproval {
                    of: Approval::DatabaseRecovery { .. }
                        | Approval::Plan { .. }
                        | Approval::Removal { .. }
                } | Blocker::RecoveryByHand { .. }
                    | Blocker::RecoveryRefused { .. }
            )
        };
        self.phase == Phase::Recovering || self.blockers.iter().any(is_of_loss)
    }

    /// A report with a bounded number of blockers.
    pub fn new(phase: Phase, mut blockers: Vec<Blocker>) -> Self {
        blockers.truncate(MAX_BLOCKERS);
        Self {
            phase,
            blockers,
            stall: None,
            deadline: None,
            outlook: Vec::new(),
            database_recovery: None,
            health: None,
            other_writers: Vec::new(),
            without_effect: Vec::new(),
            needs: Needs::default(),
            terminal: ForTerminal::default(),
            status: ForStatus::default(),
        }
    }
}

/// Returns the section of the manual about a recovery step or a stall class, for
/// [`manual::link`](crate::text::manual::link). For `NodeLost` this is `node/stalls#nodelost`.
pub fn node_runbook(name: &str) -> String {
    let page = if StallClass::named(name).is_some() { "stalls" } else { "recovery-steps" };
    format!("node/{page}#{}", name.to_ascii_lowercase())
}

impl Plan {
    /// Returns the plan without its actions and without its changes to the journal. Only one change
    /// is kept: the journal still records a failed health check. `why` becomes the first blocker.
    pub(crate) fn suspended(mut self, before: &Journal, why: Option<Blocker>) -> Self {
        let held = before.gate_held_since.filter(|_| self.journal.gate_held_since.is_some());
        self.journal = Journal { gate_held_since: held, ..before.clone() };

        self.actions.clear();
        self.report.blockers.splice(0..0, why);
        self.report.needs.traffic = None;
        self.new_run = false;
        self
    }

    /// Returns the plan of a paused run.
    pub(crate) fn paused(mut self, before: &Journal) -> Self {
        if self.report.phase == Phase::Complete {
            return self.suspended(before, None);
        }

        self.report.phase = Phase::Paused;
        self.suspended(before, Some(Blocker::Paused))
    }

    /// Returns the plan of a dry run.
    pub(crate) fn dry_run(self, before: &Journal) -> Self {
        let is_open = !matches!(self.report.phase, Phase::Complete | Phase::Failed);
        self.suspended(before, is_open.then_some(Blocker::DryRun))
    }

    /// Makes the last failure the first blocker, if its action is planned again. Otherwise the journal
    /// forgets it, unless a later plan `will_repeat` that action.
    pub(crate) fn report_failure(&mut self, will_repeat: bool) {
        match self.last_failure() {
            Some(failure) => self.report.blockers.insert(0, failure),
            None if will_repeat => {}
            None => self.journal.failed_action = None,
        }
    }

    /// The same plan without its actions, because the audit refused it.
    pub fn refused(mut self, before: &Journal, violation: String) -> Self {
        self.journal = before.clone();
        self.actions.clear();
        self.new_run = false;
        self.report.blockers.insert(0, Blocker::AuditFailed { violation });
        self
    }

    /// Returns the path of the manual page for the current situation. If a blocker links to a page,
    /// that page is returned. Otherwise the result is the page about the current recovery step. If
    /// no recovery is in progress, it is the page about the stall.
    pub fn runbook(&self) -> Option<String> {
        let of_blocker = self.report.blockers.iter().find_map(Blocker::page).map(str::to_owned);
        let recovery =
            self.journal.recovery.as_ref().filter(|_| self.report.phase == Phase::Recovering);
        // If the last recovery has ended, this phase means that leftovers of withdrawn plans are
        // being removed.
        let of_step = || {
            recovery.map(|it| if it.is_active() { it.step.name() } else { Step::Withdraw.name() })
        };
        let of_stall = || Some(self.report.stall.as_ref()?.class.to_string());
        of_blocker.or_else(of_step).or_else(of_stall).map(|page| node_runbook(&page))
    }

    /// Returns the remedy of the first reason, and those of the further ones that need a person.
    pub(crate) fn remedies(&self) -> Vec<Remedy> {
        let chosen = &self.report.status.remedies;
        let blockers = self.report.blockers.iter().enumerate();

        let relevant = blockers.filter(|(place, blocker)| *place == 0 || blocker.needs_human());
        let remedy = |(_, blocker): (usize, &Blocker)| {
            let own = chosen.iter().find(|(reason, _)| reason == blocker);
            own.map(|(_, remedy)| remedy.clone()).or_else(|| blocker.remedy())
        };
        relevant.filter_map(remedy).collect()
    }

    /// Replaces the reasons that only stand for this pod, whose node has left the cluster. The
    /// person was told to lower `replicas` next, so that wait is no stall.
    pub(crate) fn await_scale_down(&mut self, pod: &NodeName) {
        let is_about_pod = |blocker: &Blocker| {
            blocker.node() == Some(pod)
                || blocker.finding().is_some_and(|(_, nodes)| nodes == [pod.name.clone()])
                || matches!(blocker, Blocker::RollWaits { .. } | Blocker::DryRun)
        };
        if !self.actions.is_empty() || !self.report.blockers.iter().all(is_about_pod) {
            return;
        }

        self.report.blockers.retain(|blocker| *blocker == Blocker::DryRun);
        self.report.blockers.insert(0, Blocker::ScaleDownDue { node: pod.clone() });
        (self.report.stall, self.report.deadline) = (None, None);
        if self.report.phase == Phase::Stalled {
            let is_complete = self.journal.completed_at.is_some();
            self.report.phase = if is_complete { Phase::Complete } else { Phase::Pending };
        }
    }

    pub(crate) fn awaits_scale_down(&self) -> bool {
        matches!(self.report.blockers.first(), Some(Blocker::ScaleDownDue { .. }))
    }

    /// Describes what the plan waits for: its first blocker, or else the action that it repeats.
    pub(crate) fn first_obstacle(&self) -> String {
        let repeated = |action| format!("an action is repeated without effect: {action}");
        let blocker = self.report.blockers.first().cloned().or_else(|| self.last_failure());
        blocker
            .map(|why| why.to_string())
            .or(self.actions.first().map(repeated))
            .unwrap_or_default()
    }

    /// The last failure, if the same action is planned again.
    pub(crate) fn last_failure(&self) -> Option<Blocker> {
        let failed = self.journal.failed_action.clone().filter(|it| !it.is_running)?;
        let is_planned = self.actions.iter().any(|action| action.request() == failed.action);
        is_planned.then_some(Blocker::NotDone { action: failed.action, why: failed.error })
    }
}
