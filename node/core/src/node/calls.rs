//! The calls of this node to peers: the purpose of each, and what happens with its answer.

use super::{Node, RPC_LIMIT};
use crate::{
    discovery::ExchangeReply,
    ids::{Generation, GroupId, HostId},
    io::{
        CallError, CallId, Destination, Header, PeerReply, PeerRequest, Refusal, RequestId, Send,
    },
    raft::RaftMessage,
    schema::Schema,
    status::Path,
    upgrade::machine::{Comparison, Event},
};
use std::{collections::BTreeMap, net::SocketAddr};

/// The purpose of a call, which decides what happens with its answer.
#[derive(Clone, Debug)]
pub enum Purpose {
    /// The upgrade procedure asks once for the upgrade state of the host.
    GetState(HostId),
    /// The upgrade procedure subscribes to the upgrade state of the host.
    WatchState(HostId),
    /// Discovery exchanges the lists of known peers with the host at this address.
    Exchange(SocketAddr),
    /// The upgrade procedure asks to be added to the group.
    JoinGroup,
    /// The first boot asks to be added to the group, with or without a vote.
    BootIntoGroup,
    /// A planned recovery pulls the schema of the donor, a survivor.
    RollForward {
        /// The request to answer afterwards.
        id: RequestId,
        /// The number of the plan.
        plan: u64,
    },
    /// Asks the leader to remove a host from the group. Contains the host to remove.
    Departure(HostId),
    /// Asks a peer to take part in a departure that does not go through group 0. Depending on the
    /// round, the peer must merge the schema rows of the leaving host, agree to the removal, or
    /// record the removal. Contains the id of the peer, not of the departing host.
    RemoveHost(HostId),
    /// Asks a host of the ring for its upgrade state, to learn whether it refuses this node, and
    /// why.
    CheckRemoved,
    /// Forwards a peer's request for a membership change to the leader.
    ForwardModify(RequestId),
    /// The upgrade procedure compares schemas.
    Compare(HostId),
    /// The upgrade procedure pulls a schema after a comparison.
    ComparePull(HostId),
    /// The upgrade procedure pulls the schema of a member that has completed the upgrade.
    /// Contains the schema of this node at the time of the call.
    Reconcile(HostId, Schema),
    /// Asks a peer for its schema version. This node asks after its own start, and whenever the
    /// peer starts or comes back up. Contains the peer's gossip generation at the time of the call,
    /// so that a later restart of the peer can be detected.
    Exchanged(HostId, Generation),
    /// Pulls the schema of a host whose schema version differs from that of this node. Contains the
    /// gossip generation of that host at the time of the call.
    BackgroundPull(HostId, Generation),
    /// Pushes a schema change. Contains the id of the client's request.
    Push(HostId, RequestId),
    /// Asks for permission to join the ring.
    JoinRing(SocketAddr),
    /// The first boot pulls the schema.
    BootPull,
    /// Pulls the schema and the history for a snapshot of group 0. Contains the Raft message that
    /// announced the snapshot.
    Snapshot(GroupId, Box<RaftMessage>),
}

impl Purpose {
    /// Whether the call belongs to one attempt of the upgrade procedure. The next attempt drops it.
    pub const fn is_of_procedure_pass(&self) -> bool {
        matches!(
            self,
            Self::GetState(_) | Self::Compare(_) | Self::ComparePull(_) | Self::Reconcile(..)
        )
    }
}

/// The open calls.
#[derive(Debug, Default)]
pub struct Calls {
    last: u64,
    open: BTreeMap<CallId, Purpose>,
}

impl Calls {
    /// Registers a call.
    pub fn open(&mut self, purpose: Purpose) -> CallId {
        self.last += 1;
        let call = CallId(self.last);
        self.open.insert(call, purpose);
        call
    }

    /// Removes a call that was answered. `None` if nothing waits for the answer any more.
    pub fn close(&mut self, call: CallId) -> Option<Purpose> {
        self.open.remove(&call)
    }

    /// The purpose of an open call.
    pub fn purpose(&self, call: CallId) -> Option<&Purpose> {
        self.open.get(&call)
    }

    /// The purposes of all open calls.
    pub fn purposes(&self) -> impl Iterator<Item = &Purpose> {
        self.open.values()
    }

    /// Whether there is an open call whose purpose `of` accepts.
    pub fn any(&self, of: impl Fn(&Purpose) -> bool) -> bool {
        self.open.values().any(of)
    }

    /// Removes the calls whose purpose `of` accepts, and returns their ids.
    pub fn forget(&mut self, of: impl Fn(&Purpose) -> bool) -> Vec<CallId> {
        let calls: Vec<_> =
            self.open.iter().filter(|(_, purpose)| of(purpose)).map(|(call, _)| *call).collect();
        for call in &calls {
            self.open.remove(call);
        }
        calls
    }
}

impl Node {
    /// The header of a message to that host.
    pub(super) fn header(&self, to: Option<HostId>) -> Header {
        Header {
            cluster: self.settings.cluster_name.clone(),
            from: self.host,
            from_address: self.settings.broadcast_address,
            to,
            incarnation: self.local.incarnation(),
            path: self.figures.step(),
        }
    }

    /// Returns the last known address of a host. If neither gossip nor `system.peers` has one, uses
    /// the address in the Raft configuration.
    pub(super) fn address_of(&self, host: HostId) -> Option<SocketAddr> {
        let hinted = || {
            self.group0
                .configuration()
                .and_then(|configuration| configuration.addresses.get(&host).copied())
        };
        self.cluster.address_of(host).or_else(hinted)
    }

    /// Calls a host. If its address is unknown, the call fails at once.
    pub(super) fn call(&mut self, host: HostId, request: PeerRequest, purpose: Purpose) {
        match self.address_of(host) {
            Some(address) => self.call_address(address, Some(host), request, purpose),
            None => self.failed(
                purpose,
                &CallError::Closed(format!("the address of host {host} is unknown")),
            ),
        }
    }

    pub(super) fn call_address(
        &mut self,
        address: SocketAddr,
        host: Option<HostId>,
        request: PeerRequest,
        purpose: Purpose,
    ) {
        let (call, header) = (self.calls.open(purpose), self.header(host));
        let to = Destination { address };
        self.effects.send.push(Send::Call { call, to, header, request, within: RPC_LIMIT });
    }

    /// Aborts the calls whose purpose `of` accepts.
    pub(super) fn forget_calls(&mut self, of: impl Fn(&Purpose) -> bool) {
        let calls: Vec<CallId> = self.calls.forget(of);
        self.effects.send.extend(calls.into_iter().map(Send::Abort));
    }

    /// Handles the only answer to a call, which may be an error.
    pub(super) fn answer(&mut self, call: CallId, outcome: Result<(PeerReply, Path), CallError>) {
        let Some(purpose) = self.calls.close(call) else { return };
        match outcome {
            Ok((reply, path)) => {
                self.figures.caused_by(path);
                self.answered(purpose, reply);
            }
            Err(error) => self.failed(purpose, &error),
        }
    }

    /// A further answer to a watch.
    pub(super) fn update(&mut self, call: CallId, (reply, path): (PeerReply, Path)) {
        if let (Some(Purpose::WatchState(host)), PeerReply::State(state)) =
            (self.calls.purpose(call), reply)
        {
            let host = *host;
            self.figures.caused_by(path);
            self.state_received(host, state);
        }
    }

    fn answered(&mut self, purpose: Purpose, reply: PeerReply) {
        if let PeerReply::Migration(copy) = &reply
            && let Err(why) = self.check_copy(&purpose, copy)
        {
            return self.failed(purpose, &CallError::Refused(Refusal::Never(why)));
        }
        match (purpose, reply) {
            (Purpose::GetState(host), PeerReply::State(state)) => self.state_received(host, state),
            (Purpose::Compare(host), PeerReply::Schema { version, state }) => {
                self.compare(host, version, state);
            }
            (Purpose::ComparePull(host), PeerReply::Migration(migration)) => {
                let changed = self.merge_copy(&migration);
                let comparison = if changed {
                    Comparison::Pulled
                } else {
                    Comparison::Behind(migration.state.upgrade_state)
                };
                self.upgrade_event(Event::Compared(host, comparison));
            }
            (Purpose::Reconcile(host, sent), PeerReply::Migration(migration)) => {
                self.reconcile(host, &sent, &migration);
            }
            (Purpose::Exchange(address), PeerReply::Exchange { reply, incarnation }) => {
                self.recovery.last_contact.record_incarnation(incarnation);
                match replier(address, &reply).or_else(|| self.cluster.gossip.host_at(address)) {
                    Some(from) => self.peer_exchange_answered(address, from, reply),
                    None => {
                        self.peer_exchange_failed("the answer does not name the host that sent it");
                    }
                }
            }
            (Purpose::JoinGroup, reply) => self.group_join_answered(Ok(reply)),
            (Purpose::BootIntoGroup, reply) => self.boot_into_group_answered(&Ok(reply)),
            (Purpose::RollForward { id, plan }, PeerReply::Migration(migration)) => {
                self.rolled_forward(id, plan, Ok(&migration));
            }
            (Purpose::RemoveHost(host), PeerReply::Removed | PeerReply::Merged { .. }) => {
                self.removal_recorded(host, &Ok(()));
            }
            (Purpose::Departure(host), reply) => self.departure_answered(host, &Ok(reply)),
            (Purpose::ForwardModify(id), reply) => self.forwarded_modify_answered(id, Ok(reply)),
            (Purpose::Exchanged(host, start), PeerReply::Schema { version, .. }) => {
                self.exchange_compared(host, start, version);
            }
            (Purpose::BackgroundPull(host, start), PeerReply::Migration(migration)) => {
                self.lag.pulled(host);
                self.receive_copy(&migration);
                self.exchange_completed(host, start);
            }
            (Purpose::BootPull, PeerReply::Migration(migration)) => self.boot_pulled(&migration),
            (Purpose::JoinRing(address), PeerReply::JoinRing(reply)) => {
                self.join_ring_answered(address, Ok(reply));
            }
            (Purpose::Snapshot(group, message), PeerReply::Migration(migration)) => {
                self.snapshot_pulled(group, *message, *migration);
            }
            (Purpose::Push(host, operation), PeerReply::Merged { .. }) => {
                self.push_answered(operation, host);
            }
            (Purpose::CheckRemoved, PeerReply::State(_)) => {}
            (purpose, reply) => {
                tracing::warn!(
                    target: "rpc", ?purpose, ?reply,
                    "a peer sent an answer of an unexpected type"
                );
                self.failed(
                    purpose,
                    &CallError::Closed("the peer sent an answer of an unexpected type".into()),
                );
            }
        }
    }

    /// A call has failed.
    pub(super) fn failed(&mut self, purpose: Purpose, error: &CallError) {
        if error.is_removal_of(self.host) {
            self.removed_by_peers();
        }
        if let CallError::Refused(Refusal::ForgottenMembership(incarnation)) = error {
            self.membership_reported(*incarnation);
        }
        match purpose {
            Purpose::RemoveHost(peer) => {
                let outcome =
                    if error.is_removal_of(self.host) { Ok(()) } else { Err(error.to_string()) };
                self.removal_recorded(peer, &outcome);
            }
            Purpose::RollForward { id, plan } => {
                self.rolled_forward(
                    id,
                    plan,
                    Err(format!("copying the schema of another survivor failed: {error}")),
                );
            }
            Purpose::Departure(host) => self.departure_answered(host, &Err(error.clone())),
            Purpose::GetState(host)
            | Purpose::Compare(host)
            | Purpose::ComparePull(host)
            | Purpose::Reconcile(host, _) => {
                self.upgrade_event(Event::Unresponsive(host, error.to_string()));
            }
            Purpose::WatchState(host) => self.watch_broken(host),
            Purpose::Exchange(_) => self.peer_exchange_failed(&error.to_string()),
            Purpose::JoinGroup => self.group_join_answered(Err(error.clone())),
            Purpose::BootIntoGroup => self.boot_into_group_answered(&Err(error.clone())),
            Purpose::ForwardModify(id) => self.forwarded_modify_answered(id, Err(error.clone())),
            Purpose::Exchanged(host, _) => self.compare_later(host),
            Purpose::BackgroundPull(host, _) => {
                self.lag.pull_failed(host, self.now.elapsed, error);
                self.compare_later(host);
            }
            Purpose::Push(host, operation) => self.push_answered(operation, host),
            Purpose::CheckRemoved => {}
            Purpose::BootPull => self.boot_pull_failed(error),
            Purpose::JoinRing(address) => self.join_ring_answered(address, Err(error.clone())),
            Purpose::Snapshot(_, message) => self.snapshot_not_pulled(message.from, error),
        }
    }
}

/// Returns the id of the host that sent this discovery reply, if the reply contains that id. If the
/// reply is a list of peers, the sender is the entry whose address is `address`.
fn replier(address: SocketAddr, reply: &ExchangeReply) -> Option<HostId> {
    match reply {
        ExchangeReply::Group { member, .. } => Some(member.host),
        ExchangeReply::Peers(peers) => {
            peers.iter().find(|peer| peer.address == address).and_then(|peer| peer.host)
        }
        ExchangeReply::Nothing | ExchangeReply::Upgrading => None,
    }
}
