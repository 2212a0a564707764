//! Splits the final repair into requests for a few tables each.

use crate::{
    dialect::scylla::{node::PlanInput, placement::Placement},
    model::{
        journal::{DatabaseRecovery, DatabaseTask, LastTask},
        observe::PodName,
        table_name::TableName,
    },
};
use std::collections::BTreeSet;

pub(super) fn placement<'a>(input: &'a PlanInput<'_>) -> Option<&'a Placement> {
    input.observed.answers().find_map(|it| it.details.as_ref()?.placement.as_deref())
}

/// Returns the next tables of a repair. Without the REST API a person may have to run each task, so the
/// repair then stays whole.
pub(super) fn by_table(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    node: &PodName,
    task: DatabaseTask,
) -> DatabaseTask {
    let DatabaseTask::Repair { tablets } = task else { return task };
    let has_rest = input
        .observed
        .nodes
        .get(node)
        .and_then(|it| it.node.known())
        .is_some_and(|it| it.api.mode.is_some());
    let has_begun =
        matches!(&recovery.last, Some(LastTask { task: DatabaseTask::RepairTable { .. }, .. }));
    let all = placement(input).filter(|_| has_rest || has_begun).map(|it| it.to_repair(tablets));
    let mut left = recovery.unrepaired(&node.name, tablets, all.unwrap_or_default());
    next_tables(&mut left, tablets).map_or(task, |table| DatabaseTask::RepairTable {
        tablets,
        table,
        is_last: left.is_empty(),
    })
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
    let all: BTreeSet<_> = (0..2_000).map(|it| format!("k{}.t{it}", it / 500)).collect();
    let stored = serde_json::json!({"planHash": "", "group": uuid::Uuid::nil(), "lost": [], "beganAt": "2027-01-01T00:00:00Z"});
    let mut recovery: DatabaseRecovery = serde_json::from_value(stored).unwrap();
    let (mut repaired, mut requests) = (Vec::new(), 0);
    while let Some(table) = next_tables(&mut recovery.unrepaired("a", false, all.clone()), false) {
        let (keyspace, names) = table.split_once('.').unwrap();
        repaired.extend(names.split(',').map(|it| format!("{keyspace}.{it}")));
        recovery
            .complete("a", &DatabaseTask::RepairTable { tablets: false, table, is_last: false });
        requests += 1;
    }
    assert_eq!(repaired, Vec::from_iter(all));
    assert!(requests < 100, "{requests}");
}
