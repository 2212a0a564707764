//! Chooses who carries out a task of a recovery: the REST API, a command of the user, ssh, or the person.

use crate::{servers::host::Host, stored::journal::DatabaseTask};

/// The kinds of task that CQL cannot do. Each has an option for a command of the user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TaskKind {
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

    /// A hook wins over ssh.
    pub fn method(self, host: Host<'_>, has_rest: bool) -> Method {
        let hooks = host.hooks;
        let hook = match self {
            Self::Configure => hooks.configure.clone(),
            Self::Restart => match (&hooks.restart, &hooks.stop, &hooks.start) {
                (None, Some(stop), Some(start)) => Some(format!("{stop}; {start}")),
                (restart, ..) => restart.clone(),
            },
            Self::Request => hooks.nodetool.clone(),
            Self::Replace => hooks.replace.clone(),
        };
        let has_ssh = host.route.ssh().is_some();

        if self == Self::Request && has_rest && (hook.is_none() || !has_ssh) {
            return Method::Rest;
        }

        match hook {
            Some(command) => Method::Hook(command),
            None if has_ssh && self != Self::Replace => Method::Ssh,
            None => Method::Manual,
        }
    }
}

/// How a task is done on one node.
pub(super) enum Method {
    Rest,
    Hook(String),
    Ssh,
    Manual,
}
