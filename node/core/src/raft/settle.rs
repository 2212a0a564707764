//! Processes the `Ready` batches of `raft-rs`: writes, messages and committed entries.
//!
//! This module treats every write as if it were already durable, so one call of [`Group::take`]
//! makes all possible progress. For example, a single voter elects itself and commits in one call.
//!
//! Not waiting for the disk is safe because the caller makes the writes of an [`Output`] durable
//! before it sends the messages. The only exception is the messages in [`Output::ahead`], which may
//! be sent earlier.

use super::{
    convert::{entry_out, message_out, snapshot_out},
    group::Group,
    group::confirmation,
    output::{Output, RaftWrite},
    parts::in_parts,
    stored::HardState,
};
use raft::{
    Ready,
    eraftpb::{self, Entry, EntryType, MessageType},
};
use std::mem;

impl Group {
    /// Returns everything that resulted from the calls since the last time.
    pub fn take(&mut self) -> Output {
        loop {
            self.settle();
            self.confirm_reads();
            let proposed = self.propose_changes();
            if !proposed && !self.node.has_ready() {
                break;
            }
        }
        self.report();
        mem::take(&mut self.output)
    }

    /// Processes all pending `Ready` batches if `raft-rs` has log entries that it does not consider
    /// durable yet. This must happen before each election, because `raft-rs` panics if an election
    /// begins while there are such entries.
    pub(super) fn settle_log(&mut self) {
        let log = &self.node.raft.raft_log;
        if !log.unstable_entries().is_empty() || log.unstable_snapshot().is_some() {
            self.settle();
        }
    }

    /// Processes each `Ready` of `raft-rs`. A `Ready` is completed before its entries are applied.
    /// An applied entry may end this member's leadership, and `raft-rs` panics if that happens
    /// before the `Ready` is completed.
    fn settle(&mut self) {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            self.send(ready.take_messages());
            self.send(ready.take_persisted_messages());
            self.answer_reads(&mut ready);
            self.store(&mut ready);
            let committed = ready.take_committed_entries();
            let mut light = self.node.advance_append(ready);
            self.hard.commit = light.commit_index().unwrap_or(self.hard.commit);
            self.send(light.take_messages());
            self.apply(committed);
            self.apply(light.take_committed_entries());
            self.with_node(raft::RawNode::advance_apply);
        }
    }

    fn store(&mut self, ready: &mut Ready) {
        if let Some(hard) = ready.hs() {
            self.hard = HardState {
                term: hard.term,
                vote: self.names.host(hard.vote),
                commit: hard.commit,
            };
        }
        if let Some(snapshot) =
            Some(ready.snapshot()).filter(|snapshot| !snapshot.is_empty()).and_then(snapshot_out)
        {
            self.output
                .gone
                .extend(&self.configuration().members() - &snapshot.configuration.members());
            self.node.mut_store().restore(snapshot.clone());
            snapshot.configuration.members().into_iter().for_each(|host| self.names.insert(host));
            self.configured = snapshot.index;
            self.output.configuration = Some(snapshot.configuration.clone());
            self.output.persist.push(RaftWrite::Snapshot(snapshot.clone()));
            self.output.snapshot = Some(snapshot);
        }
        let entries = ready.take_entries();
        if let Some(first) = entries.first().map(|entry| entry.index) {
            if self.node.mut_store().append(&entries) {
                self.output.persist.push(RaftWrite::Truncate { from: first });
            }
            self.output
                .persist
                .push(RaftWrite::Append(entries.into_iter().map(entry_out).collect()));
        }
    }

    /// Adds this member's own messages to the output. Drops the messages that `raft-rs` wants to
    /// forward to the leader on behalf of other members. Otherwise, two followers that each believe
    /// the other to be the leader would forward such a message back and forth forever.
    fn send(&mut self, messages: Vec<eraftpb::Message>) {
        let me = self.node.raft.id;
        for message in messages.into_iter().filter(|message| message.from == me) {
            self.confirmed = confirmation(&message).unwrap_or(self.confirmed);
            let is_ahead = self.may_precede_writes(&message);
            let parts = message_out(&self.names, message).into_iter().flat_map(in_parts);
            if is_ahead { &mut self.output.ahead } else { &mut self.output.send }.extend(parts);
        }
    }

    /// Whether a message may be sent before the writes of this output are durable. True if all of
    /// these conditions hold:
    /// - The message is a leader's append or heartbeat.
    /// - The leader's term and vote are already durable.
    /// - The message's commit index covers only entries that are durable on the leader. Otherwise,
    ///   a leader that is the only voter could announce an entry as committed and lose it in a
    ///   crash.
    fn may_precede_writes(&self, message: &eraftpb::Message) -> bool {
        let is_of_leader =
            matches!(message.get_msg_type(), MessageType::MsgAppend | MessageType::MsgHeartbeat);
        let is_elected =
            (self.stored_hard.term, self.stored_hard.vote) == (message.term, Some(self.me));
        is_of_leader && is_elected && message.commit <= self.stored_last
    }

    fn answer_reads(&mut self, ready: &mut Ready) {
        let ours = [self.node.raft.id, self.session].map(u64::to_be_bytes).concat();
        for read in ready.take_read_states() {
            let context = read
                .request_ctx
                .strip_prefix(ours.as_slice())
                .and_then(|context| context.try_into().ok());
            self.output
                .reads
                .extend(context.map(|context| (u64::from_be_bytes(context), read.index)));
        }
    }

    /// Applies log entries, and advances the applied index only after each entry is applied. This
    /// keeps the index consistent with the configuration if `raft-rs` takes a snapshot in the
    /// middle of a configuration change. Such a snapshot still has the old configuration, so it
    /// needs the old index too.
    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            let (index, term) = (entry.index, entry.term);
            match entry.get_entry_type() {
                EntryType::EntryNormal if entry.data.is_empty() => {}
                EntryType::EntryNormal => self.output.committed.push((index, term, entry.data)),
                EntryType::EntryConfChangeV2 => self.apply_change(&entry),
                EntryType::EntryConfChange => {}
            }
            self.node.mut_store().set_applied(index);
        }
    }

    /// Starts one round of heartbeats that confirms all waiting reads. `raft-rs` would send a round
    /// for each read, so the leader's messages would grow with the square of the group's size.
    ///
    /// Reads wait until the previous round has ended. They also wait until a new leader has
    /// committed its first entry, because `raft-rs` would drop them.
    fn confirm_reads(&mut self) {
        let raft = &self.node.raft;
        if !self.is_leader() {
            self.waiting_reads.clear();
        } else if !self.waiting_reads.is_empty()
            && raft.commit_to_current_term()
            && raft.pending_read_count() == 0
        {
            for read in mem::take(&mut self.waiting_reads) {
                self.step_inner(read);
            }
            // The answers to a heartbeat confirm all reads that began before it.
            self.node.raft.msgs.retain(|it| it.get_msg_type() != MessageType::MsgHeartbeat);
            self.node.ping();
        }
    }

    /// Adds the remaining writes and the change of role to the output, each only once.
    fn report(&mut self) {
        let applied = self.node.store().applied();
        let is_log = |write: &RaftWrite| {
            !matches!(write, RaftWrite::Compact { .. } | RaftWrite::Applied { .. })
        };
        self.output.changes_log = self.output.persist.iter().any(is_log)
            || (self.hard.term, self.hard.vote) != (self.stored_hard.term, self.stored_hard.vote);
        self.stored_last = self.node.store().last();
        if self.hard != self.stored_hard {
            self.output.persist.push(RaftWrite::Hard(self.hard));
            self.stored_hard = self.hard;
        }
        if applied != self.stored_applied || self.output.configuration.is_some() {
            self.output.persist.push(RaftWrite::Applied {
                index: applied,
                configuration: self.output.configuration.clone(),
            });
            self.stored_applied = applied;
        }
        let role = self.role();
        self.output.role = (role != self.reported).then_some(role);
        self.reported = role;
        if self.names.is_full() {
            self.forget_unused_names();
        }
    }

    fn forget_unused_names(&mut self) {
        let (me, vote, leader) = (self.me, self.hard.vote, self.reported.leader);
        let members = self.configuration().members();
        self.names.retain(|host| {
            host == me || Some(host) == vote || Some(host) == leader || members.contains(&host)
        });
    }
}
