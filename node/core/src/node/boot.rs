//! Carries out the first boot of a node, which ends when the node is in the ring:
//! - If there is no ring yet, the first configured seed founds one.
//! - Before the upgrade to group 0, a new node joins through gossip.
//! - During the upgrade, a new node waits, unless a member approved its join before the upgrade
//!   began.
//! - After the upgrade, a member that has completed the upgrade adds the new node to group 0.

use super::{
    Node, Purpose, Timer,
    local::{BootstrapState, key},
};
use crate::{
    gossip::{Endpoint, RingStatus, Timing},
    group0::joining,
    ids::{GroupId, HostId, Incarnation},
    io::{Apply, CallError, JoinReply, Migration, PeerReply, PeerRequest},
    raft::Configuration,
    store::Point,
    upgrade::{UpgradeState, feature::FeatureWithdrawn},
};
use rand::seq::IndexedRandom as _;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The time between two rounds of join requests.
const RETRY: Duration = Duration::from_millis(500);

/// How long a new node waits for an unresponsive host before founding a ring, as a multiple of the
/// failure detection timeout. The node waits because that host may belong to an existing ring,
/// which the node should join instead. A host that has merely crashed usually returns within this
/// time. ScyllaDB waits 30 s in the corresponding phase, which it calls the shadow round.
const FOUNDING_DELAY: u32 = 2;

/// How long a new node listens for messages of an existing ring before it founds a new ring.
///
/// The wait keeps a seed node that has lost its data from founding a second ring. Members of its
/// former ring contact its address in each gossip exchange period, so the node hears from them in
/// time. With two rings, each would later have its own group 0, and hosts could not find out which
/// group is newer.
const LISTENING: Duration = Timing::EXCHANGE_PERIOD.saturating_mul(3);

/// The answer of a node that a person has drained.
pub(super) const DRAINED: &str =
    "this node was drained and no longer takes part in the cluster. Restart it or stop it";

/// The progress of the first boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Boot {
    /// The node asks for permission to join the ring. It asks the seeds and all hosts that gossip
    /// knows.
    RequestingApproval {
        /// The addresses that were asked, with what is known of each.
        contacts: BTreeMap<SocketAddr, Contact>,
        /// The message for the status, if the host names of some seeds are unresolved.
        unresolved: Option<String>,
        /// When the node started to ask. It founds no ring until some time later.
        since: Duration,
        /// The last event of the join, for the status.
        progress: String,
    },
    /// The node's join through gossip was approved, and the node is pulling the schema of a member.
    /// Contains the error of the last pull, if it failed.
    PullingSchema(Option<String>),
    /// The node is joining the given group 0 with the help of a member that has completed the
    /// upgrade. The node becomes a non-voter, then completes its own upgrade, and then becomes a
    /// voter. Contains the current step of the join, and the last error.
    JoiningGroup0(GroupId, JoinStep, Option<String>),
    /// The node is ready to enter the ring, and waits until the hosts of the ring see it up.
    AwaitingPeers {
        /// The host that approved this node's join through gossip. `None` after a join through
        /// group 0. This node must see that host in the ring before it enters the ring itself.
        /// Otherwise this node would consider itself the only host of the ring.
        by: Option<HostId>,
        /// The status that gossip reports for this node during the wait.
        status: RingStatus,
        /// The time limit of the wait. It is needed because a host that is down never sees this
        /// node up.
        until: Duration,
    },
    /// In the ring.
    Completed,
    /// Permanently out of the ring.
    Left,
}

/// The state of this node's join request to one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contact {
    /// The host was asked and may still answer.
    Pending,
    /// The last request got no answer, for this reason. The next request may be under way.
    Unresponsive(String),
    /// The host is in no ring.
    NotInRing,
    /// The host is in a ring, or knows of one.
    InRing,
}

/// The steps of a join through a member that has completed the upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinStep {
    /// Become a non-voter of the group.
    Learner,
    /// Pass a read barrier after the snapshot.
    Barrier,
    /// Become a voter of the group.
    Voter,
}

impl Boot {
    /// The first boot of a node that is not in the ring.
    pub fn begin(now: Duration) -> Self {
        Self::RequestingApproval {
            contacts: BTreeMap::new(),
            unresolved: None,
            since: now,
            progress: "no host has answered yet".into(),
        }
    }

    /// Whether the node is in the ring.
    pub const fn is_completed(&self) -> bool {
        matches!(self, Self::Completed)
    }

    /// The status that gossip reports for the node.
    pub const fn ring_status(&self) -> RingStatus {
        match self {
            Self::Completed => RingStatus::Normal,
            Self::Left => RingStatus::Left,
            Self::PullingSchema(_) => RingStatus::Joining,
            Self::AwaitingPeers { status, .. } => *status,
            Self::RequestingApproval { .. } | Self::JoiningGroup0(..) => RingStatus::Waiting,
        }
    }

    /// Describes what the first boot is waiting for. `None` once the node is in the ring.
    pub fn waiting(&self) -> Option<String> {
        match self {
            Self::Completed => None,
            Self::Left => Some(super::departure::LEFT.into()),
            Self::PullingSchema(None) => {
                Some("joining the ring: copying the schema of a member".into())
            }
            Self::PullingSchema(Some(failure)) => {
                Some(format!("joining the ring: {failure}; trying again"))
            }
            Self::AwaitingPeers { by: Some(by), .. } => Some(format!(
                "host {by} approved the join. Waiting until host {by} appears in gossip and the \
                 other hosts of the ring see this host as up"
            )),
            Self::AwaitingPeers { by: None, .. } => {
                Some("waiting until the other hosts of the ring see this host as up".into())
            }
            Self::RequestingApproval { progress, .. } => {
                Some(format!("waiting for approval to join the ring: {progress}"))
            }
            Self::JoiningGroup0(group, step, last_error) => {
                let goal = match step {
                    JoinStep::Learner => {
                        format!("to be added to group 0 {group} and to receive its snapshot")
                    }
                    JoinStep::Barrier => format!("for a read barrier of group 0 {group}"),
                    JoinStep::Voter => format!("to become a voter of group 0 {group}"),
                };
                let last_error = last_error.as_ref().map_or_default(|why| format!(": {why}"));
                Some(format!("waiting {goal}{last_error}"))
            }
        }
    }
}

impl Node {
    pub(super) fn boot_begin(&mut self) {
        if !self.boot.is_completed() {
            self.ask_to_join();
        }
    }

    fn report_progress(&mut self, what: impl Into<String>) {
        if let Boot::RequestingApproval { progress, .. } = &mut self.boot {
            let what = what.into();
            if *progress != what {
                tracing::info!(target: "raft_group0", "first boot: {what}");
                *progress = what;
            }
        }
    }

    fn ask_to_join(&mut self) {
        let known = self.cluster.endpoints().values().map(|endpoint| endpoint.address);
        let mut addresses: Vec<SocketAddr> =
            self.settings.seeds.iter().copied().chain(known).collect();
        addresses.sort_unstable();
        addresses.dedup();
        addresses.retain(|address| *address != self.settings.broadcast_address);
        let unresolved = match self.cluster.unresolved_seeds {
            Some(0) => None,
            Some(number) => {
                Some(format!("the host names of {number} configured seeds cannot be resolved"))
            }
            None => {
                Some("the host names of the configured seeds have not been resolved yet".into())
            }
        };
        let Boot::RequestingApproval { contacts, unresolved: stored, .. } = &mut self.boot else {
            return;
        };
        let mut previous = std::mem::take(contacts);
        let keep_unresponsive = |address| match previous.remove(&address) {
            Some(unresponsive @ Contact::Unresponsive(_)) => (address, unresponsive),
            _ => (address, Contact::Pending),
        };
        *contacts = addresses.iter().copied().map(keep_unresponsive).collect();
        *stored = unresolved;
        self.timers.set(Timer::BootRetry, self.now.elapsed + RETRY);
        if addresses.is_empty() && self.may_found_ring() {
            return self.found_ring_or_wait(self.settings.broadcast_address);
        }
        for address in addresses {
            // Do not repeat a request that is still waiting for its answer. Otherwise, requests to
            // a slow host would pile up.
            if self
                .calls
                .any(|purpose| matches!(purpose, Purpose::JoinRing(pending) if *pending == address))
            {
                continue;
            }
            let endpoint =
                Endpoint { features: self.advertised(), ..self.cluster.gossip.me().clone() };
            let replaces = self.settings.replaces.clone();
            let request = PeerRequest::JoinRing { endpoint, replaces };
            self.call_address(address, None, request, Purpose::JoinRing(address));
        }
    }

    pub(super) fn boot_retry(&mut self) {
        match self.boot.clone() {
            Boot::RequestingApproval { .. } => {
                self.effects.send.push(crate::io::Send::Resolve);
                self.ask_to_join();
            }
            Boot::PullingSchema(failure) => {
                self.boot = Boot::begin(self.now.elapsed);
                if let Some(failure) = failure {
                    self.report_progress(failure);
                }
                self.ask_to_join();
            }
            Boot::JoiningGroup0(group, step, _) => {
                if let Some((newer, incarnation)) = self.newer_group() {
                    return self.join_existing_group(newer, incarnation);
                }
                match step {
                    JoinStep::Learner => self.boot_into_group(group, false),
                    JoinStep::Barrier => self.barrier(super::barrier::Waiter::Boot),
                    JoinStep::Voter => self.boot_into_group(group, true),
                }
            }
            Boot::AwaitingPeers { .. } | Boot::Completed | Boot::Left => {}
        }
    }

    /// Called when the gossip state of a peer has changed. Repeats the join request immediately if
    /// the change suggests that the request could now succeed.
    pub(super) fn boot_endpoint_changed(&mut self, endpoint: &Endpoint) {
        let may_approve = endpoint.is_final || endpoint.status == RingStatus::Normal;
        let is_requested = || self.calls.any(|purpose| matches!(purpose, Purpose::JoinRing(_)));
        let retry_now = match self.boot {
            Boot::RequestingApproval { .. } => may_approve && !is_requested(),
            Boot::JoiningGroup0(..) => self.newer_group().is_some(),
            _ => false,
        };
        if retry_now {
            self.timers.set(Timer::BootRetry, self.now.elapsed);
        }
    }

    pub(super) fn join_ring_answered(
        &mut self,
        address: SocketAddr,
        outcome: Result<JoinReply, CallError>,
    ) {
        let Boot::RequestingApproval { contacts, .. } = &mut self.boot else { return };
        let contact = match &outcome {
            Ok(JoinReply::NotInRing) => Contact::NotInRing,
            Ok(_) => Contact::InRing,
            Err(error) => Contact::Unresponsive(format!("{address} does not answer ({error})")),
        };
        let is_in_ring = contact == Contact::InRing;
        contacts.entry(address).and_modify(|it| *it = contact);
        let is_in_none =
            contacts.values().all(|it| matches!(it, Contact::NotInRing | Contact::Unresponsive(_)));
        if is_in_ring {
            self.local.set(
                &mut self.effects.persist,
                key::BOOTSTRAPPED,
                BootstrapState::InProgress.name(),
            );
        }
        match outcome {
            Ok(JoinReply::Approved) => self.pull_before_joining(address),
            Ok(JoinReply::Upgrading) if self.may_enable_feature() => {
                if let Some(group) = self.group_of_installed_snapshot() {
                    return self.continue_in_group(group);
                }
                self.report_progress(format!(
                    "{address} reports that the cluster is upgrading to group 0. This node joins \
                     when the upgrade is complete"
                ));
            }
            Ok(JoinReply::Final { group, incarnation }) if self.may_enable_feature() => {
                self.join_existing_group(group, incarnation);
            }
            Ok(JoinReply::Refused(cause)) => {
                self.report_progress(format!("{address} refused the join: {cause}"));
            }
            Ok(JoinReply::NotInRing) | Err(_) if is_in_none => self.found_ring_or_wait(address),
            Ok(_) | Err(_) => {}
        }
    }

    /// Whether this node may found a ring. The node must be the first configured seed, and must not
    /// be replacing another host. It must also never have learned of an existing ring: that ring
    /// may still exist, even if none of its hosts can be reached at the moment.
    fn may_found_ring(&self) -> bool {
        let ring_is_known = self
            .cluster
            .endpoints()
            .values()
            .any(|it| it.host != self.host && it.status.is_member());
        self.settings.is_first_seed
            && self.settings.replaces.is_none()
            && !self.local.knows_of_ring()
            && !ring_is_known
    }

    /// Founds a ring or keeps waiting. Called when no host has reported an existing ring.
    ///
    /// Only the first configured seed founds a ring, and only after it has waited for `LISTENING`.
    /// The seed waits longer if a host is unresponsive, because a ring may exist after all. That
    /// host may be the ring's only member that has not lost its data.
    fn found_ring_or_wait(&mut self, address: SocketAddr) {
        let Boot::RequestingApproval { contacts, unresolved, since, .. } = self.boot.clone() else {
            return;
        };
        let why = |it| if let Contact::Unresponsive(why) = it { Some(why) } else { None };
        let unresponsive = contacts.into_values().find_map(why).or(unresolved);
        if !self.may_found_ring() {
            return self.report_progress(
                unresponsive.unwrap_or_else(|| format!("{address} has not joined a ring yet")),
            );
        }
        let (delay, why) = match unresponsive {
            Some(unresponsive) => {
                let delay = FOUNDING_DELAY * self.settings.failure_detector_timeout;
                (delay.max(LISTENING), unresponsive)
            }
            None => (LISTENING, "no known host is in a ring".into()),
        };
        if self.now.elapsed < since + delay {
            self.report_progress(format!(
                "{why}. If that does not change, this node bootstraps a new cluster {} s after its start",
                delay.as_secs()
            ));
        } else {
            self.complete_boot();
        }
    }

    /// Whether this node may join a cluster that has enabled the Raft feature. If the configuration
    /// sets `consistent_cluster_management` to `false`, returns `false` and ends the process.
    fn may_enable_feature(&mut self) -> bool {
        let may = self.settings.flag != Some(false);
        if !may {
            self.effects.apply.push(Apply::Fatal(FeatureWithdrawn.to_string()));
        }
        may
    }

    fn pull_before_joining(&mut self, address: SocketAddr) {
        let Some(host) = self.cluster.gossip.host_at(address) else { return };
        self.forget_calls(|purpose| matches!(purpose, Purpose::JoinRing(_)));
        self.boot = Boot::PullingSchema(None);
        self.watchers.touch();
        self.timers.unset(Timer::BootRetry);
        self.call_address(address, Some(host), self.pull_request(None), Purpose::BootPull);
    }

    /// Handles a failed schema pull. After a pause, the node asks again for approval to join. A
    /// pull has no overall time limit, because copying a large schema takes a long time. Instead,
    /// each part of the schema must arrive within a time limit.
    pub(super) fn boot_pull_failed(&mut self, error: &CallError) {
        if let Boot::PullingSchema(failure) = &mut self.boot {
            *failure = Some(format!("copying the schema of a member failed: {error}"));
            self.watchers.touch();
            self.timers.set(Timer::BootRetry, self.now.elapsed + RETRY);
        }
    }

    pub(super) fn boot_pulled(&mut self, migration: &Migration) {
        if matches!(self.boot, Boot::PullingSchema(_)) {
            // An earlier attempt to join may have left rows that were dropped since.
            if let Some(horizon) = migration.purge_horizon {
                self.delete_cells(&self.surplus_over(migration).cells_until(horizon));
            }
            self.merge_copy(migration);
            self.await_peers(Some(migration.state.host));
        }
    }

    /// Starts waiting until the other hosts see this host as up. This host accepts CQL connections
    /// only after the wait, because clients expect the peers of a serving host to report it as up.
    fn await_peers(&mut self, by: Option<HostId>) {
        let until = self.now.elapsed + self.settings.failure_detector_timeout;
        self.boot = Boot::AwaitingPeers { by, status: self.boot.ring_status(), until };
        self.timers.set(Timer::BootRetry, until);
    }

    /// Whether this node can serve CQL, and if not, what it waits for.
    pub(super) fn readiness(&self) -> Result<(), String> {
        if self.shutdown.is_drained() {
            Err(DRAINED.into())
        } else {
            self.boot.waiting().map_or(Ok(()), Err)
        }
    }

    /// Reports a change of readiness to the process and to the watchers of the status.
    pub(super) fn settle_readiness(&mut self) {
        let ready = self.readiness();
        if self.watchers.reported_ready.as_ref() != Some(&ready) {
            self.watchers.reported_ready = Some(ready.clone());
            self.effects.apply.push(Apply::Ready(ready));
            self.watchers.touch();
        }
    }

    /// Completes the first boot once the other hosts of the ring see this node as up, or after a
    /// time limit.
    ///
    /// Exception: the boot does not complete while the host that approved the join is missing from
    /// the ring. That host may have left the cluster, so at the time limit this node asks for
    /// approval again.
    pub(super) fn settle_boot(&mut self) {
        let Boot::AwaitingPeers { until, by, .. } = self.boot else { return };
        if let Some(by) = by.filter(|by| !self.cluster.members().contains(by)) {
            if self.now.elapsed >= until {
                self.boot = Boot::begin(self.now.elapsed);
                self.report_progress(format!(
                    "host {by} approved the join, but still has not appeared in the ring"
                ));
                self.ask_to_join();
            }
            return;
        }
        let seen_by: BTreeSet<_> = self.cluster.gossip.seen_by().collect();
        let mut others = self
            .cluster
            .endpoints()
            .values()
            .filter(|it| it.host != self.host && it.status == RingStatus::Normal);
        if self.now.elapsed >= until || others.all(|it| seen_by.contains(&it.host)) {
            self.complete_boot();
        }
    }

    fn complete_boot(&mut self) {
        self.boot = Boot::Completed;
        self.timers.unset(Timer::BootRetry);
        self.forget_calls(|purpose| matches!(purpose, Purpose::JoinRing(_)));
        self.local.set(
            &mut self.effects.persist,
            key::BOOTSTRAPPED,
            BootstrapState::Completed.name(),
        );
        self.effects.persist.points.push(Point::Bootstrapped);
        tracing::info!(
            target: "raft_group0", host = %self.host,
            "first boot completed: this host is in the ring"
        );
        let live: Vec<_> = self.cluster.live().collect();
        for host in live {
            self.exchange_schema(host);
        }
        self.procedure_begin();
        self.try_enable_feature();
    }

    /// Whether the join must stop, because a person has put this node into recovery during its
    /// first boot. If so, also shows this reason in the status. The stored group id and the stored
    /// `recovery` state stay unchanged.
    fn is_stopped_by_recovery(&mut self) -> bool {
        let stays = self.upgrade_state() == UpgradeState::Recovery;
        if stays {
            let why = "this host was put into recovery before it was in the ring, so it cannot \
                       join. It does not serve CQL yet. To clear its stored recovery state, call \
                       LiftFence with plan 0 on its Admin service. Then restart this host";
            self.report_progress(why);
            self.join_step_failed(why.into());
        }
        stays
    }

    fn join_existing_group(&mut self, group: GroupId, incarnation: Incarnation) {
        if self.is_stopped_by_recovery() {
            return;
        }
        match self.group0.joining.group() {
            Some(ours) if ours != group && incarnation <= self.local.incarnation() => {
                return self.report_progress(format!(
                    "another host offers group 0 {group}. This host ignores the offer, because it \
                     is already joining group 0 {ours} and the offered group is not newer"
                ));
            }
            Some(ours) if ours != group => self.forget_replaced_group(),
            _ => {}
        }
        self.forget_calls(|purpose| matches!(purpose, Purpose::JoinRing(_)));
        if !self.flag().enabled {
            self.enable_feature();
        }
        if self.group0.raft.is_none() {
            self.adopt_group(group, incarnation);
            self.joining_event(joining::Event::Adopted(group));
        }
        self.boot = Boot::JoiningGroup0(group, JoinStep::Learner, None);
        self.boot_into_group(group, false);
    }

    /// Returns the id of group 0 once this node is a member and has installed the group's snapshot.
    /// Returns `None` before that.
    fn group_of_installed_snapshot(&self) -> Option<GroupId> {
        self.group0
            .with_member(self.host)
            .filter(|_| self.upgrade_state() == UpgradeState::Synchronize)
    }

    /// Continues joining group 0 after this node has installed the group's snapshot. The next step
    /// is a read barrier, which needs only Raft and no fully upgraded member. So the join continues
    /// even if a person has put the only fully upgraded member into recovery.
    fn continue_in_group(&mut self, group: GroupId) {
        self.forget_calls(|purpose| matches!(purpose, Purpose::JoinRing(_)));
        self.boot = Boot::JoiningGroup0(group, JoinStep::Barrier, None);
        self.timers.unset(Timer::BootRetry);
        self.barrier(super::barrier::Waiter::Boot);
    }

    /// Forgets the group 0 that this node was joining, because a recovery has replaced that group
    /// with a newer one. This host was never in the ring, so the recovery did not add it to the new
    /// group. The host must therefore start its join again.
    fn forget_replaced_group(&mut self) {
        self.forget_barrier(super::barrier::Waiter::Boot);
        self.forget_calls(|purpose| matches!(purpose, Purpose::BootIntoGroup));
        self.forget_group();
        self.local.erase(&mut self.effects.persist, key::UPGRADE_STATE);
        self.state_entered(UpgradeState::PreRaft);
    }

    /// Returns the id and incarnation of the newest group 0 that a live host reports. Only hosts
    /// that have completed the upgrade count. Returns `None` if the group is not newer than the one
    /// that this host is joining.
    fn newer_group(&self) -> Option<(GroupId, Incarnation)> {
        let live = self.cluster.live().filter_map(|host| self.cluster.endpoints().get(&host));
        let newer = live.filter(|it| it.is_final && it.incarnation > self.local.incarnation());
        newer
            .filter_map(|it| Some((it.group?, it.incarnation)))
            .max_by_key(|(_, incarnation)| *incarnation)
    }

    /// Asks a member that has completed the upgrade to add this host to group 0. The host becomes a
    /// voter if `can_vote` is `true`, and a non-voter otherwise.
    fn boot_into_group(&mut self, group: GroupId, can_vote: bool) {
        self.timers.set(Timer::BootRetry, self.now.elapsed + RETRY);
        if self.calls.any(|purpose| matches!(purpose, Purpose::BootIntoGroup)) {
            return;
        }
        let is_final = |host: &HostId| {
            self.cluster.endpoints().get(host).is_some_and(|e| e.is_final && e.group == Some(group))
        };
        let members: Vec<HostId> = self.cluster.live().filter(is_final).collect();
        // Chosen at random, since a single member may have lost contact with the leader.
        let Some(host) = members.choose(&mut self.random).copied() else {
            self.join_step_failed("it has not heard from an upgraded member yet".into());
            // All known hosts may have changed their addresses.
            return self.effects.send.push(crate::io::Send::Resolve);
        };
        let request = PeerRequest::Group0ModifyConfig {
            group,
            add: vec![(self.member(), can_vote)],
            remove: vec![],
        };
        self.call(host, request, Purpose::BootIntoGroup);
    }

    /// Continues the join once the applied configuration contains this host.
    pub(super) fn boot_in_configuration(&mut self, configuration: &Configuration) {
        match self.boot {
            Boot::JoiningGroup0(group, JoinStep::Learner, _) => {
                if self.is_stopped_by_recovery() {
                    return;
                }
                if self.upgrade_state() == UpgradeState::PreRaft {
                    self.local
                        .set_upgrade_state(&mut self.effects.persist, UpgradeState::Synchronize);
                    self.state_entered(UpgradeState::Synchronize);
                }
                self.continue_in_group(group);
            }
            Boot::JoiningGroup0(_, JoinStep::Voter, _)
                if configuration.voters.contains(&self.host) =>
            {
                self.await_peers(None);
            }
            _ => {}
        }
    }

    /// Records why the current step of the join has failed. That step will be repeated.
    pub(super) fn join_step_failed(&mut self, why: String) {
        if let Boot::JoiningGroup0(_, _, last_error) = &mut self.boot {
            *last_error = Some(why);
        }
    }

    pub(super) fn boot_barrier(&mut self, outcome: &Result<(), String>) {
        if let (&Boot::JoiningGroup0(group, JoinStep::Barrier, _), Ok(())) = (&self.boot, outcome) {
            if self.is_stopped_by_recovery() {
                return;
            }
            if self.upgrade_state() == UpgradeState::Synchronize {
                self.local.set_upgrade_state(&mut self.effects.persist, UpgradeState::PostRaft);
                self.state_entered(UpgradeState::PostRaft);
            }
            self.boot = Boot::JoiningGroup0(group, JoinStep::Voter, None);
            self.boot_into_group(group, true);
        } else if let Err(why) = outcome {
            self.join_step_failed(why.clone());
            self.timers.set(Timer::BootRetry, self.now.elapsed + RETRY);
        }
    }

    pub(super) fn boot_into_group_answered(&mut self, outcome: &Result<PeerReply, CallError>) {
        if let Err(why) = outcome {
            self.join_step_failed(why.to_string());
        } else if let Some((_, group)) = &self.group0.raft {
            let configuration = group.configuration().clone();
            if configuration.contains(&self.host) {
                self.boot_in_configuration(&configuration);
            }
        }
    }
}
