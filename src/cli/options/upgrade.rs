//! The arguments of `upgrade`.

use super::{
    roll::{AFTER_HELP, OF_THE_JOURNAL, Options, adapted},
    values::command,
};
use crate::{
    cli::connection::args::CheckArguments,
    error::Error,
    scylla::request::Request,
    stored::request::{Changes, Origin, Target},
};
use clap::{Arg, Args, Command};

/// Arguments of `upgrade`.
#[derive(Args, Debug)]
#[command(override_usage = "group0-operator upgrade [OPTIONS] --hosts <HOST> --ssh")]
#[command(about = None, long_about = None, mut_args = beside_only_topology, after_help = AFTER_HELP)]
pub struct UpgradeArguments {
    /// Upgrade to this release, such as 2026.4 or 2026.4.2.
    #[arg(long, value_name = "RELEASE", group = "direction", conflicts_with_all = OF_THE_JOURNAL)]
    pub(crate) to: Option<Target>,
    /// Installs $RELEASE: apt, dnf, a command, or a local script as @FILE. It runs as root on each server, while
    /// its node is stopped. With --stop, it runs here, and gets $NODE.
    #[arg(long, value_name = "COMMAND", requires = "direction", value_parser = command)]
    pub(crate) install: Option<String>,
    /// Only install the release, and leave the topology on gossip. 2026.1 is the last release that allows this.
    #[arg(long, requires = "to", conflicts_with_all = OF_THE_JOURNAL)]
    postpone_move: bool,
    /// Only upgrade the topology to Raft. That restarts no node, and needs no sudo. The default of --journal is then
    /// group0-move.json.
    #[arg(long)]
    pub(crate) only_topology: bool,
    /// Restart only nodes of this data centre, and end the run before any other.
    #[arg(long, value_name = "NAME", conflicts_with = "rollback")]
    data_center: Option<String>,
    /// The tables of the snapshot that each node gets before the install.
    #[arg(long, value_name = "TABLES", default_value = "all", value_parser = ["all", "system"])]
    snapshot: String,
    #[command(flatten)]
    pub(in crate::cli) options: Options,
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
                "a node of {to} starts only after the upgrade to Raft; leave --postpone-move out"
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

/// Refuses each option that `--only-topology` would ignore, and gives it a journal of its own format.
fn beside_only_topology(option: Arg) -> Arg {
    const FLAG: &str = "only_topology";

    let option = adapted(option);
    let connection = CheckArguments::augment_args(Command::new(""));
    let is_of_connection =
        connection.get_arguments().any(|other| other.get_id() == option.get_id());

    match option.get_id().as_str() {
        "journal" => option.default_value_if(FLAG, "true", "group0-move.json"),
        "from" => option.conflicts_with(FLAG),
        // A context may give the metrics port to every command.
        FLAG | "yes" | "unit" | "metrics_port" => option,
        _ if is_of_connection => option,
        _ => option.conflicts_with(FLAG),
    }
}

#[test]
fn only_topology_has_its_own_journal_and_ignores_no_option() {
    let journal = |words: &str| {
        let line = format!("upgrade --hosts 127.0.0.1 --ssh {words}");
        let command = UpgradeArguments::augment_args(Command::new("upgrade"));
        let given = command.try_get_matches_from(line.split(' ')).ok()?;
        given.get_one::<std::path::PathBuf>("journal")?.to_str().map(str::to_owned)
    };

    assert_eq!(journal("--yes").unwrap(), "group0-roll.json");
    assert_eq!(journal("--only-topology --yes --unit db").unwrap(), "group0-move.json");
    assert_eq!(journal("--only-topology --journal a.json").unwrap(), "a.json");
    for other in ["--dry-run", "--to 2026.2", "--rollback", "--until 4h", "--restart true"] {
        assert!(journal(other).is_some(), "{other}");
        assert_eq!(journal(&format!("--only-topology {other}")), None, "{other}");
    }
}
