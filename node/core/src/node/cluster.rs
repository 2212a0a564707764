//! Keeps what this node knows about the cluster: the gossip state of each host, and `system.peers`.
//! Also enables the Raft feature when every member advertises it. Enabling the feature starts the
//! upgrade.

use super::{Node, Purpose, Timer, local::key, peers::Peers};
use crate::{
    gossip::{Endpoint, Gossip, GossipEffects, GossipEvent, GossipInput, RingStatus},
    ids::{Generation, HostId},
    io::{Apply, Destination, Message, PeerRequest, Send},
    store::Point,
    upgrade::{UpgradeState, feature},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// While a peer is down, this node re-resolves the host names of the seeds at this interval. If all
/// nodes have new addresses, they can find each other only by these names.
const RESOLVE_EVERY: Duration = Duration::from_secs(2);

/// The hosts of the cluster.
pub struct Cluster {
    /// Membership, failure detection, and what each host reports of itself.
    pub gossip: Gossip,
    /// `system.peers`: the hosts of the ring, durable.
    pub peers: Peers,
    /// The hosts whose commands this node has applied in the current step. Their clients wait for
    /// this node's new schema version.
    pub creators: BTreeSet<HostId>,
    /// The generation of this host's previous process, according to its store. `None` once a peer
    /// has shown that it is outdated.
    pub stored_generation: Option<Generation>,
    /// The number of configured seeds whose host names cannot be resolved. `None` until the driver
    /// loop has tried to resolve them.
    pub unresolved_seeds: Option<usize>,
}

impl Cluster {
    /// Whether the failure detector sees that host up.
    pub fn is_up(&self, host: HostId) -> bool {
        self.gossip.is_up(host)
    }

    /// The other hosts that are up.
    pub fn live(&self) -> impl Iterator<Item = HostId> {
        self.gossip.live()
    }

    /// The other hosts that are up and in the ring.
    pub fn live_peers(&self) -> impl Iterator<Item = HostId> {
        self.live().filter(|host| self.hosts().contains(host))
    }

    /// Every host that gossip knows, this one too.
    pub const fn endpoints(&self) -> &BTreeMap<HostId, Endpoint> {
        self.gossip.endpoints()
    }

    /// The other hosts of the ring, by `system.peers`.
    pub fn hosts(&self) -> &BTreeSet<HostId> {
        self.peers.hosts()
    }

    /// The other hosts that gossip knows as members.
    pub fn members(&self) -> BTreeSet<HostId> {
        let me = self.gossip.me().host;
        let members = self.endpoints().values().filter(|endpoint| endpoint.status.is_member());
        members.map(|endpoint| endpoint.host).filter(|host| *host != me).collect()
    }

    /// The last known address of a host.
    pub fn address_of(&self, host: HostId) -> Option<SocketAddr> {
        let known = self.endpoints().get(&host).or_else(|| self.peers.rows().get(&host));
        known.map(|endpoint| endpoint.address)
    }

    /// The last known generation of a host.
    pub fn generation_of(&self, host: HostId) -> Generation {
        self.endpoints().get(&host).map_or(Generation(0), |endpoint| endpoint.generation)
    }
}

impl Node {
    /// Gives an input to gossip and carries out its effects.
    pub(super) fn gossip_step(&mut self, input: GossipInput) {
        let effects = self.cluster.gossip.step(self.now.elapsed, input);
        self.carry_out_gossip(effects);
    }

    fn carry_out_gossip(&mut self, effects: GossipEffects) {
        self.timers.set(Timer::Gossip, effects.wake_at);
        self.check_remembered_process();
        for (address, bytes) in effects.send {
            self.send_gossip(address, bytes);
        }
        for event in effects.events {
            match event {
                GossipEvent::Changed(host) => self.endpoint_changed(host),
                GossipEvent::Removed(host) => self.removal_reported(host),
                GossipEvent::Up(host) => self.host_up(host),
                GossipEvent::Down(host) => self.host_down(host),
            }
        }
    }

    fn send_gossip(&mut self, address: SocketAddr, bytes: Bytes) {
        let header = self.header(self.cluster.gossip.host_at(address));
        self.effects.send.push(Send::Message {
            to: Destination { address },
            header,
            message: Message::Gossip(bytes),
        });
    }

    /// Resolves the host names of the configured seeds again if a peer is down. If all hosts of a
    /// cluster have new addresses, they can find each other only by these names. Also checks whether
    /// the peers refuse this host.
    pub(super) fn resolve_seeds_again(&mut self) {
        if self.boot.is_completed() {
            self.check_whether_refused();
        }
        let is_down = |host| !self.cluster.is_up(host);
        if self.cluster.peers.rows().keys().copied().any(is_down) || !self.silent_seeds().is_empty()
        {
            self.effects.send.push(Send::Resolve);
            self.timers.set(Timer::ResolveSeeds, self.now.elapsed + RESOLVE_EVERY);
        }
    }

    /// The other seeds, if this host has joined and sees no host up. Its store may know neither the
    /// present hosts nor their addresses.
    fn silent_seeds(&self) -> Vec<SocketAddr> {
        let is_alone = self.boot.is_completed() && self.cluster.live().next().is_none();
        let is_other = |seed: &&SocketAddr| **seed != self.settings.broadcast_address;
        self.settings.seeds.iter().filter(is_other).filter(|_| is_alone).copied().collect()
    }

    /// Finds out whether peers seem down only because they ignore the gossip of this host. They do
    /// so if it was removed, or has forgotten its group. The call asks for the upgrade state, but
    /// only a refusal matters, which names the reason. Calls every seed and every host of the ring if
    /// none is up, and otherwise those that are down and report a newer group.
    fn check_whether_refused(&mut self) {
        self.forget_calls(|purpose| matches!(purpose, Purpose::CheckRemoved));
        let (cluster, ours) = (&self.cluster, self.local.incarnation());
        let is_alone = !cluster.hosts().iter().any(|host| cluster.is_up(*host));
        let is_newer = |host| cluster.endpoints().get(host).is_some_and(|it| it.incarnation > ours);
        let down = cluster.hosts().iter().filter(|host| !cluster.is_up(**host));
        for host in down.filter(|host| is_alone || is_newer(*host)).copied().collect::<Vec<_>>() {
            self.call(host, PeerRequest::GetGroup0UpgradeState, Purpose::CheckRemoved);
        }
        for seed in self.silent_seeds() {
            self.call_address(
                seed,
                None,
                PeerRequest::GetGroup0UpgradeState,
                Purpose::CheckRemoved,
            );
        }
    }

    /// Adopts the new addresses of the configured seeds, after the process has resolved their host
    /// names. If no name could be resolved, the last known addresses stay in use.
    pub(super) fn seeds_resolved(&mut self, seeds: Vec<SocketAddr>, unresolved: usize) {
        self.cluster.unresolved_seeds = Some(unresolved);
        if seeds.is_empty() {
            return;
        }
        self.settings.seeds.clone_from(&seeds);
        self.gossip_step(GossipInput::Seeds(seeds));
    }

    fn endpoint_changed(&mut self, host: HostId) {
        self.upgrade.view_changed = true;
        self.watchers.touch();
        let Some(endpoint) = self.cluster.endpoints().get(&host).cloned() else { return };
        if host == self.host {
            return self.generation_raised(&endpoint);
        }
        match endpoint.status {
            RingStatus::Left => self.removal_reported(host),
            status if status.is_member() => self.member_changed(&endpoint),
            _ => {}
        }
        self.try_enable_feature();
        self.schema_version_seen(&endpoint);
        self.group_seen(&endpoint);
        self.watch_members();
        self.boot_endpoint_changed(&endpoint);
        self.step_down_in_recovery();
    }

    /// Stores the gossip generation of this host if gossip has raised it. Gossip does that if
    /// another host remembers a higher generation of this host.
    fn generation_raised(&mut self, endpoint: &Endpoint) {
        if endpoint.generation > self.generation {
            self.generation = endpoint.generation;
            self.local.set(
                &mut self.effects.persist,
                key::GENERATION,
                self.generation.0.to_string(),
            );
        }
    }

    fn member_changed(&mut self, endpoint: &Endpoint) {
        let row = self.cluster.peers.rows().get(&endpoint.host);
        let former = row.map(|row| row.status);
        let earlier = row.filter(|row| row.generation < endpoint.generation);
        if let Some(reminder) = earlier.and_then(Gossip::reminder) {
            self.send_gossip(endpoint.address, reminder);
        }
        self.cluster.peers.update(&mut self.effects.persist, endpoint);
        // Announce a host to CQL clients only if it is new in the ring. A host is not new if it
        // returns after a shutdown or after a failed departure.
        if endpoint.status == RingStatus::Normal
            && former.is_none_or(|status| status == RingStatus::Joining)
        {
            self.effects
                .apply
                .push(Apply::RingChanged { joined: true, address: endpoint.rpc_address });
        }
    }

    fn host_up(&mut self, host: HostId) {
        tracing::info!(target: "gossip", %host, "is now UP");
        self.watchers.touch();
        self.exchange_schema(host);
        self.announce_liveness(host, true);
        self.step_down_in_recovery();
        if self.timers.is_set(Timer::ProcedureRetry) {
            self.timers.set(Timer::ProcedureRetry, self.now.elapsed);
        }
    }

    fn host_down(&mut self, host: HostId) {
        tracing::info!(target: "gossip", %host, "is now DOWN");
        self.watchers.touch();
        self.announce_liveness(host, false);
        self.timers.set(Timer::ResolveSeeds, self.now.elapsed + RESOLVE_EVERY);
        if let Some((_, group)) = &mut self.group0.raft {
            group.report_unreachable(host);
        }
        self.agreement_changed();
    }

    fn announce_liveness(&mut self, host: HostId, up: bool) {
        if let Some(row) = self.cluster.peers.rows().get(&host) {
            self.effects.apply.push(Apply::HostChanged { up, address: row.rpc_address });
        }
    }

    /// The endpoint of every other member, if it is known.
    fn member_endpoints(&self) -> impl Iterator<Item = Option<&Endpoint>> {
        let (endpoints, rows) = (self.cluster.endpoints(), self.cluster.peers.rows());
        let hosts = self.cluster.hosts() | &self.cluster.members();
        hosts.into_iter().map(|host| endpoints.get(&host).or_else(|| rows.get(&host)))
    }

    /// Enables [`feature::SCHEMA_COMMITLOG`] once every known member advertises it.
    pub(super) fn try_enable_commit_log(&mut self) {
        let name = feature::SCHEMA_COMMITLOG;
        let has = |it: Option<&Endpoint>| it.is_some_and(|it| it.features.contains(name));
        if !self.local.has_feature(name)
            && self.boot.is_completed()
            && self.member_endpoints().all(has)
        {
            tracing::info!(target: "gossip", "feature {name} is enabled");
            self.local.add_feature(&mut self.effects.persist, name);
        }
    }

    /// Enables each feature that every known member advertises. The Raft feature starts the upgrade
    /// procedure.
    pub(super) fn try_enable_feature(&mut self) {
        self.try_enable_commit_log();
        let flag = self.flag();
        if flag.enabled
            || !self.boot.is_completed()
            || self.upgrade_state() == UpgradeState::Recovery
            || !feature::can_enable(flag, self.member_endpoints())
        {
            return;
        }
        tracing::info!(target: "raft_group0_upgrade", "feature {} is enabled", feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT);
        self.enable_feature();
        self.figures.upgrade_starts(self.now.wall);
        self.procedure_begin();
    }

    pub(super) fn enable_feature(&mut self) {
        self.local
            .add_feature(&mut self.effects.persist, feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT);
        self.effects.persist.points.push(Point::FeatureEnabled);
        self.watchers.touch();
    }

    /// Updates the endpoint of this host, which contains its status, group and schema version.
    /// This function runs after every step of the node, so it allocates memory only if something
    /// has changed.
    pub(super) fn settle_endpoint(&mut self) {
        let published = self.cluster.gossip.me();
        let (status, group) = (self.ring_status(), self.group0.with_member(self.host));
        let schema_version = self.schema_version();
        let (incarnation, is_final) =
            (self.local.incarnation(), self.upgrade_state() == UpgradeState::PostRaft);
        let advertises = self.flag().advertises();
        let is_rest_published = (published.status, published.group) == (status, group)
            && (published.incarnation, published.is_final, feature::has(&published.features))
                == (incarnation, is_final, advertises)
            && published.features.contains(feature::SCHEMA_COMMITLOG)
            && !published.tokens.is_empty();
        let creators = std::mem::take(&mut self.cluster.creators);
        if is_rest_published && published.schema_version == schema_version {
            return;
        }
        self.watchers.touch();
        if is_rest_published && is_final {
            let gossip = &mut self.cluster.gossip;
            let effects = gossip.set_schema_version(self.now.elapsed, schema_version, &creators);
            self.carry_out_gossip(effects);
        } else {
            let (features, tokens) = (self.advertised(), self.local.tokens());
            let next = Endpoint {
                status,
                tokens,
                features,
                schema_version,
                group,
                incarnation,
                is_final,
                ..published.clone()
            };
            self.gossip_step(GossipInput::Update(next));
        }
    }

    /// The cluster features that this node advertises.
    pub(super) fn advertised(&self) -> BTreeSet<String> {
        let raft = self.flag().advertises().then_some(feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT);
        raft.into_iter().chain([feature::SCHEMA_COMMITLOG]).map(String::from).collect()
    }

    fn ring_status(&self) -> RingStatus {
        match self.boot.ring_status() {
            RingStatus::Left => RingStatus::Left,
            status if self.shutdown.has_begun() => status.at_shutdown(),
            _ if self.is_leaving() => RingStatus::Leaving,
            status => status,
        }
    }
}
