//! Defines the input of the planner, and the plan that it returns.

use super::{Blocker, cluster::Cluster};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    journal::{Action, Journal, StallClass, Step},
    observe::{Observation, ObservedNode, Part, Pod, PodName, Set},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// How soon to reconcile again when nothing asks for it earlier.
pub const RECONCILE_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// The maximum number of blockers in a report. Each node may have a blocker about each of its
/// peers, so a hundred nodes could produce almost ten thousand blockers.
const MAX_BLOCKERS: usize = 64;

/// Everything that a decision may depend on.
#[derive(Clone, Copy)]
pub(super) struct PlanInput<'a> {
    pub spec: &'a Group0UpgradeSpec,
    pub observed: &'a Observation,
    pub journal: &'a Journal,
    pub now: Timestamp,
    /// Facts that are computed from the other fields, once.
    pub cluster: &'a Cluster,
}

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
    /// The plan for the recovery of a ScyllaDB cluster, if there is one.
    pub database_recovery: Option<DatabaseRecoveryReport>,
}

/// The plan for the recovery of a ScyllaDB cluster, for people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DatabaseRecoveryReport {
    /// The title of the present step.
    pub step: String,
    /// The whole plan.
    pub lines: Vec<String>,
    /// The hash that approves the plan.
    pub hash: String,
    /// When the operator began to carry the plan out.
    pub since: Option<Timestamp>,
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
        }
    }
}

/// Returns the path of the manual's page about a recovery step or a stall class, for
/// [`manual::link`](crate::manual::link). For `NodeLost` this is `troubleshooting/node-lost`.
pub fn runbook(name: &str) -> String {
    let mut text = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && !text.is_empty() {
            text.push('-');
        }
        text.push(c.to_ascii_lowercase());
    }
    format!("troubleshooting/{text}")
}

impl Plan {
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
        of_blocker.or_else(of_step).or_else(of_stall).map(|page| runbook(&page))
    }

    /// The last failure, if the same action is planned again.
    pub(super) fn last_failure(&self) -> Option<Blocker> {
        let failed = self.journal.failed_action.clone()?;
        let is_planned = self.actions.iter().any(|action| action.request() == failed.action);
        is_planned.then_some(Blocker::NotDone { action: failed.action, why: failed.error })
    }
}

impl<'a> PlanInput<'a> {
    /// The same input with another journal: what this reconcile has decided so far.
    pub fn with<'b>(&'b self, journal: &'b Journal) -> PlanInput<'b> {
        PlanInput { journal, ..*self }
    }

    /// A plan without actions that waits for these blockers.
    pub fn wait(&self, phase: Phase, blockers: Vec<Blocker>) -> Plan {
        Plan {
            actions: Vec::new(),
            journal: self.journal.clone(),
            report: Report::new(phase, blockers),
            reconcile_at: self.now + RECONCILE_EVERY,
            new_epoch: false,
            new_run: false,
        }
    }

    /// The pod as it was observed, however long ago.
    pub fn pod(&self, name: &PodName) -> Option<&'a Pod> {
        self.observed.nodes.get(name).and_then(|view| view.pod.known())
    }

    /// The last status of the node, however old.
    pub fn node(&self, name: &PodName) -> Option<&'a ObservedNode> {
        self.observed.nodes.get(name).and_then(|view| view.node.known())
    }

    /// The StatefulSet with this name, however long ago it was observed.
    pub fn set(&self, name: &str) -> Option<&'a Set> {
        self.observed.sets.iter().filter_map(Part::known).find(|set| set.name == name)
    }

    /// Returns a blocker if another `Group0Upgrade` owns this StatefulSet.
    pub fn taken_by(&self, set: &Set) -> Option<Blocker> {
        let other = set
            .owner
            .as_ref()
            .filter(|owner| owner.exists && owner.uid != self.observed.object.uid)?;
        Some(Blocker::ClusterTaken { set: set.name.clone(), by: other.uid.clone() })
    }

    /// The hashes of all racks' templates, without the operator's variables; `?` where one cannot
    /// be read.
    pub fn template_hash(&self) -> String {
        let hash = |part: &Part<Set>| {
            part.known().map_or_else(|| "?".to_owned(), |set| set.template_hash.clone())
        };
        self.observed.sets.iter().map(hash).collect::<Vec<_>>().join(" ")
    }
}
