//! Measures an upgrade. For each milestone, records the time and the length of the longest causal
//! chain that led to the milestone. A causal chain consists of messages and transactions, each of
//! which was caused by the one before.

use crate::{
    ids::Micros,
    io::{Effects, Reply, Send},
    status::{Cost, Path, UpgradeFigures},
};
use std::time::Duration;

/// The measurements of this process.
#[derive(Debug, Default)]
pub struct Figures {
    /// The costs of the longest causal chain up to the last progress of the upgrade.
    path: Path,
    /// The causal chain that the current step continues.
    step: Path,
    /// Whether the procedure has made progress since the last transaction.
    has_progressed: bool,
    upgrade: UpgradeFigures,
    is_complete: bool,
    cost: Cost,
}

impl Figures {
    /// Begins a step. Unless a message has caused it, the step continues the causal chain of the
    /// last progress.
    pub const fn begin_step(&mut self) {
        self.step = self.path;
    }

    /// A message has caused this step, which continues the causal chain of the sender.
    pub const fn caused_by(&mut self, path: Path) {
        self.step = Path { hops: path.hops + 1, ..path };
    }

    /// The causal chain that leads to the current step.
    pub const fn step(&self) -> Path {
        self.step
    }

    /// The procedure has made progress in this step. Later steps continue its causal chain.
    pub const fn progressed(&mut self) {
        self.has_progressed = true;
        self.path = self.step;
    }

    /// Counts the transaction of a step, and adds the causal chain to every message and reply.
    pub fn end_step(&mut self, effects: &mut Effects) {
        let add_path = |sends: &mut Vec<Send>, path| {
            for send in sends {
                if let Send::Message { header, .. } | Send::Call { header, .. } = send {
                    header.path = path;
                }
            }
        };
        add_path(&mut effects.ahead, self.step);
        if !effects.persist.writes.is_empty() {
            self.step.fsyncs += 1;
            if std::mem::take(&mut self.has_progressed) {
                self.path = self.step;
            }
        }
        add_path(&mut effects.send, self.step);
        for reply in &mut effects.reply {
            if let Reply::Peer { outcome: Ok((_, path)), .. } = reply {
                *path = self.step;
            }
        }
    }

    /// The last node has advertised the Raft feature. All figures are counted from this moment.
    pub const fn upgrade_starts(&mut self, now: Micros) {
        self.step = Path { hops: 0, fsyncs: 0 };
        self.progressed();
        self.upgrade.started = now;
    }

    /// `synchronize` is persisted in this step: schema changes are refused from here.
    pub const fn changes_are_refused(&mut self, now: Micros) {
        self.upgrade.synchronize = now;
        self.upgrade.refused_path = self.path;
    }

    /// The state `use_post_raft_procedures` is persisted in this step, which completes the upgrade.
    pub fn upgrade_ends(&mut self, now: Micros) {
        let (start, end) = (self.upgrade.refused_path, self.path);
        self.upgrade.finished = now;
        // The transaction of this step counts for both chains.
        self.upgrade.path = Path { fsyncs: end.fsyncs + 1, ..end };
        self.upgrade.refused_path.hops = end.hops.saturating_sub(start.hops);
        self.upgrade.refused_path.fsyncs = (end.fsyncs + 1).saturating_sub(start.fsyncs);
        self.is_complete = self.upgrade.started.0 > 0;
    }

    /// The figures of the last upgrade, if this process has run during the whole upgrade.
    pub fn upgrade(&self) -> Option<UpgradeFigures> {
        self.is_complete.then_some(self.upgrade)
    }

    /// Records the costs that the driver loop has measured.
    pub fn measured(&mut self, round_trip: Option<Duration>, fsync: Option<Duration>) {
        self.cost.round_trip = round_trip.unwrap_or(self.cost.round_trip);
        self.cost.fsync = fsync.unwrap_or(self.cost.fsync);
    }

    /// The last measurements.
    pub const fn cost(&self) -> Cost {
        self.cost
    }
}
