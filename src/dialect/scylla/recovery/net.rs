//! The snapshot that each survivor gets before the first write. It keeps every row of their disks,
//! whatever the new group 0 does with them.

use super::{
    RecoveryPlan, Situation,
    steps::{NodeRequest, RecoveryStep, Request, StepKind},
    survivors::{RecoveryStage, Survivor},
};
use crate::{
    dialect::scylla::{
        cluster::{storage::USUAL_FOLDER, survey::Survey},
        procedure::commands::Commands,
    },
    model::{
        journal::{RecoveryState, snapshot_tag},
        outline::{Entry, Section},
        table_name::TableName,
        text::{listed, shell_word},
    },
};
use uuid::Uuid;

pub(super) const DESCRIBE: &str = "DESCRIBE SCHEMA WITH INTERNALS";

/// The most bytes of table names in one command, which must fit into a line of the status.
const NAMES_MAX: usize = 100;

/// Returns the arguments of `nodetool` that take the snapshot with this tag.
pub(crate) fn arguments(tag: &str) -> String {
    format!("snapshot -t group0-{tag}")
}

/// Returns the request for the snapshot before the recovery of this group.
pub(super) fn request(former: Uuid) -> Request {
    Request::Nodetool(arguments(&snapshot_tag(former)))
}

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
    (kind, former): (StepKind, Uuid),
    is_past: bool,
) -> Option<RecoveryStep> {
    // A jump has no way back without its snapshots.
    if situation.wishes.skips_snapshots && situation.jump().is_none() {
        return None;
    }

    let begun = situation.begun.as_ref().filter(|begun| begun.group.0 == former);
    let order = |node: &Survivor<'_>| NodeRequest {
        done: is_past || begun.is_some_and(|begun| begun.has_snapshot(node.name)),
        ..NodeRequest::new(node.name, request(former))
    };
    let orders: Vec<_> = survivors.filter(|node| !node.facts.is_group0_node()).map(order).collect();
    if orders.is_empty() {
        return None;
    }

    let note = "It keeps each row that the survivors have now. It takes no room at first, and \
                grows to the size of the node's data until you delete it.";
    Some(RecoveryStep::new(kind, "Take a snapshot on every survivor", note, orders))
}

/// Whether the procedure with the state `recovery` is past the time for its snapshots.
pub(super) fn is_past_in_recovery_mode(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
) -> bool {
    let limit = if situation.wishes.is_carried_out {
        RecoveryStage::Forgot
    } else {
        RecoveryStage::Ordered
    };

    survivors.iter().any(|node| node.reached >= limit)
        || situation.begun.as_ref().is_some_and(RecoveryState::is_irreversible)
}

/// Returns the nodes that still get a snapshot.
pub(crate) fn open(plan: &RecoveryPlan) -> impl Iterator<Item = &String> {
    let snapshot = plan.group.map(request);
    let orders = plan.steps.iter().flat_map(|step| &step.orders);

    orders
        .filter(move |order| !order.done && Some(&order.request) == snapshot.as_ref())
        .map(|order| &order.node)
}

/// Returns the folder with the keyspaces of this node.
pub(super) fn data_folder<'a>(survey: &'a Survey, name: &str) -> &'a str {
    let host = survey.nodes.iter().find(|node| node.name == name).and_then(|node| node.host_id);
    let told = host.and_then(|host| survey.vitals.get(&host)?.options.as_ref()?.data_folder());

    told.unwrap_or(USUAL_FOLDER)
}

/// Returns the part of an ending about the rows that only a snapshot has.
pub(crate) fn to_load(
    recovery: &RecoveryState,
    survey: &Survey,
    commands: &Commands,
) -> Vec<Section> {
    let snapshots = recovery.snapshots();
    let mut sections = Vec::new();

    for (tag, tables) in recovery.dropped_tables() {
        let loss = format!(
            "ScyllaDB has dropped the last surviving replica of some rows of {}.",
            listed(&tables)
        );

        // A former release has given its snapshots another tag.
        let Some((tag, nodes)) = snapshots.get_key_value(tag).or(snapshots.first_key_value())
        else {
            sections.push(Section::text(format!(
                "{loss} No survivor has a snapshot, so restore them from a backup."
            )));
            continue;
        };

        let mut section = Section::text(format!(
            "{loss} The snapshot has these rows. Load them now, one command after the other:"
        ));
        for node in nodes {
            let loads = in_words(&tables).into_iter();
            section.entries.extend(
                loads.map(|names| Entry::Command(load(node, tag, &names, survey, commands))),
            );
        }
        sections.push(section);
    }

    sections
}

/// Returns the part of an ending that says how each snapshot is loaded, and how it is deleted.
pub(crate) fn to_delete(
    recovery: &RecoveryState,
    survey: &Survey,
    commands: &Commands,
) -> Vec<Section> {
    let truncated: Vec<_> = recovery.truncated_tables().collect();
    let mut sections = Vec::new();

    for (tag, nodes) in recovery.snapshots() {
        let title = format!(
            "The snapshot group0-{tag} on {} has the rows from before the recovery. If a table \
             lacks rows, set TABLE to its KEYSPACE/NAME, and run this for each of these nodes. Rows \
             that were deleted or truncated since can return:",
            listed(&nodes)
        );
        let example = load(nodes[0], &tag, r#""${TABLE:?}""#, survey, commands);
        sections.push(Section::new(title, [Entry::Command(example)]));

        if !truncated.is_empty() {
            sections.push(Section::text(format!(
                "Do not load {}, which a TRUNCATE has emptied.",
                listed(&truncated)
            )));
        }
        sections.push(Section::text(format!(
            "Once you trust the cluster, free the disks of these nodes with `nodetool \
             clearsnapshot -t group0-{tag}`."
        )));
    }

    sections
}

/// Returns the tables as words of a shell, as many in each line as fit.
fn in_words(tables: &[&str]) -> Vec<String> {
    let mut lines = Vec::<String>::new();

    for name in tables {
        let TableName { keyspace, table } = TableName::read(name);
        let word = shell_word(&format!("{keyspace}/{table}"));

        match lines.last_mut().filter(|line| line.len() + word.len() < NAMES_MAX) {
            Some(line) => line.extend([" ", &word]),
            None => lines.push(word),
        }
    }

    lines
}

/// Returns the command that streams these tables from one node's snapshot to their replicas. The
/// server deletes the files that it has loaded, so it gets links.
fn load(node: &str, tag: &str, tables: &str, survey: &Survey, commands: &Commands) -> String {
    // The name of a table's folder ends with its id, and that of another table may begin alike.
    let folder = format!("{}/\"$t\"-{}", shell_word(data_folder(survey, node)), "?".repeat(32));
    let refresh =
        commands.nodetool_in_script(node, r#"refresh --load-and-stream "${t%/*}" "${t#*/}""#);

    let script = format!(
        r#"for t; do cd {folder}/snapshots/group0-{tag}; for f in *-big-*; do [ ! -e "$f" ] || ln -f "$f" ../../upload/; done; {refresh}; done"#
    );
    commands.as_owner(node, &format!("sh -ec {} sh {tables}", shell_word(&script)))
}
