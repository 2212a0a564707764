//! Answers the requests of peers, and handles their messages.

use super::{Node, admin::state_reply, barrier::Waiter};
use crate::{
    discovery::{DiscoveryPeer, ExchangeReply},
    gossip::{Endpoint, GossipInput, RingStatus},
    group0::joining,
    ids::{GroupId, HostId, Incarnation},
    io::{
        AdminReply, Header, JoinReply, Message, Migration, PeerReply, PeerRequest, Refusal,
        Replacement, Reply, RequestId,
    },
    schema::Digests,
    upgrade::{
        UpgradeState,
        feature::{self, JoinDecision},
    },
};
use std::collections::{BTreeMap, BTreeSet};

/// Requests of peers that get their answer later, or more than one answer.
#[derive(Debug, Default)]
pub struct Requests {
    watching: BTreeSet<RequestId>,
    delayed: BTreeMap<RequestId, HostId>,
}

impl Node {
    /// Checks the header of a message. Refuses the message if it comes from another cluster or is
    /// for another host. Also refuses it if its sender was removed or has forgotten its group,
    /// or if a recovery plan makes this node ignore the sender.
    fn check_header(&self, header: &Header) -> Result<(), Refusal> {
        let ours = &self.settings.cluster_name;
        if header.cluster != *ours {
            return Err(Refusal::ForeignCluster {
                ours: ours.clone(),
                theirs: header.cluster.clone(),
            });
        }
        if let Some(meant) = header.to.filter(|host| *host != self.host) {
            return Err(Refusal::WrongDestination { ours: self.host, meant });
        }
        if self.local.removed().contains(&header.from) {
            return Err(Refusal::RemovedHost(header.from));
        }
        if let Some(plan) = self.recovery.plans.fences(header.from) {
            return Err(Refusal::NotNow(format!(
                "recovery plan {plan} removes host {}, so this node ignores that host",
                header.from
            )));
        }
        self.check_membership(header)
    }

    /// Refuses what [`Self::check_sender`] refuses, and every request during a shutdown.
    fn check_request(&mut self, header: &Header) -> Result<(), Refusal> {
        self.check_sender(header)?;
        if self.shutdown.has_begun() {
            Err(Refusal::NotNow("the node is shutting down".into()))
        } else {
            Ok(())
        }
    }

    /// Returns a refusal if this node must not accept messages from the sender. If the sender
    /// belongs to this cluster, also records when its message arrived, even if the message is
    /// refused.
    fn check_sender(&mut self, header: &Header) -> Result<(), Refusal> {
        if header.cluster == self.settings.cluster_name {
            self.recovery.last_contact.record(header.from, self.now.elapsed);
        }
        self.check_header(header)?;
        self.recovery.last_contact.record_incarnation(header.incarnation);
        Ok(())
    }

    /// Checks a request to change schema rows or to remove a host. Refuses it if the sender is
    /// still in a group 0 that a recovery has replaced. Accepts the request if the sender was never
    /// in a group 0, because it may be joining its first group.
    fn check_change(&self, header: &Header) -> Result<(), Refusal> {
        let (ours, theirs) = (self.local.incarnation(), header.incarnation);
        let is_former =
            self.group0.raft.is_some() && theirs < ours && theirs != Incarnation::default();
        let why = || {
            format!(
                "host {} belongs to an earlier group 0, which a recovery has replaced. That host's \
                 group has incarnation {theirs}, and the current group has incarnation {ours}",
                header.from
            )
        };
        if is_former { Err(Refusal::NotNow(why())) } else { Ok(()) }
    }

    pub(super) fn message(&mut self, header: &Header, message: Message) {
        let counts = if matches!(message, Message::Raft(..)) {
            self.takes_part()
        } else {
            !self.shutdown.has_begun()
        };
        if self.check_sender(header).is_err() || !counts {
            return;
        }
        match message {
            Message::Gossip(bytes) => {
                self.check_gossip_sender(header);
                let input = GossipInput::Datagram {
                    from: header.from,
                    from_address: header.from_address,
                    bytes,
                };
                self.gossip_step(input);
            }
            Message::Raft(group, message) => {
                self.figures.caused_by(header.path);
                self.check_raft_sender(header, group);
                self.raft_message(group, header.from, message);
            }
        }
    }

    pub(super) fn request(&mut self, id: RequestId, header: &Header, request: PeerRequest) {
        self.figures.caused_by(header.path);
        let changes =
            matches!(request, PeerRequest::DefinitionsUpdate(_) | PeerRequest::RemoveHost { .. });
        let admitted = self
            .check_request(header)
            .and_then(|()| if changes { self.check_change(header) } else { Ok(()) });
        if let Err(refusal) = admitted {
            return self.effects.reply.push(Reply::Peer { id, outcome: Err(refusal) });
        }
        match request {
            PeerRequest::GetGroup0UpgradeState => {
                self.reply(id, PeerReply::State(state_reply(self)));
            }
            PeerRequest::WatchGroup0UpgradeState => {
                self.requests.watching.insert(id);
                self.reply(id, PeerReply::State(state_reply(self)));
            }
            PeerRequest::Group0PeerExchange { peers, bootstrapped } => {
                self.exchange(id, header.from, peers, bootstrapped);
            }
            PeerRequest::Group0ModifyConfig { group, add, remove } => {
                self.modify_config(id, group, add, remove);
            }
            PeerRequest::SchemaCheck => {
                let reply =
                    PeerReply::Schema { version: self.schema_version(), state: state_reply(self) };
                self.reply(id, reply);
            }
            PeerRequest::MigrationRequest { snapshot_of, known } => {
                self.migrate(id, snapshot_of, known.as_ref());
            }
            PeerRequest::DefinitionsUpdate(rows) => {
                if let Err(why) = self.check_rows(&rows) {
                    let outcome = Err(Refusal::Never(why));
                    return self.effects.reply.push(Reply::Peer { id, outcome });
                }
                self.receive_rows(&rows);
                self.reply(id, PeerReply::Merged { version: self.schema_version() });
            }
            PeerRequest::JoinRing { endpoint, replaces } => {
                self.join_ring(id, header.from, endpoint, replaces.as_ref());
            }
            PeerRequest::RemoveHost { host, agreed } => {
                match self.remove_host_as_requested(host, agreed, header.from) {
                    Ok(()) => self.reply(id, PeerReply::Removed),
                    Err(why) => self
                        .effects
                        .reply
                        .push(Reply::Peer { id, outcome: Err(Refusal::Never(why)) }),
                }
            }
        }
    }

    fn reply(&mut self, id: RequestId, reply: PeerReply) {
        self.effects.reply.push(Reply::Peer { id, outcome: Ok((reply, self.figures.step())) });
    }

    pub(super) fn gone(&mut self, id: RequestId) {
        self.requests.watching.remove(&id);
        self.requests.delayed.remove(&id);
        self.watchers.remove(id);
        self.forget_barrier(Waiter::Request(id));
    }

    /// Sends our upgrade state to every peer that watches it.
    pub(super) fn notify_watching_peers(&mut self) {
        for id in self.requests.watching.clone() {
            self.reply(id, PeerReply::State(state_reply(self)));
        }
    }

    // Discovery.

    /// Answers a discovery request, which asks whether this node is in a group 0. Delays the answer
    /// in two cases:
    /// - This node may still found the group.
    /// - This node is joining a group, but has not yet applied a Raft configuration that lists it.
    ///
    /// If the request times out during the delay, its sender treats this node as unresponsive.
    fn exchange(
        &mut self,
        id: RequestId,
        from: HostId,
        peers: Vec<DiscoveryPeer>,
        bootstrapped: bool,
    ) {
        if self.upgrade_state() == UpgradeState::Recovery {
            return self.reply(id, self.exchange_answer(ExchangeReply::Nothing));
        }
        if !bootstrapped || !self.boot.is_completed() {
            return self.reply(id, self.exchange_answer(ExchangeReply::Upgrading));
        }
        self.joining_event(joining::Event::Discovery(crate::discovery::Event::QueryReceived(
            peers,
        )));
        match self.exchange_reply() {
            Some(reply) => self.reply(id, self.exchange_answer(reply)),
            None => {
                self.requests.delayed.insert(id, from);
            }
        }
    }

    fn exchange_answer(&self, reply: ExchangeReply) -> PeerReply {
        PeerReply::Exchange { reply, incarnation: self.local.incarnation() }
    }

    fn exchange_reply(&self) -> Option<ExchangeReply> {
        match (self.group0.with_member(self.host), self.group0.joining.group()) {
            (Some(group), _) => Some(ExchangeReply::Group {
                group,
                incarnation: self.local.incarnation(),
                member: self.member(),
                is_final: self.upgrade_state() == UpgradeState::PostRaft,
            }),
            (None, Some(_)) => None,
            (None, None) if self.group0.joining.discovery().may_found_group() => None,
            (None, None) => Some(ExchangeReply::Peers(self.group0.joining.discovery().known())),
        }
    }

    pub(super) fn answer_delayed_exchanges(&mut self) {
        let Some(reply) = self.exchange_reply() else { return };
        for id in std::mem::take(&mut self.requests.delayed).into_keys() {
            self.reply(id, self.exchange_answer(reply.clone()));
        }
    }

    // Schema and ring.

    fn migrate(&mut self, id: RequestId, snapshot_of: Option<GroupId>, known: Option<&Digests>) {
        let snapshot = snapshot_of.and_then(|group| self.make_snapshot(group));
        if let (Some(theirs), None) = (snapshot_of, &snapshot) {
            let refusal = Refusal::OtherGroup { ours: self.group0.joining.group(), theirs };
            return self.effects.reply.push(Reply::Peer { id, outcome: Err(refusal) });
        }
        let migration = Migration {
            rows: self.schema.rows_differing_from(known.unwrap_or(&Digests::default())),
            digests: known.map(|_| self.schema.digests().clone()),
            state: state_reply(self),
            version: self.schema_version(),
            purge_horizon: self.local.purge_horizon(),
            history: if snapshot.is_some() { self.history.unpack().collect() } else { vec![] },
            snapshot,
        };
        self.reply(id, PeerReply::Migration(Box::new(migration)));
    }

    /// Approves or refuses a new host's request to join the ring.
    ///
    /// If the Raft feature is not enabled yet, an approval also records the new host in
    /// `system.peers`. This makes the upgrade wait for the new host, as it does for every member.
    ///
    /// If the new host replaces a dead host, this node first removes the dead host. It refuses the
    /// request until that removal is complete.
    fn join_ring(
        &mut self,
        id: RequestId,
        from: HostId,
        endpoint: Endpoint,
        replaces: Option<&Replacement>,
    ) {
        if endpoint.host != from {
            let why = format!(
                "host {from} asks to join on behalf of {}: each host must ask for itself",
                endpoint.host
            );
            return self.reply(id, PeerReply::JoinRing(JoinReply::Refused(why)));
        }
        // A request to a seed address can arrive late, when its sender has that address itself.
        if from == self.host && self.boot.is_completed() {
            let why = "this host is in the ring already".into();
            return self.reply(id, PeerReply::JoinRing(JoinReply::Refused(why)));
        }
        if let Some(why) = replaces
            .filter(|_| self.boot.is_completed())
            .and_then(|replaced| self.remove_replaced_host(replaced).err())
        {
            return self.reply(id, PeerReply::JoinRing(JoinReply::Refused(why)));
        }
        let reply = match self.boot.is_completed() {
            false if self.local.knows_of_ring() => JoinReply::Refused(
                "the contacted host cannot approve a join: it has not joined the ring yet".into(),
            ),
            false => JoinReply::NotInRing,
            true => self.join_decision(endpoint),
        };
        self.reply(id, PeerReply::JoinRing(reply));
    }

    fn join_decision(&mut self, endpoint: Endpoint) -> JoinReply {
        let (is_recorded, advertises) =
            (self.cluster.hosts().contains(&endpoint.host), feature::has(&endpoint.features));
        match feature::decide_join(
            self.flag().enabled,
            self.upgrade_state(),
            is_recorded,
            advertises,
        ) {
            JoinDecision::ByGossip => self.approve_join_by_gossip(endpoint),
            JoinDecision::LacksFeature => JoinReply::Refused(lacks_feature(endpoint.host)),
            JoinDecision::Wait => JoinReply::Upgrading,
            JoinDecision::Group => match self.group0.joining.group() {
                Some(group) => JoinReply::Final { group, incarnation: self.local.incarnation() },
                None => JoinReply::Upgrading,
            },
        }
    }

    fn approve_join_by_gossip(&mut self, endpoint: Endpoint) -> JoinReply {
        // Compare the address only with the addresses of members, not with those of other joining
        // hosts. Otherwise, two joining hosts that restarted with swapped addresses would block
        // each other forever.
        let is_member =
            |row: &&Endpoint| row.host != endpoint.host && row.status != RingStatus::Joining;
        let others = self.cluster.peers.rows().values().filter(is_member);
        if let Some(taken) = others
            .map(|row| (row.host, row.address))
            .find(|(_, address)| *address == endpoint.address)
        {
            return JoinReply::Refused(format!(
                "address {} belongs to host {}. If that host is permanently lost, start the new \
                 host with replace_node_first_boot: {}",
                taken.1, taken.0, taken.0
            ));
        }
        let joining = Endpoint { status: RingStatus::Joining, ..endpoint };
        self.cluster.peers.update(&mut self.effects.persist, &joining);
        self.upgrade.view_changed = true;
        JoinReply::Approved
    }

    /// Answers a caller of the Admin service.
    pub(super) fn reply_admin(&mut self, id: RequestId, reply: AdminReply) {
        self.effects.reply.push(Reply::Admin { id, reply });
    }
}

/// The refusal of a host that does not advertise the enabled feature.
fn lacks_feature(host: HostId) -> String {
    format!(
        "host {host} does not advertise {}, a feature that is enabled in this cluster. Set \
         consistent_cluster_management: true and consistent_cluster_management_hold: false on that \
         host, and start it again",
        feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT
    )
}
