//! The facts of a recovery that no node shows, and their stored form.
//!
//! A journal keeps each as one text in [`DatabaseRecovery::done`](super::DatabaseRecovery::done).
//! Only this file knows those texts, and they never change.

use super::DatabaseTask;
use crate::stored::names::HostId;
use std::fmt;

/// A task that is done, or something that a recovery has seen.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mark {
    /// The key was set in the node's `scylla.yaml`. Without a value, it was removed.
    Setting {
        node: String,
        key: String,
        value: Option<String>,
    },
    /// The pod with this UID was deleted, so that its server gets a change of `recovery_leader`.
    KeyRestart {
        pod: String,
        change: KeyChange,
        uid: String,
    },
    /// The process that started in this second of Unix time has shown an interrupted join.
    InterruptedJoin {
        host: HostId,
        started: i64,
    },
    /// The process that started in this second of Unix time was restarted to end its audit writes.
    AuditRestart {
        node: String,
        started: i64,
    },
    /// This host was one of the living majority when the replacement of a minority was approved.
    InMajority(HostId),
    /// The replacement of this host was begun.
    Replacement(HostId),
    /// The newest replacement that ScyllaDB knew before that of this host began, in milliseconds of the servers' clocks.
    EarlierRequest {
        host: HostId,
        millis: i64,
    },
    /// The new node of this host may have started without `replace_node_first_boot`.
    RevertedKey(HostId),
    Refill {
        node: String,
    },
    TabletRepair,
    VnodeRepair {
        node: String,
    },
    /// Release 0.4 stored no tag, and took a snapshot only before a jump.
    Snapshot {
        tag: Option<String>,
        node: String,
    },
    /// The approved plan deletes the snapshot with this tag at its end.
    ExpiringSnapshot {
        tag: String,
    },
    DeletedSnapshot {
        tag: String,
        node: String,
    },
    /// The deletion has failed, so a person must do it.
    UndeletedSnapshot {
        tag: String,
        node: String,
    },
    /// Only the snapshot with this tag has some rows of the table.
    Dropped {
        tag: String,
        table: String,
    },
    /// Each table that is dropped under this tag has been loaded again.
    Loaded {
        tag: String,
    },
    /// A `TRUNCATE` empties the table, so no snapshot may fill it again.
    Truncated {
        table: String,
    },
    SavedSchema,
    /// The server has refused to describe the schema.
    UnsavedSchema,
    ReadKeyspaces,
    /// The `scylla.yaml` of this server names no host to replace, and no lost seed.
    Tidied {
        node: String,
    },
    /// The file of this server could not be changed, so a person must do that.
    Untidied {
        node: String,
    },
    /// A range of `system_auth` has lost all its replicas.
    DamagedRoles,
    CheckedSuperuser,
    /// A sentence for people on why the cluster is not whole at the end.
    Gap(String),
    /// A text of another release. It is stored again as it is.
    Unknown(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyChange {
    NameLeader,
    ClearLeader,
}

const REVERTED_KEY: &str = "revert of replace_node_first_boot=";

impl Mark {
    pub fn setting(node: &str, key: &str, value: Option<&str>) -> Self {
        let value = value.filter(|value| !value.is_empty()).map(str::to_owned);
        Self::Setting { node: node.into(), key: key.into(), value }
    }

    pub fn repair(node: &str, of_tablets: bool) -> Self {
        if of_tablets { Self::TabletRepair } else { Self::VnodeRepair { node: node.into() } }
    }

    /// Returns the mark that says that this task is done. `None` if the node's answers show that.
    pub fn of_task(node: &str, task: &DatabaseTask) -> Option<Self> {
        match task {
            DatabaseTask::Configure { key, value } => {
                Some(Self::setting(node, key, value.as_deref()))
            }
            DatabaseTask::Refill { .. } => Some(Self::Refill { node: node.into() }),
            DatabaseTask::Load { tag, .. } => Some(Self::Loaded { tag: tag.clone() }),
            DatabaseTask::Repair { tablets }
            | DatabaseTask::RepairTable { tablets, is_last: true, .. } => {
                Some(Self::repair(node, *tablets))
            }
            DatabaseTask::Replace { host, .. } => Some(Self::Replacement(*host)),
            DatabaseTask::Write { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::RemoveHost { .. }
            | DatabaseTask::RestartPod { .. }
            | DatabaseTask::AddNode { .. }
            | DatabaseTask::Exclude { .. }
            | DatabaseTask::RemoveExcluded { .. } => None,
        }
    }

    /// Reads the stored form. The result always displays as `stored` again.
    pub(super) fn read(stored: &str) -> Self {
        match Self::parse(stored) {
            Some(mark) if mark.to_string() == stored => mark,
            _ => Self::Unknown(stored.into()),
        }
    }

    fn parse(stored: &str) -> Option<Self> {
        if let Some(text) = stored.strip_prefix("gap: ") {
            return Some(Self::Gap(text.into()));
        }
        if let Some(host) = stored.strip_prefix(REVERTED_KEY) {
            return host.parse().ok().map(Self::RevertedKey);
        }

        // A node may have any name, so the forms that begin with one come first.
        let words: Vec<_> = stored.split(' ').collect();
        Some(match words[..] {
            [node, "refill"] => Self::Refill { node: node.into() },
            [node, "repair"] => Self::VnodeRepair { node: node.into() },
            [node, setting] if let Some((key, value)) = setting.split_once('=') => {
                Self::setting(node, key, Some(value))
            }
            [pod, step @ ("NameLeader" | "ClearLeader"), ..] => {
                let change = if step == "NameLeader" {
                    KeyChange::NameLeader
                } else {
                    KeyChange::ClearLeader
                };
                Self::KeyRestart { pod: pod.into(), change, uid: words[2..].join(" ") }
            }
            ["interrupted", host, started] => {
                Self::InterruptedJoin { host: host.parse().ok()?, started: started.parse().ok()? }
            }
            ["majority", "with", host] => Self::InMajority(host.parse().ok()?),
            ["replacement", "of", host] => Self::Replacement(host.parse().ok()?),
            ["repair", "of", "tablets"] => Self::TabletRepair,
            ["snapshot", "of", node] => Self::Snapshot { tag: None, node: node.into() },
            ["snapshot", tag, "of", node] => {
                Self::Snapshot { tag: Some(tag.into()), node: node.into() }
            }
            ["expiring", "snapshot", tag] => Self::ExpiringSnapshot { tag: tag.into() },
            ["deleted", "snapshot", tag, "of", node] => {
                Self::DeletedSnapshot { tag: tag.into(), node: node.into() }
            }
            ["undeleted", "snapshot", tag, "of", node] => {
                Self::UndeletedSnapshot { tag: tag.into(), node: node.into() }
            }
            ["dropped", tag, ..] => Self::Dropped { tag: tag.into(), table: words[2..].join(" ") },
            ["loaded", tag] => Self::Loaded { tag: tag.into() },
            ["truncated", ..] => Self::Truncated { table: words[1..].join(" ") },
            ["saved", "schema"] => Self::SavedSchema,
            ["unsaved", "schema"] => Self::UnsavedSchema,
            ["read", "keyspaces"] => Self::ReadKeyspaces,
            ["request", millis, "before", host] => {
                Self::EarlierRequest { host: host.parse().ok()?, millis: millis.parse().ok()? }
            }
            ["audit", "restart", "of", node, started] => {
                Self::AuditRestart { node: node.into(), started: started.parse().ok()? }
            }
            ["tidied", "file", "of", node] => Self::Tidied { node: node.into() },
            ["untidied", "file", "of", node] => Self::Untidied { node: node.into() },
            ["damaged", "roles"] => Self::DamagedRoles,
            ["checked", "superuser"] => Self::CheckedSuperuser,
            _ => return None,
        })
    }
}

/// Writes the stored form.
impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Setting { node, key, value } => {
                write!(f, "{node} {key}={}", value.as_deref().unwrap_or(""))
            }
            Self::KeyRestart { pod, change, uid } => write!(f, "{pod} {change:?} {uid}"),
            Self::InterruptedJoin { host, started } => write!(f, "interrupted {host} {started}"),
            Self::InMajority(host) => write!(f, "majority with {host}"),
            Self::Replacement(host) => write!(f, "replacement of {host}"),
            Self::RevertedKey(host) => write!(f, "{REVERTED_KEY}{host}"),
            Self::Refill { node } => write!(f, "{node} refill"),
            Self::TabletRepair => f.write_str("repair of tablets"),
            Self::VnodeRepair { node } => write!(f, "{node} repair"),
            Self::Snapshot { tag: None, node } => write!(f, "snapshot of {node}"),
            Self::Snapshot { tag: Some(tag), node } => write!(f, "snapshot {tag} of {node}"),
            Self::ExpiringSnapshot { tag } => write!(f, "expiring snapshot {tag}"),
            Self::DeletedSnapshot { tag, node } => write!(f, "deleted snapshot {tag} of {node}"),
            Self::UndeletedSnapshot { tag, node } => {
                write!(f, "undeleted snapshot {tag} of {node}")
            }
            Self::Dropped { tag, table } => write!(f, "dropped {tag} {table}"),
            Self::Loaded { tag } => write!(f, "loaded {tag}"),
            Self::Truncated { table } => write!(f, "truncated {table}"),
            Self::SavedSchema => f.write_str("saved schema"),
            Self::UnsavedSchema => f.write_str("unsaved schema"),
            Self::ReadKeyspaces => f.write_str("read keyspaces"),
            Self::EarlierRequest { host, millis } => write!(f, "request {millis} before {host}"),
            Self::AuditRestart { node, started } => write!(f, "audit restart of {node} {started}"),
            Self::Tidied { node } => write!(f, "tidied file of {node}"),
            Self::Untidied { node } => write!(f, "untidied file of {node}"),
            Self::DamagedRoles => f.write_str("damaged roles"),
            Self::CheckedSuperuser => f.write_str("checked superuser"),
            Self::Gap(text) => write!(f, "gap: {text}"),
            Self::Unknown(text) => f.write_str(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn each_released_text_has_its_mark() {
        let id = "7393c766-360d-4d45-9554-c2800cdaba8e";
        let host = id.parse().unwrap();
        let restart = |change| Mark::KeyRestart { pod: "db-0".into(), change, uid: "u".into() };

        for (stored, mark) in [
            (
                "10.0.0.1 recovery_leader=a".into(),
                Mark::setting("10.0.0.1", "recovery_leader", Some("a")),
            ),
            ("db-0 recovery_leader=".into(), Mark::setting("db-0", "recovery_leader", None)),
            ("db-0 NameLeader u".into(), restart(KeyChange::NameLeader)),
            ("db-0 ClearLeader u".into(), restart(KeyChange::ClearLeader)),
            (format!("interrupted {id} 17"), Mark::InterruptedJoin { host, started: 17 }),
            (format!("majority with {id}"), Mark::InMajority(host)),
            (format!("replacement of {id}"), Mark::Replacement(host)),
            (format!("revert of replace_node_first_boot={id}"), Mark::RevertedKey(host)),
            ("dropped refill".into(), Mark::Refill { node: "dropped".into() }),
            ("repair of tablets".into(), Mark::TabletRepair),
            ("truncated repair".into(), Mark::repair("truncated", false)),
            ("snapshot of db-0".into(), Mark::Snapshot { tag: None, node: "db-0".into() }),
            (
                "snapshot t of db-0".into(),
                Mark::Snapshot { tag: Some("t".into()), node: "db-0".into() },
            ),
            ("dropped t a.b".into(), Mark::Dropped { tag: "t".into(), table: "a.b".into() }),
            ("expiring snapshot t".into(), Mark::ExpiringSnapshot { tag: "t".into() }),
            (
                "deleted snapshot t of a".into(),
                Mark::DeletedSnapshot { tag: "t".into(), node: "a".into() },
            ),
            (
                "undeleted snapshot t of a".into(),
                Mark::UndeletedSnapshot { tag: "t".into(), node: "a".into() },
            ),
            ("loaded t".into(), Mark::Loaded { tag: "t".into() }),
            ("truncated a.b".into(), Mark::Truncated { table: "a.b".into() }),
            ("saved schema".into(), Mark::SavedSchema),
            ("unsaved schema".into(), Mark::UnsavedSchema),
            ("read keyspaces".into(), Mark::ReadKeyspaces),
            (format!("request 17 before {id}"), Mark::EarlierRequest { host, millis: 17 }),
            ("audit restart of a 17".into(), Mark::AuditRestart { node: "a".into(), started: 17 }),
            ("tidied file of a".into(), Mark::Tidied { node: "a".into() }),
            ("untidied file of a".into(), Mark::Untidied { node: "a".into() }),
            ("damaged roles".into(), Mark::DamagedRoles),
            ("checked superuser".into(), Mark::CheckedSuperuser),
            ("gap: repair".into(), Mark::Gap("repair".into())),
        ] {
            assert_eq!(Mark::read(&stored), mark);
        }
    }

    proptest! {
        #[test]
        fn any_text_is_stored_again_as_it_was(stored in "(snapshot|dropped|truncated|of|NameLeader|repair|gap:|[a= ]| ){0,6}") {
            prop_assert_eq!(Mark::read(&stored).to_string(), stored);
        }
    }
}
