//! `make bench` measures how fast schema changes and reads are, and compares them with etcd in the
//! same run.
//!
//! The program starts three etcd members and three nodes. `group0-operator local` upgrades the
//! nodes to group 0. All six servers listen on loopback addresses and write to one folder, so both
//! systems use the same disk. The clients are tasks of this process and share the processor cores
//! with the servers. At the end, the program stops every server and removes the folder, even after
//! an error or a signal.
//!
//! [`floor`] measures the machine: no replicated change can be faster than a round trip plus a
//! write to disk. [`bare`] measures the fastest replication that three servers can reach here.
//! [`changes`] measures schema changes by one client and by many. [`sizes`] measures
//! how the figures grow with the number of tables, and [`cycles`] measures what dropped tables
//! leave behind.

mod agreement;
mod bare;
mod changes;
mod cql;
mod cycles;
mod etcd;
mod floor;
mod load;
mod nodes;
mod options;
mod python;
mod reading;
mod report;
mod schema;
mod setup;
mod sizes;
mod steady;
mod turns;

use clap::Parser as _;
use options::{Options, Part};
use setup::Setup;
use std::{io::Write as _, process::ExitCode};
use tokio::signal::unix::{SignalKind, signal};

/// The reason why a measurement is not possible.
type Why = String;

#[tokio::main]
async fn main() -> ExitCode {
    let options = Options::parse();
    let mut setup = match Setup::new(options.dir.as_deref()) {
        Ok(setup) => setup,
        Err(why) => return failed(&why),
    };
    let result = tokio::select! {
        result = measure(&options, &mut setup) => result,
        why = interrupted() => Err(why),
    };
    let stopped = setup.stop().await;
    match result.and(stopped) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => failed(&why),
    }
}

async fn measure(options: &Options, setup: &mut Setup) -> Result<(), Why> {
    let load_average = report::load_average();
    report::begin()?;
    if let Err(why) = etcd::program() {
        report::note(&format!("etcd is not measured: {why}"))?;
    }
    if options.has(Part::Floor) {
        floor::measure(setup.folder()).await?;
    }
    if options.has(Part::One) || options.has(Part::Many) {
        changes::measure(options, setup).await?;
    }
    if options.has(Part::Tables) {
        sizes::measure(options, setup).await?;
    }
    if options.has(Part::Cycles) {
        cycles::measure(setup).await?;
    }
    report::end(&load_average)
}

fn failed(why: &str) -> ExitCode {
    // `eprintln!` would panic if the reader of the output is gone.
    let _ = writeln!(std::io::stderr(), "bench: failed: {why}");
    ExitCode::FAILURE
}

/// Waits for a signal that asks this process to end.
async fn interrupted() -> Why {
    let on = |kind| signal(kind).map_err(|error| format!("signals cannot be handled: {error}"));
    let signals =
        (on(SignalKind::interrupt()), on(SignalKind::terminate()), on(SignalKind::hangup()));
    let (Ok(mut interrupt), Ok(mut terminate), Ok(mut hangup)) = signals else {
        return "signals cannot be handled".into();
    };
    let name = tokio::select! {
        _ = interrupt.recv() => "SIGINT",
        _ = terminate.recv() => "SIGTERM",
        _ = hangup.recv() => "SIGHUP",
    };
    format!("ended by {name}")
}
