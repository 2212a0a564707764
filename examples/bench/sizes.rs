//! Measures how the figures grow with the number of tables. Each schema size is measured on a new
//! cluster.
//!
//! Most figures have no counterpart in etcd, so the report compares them with the figures for the
//! first schema size instead.

use crate::{
    Why,
    cql::Session,
    load::{Load, Outcome, percentile},
    nodes::{Memory, Nodes},
    options::Options,
    python,
    reading::{Columns, Connecting},
    report::{self, Figure},
    schema::{self, Changing, create},
    setup::Setup,
    steady::Steady,
    turns,
};
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};
use tokio::time::{Instant, sleep};

/// The number of clients that create the tables before the upgrade.
const FILLING: usize = 32;
/// The time limit for them.
const FILLING_MAX: Duration = Duration::from_mins(10);
/// How often each of them creates one more table at the same moment, once the schema has its size.
const BURSTS: usize = 5;
/// The pause before the bursts. Meanwhile the nodes compare their schemas a last time.
const SETTLING: Duration = Duration::from_secs(2);
/// The number of tables that one client creates after the upgrade.
const CREATED: usize = 50;
/// The number of drivers that connect at the same time.
const DRIVERS: usize = 8;
/// How often one driver connects, and how often all columns are read.
const READS: usize = 10;

/// Measures each size that the options name.
pub async fn measure(options: &Options, setup: &mut Setup) -> Result<(), Why> {
    let mut first = None;
    for tables in &options.tables {
        report::title(&format!("{tables} tables of 8 columns"))?;
        let mut size = Size { figures: BTreeMap::new(), first: first.as_ref() };
        size.measure(*tables, options.time(), setup).await?;
        let figures = size.figures;
        first = first.or(Some((format!("{tables} tables"), figures)));
    }
    Ok(())
}

/// The name of a size, and its figures.
type Measured = (String, BTreeMap<&'static str, Figure>);

/// The figures of one size.
struct Size<'a> {
    figures: BTreeMap<&'static str, Figure>,
    first: Option<&'a Measured>,
}

impl Size<'_> {
    async fn measure(
        &mut self,
        tables: usize,
        time: Duration,
        setup: &mut Setup,
    ) -> Result<(), Why> {
        let nodes = setup.new_nodes(&format!("tables-{tables}")).await?;
        nodes.start().await?;
        let addresses = nodes.cql()?;
        self.fill(&addresses, tables).await?;
        self.upgrade(nodes, &addresses).await?;
        let leaders = setup.targets().await?.leaders();
        let turns =
            turns::measure(&leaders, 1, turns::Changes::Alter, time, setup.folder()).await?;
        report::times("ALTER TABLE, one client", &turns.changes, turns.puts())?;
        let create_more = |_, change| create(FILLING, change);
        let mut creating = Load::new(Changing::clients(&leaders.nodes, 1, create_more).await?);
        creating.run(time, CREATED).await?;
        report::times("CREATE TABLE, one client", &creating.outcome, turns.puts())?;
        self.time("ALTER TABLE, one client, p50", turns.changes.percentile(50))?;
        self.time("CREATE TABLE, one client, p50", creating.outcome.percentile(50))?;
        for &leader in &leaders.nodes {
            self.read(leader, &addresses, time).await?;
            python::measure(leader, DRIVERS).await?;
        }
        if setup.targets().await?.leaders().nodes != leaders.nodes {
            report::note("the leader of group 0 has changed meanwhile")?;
        }
        self.memory(setup.nodes()?)?;
        let restart = setup.nodes()?.restart().await?;
        self.time("restart of a node until it is ready", restart)
    }

    /// Creates tables until only those are missing that are created after the upgrade.
    async fn fill(&mut self, nodes: &[SocketAddr], tables: usize) -> Result<(), Why> {
        let left = tables.saturating_sub(nodes.len() + CREATED);
        // One for each client of `Steady`, and those that the clients below cannot share equally.
        schema::prepare(nodes, nodes.len() + left % FILLING).await?;
        let one = nodes.get(..1).unwrap_or_default();
        let mut filling = Load::new(Changing::clients(one, FILLING, create).await?);
        filling.run(FILLING_MAX, (left / FILLING).saturating_sub(BURSTS)).await?;
        sleep(SETTLING).await;
        let mut bursts = Vec::new();
        for _ in 0..BURSTS.min(left / FILLING) {
            let start = Instant::now();
            filling.run(FILLING_MAX, 1).await?;
            bursts.push(start.elapsed());
        }
        self.time("32 CREATE TABLE at once before the upgrade, p50", percentile(&bursts, 50))?;
        report::errors(&filling.outcome)
    }

    /// Upgrades the nodes while clients change the schema.
    async fn upgrade(&mut self, nodes: &mut Nodes, addresses: &[SocketAddr]) -> Result<(), Why> {
        let steady = Steady::start(addresses).await?;
        let start = Instant::now();
        nodes.upgrade().await?;
        let took = start.elapsed();
        let met = steady.stop().await?;
        self.time("upgrade to group 0, 15 changes/s meanwhile", took)?;
        self.time("  changes refused: synchronizeWindowMillis", nodes.synchronize_window()?)?;
        self.time("  changes refused: longest wait of a client", met.refused)?;
        self.time("  other changes meanwhile, p50", met.outcome.percentile(50))?;
        self.time("  other changes meanwhile, longest", met.outcome.percentile(100))?;
        report::errors(&met.outcome)
    }

    fn memory(&mut self, nodes: &Nodes) -> Result<(), Why> {
        let memory = nodes.memory()?;
        let highest = |of: fn(&Memory) -> u64| {
            Figure::Megabytes(memory.iter().map(of).max().unwrap_or_default())
        };
        self.figure("memory after all this (VmRSS), highest node", highest(|node| node.now))?;
        self.figure("  peak since its restart (VmHWM), highest node", highest(|node| node.peak))?;
        let each: Vec<_> = memory.iter().map(|m| format!("{}/{}", m.now, m.peak)).collect();
        report::note(&format!("  of each node: {} MB", each.join(", ")))
    }

    /// Reads the schema as drivers do when they connect.
    async fn read(
        &mut self,
        leader: SocketAddr,
        nodes: &[SocketAddr],
        time: Duration,
    ) -> Result<(), Why> {
        let mut reading = Load::new(vec![Columns(Session::open(leader).await?)]);
        reading.run(time, READS).await?;
        self.load("SELECT * FROM system_schema.columns, p50", &reading.outcome, 50)?;
        let mut one = Load::new(vec![Connecting(leader)]);
        one.run(time, READS).await?;
        self.load("a driver connects, p50", &one.outcome, 50)?;
        let mut many = Load::new((0..DRIVERS).map(|_| Connecting(leader)).collect());
        many.run(time, 1).await?;
        self.load("8 drivers connect at once, the last", &many.outcome, 100)?;
        let mut many = Load::new((0..DRIVERS).map(|_| Connecting(leader)).collect());
        let steady = Steady::start(nodes).await?;
        many.run(time, 1).await?;
        let met = steady.stop().await?;
        self.load("the same with 15 changes/s, the last", &many.outcome, 100)?;
        self.load("  longest of the changes", &met.outcome, 100)
    }

    fn load(&mut self, what: &'static str, load: &Outcome, percent: usize) -> Result<(), Why> {
        if !load.latencies.is_empty() {
            self.time(what, load.percentile(percent))?;
        }
        report::errors(load)
    }

    fn time(&mut self, what: &'static str, time: Duration) -> Result<(), Why> {
        self.figure(what, Figure::Time(time))
    }

    /// Prints a figure beside that of the first size.
    fn figure(&mut self, what: &'static str, figure: Figure) -> Result<(), Why> {
        let first =
            self.first.and_then(|(size, figures)| Some((size.as_str(), *figures.get(what)?)));
        self.figures.insert(what, figure);
        report::row(what, figure, first)
    }
}
