//! The arguments of `local`.

use crate::{cli::terminal::Output, local::Subnet};
use clap::{Args, Subcommand};
use std::path::PathBuf;

/// `local`, or `local set`.
#[derive(Args, Debug)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct LocalCommand {
    /// A subcommand other than the upgrade.
    #[command(subcommand)]
    pub other: Option<LocalOther>,
    /// The arguments of the upgrade.
    #[command(flatten)]
    pub perform: Option<LocalArguments>,
}

/// The subcommands of `local`.
#[derive(Subcommand, Debug)]
pub enum LocalOther {
    /// Change a field of spec in the file. A `local` command that runs with this file applies the
    /// change at once.
    Set(SetArguments),
}

/// Arguments of `local set`.
#[derive(Args, Debug)]
pub struct SetArguments {
    /// The file with the Group0Upgrade.
    #[arg(short, long, value_name = "FILE")]
    pub file: PathBuf,
    /// The field: paused, dryRun, cancel, mode, approvedRunID, recovery.mode or
    /// recovery.approvedPlanHash.
    pub field: String,
    /// The new value.
    pub value: String,
}

/// Arguments of `local`.
#[derive(Args, Debug)]
pub struct LocalArguments {
    /// The file with the Group0Upgrade. It may be edited while the upgrade runs.
    #[arg(short, long, value_name = "FILE")]
    pub file: PathBuf,
    /// The folder of the cluster. New nodes are started there without the Raft flag
    /// (consistent_cluster_management). Nodes that already run are used as they are.
    #[arg(long, value_name = "DIR")]
    pub dir: PathBuf,
    /// The number of nodes. The default is 3, or as many as the folder has.
    #[arg(long, value_name = "N")]
    pub nodes: Option<u32>,
    /// The path of the node's program. The default is group0-node beside this program.
    #[arg(long, value_name = "PATH")]
    pub node_binary: Option<PathBuf>,
    /// The subnet of the nodes, which listen on 127.a.b.1, .2 and so on. The default is a free
    /// subnet.
    #[arg(long, value_name = "127.a.b")]
    pub subnet: Option<Subnet>,
    /// Leave the nodes running when the upgrade is complete.
    #[arg(long)]
    pub keep_running: bool,
    /// A configuration key for new nodes, such as failure_detector_timeout_in_ms=4000. Can be given
    /// several times.
    #[arg(long = "node-setting", value_name = "KEY=VALUE", value_parser = setting)]
    pub node_settings: Vec<(String, String)>,
    /// The format in which progress is shown.
    #[arg(long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
    /// Print every change of the status, with the reason of each wait.
    #[arg(short, long)]
    pub verbose: bool,
    /// Keep watching after the upgrade is complete, until SIGINT or SIGTERM.
    #[arg(long)]
    pub stay: bool,
}

fn setting(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or_else(|| format!("'{text}' is not KEY=VALUE"))?;
    Ok((key.to_owned(), value.to_owned()))
}
