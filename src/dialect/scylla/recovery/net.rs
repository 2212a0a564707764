//! The snapshot that each survivor gets before the first write. It keeps every row of their disks,
//! whatever the new group 0 does with them.

use super::{
    RecoveryInput, RecoveryPlan,
    steps::{NodeRequest, RecoveryStep, Request, StepKind},
    survivors::{RecoveryStage, Survivor},
};
use crate::{
    dialect::scylla::{
        cluster::{storage::USUAL_FOLDER, survey::Survey},
        procedure::commands::Commands,
    },
    model::{
        journal::DatabaseRecovery,
        outline::command,
        table_name::TableName,
        text::{listed, shell_word},
    },
};
use uuid::Uuid;

pub(super) const DESCRIBE: &str = "DESCRIBE SCHEMA WITH INTERNALS";

const TITLE: &str = "Take a snapshot on every survivor";
const TAKE: &str = "snapshot -t group0-";

/// The most bytes of table names in one command, which must fit into a line of the status.
const NAMES_MAX: usize = 100;

/// Returns the arguments of `nodetool` that take the snapshot with this tag.
pub(crate) fn arguments(tag: &str) -> String {
    format!("{TAKE}{tag}")
}

/// Returns the tag, if this request takes a snapshot.
pub(crate) fn tag_of(request: &Request) -> Option<&str> {
    let Request::Nodetool(arguments) = request else { return None };
    arguments.strip_prefix(TAKE)
}

/// Returns the name of the file with the schema, which lies beside the journal.
pub(super) fn schema_file(recovery: &DatabaseRecovery) -> String {
    format!("schema-{}.cql", DatabaseRecovery::snapshot_tag(recovery.group.0))
}

/// Returns the step, unless no survivor stores rows. Only a journal or the first write shows its end.
pub(super) fn step<'s>(
    input: &RecoveryInput,
    survivors: impl Iterator<Item = &'s Survivor<'s>>,
    (kind, former): (StepKind, Uuid),
    is_past: bool,
) -> Option<RecoveryStep> {
    let begun = input.begun.as_ref().filter(|begun| begun.group.0 == former);
    let request = Request::Nodetool(arguments(&DatabaseRecovery::snapshot_tag(former)));

    let order = |node: &Survivor<'_>| NodeRequest {
        done: is_past || begun.is_some_and(|begun| begun.has_snapshot(node.name)),
        ..NodeRequest::new(node.name, request.clone())
    };
    let orders: Vec<_> = survivors.filter(|node| !node.facts.is_group0_node()).map(order).collect();

    let note = "It keeps each row that the survivors have now. It takes no room at first, and \
                grows to the size of the node's data until you delete it.";
    (!orders.is_empty()).then(|| RecoveryStep::new(kind, TITLE, note, orders))
}

/// Whether the procedure with the state `recovery` is past the time for its snapshots.
pub(super) fn is_past_in_recovery_mode(input: &RecoveryInput, survivors: &[Survivor<'_>]) -> bool {
    let limit = if input.is_carried_out { RecoveryStage::Forgot } else { RecoveryStage::Ordered };

    survivors.iter().any(|node| node.reached >= limit)
        || input.begun.as_ref().is_some_and(|begun| begun.is_irreversible)
}

/// Takes the step out of a plan, for a user who has accepted that risk.
pub(crate) fn remove(plan: &mut RecoveryPlan) {
    plan.steps.retain(|step| step.title != TITLE);
}

/// Returns the nodes that still get a snapshot, with its tag.
pub(crate) fn open(plan: &RecoveryPlan) -> impl Iterator<Item = (&String, &str)> {
    let orders = plan.steps.iter().flat_map(|step| &step.orders).filter(|order| !order.done);
    orders.filter_map(|order| Some((&order.node, tag_of(&order.request)?)))
}

/// Returns the folder with the keyspaces of this node.
pub(super) fn data_folder<'a>(survey: &'a Survey, name: &str) -> &'a str {
    let host = survey.nodes.iter().find(|node| node.name == name).and_then(|node| node.host_id);
    let told = host.and_then(|host| survey.vitals.get(&host)?.options.as_ref()?.data_folder());

    told.unwrap_or(USUAL_FOLDER)
}

/// Returns the lines of an ending about the rows that only a snapshot has.
pub(crate) fn to_load(
    recovery: &DatabaseRecovery,
    survey: &Survey,
    commands: &Commands,
) -> Vec<String> {
    let snapshots = recovery.snapshots();
    let mut lines = Vec::new();

    for (tag, tables) in recovery.dropped_tables() {
        let loss = format!(
            "ScyllaDB has dropped the last surviving replica of some rows of {}.",
            listed(&tables)
        );

        // A former release has given its snapshots another tag.
        let Some((tag, nodes)) = snapshots.get_key_value(tag).or(snapshots.first_key_value())
        else {
            lines
                .push(format!("{loss} No survivor has a snapshot, so restore them from a backup."));
            continue;
        };

        lines.push(format!(
            "{loss} The snapshot has these rows. Load them now, one command after the other:"
        ));
        for node in nodes {
            let loads = in_words(&tables).into_iter();
            lines.extend(loads.map(|names| command(load(node, tag, &names, survey, commands))));
        }
    }

    lines
}

/// Returns the lines of an ending that say how each snapshot is loaded, and how it is deleted.
pub(crate) fn to_delete(
    recovery: &DatabaseRecovery,
    survey: &Survey,
    commands: &Commands,
) -> Vec<String> {
    let truncated: Vec<_> = recovery.truncated_tables().collect();
    let mut lines = Vec::new();

    for (tag, nodes) in recovery.snapshots() {
        lines.push(format!(
            "The snapshot group0-{tag} on {} has the rows from before the recovery. If a table \
             lacks rows, set TABLE to its KEYSPACE/NAME, and run this for each of these nodes. Rows \
             that were deleted or truncated since can return:",
            listed(&nodes)
        ));
        lines.push(command(load(nodes[0], &tag, r#""${TABLE:?}""#, survey, commands)));

        if !truncated.is_empty() {
            lines
                .push(format!("Do not load {}, which a TRUNCATE has emptied.", listed(&truncated)));
        }
        lines.push(format!(
            "Once you trust the cluster, free the disks of these nodes with `nodetool \
             clearsnapshot -t group0-{tag}`."
        ));
    }

    lines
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
