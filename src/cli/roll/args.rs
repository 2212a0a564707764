//! The arguments of `roll` and `upgrade`.

use crate::{
    cli::{
        check::args::{CheckArguments, seconds},
        health::args::{GateOptions, code, time},
        machines::args::on_machines,
    },
    dialect::scylla::{
        cluster::jump::Target,
        roll::terms::{Goal, Terms},
    },
    model::finding::Code,
};
use clap::{Arg, Args};
use k8s_openapi::jiff::SignedDuration;
use std::{path::PathBuf, time::Duration};

const AFTER_HELP: &str = "After a kill, run the same command again.\n\nExit code: 0 if all is done, or with --dry-run \
    could be done; 1 if something forbids the plan; 2 if it has failed or stopped; 3 if it was not confirmed.";

/// ScyllaDB's upgrade guide checks each node again after this time.
const RELEASE_PAUSE: Duration = Duration::from_mins(2);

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
    /// again after a kill.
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
    /// Installs that release. It runs as root on each machine, while its node is stopped.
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
}

impl Options {
    pub fn terms(&self, goal: Goal) -> Terms {
        let signed = |time: Duration| {
            time.min(Duration::from_hours(24 * 365)).try_into().unwrap_or(SignedDuration::MAX)
        };
        let installs = matches!(goal, Goal::Release(_));
        Terms {
            levels: self.gate.consistency.clone(),
            ignored: self.gate.ignore_keyspace.clone(),
            is_parallel: self.parallel && !installs,
            patience: signed(self.return_within),
            pause: signed(self.pause.or(installs.then_some(RELEASE_PAUSE)).unwrap_or_default()),
            ..Terms::new(goal)
        }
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
