//! Gossip: finds out which hosts are in the cluster, what each reports about itself, and which ones
//! are alive.
//!
//! Two protocols share one stream of datagrams ([`packet`]):
//! - Failure detection is SWIM, implemented by `foca` ([`detector`]). A host is identified by its
//!   host id. To find the newest report about a host, nodes compare the [`identity`] in each
//!   report. An identity holds the host's generation, its address, and a count that the host raises
//!   whenever it is wrongly declared down.
//! - Each host publishes one [`Endpoint`] about itself ([`exchange`]), and pushes each change to
//!   every live peer at once, except in a burst of schema changes. To make up for lost pushes,
//!   hosts also exchange digests of all endpoints that they know. A host sends its digest:
//!   - periodically, to one random live peer;
//!   - periodically, to the seed addresses that seem dead, and to at least one other host that
//!     seems dead;
//!   - immediately, to a host that comes up.
//!
//! This module does no I/O: [`Gossip::step`] takes the current time and an input. It returns
//! datagrams, events, and the time at which to call it next. Datagrams may be lost, duplicated,
//! delayed and reordered. A host whose endpoint is known may still be down.

mod detector;
mod endpoint;
mod exchange;
mod identity;
mod packet;
#[cfg(test)]
mod tests;
mod timing;

pub use endpoint::{Endpoint, RingStatus};
pub use timing::Timing;

use crate::{
    ids::{Generation, GroupId, HostId},
    random::Random,
};
use bytes::Bytes;
use detector::Detector;
use identity::Identity;
use packet::{Delta, Entry, Packet};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The maximum number of hosts whose endpoints a node keeps. This is about ten times the supported
/// number of members. Without a limit, a faulty peer could fill the memory.
pub const HOSTS_MAX: usize = 1024;

/// The maximum number of seeds that a node contacts in one round. If the node has no live peer, it
/// also contacts up to this many known hosts that are not seeds.
const CONTACTS_MAX: usize = 32;

/// The shortest time between two pushes of a new schema version to all peers. Without it, each
/// schema change would cost a message for each pair of hosts.
const VERSION_PUSH_EVERY: Duration = Duration::from_millis(10);

/// One node's view of the cluster.
pub struct Gossip {
    me: Endpoint,
    /// All known endpoints. The one of this host is always equal to `me`. Contains no removed host.
    endpoints: BTreeMap<HostId, Endpoint>,
    seeds: Vec<SocketAddr>,
    /// The stored addresses of hosts, from before this process started.
    known: BTreeMap<HostId, SocketAddr>,
    removed: BTreeSet<HostId>,
    live: BTreeSet<HostId>,
    /// Whether an endpoint has appeared or gone, or its status has changed, since `live` was updated.
    is_live_outdated: bool,
    seen_by: BTreeSet<HostId>,
    detector: Detector,
    timing: Timing,
    random: Random,
    exchange_at: Duration,
    /// The earliest time for the next push of a new schema version to all peers.
    version_push_at: Duration,
    /// Whether some peers have not been sent the current schema version.
    has_unpushed_version: bool,
    /// How often this process skipped to a higher generation because another host remembered a
    /// later one.
    generation_raises: u32,
    /// See [`Self::remembered_generation`].
    remembered: Generation,
    ended: bool,
    ignored: Ignored,
    send: Vec<(SocketAddr, Bytes)>,
    changed: BTreeSet<HostId>,
    /// The hosts with status `WAITING` that are not alive, and since when.
    dead_since: BTreeMap<HostId, Duration>,
    /// Hosts whose endpoints were dropped, because they died before joining the ring (status
    /// `WAITING`). The value holds the last known version of the host's endpoint, and the time at
    /// which the endpoint was dropped.
    forgotten: BTreeMap<HostId, (Entry, Duration)>,
    /// Hosts that another host reports as removed.
    reported_removed: BTreeSet<HostId>,
}

/// An input of gossip.
#[derive(Clone, Debug)]
pub enum GossipInput {
    /// The time [`GossipEffects::wake_at`] has come.
    Wake,
    /// A datagram of a peer.
    Datagram {
        /// The sender, from the header of the message.
        from: HostId,
        /// The address at which the sender listens, from the header.
        from_address: SocketAddr,
        /// The datagram, as the peer's [`GossipEffects::send`] contained it.
        bytes: Bytes,
    },
    /// The new endpoint of this host. Its host, generation and version are ignored: gossip sets
    /// them.
    Update(Endpoint),
    /// The seeds, resolved again.
    Seeds(Vec<SocketAddr>),
    /// Ignore this host permanently.
    Remove(HostId),
    /// Announce the shutdown. After that, gossip sends nothing and changes nothing.
    Shutdown,
}

/// The effects of one gossip step, which the caller must carry out.
#[must_use]
#[derive(Clone, Debug, Default)]
pub struct GossipEffects {
    /// Datagrams to send, with their destinations.
    pub send: Vec<(SocketAddr, Bytes)>,
    /// The changes. Endpoints come before liveness.
    pub events: Vec<GossipEvent>,
    /// The time of the next step. [`Duration::MAX`] after a shutdown.
    pub wake_at: Duration,
}

/// A change in what gossip knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GossipEvent {
    /// The host is alive, and its endpoint is known.
    Up(HostId),
    /// The host is not alive any more, or was removed.
    Down(HostId),
    /// The endpoint of a host is new or has changed. If the event names this node itself, a peer
    /// had a copy of this node's endpoint that looked newer than the current one. To supersede that
    /// copy, gossip has raised the version of the current endpoint, and possibly its generation.
    Changed(HostId),
    /// Another host reports that the named host was permanently removed from the cluster. The
    /// caller decides whether the report is true. If it is, the caller must pass
    /// [`GossipInput::Remove`] to [`Gossip::step`].
    Removed(HostId),
}

/// Counts of ignored datagrams and endpoints, by reason. They only grow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ignored {
    /// Datagrams that are too large, cannot be decoded, or contradict their sender.
    pub malformed: u64,
    /// Datagrams from a removed host.
    pub removed: u64,
    /// Endpoints of hosts beyond [`HOSTS_MAX`].
    pub excess: u64,
    /// Our own datagrams that were too large to send.
    pub oversized: u64,
}

impl Gossip {
    /// Creates the gossip state of a node that knows no live peer yet. `known` holds the stored
    /// addresses of peers, which are contacted like seeds. The first call of `step` is due
    /// immediately. That call contacts up to `CONTACTS_MAX` seeds, and up to as many known peers.
    pub fn new(
        me: Endpoint,
        seeds: Vec<SocketAddr>,
        known: Vec<(HostId, SocketAddr)>,
        removed: BTreeSet<HostId>,
        timing: Timing,
        mut random: Random,
        now: Duration,
    ) -> Self {
        let identity =
            Identity { host: me.host, generation: me.generation, renewals: 0, address: me.address };
        let mut detector = Detector::new(identity, &timing, random.fork());
        for &host in &removed {
            detector.declare_removed(host, now);
        }
        Self {
            endpoints: BTreeMap::from([(me.host, me.clone())]),
            me,
            seeds,
            known: known.into_iter().take(HOSTS_MAX).collect(),
            removed,
            live: BTreeSet::new(),
            is_live_outdated: false,
            seen_by: BTreeSet::new(),
            detector,
            timing,
            random,
            exchange_at: now,
            version_push_at: now,
            has_unpushed_version: false,
            generation_raises: 0,
            remembered: Generation::default(),
            ended: false,
            ignored: Ignored::default(),
            send: Vec::new(),
            changed: BTreeSet::new(),
            dead_since: BTreeMap::new(),
            forgotten: BTreeMap::new(),
            reported_removed: BTreeSet::new(),
        }
    }

    /// Takes one input, and does everything that is due at `now`.
    pub fn step(&mut self, now: Duration, input: GossipInput) -> GossipEffects {
        if self.ended {
            return GossipEffects { wake_at: Duration::MAX, ..GossipEffects::default() };
        }
        match input {
            GossipInput::Wake => {}
            GossipInput::Datagram { from, from_address, bytes } => {
                self.receive(now, from, from_address, &bytes);
            }
            GossipInput::Update(endpoint) => self.update(now, endpoint),
            GossipInput::Seeds(seeds) => self.seeds = seeds,
            GossipInput::Remove(host) => self.remove(now, host),
            GossipInput::Shutdown => self.shutdown(now),
        }
        if !self.ended {
            self.detector.tick(now);
            self.exchange_if_due(now);
            self.push_version_if_due(now);
        }
        self.effects()
    }

    /// Changes the schema version in this host's endpoint. The `waiting` hosts are sent it at once,
    /// and all other live peers within 10 ms.
    pub fn set_schema_version(
        &mut self,
        now: Duration,
        schema_version: uuid::Uuid,
        waiting: &BTreeSet<HostId>,
    ) -> GossipEffects {
        if !self.ended {
            let version = self.me.version.saturating_add(1);
            let published = self.endpoints.get_mut(&self.me.host);
            for endpoint in published.into_iter().chain([&mut self.me]) {
                (endpoint.version, endpoint.schema_version) = (version, schema_version);
            }
            self.has_unpushed_version = true;
            if now < self.version_push_at && !waiting.is_empty() {
                self.push_own_endpoint_to(|host| waiting.contains(&host));
            }
        }
        self.step(now, GossipInput::Wake)
    }

    fn push_version_if_due(&mut self, now: Duration) {
        if self.has_unpushed_version && now >= self.version_push_at {
            (self.has_unpushed_version, self.version_push_at) = (false, now + VERSION_PUSH_EVERY);
            self.push_own_endpoint();
        }
    }

    /// The endpoints of all known hosts, alive or not, including this one.
    pub const fn endpoints(&self) -> &BTreeMap<HostId, Endpoint> {
        &self.endpoints
    }

    /// The endpoint of this host, as others receive it.
    pub const fn me(&self) -> &Endpoint {
        &self.me
    }

    /// Whether the host is alive, in any generation. False for this host itself.
    pub fn is_up(&self, host: HostId) -> bool {
        self.live.contains(&host)
    }

    /// Whether the host reports that it takes part in that group. In recovery, a host reports no
    /// group.
    pub fn is_in_group(&self, host: HostId, group: GroupId) -> bool {
        self.endpoints().get(&host).is_some_and(|endpoint| endpoint.group == Some(group))
    }

    /// The live peers, without this host. Their endpoints are known.
    pub fn live(&self) -> impl Iterator<Item = HostId> {
        self.live.iter().copied()
    }

    /// The live peers that have reported that they see this host alive.
    pub fn seen_by(&self) -> impl Iterator<Item = HostId> {
        self.seen_by.intersection(&self.live).copied()
    }

    /// Returns the live host at `address`, or `None` if no live host is known there. After `None`,
    /// the caller sends its message without a receiver's host id, so that any host at the address
    /// accepts the message.
    pub fn host_at(&self, address: SocketAddr) -> Option<HostId> {
        let there = self.endpoints.values().filter(|endpoint| endpoint.address == address);
        there.map(|endpoint| endpoint.host).find(|host| self.is_up(*host))
    }

    /// The latest generation of another process of this host that a peer has reported.
    pub(crate) const fn remembered_generation(&self) -> Generation {
        self.remembered
    }

    /// The datagram that shows a restarted host its endpoint from before the restart.
    pub(crate) fn reminder(former: &Endpoint) -> Option<Bytes> {
        Packet::Delta(Delta { endpoints: vec![former.clone()], ..Delta::default() }).encode()
    }

    /// Counts of what was ignored.
    pub const fn ignored(&self) -> Ignored {
        let mut ignored = self.ignored;
        ignored.malformed += self.detector.refused();
        ignored
    }

    fn receive(&mut self, now: Duration, from: HostId, from_address: SocketAddr, bytes: &[u8]) {
        if self.removed.contains(&from) {
            self.ignored.removed += 1;
        } else if from != self.me.host {
            match Packet::decode(bytes) {
                Some(Packet::Foca(bytes)) => self.detector.receive(now, &bytes),
                Some(Packet::Digest(digest)) => {
                    self.receive_digest(now, from, from_address, digest);
                }
                Some(Packet::Delta(delta)) => self.receive_delta(now, from, from_address, delta),
                None => self.ignored.malformed += 1,
            }
        }
    }

    fn update(&mut self, now: Duration, endpoint: Endpoint) {
        let Endpoint { host, generation, version, address, .. } = self.me;
        let mut next = Endpoint { host, generation, version, ..endpoint };
        if next == self.me {
            return;
        }
        next.version = version.saturating_add(1);
        self.set_own_endpoint(next);
        if self.me.address != address {
            self.detector.reincarnate(now, self.me.generation, self.me.address);
        }
        self.push_own_endpoint();
    }

    fn remove(&mut self, now: Duration, host: HostId) {
        if host != self.me.host && self.removed.insert(host) {
            self.endpoints.remove(&host);
            self.is_live_outdated = true;
            self.known.remove(&host);
            self.detector.declare_removed(host, now);
        }
    }

    fn shutdown(&mut self, now: Duration) {
        let version = self.me.version.saturating_add(1);
        self.set_own_endpoint(Endpoint {
            status: self.me.status.at_shutdown(),
            version,
            ..self.me.clone()
        });
        self.push_own_endpoint();
        self.detector.leave(now);
        self.ended = true;
    }

    fn set_own_endpoint(&mut self, me: Endpoint) {
        self.endpoints.insert(me.host, me.clone());
        self.me = me;
    }

    fn effects(&mut self) -> GossipEffects {
        for identity in self.detector.take_new_members() {
            self.send_digest(identity.address);
        }
        for (to, bytes) in self.detector.take_send() {
            if !self.removed.contains(&to.host) {
                self.send(to.address, &Packet::Foca(bytes));
            }
        }
        let changed = std::mem::take(&mut self.changed).into_iter().map(GossipEvent::Changed);
        let removed =
            std::mem::take(&mut self.reported_removed).into_iter().map(GossipEvent::Removed);
        let events = removed.chain(changed).chain(self.refresh_live()).collect();
        let push_at = if self.has_unpushed_version { self.version_push_at } else { Duration::MAX };
        let next = self.detector.wake_at().min(self.exchange_at).min(push_at);
        let wake_at = if self.ended { Duration::MAX } else { next };
        GossipEffects { send: std::mem::take(&mut self.send), events, wake_at }
    }

    /// A host is live if the failure detector sees it as active and its endpoint is known. A host
    /// whose endpoint reports a shutdown is not live.
    fn live_now(&self) -> BTreeSet<HostId> {
        let is_known = |host: &HostId| {
            self.endpoints.get(host).is_some_and(|it| it.status != RingStatus::Shutdown)
        };
        self.detector.active().map(|identity| identity.host).filter(is_known).collect()
    }

    /// Updates the set of live hosts, and returns the changes.
    fn refresh_live(&mut self) -> Vec<GossipEvent> {
        // Most steps change nothing here, and must cost the same in a cluster of any size.
        self.is_live_outdated |= self.detector.take_has_changed();
        if !std::mem::take(&mut self.is_live_outdated) {
            debug_assert_eq!(self.live, self.live_now());
            return Vec::new();
        }

        let live = self.live_now();
        let down = self.live.difference(&live).copied().map(GossipEvent::Down);
        let events =
            down.chain(live.difference(&self.live).copied().map(GossipEvent::Up)).collect();
        let before = std::mem::replace(&mut self.live, live);
        self.seen_by.retain(|host| self.live.contains(host) || !before.contains(host));
        events
    }

    fn identity_of(&self, host: HostId, address: SocketAddr) -> Identity {
        let generation =
            self.endpoints.get(&host).map_or(Generation(0), |endpoint| endpoint.generation);
        Identity { host, generation, renewals: 0, address }
    }
}
