//! Lists and deletes the snapshots that the nodes keep.

use super::{answering, args::SnapshotOptions, confirm, read_for, say};
use crate::{
    cli::connection::source::{ClusterReading, Purpose, Source},
    client::route::Route,
    scylla::findings::snapshots::own_tag,
    text::{aligned, byte_size, counted, listed},
};
use futures::future::join_all;
use std::collections::BTreeMap;

/// The snapshots of the chosen nodes.
#[derive(Default)]
struct Kept {
    /// The nodes that have each snapshot, with the bytes that only the snapshot takes there.
    holders: BTreeMap<String, Vec<(Route, u64)>>,
    /// The nodes whose snapshots are unknown.
    unread: Vec<String>,
}

impl Kept {
    async fn read(
        source: &Source,
        cluster: &ClusterReading,
        chosen: &[String],
    ) -> Result<Self, String> {
        let is_chosen = |node: &String| chosen.is_empty() || chosen.contains(node);
        let mut routes = answering(cluster)?;
        routes.retain(|route| is_chosen(&route.to_string()));

        let mut kept = Self::default();
        let silent = cluster.cluster_facts.nodes.iter().filter(|node| node.answer.is_err());
        kept.unread.extend(silent.map(|node| node.name.clone()).filter(is_chosen));

        let access = &source.settings.access;
        let lists = join_all(routes.iter().map(|route| access.snapshots(route))).await;
        for (route, list) in routes.into_iter().zip(lists) {
            for (name, bytes) in list.map_err(|why| format!("{route}: {why}"))? {
                kept.holders.entry(name).or_default().push((route.clone(), bytes));
            }
        }

        Ok(kept)
    }

    fn gap(&self) -> String {
        if self.unread.is_empty() {
            return String::new();
        }
        format!(
            " These nodes do not answer, so their snapshots are unknown: {}.",
            listed(&self.unread)
        )
    }
}

pub(super) async fn list(source: &mut Source, options: &SnapshotOptions) -> Result<String, String> {
    let cluster = read_for(Purpose::Recovery, source, &options.node).await?;
    let mut kept = Kept::read(source, &cluster, &options.node).await?;
    kept.holders.retain(|name, _| options.name.as_ref().is_none_or(|wanted| wanted == name));

    if kept.holders.is_empty() {
        return Ok(format!("No snapshot was found.{}\n", kept.gap()));
    }

    let mut rows = vec![["SNAPSHOT", "NODE", "SIZE", "TAKEN BY"].map(String::from).to_vec()];
    for (name, holders) in &kept.holders {
        let owner = if own_tag(name).is_some() { "group0" } else { "another tool" };
        for (route, bytes) in holders {
            rows.push(vec![name.clone(), route.to_string(), byte_size(*bytes), owner.into()]);
        }
    }

    let table = aligned(&rows).join("\n");
    Ok(format!("{table}\n\nSIZE is the space that a deletion would free now.{}\n", kept.gap()))
}

pub(super) async fn delete(
    source: &mut Source,
    options: &SnapshotOptions,
    name: &str,
) -> Result<String, String> {
    let Some(tag) = own_tag(name) else {
        return Err(format!(
            "group0 has not taken the snapshot {name}, and a backup may depend on it. Delete it \
             with the tool that has taken it, or with `nodetool clearsnapshot`"
        ));
    };

    source.lists_snapshots = true;
    let cluster = read_for(Purpose::Health, source, &options.node).await?;
    let kept = Kept::read(source, &cluster, &options.node).await?;
    let Some(holders) = kept.holders.get(name) else {
        return Ok(format!("No node that answers has the snapshot {name}.{}", kept.gap()));
    };

    let mut plan = warnings(&cluster, name)?;
    for (route, bytes) in holders {
        plan.push(format!(
            "delete the snapshot {name} on {route}, which frees {}",
            byte_size(*bytes)
        ));
    }
    confirm(&cluster, options, &plan)?;

    for (route, _) in holders {
        let deleted = source.settings.access.delete_snapshot(route, tag).await;
        deleted.map_err(|failure| {
            format!(
                "{route} still has the snapshot {name}: {}. A deletion needs the REST API of each \
                 node, which --ssh reaches on servers",
                failure.reason()
            )
        })?;
        say(format!("deleted {name} on {route}"));
    }

    Ok(format!("Deleted the snapshot {name} on {}.{}", counted(holders.len(), "node"), kept.gap()))
}

/// Fails if the snapshot is known to be needed, and otherwise says what could not be ruled out.
fn warnings(cluster: &ClusterReading, name: &str) -> Result<Vec<String>, String> {
    let facts = &cluster.cluster_facts;
    let mut unloaded = facts.unloaded.known().into_iter().flatten();

    if let Some(rows) = unloaded.find(|rows| rows.snapshot == name) {
        return Err(format!(
            "the snapshot {name} has the only copy of some rows of {}, so it was not deleted. Load \
             them first, with the command that `health` prints",
            listed(&Vec::from_iter(&rows.tables))
        ));
    }
    if !name.starts_with("group0-before-") || name.ends_with("-loaded") {
        return Ok(Vec::new());
    }

    if facts.has_open_recovery() {
        return Err(format!(
            "a recovery is under way, and may still need the snapshot {name}. Finish it first"
        ));
    }
    if facts.unloaded.known().is_some() {
        return Ok(Vec::new());
    }
    Ok(vec![
        "the journal of the recovery was not read, so it is UNKNOWN whether this snapshot has the \
         only copy of some rows"
            .into(),
    ])
}
