//! The steps that carry rows from disk to disk: into a new cluster, if no procedure recovers the
//! former one, or from a node that cannot stay a member. No step changes or deletes data of these nodes.

use super::{
    refusal::{NextStep, RecoveryReason},
    safety_snapshot,
};
use crate::{
    scylla::procedure::commands::Commands,
    stored::journal::{Mark, RecoveryState, snapshot_name},
    text::{
        outline::{Entry, Section},
        shell_word,
    },
};

/// Ends each refusal whose next step is a new cluster.
pub(super) const NEW_CLUSTER: &str =
    "load snapshots of the survivors into a new cluster, as `recovery-plan` prints.";
/// Ends each refusal whose next step is to give up a node that has rows.
pub(super) const SAVE_ROWS: &str =
    "save its rows before you declare it lost, as `recovery-plan` prints.";

/// The folder on the user's computer that gets the rows for a new cluster.
const FOLDER: &str = "rows";

/// Returns the steps to which these objections refer.
pub(crate) fn next_step(objections: &[RecoveryReason], commands: &Commands) -> Vec<Section> {
    let leading_to = |next_step| {
        objections.iter().filter(move |objection| objection.next_step == Some(next_step))
    };

    if let Some(objection) = leading_to(NextStep::NewCluster).next() {
        return into_new_cluster(&objection.nodes, commands);
    }

    let nodes: Vec<_> =
        leading_to(NextStep::SaveRows).flat_map(|objection| objection.nodes.clone()).collect();
    if nodes.is_empty() { Vec::new() } else { saved_rows(&nodes, commands) }
}

fn into_new_cluster(survivors: &[String], commands: &Commands) -> Vec<Section> {
    let saving = commands.snapshot(&format!("save {FOLDER}"), survivors);

    let mut sections = vec![
        Section::text(
            "These steps copy the rows of the survivors into a new cluster. Rows that only lost \
             nodes had need a backup.",
        ),
        Section::new(
            "1. Stop the clients. Save the rows, the schema and the roles in a folder with room \
             for the data of all survivors",
            [Entry::Command(saving)],
        ),
    ];
    sections.extend(fill_new_cluster(2, commands));
    sections
}

/// Returns the next step for survivors that start no more, although they have the snapshots of this recovery.
pub(crate) fn from_safety_snapshots(recovery: &RecoveryState, commands: &Commands) -> Vec<Section> {
    let mut snapshots = recovery.snapshots();
    let own = snapshots.remove_entry(&recovery.snapshot_tag());
    let Some((tag, nodes)) = own.or_else(|| snapshots.pop_last()) else { return Vec::new() };

    let nodes: Vec<_> = nodes.into_iter().map(str::to_owned).collect();
    let name = shell_word(&snapshot_name(&tag));
    let saving =
        commands.snapshot(&format!("save {FOLDER} --name {name} {}", only(&nodes)), &nodes);

    let schema = if recovery.has(&Mark::SavedSchema) {
        format!(
            "It is beside the journal, in the file whose name ends with {}. It lacks the passwords, \
             so set those again after the load.",
            safety_snapshot::schema_file(recovery)
        )
    } else {
        format!(
            "Take it from your backup, or from `{}` on a node that runs. The snapshot of each \
             table has that table's statement.",
            safety_snapshot::DESCRIBE
        )
    };

    let mut sections = vec![
        Section::text(
            "If no survivor starts any more, these steps copy their rows into a new cluster.",
        ),
        Section::new(
            "1. Save the snapshots in a folder with room for them",
            [Entry::Command(saving)],
        ),
        Section::new(format!("2. Write the schema to {FOLDER}/schema.cql"), [Entry::Item(schema)]),
    ];
    sections.extend(fill_new_cluster(3, commands));
    sections
}

/// The REST API takes a snapshot even while the node has no CQL.
fn saved_rows(nodes: &[String], commands: &Commands) -> Vec<Section> {
    let folder = shell_word(&format!("{FOLDER}-of-{}", nodes.join("-")));
    let saving = commands.snapshot(&format!("save {folder} {}", only(nodes)), nodes);
    let halting = Entry::item(
        "In a pod, `pkill -STOP -x scylla` halts a server that Kubernetes would start again. If \
         the server is the first process of its container, as in the images from 2027.1 on, send that \
         signal to its process from the Kubernetes node.",
    );

    vec![
        Section::text("These steps keep the rows of a node that you declare lost."),
        Section::new("1. Save its rows in a folder with room for them", [Entry::Command(saving)]),
        Section::new("2. Stop the node, and keep it stopped", [halting]),
        Section::text(
            "3. Add its host id to --lost, or to spec.recovery.confirmDead. Recover with \
             --skip-repair, or spec.recovery.skipRepair: after a repair, the load could bring \
             deleted rows back",
        ),
        Section::new("4. Load the rows", loading(&folder, "a survivor", commands)),
        Section::text("5. Repair all data, as the end of the recovery says"),
    ]
}

fn only(nodes: &[String]) -> String {
    format!("--node {}", shell_word(&nodes.join(",")))
}

fn fill_new_cluster(number: usize, commands: &Commands) -> [Section; 3] {
    let starting = Entry::item(
        "Give it the same release, data centres, authenticator and experimental features, enough \
         nodes and racks for each keyspace, and no former node as a seed. From 2026.2 on, it has a \
         superuser only with auth_superuser_name and auth_superuser_salted_password.",
    );
    let mut loading = loading(FOLDER, "one of its nodes", commands);
    loading
        .insert(0, Entry::item("Change the credentials in the command to those of its superuser."));

    [
        Section::new(format!("{number}. Start a new cluster"), [starting]),
        Section::new(
            format!("{}. Create the roles and the schema there, and load the rows", number + 1),
            loading,
        ),
        Section::text(format!("{}. Send the clients to the new cluster", number + 2)),
    ]
}

/// Returns the load of a folder through a node that only the user knows.
fn loading(folder: &str, node: &str, commands: &Commands) -> Vec<Entry> {
    let (variable, meaning) = commands.cluster_variable();
    let command =
        commands.snapshot_at(&format!("load {folder}"), &format!(r#""${{{variable}:?}}""#));

    vec![
        Entry::Item(format!("Set {variable} to the {meaning} of {node}.")),
        Entry::Command(command),
    ]
}
