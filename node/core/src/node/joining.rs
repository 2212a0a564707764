//! Joins group 0. The state machine [`crate::group0::joining`] decides on the next action. That
//! state machine includes discovery, which finds an existing group or decides which host founds
//! one. This module performs the actions and reports their outcome.

use super::{Node, Purpose, Timer};
use crate::{
    discovery::{self, DiscoveryPeer, ExchangeReply},
    gossip::Endpoint,
    group0::joining::{self, ModifyFailure},
    ids::HostId,
    io::{CallError, PeerReply, PeerRequest, Refusal},
    store::{Point, Table, Write},
    upgrade::machine::Event,
};
use std::{collections::BTreeSet, net::SocketAddr, time::Duration};

/// The first pause between two attempts to join group 0. The pause doubles each time, up to
/// `JOIN_BACKOFF_LAST`. Attempts must be repeated, because the outcome of a membership change may
/// be unknown.
const JOIN_BACKOFF_FIRST: Duration = Duration::from_millis(10);
const JOIN_BACKOFF_LAST: Duration = Duration::from_secs(1);

/// A retry asks this many random members of a group, and as many random other hosts.
const RETRY_SAMPLE: usize = 3;

/// The back-off of joining.
#[derive(Debug, Default)]
pub struct JoinRetry {
    backoff: Option<Duration>,
    /// The error of the last attempt.
    pub failure: Option<String>,
}

impl Node {
    /// Joins group 0. If this host is the configured `recovery_leader` and has no group, it founds
    /// a new group. Otherwise it searches for a group with the help of its peers.
    pub(super) fn join_group(&mut self) {
        let founds = self.settings.recovery_leader == Some(self.host)
            && self.group0.joining.group().is_none();
        if self.settings.recovery_leader.is_some_and(|leader| leader != self.host) {
            self.reserve_incarnation();
        }
        self.joining_event(joining::Event::Begin);
        if founds {
            self.found_group();
        }
    }

    /// Handles the start of a node that has completed the upgrade but whose stored group id was
    /// deleted. The setting `recovery_leader` decides what happens:
    /// - If the setting names this node, the node founds a new group 0.
    /// - If it names another host, the node joins the group 0 of that host.
    /// - If it is absent, the node only logs an error.
    pub(super) fn start_without_group_id(&mut self) {
        if self.settings.recovery_leader.is_some() {
            self.join_group();
        } else {
            tracing::error!(
                target: "raft_group0",
                "this node has completed the upgrade, but its stored raft_group0_id was deleted, \
                 so it cannot change the schema. Either set recovery_leader to the id of the host \
                 that should found a new group 0, or put this node into recovery (UPDATE \
                 system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'). \
                 Then restart this node"
            );
        }
    }

    /// Gives an event to the state machine and carries out its actions.
    pub(super) fn joining_event(&mut self, event: joining::Event) {
        self.learn_ring();
        let is_retry = event == joining::Event::Retry;
        let (next, mut actions) = joining::step(&self.group0.joining, event);
        if next != self.group0.joining {
            self.watchers.touch();
        }
        self.group0.joining = next;

        if is_retry {
            let asked = self.hosts_to_ask_again();
            actions.retain(|action| match action {
                joining::Action::Exchange(address, _) => asked.contains(address),
                _ => true,
            });
        }
        for action in actions {
            self.perform_joining(action);
        }
    }

    /// If every host asked all others again and again, a large cluster would have no processor time
    /// left to form its group. So a retry asks a sample, and the hosts without whose first answer
    /// no group can be founded. It skips hosts whose answer is still on its way.
    fn hosts_to_ask_again(&mut self) -> BTreeSet<SocketAddr> {
        let (joining, endpoints) = (&self.group0.joining, self.cluster.endpoints());
        let mut idle = joining.discovery().known();
        let pending: BTreeSet<_> = self.calls.purposes().filter_map(exchanged_with).collect();
        idle.retain(|peer| peer.host != Some(self.host) && !pending.contains(&peer.address));

        let is_member = |peer: &DiscoveryPeer| {
            let endpoint = peer.host.and_then(|host| endpoints.get(&host));
            endpoint.is_some_and(|endpoint| endpoint.group.is_some())
        };
        let (members, others): (Vec<_>, Vec<_>) = idle.into_iter().partition(is_member);

        let mut asked = BTreeSet::new();
        if members.is_empty() && joining.group().is_none() {
            let missing = joining.discovery().missing().into_iter().map(|(address, _)| address);
            asked.extend(missing.filter(|address| !pending.contains(address)));
        }
        for peers in [members, others] {
            let sample = self.random.sample(peers, RETRY_SAMPLE);
            asked.extend(sample.iter().map(|peer| peer.address));
        }
        asked
    }

    /// Adds the hosts of `system.peers` to discovery.
    fn learn_ring(&mut self) {
        let row = |peer: &Endpoint| DiscoveryPeer {
            host: Some(peer.host),
            address: peer.address,
            generation: peer.generation,
        };
        let ring: Vec<_> = self.cluster.peers.rows().values().map(row).collect();
        let (next, actions) = joining::step(
            &self.group0.joining,
            joining::Event::Discovery(discovery::Event::QueryReceived(ring)),
        );
        self.group0.joining = next;
        for action in actions {
            self.perform_joining(action);
        }
    }

    fn perform_joining(&mut self, action: joining::Action) {
        match action {
            joining::Action::Persist(known) => self.persist_known(&known),
            joining::Action::Exchange(address, host) => {
                let request = PeerRequest::Group0PeerExchange {
                    peers: self.group0.joining.discovery().known(),
                    bootstrapped: true,
                };
                self.call_address(address, host, request, Purpose::Exchange(address));
            }
            joining::Action::Found => self.found_group(),
            joining::Action::Adopt { group, incarnation } => self.adopt_group(group, incarnation),
            joining::Action::Modify { group, member } => {
                let request = PeerRequest::Group0ModifyConfig {
                    group,
                    add: vec![(self.member(), true)],
                    remove: vec![],
                };
                self.call_address(member.address, Some(member.host), request, Purpose::JoinGroup);
            }
            joining::Action::Backoff(cause) => {
                tracing::debug!(
                    target: "raft_group0", cause,
                    "this node has not joined group 0 yet; trying again"
                );
                let wait = self
                    .group0
                    .join_retry
                    .backoff
                    .map_or(JOIN_BACKOFF_FIRST, |last| (last * 2).min(JOIN_BACKOFF_LAST));
                self.group0.join_retry.backoff = Some(wait);
                self.group0.join_retry.failure = cause;
                self.watchers.touch();
                self.timers.set(Timer::JoiningRetry, self.now.elapsed + wait);
            }
            joining::Action::Joined => {
                tracing::info!(target: "raft_group0", "joined group 0");
                (self.group0.join_retry.backoff, self.group0.join_retry.failure) = (None, None);
                self.timers.unset(Timer::JoiningRetry);
                self.upgrade_event(Event::Joined);
                self.watch_members();
            }
            joining::Action::Fail(cause) => self.upgrade_event(Event::Fatal(cause)),
        }
    }

    /// Replaces the stored list of the peers that discovery knows.
    fn persist_known(&mut self, known: &[DiscoveryPeer]) {
        let (from, to) = (vec![], vec![u8::MAX]);
        let writes = &mut self.effects.persist.writes;
        writes.push(Write::DeleteRange(Table::Discovery, from, to));
        for (number, peer) in known.iter().enumerate() {
            let key = u32::try_from(number).unwrap_or(u32::MAX).to_be_bytes().to_vec();
            writes.push(Write::Put(
                Table::Discovery,
                key,
                postcard::to_vec(peer).unwrap_or_default(),
            ));
        }
        self.effects.persist.points.push(Point::DiscoveryPeers);
    }

    /// A peer has answered discovery.
    pub(super) fn peer_exchange_answered(
        &mut self,
        address: SocketAddr,
        from: HostId,
        reply: ExchangeReply,
    ) {
        if self.is_of_former_group(&reply) {
            return self.peer_exchange_failed(&format!(
                "host {from} is still in an earlier group 0, which this node must not join again"
            ));
        }
        let found = matches!(reply, ExchangeReply::Group { .. });
        self.joining_event(joining::Event::Discovery(discovery::Event::ReplyReceived {
            address,
            from,
            reply,
        }));
        if !found {
            self.peer_exchange_failed("no host has reported a group yet");
        }
    }

    /// Discovery made no progress: it asks again after a back-off.
    pub(super) fn peer_exchange_failed(&mut self, cause: &str) {
        if self.group0.joining.is_searching() && !self.timers.is_set(Timer::JoiningRetry) {
            self.perform_joining(joining::Action::Backoff(Some(cause.into())));
        }
    }

    /// Whether the reply names a group 0 that this node once belonged to and whose Raft state it
    /// has discarded. The node no longer knows how it voted there, so it must never join that group
    /// again. The node recognises the most recent former group by its stored id. It recognises
    /// earlier groups by their lower incarnation, a number that grows with each recovery.
    fn is_of_former_group(&self, reply: &ExchangeReply) -> bool {
        let ExchangeReply::Group { group, incarnation, .. } = reply else { return false };
        let is_forgotten = self.local.reached_group() == Some(group.to_string().as_str());
        self.group0.joining.group().is_none()
            && (is_forgotten || *incarnation < self.local.incarnation())
    }

    /// Completes this host's join to group 0 if the applied Raft configuration contains the host.
    /// Then answers the discovery requests that this node delayed while it was joining.
    pub(super) fn note_membership(&mut self) {
        if self.group0.has_member(self.host) {
            self.joining_event(joining::Event::InConfiguration);
            self.answer_delayed_exchanges();
        }
    }

    /// A member has answered the request to add this host.
    pub(super) fn group_join_answered(&mut self, outcome: Result<PeerReply, CallError>) {
        let outcome = outcome.map(drop).map_err(|error| modify_failure(&error));
        self.joining_event(joining::Event::Modified(outcome));
    }

    /// A peer is in a group: joining tries again at once.
    pub(super) fn group_seen(&mut self, endpoint: &Endpoint) {
        if endpoint.group.is_some()
            && self.timers.is_set(Timer::JoiningRetry)
            && self.group0.joining.is_active()
        {
            self.timers.set(Timer::JoiningRetry, self.now.elapsed);
        }
    }
}

const fn exchanged_with(purpose: &Purpose) -> Option<SocketAddr> {
    if let Purpose::Exchange(address) = purpose { Some(*address) } else { None }
}

/// Whether joining can try again after this error.
fn modify_failure(error: &CallError) -> ModifyFailure {
    match error {
        CallError::Refused(refusal @ (Refusal::OtherGroup { .. } | Refusal::Never(_))) => {
            ModifyFailure::OtherGroup(refusal.to_string())
        }
        other => ModifyFailure::Transient(other.to_string()),
    }
}
