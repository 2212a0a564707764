//! Splits the final repair into requests for a few tables each.

use super::context::Context;
use crate::{
    observation::NodeName,
    stored::{
        journal::{DatabaseTask, LastTask},
        table_name::TableName,
    },
};
use std::collections::BTreeSet;

/// Returns the next tables of a repair. Without the REST API a person may have to run each task, so the
/// repair then stays whole.
pub(super) fn by_table(context: Context<'_>, node: &NodeName, tablets: bool) -> DatabaseTask {
    let whole = DatabaseTask::Repair { tablets };

    let answer = context.input.inventory.node(node);
    let has_rest = answer.is_some_and(|answer| answer.api.mode.is_some());
    let has_begun = matches!(
        &context.state.last,
        Some(LastTask { task: DatabaseTask::RepairTable { .. }, .. })
    );
    if !has_rest && !has_begun {
        return whole;
    }

    let Some(placement) = context.placement() else { return whole };
    let mut left = context.state.unrepaired(&node.name, tablets, placement.to_repair(tablets));
    let Some(table) = next_tables(&mut left, tablets) else { return whole };

    DatabaseTask::RepairTable { tablets, table, is_last: left.is_empty() }
}

/// Takes the tables of one request. Each node repairs its vnodes, so many tables would cost a round for each table and
/// node. A request has at most a tenth of those that are left, so that a failure repeats little.
fn next_tables(left: &mut BTreeSet<String>, tablets: bool) -> Option<String> {
    let most = if tablets { 1 } else { (left.len() / 10).min(50) };
    let mut names = left.pop_first()?;
    let keyspace = TableName::read(&names).keyspace.to_owned();

    for _ in 1..most {
        let next = left.first().map(|name| TableName::read(name));
        let Some(next) = next.filter(|next| next.keyspace == keyspace) else { break };
        names.extend([",", next.table]);
        left.pop_first();
    }

    Some(names)
}

#[test]
fn few_requests_repair_each_table_once() {
    let all: BTreeSet<_> =
        (0..2_000).map(|number| format!("k{}.t{number}", number / 500)).collect();
    let stored = serde_json::json!({"planHash": "", "group": uuid::Uuid::nil(), "lost": [], "beganAt": "2027-01-01T00:00:00Z"});
    let mut recovery =
        crate::stored::journal::RecoveryState::load(serde_json::from_value(stored).unwrap());
    let (mut repaired, mut requests) = (Vec::new(), 0);

    while let Some(table) = next_tables(&mut recovery.unrepaired("a", false, all.clone()), false) {
        let (keyspace, names) = table.split_once('.').unwrap();
        repaired.extend(names.split(',').map(|name| format!("{keyspace}.{name}")));
        recovery
            .complete("a", &DatabaseTask::RepairTable { tablets: false, table, is_last: false });
        requests += 1;
    }

    assert_eq!(repaired, Vec::from_iter(all));
    assert!(requests < 100, "{requests}");
}
