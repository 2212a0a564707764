//! Carries out the upgrade of this node. The state machine [`crate::upgrade::machine`] decides on
//! the next actions. This module performs them and reports their outcome to the state machine.

use super::{Node, Purpose, Timer, barrier::Waiter, recovery::Mode};
use crate::{
    ids::{Generation, HostId, Micros},
    io::{Apply, InjectedFault, Migration, PeerRequest, StateReply},
    schema::{Rows, Schema},
    store::Point,
    upgrade::{
        UpgradeState, UpgradeStep, View, WaitingOn,
        machine::{self, Action, Comparison, Event, Phase, Upgrade},
    },
};
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};
use uuid::Uuid;

/// The initial and the maximum delay before a failed upgrade attempt is retried. The delay doubles
/// with each further failure.
const BACKOFF_FIRST: Duration = Duration::from_secs(1);
const BACKOFF_LAST: Duration = Duration::from_secs(16);

/// The time after which a broken subscription is renewed.
const WATCH_RETRY: Duration = Duration::from_millis(500);

/// How often this node renews its subscription to another host's upgrade state. The renewal is
/// needed because a connection may break unnoticed.
const WATCH_RENEWAL: Duration = Duration::from_secs(16);

/// How often a slow procedure logs what it waits for.
const WARNING_PERIOD: Duration = Duration::from_mins(1);

/// The procedure, and the data that is needed to carry out its actions.
#[derive(Debug, Default)]
pub struct Upgrading {
    /// The procedure.
    pub machine: Upgrade,
    /// Something of the [`View`] has changed since the last event.
    pub view_changed: bool,
    /// When the present step began, by the wall clock.
    pub since: Micros,
    /// Rows that arrived after the comparison began.
    pub deferred_rows: Rows,
    /// Schema rows that this node submits to group 0 before it completes the upgrade.
    pub missing_rows: Rows,
    /// For tests: fail before `synchronize`.
    pub fault: Option<InjectedFault>,
    backoff: Option<Duration>,
    /// Watched hosts, with the generation that the watch reached.
    watched: BTreeMap<HostId, Generation>,
}

impl Upgrading {
    /// A procedure that has not begun. `fault` is the error that a test injects.
    pub fn new(fault: Option<InjectedFault>) -> Self {
        Self { fault, ..Self::default() }
    }
}

impl Node {
    /// Starts the upgrade procedure if the Raft feature is enabled. Does nothing if this node is in
    /// recovery or has not joined the ring. A node that has completed the upgrade but lost its
    /// stored group id needs a new group instead of the procedure: see `start_without_group_id`.
    pub(super) fn procedure_begin(&mut self) {
        if !self.flag().enabled
            || !self.boot.is_completed()
            || self.upgrade_state() == UpgradeState::Recovery
        {
            return;
        }
        if self.upgrade_state() != UpgradeState::PostRaft {
            tracing::info!(target: "raft_group0_upgrade", "Starting internal upgrade-to-raft procedure");
            self.timers.set(Timer::SlowWarning, self.now.elapsed + WARNING_PERIOD);
        }
        if self.upgrade_state() == UpgradeState::PostRaft && self.group0.joining.group().is_none() {
            self.start_without_group_id();
        } else {
            self.upgrade_event(Event::Begin);
        }
    }

    /// Passes an event to the state machine of the upgrade and carries out the resulting actions.
    /// Repeats this for the events that these actions cause.
    pub(super) fn upgrade_event(&mut self, event: Event) {
        let mut events = VecDeque::from([event]);
        while let Some(event) = events.pop_front() {
            let before = self.upgrade.machine.step();
            let (next, actions) =
                self.with_view(|view| machine::step(&self.upgrade.machine, view, event));
            self.upgrade.machine = next;
            if self.upgrade.machine.step() != before {
                self.step_changed(before);
            }
            for action in actions {
                events.extend(self.perform(&action));
            }
        }
        self.merge_deferred_rows();
    }

    /// Calls `show` with the present view.
    fn with_view<T>(&self, show: impl FnOnce(&View<'_>) -> T) -> T {
        let gossip_members = self.cluster.members();
        show(&View {
            me: self.host,
            upgrade_state: self.upgrade_state(),
            peers: self.cluster.hosts(),
            gossip_members: &gossip_members,
            configuration: self.group0.configuration(),
        })
    }

    fn step_changed(&mut self, before: Option<UpgradeStep>) {
        self.figures.progressed();
        self.watchers.touch();
        self.upgrade.since = self.now.wall;
        if let Phase::Failed(step, cause) = &self.upgrade.machine.phase {
            tracing::error!(target: "raft_group0_upgrade", step = step.name(), "Raft upgrade failed: {cause}");
        } else {
            let step = self.upgrade.machine.step().map(UpgradeStep::name);
            tracing::info!(
                target: "raft_group0_upgrade", from = before.map(UpgradeStep::name), step,
                "the upgrade to group 0 has moved to another step"
            );
        }
    }

    /// Performs one action. Returns an event that follows at once.
    fn perform(&mut self, action: &Action) -> Option<Event> {
        match *action {
            Action::Abort => self.forget_procedure(),
            Action::Ask(host) => {
                self.call(host, PeerRequest::GetGroup0UpgradeState, Purpose::GetState(host));
            }
            Action::Join => self.join_group(),
            Action::Compare(host) => {
                self.call(host, PeerRequest::SchemaCheck, Purpose::Compare(host));
            }
            Action::Barrier => self.barrier(Waiter::Procedure),
            Action::Reconcile(host) => {
                self.call(
                    host,
                    self.pull_request(None),
                    Purpose::Reconcile(host, self.schema.clone()),
                );
            }
            Action::SubmitMissingRows => {
                self.submit_missing_rows("schema rows that were missing from group 0");
            }
            Action::SubmitSchema if self.schema.rows().is_empty() => {
                return Some(Event::MissingRowsCommitted);
            }
            Action::SubmitSchema => {
                self.upgrade.missing_rows = self.schema.rows().clone();
                self.submit_missing_rows("the schema, for joining nodes");
            }
            Action::Enter { from, to } => return Some(self.enter(from, to)),
            Action::Backoff => self.back_off(),
            Action::ResetBackoff => self.upgrade.backoff = None,
        }
        None
    }

    fn forget_procedure(&mut self) {
        self.forget_calls(Purpose::is_of_procedure_pass);
        self.forget_barrier(Waiter::Procedure);
        self.timers.unset(Timer::ProcedureRetry);
    }

    fn back_off(&mut self) {
        let wait = self.upgrade.backoff.map_or(BACKOFF_FIRST, |last| (last * 2).min(BACKOFF_LAST));
        self.upgrade.backoff = Some(wait);
        self.timers.set(Timer::ProcedureRetry, self.now.elapsed + wait);
        self.watchers.touch();
    }

    /// Changes the stored upgrade state from `from` to `to`. Does nothing if another state than
    /// `from` is stored. So the state `recovery`, which a person may have ordered, is never
    /// overwritten.
    fn enter(&mut self, from: UpgradeState, to: UpgradeState) -> Event {
        let stored = self.upgrade_state();
        if stored != from {
            return Event::StateConflict(stored);
        }
        if to == UpgradeState::Synchronize
            && let Some(fault) = self.upgrade.fault
        {
            return self.fail_by_injection(fault);
        }
        self.local.set_upgrade_state(&mut self.effects.persist, to);
        self.state_entered(to);
        Event::Entered(to)
    }

    fn fail_by_injection(&mut self, fault: InjectedFault) -> Event {
        if fault == InjectedFault::Once {
            self.upgrade.fault = None;
            self.effects.apply.push(Apply::FaultOccurred);
        }
        Event::Fatal("error injection before group 0 upgrade enters synchronize".into())
    }

    /// A new upgrade state is persisted in this step.
    pub(super) fn state_entered(&mut self, upgrade_state: UpgradeState) {
        self.watchers.touch();
        self.figures.progressed();
        match upgrade_state {
            UpgradeState::Synchronize => {
                tracing::info!(target: "raft_group0_upgrade", "Entering synchronize state");
                self.effects.persist.points.push(Point::Synchronize);
                self.figures.changes_are_refused(self.now.wall);
            }
            UpgradeState::PostRaft => {
                tracing::info!(target: "raft_group0_upgrade", "Schema synchronized");
                tracing::info!(target: "raft_group0_upgrade", "Raft upgrade finished");
                self.effects.persist.points.push(Point::Final);
                self.timers.unset(Timer::SlowWarning);
                self.figures.upgrade_ends(self.now.wall);
                self.unwatch_all();
            }
            UpgradeState::PreRaft | UpgradeState::Recovery => {}
        }
        self.notify_watching_peers();
    }

    /// Merges the schema rows that were set aside because they arrived during the upgrade's schema
    /// comparison. Does nothing while the comparison still runs. If the node has completed the
    /// upgrade, proposes the rows to group 0 instead of merging them.
    fn merge_deferred_rows(&mut self) {
        if self.upgrade.deferred_rows.is_empty() || self.upgrade.machine.defers_rows() {
            return;
        }
        let rows = std::mem::take(&mut self.upgrade.deferred_rows);
        self.receive_rows(&rows);
    }

    /// Subscribes to the upgrade state of every other member of group 0, so that the upgrade
    /// procedure can react to each change at once. Does so only while this node is in the group and
    /// has not completed its own upgrade. If a member has restarted, a new subscription replaces
    /// the old one.
    pub(super) fn watch_members(&mut self) {
        let active =
            self.upgrade.machine.step().is_some_and(|step| step >= UpgradeStep::AwaitPeersInGroup0);
        let Some((_, group)) = self.group0.raft.as_ref().filter(|_| active) else { return };
        let mut members = group.configuration().members();
        members.remove(&self.host);
        for host in members {
            let generation =
                self.cluster.endpoints().get(&host).map_or_default(|endpoint| endpoint.generation);
            if self.upgrade.watched.insert(host, generation) != Some(generation) {
                self.forget_calls(
                    |purpose| matches!(purpose, Purpose::WatchState(of) if *of == host),
                );
                self.timers.set(Timer::WatchRetry(host), self.now.elapsed + WATCH_RENEWAL);
                self.call(host, PeerRequest::WatchGroup0UpgradeState, Purpose::WatchState(host));
            }
        }
    }

    fn unwatch_all(&mut self) {
        self.forget_calls(|purpose| matches!(purpose, Purpose::WatchState(_)));
        for host in std::mem::take(&mut self.upgrade.watched).into_keys() {
            self.timers.unset(Timer::WatchRetry(host));
        }
    }

    pub(super) fn watch_broken(&mut self, host: HostId) {
        self.timers.set(Timer::WatchRetry(host), self.now.elapsed + WATCH_RETRY);
    }

    pub(super) fn watch_retry(&mut self, host: HostId) {
        self.timers.unset(Timer::WatchRetry(host));
        self.upgrade.watched.remove(&host);
        self.watch_members();
    }

    /// Reports the upgrade state of another host to the upgrade procedure. If that host is in a
    /// different group 0, or in a group that a recovery has replaced, reports the host as
    /// unresponsive instead.
    pub(super) fn state_received(&mut self, host: HostId, reply: StateReply) {
        if let Some(cause) = self.why_foreign(&reply) {
            tracing::warn!(
                target: "raft_group0_upgrade", %host, stage = %reply.upgrade_state,
                "ignoring the upgrade state reported by another host: {cause}"
            );
            self.upgrade_event(Event::Unresponsive(host, cause));
        } else {
            self.upgrade_event(Event::StateReported(host, reply.upgrade_state));
        }
    }

    /// Returns the reason to ignore another host's answer: the host is in a different group 0, or
    /// in one that a recovery has replaced. Returns `None` if the answer is valid.
    pub(super) fn why_foreign(&self, reply: &StateReply) -> Option<String> {
        let ours = self.group0.joining.group();
        match (ours, reply.group) {
            (Some(ours), Some(theirs)) if ours != theirs => Some(format!(
                "Group0Id mismatch: this node is in group 0 {ours}, host {} is in group 0 {theirs}",
                reply.host
            )),
            (Some(_), Some(_)) if reply.incarnation < self.local.incarnation() => Some(format!(
                "host {} is still in an earlier group 0 (incarnation {}), which a recovery has \
                 replaced",
                reply.host, reply.incarnation
            )),
            _ => None,
        }
    }

    /// Merges the schema rows from `host`, a member that has completed the upgrade, into this
    /// node's schema. Also records the rows that this node has and `host` lacks. In later steps,
    /// this node submits the recorded rows to group 0 and completes its own upgrade.
    ///
    /// `sent` is this node's schema at the time when it requested the rows from `host`.
    pub(super) fn reconcile(&mut self, host: HostId, sent: &Schema, migration: &Migration) {
        let (rows, state) = (&migration.rows, migration.state);
        if state.upgrade_state != UpgradeState::PostRaft || self.why_foreign(&state).is_some() {
            return self.upgrade_event(Event::Unresponsive(
                host,
                "the host no longer reports a completed upgrade, or it is in another group 0"
                    .into(),
            ));
        }
        self.upgrade.missing_rows = match &migration.digests {
            Some(peer) => self.schema.rows_missing_from_peer(sent, peer, rows),
            None => self.schema.rows_missing_from(rows),
        };
        self.merge_copy(migration);
        let missing_rows = !self.upgrade.missing_rows.is_empty();
        tracing::info!(
            target: "raft_group0_upgrade", %host, missing_rows,
            "merged the schema of an upgraded host into this node's schema"
        );
        self.upgrade_event(Event::Reconciled(missing_rows));
    }

    pub(super) fn warn_slow(&mut self) {
        if self.upgrade.machine.step().is_none() {
            return;
        }
        self.timers.set(Timer::SlowWarning, self.now.elapsed + WARNING_PERIOD);
        let waiting: Vec<_> = self.procedure_waits_on().iter().map(ToString::to_string).collect();
        tracing::warn!(
            target: "raft_group0_upgrade",
            step = self.upgrade.machine.step().map(UpgradeStep::name),
            "Raft upgrade procedure taking longer than expected; waiting for: {}",
            waiting.join("; ")
        );
    }

    /// Lists what the upgrade procedure waits for. While the node joins group 0, the list contains:
    /// - the group that must add this node, or the search for a group (discovery) if none is known;
    /// - the hosts that have not answered discovery yet;
    /// - the errors of the last attempts to join and to copy a snapshot.
    pub(super) fn procedure_waits_on(&self) -> Vec<WaitingOn> {
        let mut waiting = self.with_view(|view| self.upgrade.machine.waiting_on(view));
        if waiting.first() == Some(&WaitingOn::Discovery) {
            if let Some(group) = self.group0.joining.group() {
                waiting[0] = WaitingOn::GroupMembership(group);
            }
            if self.group0.joining.is_searching() {
                let missing = self.group0.joining.discovery().missing();
                let hosts = missing.into_iter().filter_map(|(_, host)| host);
                waiting.extend(
                    hosts.map(|host| WaitingOn::Answer { host, verb: "Group0PeerExchange" }),
                );
            }
            let failures = [
                self.group0.join_retry.failure.as_ref(),
                self.group0.snapshots.pull_failure.as_ref(),
            ];
            waiting.extend(failures.into_iter().flatten().cloned().map(WaitingOn::Retry));
        }
        waiting
    }

    /// A host has sent its schema version: pulls its schema if the versions differ.
    pub(super) fn compare(&mut self, host: HostId, version: Uuid, state: StateReply) {
        if let Some(cause) = self.why_foreign(&state) {
            return self.upgrade_event(Event::Unresponsive(host, cause));
        }
        if state.upgrade_state == UpgradeState::PostRaft {
            self.upgrade_event(Event::StateReported(host, state.upgrade_state));
        }
        if version == self.schema_version() {
            self.upgrade_event(Event::Compared(host, Comparison::Equal(state.upgrade_state)));
        } else {
            self.call(host, self.pull_request(None), Purpose::ComparePull(host));
        }
    }

    /// Tells the upgrade procedure if its view of the cluster has changed. Returns whether it has.
    pub(super) fn settle_view(&mut self) -> bool {
        let changed = std::mem::take(&mut self.upgrade.view_changed);
        if changed {
            self.upgrade_event(Event::Changed);
        }
        changed
    }

    /// Returns the upgrade state of this node. Usually, this is the stored state. The exception is
    /// a recovery: once it has been requested, the result is `recovery` until the restart that ends
    /// it. Clearing the stored state before that restart does not change the result.
    pub fn upgrade_state(&self) -> UpgradeState {
        if self.recovery.mode == Mode::No {
            self.local.upgrade_state()
        } else {
            UpgradeState::Recovery
        }
    }
}
