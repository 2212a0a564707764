//! Implements `group0-operator local`, which upgrades a cluster of local processes instead of pods.
//!
//! [`run`] checks all of its input before it starts anything. Then it reconciles and shows the
//! progress until the upgrade is complete. Meanwhile the user may edit the `Group0Upgrade` file,
//! just like an object in Kubernetes.
//!
//! At the end the program stops the nodes that it has started, and the nodes left behind by a
//! killed invocation of `local` in the same folder. It leaves these nodes running:
//!
//! - nodes that an earlier invocation kept with `--keep-running`;
//! - nodes that another program has started;
//! - all nodes, if this invocation has `--keep-running` and ends without an error.

pub mod args;
mod edit;
#[doc(hidden)]
pub mod progress;

pub use edit::set;

use super::terminal::Output;
use crate::{
    crd::{MAX_NODES, Phase},
    error::Error,
    local::{
        folder::{self, Folder},
        node::{self, Cluster, Node},
        object::{self, LocalObject},
        platform::LocalPlatform,
        set::LocalSet,
        subnet,
    },
    observation::NodeName,
    plan::{Plan, blocker::Blocker},
    reconcile::{
        act::Platform as _,
        operator::{Operator, Reconciled},
    },
    signals::Signals,
    unique,
};
use args::LocalArguments;
use progress::ProgressLog;
use std::{
    collections::BTreeMap,
    io::{self, Write as _},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};

/// The number of nodes of a new cluster without `--nodes`.
const DEFAULT_NODES: u32 = 3;

/// How long to wait after a change in the cluster, so that one reconcile handles a burst of
/// changes. Nodes report every schema change, and a reconcile for each would take CPU time from the
/// nodes on this machine.
const COLLECT_CHANGES_FOR: Duration = Duration::from_millis(5);

/// How often the file is checked for edits.
const CHECK_FILE_EVERY: Duration = Duration::from_millis(100);

/// Performs the upgrade that a file describes, on local processes.
pub async fn run(arguments: &LocalArguments) -> Result<(), Error> {
    object::read(&arguments.file)?;
    let program = program(arguments.node_binary.as_deref())?;
    let mut signals = Signals::new()?;
    let mut cluster = open(arguments, program).await?;
    if arguments.output == Output::Text {
        print(&addresses(&cluster.platform));
    }
    let ended = tokio::select! {
        result = upgrade(&mut cluster, arguments) => Ok(result),
        name = signals.next() => Err(name),
    };
    let result = ended.unwrap_or_else(|signal| interrupted(&cluster, signal));
    let stopped = if arguments.keep_running && result.is_ok() {
        cluster.platform.keep()
    } else {
        cluster.platform.stop().await
    };
    result.and(stopped)
}

/// The local cluster, and the notification of its changes.
struct RunningCluster {
    platform: LocalPlatform,
    changed: Arc<Notify>,
}

async fn upgrade(cluster: &mut RunningCluster, arguments: &LocalArguments) -> Result<(), Error> {
    let RunningCluster { platform, changed } = cluster;
    let watched = watch_file(arguments.file.clone(), changed.clone());
    let result = Box::pin(reconcile_until_over(platform, changed, arguments)).await;
    watched.abort();
    result
}

async fn reconcile_until_over(
    platform: &mut LocalPlatform,
    changed: &Notify,
    arguments: &LocalArguments,
) -> Result<(), Error> {
    let mut progress = ProgressLog::new(arguments.output, arguments.verbose);
    let mut operator = Operator::default();
    let run_id = || unique::id().to_string();
    let mut is_summary_printed = false;
    loop {
        platform.restart_ended()?;
        let plan = match Box::pin(operator.reconcile(platform, &run_id())).await {
            Ok(Reconciled::Planned(plan, status)) => {
                progress.show(&status);
                plan
            }
            Ok(Reconciled::Deposed | Reconciled::Deleted) => continue,
            Err(failure) => {
                return Err(Error::failure(format!(
                    "{}: {failure}",
                    platform.folder.path().display()
                )));
            }
        };
        let has_ended = has_ended(&plan, platform.object.last().spec.dry_run);
        if has_ended && !is_summary_printed && arguments.output == Output::Text {
            is_summary_printed = true;
            summary(platform, &plan, arguments.keep_running);
        }
        if has_ended && !arguments.stay {
            return Ok(());
        }
        wait(changed, &plan, platform).await;
    }
}

/// Whether the operator has nothing more to do until the file is edited.
fn has_ended(plan: &Plan, is_dry_run: bool) -> bool {
    let is_unsettled = |blocker: &Blocker| {
        matches!(blocker, Blocker::NodeUnknown { .. } | Blocker::PodNotReady { .. })
    };
    let is_known = !plan.report.blockers.iter().any(is_unsettled);
    match plan.report.phase {
        // A new operator first fences the nodes, and records the end only afterwards.
        Phase::Complete => {
            plan.report.blockers.is_empty()
                && (plan.actions.is_empty() || plan.journal.completed_at.is_some())
        }
        Phase::Cancelled => plan.actions.is_empty(),
        _ => is_dry_run && is_known,
    }
}

/// Waits until the next reconcile is due according to `plan`. If `plan` has no actions, any change
/// in the cluster ends the wait early. A burst of changes causes only one reconcile. Returns at
/// once if `plan` begins a new run or a new operator epoch.
async fn wait(changed: &Notify, plan: &Plan, platform: &LocalPlatform) {
    let until =
        Duration::try_from(plan.reconcile_at.duration_since(platform.now())).unwrap_or_default();
    if plan.new_run || plan.new_epoch {
        return;
    }
    if plan.actions.is_empty() {
        // A timeout and a notification have the same effect: the next reconcile makes a new plan.
        let _ = timeout(until, changed.notified()).await;
        sleep(COLLECT_CHANGES_FOR).await;
    } else {
        sleep(until).await;
    }
}

/// Sends a notification when the user has edited the `Group0Upgrade` file. An editor may replace
/// the file or write into it, so any change of its modification time or length counts as an edit.
fn watch_file(file: PathBuf, changed: Arc<Notify>) -> tokio::task::JoinHandle<()> {
    tokio::spawn(async move {
        let mut last = object::stamp(&file);
        loop {
            sleep(CHECK_FILE_EVERY).await;
            let present = object::stamp(&file);
            if present != last {
                last = present;
                changed.notify_one();
            }
        }
    })
}

fn summary(platform: &LocalPlatform, plan: &Plan, keeps_nodes: bool) {
    let mut lines = plan.report.outlook.clone();
    lines.extend(addresses(platform).into_iter().filter(|_| keeps_nodes));
    lines.push(format!("status: {}", platform.folder.status().display()));
    print(&lines);
}

fn addresses(platform: &LocalPlatform) -> Vec<String> {
    let admin_port = platform.object.last().spec.cluster_ref.admin_port;
    let describe = |(name, node): (&NodeName, &Node)| {
        format!(
            "{name}  {}  CQL 9042, Admin {admin_port}, REST 10000, metrics 9180",
            node.address()
        )
    };
    platform.nodes.iter().map(describe).collect()
}

fn print(lines: &[String]) {
    // The reader of the output may be gone, which must not end the upgrade.
    let _ = writeln!(io::stdout().lock(), "{}", lines.join("\n"));
}

fn interrupted(cluster: &RunningCluster, signal: &str) -> Result<(), Error> {
    let phase = cluster
        .platform
        .object
        .last()
        .status
        .as_ref()
        .map_or(Phase::Pending, |status| status.phase);
    if phase == Phase::Complete {
        return Ok(());
    }
    Err(Error::failure(format!(
        "ended by {signal} in phase {phase}; run the same command again to continue"
    )))
}

/// The path of the node's program: the given one, or else `group0-node` beside this program.
fn program(named: Option<&Path>) -> Result<PathBuf, Error> {
    let beside = || {
        std::env::current_exe().ok().map(|this_program| this_program.with_file_name("group0-node"))
    };
    let program = named.map(Path::to_owned).or_else(beside).unwrap_or_else(|| "group0-node".into());
    if program.is_file() {
        return Ok(program);
    }
    Err(Error::mistake(format!(
        "{}: there is no such program; give the path of group0-node with --node-binary",
        program.display()
    )))
}

async fn open(arguments: &LocalArguments, program: PathBuf) -> Result<RunningCluster, Error> {
    let folder = Folder::open(&arguments.dir)?;
    let object = LocalObject::open(&folder, &arguments.file, unique::id().to_string())?;
    let set = LocalSet::read(&folder.set())?;
    let count = node_count(&folder, set.as_ref().map_or(0, |set| set.replicas), arguments.nodes)?;
    let mut stopped = Vec::new();
    for index in 0..count {
        stopped.extend(node::running(&folder.node(index))?.is_none().then_some(index));
    }
    let spec = &object.last().spec;
    let admin_port = spec.cluster_ref.admin_port;
    let subnet = subnet::choose(&folder, arguments.subnet, &stopped, admin_port)?;
    folder::replace(&folder.subnet(), format!("{subnet}\n"))?;
    let changed = Arc::new(Notify::new());
    let name = object.last().metadata.name.clone().unwrap_or_default();
    let limit: Duration = spec.deadlines.rpc.into();
    let settings = arguments.node_settings.clone();
    let cluster = Cluster {
        name,
        subnet,
        count,
        admin_port,
        settings,
        program: program.clone(),
        limit,
        changed: changed.clone(),
    };
    let set = set.map_or_else(|| LocalSet::make(&folder.set(), count), Ok)?;
    let mut platform =
        LocalPlatform { folder, nodes: BTreeMap::new(), object, set, program, limit };
    platform.open_nodes(count, &cluster).await?;
    Ok(RunningCluster { platform, changed })
}

fn node_count(folder: &Folder, recorded: u32, requested: Option<u32>) -> Result<u32, Error> {
    match requested {
        Some(requested) if requested == 0 || requested as usize > MAX_NODES => {
            Err(Error::mistake(format!("--nodes {requested}: must be from 1 to {MAX_NODES}")))
        }
        Some(requested) if recorded != 0 && requested != recorded => {
            let dir = folder.path().display();
            Err(Error::mistake(format!(
                "--nodes {requested}: the cluster in {dir} has {recorded} nodes; leave --nodes out"
            )))
        }
        Some(requested) => Ok(requested),
        None if recorded != 0 => Ok(recorded),
        None => Ok(DEFAULT_NODES),
    }
}
