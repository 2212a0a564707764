//! The arguments of `upgrade`.

use crate::{
    cli::roll::{
        args::{AFTER_HELP, OF_THE_JOURNAL, Options, adapted},
        values::command,
    },
    model::{
        error::Error,
        request::{Changes, Origin, Request, Target},
    },
};
use clap::Args;

/// Arguments of `upgrade`.
#[derive(Args, Debug)]
#[command(override_usage = "group0-operator upgrade [OPTIONS] --hosts <HOST> --ssh")]
#[command(about = None, long_about = None, mut_args = adapted, after_help = AFTER_HELP)]
pub struct UpgradeArguments {
    /// Go on to this release, such as 2026.2 or 2026.2.5.
    #[arg(long, value_name = "RELEASE", group = "direction", conflicts_with_all = OF_THE_JOURNAL)]
    pub(super) to: Option<Target>,
    /// Installs $RELEASE: apt, dnf, a command, or a local script as @FILE. It runs as root on each machine, while
    /// its node is stopped. With --stop, it runs here, and gets $NODE.
    #[arg(long, value_name = "COMMAND", requires = "direction", value_parser = command)]
    pub(super) install: Option<String>,
    /// Only install the release, and leave the topology on gossip. 2026.1 is the last release that allows this.
    #[arg(long, requires = "to", conflicts_with_all = OF_THE_JOURNAL)]
    postpone_move: bool,
    /// Restart only nodes of this data centre, and end the run before any other.
    #[arg(long, value_name = "NAME", conflicts_with = "rollback")]
    data_center: Option<String>,
    /// The tables of the snapshot that each node gets before the install.
    #[arg(long, value_name = "TABLES", default_value = "all", value_parser = ["all", "system"])]
    snapshot: String,
    #[command(flatten)]
    pub(super) options: Options,
}

impl UpgradeArguments {
    pub(in crate::cli) fn request(&self) -> Result<Request, Error> {
        if self.to.is_some() && self.install.is_none() && !self.options.dry_run {
            return Err(Error::mistake(
                "--to needs --install: apt, dnf, or your command that installs the release",
            ));
        } else if self.to.is_none() && !self.options.rollback && self.options.prepare.is_some() {
            return Err(Error::mistake("--prepare runs before an install, so it needs --to"));
        } else if let Some(to) = self.to.filter(|it| self.postpone_move && !it.starts_on_gossip()) {
            return Err(Error::mistake(format!(
                "a node of {to} starts only after the move to Raft; leave --postpone-move out"
            )));
        }
        let changes = Changes { install: self.install.clone(), ..Changes::default() };
        Ok(Request {
            is_upgrade: !self.options.rollback,
            target: self.to,
            data_center: self.data_center.clone(),
            postpones_move: self.postpone_move,
            snapshots_only_system: self.snapshot == "system",
            ..self.options.request(Origin::Upgrade, changes)?
        })
    }
}
