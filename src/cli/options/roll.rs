//! The arguments of `roll`. `upgrade` has the same [`Options`].

use super::{
    on_servers,
    stop_check::StopCheckOptions,
    values::{code, command, key, moment, risks, script, setting, time},
};
use crate::{
    cli::connection::args::{CheckArguments, seconds},
    error::Error,
    plan::finding::Code,
    scylla::request::{BeforeLast, Request},
    servers::host::hooks::Hooks,
    stored::request::{Changes, Origin, Risk, Settings},
};
use clap::{Arg, Args};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{io::IsTerminal as _, num::NonZeroUsize, path::PathBuf, time::Duration};

pub(in crate::cli) const AFTER_HELP: &str = "After a kill, run the same command again.\n\nExit code: 0 if all that \
                          you asked for is done, or with --dry-run could be done; 1 if something \
                          forbids the plan; 2 if it has failed or stopped; 3 if it was not \
                          confirmed.";

/// These options take the change from the journal.
pub(in crate::cli) const OF_THE_JOURNAL: [&str; 3] = ["rollback", "resume", "abandon"];

/// Arguments of `roll`.
#[derive(Args, Debug)]
#[command(override_usage = "group0-operator roll [OPTIONS] [NODE]... --hosts <HOST> --ssh")]
#[command(about = None, long_about = None, mut_args = adapted, after_help = AFTER_HELP)]
pub struct RollArguments {
    /// Addresses, names or host ids. The default is every node.
    #[arg(value_name = "NODE", value_delimiter = ',', conflicts_with_all = ["rack", "data_center", "rollback", "resume", "abandon"])]
    pub(crate) nodes: Vec<String>,
    /// Only the nodes of this rack.
    #[arg(long, value_name = "NAME", conflicts_with_all = OF_THE_JOURNAL)]
    pub(crate) rack: Option<String>,
    /// Only the nodes of this data centre.
    #[arg(long, value_name = "NAME", conflicts_with_all = OF_THE_JOURNAL)]
    pub(crate) data_center: Option<String>,
    /// Sets a key of scylla.yaml to one line of YAML. MAP.KEY names one key of a map. Can be given several times.
    #[arg(long, value_name = "KEY=VALUE", value_parser = setting, conflicts_with_all = OF_THE_JOURNAL)]
    pub(crate) set: Vec<(String, String)>,
    /// Removes a key from scylla.yaml. Can be given several times.
    #[arg(long, value_name = "KEY", value_parser = key, conflicts_with_all = OF_THE_JOURNAL)]
    pub(crate) unset: Vec<String>,
    /// The code of a finding of these nodes that this restart fixes. Voters and replicas still count.
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code)]
    pub(crate) allow: Vec<Code>,
    #[command(flatten)]
    pub(in crate::cli) options: Options,
}

/// The options of both commands.
#[derive(Args, Debug)]
pub(in crate::cli) struct Options {
    /// Only show the plan, or what forbids it. Needs no ssh.
    #[arg(long)]
    pub dry_run: bool,
    /// Show the whole plan, with each node, each task and the sources of warnings. JSON always has it.
    #[arg(long)]
    pub details: bool,
    /// Do not ask.
    #[arg(short, long)]
    pub yes: bool,
    /// Undo an unfinished upgrade, or the settings of the last rolling restart. A failed node goes first, also if it is down.
    #[arg(long, group = "direction", conflicts_with_all = ["stop_after", "stop_before_last", "check", "from"])]
    pub rollback: bool,
    /// Continue the unfinished run, even if another person began it.
    #[arg(long, conflicts_with_all = ["rollback", "prepare", "from"])]
    resume: bool,
    /// End the unfinished run, and leave every node as it is.
    #[arg(long, conflicts_with_all = ["rollback", "resume", "prepare", "from"])]
    pub abandon: bool,
    /// Runs as root on each server, while its node still serves. It must not stop the node, needs no drain, and may run
    /// again after a kill. With --restart or --stop, it runs here, and gets $NODE. @FILE sends a local script.
    #[arg(long, value_name = "COMMAND", value_parser = command)]
    pub prepare: Option<String>,
    /// The node that goes first. The default is one with clients.
    #[arg(long, value_name = "NODE")]
    pub first: Option<String>,
    /// Stop no further node after this time, such as 2027-03-01T05:30+01:00, or 4h from now.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    until: Option<Timestamp>,
    /// End after so many restarts, counted from the run's first command. A later command continues, or rolls back.
    #[arg(long, value_name = "COUNT")]
    stop_after: Option<NonZeroUsize>,
    /// End the run before the last node gets the change.
    #[arg(long)]
    stop_before_last: bool,
    /// Clients must use the first changed node for this time before a second one stops. 0 ignores clients.
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = time)]
    watch: Duration,
    /// The Prometheus port of the nodes, which counts the errors of clients.
    #[arg(long, value_name = "PORT", default_value_t = 9180)]
    pub metrics_port: u16,
    /// Runs here with $NODE: once before the first change, and after each node's return. A failure halts the run.
    #[arg(long, value_name = "COMMAND", value_parser = command)]
    check: Option<String>,
    /// Continue despite a risk that a refusal or a halt has named. Can be given several times.
    /// `urgent` drops --pause and --watch, and keeps the quorums.
    #[arg(long, value_name = "RISK", value_delimiter = ',', value_parser = risks())]
    accept: Vec<Risk>,
    /// After the first node, stop as many nodes of one rack together as keep every quorum. A new release
    /// always goes to one node at a time.
    #[arg(long)]
    parallel: bool,
    /// A node must be back for this time before the next one stops. The default is 0, and 2m for a new release.
    #[arg(long, value_name = "DURATION", value_parser = time)]
    pause: Option<Duration>,
    /// A node whose install or start has made no progress for this time has failed.
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = seconds)]
    return_within: Duration,
    /// The file that keeps the progress of `roll` and `upgrade`. With --ssh, the servers keep it, too.
    #[arg(long, value_name = "FILE", default_value = "group0-roll.json")]
    pub journal: PathBuf,
    #[command(flatten)]
    pub gate: StopCheckOptions,
    #[command(flatten)]
    pub cluster: CheckArguments,
    #[command(flatten)]
    pub hooks: Hooks,
}

impl Options {
    pub fn request(&self, origin: Origin, mut changes: Changes) -> Result<Request, Error> {
        changes.prepare.clone_from(&self.prepare);
        for name in changes.prepare.iter().chain(&changes.install) {
            if let Some(path) = name.strip_prefix('@') {
                changes.scripts.insert(name.clone(), script(path)?);
            }
        }

        let Self { cluster, hooks, dry_run, .. } = self;
        let access = hooks.access(cluster.ssh);
        let mistakes = [
            (
                cluster.hosts.is_empty() && cluster.from.is_none(),
                "give the address of a node with --hosts or --context; in Kubernetes, a \
                 Group0Upgrade with spec.rollout does this",
            ),
            (
                !access.can_restart && !dry_run && !self.abandon,
                "add --ssh or --restart, by which the nodes are restarted, or --dry-run to see \
                 the plan",
            ),
            (
                changes.install.is_some() && access.has_hooks && hooks.stop.is_none(),
                "--install runs while the node is stopped, so give --stop and --start",
            ),
            (
                !changes.settings.is_empty() && !access.can_configure,
                "add --ssh or --configure, by which scylla.yaml is changed",
            ),
        ];
        if let Some((_, why)) = mistakes.into_iter().find(|(applies, _)| *applies) {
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
            access,
            undoes: self.rollback.then_some(origin),
            accepted: self.accept.iter().copied().collect(),
            resumes: self.resume || self.abandon,
            until: self.until,
            stop_after: self.stop_after.map(Into::into),
            before_last: if self.stop_before_last {
                BeforeLast::Stop
            } else if !self.yes && std::io::stdin().is_terminal() {
                BeforeLast::Ask
            } else {
                BeforeLast::Continue
            },
            bake_time: signed(self.watch),
            check: self.check.clone(),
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
            let contains = |map: &str, key: &str| key.starts_with(&format!("{map}."));
            if settings.keys().any(|other| contains(other, key) || contains(key, other))
                || settings.insert(key.clone(), value.cloned()).is_some()
            {
                return Err(Error::mistake(format!(
                    "--set and --unset name {key} twice; name it once"
                )));
            }
        }
        let changes = Changes { settings, ..Changes::default() };
        Ok(Request { allowed: self.allow.clone(), ..self.options.request(Origin::Roll, changes)? })
    }
}

pub(in crate::cli) fn adapted(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "wait" => option.help(
            "How long to wait while something forbids the next step. The default is 10m once the \
             work has begun, and 0 before",
        ),
        "from" => option.requires("dry_run"),
        _ => on_servers(option),
    }
}
