//! Simulates the maintenance of individual nodes, in runs without an operator. People decommission
//! a node, replace a node that was lost with its disk, or put a node into recovery for a while.

use crate::{
    process::{Answer, Pid},
    setup::{Fault, Setup},
};
use group0_core::{
    cql::{parse::parse, reply::ClientReply},
    ids::{Generation, HostId},
    io::{AdminReply, AdminRequest, ClientRequest},
    status::Status,
    upgrade::UpgradeState,
};
use group0_testkit::dice::Dice;
use std::{collections::BTreeMap, time::Duration};

/// The time between two attempts.
const RETRY_EVERY: Duration = Duration::from_secs(2);
/// A node that has sent no status for this long counts as dead.
const DEAD_AFTER: Duration = Duration::from_secs(20);

/// Puts a node into recovery at its next start.
pub const ENTER: &str =
    "UPDATE system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'";
/// Takes it out again.
pub const LEAVE: &str = "DELETE value FROM system.scylla_local WHERE key = 'group0_upgrade_state'";

/// The last status of each node, and when it arrived.
pub type Statuses = BTreeMap<Pid, (Duration, Box<Status>)>;

/// A task on one node, until it is done.
pub struct Task {
    node: Pid,
    at: Duration,
    kind: TaskKind,
    /// The request whose answer the next step waits for.
    asked: Option<u64>,
}

enum TaskKind {
    Decommission,
    Replace {
        lost: Option<HostId>,
    },
    Recover {
        progress: RecoveryProgress,
        /// How long the node stays in recovery.
        stay: Duration,
    },
}

/// The progress of a manual recovery of one node. People begin the recovery by a CQL write and a
/// restart of the node, and end it in the same way.
#[derive(Clone, Copy)]
enum RecoveryProgress {
    /// The state `recovery` must still be stored.
    ToStore,
    /// The state is stored. The node must restart, and had this generation before.
    Stored(Generation),
    /// The node is in recovery until this time.
    InRecovery(Duration),
    /// The stored state must still be deleted.
    ToDelete,
    /// The stored state is deleted, and the node must restart.
    Deleted,
}

/// The next action of a task.
pub enum TaskAction {
    /// Send this request to the Admin service of a node.
    Order(Pid, AdminRequest),
    /// Send this statement to a node.
    Cql(Pid, ClientRequest),
    /// Delete the pod of a node.
    Restart(Pid),
    /// Destroy a node with its disk. The next node there replaces this host.
    Lose(Pid, HostId),
    /// Cut a node off from all other nodes and from Kubernetes, for this long.
    Isolate(Pid, Duration),
    /// The task is done. Contains the name of the event.
    Done(&'static str),
}

/// Chooses the tasks of a run at random. Only the last node may be decommissioned or replaced, and
/// only in a cluster of more than three nodes.
pub fn draw(setup: &Setup, dice: &mut Dice) -> Vec<Task> {
    let mut tasks = Vec::new();
    let mut add = |node, kind| {
        let at = dice.time(Duration::from_secs(4)..setup.fault_period + Duration::from_secs(10));
        tasks.push(Task { node, at, kind, asked: None });
    };
    if let Some(leaver) = setup.leaver() {
        add(leaver, TaskKind::Decommission);
    } else if setup.has(Fault::Lose) && setup.may_lose_one() {
        add(setup.nodes - 1, TaskKind::Replace { lost: None });
    }
    if setup.has(Fault::Marker) {
        let stay = Duration::from_millis(setup.up_to(Fault::Marker, 8_000));
        add(0, TaskKind::Recover { progress: RecoveryProgress::ToStore, stay });
    }
    tasks
}

impl Task {
    pub const fn node(&self) -> Pid {
        self.node
    }

    /// Whether the node has left the cluster when the task is done.
    pub const fn removes_node(&self) -> bool {
        matches!(self.kind, TaskKind::Decommission)
    }

    /// The next action, if one is due.
    pub fn next(&mut self, now: Duration, statuses: &Statuses) -> Option<TaskAction> {
        if self.at > now {
            return None;
        }
        self.at = now + RETRY_EVERY;
        let (received_at, status) = statuses.get(&self.node)?;
        let node = self.node;
        match &mut self.kind {
            // The node has sent no status for a long time. It may have recorded its departure from
            // the cluster, and then crashed before informing its peers. Such a node never starts
            // again and cannot finish its departure, so another node must remove it.
            TaskKind::Decommission if *received_at + DEAD_AFTER < now => Some(TaskAction::Order(
                0,
                AdminRequest::RemoveNode { order: None, host: status.host, ignore: vec![] },
            )),
            TaskKind::Decommission => {
                Some(TaskAction::Order(node, AdminRequest::Decommission { order: None }))
            }
            TaskKind::Replace { lost: Some(lost) } => {
                let is_there = status.host != *lost
                    && status.ready.is_ok()
                    && status.upgrade_state == UpgradeState::PostRaft;
                is_there.then_some(TaskAction::Done("node replaced"))
            }
            TaskKind::Replace { lost } => {
                let is_final = statuses
                    .values()
                    .all(|(_, status)| status.upgrade_state == UpgradeState::PostRaft);
                *lost = is_final.then_some(status.host);
                lost.map(|host| TaskAction::Lose(node, host))
            }
            TaskKind::Recover { progress, stay } => recover(node, progress, *stay, now, status),
        }
    }

    /// Records that the task waits for the answer to this request.
    pub const fn asks(&mut self, token: u64) {
        self.asked = Some(token);
    }

    /// Processes an answer. Returns the next action, if it follows at once.
    pub fn answered(
        &mut self,
        token: u64,
        answer: &Answer,
        statuses: &Statuses,
    ) -> Option<TaskAction> {
        if self.asked != Some(token) {
            return None;
        }
        let present = statuses.get(&self.node).map(|(_, status)| status.generation)?;
        match (&mut self.kind, answer) {
            (TaskKind::Decommission, Answer::Admin(AdminReply::Done)) => {
                return Some(TaskAction::Done("node decommissioned"));
            }
            (TaskKind::Recover { progress, .. }, Answer::Client(ClientReply::Void)) => {
                match progress {
                    RecoveryProgress::ToStore => *progress = RecoveryProgress::Stored(present),
                    RecoveryProgress::ToDelete => *progress = RecoveryProgress::Deleted,
                    _ => {}
                }
            }
            _ => {}
        }
        None
    }
}

fn recover(
    node: Pid,
    progress: &mut RecoveryProgress,
    stay: Duration,
    now: Duration,
    status: &Status,
) -> Option<TaskAction> {
    let is_there = status.upgrade_state == UpgradeState::Recovery;
    match *progress {
        RecoveryProgress::ToStore => return Some(cql(node, ENTER)),
        // Isolate the node until well after it has left recovery mode. Its peers then do not
        // receive the schema changes that it makes in this mode. So the node itself must submit
        // these changes to group 0 when the isolation ends.
        RecoveryProgress::Stored(before) if status.generation > before && is_there => {
            *progress = RecoveryProgress::InRecovery(now + stay);
            return Some(TaskAction::Isolate(node, stay * 2));
        }
        RecoveryProgress::InRecovery(until) if until <= now => {
            *progress = RecoveryProgress::ToDelete;
        }
        RecoveryProgress::InRecovery(_) => {}
        RecoveryProgress::ToDelete | RecoveryProgress::Deleted if !is_there => {
            return Some(TaskAction::Done("recovered by hand"));
        }
        RecoveryProgress::ToDelete => return Some(cql(node, LEAVE)),
        RecoveryProgress::Stored(_) | RecoveryProgress::Deleted => {
            return Some(TaskAction::Restart(node));
        }
    }
    None
}

fn cql(node: Pid, text: &str) -> TaskAction {
    let statement = parse(text).expect("it is CQL");
    TaskAction::Cql(node, ClientRequest { statement, text: text.into(), keyspace: None })
}
