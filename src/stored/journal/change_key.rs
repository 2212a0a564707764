//! The keys under which the journal counts changes that another writer can revert.
//!
//! The keys read like sentences, but they are a stored format, and nobody sees them. Never reword one: a run that a
//! former release has begun would lose its count.

use super::{action::Action, database::DatabaseTask, maintenance::MaintenanceTask};
use crate::stored::names::NodeName;
use std::collections::BTreeMap;

/// A change that was reverted so often is not repeated, because that would only fight another writer.
pub(crate) const CHANGES_MAX: u32 = 3;

/// Returns how often this action has succeeded.
pub(crate) fn count(changes: &BTreeMap<String, u32>, action: &Action) -> u32 {
    of(action).and_then(|key| changes.get(&key).copied()).unwrap_or(0)
}

/// Returns `None` for an action that is not counted.
pub(crate) fn of(action: &Action) -> Option<String> {
    let key = match action {
        Action::SetTemplate { set, flag: true, .. } => format!(
            "set consistent_cluster_management and consistent_cluster_management_hold in the pod \
             template of {set}"
        ),
        Action::RemoveForcedGossip { node } => {
            format!("remove force_gossip_topology_changes from scylla.yaml of {node}")
        }
        Action::EnableRaftSchema { node } => {
            format!("set consistent_cluster_management: true in scylla.yaml of {node}")
        }
        Action::RecoverDatabase { node, task: DatabaseTask::Configure { key, value } } => {
            of_setting(node, key, value.as_deref())
        }
        Action::Maintain { node, task } => of_maintenance(node, task)?,
        _ => return None,
    };
    Some(key)
}

/// Counts how often a recovery has added this setting, or has removed it if there is no value.
pub(crate) fn of_setting(node: &NodeName, setting: &str, value: Option<&str>) -> String {
    match value {
        Some(value) => format!("add to the settings of {node}: {setting}: {value}"),
        None => format!("remove {setting} from the settings of {node}"),
    }
}

/// Counts the starts of a survivor that has ended for lack of `recovery_leader`.
pub(crate) fn of_start(node: &NodeName) -> String {
    format!("start {node} with recovery_leader")
}

/// Counts the restarts that were meant to give a survivor a newer release.
pub(crate) fn of_install(node: &NodeName) -> String {
    format!("install the release on {node}")
}

fn of_maintenance(node: &NodeName, task: &MaintenanceTask) -> Option<String> {
    let key = match task {
        MaintenanceTask::RaiseLogins { .. } => "give system_auth more replicas".into(),
        MaintenanceTask::VersionSchema => "give the schema a version from group 0".into(),
        MaintenanceTask::Prepare(work) if work.settings.is_empty() => format!("prepare {node}"),
        MaintenanceTask::Prepare(work) => {
            let settings: Vec<_> = work.settings.keys().map(String::as_str).collect();
            format!("change {} in scylla.yaml of {node}", settings.join(", "))
        }
        _ => return None,
    };
    Some(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn preparation(settings: &Value) -> MaintenanceTask {
        let work = json!({"tag": "", "settings": settings, "replaced": {}, "snapshot": false, "keyspaces": []});
        MaintenanceTask::Prepare(serde_json::from_value(work).unwrap())
    }

    #[test]
    fn each_key_keeps_its_released_bytes() {
        let node = || NodeName::new(0, "db", 1);
        let maintain = |task| Action::Maintain { node: node(), task };
        let configure = |value| Action::RecoverDatabase {
            node: node(),
            task: DatabaseTask::Configure { key: "a".into(), value },
        };
        let released = [
            (
                Action::SetTemplate { set: "db".into(), version: 7, flag: true },
                "set consistent_cluster_management and consistent_cluster_management_hold in the \
                 pod template of db",
            ),
            (
                Action::RemoveForcedGossip { node: node() },
                "remove force_gossip_topology_changes from scylla.yaml of db-1",
            ),
            (
                Action::EnableRaftSchema { node: node() },
                "set consistent_cluster_management: true in scylla.yaml of db-1",
            ),
            (configure(Some("1".into())), "add to the settings of db-1: a: 1"),
            (configure(None), "remove a from the settings of db-1"),
            (
                maintain(MaintenanceTask::RaiseLogins { statement: "ALTER".into() }),
                "give system_auth more replicas",
            ),
            (maintain(MaintenanceTask::VersionSchema), "give the schema a version from group 0"),
            (maintain(preparation(&json!({}))), "prepare db-1"),
            (
                maintain(preparation(&json!({"a": "1", "b": null}))),
                "change a, b in scylla.yaml of db-1",
            ),
        ];

        for (action, key) in released {
            assert_eq!(of(&action).as_deref(), Some(key));
        }
        assert_eq!(of_start(&node()), "start db-1 with recovery_leader");
        assert_eq!(of(&maintain(MaintenanceTask::RepairLogins)), None);
    }
}
