//! The command line.

use clap::{Parser, ValueEnum};
use std::{path::PathBuf, time::Duration};

/// Measures schema changes and reads of three nodes, beside etcd.
#[derive(Parser, Debug)]
#[command(name = "bench")]
pub struct Options {
    /// The parts to measure. The default is all.
    #[arg(long, value_enum, value_delimiter = ',', num_args = 1..)]
    pub only: Vec<Part>,
    /// How long to measure each kind of load, in seconds.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=60))]
    pub seconds: u64,
    /// The numbers of tables for the part `tables`.
    #[arg(long, value_delimiter = ',', num_args = 1.., default_values_t = [300, 10_000])]
    pub tables: Vec<usize>,
    /// The folder for the data of all servers; it decides which disk is measured. The default is
    /// Cargo's build folder.
    #[arg(long)]
    pub dir: Option<PathBuf>,
}

/// A part of the measurements.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// A round trip and a write to disk
    Floor,
    /// Schema changes by one client
    One,
    /// Schema changes by 64 clients at once
    Many,
    /// Reads, schema changes, upgrade, restart and memory with hundreds of tables or more
    Tables,
    /// Disk, memory and restart after many tables were created and dropped
    Cycles,
}

impl Options {
    /// Whether to measure this part.
    pub fn has(&self, part: Part) -> bool {
        self.only.is_empty() || self.only.contains(&part)
    }

    /// How long to measure each kind of load.
    pub fn time(&self) -> Duration {
        Duration::from_secs(self.seconds)
    }
}
