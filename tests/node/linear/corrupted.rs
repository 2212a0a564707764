//! Corrupts correct histories in several ways. The checker must find each error.

use group0_testkit::history::{Anomaly, Operation, OperationKind, Reply, Row, check};
use std::collections::{BTreeMap, BTreeSet};

type History = (Vec<Row>, Vec<Operation>);

/// A way to corrupt a correct history. The tuple contains a name, the corrupting function, and the
/// anomalies that the checker may report afterwards. The function returns `None` if the history has
/// nothing that can be corrupted in this way.
type Corruption = (&'static str, fn(&mut History) -> Option<()>, &'static [Anomaly]);

const CORRUPTIONS: &[Corruption] = &[
    ("a lost change", lose, &[Anomaly::Lost]),
    ("a change that no client requested", invent, &[Anomaly::NeverRequested]),
    ("a duplicate change", repeat, &[Anomaly::Duplicate]),
    ("a swapped pair", swap, &[Anomaly::Reordered, Anomaly::Impossible]),
    ("a state id that goes back", go_back, &[Anomaly::StateIdDecreases]),
    ("an applied change that was reported as not done", deny, &[Anomaly::ReportedAsNotDone]),
    ("a stale read", read_stale, &[Anomaly::StaleRead]),
    ("a read of a later change", read_ahead, &[Anomaly::FutureRead]),
];

/// Checks that a correct history passes, and that the checker finds every corruption of it.
pub fn finds_every_corruption(order: &[Row], operations: &[Operation]) {
    check(order, operations).unwrap_or_else(|(_, anomaly)| panic!("{anomaly}"));
    for (name, corrupt, expected) in CORRUPTIONS {
        let mut history = (order.to_vec(), operations.to_vec());
        assert!(corrupt(&mut history).is_some(), "{name}: the history has nothing of the kind");
        let verdict = check(&history.0, &history.1);
        assert!(
            verdict.as_ref().is_err_and(|(anomaly, _)| expected.contains(anomaly)),
            "{name}: {verdict:?}"
        );
    }
}

fn lose((order, operations): &mut History) -> Option<()> {
    let is_acknowledged =
        |row: &Row| operations.iter().any(|operation| row.is(operation) && is_done(operation));
    let at = order.iter().position(is_acknowledged)?;
    order.remove(at);
    Some(())
}

fn invent((_, operations): &mut History) -> Option<()> {
    let at = operations.iter().position(is_done)?;
    operations.remove(at);
    Some(())
}

fn repeat((order, _): &mut History) -> Option<()> {
    let row = order.iter().find(|row| row.tag.is_some())?.clone();
    order.push(row);
    Some(())
}

/// Swaps two adjacent changes in the log. The client received the answer to the first change before
/// the second one was requested, so the new order is impossible. The state ids of the two entries
/// are not swapped, so the ids still increase along the log.
fn swap((order, operations): &mut History) -> Option<()> {
    let of =
        |row: &Row| operations.iter().find(|operation| row.is(operation) && is_done(operation));
    let is_apart = |pair: &[Row]| {
        of(&pair[0]).zip(of(&pair[1])).is_some_and(|(one, other)| one.is_before(other))
    };
    let at = order.windows(2).position(is_apart)?;
    let tag = order[at].tag.take();
    order[at].tag = order[at + 1].tag.replace(tag?);
    Some(())
}

fn go_back((order, _): &mut History) -> Option<()> {
    let mut changes = order.iter_mut().filter(|row| row.tag.is_some());
    let (one, other) = (changes.next()?, changes.next()?);
    std::mem::swap(&mut one.state, &mut other.state);
    Some(())
}

fn deny((order, operations): &mut History) -> Option<()> {
    let operation = operations
        .iter_mut()
        .find(|operation| is_done(operation) && order.iter().any(|row| row.is(operation)))?;
    match &mut operation.kind {
        OperationKind::Other(reply) | OperationKind::Change(_, reply) => *reply = Reply::NotDone,
        OperationKind::Columns(_) => return None,
    }
    Some(())
}

/// Makes a read stale. Finds three consecutive reads from one node, where the first shows a column
/// and the second no longer does. Then replaces the result of the third read with that of the
/// first, so that the node seems to return to an older state.
fn read_stale((_, operations): &mut History) -> Option<()> {
    let is_gone = |reads: &&[&Operation]| {
        reads[0].is_before(reads[1])
            && reads[1].is_before(reads[2])
            && !columns(reads[0]).is_subset(columns(reads[1]))
    };
    let (tag, kind) = by_node(operations).iter().find_map(|reads| {
        let found = reads.windows(3).find(is_gone)?;
        Some((found[2].tag.clone(), found[0].kind.clone()))
    })?;
    operations.iter_mut().find(|operation| operation.tag == tag)?.kind = kind;
    Some(())
}

/// Adds to a result a column that was only created afterwards.
fn read_ahead((_, operations): &mut History) -> Option<()> {
    let is_later = |former: &Operation, column: &String| {
        let creates = |operation: &Operation| matches!(&operation.kind, OperationKind::Change(statement, _) if statement.creates(column));
        operations.iter().all(|operation| !creates(operation) || former.is_before(operation))
    };
    let (tag, kind) = by_node(operations).iter().find_map(|reads| {
        let found = reads
            .windows(2)
            .find(|reads| columns(reads[1]).iter().any(|column| is_later(reads[0], column)))?;
        Some((found[0].tag.clone(), found[1].kind.clone()))
    })?;
    operations.iter_mut().find(|operation| operation.tag == tag)?.kind = kind;
    Some(())
}

/// The reads of each node, in the order in which they were sent.
fn by_node(operations: &[Operation]) -> Vec<Vec<&Operation>> {
    let mut reads: BTreeMap<usize, Vec<&Operation>> = BTreeMap::new();
    for operation in
        operations.iter().filter(|operation| matches!(operation.kind, OperationKind::Columns(_)))
    {
        reads.entry(operation.node).or_default().push(operation);
    }
    for reads in reads.values_mut() {
        reads.sort_by_key(|operation| operation.requested_at);
    }
    reads.into_values().collect()
}

fn columns(operation: &Operation) -> &BTreeSet<String> {
    static NONE: BTreeSet<String> = BTreeSet::new();
    if let OperationKind::Columns(columns) = &operation.kind { columns } else { &NONE }
}

fn is_done(operation: &Operation) -> bool {
    matches!(
        operation.kind,
        OperationKind::Other(Reply::Changed) | OperationKind::Change(_, Reply::Changed)
    )
}
