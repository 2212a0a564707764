//! Tells the pollers of one cluster what its present work needs of them.

use super::pace;
use crate::{
    client::{route::Route, scylla::directory::Directory},
    crd::{Group0Upgrade, Phase, Recovery},
    observation::NodeFacts as _,
    plan::blocker::BlockerKind,
    scylla::{
        facts::{
            cluster::{Probe, Signs},
            identity::{belongs, main_cluster},
            quorum,
            states::Mode,
        },
        node::ScyllaNode,
    },
    stored::journal::{DatabaseTask, Journal},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use uuid::Uuid;

/// A cluster that has been calm for this time gets [cheaper polls](super::idle).
const IDLE_AFTER: Duration = Duration::from_mins(1);

/// One more than the proof of life needs.
const LISTENERS: usize = 3;

/// Tells the pollers of a cluster whether a recovery or a roll is due, and which host then reads the
/// replicas of the data. Clones share their value.
#[derive(Clone, Default)]
pub struct Focus {
    reader: Arc<Mutex<Option<Uuid>>>,
    /// The nodes of a large cluster that report heartbeats. Only an approved run and a recovery have any.
    listeners: Arc<Mutex<Vec<Uuid>>>,
    directory: Directory,
    calm_since: Arc<Mutex<Option<Instant>>>,
    /// Whether a recovery copies or repairs data, or waits for audit writes. Each can take hours.
    is_slow: Arc<AtomicBool>,
    /// See [`pace::hurry`].
    hurry: Arc<Mutex<Option<Duration>>>,
    lost: Arc<Mutex<Vec<Uuid>>>,
    /// The processes without CQL that are in maintenance mode, or are those of lost hosts.
    probes: Arc<Mutex<BTreeMap<String, Probe>>>,
}

/// The present work on a cluster.
pub(crate) struct Work<'a> {
    pub recovery: &'a Recovery,
    pub journal: Option<&'a Journal>,
    /// Whether nodes may be restarted for the upgrade to Raft.
    pub may_roll: bool,
    /// Whether the present run is approved, and unfinished.
    pub is_approved: bool,
    pub awaits_audit_writes: bool,
}

impl<'a> Work<'a> {
    pub fn of_object(object: &'a Group0Upgrade) -> Self {
        let status = object.status.as_ref();
        let reason = status.and_then(|status| BlockerKind::of(&status.blocked_by));

        Self {
            recovery: &object.spec.recovery,
            journal: status.and_then(|status| status.journal.as_deref()),
            may_roll: object.enabled_roll().is_some(),
            is_approved: status.is_some_and(|status| {
                status.phase != Phase::Complete
                    && object.spec.approved_run_id.as_ref() == Some(&status.run_id)
            }),
            awaits_audit_writes: reason == Some(BlockerKind::RecoveryAwaitsAuditWrites),
        }
    }
}

impl Focus {
    /// Chooses the leader of the recovery, or else the node that is furthest.
    pub fn update<'a>(&self, work: &Work<'_>, nodes: impl Iterator<Item = &'a ScyllaNode>) {
        let journal = work.journal;
        let active = journal.and_then(|journal| journal.active_database_recovery());
        let spec = work.recovery;
        let has_returned = |host: &_| journal.is_some_and(|it| it.has_returned(spec, *host));
        let mut lost: Vec<_> = spec.declared_dead().filter(|host| !has_returned(host)).collect();
        lost.extend(journal.and_then(Journal::open_proven_loss));
        *self.lost.lock().unwrap_or_else(PoisonError::into_inner) =
            lost.iter().map(|host| host.0).collect();
        let leader = active.and_then(|it| it.led.as_ref()).map(|led| led.leader);
        let task = active.and_then(|it| Some(&it.last.as_ref()?.task));
        let is_slow = task.is_some_and(DatabaseTask::moves_data) || work.awaits_audit_writes;
        self.is_slow.store(is_slow, Ordering::Relaxed);
        let rank = |node: &&ScyllaNode| {
            (
                leader == Some(node.host()),
                quorum::rank(&node.facts, node.details.as_ref().and_then(|it| it.history)),
            )
        };
        let mut nodes: Vec<_> = nodes.collect();
        *self.hurry.lock().unwrap_or_else(PoisonError::into_inner) =
            active.and_then(|recovery| pace::hurry(recovery, nodes.len(), Timestamp::now()));
        let own = journal.map_or_default(|it| it.own_hosts.clone());
        let cluster = main_cluster(nodes.iter().map(|it| &it.facts), &own);
        nodes.retain(|it| belongs(&it.facts, &cluster));
        let rolls = work.may_roll
            && nodes.iter().any(|it| {
                it.facts.disables_raft || (it.facts.forces_gossip && it.facts.is_on_gossip())
            });
        let count =
            if work.is_approved || active.is_some() || !lost.is_empty() { LISTENERS } else { 0 };
        *self.listeners.lock().unwrap_or_else(PoisonError::into_inner) = nodes
            .iter()
            .filter(|it| it.api.mode.is_some())
            .take(count)
            .map(|it| it.facts.host_id)
            .collect();
        let furthest =
            nodes.into_iter().filter(|node| !lost.contains(&node.host())).max_by_key(rank);
        let is_needed = active.is_some()
            || !lost.is_empty()
            || rolls
            || journal.is_some_and(Journal::rolls_out);
        *self.reader.lock().unwrap_or_else(PoisonError::into_inner) =
            is_needed.then(|| furthest.map_or_default(|node| node.facts.host_id));
    }

    /// Records whether the cluster is healthy, and has no work.
    pub(crate) fn notice_calm(&self, is_calm: bool) {
        let mut since = self.calm_since.lock().unwrap_or_else(PoisonError::into_inner);
        *since = is_calm.then(|| since.unwrap_or_else(Instant::now));
    }

    /// Records the answer of the process on this route, or that there is none.
    pub(crate) fn note_probe(&self, route: &Route, probe: Option<Probe>) {
        let lost = self.lost.lock().unwrap_or_else(PoisonError::into_inner);
        let mut probes = self.probes.lock().unwrap_or_else(PoisonError::into_inner);

        if let Some(Probe::Runs { mode, host: Some(host), .. }) = probe
            && (Mode::read(&mode) == Mode::Maintenance || lost.contains(&host))
        {
            // The start would differ by milliseconds in each answer, and so look like a change.
            let steady = Probe::Runs { mode, host: Some(host), since: None, serves_cql: None };
            probes.insert(route.to_string(), steady);
        } else {
            probes.remove(&route.to_string());
        }
    }

    pub(crate) fn signs(&self) -> Option<Box<Signs>> {
        let probes = self.probes.lock().unwrap_or_else(PoisonError::into_inner).clone();
        (!probes.is_empty()).then(|| Box::new(Signs { probes, ..Signs::default() }))
    }

    pub(crate) fn hurry(&self) -> Option<Duration> {
        *self.hurry.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_idle(&self) -> bool {
        let since = *self.calm_since.lock().unwrap_or_else(PoisonError::into_inner);
        since.is_some_and(|since| since.elapsed() >= IDLE_AFTER) && self.reader().is_none()
    }

    pub(crate) fn listens(&self, host: Uuid) -> bool {
        !self.directory.is_large()
            || self.listeners.lock().unwrap_or_else(PoisonError::into_inner).contains(&host)
    }

    pub(crate) fn directory(&self) -> Directory {
        self.directory.clone()
    }

    pub(crate) fn is_slow(&self) -> bool {
        self.is_slow.load(Ordering::Relaxed)
    }

    pub(crate) fn reader(&self) -> Option<Uuid> {
        *self.reader.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
