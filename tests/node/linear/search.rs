//! Decides by exhaustive search whether a history is linearizable (Wing and Gong, 1993). The search
//! tries every order of the operations that agrees with real time. The history is linearizable if,
//! in at least one of these orders, each operation has the result that its client received.

use group0_testkit::history::{Names, Operation, OperationKind, Reply, Row};

/// Whether such an order exists. Ignores state ids.
pub fn is_linearizable(order: &[Row], operations: &[Operation]) -> bool {
    let has_outcome = |operation: &&Operation| {
        !matches!(
            operation.kind,
            OperationKind::Other(Reply::NotDone | Reply::Unknown)
                | OperationKind::Change(_, Reply::NotDone | Reply::Unknown)
        )
    };
    let is_in_order = |operation: &&Operation| order.iter().any(|row| row.is(operation));
    let left = operations
        .iter()
        .filter(|operation| {
            has_outcome(operation) || is_unknown(operation) && is_in_order(operation)
        })
        .collect();
    Search { order, states: vec![Names::default()], left, done: Vec::new() }.succeeds()
}

fn is_unknown(operation: &Operation) -> bool {
    matches!(
        operation.kind,
        OperationKind::Other(Reply::Unknown) | OperationKind::Change(_, Reply::Unknown)
    )
}

#[derive(Clone)]
struct Search<'a> {
    order: &'a [Row],
    /// The state after each row that has taken effect.
    states: Vec<Names>,
    left: Vec<&'a Operation>,
    /// The operations that have taken effect, each with the number of rows in the state that it
    /// saw.
    done: Vec<(&'a Operation, usize)>,
}

impl Search<'_> {
    fn succeeds(&self) -> bool {
        if self.left.is_empty() {
            return self.states.len() == self.order.len() + 1;
        }
        let may_be_next =
            |at: &usize| !self.left.iter().any(|other| other.is_before(self.left[*at]));
        (0..self.left.len())
            .filter(may_be_next)
            .any(|at| self.each_position(at).into_iter().any(|next| next.succeeds()))
    }

    /// All ways in which this operation can take effect next.
    fn each_position(&self, at: usize) -> Vec<Self> {
        let mut next = self.clone();
        let operation = next.left.remove(at);
        let (mut now, rows) = (self.states[self.states.len() - 1].clone(), self.states.len() - 1);
        let is_row = self.order.get(rows).is_some_and(|row| row.is(operation));
        let positions = match &operation.kind {
            OperationKind::Change(statement, Reply::Changed | Reply::Unknown) => {
                let fits = is_row && now.reply(statement) == Reply::Changed;
                now.change(statement);
                next.states.push(now);
                if fits { vec![rows + 1] } else { Vec::new() }
            }
            OperationKind::Other(Reply::Changed | Reply::Unknown) => {
                next.states.push(now);
                if is_row { vec![rows + 1] } else { Vec::new() }
            }
            OperationKind::Change(statement, reply) if now.reply(statement) != *reply => Vec::new(),
            OperationKind::Other(_) | OperationKind::Change(..) => vec![rows],
            OperationKind::Columns(columns) => {
                let of_node = self.done.iter().filter(|(other, _)| {
                    other.node == operation.node && other.is_before(operation)
                });
                let from = of_node.map(|(_, position)| *position).max().unwrap_or_default();
                (from..=rows)
                    .filter(|position| self.states[*position].columns() == *columns)
                    .collect()
            }
        };
        let with = |position| Self {
            done: self.done.iter().copied().chain([(operation, position)]).collect(),
            ..next.clone()
        };
        positions.into_iter().map(with).collect()
    }
}
