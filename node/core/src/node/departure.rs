//! Lets this node leave the cluster, or removes another host that is down. Either case is called a
//! *departure*.
//!
//! After the upgrade, a single change of the Raft configuration removes a host from both group 0
//! and the ring. Each node that applies the new configuration permanently removes the host in the
//! same transaction. If the request for the departure is repeated after that, it succeeds at once.
//!
//! Before the upgrade and during a recovery, a departure does not go through group 0. Instead, each
//! node records the departure locally. All live nodes must agree first, because a recorded removal
//! spreads by gossip and can never be undone. This takes two rounds of requests to them:
//! - In the first round, each live node must agree to the removal. No node stores anything.
//! - In the second round, each live node checks again that the removal may bypass group 0, and
//!   records the removal if so.
//!
//! Nodes that are down learn of the removal later.
//!
//! A node may also leave the cluster by itself without going through group 0. It first sends its
//! schema to all live nodes, and then asks them to record the departure. With or without group 0, a
//! node that has left announces its departure by gossip.

use super::{
    Node, Purpose, Timer,
    barrier::Waiter,
    boot::Boot,
    local::{BootstrapState, key},
};
use crate::{
    discovery,
    gossip::{Endpoint, GossipInput, RingStatus},
    group0::joining,
    ids::HostId,
    io::{AdminReply, Apply, CallError, PeerReply, PeerRequest, Replacement, RequestId},
    raft::Configuration,
    schema::Rows,
    store::Point,
    upgrade::UpgradeState,
};
use std::{collections::BTreeSet, time::Duration};

/// The first pause before the request to remove a host is repeated. The pause doubles each time, up
/// to `RETRY_LAST`.
const RETRY_FIRST: Duration = Duration::from_millis(10);
const RETRY_LAST: Duration = Duration::from_secs(1);

/// The maximum size, in bytes, of the schema rows that a leaving host sends in one message. This is
/// half of the maximum size of a message.
const PIECE_BYTES: usize = 8 << 20;

/// The answer of a host that has left the cluster.
pub(super) const LEFT: &str = "this host has permanently left the cluster. Stop it. To let it join \
                               again as a new host, delete its workdir";

/// The answer to a request to remove a host that is up.
const ALIVE: &str = "the node being removed is alive, maybe you should use decommission instead?";

/// The departures that this node carries out, one at a time.
#[derive(Debug, Default)]
pub struct Departures {
    /// The current departure.
    current: Option<Departure>,
    /// The host and the error of the last failed departure. Set only if no request was waiting for
    /// the outcome of that departure. The next request to replace that host returns the error.
    failed: Option<(HostId, String)>,
}

impl Departures {
    /// The host whose departure this node carries out.
    pub fn host(&self) -> Option<HostId> {
        self.current.as_ref().map(|departure| departure.host)
    }
}

/// The departure of a host, carried out by this node.
#[derive(Debug)]
struct Departure {
    host: HostId,
    /// The requests to answer at the end.
    waiting: Vec<RequestId>,
    method: Method,
    /// The error of the last request to remove the host from group 0.
    refusal: Option<String>,
    retry: Duration,
    until: Duration,
}

/// How the host departs.
#[derive(Debug)]
enum Method {
    /// Through group 0: by a change of the configuration, after a read barrier.
    ThroughGroup0 { may_change: bool },
    /// The departure bypasses group 0 and uses rounds of requests to the other hosts. `missing`
    /// contains the hosts that have not confirmed the current round.
    WithoutGroup0 { round: Round, missing: BTreeSet<HostId> },
}

/// A round of a departure that does not go through group 0. Every live host takes part in it.
#[derive(Debug)]
enum Round {
    /// Each host merges the schema of the leaving host, piece by piece. Contains the remaining
    /// pieces.
    Schema(Vec<Rows>),
    /// Each host agrees to the removal or refuses it, for example because it sees the departing
    /// host up.
    Agree,
    /// Each live host records the departure. A host that decommissions itself stops all cluster
    /// activity before this round. Otherwise it could still join group 0 while other hosts consider
    /// it gone.
    Record,
}

impl Node {
    /// Permanently removes a host that is down. If the removal does not use group 0, all live hosts
    /// must agree to it. In that case, `ignore` must list all other hosts of the cluster that are
    /// down. Returns `None` while the removal is in progress; the request is then answered later.
    pub(super) fn remove_node(
        &mut self,
        id: RequestId,
        host: HostId,
        ignore: &[HostId],
    ) -> Option<AdminReply> {
        if host == self.host {
            return Some(AdminReply::Refused(format!(
                "host {host} is this node, and a node cannot remove itself: use decommission"
            )));
        }
        self.depart(Some(id), host, ignore)
    }

    /// Removes a host that is down, so that a new host can replace it. Returns `Ok` if the host is
    /// already removed. Otherwise the error says that the removal is in progress, or why the host
    /// cannot be removed.
    pub(super) fn remove_replaced_host(&mut self, replaced: &Replacement) -> Result<(), String> {
        let host = replaced.host;
        if host == self.host {
            return Err(format!(
                "host {host} cannot be replaced, because it is alive: it is the host that received \
                 this request"
            ));
        }
        match self.depart(None, host, &replaced.ignore) {
            Some(AdminReply::Refused(why)) => Err(format!("host {host} cannot be replaced: {why}")),
            _ if self.has_departed(host) => Ok(()),
            _ => {
                let failed = self.departures.failed.as_ref().filter(|(failed, _)| *failed == host);
                let failed =
                    failed.map_or_default(|(_, why)| format!("; the last attempt failed: {why}"));
                Err(format!(
                    "host {host} is being removed. After that, the new host can replace it{failed}"
                ))
            }
        }
    }

    /// Makes this node leave the cluster. Returns `None` while that is in progress.
    pub(super) fn decommission(&mut self, id: RequestId) -> Option<AdminReply> {
        self.depart(Some(id), self.host, &[])
    }

    /// Whether this node is leaving.
    pub(super) fn is_leaving(&self) -> bool {
        self.departures.host() == Some(self.host)
    }

    fn depart(
        &mut self,
        id: Option<RequestId>,
        host: HostId,
        ignore: &[HostId],
    ) -> Option<AdminReply> {
        if self.has_departed(host) {
            return Some(AdminReply::Done);
        }
        if let Some(why) = self.shutdown.reason() {
            return Some(AdminReply::Refused(why.into()));
        }
        let method = match self.may_depart(host).and_then(|()| self.choose_method(host, ignore)) {
            Ok(method) => method,
            Err(why) => return Some(AdminReply::Refused(why)),
        };
        match &mut self.departures.current {
            Some(departure) if departure.host == host => departure.waiting.extend(id),
            Some(departure) => {
                let why = format!(
                    "this node is still removing host {} from the cluster. Try again when that is \
                     complete",
                    departure.host
                );
                return Some(AdminReply::Refused(why));
            }
            None => {
                tracing::info!(
                    target: "raft_group0", %host, itself = host == self.host,
                    "started to remove a host from the cluster"
                );
                let until = self.now.elapsed + self.settings.raft_operation_timeout;
                self.departures.current = Some(Departure {
                    host,
                    waiting: id.into_iter().collect(),
                    method,
                    refusal: None,
                    retry: RETRY_FIRST,
                    until,
                });
                self.begin_departure();
            }
        }
        None
    }

    /// Whether the host has left the cluster completely. If the host is recorded as removed but is
    /// still in the Raft configuration, the result is `false`.
    fn has_departed(&self, host: HostId) -> bool {
        if host == self.host {
            self.boot == Boot::Left
        } else {
            self.local.removed().contains(&host) && !self.group0.has_member(host)
        }
    }

    fn may_depart(&self, host: HostId) -> Result<(), String> {
        let members = self.group0.configuration().map_or_default(Configuration::members);
        let is_gossiped = self.cluster.endpoints().contains_key(&host);
        let is_known = host == self.host
            || members.contains(&host)
            || self.cluster.hosts().contains(&host)
            || is_gossiped;
        if !is_known {
            let hosts: Vec<_> = self.cluster.hosts().iter().map(ToString::to_string).collect();
            return Err(format!(
                "host {host} is not in this cluster. Besides this node, the cluster has the hosts \
                 [{}]",
                hosts.join(", ")
            ));
        }
        if host != self.host && self.cluster.is_up(host) {
            return Err(ALIVE.into());
        }
        if host == self.host && self.upgrade_state() == UpgradeState::Recovery {
            self.check_no_host_in_group0()?;
        }
        if !self.boot.is_completed() {
            return Err(format!(
                "this node is not in the ring: {}",
                self.boot.waiting().unwrap_or_default()
            ));
        }
        match self.upgrade_state() {
            UpgradeState::PostRaft => {
                self.check_another_host_stays(host, |endpoint| endpoint.is_final)
            }
            _ if self.departs_without_group0(host) => self.check_another_host_stays(host, |_| true),
            _ => Err(format!(
                "host {host} cannot be removed while the cluster is upgrading to group 0, because \
                 the upgrade needs every host. If the host is down, start it. If it is permanently \
                 lost, start a recovery. Otherwise, repeat the request after the upgrade"
            )),
        }
    }

    /// Returns an error if another host takes part in group 0. The check applies when this host
    /// wants to leave the cluster while it is in recovery. Such a departure does not change the
    /// Raft configuration, so the group would keep counting the vote of this host.
    fn check_no_host_in_group0(&self) -> Result<(), String> {
        let others = self
            .cluster
            .endpoints()
            .values()
            .filter(|it| it.host != self.host && it.status.is_member());
        match others.filter(|it| it.group.is_some()).map(|it| it.host).next() {
            Some(other) => Err(format!(
                "host {} cannot leave group 0, because it is in recovery and host {other} still \
                 takes part in the group. Nothing was changed. End the recovery first. On the \
                 leaving host, clear the stored recovery state (DELETE value FROM \
                 system.scylla_local WHERE key = 'group0_upgrade_state'), then restart that host",
                self.host
            )),
            None => Ok(()),
        }
    }

    /// Whether the departure of `host` bypasses group 0. It does in three cases: the upgrade has
    /// not begun, this node is in recovery, or `host` went down in the middle of joining or
    /// leaving.
    fn departs_without_group0(&self, host: HostId) -> bool {
        let is_before = self.group0.joining.group().is_none() && !self.flag().enabled;
        self.upgrade_state() == UpgradeState::Recovery
            || is_before
            || self.died_while_joining(host)
            || self.died_while_leaving(host)
    }

    /// Whether the host went down after announcing its departure, and before any group 0 existed.
    /// Such a host may consider its departure complete, although no peer has recorded it. The host
    /// will then never return, so its peers must be able to remove it.
    fn died_while_leaving(&self, host: HostId) -> bool {
        let known =
            self.cluster.endpoints().get(&host).or_else(|| self.cluster.peers.rows().get(&host));
        let is_leaving =
            host != self.host && known.is_some_and(|it| it.status == RingStatus::Leaving);
        is_leaving
            && self.upgrade_state() == UpgradeState::PreRaft
            && self.group0.joining.group().is_none()
    }

    /// Whether the host went down before it had finished joining the ring, with or without a join
    /// approval. Such a host may be removed without group 0. Otherwise it could block the upgrade
    /// indefinitely, because the upgrade begins only when every known host is up.
    fn died_while_joining(&self, host: HostId) -> bool {
        let has_begun = match self.cluster.peers.rows().get(&host) {
            Some(row) => {
                self.upgrade_state() == UpgradeState::PreRaft && row.status == RingStatus::Joining
            }
            None => self
                .cluster
                .endpoints()
                .get(&host)
                .is_none_or(|it| it.status == RingStatus::Waiting),
        };
        // After the upgrade, the removal goes through group 0 instead. The removal then starts with
        // a read barrier, which shows whether the host has completed its join in the meantime.
        has_begun && self.upgrade_state() != UpgradeState::PostRaft && !self.group0.has_member(host)
    }

    /// Whether this node has completed the upgrade and `host` is not in this node's group 0. Such a
    /// host either belonged to a former group that a recovery has replaced, or went down before it
    /// could join.
    fn is_outside_group(&self, host: HostId) -> bool {
        self.upgrade_state() == UpgradeState::PostRaft
            && self.group0.raft.is_some()
            && !self.group0.has_member(host)
    }

    /// Prevents the last usable host from leaving. Another host is usable if it is alive, has the
    /// status `Normal` (joined and not leaving), and satisfies `is_whole`. Returns an error if
    /// `host` is this host and no other host is usable.
    fn check_another_host_stays(
        &self,
        host: HostId,
        is_whole: impl Fn(&Endpoint) -> bool,
    ) -> Result<(), String> {
        let is_normal = |other: &HostId| {
            let endpoint = self.cluster.endpoints().get(other);
            endpoint.is_some_and(|it| it.status == RingStatus::Normal && is_whole(it))
        };
        if host != self.host || self.cluster.live().any(|other| is_normal(&other)) {
            return Ok(());
        }
        Err(format!(
            "host {host} cannot leave the cluster, because no other host is up. Hosts that are \
             still joining, upgrading or leaving do not count. Start or add another host first"
        ))
    }

    fn choose_method(&self, host: HostId, ignore: &[HostId]) -> Result<Method, String> {
        if !self.departs_without_group0(host) {
            return Ok(Method::ThroughGroup0 { may_change: false });
        }
        if host == self.host {
            let pieces = self.schema.rows().clone().split(PIECE_BYTES);
            return Ok(Method::WithoutGroup0 {
                round: Round::Schema(pieces),
                missing: self.cluster.live_peers().collect(),
            });
        }
        let others = self.cluster.hosts().iter().filter(|other| **other != host);
        let (up, down): (BTreeSet<_>, BTreeSet<_>) =
            others.partition(|other| self.cluster.is_up(**other));
        // A host that is up is asked even if the request names it in `ignore`.
        let down: Vec<_> =
            down.iter().filter(|other| !ignore.contains(other)).map(ToString::to_string).collect();
        if down.is_empty() {
            return Ok(Method::WithoutGroup0 { round: Round::Agree, missing: up });
        }
        Err(format!(
            "other hosts are down, too: [{}]. Nothing was changed. Start them, or name them in \
             ignore_nodes. If you are replacing a host, name them in ignore_dead_nodes_for_replace \
             instead",
            down.join(", ")
        ))
    }

    fn begin_departure(&mut self) {
        let Some(departure) = &mut self.departures.current else { return };
        let host = departure.host;
        match &mut departure.method {
            Method::ThroughGroup0 { .. } => {
                self.barrier(Waiter::Departure);
                self.request_removal_from_group0();
            }
            Method::WithoutGroup0 { missing, .. } if missing.is_empty() => self.end_round(),
            Method::WithoutGroup0 { round, missing } => {
                let request = match round {
                    Round::Schema(pieces) => {
                        PeerRequest::DefinitionsUpdate(pieces.pop().unwrap_or_default())
                    }
                    Round::Agree => PeerRequest::RemoveHost { host, agreed: false },
                    Round::Record => PeerRequest::RemoveHost { host, agreed: true },
                };
                let missing = missing.clone();
                self.call_peers(&missing, &request);
                self.request_removal_from_group0();
            }
        }
    }

    fn call_peers(&mut self, peers: &BTreeSet<HostId>, request: &PeerRequest) {
        for peer in peers {
            if !self
                .calls
                .any(|purpose| matches!(purpose, Purpose::RemoveHost(called) if called == peer))
            {
                self.call(*peer, request.clone(), Purpose::RemoveHost(*peer));
            }
        }
    }

    fn departure_progress(&self) -> String {
        match &self.departures.current {
            Some(Departure { method: Method::WithoutGroup0 { missing, .. }, .. }) => {
                let missing: Vec<_> = missing.iter().map(ToString::to_string).collect();
                format!("these hosts have not confirmed the removal: [{}]", missing.join(", "))
            }
            Some(Departure { refusal: Some(why), .. }) => {
                format!("the leader of group 0 has not removed the host: {why}")
            }
            _ => self.quorum_report(),
        }
    }

    /// Handles a peer's answer during a departure that does not go through group 0.
    ///
    /// An error ends the departure. A person or the operator can request it again, and peers that
    /// have handled it before will confirm at once. Exception: if this host itself has already
    /// left, the error is ignored and this host keeps asking the peer.
    pub(super) fn removal_recorded(&mut self, peer: HostId, outcome: &Result<(), String>) {
        let Some(departure) = &mut self.departures.current else { return };
        let host = departure.host;
        let Method::WithoutGroup0 { round, missing } = &mut departure.method else { return };
        match outcome {
            Ok(()) => {
                missing.remove(&peer);
                if missing.is_empty() {
                    self.end_round();
                }
            }
            // This host has already left, so an error cannot end its departure any more. The
            // request is repeated until the peer has recorded the departure or the time limit has
            // passed.
            Err(_) if self.boot == Boot::Left => {}
            Err(why) if matches!(round, Round::Agree) => {
                self.end_departure(&Err(format!(
                    "host {peer} has not agreed to the removal of host {host}, so nothing was \
                     changed. Cause: {why}"
                )));
            }
            Err(why) => {
                self.end_departure(&Err(format!(
                    "host {peer} has not confirmed the removal of host {host}: {why}. Request the \
                     removal again"
                )));
            }
        }
    }

    fn end_round(&mut self) {
        let Some(Departure { host, method: Method::WithoutGroup0 { round, .. }, .. }) =
            &mut self.departures.current
        else {
            return;
        };
        let (host, round) = (*host, std::mem::replace(round, Round::Record));
        if !self.departs_without_group0(host)
            && !self.is_outside_group(host)
            && self.boot != Boot::Left
        {
            return self.end_departure(&Err(
                "the cluster has begun to upgrade to group 0. Repeat the request after the upgrade"
                    .into(),
            ));
        }
        if !matches!(round, Round::Record)
            && let Err(why) = self.may_depart(host)
        {
            return self.end_departure(&Err(why)); // the situation has changed since the request
        }
        let others: BTreeSet<_> = self.cluster.live_peers().collect();
        match round {
            Round::Schema(pieces) if !pieces.is_empty() && !others.is_empty() => {
                self.continue_departure(Method::WithoutGroup0 {
                    round: Round::Schema(pieces),
                    missing: others,
                });
            }
            Round::Schema(_) => {
                self.record_departure();
                self.continue_departure(Method::WithoutGroup0 {
                    round: Round::Record,
                    missing: others,
                });
            }
            Round::Agree => self.continue_departure(Method::WithoutGroup0 {
                round: Round::Record,
                missing: others,
            }),
            Round::Record if host == self.host => self.end_departure(&Ok(())),
            Round::Record => {
                if let Err(why) = self.record_removal(host) {
                    self.end_departure(&Err(why));
                }
            }
        }
    }

    /// Handles a peer's request for a removal that does not go through group 0.
    /// - If `agreed` is `false`, only checks whether this node agrees to the removal.
    /// - If `agreed` is `true`, records the removal. The peer sends `true` after all live hosts
    ///   have agreed, or if the peer is itself the departing host.
    pub(super) fn remove_host_as_requested(
        &mut self,
        host: HostId,
        agreed: bool,
        from: HostId,
    ) -> Result<(), String> {
        if host != from && (host == self.host || !agreed && self.cluster.is_up(host)) {
            return Err(ALIVE.into());
        }
        if agreed { self.record_removal(host) } else { self.may_record_removal(host) }
    }

    /// Records a removal that does not go through group 0, even if the host is up again. It is too
    /// late to refuse: other hosts may have recorded the removal already, and they cannot undo it.
    fn record_removal(&mut self, host: HostId) -> Result<(), String> {
        self.may_record_removal(host)?;
        if !self.has_departed(host) {
            self.reserve_incarnation();
            self.forget_host(host);
        }
        Ok(())
    }

    fn may_record_removal(&self, host: HostId) -> Result<(), String> {
        if !self.has_departed(host)
            && !self.departs_without_group0(host)
            && !self.is_outside_group(host)
        {
            let me = self.host;
            return Err(match self.upgrade_state() {
                UpgradeState::PostRaft => format!(
                    "host {host} is a member of group 0. Send the removal request to host {me}, \
                     which has completed the upgrade"
                ),
                _ => "the cluster is upgrading to group 0. Repeat the request after the upgrade"
                    .into(),
            });
        }
        Ok(())
    }

    /// Handles a peer's report that `host` was permanently removed.
    /// - If `host` is this node, the node stops taking part in the cluster.
    /// - If `host` is another host in this node's Raft configuration, the report is ignored. Only
    ///   group 0 itself can remove its members.
    /// - Otherwise, this node records the removal too.
    pub(super) fn removal_reported(&mut self, host: HostId) {
        if host == self.host {
            self.removed_by_peers();
        } else if !self.has_departed(host) && !self.group0.has_member(host) {
            self.reserve_incarnation();
            self.forget_host(host);
        }
    }

    /// Continues a departure after its read barrier. If the barrier has passed, this node knows the
    /// current members of group 0, and checks again whether the host may be removed.
    pub(super) fn departure_barrier(&mut self, outcome: &Result<(), String>) {
        let Some(host) = self.departures.host() else { return };
        match outcome.clone().and_then(|()| self.may_depart(host)) {
            Ok(()) if self.is_outside_group(host) => {
                self.continue_departure(Method::WithoutGroup0 {
                    round: Round::Agree,
                    missing: self.cluster.live_peers().collect(),
                });
            }
            Ok(()) => self.continue_departure(Method::ThroughGroup0 { may_change: true }),
            Err(why) => self.end_departure(&Err(why)),
        }
    }

    fn continue_departure(&mut self, method: Method) {
        let has_rounds = matches!(method, Method::WithoutGroup0 { .. });
        if let Some(departure) = &mut self.departures.current {
            departure.method = method;
        }
        if has_rounds { self.begin_departure() } else { self.request_removal_from_group0() }
    }

    /// Takes the next action of the current departure. Runs again after a pause, until the
    /// departure ends or its time limit has passed.
    ///
    /// If the departure goes through group 0, asks the leader to remove the departing host from the
    /// Raft configuration. The leader may be this node. The request is repeated until the applied
    /// configuration no longer contains the host, because the leader's answer alone does not prove
    /// the outcome.
    ///
    /// If this host itself has left without going through group 0, repeats the request to record
    /// its departure. Only hosts that have not confirmed the departure get the request.
    pub(super) fn request_removal_from_group0(&mut self) {
        let Some(departure) = &mut self.departures.current else { return };
        let host = departure.host;
        if self.now.elapsed >= departure.until {
            let why = self.departure_progress();
            return self.end_departure(&Err(format!(
                "{why}. Repeat the request to continue the removal from where it stopped"
            )));
        }
        self.timers
            .set(Timer::DepartureRetry, (self.now.elapsed + departure.retry).min(departure.until));
        departure.retry = (departure.retry * 2).min(RETRY_LAST);
        if let Method::WithoutGroup0 { round: Round::Record, missing } = &departure.method
            && self.boot == Boot::Left
        {
            let missing = missing.clone();
            return self.call_peers(&missing, &PeerRequest::RemoveHost { host, agreed: true });
        }
        let may_change = matches!(departure.method, Method::ThroughGroup0 { may_change: true });
        let Some((id, group)) = self.group0.raft.as_mut().filter(|_| may_change) else { return };
        let (id, status) = (*id, group.status());
        let (is_leader, leader) = (status.is_leader, status.leader);
        if is_leader && host == self.host {
            // A leader that removes itself could not tell the other members that the change is
            // committed. So this node first hands leadership to another member, which then removes
            // this node.
            self.hand_over_leadership(|_| true);
        } else if is_leader {
            // A dropped change is requested again later.
            departure.refusal = group.change(&[], &[host]).err().map(|dropped| dropped.to_string());
        } else if let Some(leader) =
            leader.filter(|_| !self.calls.any(|purpose| matches!(purpose, Purpose::Departure(_))))
        {
            let request =
                PeerRequest::Group0ModifyConfig { group: id, add: vec![], remove: vec![host] };
            self.call(leader, request, Purpose::Departure(host));
        }
    }

    /// Handles the leader's answer to the request to remove `host` from group 0. Ignores the answer
    /// unless `host` is the host that is currently departing.
    ///
    /// If this node itself is leaving and the answer confirms its removal, the node leaves at once.
    /// It cannot wait for the new Raft configuration, because the group sends nothing more to a
    /// removed member.
    pub(super) fn departure_answered(
        &mut self,
        host: HostId,
        outcome: &Result<PeerReply, CallError>,
    ) {
        let Some(departure) =
            self.departures.current.as_mut().filter(|departure| departure.host == host)
        else {
            return;
        };
        if let Err(error) = outcome {
            departure.refusal = Some(error.to_string());
        }
        let is_out = outcome.as_ref().map_or_else(|error| error.is_removal_of(self.host), |_| true);
        if is_out && self.is_leaving() {
            self.leave();
        }
    }

    /// Handles the members that are missing from the newly applied configuration.
    pub(super) fn members_removed(&mut self, gone: &BTreeSet<HostId>) {
        for host in gone {
            if *host == self.host { self.leave() } else { self.forget_host(*host) }
        }
    }

    /// Permanently removes a host. Its messages are ignored from now on.
    pub(super) fn forget_host(&mut self, host: HostId) {
        tracing::info!(target: "raft_group0", %host, "a host has permanently left the cluster");
        self.local.add_removed(&mut self.effects.persist, host);
        self.effects.persist.points.push(Point::HostRemoved);
        if let Some(row) = self.cluster.peers.remove(&mut self.effects.persist, host) {
            self.effects.apply.push(Apply::RingChanged { joined: false, address: row.rpc_address });
        }
        self.gossip_step(GossipInput::Remove(host));
        self.joining_event(joining::Event::Discovery(discovery::Event::Removed(
            self.local.removed().clone(),
        )));
        self.upgrade.view_changed = true;
        self.watchers.touch();
        self.try_enable_feature();
        if self.departures.host() == Some(host) {
            self.end_departure(&Ok(()));
        }
    }

    /// This host has permanently left group and ring.
    fn leave(&mut self) {
        if self.boot != Boot::Left {
            self.record_departure();
            self.end_departure(&Ok(()));
        }
    }

    fn record_departure(&mut self) {
        self.local.set(
            &mut self.effects.persist,
            key::BOOTSTRAPPED,
            BootstrapState::Decommissioned.name(),
        );
        self.effects.persist.points.push(Point::Left);
        self.stop_taking_part();
    }

    /// Handles a peer's report that this host was removed. The report cannot be outdated, because a
    /// removal is never undone.
    pub(super) fn removed_by_peers(&mut self) {
        if self.boot != Boot::Left && !self.is_leaving() {
            tracing::error!(
                target: "raft_group0", host = %self.host,
                "the other hosts have permanently removed this host from the cluster"
            );
            self.stop_taking_part();
        }
    }

    fn stop_taking_part(&mut self) {
        tracing::info!(target: "raft_group0", host = %self.host, "{LEFT}");
        self.boot = Boot::Left;
        self.group0.raft = None;
        self.end_operations(LEFT);
    }

    pub(super) fn end_departure(&mut self, outcome: &Result<(), String>) {
        let Some(departure) = self.departures.current.take() else { return };
        self.timers.unset(Timer::DepartureRetry);
        // Drop the open requests of this departure. Otherwise a late answer could be mistaken for
        // the answer to a similar request of the next departure.
        self.forget_calls(|purpose| {
            matches!(purpose, Purpose::RemoveHost(_) | Purpose::Departure(_))
        });
        self.forget_barrier(Waiter::Departure);
        self.watchers.touch();
        if let Err(why) = outcome {
            tracing::warn!(
                target: "raft_group0", host = %departure.host, why,
                "removing a host from the cluster failed"
            );
        }
        let unreported = outcome.as_ref().err().filter(|_| departure.waiting.is_empty());
        self.departures.failed = unreported.map(|why| (departure.host, why.clone()));
        for id in departure.waiting {
            let reply = outcome.clone().map_or_else(AdminReply::Refused, |()| AdminReply::Done);
            self.reply_admin(id, reply);
        }
    }
}
