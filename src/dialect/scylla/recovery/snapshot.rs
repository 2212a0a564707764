//! The way on for a cluster that no procedure recovers on its releases: its rows go into a
//! new cluster. No step changes or deletes data of the survivors.

use crate::{
    dialect::scylla::procedure::{
        commands::Commands,
        request::{NodeRequest, Request},
    },
    model::outline::{command, item},
};

const DATA: &str = r#""${DATA:-/var/lib/scylla/data}""#;

/// Returns the steps as an outline.
pub(crate) fn lines(survivors: &[String], commands: &Commands) -> Vec<String> {
    let of = |node: &String, request| commands.of(&NodeRequest::new(node, request), false).concat();
    // Without a login, nobody is the superuser that may read passwords or create roles.
    let (passwords, filter) = if commands.0.cql.role.is_some() {
        (" AND PASSWORDS", "")
    } else {
        ("", " | grep -v '^CREATE ROLE'")
    };
    let describe = Request::Cql(vec![format!("DESCRIBE SCHEMA WITH INTERNALS{passwords}")]);
    let mut lines = vec![
        "These steps copy the rows of the survivors into a new cluster. Rows that only lost nodes \
         had need a backup. Set DATA if the data is not in /var/lib/scylla/data."
            .into(),
        "1. Stop the clients, and save the schema and the roles".into(),
    ];
    lines.extend(survivors.first().map(|it| command(of(it, describe) + filter + " >schema.cql")));
    lines.push("2. Take a snapshot on each survivor, and pack it where there is room".into());
    for (number, node) in (1..).zip(survivors) {
        let snapshot = of(node, Request::Nodetool("snapshot -t group0".into()));
        let pack =
            format!("(cd {DATA} && sudo tar -c -- */*/snapshots/group0*) >survivor-{number}.tar");
        lines.extend([snapshot, pack].map(|line| command(format!("{line}  # on {node}"))));
    }
    lines.extend([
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
    ]);
    let script = include_str!("load-snapshots.sh").lines();
    lines.extend(script.filter(|line| !line.starts_with('#')).map(command));
    lines.push("5. Compare the data, and send the clients to the new cluster".into());
    lines
}
