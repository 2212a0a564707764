//! The user's own commands for a server. Each runs on this computer in `sh`, and gets its values as variables,
//! so none becomes code.

use crate::{
    client::{
        route::Route,
        ssh::{
            error::last_line,
            shell::{OUTPUT_BYTES_MAX, Output},
        },
        wire,
    },
    scylla::{coverage::Capability, procedure::commands::UNIT, request::HostAccess},
    stored::journal::Failure,
};
use clap::Args;
use group0_api::file;
use std::{
    io::{self, Write},
    process::Stdio,
    time::Duration,
};
use tempfile::NamedTempFile;
use tokio::{process::Command, time::timeout};

/// The output of a command is passed on so often.
const RELAY_EVERY: Duration = Duration::from_millis(100);

/// How the servers are operated. A command of the user wins over its built-in form.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Servers (your commands override ssh and systemd)")]
pub(crate) struct Hooks {
    /// The systemd unit of the server. The default is scylla-server.
    #[arg(long, value_name = "NAME", value_parser = unit)]
    pub unit: Option<String>,
    /// The path of scylla.yaml on each server, such as the file that a container mounts. The default is that of the unit.
    #[arg(long, value_name = "PATH", conflicts_with = "configure")]
    pub config_file: Option<String>,
    /// Restarts the node at $NODE.
    #[arg(long, value_name = "COMMAND")]
    pub restart: Option<String>,
    /// Stops the node at $NODE, and waits for its end. --install needs this in place of --restart.
    #[arg(long, value_name = "COMMAND", requires = "start")]
    pub stop: Option<String>,
    /// Starts the node at $NODE.
    #[arg(long, value_name = "COMMAND", requires = "stop")]
    pub start: Option<String>,
    /// Exits with 0 if the server of $NODE runs or starts, and with 1 or 3 if it has ended.
    #[arg(long, value_name = "COMMAND")]
    pub is_running: Option<String>,
    /// Sets $KEY to $VALUE in the scylla.yaml of $NODE, or removes it if $VALUE is empty.
    #[arg(long, value_name = "COMMAND")]
    pub configure: Option<String>,
    /// Prints the scylla.yaml with which $NODE would start, also while it is stopped.
    #[arg(long, value_name = "COMMAND", requires = "configure")]
    pub show_config: Option<String>,
    /// Prints the release with which $NODE would start, as scylla --version does.
    #[arg(long, value_name = "COMMAND")]
    pub show_release: Option<String>,
    /// Prints the free space for the data of $NODE, in KiB.
    #[arg(long, value_name = "COMMAND")]
    pub show_free_space: Option<String>,
    /// Prints the log of the server of $NODE from the last $LOG_SECONDS seconds.
    #[arg(long, value_name = "COMMAND")]
    pub show_log: Option<String>,
    /// Only a recovery has this option, and the next.
    #[arg(skip)]
    pub replace: Option<String>,
    #[arg(skip)]
    pub nodetool: Option<String>,
    /// Whether the output of these commands goes to standard error, because a program reads ours.
    #[arg(skip)]
    pub keeps_output_clean: bool,
    /// Whether the servers are only read, which needs no sudo.
    #[arg(skip)]
    pub only_reads: bool,
}

/// systemctl would take `*` for a pattern, and restart every unit that matches.
pub(crate) fn unit(text: &str) -> Result<String, &'static str> {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || ":-_.@\\".contains(letter);
    if !text.starts_with(|first: char| first.is_ascii_alphanumeric())
        || !text.chars().all(is_allowed)
    {
        return Err("give the name of one systemd unit, such as scylla-server");
    }

    Ok(text.into())
}

impl Hooks {
    /// Whether the user's commands run the server in place of systemd.
    pub const fn run_server(&self) -> bool {
        self.restart.is_some() || self.stop.is_some()
    }

    pub fn unit(&self) -> &str {
        self.unit.as_deref().unwrap_or(UNIT)
    }

    /// Describes what these commands and ssh can do together.
    pub fn access(&self, has_ssh: bool) -> HostAccess {
        let has_hooks = self.run_server();
        let can_restart = has_ssh || has_hooks;
        let keeps_copy = self.configure.is_none() && (has_ssh || !has_hooks);

        let lacks = |hook: &Option<String>| has_hooks && hook.is_none();
        let capabilities = [
            (Capability::Restart, !can_restart),
            (Capability::Systemd, has_hooks),
            (Capability::Lock, has_hooks && !has_ssh),
            (Capability::ShowConfig, !keeps_copy && self.show_config.is_none()),
            (Capability::IsRunning, lacks(&self.is_running)),
            (Capability::ShowLog, lacks(&self.show_log)),
            (Capability::ShowRelease, lacks(&self.show_release)),
            (Capability::ShowFreeSpace, lacks(&self.show_free_space)),
        ];
        let missing = capabilities
            .into_iter()
            .filter_map(|(capability, is_missing)| is_missing.then_some(capability))
            .collect();

        HostAccess {
            can_restart,
            can_configure: keeps_copy || self.configure.is_some(),
            has_hooks,
            unit: self.unit().into(),
            keeps_copy,
            missing,
            ..HostAccess::default()
        }
    }

    /// Runs a command that changes something. The user sees its output. That goes through files, because a write to
    /// a closed terminal or pipe would end the command halfway.
    pub(super) async fn act(&self, command: &mut Command) -> Result<(), Failure> {
        let run = async {
            let [output, errors] = [NamedTempFile::new()?, NamedTempFile::new()?];
            let mut child = command.stdout(output.reopen()?).stderr(errors.reopen()?).spawn()?;
            let [mut output, mut errors] = [output, errors].map(NamedTempFile::into_file);

            loop {
                let ended = timeout(RELAY_EVERY, child.wait()).await;
                let screen: &mut dyn Write =
                    if self.keeps_output_clean { &mut io::stderr() } else { &mut io::stdout() };
                drop(io::copy(&mut output, screen).and_then(|_| screen.flush()));
                drop(io::copy(&mut errors, &mut io::stderr()));

                if let Ok(status) = ended {
                    return status;
                }
            }
        };

        let status = run.await.map_err(|error| not_started(&error))?;
        if !status.success() {
            return Err(Failure::Refused(format!("your command ended with {status}")));
        }
        Ok(())
    }
}

pub(super) fn shell(command: &str, route: &Route) -> Command {
    shell_after("", command, route)
}

fn shell_after(prelude: &str, command: &str, route: &Route) -> Command {
    // Arguments and variables may have passwords.
    let program = command.split_whitespace().next().filter(|word| !word.contains('='));
    wire::log(route, format!("your command, on this computer: {} …", program.unwrap_or_default()));

    let mut shell = Command::new("sh");
    shell
        .args(["-c", &[prelude, command].concat()])
        .env("NODE", route.to_string())
        .stdin(Stdio::null());
    shell
}

/// Returns a command that goes on after Ctrl-C, and after the terminal has closed.
pub(super) fn lasting(command: &str, route: &Route) -> Command {
    shell_after("trap '' HUP INT\n", command, route)
}

fn not_started(why: &io::Error) -> Failure {
    Failure::Refused(format!("sh does not start: {why}"))
}

/// Runs a command with its output in files. An ssh that stays in the background would keep a pipe open. Also
/// returns the exit code.
pub(super) async fn captured(command: &mut Command) -> Result<(Output, Option<i32>), Failure> {
    let run = async {
        let (bytes, errors) = (NamedTempFile::new()?, NamedTempFile::new()?);
        let ended = command
            .kill_on_drop(true)
            .stdout(bytes.reopen()?)
            .stderr(errors.reopen()?)
            .status()
            .await?;

        Ok((ended, bytes, errors))
    };
    let (ended, bytes, errors) = run.await.map_err(|error| not_started(&error))?;

    // The command has run, so a failure from here on says nothing about its effect.
    let printed = |stream: NamedTempFile| {
        file::read(stream.path(), OUTPUT_BYTES_MAX).map_err(|why| {
            Failure::Unknown(format!("the output of the command cannot be read: {why}"))
        })
    };
    let errors = String::from_utf8_lossy(&printed(errors)?).into_owned();
    Ok((Output { is_success: ended.success(), bytes: printed(bytes)?, errors }, ended.code()))
}

/// Returns the output of the command of this option, or why it has failed.
pub(super) async fn read(option: &str, command: &mut Command) -> Result<Output, String> {
    let (output, _) = captured(command).await.map_err(|failure| failure.reason().to_owned())?;
    if output.is_success {
        Ok(output)
    } else {
        Err(format!("your {option} has failed: {}", last_line(&output.errors)))
    }
}
