//! Polls each node in a task of its own, so that a dead node delays no reading.

pub(crate) mod gossip;

use crate::{
    client::{
        follow::Follow,
        route::Route,
        scylla::{
            ask::Access,
            poll::{self, Refuses, Shared, focus::Focus, pace},
            read::copying::{Copying, METRICS_PORT},
            stillness::Stillness,
        },
        ssh::Ssh,
    },
    observation::{HostId, NodeName, Part},
    scylla::{
        ScyllaNode,
        facts::{
            addresses::addresses,
            identity::{belongs, main_cluster},
        },
        instance::Inspection,
        inventory::{Server, Servers},
        procedure::commands::Commands,
    },
    servers::{
        host::{Connections, SESSIONS_MAX},
        journal::{RunJournal, storage::LiveStorage},
    },
    stored::journal::Failure,
};
use futures::{StreamExt as _, future::join_all, stream};
use gossip::{GossipViews, Survivor};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::{timeout, timeout_at};
use uuid::Uuid;

/// The longest pause between two readings.
const READ_EVERY: Duration = Duration::from_secs(1);

/// A member, as an earlier reading has seen it.
pub(crate) struct Member {
    pub name: String,
    pub route: Route,
    pub host: Uuid,
    pub stillness: Option<Stillness>,
    /// Whether it is declared lost, and that reading has tried it in vain.
    pub is_lost_and_silent: bool,
}

struct PolledNode {
    route: Route,
    /// The host that was last known to have its address.
    host: Uuid,
    /// Whether the first plan waits for its first poll. Otherwise only [`PolledReader::confirm_loss`] does.
    is_awaited: bool,
    refuses: Refuses,
    follow: Follow<ScyllaNode>,
}

impl PolledNode {
    fn answer(&self) -> Option<ScyllaNode> {
        match self.follow.last() {
            Part::Known { value, .. } => Some(value),
            Part::Unknown(_) => None,
        }
    }

    fn has_rest(&self) -> bool {
        self.answer().is_some_and(|answer| answer.api.mode.is_some())
    }
}

pub(crate) struct PolledReader {
    /// Whether the user vouches that the lost hosts are down.
    pub is_assumed_down: bool,
    /// The lost hosts that the user wants replaced.
    pub to_replace: BTreeSet<Uuid>,
    pub metrics_port: u16,
    pub commands: Commands,

    /// The settings for members that join later.
    ssh: Option<Ssh>,
    shared: Shared,
    poll_every: Duration,
    polled_since: Instant,
    nodes: BTreeMap<NodeName, PolledNode>,

    gossip: GossipViews,
    copying: Copying,
    /// The servers whose `scylla.yaml` was reported as unreadable.
    unreadable: BTreeSet<NodeName>,
}

impl PolledReader {
    /// Begins to poll these members.
    pub fn new(
        access: Arc<Access>,
        ssh: Option<Ssh>,
        commands: Commands,
        members: Vec<Member>,
        journal: &RunJournal<LiveStorage>,
    ) -> Self {
        let shared = Shared {
            access,
            focus: Focus::default(),
            changed: Arc::default(),
            quiet: Arc::default(),
        };
        shared.focus.update(&journal.work(), std::iter::empty());

        let mut reader = Self {
            is_assumed_down: false,
            to_replace: BTreeSet::new(),
            metrics_port: METRICS_PORT,
            commands,
            ssh,
            shared,
            poll_every: pace::quick(members.len()),
            polled_since: Instant::now(),
            nodes: BTreeMap::new(),
            gossip: GossipViews::default(),
            copying: Copying::default(),
            unreadable: BTreeSet::new(),
        };
        for member in members {
            reader.poll(member);
        }

        reader
    }

    fn poll(&mut self, member: Member) {
        let Member { name, route, host, stillness, is_lost_and_silent } = member;
        let (refuses, follow) =
            poll::machine(&self.shared, route.clone(), self.poll_every, stillness);

        let node = PolledNode { route, host, is_awaited: !is_lost_and_silent, refuses, follow };
        self.nodes.insert(NodeName::of_server(&name), node);
    }

    pub(super) fn route(&self, node: &NodeName) -> Option<&Route> {
        Some(&self.nodes.get(node)?.route)
    }

    pub(super) fn routes(&self) -> impl Iterator<Item = &Route> {
        self.nodes.values().map(|node| &node.route)
    }

    fn hosts(&self) -> BTreeSet<Uuid> {
        self.nodes.values().map(|node| node.host).collect()
    }

    pub fn answer(&self, node: &NodeName) -> Option<ScyllaNode> {
        self.nodes.get(node)?.answer()
    }

    pub fn answers(&self) -> impl Iterator<Item = ScyllaNode> {
        self.nodes.values().filter_map(PolledNode::answer)
    }

    /// Whether the REST API of this node has answered its last poll.
    pub fn has_rest(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(PolledNode::has_rest)
    }

    /// Returns the nodes that answer, and are not declared lost.
    pub fn survivors(&self, lost: &BTreeSet<Uuid>) -> Vec<Survivor> {
        let mut survivors = Vec::new();
        for node in self.nodes.values() {
            if let Some(answer) = node.answer()
                && !lost.contains(&answer.facts.host_id)
            {
                survivors.push(Survivor { route: node.route.clone(), facts: answer.facts });
            }
        }

        // A seed that has lost its disk bootstraps a cluster of its own.
        let cluster = main_cluster(survivors.iter().map(|node| &node.facts), &BTreeSet::new());
        survivors.retain(|node| belongs(&node.facts, &cluster));
        survivors
    }

    pub(super) async fn await_first_answers(&self) {
        let awaited = self.nodes.values().filter(|node| node.is_awaited);
        let first_answers = join_all(awaited.map(|node| node.follow.first_answer()));

        drop(timeout(self.shared.access.limit, first_answers).await);
    }

    pub async fn await_change(&self, pause: Duration) {
        drop(timeout(pause.min(READ_EVERY), self.shared.changed.notified()).await);
    }

    pub async fn inspect(
        &mut self,
        connections: &Connections,
        journal: &RunJournal<LiveStorage>,
        wanted: &BTreeSet<NodeName>,
    ) -> Vec<(NodeName, Inspection)> {
        let mut sessions = Vec::new();
        for (name, node) in self.nodes.iter().filter(|(name, _)| wanted.contains(name)) {
            let host = connections.host(&node.route);
            sessions.push(async move { (name.clone(), host.inspect(None).await) });
        }
        let mut inspected: Vec<_> = stream::iter(sessions).buffered(SESSIONS_MAX).collect().await;

        // Only the procedure with a leader changes the file. The others demand no access to it.
        if inspected.is_empty() || journal.recovery().is_some_and(|state| state.led.is_some()) {
            return inspected;
        }
        for (node, inspection) in &mut inspected {
            if let Some(Err(why)) = inspection.configuration.take_if(|file| file.is_err())
                && self.unreadable.insert(node.clone())
            {
                connections.events.say(format!(
                    "Not covered: the scylla.yaml with which {node} would start: {why}."
                ));
            }
        }

        inspected
    }

    pub(super) async fn reading(
        &mut self,
        connections: &Connections,
        journal: &RunJournal<LiveStorage>,
    ) -> Servers {
        self.update_members();
        self.await_first_answers().await;

        let lost = journal.lost_hosts();
        let survivors = self.survivors(&lost);
        self.gossip.refresh(connections, &survivors, &lost).await;

        let routes = self.nodes.iter().map(|(name, node)| (name, &node.route));
        let metrics = (&*connections.access, self.metrics_port);
        let copied = Box::pin(self.copying.observe(journal.state(), metrics, routes)).await;

        let mut servers =
            Servers { copied, commands: self.commands.0.clone(), ..Servers::default() };
        for (name, node) in &self.nodes {
            let mut answer = node.follow.last();
            if let Part::Known { value, .. } = &mut answer {
                self.gossip.complete(&mut value.facts);
            }

            let server = Server {
                refuses: node.refuses.get(),
                is_assumed_down: self.is_assumed_down && lost.contains(&node.host),
                wants_replacement: self.to_replace.contains(&node.host),
                ..Server::new(Some(HostId(node.host)), answer)
            };
            servers.all.insert(name.clone(), server);
        }

        let answers = servers.all.values().filter_map(|server| server.answer.known());
        self.shared.focus.update(&journal.work(), answers);
        servers
    }

    /// Polls the members that have joined, and forgets the unresponsive ones that have left.
    fn update_members(&mut self) {
        let mut members = BTreeMap::new();
        for node in self.nodes.values_mut() {
            if let Some(answer) = node.answer() {
                node.host = answer.facts.host_id;
                members.extend(addresses(&answer.facts));
            }
        }

        if !members.is_empty() {
            self.nodes
                .retain(|_, node| members.contains_key(&node.host) || node.answer().is_some());
        }

        let polled = self.hosts();
        for (host, addresses) in members {
            let Some(name) = addresses.first().map(ToString::to_string) else { continue };

            if !polled.contains(&host) && !self.nodes.contains_key(&NodeName::of_server(&name)) {
                let route = Route::to_machine(&name, self.usual_port(), self.ssh.as_ref());
                self.poll(Member { name, route, host, stillness: None, is_lost_and_silent: false });
            }
        }
    }

    /// Returns the CQL port that all nodes share, or else that of the options.
    fn usual_port(&self) -> u16 {
        let ports: BTreeSet<_> = self.routes().map(Route::cql_port).collect();

        match ports.first() {
            Some(Some(port)) if ports.len() == 1 => *port,
            _ => self.shared.access.cql_port,
        }
    }

    /// Fails if a lost host answers, or unless the survivors see the lost hosts down right now.
    pub async fn confirm_loss(
        &mut self,
        connections: &Connections,
        lost: &BTreeSet<Uuid>,
    ) -> Result<(), Failure> {
        let deadline = self.polled_since + self.shared.access.limit;
        for node in self.nodes.values().filter(|node| !node.is_awaited) {
            drop(timeout_at(deadline.into(), node.follow.first_answer()).await);

            if node.answer().is_some_and(|answer| lost.contains(&answer.facts.host_id)) {
                return Err(Failure::Refused(format!("the lost node {} answers", node.route)));
            }
        }

        let survivors = self.survivors(lost);
        let views = self.gossip.read(connections, &survivors).await;
        gossip::check_down(&views, &survivors, lost, self.is_assumed_down)
    }

    /// Returns the routes on which no REST API answers, although a node should run there.
    pub fn failing_routes(&self, lost: &BTreeSet<Uuid>) -> Vec<&Route> {
        let survivors = self.survivors(lost);
        let members: BTreeSet<_> =
            survivors.iter().flat_map(|survivor| survivor.facts.member_ids()).collect();

        // A replacement may have the address of a lost host.
        let has_new_member = !members.is_subset(&self.hosts());
        let is_off = |host| lost.contains(&host) && (!has_new_member || members.contains(&host));

        let failing = self.nodes.values().filter(|node| !is_off(node.host) && !node.has_rest());
        failing.map(|node| &node.route).collect()
    }

    /// Whether the survivors list this lost host, and no member that is still joining.
    pub fn awaits_replacement(&self, host: Uuid, lost: &BTreeSet<Uuid>) -> bool {
        let survivors = self.survivors(lost);
        let is_known = |member| {
            lost.contains(&member) || survivors.iter().any(|node| node.facts.host_id == member)
        };

        !survivors.is_empty()
            && survivors
                .iter()
                .all(|node| node.facts.has_member(host) && node.facts.member_ids().all(is_known))
    }
}
