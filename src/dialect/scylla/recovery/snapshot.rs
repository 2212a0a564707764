//! The steps that carry rows from disk to disk: into a new cluster, if no procedure recovers the
//! former one, or from a node that cannot stay a member. No step changes or deletes data of these nodes.

use super::{net, refusal::Refusal};
use crate::{
    dialect::scylla::{
        findings::finding::Remedy,
        procedure::{
            commands::Commands,
            request::{NodeRequest, Request},
        },
    },
    model::{
        journal::DatabaseRecovery,
        outline::{command, item},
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

/// Returns the steps to which these refusals refer, as an outline.
pub(crate) fn way_on(refusals: &[Refusal], commands: &Commands) -> Vec<String> {
    let ending = |end| refusals.iter().filter(move |refusal| refusal.message.ends_with(end));

    if let Some(refusal) = ending(NEW_CLUSTER).next() {
        return into_new_cluster(&refusal.nodes, commands);
    }

    let nodes: Vec<_> = ending(SAVE_ROWS).flat_map(|refusal| refusal.nodes.clone()).collect();
    if nodes.is_empty() { Vec::new() } else { saved_rows(&nodes, commands) }
}

fn into_new_cluster(survivors: &[String], commands: &Commands) -> Vec<String> {
    let mut lines = vec![
        format!(
            "These steps copy the rows of the survivors into a new cluster. Rows that only lost \
             nodes had need a backup. {SET_DATA}"
        ),
        "1. Stop the clients, and save the schema and the roles".into(),
    ];

    // Without a login, nobody is the superuser that may read passwords or create roles.
    let (passwords, filter) = if commands.0.cql.role.is_some() {
        (" AND PASSWORDS", "")
    } else {
        ("", " | grep -v '^CREATE ROLE'")
    };
    let describe = Request::Cql(vec![format!("{}{passwords}", net::DESCRIBE)]);
    let describe = |node| commands.of(&NodeRequest::new(node, describe), false).concat();
    lines.extend(survivors.first().map(|node| command(describe(node) + filter + " >schema.cql")));

    lines.push("2. Take a snapshot on each survivor, and pack it where there is room".into());
    for (number, node) in (1..).zip(survivors) {
        // An earlier attempt may have left an outdated snapshot.
        for arguments in [format!("clearsnapshot -t group0-{TAG}"), net::arguments(TAG)] {
            let line = commands.of(&NodeRequest::new(node, Request::Nodetool(arguments)), false);
            lines.push(command(format!("{}  # on {node}", line.concat())));
        }
        lines.push(pack(number, node, TAG));
    }

    lines.extend(fill_new_cluster());
    lines
}

/// Returns the way on for survivors that start no more, although they have the snapshots of this recovery.
pub(crate) fn from_net(recovery: &DatabaseRecovery) -> Vec<String> {
    let mut snapshots = recovery.snapshots();
    let own = snapshots.remove_entry(&DatabaseRecovery::snapshot_tag(recovery.group.0));
    let Some((tag, nodes)) = own.or_else(|| snapshots.pop_last()) else { return Vec::new() };

    let schema = if recovery.has_saved_schema() {
        format!(
            "It is in {}, beside the journal. It lacks the passwords.",
            net::schema_file(recovery)
        )
    } else {
        format!(
            "Take it from your backup, or from `{}` on a node that runs. The snapshot of each \
             table has that table's statement.",
            net::DESCRIBE
        )
    };
    let mut lines = vec![
        format!(
            "If no survivor starts any more, these steps copy their rows into a new cluster. {SET_DATA}"
        ),
        "1. Write the schema to schema.cql".into(),
        item(schema),
        "2. Pack the snapshot of each survivor where there is room".into(),
    ];

    lines.extend((1..).zip(nodes).map(|(number, node)| pack(number, node, &tag)));
    lines.extend(fill_new_cluster());
    lines
}

/// The REST API takes a snapshot even while the node has no CQL.
fn saved_rows(nodes: &[String], commands: &Commands) -> Vec<String> {
    const PATH: &str = "/storage_service/snapshots?tag=group0-copy";

    let mut lines = vec![
        format!("These steps keep the rows of a node that you give up. {SET_DATA}"),
        "1. Take a snapshot, and pack it where there is room".into(),
    ];
    for (number, node) in (1..).zip(nodes) {
        for method in ["DELETE", "POST"] {
            let request = commands.remedy(node, &Remedy::Rest(method, PATH)).concat();
            lines.push(command(format!("{request}  # on {node}")));
        }
        lines.push(pack(number, node, TAG));
    }

    lines.extend([
        "2. Copy the files to a survivor, and keep the node stopped".into(),
        item("In a pod, `pkill -STOP -x scylla` halts a server that Kubernetes would start again."),
        "3. Add its host id to --lost, or to spec.recovery.confirmDead, and recover".into(),
        "4. On that survivor, load the tables. Their views fill by themselves".into(),
        item(
            "Set NEW to its address, and add your login to cqlsh. Take each table out of \
             schema.cql that was truncated since the snapshot.",
        ),
        command(r#"cqlsh "$NEW" -e 'DESCRIBE SCHEMA' >schema.cql"#),
    ]);
    lines.extend(load());
    lines
}

fn pack(number: usize, node: &str, tag: &str) -> String {
    command(format!(
        "(cd {DATA} && sudo tar -c -- */*/snapshots/group0-{tag}) >survivor-{number}.tar  # on {node}"
    ))
}

fn fill_new_cluster() -> Vec<String> {
    let mut lines = vec![
        "3. Start a new cluster".into(),
        item(
            "Give it the same release and data centres, enough nodes and racks for each keyspace, \
              and no former node as a seed. Copy the files to one of its nodes.",
        ),
        "4. On that node, create the schema, and load the tables. Their views fill by themselves"
            .into(),
        item("Set NEW to its address, and add your login to cqlsh."),
        item("cqlsh may say that your own role exists already. It goes on after that error."),
        command(r#"cqlsh "$NEW" -f schema.cql"#),
    ];

    lines.extend(load());
    lines.push("5. Compare the data, and send the clients to the new cluster".into());
    lines
}

fn load() -> impl Iterator<Item = String> {
    let script = include_str!("load-snapshots.sh").lines();
    script.filter(|line| !line.starts_with('#')).map(command)
}
