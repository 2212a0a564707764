//! `snapshot` saves the rows of a ScyllaDB cluster in a folder, and loads them into a cluster: from that
//! folder, or from a snapshot that its nodes have. It also lists and deletes the snapshots that are [`kept`]
//! on the nodes.

pub(super) mod args;
mod kept;

use super::{
    connection::source::{ClusterReading, Purpose, Source},
    options::recover::LITTLE_SPACE,
    terminal,
};
use crate::{
    client::{
        route::Route,
        scylla::load::{
            Transfer,
            folder::Manifest,
            loader::{Loaded, Loader},
            save::Saving,
        },
    },
    error::Error,
    scylla::{
        facts::answer::{Node, ReadFailure},
        findings::storage::USUAL_FOLDER,
        instance::Configuration,
    },
    servers::host::{hooks::Hooks, inspections},
    signals::Signals,
    stored::journal::SnapshotLoad,
    text::{counted, listed, printable},
};
use args::{DELETED_ROWS, Operation, SnapshotArguments, SnapshotOptions};
use k8s_openapi::jiff::Timestamp;
use std::{path::Path, sync::Arc};

pub async fn run(SnapshotArguments { options, cluster }: &SnapshotArguments) -> Result<u8, Error> {
    if cluster.from.is_some() {
        return Err(Error::mistake("saved facts have no rows. Give --hosts or --namespace"));
    }
    let needs_files = matches!(options.operation, Operation::Save | Operation::Load);
    if needs_files && cluster.namespace.is_none() && !cluster.ssh {
        return Err(Error::mistake("only ssh reaches the files of the nodes, so add --ssh"));
    }

    of_source(Source::of(cluster).await?, options).await
}

pub(super) async fn of_source(mut source: Source, options: &SnapshotOptions) -> Result<u8, Error> {
    let outcome = match (options.operation, &options.folder, &options.name) {
        (Operation::Save, Some(folder), _) => Box::pin(save(&mut source, options, folder)).await,
        (Operation::Save, None, _) => Err("name the folder that gets the rows".into()),
        (Operation::Load, Some(folder), None) => {
            Box::pin(load_folder(&mut source, options, folder)).await
        }
        (Operation::Load, None, Some(name)) if !options.table.is_empty() => {
            let load = SnapshotLoad {
                snapshot: name.clone(),
                tables: options.table.clone(),
                ..SnapshotLoad::default()
            };
            Box::pin(load_snapshot(&mut source, options, &load)).await
        }
        (Operation::Load, ..) => Err("give either a folder, or --name and --table".into()),
        (Operation::List, None, _) => {
            let table = Box::pin(kept::list(&mut source, options)).await;
            terminal::write(&table.map_err(|why| Error::mistake(printable(&why)))?);
            return Ok(0);
        }
        (Operation::List, Some(_), _) => {
            Err("`list` reads the nodes, so it takes no folder".into())
        }
        (Operation::Delete, None, Some(name)) => {
            Box::pin(kept::delete(&mut source, options, name)).await
        }
        (Operation::Delete, ..) => {
            Err("name the snapshot with --name. `snapshot list` shows the names".into())
        }
    };

    say(outcome.map_err(|why| Error::mistake(printable(&why)))?);
    Ok(0)
}

#[expect(clippy::needless_pass_by_value, reason = "it is the callback of a transfer")]
fn say(text: String) {
    terminal::write(&format!("{}  {}\n", Timestamp::now().strftime("%T"), printable(&text)));
}

/// Returns the cluster that has these nodes, or else the only one.
async fn read(source: &mut Source, nodes: &[String]) -> Result<ClusterReading, String> {
    read_for(Purpose::Recovery, source, nodes).await
}

async fn read_for(
    purpose: Purpose,
    source: &mut Source,
    nodes: &[String],
) -> Result<ClusterReading, String> {
    let mut clusters = source.read(purpose).await.map_err(|why| why.to_string())?;
    let names = clusters.iter().flat_map(|cluster| cluster.found.routes.keys().cloned());
    let known = listed(&names.collect::<Vec<_>>());

    clusters.retain(|cluster| nodes.iter().all(|node| cluster.found.routes.contains_key(node)));
    match (clusters.pop(), clusters.is_empty()) {
        (Some(cluster), true) => Ok(cluster),
        (Some(_), false) => {
            Err("the namespace has several clusters. Name pods of one with --node".into())
        }
        (None, _) => Err(format!("no cluster has all nodes of --node. The nodes are {known}")),
    }
}

/// Without `options`, it is the load of a recovery, which accepts no risk.
fn transfer(
    source: &Source,
    cluster: &ClusterReading,
    options: Option<&SnapshotOptions>,
) -> Transfer {
    let accepts = |risk| options.is_some_and(|options| options.accepts(risk));

    Transfer {
        container: cluster.found.container.clone(),
        accepts_deleted_rows: accepts(DELETED_ROWS),
        accepts_little_space: accepts(LITTLE_SPACE),
        ..Transfer::of_recovery(Arc::new(source.settings.access.clone()), Arc::new(say))
    }
}

/// Handles the signals from now on, so call it only after the last question. The future returns the error
/// with which an interrupted command ends.
fn interrupt() -> Result<impl Future<Output = String>, String> {
    let mut signals =
        Signals::new().and_then(Signals::with_terminal).map_err(|error| error.to_string())?;

    Ok(async move {
        let signal = signals.next().await;
        say(format!("cleaning up after {signal}. A second one ends this command at once"));
        signals.exit_at_next(2);

        format!("{signal} has interrupted this command. Run it again to begin anew")
    })
}

fn routes(cluster: &ClusterReading, is_wanted: impl Fn(&Node) -> bool) -> Vec<Route> {
    let nodes = cluster.cluster_facts.nodes.iter().filter(|node| is_wanted(node));
    nodes.filter_map(|node| cluster.found.routes.get(&node.name).cloned()).collect()
}

/// Fails if no node answers, and says why.
fn answering(cluster: &ClusterReading) -> Result<Vec<Route>, String> {
    let routes = routes(cluster, |node| node.answer.is_ok());

    match cluster.cluster_facts.nodes.first().map(|node| (&node.name, &node.answer)) {
        Some((name, Err(why))) if routes.is_empty() => Err(unreadable(name, why)),
        _ => Ok(routes),
    }
}

/// Explains why no node answers, by the failure of the first one. Only the journal of a `Group0Upgrade` can
/// assign all nodes to another cluster.
fn unreadable(node: &str, why: &ReadFailure) -> String {
    let text = format!("no node can be read: {node}: {why}");
    if !matches!(why, ReadFailure::Stranger { .. }) {
        return text;
    }

    format!(
        "{text}. The Group0Upgrade knows other hosts in these pods. If you have replaced that \
         cluster on purpose, delete the Group0Upgrade, create it anew with the credentials of the \
         new cluster, and run this command again. Otherwise check the pods with `kubectl group0 \
         health`"
    )
}

async fn save(
    source: &mut Source,
    options: &SnapshotOptions,
    folder: &Path,
) -> Result<String, String> {
    let cluster = read(source, &options.node).await?;
    let is_whole = options.node.is_empty();
    let chosen = if is_whole {
        answering(&cluster)?
    } else {
        routes(&cluster, |node| options.node.contains(&node.name))
    };

    let mut nodes = Vec::new();
    for route in chosen {
        let data = configured_data_folder(source, &route).await;
        nodes.push((route, data));
    }
    let furthest = cluster.cluster_facts.furthest().map(|(host, _)| host);
    let witness = routes(&cluster, |node| {
        node.answer.as_ref().is_ok_and(|facts| furthest.is_none_or(|host| host == facts.host_id))
    });

    let saving = Saving {
        folder,
        nodes,
        witness: witness.into_iter().next(),
        snapshot: options.name.as_deref(),
        tables: &options.table,
        is_for_new_cluster: is_whole,
    };
    let count = transfer(source, &cluster, Some(options)).save(&saving, interrupt()?).await?;

    let mut text = format!("Saved {} in {}.", counted(count, "SSTable"), folder.display());
    let silent = cluster.cluster_facts.nodes.iter().filter(|node| is_whole && node.answer.is_err());
    let silent: Vec<_> = silent.map(|node| &node.name).collect();
    if !silent.is_empty() {
        text.extend([
            " It lacks the rows that only these unresponsive nodes have: ",
            &listed(&silent),
            ".",
        ]);
    }
    if saving.witness.is_none() {
        text += " No node has CQL, so the folder has no schema and no roles.";
    }
    Ok(text)
}

/// Returns the folder with the keyspaces, as the node's `scylla.yaml` names it.
async fn configured_data_folder(source: &Source, route: &Route) -> String {
    let (name, hooks) = (route.to_string(), Hooks::default());
    let seen =
        inspections::read(&source.settings.access, &hooks, [(&name, route)].into_iter()).await;

    let file = seen.first().and_then(|(_, seen)| seen.file());
    file.and_then(Configuration::keyspaces_folder).unwrap_or_else(|| USUAL_FOLDER.into())
}

async fn connect(
    source: &Source,
    cluster: &ClusterReading,
    options: Option<&SnapshotOptions>,
) -> Result<Loader, String> {
    Loader::connect(transfer(source, cluster, options), answering(cluster)?).await
}

/// Shows the `plan`, and asks for the name of the cluster.
fn confirm(
    cluster: &ClusterReading,
    options: &SnapshotOptions,
    plan: &[String],
) -> Result<(), String> {
    let nodes: Vec<_> = answering(cluster)?.iter().map(Route::to_string).collect();
    let mut answers = cluster.cluster_facts.nodes.iter().flat_map(|node| &node.answer);
    let name = answers.next().map_or_default(|facts| printable(facts.cluster.trim()));

    let place = if name.is_empty() { String::new() } else { format!(" {name}") };
    say(format!(
        "This command makes these changes in the cluster{place} with the nodes {}. They cannot be undone.",
        listed(&nodes)
    ));
    for line in plan {
        terminal::write(&format!("  - {}\n", printable(line)));
    }

    // ScyllaDB's shipped configuration gives the cluster no name, and a mere Enter must confirm nothing.
    let confirmed = match nodes.first() {
        Some(node) if name.is_empty() => options.consent.require("first node", node),
        _ => options.consent.require("cluster", &name),
    };
    confirmed.map_err(|why| why + "; nothing was changed")
}

/// Runs a load, and cleans up after a signal.
async fn interruptible(
    mut loader: Loader,
    load: impl AsyncFnOnce(&mut Loader) -> Result<Loaded, String>,
) -> Result<String, String> {
    let interrupt = interrupt()?;
    let outcome = tokio::select! {
        outcome = load(&mut loader) => outcome,
        reason = interrupt => Err(reason),
    };

    if let Err(left) = loader.clean_up().await {
        say(left);
    }
    concluded(outcome?)
}

async fn load_snapshot(
    source: &mut Source,
    options: &SnapshotOptions,
    load: &SnapshotLoad,
) -> Result<String, String> {
    let cluster = read(source, &options.node).await?;
    let loader = connect(source, &cluster, Some(options)).await?;

    let entry = |table| format!("load the snapshot {} into the table {table}", load.snapshot);
    confirm(&cluster, options, &load.tables.iter().map(entry).collect::<Vec<_>>())?;
    interruptible(loader, async |loader| loader.load_in_place(load).await).await
}

async fn load_folder(
    source: &mut Source,
    options: &SnapshotOptions,
    folder: &Path,
) -> Result<String, String> {
    let manifest = Manifest::read(folder)?;
    let cluster = read(source, &options.node).await?;
    let mut loader = connect(source, &cluster, Some(options)).await?;

    let plan = Box::pin(loader.plan_folder((folder, &manifest), &options.table)).await?;
    confirm(&cluster, options, &plan.lines())?;
    interruptible(loader, async |loader| loader.load_folder(plan).await).await
}

/// Loads the snapshot of an approved recovery. `nodes` choose the cluster.
pub(super) async fn load_in_place(
    source: &mut Source,
    nodes: &[String],
    load: &SnapshotLoad,
) -> Result<Loaded, String> {
    let cluster = read(source, nodes).await?;
    connect(source, &cluster, None).await?.load_in_place(load).await
}

fn concluded(Loaded { tables, sstables, verified }: Loaded) -> Result<String, String> {
    if tables == 0 {
        return Err("no table was loaded. Check --table, and that this is the right cluster".into());
    }

    Ok(format!(
        "The rows of {} are loaded. This run has streamed {}, and checked {} on all replicas.",
        counted(tables, "table"),
        counted(sstables, "SSTable"),
        counted(verified, "partition")
    ))
}

#[test]
fn only_a_node_of_another_cluster_leads_to_a_new_group0upgrade() {
    let foreign = ReadFailure::Stranger { host: uuid::Uuid::nil(), cluster: "new".into() };
    let text = unreadable("db-0", &foreign);
    assert!(text.contains("of another cluster, named new. The Group0Upgrade knows"), "{text}");
    assert!(text.contains("delete the Group0Upgrade, create it anew"), "{text}");

    let down = ReadFailure::Other("it is down".into());
    assert_eq!(unreadable("db-0", &down), "no node can be read: db-0: it is down");
}
