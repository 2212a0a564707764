//! All that the planner remembers. It converts from the journal once, before a decision, and back
//! once, after it. The audits read the journal itself.

use crate::{
    crd::Recovery,
    observation::{HostId, NodeName},
    stored::journal::{
        Action, FailedAction, Journal, RecoveryState, RolloutDefault, RolloutHistory, RunState,
        Work, change_key,
    },
};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// The present rolling restart, upgrade or rollout.
    pub run: RunState,
    pub completed_at: Option<Timestamp>,
    pub cancelled_at: Option<Timestamp>,
    /// `None` unless the object performs rollouts.
    pub rollout: Option<RolloutHistory>,
    /// The recovery that is under way, or the last one.
    pub recovery: Option<RecoveryState>,
    /// How often each change was made that another writer can revert.
    pub changes: BTreeMap<String, u32>,

    /// The planner reads these, and changes none of them.
    pub known: Known,
}

/// The records that each reconcile updates before it plans.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known {
    pub run_id: String,
    pub rollout_default: Option<RolloutDefault>,
    pub failed_action: Option<FailedAction>,
    /// The newest version of each StatefulSet that was observed.
    pub set_versions: BTreeMap<String, u64>,

    /// The host that has answered last under each name.
    pub hosts: BTreeMap<NodeName, HostId>,
    /// The hosts that have answered as members. They tell the cluster from one that a node with an
    /// empty disk has created.
    pub own_hosts: BTreeSet<Uuid>,
    /// Since when no peer has seen each of these hosts up.
    pub unresponsive: BTreeMap<HostId, Timestamp>,
    /// The hosts that a person has declared permanently lost, and that have not returned since.
    pub declared_lost: BTreeSet<HostId>,
    /// Those that have.
    pub returned: BTreeSet<HostId>,
    /// See [`Journal::proven_loss`]. It is among `declared_lost`.
    pub proven_loss: Option<HostId>,
}

impl State {
    pub fn load(journal: &Journal, request: &Recovery) -> Self {
        let hosts =
            journal.nodes.iter().filter_map(|(name, node)| Some((name.clone(), node.host?)));
        let unresponsive =
            journal.unresponsive.iter().filter_map(|(host, record)| Some((*host, record.since?)));
        let declared_lost: BTreeSet<_> = journal.declared_lost(request).collect();
        let returned =
            request.declared_dead().filter(|host| !declared_lost.contains(host)).collect();

        Self {
            run: RunState::load(journal),
            completed_at: journal.completed_at,
            cancelled_at: journal.cancelled_at,
            rollout: journal.rollout.as_ref().map(|rollout| rollout.history.clone()),
            recovery: journal.recovery_state(),
            changes: journal.changes.clone(),
            known: Known {
                run_id: journal.run_id.clone(),
                rollout_default: journal.rollout_default,
                failed_action: journal.failed_action.clone(),
                set_versions: journal.sets.clone(),
                hosts: hosts.collect(),
                own_hosts: journal.own_hosts.clone(),
                unresponsive: unresponsive.collect(),
                declared_lost,
                returned,
                proven_loss: journal.proven_loss,
            },
        }
    }

    /// Writes the state into the journal from which it was loaded.
    pub fn store(self, journal: &mut Journal) {
        // No `..` here: a new field does not compile until it has a place.
        let Self { run, completed_at, cancelled_at, rollout, recovery, changes, known: _ } = self;

        journal.completed_at = completed_at;
        journal.cancelled_at = cancelled_at;
        journal.changes = changes;

        match recovery {
            Some(recovery) => journal.store_recovery(recovery),
            None => journal.database_recovery = None,
        }

        // The run has a part of its state in the rollout's record, so that comes first.
        match rollout {
            Some(history) => journal.rollout.get_or_insert_default().history = history,
            None => journal.rollout = None,
        }
        run.store(journal);
    }

    /// Returns the recovery that is under way.
    pub fn active_recovery(&self) -> Option<&RecoveryState> {
        self.recovery.as_ref().filter(|recovery| recovery.ended_at().is_none())
    }

    /// Whether the present run gives pods a new template or file.
    pub fn rolls_out(&self) -> bool {
        self.rollout.as_ref().is_some_and(|history| history.work == Work::Change)
    }

    /// Returns how often this change has succeeded. If it is needed again, somebody has reverted it.
    pub fn times_made(&self, action: &Action) -> u32 {
        change_key::count(&self.changes, action)
    }

    pub fn host_of(&self, name: &NodeName) -> Option<HostId> {
        self.known.hosts.get(name).copied()
    }

    /// Returns the name under which this host answered last, unless another host has done so since.
    pub fn name_of(&self, host: HostId) -> Option<&NodeName> {
        self.known.hosts.iter().find(|(_, known)| **known == host).map(|(name, _)| name)
    }
}
