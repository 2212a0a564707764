//! Carries out the output of Raft: writes, messages, committed commands and applied configurations.

use super::{Node, Timer, ordering::Ordering};
use crate::{
    group0::{Command, HistoryRow, Mark, Proposal},
    ids::{GroupId, HostId},
    io::{Destination, Message, Send},
    raft::{Configuration, Output, RaftMessage},
    store::Point,
};
use bytes::Bytes;
use std::{collections::BTreeSet, time::Duration};

/// The time after which an unacknowledged snapshot counts as failed. The leader then sends another
/// one.
const SNAPSHOT_LIMIT: Duration = Duration::from_secs(3);

/// The number of log entries above which the log is compacted. A starting node loads this many
/// entries quickly.
const LOG_LENGTH_MAX: u64 = 1_000;

/// The maximum size of the log entries in bytes before the log is compacted. The log is kept in
/// memory.
const LOG_BYTES_MAX: usize = 16 << 20;

/// The number of log entries that compaction keeps. A member that was down only briefly can then
/// continue from the log and needs no snapshot. If these entries would take more than half of
/// `LOG_BYTES_MAX`, fewer are kept.
const LOG_KEPT: u64 = 200;

impl Node {
    /// Handles a Raft message from another member. A message that announces a snapshot contains
    /// only the position of the snapshot in the log. In that case, the node first pulls the schema
    /// and the history from the sender.
    pub(super) fn raft_message(&mut self, id: GroupId, from: HostId, message: RaftMessage) {
        let Some((ours, group)) = &mut self.group0.raft else { return };
        if *ours != id || message.from != from {
            return;
        }
        match &message.snapshot {
            Some(snapshot) if snapshot.index > group.status().commit => {
                self.pull_snapshot(id, message);
            }
            _ if group.is_proposal_to_leader(&message) => {
                let entries = message.entries.into_iter();
                for proposal in entries.filter_map(|entry| Proposal::read(entry.data)) {
                    self.propose(proposal);
                }
            }
            _ => {
                group.step(message);
                self.agreement_changed();
            }
        }
    }

    /// Carries out the output of Raft. Returns whether there was any.
    pub(super) fn settle_group(&mut self) -> bool {
        self.request_read_index();
        let Some((id, group)) = &mut self.group0.raft else { return false };
        let (id, output) = (*id, group.take());
        let Output {
            ahead,
            persist,
            changes_log,
            send,
            committed,
            configuration,
            gone,
            changed: _,
            snapshot,
            reads,
            role,
            lost_leadership,
            lost_acknowledged,
        } = output;
        let quiet = persist.is_empty()
            && send.is_empty()
            && ahead.is_empty()
            && reads.is_empty()
            && role.is_none()
            && snapshot.is_none();
        let may_precede = !self.effects.persist.changes_log;
        for message in ahead {
            if let Some(send) = self.raft_send(id, message) {
                let effects = &mut self.effects;
                if may_precede { &mut effects.ahead } else { &mut effects.send }.push(send);
            }
        }
        for write in persist {
            self.effects.persist.writes.extend(write.into_writes(id));
        }
        self.effects.persist.changes_log |= changes_log;
        for message in send {
            let send = self.raft_send(id, message);
            self.effects.send.extend(send);
        }
        if let Some(snapshot) = snapshot {
            self.group0.ordering = Ordering::after(snapshot.index);
            self.install_snapshot();
        }
        self.group0.snapshots.pulled = None;
        if !committed.is_empty() {
            self.apply_commands(&committed);
        }
        if let Some(configuration) = configuration {
            self.configuration_changed(&configuration, &gone);
        }
        if let Some(role) = role {
            tracing::info!(target: "raft", term = role.term, leader = role.leader.map(|host| host.to_string()), is_leader = role.is_leader, "role");
            self.watchers.touch();
            self.timers.set(Timer::BarrierRetry, self.now.elapsed);
            self.resubmit_commands();
            // Check whether this host is a member even if no new Raft configuration was applied.
            // The founder of a group is a member from the start, and may never see a configuration
            // change.
            self.note_membership();
            self.step_down_in_recovery();
        }
        if lost_leadership {
            self.refuse_modifications("the leader of group 0 has changed. Try again");
        }
        if lost_acknowledged {
            self.stop_as_outdated(
                "this node has lost entries of the log of group 0 that it had acknowledged",
            );
        }
        for (context, index) in reads {
            self.group0.barriers.read_index_known(context, index);
        }
        self.release_barriers();
        self.answer_modifications();
        self.compact_log();
        !quiet
    }

    /// Addresses a Raft message. `None` if the address of its receiver is not known.
    fn raft_send(&mut self, id: GroupId, message: RaftMessage) -> Option<Send> {
        let address = self.address_of(message.to)?;
        if message.snapshot.is_some() {
            self.timers.set(Timer::SnapshotSent(message.to), self.now.elapsed + SNAPSHOT_LIMIT);
        }
        let header = self.header(Some(message.to));
        let message = Message::Raft(id, message);
        Some(Send::Message { to: Destination { address }, header, message })
    }

    fn compact_log(&mut self) {
        let Some((_, group)) = &mut self.group0.raft else { return };
        if group.log_length() > LOG_LENGTH_MAX || group.log_bytes() > LOG_BYTES_MAX {
            let kept = LOG_KEPT.min(group.entries_within(LOG_BYTES_MAX / 2));
            group.compact(group.applied().saturating_sub(kept));
        }
    }

    fn apply_commands(&mut self, committed: &[(u64, u64, Bytes)]) {
        if let Some(commands) = self.adopt_batch(committed.iter().map(|(_, _, data)| data)) {
            for ((index, ..), command) in committed.iter().zip(commands) {
                self.record_command(*index, command);
            }
        } else {
            for (index, _, data) in committed {
                self.apply_command(*index, data);
            }
        }
        self.group0.ordering.awaits_wake = self.group0.is_leader() && self.has_proposals();
    }

    fn apply_command(&mut self, index: u64, bytes: &Bytes) {
        let Some(command) = Command::read(bytes) else {
            return tracing::error!(
                target: "raft_group0", index,
                "a schema change in the log of group 0 cannot be read and is skipped"
            );
        };
        if self.history.admits(&command) {
            self.merge_rows(&command.rows);
        }
        self.record_command(index, command);
    }

    /// Completes a command. If it takes effect, its rows must be in the schema already.
    fn record_command(&mut self, index: u64, command: Command) {
        if self.history.admits(&command) {
            if self.awaits_our_version(command.creator) {
                self.cluster.creators.insert(command.creator);
            }
            let row = HistoryRow { state: command.state, description: command.description };
            self.history.append(&mut self.effects.persist, row);
            self.effects.persist.points.push(Point::Command);
            self.watchers.touch();
        }
        let mark = Mark::of(command.state);
        self.group0.ordering.record(index, mark);
        self.command_applied(mark);
    }

    /// Handles a newly applied configuration. `gone` holds the members that it no longer contains.
    fn configuration_changed(&mut self, configuration: &Configuration, gone: &BTreeSet<HostId>) {
        self.upgrade.view_changed = true;
        self.watchers.touch();
        self.figures.progressed();
        self.effects.persist.points.push(Point::Configuration);
        tracing::info!(
            target: "raft_group0",
            voters = configuration.voters.len(),
            learners = configuration.learners.len(),
            joint = configuration.is_joint(),
            "group 0 configuration applied"
        );
        self.note_membership();
        self.members_removed(gone);
        if configuration.contains(&self.host) {
            self.watch_members();
            self.boot_in_configuration(configuration);
        }
    }
}
