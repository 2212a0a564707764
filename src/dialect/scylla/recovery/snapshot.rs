//! The steps that carry rows from disk to disk: into a new cluster, if no procedure recovers the
//! former one, or from a node that cannot stay a member. No step changes or deletes data of these nodes.

use super::{
    net,
    refusal::{Refusal, WayOn},
};
use crate::{
    dialect::scylla::{
        findings::finding::Remedy,
        procedure::{
            commands::Commands,
            request::{NodeRequest, Request},
        },
    },
    model::{
        journal::{Mark, RecoveryState},
        outline::{Entry, Section},
    },
};

/// Ends each refusal whose way on is a new cluster.
pub(super) const NEW_CLUSTER: &str =
    "load snapshots of the survivors into a new cluster, as `recovery-plan` prints.";
/// Ends each refusal whose way on is to give up a node that has rows.
pub(super) const SAVE_ROWS: &str =
    "save its rows before you give it up, as `recovery-plan` prints.";

const DATA: &str = r#""${DATA:-/var/lib/scylla/data}""#;
const SET_DATA: &str = "Set DATA if the data is not in /var/lib/scylla/data.";
const TAG: &str = "copy";
/// A snapshot consists of hard links. When a compaction deletes the other link, GNU tar takes the
/// file for changed, and exits with 1. Its errors have the code 2.
const TAR: &str = r#"sh -c 'tar -c --warning=no-file-changed -- "$@" || [ $? = 1 ]' tar"#;
/// ScyllaDB describes only the role `cassandra` with `IF NOT EXISTS`.
const KEEP_ROLES: &str =
    "sed -i -E 's/^CREATE ROLE (IF NOT EXISTS )?/CREATE ROLE IF NOT EXISTS /' schema.cql";

/// Returns the steps to which these objections refer.
pub(crate) fn way_on(objections: &[Refusal], commands: &Commands) -> Vec<Section> {
    let leading_to = |way| objections.iter().filter(move |objection| objection.way_on == Some(way));

    if let Some(objection) = leading_to(WayOn::NewCluster).next() {
        return into_new_cluster(&objection.nodes, commands);
    }

    let nodes: Vec<_> =
        leading_to(WayOn::SaveRows).flat_map(|objection| objection.nodes.clone()).collect();
    if nodes.is_empty() { Vec::new() } else { saved_rows(&nodes, commands) }
}

fn into_new_cluster(survivors: &[String], commands: &Commands) -> Vec<Section> {
    let command = |node, request| commands.of(&NodeRequest::new(node, request), false).concat();

    // Without a login, nobody is the superuser that may read passwords or create roles.
    let (passwords, filter) = if commands.0.cql.role.is_some() {
        (" AND PASSWORDS", "")
    } else {
        ("", " | grep -v '^CREATE ROLE'")
    };
    let describe = Request::Cql(vec![format!("{}{passwords}", net::DESCRIBE)]);
    let saving = survivors
        .first()
        .map(|node| Entry::Command(command(node, describe) + filter + " >schema.cql"));

    let mut packing = Vec::new();
    for (number, node) in (1..).zip(survivors) {
        // An earlier attempt may have left an outdated snapshot.
        for arguments in [format!("clearsnapshot -t group0-{TAG}"), net::arguments(TAG)] {
            packing.push(Entry::Command(format!(
                "{}  # on {node}",
                command(node, Request::Nodetool(arguments))
            )));
        }
        packing.push(pack(number, node, TAG));
    }

    let mut sections = vec![
        Section::text(format!(
            "These steps copy the rows of the survivors into a new cluster. Rows that only lost \
             nodes had need a backup. {SET_DATA}"
        )),
        Section::new("1. Stop the clients, and save the schema and the roles", saving),
        Section::new(
            "2. Take a snapshot on each survivor, and pack it where there is room",
            packing,
        ),
    ];
    sections.extend(fill_new_cluster());
    sections
}

/// Returns the way on for survivors that start no more, although they have the snapshots of this recovery.
pub(crate) fn from_net(recovery: &RecoveryState) -> Vec<Section> {
    let mut snapshots = recovery.snapshots();
    let own = snapshots.remove_entry(&recovery.snapshot_tag());
    let Some((tag, nodes)) = own.or_else(|| snapshots.pop_last()) else { return Vec::new() };

    let schema = if recovery.has(&Mark::SavedSchema) {
        format!(
            "It is beside the journal, in the file whose name ends with {}. It lacks the passwords.",
            net::schema_file(recovery)
        )
    } else {
        format!(
            "Take it from your backup, or from `{}` on a node that runs. The snapshot of each \
             table has that table's statement.",
            net::DESCRIBE
        )
    };
    let packing = (1..).zip(nodes).map(|(number, node)| pack(number, node, &tag));

    let mut sections = vec![
        Section::text(format!(
            "If no survivor starts any more, these steps copy their rows into a new cluster. {SET_DATA}"
        )),
        Section::new("1. Write the schema to schema.cql", [Entry::Item(schema)]),
        Section::new("2. Pack the snapshot of each survivor where there is room", packing),
    ];
    sections.extend(fill_new_cluster());
    sections
}

/// The REST API takes a snapshot even while the node has no CQL.
fn saved_rows(nodes: &[String], commands: &Commands) -> Vec<Section> {
    const PATH: &str = "/storage_service/snapshots?tag=group0-copy";

    let mut packing = Vec::new();
    for (number, node) in (1..).zip(nodes) {
        for method in ["DELETE", "POST"] {
            let request = commands.remedy(node, &Remedy::Rest(method, PATH)).concat();
            packing.push(Entry::Command(format!("{request}  # on {node}")));
        }
        packing.push(pack(number, node, TAG));
    }

    let halting = Entry::item(
        "In a pod, `pkill -STOP -x scylla` halts a server that Kubernetes would start again.",
    );
    let loading = [
        Entry::item(
            "Set NEW to its address, and add your login to cqlsh. Take each table out of \
             schema.cql that was truncated since the snapshot.",
        ),
        Entry::Command(r#"cqlsh "$NEW" -e 'DESCRIBE SCHEMA' >schema.cql"#.into()),
    ];

    vec![
        Section::text(format!("These steps keep the rows of a node that you give up. {SET_DATA}")),
        Section::new("1. Take a snapshot, and pack it where there is room", packing),
        Section::new("2. Copy the files to a survivor, and keep the node stopped", [halting]),
        Section::text("3. Add its host id to --lost, or to spec.recovery.confirmDead, and recover"),
        Section::new(
            "4. On that survivor, load the tables. Their views fill by themselves",
            loading.into_iter().chain(load()),
        ),
    ]
}

fn pack(number: usize, node: &str, tag: &str) -> Entry {
    Entry::Command(format!(
        "(cd {DATA} && sudo {TAR} */*/snapshots/group0-{tag}) >survivor-{number}.tar  # on {node}"
    ))
}

fn fill_new_cluster() -> [Section; 3] {
    let starting = Entry::item(
        "Give it the same release and data centres, enough nodes and racks for each keyspace, \
         and no former node as a seed. Copy the files to one of its nodes.",
    );
    let loading = [
        Entry::item("Set NEW to its address, and add your login to cqlsh."),
        Entry::item("A role that the new cluster has already, such as yours, keeps its password."),
        Entry::Command(format!(r#"{KEEP_ROLES} && cqlsh "$NEW" -f schema.cql"#)),
    ];

    [
        Section::new("3. Start a new cluster", [starting]),
        Section::new(
            "4. On that node, create the schema, and load the tables. Their views fill by themselves",
            loading.into_iter().chain(load()),
        ),
        Section::text("5. Compare the data, and send the clients to the new cluster"),
    ]
}

fn load() -> impl Iterator<Item = Entry> {
    let script = include_str!("load-snapshots.sh").lines();
    script.filter(|line| !line.starts_with('#')).map(|line| Entry::Command(line.into()))
}
