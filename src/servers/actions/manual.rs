//! Asks a person for a task that neither ssh nor a hook can do.

use super::Execution;
use crate::{
    scylla::procedure::{pods::ignore_setting, writes::REPLACE_KEY},
    servers::{
        host::{Location, Replacement},
        input,
    },
    stored::journal::{DatabaseTask, Failure},
};

/// Whether the nodes show that a person has done this task.
const fn is_visible(task: &DatabaseTask) -> bool {
    !matches!(
        task,
        DatabaseTask::Configure { value: None, .. }
            | DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
    )
}

impl Execution<'_> {
    pub(super) fn instruct(&self, task: &DatabaseTask) -> Result<(), Failure> {
        let node = self.host.route.to_string();

        let mut lines = match task {
            DatabaseTask::Replace { host, .. } => new_node(&self.replacement(host.0)?),
            _ => self.reader.polled()?.commands.task(&node, task),
        };
        if let DatabaseTask::Configure { value: Some(_), .. } = task {
            lines.push("sudo pkill -HUP -x scylla".into());
        }

        let end = if is_visible(task) {
            "This program continues when it sees that done"
        } else {
            "Then press Enter"
        };
        self.connections.events.instruct(format!("To do on {node}. {end}:"), lines);
        Ok(())
    }
}

/// Describes the node that a person must start. Each line is a comment, so that pasting it runs nothing.
fn new_node(replacement: &Replacement) -> Vec<String> {
    let Replacement { lost, is_arbiter, seeds, release, ignored, location, settings } = replacement;

    let mut file = vec![format!("{REPLACE_KEY}: {lost}"), format!("seeds: {seeds}")];
    file.extend(ignore_setting(ignored));
    if *is_arbiter {
        file.push("join_ring: false".into());
    }
    file.extend_from_slice(settings);

    let mut lines = vec![
        format!("Start ScyllaDB {release} with an empty disk, on this server or on a new one."),
        "Its scylla.yaml is that of a survivor, with its own addresses, and with:".into(),
    ];
    lines.extend(file.iter().map(|setting| format!("  {setting}")));
    lines.push("Its cassandra-rackdc.properties, or else its snitch, must give:".into());
    match location {
        Some(Location { data_center, rack }) => {
            lines.extend([format!("  dc={data_center}"), format!("  rack={rack}")]);
        }
        None => {
            lines.push("  the dc and the rack of the lost node, which no survivor lists".into());
        }
    }

    lines.iter().map(|line| format!("# {}", line.replace(['\n', '\r'], " "))).collect()
}

pub(super) async fn await_person(task: &DatabaseTask) -> Result<(), Failure> {
    if is_visible(task) {
        return Err(Failure::Running);
    }

    let why = "there is no terminal to ask you. Run the command again on one, or with --ssh";
    input::read_line().await.map(drop).ok_or_else(|| Failure::Refused(why.into()))
}
