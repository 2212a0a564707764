//! One member of a Raft group, with the methods that its caller uses.

use super::{
    admit::{admitted, shows_loss},
    convert::message_in,
    limits::{
        MAX_COMMAND_BYTES, MAX_TICKS_AT_ONCE, MAX_WAITING_CHANGES, MAX_WAITING_READS,
        SNAPSHOT_TICKS, config, election_timeout,
    },
    log::Log,
    membership::{Change, ChangeId},
    names::{Names, raft_id},
    output::{Dropped, MemberProgress, Output, RaftError, RaftStatus, RaftWrite, Role},
    stored::{HardState, Stored},
    types::{Configuration, Member, RaftMessage, Snapshot},
};
use crate::{
    ids::{GroupId, HostId},
    random::Random,
};
use bytes::Bytes;
use raft::{
    Progress, RawNode, SnapshotStatus, StateRole,
    eraftpb::{self, MessageType},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// One member of one Raft group.
///
/// The methods change the state of the member. [`Group::take`] then returns all resulting writes
/// and messages. Before the caller passes a message to `step`, it must verify that the sender named
/// in the message really sent it.
pub struct Group {
    pub(super) me: HostId,
    pub(super) node: RawNode<Log>,
    pub(super) names: Names,
    pub(super) output: Output,
    pub(super) hard: HardState,
    /// The hard state on disk, once the last output is persisted.
    pub(super) stored_hard: HardState,
    /// The applied index on disk, once the last output is persisted.
    pub(super) stored_applied: u64,
    /// The index of the last log entry on disk, once the last output is persisted.
    pub(super) stored_last: u64,
    /// The term and the index of the last confirmation of log entries that this member has sent.
    pub(super) confirmed: (u64, u64),
    /// Requested changes that are not proposed yet.
    pub(super) waiting: Vec<Change>,
    /// See [`MAX_WAITING_READS`].
    pub(super) waiting_reads: Vec<eraftpb::Message>,
    /// An index at or after the last change of the configuration.
    pub(super) configured: u64,
    /// Members with a pending snapshot, and for how many ticks.
    offered: BTreeMap<u64, u32>,
    /// The last term in which this leader tried to transfer leadership.
    pub(super) transferred_in: u64,
    pub(super) reported: Role,
    random: Random,
    /// Distinguishes read requests of this process from those of earlier processes of the host.
    pub(super) session: u64,
    seen: (u64, StateRole),
    election_timeout: usize,
    tick: Duration,
    next_tick: Duration,
}

impl Group {
    /// The state of a founder. See [`Stored::founding`].
    pub fn founding(me: Member) -> Stored {
        Stored::founding(me)
    }

    /// The state of a joining member. See [`Stored::joining`].
    pub fn joining() -> Stored {
        Stored::joining()
    }

    /// Starts a member from its stored state.
    pub fn start(
        group: GroupId,
        me: HostId,
        stored: Stored,
        mut random: Random,
        now: Duration,
        tick: Duration,
    ) -> Result<Self, RaftError> {
        stored.check(group)?;
        let tick = tick.max(Duration::from_millis(1));
        let (hard, configured) = (stored.hard, stored.applied);
        let stored_last = stored.entries.last().map_or(stored.snapshot.index, |entry| entry.index);
        let mut names = Names::default();
        stored
            .configuration
            .members()
            .into_iter()
            .chain(hard.vote)
            .for_each(|host| names.insert(host));
        names.insert(me);
        let config = config(raft_id(me), stored.applied);
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = RawNode::new(&config, Log::new(stored), &logger)
            .map_err(|error| RaftError::Refused(error.to_string()))?;
        let seen = (node.raft.term, node.raft.state);
        let mut group = Self {
            me,
            node,
            names,
            output: Output::default(),
            hard,
            stored_hard: hard,
            stored_applied: configured,
            stored_last,
            confirmed: (0, 0),
            waiting: Vec::new(),
            waiting_reads: Vec::new(),
            configured,
            offered: BTreeMap::new(),
            transferred_in: 0,
            reported: Role { term: seen.0, leader: None, is_leader: false },
            session: random.next(),
            election_timeout: election_timeout(&mut random),
            random,
            seen,
            tick,
            next_tick: now + tick,
        };
        group.keep_timeout();
        Ok(group)
    }

    /// Handles a message of a peer. Drops messages for other hosts, and messages that no correct
    /// member sends.
    pub fn step(&mut self, message: RaftMessage) {
        let last_index = self.node.raft.raft_log.last_index();
        let is_foreign =
            message.to != self.me || message.from == self.me || !self.names.learn(message.from);
        self.output.lost_acknowledged |=
            !is_foreign && shows_loss(&message, self.node.raft.term, last_index);
        let Some(kind) = admitted(&message, last_index).filter(|_| !is_foreign) else { return };
        let Some(inner) = message_in(&self.names, message) else { return };
        match kind {
            MessageType::MsgReadIndex => self.step_read(inner),
            MessageType::MsgTimeoutNow
            | MessageType::MsgRequestVoteResponse
            | MessageType::MsgRequestPreVoteResponse => {
                self.settle_log();
                self.step_inner(inner);
            }
            MessageType::MsgAppend if inner.entries.is_empty() => self.step_commit(inner),
            _ => self.step_inner(inner),
        }
    }

    /// Handles an append without entries. If it advances the commit index, this member does not
    /// repeat its last confirmation, which saves one of four messages for each command. If that
    /// confirmation was lost, the leader asks again after the next heartbeat, with the same commit
    /// index.
    fn step_commit(&mut self, append: eraftpb::Message) {
        let (committed, sent) = (self.node.raft.raft_log.committed, self.node.raft.msgs.len());
        self.step_inner(append);
        let (raft, confirmed) = (&mut self.node.raft, Some(self.confirmed));
        if raft.raft_log.committed > committed && raft.msgs.len() > sent {
            raft.msgs.pop_if(|reply| confirmation(reply) == confirmed);
        }
    }

    /// Performs the ticks that are due.
    pub fn advance_time(&mut self, now: Duration) {
        let mut ticks = 0;
        while self.next_tick <= now {
            if ticks == MAX_TICKS_AT_ONCE {
                self.next_tick = now + self.tick;
                return;
            }
            ticks += 1;
            self.next_tick += self.tick;
            self.settle_log();
            self.with_node(RawNode::tick);
            self.count_offers();
        }
    }

    /// If the receiver of a snapshot does not confirm it in time, reports the snapshot to `raft-rs`
    /// as failed. Otherwise, `raft-rs` would wait forever for the confirmation of a lost snapshot.
    fn count_offers(&mut self) {
        let leads = self.is_leader();
        let offered = self
            .node
            .raft
            .prs()
            .iter()
            .filter(|(_, progress)| leads && progress.pending_snapshot > 0);
        let ticks = |id: &u64| self.offered.get(id).copied().unwrap_or(0) + 1;
        self.offered = offered.map(|(id, _)| (*id, ticks(id))).collect();
        let lost = self.offered.iter().filter(|(_, ticks)| **ticks >= SNAPSHOT_TICKS);
        for id in lost.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.offered.remove(&id);
            self.with_node(|node| node.report_snapshot(id, SnapshotStatus::Failure));
        }
    }

    /// The time of the next tick.
    pub fn next_tick(&self) -> Duration {
        self.next_tick
    }

    /// Proposes a command to the leader. The command may get lost on the way. An empty command has
    /// no effect: [`Output::committed`] never contains it.
    pub fn propose(&mut self, data: Bytes) -> Result<(), Dropped> {
        self.has_leader()?;
        if self.node.raft.lead_transferee.is_some() {
            return Err(Dropped::Transferring);
        }
        if data.len() > MAX_COMMAND_BYTES {
            return Err(Dropped::TooLarge);
        }
        self.with_node(|node| node.raft.step(own_message(MessageType::MsgPropose, data)))
            .map_err(|_| Dropped::Busy)
    }

    /// Requests a read index from the leader. Once this member has applied the log up to the read
    /// index, it can read everything that was committed before this call.
    ///
    /// Each `context` must be unique within this process. The request may get lost, so if no answer
    /// arrives, the caller must repeat the request with a new `context`.
    pub fn read_index(&mut self, context: u64) -> Result<(), Dropped> {
        self.has_leader()?;
        let data = [self.node.raft.id, self.session, context].map(u64::to_be_bytes).concat();
        let mut message = own_message(MessageType::MsgReadIndex, data.into());
        message.from = self.node.raft.id;
        self.step_read(message);
        Ok(())
    }

    /// Requests a change of the group's members. Only the leader can do this.
    ///
    /// The returned id appears in [`Output::changed`] when the change has taken effect. If this
    /// member loses leadership before that, the change may be lost. The leader queues requested
    /// changes while an earlier one is pending, and afterwards proposes the whole queue as one.
    ///
    /// Exception: if the change would remove or demote this leader, and another member can lead,
    /// the change is not queued. The leader starts to transfer leadership and returns
    /// [`Dropped::Transferring`]. The caller must request the change again from the new leader.
    pub fn change(
        &mut self,
        add: &[(Member, bool)],
        remove: &[HostId],
    ) -> Result<ChangeId, Dropped> {
        self.may_change()?;
        let id = ChangeId(self.random.next());
        let change = Change { ids: vec![id], add: add.to_vec(), remove: remove.to_vec() };
        let together: Vec<Change> = self.waiting.iter().chain([&change]).cloned().collect();
        let together = Change::gathered(&together);
        if !together.is_possible(self.configuration()) {
            return Err(Dropped::Impossible);
        }
        if self.transfers_leadership(&together) {
            return Err(Dropped::Transferring);
        }
        self.waiting.push(change);
        Ok(id)
    }

    /// Starts to transfer leadership from this member to one of the voters in `hosts`. Returns
    /// false if this member does not lead, or if `hosts` contains no other voter.
    ///
    /// Recently active voters are preferred, and among them the one with the most complete log. The
    /// chosen voter takes over as soon as it has the whole log. If that takes longer than an
    /// election timeout, this member stays the leader.
    pub fn transfer_leadership(&mut self, hosts: &BTreeSet<HostId>) -> bool {
        let voters = self
            .configuration()
            .voters
            .iter()
            .filter(|host| **host != self.me && hosts.contains(host));
        let voters: BTreeSet<u64> = voters.copied().map(raft_id).collect();
        let heard = self.furthest(|id, progress| voters.contains(&id) && progress.recent_active);
        let target = heard
            .or_else(|| self.furthest(|id, _| voters.contains(&id)))
            .filter(|_| self.is_leader());
        target.is_some_and(|target| {
            self.with_node(|node| node.transfer_leader(target));
            true
        })
    }

    /// Whether this member is transferring leadership to a voter that still lacks log entries. Once
    /// that voter has the whole log, this member tells it to start an election.
    pub fn is_handing_over(&self) -> bool {
        let raft = &self.node.raft;
        let target = raft.lead_transferee.and_then(|target| raft.prs().get(target));
        target.is_some_and(|progress| progress.matched < raft.raft_log.last_index())
    }

    /// Starts an election now if this member is a voter. A single voter becomes the leader at once.
    pub fn campaign(&mut self) {
        self.settle_log();
        if self.node.raft.promotable() {
            let _ = self.with_node(RawNode::campaign);
        }
    }

    /// As the leader, records whether `to` has pulled the snapshot that a message announced.
    pub fn report_snapshot(&mut self, to: HostId, ok: bool) {
        let status = if ok { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        let id = self.names.id(to);
        self.with_node(|node| node.report_snapshot(id, status));
    }

    /// As the leader, records that the last messages to `host` were probably lost.
    pub fn report_unreachable(&mut self, host: HostId) {
        let id = self.names.id(host);
        self.with_node(|node| node.report_unreachable(id));
    }

    /// Removes log entries up to the given index, or up to the applied index if that is lower.
    /// [`Group::take`] then returns the write that removes them from the disk.
    ///
    /// Does nothing if the group's configuration has changed after that index. Compaction records
    /// the current configuration as the one that was valid at that index, which would be wrong in
    /// this case.
    pub fn compact(&mut self, through: u64) {
        let log = self.node.store();
        let through = through.min(log.applied());
        if through > log.start().index && through >= self.configured {
            self.node.mut_store().compact(through);
            let start = self.node.store().start().clone();
            self.output.persist.push(RaftWrite::Compact { start });
        }
    }

    /// The number of entries in the log.
    pub fn log_length(&self) -> u64 {
        self.last_index().saturating_sub(self.node.store().start().index)
    }

    /// The size of the log entries in bytes.
    pub fn log_bytes(&self) -> usize {
        self.node.store().bytes()
    }

    /// The number of the last log entries that together have at most `bytes` bytes.
    pub fn entries_within(&self, bytes: usize) -> u64 {
        self.node.store().entries_within(bytes)
    }

    /// The configuration at the applied index.
    pub fn configuration(&self) -> &Configuration {
        self.node.store().configuration()
    }

    /// Returns the position in the log up to which this member has applied entries: index, term and
    /// configuration. A peer needs this position when it copies the applied state as a snapshot.
    /// Returns `None` until this member has its first snapshot.
    pub fn applied_snapshot(&self) -> Option<Snapshot> {
        self.node.store().applied_snapshot()
    }

    /// Whether this member is the leader, as far as it knows.
    pub fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    /// The index of the last entry that this member has applied.
    pub fn applied(&self) -> u64 {
        self.node.store().applied()
    }

    /// The index of the last entry in this member's log.
    pub fn last_index(&self) -> u64 {
        self.node.raft.raft_log.last_index()
    }

    /// The index up to which `host` has confirmed this member's log. Only the leader knows it.
    pub fn matched(&self, host: HostId) -> Option<u64> {
        let progress = self.node.raft.prs().get(self.names.id(host))?;
        self.is_leader().then_some(progress.matched)
    }

    /// Whether this member has applied every entry of its log.
    pub fn is_log_applied(&self) -> bool {
        self.applied() == self.last_index()
    }

    /// Whether this member is the leader, and the message validly proposes commands to it.
    pub fn is_proposal_to_leader(&self, message: &RaftMessage) -> bool {
        self.is_leader()
            && message.to == self.me
            && admitted(message, self.stored_last) == Some(MessageType::MsgPropose)
    }

    /// The state of the group, as far as this member knows it.
    pub fn status(&self) -> RaftStatus<'_> {
        let (raft, role) = (&self.node.raft, self.role());
        let members = raft
            .prs()
            .iter()
            .filter_map(|(id, progress)| Some((self.names.host(*id)?, member_progress(progress))));
        RaftStatus {
            term: role.term,
            leader: role.leader,
            is_leader: role.is_leader,
            vote: self.names.host(raft.vote),
            commit: raft.raft_log.committed,
            applied: self.node.store().applied(),
            last_index: raft.raft_log.last_index(),
            last_term: raft.raft_log.last_term(),
            log_length: self.log_length(),
            configuration: self.configuration(),
            members: members.filter(|_| role.is_leader).collect(),
        }
    }

    /// The term and the leader, as far as this member knows them.
    pub fn role(&self) -> Role {
        let raft = &self.node.raft;
        Role {
            term: raft.term,
            leader: self.names.host(raft.leader_id),
            is_leader: self.is_leader(),
        }
    }

    /// Every call that may draw an election timeout in `raft-rs` must go through here.
    pub(super) fn with_node<T>(&mut self, call: impl FnOnce(&mut RawNode<Log>) -> T) -> T {
        let result = call(&mut self.node);
        self.keep_timeout();
        result
    }

    /// Replaces the election timeout of `raft-rs` with a value from this project's random
    /// generator, so that simulations are repeatable. `raft-rs` itself draws a new timeout from the
    /// operating system's randomness at each change of term or role.
    fn keep_timeout(&mut self) {
        let seen = (self.node.raft.term, self.node.raft.state);
        if seen != self.seen {
            self.output.lost_leadership |= self.seen.1 == StateRole::Leader;
            self.seen = seen;
            self.election_timeout = election_timeout(&mut self.random);
        }
        self.node.raft.set_randomized_election_timeout(self.election_timeout);
    }

    pub(super) fn step_inner(&mut self, message: eraftpb::Message) {
        // A refused message counts as lost: its sender tries again.
        let _ = self.with_node(|node| node.step(message));
    }

    /// On the leader, queues a request for a read index until [`Group::take`] can confirm it.
    fn step_read(&mut self, message: eraftpb::Message) {
        if !self.is_leader() {
            self.step_inner(message);
        } else if self.waiting_reads.len() < MAX_WAITING_READS {
            self.waiting_reads.push(message);
        }
    }

    fn has_leader(&self) -> Result<(), Dropped> {
        if self.node.raft.leader_id == 0 { Err(Dropped::NoLeader) } else { Ok(()) }
    }

    fn may_change(&self) -> Result<(), Dropped> {
        if !self.is_leader() {
            Err(Dropped::NotLeader)
        } else if self.node.raft.lead_transferee.is_some() {
            Err(Dropped::Transferring)
        } else if self.waiting.len() >= MAX_WAITING_CHANGES {
            Err(Dropped::Busy)
        } else {
            Ok(())
        }
    }
}

fn own_message(kind: MessageType, data: Bytes) -> eraftpb::Message {
    let entry = eraftpb::Entry { data, ..eraftpb::Entry::default() };
    let mut message =
        eraftpb::Message { entries: vec![entry].into(), ..eraftpb::Message::default() };
    message.set_msg_type(kind);
    message
}

fn member_progress(progress: &Progress) -> MemberProgress {
    MemberProgress {
        matched: progress.matched,
        active: progress.recent_active,
        in_snapshot: progress.pending_snapshot > 0,
    }
}

/// The term and the last index, if the message confirms log entries.
pub(super) fn confirmation(message: &eraftpb::Message) -> Option<(u64, u64)> {
    (message.get_msg_type() == MessageType::MsgAppendResponse && !message.reject)
        .then_some((message.term, message.index))
}
