//! Answers the requests of the Admin service. Some requests only read, others change this node.
//!
//! The node refuses a change from an operator that has been replaced. To detect this, it checks the
//! *epoch* in the request, a number that grows whenever another operator process takes over. The
//! epoch must be at least the highest one that an operator has claimed on this node. The code calls
//! an operator's request for a change an *order*.

use super::{Node, Timer, barrier::Waiter, local::key};
use crate::{
    gossip::Endpoint,
    ids::{Generation, GroupId},
    io::{AdminReply, AdminRequest, Apply, InjectedFault, Order, RequestId, StateReply},
    status::{Boot, GroupStatus, PeerStatus, Procedure, Status},
    store::Point,
    upgrade::{
        UpgradeState, UpgradeStep,
        machine::{Event, Phase},
    },
};
use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    num::NonZeroU64,
    time::Duration,
};

/// The release of this program.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// From this number of peers on, a node pauses between two statuses for its watchers. Each event on
/// any host changes the status of all, and a status has a row for each peer.
const PAUSING_PEERS_MIN: u32 = 10;
/// That pause, for each peer.
const PAUSE_PER_PEER: Duration = Duration::from_millis(3);

/// The watches of the status, and whether the status has changed.
#[derive(Debug, Default)]
pub struct Watchers {
    watching: BTreeSet<RequestId>,
    counter: u64,
    touched: bool,
    /// Whether the watchers lack the latest status.
    is_unsent: bool,
    /// The readiness that was last reported to the process.
    pub reported_ready: Option<Result<(), String>>,
}

impl Watchers {
    /// Marks the status as changed.
    pub const fn touch(&mut self) {
        self.touched = true;
    }

    /// Removes a watch.
    pub fn remove(&mut self, id: RequestId) {
        self.watching.remove(&id);
    }
}

/// The upgrade state of a node, as it is sent to other nodes.
pub fn state_reply(node: &Node) -> StateReply {
    let recovery = node.upgrade_state() == UpgradeState::Recovery;
    StateReply {
        upgrade_state: node.upgrade_state(),
        host: node.host,
        group: node.group0.joining.group().filter(|_| !recovery),
        incarnation: node.local.incarnation(),
    }
}

impl Node {
    pub(super) fn admin(&mut self, id: RequestId, request: &AdminRequest) {
        let reply = match request {
            AdminRequest::GetStatus => Some(AdminReply::Status(Box::new(self.status()))),
            AdminRequest::WatchStatus => {
                self.watchers.watching.insert(id);
                Some(AdminReply::Status(Box::new(self.status())))
            }
            AdminRequest::ClaimEpoch(epoch) => Some(self.claim_epoch(*epoch)),
            AdminRequest::Proceed(order) => {
                self.carry_out_order("Proceed", Some(order), |node| Some(node.proceed()))
            }
            AdminRequest::RetryUpgrade(order) => {
                self.carry_out_order("RetryUpgrade", Some(order), |node| Some(node.retry_upgrade()))
            }
            AdminRequest::Restart { order, generation } => {
                self.carry_out_order("Restart", Some(order), |node| Some(node.restart(*generation)))
            }
            AdminRequest::RemoveNode { order, host, ignore } => {
                self.carry_out_order("RemoveNode", order.as_ref(), |node| {
                    node.remove_node(id, *host, ignore)
                })
            }
            AdminRequest::Decommission { order } => {
                self.carry_out_order("Decommission", order.as_ref(), |node| node.decommission(id))
            }
            AdminRequest::ReadBarrier { within } => self.read_barrier(id, *within),
            AdminRequest::GetTokens => Some(AdminReply::Tokens(self.tokens())),
            AdminRequest::Drain => Some(self.drain_on_request()),
            AdminRequest::StepDown => Some(self.step_down()),
            AdminRequest::FailBeforeSynchronize(strikes) => Some(self.inject(*strikes)),
            AdminRequest::TriggerSnapshot(group) => Some(self.trigger_snapshot(*group)),
            AdminRequest::GetEvidence => Some(AdminReply::Evidence(Box::new(self.evidence()))),
            AdminRequest::Recover { order, number, step, plan } => {
                self.carry_out_order(step.name(), Some(order), |node| {
                    node.recover(id, *number, *step, plan.as_ref())
                })
            }
            AdminRequest::UpgradeTopology => Some(self.upgrade_topology()),
            AdminRequest::GetSchema => Some(AdminReply::Schema(self.schema.rows().clone())),
        };
        if let Some(reply) = reply {
            self.reply_admin(id, reply);
        }
    }

    /// Returns the highest epoch that an operator has claimed. If the stored epoch cannot be read,
    /// returns the maximum, so that the requests of all operators are refused. In practice this
    /// does not happen, because a node with a damaged epoch does not start.
    fn operator_epoch(&self) -> u64 {
        self.local.operator_epoch().unwrap_or(u64::MAX)
    }

    fn claim_epoch(&mut self, epoch: NonZeroU64) -> AdminReply {
        if let Err(refused) = self.check_epoch(epoch.get()) {
            return refused;
        }
        if epoch.get() != self.operator_epoch() {
            tracing::info!(
                target: "raft_group0_upgrade", epoch, before = self.operator_epoch(),
                "an operator has taken over this node; requests with a lower epoch are refused \
                 from now on"
            );
            self.local.set(&mut self.effects.persist, key::OPERATOR_EPOCH, epoch.to_string());
            self.watchers.touch();
        }
        AdminReply::Done
    }

    /// Returns a refusal if an operator has claimed a higher epoch than the given one. That
    /// operator has taken over, so the requests of the earlier operator must no longer have any
    /// effect.
    fn check_epoch(&self, epoch: u64) -> Result<(), AdminReply> {
        let claimed = self.operator_epoch();
        if epoch >= claimed {
            return Ok(());
        }
        Err(AdminReply::Refused(format!(
            "another operator has taken over this node with epoch {claimed}, and the epoch of this \
             request, {epoch}, is lower. Nothing was changed. If that operator no longer runs, \
             claim an epoch above {claimed} (ClaimEpoch) first"
        )))
    }

    /// Carries out and logs a request that changes something. Returns the answer, or `None` if the
    /// answer follows later. The parameter `order` identifies the sender:
    /// - For an operator, it holds the run id and the epoch. The request is refused if another
    ///   operator has claimed a higher epoch.
    /// - For a person, it is `None`, and no epoch is checked.
    fn carry_out_order(
        &mut self,
        verb: &str,
        order: Option<&Order>,
        carry_out: impl FnOnce(&mut Self) -> Option<AdminReply>,
    ) -> Option<AdminReply> {
        let (run_id, epoch) = order.map(|order| (order.run_id.as_str(), order.epoch)).unzip();
        let reply = match epoch.map_or(Ok(()), |epoch| self.check_epoch(epoch)) {
            Ok(()) => carry_out(self),
            Err(refused) => Some(refused),
        };
        let refused = if let Some(AdminReply::Refused(why)) = &reply { Some(why) } else { None };
        tracing::info!(
            target: "raft_group0_upgrade", verb, run_id, epoch, refused,
            "admin command received"
        );
        reply
    }

    fn read_barrier(&mut self, id: RequestId, within: Option<Duration>) -> Option<AdminReply> {
        if self.group0.raft.is_none() {
            return Some(AdminReply::Refused(
                "this node is not in group 0, so it cannot perform a read barrier. Ask a node that \
                 has completed the upgrade"
                    .into(),
            ));
        }
        self.barrier_within(
            Waiter::Request(id),
            within.unwrap_or(self.settings.raft_operation_timeout),
        );
        None
    }

    fn tokens(&self) -> BTreeMap<i64, SocketAddr> {
        let own = (self.local.tokens(), self.settings.broadcast_address);
        let peers = self.cluster.peers.rows().values().map(|row| (row.tokens.clone(), row.address));
        peers
            .chain([own])
            .flat_map(|(tokens, address)| tokens.into_iter().map(move |token| (token, address)))
            .collect()
    }

    fn drain_on_request(&mut self) -> AdminReply {
        self.drain();
        self.watchers.touch();
        AdminReply::Done
    }

    fn inject(&mut self, strikes: Option<InjectedFault>) -> AdminReply {
        self.upgrade.fault = strikes;
        AdminReply::Done
    }

    fn step_down(&mut self) -> AdminReply {
        let leads = self.group0.is_leader();
        if leads && !self.hand_over_leadership(|_| true) {
            return AdminReply::Refused(
                "leadership of group 0 cannot be transferred, because no other voter is up and \
                 active in the group. Start another voter first"
                    .into(),
            );
        }
        AdminReply::Done
    }

    fn trigger_snapshot(&mut self, id: GroupId) -> AdminReply {
        match &mut self.group0.raft {
            Some((ours, group)) if *ours == id => {
                let applied = group.status().applied;
                group.compact(applied);
                AdminReply::Done
            }
            _ => AdminReply::Refused(format!(
                "this node is not in group {id}. GET /storage_service/raft_upgrade shows the group \
                 that it is in"
            )),
        }
    }

    fn retry_upgrade(&mut self) -> AdminReply {
        self.upgrade_event(Event::Begin);
        AdminReply::Done
    }

    /// Restarts the process if its gossip generation equals the given one. The generation grows
    /// with each start, so a repeated request does not restart the node a second time.
    fn restart(&mut self, generation: Generation) -> AdminReply {
        let present = self.generation;
        match generation.cmp(&present) {
            Ordering::Less => return AdminReply::Done,
            Ordering::Equal => self.shut_down(Apply::Restart),
            Ordering::Greater => {
                return AdminReply::Refused(format!(
                    "the restart request is for generation {generation} of this node, but the node \
                     is still in generation {present}. Nothing was changed. Repeat the request \
                     with the generation shown in the node's status"
                ));
            }
        }
        if self.shutdown.is_restart() {
            return AdminReply::Done;
        }
        AdminReply::Refused(
            "the node is already shutting down because of an earlier request or a signal, so this \
             request does not restart it. If nothing starts the node again automatically, start it \
             yourself"
                .into(),
        )
    }

    fn proceed(&mut self) -> AdminReply {
        if !self.flag().is_on() {
            return AdminReply::Refused(
                "consistent_cluster_management is not true on this node, so it cannot start the \
                 upgrade. Set GROUP0_CONSISTENT_CLUSTER_MANAGEMENT=true and restart the node first"
                    .into(),
            );
        }
        if self.local.get(key::PROCEED).is_none() {
            tracing::info!(
                target: "raft_group0_upgrade",
                "Proceed received: consistent_cluster_management_hold no longer delays the upgrade"
            );
            self.local.set(&mut self.effects.persist, key::PROCEED, "true");
            self.effects.persist.points.push(Point::Proceed);
            self.watchers.touch();
            self.try_enable_feature();
        }
        AdminReply::Done
    }

    /// Sends the status to its watchers if it has changed.
    pub(super) fn settle_watchers(&mut self) {
        if std::mem::take(&mut self.watchers.touched) {
            self.watchers.counter += 1;
            self.watchers.is_unsent = !self.watchers.watching.is_empty();
        }
        if !self.watchers.is_unsent || self.timers.is_set(Timer::StatusPause) {
            return;
        }

        self.watchers.is_unsent = false;
        let peers = u32::try_from(self.cluster.hosts().len()).unwrap_or(u32::MAX);
        if peers >= PAUSING_PEERS_MIN {
            self.timers.set(Timer::StatusPause, self.now.elapsed + PAUSE_PER_PEER * peers);
        }

        let status = self.status();
        for id in self.watchers.watching.clone() {
            self.reply_admin(id, AdminReply::Status(Box::new(status.clone())));
        }
    }

    /// The status that operators read.
    pub fn status(&self) -> Status {
        Status {
            sequence: (self.generation.0 << 32) + self.watchers.counter,
            cluster_name: self.settings.cluster_name.clone(),
            host: self.host,
            generation: self.generation,
            address: self.settings.broadcast_address,
            release: RELEASE.into(),
            clock: self.now.wall,
            ready: self.readiness(),
            boot: self.boot.waiting().map_or(Boot::Completed, Boot::Joining),
            flag: self.settings.flag,
            held: self.flag().is_held(),
            proceed: self.flag().proceed,
            feature_enabled: self.flag().enabled,
            upgrade_state: self.upgrade_state(),
            procedure: self.procedure_status(),
            group: self.group_status(),
            schema_version: self.schema_version(),
            schema_bytes: self.schema.bytes(),
            peers: self
                .cluster
                .peers
                .rows()
                .values()
                .map(|row| (row.host, self.peer_status(row)))
                .collect(),
            upgrade_figures: self.figures.upgrade(),
            cost: self.figures.cost(),
            operator_epoch: self.operator_epoch(),
            recovery: self.recovery_advice(),
            evidence: self.evidence(),
            stands_in_for: self.scylla_release().map(str::to_owned),
            topology_has_moved: self.topology_has_moved(),
        }
    }

    fn procedure_status(&self) -> Procedure {
        match (&self.upgrade.machine.phase, self.upgrade.machine.step()) {
            (Phase::Done, _) => Procedure::Done,
            (Phase::Failed(step, cause), _) => {
                Procedure::Failed { step: *step, cause: cause.clone() }
            }
            (_, Some(step)) => Procedure::Running {
                step,
                waiting: self.procedure_waits_on().into_iter().map(Into::into).collect(),
                since: self.upgrade.since,
            },
            _ => Procedure::Idle,
        }
    }

    fn group_status(&self) -> Option<GroupStatus> {
        let (id, group) = self.group0.raft.as_ref()?;
        let (status, configuration) = (group.status(), group.configuration());
        Some(GroupStatus {
            group: *id,
            incarnation: self.local.incarnation(),
            term: status.term,
            leader: status.leader,
            commit: status.commit,
            applied: status.applied,
            log_length: status.log_length,
            voters: configuration.voters.iter().copied().collect(),
            learners: configuration.learners.iter().copied().collect(),
            joint: configuration.is_joint(),
            state_id: self.history.last(),
        })
    }

    fn peer_status(&self, row: &Endpoint) -> PeerStatus {
        let known = self.cluster.endpoints().get(&row.host);
        let newest = known.unwrap_or(row);
        PeerStatus {
            address: newest.address,
            up: self.cluster.is_up(row.host),
            status: newest.status.to_string(),
            generation: newest.generation,
            schema_version: known.map(|endpoint| endpoint.schema_version),
            pulled_from_generation: self.sync.pulled_from.get(&row.host).copied(),
        }
    }

    /// Returns the current step of the upgrade procedure, or `None` if the procedure is not
    /// running. The simulator calls this function to record the step at which a node completed the
    /// upgrade.
    pub fn procedure_step(&self) -> Option<UpgradeStep> {
        self.upgrade.machine.step()
    }
}
