//! The arguments of `move-topology`.

use crate::{
    cli::{connection::args::CheckArguments, machines::on_machines},
    platform::machines::host::hooks::unit,
};
use clap::Args;
use std::path::PathBuf;

/// Arguments of `move-topology`.
#[derive(Args, Debug)]
#[command(override_usage = "group0-operator move-topology [OPTIONS] --hosts <HOST>")]
#[command(about = None, long_about = None, mut_args = on_machines, after_help = "After a kill, run the same command again.\n\n\
    Exit code: 0 if the topology is on Raft, 1 if something must be done first, 2 if the command has \
    failed, 3 if the move was not confirmed.")]
pub struct MoveArguments {
    /// The file that keeps the progress.
    #[arg(long, value_name = "FILE", default_value = "group0-move.json")]
    pub(super) journal: PathBuf,
    /// Do not ask. With this you confirm that nobody changes the schema, repairs, or adds nodes.
    #[arg(short, long)]
    pub(super) yes: bool,
    /// The systemd unit by which --ssh finds scylla.yaml. The default is scylla-server.
    #[arg(long, value_name = "NAME", value_parser = unit)]
    pub(super) unit: Option<String>,
    #[command(flatten)]
    pub(super) cluster: CheckArguments,
}
