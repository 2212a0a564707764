//! The state of a recovery of ScyllaDB, as planners, audits and commands see it.
//!
//! It has a [`phase`], the progress of its [`tasks`], its [`snapshots`], and at last an [`outcome`].
//! Journals keep the released form, which [`conversion`] reads and writes.

mod conversion;
mod outcome;
mod phase;
mod snapshots;
mod tasks;

pub(crate) use outcome::RecoveryOutcome;
pub(crate) use phase::{Milestone, RecoveryPhase};
pub(crate) use snapshots::{SnapshotLoad, loaded_name, minority_tag, snapshot_tag};

use super::{Advance, Completion, Contradiction, LastTask, LeaderPlan, Mark, TableLoss};
use crate::{
    stored::names::{GroupId, HostId, NodeName},
    stored::request::Target,
};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// [`DatabaseRecovery`](super::DatabaseRecovery) explains the fields that it has, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RecoveryState {
    phase: RecoveryPhase,
    /// Whether a person has taken the steps that cannot be undone, so that the phase `Irreversible`
    /// was skipped.
    was_taken_over: bool,
    pub plan_hash: String,
    pub began_at: Timestamp,

    pub group: GroupId,
    pub lost: BTreeSet<HostId>,
    /// The release with which the survivors rejoin, unless each keeps its own.
    pub new_release: Option<Target>,
    pub led: Option<LeaderPlan>,
    pub completion: Option<Completion>,
    pub loss: Option<Vec<TableLoss>>,

    marks: BTreeSet<Mark>,
    /// The last table that each repair has finished, by the mark of that repair.
    repaired: BTreeMap<Mark, String>,
    pub last: Option<LastTask>,
    pub restarted: BTreeMap<NodeName, String>,
    pub served: BTreeSet<HostId>,
    pub without_group: BTreeSet<NodeName>,
    pub advance: Option<Advance>,
    pub contradiction: Option<Contradiction>,
    pub retries: u32,

    pub earlier_hosts: BTreeSet<HostId>,
    pub earlier_tables: BTreeSet<String>,
}

impl RecoveryState {
    pub fn new(plan_hash: String, group: GroupId, lost: BTreeSet<HostId>, now: Timestamp) -> Self {
        Self {
            phase: RecoveryPhase::Reversible,
            was_taken_over: false,
            plan_hash,
            began_at: now,
            group,
            lost,
            new_release: None,
            led: None,
            completion: None,
            loss: None,
            marks: BTreeSet::new(),
            repaired: BTreeMap::new(),
            last: None,
            restarted: BTreeMap::new(),
            served: BTreeSet::new(),
            without_group: BTreeSet::new(),
            advance: None,
            contradiction: None,
            retries: 0,
            earlier_hosts: BTreeSet::new(),
            earlier_tables: BTreeSet::new(),
        }
    }

    pub fn has(&self, mark: &Mark) -> bool {
        self.marks.contains(mark)
    }

    pub fn marks(&self) -> impl Iterator<Item = &Mark> {
        self.marks.iter()
    }

    pub fn note(&mut self, mark: Mark) {
        self.marks.insert(mark);
    }

    pub fn forget(&mut self, is_outdated: impl Fn(&Mark) -> bool) {
        self.marks.retain(|mark| !is_outdated(mark));
    }

    /// Whether it only replaces or removes a minority. `group` then stays, and its leader founds none.
    pub fn keeps_group(&self) -> bool {
        self.marks().any(|mark| matches!(mark, Mark::InMajority(_)))
    }

    /// Takes over what still holds of a recovery whose plan has changed. Every other task may be repeated.
    pub fn inherit(&mut self, former: &Self) {
        if former.is_irreversible() {
            self.pass(Milestone::NoReturn);
        }

        self.restarted.clone_from(&former.restarted);
        self.without_group.clone_from(&former.without_group);
        self.served.clone_from(&former.served);
        self.retries = former.retries;

        // The step with the snapshots also fetches the packages of a new version upgrade.
        let repeats_snapshots = self.new_release.is_some()
            && self.new_release != former.new_release
            && !former.is_irreversible();
        let still_holds = |mark: &&Mark| match mark {
            // A further loss during the last step needs a new snapshot on the nodes that have deleted theirs.
            Mark::Snapshot { tag: Some(tag), node }
                if former.has(&Mark::DeletedSnapshot { tag: tag.clone(), node: node.clone() }) =>
            {
                false
            }
            Mark::Snapshot { .. } => !repeats_snapshots,
            Mark::InMajority(_)
            | Mark::Replacement(_)
            | Mark::DamagedRoles
            | Mark::Dropped { .. }
            | Mark::Loaded { .. }
            | Mark::Truncated { .. } => true,
            _ => false,
        };
        self.marks.extend(former.marks.iter().filter(still_holds).cloned());
    }
}
