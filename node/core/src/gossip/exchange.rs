//! How endpoints spread, and how a node finds other hosts.

use super::{
    CONTACTS_MAX, Endpoint, Gossip, HOSTS_MAX, RingStatus,
    packet::{Delta, Digest, Entry, Packet},
};
use crate::ids::{Generation, HostId};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The maximum number of times that a process raises its own generation. It does so when a peer
/// remembers a higher generation of this host. For an outdated store, one raise is enough.
/// Without this limit, two processes with the same host id would outbid each other forever.
const GENERATION_RAISES_MAX: u32 = 3;

/// How long gossip remembers a dead host that never joined the ring (status `WAITING`). The limit
/// keeps such hosts from piling up: a node that keeps failing to join gets a new host id whenever
/// it restarts without its data. One hour leaves enough time for a Kubernetes node to return, and
/// for people to find out why the join failed.
const WAITING_KEPT: Duration = Duration::from_hours(1);

impl Gossip {
    /// Exchanges endpoints with one random live peer, if an exchange is due. Also contacts
    /// addresses at which a host may have come back:
    /// - the seed addresses at which no host is alive;
    /// - one non-seed host that is down, or up to [`CONTACTS_MAX`] of them if no peer is alive.
    pub(super) fn exchange_if_due(&mut self, now: Duration) {
        if now < self.exchange_at {
            return;
        }
        let period = u64::try_from(self.timing.exchange_period.as_micros()).unwrap_or(u64::MAX);
        self.exchange_at =
            now + Duration::from_micros(self.random.within(period - period / 8..period));
        self.forget_dead_joining_hosts(now);
        let peers: Vec<_> = self.detector.active().map(|identity| identity.address).collect();
        let dead_hosts = if peers.is_empty() { CONTACTS_MAX } else { 1 };
        // A seed that has lost its data founds a new ring unless a member of the existing ring
        // contacts it soon.
        let (seeds, hosts) =
            self.lost_addresses().into_iter().partition(|address| self.seeds.contains(address));
        let (peer, seeds, hosts) = (
            self.random.sample(peers, 1),
            self.random.sample(seeds, CONTACTS_MAX),
            self.random.sample(hosts, dead_hosts),
        );
        for address in peer.into_iter().chain(seeds).chain(hosts) {
            self.send_digest(address);
        }
    }

    /// Forgets hosts that never joined the ring (status `WAITING`) and have been dead for
    /// [`WAITING_KEPT`]. Peers may remember such a host for longer and keep reporting it. This node
    /// therefore ignores those reports for a second period of the same length.
    fn forget_dead_joining_hosts(&mut self, now: Duration) {
        self.forgotten.retain(|_, (_, at)| now.saturating_sub(*at) < WAITING_KEPT);
        let waiting = self
            .endpoints
            .values()
            .filter(|it| it.status == RingStatus::Waiting && it.host != self.me.host);
        let dead: BTreeSet<_> =
            waiting.map(|it| it.host).filter(|host| !self.live.contains(host)).collect();
        self.dead_since.retain(|host, _| dead.contains(host));
        for host in dead {
            let since = *self.dead_since.entry(host).or_insert(now);
            if now.saturating_sub(since) >= WAITING_KEPT
                && let Some(endpoint) = self.endpoints.remove(&host)
            {
                self.is_live_outdated = true;
                self.forgotten.insert(host, (endpoint.entry(), now));
            }
        }
    }

    /// The version of a host's endpoint that we have, or had when we forgot the host.
    fn entry_of(&self, host: HostId) -> Option<Entry> {
        let forgotten = || self.forgotten.get(&host).map(|(entry, _)| *entry);
        self.endpoints.get(&host).map(Endpoint::entry).or_else(forgotten)
    }

    /// The addresses of seeds and known hosts where no host is alive.
    fn lost_addresses(&self) -> Vec<SocketAddr> {
        let alive: BTreeMap<_, _> =
            self.detector.active().map(|identity| (identity.host, identity.address)).collect();
        let is_alive = |host: &HostId| *host == self.me.host || alive.contains_key(host);
        let known = self
            .known
            .iter()
            .filter(|(host, _)| !self.endpoints.contains_key(host) && !self.removed.contains(host));
        let gone = self.endpoints.values().filter(|endpoint| endpoint.status != RingStatus::Left);
        let hosts = known
            .map(|(host, address)| (*host, *address))
            .chain(gone.map(|it| (it.host, it.address)));
        let mut addresses: BTreeSet<_> =
            hosts.filter(|(host, _)| !is_alive(host)).map(|(_, address)| address).collect();
        addresses.extend(
            self.seeds.iter().filter(|seed| !alive.values().any(|address| address == *seed)),
        );
        addresses.remove(&self.me.address);
        addresses.into_iter().collect()
    }

    pub(super) fn send(&mut self, to: SocketAddr, packet: &Packet) {
        self.send_to_all([to], packet);
    }

    /// Sends a packet. Skips our own address, which may once have belonged to a host that is dead
    /// now.
    fn send_to_all(&mut self, addresses: impl IntoIterator<Item = SocketAddr>, packet: &Packet) {
        let bytes = packet.encode();
        for to in addresses.into_iter().filter(|to| *to != self.me.address) {
            match &bytes {
                Some(bytes) => self.send.push((to, bytes.clone())),
                None => self.ignored.oversized += 1,
            }
        }
    }

    pub(super) fn send_digest(&mut self, to: SocketAddr) {
        let sees_you = self.detector.active().any(|identity| identity.address == to);
        // Include hosts that this node knows only from its stored list of peers. If such a host was
        // removed from the cluster while this node was down, the receiver of this digest reports
        // the removal.
        let known = self.known.keys().filter(|host| !self.endpoints.contains_key(host));
        let without_endpoint =
            known.map(|host| Entry { host: *host, generation: Generation::default(), version: 0 });
        let entries = self
            .endpoints
            .values()
            .map(Endpoint::entry)
            .chain(without_endpoint)
            .take(HOSTS_MAX)
            .collect();
        self.send(to, &Packet::Digest(Digest { endpoint: self.me.clone(), sees_you, entries }));
    }

    fn send_delta(&mut self, to: SocketAddr, delta: Delta) {
        for part in delta.split() {
            self.send(to, &Packet::Delta(part));
        }
    }

    /// Sends our endpoint to every live peer at once.
    pub(super) fn push_own_endpoint(&mut self) {
        self.push_own_endpoint_to(|_| true);
    }

    /// Sends our endpoint to those live peers that are chosen.
    pub(super) fn push_own_endpoint_to(&mut self, is_chosen: impl Fn(HostId) -> bool) {
        let chosen = self.detector.active().filter(|identity| is_chosen(identity.host));
        let peers: Vec<_> = chosen.map(|identity| identity.address).collect();
        if !peers.is_empty() {
            let delta = Delta { endpoints: vec![self.me.clone()], ..Delta::default() };
            self.send_to_all(peers, &Packet::Delta(delta));
        }
    }

    pub(super) fn receive_digest(
        &mut self,
        now: Duration,
        from: HostId,
        address: SocketAddr,
        digest: Digest,
    ) {
        let Digest { endpoint, sees_you, entries } = digest;
        if endpoint.host != from {
            self.ignored.malformed += 1;
            return;
        }
        self.forgotten.remove(&from); // it reports itself
        self.merge_endpoint(now, endpoint);
        self.seen_by.remove(&from);
        if sees_you && self.endpoints.contains_key(&from) {
            self.seen_by.insert(from);
        }
        if let Some(mine) =
            entries.iter().find(|it| it.host == self.me.host && it.is_newer_than(&self.me.entry()))
        {
            self.supersede(now, *mine);
        }
        self.send_delta(address, self.answer_to(from, &entries));
        self.announce_if_unknown(now, from, address);
    }

    pub(super) fn receive_delta(
        &mut self,
        now: Duration,
        from: HostId,
        address: SocketAddr,
        delta: Delta,
    ) {
        let Delta { endpoints, wants, removed } = delta;
        self.reported_removed
            .extend(removed.into_iter().filter(|host| !self.removed.contains(host)));
        for endpoint in endpoints {
            self.merge_endpoint(now, endpoint);
        }
        let endpoints = wants.iter().filter_map(|host| self.endpoints.get(host).cloned()).collect();
        self.send_delta(address, Delta { endpoints, ..Delta::default() });
        self.announce_if_unknown(now, from, address);
    }

    /// Returns the answer to a digest (`entries`) that a peer (`asker`) has sent. The answer
    /// contains:
    /// - the endpoints that `asker` lacks;
    /// - the hosts whose endpoints this node lacks;
    /// - the permanently removed hosts that the digest still lists.
    fn answer_to(&self, asker: HostId, entries: &[Entry]) -> Delta {
        let theirs: BTreeMap<_, _> = entries.iter().map(|entry| (entry.host, entry)).collect();
        let is_lacked = |mine: &Endpoint| {
            theirs.get(&mine.host).is_none_or(|entry| mine.entry().is_newer_than(entry))
        };
        let is_wanted = |entry: &&Entry| {
            !self.removed.contains(&entry.host)
                && self.entry_of(entry.host).is_none_or(|mine| entry.is_newer_than(&mine))
        };
        let endpoints = self.endpoints.values().filter(|mine| is_lacked(mine)).cloned().collect();
        let wants = entries
            .iter()
            .filter(is_wanted)
            .map(|entry| entry.host)
            .filter(|host| *host != asker)
            .collect();
        let removed = entries
            .iter()
            .map(|entry| entry.host)
            .filter(|host| self.removed.contains(host))
            .collect();
        Delta { endpoints, wants, removed }
    }

    /// If we do not see this host alive, announces us to its failure detector. The host has just
    /// contacted us.
    fn announce_if_unknown(&mut self, now: Duration, host: HostId, address: SocketAddr) {
        if !self.detector.is_active(host) {
            self.detector.announce(now, self.identity_of(host, address));
        }
    }

    fn merge_endpoint(&mut self, now: Duration, endpoint: Endpoint) {
        let host = endpoint.host;
        if host == self.me.host {
            if endpoint != self.me {
                self.supersede(now, endpoint.entry());
            }
        } else if !self.removed.contains(&host) && self.is_newer(&endpoint) {
            self.detect(now, &endpoint);
            self.forgotten.remove(&host);
            let status = endpoint.status;
            let former = self.endpoints.insert(host, endpoint);
            self.is_live_outdated |= former.is_none_or(|former| former.status != status);
            self.changed.insert(host);
        }
    }

    fn is_newer(&mut self, endpoint: &Endpoint) -> bool {
        match self.entry_of(endpoint.host) {
            Some(known) => endpoint.entry().is_newer_than(&known),
            None if self.endpoints.len() >= HOSTS_MAX => {
                self.ignored.excess += 1;
                false
            }
            None => true,
        }
    }

    /// Checks a received endpoint for signs that its host has shut down or started a new process.
    /// Reports either event to the failure detector.
    fn detect(&mut self, now: Duration, endpoint: &Endpoint) {
        let Endpoint { host, generation, address, status, .. } = *endpoint;
        if status == RingStatus::Shutdown {
            self.detector.end(now, host, generation);
        } else if self
            .detector
            .active()
            .any(|identity| identity.host == host && identity.generation < generation)
        {
            self.detector.announce(now, super::Identity { host, generation, renewals: 0, address });
        }
    }

    /// Makes the current endpoint of this host newer than `remembered`, an endpoint that a peer has
    /// kept from an earlier process of this host. To do so, raises the current endpoint's version,
    /// and also its generation if the remembered generation is higher. One process raises its
    /// generation at most [`GENERATION_RAISES_MAX`] times.
    fn supersede(&mut self, now: Duration, remembered: Entry) {
        if remembered.generation != self.me.generation {
            self.remembered = self.remembered.max(remembered.generation);
        }
        if self.me.entry().is_newer_than(&remembered) {
            return;
        }
        let mut me = self.me.clone();
        me.version = me.version.max(remembered.version).saturating_add(1);
        if remembered.generation > me.generation {
            if self.generation_raises == GENERATION_RAISES_MAX {
                return;
            }
            self.generation_raises += 1;
            me.generation.0 = remembered.generation.0.saturating_add(1);
        }
        let is_later = me.generation > self.me.generation;
        self.set_own_endpoint(me);
        self.changed.insert(self.me.host);
        if is_later {
            self.detector.reincarnate(now, self.me.generation, self.me.address);
        }
        self.push_own_endpoint();
    }
}
