//! Carries out what only a node's machine can do: by a command of the user, or by asking the user.

use crate::{
    dialect::scylla::recovery::{
        steps::repair_arguments,
        writes::{LEADER_KEY, REPLACE_KEY},
    },
    model::{act::Failure, journal::DatabaseTask, text::printable},
};
use clap::Args;
use std::{io::BufRead as _, process::Stdio};
use tokio::process::Command;

/// The user's commands. Each runs in `sh`, and gets its values as variables, so none becomes code.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Commands for the machines (without one, you are told what to do)")]
pub(crate) struct Hooks {
    /// Restarts the node at $NODE.
    #[arg(long, value_name = "COMMAND")]
    restart: Option<String>,
    /// Sets $KEY to $VALUE in the scylla.yaml of $NODE, or removes it if $VALUE is empty.
    #[arg(long, value_name = "COMMAND")]
    configure: Option<String>,
    /// Starts an empty node in the place of the lost $NODE, with replace_node_first_boot: $HOST_ID.
    /// It runs once for each lost node.
    #[arg(long, value_name = "COMMAND")]
    replace: Option<String>,
    /// Runs nodetool $ARGUMENTS on $NODE. Used only if its REST API cannot be reached from here.
    #[arg(long, value_name = "COMMAND")]
    nodetool: Option<String>,
}

/// A task as a command of the user, and as words for the user.
struct Errand<'a> {
    command: Option<&'a String>,
    variables: Vec<(&'static str, String)>,
    words: String,
    /// Whether the nodes show that it is done. Otherwise the user says so.
    shows: bool,
}

impl Hooks {
    fn errand(&self, task: &DatabaseTask) -> Option<Errand<'_>> {
        let nodetool = |arguments: String, shows| Errand {
            command: self.nodetool.as_ref(),
            words: format!("run: nodetool {arguments}"),
            variables: vec![("ARGUMENTS", arguments)],
            shows,
        };
        let ids = |hosts: &[_], between| {
            hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
        };
        Some(match task {
            DatabaseTask::Write { .. } => return None,
            DatabaseTask::RestartPod { .. } => Errand {
                command: self.restart.as_ref(),
                variables: Vec::new(),
                words: "restart the node: nodetool drain && sudo systemctl restart scylla-server".into(),
                shows: true,
            },
            DatabaseTask::Configure { key, value } => Errand {
                command: self.configure.as_ref(),
                variables: vec![("KEY", key.clone()), ("VALUE", value.clone().unwrap_or_default())],
                words: value.as_ref().map_or_else(
                    || format!("remove {key} from scylla.yaml."),
                    |value| format!("add to scylla.yaml: {key}: {value}\n  and let the node read it: sudo pkill -HUP -x scylla"),
                ),
                shows: value.is_some() && key == LEADER_KEY,
            },
            DatabaseTask::Replace { host, .. } => Errand {
                command: self.replace.as_ref(),
                variables: vec![("HOST_ID", host.to_string())],
                words: format!(
                    "or on another machine in its rack, start a node with an empty disk, without \
                     {LEADER_KEY}, and with this in scylla.yaml: {REPLACE_KEY}: {host}"
                ),
                shows: true,
            },
            DatabaseTask::Exclude { hosts } => nodetool(format!("excludenode {}", ids(hosts, " ")), true),
            DatabaseTask::RemoveExcluded { host } => nodetool(format!("removenode {host}"), true),
            DatabaseTask::RemoveHost { host, ignore } => {
                let ignore = (!ignore.is_empty()).then(|| format!("--ignore-dead-nodes {} ", ids(ignore, ",")));
                nodetool(format!("removenode {}{host}", ignore.unwrap_or_default()), true)
            }
            DatabaseTask::Repair { tablets } => nodetool(repair_arguments(*tablets).into(), false),
        })
    }

    /// Whether this task would run a command of the user.
    pub(super) fn has(&self, task: &DatabaseTask) -> bool {
        self.errand(task).is_some_and(|errand| errand.command.is_some())
    }

    /// Carries out a task on the machine of a node. `is_told` says that the user has read the words
    /// before. After a task for the user, the outcome is unknown until the nodes show it.
    pub(super) async fn run(
        &self,
        node: &str,
        task: &DatabaseTask,
        is_told: bool,
    ) -> Result<(), Failure> {
        let Errand { command, variables, words, shows } = self
            .errand(task)
            .ok_or_else(|| Failure::Refused("it is no task for a machine".into()))?;
        if let Some(command) = command {
            let mut shell = Command::new("sh");
            shell.args(["-c", command]).env("NODE", node).envs(variables).stdin(Stdio::null());
            let ended = shell
                .status()
                .await
                .map_err(|it| Failure::Refused(format!("sh does not start: {it}")))?;
            return ended
                .success()
                .then_some(())
                .ok_or_else(|| Failure::Refused(format!("your command ended with {ended}")));
        }
        if !is_told {
            let end = if shows {
                "This program continues when it sees that done."
            } else {
                "Then press Enter."
            };
            println!("\nTo do on {}, {words}\n  {end}\n", printable(node));
        }
        if shows {
            return Err(Failure::Unknown(Failure::RUNNING.into()));
        }
        read_line().await.map(drop).ok_or_else(|| {
            let why = "nobody can press Enter. Run the command again on a terminal, or with --configure and --nodetool";
            Failure::Refused(why.into())
        })
    }
}

/// Returns the next line of standard input, or `None` at its end.
pub(crate) async fn read_line() -> Option<String> {
    let line = tokio::task::spawn_blocking(|| std::io::stdin().lock().lines().next()?.ok());
    line.await.ok().flatten()
}
