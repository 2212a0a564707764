//! The arguments of `roll` and `upgrade`.

use crate::{
    cli::{
        check::args::{CheckArguments, seconds},
        health::args::{GateOptions, code, time},
        machines::args::on_machines,
    },
    model::{
        error::Error,
        finding::Code,
        request::{Changes, Request, Settings, Target},
    },
    platform::machines::host::hooks::Hooks,
};
use clap::{Arg, Args};
use k8s_openapi::jiff::SignedDuration;
use std::{path::PathBuf, time::Duration};

const AFTER_HELP: &str = "After a kill, run the same command again.\n\nExit code: 0 if all is done, or with --dry-run \
    could be done; 1 if something forbids the plan; 2 if it has failed or stopped; 3 if it was not confirmed.";

/// Arguments of `roll`.
#[derive(Args, Debug)]
#[command(mut_group("cluster", |it| it.required(false)), override_usage = "group0-operator roll [OPTIONS] [NODE]... --hosts <HOST> --ssh")]
#[command(about = None, long_about = None, mut_args = adapted, after_help = AFTER_HELP)]
pub struct RollArguments {
    /// Addresses, names or host ids. The default is every node.
    #[arg(value_name = "NODE", value_delimiter = ',', conflicts_with_all = ["rack", "data_center"])]
    pub(super) nodes: Vec<String>,
    /// Only the nodes of this rack.
    #[arg(long, value_name = "NAME")]
    pub(super) rack: Option<String>,
    /// Only the nodes of this data centre.
    #[arg(long, alias = "datacenter", value_name = "NAME")]
    pub(super) data_center: Option<String>,
    /// Sets a key of scylla.yaml to one line of YAML. Can be given several times.
    #[arg(long, value_name = "KEY=VALUE", value_parser = setting)]
    pub(super) set: Vec<(String, String)>,
    /// Removes a key from scylla.yaml. Can be given several times.
    #[arg(long, value_name = "KEY", value_parser = key)]
    pub(super) unset: Vec<String>,
    /// Runs as root on each machine, while its node still serves. It must not stop the node, and may run
    /// again after a kill. With --restart or --stop, it runs here, and gets $NODE.
    #[arg(long, value_name = "COMMAND", value_parser = command)]
    pub(super) prepare: Option<String>,
    /// A finding of these nodes whose remedy is this very restart. Voters and replicas still count.
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code)]
    pub(super) allow: Vec<Code>,
    #[command(flatten)]
    pub(super) options: Options,
}

/// Arguments of `upgrade`.
#[derive(Args, Debug)]
#[command(mut_group("cluster", |it| it.required(false)), override_usage = "group0-operator upgrade [OPTIONS] --hosts <HOST> --ssh")]
#[command(about = None, long_about = None, mut_args = adapted, after_help = AFTER_HELP)]
pub struct UpgradeArguments {
    /// Go on to this release, such as 2026.2 or 2026.2.5.
    #[arg(long, value_name = "RELEASE")]
    pub(super) to: Option<Target>,
    /// Installs that release. It runs as root on each machine, while its node is stopped. With --stop,
    /// it runs here, and gets $NODE.
    #[arg(long, value_name = "COMMAND", requires = "to", value_parser = command)]
    pub(super) install: Option<String>,
    #[command(flatten)]
    pub(super) options: Options,
}

/// The options of both commands.
#[derive(Args, Debug)]
pub(super) struct Options {
    /// Only show the plan, or what forbids it. Needs no ssh.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask.
    #[arg(short, long)]
    pub yes: bool,
    /// After the first node, stop as many nodes of one rack together as keep every quorum. A new release
    /// always goes to one node at a time.
    #[arg(long)]
    parallel: bool,
    /// A node must be back for this time before the next one stops. The default is 0, and 2m for a new release.
    #[arg(long, value_name = "DURATION", value_parser = time)]
    pause: Option<Duration>,
    /// A node that is not back after this time has failed.
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = seconds)]
    return_within: Duration,
    /// The file that keeps the progress. `roll` and `upgrade` share it, so only one of them runs.
    #[arg(long, value_name = "FILE", default_value = "group0-roll.json")]
    pub journal: PathBuf,
    #[command(flatten)]
    pub gate: GateOptions,
    #[command(flatten)]
    pub cluster: CheckArguments,
    #[command(flatten)]
    pub hooks: Hooks,
}

impl Options {
    fn request(&self, changes: Changes) -> Result<Request, Error> {
        let (Self { cluster, hooks, dry_run, .. }, means) =
            (self, self.hooks.means(self.cluster.ssh));
        let mistakes = [
            (
                cluster.hosts.is_empty() && cluster.from.is_none(),
                "give the address of a node with --hosts; in Kubernetes, a Group0Upgrade with spec.roll does this",
            ),
            (
                !means.can_restart && !dry_run,
                "add --ssh or --restart, by which the nodes are restarted, or --dry-run to see the plan",
            ),
            (
                changes.install.is_some() && means.has_hooks && hooks.stop.is_none(),
                "--install runs while the node is stopped, so give --stop and --start",
            ),
            (
                !changes.settings.is_empty() && !means.can_configure,
                "add --ssh or --configure, by which scylla.yaml is changed",
            ),
        ];
        if let Some((_, why)) = mistakes.into_iter().find(|it| it.0) {
            return Err(Error::mistake(why));
        }
        let signed = |time: Duration| {
            time.min(Duration::from_hours(24 * 365)).try_into().unwrap_or(SignedDuration::MAX)
        };
        Ok(Request {
            changes,
            levels: self.gate.consistency.clone(),
            ignored: self.gate.ignore_keyspace.clone(),
            is_parallel: self.parallel,
            pause: self.pause.map(signed),
            return_within: signed(self.return_within),
            wait: self.gate.wait.filter(|_| cluster.from.is_none()).map(signed),
            is_dry_run: *dry_run,
            journal: self.journal.to_string_lossy().into(),
            means,
            ..Request::default()
        })
    }
}

impl RollArguments {
    /// Returns the request for all nodes.
    pub(in crate::cli) fn request(&self) -> Result<Request, Error> {
        let mut settings = Settings::new();
        let set = self.set.iter().map(|(key, value)| (key, Some(value)));
        for (key, value) in set.chain(self.unset.iter().map(|key| (key, None))) {
            if settings.insert(key.clone(), value.cloned()).is_some() {
                return Err(Error::mistake(format!(
                    "--set and --unset name {key} twice; name it once"
                )));
            }
        }
        let changes = Changes { settings, prepare: self.prepare.clone(), install: None };
        Ok(Request { allowed: self.allow.clone(), ..self.options.request(changes)? })
    }
}

impl UpgradeArguments {
    pub(in crate::cli) fn request(&self) -> Result<Request, Error> {
        if self.to.is_some() && self.install.is_none() && !self.options.dry_run {
            return Err(Error::mistake(
                "--to needs --install, the command that installs the release on a machine",
            ));
        }
        let changes = Changes { install: self.install.clone(), ..Changes::default() };
        Ok(Request { is_upgrade: true, target: self.to, ..self.options.request(changes)? })
    }
}

fn adapted(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "wait" => option.help(
            "How long to wait while something forbids the next step. The default is 10m \
             once the work has begun, and 0 before",
        ),
        "from" => option.requires("dry_run"),
        _ => on_machines(option),
    }
}

fn key(text: &str) -> Result<String, &'static str> {
    let is_key =
        !text.is_empty() && text.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_');
    is_key.then(|| text.into()).ok_or("give a key of the top level, with letters, digits and _")
}

fn setting(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("give KEY=VALUE")?;
    let parsed = serde_saphyr::from_str::<serde_json::Value>(&format!("key: {value}"));
    if value.contains(char::is_control) || !parsed.is_ok_and(|it| !it["key"].is_null()) {
        return Err("the value must be one line of YAML, such as 16, \"a: b\" or [a, b]; --unset \
             removes a key");
    }
    Ok((key(name.trim())?, value.trim().into()))
}

fn command(text: &str) -> Result<String, &'static str> {
    (!text.trim().is_empty()).then(|| text.into()).ok_or("the command is empty")
}
