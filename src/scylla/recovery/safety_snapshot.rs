//! The snapshot that each survivor gets before the first write. It keeps every row of their disks,
//! whatever group 0 does with them.

use super::{
    RecoveryPlan, Situation,
    steps::{NodeRequest, RecoveryStep, Request, StepKind},
    survivors::{RecoveryStage, Survivor},
};
use crate::{
    scylla::{facts::placement::Placement, procedure::commands::Commands},
    stored::journal::{Mark, RecoveryState, loaded_name, snapshot_name},
    text::{
        listed,
        outline::{Entry, Section},
    },
};

pub(super) const DESCRIBE: &str = "DESCRIBE SCHEMA WITH INTERNALS";

pub(super) fn schema_request() -> Request {
    Request::Cql(vec![DESCRIBE.into()])
}

/// Returns the end of the name of the file with the schema, which lies beside the journal.
pub(super) fn schema_file(recovery: &RecoveryState) -> String {
    format!("schema-{}.cql", recovery.snapshot_tag())
}

/// Returns the step, unless no survivor stores rows, or the user does without it. Only a journal or
/// the first write shows its end.
pub(super) fn step<'s>(
    situation: &Situation<'_>,
    survivors: impl Iterator<Item = &'s Survivor<'s>>,
    (kind, tag): (StepKind, String),
    is_past: bool,
) -> Option<RecoveryStep> {
    // A version upgrade has no rollback without its snapshots.
    if situation.options.skips_snapshots && situation.new_release().is_none() {
        return None;
    }

    let begun = situation.begun.as_ref().filter(|begun| begun.snapshot_tag() == tag);
    let placement = situation.details.values().find_map(|details| details.placement.as_deref());
    let keyspaces = placement.map_or_default(Placement::keyspaces_for_snapshot);
    let request = Request::Snapshot { tag, keyspaces };

    let order = |node: &Survivor<'_>| NodeRequest {
        done: is_past || begun.is_some_and(|begun| begun.has_snapshot(node.name)),
        ..NodeRequest::new(node.name, request.clone())
    };
    let orders: Vec<_> = survivors.filter(|node| !node.facts.is_group0_node()).map(order).collect();
    if orders.is_empty() {
        return None;
    }

    let note = "It keeps each row that the survivors have now. It takes no space at first, and \
                can grow to the size of the node's data until it is deleted.";
    Some(RecoveryStep::new(kind, "Take a snapshot on every survivor", note, orders))
}

/// Whether the procedure with the state `recovery` is past the time for its snapshots.
pub(super) fn is_past_in_recovery_mode(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
) -> bool {
    let limit = if situation.options.is_carried_out {
        RecoveryStage::Forgot
    } else {
        RecoveryStage::Ordered
    };

    survivors.iter().any(|node| node.reached >= limit)
        || situation.begun.as_ref().is_some_and(RecoveryState::is_irreversible)
}

/// Returns each order for a snapshot, with its tag.
pub(super) fn orders(plan: &RecoveryPlan) -> impl Iterator<Item = (&NodeRequest, &String)> {
    plan.steps.iter().flat_map(|step| &step.orders).filter_map(|order| match &order.request {
        Request::Snapshot { tag, .. } => Some((order, tag)),
        _ => None,
    })
}

/// Returns the nodes that still get a snapshot.
pub(crate) fn open(plan: &RecoveryPlan) -> impl Iterator<Item = &String> {
    orders(plan).filter(|(order, _)| !order.done).map(|(order, _)| &order.node)
}

/// Returns the part of a final summary about the rows that only a snapshot has.
pub(crate) fn to_load(recovery: &RecoveryState, commands: &Commands) -> Vec<Section> {
    let mut sections = Vec::new();

    for load in recovery.loads().into_iter().filter(|load| !load.is_done) {
        let loss = format!(
            "ScyllaDB has dropped the last surviving replica of some rows of {}.",
            listed(&load.tables)
        );

        sections.push(match load.nodes.first() {
            None => Section::text(format!(
                "{loss} No survivor has a snapshot, so restore them from a backup."
            )),
            Some(node) => Section::new(
                format!(
                    "{loss} The snapshot has these rows, and this recovery has not loaded them. \
                     Load them before any further repair. The command refuses a table whose \
                     deleted rows could return:"
                ),
                commands.load(node, &load.snapshot, &load.tables).into_iter().map(Entry::Command),
            ),
        });
    }

    sections
}

/// Returns the part of a final summary that says how each snapshot is deleted.
pub(crate) fn to_delete(recovery: &RecoveryState) -> Vec<Section> {
    let loads = recovery.loads();
    let mut sections = Vec::new();

    for (tag, mut nodes) in recovery.snapshots() {
        nodes.retain(|node| {
            !recovery.has(&Mark::DeletedSnapshot { tag: tag.clone(), node: (*node).into() })
        });
        if nodes.is_empty() {
            continue;
        }

        let name = snapshot_name(&tag);
        let mut text = format!(
            "The snapshot {name} on {} has the rows from before the recovery. Once you trust the \
             cluster, free the disks of these nodes with `snapshot delete --name {name}`",
            listed(&nodes)
        );
        if loads.iter().any(|load| load.snapshot == name) {
            text.extend([
                " and, for the loaded tables, `snapshot delete --name ",
                &loaded_name(&name),
                "`",
            ]);
        }

        sections.push(Section::text(text + "."));
    }

    sections
}
