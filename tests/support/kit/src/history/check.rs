//! Compares the answers of clients with the order of the log.

use super::{Names, Operation, OperationKind, Reply, Row, names::Timeline};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, btree_map::Entry},
    fmt,
};

/// An error in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Anomaly {
    /// The order contains a change that no client requested.
    NeverRequested,
    /// The order contains a change twice.
    Duplicate,
    /// The order lacks a change that was acknowledged.
    Lost,
    /// The order contains a change whose client was told that it was not carried out.
    ReportedAsNotDone,
    /// State ids do not increase.
    StateIdDecreases,
    /// A change is not possible at its position in the order.
    Impossible,
    /// Change B is before change A in the order, although A was acknowledged before B was
    /// requested.
    Reordered,
    /// An answer describes a state that never existed, or one that is older than the state in an
    /// earlier answer.
    StaleRead,
    /// An answer describes a state that contains a change which was requested only later.
    FutureRead,
}

/// The result of a check: the kind of flaw, and details for people.
pub type Verdict = Result<(), (Anomaly, String)>;

/// Checks a history against the order of the log.
pub fn check(order: &[Row], operations: &[Operation]) -> Verdict {
    let mut check = Check::new(order, operations);
    check.find_positions()?;
    check.check_state_ids()?;
    check.replay()?;
    check.check_real_time_order()?;
    check.check_reads()
}

struct Check<'a> {
    order: &'a [Row],
    operations: &'a [Operation],
    /// The position of each operation in the log. For a change, this is the number of its own log
    /// row, counted from 1. For an operation that changed nothing, it is the earliest position at
    /// which the operation's answer can be true.
    positions: Vec<Option<usize>>,
    timeline: Timeline,
}

impl<'a> Check<'a> {
    fn new(order: &'a [Row], operations: &'a [Operation]) -> Self {
        Self {
            order,
            operations,
            positions: vec![None; operations.len()],
            timeline: Timeline::new(),
        }
    }

    fn find_positions(&mut self) -> Verdict {
        let mut positions = BTreeMap::new();
        for (at, row) in self.order.iter().enumerate() {
            match row.tag.as_deref().map(|tag| positions.entry(tag)) {
                Some(Entry::Occupied(first)) => {
                    return anomaly(
                        Anomaly::Duplicate,
                        &format!("{} at {} and {at}", first.key(), first.get()),
                    );
                }
                Some(Entry::Vacant(slot)) => drop(slot.insert(at + 1)),
                None => {}
            }
        }
        for (at, operation) in self.operations.iter().enumerate() {
            self.positions[at] = positions.remove(operation.tag.as_str());
            match (operation.reply(), self.positions[at]) {
                (Some(Reply::Changed), None) if operation.was_final => {
                    return anomaly(Anomaly::Lost, operation);
                }
                (Some(Reply::Nothing | Reply::Refused | Reply::NotDone) | None, Some(_)) => {
                    return anomaly(Anomaly::ReportedAsNotDone, operation);
                }
                _ => {}
            }
        }
        positions
            .pop_first()
            .map_or(Ok(()), |(tag, at)| anomaly(Anomaly::NeverRequested, &format!("{tag} at {at}")))
    }

    /// Checks that the state ids of the clients' changes increase along the log. A change needs a
    /// larger id than an earlier change in order to overwrite it.
    ///
    /// Log entries that no client requested are exempt. They merge schema rows, and they take
    /// effect even if an earlier entry has a larger id.
    fn check_state_ids(&self) -> Verdict {
        let mut changes = self.order.iter().filter(|row| row.tag.is_some());
        let Some(mut last) = changes.next() else { return Ok(()) };
        for row in changes {
            if row.state <= last.state {
                return anomaly(Anomaly::StateIdDecreases, &format!("{row:?} follows {last:?}"));
            }
            last = row;
        }
        Ok(())
    }

    /// The operation of each row; `None` for rows without a client.
    fn rows(&self) -> Vec<Option<&'a Operation>> {
        let mut rows = vec![None; self.order.len()];
        for (operation, position) in self.operations.iter().zip(&self.positions) {
            if let Some(position) = position {
                rows[position - 1] = Some(operation);
            }
        }
        rows
    }

    fn replay(&mut self) -> Verdict {
        let mut names = Names::default();
        for operation in self.rows() {
            let mut changed = Vec::new();
            if let Some(Operation { kind: OperationKind::Change(statement, _), .. }) = operation {
                if names.reply(statement) != Reply::Changed {
                    return anomaly(Anomaly::Impossible, &operation);
                }
                changed = names.change(statement);
            }
            self.timeline.push(changed);
        }
        Ok(())
    }

    fn check_real_time_order(&self) -> Verdict {
        let mut latest: Option<&Operation> = None;
        for operation in self.rows().into_iter().flatten() {
            match latest {
                Some(former) if operation.is_before(former) => {
                    return anomaly(Anomaly::Reordered, &format!("{operation:?} by {former:?}"));
                }
                Some(former) if former.requested_at >= operation.requested_at => {}
                _ => latest = Some(operation),
            }
        }
        Ok(())
    }

    /// Checks that each answer to an operation that changed nothing matches the schema at some
    /// position in the log. The position assigned to one answer is a lower bound for later answers.
    /// So the check goes through the answers in request order and assigns each the earliest
    /// possible position, which leaves the most choices for the later ones.
    fn check_reads(&mut self) -> Verdict {
        let limits = Limits::of(self.operations, &self.positions);
        let by_request = sorted(self.operations, |operation| operation.requested_at);
        let by_answer = sorted(self.operations, |operation| operation.answered_at);
        let (mut ended, mut seen) = (by_answer.into_iter().peekable(), Seen::default());
        for at in by_request {
            let operation = &self.operations[at];
            while let Some(before) = ended
                .next_if(|before| self.operations[*before].answered_at < operation.requested_at)
            {
                seen.add(&self.operations[before], self.positions[before]);
            }
            if operation.is_about_state() {
                let position = self.first_position(operation, &seen);
                if position.is_none_or(|position| position >= limits.of_answer(operation)) {
                    return anomaly(
                        if position.is_none() { Anomaly::StaleRead } else { Anomaly::FutureRead },
                        operation,
                    );
                }
                self.positions[at] = position;
            }
        }
        Ok(())
    }

    /// The earliest position whose state agrees with the answer, given what earlier answers had
    /// shown.
    fn first_position(&self, operation: &Operation, seen: &Seen) -> Option<usize> {
        match &operation.kind {
            OperationKind::Change(statement, reply) => {
                self.timeline.first_reply(seen.by_all, statement, *reply)
            }
            OperationKind::Columns(columns) => {
                self.timeline.first_columns(seen.by(operation.node), columns)
            }
            OperationKind::Other(_) => None,
        }
    }
}

/// The latest positions in the order that had been shown to clients at some moment.
#[derive(Default)]
struct Seen {
    by_all: usize,
    by_node: BTreeMap<usize, usize>,
}

impl Seen {
    fn add(&mut self, operation: &Operation, position: Option<usize>) {
        let Some(position) = position.filter(|_| operation.reply() != Some(Reply::Unknown)) else {
            return;
        };
        self.by_all = self.by_all.max(position);
        let by_node = self.by_node.entry(operation.node).or_default();
        *by_node = position.max(*by_node);
    }

    fn by(&self, node: usize) -> usize {
        self.by_node.get(&node).copied().unwrap_or_default()
    }
}

/// Maps a time to the lowest log position of any change that was requested at that time or later.
/// An answer that was given before that time cannot include such a change, so it must reflect an
/// earlier log position. The entries are sorted by time, the latest first.
struct Limits(Vec<(Reverse<std::time::Duration>, usize)>);

impl Limits {
    fn of(operations: &[Operation], positions: &[Option<usize>]) -> Self {
        let changes = operations.iter().zip(positions).filter_map(|(operation, position)| {
            Some((Reverse(operation.requested_at), (*position)?))
        });
        let mut limits: Vec<_> = changes.collect();
        limits.sort_unstable();
        let mut first = usize::MAX;
        for (_, position) in &mut limits {
            first = first.min(*position);
            *position = first;
        }
        Self(limits)
    }

    /// Returns the log position before which the state in this answer must end.
    fn of_answer(&self, operation: &Operation) -> usize {
        let later = self
            .0
            .partition_point(|(Reverse(requested_at), _)| *requested_at > operation.answered_at);
        later.checked_sub(1).map_or(usize::MAX, |last| self.0[last].1)
    }
}

fn sorted<K: Ord>(operations: &[Operation], key: impl Fn(&Operation) -> K) -> Vec<usize> {
    let mut indices: Vec<_> = (0..operations.len()).collect();
    indices.sort_by_key(|index| key(&operations[*index]));
    indices
}

fn anomaly(anomaly: Anomaly, what: &impl fmt::Debug) -> Verdict {
    Err((anomaly, format!("{anomaly:?}: {what:?}")))
}
