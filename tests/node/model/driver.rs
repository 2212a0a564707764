//! Carries out the actions of the state machines, as the core of a node does, and passes events to
//! them.

use crate::model::{
    statement,
    world::{
        Bits, Call, CallKind, Entry, Exchanged, Node, NodeIndex, Process, Rule, Sample, Samples,
        Setup, Violation, World, host, index_of, indexes, member, peer,
    },
};
use group0_core::{
    discovery::{self, ExchangeReply},
    group0::joining,
    ids::{GroupId, HostId, Incarnation},
    upgrade::{
        UpgradeState, View,
        machine::{self, Comparison},
    },
};
use std::collections::BTreeSet;

/// The state of the model while one event is processed.
pub struct Driver<'a> {
    /// The explored cluster.
    pub setup: &'a Setup,
    /// The state that changes.
    pub world: &'a mut World,
}

impl Driver<'_> {
    /// Starts the process of a node from what is durable.
    pub fn start(&mut self, at: NodeIndex) {
        let process = Process::new(at, self.world.node(at), self.setup.peers.len());
        self.world.node_mut(at).process = Some(process);
        let node = self.world.node(at);
        let waits =
            node.is_new && self.setup.enforces(Rule::FirstBootWaits) || !node.ring.is_enabled;
        if waits || !self.world.is_in_service(at) {
            return;
        }
        let is_member = self.world.applied_members(at) & 1 << at != 0;
        if is_member || node.group.is_some() && !self.setup.enforces(Rule::MembershipIsAsked) {
            self.join(at, joining::Event::InConfiguration);
        }
        self.upgrade(at, machine::Event::Begin);
    }

    /// Passes an event to the upgrade procedure of a node.
    pub fn upgrade(&mut self, at: NodeIndex, event: machine::Event) {
        let configuration = self.world.configuration(at);
        let node = self.world.node(at);
        let peers: BTreeSet<HostId> = indexes(node.ring.peers).map(host).collect();
        let configuration = node.group.map(|_| &configuration);
        let view = View {
            me: host(at),
            upgrade_state: node.upgrade_state,
            peers: &peers,
            gossip_members: &peers,
            configuration,
        };
        let (next, actions) = machine::step(&self.world.process(at).upgrade, &view, event);
        self.world.process_mut(at).upgrade = next;
        for action in actions {
            self.perform(at, &action);
        }
        self.merge_deferred_rows(at);
    }

    fn perform(&mut self, at: NodeIndex, action: &machine::Action) {
        use machine::Action;
        match *action {
            Action::Abort => self.abort(at),
            Action::Ask(peer) => self.call(at, CallKind::Ask, index_of(peer)),
            Action::Compare(peer) => self.call(at, CallKind::Compare, index_of(peer)),
            Action::Reconcile(peer) => self.call(at, CallKind::Reconcile, index_of(peer)),
            Action::Join => self.join(at, joining::Event::Begin),
            Action::Barrier => self.world.process_mut(at).barrier = Some(self.world.log.len()),
            Action::SubmitMissingRows => {
                self.submit_missing_rows(at, self.world.process(at).missing_rows);
            }
            Action::SubmitSchema => self.submit_missing_rows(at, self.world.node(at).schema),
            Action::Enter { from, to } => self.enter(at, from, to),
            Action::Backoff => {
                self.world.process_mut(at).backoff = self.setup.enforces(Rule::BackoffEnds);
            }
            Action::ResetBackoff => {}
        }
    }

    /// Aborts the calls of the procedure. Calls of `joining` continue, because they belong to
    /// another state machine.
    fn abort(&mut self, at: NodeIndex) {
        let process = self.world.process_mut(at);
        process.calls.retain(|(kind, _), _| matches!(kind, CallKind::Exchange | CallKind::Modify));
        (process.barrier, process.submitted) = (None, None);
        // The back-off timer belongs to the aborted pass.
        process.backoff = false;
    }

    fn call(&mut self, at: NodeIndex, kind: CallKind, to: NodeIndex) {
        let sampled = Samples::default().with(self.world.node(to).sample(kind));
        self.world.process_mut(at).calls.insert((kind, to), Call::Sampled(sampled));
    }

    /// Stores a new upgrade state (`to`) on a node, provided that the node still has the expected
    /// state (`from`). Records a violation if the node completes the upgrade too early, or
    /// overwrites a stored `recovery`.
    fn enter(&mut self, at: NodeIndex, from: UpgradeState, to: UpgradeState) {
        let stored = self.world.node(at).upgrade_state;
        if stored != from {
            return self.upgrade(at, machine::Event::StateConflict(stored));
        }
        if stored == UpgradeState::Recovery {
            self.world.violation = Some(Violation::RecoveryOverwritten);
        }
        if to == UpgradeState::PostRaft {
            self.check_completion(at);
        }
        let node = self.world.node_mut(at);
        (node.upgrade_state, node.reached) = (to, node.reached.max(to));
        if to == UpgradeState::PostRaft {
            let process = self.world.process_mut(at);
            (process.backoff, process.missing_rows) = (false, 0);
            process.reported.fill(UpgradeState::PreRaft);
        }
        self.upgrade(at, machine::Event::Entered(to));
    }

    /// Whether this node may complete the upgrade now. It may in either of two cases:
    ///
    /// * Another member has completed the upgrade.
    /// * Every other member has reached `synchronize`, and this node has every schema row that was
    ///   acknowledged before group 0 was in use.
    ///
    /// The second case is relaxed in three ways:
    ///
    /// * A member that entered recovery after reaching `synchronize` still counts.
    /// * New nodes that are still joining are ignored, because they serve no clients yet.
    /// * The schema rows are not checked if the setup allows recovery mode, because a node in that
    ///   mode acknowledges changes that the other nodes do not have.
    fn may_be_final(&self, at: NodeIndex) -> bool {
        let others = || {
            indexes(self.world.members(self.world.log.len()))
                .filter(|other| *other != at)
                .map(|other| self.world.node(other))
        };
        let has_all = self.setup.may_recover() != 0
            || self.world.acknowledged & !self.world.node(at).schema == 0;
        let is_synchronized = |node: &Node| match node.upgrade_state {
            UpgradeState::Recovery => node.reached >= UpgradeState::Synchronize,
            upgrade_state => upgrade_state == UpgradeState::Synchronize,
        };
        others().any(|node| node.upgrade_state == UpgradeState::PostRaft)
            || others().all(|node| node.is_new || is_synchronized(node)) && has_all
    }

    /// Records a violation if the node completes the upgrade too early. Skips this check if some
    /// node is missing from `system.peers` on all other nodes. Those nodes cannot wait for a node
    /// that they do not know.
    pub fn check_completion(&mut self, at: NodeIndex) {
        if !self.setup.has_unlisted && !self.may_be_final(at) {
            self.world.violation = Some(Violation::CompletedTooEarly);
        }
    }

    /// Merges the schema rows that other nodes pushed to this node and that its upgrade procedure
    /// set aside. Does nothing while the procedure still defers such rows. Afterwards, the rows go:
    ///
    /// * To the log of group 0, if the node has completed the upgrade.
    /// * Directly into the node's tables, if the procedure has failed and will be repeated.
    fn merge_deferred_rows(&mut self, at: NodeIndex) {
        let process = self.world.process(at);
        let rows = process.deferred_rows;
        if rows != 0 && !process.upgrade.defers_rows() {
            self.world.process_mut(at).deferred_rows = 0;
            self.take_rows(at, rows);
        }
    }

    /// Receives pushed rows.
    pub fn take_rows(&mut self, at: NodeIndex, rows: Bits) {
        if self.world.process(at).upgrade.defers_rows()
            && self.setup.enforces(Rule::PushesAreDeferred)
        {
            self.world.process_mut(at).deferred_rows |= rows & !self.world.node(at).schema;
        } else if self.world.node(at).upgrade_state == UpgradeState::PostRaft {
            self.propose_merge(rows & !self.world.node(at).schema);
        } else {
            self.world.node_mut(at).schema |= rows;
        }
    }

    /// Adds schema rows to the log, unless the log contains them already. Adding them again would
    /// have no effect on the schema, but would make the number of states infinite.
    fn propose_merge(&mut self, rows: Bits) {
        let unlogged = rows & !self.world.logged_rows();
        if unlogged != 0 {
            self.world.log.push(Entry::Merge(unlogged));
        }
    }

    fn submit_missing_rows(&mut self, at: NodeIndex, rows: Bits) {
        self.propose_merge(rows);
        self.world.process_mut(at).submitted = Some(self.world.log.len());
    }

    /// The answer to a call of the procedure arrives.
    pub fn answer(&mut self, at: NodeIndex, kind: CallKind, from: NodeIndex, sample: Sample) {
        self.world.process_mut(at).calls.remove(&(kind, from));
        let Some((upgrade_state, schema)) = sample else {
            return self.upgrade(at, machine::Event::Unresponsive(host(from), "silent".into()));
        };
        let upgrade_state = self.as_reported(upgrade_state);
        match kind {
            CallKind::Compare => self.compare(at, from, upgrade_state, schema),
            CallKind::Reconcile => self.reconcile(at, upgrade_state, schema),
            _ => self.reported(at, from, upgrade_state),
        }
    }

    /// A node receives the upgrade state of another one, by a call or by its watch.
    pub fn reported(&mut self, at: NodeIndex, from: NodeIndex, upgrade_state: UpgradeState) {
        self.upgrade(
            at,
            machine::Event::StateReported(host(from), self.as_reported(upgrade_state)),
        );
    }

    fn as_reported(&self, upgrade_state: UpgradeState) -> UpgradeState {
        match self.setup.off {
            Some(Rule::UpgradeStatesAreTrue) => upgrade_state.max(UpgradeState::Synchronize),
            Some(Rule::UpgradedMembersAreBelieved) => upgrade_state.min(UpgradeState::Synchronize),
            _ => upgrade_state,
        }
    }

    fn compare(
        &mut self,
        at: NodeIndex,
        from: NodeIndex,
        upgrade_state: UpgradeState,
        schema: Bits,
    ) {
        let ours = self.world.node(at).schema;
        let comparison = if ours == schema || !self.setup.enforces(Rule::VersionsAreCompared) {
            Comparison::Equal(upgrade_state)
        } else if schema & !ours == 0 {
            Comparison::Behind(upgrade_state)
        } else {
            self.world.node_mut(at).schema |= schema;
            Comparison::Pulled
        };
        self.upgrade(at, machine::Event::Compared(host(from), comparison));
    }

    fn reconcile(&mut self, at: NodeIndex, upgrade_state: UpgradeState, schema: Bits) {
        if upgrade_state != UpgradeState::PostRaft {
            return self.upgrade(at, machine::Event::MissingRowsFailed("not final".into()));
        }
        let missing_rows = self.world.node(at).schema & !schema;
        self.world.node_mut(at).schema |= schema;
        self.world.process_mut(at).missing_rows = missing_rows;
        let noticed = missing_rows != 0 && self.setup.enforces(Rule::MissingRowsAreSubmitted);
        self.upgrade(at, machine::Event::Reconciled(noticed));
    }

    /// Passes an event to a node's `joining` state machine. If the setup starts before the Raft
    /// feature is enabled, first passes the current hosts in `system.peers` to the node's
    /// discovery. In such setups that table can change.
    pub fn join(&mut self, at: NodeIndex, event: joining::Event) {
        if self.setup.starts_before_feature {
            let ring = indexes(self.world.node(at).ring.peers).map(peer).collect();
            self.step_joining(at, joining::Event::Discovery(discovery::Event::QueryReceived(ring)));
        }
        self.step_joining(at, event);
    }

    fn step_joining(&mut self, at: NodeIndex, event: joining::Event) {
        let (next, actions) = joining::step(&self.world.process(at).joining, event);
        self.world.process_mut(at).joining = next;
        for action in actions {
            self.perform_join(at, action);
        }
    }

    fn perform_join(&mut self, at: NodeIndex, action: joining::Action) {
        use joining::Action;
        match action {
            Action::Persist(known) => self.world.node_mut(at).known = set_of(&known),
            Action::Exchange(_, to) => {
                let to = index_of(to.expect("every host of the model has a name"));
                self.world
                    .process_mut(at)
                    .calls
                    .insert((CallKind::Exchange, to), Call::Exchange(None));
            }
            Action::Found => self.found(at),
            Action::Adopt { group, .. } => self.adopt(at, group),
            Action::Modify { member, .. } => {
                let process = self.world.process_mut(at);
                process.calls.retain(|(kind, _), _| *kind != CallKind::Exchange);
                process
                    .calls
                    .insert((CallKind::Modify, index_of(member.host)), Call::Modify(false));
            }
            Action::Backoff(_) => self.world.process_mut(at).join_backoff = true,
            Action::Joined => self.joined(at),
            Action::Fail(cause) => self.upgrade(at, machine::Event::Fatal(cause)),
        }
    }

    /// Founds a group: id, role and bootstrap snapshot are stored in one transaction.
    fn found(&mut self, at: NodeIndex) {
        let group = GroupId::of(u128::from(at) + 10);
        self.adopt(at, group);
        if self.world.violation.is_some() {
            return;
        }
        self.world.group = Some(group);
        if self.setup.enforces(Rule::FoundingIsAtomic) {
            self.bootstrap(at);
        } else {
            self.world.process_mut(at).is_founding = true;
        }
    }

    /// Stores the bootstrap snapshot of the founder, which makes the founder the first member of
    /// the group.
    pub fn bootstrap(&mut self, at: NodeIndex) {
        self.world.process_mut(at).is_founding = false;
        self.world.log = vec![Entry::Add(at)];
        if let Some(group) = self.world.group {
            self.join(at, joining::Event::Founded(group));
        }
    }

    fn adopt(&mut self, at: NodeIndex, group: GroupId) {
        self.world.node_mut(at).group = Some(group);
        if self.world.group.is_some_and(|other| other != group) {
            self.world.violation = Some(Violation::SecondGroup);
        }
    }

    /// The node has joined the group, and starts to watch the other members.
    fn joined(&mut self, at: NodeIndex) {
        let process = self.world.process_mut(at);
        process.calls.clear();
        process.join_backoff = false;
        process.reported.fill(UpgradeState::PreRaft);
        self.upgrade(at, machine::Event::Joined);
    }

    /// Handles a peer exchange: during discovery, one node (`at`) asks another (`by`) for its list
    /// of peers or its group. The called node answers at once, unless it may still become the
    /// founder of group 0.
    pub fn serve_exchange(&mut self, at: NodeIndex, by: NodeIndex) {
        if self.world.node(by).is_new && self.setup.enforces(Rule::FirstBootWaits)
            || !self.world.is_in_service(by)
        {
            return self.answer_exchange(at, by, Exchanged::Nothing);
        }
        let list = self.world.process(at).joining.discovery().known();
        self.join(by, joining::Event::Discovery(discovery::Event::QueryReceived(list)));
        let Some(reply) = self.exchange_reply(by) else { return };
        self.world
            .process_mut(at)
            .calls
            .insert((CallKind::Exchange, by), Call::Exchange(Some(reply)));
        if !self.setup.stale_answers {
            self.answer_exchange(at, by, reply);
        }
    }

    /// Returns the given node's answer to a peer exchange. Nodes use this request to decide which
    /// of them founds group 0. Returns `None` while the node may still become the founder; it then
    /// answers later.
    fn exchange_reply(&self, by: NodeIndex) -> Option<Exchanged> {
        let discovery = self.world.process(by).joining.discovery();
        let list = Exchanged::Peers(set_of(&discovery.known()));
        match self.world.node(by).group {
            Some(group) if self.world.applied_members(by) & 1 << by != 0 => {
                Some(Exchanged::Group(group))
            }
            Some(_) => Some(if self.setup.enforces(Rule::FounderDelaysAnswers) {
                Exchanged::Nothing
            } else {
                list
            }),
            None => (!discovery.may_found_group()).then_some(list),
        }
    }

    /// The answer to an exchange arrives.
    pub fn answer_exchange(&mut self, at: NodeIndex, from: NodeIndex, reply: Exchanged) {
        self.world.process_mut(at).calls.remove(&(CallKind::Exchange, from));
        let is_final = self.world.node(from).upgrade_state == UpgradeState::PostRaft;
        let reply = match reply {
            Exchanged::Nothing => ExchangeReply::Nothing,
            Exchanged::Group(group) => ExchangeReply::Group {
                group,
                incarnation: Incarnation(1),
                member: member(from),
                is_final,
            },
            Exchanged::Peers(known) => ExchangeReply::Peers(indexes(known).map(peer).collect()),
        };
        let event = discovery::Event::ReplyReceived {
            address: peer(from).address,
            from: host(from),
            reply,
        };
        self.join(at, joining::Event::Discovery(event));
    }

    /// The member `by` lets the leader add `at` to the group.
    pub fn serve_modify(&mut self, at: NodeIndex, by: NodeIndex) {
        if self.world.members(self.world.log.len()) & 1 << at == 0 {
            self.world.log.push(Entry::Add(at));
        }
        self.world.process_mut(at).calls.insert((CallKind::Modify, by), Call::Modify(true));
        if !self.setup.stale_answers {
            self.answer_modify(at, by, Ok(()));
        }
    }

    /// The answer to a membership change arrives.
    pub fn answer_modify(
        &mut self,
        at: NodeIndex,
        from: NodeIndex,
        outcome: Result<(), joining::ModifyFailure>,
    ) {
        self.world.process_mut(at).calls.remove(&(CallKind::Modify, from));
        self.join(at, joining::Event::Modified(outcome));
    }

    /// Applies the next entry of the log.
    pub fn apply(&mut self, at: NodeIndex) {
        let index = self.world.node(at).applied;
        let rows = self.world.rows(index);
        let node = self.world.node_mut(at);
        node.applied += 1;
        node.schema |= rows;
        match self.world.log[index] {
            Entry::Add(member) if member == at => self.join(at, joining::Event::InConfiguration),
            Entry::Ddl { .. } => statement::applied(self, at, index),
            _ => {}
        }
        self.upgrade(at, machine::Event::Changed);
    }
}

fn set_of(peers: &[group0_core::discovery::DiscoveryPeer]) -> Bits {
    peers.iter().filter_map(|peer| peer.host).fold(0, |set, host| set | 1 << index_of(host))
}
