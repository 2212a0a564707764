//! Carries out what only a node's machine can do: by a command of the user, through ssh, or by asking
//! the user.

use super::packages::Packages;
use crate::{
    dialect::scylla::{
        client::{
            ask::Access,
            error::host_alive,
            route::Route,
            ssh::{error::last_line, shell::Output},
        },
        procedure::commands::{self, Commands},
    },
    model::{act::Failure, journal::DatabaseTask},
};
use clap::Args;
use rustix::fs::{FileType, fstat};
use std::{
    fs,
    io::{self, BufRead as _, IsTerminal as _},
    process::Stdio,
};
use tempfile::NamedTempFile;
use tokio::process::Command;

/// The user's commands. Each runs in `sh`, and gets its values as variables, so none becomes code.
#[derive(Args, Clone, Debug, Default)]
#[command(
    next_help_heading = "Commands for the machines (with --ssh, only --replace is not built in)"
)]
pub(crate) struct Hooks {
    /// Restarts the node at $NODE.
    #[arg(long, value_name = "COMMAND")]
    restart: Option<String>,
    /// Sets $KEY to $VALUE in the scylla.yaml of $NODE, or removes it if $VALUE is empty.
    #[arg(long, value_name = "COMMAND")]
    configure: Option<String>,
    /// Starts an empty node in the place of the lost $NODE, with replace_node_first_boot: $HOST_ID
    /// and seeds: $SEEDS. It runs once for each lost node, also if it fails.
    #[arg(long, value_name = "COMMAND")]
    replace: Option<String>,
    /// Runs nodetool $ARGUMENTS on $NODE, and prints its output. Without --ssh, it is used only if
    /// the REST API cannot be reached from here.
    #[arg(long, value_name = "COMMAND")]
    nodetool: Option<String>,
    /// Whether the output of these commands goes to standard error, because a program reads ours.
    #[arg(skip)]
    pub keeps_output_clean: bool,
}

/// The kinds of task that CQL cannot do. Each has an option for a command of the user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Chore {
    Configure,
    Restart,
    /// A request to the REST API, which `nodetool` can send, too.
    Request,
    Replace,
}

impl Chore {
    pub const fn of(task: &DatabaseTask) -> Option<Self> {
        Some(match task {
            DatabaseTask::Write { .. } | DatabaseTask::Refill { .. } => return None,
            DatabaseTask::Configure { .. } => Self::Configure,
            DatabaseTask::RestartPod { .. } => Self::Restart,
            DatabaseTask::Replace { .. } => Self::Replace,
            DatabaseTask::RemoveHost { .. }
            | DatabaseTask::Exclude { .. }
            | DatabaseTask::RemoveExcluded { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::Repair { .. } => Self::Request,
        })
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Configure => "changes of scylla.yaml",
            Self::Restart => "restarts",
            Self::Request => "requests and repairs",
            Self::Replace => "replacements",
        }
    }

    pub const fn option(self) -> &'static str {
        match self {
            Self::Configure => "--configure",
            Self::Restart => "--restart",
            Self::Request => "--nodetool",
            Self::Replace => "--replace",
        }
    }
}

/// How a chore is done on one node.
#[derive(Clone, Copy)]
pub(super) enum Way<'a> {
    Rest,
    Hook(&'a str),
    BuiltIn(Packages<'a>),
    Person,
}

/// What a task needs to know of its run.
pub(super) struct Errand<'a> {
    pub task: &'a DatabaseTask,
    /// The addresses of the living nodes, with commas.
    pub seeds: String,
    /// Whether the user has read of it before.
    pub is_told: bool,
    pub commands: Commands,
    pub instruct: fn(&str, &[String]),
}

impl Errand<'_> {
    fn variables(&self) -> Vec<(&'static str, String)> {
        match self.task {
            DatabaseTask::Configure { key, value } => {
                vec![("KEY", key.clone()), ("VALUE", value.clone().unwrap_or_default())]
            }
            DatabaseTask::Replace { host, .. } => {
                vec![("HOST_ID", host.to_string()), ("SEEDS", self.seeds.clone())]
            }
            _ => Vec::new(),
        }
    }

    /// Asks the user to do it. Afterwards the outcome is unknown until the nodes show it.
    async fn ask(&self, node: &Route) -> Result<(), Failure> {
        let (more, shows) = match self.task {
            DatabaseTask::Configure { value: Some(_), .. } => {
                (Some("sudo pkill -HUP -x scylla".into()), true)
            }
            DatabaseTask::Replace { .. } => {
                (Some(format!("# and with seeds: {}", self.seeds)), true)
            }
            DatabaseTask::Configure { .. }
            | DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. } => (None, false),
            _ => (None, true),
        };
        if !self.is_told {
            let end = if shows {
                "This program continues when it sees that done"
            } else {
                "Then press Enter"
            };
            let lines: Vec<_> =
                self.commands.task(&node.to_string(), self.task).into_iter().chain(more).collect();
            (self.instruct)(&format!("To do on {node}. {end}:"), &lines);
        }
        if shows {
            return Err(Failure::Running);
        }
        read_line().await.map(drop).ok_or_else(|| {
            let why =
                "there is no terminal to ask you. Run the command again on one, or with --ssh";
            Failure::Refused(why.into())
        })
    }
}

impl Hooks {
    pub const fn replaces(&self) -> bool {
        self.replace.is_some()
    }

    pub(super) fn command(&self, chore: Chore) -> Option<&str> {
        match chore {
            Chore::Configure => self.configure.as_deref(),
            Chore::Restart => self.restart.as_deref(),
            Chore::Request => self.nodetool.as_deref(),
            Chore::Replace => self.replace.as_deref(),
        }
    }

    /// Chooses how to do a chore. A command of the user wins over ssh. A replacement wipes a disk or
    /// orders a machine, so it is never built in.
    pub(super) fn way<'a>(&'a self, chore: Chore, route: &'a Route, has_rest: bool) -> Way<'a> {
        match (chore, self.command(chore), route.ssh()) {
            (Chore::Request, None, _) | (Chore::Request, _, None) if has_rest => Way::Rest,
            (_, Some(command), _) => Way::Hook(command),
            (Chore::Replace, ..) | (.., None) => Way::Person,
            (.., Some(machine)) => Way::BuiltIn(Packages(machine)),
        }
    }

    /// Carries out a task without the REST API.
    pub(super) async fn run(
        &self,
        access: &Access,
        route: &Route,
        chore: Chore,
        errand: &Errand<'_>,
    ) -> Result<(), Failure> {
        match (self.way(chore, route, false), errand.task, commands::nodetool(errand.task)) {
            (Way::Hook(_) | Way::BuiltIn(_), _, Some(arguments)) => {
                self.nodetool(access, route, &arguments).await.map(drop)
            }
            (Way::Hook(command), ..) => {
                let ended = shell(command, route)
                    .envs(errand.variables())
                    .stdout(if self.keeps_output_clean {
                        io::stderr().into()
                    } else {
                        Stdio::inherit()
                    })
                    .status()
                    .await
                    .map_err(|it| not_started(&it))?;
                ended
                    .success()
                    .then_some(())
                    .ok_or_else(|| Failure::Refused(format!("your command ended with {ended}")))
            }
            (Way::BuiltIn(packages), DatabaseTask::Configure { key, value }, _) => {
                packages.configure(key, value.as_deref()).await
            }
            (Way::BuiltIn(packages), DatabaseTask::RestartPod { .. }, _) => {
                packages.restart().await
            }
            _ => errand.ask(route).await,
        }
    }

    /// Runs `nodetool` on a node, and returns its output.
    pub(super) async fn nodetool(
        &self,
        access: &Access,
        route: &Route,
        arguments: &str,
    ) -> Result<String, Failure> {
        let output = match self.way(Chore::Request, route, false) {
            Way::Hook(command) => captured(shell(command, route).env("ARGUMENTS", arguments))
                .await
                .map_err(|it| not_started(&it))?,
            Way::BuiltIn(packages) => packages.nodetool(access.api_port, arguments).await?,
            Way::Rest | Way::Person => {
                return Err(Failure::Refused(
                    "its REST API cannot be reached, and CQL gives no view".into(),
                ));
            }
        };
        let all = format!("{}\n{}", output.text(), output.errors);
        match host_alive(&all) {
            Some(answer) => Err(Failure::HostAlive(answer)),
            None if output.is_success => Ok(output.text()),
            None => Err(Failure::Refused(format!(
                "`nodetool {arguments}` has failed: {}",
                last_line(&all)
            ))),
        }
    }
}

fn shell(command: &str, route: &Route) -> Command {
    let mut shell = Command::new("sh");
    shell
        .args(["-c", command])
        .env("NODE", route.to_string())
        .stdin(Stdio::null())
        .kill_on_drop(true);
    shell
}

fn not_started(why: &io::Error) -> Failure {
    Failure::Refused(format!("sh does not start: {why}"))
}

/// Runs a command with its output in files. An ssh that stays in the background would keep a pipe open.
async fn captured(command: &mut Command) -> io::Result<Output> {
    let (bytes, errors) = (NamedTempFile::new()?, NamedTempFile::new()?);
    let ended = command.stdout(bytes.reopen()?).stderr(errors.reopen()?).status().await?;
    let errors = String::from_utf8_lossy(&fs::read(errors)?).into_owned();
    Ok(Output { is_success: ended.success(), bytes: fs::read(bytes)?, errors })
}

/// Whether a person or a program can answer: standard input is no device such as `/dev/null`.
pub(super) fn can_press_enter() -> bool {
    let kind = fstat(io::stdin()).map(|it| FileType::from_raw_mode(it.st_mode));
    io::stdin().is_terminal() || kind != Ok(FileType::CharacterDevice)
}

/// Returns the next line of standard input, or `None` at its end.
pub(crate) async fn read_line() -> Option<String> {
    let line = tokio::task::spawn_blocking(|| std::io::stdin().lock().lines().next()?.ok());
    line.await.ok().flatten()
}
