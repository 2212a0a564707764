//! Measures schema changes by one client and by many.

use crate::{
    Why, agreement,
    load::percentile,
    options::{Options, Part},
    report,
    schema::{self, Statement, create},
    setup::Setup,
    turns::{self, Changes, Targets, Turns},
};
use std::time::Duration;

/// The number of clients at once.
const MANY: usize = 64;
/// The maximum number of tables that are created in one turn. All turns together stay below the
/// limit of 10,000 tables.
const TABLES_MAX: usize = 640;
/// The label of the processor time.
const WORK: &str = "  processor time of three nodes for a change";

/// Measures the parts that the options ask for.
pub async fn measure(options: &Options, setup: &mut Setup) -> Result<(), Why> {
    setup.new_nodes("changes").await?.upgrade().await?;
    let on_all = setup.targets().await?;
    let on_leader = on_all.leaders();
    schema::prepare(&on_leader.nodes, MANY).await?;
    let rows = schema::created_rows()?;
    let bytes: usize = rows.iter().map(|(key, value)| key.len() + value.len()).sum();
    report::note(&format!(
        "an etcd txn writes the rows of one CREATE TABLE: {} new keys, {bytes} bytes",
        rows.len()
    ))?;
    if options.has(Part::One) {
        report::title("one client, on the leader")?;
        let (turns, work) = run(&on_leader, 1, Changes::Alter, options, setup).await?;
        report::times("ALTER TABLE", &turns.changes, turns.puts())?;
        let (change, write) = (turns.changes.percentile(50), percentile(&turns.writes, 50));
        report::time("ALTER TABLE, p50, beside the disk", change, Some(("fdatasync", write)))?;
        let bare = percentile(&turns.replicated, 50);
        report::time("ALTER TABLE, p50, beside bare replication", change, Some(("bare", bare)))?;
        report::time(WORK, work, None)?;
        agreement::measure(&on_all.nodes).await?;
        let creating = Changes::Create(|_, change| create(2 * MANY, change), TABLES_MAX);
        let (turns, work) = run(&on_leader, 1, creating, options, setup).await?;
        report::times("CREATE TABLE", &turns.changes, turns.puts())?;
        if turns.transactions().is_some() {
            report::times("CREATE TABLE", &turns.changes, turns.transactions())?;
        }
        report::time(WORK, work, None)?;
    }
    if options.has(Part::Many) {
        report::title(&format!("{MANY} clients, on the leader"))?;
        many(&on_leader, create, options, setup).await?;
        report::title(&format!("{MANY} clients, spread over the nodes"))?;
        many(&on_all, |client, change| create(MANY + client, change), options, setup).await?;
    }
    if setup.targets().await?.leaders() != on_leader {
        report::note("a leader has changed meanwhile: measure again")?;
    }
    Ok(())
}

async fn many(
    targets: &Targets,
    create: Statement,
    options: &Options,
    setup: &Setup,
) -> Result<(), Why> {
    let creating = Changes::Create(create, TABLES_MAX / MANY);
    for (what, changes) in [("ALTER TABLE", Changes::Alter), ("CREATE TABLE", creating)] {
        let (turns, work) = run(targets, MANY, changes, options, setup).await?;
        report::rate(what, &turns.changes, turns.puts())?;
        if turns.transactions().is_some() {
            report::rate(what, &turns.changes, turns.transactions())?;
        }
        report::time(WORK, work, None)?;
    }
    Ok(())
}

/// Returns the figures of a load, and the processor time of all nodes for one change. That time
/// includes the heartbeats of the idle nodes while etcd has its turn.
async fn run(
    targets: &Targets,
    clients: usize,
    changes: Changes,
    options: &Options,
    setup: &Setup,
) -> Result<(Turns, Duration), Why> {
    let before = setup.nodes()?.processor_time()?;
    let turns = turns::measure(targets, clients, changes, options.time(), setup.folder()).await?;
    let used = setup.nodes()?.processor_time()?.saturating_sub(before);
    let count = u32::try_from(turns.changes.latencies.len()).unwrap_or(u32::MAX);
    Ok((turns, used.checked_div(count).unwrap_or_default()))
}
