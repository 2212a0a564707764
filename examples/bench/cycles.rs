//! Measures what dropped tables leave behind: disk space, memory and the time of a restart.

use crate::{
    Why,
    load::Load,
    report::{self, Figure},
    schema::{self, Changing},
    setup::Setup,
};
use std::time::Duration;

const CLIENTS: usize = 50;
/// The cycles of one round. They fill the history of group 0, which has 100,000 rows.
const CYCLES: usize = 50_000;
const ROUNDS: usize = 2;
/// The time limit of a round.
const ROUND_MAX: Duration = Duration::from_mins(5);
/// Within this time, the nodes purge the deletions of dropped tables and return the freed space.
const PURGE: Duration = Duration::from_secs(130);

/// Creates and drops tables, each with a new name. Beside each figure is that of the round before.
pub async fn measure(setup: &mut Setup) -> Result<(), Why> {
    let nodes = setup.new_nodes("cycles").await?;
    nodes.upgrade().await?;
    let leader = &nodes.leader_first().await?[..1];
    schema::prepare(leader, 300).await?;
    let mut load = Load::new(Changing::clients(leader, CLIENTS, schema::create_or_drop).await?);
    let mut before = [None; 3];
    for round in 0..=ROUNDS {
        if round > 0 {
            load.run(ROUND_MAX, 2 * CYCLES / CLIENTS).await?;
            tokio::time::sleep(PURGE).await;
        }
        let cycles = load.outcome.latencies.len() / 2;
        report::title(&format!("300 tables, after {cycles} cycles of CREATE and DROP"))?;
        let memory = nodes.memory()?.iter().map(|node| node.now).max().unwrap_or_default();
        let figures = [
            ("disk space of a node", Figure::Megabytes(nodes.disk_megabytes()?)),
            ("memory (VmRSS), highest node", Figure::Megabytes(memory)),
            ("restart of a node until it is ready", Figure::Time(nodes.restart().await?)),
        ];
        for ((what, figure), before) in figures.into_iter().zip(&mut before) {
            report::row(what, figure, before.replace(("before", figure)))?;
        }
    }
    report::errors(&load.outcome)
}
