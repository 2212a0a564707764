//! The arguments of `recover`.

use super::{on_servers, values::command};
use crate::{
    cli::connection::args::CheckArguments, servers::host::hooks::Hooks, stored::request::Target,
};
use clap::{Args, builder::PossibleValuesParser};
use std::{collections::BTreeSet, path::PathBuf, str::FromStr};
use uuid::Uuid;

pub(in crate::cli) const LITTLE_SPACE: &str = "little-space";
pub(in crate::cli) const NEWER_RELEASE: &str = "newer-release";
pub(in crate::cli) const NO_SNAPSHOT: &str = "no-snapshot";
pub(in crate::cli) const UNDOCUMENTED: &str = "undocumented";
pub(in crate::cli) const UNTESTED_FEATURES: &str = "untested-features";

/// Arguments of `recover`.
#[derive(Args, Debug)]
#[command(override_usage = "group0-operator recover [OPTIONS] --hosts <HOST>")]
#[command(about = None, long_about = None, mut_args = on_servers, after_help = "After a kill, run \
    the same command again.\n\nExit code: 0 if the cluster is recovered, or with --dry-run has a \
    plan, 1 if no recovery is needed, 2 if a safety check refuses it, a step has failed or the \
    cluster is not fully restored at the end, 3 if the plan was not confirmed.")]
pub struct RecoverArguments {
    /// The host ids of the permanently lost nodes, separated by commas. Without this option, the
    /// command lists the members that do not answer.
    #[arg(long, visible_alias = "confirm-dead", value_name = "HOST_ID")]
    pub(in crate::cli) lost: Vec<Lost>,
    /// Only show the plan and the loss, or what forbids the recovery.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Forget the unfinished recovery, because you have finished it by hand.
    #[arg(long, conflicts_with = "lost")]
    pub(crate) abandon: bool,
    /// Show the commands for each node in the plan.
    #[arg(long)]
    pub(crate) show_commands: bool,
    /// The file that keeps the approved plan, the loss and the progress.
    #[arg(long, value_name = "FILE", default_value = "group0-recovery.json")]
    pub(crate) journal: PathBuf,
    /// Do not ask. With this you confirm that every lost node is off, and stays off.
    #[arg(short, long)]
    pub(crate) yes: bool,
    /// If no survivor's view can be read: you confirm that `nodetool status` on every survivor shows the
    /// lost nodes down. If one of them lives, the recovery splits the cluster. --yes does not imply this.
    #[arg(long)]
    pub(crate) assume_down: bool,
    /// Remove the lost nodes, and wait for no new ones. With `recovery_leader`, a node is still replaced
    /// if a keyspace needs it.
    #[arg(long)]
    pub(crate) shrink: bool,
    /// A lost host that gets a new node in spite of --shrink.
    #[arg(long, value_name = "HOST_ID", value_delimiter = ',')]
    pub(crate) replace_host: Vec<Uuid>,
    /// A lost host that is removed and gets no new node, if the cluster can do without it.
    #[arg(long, value_name = "HOST_ID", value_delimiter = ',')]
    pub(crate) remove_host: Vec<Uuid>,
    /// Begin a failed replacement again. Its message gives the number, which works once.
    #[arg(long, value_name = "NUMBER", overrides_with = "retry")]
    pub(crate) retry: Option<u32>,
    /// Continue despite a risk that a refusal has named.
    #[arg(long, value_name = "RISK", value_delimiter = ',', value_parser = risks())]
    pub(crate) accept: Vec<String>,
    /// Let the survivors rejoin with this release, such as 2026.1. That recovers 2025.1 with tablets.
    /// ScyllaDB does not document this procedure, so it needs --accept undocumented.
    #[arg(long, value_name = "RELEASE")]
    pub(crate) to: Option<Target>,
    /// Installs $RELEASE, as in `upgrade`: apt, dnf, a command, or a local script as @FILE. It may run
    /// again after a failure.
    #[arg(long, value_name = "COMMAND", value_parser = command)]
    pub(crate) install: Option<String>,
    /// The Prometheus port of the nodes, which shows how far vnodes have been copied.
    #[arg(long, value_name = "PORT", default_value_t = 9180)]
    pub(crate) metrics_port: u16,
    /// Leave the final repair to another tool, such as ScyllaDB Manager.
    #[arg(long)]
    pub(crate) skip_repair: bool,
    #[command(flatten)]
    pub(crate) cluster: CheckArguments,
    #[command(flatten)]
    pub(crate) hooks: Hooks,
    /// Starts an empty node in the place of the lost $NODE, with replace_node_first_boot: $HOST_ID,
    /// seeds: $SEEDS and join_ring: $JOIN_RING, in $DC and $RACK, on $RELEASE. It runs once for each lost node, also if it fails.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) replace: Option<String>,
    /// Runs nodetool $ARGUMENTS on $NODE, and prints its output. Without --ssh, it is used only if
    /// the REST API cannot be reached from here.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) nodetool: Option<String>,
}

impl RecoverArguments {
    pub(crate) fn accepts(&self, risk: &str) -> bool {
        self.accept.iter().any(|accepted| accepted == risk)
    }

    pub(crate) const fn replaces_none(&self) -> bool {
        self.shrink && self.replace_host.is_empty()
    }

    pub(crate) fn declared(&self) -> BTreeSet<Uuid> {
        self.lost.iter().flat_map(|Lost(hosts)| hosts).copied().collect()
    }
}

/// Returns the values of `--accept`.
pub(in crate::cli) fn risks() -> PossibleValuesParser {
    PossibleValuesParser::new([
        LITTLE_SPACE,
        NEWER_RELEASE,
        NO_SNAPSHOT,
        UNDOCUMENTED,
        UNTESTED_FEATURES,
    ])
}

/// The nodes that a person has declared lost. Can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lost(pub BTreeSet<Uuid>);

impl FromStr for Lost {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "none" {
            return Ok(Self::default());
        }
        let ids = text.split(',').map(str::trim).filter(|id| !id.is_empty());
        let ids = ids.map(|id| id.parse().map_err(|_| format!("'{id}' is not a host id")));
        ids.collect::<Result<_, _>>().map(Self)
    }
}
