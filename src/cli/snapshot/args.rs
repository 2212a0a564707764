//! The arguments of `snapshot`.

use crate::cli::{
    connection::args::CheckArguments, consent::Consent, options::recover::LITTLE_SPACE,
};
use clap::{Arg, Args, ValueEnum};
use std::path::PathBuf;

pub(super) const DELETED_ROWS: &str = "deleted-rows";

const EXIT_CODES: &str = "After a kill or a failure, run the same command again.\n\n\
    Exit code: 0 if the command has done its work, and 2 if it has not, or if there are no rows to save or to load.";

/// Arguments of `snapshot`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, mut_args = without_report, after_help = EXIT_CODES)]
pub struct SnapshotArguments {
    #[command(flatten)]
    pub(in crate::cli) options: SnapshotOptions,
    #[command(flatten)]
    pub(in crate::cli) cluster: CheckArguments,
}

/// Arguments of `kubectl group0 snapshot`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = EXIT_CODES)]
pub struct SnapshotTarget {
    #[command(flatten)]
    pub(in crate::cli) options: SnapshotOptions,
    /// The Group0Upgrade that names the pods and the credentials. It may be left out if the namespace has only one.
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) upgrade: Option<String>,
}

#[derive(Args, Debug)]
pub(in crate::cli) struct SnapshotOptions {
    /// What to do.
    #[arg(value_enum)]
    pub(super) operation: Operation,
    /// The folder on this computer. Without it, `load` takes the snapshot --name from the nodes themselves.
    pub(super) folder: Option<PathBuf>,
    /// A snapshot that the nodes have already. Without it, `save` takes a new one. `delete` needs this option.
    #[arg(long, value_name = "SNAPSHOT", value_parser = snapshot)]
    pub(super) name: Option<String>,
    /// Only these tables.
    #[arg(long, value_name = "KEYSPACE.TABLE", value_delimiter = ',')]
    pub(super) table: Vec<String>,
    /// Only these nodes. `save` also reads a node that has no CQL. In a namespace with several
    /// clusters, it also chooses the cluster.
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    pub(super) node: Vec<String>,
    /// Continue although deleted rows can return, or although the disk of a node can fill.
    #[arg(long, value_name = "RISK", value_delimiter = ',', value_parser = [DELETED_ROWS, LITTLE_SPACE])]
    pub(super) accept: Vec<String>,
    #[command(flatten)]
    pub(super) consent: Consent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Operation {
    /// Copy the rows, the schema and the roles into the folder.
    Save,
    /// Load rows into the cluster. A new cluster gets the schema and the roles, too.
    Load,
    /// Show the snapshots on the nodes, with their sizes.
    List,
    /// Delete a snapshot of group0 from the nodes.
    Delete,
}

impl SnapshotOptions {
    pub(super) fn accepts(&self, risk: &str) -> bool {
        self.accept.iter().any(|accepted| accepted == risk)
    }
}

fn snapshot(name: &str) -> Result<String, &'static str> {
    if name.is_empty() || name.starts_with('.') || name.contains('/') {
        return Err("give the name of a snapshot, as `nodetool listsnapshots` shows it");
    }
    Ok(name.to_owned())
}

/// Hides the options of `check` that concern its report.
fn without_report(option: Arg) -> Arg {
    if ["from", "save", "output"].contains(&option.get_id().as_str()) {
        option.hide(true)
    } else {
        option
    }
}
