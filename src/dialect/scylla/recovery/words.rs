//! Words a task for a person on a node's machine. The plan, the terminal and the user's `--nodetool`
//! all get these words.

use super::{
    steps::repair_arguments,
    writes::{LEADER_KEY, REPLACE_KEY},
};
use crate::model::{journal::DatabaseTask, text::shell_word};

/// systemd finishes this job even if the caller goes away. A node drains itself when it stops. After
/// a separate drain, a broken connection would leave a node that serves nobody.
pub(crate) const RESTART: &str = "systemctl restart scylla-server";

/// Returns the arguments of `nodetool` for a task that it can do.
pub(crate) fn nodetool(task: &DatabaseTask) -> Option<String> {
    let ids = |hosts: &[_], between| {
        hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
    };
    Some(match task {
        DatabaseTask::Exclude { hosts } => format!("excludenode {}", ids(hosts, " ")),
        DatabaseTask::RemoveHost { host, ignore } if !ignore.is_empty() => {
            format!("removenode --ignore-dead-nodes {} {host}", ids(ignore, ","))
        }
        DatabaseTask::RemoveHost { host, .. } | DatabaseTask::RemoveExcluded { host } => {
            format!("removenode {host}")
        }
        DatabaseTask::Repair { tablets } => repair_arguments(*tablets).into(),
        DatabaseTask::RepairTable { tablets, table, .. } => {
            let names: Vec<_> = table.splitn(2, '.').map(shell_word).collect();
            format!("{} {}", repair_arguments(*tablets), names.join(" "))
        }
        // nodetool cannot leave dead nodes out of a repair.
        DatabaseTask::Refill { .. }
        | DatabaseTask::Write { .. }
        | DatabaseTask::RestartPod { .. }
        | DatabaseTask::Configure { .. }
        | DatabaseTask::Replace { .. } => return None,
    })
}

/// Returns a line for a shell. What no command can do is a comment.
pub(crate) fn line(task: &DatabaseTask) -> Option<String> {
    Some(match task {
        DatabaseTask::RestartPod { .. } => format!("sudo {RESTART}"),
        DatabaseTask::Configure { key, value: Some(value) } => {
            format!("# add to scylla.yaml: {key}: {value}")
        }
        DatabaseTask::Configure { key, value: None } => format!("# remove from scylla.yaml: {key}"),
        DatabaseTask::Replace { host, .. } => format!(
            "# start an empty node in this rack, without {LEADER_KEY}, and with {REPLACE_KEY}: \
             {host}"
        ),
        other => format!("nodetool {}", nodetool(other)?),
    })
}
