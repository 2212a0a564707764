//! Implements one node of the cluster. [`Node::step`] takes one input and returns its effects.
//!
//! Each step first passes the [`Input`] to the module that handles it. Then the other modules react
//! to what has changed, until nothing changes any more. The modules:
//! - the process: [`start`] builds a node from its store, [`shutdown`] ends it, [`failed`] answers
//!   requests after the store has failed;
//! - the cluster: [`cluster`] keeps the gossip state and `system.peers`, and enables the cluster
//!   feature that starts the upgrade; [`boot`] lets this node join the ring; [`departure`] handles
//!   the decommission of this node and the removal of other hosts;
//! - schema changes: [`operations`] carries them out for clients, [`ordering`] puts them in order
//!   on the leader, in a [`batch`], [`agreement`] delays the answer until the live nodes have the
//!   change, and [`reads`] delays their reads until they have applied it;
//! - the schema: [`sync`] exchanges it with other nodes, [`lag`] reports failed exchanges,
//!   [`purge`] removes old tombstones, [`tables`] answers `SELECT`;
//! - the upgrade to group 0: [`upgrade`] and [`joining`] carry out the actions of the state
//!   machines, [`founding`] starts the group;
//! - group 0: [`group`] holds this node's member of the Raft group; [`raft_output`] carries out the
//!   output of Raft, helped by [`membership_change`], [`snapshot`] and [`barrier`];
//! - quorum loss: [`recovery`] lets a person or the operator recover the node after group 0 has
//!   lost hosts that it needs;
//! - outdated stores: [`rollback`] keeps a host that runs on an older copy of its files from
//!   harming the others;
//! - requests: [`serve`] answers peers, [`admin`] answers the operator, [`calls`] sends this node's
//!   own requests and handles the answers;
//! - testing: [`standin`] imitates a ScyllaDB node, so that tools can be tested against it;
//! - helpers: [`local`] and [`peers`] are durable tables, [`timers`] wake the node, [`figures`]
//!   measures the upgrade, [`inspect`] shows the state of the node to simulators, [`deferral`]
//!   decides which steps need not wait for the disk.
//!
//! No lock is needed to keep a node from entering the upgrade state `synchronize` in the middle of
//! a schema change through gossip. Such a change is atomic: a single call of [`Node::step`] checks
//! the upgrade state, validates the change and merges its rows.

mod admin;
mod agreement;
mod barrier;
mod batch;
mod boot;
mod calls;
mod cluster;
mod deferral;
mod departure;
mod failed;
mod figures;
mod founding;
mod group;
mod inspect;
mod joining;
mod lag;
mod local;
mod membership_change;
mod operations;
mod ordering;
mod peers;
mod purge;
mod raft_output;
mod reads;
mod recovery;
mod rollback;
mod serve;
mod shutdown;
mod snapshot;
mod standin;
mod start;
mod sync;
mod tables;
mod timers;
mod upgrade;

#[cfg(test)]
mod tests;

pub use start::StartError;

use crate::{
    cql::{ast::Statement, reply::ClientReply},
    gossip::GossipInput,
    group0::{self, History},
    ids::{Generation, HostId, Now},
    io::{Apply, ClientRequest, Effects, Input, Reply, RequestId, Settings},
    random::Random,
    schema::Schema,
    upgrade::{UpgradeState, machine},
};
use calls::{Calls, Purpose};
use std::time::Duration;
use timers::{Timer, Timers};
use uuid::Uuid;

/// The time limit of a call between nodes.
const RPC_LIMIT: Duration = Duration::from_secs(5);

/// The state of one node. Each field is described in the module of its type.
pub struct Node {
    settings: Settings,
    host: HostId,
    generation: Generation,
    now: Now,
    random: Random,
    /// `system.scylla_local` and `system.local`.
    local: local::Local,
    cluster: cluster::Cluster,
    schema: Schema,
    history: History,
    sync: sync::Sync,
    lag: lag::Lag,
    purge: purge::Purge,
    operations: operations::Operations,
    reads: reads::Reads,
    upgrade: upgrade::Upgrading,
    group0: group::Group0,
    boot: boot::Boot,
    departures: departure::Departures,
    recovery: recovery::Recovery,
    shutdown: shutdown::Shutdown,
    figures: figures::Figures,
    stored: failed::Stored,
    requests: serve::Requests,
    watchers: admin::Watchers,
    calls: Calls,
    timers: Timers,
    /// The effects of the current step so far.
    effects: Effects,
}

impl Node {
    /// Takes one input and returns its effects.
    pub fn step(&mut self, now: Now, input: Input) -> Effects {
        self.now = now;
        self.figures.begin_step();
        let may_defer = deferral::permits_input(&input)
            && self.upgrade_state() == UpgradeState::PostRaft
            && self.group0.raft.is_some();
        match input {
            Input::Wake => self.group0.ordering.awaits_wake = false,
            Input::Message { header, message } => self.message(&header, message),
            Input::Request { id, header, request } => self.request(id, &header, request),
            Input::Gone(id) => self.gone(id),
            Input::Answer { call, outcome } => self.answer(call, outcome),
            Input::Update { call, reply } => self.update(call, reply),
            Input::Client { id, request } => self.client(id, request),
            Input::Admin { id, request } => self.admin(id, &request),
            Input::Seeds { addresses, unresolved } => self.seeds_resolved(addresses, unresolved),
            Input::Measured { round_trip, fsync } => self.figures.measured(round_trip, fsync),
            Input::Shutdown => self.shut_down(Apply::Drained),
        }
        self.settle();
        let has_read = self.settle_reads();
        self.effects.persist.is_deferred =
            may_defer && !has_read && deferral::permits_effects(&self.effects);
        self.finish_step()
    }

    /// Returns the effects that a step, or the start of the node, has collected.
    fn finish_step(&mut self) -> Effects {
        let mut effects = std::mem::take(&mut self.effects);
        self.figures.end_step(&mut effects);
        effects.wake_at = self.wake_at();
        effects
    }

    fn settle(&mut self) {
        self.fire_timers();
        self.settle_boot();
        while self.settle_group()
            || self.settle_view()
            || self.settle_operations()
            || self.settle_ordering()
        {}
        self.settle_readiness();
        self.settle_lag();
        self.settle_endpoint();
        self.settle_watchers();
        self.settle_end();
    }

    /// Returns the time at which the node must run again, even if no input arrives. Returns `None`
    /// if the node has nothing to do without input. That is the case when a shutdown has stopped
    /// gossip and Raft.
    fn wake_at(&self) -> Option<Duration> {
        if self.group0.ordering.awaits_wake {
            return Some(self.now.elapsed);
        }

        let raft = self
            .group0
            .raft
            .as_ref()
            .map(|(_, group)| group.next_tick())
            .filter(|_| self.takes_part());
        let next = self.timers.next().into_iter().chain(raft).min()?;
        (next != Duration::MAX).then(|| next.max(self.now.elapsed))
    }

    /// Returns the schema version that this node reports. After the upgrade, the version is the
    /// state id of the last command that took effect in group 0. If the upgrade is not complete, or
    /// no command has taken effect yet, the version is a digest of the schema rows.
    fn schema_version(&self) -> Uuid {
        match (self.upgrade_state(), self.history.last()) {
            (UpgradeState::PostRaft, Some(state)) => state.0,
            _ => self.schema.version(),
        }
    }

    fn fire_timers(&mut self) {
        let takes_part = self.takes_part();
        for timer in self.timers.due(self.now.elapsed) {
            match timer {
                Timer::Gossip => self.gossip_step(GossipInput::Wake),
                Timer::ResolveSeeds => self.resolve_seeds_again(),
                Timer::ProcedureRetry => self.upgrade_event(machine::Event::Retry),
                Timer::JoiningRetry => self.joining_event(group0::joining::Event::Retry),
                Timer::WatchRetry(host) => self.watch_retry(host),
                Timer::SlowWarning => self.warn_slow(),
                Timer::BootRetry => self.boot_retry(),
                Timer::DepartureRetry => self.request_removal_from_group0(),
                Timer::BarrierRetry => self.barrier_retry(),
                Timer::ModifyGathered => self.propose_modifications(),
                Timer::ModifyExpired(id) => self.modify_expired(id),
                Timer::SnapshotSent(host) => self.snapshot_report_overdue(host),
                Timer::OperationUnconfirmed(id) => self.operation_unconfirmed(id),
                Timer::OperationExpired(id) => self.operation_expired(id),
                Timer::AgreementExpired(id) => self.agreement_expired(id),
                // `settle_reads` and `settle_watchers` run at the end of each step.
                Timer::ReadExpired | Timer::StatusPause => {}
                Timer::SyncCheck(host) => self.sync_check(host),
                Timer::Purge => self.check_purge(),
            }
        }
        if let Some((_, group)) = self.group0.raft.as_mut().filter(|_| takes_part) {
            group.advance_time(self.now.elapsed);
        }
    }

    /// Handles a client's request. The answer may follow in a later step.
    fn client(&mut self, id: RequestId, request: ClientRequest) {
        if request.statement.is_schema_change() {
            self.schema_change(id, request);
        } else {
            self.read_when_current(id, request);
        }
    }

    /// Answers a statement that changes no schema. The answer is sent after its writes are durable.
    fn run_statement(&mut self, id: RequestId, request: &ClientRequest) {
        let reply = match &request.statement {
            Statement::Modify(modify) => {
                let reply = self.modify(modify, request.keyspace.as_deref());
                Reply::Client { id, reply: reply.unwrap_or_else(ClientReply::Error) }
            }
            _ => self.answer_client(id, request),
        };
        self.effects.reply.push(reply);
    }
}
