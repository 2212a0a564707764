//! Lets the leader of group 0 put the schema changes of all nodes in order.
//!
//! The leader *rebases* concurrent commands: it rebuilds each one from its statement, against the
//! schema that the preceding commands produce. Without this, only the first of them would take
//! effect, because a command has no effect if the schema has changed since the command was built.
//!
//! If the leader cannot rebase a command, it appends the command unchanged, and the command has no
//! effect. The proposing node validates the statement again and answers its client.
//!
//! The leader rebases a proposal only if it knows that the log has no command with the same
//! [`Mark`]. Otherwise a proposal that a node has resent could take effect twice.
//!
//! The leader waits until it has applied its whole log before it appends the next batch of
//! commands. All commands of a batch share one write to disk and one round trip. The changes of its
//! own clients wait for that moment, too, so that it builds each of their commands only once.

use super::{
    Node,
    batch::{Batch, Tip},
};
use crate::{
    cql::parse::parse,
    group0::{Command, Mark, PreviousState, Proposal},
    ids::{Micros, TimeUuid},
    io::ClientRequest,
    raft::MAX_COMMAND_BYTES,
    upgrade::UpgradeState,
};
use std::collections::{BTreeSet, VecDeque};

/// The maximum size in bytes of the proposals that wait at the leader. The leader drops further
/// proposals, and the proposing nodes resend them.
const WAITING_BYTES_MAX: usize = 16 << 20;

/// A batch ends once it has this size in bytes, so that it delays no heartbeat for long.
const BATCH_BYTES: usize = 1 << 20;

/// The number of recently applied commands whose [`Mark`] a node remembers, to detect resent
/// proposals. This is enough for all commands that 100 nodes can have in flight. The leader does
/// not rebase the proposals of a node that lags by more commands than this, because it cannot rule
/// out that they were already applied.
const MARKS_KEPT: usize = 8_192;

/// The proposals that wait at the leader, and the marks of recently applied commands.
#[derive(Default)]
pub struct Ordering {
    waiting: VecDeque<Proposal>,
    waiting_bytes: usize,
    /// The index and the mark of each applied command after the index `known_after`.
    marks: VecDeque<(u64, Mark)>,
    known_after: u64,
    /// Whether the next batch waits for [`crate::io::Input::Wake`]. The commit index and the answers
    /// of the last batch then leave first, and the followers apply it while the leader builds the next.
    pub awaits_wake: bool,
    /// The last batch, until it is committed.
    pub batch: Option<Batch>,
}

impl Ordering {
    /// The state of a member that has started, or installed a snapshot, at this applied index.
    pub fn after(applied: u64) -> Self {
        Self { known_after: applied, ..Self::default() }
    }

    /// Records an applied command, whether it took effect or not.
    pub fn record(&mut self, index: u64, mark: Mark) {
        if self.marks.len() == MARKS_KEPT
            && let Some((oldest, _)) = self.marks.pop_front()
        {
            self.known_after = oldest;
        }
        self.marks.push_back((index, mark));
    }

    /// Whether it is certain that no applied command after the index `after` has this mark.
    fn is_new(&self, mark: Mark, after: u64) -> bool {
        let mut later = self.marks.iter().rev().take_while(|(index, _)| *index > after);
        after >= self.known_after && later.all(|(_, other)| *other != mark)
    }

    fn push(&mut self, proposal: Proposal) {
        if self.waiting_bytes + proposal.bytes.len() <= WAITING_BYTES_MAX {
            self.waiting_bytes += proposal.bytes.len();
            self.waiting.push_back(proposal);
        }
    }

    fn pop(&mut self) -> Option<Proposal> {
        self.waiting.pop_front().inspect(|proposal| self.waiting_bytes -= proposal.bytes.len())
    }
}

impl Node {
    /// Passes a proposal to the leader. The proposal may get lost.
    pub(super) fn propose(&mut self, proposal: Proposal) {
        match &mut self.group0.raft {
            Some((_, group)) if group.is_leader() => self.group0.ordering.push(proposal),
            Some((_, group)) => drop(group.propose(proposal.bytes)),
            None => {}
        }
    }

    /// Whether the changes of this node's clients take their turn in [`Self::settle_ordering`].
    pub(super) fn orders_own_changes(&self) -> bool {
        self.group0.is_leader() && self.has_quorum()
    }

    /// On the leader, appends the next batch of proposals to the Raft log once all earlier entries
    /// are applied. Returns whether it appended a batch. The caller must first carry out all
    /// pending output of Raft.
    pub(super) fn settle_ordering(&mut self) -> bool {
        let ordering = &mut self.group0.ordering;
        let Some((_, group)) = self.group0.raft.as_ref().filter(|(_, it)| it.is_leader()) else {
            // The nodes repeat their proposals when they learn of the new leader.
            while ordering.pop().is_some() {}
            ordering.batch = None;
            return false;
        };

        let is_due = !ordering.awaits_wake && group.is_log_applied() && self.has_proposals();
        if is_due {
            self.append_batch();
        }
        is_due
    }

    /// Whether a further command waits for the leader.
    pub(super) fn has_proposals(&self) -> bool {
        !self.group0.ordering.waiting.is_empty() || self.operations.has_next()
    }

    fn append_batch(&mut self) {
        let mut batch = Batch::after(self.applied_tip());
        let (mut marks, mut bytes) = (BTreeSet::new(), 0);

        while bytes < BATCH_BYTES {
            while self.group0.ordering.waiting.is_empty()
                && let Some(id) = self.operations.next()
            {
                self.take_turn(id, batch.base_for_own_change());
            }
            let Some(proposal) = self.group0.ordering.pop() else { break };
            if !marks.insert(Mark::of(proposal.command.state)) {
                continue;
            }

            let proposal = self.rebase(&proposal, batch.tip()).unwrap_or(proposal);
            let (encoded, command) = (proposal.encoded_command(), proposal.command);
            bytes += encoded.len();
            let Some((_, group)) = &mut self.group0.raft else { return };
            if group.propose(encoded.clone()).is_err() {
                continue;
            }

            // A single command must not wait for a merge that no other command needs.
            if batch.is_empty() && !self.has_proposals() {
                return;
            }
            batch.push(encoded, command, &self.history);
        }
        self.group0.ordering.batch = Some(batch);

        // The batch is full. The other nodes must not fill every further batch, too.
        while let Some(id) = self.operations.next() {
            self.take_turn(id, None);
        }
    }

    /// Makes an outdated command again on `tip`. Returns `None` if it must be appended unchanged.
    fn rebase(&mut self, proposal: &Proposal, tip: &Tip) -> Option<Proposal> {
        let (proposed, source) = (&proposal.command, proposal.source.as_ref()?);
        let mark = Mark::of(proposed.state);
        // Until its own upgrade is complete, the leader's schema may differ from that of the group.
        if proposed.applies_to(tip.last)
            || self.upgrade_state() != UpgradeState::PostRaft
            || !self.group0.ordering.is_new(mark, source.applied)
        {
            return None;
        }
        let (text, keyspace) = (source.text.clone(), source.keyspace.clone());
        let request = ClientRequest { statement: parse(&text).ok()?, text, keyspace };
        let at = self.timestamp_after(tip).max(Micros(proposed.state.micros().0 + 1));
        let state = mark.state_at(at);
        let rows = self.prepare(&tip.schema, &request, at, Some(state)).ok()??.rows;
        let previous = Some(PreviousState(tip.last));
        let command = Command { rows, previous, state, ..proposed.clone() };
        Some(Proposal::new(command, None))
            .filter(|rebased| rebased.bytes.len() <= MAX_COMMAND_BYTES)
    }

    /// The write timestamp of a change that follows `tip`.
    pub(super) fn timestamp_after(&self, tip: &Tip) -> Micros {
        self.next_timestamp(tip.last.map(TimeUuid::micros).max(tip.schema.newest()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_is_new_only_if_all_later_commands_are_known() {
        let mark = |number| Mark::of(TimeUuid::new(Micros(1), number));
        let mut ordering = Ordering::after(10);
        assert!(ordering.is_new(mark(11), 10) && !ordering.is_new(mark(11), 9));
        for index in (11..).take(MARKS_KEPT + 1) {
            ordering.record(index, mark(index));
            assert!(!ordering.is_new(mark(11), 10));
        }
        assert!(ordering.is_new(mark(1), 11));
    }
}
