//! Chooses who carries out a task of a recovery: the REST API, a command of the user, ssh, or the person.

use crate::{
    client::route::Route,
    plan::act::Failure,
    scylla::procedure::{commands::Commands, pods::ignore_setting, writes::REPLACE_KEY},
    servers::{
        host::{Host, Replacement},
        progress::Events,
    },
    stored::journal::DatabaseTask,
};
use rustix::fs::{FileType, fstat};
use std::io::{self, BufRead as _, IsTerminal as _};
use uuid::Uuid;

/// The kinds of task that CQL cannot do. Each has an option for a command of the user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TaskKind {
    Configure,
    Restart,
    /// A request to the REST API, which `nodetool` can send, too.
    Request,
    Replace,
}

impl TaskKind {
    pub const fn of(task: &DatabaseTask) -> Option<Self> {
        Some(match task {
            DatabaseTask::Write { .. }
            | DatabaseTask::Refill { .. }
            | DatabaseTask::Load { .. }
            | DatabaseTask::AddNode { .. } => return None,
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

    /// A command of the user wins over ssh.
    pub fn way(self, Host { hooks, route, .. }: Host<'_>, has_rest: bool) -> Method {
        let command = match self {
            Self::Configure => hooks.configure.clone(),
            Self::Restart => hooks
                .restart
                .clone()
                .or_else(|| Some(format!("{}; {}", hooks.stop.as_ref()?, hooks.start.as_ref()?))),
            Self::Request => hooks.nodetool.clone(),
            Self::Replace => hooks.replace.clone(),
        };

        match (self, command, route.ssh()) {
            (Self::Request, None, _) | (Self::Request, _, None) if has_rest => Method::Rest,
            (_, Some(command), _) => Method::Hook(command),
            (Self::Replace, ..) | (.., None) => Method::Person,
            (.., Some(_)) => Method::BuiltIn,
        }
    }
}

/// How a task is done on one node.
pub(crate) enum Method {
    Rest,
    Hook(String),
    BuiltIn,
    Person,
}

/// Whether the nodes show that a person has done this task.
const fn is_visible(task: &DatabaseTask) -> bool {
    !matches!(
        task,
        DatabaseTask::Configure { value: None, .. }
            | DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
    )
}

pub(crate) fn instruct(
    events: &Events,
    commands: &Commands,
    node: &Route,
    task: &DatabaseTask,
    successor: impl Fn(Uuid) -> Replacement,
) {
    let mut lines = commands.task(&node.to_string(), task);
    match task {
        DatabaseTask::Configure { value: Some(_), .. } => {
            lines.push("sudo pkill -HUP -x scylla".into());
        }
        DatabaseTask::Replace { host, .. } => {
            lines = new_node(&successor(host.0));
        }
        _ => {}
    }

    let end = if is_visible(task) {
        "This program continues when it sees that done"
    } else {
        "Then press Enter"
    };
    events.instruct(format!("To do on {node}. {end}:"), lines);
}

/// Describes the node that a person must start. Each line is a comment, so that pasting it runs nothing.
fn new_node(successor: &Replacement) -> Vec<String> {
    let Replacement { lost, is_arbiter, seeds, release, ignored, data_center, rack, settings } =
        successor;

    let mut file = vec![format!("{REPLACE_KEY}: {lost}"), format!("seeds: {seeds}")];
    file.extend(ignore_setting(ignored));
    file.extend(is_arbiter.then(|| "join_ring: false".into()));
    file.extend_from_slice(settings);

    let mut lines = vec![
        format!("Start ScyllaDB {release} with an empty disk, on this server or on a new one."),
        "Its scylla.yaml is that of a survivor, with its own addresses, and with:".into(),
    ];
    lines.extend(file.iter().map(|setting| format!("  {setting}")));
    lines.push("Its cassandra-rackdc.properties, or else its snitch, must give:".into());
    lines.extend([format!("  dc={data_center}"), format!("  rack={rack}")]);

    lines.iter().map(|line| format!("# {}", line.replace(['\n', '\r'], " "))).collect()
}

pub(crate) async fn await_person(task: &DatabaseTask) -> Result<(), Failure> {
    if is_visible(task) {
        return Err(Failure::Running);
    }
    let why = "there is no terminal to ask you. Run the command again on one, or with --ssh";
    read_line().await.map(drop).ok_or_else(|| Failure::Refused(why.into()))
}

/// Whether a person or a program can answer: standard input is no device such as `/dev/null`.
pub(crate) fn can_press_enter() -> bool {
    let kind = fstat(io::stdin()).map(|status| FileType::from_raw_mode(status.st_mode));
    io::stdin().is_terminal() || kind != Ok(FileType::CharacterDevice)
}

/// Returns the next line of standard input, or `None` at its end.
pub(crate) async fn read_line() -> Option<String> {
    // A blocking task of the runtime would keep the program from ending after Ctrl-C.
    let (sender, line) = tokio::sync::oneshot::channel();
    std::thread::spawn(|| sender.send(std::io::stdin().lock().lines().next().and_then(Result::ok)));
    line.await.ok().flatten()
}
