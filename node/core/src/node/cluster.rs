//! Keeps what this node knows about the cluster: the gossip state of each host, and `system.peers`.
//! Also enables the Raft feature when every member advertises it. Enabling the feature starts the
//! upgrade.

use super::{Node, Purpose, Timer, local::key, peers::Peers};
use crate::{
    gossip::{Endpoint, Gossip, GossipEffects, GossipEvent, GossipInput, RingStatus},
    ids::{Generation, HostId},
    io::{Apply, Destination, Message, PeerRequest, Point, Send},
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
    pub const fn hosts(&self) -> &BTreeSet<HostId> {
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
    /// cluster have new addresses, they can find each other only by these names. If no other host
    /// of the ring is up, also checks whether this host was removed.
    pub(super) fn resolve_seeds_again(&mut self) {
        let is_up = |host: &HostId| self.cluster.is_up(*host);
        if !self.cluster.hosts().is_empty()
            && !self.cluster.hosts().iter().any(is_up)
            && self.boot.is_completed()
        {
            self.check_whether_removed();
        }
        if self.cluster.peers.rows().keys().any(|host| !self.cluster.is_up(*host)) {
            self.effects.send.push(Send::Resolve);
            self.timers.set(Timer::ResolveSeeds, self.now.elapsed + RESOLVE_EVERY);
        }
    }

    /// Finds out whether this host was removed, by calling each host of the ring. The call asks for
    /// the upgrade state, but only a refusal matters: hosts refuse the calls of a removed host and
    /// name the removal as the reason. Gossip cannot reveal the removal, because hosts ignore the
    /// gossip of a removed host.
    fn check_whether_removed(&mut self) {
        self.forget_calls(|purpose| matches!(purpose, Purpose::CheckRemoved));
        for host in self.cluster.hosts().clone() {
            self.call(host, PeerRequest::GetGroup0UpgradeState, Purpose::CheckRemoved);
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
        let former = self.cluster.peers.rows().get(&endpoint.host).map(|row| row.status);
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

    /// Enables the Raft feature once every known member advertises it, and starts the upgrade
    /// procedure.
    pub(super) fn try_enable_feature(&mut self) {
        let flag = self.flag();
        if flag.enabled
            || !self.boot.is_completed()
            || self.upgrade_state() == UpgradeState::Recovery
        {
            return;
        }
        let hosts: BTreeSet<HostId> =
            self.cluster.hosts().union(&self.cluster.members()).copied().collect();
        let endpoints = self.cluster.endpoints();
        if !feature::can_enable(
            flag,
            hosts
                .iter()
                .map(|host| endpoints.get(host).or_else(|| self.cluster.peers.rows().get(host))),
        ) {
            return;
        }
        tracing::info!(target: "raft_group0_upgrade", "feature {} is enabled", feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT);
        self.enable_feature();
        self.figures.upgrade_starts(self.now.wall);
        self.procedure_begin();
    }

    pub(super) fn enable_feature(&mut self) {
        let mut features = self.local.enabled_features();
        features.insert(feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT.into());
        let text: Vec<_> = features.into_iter().collect();
        self.local.set(&mut self.effects.persist, key::ENABLED_FEATURES, text.join(","));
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
            && (published.incarnation, published.is_final, !published.features.is_empty())
                == (incarnation, is_final, advertises)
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
        self.flag()
            .advertises()
            .then(|| feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT.into())
            .into_iter()
            .collect()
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
