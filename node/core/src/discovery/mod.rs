//! Discovery: finds the existing group 0, or decides which host founds it.
//!
//! The idea comes from persistent discovery in ScyllaDB's Raft. Hosts exchange the lists of peers
//! that they know. The host with the smallest id founds the group, but only after all hosts known
//! to it have responded.
//!
//! Discovery is a state machine without a clock, randomness or side effects: [`step`] returns
//! actions for the caller to perform. [`Action::Persist`] always precedes the other actions,
//! because the list of known peers must be durable before any message that depends on it is sent.

use crate::{
    ids::{Generation, GroupId, HostId, Incarnation},
    raft::Member,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
};

#[cfg(test)]
mod tests;

/// A peer as the discovery lists describe it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DiscoveryPeer {
    /// `None` for a configured seed that has not answered yet.
    pub host: Option<HostId>,
    /// The last known address. It may be outdated.
    pub address: SocketAddr,
    /// The gossip generation of the host when it had this address. A higher one marks a newer
    /// address.
    pub generation: Generation,
}

/// The answer to a discovery request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ExchangeReply {
    /// The host is in recovery and gives no information. The caller must not count this as a
    /// response.
    Nothing,
    /// The caller or the replying host has not completed its first boot. The caller must wait.
    Upgrading,
    /// The replying host is in the applied configuration of a group.
    Group {
        /// The group.
        group: GroupId,
        /// The incarnation of the group.
        incarnation: Incarnation,
        /// The replying host, which accepts `Group0ModifyConfig`.
        member: Member,
        /// Whether the replying host has completed the upgrade.
        is_final: bool,
    },
    /// The replying host has no group. These are the peers that it knows, itself included.
    Peers(Vec<DiscoveryPeer>),
}

/// The state of discovery on one host: the known peers, keyed by host id, and which of them have
/// responded. If several addresses are reported for a peer, discovery keeps the one from the peer's
/// latest process (the highest generation). Even that address may be outdated.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Discovery {
    me: HostId,
    known: BTreeMap<HostId, Hint>,
    unidentified: BTreeSet<SocketAddr>,
    responded: BTreeSet<HostId>,
    /// Permanently removed hosts. Other hosts may still report them.
    removed: BTreeSet<HostId>,
    outcome: Outcome,
    /// Whether this host may found a group. If not, it only looks for members of an existing one.
    may_found: bool,
}

#[cfg(test)]
impl Discovery {
    /// Whether this host has decided to found the group. It must then answer neither with a list
    /// nor with a group.
    pub fn is_founding(&self) -> bool {
        self.outcome == Outcome::Founding
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Hint {
    address: SocketAddr,
    generation: Generation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Outcome {
    Passive,
    Searching,
    Founding,
    Found(GroupId),
}

/// An event for discovery.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// Ask all known hosts, including those that responded before.
    Ask,
    /// A host asked us and sent the peers that it knows.
    QueryReceived(Vec<DiscoveryPeer>),
    /// A host answered.
    ReplyReceived {
        /// The address that was asked.
        address: SocketAddr,
        /// The host that answered.
        from: HostId,
        /// The answer.
        reply: ExchangeReply,
    },
    /// These hosts were removed from the cluster. From now on, discovery does not wait for their
    /// answers, even if other hosts still report them as peers.
    Removed(BTreeSet<HostId>),
}

/// An action that the caller must carry out.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Make the known peers durable before any other action of this step.
    Persist(Vec<DiscoveryPeer>),
    /// Ask the host at this address.
    Ask(SocketAddr, Option<HostId>),
    /// Found the group. The decision must become durable together with the group.
    Found,
    /// Join this group through that member.
    Join {
        /// The group.
        group: GroupId,
        /// The incarnation of the group.
        incarnation: Incarnation,
        /// The member that answered.
        member: Member,
    },
}

impl Discovery {
    /// A host that knows itself and these peers, which are already durable.
    pub fn new(me: DiscoveryPeer, host: HostId, peers: &[DiscoveryPeer]) -> Self {
        let hint = Hint { address: me.address, generation: me.generation };
        let mut discovery = Self {
            me: host,
            known: BTreeMap::from([(host, hint)]),
            unidentified: BTreeSet::new(),
            responded: BTreeSet::from([host]),
            removed: BTreeSet::new(),
            outcome: Outcome::Passive,
            may_found: true,
        };
        let _ = discovery.learn(peers);
        discovery
    }

    /// Makes the host look for members of an existing group only, and never found one.
    pub fn seeking_members(self) -> Self {
        Self { may_found: false, outcome: Outcome::Passive, ..self }
    }

    /// All known peers, including this host. This list is stored, and sent in requests and answers.
    pub fn known(&self) -> Vec<DiscoveryPeer> {
        let named = self.known.iter().map(|(host, hint)| DiscoveryPeer {
            host: Some(*host),
            address: hint.address,
            generation: hint.generation,
        });
        let unidentified = self.unidentified.iter().map(|address| DiscoveryPeer {
            host: None,
            address: *address,
            generation: Generation::default(),
        });
        named.chain(unidentified).collect()
    }

    /// The hosts that have not responded. The host id is absent where only the address is known.
    pub fn missing(&self) -> Vec<(SocketAddr, Option<HostId>)> {
        let named = self.known.iter().filter(|(host, _)| !self.responded.contains(host));
        let named = named.map(|(host, hint)| (hint.address, Some(*host)));
        named.chain(self.unidentified.iter().map(|address| (*address, None))).collect()
    }

    /// Whether this host will found group 0 once all known hosts have responded. That requires
    /// three things:
    /// - This host has learned the host id of every known host.
    /// - Its own id is the smallest.
    /// - [`Self::seeking_members`] was not called.
    ///
    /// A host that meets these conditions does not answer discovery requests until it is a member
    /// of a group.
    pub fn may_found_group(&self) -> bool {
        self.may_found && self.unidentified.is_empty() && self.known.keys().next() == Some(&self.me)
    }

    /// Adds new peers and newer addresses. Returns whether there were any.
    fn learn(&mut self, peers: &[DiscoveryPeer]) -> bool {
        peers.iter().filter(|peer| self.learn_one(peer)).count() > 0
    }

    fn is_news(&self, peer: &DiscoveryPeer) -> bool {
        let Some(host) = peer.host else {
            let is_named = self.known.values().any(|hint| hint.address == peer.address);
            return !is_named && !self.unidentified.contains(&peer.address);
        };
        let is_newer = |old: &Hint| host != self.me && old.generation < peer.generation;
        !self.removed.contains(&host) && self.known.get(&host).is_none_or(is_newer)
    }

    fn learn_one(&mut self, peer: &DiscoveryPeer) -> bool {
        if !self.is_news(peer) {
            return false;
        }

        if let Some(host) = peer.host {
            self.known.insert(host, Hint { address: peer.address, generation: peer.generation });
            self.unidentified.remove(&peer.address);
        } else {
            self.unidentified.insert(peer.address);
        }
        true
    }

    fn forget(&mut self, removed: BTreeSet<HostId>) -> bool {
        let before = self.known.len();
        self.removed.extend(removed.into_iter().filter(|host| *host != self.me));
        self.known.retain(|host, _| !self.removed.contains(host));
        self.responded.retain(|host| !self.removed.contains(host));
        self.known.len() != before
    }

    fn is_complete(&self) -> bool {
        self.unidentified.is_empty() && self.known.keys().all(|host| self.responded.contains(host))
    }
}

/// Returns the state after the event, and the actions in order.
pub fn step(state: &Discovery, event: Event) -> (Discovery, Vec<Action>) {
    let mut next = state.clone();
    let mut actions = Vec::new();
    match event {
        Event::Ask => begin(&mut next, &mut actions),
        Event::QueryReceived(peers) => add_peers(&mut next, &peers, &mut actions),
        Event::ReplyReceived { address, from, reply } => {
            answered(&mut next, address, from, reply, &mut actions);
        }
        Event::Removed(hosts) => {
            if next.forget(hosts) {
                actions.push(Action::Persist(next.known()));
            }
            decide(&mut next, &mut actions);
        }
    }
    (next, actions)
}

fn begin(state: &mut Discovery, actions: &mut Vec<Action>) {
    match state.outcome {
        Outcome::Passive => {
            state.outcome = Outcome::Searching;
            actions.push(Action::Persist(state.known()));
        }
        Outcome::Searching => {}
        Outcome::Founding | Outcome::Found(_) => return,
    }
    // A host that responded with its list may have founded the group since, so all hosts are asked
    // again.
    let everyone = state
        .known
        .iter()
        .filter(|(host, _)| **host != state.me)
        .map(|(host, hint)| (hint.address, Some(*host)));
    let everyone = everyone.chain(state.unidentified.iter().map(|address| (*address, None)));
    actions.extend(everyone.map(|(address, host)| Action::Ask(address, host)));
    decide(state, actions);
}

fn add_peers(state: &mut Discovery, peers: &[DiscoveryPeer], actions: &mut Vec<Action>) {
    if !peers.iter().any(|peer| state.is_news(peer)) {
        return;
    }

    let before: BTreeSet<_> = state.known().iter().map(|peer| (peer.host, peer.address)).collect();
    state.learn(peers);
    actions.push(Action::Persist(state.known()));
    if state.outcome == Outcome::Searching {
        let fresh = state
            .missing()
            .into_iter()
            .filter(|(address, host)| !before.contains(&(*host, *address)));
        actions.extend(fresh.map(|(address, host)| Action::Ask(address, host)));
    }
}

fn answered(
    state: &mut Discovery,
    address: SocketAddr,
    from: HostId,
    reply: ExchangeReply,
    actions: &mut Vec<Action>,
) {
    if state.outcome != Outcome::Searching {
        return;
    }
    match reply {
        ExchangeReply::Nothing | ExchangeReply::Upgrading => {}
        ExchangeReply::Group { group, incarnation, member, .. } => {
            state.outcome = Outcome::Found(group);
            actions.push(Action::Join { group, incarnation, member });
        }
        ExchangeReply::Peers(peers) => {
            let renamed = state.unidentified.remove(&address);
            let named =
                DiscoveryPeer { host: Some(from), address, generation: Generation::default() };
            let learnt = state.learn(&[named]) || renamed;
            add_peers(state, &peers, actions);
            if learnt && !matches!(actions.first(), Some(Action::Persist(_))) {
                actions.insert(0, Action::Persist(state.known()));
            }
            state.responded.insert(from);
            decide(state, actions);
        }
    }
}

fn decide(state: &mut Discovery, actions: &mut Vec<Action>) {
    if state.outcome == Outcome::Searching && state.is_complete() && state.may_found_group() {
        state.outcome = Outcome::Founding;
        actions.push(Action::Found);
    }
}
